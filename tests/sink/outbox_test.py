# SPDX-License-Identifier: Apache-2.0
"""`sluice sink` with a table in PostgreSQL as its source."""

import base64
import collections
import concurrent.futures
import contextlib
import datetime
import hashlib
import itertools
import json
import pathlib
import random
import threading

import sink
from calls import run_program
from outbox_case import ROUNDS, OutboxTestCase, only_in_soak
from pgbouncer import pgbouncer
from postgres import JOURNAL_USER, PASSWORD_USER, Postgres
from server import READY_SECONDS, wait_until


class OutboxTest(OutboxTestCase):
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
                ({"task-id": "id"}, 2, "task-id has no field"),
                ({"task-id": "${body}-{id}"}, 2, "write ${id}"),
                ({"body.template": '{"data": "{body}"}', "http.headers.Sluice-Key": "${id}"}, 2, "write ${body}"),
                ({"body.template": '{"data": }'}, 2, "not valid JSON"),
                ({"body.template": ""}, 2, "body.template: it has no value"),
                ({"http.method": "DELETE"}, 2, "DELETE sends no body"),
                ({**self.dead_letters, "dead-letter-file": "/dev/full"}, 2, "not a regular file"),
                ({"listen": "9090x"}, 2, "option listen"),
                ({"from": self.url()}, 2, "write postgres:TABLE"),
                ({"postgres.delete-rows": "false"}, 2, "will empty the table"),
                ({"postgres.url": self.url(user="a:tiger")}, 2, "postgres.password-file"),
                ({"checkpoint-dir": self.folder}, 2, "tombstone_ttl"),
                ({"sink.delivery-guarantee": "exactly-once"}, 2, "tombstone_ttl"),
                ({**guarded, "postgres.password-file": f"{self.folder}/wrong"}, 1, "password in --postgres.password-file"),
                ({**guarded, "postgres.password-file": f"{self.folder}/right"}, 2, "GRANT UPDATE, DELETE"),
                ({"queue": self.queue + "-typo", "on-failure": "drop"}, 1, "-typo"),
                ({"body.template": "${bdoy}", "on-failure": "drop", "postgres.batch-rows": 1}, 1, "bdoy"),
                ({"http.headers.Sluice-Sign": "unknown", "on-failure": "drop"}, 1, "Sluice-Sign"),
                ({"http.headers.Sluice-Sign": "unknown/${body}", **self.dead_letters, "sink.startup-guard": "false"}, 1, '"unknown"'),
                ({"http.headers.Sluice-Sign": "${body}", "on-failure": "drop", "sink.startup-guard": "false"}, 1, f"{self.table}, seq ")):
            with self.subTest(changes):
                output = self.drain(changes, code)
                self.assertIn(cause, output)
                self.assertNotIn("tiger", output)
                self.assertEqual(self.sql("SELECT count(*) FROM @"), "2")

    def test_a_row_stays_if_its_dead_letter_cannot_be_written(self):
        self.sql("INSERT INTO @ (body) VALUES (NULL)")
        done = run_program("sh", "-c", 'trap "" XFSZ; ulimit -f 0; exec "$@"', "sh", sink.BINARY, "sink", "--until-empty",
                           *self.arguments({**self.dead_letters, "sink.startup-guard": "false"}), code=1)
        self.assertIn("seq 1: the dead letter was not stored", done.stderr)
        self.assertEqual(self.sql("SELECT count(*) FROM @"), "1")

    def test_odd_names_and_values_stay_text(self):
        self.sql('''CREATE TABLE "Out; box$" ("k""ey" char(20) PRIMARY KEY, id uuid NOT NULL DEFAULT gen_random_uuid(), t timestamptz, value int);
                    INSERT INTO "Out; box$" ("k""ey", t) SELECT unnest(ARRAY['it''s', '"\\,}', 'NULL', 'é', '']), '2027-01-01 12:00+02' ''')
        self.drain({"from": "postgres:Out; box$", "body.template": "${t|raw}", "postgres.url": self.url() + "?options=-ctimezone%3DAsia/Tokyo"})
        self.assertEqual(sink.bodies(self.api, self.queue), {"2027-01-01T10:00:00+00:00": 5})
        self.assertEqual(self.sql('SELECT count(*) FROM "Out; box$"'), "0")

    def test_invalid_and_large_rows(self):
        self.sql("ALTER TABLE @ ADD padding text; INSERT INTO @ (body) VALUES ('first'), (NULL);"
                 "INSERT INTO @ (body, padding) SELECT n, repeat('x', CASE n WHEN 6 THEN 5000000 ELSE 3000000 END) FROM generate_series(1, 13) n")
        self.assertIn(f"{self.table}, seq 2: ", self.drain(code=1))
        self.assertEqual(self.sql("SELECT min(seq), count(*) FROM @"), "2|14")
        letters = pathlib.Path(self.folder, "letters")
        self.assertIn("seq 8: the row has more than 4 MiB", self.drain({"on-failure": "dead-letter-file", "dead-letter-file": letters, "postgres.batch-rows": 9}, 1))
        self.assertEqual(self.sql("SELECT seq FROM @"), "8")
        self.assertIn("seq 2", json.loads(letters.read_text())["place"])
        self.assert_each_once(["first", *(str(n) for n in range(1, 14) if n != 6)])

    def tasks(self):
        return list(self.api.list_tasks(request={"parent": self.queue, "response_view": "FULL"}))

    def test_rows_with_one_id_or_a_reused_number_are_separate_tasks(self):
        for rounds, changes in enumerate([{}, {}, {"task-id": "${seq}"}, {"task-id": "${seq}"}], 1):
            self.sql("TRUNCATE @ RESTART IDENTITY; INSERT INTO @ (id, body) SELECT md5('')::uuid, 'same' FROM generate_series(1, 3)")
            self.drain(changes)
            self.assertEqual(sink.bodies(self.api, self.queue), {"same": 3 * rounds})

    def test_equal_rows_of_two_databases_are_two_tasks(self):
        versions = set()
        for _ in range(2):
            with Postgres({"autovacuum": "off", "fsync": "off"}) as self.database:
                versions.add(self.sql("CREATE TABLE @ (id serial PRIMARY KEY, body text); INSERT INTO @ (body) VALUES ('same');"
                                      "SELECT tableoid, xmin, * FROM @"))
                self.drain()
        self.assertEqual(len(versions), 1, versions)
        self.assertEqual(sink.bodies(self.api, self.queue), {"same": 2})

    def test_any_other_task_id_deduplicates_under_the_name_of_its_text(self):
        self.sql("INSERT INTO @ (id, body) SELECT md5('')::uuid, n FROM generate_series(1, 3) n")
        key = self.sql("SELECT '@ ' || id FROM @ LIMIT 1")
        self.assertIn("2 tasks already existed", self.drain({"task-id": self.table + " ${id}"}))
        self.assertEqual([task.name for task in self.tasks()], [f"{self.queue}/tasks/{hashlib.sha256(key.encode()).hexdigest()}"])

    def test_bad_rows_become_whole_dead_letters_and_do_not_stop_good_ones(self):
        self.sql("ALTER TABLE @ ADD sign text, ADD unused numeric DEFAULT 1.50;"
                 "INSERT INTO @ (body, sign) SELECT 'bad', (ARRAY['hooks/a.b', 'removed', NULL])[1 + n % 3] FROM generate_series(1, 1200) n;"
                 "INSERT INTO @ (body, sign) VALUES ('good', 'hooks'), ('bad', 'removed'); CREATE TABLE @_bad AS SELECT * FROM @ WHERE body = 'bad'")
        output = self.drain({"http.headers.Sluice-Sign": "${sign}", **self.dead_letters})
        self.assertIn("1202 records, 1201 failed permanently, 1 task created", output)
        self.assertRegex(output, r'seq 1202: a record became a dead letter.*no secret "removed"')
        self.assertEqual(sum("task" in letter for letter in self.letters()), 801)
        records = ",".join(letter["record"] for letter in self.letters())
        self.assertEqual(self.sql(f"SELECT count(*) FROM json_populate_recordset(NULL::@, '[{records}]') l JOIN @_bad b ON l::text = b::text"), "1201")
        self.assertEqual(self.sql("SELECT count(*) FROM @"), "0")

    def test_the_guard_holds_a_limited_number_of_rows(self):
        self.sql("INSERT INTO @ (body) SELECT NULL FROM generate_series(1, 12000)")
        self.assertEqual(self.start(self.dead_letters).wait(READY_SECONDS), 1)
        self.assertRegex(self.log(), r"10\d{3} rows failed and stay in the table")  # the last batch can exceed the limit
        self.assertEqual(self.letters(), [])

    def test_bytes_that_are_not_text_concern_only_their_row(self):
        for encoding, code, rows in ("SQL_ASCII", 0, ""), ("WIN1252", 1, "2"):
            with self.subTest(encoding):
                name = f"{self.table}_{encoding.lower()}"
                self.database.query(f"CREATE DATABASE {name} OWNER {JOURNAL_USER} ENCODING '{encoding}' TEMPLATE template0")
                self.sql(f"\\connect {name}\n CREATE TABLE @ (seq serial PRIMARY KEY, body text);"
                         f"INSERT INTO @ (body) VALUES ('{encoding} 1'), (E'caf\\x81'), ('{encoding} 3')")
                output = self.drain({"postgres.url": self.url(database=name), **self.dead_letters}, code)
                self.assertIn(f"{self.table}, seq 2: ", output)
                self.assertEqual(self.sql(f"\\connect {name}\n SELECT seq FROM @"), rows)
        self.assertEqual([base64.b64decode(letter["record_base64"]) for letter in self.letters()], [b'{"seq":2,"body":"caf\x81"}'])
        self.assert_each_once(["SQL_ASCII 1", "SQL_ASCII 3", "WIN1252 1", "WIN1252 3"])

    def test_row_security_needs_a_policy_for_each_command(self):
        self.sql("INSERT INTO @ (body) VALUES ('a'); ALTER TABLE @ ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;"
                 "CREATE POLICY other ON @ TO postgres USING (true); CREATE POLICY narrow ON @ AS RESTRICTIVE USING (true)")
        for missing in "SELECT, UPDATE, DELETE", "UPDATE, DELETE", "DELETE":
            self.assertIn(f"no policy for {missing}.", self.drain(code=2))
            command = missing.split(",")[0]
            self.sql(f"CREATE POLICY may_{command} ON @ FOR {command} TO {JOURNAL_USER} USING (true)")
        self.drain()
        self.assert_each_once(["a"])

    def test_the_tables_of_django_rails_and_prisma(self):
        """The statements are those of their migrations for a binary payload and an optional time."""
        due = datetime.datetime.now(datetime.UTC).replace(microsecond=500000) + datetime.timedelta(days=2)
        for table, time, columns, settings in (
                ("shop_outbox", "run_at", '"id" bigint NOT NULL PRIMARY KEY GENERATED BY DEFAULT AS IDENTITY, "payload" bytea NOT NULL, '
                                          '"run_at" timestamp with time zone NULL', ""),
                ("outbox_events", "run_at", '"id" bigserial NOT NULL PRIMARY KEY, "payload" bytea, "run_at" timestamp(6)', "%20-cbytea_output%3Descape"),
                ("OutboxEvent", "runAt", '"id" TEXT NOT NULL DEFAULT gen_random_uuid(), "payload" BYTEA NOT NULL, "runAt" TIMESTAMP(3), '
                                         'CONSTRAINT "OutboxEvent_pkey" PRIMARY KEY ("id")', "")):
            with self.subTest(table):
                self.queue = sink.paused_queue(self.api, table.replace("_", "-"))
                self.sql(f'''CREATE TABLE "{table}" ({columns}); INSERT INTO "{table}" (payload, "{time}")
                             VALUES ('\\x00ff5c7831', '{due.isoformat()}'), ('now', NULL)''')
                self.drain({"from": f"postgres:{table}", "postgres.url": f"{self.url()}?options=-ctimezone%3DAsia/Tokyo{settings}",
                            "body.format": "raw", "body.template": None, "body.field": "payload", "schedule-time": "${" + time + "}"})
                times = {task.http_request.body: task.schedule_time for task in self.tasks()}
                self.assertEqual(times.pop(b"\x00\xff\\x1"), due)
                self.assertLess(times.pop(b"now"), due - datetime.timedelta(days=1))

    def test_other_sources_also_continue_after_an_unknown_secret(self):
        pathlib.Path(self.input).write_text('{"sign":"hooks","n":1}\n{"sign":"removed"}\n{"sign":"hooks","n":2}\n')
        flags = ("--http.headers.Sluice-Sign", "${sign}", "--sink.in-flight.max-tasks", "1")
        code, output = self.run_sink(*flags, mode="exactly-once")
        self.assertEqual((code, len(self.tasks())), (1, 2), output)
        self.assertIn('no secret "removed"', output)
        self.assertEqual(self.run_sink(*flags, "--on-failure", "drop")[0], 1)
        self.assertEqual(self.run_sink(*flags, *(f"--{key}={value}" for key, value in self.dead_letters.items()))[0], 0)
        self.assertEqual([letter["place"] for letter in self.letters()], [f"{self.input}:2"])

    def test_an_unknown_secret_that_ends_the_run_abandons_no_earlier_record_of_another_key(self):
        self.order_the_queue()
        pathlib.Path(self.input).write_text('{"key":"a","sign":"hooks"}\n' * 50 + '{"key":"b","sign":"removed"}\n')
        code, output = self.run_sink("--http.headers.Sluice-Key", "${key}", "--http.headers.Sluice-Sign", "${sign}", "--on-failure", "drop")
        self.assertEqual((code, len(self.tasks())), (1, 50), output)
        self.assertRegex(output, f'{self.input}:51: .*no secret "removed"')

    def test_warnings_about_types_and_a_constant_task_id(self):
        self.sql("""INSERT INTO @ (body) VALUES ('{"a": 1}'), ('[2]')""")
        self.assertEqual(self.drain().count("has no Content-Type"), 1)
        self.sql("INSERT INTO @ (body) VALUES ('a')")
        self.assertNotIn("warning:", self.drain({"body.template": "${body|json}"}))
        self.assertIn("warning: no part of the request has a field", self.drain({"body.template": "{}"}))
        self.assertEqual({task.http_request.body: task.http_request.headers.get("Content-Type") for task in self.tasks()},
                         {b'{"a": 1}': None, b"[2]": None, b'"a"': "application/json"})
        self.assertIn("If the sequence starts again", self.drain({"task-id": "${body} ${seq}"}))
        sink.write_records(self.input, 2)
        code, output = self.run_sink("--task-id", "id", "--body.format", "template", "--body.template", "{}")
        self.assertEqual(code, 0, output)
        self.assertIn("all records will become one task", output)

    def assert_in_order(self, count):
        exported = run_program(sink.BINARY, "tasks", "export", self.queue, "--server", self.server.address).stdout.splitlines()
        self.assertEqual([int(base64.b64decode(json.loads(line)["httpRequest"]["body"])) for line in exported], list(range(1, count + 1)))

    def test_an_ordered_queue_gets_the_rows_in_the_order_of_their_primary_key(self):
        self.order_the_queue()
        self.sql("INSERT INTO @ (body) SELECT n FROM generate_series(1, 100) n")
        sink.add_fault(self.server, method="CreateTask", when="before_commit", action="fail", count=1)
        self.drain({"sink.recovery.max-attempts": 1}, code=1)
        self.assertEqual(self.tasks(), [])
        sink.add_fault(self.server, method="CreateTask", when="before_commit", action="fail", count=2)
        self.drain({"postgres.batch-rows": 30})
        self.assert_in_order(100)

    def test_no_row_overtakes_one_that_ends_the_run_however_many_wait(self):
        self.order_the_queue()
        self.sql("ALTER TABLE @ ADD sign text; INSERT INTO @ (body, sign) SELECT n, 'hooks' FROM generate_series(1, 200) n;"
                 "UPDATE @ SET sign = 'removed' WHERE seq = 10")
        self.assertIn("seq 10: creating a task", self.drain({"http.headers.Sluice-Sign": "${sign}"}, code=1))
        self.assert_in_order(9)

    def test_a_refused_row_of_an_ordered_queue_takes_no_later_row_with_it(self):
        self.order_the_queue()
        self.sql("ALTER TABLE @ ADD sign text; INSERT INTO @ (body, sign) "
                 "VALUES ('a', 'hooks'), ('no such secret', 'removed'), ('b', 'hooks'), ('invalid label', 'hooks/a.b'), ('c', 'hooks')")
        self.drain({**self.dead_letters, "http.headers.Sluice-Sign": "${sign}"})
        self.assert_each_once(["a", "b", "c"])
        self.assertEqual([json.loads(letter["record"])["body"] for letter in self.letters()], ["no such secret", "invalid label"])

    def test_rows_that_cannot_be_deleted_end_the_run_and_are_not_duplicated(self):
        self.sql("INSERT INTO @ (body) VALUES ('once')")
        for action, cause in ("RETURN NULL", "affected 0 rows instead of 1"), ("RAISE 'append only'", "append only"):
            self.sql(f"CREATE OR REPLACE FUNCTION @_keep() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN {action}; END $$;"
                     "CREATE OR REPLACE TRIGGER keep BEFORE DELETE ON @ FOR EACH ROW EXECUTE FUNCTION @_keep()")
            self.assertIn(cause, self.drain(code=1))
        self.assert_each_once(["once"])

    @only_in_soak("it takes a minute")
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
