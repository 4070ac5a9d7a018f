# SPDX-License-Identifier: Apache-2.0
"""`sluice sink` as a service on a table, beside an application, its migrations and outages.

SLUICE_SOAK_ROUNDS sets the length of the random test, and SLUICE_SEED repeats its sequence of events.
"""

import base64
import contextlib
import json
import os
import pathlib
import random
import re
import signal
import time

import sink
from calls import send_request
from outbox_case import IMPATIENT, ROUNDS, OutboxTestCase, only_in_soak
from server import READY_SECONDS, wait_until

ALERTS = pathlib.Path(__file__).resolve().parents[2] / "packaging/monitoring/alerts.yaml"


class ServiceTest(OutboxTestCase):
    def start_listening(self, changes=()):
        process = self.start({"listen": "127.0.0.1:0", **dict(changes)})
        self.await_log("listening on")
        self.address = re.search(r"listening on (\S+)", self.log())[1]
        return process

    def get(self, path):
        response = send_request(self.address, "GET", path, status=None, timeout=READY_SECONDS)
        return response.status, response.text

    def await_metric(self, name, is_reached):
        wait_until(lambda: is_reached(float(re.search(rf"^sluice_sink_{name}\S* (\S+)", self.get("/metrics")[1], re.M)[1])), READY_SECONDS,
                   lambda: self.get("/metrics")[1] + self.log())

    def test_a_held_row_blocks_no_migration_and_is_released_by_a_good_one(self):
        self.sql("INSERT INTO @ (body) VALUES (NULL)")
        run = self.start_listening(self.dead_letters)
        self.await_log(f"{self.table}, seq 1: the record's field \"body\" is null")
        self.await_metric("records_held", lambda held: held == 1)
        self.sql(IMPATIENT + "ALTER TABLE @ ADD note text; INSERT INTO @ (body) VALUES ('good')")
        self.await_rows(0)
        self.assertEqual([json.loads(letter["record"])["seq"] for letter in self.letters()], [1])
        for name, value in ("records_total", 2), ("tasks_created_total", 1), ("records_failed_total", 1), ("records_held", 0), ("stalled_seconds", 0):
            self.await_metric(name, float(value).__eq__)
        self.assertEqual(self.get("/healthz"), (200, "ok\n"))
        for name in re.findall(r"sluice_sink_\w+", ALERTS.read_text()):
            self.assertIn(f"\n{name}{{", self.get("/metrics")[1])
        run.terminate()
        self.assertEqual(run.wait(READY_SECONDS), 0, self.log())

    def test_a_run_that_is_stopped_before_the_table_is_empty_dies_of_the_signal(self):
        self.sql("INSERT INTO @ (body) SELECT n FROM generate_series(1, 1000) n")
        sink.add_fault(self.server, method="CreateTask", when="before_commit", action="delay", duration="20ms")
        run = self.start({"until-empty": "true", "sink.in-flight.max-tasks": 2})
        self.await_log("sending")
        run.terminate()
        self.assertEqual(run.wait(READY_SECONDS), -signal.SIGTERM, self.log())

    def test_a_corrected_row_is_read_again(self):
        self.sql("INSERT INTO @ (body) VALUES (NULL)")
        self.start(self.dead_letters)
        self.await_log("holds the row")
        self.sql(IMPATIENT + "UPDATE @ SET body = 'corrected'")
        self.await_rows(0)
        self.assert_each_once(["corrected"])

    def test_confirmed_rows_are_deleted_while_another_create_hangs(self):
        sink.add_fault(self.server, method="CreateTask", resource=self.queue, when="before_commit", action="drop_reply", count=1)
        self.sql("INSERT INTO @ (body) SELECT generate_series(1, 10)")
        self.start_listening()
        self.await_rows(1)
        self.sql(IMPATIENT + "ALTER TABLE @ ADD note text; INSERT INTO @ (body) VALUES ('later')")
        self.await_rows(1)
        self.await_metric("failed_attempts_total", lambda failed: failed == 0)  # the create has not reached its deadline

    def test_a_frozen_run_releases_its_locks(self):
        sink.add_fault(self.server, method="CreateTask", resource=self.queue, when="before_commit", action="delay", duration="0.5s")
        self.sql("INSERT INTO @ (body) SELECT generate_series(1, 1000)")
        run = self.start({"postgres.batch-rows": 1})

        def is_frozen_in_a_transaction():
            run.send_signal(signal.SIGSTOP)
            if self.sql("SELECT count(*) FROM pg_locks WHERE relation = '@'::regclass AND mode = 'RowShareLock'") == "1":
                return True
            run.send_signal(signal.SIGCONT)
            time.sleep(0.05)
            return False

        wait_until(is_frozen_in_a_transaction, READY_SECONDS, self.log)
        self.sql(IMPATIENT + "ALTER TABLE @ ADD note text")
        self.assertEqual(self.sql("SELECT count(note) FROM @"), "0")

    def test_rows_that_change_during_an_outage_are_sent_only_as_they_are_now(self):
        with self.without_server():
            self.sql("INSERT INTO @ (body) VALUES ('same'), ('old'), ('replaced'), ('cancelled')")
            run = self.start_listening({"sink.recovery.initial-backoff": "1ms", "sink.recovery.max-backoff": "20ms"})
            self.await_metric("failed_attempts_total", lambda failed: failed > 3 * 8)
            self.await_metric("stalled_seconds", lambda seconds: seconds > 0)
            self.sql(IMPATIENT + "ALTER TABLE @ ADD note text; UPDATE @ SET body = 'new' WHERE seq = 2; DELETE FROM @ WHERE seq > 2;"
                     "INSERT INTO @ (seq, body) OVERRIDING SYSTEM VALUE VALUES (3, 'replacement')")
        self.await_rows(0)
        self.assert_each_once(["same", "new", "replacement"])
        self.assertIn("UNAVAILABLE", self.log())
        self.assertIsNone(run.poll())

    def test_a_retry_for_a_queue_without_order_is_not_sent_once_its_row_has_changed(self):
        sink.add_fault(self.server, method="CreateTask", resource=self.queue, when="before_commit", action="fail", code="UNAVAILABLE")
        self.sql("INSERT INTO @ (body) VALUES ('same'), ('old'), ('cancelled')")
        self.start({"sink.recovery.max-backoff": "100ms"})
        self.await_log("retrying")
        # The change also waits for any create that has left already.
        self.sql(IMPATIENT + "BEGIN; UPDATE @ SET body = 'new' WHERE seq = 2; DELETE FROM @ WHERE seq = 3; SELECT pg_sleep(0.3); COMMIT")
        sink.clear_faults(self.server)
        self.await_rows(0)
        self.assert_each_once(["same", "new"])

    def test_an_outage_at_the_start_keeps_no_row_locked_however_many_wait_for_their_key(self):
        with self.without_server():  # The sink treats the queue as ordered until it can ask.
            self.sql("INSERT INTO @ (body) SELECT generate_series(1, 500)")
            self.start_listening({**self.dead_letters, "sink.recovery.max-backoff": "100ms"})
            self.await_metric("failed_attempts_total", lambda failed: failed > 0)
            self.sql(IMPATIENT + "ALTER TABLE @ ADD note text")
        self.await_rows(0)
        self.assert_each_once(map(str, range(1, 501)))
        self.assertNotIn("idle-in-transaction", self.log())

    def test_a_second_run_repeats_no_row_after_a_column_is_added_or_renamed(self):
        with self.without_server():
            self.sql("INSERT INTO @ (body) VALUES ('a'), ('b')")
            first = self.start_listening({"sink.recovery.max-backoff": "100ms"})
            self.await_metric("records_in_progress", lambda rows: rows == 2)
            self.sql(IMPATIENT + "ALTER TABLE @ RENAME id TO event; ALTER TABLE @ ADD note text, ADD at timestamptz DEFAULT now(), "
                     "ADD tags jsonb DEFAULT '{\"a\": [1]}'")
            first.send_signal(signal.SIGSTOP)
        self.drain()
        first.send_signal(signal.SIGCONT)
        self.await_metric("records_in_progress", lambda rows: rows == 0)
        self.assert_each_once(["a", "b"])

    def test_dead_letters_continue_after_an_unrelated_migration_and_a_removed_file(self):
        self.sql("INSERT INTO @ (body) VALUES ('good'), (NULL)")
        self.start(self.dead_letters)
        self.await_rows(0)
        os.remove(self.dead_letters["dead-letter-file"])
        self.sql(IMPATIENT + "ALTER TABLE @ ADD note text; INSERT INTO @ (body) VALUES (NULL)")
        self.await_rows(0)
        self.assertEqual([json.loads(letter["record"])["seq"] for letter in self.letters()], [3])

    def test_a_run_with_limits_does_not_wait_for_the_server(self):
        self.sql("INSERT INTO @ (body) VALUES ('a')")
        quick = {"sink.recovery.initial-backoff": "1ms", "sink.recovery.max-backoff": "2ms"}
        with self.without_server():
            self.assertRegex(self.drain(quick, code=1), r"seq 1: .* after 8 attempt")
            self.assertEqual(self.start({**quick, "sink.recovery.max-attempts": 2}).wait(READY_SECONDS), 1)
        self.assertIn("after 2 attempt", self.log())
        self.assertEqual(self.sql("SELECT count(*) FROM @"), "1")

    def test_a_dead_letter_topic_is_waited_for_and_gets_the_whole_row(self):
        def call(method, path, body):
            return send_request(self.server.address, method, f"/v1/projects/p/{path}", body, timeout=READY_SECONDS).json()

        call("PUT", "topics/failed", {})
        sink.add_fault(self.server, method="Publish", resource="projects/p/topics/failed", when="before_commit", action="fail", code="UNAVAILABLE")
        self.sql("INSERT INTO @ (body) VALUES ('good'), ('not.valid')")
        self.start({"on-failure": "dead-letter-topic", "dead-letter-topic": "projects/p/topics/failed", "http.headers.Sluice-Sign": "hooks/${body}"})
        self.await_log("Publishing a dead letter")
        self.sql(IMPATIENT + "INSERT INTO @ (body) VALUES ('later'); BEGIN; LOCK @; COMMIT")
        self.await_rows(1)
        row = json.loads(self.sql("SELECT row_to_json(@) FROM @"))
        self.assertNotIn("became a dead letter", self.log())
        call("DELETE", "subscriptions/failed-sub", None)
        wait_until(lambda: call("GET", "topics/failed/subscriptions", None), READY_SECONDS, self.log)
        sink.clear_faults(self.server)
        self.await_rows(0)
        message = call("POST", "subscriptions/failed-sub:pull", {"maxMessages": 1})["receivedMessages"][0]["message"]
        self.assertEqual((json.loads(base64.b64decode(message["data"])), message["attributes"]["dlq-payload"]), (row, "record"))

    def test_a_renamed_column_holds_rows_until_it_is_back(self):
        self.sql("INSERT INTO @ (body) VALUES ('before')")
        self.start_listening(self.dead_letters)
        self.await_rows(0)
        self.sql(IMPATIENT + "ALTER TABLE @ RENAME body TO other; INSERT INTO @ (other) SELECT generate_series(1, 1500)")
        self.await_metric("records_held", lambda held: held == 1500)
        self.assertIn('has no column "body"', self.log())
        self.sql(IMPATIENT + "ALTER TABLE @ RENAME other TO body")
        self.await_rows(0)
        self.assertEqual(self.letters(), [])
        self.assert_each_once(["before", *map(str, range(1, 1501))])

    def test_a_migration_that_the_start_would_refuse_ends_the_run(self):
        for change, undo, cause in (
                ("CREATE TABLE @_audit (seq bigint REFERENCES @ ON DELETE CASCADE)", "DROP TABLE @_audit", "a foreign key of"),
                ("ALTER TABLE @ DROP CONSTRAINT @_pkey", "ALTER TABLE @ ADD PRIMARY KEY (seq)", "primary key of one column"),
                ("ALTER TABLE @ ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY", "ALTER TABLE @ DISABLE ROW LEVEL SECURITY", "no policy for")):
            with self.subTest(change):
                self.sql("INSERT INTO @ (body) VALUES ('before')")
                run = self.start({})
                self.await_rows(0)
                self.sql(f"BEGIN; LOCK @; INSERT INTO @ (body) VALUES ('after'); {change}; COMMIT")
                self.assertEqual(run.wait(READY_SECONDS), 1)
                self.assertIn(cause, self.log())
                self.assertEqual(self.sql(f"{undo}; SELECT body FROM @"), "after")

    def test_a_new_foreign_key_to_a_partition_ends_the_run(self):
        self.sql("DROP TABLE @; CREATE TABLE @ (seq serial PRIMARY KEY, body text) PARTITION BY RANGE (seq);"
                 "CREATE TABLE @_all PARTITION OF @ DEFAULT; INSERT INTO @ (body) VALUES ('before')")
        run = self.start({})
        self.await_rows(0)
        self.sql("BEGIN; LOCK @; CREATE TABLE @_audit (seq int REFERENCES @_all ON DELETE CASCADE);"
                 "INSERT INTO @ (body) VALUES ('after'); INSERT INTO @_audit SELECT seq FROM @; COMMIT")
        self.assertEqual(run.wait(READY_SECONDS), 1)
        self.assertEqual(self.sql("SELECT count(*) FROM @_audit"), "1")

    @only_in_soak("it takes a minute")
    def test_with_dead_letters_held_rows_fail_the_health_check_but_not_the_run(self):
        self.sql("INSERT INTO @ (body) SELECT NULL FROM generate_series(1, 10)")
        self.start_listening(self.dead_letters)
        wait_until(lambda: self.get("/healthz")[0] == 503, 2 * READY_SECONDS, self.log)
        self.await_metric("stalled_seconds", lambda seconds: seconds > 65)
        self.assertEqual(self.get("/")[0], 200)
        self.sql("INSERT INTO @ (body) VALUES ('good')")
        self.await_rows(0)
        wait_until(lambda: self.get("/healthz")[0] == 200, READY_SECONDS, self.log)


