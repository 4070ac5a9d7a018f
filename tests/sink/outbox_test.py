#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""`sluice sink` with a table in PostgreSQL as its source.

    tests/sink/outbox_test.py --server build/sluice
"""

import collections
import concurrent.futures
import contextlib
import itertools
import json
import os
import pathlib
import random
import subprocess
import sys
import threading
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import sink  # noqa: E402
from pgbouncer import pgbouncer  # noqa: E402
from postgres import DATABASE, JOURNAL_USER, PASSWORD_USER, shared_postgres  # noqa: E402
from server import READY_SECONDS, wait_until  # noqa: E402

ROUNDS = int(os.environ.get("SLUICE_SOAK_ROUNDS", "5"))
NUMBERS = itertools.count()


class OutboxTest(sink.SinkTestCase):
    def setUp(self):
        super().setUp()
        self.database, self.table = shared_postgres(), f"outbox_{next(NUMBERS)}"
        self.sql("CREATE TABLE @ (seq bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, id uuid NOT NULL DEFAULT gen_random_uuid(), body text)")

    def sql(self, statement):
        return self.database.query(statement.replace("@", self.table), JOURNAL_USER)

    def url(self, address=None, user=JOURNAL_USER):
        return f"postgres://{user}@{address or self.database.address}/{DATABASE}"

    def arguments(self, changes):
        options = {"from": f"postgres:{self.table}", "postgres.url": self.url(), "postgres.delete-rows": "true", "server": self.server.address,
                   "queue": self.queue, "http.url": "http://127.0.0.1:9/", "body.format": "template", "body.template": "${body|raw}", **changes}
        return [f"--{key}={value}" for key, value in options.items()]

    def drain(self, changes=(), code=0):
        result, output = sink.run_sink(sink.BINARY, "--until-empty", *self.arguments(dict(changes)))
        self.assertEqual(result, code, output)
        return output

    def start(self, changes):
        with open(f"{self.folder}/log", "a") as log:
            process = subprocess.Popen([sink.BINARY, "sink", *self.arguments(changes)], stderr=log)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def log(self):
        return pathlib.Path(self.folder, "log").read_text()

    def test_mistakes_are_named_and_delete_nothing(self):
        self.sql("INSERT INTO @ (body) VALUES ('a'), ('b'); CREATE TABLE @_pair (a int, b int, PRIMARY KEY (a, b));"
                 "CREATE TABLE @_orders (id int PRIMARY KEY); CREATE TABLE @_items (id serial PRIMARY KEY, o int REFERENCES @_orders)")
        self.database.query(f"CREATE USER {PASSWORD_USER} PASSWORD 'right'; GRANT USAGE ON SCHEMA sluice TO {PASSWORD_USER};"
                            f"GRANT SELECT ON sluice.{self.table} TO {PASSWORD_USER}")
        for word in "right", "wrong":
            pathlib.Path(self.folder, word).write_text(word + "\r\n")
        guarded = {"postgres.url": self.url(user=PASSWORD_USER), "from": f"postgres:sluice.{self.table}"}
        for changes, code, cause in (
                ({"from": "postgres:typo"}, 2, "the table typo does not exist"),
                ({"from": f"postgres:{self.table}_pair"}, 2, "primary key of one column"),
                ({"from": f"postgres:{self.table}_orders"}, 2, f"a foreign key of {self.table}_items"),
                ({"from": f"postgres:{self.table}_items"}, 2, "--task-id is required"),
                ({"from": self.url()}, 2, "write postgres:TABLE"),
                ({"postgres.delete-rows": "false"}, 2, "will empty the table"),
                ({"postgres.url": self.url(user="a:tiger")}, 2, "postgres.password-file"),
                ({"checkpoint-dir": self.folder}, 2, "tombstone_ttl"),
                ({"sink.delivery-guarantee": "exactly-once"}, 2, "tombstone_ttl"),
                ({**guarded, "postgres.password-file": f"{self.folder}/wrong"}, 1, "password in --postgres.password-file"),
                ({**guarded, "postgres.password-file": f"{self.folder}/right"}, 2, "GRANT UPDATE, DELETE"),
                ({"queue": self.queue + "-typo", "on-failure": "drop"}, 1, "-typo"),
                ({"body.template": "${bdoy}", "on-failure": "drop", "postgres.batch-rows": 1}, 1, "bdoy"),
                ({"http.headers.Sluice-Sign": "unknown", "on-failure": "drop"}, 1, "Sluice-Sign")):
            with self.subTest(changes):
                output = self.drain(changes, code)
                self.assertIn(cause, output)
                self.assertNotIn("tiger", output)
                self.assertEqual(self.sql("SELECT count(*) FROM @"), "2")

    def test_odd_names_and_values_stay_text(self):
        self.sql('''CREATE TABLE "Out; box$" ("k""ey" char(20) PRIMARY KEY, id uuid NOT NULL DEFAULT gen_random_uuid(), t timestamptz, value int);
                    INSERT INTO "Out; box$" ("k""ey", t) SELECT unnest(ARRAY['it''s', '"\\,}', 'NULL', 'é', '']), '2027-01-01 12:00+02' ''')
        self.drain({"from": "postgres:Out; box$", "body.template": "${t|raw}", "postgres.url": self.url() + "?options=-ctimezone%3DAsia/Tokyo"})
        self.assertEqual(sink.bodies(self.api, self.queue), {"2027-01-01T10:00:00+00:00": 5})
        self.assertEqual(self.sql('SELECT count(*) FROM "Out; box$"'), "0")

    def test_invalid_and_large_rows(self):
        self.sql("ALTER TABLE @ ADD padding text; INSERT INTO @ (body) VALUES ('first'), (NULL);"
                 "INSERT INTO @ (body, padding) SELECT n, repeat('x', CASE n WHEN 13 THEN 5000000 ELSE 3000000 END) FROM generate_series(1, 13) n")
        self.assertIn(f"{self.table}, seq 2: ", self.drain(code=1))
        self.assertEqual(self.sql("SELECT min(seq), count(*) FROM @"), "2|14")
        letters = pathlib.Path(self.folder, "letters")
        self.assertIn("seq 15: the row has more than 4 MiB", self.drain({"on-failure": "dead-letter-file", "dead-letter-file": letters, "postgres.batch-rows": 9}, 1))
        self.assertEqual(self.sql("SELECT seq FROM @"), "15")
        self.assertIn("seq 2", json.loads(letters.read_text())["place"])
        self.assert_each_once(["first", *map(str, range(1, 13))])

    def test_rows_that_cannot_be_deleted_end_the_run_and_are_not_duplicated(self):
        self.sql("INSERT INTO @ (body) VALUES ('once')")
        for action, cause in ("RETURN NULL", "affected 0 rows instead of 1"), ("RAISE 'append only'", "append only"):
            self.sql(f"CREATE OR REPLACE FUNCTION @_keep() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN {action}; END $$;"
                     "CREATE OR REPLACE TRIGGER keep BEFORE DELETE ON @ FOR EACH ROW EXECUTE FUNCTION @_keep()")
            self.assertIn(cause, self.drain(code=1))
        self.assert_each_once(["once"])

    @unittest.skipUnless("SLUICE_SOAK_ROUNDS" in os.environ, "it takes a minute")
    def test_the_startup_guard_ends_a_run_that_only_holds_rows(self):
        self.sql("INSERT INTO @ (body) VALUES (NULL)")
        self.assertEqual(self.start({"on-failure": "drop"}).wait(120), 1)
        self.assertIn("none became a task", self.log())
        self.assertEqual(self.sql("SELECT count(*) FROM @"), "1")

    def write_until(self, is_over):
        """The second table shows which transactions have committed, even if the writer never learned it."""
        while not is_over.is_set():
            with contextlib.suppress(RuntimeError):
                self.sql("".join(
                    "BEGIN; WITH new AS (INSERT INTO @ (body) SELECT gen_random_uuid() FROM generate_series(1, 10) RETURNING body)"
                    f"INSERT INTO @_committed SELECT * FROM new; SELECT pg_sleep({random.random() / 10});"
                    f"{'ROLLBACK' if random.random() < 0.2 else 'COMMIT'};" for _ in range(10)))

    def check_kills(self, address):
        self.sql("CREATE TABLE @_committed (body text)")
        changes = {"postgres.url": self.url(address), "postgres.batch-rows": 25, "postgres.poll-interval": "5ms"}
        runs, is_over = [self.start(changes) for _ in range(2)], threading.Event()

        def is_drained_to(seq):
            runs[:] = [run if run.poll() is None else self.start(changes) for run in runs]
            return self.sql(f"SELECT last_value >= {seq} AND NOT EXISTS (SELECT FROM @ WHERE seq <= {seq}) FROM @_seq_seq") == "t"

        def await_progress(rows):
            goal = int(self.sql("SELECT last_value FROM @_seq_seq")) + rows
            wait_until(lambda: is_drained_to(goal), READY_SECONDS, self.log)

        with concurrent.futures.ThreadPoolExecutor(6) as writers, contextlib.ExitStack() as stack:
            stack.callback(is_over.set)
            for _ in range(6):
                writers.submit(self.write_until, is_over)
            for victim in itertools.islice(itertools.cycle(["sink", "server", "sink", "database", "sink"]), ROUNDS):
                await_progress(200)
                if victim == "server":
                    self.server.kill()
                    self.server.start(self.server.port)
                elif victim == "database":
                    self.database.kill()
                    self.database.start()
                else:
                    random.choice(runs).kill()
            await_progress(500)
        await_progress(0)
        self.sql("BEGIN; SET LOCAL lock_timeout = '30s'; LOCK @; COMMIT")  # an idle run holds no transaction
        for run in runs:
            run.terminate()
            self.assertEqual(run.wait(READY_SECONDS), 0, self.log())
        self.assertEqual(sink.bodies(sink.client(self.server), self.queue), collections.Counter(self.sql("TABLE @_committed").split()))

    def test_tasks_equal_the_committed_rows_despite_kills(self):
        self.check_kills(self.database.address)

    def test_tasks_equal_the_committed_rows_through_pgbouncer(self):
        self.check_kills(self.enterContext(pgbouncer(self.database, "transaction")))


if __name__ == "__main__":
    sink.main()
