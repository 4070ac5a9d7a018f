# SPDX-License-Identifier: Apache-2.0
"""The servers that bench/run compares: Sluice, and the peers that `tools/bootstrap bench` installs.

Each listens on an ephemeral port of the loopback interface. Settings that are not stated have their defaults.
"""

import abc
import contextlib
import os
import pathlib
import signal
import socket
import subprocess
import tempfile
from collections.abc import Iterator, Mapping, Sequence

import postgres
from ports import free_ports
from server import Server, wait_until

PREFIX = pathlib.Path(__file__).resolve().parents[1] / ".deps" / "brokers"
PROGRAMS = PREFIX / "bin"
WAIT_SECONDS = 120  # for busy machines


def output_of(*command: str | pathlib.Path) -> str:
    return subprocess.run(command, stdout=subprocess.PIPE, check=True, text=True, timeout=WAIT_SECONDS).stdout.strip()


class Broker(abc.ABC):
    """A server with its settings. `address` and `pids` are valid within `running`."""

    name: str  # in tables and for --peers
    protocol: str  # the value of the driver's -broker
    settings: str
    syncs = True  # before it confirms a message, as Sluice does
    count_divisor = 1  # a slow server gets fewer messages at full load, so that its runs take a similar time
    address: str
    pids: list[int]

    @abc.abstractmethod
    def is_installed(self) -> bool: ...

    @abc.abstractmethod
    def version(self) -> str: ...

    @abc.abstractmethod
    def running(self, folder: pathlib.Path) -> contextlib.AbstractContextManager[None]:
        """Runs the server on the data that `folder` holds, if any."""

    def for_filling(self) -> Broker:
        """The server that writes a backlog for this one."""
        return self


@contextlib.contextmanager
def data_folder(scratch: pathlib.Path) -> Iterator[pathlib.Path]:
    with tempfile.TemporaryDirectory(dir=scratch) as folder:
        yield pathlib.Path(folder)


def signal_group(process: subprocess.Popen[bytes], number: int) -> None:
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, number)


@contextlib.contextmanager
def process_group(command: Sequence[str | pathlib.Path], log: pathlib.Path, ready: str | int,
                  environment: Mapping[str, str] | None = None) -> Iterator[subprocess.Popen[bytes]]:
    """Starts a program, waits until it prints the text or listens on the port `ready`, and finally kills its group."""

    def output() -> str:
        return log.read_text(errors="replace")

    def is_ready() -> bool:
        if process.poll() is not None:
            raise RuntimeError(f"{command[0]} exited with {process.returncode}:\n{output()[-4000:]}")
        if isinstance(ready, str):
            return ready in output()
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", ready)) == 0

    with open(log, "wb") as file:
        process = subprocess.Popen(command, cwd=log.parent, env=environment, stdin=subprocess.DEVNULL, stdout=file,
                                   stderr=file, start_new_session=True)
    try:
        wait_until(is_ready, WAIT_SECONDS, lambda: f"{command[0]} did not get ready:\n{output()[-4000:]}")
        yield process
    finally:
        if process.returncode is None:
            signal_group(process, signal.SIGKILL)
            process.wait()


def shut_down(process: subprocess.Popen[bytes]) -> None:
    """Lets a server write its files, which a later start may read."""
    process.terminate()
    process.wait(WAIT_SECONDS)


class Sluice(Broker):
    def __init__(self, name: str, binary: pathlib.Path, protocol: str, arguments: Sequence[str]):
        self.name = name
        self.protocol = protocol
        self.settings = " ".join(arguments) or "defaults"
        self._binary = binary
        self._arguments = arguments

    def is_installed(self) -> bool:
        return self._binary.is_file()

    def version(self) -> str:
        return output_of(self._binary, "--version")

    @contextlib.contextmanager
    def running(self, folder: pathlib.Path) -> Iterator[None]:
        # A local configuration of OpenSSL may prefer a curve that triples the cost of a handshake.
        server = Server(self._binary, folder / "data", *self._arguments, environment={**os.environ, "OPENSSL_CONF": "/dev/null"}).start()
        self.address, self.pids = server.address, [server.process.pid]
        try:
            yield
            server.stop()
        finally:
            server.kill()


