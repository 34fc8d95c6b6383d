"""Work for an upgrade and for Debian's updates, and what they leave."""

from contextlib import contextmanager

from homelab import shell
from homelab.versions import parse
from homelab_tools.lab.newer import newer_bundle
from tests.e2e.support.cluster import Cluster
from tests.e2e.support.rig import OUTSIDE, Rig, in_network

PATCH = "deploys/patch.py"
NEXT_PATCH = 2  # of the next minor version
KEPT = "/root/sources"  # apt's own sources, meanwhile


def declare_newer(rig):
    """Declares the next minor version, for all later runs on this lab. Returns the version."""
    _, minor, _ = parse(rig.site.kubernetes.version)
    with in_network(OUTSIDE):  # the lab's own network has no access to the sources
        bundle = newer_bundle(rig.site, f"1.{minor + 1}.{NEXT_PATCH}")
    rig.changes["HOMELAB_BUNDLE"] = str(bundle.folder)
    return str(rig.site.kubernetes.version)


def kubelets(rig: Rig) -> dict[str, str]:
    """The version of each node's kubelet."""
    with Cluster(rig) as cluster:
        return {
            name: node.status.node_info.kubelet_version.removeprefix("v")
            for name, node in cluster.nodes().items()
        }


def cordoned(rig: Rig) -> set[str]:
    with Cluster(rig) as cluster:
        return {name for name, node in cluster.nodes().items() if node.spec.unschedulable}


@contextmanager
def own_sources(rig):
    """The machines have no updates but those of :func:`offer_update`."""
    for name in rig.nodes:
        rig.root(name, f"mkdir {KEPT}; mv /etc/apt/sources.list* {KEPT}")
        # Chapter 6 replaces programs, and in the lab their packages restart no service.
        rig.root(name, f"({shell.script('facts/host/replaced.sh')}) | xargs -r systemctl restart")
    try:
        yield
    finally:
        for name in rig.nodes:
            rig.root(name, f"rm -f /etc/apt/sources.list; mv {KEPT}/* /etc/apt; rmdir {KEPT}")
            rig.root(name, "rm -rf /repository; dpkg --purge tea")


def offer_update(rig, name, reboot=True):
    rig.root(name, shell.script("tests/e2e/support/publish.sh", needs="reboot" * reboot))
    rig.root(name, "echo 'deb [trusted=yes] file:/repository ./' > /etc/apt/sources.list")
