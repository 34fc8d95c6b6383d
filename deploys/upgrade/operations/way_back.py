"""The way back of an upgrade: a machine whose new version fails gets its old one again.

Until the new version has passed its gate, the machine keeps everything that the upgrade replaces,
and a script that puts it back. The survey counts such a machine as not upgraded: if the run is
killed, the next one repeats the machine's upgrade.
"""

from __future__ import annotations

from collections.abc import Generator, Sequence

from pyinfra.api import StringCommand, operation

from homelab import shell
from homelab.documents import kept
from homelab.documents.kept import WAY_BACK
from operations.artefacts import FILES
from operations.condition import Condition
from operations.drain import uncordon_script
from operations.gate import wait_script
from operations.guard import serve_again
from operations.kubeadm import NODE_KUBECTL, RECORDED
from operations.post_mortem import post_mortem_script
from operations.step import AGAIN, or_else, step_script

PODS = [name for name in kept.NAMES if name != "etcd"]
WRITTEN = [*(f"{kept.FOLDER}/{name}.yaml" for name in PODS), *kept.KUBELET]
LOGS = "/var/log/homelab-failed-upgrade"
SCRIPT = f"{WAY_BACK}/put-back"
# Shell that puts the old version back and reports it; nothing if no upgrade is unproven.
PUT_BACK = f"[ ! -e {SCRIPT} ] || {{ sh {SCRIPT}; cat {LOGS}/report; }}"


def or_put_back(script: str) -> str:
    """``script`` with its exit code; if it fails, the machine gets its old version again.

    Both hold one lock: after a kill, the next run must not begin between them.
    """
    return step_script(or_else(f"set -eu\n{script}", PUT_BACK))


def put_back_script(
    node: str,
    versions: tuple[str, str],
    runtime: str,
    works: Sequence[Condition],
    is_old: Sequence[Condition],
    seconds: int,
) -> str:
    """Shell that puts the first of the two ``versions`` back on ``node``, and waits for it.

    ``works``: what a healthy machine of any version meets. ``is_old``: what only the old one meets.
    """
    old, new = versions
    return AGAIN + shell.script(
        "deploys/upgrade/programs/put_back.sh",
        way_back=WAY_BACK,
        old=old,
        new=new,
        runtime=runtime,
        pods=PODS,
        logs=LOGS,
        recorded=RECORDED,
        report=post_mortem_script(works),
        wait=wait_script(f"{node} runs {old} again", [*is_old, *works], seconds),
        finish="\n".join([*serve_again(), uncordon_script(node, NODE_KUBECTL)]),
    )


@operation()
def keep_version(version: str, put_back: str, begun: bool) -> Generator[StringCommand]:
    """Keep ``version`` until :func:`forget_version`, with the script that puts it back.

    The programs follow when they are replaced, see :func:`keep_program`.
    ``begun``: the machine has files of the new version already, so copies of an earlier run stay.
    """
    stays = f"[ ! -e {WAY_BACK}/version ] || exit 0"
    written = [*WRITTEN, *(f"{kept.KEPT}{file}" for file in WRITTEN)]
    yield StringCommand(
        step_script(
            "put_back=$(cat)",
            f"rm -f {WAY_BACK}/back",
            stays if begun else ":",
            # "records" stays: the last rollback could not take back the cluster's records.
            f"rm -rf {WAY_BACK}/version {SCRIPT} {FILES} {FILES}.new {LOGS}",
            shell.script("homelab/documents/kept_keep.sh", kept=FILES, written=written),
            f'printf "%s\\n" "$put_back" > {SCRIPT}',
            f"echo {version} > {WAY_BACK}/version",
            f"sync {SCRIPT} {WAY_BACK}/version",
        ),
        _stdin=put_back,
    )


@operation()
def forget_version() -> Generator[StringCommand]:
    """Delete the old version: the new one has passed its gate."""
    yield StringCommand(step_script(f"rm -rf {WAY_BACK}"))
