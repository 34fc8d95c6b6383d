"""A machine's programs, settings and units, and its objects in the cluster."""

from __future__ import annotations

import json
import shlex
from dataclasses import asdict
from pathlib import Path
from typing import Any

from deploys.host.documents import NOT_FROM_APT
from deploys.unattended import scripts
from deploys.unattended.jobs import COMMANDS, FOLDER, HEADER, TURNS, UPDATES, command, jobs
from deploys.unattended.programs import LABEL, Settings
from deploys.unattended.programs.turns import object_name
from homelab import shell
from homelab.documents import job
from homelab.documents.document import Document, Layer
from homelab.documents.job import UNITS
from homelab.documents.text import enable_unit, header, unit
from homelab.site import derived
from homelab.site.model import Machine, Site
from homelab.site.weekly import read_weekly
from operations import lock
from operations.kubeadm import OWN_KUBECTL

LAYER, NAMESPACE = "updates", "homelab-updates"
PACKAGE = f"{COMMANDS}/homelab_updates"
AUTHORITY, BEGUN = f"{FOLDER}/ca.crt", f"{FOLDER}/begun"
RESUME = f"{UPDATES}-resume.service"
MODULES = {UPDATES: "updates", TURNS: "turns"}
REMAINS = Layer(LAYER, (), absent=(PACKAGE,))  # only read: operations.remove does the work

LAUNCHER = f"""\
import sys

sys.path.append("{COMMANDS}")
from homelab_updates import launch, {{module}}

sys.exit(launch({{module}}.main, "{PACKAGE}/settings.json"))
"""
# Not OnBootSec= of the timer: then each boot would count as a run of the job.
RESUME_UNIT = f"""
[Unit]
Description=Go on with the updates that a reboot or a power cut has interrupted
ConditionPathExists={BEGUN}
Wants=network-online.target
After=network-online.target

[Service]
Type=oneshot
ExecStart=/usr/bin/systemctl start --no-block {UPDATES}.service

[Install]
WantedBy=multi-user.target
"""


def updates(site: Site, machine: Machine) -> Layer:
    """The layer of one machine of a site with ``updates``."""
    own, source = jobs(site, machine), Path(__file__).with_name("programs")
    files = [
        Document(f"{PACKAGE}/{module}.py", (source / f"{module}.py").read_text(encoding="utf-8"))
        for module in ("__init__", *(MODULES[one.name] for one in own))
    ]
    text = json.dumps(asdict(settings(site, machine)), indent=1)
    files.append(Document(f"{PACKAGE}/settings.json", f"{text}\n"))
    for one in own:
        text = header(site, __name__) + LAUNCHER.format(module=MODULES[one.name])
        files.append(Document(command(one.name), f"#!/usr/bin/python3 -IB\n{text}", mode=0o755))
    files.append(Document(f"{UNITS}/{RESUME}", unit(site, __name__, RESUME_UNIT)))
    return Layer(
        LAYER,
        (*files, *job.documents(site, own)),
        activate=f"set -e\n{enable_unit(RESUME)}{job.start(own)}",
        units=job.timers(own),
        live=_live(site, machine),
    )


def _live(site: Site, machine: Machine) -> str:
    ask = (*_curl(site, machine), "--max-time", "3", "-o", "/dev/null", "-w", "%{http_code}")
    return shell.script(
        "deploys/unattended/programs/live.sh",
        resume=RESUME, header=HEADER, authority=AUTHORITY, ask=shlex.join(ask),
    )  # fmt: skip


def _curl(site: Site, machine: Machine) -> tuple[str, ...]:
    path = f"/api/v1/namespaces/{NAMESPACE}/configmaps/{object_name(machine.name)}"
    credentials = ("--cacert", AUTHORITY, "-H", f"@{HEADER}")
    return ("curl", "-fsS", "--noproxy", "*", *credentials, derived.api_url(site) + path)


def settings(site: Site, machine: Machine) -> Settings:
    window, planes = read_weekly(site.updates or ""), derived.control_planes(site)
    assert window is not None
    balancers = [one for one in site.machines if not derived.is_node(one)]
    usher = scripts.of_usher(site) if machine == planes[0] else {}
    return Settings(
        machine=machine.name,
        window=str(window),
        opens=window.opens,
        minutes=window.minutes,
        order=[one.name for one in (*derived.workers(site), *balancers, *planes)],
        balancers=[one.name for one in balancers],
        usher=planes[0].name,
        # a VIP that moves closes connections
        request=(*_curl(site, machine), "--max-time", "10", "--retry", "4", "--retry-all-errors"),
        kubectl=(*shlex.split(OWN_KUBECTL), "--request-timeout=30s", f"--namespace={NAMESPACE}"),
        steps=scripts.of_machine(site, machine) | usher,
        not_from_apt=NOT_FROM_APT,
        lock=lock.FILE,
        begun=BEGUN,
        used=f"{FOLDER}/used",
        rebooted=f"{FOLDER}/rebooted",
        rebooting=f"/run/{UPDATES}.rebooting",
    )


def objects(machine: Machine) -> list[dict[str, Any]]:
    """The machine's request, and an account that may only read and change that."""
    name, rbac = object_name(machine.name), "rbac.authorization.k8s.io"

    def one(version: str, kind: str, **fields: Any) -> dict[str, Any]:
        metadata = {"name": name, "namespace": NAMESPACE, "labels": {LABEL: machine.name}}
        return {"apiVersion": version, "kind": kind, "metadata": metadata, **fields}

    token = one("v1", "Secret", type="kubernetes.io/service-account-token")
    token["metadata"]["annotations"] = {"kubernetes.io/service-account.name": name}
    own = {"apiGroups": [""], "resources": ["configmaps"], "resourceNames": [name]}
    return [
        {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAMESPACE}},
        one("v1", "ConfigMap"),
        one("v1", "ServiceAccount"),
        token,
        one(f"{rbac}/v1", "Role", rules=[{**own, "verbs": ["get", "patch"]}]),
        one(
            f"{rbac}/v1",
            "RoleBinding",
            roleRef={"apiGroup": rbac, "kind": "Role", "name": name},
            subjects=[{"kind": "ServiceAccount", "name": name, "namespace": NAMESPACE}],
        ),
    ]
