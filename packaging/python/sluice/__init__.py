# SPDX-License-Identifier: Apache-2.0
"""A Sluice server for tests, on a free port and in memory.

    import sluice
    from google.cloud import pubsub_v1

    with sluice.running():
        pubsub_v1.PublisherClient().create_topic(name="projects/local/topics/orders")

Inside the block, environment variables point Google's clients at the server. With pytest, the fixture `sluice_server`
does the same for one test; `@pytest.mark.sluice(virtual_time=True)` passes arguments to `running`. With
`extend=True`, a marker adds to those of its class and module. The ini option `sluice_keep_address = true` gives all
servers of a pytest process the same address, so that an application can keep its clients.
"""

import contextlib
import io
import json
import os
import pathlib
import shutil
import subprocess
import sys
import sysconfig
import tempfile
import time
import urllib.error
import urllib.request
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from google.cloud.tasks_v2 import CloudTasksClient

__all__ = ["Server", "binary", "running"]

_READY_SECONDS = 30.0
_STOP_SECONDS = 20.0


def binary() -> str:
    """The path of the server's program."""
    installed = pathlib.Path(sysconfig.get_path("scripts"), "sluice")
    found = str(installed) if installed.exists() else shutil.which("sluice")
    if found is None:
        raise FileNotFoundError("the program sluice is neither installed with this package nor in the PATH")
    return found


class Server:
    """A running server. `address` is HOST:PORT."""

    def __init__(self, address: str, log_file: pathlib.Path | None = None) -> None:
        self.address = address
        self._log_file = log_file

    def log(self) -> str:
        """The server's log so far. It is empty for a server that `running` did not start."""
        return self._log_file.read_text(errors="replace") if self._log_file else ""

    @property
    def environment(self) -> dict[str, str]:
        """Variables that point clients and `sluice` commands at the server."""
        return {"PUBSUB_EMULATOR_HOST": self.address, "CLOUD_TASKS_EMULATOR_HOST": self.address,
                "SLUICE_SERVER": self.address}

    def tasks_client(self) -> CloudTasksClient:
        """A client of google-cloud-tasks, which reads no variable for the address."""
        import grpc
        from google.cloud import tasks_v2
        from google.cloud.tasks_v2.services.cloud_tasks.transports import CloudTasksGrpcTransport

        # With a shared connection, calls would fail while another client backs off from an earlier server at this address.
        channel = grpc.insecure_channel(self.address, [("grpc.use_local_subchannel_pool", 1)])
        return tasks_v2.CloudTasksClient(transport=CloudTasksGrpcTransport(channel=channel))

    def run_for(self, seconds: float, *, timeout: float = 30.0) -> None:
        """Lets virtual time pass. Jobs, tasks, retries and pushes happen when they are due, and are done when this returns.

        After `timeout` seconds of real time, raises a TimeoutError that says how far the clock got and what held it up.
        """
        request = {"by": f"{seconds:.6f}s", "timeout": f"{timeout:.6f}s"}
        report = self._post("/admin/v1/time:run", request, _READY_SECONDS + max(timeout, 0))
        if not report["finished"]:
            raise TimeoutError(report["summary"])

    def advance(self, seconds: float) -> None:
        """Makes a virtual clock jump, as if the server had been down. It does not wait for the work that becomes due."""
        self._post("/admin/v1/time:advance", {"by": f"{seconds}s"})

    def reset(self) -> None:
        """Empties a server in memory, and recreates the resources that its flags declare."""
        self._post("/reset", {})

    def wait(self, *names: str, timeout: float = 30.0, ignore_scheduled: bool = False) -> None:
        """Returns when the queues and subscriptions with these full names, or all, have no work left.

        `ignore_scheduled` leaves out tasks and retries that are due later. After `timeout` seconds of real time,
        raises a TimeoutError that lists the remaining work.
        """
        request = {"names": names, "timeout": f"{timeout:.6f}s", "ignore_scheduled": ignore_scheduled}
        report = self._post("/admin/v1/wait", request, _READY_SECONDS + max(timeout, 0))
        if not report["idle"]:
            lines = [f"{row['name']} has {row[count]} {noun}: {row['summary']}"
                     for kind, count, noun in (("queues", "tasks", "task(s)"), ("subscriptions", "backlog", "message(s)"))
                     for row in report[kind]]
            if "stopped_clock" in report:
                lines.append(report["stopped_clock"]["text"])
            raise TimeoutError("\n  ".join([f"not idle after {timeout:g} s", *lines]))

    def _post(self, path: str, body: dict[str, Any], timeout: float = _READY_SECONDS) -> Any:
        request = urllib.request.Request(f"http://{self.address}{path}", json.dumps(body).encode(),
                                         {"Content-Type": "application/json"})
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            with direct.open(request, timeout=timeout) as response:
                return json.load(response)
        except urllib.error.HTTPError as error:
            text = error.read()
            reason = error.reason
            with contextlib.suppress(ValueError, KeyError, TypeError):
                reason = json.loads(text)["error"]["message"]
            raise urllib.error.HTTPError(request.full_url, error.code, reason, error.headers, io.BytesIO(text)) from None


@contextlib.contextmanager
def running(*arguments: str, virtual_time: bool = False, data_dir: str | os.PathLike[str] | None = None,
            port: int = 0) -> Iterator[Server]:
    """Starts a server, waits until it is ready, and stops it at the end of the block.

    `arguments` are flags of `sluice serve`. Data is in memory, or in `data_dir`. Port 0 picks a free port.
    """
    with tempfile.TemporaryDirectory(prefix="sluice-") as folder:
        port_file = pathlib.Path(folder, "port")
        place = ["--in-memory"] if data_dir is None else ["--data-dir", os.fspath(data_dir)]
        command = [binary(), "serve", "--listen", f"127.0.0.1:{port}", "--port-file", str(port_file), *place,
                   *(["--virtual-time"] if virtual_time else []), *arguments]
        log_file = pathlib.Path(folder, "log")
        with open(log_file, "w+b") as log:
            process = subprocess.Popen(command, stdout=log, stderr=subprocess.STDOUT)
            try:
                server = Server(f"127.0.0.1:{_wait_for_port(process, port_file, log)}", log_file)
                with _environment(server.environment):
                    yield server
            finally:
                _stop(process)


def _wait_for_port(process: subprocess.Popen[bytes], port_file: pathlib.Path, log: Any) -> str:
    deadline = time.monotonic() + _READY_SECONDS
    while not (port_file.exists() and port_file.read_text().strip()):
        if process.poll() is not None or time.monotonic() > deadline:
            log.seek(0)
            raise RuntimeError("the server did not start:\n" + log.read().decode(errors="replace"))
        time.sleep(0.002)
    return port_file.read_text().strip()


def _stop(process: subprocess.Popen[bytes]) -> None:
    process.terminate()
    try:
        process.wait(_STOP_SECONDS)
    except subprocess.TimeoutExpired:
        process.kill()
        process.wait()


@contextlib.contextmanager
def _environment(changes: dict[str, str]) -> Iterator[None]:
    before = {name: os.environ.get(name) for name in changes}
    os.environ.update(changes)
    try:
        yield
    finally:
        for name, value in before.items():
            if value is None:
                os.environ.pop(name, None)
            else:
                os.environ[name] = value


if sys.platform != "linux":
    raise ImportError("sluice runs on Linux only")
