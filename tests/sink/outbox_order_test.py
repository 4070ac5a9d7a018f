# SPDX-License-Identifier: Apache-2.0
"""The order in which `sluice sink` sends the rows of a table, and the locks under which it sends them.

SLUICE_SOAK_ROUNDS sets the length of the random test, and SLUICE_SEED repeats its sequence of events.
"""

import base64
import collections
import concurrent.futures
import contextlib
import itertools
import json
import os
import random
import re
import signal
import subprocess
import time
from collections.abc import Iterator

import sink
from calls import run_program, send_request
from outbox_case import IMPATIENT, ROUNDS, OutboxTestCase, only_in_soak
from pgbouncer import pgbouncer
from server import READY_SECONDS, wait_until

QUICK = {"postgres.poll-interval": "5ms", "sink.recovery.max-backoff": "200ms"}


def numbers(first: int, last: int) -> list[str]:
    return [str(n) for n in range(first, last + 1)]


class OrderedCase(OutboxTestCase):
    def setUp(self) -> None:
        super().setUp()
        self.order_the_queue()

    def insert(self, first: int, last: int) -> None:
        self.sql(f"INSERT INTO @ (body) SELECT generate_series({first}, {last})")

    def sent(self) -> list[str]:
        """The bodies of the tasks, in the order of their creation."""
        exported = run_program(sink.BINARY, "tasks", "export", self.queue, "--server", self.server.address).stdout.splitlines()
        return [base64.b64decode(json.loads(line)["httpRequest"]["body"]).decode() for line in exported]

    def add_faults(self, **rule: object) -> None:
        for method in "CreateTask", "BatchCreateTasks":
            sink.add_fault(self.server, method=method, resource=self.queue, **rule)

    def has_locks(self) -> bool:
        return self.sql("SELECT count(*) FROM pg_locks WHERE relation = '@'::regclass AND mode = 'RowShareLock'") != "0"

    @contextlib.contextmanager
    def in_transaction(self, statement: str) -> Iterator[None]:
        """The application has run the statement, and commits at the end of the block."""
        self.sql("CREATE TABLE @_commit ()")
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            done = pool.submit(self.sql, f"""BEGIN; {statement};
                DO $$ BEGIN WHILE NOT EXISTS (TABLE @_commit) LOOP PERFORM pg_sleep(0.02); END LOOP; END $$; COMMIT""")
            try:
                wait_until(lambda: self.sql("SELECT count(*) FROM pg_locks WHERE relation = '@_commit'::regclass") != "0", READY_SECONDS, self.log)
                yield
            finally:
                self.sql("INSERT INTO @_commit DEFAULT VALUES")
            done.result()
        self.sql("DROP TABLE @_commit")


