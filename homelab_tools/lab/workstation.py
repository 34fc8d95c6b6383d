"""Let the user's own tools reach a lab: a kubeconfig for kubectl, and URLs for a browser."""

import json
import os
import shlex
import shutil
import tempfile
from pathlib import Path

from homelab.artefacts import table
from homelab.site import derived
from homelab.site.model import Site
from homelab_tools.lab import deploy, hello, ports
from homelab_tools.lab.errors import LabError
from homelab_tools.lab.faults import Lab
from homelab_tools.lab.progress import say, step
from homelab_tools.lab.shell import run

API, INGRESS, PAGE = "api", "ingress", "page"


def kubeconfig(lab: Lab) -> Path:
    """Return the user's kubeconfig. Its folder is the user's too, because kubectl locks there."""
    return lab.paths.state / "user" / "kubeconfig"


def has_page(lab: Lab) -> bool:
    """Whether the lab gets the example page. A twin runs only what its site runs."""
    return bool(lab.settings and not lab.settings.like)


def welcome(lab: Lab) -> None:
    """After a deploy: open the ports, start the example page, and print the lines to paste."""
    site = deploy.declare(lab)
    _open_ports(lab, site)
    _write_kubeconfig(lab)
    if not shutil.which("kubectl"):
        _copy_kubectl(lab, site)
    lines = [("Use kubectl, Helm or k9s:", _kubectl_line(lab))]
    if has_page(lab):
        try:
            with step("start the example page"):
                hello.start(lab, site)
        except LabError as error:  # the user's own Service may have its port or address
            say(str(error))
        else:
            lines.append(("Open this page in a browser:", url(lab, PAGE)))
            lines.append(("Cut a machine's power, and watch the requests:", lab.command("demo")))
    print("\n" + "\n".join(f"{title}\n    {line}" for title, line in lines), flush=True)


def reopen(lab: Lab) -> None:
    """Open a deployed lab's ports again, which a reboot of the workstation has closed."""
    if kubeconfig(lab).exists():
        before = ports.of(lab.paths)
        _open_ports(lab, deploy.declare(lab))
        if ports.of(lab.paths) != before:
            say(f"another program has taken a port; for a new kubeconfig: {lab.command('deploy')}")


def summary(lab: Lab) -> list[str]:
    """Return the lines of `status` that say how to reach the lab."""
    if not kubeconfig(lab).exists():
        return []
    titles = {PAGE: "The example page", INGRESS: "The VIP's port 80"}
    urls = [
        f"{title}: {url(lab, one)}" for one, title in titles.items() if one in ports.of(lab.paths)
    ]
    return [f"kubectl: {_kubectl_line(lab)}", *urls]


def url(lab: Lab, name: str) -> str:
    """Return the URL at which the workstation reaches this target."""
    scheme = "https" if name == API else "http"
    return f"{scheme}://{ports.LOOPBACK}:{ports.of(lab.paths)[name]}"


def _open_ports(lab: Lab, site: Site) -> None:
    targets = {API: (site.api.vip, derived.balanced_port(site))}
    if site.ingress:
        targets[INGRESS] = (derived.dmz_address(site), 80)
    if has_page(lab):
        targets[PAGE] = hello.address(site)
    ports.open_ports(lab.paths, targets, "" if lab.machines_own else lab.paths.netns)


def _kubectl_line(lab: Lab) -> str:
    line = f"export KUBECONFIG={shlex.quote(str(kubeconfig(lab)))}"
    if (tools := _tools(lab)).is_dir():
        line += f' PATH="$PATH":{shlex.quote(str(tools))}'
    return f"{line}; kubectl get nodes"


def _tools(lab: Lab) -> Path:
    return lab.paths.state / "bin"


def _copy_kubectl(lab: Lab, site: Site) -> None:
    """Copy the nodes' kubectl, which is a static program, for a workstation that has none."""
    assert lab.settings
    source = Path(lab.settings.bundle, table.path("kubectl", site.kubernetes.version))
    run(["install", "-D", "-m", "755", source, _tools(lab) / "kubectl"])


def _write_kubeconfig(lab: Lab) -> None:
    read = deploy.kubectl(lab, "config view --raw -o json", "the kubeconfig can't be read")
    config, file = json.loads(read), kubeconfig(lab)
    for one in config["clusters"]:
        one["cluster"]["server"] = url(lab, API)  # each API server's certificate has 127.0.0.1
    user, group = (int(os.environ.get(name, 0)) for name in ("SUDO_UID", "SUDO_GID"))
    file.parent.mkdir(mode=0o700, exist_ok=True)
    os.chown(file.parent, user, group)
    for folder in (lab.paths.state, lab.paths.state.parent):  # made with the user's umask
        folder.chmod(folder.stat().st_mode | 0o111)
    with tempfile.NamedTemporaryFile("w", dir=file.parent, delete=False) as part:
        os.fchown(part.fileno(), user, group)
        json.dump(config, part, indent=2)
    Path(part.name).replace(file)
