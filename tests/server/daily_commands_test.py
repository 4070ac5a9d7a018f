# SPDX-License-Identifier: Apache-2.0
"""Tests of the commands that create and use resources by short names, with the real server."""

import base64
import contextlib
import gzip
import json
import os
import pathlib
import signal
import socket
import subprocess
import unittest

from calls import run_program
from commands import NOWHERE, CommandTest
from options import BINARY
from server import Server, Target, end_with_the_test, scratch, wait_until


class ClosedOutput(CommandTest):
    def into_closed_pipe(self, *words, text="", code=0):
        """Runs a command whose output and errors have no reader, as after `2>&1 | head`."""
        reader, writer = os.pipe()
        os.close(reader)
        with open(writer, "wb") as pipe:
            done = subprocess.run([self.binary, *words], input=text.encode(), stdout=pipe, stderr=pipe, cwd=self.folder,
                                  env=self.environment, timeout=120, check=False)
        self.assertEqual(done.returncode, code, words)

    def test_commands_that_report_their_work_finish_it(self):
        self.serve("--topics", "orders:billing")
        self.into_closed_pipe("publish", "orders", "-", text="order\n" * 3000)
        self.assertEqual(self.backlog("billing"), 3000)
        names = [f"n{number:090}" for number in range(60)]  # their lines exceed a buffer
        for group in "queues", "topics":
            before = len(self.rows(group, "list"))
            self.into_closed_pipe(group, "create", *names)
            self.assertEqual(len(self.rows(group, "list")), before + len(names))
            self.into_closed_pipe(group, "delete", *names)
            self.assertEqual(len(self.rows(group, "list")), before)
        self.paused_queue("mail")
        self.into_closed_pipe("jobs", "create", "report", "--schedule", "0 0 1 1 *", "--url", NOWHERE)
        for line in (f"tasks create mail {NOWHERE} --id first", "keys pause mail acme", "tasks bulk expedite mail --all --yes",
                     "tasks delete mail/first", "tasks dead-letters delete mail --all", "subscriptions purge billing",
                     "jobs pause report", "work enqueue --store queue key", "work delete --store queue key", "backup copy"):
            self.into_closed_pipe(*line.split())

    def test_commands_whose_output_is_their_result_stop(self):
        self.serve("--topics", "orders:billing")
        self.sluice("publish", "orders", "chair")
        for line in "pull billing --ack", "topics list", "secret create", "token create me":
            self.into_closed_pipe(*line.split(), code=-signal.SIGPIPE)
        self.assertEqual(self.backlog("billing"), 1)


class JobUpdates(CommandTest):
    def update(self, *flags):
        """Returns the job's target and the warnings."""
        done = self.sluice("jobs", "update", "report", "--json", *flags)
        job = json.loads(done.stdout)
        return job.get("httpTarget") or job["pubsubTarget"], done.stderr

    def test_other_headers_stay_unless_they_are_cleared(self):
        def headers(*given, flags=()):
            target, warnings = self.update(*flags, *(word for each in given for word in ("--header", each)))
            return {name.lower(): value for name, value in target["headers"].items() if name != "User-Agent"}, warnings

        self.serve()
        self.sluice("jobs", "create", "report", "--schedule", "0 0 1 1 *", "--url", NOWHERE, "--body", "{}",
                    "--header", "Authorization=old", "--header", "Content-Type=application/json")
        kept = {"content-type": "application/json", "x-team": "billing"}
        self.assertEqual(headers("X-Team=billing"), ({"authorization": "old", **kept}, ""))
        self.assertEqual(headers("authorization=new"), ({"authorization": "new", **kept}, ""))
        self.assertIn("expected NAME=VALUE", self.sluice("jobs", "update", "report", "--header", "", code=2).stderr)
        left, warnings = headers("x-team=billing", "content-type=application/json", flags=["--clear-headers"])
        self.assertEqual(left, kept)
        self.assertRegex(warnings, r"(?i)also removed httpTarget.headers.authorization\n$")

    def test_other_attributes_stay_and_differ_by_case(self):
        self.serve("--topics", "ticks:clock")
        self.sluice("jobs", "create", "report", "--schedule", "0 0 1 1 *", "--topic", "ticks", "--message", "tick", "--attribute", "a=1")
        self.assertEqual(self.update("--attribute", "A=2")[0]["attributes"], {"a": "1", "A": "2"})
        self.assertEqual(self.update("--attribute", "b=3", "--clear-attributes")[0]["attributes"], {"b": "3"})
        self.assertNotIn("attributes", self.update("--clear-attributes")[0])

    def test_nothing_is_changed_if_the_other_headers_cannot_be_read(self):
        with Target(lambda _: (403, {}, b'{"error": {"status": "PERMISSION_DENIED", "message": "denied"}}')) as server:
            done = self.sluice("jobs", "update", "report", "--header", "X-Team=billing", "--server", server.url, code=1)
            self.assertEqual([request.method for request in server.requests], ["GET"])
        self.assertIn("nothing was changed", done.stderr)


