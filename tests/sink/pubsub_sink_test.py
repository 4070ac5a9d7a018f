# SPDX-License-Identifier: Apache-2.0
"""Tests `sluice sink` from Pub/Sub to Cloud Tasks with a real server: the tasks for messages, the time of the
acknowledgement, and dead letters that are published as messages.
"""

import json
import pathlib
import signal
import tempfile

from google.cloud import tasks_v2

import pubsub
import sink
from calls import read_line
from server import Server, scratch, wait_until

SOON = 30
TOO_LATE = "250000000000"  # a schedule time that only the service refuses


class SinkFixture(pubsub.PubsubTest):
    """A topic, a subscription and a paused queue for each test."""

    @classmethod
    def connect(cls):
        super().connect()
        cls.api = sink.client(cls.server)

    def setUp(self):
        super().setUp()
        folder = tempfile.TemporaryDirectory(prefix="sluice-sink-")
        self.addCleanup(folder.cleanup)
        self.folder = folder.name
        self.addCleanup(sink.clear_faults, self.server)
        self.queue = sink.paused_queue(self.api, self.id.replace("_", "-"))

    def start_sink(self, *more, mode="at-least-once", url="http://127.0.0.1:9/"):
        if mode == "exactly-once":
            more = ("--checkpoint-dir", f"{self.folder}/checkpoints", "--checkpoint-interval", "100ms", *more)
        process = sink.start_sink(
            self.BINARY, "--from", "pubsub:" + self.subscription, "--endpoint", self.server.address,
            "--queue", self.queue, "--http.url", url, "--sink.delivery-guarantee", mode,
            "--sink.recovery.initial-backoff", "5ms", "--pubsub.ack-deadline", "10s", *more)
        self.addCleanup(lambda: process.poll() is None and process.kill())
        return process

    def stop_sink(self, process, code=0):
        process.send_signal(signal.SIGTERM)
        output, _ = process.communicate(timeout=SOON)
        self.assertEqual(process.returncode, code, output)
        return output

    def wait_tasks(self, counts):
        wait_until(lambda: sink.bodies(self.api, self.queue) == counts, SOON,
                   lambda: f"{sink.bodies(self.api, self.queue)} in place of {counts}")

    def backlog(self):
        return pubsub.backlog(self.server, self.subscription)

    def wait_backlog(self, count):
        wait_until(lambda: self.backlog() == count, SOON, lambda: f"{self.backlog()} are in the backlog")


