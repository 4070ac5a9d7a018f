# SPDX-License-Identifier: Apache-2.0
"""Tests `sluice sink` with a real server: the tasks for records, and invalid input."""

import base64
import gzip
import json
import os
import pathlib
import re
import shutil
import signal
import ssl
import subprocess
import tempfile
import time
import unittest

from google.cloud import tasks_v2

import sink
from calls import send_request
from certificates import Authority
from server import Server, Target, scratch, wait_until
from terminal import Terminal
from tokens import claims_of

TOO_LATE = "250000000000"  # a schedule time that only the service refuses


def catches(pid, number):
    """Whether the process has a handler for that signal."""
    status = pathlib.Path(f"/proc/{pid}/status").read_text()
    return int(re.search(r"^SigCgt:\s*(\w+)", status, re.MULTILINE)[1], 16) >> (number - 1) & 1 == 1


class SinkTest(sink.SinkTestCase):
    @classmethod
    def setUpClass(cls):
        cls.app = Target()
        cls.addClassCleanup(cls.app.close)
        cls.SERVER_ARGUMENTS = (*cls.SERVER_ARGUMENTS, "--app-engine-targets", f"worker/v2={cls.app.url}")
        super().setUpClass()

    def test_exactly_once_without_duplicates(self):
        lines = sink.write_records(self.input, 500)
        for _ in range(2):
            code, output = self.run_sink(mode="exactly-once")
            self.assertEqual(code, 0, output)
            self.assert_each_once(lines)

    def test_exactly_once_input_larger_than_a_batch(self):
        lines = sink.write_records(self.input, 1000)
        code, output = self.run_sink("--sink.staged.max-tasks", "50", mode="exactly-once")
        self.assertEqual(code, 0, output)
        self.assert_each_once(lines)

    def test_exactly_once_with_lost_replies(self):
        sink.add_fault(self.server, method="CreateTask", when="after_commit", action="drop_reply",
                       duration="10s", count=20)
        lines = sink.write_records(self.input, 200)
        code, output = self.run_sink("--sink.staged.request-timeout", "500ms", mode="exactly-once")
        self.assertEqual(code, 0, output)
        self.assert_each_once(lines)

    def test_at_least_once_without_duplicates(self):
        lines = sink.write_records(self.input, 300)
        for _ in range(2):
            code, output = self.run_sink(mode="at-least-once")
            self.assertEqual(code, 0, output)
            self.assert_each_once(lines)

    def test_at_least_once_through_a_burst_of_unavailable(self):
        sink.add_fault(self.server, method="CreateTask", when="before_commit", action="fail", count=40)
        lines = sink.write_records(self.input, 100)
        code, output = self.run_sink()
        self.assertEqual(code, 0, output)
        self.assert_each_once(lines)

    def test_a_queue_that_is_not_found_for_a_moment(self):
        lines = sink.write_records(self.input, 20)
        for mode in ("at-least-once", "exactly-once"):
            self.queue = sink.paused_queue(self.api, f"away-{mode}")
            sink.add_fault(self.server, method="CreateTask", when="before_commit", action="fail",
                           code="NOT_FOUND", count=2)
            code, output = self.run_sink("--sink.recovery.not-found.initial-backoff", "5ms", mode=mode)
            self.assertEqual(code, 0, output)
            self.assertIn("2 failed attempts", output)
            self.assert_each_once(lines)
            shutil.rmtree(f"{self.folder}/checkpoints")

    def test_a_create_is_retried_although_no_record_follows(self):
        sink.add_fault(self.server, method="CreateTask", when="before_commit", action="fail", count=2)
        run = sink.start_sink(sink.BINARY, "--from", "-", "--endpoint", self.server.address, "--queue", self.queue,
                              "--http.url", "http://h/", stdin=subprocess.PIPE)
        run.stdin.write('{"a":1}\n')
        run.stdin.flush()
        wait_until(lambda: sink.bodies(self.api, self.queue), 30, lambda: "the task was not retried")
        self.assertEqual(run.communicate(timeout=60)[0].count("2 failed attempts"), 1)

    def test_the_second_signal_ends_a_run_at_once_whichever_it_is(self):
        sink.write_records(self.input, 1)
        sink.add_fault(self.server, method="CreateTask", when="after_commit", action="delay", duration="1h", count=1)
        run = sink.start_sink(sink.BINARY, "--from", self.input, "--endpoint", self.server.address,
                              "--queue", self.queue, "--http.url", "http://h/")
        wait_until(lambda: sink.bodies(self.api, self.queue), 30, lambda: "it creates no task")
        run.send_signal(signal.SIGINT)
        wait_until(lambda: not catches(run.pid, signal.SIGTERM), 30, lambda: "the first one was not taken")
        run.send_signal(signal.SIGTERM)
        run.communicate(timeout=30)
        self.assertEqual(run.returncode, -signal.SIGTERM)

    def test_a_body_over_the_limit(self):
        largest = json.dumps({"a": "x" * 1_100_000})
        pathlib.Path(self.input).write_text(f'{{"a":1}}\n{largest}\n')
        for mode, limit in (("at-least-once", "INVALID_ARGUMENT"), ("exactly-once", "100000")):
            code, output = self.run_sink(mode=mode)
            self.assertEqual(code, 1, output)
            self.assertIn("orders.ndjson:2", output)
            self.assertIn(limit, output)
            self.assertLess(len(output), 2000)
            shutil.rmtree(f"{self.folder}/checkpoints")
        letters = pathlib.Path(self.folder, "dead")
        code, output = self.run_sink("--on-failure", "dead-letter-file", "--dead-letter-file", str(letters))
        self.assertEqual(code, 0, output)
        letter = json.loads(letters.read_text())
        self.assertTrue(letter["place"].endswith("orders.ndjson:2"), letter["place"])
        self.assertEqual(base64.b64decode(letter["task"]["httpRequest"]["body"]).decode(), largest)

    def refuse_creates(self, count):
        sink.add_fault(self.server, method="CreateTask", when="before_commit", action="fail",
                       code="INVALID_ARGUMENT", message="not this one", count=count)

    def test_invalid_argument_ends_a_run_by_default(self):
        sink.write_records(self.input, 20)
        for mode in ("at-least-once", "exactly-once"):
            self.refuse_creates(count=1)
            code, output = self.run_sink(mode=mode)
            self.assertEqual(code, 1, output)
            self.assertIn("INVALID_ARGUMENT", output)
            shutil.rmtree(f"{self.folder}/checkpoints")

    def test_invalid_argument_goes_where_the_policy_says(self):
        lines = sink.write_records(self.input, 20)
        letters = pathlib.Path(self.folder, "dead")
        for count, policy in ((3, ("dead-letter-file", "--dead-letter-file", str(letters))), (2, ("drop",))):
            self.refuse_creates(count)
            code, output = self.run_sink("--on-failure", *policy)
            self.assertEqual(code, 0, output)
        dead = [json.loads(line) for line in letters.read_text().splitlines()]
        self.assertEqual(len(dead), 3)
        self.assertEqual({letter["queue"] for letter in dead}, {self.queue})
        self.assertTrue(all("not this one" in letter["cause"] and "httpRequest" in letter["task"] for letter in dead))
        self.assertEqual(sum(sink.bodies(self.api, self.queue).values()), 2 * len(lines) - 5)
        self.assertEqual(len(re.findall(r"orders\.ndjson:\d+: a record was dropped", output)), 2, output)
        self.assertIn("20 records, 2 failed permanently, 18 tasks created", output)

    def test_an_endpoint_may_be_a_url(self):
        lines = sink.write_records(self.input, 3)
        for mode in ("at-least-once", "exactly-once"):
            self.queue = sink.paused_queue(self.api, f"url-{mode}")
            code, output = self.run_sink("--endpoint", f"http://{self.server.address}/", mode=mode)
            self.assertEqual(code, 0, output)
            self.assert_each_once(lines)
            shutil.rmtree(f"{self.folder}/checkpoints")

    def test_a_wrong_option_loses_no_record(self):
        letters = pathlib.Path(self.folder, "dead")
        policies = {"at-least-once": ("--on-failure", "dead-letter-file", "--dead-letter-file", str(letters)),
                    "exactly-once": ("--sink.staged.max-tasks", "1000")}
        for mode, count, source in (("at-least-once", 3, "-"), ("at-least-once", 150, None),
                                    ("exactly-once", 150, None)):
            self.queue = sink.paused_queue(self.api, f"wrong-{mode}-{count}")
            lines = sink.write_records(self.input, count)
            call = {"mode": mode, "source": source, "stdin_text": pathlib.Path(self.input).read_text()}
            code, output = self.run_sink(*policies[mode], "--schedule-time", TOO_LATE, **call)
            self.assertEqual(code, 1, output)
            self.assertIn("schedule_time", output)
            if mode == "at-least-once":
                self.assertIn(f"{min(count, 100)} records failed and none became a task", output)
            # Only a pipe's records cannot be read again.
            self.assertEqual(len(letters.read_text().splitlines()), count if source == "-" else 0)
            letters.write_text("")
            code, output = self.run_sink(*policies[mode], **call)
            self.assertEqual(code, 0, output)
            self.assert_each_once(lines)
            shutil.rmtree(f"{self.folder}/checkpoints")

    def test_the_startup_guard_can_be_disabled(self):
        pathlib.Path(self.input).write_text(f'{{"at":{TOO_LATE}}}\n' * 100 + '{"at":0}\n')
        for guard, expected in (("true", 1), ("false", 0)):
            code, output = self.run_sink("--on-failure", "drop", "--schedule-time", "${at}",
                                         "--sink.startup-guard", guard)
            self.assertEqual(code, expected, output)
        self.assert_each_once(['{"at":0}'])

    def test_a_directory_has_one_run_at_a_time(self):
        lines = sink.write_records(self.input, 1)
        call = ["--from", "-", "--endpoint", self.server.address, "--queue", self.queue, "--http.url", "http://h/",
                "--checkpoint-dir", f"{self.folder}/checkpoints"]
        first = sink.start_sink(sink.BINARY, *call, stdin=subprocess.PIPE)
        try:
            first.stdin.write(lines[0] + "\n")
            first.stdin.flush()
            wait_until(lambda: sink.bodies(self.api, self.queue), 30, lambda: "the first run created nothing")
            code, output = sink.run_sink(sink.BINARY, *call, stdin_text="")
            self.assertEqual(code, 3, output)
            self.assertIn(f"{self.folder}/checkpoints is in use by another run", output)
        finally:
            output, _ = first.communicate(timeout=60)
        self.assertEqual(first.returncode, 0, output)
        code, output = sink.run_sink(sink.BINARY, *call, stdin_text=lines[0] + "\n")
        self.assertEqual(code, 0, output)
        self.assert_each_once(lines)

    def test_a_run_reports_its_counts(self):
        pathlib.Path(self.input).write_text('{"a":1}\n\n{"a":2}\n\n')
        for mode in ("at-least-once", "exactly-once"):
            code, output = self.run_sink("--sink.metrics.per-destination", "true", mode=mode)
            self.assertEqual(code, 0, output)
            self.assertIn("2 records, 2 blank lines, 2 tasks created", output)
            self.assertIn(f"{self.queue}: 2 tasks sent, 0 failed permanently", output)
            shutil.rmtree(f"{self.folder}/checkpoints")

    def dispatched(self, records, *more, url, count):
        """The requests that a target received for `records`."""
        self.api.resume_queue(name=self.queue)
        target = Target()
        self.addCleanup(target.close)
        pathlib.Path(self.input).write_text("".join(record + "\n" for record in records))
        code, output = self.run_sink(*more, url=target.url + url)
        self.assertEqual(code, 0, output)
        wait_until(lambda: target.count() == count, 30, lambda: f"only {target.count()} requests came")
        return target.requests

    def test_a_request_arrives_with_method_headers_and_body(self):
        request, = self.dispatched(['{"id":"o1"}'], "--http.headers.X-One", "1", "--http.headers.X-Id=${id}",
                                   url="/p", count=1)
        self.assertEqual((request.method, request.path, request.body), ("POST", "/p", b'{"id":"o1"}'))
        self.assertEqual((request.header("X-One"), request.header("X-Id")), ("1", "o1"))
        self.assertEqual(request.header("X-CloudTasks-QueueName"), self.queue.rsplit("/", 1)[1])

    def test_the_json_template_of_the_manual_keeps_any_text(self):
        manual = pathlib.Path(__file__).parents[2].joinpath("docs/clients/sink.md").read_text()
        config = pathlib.Path(self.folder, "sink.yaml")
        config.write_text(re.search(r"```yaml\n(body:.*?)```", manual, re.DOTALL)[1])
        texts = ['27" monitor', "one\ntwo", "C:\\new"]
        lines = "".join(json.dumps({"id": text, "error": text}) + "\n" for text in texts)
        code, output = self.run_sink("--config", str(config), source="-", stdin_text=lines)
        self.assertEqual(code, 0, output)
        self.assertNotIn("warning", output)
        self.assertCountEqual([json.loads(body) for body in sink.bodies(self.api, self.queue)],
                              [{"order": text, "text": f"Failed: {text}."} for text in texts])

    def test_a_plain_field_in_a_json_string_is_escaped(self):
        code, output = self.run_sink("--body.format", "template", "--body.template", '{"item": "${item}"}', source="-",
                                     stdin_text='{"item": "cable"}\n{"item": "27\\""}\n')
        self.assertEqual((code, output.count("warning")), (0, 0), output)
        self.assert_each_once(['{"item": "cable"}', '{"item": "27\\""}'])

    def test_the_progress_line_fits_the_terminal(self):
        sink.add_fault(self.server, method="CreateTask", when="before_commit", action="fail", code="UNAVAILABLE", count=10**6)
        sink.write_records(self.input, 10)
        for columns, ending in ((80, "failed attempts"), (120, "s old")):
            terminal = Terminal(["sh", "-c", f'stty cols {columns} <&2 && exec "$@"', "sh", sink.BINARY, "sink", "--from", self.input,
                                 "--server", self.server.address, "--queue", self.queue, "--http.url", "http://127.0.0.1:9/",
                                 "--checkpoint-dir", f"{self.folder}/{columns}", "--sink.delivery-guarantee", "exactly-once"])
            self.addCleanup(terminal.close)
            terminal.read_until(lambda lines, ending=ending: re.fullmatch(rf"0% done, .* \d\d+ failed .*(?<={ending})", lines[-1]))
            self.assertLessEqual(len(terminal.lines()[-1]), columns)

    def test_a_run_delivers_all_its_records(self):
        lines = sink.records(40)
        requests = self.dispatched(lines, url="/", count=40)
        self.assertEqual({request.body.decode() for request in requests}, set(lines))

    def test_an_app_engine_task_is_stored_as_given_and_routed(self):
        pathlib.Path(self.input).write_text('{"id":"o1"}\n')
        code, output = self.run_sink("--app-engine.headers.X-One", "1", "--app-engine.service", "worker",
                                     "--app-engine.version", "v2", app_engine="/tasks/${id}?a=b")
        self.assertEqual(code, 0, output)
        stored, = self.api.list_tasks(request={"parent": self.queue, "response_view": tasks_v2.Task.View.FULL})
        request = stored.app_engine_http_request
        self.assertEqual((request.relative_uri, request.body), ("/tasks/o1?a=b", b'{"id":"o1"}'))
        self.assertEqual(request.headers["X-One"], "1")
        self.assertEqual((request.app_engine_routing.service, request.app_engine_routing.version), ("worker", "v2"))
        self.app.answer = lambda request: 503 if self.app.count() == 1 else 200
        self.api.resume_queue(name=self.queue)
        wait_until(lambda: self.app.count() == 2, 30, lambda: f"{self.app.count()} requests came")
        self.assertEqual({(r.path, r.body) for r in self.app.requests}, {("/tasks/o1?a=b", b'{"id":"o1"}')})

    def test_headers_in_one_text(self):
        request, = self.dispatched(['{"id":"o1"}'], "--http.headers", "X-One:1, X-Id:'${id}, twice'",
                                   url="/p", count=1)
        self.assertEqual((request.header("X-One"), request.header("X-Id")), ("1", "o1, twice"))

    def test_a_request_carries_an_identity_token(self):
        ask = ("--http.oidc.service-account-email", "worker@p")
        for audience, more in ((None, ()), ("the-audience", ("--http.oidc.audience", "the-audience"))):
            self.queue = sink.paused_queue(self.api, f"token-{audience}")
            request, = self.dispatched(['{"a":1}'], *ask, *more, url="/p?k=1", count=1)
            kind, token = request.header("Authorization").split(" ")
            claims = claims_of(token, f"http://{self.server.address}")
            called = f"http://{request.header('Host')}/p?k=1"
            self.assertEqual((kind, claims["email"], claims["aud"]), ("Bearer", "worker@p", audience or called))

    def test_put_has_a_body(self):
        request, = self.dispatched(['{"a":1}'], "--http.method", "PUT", url="/", count=1)
        self.assertEqual((request.method, request.body), ("PUT", b'{"a":1}'))

    def test_get_has_none(self):
        request, = self.dispatched(['{"a":1}'], "--http.method", "GET", url="/", count=1)
        self.assertEqual((request.method, request.body), ("GET", b""))

    def test_each_record_has_its_own_path(self):
        requests = self.dispatched(['{"id":"a"}', '{"id":"b"}'], url="/o/${id}", count=2)
        self.assertEqual({(request.path, request.body) for request in requests},
                         {("/o/a", b'{"id":"a"}'), ("/o/b", b'{"id":"b"}')})

    def test_the_same_unnamed_record_twice_is_two_tasks(self):
        pathlib.Path(self.input).write_text('{"a":1}\n{"a":1}\n')
        self.assertEqual(self.run_sink()[0], 0)
        self.assertEqual(sink.bodies(self.api, self.queue), {'{"a":1}': 2})

    def test_a_named_record_of_two_runs_is_one_task(self):
        pathlib.Path(self.input).write_text('{"id":"order-1"}\n')
        for _ in range(2):
            code, output = self.run_sink("--task-id", "${id}")
            self.assertEqual(code, 0, output)
        task, = self.api.list_tasks(parent=self.queue)
        self.assertEqual(sink.bodies(self.api, self.queue), {'{"id":"order-1"}': 1})
        self.assertEqual(task.name.rsplit("/", 1)[1],
                         "0bafe22156d2698c143b86040446d366ead863ba600d5c924f3d15c786ef4057")

    def test_one_key_in_two_queues_is_two_tasks(self):
        pathlib.Path(self.input).write_text('{"id":"order-1"}\n')
        names = []
        for suffix in ("a", "b"):
            self.queue = sink.paused_queue(self.api, f"one-key-{suffix}")
            code, output = self.run_sink("--task-id", "${id}")
            self.assertEqual(code, 0, output)
            task, = self.api.list_tasks(parent=self.queue)
            names.append(task.name)
        self.assertEqual(len({name.rsplit("/", 1)[1] for name in names}), 1)
        self.assertEqual(len(set(names)), 2)

    def test_a_run_from_a_file_of_options(self):
        lines = sink.write_records(self.input, 3)
        config = pathlib.Path(self.folder, "run.yaml")
        config.write_text(f"from: {self.input}\nqueue: {self.queue}\nendpoint: {self.server.address}\n"
                          "http:\n  url: http://127.0.0.1:9/\n  headers:\n    X-One: 1\n    X-Two: 2\n")
        code, output = sink.run_sink(sink.BINARY, "--config", str(config), "--http.headers.x-one", "flag")
        self.assertEqual(code, 0, output)
        self.assert_each_once(lines)
        stored = self.api.list_tasks(request={"parent": self.queue, "response_view": tasks_v2.Task.View.FULL})
        self.assertEqual({(task.http_request.headers["x-one"], task.http_request.headers["X-Two"])
                          for task in stored}, {("flag", "2")})

    def test_standard_input_resumes_at_its_position(self):
        lines = ['{"a":1}', '{"a":2}', '{"a":3}']
        for taken in (2, 3):
            text = "".join(line + "\n" for line in lines[:taken])
            code, output = self.run_sink(mode="exactly-once", source="-", stdin_text=text)
            self.assertEqual(code, 0, output)
            self.assert_each_once(lines[:taken])

    def test_missing_queue(self):
        sink.write_records(self.input, 1)
        self.queue += "-none"
        begin = time.monotonic()
        code, output = self.run_sink("--sink.recovery.not-found.max-attempts", "2")
        self.assertGreaterEqual(time.monotonic() - begin, 0.375)
        self.assertEqual(code, 1, output)
        self.assertIn("NOT_FOUND after 2 attempt(s)", output)
        self.assertIn("may not exist", output)

    def test_a_record_that_is_not_json(self):
        pathlib.Path(self.input).write_text('{"a":1}\nsecret stuff\n{"a":2}\n')
        for mode in ("at-least-once", "exactly-once"):
            code, output = self.run_sink(mode=mode)
            self.assertEqual(code, 1, output)
            self.assertIn("orders.ndjson:2", output)
            self.assertIn("not JSON", output)
            self.assertNotIn("secret", output)
            shutil.rmtree(f"{self.folder}/checkpoints")

    def test_input_in_other_wrappings(self):
        lines = sink.records(20)
        text = "\n".join(lines)
        sequence = "".join(f"\x1e{line}\n" for line in lines)
        wrappings = (gzip.compress(text.encode()), text.encode("utf-16"), f"[{','.join(lines)}]".encode(),
                     sequence.encode())
        for number, data in enumerate(wrappings):
            self.queue = sink.paused_queue(self.api, f"wrapping-{number}")
            pathlib.Path(self.input).write_bytes(data)
            for _ in range(2):
                code, output = self.run_sink(mode="exactly-once")
                self.assertEqual(code, 0, output)
                self.assert_each_once(lines)
            shutil.rmtree(f"{self.folder}/checkpoints")

    def test_csv_continues_after_its_position(self):
        for source in (self.input, "-"):
            self.queue = sink.paused_queue(self.api, f"csv-{len(source)}")
            for count in (5, 20):
                text, lines = sink.csv_records(count, ";")
                pathlib.Path(self.input).write_bytes(text.encode())
                code, output = self.run_sink(mode="exactly-once", source=source, stdin_text=text)
                self.assertEqual(code, 0, output)
                self.assert_each_once(lines)
            shutil.rmtree(f"{self.folder}/checkpoints")

    def test_an_invalid_row_of_csv_is_a_dead_letter(self):
        pathlib.Path(self.input).write_text("id,name\no1,Anna\no2\n")
        letters = pathlib.Path(self.folder, "dead")
        code, output = self.run_sink("--on-failure", "dead-letter-file", "--dead-letter-file", str(letters))
        self.assertEqual(code, 0, output)
        self.assert_each_once(['{"id":"o1","name":"Anna"}'])
        letter = json.loads(letters.read_text())
        self.assertEqual((letter["record"], letter["place"]), ("o2", f"{self.input}:3"))
        self.assertIn("only 1 of the header's 2 fields", letter["cause"])

    def test_short_names_and_the_first_and_last_line(self):
        lines = sink.write_records(self.input, 2)
        env = {**os.environ, "SLUICE_SERVER": self.server.address, "SLUICE_PROJECT": "p"}
        code, output = sink.run_sink(sink.BINARY, "--from", self.input, "--queue", self.queue.rsplit("/", 1)[1],
                                     "--location", "l", "--http.url", "http://127.0.0.1:9/", env=env)
        self.assertEqual(code, 0, output)
        self.assert_each_once(lines)
        first, *_, last = output.splitlines()
        self.assertEqual(first, f"sluice: sending {self.input} to {self.queue} at {self.server.address}, at least once")
        self.assertRegex(last, r"^sluice: finished after \S+: 2 records, 2 tasks created")

    def test_input_that_needs_converting_gets_a_command(self):
        for data, command in (('{"a":"K\xf6ln"}\n'.encode("latin-1"), "iconv"), (b"id\no1\n", "--format csv"),
                              (b"PK\x03\x04", "unzip")):
            pathlib.Path(self.input).write_bytes(data)
            code, output = self.run_sink()
            self.assertEqual(code, 1, output)
            self.assertIn(command, output)

    def test_a_run_that_dropped_everything_has_failed(self):
        pathlib.Path(self.input).write_text('broken\nas well\n')
        code, output = self.run_sink("--on-failure", "drop")
        self.assertEqual(code, 1, output)
        self.assertIn("all 2 records were dropped", output)
        pathlib.Path(self.input).write_text('broken\n{"a":1}\n')
        self.assertEqual(self.run_sink("--on-failure", "drop")[0], 0)

    def test_a_run_that_made_only_dead_letters_has_failed(self):
        pathlib.Path(self.input).write_text('broken\nas well\n')
        letters = pathlib.Path(self.folder, "dead")
        code, output = self.run_sink("--on-failure", "dead-letter-file", "--dead-letter-file", str(letters))
        self.assertEqual(code, 1, output)
        self.assertIn(f"all 2 records became dead letters, and none became a task; see {letters}", output)
        self.assertEqual(len(letters.read_text().splitlines()), 2)

    def test_a_bad_record_goes_to_the_dead_letter_file(self):
        pathlib.Path(self.input).write_text('{"a":1}\nbroken\n{"a":2}\n')
        letters = pathlib.Path(self.folder, "dead")
        code, output = self.run_sink("--on-failure", "dead-letter-file", "--dead-letter-file", str(letters))
        self.assertEqual(code, 0, output)
        self.assert_each_once(['{"a":1}', '{"a":2}'])
        self.assertEqual(len(letters.read_text().splitlines()), 1)
        self.assertIn('"record":"broken"', letters.read_text())

    def test_a_missing_field_is_named(self):
        sink.write_records(self.input, 1)
        code, output = self.run_sink(url="http://127.0.0.1:9/${order.number}")
        self.assertEqual(code, 1, output)
        self.assertIn("order.number", output)

    def test_a_damaged_checkpoint_stops_the_start(self):
        sink.write_records(self.input, 3)
        self.assertEqual(self.run_sink(mode="exactly-once")[0], 0)
        newest = sorted(pathlib.Path(self.folder, "checkpoints").glob("checkpoint-*"))[-1]
        newest.write_bytes(newest.read_bytes()[:-5])
        code, output = self.run_sink(mode="exactly-once")
        self.assertEqual(code, 4, output)
        self.assertIn(newest.name, output)

    def test_usage_errors(self):
        sink.write_records(self.input, 1)
        key = pathlib.Path(self.folder, "key-of-mine.json")
        key.write_text("{}")
        cases = {
            ("--http.uri", "x"): "no such option",
            ("--sink.staged.max-tasks", "5"): "exactly-once",
        }
        for more, message in cases.items():
            code, output = self.run_sink(*more)
            self.assertEqual(code, 2, output)
            self.assertIn(message, output)
        code, output = sink.run_sink(sink.BINARY, "--from", self.input, "--queue", self.queue, "--http.url",
                                     "http://h/", "--service-account-key-file", str(key))
        self.assertEqual(code, 2, output)
        self.assertIn("key file could not be loaded", output)
        self.assertNotIn("key-of-mine", output)


