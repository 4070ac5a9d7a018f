# SPDX-License-Identifier: Apache-2.0
"""Tests of `sluice queues`, `sluice tasks` and shared flags with the real server: output, effects and errors."""

import base64
import concurrent.futures
import json
import os
import pathlib
import shlex
import socket
import tempfile
import unittest

import grpc
from google.api_core import exceptions
from google.cloud import tasks_v2
from google.cloud.tasks_v2.services.cloud_tasks.transports import CloudTasksGrpcTransport

from calls import run_program
from certificates import Authority
from commands import NOWHERE, QUEUES, CommandTest
from options import BINARY
from server import Server, Target, scratch, wait_until

OK, FAILED, USAGE = 0, 1, 2


class Commands(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.scratch = scratch()
        cls.server = Server(BINARY, cls.scratch.__enter__()).start()
        channel = grpc.insecure_channel(cls.server.address)
        cls.client = tasks_v2.CloudTasksClient(transport=CloudTasksGrpcTransport(channel=channel))
        cls.closed = socket.socket()  # reserves a port on which nobody listens
        cls.closed.bind(("127.0.0.1", 0))
        cls.nobody = f"127.0.0.1:{cls.closed.getsockname()[1]}"

    @classmethod
    def tearDownClass(cls):
        cls.server.stop()
        cls.closed.close()
        cls.scratch.__exit__(None, None, None)

    def setUp(self):
        # Each test has its own project and queues.
        self.project = "projects/" + self._testMethodName.replace("_", "-")[5:]
        self.parent = f"{self.project}/locations/l"
        self.queue = self.new_queue("q")

    def new_queue(self, queue_id, location="l", **fields):
        parent = f"{self.project}/locations/{location}"
        name = f"{parent}/queues/{queue_id}"
        self.client.create_queue(parent=parent, queue={"name": name, **fields})
        return name

    def create(self, task_id, url=None, **request):
        """Creates a task in a paused queue."""
        url = url or f"http://{self.nobody}/"
        self.client.pause_queue(name=self.queue)
        return self.client.create_task(parent=self.queue, task={
            "name": f"{self.queue}/tasks/{task_id}", "http_request": {"url": url, **request}}).name

    def sluice(self, *arguments, warns=False, code=OK, server=None):
        """Runs the command, which must exit with `code`. Returns standard output and error."""
        run = run_program(BINARY, *arguments, "--server", server or self.server.address, code=code)
        self.assertEqual(run.stderr == "", code == OK and not warns, run.stderr)
        return run.stdout, run.stderr

    def objects(self, *arguments):
        return [json.loads(line) for line in self.sluice(*arguments, "--json")[0].splitlines()]

    def state(self, name):
        return self.client.get_queue(name=name).state.name

    def task_ids(self):
        return sorted(task.name.rsplit("/", 1)[1] for task in self.client.list_tasks(parent=self.queue))

    def test_the_server_flag_overrides_the_environment(self):
        elsewhere = {**os.environ, "SLUICE_SERVER": self.nobody}
        for command in (["queues", "pause", self.queue], ["queues", "list", self.parent],
                        ["tasks", "list", self.queue], ["tasks", "dead-letters", "list", self.queue]):
            run_program(BINARY, *command, "--server", f"http://{self.server.address}/", env=elsewhere)
            refused = run_program(BINARY, *command, env=elsewhere, code=FAILED)
            self.assertIn(self.nobody, refused.stderr)
        self.assertEqual(self.state(self.queue), "PAUSED")

    def test_queues_are_listed_in_columns(self):
        slow = self.new_queue("slow", rate_limits={"max_dispatches_per_second": 0.5})
        self.create("t")
        head, *rows = self.sluice("queues", "list", self.parent)[0].splitlines()
        self.assertEqual([row.split() for row in rows],
                         [["PAUSED", "1", "0", "500", "PAUSED", self.queue], ["RUNNING", "0", "0", "0.5", "HEALTHY", slow]])
        for row in rows:
            self.assertEqual(row.index("projects/"), head.index("NAME"))

    def test_a_project_lists_all_its_locations(self):
        other = self.new_queue("q", location="a")
        self.assertEqual([queue["name"] for queue in self.objects("queues", "list", self.project)],
                         [other, self.queue])
        self.assertEqual([queue["name"] for queue in self.objects("queues", "list", self.parent)],
                         [self.queue])

    def test_a_queue_is_shown_with_every_field(self):
        self.client.update_queue(queue={"name": self.queue, "http_target": {
            "uri_override": {"host": "b.example"},
            "header_overrides": [{"header": {"key": "X-A", "value": "1"}}]}})
        shown = dict(line.split(None, 1) for line in self.sluice("queues", "show", self.queue)[0].splitlines())
        self.assertEqual(next(iter(shown)), "name")
        self.assertEqual(shown["name"], self.queue)
        self.assertEqual(shown["rateLimits.maxConcurrentDispatches"], "1000")
        self.assertEqual(shown["httpTarget.uriOverride.host"], "b.example")
        self.assertEqual(shown["httpTarget.headerOverrides[0].header.value"], "1")
        (queue,) = self.objects("queues", "show", self.queue)
        self.assertEqual(queue["stats"]["effectiveExecutionRate"], 500)

    def test_show_and_wait_report_the_progress_of_a_queue(self):
        def shown():
            return dict(line.split(None, 1) for line in self.sluice("queues", "show", self.queue)[0].splitlines())

        self.sluice("queues", "update", self.queue, "--max-attempts", "1")
        target = self.enterContext(Target())
        for url in target.url, target.url, f"http://{self.nobody}/":
            self.client.create_task(parent=self.queue, task={"http_request": {"url": url}})
        self.sluice("wait", self.queue, warns=True)
        self.assertNotIn("tasks.timeLeft", shown())
        for number in range(3):
            self.create(f"t{number}")
        wait_until(lambda: shown().get("tasks.done", "").startswith("2 in the last "), 30, shown)
        fields = shown()
        self.assertEqual([fields[f"tasks.{name}"] for name in ("failed", "waiting", "timeLeft")], ["1 dead letter", "3", "unknown"])
        self.assertNotIn("tasks", self.objects("queues", "show", self.queue)[0])
        self.assertRegex(self.sluice("wait", self.queue, "--timeout", "0s", code=FAILED)[1],
                         r"time left unknown, done 2 in the last \w+, failed 1 dead letter, waiting 3\n")

    def test_queues_are_paused_and_resumed(self):
        other, third = self.new_queue("other"), self.new_queue("third")
        self.assertEqual(self.sluice("queues", "pause", self.queue, other)[0],
                         f"{self.queue}: PAUSED\n{other}: PAUSED\n")
        self.assertEqual([self.state(name) for name in (self.queue, other, third)],
                         ["PAUSED", "PAUSED", "RUNNING"])
        (queue,) = self.objects("queues", "resume", other)
        self.assertEqual((queue["name"], queue["state"]), (other, "RUNNING"))
        self.assertEqual([self.state(name) for name in (self.queue, other)], ["PAUSED", "RUNNING"])

    def test_wait_and_delete_report_dead_letters(self):
        queue, empty = self.new_queue("giving-up"), self.new_queue("empty")
        self.sluice("queues", "update", queue, "--max-attempts", "1")
        self.client.create_task(parent=queue, task={"http_request": {"url": f"http://{self.nobody}/"}})
        self.assertIn("hold 1 dead letter;", self.sluice("wait", queue, warns=True)[1])
        output, error = self.sluice("queues", "delete", "--if-empty", queue, empty, code=1)
        self.assertEqual(output, f"{empty}: deleted\n")
        self.assertIn("has 0 tasks and 1 dead letter", error)
        self.assertIn("removed 0 tasks and 1 dead letter", self.sluice("queues", "delete", queue, warns=True)[1])

    def test_purge_and_delete_touch_only_what_is_named(self):
        kept = self.new_queue("q2")  # has the same prefix as the other queue
        self.create("a")
        self.client.pause_queue(name=kept)
        self.client.create_task(parent=kept, task={"http_request": {"url": f"http://{self.nobody}/"}})
        self.assertIn(f"{self.queue}: purged at ", self.sluice("queues", "purge", self.queue)[0])
        self.assertEqual(self.task_ids(), [])
        self.assertEqual(self.sluice("queues", "delete", self.queue)[0], f"{self.queue}: deleted\n")
        with self.assertRaises(exceptions.NotFound):
            self.client.get_queue(name=self.queue)
        self.assertEqual(len(list(self.client.list_tasks(parent=kept))), 1)

    def test_a_typo_in_one_name_changes_nothing(self):
        for wrong in (self.queue + "/", self.parent, self.queue + "/tasks/t", "q?", self.queue + "?x=/../y"):
            _, error = self.sluice("queues", "delete", self.queue, wrong, code=USAGE)
            self.assertIn(wrong, error)
        task = self.create("t")
        self.assertIn(self.queue, self.sluice("tasks", "delete", task, self.queue, code=USAGE)[1])
        self.assertEqual(self.task_ids(), ["t"])

    def test_a_missing_resource_is_reported_and_others_proceed(self):
        missing = f"{self.parent}/queues/missing"
        out, error = self.sluice("queues", "pause", missing, self.queue, code=FAILED)
        self.assertIn(missing, error)
        self.assertEqual(out, f"{self.queue}: PAUSED\n")
        self.assertIn(missing, self.sluice("queues", "show", missing, code=FAILED)[1])
        self.assertIn(missing, self.sluice("tasks", "list", missing, code=FAILED)[1])
        for verb in ("show", "run", "delete"):
            error = self.sluice("tasks", verb, f"{self.queue}/tasks/none", code=FAILED)[1]
            self.assertIn(f"{self.queue}/tasks/none", error)

    def test_usage_and_connection_errors_have_different_codes(self):
        self.assertIn("projects/PROJECT", self.sluice("queues", "list", self.queue, code=USAGE)[1])
        self.sluice("queues", "show", code=USAGE)
        self.sluice("queues", "explode", self.queue, code=USAGE)
        self.assertIn(self.nobody, self.sluice("queues", "list", self.parent, code=FAILED, server=self.nobody)[1])

    def test_tasks_are_listed_through_all_pages(self):
        self.client.pause_queue(name=self.queue)
        count = 2100  # a page has at most 1000
        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            names = set(pool.map(lambda i: self.create(f"t{i}"), range(count)))
        listed = [task["name"] for task in self.objects("tasks", "list", self.queue)]
        self.assertEqual(len(listed), count)
        self.assertEqual(set(listed), names)
        head, *rows = self.sluice("tasks", "list", self.queue)[0].splitlines()
        self.assertEqual({row[head.index("NAME"):] for row in rows}, names)
        with open("/dev/full", "wb") as full:
            run = run_program(BINARY, "tasks", "list", self.queue, "--server", self.server.address, stdout=full, code=FAILED)
        self.assertIn("sluice: standard output: ", run.stderr)

    def test_a_task_is_shown_with_its_body(self):
        name = self.create("t", body='{"größe": 1}\n'.encode())
        shown = dict(line.split(None, 1) for line in self.sluice("tasks", "show", name)[0].splitlines())
        self.assertEqual(shown["name"], name)
        self.assertEqual(shown["httpRequest.body"], '{"größe": 1}\\n')
        binary = self.create("b", body=b"\xff\x00")
        self.assertIn("binary data, 2 bytes (base64) /wA=", self.sluice("tasks", "show", binary)[0])
        control = self.create("c", body=b"\x1b]0;title\x07")
        self.assertIn("\\x1b]0;title\\x07", self.sluice("tasks", "show", control)[0])
        (task,) = self.objects("tasks", "show", binary)
        self.assertEqual(task["httpRequest"]["body"], "/wA=")

    def test_a_listing_ends_at_its_limit(self):
        self.client.pause_queue(name=self.queue)
        for i in range(3):
            self.create(f"t{i}")
        self.new_queue("other")
        self.new_queue("third", location="m")
        self.assertEqual(len(self.objects("tasks", "list", self.queue, "--limit", "2")), 2)
        self.assertEqual(len(self.objects("tasks", "list", self.queue, "--limit", "9")), 3)
        self.assertEqual(len(self.objects("queues", "list", self.project, "--limit", "2")), 2)
        self.assertIn("not a positive integer", self.sluice("tasks", "list", self.queue, "--limit", "0",
                                                             code=USAGE)[1])

    def test_control_characters_in_user_data_are_escaped(self):
        url = f"http://{self.nobody}/größe/\u202egnp.exe"
        name = self.create("t", url=url, body="\u009b31m\x1b[2J\n".encode(), headers={"X-A": "a\u2066b"})
        shown = self.sluice("tasks", "show", name)[0]
        self.assertIn("größe/\\u202egnp.exe", shown)
        self.assertIn("\\u009b31m\\x1b[2J\\n", shown)
        self.assertIn("a\\u2066b", shown)
        (task,) = self.objects("tasks", "show", name)
        self.assertEqual(task["httpRequest"]["url"], url)
        raw = self.sluice("tasks", "show", name, "--json")[0]
        error = self.sluice("tasks", "show", "projects/p\x1b[31m\u202e", code=USAGE)[1]
        typed = self.sluice("tasks", "shwo\x1b[31m", code=USAGE)[1]
        for text in (shown, raw, error, typed):
            self.assertEqual([c for c in text if c != "\n" and (c < " " or "\x7f" <= c < "\xa0" or c in "\u202e\u2066")],
                             [], text)

    def test_a_typo_gets_a_suggestion(self):
        self.assertIn("did you mean tasks?", self.sluice("task", "list", self.queue, code=USAGE)[1])
        self.assertIn("did you mean list?", self.sluice("queues", "lsit", self.parent, code=USAGE)[1])
        self.assertIn("did you mean --limit?", self.sluice("queues", "list", self.parent, "--limt", "1",
                                                           code=USAGE)[1])
        sink = run_program(BINARY, "sink", "--form", "x", code=USAGE)
        self.assertIn("did you mean from?", sink.stderr)

    def test_a_queue_is_explained(self):
        self.assertIn("NO_TASKS", self.sluice("explain", self.queue)[0])
        self.create("t")
        said = self.sluice("explain", self.queue)[0]
        self.assertIn("QUEUE_PAUSED", said)
        self.assertIn("1 task, 0 in flight", said)
        self.assertIn("none", self.sluice("explain", f"{self.parent}/queues/none", code=FAILED)[1])
        self.assertIn("the subscription id has 1 char",
                      self.sluice("explain", "projects/p/subscriptions/s", "1", code=USAGE)[1])

    def test_a_task_is_run_and_its_failure_listed(self):
        target = Target(lambda request: 503)
        self.addCleanup(target.close)
        name, other = self.create("run", url=target.url), self.create("other", url=target.url)
        self.assertEqual(self.sluice("tasks", "run", name)[0], f"{name}: attempt 1 started\n")

        def row():
            return self.sluice("tasks", "list", self.queue)[0].splitlines()[1].split()
        wait_until(lambda: row()[1:] == ["1", "503", name], 20, lambda: str(row()))
        self.assertEqual(target.count(), 1, "the other one waits: its queue is paused")
        self.assertEqual(self.sluice("tasks", "delete", name)[0], f"{name}: deleted\n")
        self.assertEqual(self.task_ids(), [other.rsplit("/", 1)[1]])


class UnusualValues(CommandTest):
    """Values that a script may pass by accident, such as that of an unset variable."""

    CREATE = f"tasks create mail {NOWHERE}"
    SINK = f"sink --queue mail --http.url {NOWHERE}"

    def setUp(self):
        super().setUp()
        self.serve("--topics", "orders")
        self.paused_queue("mail")

    def run_line(self, line, code=OK):
        return self.sluice(*shlex.split(line), text="piped", code=code)

    def test_tasks_and_jobs_take_their_body_in_the_same_ways(self):
        content = b"\xff\xfe\x00\xd8\r\n"  # looks like UTF-16, but must not be decoded
        for name in "notes", "my notes":
            (self.folder / name).write_bytes(content)
        job = f"--schedule @yearly --url {NOWHERE}"
        self.run_line(f"jobs create first second {job} --body before")
        self.run_line("jobs pause first second")

        def body_at(path, request):
            return base64.b64decode(self.call("GET", path)[request].get("body", ""))

        def body_of_job(name):
            return body_at(f"/v1/projects/local/locations/local/jobs/{name}", "httpTarget")

        for number, (flags, body) in enumerate((
                ("--body a@b.example", b"a@b.example"), ("--body ''", b""), ("--body @notes", content), ("--body -", b"piped"),
                ("--body '@my notes'", content), ("--body @-", b"piped"), ("--body-raw @notes", b"@notes"), ("--body-raw -", b"-"),
                ("--body-file notes", content), ("--body-file -", b"piped"))):
            with self.subTest(flags):
                self.run_line(f"{self.CREATE} --id t{number} {flags}")
                self.run_line(f"jobs create j{number} {job} {flags}")
                self.run_line(f"jobs update first second {flags}")
                self.assertEqual(body_at(f"/v2/{QUEUES}/mail/tasks/t{number}?responseView=FULL", "httpRequest"), body)
                self.assertEqual([body_of_job(name) for name in (f"j{number}", "first", "second")], 3 * [body])
        for flags, advice in (("--body @mistyped.json", "--body-raw"), ("--body '@order 17'", "--body-raw"), ("--body @", "--body-raw"),
                              ("--body-file ''", "cannot read"), ("--body-file notes --body x", "excludes")):
            for command in self.CREATE, f"jobs create refused {job}", "jobs update first":
                with self.subTest(f"{command} {flags}"):
                    self.assertIn(advice, self.run_line(f"{command} {flags}", USAGE).stderr)
        self.run_line("jobs update first --description other")
        self.assertEqual(body_of_job("first"), b"piped")

    def test_an_empty_value_is_refused(self):
        self.run_line(f"{self.CREATE} --body kept")
        self.write("one.json", "{}")
        for flag, line in (("--dry-run", "tasks bulk delete mail --dry-run= --all --yes"),
                           ("--all", "tasks bulk delete --all= mail --yes"),
                           ("--ordered", "queues update mail --ordered="),
                           ("--no-ordered", "queues update mail --no-ordered="),
                           ("--in-memory", "serve --check --listen 127.0.0.1:0 --in-memory="),
                           ("--check", "serve --check= --listen 127.0.0.1:0 --in-memory"),  # `shards` has a --check that takes a value
                           ("--until-empty", f"{self.SINK} --from one.json --until-empty=")):
            self.assertIn(f"{flag}= has no value; is a variable unset?", self.run_line(line, USAGE).stderr)
        self.assertEqual(self.bodies("mail"), ["kept"])
        for name, line in ("--store", "work enqueue --store '' key"), ("FORMAT", "cluster raise-format ''"):
            with self.subTest(line):
                self.assertIn(f"{name}: the value is empty", self.run_line(line, USAGE).stderr)

    def test_a_value_that_looks_like_an_empty_switch_is_accepted(self):
        for line in (f"{self.CREATE} --body --json=", f"{self.CREATE} --body=--json=", f"{self.CREATE} --body x --json=true",
                     "publish orders -- --json="):
            self.assertEqual(self.run_line(line).stderr, "", line)
        self.assertEqual(self.bodies("mail"), ["--json=", "--json=", "x"])

    def test_zero_selects_the_default_where_it_does_in_the_api(self):
        for number, (command, path, value) in enumerate((
                ("queues create --max-concurrent-dispatches 0", "rateLimits.maxConcurrentDispatches", 1000),
                ("queues create --max-dispatches-per-second 0", "rateLimits.maxDispatchesPerSecond", 500),
                ("queues create --max-dispatches-per-second 0.5", "rateLimits.maxDispatchesPerSecond", 0.5),
                ("queues create --max-attempts 0", "retryConfig.maxAttempts", 100),
                ("queues create --max-attempts -1", "retryConfig.maxAttempts", -1),
                ("queues create --max-attempts default", "retryConfig.maxAttempts", 100),
                ("subscriptions create --topic orders --ack-deadline 0s", "ackDeadlineSeconds", 10),
                ("subscriptions create --topic orders --ack-deadline 10m", "ackDeadlineSeconds", 600))):
            with self.subTest(command):
                found = self.rows(*command.split(), f"row{number}")[0]
                for key in path.split("."):
                    found = found[key]
                self.assertEqual(found, value)

    def test_the_sink_reads_files_without_a_final_line_break_or_without_rows(self):
        self.write("open.json", '{"id":1}')
        self.write("empty.csv", "id,name\n")
        for flags, code in ("open.json --schedule-time 0", OK), ("empty.csv", OK), ("missing.json", FAILED):
            self.run_line(f"{self.SINK} --from {flags}", code)
        self.assertEqual(self.bodies("mail"), ['{"id":1}'])

    def test_a_search_prints_the_fields_of_a_plain_listing_too(self):
        self.run_line(f"{self.CREATE} --id invoice --delay 0s")
        plain = "name scheduleTime createTime httpRequest"
        for line, fields in (("queues list", "name state status rateLimits stats"), ("tasks list mail", plain),
                             ("tasks list mail --search invoice", f"{plain} state schedule_time dispatch_count")):
            self.assertLessEqual(set(fields.split()), set(self.rows(*line.split())[0]), line)

    def test_dead_letters_do_not_change_the_exit_code(self):
        self.subscription(["bad"])
        self.run_line("work enqueue --store queue bad")
        for runner in "consume jobs", "work run --store queue":
            self.assertIn("1 dead", self.run_line(f"{runner} --until-empty -- sh -c 'exit 65'").stderr)


class ServerWithTls(unittest.TestCase):
    def test_a_backup_can_be_requested_over_loopback(self):
        with tempfile.TemporaryDirectory() as folder:
            authority = Authority(folder, "test-authority")
            certificate, key = authority.sign("server", "DNS:sluice.example")
            server = Server(BINARY, f"{folder}/data", "--tls-cert", str(certificate), "--tls-key", str(key),
                            host="0.0.0.0").start()
            url = f"https://{server.address}"

            def backup(address, **environment):
                run = run_program(BINARY, "backup", f"{folder}/copy", "--server", address, env={**os.environ, **environment}, code=None)
                return run.returncode, run.stderr
            code, error = backup(server.address)
            self.assertEqual(code, FAILED)
            self.assertIn(url, error)
            self.assertEqual(backup(url)[0], FAILED, "nobody knows the certificate's authority")
            self.assertEqual(backup(url, SSL_CERT_FILE=str(authority.certificate)), (OK, ""))
            self.assertTrue(pathlib.Path(folder, "copy", "BACKUP-COMPLETE").exists())
            server.stop()