class LockTest(OrderedCase):
    def test_a_row_that_is_locked_elsewhere_holds_up_only_the_later_rows(self) -> None:
        self.insert(1, 300)
        with self.in_transaction("UPDATE @ SET body = 'edited' WHERE seq = 101"):
            run = self.start({"until-empty": "true"})
            self.await_rows(200)
            self.assertEqual(self.sent(), numbers(1, 100))
            self.sql(IMPATIENT + "DELETE FROM @ WHERE seq = 300")
        self.assertEqual(run.wait(READY_SECONDS), 0, self.log())
        self.assertEqual(self.sent(), [*numbers(1, 100), "edited", *numbers(102, 299)])

    def test_rows_that_wait_for_their_key_can_be_edited_and_cancelled(self) -> None:
        self.insert(1, 300)
        self.add_faults(when="before_commit", action="fail", code="UNAVAILABLE")
        self.start(QUICK)
        self.await_log("retrying")
        self.sql(IMPATIENT + "UPDATE @ SET body = 'edited' WHERE seq = 50; DELETE FROM @ WHERE seq = 200")
        self.insert(301, 310)
        sink.clear_faults(self.server)
        self.await_rows(0)
        self.assertEqual(self.sent(), [*numbers(1, 49), "edited", *numbers(51, 199), *numbers(201, 310)])

    def test_a_row_that_is_edited_after_its_create_has_left_is_not_lost(self) -> None:
        self.insert(1, 3)
        sink.add_fault(self.server, method="CreateTask", resource=self.queue, when="after_commit", action="delay", duration="3s", count=1)
        self.start(QUICK)
        wait_until(self.sent, READY_SECONDS, self.log)
        is_edited = self.sql(IMPATIENT + "UPDATE @ SET body = 'edited' WHERE seq = 1 RETURNING seq") == "1"  # unless this machine is slow
        self.await_rows(0)
        self.assertCountEqual(self.sent(), ["1", "2", "3", *["edited"] * is_edited])

    def test_no_row_of_its_key_overtakes_an_invalid_task_that_ends_the_run(self) -> None:
        self.sql("ALTER TABLE @ ADD sign text DEFAULT 'hooks', ADD customer text DEFAULT 'a'; INSERT INTO @ (body, customer) SELECT 'b', 'b' FROM generate_series(1, 200)")
        self.insert(1, 20)
        self.sql("UPDATE @ SET sign = 'hooks/not.valid' WHERE body = '5'")
        self.assertIn("seq 205: ", self.drain({"http.headers.Sluice-Sign": "${sign}", "http.headers.Sluice-Key": "${customer}"}, code=1))
        self.assertEqual(sorted(self.sent()), [*numbers(1, 4), *["b"] * 200])

    def test_without_order_new_rows_pass_those_that_the_application_has_locked_before_their_retry(self) -> None:
        self.queue = sink.paused_queue(self.api, "plain")
        self.add_faults(when="before_commit", action="fail", code="UNAVAILABLE")
        self.insert(1, 20)
        self.start(QUICK)
        self.await_log("retrying")
        with self.in_transaction("SELECT FROM @ FOR UPDATE"):
            sink.clear_faults(self.server)
            self.insert(21, 25)
            self.await_rows(20)
        self.await_rows(0)
        self.assert_each_once(numbers(1, 25))

    def check_takeover(self, address: str) -> None:
        changes = {**QUICK, "postgres.url": self.url(address)}
        self.insert(1, 1500)
        self.add_faults(when="before_commit", action="delay", duration="0.5s")
        active = self.start(changes)

        def is_frozen_with_the_oldest_row() -> bool:
            active.send_signal(signal.SIGSTOP)
            if self.has_locks() and self.sql("SELECT min(seq) < (SELECT seq FROM @ ORDER BY 1 LIMIT 1 FOR UPDATE SKIP LOCKED) FROM @") == "t":
                return True
            active.send_signal(signal.SIGCONT)
            time.sleep(0.05)
            return False

        wait_until(is_frozen_with_the_oldest_row, READY_SECONDS, self.log)
        sink.clear_faults(self.server)
        standby = self.start(changes)
        self.await_rows(0)
        standby.kill()
        active.send_signal(signal.SIGCONT)
        self.insert(1501, 1510)
        self.await_rows(0)
        self.assertEqual(self.sent(), numbers(1, 1510))

    def test_a_standby_takes_over_from_a_frozen_sink_through_pgbouncer(self) -> None:
        self.check_takeover(self.enterContext(pgbouncer(self.database, "transaction")))

    @only_in_soak("it repeats the test with PgBouncer")
    def test_a_standby_takes_over_from_a_frozen_sink(self) -> None:
        self.check_takeover(self.database.address)

    @only_in_soak("it waits for a timeout of TCP")
    def test_a_standby_takes_over_from_a_sink_that_freezes_while_it_receives_rows(self) -> None:
        self.sql("""ALTER TABLE @ ADD padding text; INSERT INTO @ (body, padding) SELECT n, repeat('x', 1000000) FROM generate_series(1, 15) n;
                    ALTER TABLE @ ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
                    CREATE POLICY slow ON @ USING (current_setting('application_name') <> 'slow' OR (SELECT pg_sleep(1)) IS NOT NULL)""")
        active = self.start({"postgres.url": self.url() + "?application_name=slow"})
        waits = "SELECT wait_event FROM pg_stat_activity WHERE application_name = 'slow'"
        self.database.await_result(waits, "PgSleep")
        active.send_signal(signal.SIGSTOP)
        self.database.await_result(waits, "ClientWrite")
        self.drain()
        self.assertEqual(self.sent(), numbers(1, 15))

    @only_in_soak("it takes more than a minute")
    def test_a_row_that_stays_locked_is_named_and_fails_the_health_check(self) -> None:
        self.add_faults(when="before_commit", action="fail", code="UNAVAILABLE")
        self.insert(1, 2)
        self.start({**QUICK, "listen": "127.0.0.1:0"})
        self.await_log("retrying")
        address = re.findall(r"listening on (\S+)", self.log())[0]
        with self.in_transaction("SELECT FROM @ WHERE seq = 1 FOR UPDATE"):
            self.await_log(f"{self.table}, seq 1: another transaction has locked this row")
            sink.clear_faults(self.server)
            wait_until(lambda: send_request(address, "GET", "/healthz", status=None).status == 503, 2 * READY_SECONDS, self.log)
            self.assertEqual(self.sent(), [])
        self.await_rows(0)

    @only_in_soak("it takes a dozen seconds")
    def test_two_sinks_get_on_if_each_call_outlasts_their_transaction(self) -> None:
        self.add_faults(when="before_commit", action="delay", duration="1.5s")
        self.insert(1, 400)
        for _ in range(2):
            self.start(QUICK)
        self.await_rows(0)
        self.assertEqual(self.sent(), numbers(1, 400))

    @only_in_soak("it takes a dozen seconds")
    def test_retries_run_out_although_each_needs_another_transaction(self) -> None:
        self.insert(1, 50)
        with self.without_server():
            for run in [self.start({"until-empty": "true"}) for _ in range(2)]:
                self.assertEqual(run.wait(READY_SECONDS), 1, self.log())
        self.assertEqual(len(re.findall("seq 1: .* after 8 attempt", self.log())), 2, self.log())