class PubsubSinkTest(SinkFixture):
    ARGUMENTS = ("--enable-fault-injection",)

    def test_each_message_is_a_task_and_then_acknowledged(self):
        for mode in ("at-least-once", "exactly-once"):
            self.id = f"each-message-{mode}"
            self.topic, self.subscription = f"projects/p/topics/{self.id}", f"projects/p/subscriptions/{self.id}"
            self.queue = sink.paused_queue(self.api, self.id)
            self.new_pair(enable_exactly_once_delivery=mode == "exactly-once")
            texts = [json.dumps({"n": n}) for n in range(500)]
            self.publish(*texts[:400])
            process = self.start_sink(mode=mode)
            self.wait_tasks({text: 1 for text in texts[:400]})
            self.publish(*texts[400:])
            self.wait_tasks({text: 1 for text in texts})
            self.wait_backlog(0)
            self.assertIn("500 records, 500 tasks created", self.stop_sink(process))

    def test_templates_reach_what_a_message_has_beside_its_data(self):
        self.new_pair()
        message_id, = self.publish({"data": b'{"id":"o1"}', "attributes": {"ce.type": "new"}, "ordering_key": "k"})
        process = self.start_sink("--http.headers.X-Id", "${@message.id}",
                                  "--http.headers.X-Key", "${@message.ordering_key}",
                                  "--http.headers.X-At", "${@message.publish_time}",
                                  url="http://127.0.0.1:9/${@message.attributes.ce.type}/${id}")
        self.wait_tasks({'{"id":"o1"}': 1})
        self.stop_sink(process)
        request = {"parent": self.queue, "response_view": "FULL"}
        task, = self.api.list_tasks(request=request)
        self.assertEqual(task.http_request.url, "http://127.0.0.1:9/new/o1")
        self.assertEqual((task.http_request.headers["X-Id"], task.http_request.headers["X-Key"]), (message_id, "k"))
        self.assertRegex(task.http_request.headers["X-At"], r"^20\d\d-\d\d-\d\dT")

    def test_nothing_is_acknowledged_while_its_task_is_not_confirmed(self):
        self.new_pair()
        sink.add_fault(self.server, method="CreateTask", when="before_commit", action="fail")
        self.publish('{"a":1}', '{"a":2}')
        process = self.start_sink("--sink.recovery.max-attempts", "1000000", "--sink.recovery.max-backoff", "20ms")

        def attempts():
            return pubsub.http_call(self.server, "GET", "/admin/v1/faults")[1]["faults"][0]["hits"]
        wait_until(lambda: attempts() > 20, SOON, lambda: "nothing was tried")
        self.assertEqual(self.backlog(), 2)
        sink.clear_faults(self.server)
        self.wait_backlog(0)
        self.wait_tasks({'{"a":1}': 1, '{"a":2}': 1})
        self.stop_sink(process)

    def test_a_stop_leaves_nothing_leased(self):
        self.new_pair()
        sink.add_fault(self.server, method="CreateTask", when="before_commit", action="delay", duration="20ms")
        self.publish(*(json.dumps({"n": n}) for n in range(900)))
        process = self.start_sink("--sink.in-flight.max-tasks", "4")
        wait_until(lambda: sink.bodies(self.api, self.queue), SOON, lambda: "nothing was created")
        self.stop_sink(process)
        created = sum(sink.bodies(self.api, self.queue).values())
        self.assertLess(created, 900)
        # All the others arrive long before the end of a lease of 10 s.
        rest = self.pull_until(900 - created, seconds=5)
        self.assertEqual(len(rest), self.backlog())
        self.assertEqual(set(pubsub.texts(rest)) & set(sink.bodies(self.api, self.queue)), set())

    def test_poison_ends_a_run_and_is_redelivered(self):
        self.new_pair()
        self.publish("not json")
        process = self.start_sink()
        output, _ = process.communicate(timeout=SOON)
        self.assertEqual(process.returncode, 1, output)
        self.assertIn(f"{self.subscription} message ", output)
        self.assertIn("not JSON", output)
        self.assertNotIn("not json", output)
        self.assertEqual(len(self.pull_until(1, seconds=5)), 1)

    def test_poison_goes_to_a_topic_whole(self):
        self.new_pair()
        dead = f"{self.topic}-dead"
        self.new_topic(dead)
        letters = f"{self.subscription}-dead"
        self.subscriber.create_subscription(request={"name": letters, "topic": dead})
        self.publish({"data": b"\xffpoison", "attributes": {"region": "eu"}}, {"data": b'{"a":1}'})
        process = self.start_sink("--on-failure", "dead-letter-topic", "--dead-letter-topic", dead)
        letter, = self.pull_until(1, letters)
        self.assertEqual(letter.message.data, b"\xffpoison")
        attributes = dict(letter.message.attributes)
        self.assertEqual((attributes["region"], attributes["dlq-payload"]), ("eu", "record"))
        self.assertEqual(attributes["dlq-destination"], self.queue)
        self.wait_backlog(0)
        self.wait_tasks({'{"a":1}': 1})
        self.stop_sink(process)

    def test_a_refused_task_of_a_file_goes_to_a_topic(self):
        self.new_pair()
        source = f"{self.folder}/orders.ndjson"
        sink.write_records(source, 20)
        sink.add_fault(self.server, method="CreateTask", when="before_commit", action="fail",
                       code="INVALID_ARGUMENT", message="not this one", count=3)
        code, output = sink.run_sink(
            self.BINARY, "--from", source, "--endpoint", self.server.address, "--queue", self.queue, "--http.url",
            "http://127.0.0.1:9/", "--on-failure", "dead-letter-topic", "--dead-letter-topic", self.topic)
        self.assertEqual(code, 0, output)
        for letter in self.pull_until(3):
            task = tasks_v2.Task.deserialize(letter.message.data)
            self.assertEqual(task.http_request.url, "http://127.0.0.1:9/")
            self.assertIn("INVALID_ARGUMENT", letter.message.attributes["dlq-error"])
        self.assertEqual(sum(sink.bodies(self.api, self.queue).values()), 17)

    def test_no_letter_is_lost_when_the_topic_is_not_there_yet(self):
        source = pathlib.Path(self.folder, "in")
        source.write_text("".join(f"broken {i}\n" for i in range(1500)))  # more than may be in flight
        call = ("--from", str(source), "--endpoint", self.server.address, "--queue", self.queue,
                "--http.url", "http://127.0.0.1:9/", "--checkpoint-dir", f"{self.folder}/checkpoints",
                "--on-failure", "dead-letter-topic", "--dead-letter-topic", self.topic)
        code, output = sink.run_sink(self.BINARY, *call)
        self.assertEqual(code, 1, output)
        self.new_pair()
        code, output = sink.run_sink(self.BINARY, *call)
        self.assertEqual(code, 1, output)
        self.assertIn("all 1500 records became dead letters", output)
        self.assertEqual({letter.message.data for letter in self.pull_until(1500)},
                         {b"broken %d" % i for i in range(1500)})

    def test_a_line_that_is_too_long_says_in_its_letter_that_it_is_cut(self):
        self.new_pair()
        source = pathlib.Path(self.folder, "in")
        source.write_text("x" * (5 << 20) + "\n{}\n")
        code, output = sink.run_sink(
            self.BINARY, "--from", str(source), "--endpoint", self.server.address, "--queue", self.queue, "--http.url",
            "http://127.0.0.1:9/", "--on-failure", "dead-letter-topic", "--dead-letter-topic", self.topic)
        self.assertEqual(code, 0, output)
        self.assertIn(f"{source}:1: a record became a dead letter: ", output)
        self.assertIn("longer than 4194304 bytes", output)
        letter, = self.pull_until(1)
        self.assertEqual(letter.message.data, b"x" * 256)
        self.assertEqual(letter.message.attributes["dlq-is-cut"], "true")

    def test_a_task_that_is_too_large_for_a_letter_leaves_its_record(self):
        self.new_pair()
        source, record = pathlib.Path(self.folder, "in"), '{"text":"' + "&" * 2_200_000 + '"}'
        source.write_text('{"text":"small"}\n' + record + "\n")
        code, output = sink.run_sink(
            self.BINARY, "--from", str(source), "--endpoint", self.server.address, "--queue", self.queue, "--http.url",
            "http://127.0.0.1:9/", "--body.format", "template", "--body.template", "<a>${text}</a>",
            "--http.headers.Content-Type", "text/xml", "--on-failure", "dead-letter-topic", "--dead-letter-topic", self.topic)
        self.assertEqual(code, 0, output)
        letter, = self.pull_until(1)
        self.assertTrue((letter.message.attributes["dlq-payload"], letter.message.data) == ("record", record.encode()))

    def test_a_topic_that_does_not_exist_fails_the_run(self):
        source = pathlib.Path(self.folder, "in")
        source.write_text("broken\n")
        code, output = sink.run_sink(
            self.BINARY, "--from", str(source), "--endpoint", self.server.address, "--queue", self.queue, "--http.url",
            "http://127.0.0.1:9/", "--on-failure", "dead-letter-topic", "--dead-letter-topic", self.topic)
        self.assertEqual(code, 1, output)
        self.assertIn(f"Publishing a dead letter to {self.topic} failed", output)

    def test_a_subscription_that_does_not_exist(self):
        process = self.start_sink()
        output, _ = process.communicate(timeout=SOON)
        self.assertEqual(process.returncode, 1, output)
        self.assertIn(self.subscription, output)

    def test_a_subscription_without_exactly_once_is_reported(self):
        self.new_pair()
        process = self.start_sink(mode="exactly-once")
        self.publish('{"a":1}')
        self.wait_backlog(0)
        self.assertIn("does not have exactly-once delivery", self.stop_sink(process))

    def test_messages_and_tasks_may_be_at_two_places(self):
        self.new_pair()
        self.publish('{"a":1}')
        with scratch() as data:
            other = Server(self.BINARY, data).start()
            api = sink.client(other)
            queue = sink.paused_queue(api, "elsewhere")
            process = sink.start_sink(
                self.BINARY, "--from", "pubsub:" + self.subscription, "--pubsub.endpoint", self.server.address,
                "--endpoint", other.address, "--queue", queue, "--http.url", "http://127.0.0.1:9/")
            wait_until(lambda: sink.bodies(api, queue) == {'{"a":1}': 1}, SOON, lambda: "the task did not come")
            self.stop_sink(process)
            other.stop()

    def test_a_server_that_restarts_is_read_again(self):
        self.new_pair()
        process = self.start_sink("--sink.recovery.max-attempts", "1000", "--sink.recovery.max-backoff", "100ms")
        self.publish('{"a":1}')
        self.wait_backlog(0)
        self.server.kill()
        self.server.arguments += ["--listen", f"127.0.0.1:{self.server.port}"]
        self.start()
        self.publish('{"a":2}')
        self.wait_tasks({'{"a":1}': 1, '{"a":2}': 1})
        self.stop_sink(process)

    def test_a_server_that_was_down_for_a_while_is_read_again(self):
        self.new_pair()
        process = self.start_sink()
        self.publish('{"a":1}')
        self.wait_backlog(0)
        port = self.server.port
        self.server.kill()
        for line in process.stdout:
            if "cannot be read; retrying" in line:
                break
        self.server.arguments += ["--listen", f"127.0.0.1:{port}"]
        self.start()
        self.publish('{"a":2}')
        self.wait_tasks({'{"a":1}': 1, '{"a":2}': 1})
        self.stop_sink(process)

    def test_of_many_messages_only_the_one_that_the_service_refuses_is_redelivered(self):
        self.new_pair()
        texts = [json.dumps({"n": n, "at": 0}) for n in range(200)]
        self.publish(*texts[:100], '{"n":"bad","at":4000000000}', *texts[100:])
        for life in range(2):
            output, _ = self.start_sink("--schedule-time", "${at}").communicate(timeout=SOON)
            self.assertIn(f"{self.subscription} message", output)
            self.assertIn("INVALID_ARGUMENT", output)
            self.wait_backlog(1) if life else None
        self.wait_tasks({text: 1 for text in texts})

    def start_holding(self, *more):
        """Starts a run that drops invalid records, and waits until it holds a refused one."""
        process = self.start_sink("--on-failure", "drop", "--endpoint", f"http://{self.server.address}", *more)
        self.assertIn("sending pubsub:", read_line(process.stdout))
        self.assertIn("holding failed records", read_line(process.stdout))
        return process

    def test_a_wrong_option_loses_no_message(self):
        self.new_pair()
        texts = sink.records(3)
        self.publish(*texts)
        wrong = ("--schedule-time", TOO_LATE)
        self.assertIn("none became a task", self.stop_sink(self.start_holding(*wrong), code=1))
        # These end by themselves: one can receive no further message, one has staged them.
        for more, mode in ((("--on-failure", "drop", "--pubsub.max-outstanding-messages", "2"), "at-least-once"),
                           ((), "exactly-once")):
            process = self.start_sink(*wrong, *more, mode=mode)
            output, _ = process.communicate(timeout=SOON)
            self.assertEqual(process.returncode, 1, output)
        self.assertEqual(self.backlog(), 3)
        process = self.start_sink(mode="exactly-once")
        self.wait_tasks({text: 1 for text in texts})
        self.stop_sink(process)

    def test_until_empty_ends_when_all_is_acknowledged(self):
        self.new_pair(enable_message_ordering=True)
        texts = sink.records(50)
        self.publish(*({"data": text.encode(), "ordering_key": "k"} for text in texts))
        process = self.start_sink("--until-empty", "--checkpoint-interval", "10min", mode="exactly-once")
        output, _ = process.communicate(timeout=SOON)
        self.assertEqual((process.returncode, self.backlog()), (0, 0), output)
        self.assertEqual(sink.bodies(self.api, self.queue), {text: 1 for text in texts})

    def test_a_mistyped_field_loses_no_message(self):
        self.new_pair()
        self.publish(*sink.records(3))
        process = self.start_sink("--on-failure", "drop", "--until-empty", url="http://127.0.0.1:9/${ID}")
        output, _ = process.communicate(timeout=SOON)
        self.assertEqual((process.returncode, self.backlog()), (1, 3), output)
        self.assertIn("did you mean id?", output)

    def test_a_stopped_run_in_which_every_record_failed_has_failed(self):
        self.new_pair()
        self.publish("not json")
        process = self.start_sink("--on-failure", "drop")
        self.wait_backlog(0)
        self.assertIn("none became a task", self.stop_sink(process, code=1))

    def test_a_held_message_is_dropped_after_the_first_task(self):
        self.new_pair()
        self.publish(f'{{"at":{TOO_LATE}}}')
        process = self.start_holding("--schedule-time", "${at}")
        self.assertEqual(self.backlog(), 1)
        self.publish('{"at":0}')
        self.wait_backlog(0)
        self.assertIn("a record was dropped", self.stop_sink(process))
        self.wait_tasks({'{"at":0}': 1})

    def test_a_stop_at_once_leaves_nothing_leased(self):
        self.new_pair()
        for part in range(2):
            self.publish(*(json.dumps({"part": part, "n": n}) for n in range(900)))
        process = self.start_sink()
        leased = lambda: pubsub.metric(self.server, "sluice_subscription_leased_messages", self.subscription)  # noqa: E731
        wait_until(leased, SOON, lambda: "nothing is received")
        self.stop_sink(process)
        created = sum(sink.bodies(self.api, self.queue).values())
        # A fast sink may have finished before the signal arrived.
        left = self.pull_until(1800 - created, seconds=5) if created < 1800 else self.pull()
        self.assertEqual(len(left), 1800 - created)


class ForgottenNamesTest(SinkFixture):
    """A message that is redelivered after the reservation of its task name has ended."""

    ARGUMENTS = ("--enable-fault-injection", "--virtual-time")

    def test_exactly_once_still_deduplicates_it(self):
        self.new_pair(enable_exactly_once_delivery=True)
        sink.add_fault(self.server, method="Acknowledge", when="before_commit", action="fail")
        texts = [json.dumps({"n": n}) for n in range(50)]
        self.publish(*texts)
        process = self.start_sink(mode="exactly-once")
        self.wait_tasks({text: 1 for text in texts})
        self.assertIn("50 acknowledgements were not confirmed", self.stop_sink(process))
        sink.clear_faults(self.server)
        self.api.purge_queue(name=self.queue)
        self.advance(3 * 86400)  # longer than the lease and the reservation of the name
        self.publish('{"new":1}')
        self.assertEqual(self.backlog(), 51)
        process = self.start_sink(mode="exactly-once")
        self.wait_backlog(0)
        self.assertIn("1 record, 50 duplicate messages, 1 task created", self.stop_sink(process))
        self.assertEqual(sink.bodies(self.api, self.queue), {'{"new":1}': 1})
