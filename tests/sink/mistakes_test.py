# SPDX-License-Identifier: Apache-2.0
"""Mistyped options, odd files and restarts make `sluice sink` neither lose records nor send wrong requests."""

import base64
import gzip
import json
import os
import subprocess

from commands import NOWHERE, CommandTest
from pubsub import SOON
from server import stop_gracefully, wait_until


def records(count, first=0):
    return [f'{{"id":{number}}}' for number in range(first, first + count)]


def lines(texts):
    return "".join(f"{text}\n" for text in texts)


class SinkTest(CommandTest):
    def setUp(self):
        super().setUp()
        self.serve("--enable-fault-injection")
        self.paused_queue("q")

    def sink(self, *flags, path="/", **options):
        return self.sluice("sink", "--queue", "q", "--http.url", NOWHERE + path, *flags, **options).stderr

    def resume(self, name, text, *flags, **options):
        self.write(name, text)
        return self.sink("--from", name, "--checkpoint-dir", "state", *flags, **options)


class DryRun(CommandTest):
    """No server runs."""

    def dry_run(self, *flags, url=NOWHERE + "/${id}", **options):
        return self.sluice("sink", "--dry-run", "--queue", "q", "--http.url", url, *flags, **options)

    def test_it_prints_the_first_requests_and_writes_no_file(self):
        self.write("in", lines(records(7)))
        done = self.dry_run("--from", "in", "--task-id", "o-${id}", "--checkpoint-dir", "state",
                            "--on-failure", "dead-letter-file", "--dead-letter-file", "refused")
        self.assertEqual(done.stdout, "".join(
            f'# in:{n + 1}, task-id o-{n}\nPOST {NOWHERE}/{n}\nContent-Type: application/json\n\n{{"id":{n}}}\n\n' for n in range(5)))
        self.assertIn("7 records read, 0 would fail", done.stderr)
        self.assertEqual(os.listdir(self.folder), ["in"])

    def test_it_hides_credentials(self):
        self.write("in", '{"id":1,"token":"from-the-record"}')
        done = self.dry_run("--from", "in", "--http.headers.Authorization", "Bearer ${token}", "--http.headers.X-Api-Key", "k1",
                            "--http.headers.Sluice-Key", "acme", url="http://me:pw@paused.test/${id}?api_key=k2&page=3&sig=k3")
        self.assertEqual(done.stdout.splitlines()[1:], [
            "POST http://[hidden]@paused.test/1?api_key=[hidden]&page=3&sig=[hidden]", "Authorization: [hidden]",
            "Content-Type: application/json", "Sluice-Key: acme", "X-Api-Key: [hidden]", "", '{"id":1,"token":"[hidden]"}', ""])

    def test_it_hides_a_token_in_the_path_and_a_signature(self):
        self.write("in", '{"id":1}')
        done = self.dry_run("--from", "in", "--http.headers.X-Signature", "s1", url=NOWHERE + "/hooks/aB3dE5gH7jK9mN1pQ3sT5vX7/${id}")
        self.assertEqual(done.stdout.splitlines()[1:4],
                         [f"POST {NOWHERE}/hooks/[hidden]/1", "Content-Type: application/json", "X-Signature: [hidden]"])

    def test_it_reports_failing_records_beyond_those_that_it_prints(self):
        self.write("in", lines([*records(9), "text", *["{}"] * 30]))
        errors = self.dry_run("--from", "in", code=1).stderr
        self.assertRegex(errors, r"in:10 would fail: .*not JSON.*\n.*in:11 would fail: .*id")
        self.assertIn("40 records read, 31 would fail (the first 20 are listed)", errors)
        self.assertNotIn("in:30 ", errors)
        self.assertIn("missing", self.dry_run("--from", "missing", code=1).stderr)

    def test_it_refuses_any_source_but_files(self):
        os.mkfifo(self.folder / "pipe")
        nobody = self.environment["SLUICE_SERVER"]
        for source in (("-",), ("pipe",), ("pubsub:jobs",), ("kafka:t", "--kafka.brokers", nobody, "--checkpoint-dir", "state"),
                       ("postgres:t", "--postgres.url", f"postgres://u@{nobody}/d", "--postgres.delete-rows")):
            self.assertIn("reads only regular files", self.dry_run("--from", *source, code=2).stderr)

    def test_it_takes_samples_with_the_options_of_another_source(self):
        self.write("in", '{"id":1,"due":null,"@message":{"key":"k"}}')
        for options in ("from: postgres:t\npostgres: {delete-rows: true}\nuntil-empty: true\nschedule-time: ${due}\n",
                        "from: pubsub:jobs\npubsub.ack-deadline: 20s\n", "from: kafka:t\nkafka: {brokers: 'kafka.test:1', stop-at-end: true}\n"):
            done = self.dry_run("--config", self.write("sink.yaml", options), "--from", "in", url=NOWHERE + "/${@message.key}")
            self.assertIn(f"POST {NOWHERE}/k", done.stdout)
        self.assertIn("neither checkpoints", self.dry_run("--from", "in", "--postgres.delete-rows", "--checkpoint-dir", "state", code=2).stderr)
        self.assertIn("requires --checkpoint-dir", self.dry_run("--from", "in", "--kafka.brokers", "kafka.test:1", code=2).stderr)
        self.assertIn("delete-rows is required", self.dry_run("--from", "in", "--postgres.batch-rows", "5", code=2).stderr)
        self.assertIn("give each sample", self.dry_run("--from", "in", url=NOWHERE + "/${@message.id}", code=1).stderr)


