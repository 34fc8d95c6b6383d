"""Start attempts at a fixed interval, without waiting for earlier ones."""

from __future__ import annotations

import asyncio
import signal
import time
from collections.abc import Awaitable, Callable
from typing import IO

from homelab_tools.probe.attempt import SLOW_S, UNFINISHED, Attempt, write

Try = Callable[[], Awaitable[str]]  # returns the answer, or raises an error


async def attempt_once(what: str, attempt: Try, timeout: float) -> Attempt:
    """Run one attempt for at most ``timeout`` seconds. Errors are recorded, not raised."""
    start = time.monotonic()
    try:
        async with asyncio.timeout(timeout):
            answer, ok = await attempt(), True
    except TimeoutError:
        answer, ok = f"no answer in {timeout:g} s", False
    except (OSError, ValueError, EOFError) as error:  # ssl.SSLError is an OSError
        answer, ok = f"{type(error).__name__}: {error}", False
    return Attempt(start, time.monotonic(), ok, what, answer)


async def keep_trying(tries: dict[str, Try], every: float, timeout: float, out: IO[str]) -> None:
    """Start one attempt of each of ``tries`` every ``every`` seconds until SIGTERM.

    Attempts overlap: one that hangs does not delay the next. If the process itself is delayed, the
    missed attempts are omitted; :func:`.figures.longest_pause` returns that time. At the end, open
    attempts get :data:`SLOW_S` more seconds, and then count as failed.
    """
    loop = asyncio.get_running_loop()
    stop = asyncio.Event()
    loop.add_signal_handler(signal.SIGTERM, stop.set)
    running: set[asyncio.Task[None]] = set()

    async def record(what: str, attempt: Try) -> None:
        start = time.monotonic()
        try:
            write(out, await attempt_once(what, attempt, timeout))
        except asyncio.CancelledError:
            write(out, Attempt(start, time.monotonic(), False, what, UNFINISHED))
            raise

    due = loop.time()
    while not stop.is_set():
        for what, attempt in tries.items():
            task = loop.create_task(record(what, attempt))
            running.add(task)
            task.add_done_callback(running.discard)
        due = max(due + every, loop.time())
        try:
            async with asyncio.timeout_at(due):
                await stop.wait()
        except TimeoutError:
            continue
    if running:
        await asyncio.wait(running, timeout=SLOW_S)
    for task in running:
        task.cancel()
    await asyncio.gather(*running, return_exceptions=True)
