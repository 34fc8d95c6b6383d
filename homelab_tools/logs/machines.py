"""Read a machine's logs by one login.

Only the logs of the cluster's own programs are read. Applications, sudo, sshd and the API's audit
log may have secrets that the toolkit doesn't know. No configuration file is read.
"""

from __future__ import annotations

import base64
import gzip
import re
import shlex

from homelab import shell
from homelab.site import Machine, Site, derived
from homelab_tools import ssh
from homelab_tools.logs import foreign, own_pods
from homelab_tools.status import read
from operations.conditions import machine_sound
from operations.post_mortem import post_mortem_script

# journalctl's matches, by the name of the file
JOURNALS = {
    "kernel": ("_TRANSPORT=kernel",),
    "kubelet": ("-u", "kubelet"),
    "runtime": ("-u", "containerd", "-u", "crio"),
    "haproxy": ("-u", "haproxy"),
    "keepalived": ("-u", "keepalived"),
    "network": ("-u", "systemd-networkd", "-u", "systemd-timesyncd"),
    "rollbacks": ("-t", "homelab-network", "-t", "homelab-firewall"),
    # journalctl fails if it gets only patterns, and none of them matches
    "jobs": ("-u", "homelab-*", "-u", "homelab-backup"),
}
# These programs read the pods' specifications, and quote them when something fails. etcd logs the
# size of a value instead of the value.
QUOTING = ("kubelet", "runtime", "kube-apiserver", "kube-controller-manager", "kube-scheduler")
END = "@@end"
LOGIN_S = 15  # to log in, and to send the answers


def collect(
    site: Site, machine: Machine, lines: int, seconds: int
) -> tuple[dict[str, str], list[str]]:
    """The texts by their file's name, and what is missing."""
    commands = _commands(site, machine, lines)
    asked = {
        name: (f'(\n{command}\n) 2>&1; echo "{END} $?"', list) for name, command in commands.items()
    }
    reply = ssh.run(ssh.login_of(machine), read.script(asked, seconds), seconds + LOGIN_S)
    if silent := read.parse({}, reply).silent:
        return {}, [f"all logs: {silent}"]
    texts, missing = {}, []
    for name in commands:
        text = _answer(name, reply)
        if end := re.search(rf"{END} (\d+)\n\Z", text):
            text = text[: end.start()]
            if end[1] != "0":
                missing.append(f"{name}: its command failed with exit code {end[1]}")
        else:
            missing.append(f"{name}: {reply.failure or f'not complete after {seconds} s'}")
        if name.removesuffix(".log") in QUOTING:
            text = foreign.hide(text, own_pods.pattern(site), lines)
        if text:
            texts[name] = text
    return texts, missing


def _answer(name: str, reply: ssh.Reply) -> str:
    """In the format of status/ask.sh. Empty if only a part has come."""
    lines = (line.partition(" ") for line in reply.output.splitlines())
    try:
        packed = base64.b64decode("".join(text for of, _, text in lines if of == name))
        return gzip.decompress(packed).decode(errors="replace")
    except read.MALFORMED:
        return ""


def _commands(site: Site, machine: Machine, lines: int) -> dict[str, str]:
    calls = {"system.txt": ["system"]}
    calls |= {f"{name}.log": ["journal", *matches] for name, matches in JOURNALS.items()}
    for name, pods in own_pods.in_kube_system(site).items():
        calls[f"{name}.log"] = ["pods", pods, own_pods.CONTAINERS]
    functions = shell.script("homelab_tools/logs/machine.sh", lines=lines)
    commands = {name: functions + shlex.join(call) for name, call in calls.items()}
    if derived.is_node(machine):
        # Without its log lines: it cuts them, and a part of a secret may not be recognized.
        script = post_mortem_script(machine_sound(site, machine))
        commands["conditions.txt"] = f"(\n{script}\n) | sed '/^  last log lines of /,$d'"
    return commands