class DryRunAgrees(SinkTest):
    def test_it_fails_exactly_if_the_real_run_does(self):
        once = "--sink.delivery-guarantee", "exactly-once", "--checkpoint-dir"
        letters = "--on-failure", "dead-letter-file", "--dead-letter-file"
        self.write("small", '{"id":""}\n')
        self.write("large", json.dumps({"id": "x" * 150_000}))
        self.resume("used", lines(records(2)))
        self.write("used", lines(records(2, first=5)))
        (self.folder / "damaged").mkdir()
        self.write(f"damaged/checkpoint-{1:020}", "text")
        for cause, source, *flags in (
                (None, "large"), (None, "small", *once, "new/"), (None, "small", *once, "new/"), (None, "small", *letters, "failed"),
                (None, "small", "--checkpoint-dir", "./both/", *letters, "both/failed"),
                ("100000", "large", *once, "other"),
                ('"id" is empty', "small", "--body.format", "template", "--body.template", '{"n": ${id}}'),
                ("not a regular file", "small", *letters, "/dev/null"),
                ("No such file", "small", *letters, "missing/failed"),
                ("No such file", "small", "--checkpoint-dir", "missing/state"),
                ("large", "small", "--checkpoint-dir", "large"),
                ("cannot be used", "small", "--checkpoint-dir", "damaged"),
                ("another run", "small", "--checkpoint-dir", "state"),
                ("used", "used", "--checkpoint-dir", "state"),
                ("option listen", "small", "--listen", "no port"),
                ("missing.pem", "small", "--tls", "--tls-root-file", "missing.pem")):
            for dry in ["--dry-run"], []:
                with self.subTest(flags=flags, dry=dry):
                    done = subprocess.run([self.binary, "sink", "--queue", "q", "--http.url", NOWHERE, "--from", source, *flags, *dry],
                                          cwd=self.folder, env=self.environment, capture_output=True, text=True, timeout=4 * SOON)
                    self.assertEqual(done.returncode != 0, cause is not None, done.stderr)
                    self.assertIn(cause or "", done.stderr)

    def test_samples_need_not_match_the_checkpoint_of_a_stream(self):
        self.sink("--from", "-", "--checkpoint-dir", "state", text=lines(records(2)))
        self.resume("samples", lines(records(1)), "--dry-run")


