"""unanswered.py INVENTORY: the findings that only a missing answer causes, as JSON.

The machines are read once. Then each fact, and each command within a fact, times out in turn.
"""

import json
import re
import sys
from functools import partial
from unittest.mock import patch

from pyinfra.context import ctx_host

from facts.batch import Part
from homelab.site import bind, load_site
from homelab_tools import read_facts
from homelab_tools.drift import read
from homelab_tools.drift.compare import compare

ANSWER = re.compile(r"^@@ask (\S+)$.*?^@@answer [^\n]*", re.M | re.S)


def record(site, hosts):
    """The output of each fact, by machine."""
    recorded = {}

    def parse(questions, parts, words):
        recorded.setdefault(ctx_host.get().name, {}).update(parts)
        return read.parse_answers(questions, parts, words)

    with patch.object(read_facts, "parse_answers", parse):
        read.read(site, hosts)
    return recorded


def differences(site, hosts, declared, recorded):
    """The ids of the findings that these outputs give, without those about unread facts."""
    with patch.multiple(
        read,
        on_each=lambda targets, work: {target.name: work(target) for target in targets},
        read_facts=lambda target, asked: read.parse_answers(asked, recorded[target.name], {}),
        read_declared=lambda site: declared,
        worth_a_diff=lambda observed: [],
    ):
        found = compare(read.read(site, hosts))
    # A recorded time of day falls behind.
    return {one.id for one in found if one.kind != "unknown" and one.rule != "host.clock-off"}


def time_outs(parts):
    for name, part in parts.items():
        yield name, {name: Part((), "timed out")}
        text = "\n".join(part.lines)
        for answer in ANSWER.finditer(text):
            cut = f"{text[: answer.start()]}@@ask {answer[1]}\n@@answer 124{text[answer.end() :]}"
            yield f"{name} {answer[1]}", {name: Part(tuple(cut.split("\n")))}


def caused(site, hosts, recorded):
    """On the first machine, which also answers for the cluster."""
    replay = partial(differences, site, hosts, read.read_declared(site))
    before, first = replay(recorded), site.machines[0].name
    return {
        name: sorted(replay(recorded | {first: recorded[first] | change}) - before)
        for name, change in time_outs(recorded[first])
    }


def site_and_hosts(inventory):
    site = load_site(inventory)
    groups = bind(site, inventory).values()
    return site, {name: data for group in groups for name, data in group}.items()


if __name__ == "__main__":
    declaration = site_and_hosts(sys.argv[1])
    print(json.dumps(caused(*declaration, record(*declaration))))
