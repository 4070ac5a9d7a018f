# SPDX-License-Identifier: Apache-2.0
"""Starts the real binary on an ephemeral port, and an HTTP target.

All functions wait for conditions instead of sleeping.
"""

import atexit
import contextlib
import http.server
import os
import pathlib
import signal
import socket
import socketserver
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable

import many_cores

READY_SECONDS = 60  # for busy machines; usually it takes milliseconds


class Server:
    """A `sluice serve` process. The data directory outlives it. Listens on 127.0.0.1, or with `host` 0.0.0.0
    on all addresses. With `has_many_cores`, it runs as many threads as on a large machine."""

    PROCESS_GROUP: int | None = None

    def __init__(self, binary, data_dir, *arguments, host="127.0.0.1", environment=None, has_many_cores=False):
        self.binary = str(binary)
        self.data_dir = str(data_dir)
        self.arguments = list(arguments)
        self.host = host
        self.environment = environment
        self.has_many_cores = has_many_cores
        self.launcher = []  # a command that runs its arguments, such as nsenter
        self.process = None
        self.port = None
        self._output = None

    def start(self, port=0):
        """Starts on a free port, unless existing clients must reconnect to the same port."""
        port_file = pathlib.Path(self.data_dir + ".port")
        port_file.unlink(missing_ok=True)
        self._output = open(self.data_dir + ".out", "ab")
        shows_many_cores = many_cores.CAN_BE_SHOWN and (self.has_many_cores or many_cores.IS_FOR_ALL_SERVERS)
        environment = many_cores.added_to(self.environment) if shows_many_cores else self.environment
        self.process = subprocess.Popen(
            [*self.launcher, self.binary, "serve", "--listen", f"{self.host}:{port}", "--data-dir", self.data_dir,
             "--port-file", str(port_file), *self.arguments],
            stdout=self._output, stderr=subprocess.STDOUT, env=environment, process_group=self.PROCESS_GROUP)
        end_with_the_test(self.process)
        wait_until(lambda: self._is_started(port_file), READY_SECONDS,
                   lambda: "the server did not get ready:\n" + self.output())
        self.port = int(port_file.read_text())
        if shows_many_cores and self.has_many_cores:
            wait_until(lambda: many_cores.net_threads(self.process.pid) >= many_cores.net_threads_expected(), READY_SECONDS,
                       lambda: f"the server has only {many_cores.net_threads(self.process.pid)} network threads:\n" + self.output())
        return self

    def _is_started(self, port_file):
        if self.process.poll() is not None:
            raise AssertionError(f"the server ended with {self.process.returncode}:\n" + self.output())
        return port_file.exists() and port_file.read_text().strip() != ""

    @property
    def address(self):
        return f"127.0.0.1:{self.port}"

    def whole_output(self):
        return pathlib.Path(self.data_dir + ".out").read_text(errors="replace")

    def output(self):
        return self.whole_output()[-4000:]

    def kill(self):
        """Kills the process with SIGKILL."""
        self.process.send_signal(signal.SIGKILL)
        self.process.wait()
        self._output.close()

    def stop(self):
        """Stops the process gracefully; the exit code must be 0."""
        self.process.send_signal(signal.SIGTERM)
        code = self.process.wait(timeout=60)
        self._output.close()
        if code != 0:
            raise AssertionError(f"the server stopped with {code}:\n" + self.output())


def end_with_the_test(process):
    """Kills the process when the test exits. Otherwise, readers of the output of a failed test would wait for
    it."""

    def end():
        if process.poll() is None:
            process.kill()
            process.wait()

    atexit.register(end)


def wait_until(condition, seconds, describe):
    """Polls `condition` until its result is true, and returns that result. Fails with `describe()` after `seconds`."""
    return wait_for_value(condition, bool, seconds, describe)


def wait_for_value(read, is_ready, seconds, describe=None):
    """Polls `read` until `is_ready` accepts its result, and returns that result.

    Assert on the result instead of reading again, because the state may have passed by then.
    """
    deadline = time.monotonic() + seconds
    while not is_ready(value := read()):
        if time.monotonic() > deadline:
            raise AssertionError(describe() if describe else f"the last value was {value}")
        time.sleep(0.005)
    return value


