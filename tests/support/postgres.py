# SPDX-License-Identifier: Apache-2.0
"""A temporary PostgreSQL server on the loopback interface.

It uses the programs that `tools/bootstrap bench` installs, or else those of the system. PostgreSQL refuses to run as
root, so root runs it as the user nobody.
"""

import atexit
import contextlib
import functools
import os
import pathlib
import pwd
import shutil
import signal
import subprocess
import tempfile
from collections.abc import Iterator, Mapping, Sequence

from ports import free_ports
from server import wait_until

BOOTSTRAPPED = pathlib.Path(__file__).resolve().parents[2] / ".deps/brokers/bin"
WAIT_SECONDS = 120  # for busy machines
USER = DATABASE = "postgres"
JOURNAL_USER = "sluice"  # has no privileges but a schema of its own
PASSWORD_USER = "guarded"  # the only user that needs a password


def _as_owner() -> list[str]:
    """Runs its arguments as the owner of the server. With its option `user`, subprocess would fork, which can deadlock
    in a process with gRPC's threads."""
    if os.geteuid() != 0:
        return []
    nobody = pwd.getpwnam("nobody")
    return ["setpriv", f"--reuid={nobody.pw_uid}", f"--regid={nobody.pw_gid}", "--clear-groups"]


def _output_of(*command: str | pathlib.Path, text: str = "") -> str:
    done = subprocess.run([*_as_owner(), *command], cwd="/", input=text, capture_output=True, text=True,
                          timeout=WAIT_SECONDS, check=False)
    if done.returncode != 0:
        raise RuntimeError(f"{command[0]} exited with {done.returncode}:\n{done.stderr}")
    return done.stdout.strip()


def _status_of(pid: int) -> list[str]:
    """The state of a process, the ID of its parent, and so on; nothing if it is gone."""
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
    except (OSError, IndexError):
        return []


def _has_exited(pid: int) -> bool:
    return _status_of(pid)[:1] in ([], ["Z"])


@functools.lru_cache(maxsize=None)
def find_programs() -> pathlib.Path | None:
    """The first folder with a server that its owner can execute. That excludes a checkout in root's home directory."""
    on_path = shutil.which("postgres")
    folders = [BOOTSTRAPPED, *([pathlib.Path(on_path).resolve().parent] if on_path else []),
               *sorted(pathlib.Path("/usr/lib/postgresql").glob("*/bin"), reverse=True)]
    for folder in folders:
        with contextlib.suppress(OSError, RuntimeError):
            _output_of(folder / "postgres", "--version")
            return folder
    return None