class Valkey(Broker):
    name = protocol = "valkey"
    CONFIG = {"appendonly": "yes", "appendfsync": "always", "save": "", "auto-aof-rewrite-percentage": "0"}
    settings = "streams, which keep acknowledged entries; " + ", ".join(
        f"{name} {value or 'off'}" for name, value in CONFIG.items())

    def is_installed(self) -> bool:
        return (PROGRAMS / "valkey-server").exists()

    def version(self) -> str:
        return output_of(PROGRAMS / "valkey-server", "--version").split(" sha=")[0].replace("server v=", "")

    @contextlib.contextmanager
    def running(self, folder: pathlib.Path) -> Iterator[None]:
        port = free_ports(1)[0]
        config = {"bind": "127.0.0.1", "port": str(port), "dir": str(folder), **self.CONFIG}
        options = [word for name, value in config.items() for word in (f"--{name}", value)]
        with process_group([PROGRAMS / "valkey-server", *options], folder / "log", "Ready to accept") as process:
            self.address, self.pids = f"127.0.0.1:{port}", [process.pid]
            yield
            shut_down(process)


class Nats(Broker):
    protocol = "nats"

    def __init__(self, syncs: bool):
        self.syncs = syncs
        self.name = "nats-sync" if syncs else "nats"
        self.count_divisor = 20 if syncs else 1
        self.settings = "JetStream in files, one replica, pull consumers; " + (
            "sync_interval always" if syncs else "the default sync_interval of two minutes")

    def is_installed(self) -> bool:
        return (PROGRAMS / "nats-server").exists()

    def version(self) -> str:
        return output_of(PROGRAMS / "nats-server", "--version").replace(": v", " ")

    def for_filling(self) -> Broker:
        return Nats(syncs=False)

    @contextlib.contextmanager
    def running(self, folder: pathlib.Path) -> Iterator[None]:
        address, config = f"127.0.0.1:{free_ports(1)[0]}", folder / "nats.conf"
        sync = ", sync_interval: always" if self.syncs else ""
        config.write_text(f'listen: "{address}"\njetstream {{store_dir: "{folder}"{sync}}}\n')
        with process_group([PROGRAMS / "nats-server", "--config", config], folder / "log", "Server is ready") as process:
            self.address, self.pids = address, [process.pid]
            yield
            shut_down(process)


class RabbitMq(Broker):
    name = protocol = "rabbitmq"
    settings = "a quorum queue with one member, persistent messages, publisher confirms, no plugins"
    count_divisor = 4
    HOME = PREFIX / "lib" / "rabbitmq"

    def is_installed(self) -> bool:
        return (self.HOME / "sbin" / "rabbitmq-server").exists()

    def version(self) -> str:
        return "RabbitMQ " + next(self.HOME.glob("plugins/rabbit-*")).name.removeprefix("rabbit-")

    @contextlib.contextmanager
    def running(self, folder: pathlib.Path) -> Iterator[None]:
        port, distribution_port, epmd_port = free_ports(3)
        environment = {
            "PATH": f"{PROGRAMS}:{os.defpath}", "HOME": str(folder), "LANG": "C.UTF-8",
            "ERL_EPMD_ADDRESS": "127.0.0.1", "ERL_EPMD_PORT": str(epmd_port),
            "RABBITMQ_NODENAME": "bench@localhost", "RABBITMQ_NODE_IP_ADDRESS": "127.0.0.1",
            "RABBITMQ_NODE_PORT": str(port), "RABBITMQ_DIST_PORT": str(distribution_port),
            "RABBITMQ_MNESIA_BASE": str(folder), "RABBITMQ_LOG_BASE": str(folder),
            "RABBITMQ_ENABLED_PLUGINS_FILE": str(folder / "plugins"),
            # Also applies to the short-lived node that RabbitMQ starts to check for epmd.
            "ERL_AFLAGS": "-start_epmd false -kernel inet_dist_use_interface {127,0,0,1}"}
        # Erlang would start its port mapper, epmd, as a daemon that outlives the server.
        with process_group([PROGRAMS / "epmd"], folder / "epmd.log", epmd_port, environment) as epmd, \
                process_group([self.HOME / "sbin" / "rabbitmq-server"], folder / "log", "completed with",
                              environment) as process:
            self.address, self.pids = f"127.0.0.1:{port}", [process.pid, epmd.pid]
            yield


class River(Broker):
    """Its server is PostgreSQL."""

    name = protocol = "river"
    CONFIG = {"fsync": "on", "synchronous_commit": "on", "shared_buffers": "1GB", "max_wal_size": "4GB"}
    settings = ", ".join(f"{name} {value}" for name, value in CONFIG.items()) + "; River fetches jobs at least every 20 ms"

    def is_installed(self) -> bool:
        return postgres.find_programs() is not None

    def version(self) -> str:
        return output_of(postgres.find_programs() / "postgres", "--version").replace("postgres (PostgreSQL)", "PostgreSQL")

    @contextlib.contextmanager
    def running(self, folder: pathlib.Path) -> Iterator[None]:
        """Always starts empty, in a folder of its own: the server may run as a user who cannot enter `folder`."""
        with postgres.Postgres(self.CONFIG) as server:
            self.address, self.pids = server.address, [server.pid]
            yield
