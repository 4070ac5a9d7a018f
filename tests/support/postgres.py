# SPDX-License-Identifier: Apache-2.0
"""A temporary PostgreSQL server on the loopback interface.

It uses the programs that `tools/bootstrap bench` installs, or else those of the system. PostgreSQL refuses to run as
root, so root runs it as the user nobody.
"""

from __future__ import annotations

import contextlib
import functools
import os
import pathlib
import pwd
import shutil
import signal
import subprocess
import tempfile
from collections.abc import Mapping
from typing import Any

from ports import free_ports
from server import wait_until

BOOTSTRAPPED = pathlib.Path(__file__).resolve().parents[2] / ".deps/brokers/bin"
WAIT_SECONDS = 120  # for busy machines
USER = DATABASE = "postgres"


def _account() -> dict[str, Any]:
    """The arguments with which `subprocess` runs a program as the owner of the server."""
    if os.geteuid() != 0:
        return {}
    nobody = pwd.getpwnam("nobody")
    return {"user": nobody.pw_uid, "group": nobody.pw_gid, "extra_groups": []}


def _output_of(*command: str | pathlib.Path) -> str:
    done = subprocess.run(command, cwd="/", stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          timeout=WAIT_SECONDS, check=False, **_account())
    if done.returncode != 0:
        raise RuntimeError(f"{command[0]} exited with {done.returncode}:\n{done.stderr}")
    return done.stdout.strip()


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
    """A new database cluster that runs within `with`, and is then deleted. It accepts USER without a password.

    `settings` are configuration parameters; all others have their defaults.
    """

    def __init__(self, settings: Mapping[str, str] | None = None):
        programs = find_programs()
        if programs is None:
            raise RuntimeError("PostgreSQL is missing: run tools/bootstrap bench")
        self._programs = programs
        self.port: int = free_ports(1)[0]
        self.address = f"127.0.0.1:{self.port}"
        self.url = f"postgresql://{USER}@{self.address}/{DATABASE}"
        self._settings = {"listen_addresses": "127.0.0.1", "port": str(self.port), "unix_socket_directories": "",
                          **(settings or {})}

    def __enter__(self) -> Postgres:
        with contextlib.ExitStack() as stack:
            self._folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="sluice-postgres-")))
            if account := _account():
                os.chown(self._folder, account["user"], account["group"])
            data = self._folder / "data"
            _output_of(self._programs / "initdb", "--pgdata", data, "--username", USER, "--auth", "trust",
                       "--encoding", "UTF8", "--no-locale", "--no-sync")
            options = [f"--{name}={value}" for name, value in self._settings.items()]
            with open(self._folder / "log", "wb") as log:
                self._process = subprocess.Popen([str(self._programs / "postgres"), "-D", str(data), *options], cwd="/",
                                                 stdin=subprocess.DEVNULL, stdout=log, stderr=log, **_account())
            stack.callback(self._stop)
            wait_until(self._is_ready, WAIT_SECONDS, lambda: f"PostgreSQL did not get ready:\n{self.output()}")
            self._cleanup = stack.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        self._cleanup.close()

    @property
    def pid(self) -> int:
        """Of the postmaster, which is the parent of all other processes of the server."""
        return self._process.pid

    def query(self, statement: str) -> str:
        """The result as psql prints it: a line for each row, with `|` between the columns."""
        return _output_of(self._programs / "psql", "--no-psqlrc", "--no-align", "--tuples-only", "--quiet",
                          "--dbname", self.url, "--command", statement)

    def output(self) -> str:
        return (self._folder / "log").read_text(errors="replace")[-4000:]

    def _is_ready(self) -> bool:
        if self._process.poll() is not None:
            raise RuntimeError(f"PostgreSQL exited with {self._process.returncode}:\n{self.output()}")
        with contextlib.suppress(FileNotFoundError):  # its last line is the status, which pg_ctl reads, too
            return (self._folder / "data/postmaster.pid").read_text().split()[-1:] == ["ready"]
        return False

    def _stop(self) -> None:
        """An immediate shutdown. Unlike SIGKILL, it ends the other processes and releases the shared memory."""
        self._process.send_signal(signal.SIGQUIT)
        self._process.wait(WAIT_SECONDS)
