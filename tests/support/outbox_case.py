# SPDX-License-Identifier: Apache-2.0
"""The base of the tests of `sluice sink` on a table in PostgreSQL."""

import contextlib
import itertools
import json
import os
import pathlib
import subprocess
import tempfile
import unittest
from collections.abc import Callable, Iterator, Mapping
from typing import Any

import sink
from calls import run_program
from postgres import DATABASE, JOURNAL_USER, shared_postgres
from server import READY_SECONDS, wait_until

ROUNDS = int(os.environ.get("SLUICE_SOAK_ROUNDS", "5"))
NUMBERS = itertools.count()
# The sink's transactions end within five seconds. The rest is for busy machines.
IMPATIENT = "SET lock_timeout = '15s';"


def only_in_soak(reason: str) -> Callable[..., Any]:
    """Skips a case outside `make soak`, with words that `tools/run-suites --no-skips` allows."""
    return unittest.skipUnless("SLUICE_SOAK_ROUNDS" in os.environ, f"only in the soak, because {reason}")


class OutboxTestCase(sink.SinkTestCase):  # type: ignore[misc]  # that module has no annotations
    """Each test has a table, which its statements call `@`. The server has the signing secret `hooks`."""

    @classmethod
    def setUpClass(cls) -> None:
        cls.secrets = cls.enterClassContext(tempfile.NamedTemporaryFile("w"))
        secret = subprocess.check_output([sink.BINARY, "secret", "create"], text=True)
        cls.secrets.write(f"hooks * {secret}")
        cls.secrets.flush()
        cls.SERVER_ARGUMENTS = ("--enable-fault-injection", "--dispatch-signing-secrets", cls.secrets.name)
        super().setUpClass()

    def setUp(self) -> None:
        super().setUp()
        self.database, self.table = shared_postgres(), f"outbox_{next(NUMBERS)}"
        self.sql("CREATE TABLE @ (seq bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, id uuid NOT NULL DEFAULT gen_random_uuid(), body text)")
        self.dead_letters = {"on-failure": "dead-letter-file", "dead-letter-file": f"{self.folder}/letters"}

    def sql(self, statement: str) -> str:
        return self.database.query(statement.replace("@", self.table), JOURNAL_USER)

    def url(self, address: str | None = None, user: str = JOURNAL_USER, database: str = DATABASE) -> str:
        return f"postgres://{user}@{address or self.database.address}/{database}"

    def arguments(self, changes: Mapping[str, object]) -> list[str]:
        """A change to None removes an option."""
        options = {"from": f"postgres:{self.table}", "postgres.url": self.url(), "postgres.delete-rows": "true", "server": self.server.address,
                   "queue": self.queue, "http.url": "http://127.0.0.1:9/", "body.format": "template", "body.template": "${body|raw}", **changes}
        return [f"--{key}={value}" for key, value in options.items() if value is not None]

    def order_the_queue(self) -> None:
        run_program(sink.BINARY, "queues", "update", self.queue, "--server", self.server.address, "--flow-control", "rate=5/s ordered")

    def drain(self, changes: Mapping[str, object] | None = None, code: int = 0) -> str:
        result, output = sink.run_sink(sink.BINARY, "--until-empty", *self.arguments(changes or {}))
        self.assertEqual(result, code, output)
        return str(output)

    def start(self, changes: Mapping[str, object]) -> subprocess.Popen[bytes]:
        with open(f"{self.folder}/log", "a") as log:
            process = subprocess.Popen([sink.BINARY, "sink", *self.arguments(changes)], stderr=log, process_group=0)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    @contextlib.contextmanager
    def without_server(self) -> Iterator[None]:
        self.server.kill()
        try:
            yield
        finally:
            self.server.start(self.server.port)

    def log(self) -> str:
        return pathlib.Path(self.folder, "log").read_text()

    def await_log(self, text: str) -> None:
        wait_until(lambda: text in self.log(), READY_SECONDS, self.log)

    def await_rows(self, count: int) -> None:
        wait_until(lambda: self.sql("SELECT count(*) FROM @") == str(count), READY_SECONDS, self.log)

    def letters(self) -> list[Any]:
        """Of all dead-letter files, without lines that a kill has cut."""
        lines = [line for file in pathlib.Path(self.folder).glob("letters*") for line in file.read_text().splitlines()]
        return [letter for letter in map(_parse, lines) if letter]


def _parse(line: str) -> Any:
    try:
        return json.loads(line)
    except json.JSONDecodeError:
        return None