class RandomTest(OutboxTestCase):
    """Each row has a unique token, which a second table records in the same transaction."""

    def insert(self, rng):
        """All rows share one id, and they reuse small primary keys as soon as those are free."""
        rows = []
        for _ in range(rng.randint(1, 150)):
            kind, sign = rng.choices([("good", "'hooks/a'"), ("bad", "NULL"), ("bad", "'hooks/a.b'"), ("bad", "'removed'")], [20, 1, 1, 1])[0]
            rows.append(f"({rng.randrange(400)}, md5('one')::uuid, '{kind}-{rng.getrandbits(64)}', {sign})")
        self.sql(f"""{IMPATIENT} BEGIN;
            WITH new AS (INSERT INTO @ OVERRIDING SYSTEM VALUE VALUES {", ".join(rows)} ON CONFLICT DO NOTHING RETURNING body)
            INSERT INTO @_committed TABLE new; {"ROLLBACK" if rng.random() < 0.1 else "COMMIT"}""")

    def check(self):
        """Reads in the order in which rows move, so that a row that moves meanwhile is not missed."""
        committed, waiting = set(self.sql("TABLE @_committed").split()), set(self.sql("SELECT body FROM @").split())
        tasks = set(sink.bodies(sink.client(self.server), self.queue))
        causes = {letter["record"]: letter["cause"] for letter in self.letters()}
        rows = [json.loads(record) for record in causes]
        self.assertTrue(all({"seq", "id", "body", "sign"} <= set(row) for row in rows), rows)
        letters = {row["body"] for row in rows}
        self.assertEqual(committed - waiting - tasks - letters, set(), self.log())
        self.assertEqual({token for token in tasks if not token.startswith("good")}, set())
        self.assertEqual({record: cause for record, cause in causes.items() if "bad-" not in record}, {})
        self.assertEqual((tasks | letters) - committed, set())

    @contextlib.contextmanager
    def migrated(self, change, undo):
        self.sql(IMPATIENT + change)
        yield
        self.sql(IMPATIENT + undo)

    @contextlib.contextmanager
    def signalled(self, process):
        process.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            process.send_signal(signal.SIGCONT)

    @contextlib.contextmanager
    def event(self, kind, rng, runs):
        if kind == "server is down":
            self.server.kill()
            yield
            self.server.start(self.server.port)
        elif kind == "database crashes":
            yield
            self.database.kill()
            self.database.start()
        elif kind == "run is killed":
            yield
            rng.choice(runs).kill()
        elif kind == "responses are lost":
            sink.add_fault(self.server, method="CreateTask", resource=self.queue, when="after_commit", action="fail", code="UNAVAILABLE", probability=0.3)
            yield
            sink.clear_faults(self.server)
        else:
            with {"server hangs": lambda: self.signalled(self.server.process),
                  "run hangs": lambda: self.signalled(rng.choice(runs)),
                  "new column": lambda: self.migrated("ALTER TABLE @ ADD note text DEFAULT 'x'", "ALTER TABLE @ DROP note"),
                  "renamed column": lambda: self.migrated("ALTER TABLE @ RENAME sign TO other", "ALTER TABLE @ RENAME other TO sign"),
                  "new key type": lambda: self.migrated("ALTER TABLE @ ALTER seq TYPE int", "ALTER TABLE @ ALTER seq TYPE bigint")}[kind]():
                yield

    def test_each_committed_row_is_a_task_or_a_complete_dead_letter_or_in_the_table(self):
        seed = int(os.environ.get("SLUICE_SEED", random.getrandbits(32)))
        print(f"SLUICE_SEED={seed}", flush=True)
        rng = random.Random(seed)
        self.sql("ALTER TABLE @ ADD sign text; CREATE TABLE @_committed (body text)")
        options = [{"http.headers.Sluice-Sign": "${sign}", "postgres.batch-rows": rng.choice([7, 50, 1000]), "postgres.poll-interval": "5ms",
                    "sink.recovery.max-backoff": "200ms", **self.dead_letters, "dead-letter-file": f"{self.folder}/letters{n}", "task-id": task_id}
                   for n, task_id in enumerate([rng.choice([None, "${seq}"])] * 2)]
        if rng.random() < 0.5:
            self.order_the_queue()
        runs = [self.start(each) for each in options]

        def restart_killed_runs():
            for n, run in enumerate(runs):
                if run.poll() is not None:
                    self.assertEqual(run.returncode, -signal.SIGKILL, self.log())
                    runs[n] = self.start(options[n])

        kinds = ["server is down", "server hangs", "database crashes", "run is killed", "run hangs", "responses are lost", "new column",
                 "renamed column", "new key type"]
        for _ in range(max(2, ROUNDS // 3)):
            for kind in rng.sample(kinds, len(kinds)):
                self.insert(rng)
                with self.event(kind, rng, runs):
                    self.insert(rng)
                    time.sleep(rng.choice([0, 0, 0.05, 1.3]))  # the longest outlasts a transaction of the sink
                    self.insert(rng)
                restart_killed_runs()
                self.check()

        def is_drained():
            restart_killed_runs()
            rest = self.sql("SELECT count(*) FROM @")
            # A run's guard holds bad rows until that run has created a task.
            if rest != "0":
                self.sql(f"WITH new AS (INSERT INTO @ (seq, body, sign) OVERRIDING SYSTEM VALUE VALUES (-1, 'good-{rng.getrandbits(64)}', 'hooks')"
                         "ON CONFLICT DO NOTHING RETURNING body) INSERT INTO @_committed TABLE new; SELECT pg_sleep(0.2)")
            return rest == "0"

        wait_until(is_drained, 2 * READY_SECONDS, self.log)
        self.check()
        self.assertGreater(len(self.letters()), 0)
