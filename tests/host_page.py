"""The examples of docs/operate/hosts.md."""

import re
from pathlib import Path

import yaml

from homelab.site import Host, HostFile, HostMount

PAGE = (Path(__file__).resolve().parents[1] / "docs/operate/hosts.md").read_text()


def blocks(language):
    return re.findall(rf"(?ms)^```{language}\n(.*?)^```", PAGE)


NAMES = {"Host": Host, "HostFile": HostFile, "HostMount": HostMount}
HOSTS = [eval(text, NAMES) for text in blocks("python")]
FIRST, MOUNTS, NFS, LONGHORN, INITIATOR, GPU, USB = HOSTS
(VOLUME,) = map(yaml.safe_load, blocks("yaml"))
