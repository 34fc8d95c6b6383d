"""Debian itself: packages and base settings, which a gate proves before the deploy goes on."""