class ColumnTest(OrderedCase):
    def setUp(self) -> None:
        super().setUp()
        self.sql("DROP TABLE @; CREATE TABLE @ (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), body text)")

    def test_a_table_without_order_is_refused_with_the_statements_that_give_it_one(self) -> None:
        self.sql("CREATE SEQUENCE @_numbers; ALTER TABLE @ ADD seq bigint DEFAULT nextval('@_numbers') * 7919 % 101")
        self.insert(1, 50)
        output = self.drain(code=2)
        self.assertEqual((self.sent(), self.sql("SELECT count(*) FROM @")), ([], "50"))
        self.sql(re.findall(r"(ALTER TABLE .*?\))\. ", output)[0])
        self.insert(51, 200)
        self.sql("UPDATE @ SET body = body WHERE body::int % 3 = 0")  # moves them to the end of the table's file
        self.assertNotIn("warning", self.drain({"postgres.batch-rows": 70}))
        self.assertEqual(self.sent(), numbers(1, 200))

    def test_the_statements_also_work_for_a_table_with_partitions(self) -> None:
        self.sql("DROP TABLE @; CREATE TABLE @ (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), body text) PARTITION BY HASH (id);"
                 + "".join(f"CREATE TABLE @_{n} PARTITION OF @ FOR VALUES WITH (MODULUS 2, REMAINDER {n});" for n in range(2)))
        self.sql(re.findall(r"(ALTER TABLE .*?\))\. ", self.drain(code=2))[0])
        self.insert(1, 50)
        self.drain()
        self.assertEqual(self.sent(), numbers(1, 50))

    def test_a_serial_column_without_an_index_gives_the_order_until_it_is_dropped(self) -> None:
        self.sql('ALTER TABLE @ ADD "Serial no" serial')
        self.insert(1, 50)
        run = self.start({})
        self.await_rows(0)
        self.assertIn(f'CREATE INDEX ON sluice.{self.table} ("Serial no")', self.log())
        self.sql(IMPATIENT + """BEGIN; ALTER TABLE @ DROP "Serial no"; INSERT INTO @ (body) VALUES ('stays'); COMMIT""")
        self.assertEqual(run.wait(READY_SECONDS), 1)
        self.assertIn("has no serial column", self.log())
        self.assertEqual(self.sent(), numbers(1, 50))

    def test_a_key_gives_the_order_if_the_user_says_that_it_grows(self) -> None:
        self.sql("INSERT INTO @ SELECT lpad(to_hex(n), 32, '0')::uuid, n FROM generate_series(50, 1, -1) n")
        self.drain({"postgres.key-grows": "true"})
        self.assertEqual(self.sent(), numbers(1, 50))

    def test_a_table_without_order_waits_for_the_server_to_say_whether_its_queue_needs_one(self) -> None:
        self.insert(1, 50)
        plain = sink.paused_queue(self.api, "plain")
        with self.without_server():
            self.assertRegex(self.drain({"sink.recovery.max-attempts": 2}, code=1), "UNAVAILABLE after 2 attempt")
            run = self.start(QUICK)
            self.await_log("retrying")
        self.assertEqual(run.wait(READY_SECONDS), 1)
        self.assertIn("has no serial column", self.log())
        self.assertEqual(self.sent(), [])
        with self.without_server():
            self.start({**QUICK, "queue": plain})
            wait_until(lambda: self.log().count("retrying") > 1, READY_SECONDS, self.log)
        self.await_rows(0)
        self.assertEqual(sink.bodies(self.api, plain), collections.Counter(numbers(1, 50)))

    def test_a_table_without_order_does_not_wait_for_ever_if_only_that_question_fails(self) -> None:
        self.insert(1, 20)
        plain = sink.paused_queue(self.api, "unasked")
        sink.add_fault(self.server, method="GetQueue", resource=plain, when="before_commit", action="fail")
        self.start({**QUICK, "queue": plain})
        self.await_rows(0)
        self.assertRegex(self.log(), r"(?s)GetQueue has not told .* sending the rows in any order")
        self.assertEqual(sink.bodies(self.api, plain), collections.Counter(numbers(1, 20)))


