"""Read facts outside of a deploy: many in one round trip, and with the reason of each failure.

A deploy uses pyinfra's ``get_fact``, which prints that reason only to its log.
"""

import secrets
from collections.abc import Callable, Iterable, Mapping
from typing import Any

import gevent
from paramiko import SSHException
from pyinfra.api.exceptions import FactProcessError, PyinfraError
from pyinfra.api.host import Host
from pyinfra.context import ctx_host, ctx_state

from facts import batch
from facts.kubernetes.cluster import Cluster
from homelab_tools.drift.transport import choose_transport
from operations.remote import run_script
from operations.subject import Question, question_commands

# The exceptions of a connection, a command and a parser. Any other exception is a bug.
FAILURES = (PyinfraError, SSHException, OSError, EOFError, ValueError)
SECONDS = 300  # for one round trip to an emulated machine; each fact has at most 30 s


def on_each[T](hosts: Iterable[Host], work: Callable[[Host], T]) -> dict[str, T | str]:
    """The result for each host, or why it has failed; all at the same time."""

    def on_one(target: Host) -> T | str:
        with ctx_state.use(target.state), ctx_host.use(target):
            try:
                target.connect(show_errors=False, raise_exceptions=True)
                return work(target)
            except FAILURES as error:
                return reason(error)

    running = {target.name: gevent.spawn(on_one, target) for target in hosts}
    return {name: one.get() for name, one in running.items()}


def read_facts(
    target: Host, questions: Mapping[str, Question], seconds: int = SECONDS
) -> tuple[dict[str, Any], dict[str, str]]:
    """See :func:`parse_answers`. One of FAILURES if the machine does not answer."""
    mark, transport = secrets.token_hex(16), choose_transport(target.data.get("ssh_user"))
    asked = transport.questions(question_commands(questions), mark)
    output = read_lines(target, transport.program, asked, seconds)
    return parse_answers(questions, batch.parts(output, mark), transport.words)


def parse_answers(
    questions: Mapping[str, Question], parts: Mapping[str, batch.Part], words: Mapping[str, str]
) -> tuple[dict[str, Any], dict[str, str]]:
    """Facts by name, and the reasons for missing ones. ``words`` is that of :class:`Transport`."""
    facts: dict[str, Any] = {}
    unread: dict[str, str] = {}
    for name, (fact, _) in questions.items():
        part = parts.get(name)
        if part is None or part.failure:
            failure = part.failure if part else "the machine's output ended before this answer"
            unread[name] = words.get(failure, failure)
            continue
        try:
            facts[name] = fact.process(list(part.lines))
        except FactProcessError as error:
            unread[name] = str(error)
    cluster = facts.pop("cluster", None)
    if isinstance(cluster, Cluster):
        facts |= cluster.parts()
        unread |= cluster.unread
    return facts, unread


def read_lines(target: Host, program: str, stdin: str, seconds: int = SECONDS) -> list[str]:
    try:
        succeeded, output = run_script(target, program, seconds, stdin=stdin)
    except TimeoutError as error:
        raise PyinfraError(f"no answer within {seconds} s") from error
    if not succeeded and not output.stdout_lines:
        lines = [line for line in output.stderr_lines if line.strip()]
        raise PyinfraError(lines[-1] if lines else "the command failed without an error message")
    return output.stdout_lines


def reason(error: Exception) -> str:
    return " ".join(str(error).split()) or type(error).__name__
