"""The parts of the host's state that a lab could change, so that tests can compare them.

Mounts and control groups change all the time on a host with systemd, so only those that a lab could
have created are compared.
"""

import os
import re
import subprocess
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path

from homelab_tools.lab.modules import FOR_VMS, WANTED
from homelab_tools.lab.paths import state_root

Footprint = dict[str, tuple[str, ...]]

# Counters and random numbers below /proc/sys, which change by themselves.
RESTLESS = re.compile(
    r"random/|/ns_last_pid|-nr$|/nr$|-state$|/dentry-|/inode-|netdev_budget_usecs|"
    r"nf_conntrack_count|/neigh/|stat_refresh|compact_memory|drop_caches|/route/flush|fs/quota/|"
    r"user/max_|sched_domain|/perf_event_max_sample_rate|/perf_cpu_time_max|/hung_task_detect_count"
    r"|/tcp_fastopen_key"  # the kernel draws it for the first program that listens with Fast Open
)
# Mounts and control groups of a lab, its Docker, containerd and kubelets contain one of these.
LAB_WORDS = ("homelab", "docker", "containerd", "kubepods", "/run/netns")
# The kernel loads these modules when a rule in any network namespace needs them, and a lab can't
# unload them while another rule does. So they are ignored. The modules that `up` loads by name are
# compared (homelab_tools/lab/modules.py).
AUTOLOADED = re.compile(
    r"nf_|nft_|nfnetlink|xt_|x_tables|ip_tables|iptable_|ipt_|ip6|ebt|ip_set|ip_vs|libcrc32c"
)
COMMANDS = {
    "links": ("ip", "-br", "link"),
    "addresses": ("ip", "-br", "address"),
    "routes": ("ip", "route", "show", "table", "all"),
    "rules": ("ip", "rule"),
    "packet filter": ("nft", "--stateless", "list", "ruleset"),  # without counters
    "loop devices": ("losetup", "--list", "--noheadings", "--output", "BACK-FILE"),
}


def take_footprint() -> Footprint:
    """Read the host's current state."""
    found = {name: _lines(argv) for name, argv in COMMANDS.items()}
    found["sysctls"] = tuple(sorted(_sysctls()))
    found["modules"] = modules(_text(Path("/proc/modules")))
    found["mounts"] = only_labs(_text(Path("/proc/self/mounts")))
    found["namespaces"] = tuple(sorted(_names(Path("/run/netns"))))
    found["control groups"] = only_labs(_cgroups())
    return found


def only_labs(lines: Iterable[str]) -> tuple[str, ...]:
    """The lines about something that a lab could have created."""
    words = (*LAB_WORDS, str(state_root()))
    return tuple(sorted(line for line in lines if any(word in line for word in words)))


def modules(lines: Iterable[str]) -> tuple[str, ...]:
    """Those in /proc/modules that `up` loads. The kernel loads others by itself, even for `ss`."""
    names = {line.split()[0] for line in lines} & {*WANTED, *FOR_VMS}
    return tuple(sorted(name for name in names if not AUTOLOADED.match(name)))


def compare_footprints(before: Footprint, after: Footprint) -> list[str]:
    """The differences, one line each."""
    before, after = _keep_common_sysctls(before, after), _keep_common_sysctls(after, before)
    differences = []
    for name in before:
        removed = set(before[name]) - set(after[name])
        added = set(after[name]) - set(before[name])
        differences += [f"{name}: - {line}" for line in sorted(removed)]
        differences += [f"{name}: + {line}" for line in sorted(added)]
    return differences


def without_labs(found: Footprint, *words: str) -> Footprint:
    """Omit lines with one of `words`, e.g. the names of other labs that run at the same time."""
    kept: Mapping[str, tuple[str, ...]] = {
        name: tuple(line for line in lines if not any(word in line for word in words))
        for name, lines in found.items()
    }
    return dict(kept)


def _keep_common_sysctls(found: Footprint, other: Footprint) -> Footprint:
    """Omit kernel settings that `other` lacks: they belong to modules and interfaces, which are
    compared themselves."""
    names = {line.partition("=")[0] for line in other.get("sysctls", ())}
    kept = tuple(s for s in found.get("sysctls", ()) if s.partition("=")[0] in names)
    return {**found, "sysctls": kept}


def _sysctls() -> Iterator[str]:
    for folder, _, files in os.walk("/proc/sys"):
        for path in (Path(folder, file) for file in files):
            if not RESTLESS.search(str(path)):
                yield f"{path}={' '.join(_text(path))}"


def _cgroups() -> Iterator[str]:
    """The two upper levels of control groups."""
    root = Path("/sys/fs/cgroup")
    yield from (str(path) for path in root.glob("*/") if path.is_dir())
    yield from (str(path) for path in root.glob("*/*/") if path.is_dir())


def _text(path: Path) -> list[str]:
    try:
        return path.read_text(errors="replace").splitlines()
    except OSError:  # not readable, or missing in this kernel
        return []


def _names(folder: Path) -> list[str]:
    return [path.name for path in folder.iterdir()] if folder.is_dir() else []


def _lines(argv: tuple[str, ...]) -> tuple[str, ...]:
    done = subprocess.run(argv, capture_output=True, text=True, check=False)
    return tuple(done.stdout.splitlines())