class Requests(SinkTest):
    def test_a_record_is_labelled_as_json_unless_the_user_says_otherwise(self):
        for flags in ((), ("--http.headers.Content-Type", "text/plain"), ("--body.format", "raw", "--body.field", "id")):
            self.sink("--from", "-", *flags, text='{"id":"1"}')
        self.assertEqual([task["httpRequest"]["headers"].get("Content-Type") for task in self.tasks("q")],
                         ["application/json", "text/plain", None])

    def test_a_template_that_is_a_json_object_is_labelled_as_json(self):
        output = self.sink("--from", "-", "--body.format", "template", "--body.template", '{"order": ${id|json}}', text='{"id":"1"}')
        self.assertNotIn("warning", output)
        self.assertEqual([task["httpRequest"]["headers"].get("Content-Type") for task in self.tasks("q")], ["application/json"])

    def test_an_evident_mistake_in_a_template_is_refused_for_a_file_too(self):
        for flags, cause in ((("--body.format", "template", "--body.template", '{"n": {id}}'), "write ${id}"),
                             (("--task-id", "order-"), "would become one task")):
            self.assertIn(cause, self.resume("a.json", lines(records(2)), *flags, code=2))
        self.assertEqual(self.tasks("q"), [])

    def test_a_field_cannot_remove_a_path_segment_or_the_whole_task_id(self):
        text = '{"empty":"","up":"..","id":"7"}'
        for path in ("/users/${empty}", "/${empty}/plan", "/${empty}${empty}?a=1", "/users/${up}"):
            self.assertRegex(self.sink("--from", "-", path=path, text=text, code=1),
                             r"would change the URL's path; to allow that, write \$\{(empty|up)\|raw\}")
        self.assertIn("empty key", self.sink("--from", "-", "--task-id", "user-${empty}", text=text, code=1))
        self.sink("--from", "-", "--task-id", "${id}${empty}", path="/a${empty}/${empty|raw}?b=/${empty}", text=text)
        self.assertEqual([task["httpRequest"]["url"] for task in self.tasks("q")], [NOWHERE + "/a/?b=/"])

    def test_a_second_file_needs_its_own_flag(self):
        self.assertIn("repeat --from", self.sink("--from", "a.csv", "b.csv", code=2))
        self.assertIn("options begin with --", self.sink("b.csv", "--from", "a.csv", code=2))

    def test_dates_are_not_read_as_seconds(self):
        for due, code in (("20270103", 1), ("46390", 1), ("202701030900", 1), ("2020-01-03 09:00:00", 1), ("0", 0),
                          ("1578042000", 0), ("2020-01-03 09:00:00+00", 0), ("2020-01-03 09:00:00.5 UTC", 0)):
            self.sink("--from", "-", "--schedule-time", "${due}", text=f'{{"due":"{due}"}}', code=code)


