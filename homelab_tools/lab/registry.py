"""A registry on the lab's gateway, from which the nodes pull for a while."""

from __future__ import annotations

import json
import shlex
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress

from homelab import paths
from homelab_tools.lab import processes
from homelab_tools.lab.errors import LabError
from homelab_tools.lab.faults import Lab
from homelab_tools.lab.plan import GATEWAY
from homelab_tools.lab.shell import run

PACKAGES = ("docker-registry", "skopeo")
ADDRESS = f"{GATEWAY}:5000"


@contextmanager
def serving(lab: Lab, runtime: str, nodes: Sequence[str]) -> Iterator[None]:
    """Its images stay in the lab's folder. A deploy removes what a killed run leaves on a node."""
    folder, log = lab.paths.state / "registry", lab.paths.logs / "registry.log"
    folder.mkdir(exist_ok=True)
    # https://distribution.github.io/distribution/about/configuration/
    storage = {"filesystem": {"rootdirectory": str(folder)}}
    settings = {"version": "0.1", "storage": storage, "http": {"addr": ADDRESS}}
    (folder / "config.yaml").write_text(json.dumps(settings))
    log.unlink(missing_ok=True)
    argv = ["setpriv", "--pdeathsig=KILL", "docker-registry", "serve", str(folder / "config.yaml")]
    processes.start_daemon(
        "the lab's registry does not start",
        lab.nsenter(argv),
        log,
        lambda: "listening on" in log.read_text(),
        patience=30,
    )
    trust, forget = scripts(runtime)
    try:
        for name in nodes:
            _on(lab, name, trust, "does not take the lab's registry")
        yield
    finally:
        processes.end_processes(lambda pid: processes.is_program_of(pid, argv[2], folder))
        for name in nodes:
            with suppress(LabError):
                lab.run_on(name, forget)


def scripts(runtime: str) -> tuple[str, str]:
    """Shell that lets a node pull from the registry without TLS, and shell that ends that."""
    if runtime == "cri-o":
        top = file = f"{paths.CRIO_REGISTRIES}/99-lab.conf"
        text, reload = (
            f'[[registry]]\nlocation = "{ADDRESS}"\ninsecure = true',
            "; systemctl restart crio",
        )
    else:
        top = f"{paths.CERTS}/{ADDRESS}"
        file, text, reload = f"{top}/hosts.toml", f'server = "http://{ADDRESS}"', ""
    write = f"echo {shlex.quote(text)} | install -D -m 644 /dev/stdin {file}"
    return f"set -e; {write}{reload}", f"rm -rf {top}{reload}"


def push(lab: Lab, source: str, image: str) -> None:
    """``source`` is skopeo's name for it, ``image`` the name below the registry."""
    options = ("--quiet", "--dest-tls-verify=false", "--preserve-digests")
    run(lab.nsenter(["skopeo", "copy", *options, source, f"docker://{ADDRESS}/{image}"]))


def pull(lab: Lab, node: str, image: str) -> None:
    _on(lab, node, f"crictl pull {ADDRESS}/{image}", f"can't pull {image}")


def _on(lab: Lab, name: str, script: str, failure: str) -> None:
    done = lab.run_on(name, script, timeout=600)
    if done.returncode:
        raise LabError(f"{name} {failure}", done.stderr.strip(), lab.command("status"))
