"""Wait for the example application once, and save how the workstation reaches it."""

from __future__ import annotations

import base64
import json
from collections.abc import Generator
from dataclasses import asdict
from pathlib import Path

from pyinfra import host
from pyinfra.api import FunctionCommand, StringCommand, operation
from pyinfra.api.exceptions import DeployError

from deploys.platform.documents import NAMESPACE
from homelab import shell
from homelab.example import CERTIFICATE, FILE, Example
from operations import controller, quiet
from operations.condition import Condition
from operations.conditions import CURL
from operations.kubeadm import KUBECTL
from operations.step import AGAIN, fail_unanswered, step_script

LABEL = "homelab/application=example"
# On its Application, once it has answered. A later commit that breaks it fails no deploy.
MARK = "homelab/answered"


def script() -> str:
    file = "deploys/platform/programs/example.sh"
    return shell.script(file, kubectl=KUBECTL, namespace=NAMESPACE, label=LABEL, mark=MARK)


def answers() -> Condition:
    """Also met if the repository has no example."""
    ask = shell.script("deploys/platform/programs/example_answers.sh", curl=CURL)
    return Condition(
        "the example application answers",
        f"found=$({script()}\n) || exit 1\n{ask}",
        f"{KUBECTL} -n {NAMESPACE} get applications; {KUBECTL} get pods -A",
        "sleep 4",  # Argo CD, cert-manager and Envoy start meanwhile, and need the processor
    )


@operation()
def save(folder: Path) -> Generator[StringCommand | FunctionCommand]:
    """Write the files of :mod:`homelab.example` into ``folder``, or remove them."""
    try:
        said = quiet.read_quietly(host, script()).strip()
    except DeployError as error:
        yield fail_unanswered(f"{error}. Run the deploy again")
        return
    try:
        state, name, address, authority = said.split(",")
        texts = {
            CERTIFICATE: base64.b64decode(authority).decode("ascii"),
            FILE: json.dumps(asdict(Example(name, address))),
        }
    except ValueError:  # there is none, or a commit has removed its route
        state, texts = "", {FILE: ""}
    for file, text in ((folder / name, text) for name, text in texts.items()):
        if text:
            yield from controller.write_text._inner(path=str(file), text=text.__str__)
        elif file.exists():
            yield FunctionCommand(_remove, [file], {})
    if state == "new":
        mark = f"{KUBECTL} -n {NAMESPACE} annotate --overwrite applications.argoproj.io/example"
        yield StringCommand(step_script(AGAIN, f"again {mark} {MARK}=yes >/dev/null"))


def _remove(file: Path) -> None:
    file.unlink(missing_ok=True)