class Postgres:
    """A new database cluster that runs within `with`, and is then deleted.

    `settings` are configuration parameters; all others have their defaults. With a `primary`, it is a streaming replica
    of that. `launcher` is a command that runs its arguments, such as nsenter.
    """

    def __init__(self, settings: Mapping[str, str] | None = None, primary: Postgres | None = None,
                 host: str = "127.0.0.1", launcher: Sequence[str] = ()):
        programs = find_programs()
        if programs is None:
            raise RuntimeError("PostgreSQL is missing: run tools/bootstrap")
        self._programs, self._primary, self._launcher = programs, primary, launcher
        self.port: int = free_ports(1)[0]
        self.address = f"{host}:{self.port}"
        self.url = f"postgresql://{USER}@{self.address}/{DATABASE}"
        self._settings = {"listen_addresses": host, "port": str(self.port), "unix_socket_directories": "",
                          **({"wal_retrieve_retry_interval": "100ms"} if primary else {}), **(settings or {})}

    def __enter__(self) -> Postgres:
        with contextlib.ExitStack() as stack:
            self.folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="sluice-postgres-")))
            self._own(self.folder)
            self._data = self.folder / "data"
            self._create_data()
            self.start()
            stack.callback(self._stop)
            if self._primary is None:
                self.query(f"CREATE USER {JOURNAL_USER}; CREATE SCHEMA AUTHORIZATION {JOURNAL_USER}")
            self._cleanup = stack.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        self._cleanup.close()

    def journal_url(self, table: str, *others: Postgres, user: str = JOURNAL_USER) -> str:
        """With `others` as further hosts."""
        return f"postgres://{user}@{','.join(each.address for each in (self, *others))}/{DATABASE}?table={table}"

    @property
    def pid(self) -> int:
        """Of the postmaster, which is the parent of all other processes of the server."""
        return self._process.pid

    def pids(self) -> list[int]:
        children = [int(each.name) for each in pathlib.Path("/proc").glob("[0-9]*")
                    if _status_of(int(each.name))[1:2] == [str(self.pid)]]
        return [self.pid, *children]

    def start(self) -> None:
        """Starts on the same port and data, and waits until it accepts connections."""
        command = [*self._launcher, *_as_owner(), str(self._programs / "postgres"), "-D", str(self._data),
                   *(f"--{name}={value}" for name, value in self._settings.items())]
        with open(self.folder / "log", "ab") as log:
            self._process = subprocess.Popen(command, cwd="/", stdin=subprocess.DEVNULL, stdout=log, stderr=log, process_group=0)
        wait_until(self._is_ready, WAIT_SECONDS, lambda: f"PostgreSQL did not get ready:\n{self.output()}")

    def kill(self) -> None:
        """Kills all its processes, as a crash does."""
        pids = self._signal_all(signal.SIGKILL)
        self._process.wait()
        wait_until(lambda: all(map(_has_exited, pids)), WAIT_SECONDS, lambda: f"one of {pids} is still running")

    @contextlib.contextmanager
    def frozen(self) -> Iterator[None]:
        self._signal_all(signal.SIGSTOP)
        try:
            yield
        finally:
            self._signal_all(signal.SIGCONT)

    def query(self, statement: str, user: str = USER) -> str:
        """The result as psql prints it: a line for each row, with `|` between the columns."""
        return self.run("psql", "--no-psqlrc", "--no-align", "--tuples-only", "--quiet", "--set", "ON_ERROR_STOP=1",
                        user=user, text=statement)

    def run(self, program: str, *arguments: str, user: str = USER, text: str = "") -> str:
        """The output of a client program that reads `text`."""
        return _output_of(self._programs / program, "--dbname", f"postgresql://{user}@{self.address}/{DATABASE}",
                          *arguments, text=text)

    def configure(self, **settings: str) -> None:
        """Changes parameters of the running server."""
        self.query("".join(f"ALTER SYSTEM SET {name} = '{value}';" for name, value in settings.items())
                   + "SELECT pg_reload_conf()")
        for name, value in settings.items():
            self.await_result(f"SHOW {name}", value)

    def await_result(self, statement: str, result: str, user: str = USER) -> None:
        wait_until(lambda: self.query(statement, user) == result, WAIT_SECONDS,
                   lambda: f"{statement} does not return {result}:\n{self.output()}")

    def await_synchronous_replica(self) -> None:
        self.configure(synchronous_standby_names="*")
        self.await_result("SELECT sync_state FROM pg_stat_replication", "sync")

    def promote(self) -> None:
        self.query("SELECT pg_promote()")

    def rebuild_as_replica_of(self, primary: Postgres) -> None:
        """Replaces its data, and keeps its port."""
        settings = dict(self._settings)
        self._settings["port"] = str(free_ports(1)[0])  # stopping starts a killed server, which clients must not find
        self._stop()
        self._settings = settings
        shutil.rmtree(self._data)
        self._primary = primary
        self._create_data()
        self.start()

    def enable_tls(self, certificate: pathlib.Path, key: pathlib.Path) -> None:
        for source, name in (certificate, "server.crt"), (key, "server.key"):
            self._own(pathlib.Path(shutil.copy(source, self._data / name))).chmod(0o600)
        self.configure(ssl="on")

    def output(self) -> str:
        return (self.folder / "log").read_text(errors="replace")[-4000:]

    def _create_data(self) -> None:
        if self._primary:
            self._primary.run("pg_basebackup", "--pgdata", str(self._data), "--write-recovery-conf", "--checkpoint=fast",
                              "--no-sync")
            return
        _output_of(self._programs / "initdb", "--pgdata", self._data, "--username", USER, "--auth", "trust",
                   "--encoding", "UTF8", "--no-locale", "--no-sync")
        (self._data / "pg_hba.conf").write_text(f"host all {PASSWORD_USER} samenet scram-sha-256\n"
                                                "host all,replication all samenet trust\n")

    @staticmethod
    def _own(path: pathlib.Path) -> pathlib.Path:
        if _as_owner():
            shutil.chown(path, "nobody")
        return path

    def _signal_all(self, number: int) -> list[int]:
        self._process.send_signal(signal.SIGSTOP)  # so that it neither starts nor reaps a process meanwhile
        pids = self.pids()
        for pid in reversed(pids):
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, number)
        return pids

    def _is_ready(self) -> bool:
        if self._process.poll() is not None:
            raise RuntimeError(f"PostgreSQL exited with {self._process.returncode}:\n{self.output()}")
        with contextlib.suppress(FileNotFoundError):  # its last line is the status, which pg_ctl reads, too
            words = (self._data / "postmaster.pid").read_text().split()
            return words[:1] == [str(self.pid)] and words[-1] == "ready"
        return False

    def _stop(self) -> None:
        """An immediate shutdown. Unlike SIGKILL, it ends the other processes and releases the shared memory."""
        if self._process.poll() is not None:
            self._settings["fsync"] = "off"  # it only has to release what the killed one left
            self.start()
        self._process.send_signal(signal.SIGQUIT)
        self._process.wait(WAIT_SECONDS)


@functools.lru_cache(maxsize=None)
def shared_postgres() -> Postgres:
    """One server for all tests of this process. A test that kills or reconfigures it restores it."""
    stack = contextlib.ExitStack()
    atexit.register(stack.close)
    return stack.enter_context(Postgres({"recovery_init_sync_method": "syncfs"}))  # restarts in a fraction of the time
