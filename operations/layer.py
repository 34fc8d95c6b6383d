"""Apply a layer: stage its documents, check, install and activate them, store the digest."""

from __future__ import annotations

import base64
import io
import shlex
import tarfile
from collections.abc import Callable, Generator, Mapping, Sequence

from pyinfra import host
from pyinfra.api import StringCommand, operation

from facts.layer import APPLIED, Layers, LayerState, differences
from homelab import shell
from homelab.documents.document import Document, Layer, Rewrite
from homelab.documents.text import enable_unit, split_enabling
from homelab.site.model import Machine
from operations.run import Run
from operations.step import step_script


def pack_documents(documents: tuple[Document, ...]) -> str:
    """The documents as a base64 tar for standard input: never in argv, where ``ps`` shows it."""
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as archive:
        for document in documents:
            content = document.text.encode()
            entry = tarfile.TarInfo(document.path.lstrip("/"))
            entry.size, entry.mode = len(content), document.mode
            entry.uname, entry.gname = document.owner, document.group
            archive.addfile(entry, io.BytesIO(content))
    return base64.encodebytes(buffer.getvalue()).decode()


def apply_script(layer: Layer) -> str:
    """Shell that applies ``layer`` from :func:`pack_documents` on its standard input."""
    return step_script(*_install(layer, _check(layer)), *_activate(layer, layer.activate))


def _check(layer: Layer) -> str:
    return layer.check and (
        f"( {layer.check}\n) || {{ echo 'the checker refused the new files of {layer.name}' "
        ">&2; exit 1; }"
    )


def place_script(layers: Sequence[Layer]) -> str:
    """The first half of :func:`apply_script` for several layers: it checks all, installs all, and
    enables their units. It writes no stamp, so the next run repeats it after a kill."""
    units = [unit for layer in layers for unit in split_enabling(layer.activate)[0]]
    return step_script(
        *_install(_joined(layers), "\n".join(map(_check, layers))),
        # Debian's update-rc.d would reload twice for each unit that also has an init script.
        # https://systemd.io/ENVIRONMENT/
        f"SYSTEMCTL_SKIP_SYSV=1 {enable_unit(' '.join(units))}",
    )


def activate_script(layer: Layer) -> str:
    """The second half, for one layer of :func:`place_script`."""
    return step_script("umask 022", *_activate(layer, split_enabling(layer.activate)[1]))


def _joined(layers: Sequence[Layer]) -> Layer:
    documents = tuple(document for layer in layers for document in layer.documents)
    return Layer("joined", documents, absent=tuple(p for layer in layers for p in layer.absent))


def rewrite_script(layer: Layer, state: LayerState) -> str:
    """As :func:`apply_script`, without the activation, on a machine that is still in ``state``."""
    rewrite = layer.rewrite or Rewrite()
    sums = shlex.quote("".join(f"{file.sha256}  {path}\n" for path, file in state.files.items()))
    check = (
        f"printf %s {sums} | sha256sum --status --check && ( set +u; {rewrite.when}\n) && "
        f"( set +u; {layer.live or 'true'}\n) || "
        f"{{ echo '{layer.name} has changed since the plan; run it again' >&2; exit 1; }}\n"
        "durable=1"  # no trial would restore a network file
    )
    return step_script(*_install(layer, check), *_activate(layer, rewrite.then))


def _install(layer: Layer, before: str) -> list[str]:
    lines = [
        "umask 077",
        "STAGE=$(mktemp -d /run/homelab-stage.XXXXXX); export STAGE",
        "trap 'rm -rf \"$STAGE\"' EXIT",
        'base64 -d | tar -x -f - -C "$STAGE"',
        # folders that are created for public files must be readable
        f"umask {'077' if all(d.secret for d in layer.documents) else '022'}",
    ]
    if before:
        lines.append(before)
    lines.append(shell.script("operations/layer_install.sh"))
    lines += [f"install_file {shlex.quote(document.path)}" for document in layer.documents]
    lines += [f"rm -rf -- {shlex.quote(path)}" for path in layer.absent]
    return lines


