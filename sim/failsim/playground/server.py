"""The web server of `failsim play`. It has one page and one address for requests, and serves no files.

Requests are computed in worker processes, because only a process can be stopped when it takes too long.
"""

from __future__ import annotations

import json
import secrets
import socket
import subprocess
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler
from socketserver import ThreadingTCPServer
from threading import BoundedSemaphore, Timer

from failsim.playground.page import Page

MAX_BYTES = 2_000_000
MAX_WORKERS = 8
TRANSFER_SECONDS = 10.0
COMPUTE_SECONDS = 120.0

WORKER = (sys.executable, "-P", "-m", "failsim.playground.worker")
"""With -P, Python files in the current folder cannot replace modules."""

HEADERS = {
    "Cache-Control": "no-store",
    "Cross-Origin-Resource-Policy": "same-origin",
    "Referrer-Policy": "same-origin",  # the address contains the token
    "X-Content-Type-Options": "nosniff",
}


@contextmanager
def _deadline(seconds: float, stop: Callable[[], None]) -> Iterator[None]:
    """Call `stop` if the block takes too long."""
    timer = Timer(seconds, stop)
    timer.daemon = True
    timer.start()
    try:
        yield
    finally:
        timer.cancel()


class Workers:
    """Processes that run `command`. Each computes one request at a time, so a long check does not delay a click."""

    def __init__(self, command: Sequence[str]) -> None:
        self._command = command
        self._slots = BoundedSemaphore(MAX_WORKERS)
        self._running: list[subprocess.Popen[bytes]] = []
        self._idle = [self._start()]

    def compute(self, request: bytes, send: Callable[[bytes], object]) -> bool:
        """Pass each line of the reply to `send`. Return whether the reply is complete."""
        with self._slots:
            try:
                worker = self._idle.pop()
            except IndexError:
                worker = self._start()
            assert worker.stdin
            assert worker.stdout
            # If the page drops the request, `send` fails, and that stops the computation too.
            with suppress(OSError, ValueError), _deadline(COMPUTE_SECONDS, worker.kill):
                worker.stdin.write(request.replace(b"\n", b" ") + b"\n")
                worker.stdin.flush()
                for line in worker.stdout:
                    if line.startswith(b'{"response"'):
                        self._idle.append(worker)
                        with suppress(OSError):
                            send(line)
                        return True
                    send(line)
            self._stop(worker)
            return False

    def close(self) -> None:
        for worker in list(self._running):
            self._stop(worker)

    def _start(self) -> subprocess.Popen[bytes]:
        # Ctrl-C reaches the workers too, and their tracebacks are of no use.
        pipe = subprocess.PIPE
        worker = subprocess.Popen(self._command, stdin=pipe, stdout=pipe, stderr=subprocess.DEVNULL)
        self._running.append(worker)
        return worker

    def _stop(self, worker: subprocess.Popen[bytes]) -> None:
        with suppress(OSError, ValueError), worker:  # leaving the block closes the pipes
            worker.kill()
            self._running.remove(worker)


class Server(ThreadingTCPServer):
    """Listens on the loopback address; port 0 is any free port. Raises OSError if the port is not available."""

    daemon_threads = True
    allow_reuse_address = sys.platform != "win32"  # on Windows, it would let two programs share the port

    def __init__(self, page: Page, workers: Workers, port: int = 0) -> None:
        self.page = page
        self.workers = workers
        super().__init__(("127.0.0.1", port), _Handler)
        port = self.server_address[1]
        self.host = "127.0.0.1" if port == 80 else f"127.0.0.1:{port}"  # browsers omit the default port
        self.path = f"/{secrets.token_urlsafe(24)}/"
        self.url = f"http://{self.host}{self.path}"

    def server_close(self) -> None:
        super().server_close()
        self.workers.close()


class _Handler(BaseHTTPRequestHandler):
    server: Server
    timeout = TRANSFER_SECONDS

    def handle(self) -> None:
        # The socket's timeout is for each read, so it does not stop a client that sends one byte at a time.
        with suppress(OSError), _deadline(TRANSFER_SECONDS, self._stop_reading):
            super().handle()

    def do_GET(self) -> None:
        if self._admit(self.server.path, origin_required=False):
            self._respond(HTTPStatus.OK, "text/html", self.server.page.html.encode())

    def do_POST(self) -> None:
        if not self._admit(f"{self.server.path}answer", origin_required=True):
            return
        length = self.headers.get("Content-Length", "")
        if not (length.isdecimal() and len(length) < 10 and int(length) <= MAX_BYTES):
            self._respond(HTTPStatus.REQUEST_ENTITY_TOO_LARGE, "text/plain", b"The request is too large.")
            return
        request = self.rfile.read(int(length))
        if len(request) < int(length):
            return
        self._respond(HTTPStatus.OK, "application/x-ndjson", b"")
        if not self.server.workers.compute(request, self.wfile.write):
            error = (
                "This took too much time or memory, and was stopped. Undo your last change, or try a shorter script."
            )
            self.wfile.write(b"\n" + json.dumps({"response": {"error": error}}).encode() + b"\n")

    def log_message(self, *_: object) -> None:
        """Log nothing, because each path contains the token."""

    def _admit(self, path: str, *, origin_required: bool) -> bool:
        """Refuse the request unless it has the token and comes from our own page."""
        origin = f"http://{self.server.host}"
        admitted = (
            self.headers.get_all("Host") == [self.server.host]  # another name could be a site that resolves to us
            and self.headers.get("Origin", None if origin_required else origin) == origin
            and secrets.compare_digest(self.path.partition("?")[0].encode(), path.encode())
        )
        if not admitted:
            self._respond(HTTPStatus.FORBIDDEN, "text/plain", b"Open the address that 'failsim play' printed.")
        return admitted

    def _respond(self, status: HTTPStatus, kind: str, body: bytes) -> None:
        self.send_response(status)
        self.send_header("Content-Type", f"{kind}; charset=utf-8")
        self.send_header("Content-Security-Policy", f"{self.server.page.policy}; frame-ancestors 'none'")
        for name, value in HEADERS.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    def _stop_reading(self) -> None:
        with suppress(OSError):
            self.connection.shutdown(socket.SHUT_RD)
