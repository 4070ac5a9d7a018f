# SPDX-License-Identifier: Apache-2.0
"""Google's emulator for Pub/Sub, where gcloud has it. It needs Java."""

import contextlib
import pathlib
import shutil
import socket
import subprocess
import time
import typing

from calls import try_request
from server import end_with_the_test, wait_until

START_SECONDS_MAX = 60


class Emulator(typing.NamedTuple):
    address: str
    process_id: int  # the script replaces itself by Java
    start_seconds: float


def emulator_folder() -> typing.Optional[pathlib.Path]:
    """The emulator's component, if gcloud has it."""
    gcloud = shutil.which("gcloud")
    if gcloud is None or shutil.which("java") is None:
        return None
    folder = pathlib.Path(gcloud).resolve().parents[1] / "platform" / "pubsub-emulator"
    return folder if folder.is_dir() else None


def free_port() -> int:
    """The emulator does not tell which port it got, so it cannot choose one."""
    with contextlib.closing(socket.socket()) as probe:
        probe.bind(("127.0.0.1", 0))
        return int(probe.getsockname()[1])


def answers(port: int) -> bool:
    """Whether a server lists its topics."""
    return try_request(f"127.0.0.1:{port}", "GET", "/v1/projects/p/topics", timeout=START_SECONDS_MAX)[0] == 200


@contextlib.contextmanager
def running_emulator(folder: pathlib.Path) -> typing.Iterator[Emulator]:
    port = free_port()
    begin = time.monotonic()
    process = subprocess.Popen([folder / "bin" / "cloud-pubsub-emulator", "--host=127.0.0.1", f"--port={port}"],
                               stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    end_with_the_test(process)
    try:
        wait_until(lambda: answers(port), START_SECONDS_MAX, lambda: "the emulator did not start")
        yield Emulator(f"127.0.0.1:{port}", process.pid, time.monotonic() - begin)
    finally:
        process.terminate()
        process.wait()