class DailyCommands(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.scratch = scratch()
        cls.server = Server(BINARY, cls.scratch.__enter__()).start()

    @classmethod
    def tearDownClass(cls):
        cls.server.stop()
        cls.scratch.__exit__(None, None, None)

    def setUp(self):
        self.project = self._testMethodName.replace("_", "-")[5:]  # one for each test

    def sluice(self, *arguments, code=0, text=None, **environment):
        """Runs the command, which must exit with `code`. Returns standard output, or the errors of a failure, which has
        no other output."""
        run = run_program(BINARY, *arguments, code=code, input=text, text=False, env={
            **os.environ, "SLUICE_SERVER": self.server.address, "SLUICE_PROJECT": self.project, **environment})
        if code:
            self.assertEqual(run.stdout, b"")
        return (run.stderr if code else run.stdout).decode()

    def objects(self, *arguments, **options):
        return [json.loads(line) for line in self.sluice(*arguments, "--json", **options).splitlines()]

    def data(self, received):
        return [base64.b64decode(each["message"]["data"]).decode() for each in received]

    def test_a_long_wait_is_in_days_except_in_json(self):
        self.sluice("queues", "create", "later")
        self.sluice("tasks", "create", "later", "http://127.0.0.1:1/", "--id", "reminder", "--delay", "20d")
        queue = f"projects/{self.project}/locations/local/queues/later"
        for name in queue, f"{queue}/tasks/reminder":
            self.assertIn("(in 20 days)", self.sluice("explain", name))
            self.assertIn("(in 479h", self.sluice("explain", name, "--json"))

    def test_a_message_goes_from_publish_to_pull(self):
        topic = f"projects/{self.project}/topics/orders"
        worker = f"projects/{self.project}/subscriptions/worker"
        self.assertEqual(self.sluice("topics", "create", "orders"), topic + "\n")
        self.assertEqual(self.sluice("subscriptions", "create", "worker", "--topic", "orders"), worker + "\n")
        (sent,) = self.sluice("publish", "orders", "hello", "--attribute", "from=me").splitlines()
        self.assertEqual(self.sluice("pull", "worker").split(), [sent, "hello", "from=me"])
        (received,) = self.objects("pull", worker, "--ack")  # without --ack, it only looked
        self.assertEqual((received["message"]["messageId"], self.data([received])), (sent, ["hello"]))
        self.assertEqual(self.sluice("pull", "worker"), "")
        self.assertEqual(self.sluice("topics", "list"), topic + "\n")
        self.assertIn(worker, self.sluice("subscriptions", "list"))

    def test_lines_are_read_in_common_encodings(self):
        self.sluice("topics", "create", "top")
        self.sluice("subscriptions", "create", "sub", "--topic", "top", "--enable-message-ordering")
        lines = [f"line {i} ä" for i in range(1500)]
        plain = "\n".join(lines)
        windows = "\r\n".join(lines) + "\r\n"
        for content in (plain.encode(), windows.encode("utf-8-sig"), windows.encode("utf-16"),
                        gzip.compress(plain.encode()), "\r \t\r".join(lines).encode()):
            published = self.sluice("publish", "top", "-", "--ordering-key", "k", text=content).splitlines()
            self.assertEqual(len(published), len(lines))
            received = []
            while len(received) < len(lines):  # a pull of an ordered subscription may return a part
                received += self.data(self.objects("pull", "sub", "--ack", "--limit", "2000"))
            self.assertEqual(received, lines)

    def test_lines_keep_their_bytes_and_latin_1_is_reported(self):
        self.sluice("topics", "create", "top")
        self.sluice("subscriptions", "create", "sub", "--topic", "top")
        run = run_program(BINARY, "publish", "top", "-", "--server", self.server.address, "--project", self.project,
                          input=b" a \r\n   \nb\rM\xfcller\nK\xf6ln", text=False)
        (warning,) = run.stderr.decode().splitlines()
        self.assertIn("line 4 of standard input is not UTF-8", warning)
        self.assertEqual([base64.b64decode(each["message"]["data"]) for each in self.objects("pull", "sub")],
                         [b" a ", b"b", b"M\xfcller", b"K\xf6ln"])

    def test_attributes_count_towards_the_size_of_a_batch(self):
        self.sluice("topics", "create", "top")
        attributes = [f"--attribute=a{i}={'v' * 1024}" for i in range(100)]
        self.assertEqual(len(self.sluice("publish", "top", *["x"] * 110, *attributes).splitlines()), 110)

    def test_durations_take_days(self):
        self.sluice("topics", "create", "top", "--message-retention-duration", "1d12h")
        (topic,) = self.objects("topics", "show", "top")
        self.assertEqual(topic["messageRetentionDuration"], "129600s")

    def test_no_token_is_appended_to_a_utf_16_file(self):
        with scratch() as path:
            file, content = pathlib.Path(f"{path}.tokens"), "# tokens\r\n".encode("utf-16")
            file.write_bytes(content)
            self.assertIn("save the file as UTF-8", self.sluice("token", "create", "shop", "--file", str(file), code=1))
            self.assertEqual(file.read_bytes(), content)

    def test_settings_of_a_subscription(self):
        self.sluice("topics", "create", "top", "dead", "--message-retention-duration", "1h")
        self.sluice("subscriptions", "create", "sub", "--topic", "top", "--ack-deadline", "20s",
                    "--message-filter", "attributes:a", "--push-endpoint", "http://127.0.0.1:9/",
                    "--dead-letter-topic", "dead", "--max-delivery-attempts", "7",
                    "--enable-exactly-once-delivery", code=2)  # push subscriptions cannot have it
        self.sluice("subscriptions", "create", "sub", "--topic", "top", "--ack-deadline", "20s",
                    "--message-filter", "attributes:a", "--push-endpoint", "http://127.0.0.1:9/",
                    "--dead-letter-topic", "dead", "--max-delivery-attempts", "7")
        (made,) = self.objects("subscriptions", "show", "sub")
        self.assertEqual(made["ackDeadlineSeconds"], 20)
        self.assertEqual(made["filter"], "attributes:a")
        self.assertEqual(made["pushConfig"]["pushEndpoint"], "http://127.0.0.1:9/")
        self.assertEqual(made["deadLetterPolicy"], {
            "deadLetterTopic": f"projects/{self.project}/topics/dead", "maxDeliveryAttempts": 7})
        (topic,) = self.objects("topics", "show", "top")
        self.assertEqual(topic["messageRetentionDuration"], "3600s")
        self.sluice("subscriptions", "delete", "sub")
        self.sluice("topics", "delete", "top", "dead")
        self.assertEqual(self.sluice("topics", "list"), "")

    def test_a_task_is_created_and_sent(self):
        with contextlib.closing(Target()) as target:
            self.sluice("queues", "create", "q", "--max-dispatches-per-second", "50",
                        "--max-concurrent-dispatches", "2", "--max-attempts", "3")
            (queue,) = self.objects("queues", "show", "q")
            self.assertEqual(queue["name"], f"projects/{self.project}/locations/local/queues/q")
            self.assertEqual((queue["rateLimits"]["maxDispatchesPerSecond"],
                              queue["rateLimits"]["maxConcurrentDispatches"],
                              queue["retryConfig"]["maxAttempts"]), (50, 2, 3))
            self.sluice("tasks", "create", "q", target.url + "/now", "--body", "hi", "--header", "X-A: 1: 2")
            wait_until(target.count, 20, lambda: "the task was not sent")
            request = target.requests[0]
            self.assertEqual((request.method, request.path, request.body), ("POST", "/now", b"hi"))
            self.assertEqual(request.header("X-A"), "1: 2")
            task = self.sluice("tasks", "create", "q", target.url, "--delay", "1h", "--id", "later").strip()
            self.assertEqual(task, f"{queue['name']}/tasks/later")
            self.assertIn(task, self.sluice("tasks", "list", "q"))
            self.assertIn("schedule", self.sluice("explain", "queues/q/tasks/later"))
            self.sluice("tasks", "delete", "q/later")
            self.assertEqual(self.objects("tasks", "list", "q"), [])

    def test_an_update_of_a_queue_changes_only_what_is_given(self):
        self.sluice("queues", "create", "q", "--max-attempts", "-1", "--min-backoff", "250ms", "--max-backoff", "1m",
                    "--max-doublings", "3", "--max-retry-duration", "1d", "--max-concurrent-dispatches", "2")
        (before,) = self.objects("queues", "show", "q")
        self.assertEqual(before["retryConfig"], {"maxAttempts": -1, "minBackoff": "0.250s", "maxBackoff": "60s",
                                                 "maxDoublings": 3, "maxRetryDuration": "86400s"})
        (after,) = self.objects("queues", "update", "q", "--max-dispatches-per-second", "0.5", "--max-burst-size", "7",
                                "--max-attempts", "default", "--task-ttl", "20d", "--tombstone-ttl", "2h",
                                "--log-sampling-ratio", "1")
        self.assertEqual(after["rateLimits"], {"maxDispatchesPerSecond": 0.5, "maxBurstSize": 7, "maxConcurrentDispatches": 2})
        self.assertEqual(after["retryConfig"], {**before["retryConfig"], "maxAttempts": 100})
        self.assertEqual((after["taskTtl"], after["tombstoneTtl"], after["stackdriverLoggingConfig"]),
                         ("1728000s", "7200s", {"samplingRatio": 1}))
        for flags, cause in (([], "nothing to update"),
                             (["--min-backoff", "10"], "--min-backoff 10"), (["--max-attempts", "1.5"], "an integer"),
                             (["--min-backoff", "2m"], "max_backoff")):
            self.assertIn(cause, self.sluice("queues", "update", "q", *flags, code=2))
        self.assertIn("does not exist", self.sluice("queues", "update", "typo", "--max-attempts", "2", code=1))
        self.assertEqual(len(self.objects("queues", "list")), 1)

    def test_an_update_of_a_subscription_changes_only_what_is_given(self):
        def update(*flags):
            return self.objects("subscriptions", "update", "sub", *flags)[0]

        url = self.enterContext(contextlib.closing(Target())).url
        self.sluice("topics", "create", "top", "dead")
        self.sluice("subscriptions", "create", "sub", "--topic", "top", "--min-retry-delay", "1s", "--retain-acked-messages",
                    "--dead-letter-topic", "dead", "--push-endpoint", url, "--expiration-period", "40d",
                    "--push-auth-service-account", "a@example.com", "--push-auth-token-audience", "us")
        (before,) = self.objects("subscriptions", "show", "sub")
        self.assertEqual(before["expirationPolicy"], {"ttl": "3456000s"})
        self.assertEqual(update("--max-retry-delay", "1m", "--max-delivery-attempts", "9", "--ack-deadline", "1m",
                                "--push-endpoint", url + "/new", "--message-retention-duration", "1h"), {
            **before, "retryPolicy": {"minimumBackoff": "1s", "maximumBackoff": "60s"}, "ackDeadlineSeconds": 60,
            "deadLetterPolicy": {**before["deadLetterPolicy"], "maxDeliveryAttempts": 9}, "messageRetentionDuration": "3600s",
            "pushConfig": {"pushEndpoint": url + "/new",
                           "oidcToken": {"serviceAccountEmail": "a@example.com", "audience": "us"}}})
        cleared = update("--clear-retry-policy", "--clear-dead-letter-policy", "--push-endpoint", "", "--expiration-period",
                         "never", "--no-retain-acked-messages", "--enable-exactly-once-delivery")
        self.assertEqual({key for key, value in cleared.items() if value},
                         {"name", "topic", "state", "ackDeadlineSeconds", "messageRetentionDuration", "enableExactlyOnceDelivery"})
        self.assertIn("--dead-letter-topic", self.sluice("subscriptions", "update", "sub", "--max-delivery-attempts", "6", code=2))
        self.assertIn("contradicts", self.sluice("subscriptions", "update", "sub", "--clear-retry-policy",
                                                 "--min-retry-delay", "1s", code=2))

    def test_a_backlog_is_purged_and_replayed(self):
        self.sluice("topics", "create", "top")
        self.sluice("topics", "update", "top", "--message-retention-duration", "1h")
        self.sluice("subscriptions", "create", "sub", "--topic", "top")
        self.sluice("publish", "top", "old", "--attribute", "a=b")
        self.assertIn("old  a=b", self.sluice("subscriptions", "peek", "sub", "--search", "OLD"))
        self.assertIn("sub: purged", self.sluice("subscriptions", "purge", "sub"))
        self.sluice("publish", "top", "new")
        self.assertEqual(self.data(self.objects("pull", "sub", "--ack")), ["new"])
        self.sluice("subscriptions", "seek", "sub", "--time", "10m")
        self.assertEqual(self.data(self.objects("pull", "sub", "--ack")), ["old", "new"])
        self.assertIn("snapshots/none", self.sluice("subscriptions", "seek", "sub", "--snapshot", "none", code=1))
        for flags in ([], ["--time", "yesterday"]):
            self.assertIn("--time", self.sluice("subscriptions", "seek", "sub", *flags, code=2))

    def test_files_and_standard_input_are_sent_byte_for_byte(self):
        content = b"\x00\xff\r\n\n"
        self.sluice("queues", "create", "q")
        self.sluice("topics", "create", "top")
        self.sluice("subscriptions", "create", "sub", "--topic", "top")
        with scratch() as path, contextlib.closing(Target()) as target:
            pathlib.Path(path).write_bytes(content)
            for flags in (["--body", f"@{path}"], ["--body", "-"], ["--body-raw", "@me"]):
                self.sluice("tasks", "create", "q", target.url, *flags, text=b"piped\n")
            self.assertIn("--body-raw", self.sluice("tasks", "create", "q", target.url, "--body", "@me", code=2))
            self.sluice("wait", "queues/q")
            self.assertCountEqual(target.bodies(), [content, b"piped\n", b"@me"])
            self.assertIn("Is a directory", self.sluice("publish", "top", "--file", path, "--file", "/", code=2))
            self.sluice("publish", "top", "--file", path, "--file", "-", text=b"one\ntwo")
        self.assertEqual([line.split(None, 1)[1] for line in self.sluice("pull", "sub").splitlines()],
                         ["binary data, 5 bytes (base64) AP8NCgo=", "one\\ntwo"])
        self.assertIn("--file", self.sluice("publish", "top", code=2))

    def test_a_tail_follows_a_topic_and_consumes_nothing(self):
        self.sluice("topics", "create", "top")
        self.sluice("subscriptions", "create", "sub", "--topic", "top")
        first_id = self.sluice("publish", "top", "stored").strip()
        with subprocess.Popen([str(BINARY), "topics", "tail", "top", "--server", self.server.address, "--project", self.project],
                              stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as tail:
            end_with_the_test(tail)
            try:
                self.assertIn("stored", tail.stdout.readline())
                self.sluice("publish", "top", "live", "--attribute", "a=b")
                self.assertIn("live  a=b", tail.stdout.readline())
            finally:
                tail.terminate()
        self.assertEqual(tail.returncode, 0)
        self.assertEqual(len(self.objects("topics", "tail", "top", "--no-follow", "--search", "LIVE")), 1)
        self.assertEqual(self.objects("topics", "tail", "top", "--after", "0", "--limit", "1")[0]["message_id"], first_id)
        self.assertEqual(self.data(self.objects("pull", "sub")), ["stored", "live"])

    def test_flags_override_the_environment(self):
        self.sluice("queues", "create", "q", "--project", "other-project", "--location", "here")
        self.assertIn("/locations/here/", self.sluice("queues", "show", "q", "--project", "other-project", SLUICE_LOCATION="here"))
        (queue,) = self.objects("queues", "list", "other-project")
        self.assertEqual(queue["name"], "projects/other-project/locations/here/queues/q")
        self.assertEqual(self.objects("queues", "list"), [])
        self.assertEqual(self.sluice("topics", "create", "top", SLUICE_PROJECT=""), "projects/local/topics/top\n")

    def test_errors_name_the_invalid_input(self):
        self.sluice("topics", "create", "top")
        for arguments, cause in ((["topics", "create", "1"], "1"),
                                 (["topics", "create", "fine", "a/b"], "a/b"),
                                 (["publish", "top", "x", "--attribute", "no sign"], "--attribute no sign"),
                                 (["subscriptions", "create", "sub", "--topic", "top", "--ack-deadline", "1500ms"],
                                  "--ack-deadline 1500ms"),
                                 (["tasks", "create", "q", "http://x/", "--header", "none"], "--header none"),
                                 (["tasks", "create", "q", "http://x/", "--delay", "soon"], "--delay soon")):
            self.assertIn(cause, self.sluice(*arguments, code=2))
        self.assertEqual(self.sluice("topics", "list"), f"projects/{self.project}/topics/top\n")
        self.assertIn("0 messages were published", self.sluice("publish", "absent", "x", code=1))
        self.assertIn("use QUEUE/TASK", self.sluice("tasks", "delete", "q", code=2))
        self.assertIn("use queues/Q", self.sluice("explain", "top", code=2))

    def test_an_error_has_no_headings_above_it(self):
        self.sluice("queues", "create", "empty")
        for arguments in (["tasks", "list"], ["tasks", "dead-letters", "list"]):
            self.assertRegex(self.sluice(*arguments, "empty"), r"\A[A-Z ]+ NAME\n\Z")
            self.assertEqual(self.sluice(*arguments, "empty", "--json"), "")
            self.assertRegex(self.sluice(*arguments, "absent", code=1), r"Queue does not exist: \S+/queues/absent")

    def test_a_missing_server_is_reported_with_the_command_that_starts_one(self):
        with contextlib.closing(socket.socket()) as nobody:
            nobody.bind(("127.0.0.1", 0))  # and does not listen
            address = f"127.0.0.1:{nobody.getsockname()[1]}"
            error = self.sluice("topics", "list", "--server", address, code=1)
        self.assertIn(f"no response from a server at {address}", error)
        self.assertIn("`sluice serve` starts one", error)

    def test_any_text_is_published_and_printed_on_one_line(self):
        self.sluice("topics", "create", "top")
        self.sluice("subscriptions", "create", "sub", "--topic", "top")
        texts = ["two  words", "\"double\" 'single' $HOME \\", "one\nline\r\n", "grüße 🎉", "--ack"]
        sent = self.sluice("publish", "top", "--attribute", "ü=\"a b\"=c", "--", *texts).splitlines()
        received = self.objects("pull", "sub")
        self.assertEqual(self.data(received), texts)
        self.assertEqual(received[0]["message"]["attributes"], {"ü": "\"a b\"=c"})
        lines = self.sluice("pull", "sub").splitlines()
        self.assertEqual([line.split()[0] for line in lines], sent)
        self.assertIn("one\\nline\\r\\n", lines[2])


class RemovedPushSettings(CommandTest):
    NAME = "projects/local/subscriptions/billing"

    def update(self, *flags):
        done = self.sluice("subscriptions", "update", "billing", *flags)
        self.assertEqual(done.stdout, f"{self.NAME}: updated\n")
        return done.stderr.removeprefix(f"sluice: warning: {self.NAME}: ")

    def test_they_are_named_with_their_old_values(self):
        url = self.enterContext(Target()).url
        self.serve("--topics", "orders")
        self.call("PUT", f"/v1/{self.NAME}", {"topic": "projects/local/topics/orders", "pushConfig": {
            "pushEndpoint": url, "noWrapper": {}, "oidcToken": {"serviceAccountEmail": "a@example.com", "audience": "us"}}})
        self.assertEqual(self.update("--push-endpoint", url + "/new"), "")
        self.assertEqual(self.update("--push-auth-service-account", ""),
                         'this update also removed pushConfig.oidcToken.audience (was "us")\n')
        self.assertEqual(self.update("--push-auth-service-account", "b@example.com"), "")
        self.assertEqual(self.update("--push-endpoint", ""), 'this update also removed pushConfig.noWrapper (was {}), '
                                                             'pushConfig.oidcToken (was {"serviceAccountEmail":"b@example.com"})\n')
        self.assertEqual(self.update("--push-endpoint", url) + self.update("--push-endpoint", ""), "")

    def test_a_token_follows_to_another_host_only_if_it_is_named(self):
        old, new = self.enterContext(Target()).url, self.enterContext(Target()).url
        self.serve("--topics", "orders")
        account = "--push-auth-service-account", "a@example.com"
        self.sluice("subscriptions", "create", "billing", "--topic", "orders", "--push-endpoint", old, *account)
        self.assertIn(" ".join(account), self.sluice("subscriptions", "update", "billing", "--push-endpoint", new, code=1).stderr)
        self.assertEqual(self.call("GET", f"/v1/{self.NAME}")["pushConfig"]["pushEndpoint"], old)
        self.assertEqual(self.update("--push-endpoint", new, *account), "")

    def test_the_update_goes_ahead_if_reading_them_is_denied(self):
        # Every role that may update may also read, so this stands for a proxy with rules of its own.
        def answer(request):
            denial = {"error": {"code": 403, "status": "PERMISSION_DENIED", "message": "no reading"}}
            status, body = (403, denial) if request.method == "GET" else (200, {"name": self.NAME})
            return status, {"Content-Type": "application/json"}, json.dumps(body).encode()

        proxy = self.enterContext(Target(answer))
        self.environment["SLUICE_SERVER"] = proxy.url
        self.assertRegex(self.update("--push-endpoint", ""), "may have removed related settings.*no reading")
        self.assertEqual(self.update("--ack-deadline", "20s"), "")
        self.assertEqual([request.method for request in proxy.requests], ["GET", "PATCH", "PATCH"])
