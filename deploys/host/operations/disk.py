"""Measure the disk under etcd: every write of etcd waits for fdatasync (etcd.io/docs, hardware)."""

from __future__ import annotations

from collections.abc import Generator

from pyinfra import host, logger
from pyinfra.api import FactBase, FunctionCommand, StringCommand, operation

from homelab import shell
from operations.step import step_script

RESULT = "/var/lib/homelab/etcd-disk-p99"  # milliseconds


class DiskP99(FactBase[float | None]):
    """p99 of fdatasync in ms, from an earlier measurement; None if there was none.

    .. code:: python

        host.get_fact(DiskP99)  # 1.4
    """

    def command(self) -> str:
        return f"cat {RESULT} 2>/dev/null || true"

    @staticmethod
    def default() -> float | None:
        return None

    def process(self, output: list[str]) -> float | None:
        text = "".join(output).strip()
        return float(text) if text else None


@operation()
def measure_disk(limit_ms: float, strict: bool) -> Generator[StringCommand | FunctionCommand]:
    """Measure p99 of fdatasync: fio writes like etcd's log, 1,024 times or for two seconds.

    The fio job is a short form of the one in ibm.com/cloud/blog/using-fio-to-tell-whether-your-
    storage-is-fast-enough-for-etcd. Above ``limit_ms`` the step fails if ``strict``, else it warns.
    """
    if host.get_fact(DiskP99) is not None:
        host.noop("the disk was measured earlier")
        return
    values = {"result": RESULT, "limit": f"{limit_ms:g}", "strict": "yes" if strict else ""}
    yield StringCommand(step_script(shell.script("deploys/host/programs/disk.sh", **values)))
    yield FunctionCommand(_warn_of_slow_disk, [limit_ms], {})


def _warn_of_slow_disk(limit_ms: float) -> None:
    """On the controller, because pyinfra shows the output of a successful step only with -v."""
    p99 = host.get_fact(DiskP99)
    if p99 is not None and p99 > limit_ms:
        logger.warning(
            f"{host.name}: the disk under etcd is slow: p99 of fdatasync is {p99:.1f} ms, "
            f"etcd wants {limit_ms:g} or less"
        )