class Files(SinkTest):
    def test_without_checkpoints_a_file_with_bad_rows_creates_nothing(self):
        output = self.sink("--from", self.write("a.csv", "id,amount\n1,10\n2,1,50\n3,30\n4\n"), code=1)
        self.assertRegex(output, r"a.csv:3 would fail: .*\n.*a.csv:5 would fail: .*\n.* 2 of 4 records would fail")
        self.assertIn("no task was created", self.sink("--from", self.write("a.json", '[{"id":1},{"i'), code=1))
        self.assertEqual(self.tasks("q"), [])

    def test_a_file_on_standard_input_is_checked_and_then_sent(self):
        with open(self.folder / self.write("a.json", lines(records(3))), "rb", buffering=0) as file:
            file.readline()
            subprocess.run([self.binary, "sink", "--from", "-", "--queue", "q", "--http.url", NOWHERE], stdin=file,
                           env=self.environment, timeout=4 * SOON, check=True)
        self.assertEqual(self.bodies("q"), records(2, 1))

    def test_a_run_that_the_server_ends_says_what_a_new_one_would_repeat(self):
        text = lines([*records(2), json.dumps({"id": "x" * (2 << 20)})])
        output = self.sink("--from", self.write("a.json", text), "--sink.in-flight.max-tasks", "1", code=1)
        self.assertRegex(output, r"a new run would create tasks again.* up to \S*a.json:3 from the input, but keep \S*a.json:3,")

    def test_a_stray_quote_does_not_swallow_rows(self):
        self.assertIn("a.tsv:2: a quote", self.resume("a.tsv", 'id\tname\n1\t"Big\n2\tLamp\n3\t15"\n', code=1))
        self.resume("a.tsv", 'id\tname\n1\t"two\nlines"\n')
        self.assertEqual(self.bodies("q"), ['{"id":"1","name":"two\\nlines"}'])

    def test_a_value_that_equals_the_only_header_is_not_skipped(self):
        self.assertIn("a.csv:3: the value equals the name", self.resume("a.csv", "tag\nsale\ntag\n", code=1))

    def test_an_error_message_is_not_an_empty_table(self):
        self.sink("--from", "-", text="Error: access denied, please log in\n", code=1)
        self.sink("--from", "-", text="id,first name\n")

    def test_a_half_written_object_is_read_again(self):
        self.resume("a.json", '{"id":0}\n{"i', "--on-failure", "drop")
        self.resume("a.json", '{"id":0}\n{"id":1}', "--on-failure", "drop")
        self.resume("a.json", lines(records(3)), "--on-failure", "drop")
        self.assertEqual(self.bodies("q"), records(3))

    def test_a_row_that_has_grown_fails_the_run(self):
        self.resume("a.csv", "id,amount\n1,100")
        self.resume("a.csv", "id,amount\n1,100\n2,12")
        self.assertIn("a.csv:3: this row has changed",
                      self.resume("a.csv", "id,amount\n1,100\n2,1250\n3,1\n", "--on-failure", "drop", code=1))
        self.assertEqual(len(self.bodies("q")), 2)

    def test_a_change_anywhere_in_what_was_read_fails_the_run(self):
        text = lines(records(800, 1000))
        self.resume("a.json", text)
        self.assertIn("has changed", self.resume("a.json", text.replace("1600", "7777"), code=1))

    def test_an_earlier_file_may_be_removed_but_not_changed(self):
        first = self.folder / "a.gz"
        flags = "--from", first, "--from", self.write("b.json", '{"id":9}\n'), "--checkpoint-dir", "state"
        for count, code in ((1, 0), (1, 0), (2, 1)):
            first.write_bytes(gzip.compress(lines(records(count)).encode()))
            self.sink(*flags, code=code)
        first.unlink()
        self.sink(*flags)
        self.assertEqual(len(self.bodies("q")), 2)

    def test_a_mistyped_field_makes_no_dead_letters(self):
        text, flags = lines(['{"bad":1}', *records(9)]), ("--on-failure", "dead-letter-file", "--dead-letter-file", "dead")
        self.resume("a.json", text, *flags, path="/${idd}", code=1)
        self.assertEqual(self.read("dead"), "")
        self.resume("a.json", text, *flags, path="/${id}")
        self.assertEqual((self.bodies("q"), self.read("dead").count("\n")), (records(9), 1))


class DeadLetterFiles(SinkTest):
    FLAGS = "--from", "-", "--on-failure", "dead-letter-file", "--dead-letter-file"
    TEXT = lines(["precious", *records(1)])

    def test_a_pipe_or_device_is_refused_at_the_start(self):
        os.mkfifo(self.folder / "fifo")
        for path in "/dev/stdout", "/dev/null", "fifo":
            self.assertIn(f"{path} is not a regular file", self.sink(*self.FLAGS, path, text=self.TEXT, code=2))
        self.assertEqual(self.tasks("q"), [])

    def test_the_log_may_share_the_file_only_if_it_is_appended(self):
        for mode, code, cause in ("w", 2, "is also standard error"), ("a", 0, '"record":"precious"'):
            with open(self.folder / "log", mode) as log:
                done = subprocess.run([self.binary, "sink", "--queue", "q", "--http.url", NOWHERE, *self.FLAGS, "/dev/stdout"], input=self.TEXT,
                                      text=True, stdout=log, stderr=log, env=self.environment, timeout=4 * SOON, check=False)
            self.assertEqual(done.returncode, code, self.read("log"))
            self.assertIn(cause, self.read("log"))


