# SPDX-License-Identifier: Apache-2.0
"""PgBouncer in front of a temporary PostgreSQL server: the one that `tools/bootstrap` unpacks, or else the system's."""

import contextlib
import os
import pathlib
import shutil
import subprocess
import tempfile
from collections.abc import Iterator

from ports import free_ports
from postgres import DATABASE, JOURNAL_USER, WAIT_SECONDS, Postgres
from server import wait_until

BOOTSTRAPPED = pathlib.Path(__file__).resolve().parents[2] / ".deps/pgbouncer/usr/sbin"
SETTINGS = """
[databases]
{database} = host=127.0.0.1 port={server_port}
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = {port}
unix_socket_dir =
auth_type = trust
auth_file = {folder}/users
pool_mode = {pool_mode}
server_round_robin = 1
server_login_retry = 1
"""


@contextlib.contextmanager
def pgbouncer(server: Postgres, pool_mode: str) -> Iterator[str]:
    """Yields its address."""
    program = shutil.which("pgbouncer", path=f"{BOOTSTRAPPED}:{os.environ['PATH']}:/usr/sbin")
    assert program, "PgBouncer is missing: run tools/bootstrap"
    with tempfile.TemporaryDirectory(prefix="sluice-pgbouncer-") as name:
        folder, port = pathlib.Path(name), free_ports(1)[0]
        folder.chmod(0o755)
        (folder / "users").write_text(f'"{JOURNAL_USER}" ""\n')
        (folder / "ini").write_text(SETTINGS.format(database=DATABASE, server_port=server.port, port=port, folder=folder,
                                                    pool_mode=pool_mode))
        as_user = ["--user", "nobody"] if os.geteuid() == 0 else []
        log = folder / "log"
        with open(log, "wb") as output, subprocess.Popen([program, *as_user, str(folder / "ini")], stderr=output) as process:
            try:
                wait_until(lambda: "process up" in log.read_text(), WAIT_SECONDS, log.read_text)
                yield f"127.0.0.1:{port}"
            finally:
                process.kill()
