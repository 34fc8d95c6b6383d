"""A registry and its mirror, both Debian's docker-registry, each with a CA of its own."""

import io
import json
import tarfile
from hashlib import sha256

import bcrypt

from homelab.site import Mirror
from homelab_tools.lab.shell import run

USER, PASSWORD = "ann", 'a "pass:word"'
IMAGE = "team/app:1"


class Registry:
    """Its files are in ``folder``. The caller starts ``argv``."""

    def __init__(self, folder, address, port, with_login=False, name=""):
        folder.mkdir(parents=True)
        self.folder, self.server, self.certificate = folder, f"{address}:{port}", folder / "tls.crt"
        run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
             "-nodes", "-days", "1", "-subj", f"/CN={folder.name}",
             "-addext", f"subjectAltName=IP:{address}" + (name and f",DNS:{name}"),
             "-out", self.certificate, "-keyout", folder / "tls.key"])  # fmt: skip
        # https://distribution.github.io/distribution/about/configuration/
        tls = {"certificate": str(self.certificate), "key": str(folder / "tls.key")}
        settings = {
            "version": "0.1",
            "storage": {"filesystem": {"rootdirectory": str(folder / "store")}},
            "http": {"addr": self.server, "tls": tls},
        }
        if with_login:
            hashed = bcrypt.hashpw(PASSWORD.encode(), bcrypt.gensalt(4)).decode()
            (folder / "users").write_text(f"{USER}:{hashed}\n")
            settings["auth"] = {"htpasswd": {"realm": "test", "path": str(folder / "users")}}
        (folder / "config.yaml").write_text(json.dumps(settings))
        self.argv, self.log = ["serve", str(folder / "config.yaml")], folder / "log"

    def listens(self):
        return self.log.exists() and "listening on" in self.log.read_text()

    def push(self, name):
        """The command that stores an image whose variable FROM has the name of this folder."""
        layer = _tar({"from": self.folder.name.encode()})
        config = {
            "architecture": "amd64",
            "os": "linux",
            "config": {"Env": [f"FROM={self.folder.name}"]},
            "rootfs": {"type": "layers", "diff_ids": [f"sha256:{sha256(layer).hexdigest()}"]},
        }
        listed = [{"Config": "config.json", "Layers": ["layer.tar"]}]
        texts = {"config.json": config, "manifest.json": listed}
        files = {path: json.dumps(value).encode() for path, value in texts.items()}
        (archive := self.folder / "image.tar").write_bytes(_tar(files | {"layer.tar": layer}))
        return ["skopeo", "--insecure-policy", f"--tmpdir={self.folder}", "copy", "--quiet",
                "--dest-tls-verify=false", f"--dest-creds={USER}:{PASSWORD}",
                f"docker-archive:{archive}", f"docker://{self.server}/{name}"]  # fmt: skip

    def mirror_of(self, registry, path=""):
        login = self.folder / "login"
        login.write_text(f"{USER}:{PASSWORD}\n")
        login.chmod(0o600)
        return Mirror(
            url=f"https://{self.server}{path}", registries=(registry.server,),
            ca=self.certificate.read_text(), login_file=str(login),
        )  # fmt: skip


def _tar(files):
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as archive:
        for name, content in files.items():
            info = tarfile.TarInfo(name)
            info.size = len(content)
            archive.addfile(info, io.BytesIO(content))
    return buffer.getvalue()
