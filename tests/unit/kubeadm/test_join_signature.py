"""A new cluster's worker asks until cluster-info is signed, and leaves each error to kubeadm."""

import pytest

from operations.kubeadm import await_signature

CURL = """#!/bin/sh
echo >>/run/asked
[ "$(wc -l </run/asked)" -ge {} ] && echo '"jws-kubeconfig-abcdef": "x"'
"""


@pytest.mark.parametrize(("signed_at", "questions"), [(1, 1), (4, 4), (99, 20)])
def test_the_wait_ends(machine, signed_at, questions):
    machine.program("curl", CURL.format(signed_at))
    machine.program("sleep", "#!/bin/sh\n")
    machine.does(f"set -eu; {await_signature('https://10.77.0.10:8443')}")
    assert machine.read("/run/asked").count("\n") == questions
