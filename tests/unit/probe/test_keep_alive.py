"""Clients that keep their connection, and the end of a probe, against servers on loopback."""

import threading
from contextlib import closing, contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

from homelab_tools.probe.attempt import UNFINISHED
from homelab_tools.probe.keep_alive import Client
from homelab_tools.probe.running import Running, command

OK = b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok"
LONG = b"HTTP/1.1 200 OK\r\nContent-Length: 300000\r\n\r\n" + b"x" * 300000
CHUNKED = b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\no\r\n1\r\nk\r\n0\r\n\r\n"
BUSY = b"HTTP/1.1 503 Busy\r\nContent-Length: 4\r\n\r\nbusy"
CUT = b"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nok"


class Server(ThreadingHTTPServer):
    """Gives ``answers`` in turn, and then none. It closes the connection after one in a list."""

    def __init__(self, answers):
        super().__init__(("127.0.0.1", 0), Handler)
        self.answers, self.connections = list(answers), []
        self.url = f"http://127.0.0.1:{self.server_port}/"
        self.closed, self.hanging = threading.Event(), threading.Semaphore(0)

    def shutdown_request(self, request):
        super().shutdown_request(request)
        self.closed.set()


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        self.server.connections.append(self.client_address)
        answer = self.server.answers.pop(0) if self.server.answers else None
        self.close_connection = not isinstance(answer, bytes)
        if answer is None:
            self.server.hanging.release()
            self.rfile.read(1)
        else:
            self.wfile.write(answer[0] if self.close_connection else answer)


@contextmanager
def serving(*answers):
    with Server(answers) as server:
        thread = threading.Thread(target=server.serve_forever, args=(0.02,))
        thread.start()
        try:
            yield server
        finally:
            server.shutdown()
            thread.join()


def test_one_connection_carries_all_requests_and_outlasts_an_error_page():
    with serving(LONG, CHUNKED, BUSY, OK) as server, closing(Client(server.url, 30)) as client:
        answers = [client.ask().answer for _ in range(4)]
    assert answers == ["x" * 80, "ok", "ValueError: HTTP 503 busy", "ok"]
    assert len(set(server.connections)) == 1


def test_an_idle_connection_that_the_server_closes_costs_no_request():
    with serving([OK], OK) as server, closing(Client(server.url, 30)) as client:
        assert client.ask().ok
        assert server.closed.wait(30)
        assert client.ask().ok
    assert len(set(server.connections)) == 2


@pytest.mark.parametrize(
    ("answer", "error"),
    [([CUT], "IncompleteRead"), ([b""], "RemoteDisconnected"), (None, "no answer in 2 s")],
)
def test_a_failed_request_is_not_repeated_and_the_next_one_connects_again(answer, error):
    with serving(OK, answer, OK) as server, closing(Client(server.url, 2)) as client:
        attempts = [client.ask() for _ in range(3)]
    assert [one.ok for one in attempts] == [True, False, True]
    assert attempts[1].answer.startswith(error)
    assert (len(server.connections), len(set(server.connections))) == (3, 2)


@pytest.mark.parametrize("keep", [(), ("--keep", "3")])
def test_requests_that_hang_when_the_probe_ends_are_recorded(tmp_path, keep):
    with serving(*[OK] * 6) as server:
        probe = command("service", server.url, "--timeout", "600", *keep)
        with Running({"web": probe}, tmp_path) as running:
            assert all(server.hanging.acquire(timeout=60) for _ in range(3))
    answers = [one.answer for one in running.attempts("web")]
    assert answers.count("ok") == 6
    assert answers.count(UNFINISHED) == len(answers) - 6 >= 3
    if keep:
        assert (len(answers), len(set(server.connections))) == (9, 3)
