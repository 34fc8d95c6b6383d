"""The SSH server in the URL of a Git repository: https://git-scm.com/docs/git-clone#_git_urls"""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import NamedTuple

_SSH = (
    re.compile(r"ssh://\w[\w.-]*@(?P<host>\w[\w.-]*)(?::(?P<port>[0-9]{1,5}))?/.+"),
    re.compile(r"\w[\w.-]*@(?P<host>\w[\w.-]*):(?P<port>).+"),
)
_PARTS = re.compile(r"(?:ssh://)?(?P<login>\w[\w.-]*@[\w.-]+)(?P<colon>[:/]+)(?P<path>.+)")
# https://github.com/argoproj/argo-cd/blob/master/manifests/base/config/argocd-ssh-known-hosts-cm.yaml
_KNOWN_TO_ARGO_CD = (
    *("github.com", "[ssh.github.com]:443", "gitlab.com", "bitbucket.org"),
    *("ssh.dev.azure.com", "vs-ssh.visualstudio.com"),
)


class Server(NamedTuple):
    host: str
    port: int

    def __str__(self) -> str:
        """Its name in a known_hosts file, sshd(8)."""
        return self.host if self.port == 22 else f"[{self.host}]:{self.port}"

    @property
    def is_known_to_argo_cd(self) -> bool:
        return str(self) in _KNOWN_TO_ARGO_CD

    @property
    def keyscan(self) -> list[str]:
        return ["ssh-keyscan", "-p", str(self.port), self.host]

    def known_hosts(self, keys: Iterable[str]) -> list[str]:
        return [f"{self} {key}" for key in keys]


def ssh_server(url: str) -> Server | None:
    """None unless this is a well-formed SSH URL."""
    found = next(filter(None, (form.fullmatch(url) for form in _SSH)), None)
    if found is None or not 0 < (port := int(found["port"] or 22)) < 65536:
        return None
    return Server(found["host"], port)


def long_form(url: str, port: int = 22) -> str | None:
    """Return the ssh:// URL for ssh's short form, or a mix of both; None for other text.

    The short form has no port, but a number in front of the path is usually meant as one.
    """
    if not (found := _PARTS.fullmatch(url)):
        return None
    login, path = found["login"], found["path"]
    number, _, rest = path.partition("/")
    is_known = Server(login.partition("@")[2], 22).is_known_to_argo_cd  # a user may be "1234" there
    if found["colon"] == ":" and re.fullmatch(r"\d{1,5}", number) and rest and not is_known:
        port, path = (int(number), rest) if 0 < int(number) < 65536 else (port, path)
    return f"ssh://{login}{f':{port}' * (port != 22)}/{path}"