class Pipes(SinkTest):
    def test_records_that_the_guard_holds_at_the_end_become_dead_letters(self):
        output = self.sink(*DeadLetterFiles.FLAGS, "dead", path="/${idd}", text=lines(records(2)), code=1)
        self.assertIn("startup guard: 2 records failed", output)
        self.assertEqual([json.loads(line)["record"] for line in self.read("dead").splitlines()], records(2))

    def test_a_bad_record_names_where_to_send_the_input_again(self):
        output = self.sink("--from", "-", text=lines([*records(2), "{text}", *records(2, 2)]), code=1)
        self.assertIn("the records from standard input:3 on may have no task", output)
        self.assertIn("3 records, 1 failed permanently, 2 tasks created", output)
        self.assertEqual(self.bodies("q"), records(2))


class Outages(SinkTest):
    QUICKLY = "--sink.recovery.initial-backoff", "1ms", "--sink.recovery.max-backoff", "2ms"

    def start_on_pipe(self, *flags):
        with open(self.folder / "out", "wb") as out:
            process = subprocess.Popen([self.binary, "sink", "--from", "-", "--queue", "q", "--http.url", NOWHERE, *flags],
                                       env=self.environment, stdin=subprocess.PIPE, stderr=out, bufsize=0)
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process

    def fail_creates(self, **rule):
        self.call("POST", "/admin/v1/faults", {"method": "CreateTask", "when": "before_commit", "action": "fail", **rule})

    def start_and_fail_second_create(self, *flags, **rule):
        process = self.start_on_pipe(*self.QUICKLY, *flags)
        process.stdin.write(lines(records(1)).encode())
        wait_until(lambda: self.tasks("q"), SOON, lambda: self.read("out"))
        self.fail_creates(**rule)
        process.stdin.write(lines(records(1, 1)).encode())
        return process

    def test_a_sink_on_a_pipe_outlasts_its_attempts(self):
        process = self.start_and_fail_second_create(count=30)
        process.stdin.close()
        self.assertEqual((process.wait(SOON), self.bodies("q")), (0, records(2)), self.read("out"))

    def test_a_signal_ends_the_wait_as_a_failure(self):
        process = self.start_and_fail_second_create()
        self.wait_for("; retrying")
        process.terminate()
        self.assertEqual(process.wait(SOON), 1, self.read("out"))

    def test_a_sink_on_a_pipe_gives_up_at_a_given_limit_or_before_its_first_task(self):
        self.assertEqual(self.start_and_fail_second_create("--sink.recovery.max-attempts", "8").wait(SOON), 1)
        self.assertIn("after 8 attempt", self.sink("--from", "-", *self.QUICKLY, text=lines(records(1)), code=1))

    def assert_in_order(self, count, keys):
        exported = self.sluice("tasks", "export", "q").stdout.splitlines()
        ids = [json.loads(base64.b64decode(json.loads(line)["httpRequest"]["body"]))["id"] for line in exported]
        self.assertEqual([[each for each in ids if each % keys == key] for key in range(keys)],
                         [list(range(key, count, keys)) for key in range(keys)])

    def test_retries_keep_the_order_of_each_key_of_an_ordered_queue(self):
        self.sluice("queues", "update", "q", "--ordered")
        text = lines(json.dumps({"id": number, "key": number % 3}) for number in range(90))
        for guarantee in "at-least-once", "exactly-once":
            self.sluice("queues", "purge", "q")
            self.fail_creates(count=5)
            self.sink("--from", self.write("a.json", text), "--http.headers.Sluice-Key", "${key}", *self.QUICKLY,
                      "--checkpoint-dir", guarantee, "--sink.delivery-guarantee", guarantee)
            self.assert_in_order(90, keys=3)

    def test_a_queue_that_cannot_be_read_at_the_start_keeps_its_order(self):
        self.sluice("queues", "update", "q", "--ordered")
        for code in "UNAVAILABLE", "UNAUTHENTICATED":
            self.sluice("queues", "purge", "q")
            self.fail_creates(method="GetQueue", count=1, code=code)
            self.fail_creates(count=5)
            self.sink("--from", "-", *self.QUICKLY, text=lines(records(30)))
            self.assert_in_order(30, keys=1)


