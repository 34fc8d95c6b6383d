"""Logs what one Python process of a suite uses of the repository. collection.py starts it.

coverage.py reports the executed lines when the process ends. An audit hook (PEP 578) logs imports,
opened files and started programs at once, so they are known even after SIGKILL.

It runs before a program's first line, also beside an installed wheel. So it imports nothing of the
project, and neither ssl nor gevent, and it lets no error of its own reach the program.
"""

from __future__ import annotations

import atexit
import os
import re
import sys
import zlib
from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager, nullcontext, suppress
from typing import Any

NAME = "homelab_collector"  # in sys.modules
VARIABLE = "HOMELAB_TEST_USE"  # the run's folder; sudo passes on variables with this prefix
PACKAGES = ("homelab", "facts", "operations", "deploys", "homelab_tools")
# Tracing would slow them down, and so lengthen the outages that they measure.
UNTRACED = ("homelab_tools.probe",)
# They open a module only to import it or to quote a line, and list a folder only to find one.
LOADERS = (
    *("importlib.", "_frozen_importlib", "zipimport", "runpy", "pkgutil", "linecache"),
    *("_pytest.", "coverage.", "hypothesis.", NAME),
)
WRAPPERS = ("pathlib", "os", "glob", "tokenize")
IN_WHEEL = re.compile(rf".*/site-packages/(?:homelab/share/|(?=(?:{'|'.join(PACKAGES)})\b))(.*)")


def fingerprint(words: Sequence[str]) -> str:
    """Tells command lines apart without storing them: they may hold a test's passwords."""
    return str(zlib.crc32(os.fsencode("\0".join(words))))


