"""Copy the programs and images of the user's folder to a lab's nodes, as `kind load` does."""

import shlex
import subprocess
from pathlib import Path

from homelab.artefacts import images, manifest, table
from homelab.artefacts.verified import sha256
from homelab_tools.lab import bundles, crio
from homelab_tools.lab.errors import LabError
from homelab_tools.lab.faults import Lab
from homelab_tools.lab.given import Given, Image
from homelab_tools.lab.progress import say, step
from homelab_tools.lab.recipes.bundle import LOOSE, ON_NODES

INSTALLED = {*ON_NODES, *LOOSE["etcdctl"], *LOOSE["containerd"], "crictl", "runc", crio.REAL_RUNC}
ARCHIVE = "/var/tmp/homelab-lab-image.tar"


def refuse_clusters_own(files: Given, bundle: Path) -> None:
    """Raises LabError for a file that the deploy installs too: drift would report it."""
    held = manifest.read(bundle)
    own = [f"bin/{name}" for name in files.programs if name in INSTALLED]
    for image in files.images:
        name, _, tag = image.name.rpartition(":")
        entry = held.get(images.file(name, tag))
        if entry and entry.sha256 != sha256(image.archive):  # Calico's come from this folder
            own.append(f"{image.name} in images/{image.archive.name}")
    if own:
        why = f"the deploy installs its own {', '.join(own)}"
        raise LabError(f"the lab's files in {files.folder}", why, "remove or rename yours")


def load(lab: Lab, files: Given) -> None:
    """Copy what the nodes lack. CRI-O's programs are left to the deploy: see :mod:`crio`."""
    machines = [machine.name for machine in lab.machines()]
    assert lab.settings
    bundle = Path(lab.settings.bundle)
    refuse_clusters_own(files, bundle)
    programs = [path for name, path in files.programs.items() if name not in crio.PROGRAMS]
    if not programs and not files.images:
        only = "CRI-O, which `up` takes" if files.programs else "manifests"
        say(f"nothing to copy: {files.folder} has only {only}")
        return
    for name in machines:
        if (state := lab.state(name)) != "up":
            then = f"bring it back, then: {lab.command('load')}"
            raise LabError(f"{name} can't get the files of {files.folder}", f"it is {state}", then)
    nodes = [name for name in machines if _holds(lab, name, "[ -e /etc/crictl.yaml ]")]
    if not nodes:
        raise LabError("no machine has a runtime yet", "", f"deploy: {lab.command('deploy')}")
    copies = [(path, *program_scripts(path)) for path in programs]
    runtime = bundles.runtime_of(bundle)
    copies += [(image.archive, *image_scripts(image, runtime)) for image in files.images]
    count = 0
    for path, has, put in copies:
        for node in (name for name in nodes if not _holds(lab, name, has)):
            with step(f"copy {path.name} to {node}"):
                _send(lab, node, path, put)
            count += 1
    say(f"{', '.join(nodes)} have the files of {files.folder}; {count} were copied")


def program_scripts(program: Path) -> tuple[str, str]:
    """Shell that tests whether a node has the program, and shell that installs it from stdin."""
    target, part = f"{table.BIN}/{program.name}", f"{table.BIN}/.{program.name}.part.$$"
    return (
        f"echo '{sha256(program)}  {target}' | sha256sum --check --status",
        f"trap 'rm -f {part}' EXIT; cat >{part}; chmod 0755 {part}; mv {part} {target}",
    )


def image_scripts(image: Image, runtime: str | None) -> tuple[str, str]:
    """The same for an image. CRI-O writes its id without "sha256:"."""
    name = shlex.quote(image.name)
    part = f"{ARCHIVE}.$$"  # another run may copy at the same time
    add = (
        f"skopeo copy --quiet docker-archive:{part}:{name} containers-storage:{name}"
        if runtime == "cri-o"
        else f"ctr -n k8s.io images import {part}"
    )
    return (
        f'crictl inspecti {name} | grep -q \'"id": ".*{image.id.partition(":")[2]}"\'',
        f"trap 'rm -f {part}' EXIT; cat >{part}; {add}",
    )


def _holds(lab: Lab, name: str, test: str) -> bool:
    done = lab.run_on(name, f"if {test}; then echo yes; else echo no; fi")
    if done.stdout.strip() not in ("yes", "no"):
        raise LabError(f"{name} does not answer", done.stderr.strip(), lab.command("status"))
    return done.stdout.strip() == "yes"


def _send(lab: Lab, name: str, file: Path, script: str) -> None:
    with file.open("rb") as source:
        argv = lab.ssh_argv(name, f"sudo sh -ec {shlex.quote(script)}")
        done = subprocess.run(argv, stdin=source, capture_output=True, text=True, check=False)
    if done.returncode:
        then = f"fix it, then: {lab.command('load')}"
        raise LabError(f"{name} did not take {file}", done.stderr.strip(), then)
