"""The layers of each machine. The same list is used to read, plan and apply them."""

from __future__ import annotations

import hashlib

from deploys.access.documents import reader
from deploys.backup import layers as backup
from deploys.balancer import layers as balancer
from deploys.certificates import layers as certificates
from deploys.cilium.documents import cilium
from deploys.firewall import layers as firewall
from deploys.host import layers as host
from deploys.kubeadm import layers as kubeadm
from deploys.lists import ask
from deploys.networking import layers as networking
from deploys.notify import layers as notify
from deploys.runtime import layers as runtime
from deploys.storage import layers as storage
from deploys.unattended import layers as unattended
from homelab.documents.document import Layer
from homelab.site.model import Machine
from operations.run import Run


def machine_layers(run: Run, machine: Machine, etcd_initial: str | None = None) -> list[Layer]:
    """All layers of ``machine``, in the order in which they are applied. The reader's layer is the
    last one, because it depends on the others."""
    found = [
        *host.of_machine(run, machine),
        *firewall.of_machine(run, machine),
        *storage.of_machine(run, machine),
        *networking.of_machine(run, machine),
        *balancer.of_machine(run, machine),
        *runtime.of_machine(run, machine),
        *backup.of_node(run, machine),
        *kubeadm.of_worker(run, machine),
        *certificates.of_machine(run, machine),
        *backup.of_control_plane(run, machine),
        *notify.of_machine(run, machine),
        *kubeadm.of_control_plane(run, machine, etcd_initial),
        *unattended.of_machine(run, machine),
    ]
    return [*found, _reader(run, machine, found)]


def services(run: Run, machine: Machine) -> list[Layer]:
    """The layers whose files a new node gets together, once it has its programs. Each starts a
    service, and none needs another one to run for its checker."""
    return [
        *runtime.of_machine(run, machine),
        *balancer.of_machine(run, machine),
        *certificates.of_machine(run, machine),
    ]


def layers_to_read(run: Run, machine: Machine) -> list[Layer]:
    """For a deploy's one question: also what must be gone, of which the reader knows nothing."""
    return [*machine_layers(run, machine), *unattended.remains(run), *storage.remains(run, machine)]


def declaration(run: Run) -> str:
    """A digest of the declared layers of all machines."""
    digests = [layer.digest for m in run.site.machines for layer in machine_layers(run, m, "")]
    if run.site.kubernetes.cni == "cilium":
        digests.append(cilium.values_yaml(run.site))
    return hashlib.sha256("\n".join(digests).encode()).hexdigest()


def _reader(run: Run, machine: Machine, others: list[Layer]) -> Layer:
    """The reader's account, and the commands that it may run for drift.

    One of these commands reads the state of all layers, this one included. It does not depend on
    the texts of the documents, so a placeholder without texts stands for this layer.
    """
    if run.site.reader is None:
        return reader(run.site, {}, ())
    survey = run.surveys[machine.name]
    names = ask.of_member(run.site, machine, survey, others)
    placeholder = reader(run.site, dict.fromkeys(names, ""), ())
    questions = ask.of_member(run.site, machine, survey, [*others, placeholder])
    public = [d.path for layer in (*others, placeholder) for d in layer.documents if d.public]
    return reader(run.site, ask.question_commands(questions), public)
