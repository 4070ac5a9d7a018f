#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Takes the place of `sluice serve` in the suites of the clients, and runs three shards. See run_suite.py.

The shard `main` gets the address and the data directory of the command, and all get its other options. The port file
appears when all three serve. SIGTERM stops them all, and SIGKILL kills them all.

SLUICE_SHARD_BINARY is the server. Before a stop, the metrics of each shard are saved in the folder
SLUICE_SHARD_METRICS.
"""

import argparse
import ctypes
import fcntl
import http.client
import json
import os
import pathlib
import signal
import socket
import subprocess
import sys
import time
from typing import IO

ENTRY = "main"
SECRET = "only-for-tests-0123456789abcdef"
PR_SET_PDEATHSIG = 1
STOP_SIGNALS = {signal.SIGTERM, signal.SIGINT}
AWAITED_SIGNALS = {*STOP_SIGNALS, signal.SIGCHLD}


def by_last_letter(letters: str) -> list[str]:
    return [f"projects/{collection}/*{letter}" for collection in ("*/locations/*/queues", "paging/topics")
            for letter in letters]


def messaging_of(*projects: str) -> list[str]:
    return [f"projects/{project}/{collection}" for project in projects
            for collection in ("topics", "subscriptions", "snapshots", "schemas")]


# The ids that the suites list are in three shards: a, m, z and a, b, c. `limits.queues_max` applies to each shard, so
# the queues with which errors_test.py reaches it are in one: q, second, third. References cannot cross shards, so
# Pub/Sub goes by project, and a subscription in q has its topic in p.
RESOURCES = {"a": by_last_letter("adgjkpqsvy") + messaging_of("p", "q", "node", "demo"),
             "b": by_last_letter("behlmnrux") + messaging_of("go", "java", "demo-topics")}
SHARDS = (*RESOURCES, ENTRY)


def reserve(port: int) -> socket.socket:
    """Bound without listening, so that the system gives the port to nobody else."""
    reservation = socket.socket()
    reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    reservation.bind(("127.0.0.1", port))
    return reservation


def write_config(folder: pathlib.Path, addresses: dict[str, str]) -> pathlib.Path:
    """Each start has new ports, and therefore a new version of the list."""
    config, secret = folder / "config.json", folder / "secret"
    version = json.loads(config.read_text())["shards"]["version"] + 1 if config.exists() else 1
    entries = [{"name": shard, "addresses": [address], **({} if shard == ENTRY else {"resources": RESOURCES[shard]})}
               for shard, address in addresses.items()]
    secret.write_text(SECRET + "\n")
    config.write_text(json.dumps({"shards": {"secret_file": str(secret), "version": version, "list": entries}}))
    return config


def spawn(command: list[str], lock: IO[str]) -> subprocess.Popen[bytes]:
    """A process that is killed when this one ends, and holds the lock until it is gone."""
    prctl = ctypes.CDLL(None).prctl

    def prepare() -> None:
        prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
        signal.pthread_sigmask(signal.SIG_UNBLOCK, AWAITED_SIGNALS)

    return subprocess.Popen(command, preexec_fn=prepare, pass_fds=[lock.fileno()])


def get(address: str, path: str) -> bytes | None:
    connection = http.client.HTTPConnection(address, timeout=20)
    try:
        connection.request("GET", path)
        response = connection.getresponse()
        return response.read() if response.status == 200 else None
    except (OSError, http.client.HTTPException):
        return None
    finally:
        connection.close()


def sees_all_serving(address: str) -> bool:
    view = json.loads(get(address, "/admin/v1/shards") or "{}")
    return bool(view) and all(node.get("confirmed") for shard in view["shards"] for node in shard["nodes"])


def has_to_stop(nodes: dict[str, subprocess.Popen[bytes]], seconds: float) -> bool:
    """Waits for a signal. A shard that ends by itself stops the others."""
    received = signal.sigtimedwait(AWAITED_SIGNALS, seconds)
    return bool(received and received.si_signo in STOP_SIGNALS) or any(node.poll() is not None for node in nodes.values())


def stop(nodes: dict[str, subprocess.Popen[bytes]], addresses: dict[str, str]) -> int:
    for shard, address in addresses.items():
        page = pathlib.Path(os.environ["SLUICE_SHARD_METRICS"], f"{shard}.{time.monotonic_ns()}")
        page.write_bytes(get(address, "/metrics") or b"")
    for node in nodes.values():
        node.terminate()
    failed = {shard: node.returncode for shard, node in nodes.items() if node.wait() != 0}
    if failed:
        print(f"exit codes of shards: {failed}", file=sys.stderr)
    return 1 if failed else 0


def main() -> int:
    parser = argparse.ArgumentParser(allow_abbrev=False)
    parser.add_argument("command", choices=["serve"])
    parser.add_argument("--listen", required=True)
    parser.add_argument("--data-dir", required=True)
    parser.add_argument("--port-file", required=True, type=pathlib.Path)
    options, rest = parser.parse_known_args()
    signal.pthread_sigmask(signal.SIG_BLOCK, AWAITED_SIGNALS)
    folder = pathlib.Path(options.data_dir + ".shards")
    folder.mkdir(exist_ok=True)
    lock = (folder / "lock").open("w")
    fcntl.flock(lock, fcntl.LOCK_EX)  # after a kill, the previous shards may still be ending

    ports = {shard: reserve(int(options.listen.rpartition(":")[2]) if shard == ENTRY else 0)
             for shard in reversed(SHARDS)}
    addresses = {shard: f"127.0.0.1:{ports[shard].getsockname()[1]}" for shard in SHARDS}
    config = write_config(folder, addresses)
    nodes = {shard: spawn([os.environ["SLUICE_SHARD_BINARY"], "serve", "--listen", address, "--data-dir",
                           options.data_dir if shard == ENTRY else str(folder / shard),
                           "--config", str(config), "--shard", shard, *rest], lock)
             for shard, address in addresses.items()}
    while not all(map(sees_all_serving, addresses.values())):
        if has_to_stop(nodes, 0.05):
            return stop(nodes, addresses)
    options.port_file.write_text(f"{ports[ENTRY].getsockname()[1]}\n")
    while not has_to_stop(nodes, 3600):
        pass
    return stop(nodes, addresses)


if __name__ == "__main__":
    sys.exit(main())