class TlsTest(unittest.TestCase):
    """An endpoint with TLS and certificates of a test authority."""

    @classmethod
    def setUpClass(cls):
        cls.scratch = scratch()
        data_dir = cls.scratch.__enter__()
        cls.folder = tempfile.mkdtemp(prefix="sluice-sink-")
        cls.authority = Authority(cls.folder, "test-authority")
        certificate, key = cls.authority.sign("server")
        cls.server = Server(sink.BINARY, data_dir, "--tls-cert", str(certificate), "--tls-key", str(key)).start()
        cls.api = sink.client(cls.server, cls.authority.certificate.read_bytes())

    @classmethod
    def tearDownClass(cls):
        cls.server.stop()
        cls.scratch.__exit__(None, None, None)
        shutil.rmtree(cls.folder)

    def run_sink(self, queue, *more):
        source = f"{self.folder}/orders.ndjson"
        self.lines = sink.write_records(source, 20)
        return sink.run_sink(
            sink.BINARY, "--from", source, "--endpoint", self.server.address, "--queue", queue, "--http.url",
            "http://127.0.0.1:9/", "--sink.recovery.max-attempts", "2", "--sink.recovery.initial-backoff", "5ms", *more)

    def test_both_guarantees_through_a_certificate_that_is_trusted(self):
        # Exactly-once mode first reads the queue over the same channel.
        for mode in ("at-least-once", "exactly-once"):
            queue = sink.paused_queue(self.api, mode)
            code, output = self.run_sink(
                queue, "--tls", "--tls-root-file", str(self.authority.certificate), "--sink.channel-pool-size", "2",
                "--checkpoint-dir", f"{self.folder}/{mode}", "--sink.delivery-guarantee", mode)
            self.assertEqual(code, 0, output)
            self.assertEqual(sink.bodies(self.api, queue), {line: 1 for line in self.lines})

    def test_https_implies_tls(self):
        queue = sink.paused_queue(self.api, "https")
        code, output = self.run_sink(queue, "--endpoint", f"https://{self.server.address}",
                                     "--tls-root-file", str(self.authority.certificate))
        self.assertEqual(code, 0, output)
        self.assertEqual(sink.bodies(self.api, queue), {line: 1 for line in self.lines})

    def test_until_empty_asks_for_the_backlog_with_the_same_certificates(self):
        trust = ssl.create_default_context(cafile=self.authority.certificate)
        topic, subscription = "projects/p/topics/jobs", "projects/p/subscriptions/jobs"

        def call(method, name, body):
            return json.loads(send_request(self.server.address, method, f"/v1/{name}", body, tls=trust).text)

        call("PUT", topic, {})
        call("PUT", subscription, {"topic": topic, "retryPolicy": {"minimumBackoff": "600s"}})
        call("POST", f"{topic}:publish", {"messages": [{"data": "e30="}]})
        [failed] = call("POST", f"{subscription}:pull", {"maxMessages": 1})["receivedMessages"]
        call("POST", f"{subscription}:modifyAckDeadline", {"ackIds": [failed["ackId"]], "ackDeadlineSeconds": 0})
        code, output = sink.run_sink(
            sink.BINARY, "--from", f"pubsub:{subscription}", "--until-empty", "--endpoint", self.server.address, "--tls",
            "--tls-root-file", str(self.authority.certificate), "--queue", sink.paused_queue(self.api, "backlog"), "--http.url", "http://h/")
        self.assertEqual(code, 0, output)
        self.assertIn("; 1 message left", output)

    def test_a_certificate_of_another_authority_is_not_trusted(self):
        queue = sink.paused_queue(self.api, "strangers")
        stranger = Authority(self.folder, "stranger")
        for more in (("--tls", "--tls-root-file", str(stranger.certificate)), ("--tls",)):
            code, output = self.run_sink(queue, *more)
            self.assertEqual(code, 1, output)
            self.assertIn("UNAVAILABLE", output)
        self.assertEqual(sum(sink.bodies(self.api, queue).values()), 0)