class RandomTest(OrderedCase):
    """Three sinks send the rows of a few customers. `expected` has the bodies of each customer, in the order of their rows."""

    def add_rows(self) -> list[str]:
        customers = self.rng.sample("abcde", self.rng.randint(1, 5))
        bodies = [f"{self.rng.choice(customers)}{next(self.counter)}" for _ in range(self.rng.choice([3, 60, 400]))]
        self.sql(f"{IMPATIENT} INSERT INTO @ (body) SELECT unnest('{{{','.join(bodies)}}}'::text[])")
        for body in bodies:
            self.expected[body[0]].append(body)
        return bodies

    def start_one(self) -> subprocess.Popen[bytes]:
        return self.start({**QUICK, "postgres.url": self.url(self.rng.choice(self.addresses)), "http.headers.Sluice-Key": "${customer}",
                           "postgres.batch-rows": self.rng.choice([7, 150, 1000]), "sink.in-flight.max-tasks": self.rng.choice([20, 1000])})

    def linger(self) -> None:
        time.sleep(self.rng.choice([0, 0.05, 1.3]))  # the longest outlasts a transaction of the sink

    def kill_a_sink(self) -> None:
        victim = self.runs.pop(self.rng.randrange(len(self.runs)))
        victim.kill()
        self.runs.append(self.start_one())

    def replace_a_sink(self) -> None:
        self.runs.append(self.start_one())
        self.add_rows()
        old = self.runs.pop(0)
        old.terminate()
        self.assertIn(old.wait(READY_SECONDS), (0, -signal.SIGTERM), self.log())  # it may just have started

    def freeze_a_sink(self) -> None:
        victim = self.rng.choice(self.runs)
        victim.send_signal(signal.SIGSTOP)
        self.add_rows()
        if self.rng.random() < 0.5:
            self.await_rows(0)
        victim.send_signal(signal.SIGCONT)

    def freeze_the_server(self) -> None:
        self.server.process.send_signal(signal.SIGSTOP)
        try:
            self.add_rows()
            self.linger()
        finally:
            self.server.process.send_signal(signal.SIGCONT)

    def crash_the_database(self) -> None:
        self.database.kill()
        self.database.start()

    def lose_responses(self) -> None:
        self.add_faults(when="after_commit", action="fail", code="UNAVAILABLE", probability=0.2)
        self.add_rows()
        self.linger()

    def edit_in_an_outage(self) -> None:
        """No create of these rows can have arrived, so each change must be respected."""
        with self.without_server():
            bodies = self.add_rows()
            self.linger()
            edited, cancelled = self.rng.sample(bodies, 2)
            self.sql(f"{IMPATIENT} UPDATE @ SET body = body || '-edited' WHERE body = '{edited}'; DELETE FROM @ WHERE body = '{cancelled}'")
            line = self.expected[edited[0]]
            line[line.index(edited)] += "-edited"
            self.expected[cancelled[0]].remove(cancelled)

    def lock_a_row(self) -> None:
        with self.in_transaction(f"SELECT FROM @ WHERE body = '{self.rng.choice(self.add_rows())}' FOR UPDATE"):
            self.add_rows()
            self.linger()

    def commit_late(self) -> None:
        """The row of another customer has an earlier number than rows that are sent before it."""
        body = f"z{next(self.counter)}"
        with self.in_transaction(f"INSERT INTO @ (body) VALUES ('{body}')"):
            self.add_rows()
            self.linger()
        self.expected["z"].append(body)

    def test_each_row_becomes_one_task_after_the_earlier_rows_of_its_key(self) -> None:
        seed = int(os.environ.get("SLUICE_SEED", random.getrandbits(32)))
        print(f"SLUICE_SEED={seed}", flush=True)
        self.rng, self.counter = random.Random(seed), itertools.count()
        self.expected: dict[str, list[str]] = collections.defaultdict(list)
        self.sql("ALTER TABLE @ ADD customer text GENERATED ALWAYS AS (left(body, 1)) STORED")
        if self.rng.random() < 0.5:
            self.sql("ALTER TABLE @ DROP CONSTRAINT @_pkey, ADD PRIMARY KEY (id); CREATE INDEX ON @ (seq)")
        self.addresses = [self.database.address, self.enterContext(pgbouncer(self.database, "transaction"))]
        self.runs = [self.start_one() for _ in range(3)]
        events = [self.kill_a_sink, self.replace_a_sink, self.freeze_a_sink, self.freeze_the_server, self.crash_the_database,
                  self.lose_responses, self.edit_in_an_outage, self.lock_a_row, self.commit_late]
        for _ in range(max(1, ROUNDS // 5)):
            for event in self.rng.sample(events, len(events)):
                self.add_faults(when="before_commit", action="delay", duration="30ms", probability=self.rng.choice([0.01, 0.3]))
                self.add_rows()
                event()
                sink.clear_faults(self.server)
            self.await_rows(0)
        sent = collections.defaultdict(list)
        for body in self.sent():
            sent[body[0]].append(body)
        for customer in sorted({*sent, *self.expected}):
            self.assertEqual(sent[customer], self.expected[customer], self.log())
        self.assertEqual([run.poll() for run in self.runs], [None] * 3, self.log())