class OptionFiles(SinkTest):
    def run_with(self, options, **expected):
        self.write("a.json", '{"id":1}\n')
        return self.sink("--from", "a.json", "--config", self.write("sink.yaml", options), **expected)

    def test_a_file_that_would_lose_options_creates_no_task(self):
        self.assertIn("line 1: option task-id takes one value", self.run_with('task-id: ["${id}", "${event}"]\n', code=2))
        self.assertRegex(self.run_with('checkpoint_dir: "state\ntask-id: ${id}\n', code=2),
                         'line 1: .*closing quote is missing.*data may be under the misread name, "state"')
        for options, cause in (("http.method: PUT\n---\ntask-id: ${id}\n", "line 2: a second document begins here"),
                               (" http.method: PUT\ntask-id: ${id}\n", "line 2: a second document begins here"),
                               ("http.method: PUT\nhttp.headers.X-Id: {id}\n", "line 2: http.headers.X-Id: is not set")):
            self.assertIn(cause, self.run_with(options, code=2))
        self.assertEqual(self.tasks("q"), [])

    def test_an_open_quote_in_the_last_line_keeps_its_directory(self):
        self.assertRegex(self.run_with('checkpoint-dir: "state\n'), 'warning: .*sink.yaml: line 1: .*misread name, "state "')
        self.assertTrue((self.folder / "state ").is_dir())

    def test_options_that_are_ignored_get_one_warning(self):
        for options, cause in (("http.method: PUT\ntask-id: []\n---\n", "line 2: task-id: is not set"),
                               ("http.method: PATCH\nhttp: {method: PUT}\n", "line 2: http.method: replaces the value in line 1")):
            self.assertEqual(self.run_with(options).count(cause), 1)
        self.assertEqual([task["httpRequest"]["httpMethod"] for task in self.tasks("q")], ["PUT"] * 2)

    def test_escapes_give_their_characters(self):
        options = 'http.headers.Content-Type: text/plain\nbody: {format: template, template: "${id}\\_EUR\\N"}\n'
        self.assertNotIn("warning", self.run_with(options))
        self.assertEqual(self.bodies("q"), ["1\u00a0EUR\u0085"])


