"""Each machine's record of its configuration, by which drift finds changes that have no rule."""
