"""Filter a log on its machine: keep only the errors that are known to be about the node.

kubelet, the runtime and the API server quote an application's command when it fails, and no
pattern finds every password in it.
"""

from __future__ import annotations

from homelab import shell
from homelab.documents.kept import NAMES
from operations import harmless

_KLOG = r"[WEF]\d{4} [\d:.]{15} +\d+ "
_SOURCE = r"[\w.-]+\.go:\d+\] "
_LOGRUS = r'time="[\d:.TZ +-]+" level='
_STATIC = f"({'|'.join(NAMES)})"
_ERRORS = (
    # Why a program has exited. klog indents a value of several lines.
    rf"{_KLOG}run\.go:\d+\] .*(\n(\t.*| >$))*",
    rf"((?=F){_KLOG}|{_LOGRUS}fatal |{harmless.NODE_LINES.pattern}).*",
    harmless.CRASH,
    # about the node
    rf'{_KLOG}(?!.* pod=")({harmless.NODE_SOURCES.pattern})\.go:.*',
    rf'({_KLOG}{_SOURCE}|{_LOGRUS}(warning|error) msg=)(?!.* pod=")'
    rf'"?({harmless.NODE_MESSAGES.pattern}).*',
    # About a static pod, but not about a sidecar in it. Within a value, quotes are escaped.
    rf'{_KLOG}{_SOURCE}(?!.*(containerName=|Container\\" for \\)"(?!{_STATIC}\\?"))'
    rf'".* pod="kube-system/{_STATIC}-@NODE@".*',
)


def node_errors_function() -> str:
    """The shell function ``node_errors``. It reads a pod's log file, or `journalctl -o cat`."""
    return shell.script("operations/node_errors.sh", node_error=f"(?m)^({'|'.join(_ERRORS)})")