class Subscriptions(SinkTest):
    SOURCE = "--from", "pubsub:jobs", "--until-empty"

    def retried(self):
        """Counts the waiting messages that have been delivered before."""
        pulled = self.call("POST", "/v1/projects/local/subscriptions/jobs:pull", {"maxMessages": 1000, "returnImmediately": True})
        return sum(each["deliveryAttempt"] > 1 for each in pulled.get("receivedMessages", []))

    def test_a_mistyped_field_costs_one_message_an_attempt(self):
        self.subscription(records(300))
        self.sink(*self.SOURCE, path="/${idd}", code=1)
        self.sink(*self.SOURCE, "--checkpoint-dir", "state", "--sink.delivery-guarantee", "exactly-once", path="/${idd}", code=1)
        self.assertEqual(self.retried(), 1)

    def assert_only_it_loses_an_attempt(self, bad, *flags):
        self.sluice("queues", "update", "q", "--ordered")  # so that the sink holds more messages than it has begun
        good = [json.dumps({"id": number, "at": 0}) for number in range(300)]
        self.subscription([*good[:20], bad, *good[20:]])
        self.assertRegex(self.sink(*self.SOURCE, "--schedule-time", "${at}", *flags, code=1), "jobs message .*; finishing the other messages")
        self.assertEqual(self.backlog("jobs") + len(self.tasks("q")), 301)
        self.assertEqual(self.retried(), 1)

    def test_an_invalid_message_that_ends_the_run_costs_no_other_an_attempt(self):
        self.assert_only_it_loses_an_attempt("text")

    def test_an_invalid_message_costs_no_other_an_attempt_with_exactly_once(self):
        self.assert_only_it_loses_an_attempt("text", "--checkpoint-dir", "state", "--sink.delivery-guarantee", "exactly-once")

    def test_a_refused_task_that_ends_the_run_costs_no_other_message_an_attempt(self):
        self.assert_only_it_loses_an_attempt('{"at":250000000000}')  # Only the server refuses this time.

    def test_a_bad_message_holds_up_only_its_own_ordering_key(self):
        """Its successors come back with it, so their tasks would be created twice."""
        good = [json.dumps({"id": number, "at": 0}) for number in range(240)]
        self.subscription([], "--enable-message-ordering")
        self.sluice("publish", "jobs", "--ordering-key", "bad", "-", text=lines([*good[:20], "text", *good[20:40]]))
        self.sluice("publish", "jobs", "--ordering-key", "other", "-", text=lines(good[40:]))
        self.assertIn("finishing the other messages", self.sink(*self.SOURCE, "--schedule-time", "${at}", code=1))
        self.assertEqual(set(self.bodies("q")) & set(good[:40]), set(good[:20]))
        self.assertEqual((self.backlog("jobs") + len(self.tasks("q")), self.retried()), (241, 1))

    def test_a_template_that_would_lose_the_data_touches_no_message(self):
        self.subscription(records(3))
        body = "--body.format", "template", "--body.template"
        for flags, cause in (((*body, '{"order": "{id}"}'), "write ${id}"), ((*body, '{"order": }'), "not valid JSON"),
                             ((*body, "${id}", "--http.method", "GET"), "GET sends no body"), (("--task-id", "{id}"), "one task")):
            self.assertIn(cause, self.sink(*self.SOURCE, *flags, code=2))
        self.assertEqual((self.backlog("jobs"), self.tasks("q")), (3, []))

        query = '{"query":"mutation{refresh{id}}"}'
        self.assertIn("warning: body.template has {id}", self.sink(*self.SOURCE, *body, query))
        self.assertEqual((self.backlog("jobs"), self.bodies("q")), (0, [query] * 3))

    def test_the_guard_tries_a_limited_number_of_messages(self):
        self.subscription(records(300))
        self.sink(*self.SOURCE, "--on-failure", "drop", path="/${idd}", code=1)
        self.assertEqual((self.backlog("jobs"), self.retried()), (300, 100))

    def test_bad_first_messages_go_to_a_topic_that_keeps_them(self):
        self.subscription(['{"bad":1}', "text", '{"bad":2}', *records(300)])
        self.sluice("topics", "create", "refused")
        self.sink(*self.SOURCE, "--on-failure", "dead-letter-topic", "--dead-letter-topic", "refused", path="/${id}")
        self.assertEqual((len(self.bodies("q")), self.backlog("refused-sub"), self.backlog("jobs")), (300, 3, 0))

    def test_a_bad_first_message_does_not_block_its_ordering_key(self):
        self.subscription([], "--enable-message-ordering")
        self.sluice("publish", "jobs", "--ordering-key", "key", '{"bad":1}', *records(3))
        self.sink(*self.SOURCE, "--on-failure", "drop", path="/${id}")
        self.assertEqual(self.bodies("q"), records(3))

    def test_a_clean_stop_finishes_what_is_held(self):
        self.subscription(records(900))
        self.call("POST", "/admin/v1/faults", {"method": "CreateTask", "when": "before_commit", "action": "delay", "duration": "100ms"})
        process = self.spawn("sink", "--queue", "q", "--http.url", NOWHERE, "--from", "pubsub:jobs", "--sink.in-flight.max-tasks", 50)
        wait_until(lambda: len(self.tasks("q")) > 1, SOON, lambda: self.read("out"))
        self.assertEqual(stop_gracefully([process]), [0])
        self.assertEqual((len(self.tasks("q")) + self.backlog("jobs"), self.retried()), (900, 0))
