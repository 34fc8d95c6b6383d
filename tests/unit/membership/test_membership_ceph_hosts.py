"""Which machines have a part of Ceph, by Rook's pods."""

import re
import shlex

from facts.ceph import HOSTS, parse

PODS = [
    {"spec": {"nodeName": "runs", "nodeSelector": {"kubernetes.io/hostname": "runs"}}},
    {"spec": {"nodeSelector": {"kubernetes.io/hostname": "drained"}}},
    {"spec": {"nodeName": "portable"}},
]


def values(path):
    """As kubectl's JSONPath, which skips an item without the key."""
    found = PODS
    for key in (part.replace("\\", "") for part in re.split(r"(?<!\\)\.", path[1])):
        found = [one[key] for one in found if key in one]
    return " ".join(found)


def test_a_drained_or_fenced_machine_still_has_its_part():
    template = shlex.split(HOSTS)[-1].removeprefix("jsonpath=")
    said = re.sub(r"\{\.items\[\*\]\.(.*?)\}", values, template)
    lines = ["@@ask osds", "osd-0", "@@answer 0 ", "@@ask hosts", said, "@@answer 0 "]
    assert parse(lines).hosts == ("drained", "portable", "runs")