class Collector:
    def __init__(self, folder: str) -> None:
        self.folder, self.repo = folder, os.readlink(f"{folder}/repo")
        self.file = f"{folder}/{os.getpid()}-{os.urandom(4).hex()}.log"
        self.pid, self.paused = os.getpid(), False
        self.logged: set[tuple[str, str]] = set()
        self.coverage: Any = None
        self.handlers: dict[str, Callable[..., None]] = {
            "exec": self._imported,
            "open": self._opened,
            "os.listdir": self._listed,
            "os.scandir": self._listed,
            "subprocess.Popen": lambda program, words, cwd, env: self._started(words, cwd, env),
            "os.posix_spawn": lambda program, words, env: self._started(words, None, env),
            "os.system": lambda line: self._started([line], None, None),
            "os.exec": self._replaced,
        }

    def start(self) -> None:
        self.log("begin", str(self.pid))
        self.log("command", fingerprint(sys.orig_argv[1:]))
        if not any(module in sys.orig_argv for module in UNTRACED):
            self._trace()
        os.register_at_fork(after_in_child=lambda: self.safely(self._forked))
        atexit.register(self.safely, self._save)
        handlers = self.handlers

        def audit(event: str, arguments: tuple[Any, ...]) -> None:
            if event in handlers:
                self.safely(handlers[event], *arguments)

        sys.addaudithook(audit)

    def safely(self, step: Callable[..., None], *arguments: Any) -> None:
        try:
            step(*arguments)
        except Exception as error:
            self.log("failed", repr(error))

    def log(self, kind: str, text: str) -> None:
        """The file is opened each time, because a program may close descriptors that it finds."""
        if (kind, text) in self.logged or "\n" in text:
            return
        self.logged.add((kind, text))
        try:
            with open(self.file, "ab", buffering=0) as file:
                file.write(os.fsencode(f"{kind} {text}\n"))
        except OSError:  # a full disk: a log with a gap must not pass for a whole one
            with suppress(OSError):
                os.unlink(f"{self.folder}/intact")

    @contextmanager
    def pause(self) -> Iterator[None]:
        """Leave out what runs meanwhile. Imports count, because later tests use their modules."""
        if self.paused or not self.coverage:
            yield
            return
        self.paused = True
        os.environ.pop(VARIABLE, None)
        self.safely(self.coverage.switch_context, "paused")
        try:
            yield
        finally:
            self.safely(self._clear_caches)
            self.safely(self.coverage.switch_context, "")
            os.environ[VARIABLE], self.paused = self.folder, False

    def _clear_caches(self) -> None:
        """A test that got a cached result would neither run the function nor open its files."""
        for name, module in list(sys.modules.items()):
            for value in list(vars(module).values()) if name.startswith(PACKAGES) else ():
                if type(value).__name__ == "_lru_cache_wrapper":
                    value.cache_clear()

    def _trace(self) -> None:
        sys.path.append(f"{self.folder}/lib")  # the environment of a wheel has no coverage.py
        try:
            import coverage
        finally:
            sys.path.pop()
        tops = [f"{self.repo}/{name}" for name in os.listdir(self.repo) if name[0] != "."]
        tops += [f"*/site-packages/{name}" for name in PACKAGES]
        self.coverage = coverage.Coverage(
            data_file=None,
            config_file=False,
            include=[*tops, *(f"{top}/*" for top in tops)],
            concurrency=["thread", "greenlet"],  # as "gevent", but without importing it
        )
        quiet = ["no-data-collected", "trace-changed", "already-imported", "no-ctracer"]
        self.coverage.set_option("run:disable_warnings", quiet)
        self.coverage.start()

    def _save(self) -> None:
        """Without the line `end`, each module that this process has imported counts as a whole."""
        if os.getpid() != self.pid or not self.coverage or not sys.gettrace():
            return
        data = self.coverage.get_data()
        data.set_query_context("")
        for file in data.measured_files():
            if (name := self._name(file)) is not None:
                self.log("lines", f"{','.join(map(str, data.lines(file) or ()))} {name}")
        self.log("end", str(self.pid))

    def _forked(self) -> None:
        """Another thread may have held coverage.py's lock, so the child must not be traced."""
        sys.settrace(None)
        self.log("begin", str(os.getpid()))

    def _name(self, path: Any, cwd: Any = None) -> str | None:
        """Return the path within the repository, "" for its top, and None outside of it."""
        if isinstance(path, int):
            return None
        given = os.fsdecode(path or ".")
        if "/site-packages/" in given and not IN_WHEEL.fullmatch(given):  # uv.lock has these
            return None
        try:
            real = os.path.realpath(os.path.join(os.fsdecode(cwd or ""), given))
        except OSError, ValueError:  # the current folder was deleted, or it is no path
            return None
        if found := IN_WHEEL.fullmatch(real):
            return found[1]
        return real[len(self.repo) + 1 :] if f"{real}/".startswith(f"{self.repo}/") else None

    def _note(self, kind: str, path: Any) -> None:
        if (name := self._name(path)) is not None:
            self.log(kind, name)

    def _is_loading(self) -> bool:
        frame = sys._getframe(3).f_back  # the caller of the audited function
        while frame and frame.f_globals.get("__name__") in WRAPPERS:
            frame = frame.f_back
        return not frame or str(frame.f_globals.get("__name__")).startswith(LOADERS)

    def _imported(self, code: Any) -> None:
        if (file := getattr(code, "co_filename", "")).endswith(".py"):
            self._note("import", file)

    def _opened(self, path: Any, mode: str | None, flags: int) -> None:
        if self.paused or flags & os.O_WRONLY:
            return
        if not (str(path).endswith((".py", ".pyc")) and self._is_loading()):
            self._note("read", path)

    def _listed(self, path: Any) -> None:
        if not self.paused and not self._is_loading():
            self._note("list", path)

    def _replaced(self, program: Any, words: Any, env: Any) -> None:
        self._started(words, None, env)
        self._save()
        if os.getpid() != self.pid:
            self.log("end", str(os.getpid()))

    def _started(self, given: Any, cwd: Any, env: Any) -> None:
        """Our Python must write a log of its own. Other programs use each path that they get."""
        if self.paused:
            return
        words = [os.fsdecode(word) for word in given]
        programs = os.path.dirname(sys.executable)
        for number, word in enumerate(words):
            folder, program = os.path.split(word)
            # The whole name, because a shell's command line may also begin with our Python.
            if folder == programs and re.fullmatch(r"python[\d.]*|pyinfra", program):
                rest = words[number + program.startswith("python") :]
                if not re.fullmatch(r"-[A-Z]*S[A-Z]*", "".join(rest[:1])):  # -S skips .pth files
                    shown = " ".join(" ".join(words[number : number + 3]).split())[:200]
                    self.log("expect", f"{fingerprint(rest)} {shown}")
                    return
        text = "\0".join(words)
        if f"{programs}/py" in text and VARIABLE not in (os.environ if env is None else env):
            self.log("unseen", f"{words[0]} started Python without {VARIABLE}")
        paths = re.findall(rf"(?<!PYTHONPATH=){re.escape(self.repo)}[^\0\s:;'\"]*", text)
        paths += [word for word in words if "/" in word and re.fullmatch(r"\S{,255}", word)]
        for name in (self._name(path, cwd) for path in paths):
            if name == "":
                self.log("unseen", f"{words[0]} got the whole repository")
            elif name:
                self.log("give", name)


def pause() -> AbstractContextManager[None]:
    """Return the context manager of :meth:`Collector.pause`; a run may collect nothing."""
    running = getattr(sys.modules.get(NAME), "running", None)
    return running.pause() if running else nullcontext()


if __name__ == NAME:
    running = Collector(os.environ[VARIABLE])
    running.safely(running.start)