def _activate(layer: Layer, script: str) -> list[str]:
    lines = [f"( {script}\n) 9>&- </dev/null"] if script else []
    stamp = f"{APPLIED}/{layer.name}"
    lines.append(f"mkdir -p {APPLIED}; {_write_record(layer)}; mv -f {stamp}.new {stamp}")
    return lines


def _write_record(layer: Layer) -> str:
    """A password can be guessed from its file's hash, and ``ps`` shows this script. So the machine
    computes the hashes that depend on a secret, and only root may read such a record."""
    file, record = f"{APPLIED}/{layer.name}.new", shlex.quote(layer.record)
    secrets = [document for document in layer.documents if document.secret]
    if not secrets:
        return f"printf %s {record} > {file}"

    def computed(quoted: str, known: str, command: str) -> str:
        return quoted.replace(known, f"""'"$({command} | cut -c-64)"'""")

    digest = f"printf %s {shlex.quote(layer.digest_input)} | sha256sum"
    for one in secrets:
        command = f"sha256sum < {shlex.quote(one.path)}"
        record, digest = (computed(text, one.sha256, command) for text in (record, digest))
    record = computed(record, layer.digest, digest)
    return f"rm -f {file}; ( umask 077; printf %s {record} > {file} )"


@operation()
def apply_layer(
    layer: Layer, known: LayerState | None = None, placed: bool = False
) -> Generator[StringCommand]:
    """Make the machine's files and services equal to ``layer``.

    ``known``: its state, if that need not be read again (``Run.never_applied``).
    ``placed``: :func:`place_layers` has installed its files in this run.

    .. code:: python

        layer.apply_layer(name="Balancers: HAProxy", layer=haproxy(site, machine))
    """
    state = known or host.get_fact(Layers, layers=[layer])[layer.name]
    reasons = differences(layer, state)
    if not reasons:
        host.noop(f"{layer.name} is as declared")
        return
    host.log("; ".join(reasons[:4]) + ("; …" if len(reasons) > 4 else ""))
    if placed:
        yield StringCommand(activate_script(layer))
    else:
        yield StringCommand(apply_script(layer), _stdin=pack_documents(layer.documents))


@operation()
def place_layers(layers: Sequence[Layer]) -> Generator[StringCommand]:
    """See :func:`place_script`. :func:`apply_layer` must follow for each layer."""
    yield StringCommand(place_script(layers), _stdin=pack_documents(_joined(layers).documents))


@operation()
def rewrite_layers(
    layers: list[Layer], states: Mapping[str, LayerState]
) -> Generator[StringCommand]:
    """Write files and records of layers that need no activation; ``states`` by their names."""
    host.log(f"same settings, no restart: {', '.join(layer.name for layer in layers)}")
    for layer in layers:
        script = rewrite_script(layer, states[layer.name])
        yield StringCommand(script, _stdin=pack_documents(layer.documents))
    # Once, because it is expensive. If a killed run omits it, no running unit lacks a setting.
    if any(d.path.startswith("/etc/systemd/system/") for one in layers for d in one.documents):
        yield StringCommand(step_script("systemctl daemon-reload"))


@operation()
def apply_when_known(layer: Callable[[], Layer]) -> Generator[StringCommand]:
    """As :func:`apply_layer`, for a layer that depends on the result of an earlier step."""
    yield from apply_layer._inner(layer())


def apply(name: str, run: Run, machine: Machine, layer: Layer) -> None:
    """Plan :func:`apply_layer`, if the layer differed at the start of the run."""
    if run.differs(machine, layer):
        known, placed = run.never_applied(machine, layer), run.is_placed(machine, layer)
        apply_layer(name=name, layer=layer, known=known, placed=placed)


def place(name: str, run: Run, machine: Machine, layers: Sequence[Layer]) -> None:
    """Plan :func:`place_layers` for those that were never applied. systemd then reads its units
    once: a reload for each layer would take longer than all the rest of their activation."""
    if new := [layer for layer in layers if run.never_applied(machine, layer)]:
        run.placed[machine.name] = {layer.name for layer in new}
        place_layers(name=name, layers=new)