def assert_can_take_less_than(seconds: float, action: Callable[[], object], tries: int = 10) -> None:
    """Repeats `action` until it is that fast. A busy machine delays some tries, but a wait in the server delays all."""
    times = []
    for _ in range(tries):
        begin = time.monotonic()
        action()
        times.append(time.monotonic() - begin)
        if times[-1] < seconds:
            return
    raise AssertionError(f"no try took less than {seconds} s: {times}")


def stop_gracefully(processes):
    """Sends SIGTERM, and returns the exit codes. A process that has only just started would die of it, so this waits
    until each blocks or catches the signal."""

    def is_prepared(process):
        lines = pathlib.Path(f"/proc/{process.pid}/status").read_text().splitlines()
        blocked, caught = (int(line.split()[1], 16) for line in lines if line.startswith(("SigBlk:", "SigCgt:")))
        term, segv = (1 << (each - 1) for each in (signal.SIGTERM, signal.SIGSEGV))
        # While a thread is created, all signals are blocked.
        return caught & term or blocked & (term | segv) == term

    for process in processes:
        wait_until(lambda: process.poll() is not None or is_prepared(process), READY_SECONDS,
                   lambda: f"{process.args} does not handle SIGTERM")
        process.terminate()
    return [process.wait(timeout=60) for process in processes]


class Request:
    def __init__(self, method, path, headers, body, connection=None):
        self.method = method
        self.path = path
        self.headers = headers  # list of (name, value), case as received
        self.body = body
        self.connection = connection
        self.is_resumed = getattr(connection, "session_reused", False)
        self.at = time.monotonic()
        self.wall = time.time()

    def header(self, name):
        """The value of a header (case-sensitive), or None."""
        found = [value for key, value in self.headers if key == name]
        assert len(found) <= 1, f"{name} was sent {len(found)} times"
        return found[0] if found else None


class Target:
    """An HTTP server that records requests. `answer(request)` returns the status, (status, headers),
    or (status, headers, body).
    With `tls`, an SSLContext, it serves HTTPS. If a client waits for "100 Continue", and `wants_body(connection)`
    returns false, the connection is closed instead."""

    def __init__(self, answer=lambda request: 200, tls=None):
        self.answer = answer
        self.wants_body = lambda _connection: True
        self.requests = []
        self.open_now = 0
        self.open_max = 0
        self._lock = threading.Lock()
        target = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def handle_expect_100(self):
                if target.wants_body(self.connection):
                    return super().handle_expect_100()
                self.close_connection = True
                return False

            def handle_any(self):
                body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
                request = Request(self.command, self.path, self.headers.items(), body, self.connection)
                with target._lock:
                    target.requests.append(request)
                    target.open_now += 1
                    target.open_max = max(target.open_max, target.open_now)
                try:
                    status = target.answer(request)
                finally:
                    with target._lock:
                        target.open_now -= 1
                status, headers, content = (*status, b"")[:3] if isinstance(status, tuple) else (status, {}, b"")
                self.send_response(status)
                for name, value in headers.items():
                    self.send_header(name, value)
                self.send_header("Content-Length", str(len(content)))
                self.end_headers()
                self.wfile.write(content)

            do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = do_OPTIONS = do_HEAD = handle_any

            def log_message(self, *_):
                pass

        class Threads(socketserver.ThreadingMixIn, http.server.HTTPServer):
            daemon_threads = True
            request_queue_size = 512

            def handle_error(self, *_):
                pass  # after a kill, connections are broken

        self._server = Threads(("127.0.0.1", 0), Handler)
        self._scheme = "https" if tls else "http"
        if tls:
            self._server.socket = tls.wrap_socket(self._server.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=self._server.serve_forever, daemon=True).start()

    @property
    def url(self):
        return f"{self._scheme}://127.0.0.1:{self._server.server_port}"

    def bodies(self):
        with self._lock:
            return [request.body for request in self.requests]

    def count(self):
        with self._lock:
            return len(self.requests)

    def wait_for(self, count):
        """Returns the requests once there are at least `count`."""
        wait_until(lambda: self.count() >= count, READY_SECONDS, lambda: f"{self.count()} of {count} requests have arrived")
        return list(self.requests)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        with contextlib.suppress(OSError):
            self._server.socket.shutdown(socket.SHUT_RDWR)  # wakes the thread, which would poll after half a second
        self._server.shutdown()
        self._server.server_close()


@contextlib.contextmanager
def scratch():
    """A temporary data directory."""
    with tempfile.TemporaryDirectory(prefix="sluice-test-") as folder:
        yield os.path.join(folder, "data")
