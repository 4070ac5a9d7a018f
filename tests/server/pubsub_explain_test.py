# SPDX-License-Identifier: Apache-2.0
"""Explanations for undelivered messages, reading a backlog, and its metrics, with the command line and over
HTTP. Also tests the commands that unblock a key or preview a seek, and how soon a message is redelivered after its lease.
"""

import json
import re
import time

from calls import run_program, send_request
from pubsub import SOON, PubsubTest, http_call, texts
from server import Target, wait_for_value, wait_until


class Explain(PubsubTest):
    def run_sluice(self, *arguments, code=0):
        ended = run_program(self.BINARY, *arguments, "--server", self.server.address, code=code)
        return ended.stdout + ended.stderr

    def metric(self, name, labels):
        text = http_call(self.server, "GET", "/metrics")[1]
        found = re.search(rf"^{name}{{{labels}}} (\S+)$", text, re.MULTILINE)
        return float(found[1]) if found else None

    def of_subscription(self, name):
        return self.metric(f"sluice_subscription_{name}", f'subscription="{self.subscription}"')

    def test_explain_shows_who_holds_a_message(self):
        self.new_pair()
        self.publish("first", "second")
        stream = self.stream(max_outstanding_messages=1, client_id="worker-7")
        id = stream.wait_messages(1)[0].message.message_id
        said = self.run_sluice("explain", self.subscription, id)
        self.assertIn("LEASED", said)
        self.assertIn("NO_CREDIT", said)
        self.assertIn("1 of 1 messages outstanding", said)
        self.assertIn("message", self.run_sluice("explain", self.subscription, "77", code=1))
        self.assertIn("projects/p/topics/", self.run_sluice("explain", self.topic))
        self.run_sluice("explain", "projects/p/nothing/x", code=2)
        self.run_sluice("explain", self.topic, "1", code=2)

    def test_a_message_loses_no_attempt_until_its_client_has_read_it(self):
        self.new_pair()
        self.new_subscription(self.subscription + "-old")
        full = self.stream(stream_ack_deadline_seconds=1, protocol_version=1)
        old = self.stream(self.subscription + "-old", stream_ack_deadline_seconds=1)
        self.publish("m")
        old.wait_messages(3)  # two leases have passed
        self.assertEqual((len(full.wait_messages(1)), self.of_subscription("failed_total")), (1, 0))
        said = " ".join(self.run_sluice("explain", self.subscription).split())
        self.assertRegex(said, "UNREAD.* 1 message waits unread .*the client is not reading")
        self.modack(full.messages, 1)  # the client reads it, and its handler hangs
        full.wait_messages(2)
        self.assertEqual(self.of_subscription("failed_total"), 1)

    def test_the_size_of_a_large_message_that_fails_unconfirmed_is_named(self):
        self.new_pair(ack_deadline_seconds=1)
        self.publish("x" * 5_000_000)
        self.pull_until(1)
        said = wait_for_value(lambda: self.run_sluice("explain", self.subscription), lambda it: "MESSAGE_FAILING" in it, SOON)
        self.assertRegex(" ".join(said.split()), r"it has 50000\d\d bytes, and gRPC clients accept only 4 MiB")

    def test_peek_shows_the_backlog_and_leases_nothing(self):
        self.new_pair(filter="attributes:wanted")
        ids = []
        for i in range(30):
            ids += self.publish({"data": f"m{i}".encode(), "attributes": {"wanted": ""} if i % 2 else {"x": ""}})
        shown = self.run_sluice("subscriptions", "peek", self.subscription, "--limit", "12", "--json")
        messages = [json.loads(line) for line in shown.splitlines()]
        self.assertEqual([each["message_id"] for each in messages], ids[1:25:2])
        self.assertIn("m29", self.run_sluice("subscriptions", "peek", self.subscription, "--after", ids[27]))
        self.assertEqual(len(self.pull_until(15)), 15)
        self.assertEqual(self.of_subscription("redelivered_total"), 0)

    def test_the_subscriptions_of_a_project_are_listed_with_their_backlogs(self):
        self.new_pair()
        self.publish("first", "second")
        self.pull_until(1)
        idle = self.subscription + "-idle"
        self.new_subscription(idle)
        head, *rows = self.run_sluice("subscriptions", "list", "projects/p").splitlines()
        row = {line.split()[-1]: line.split()[:-1] for line in rows}
        self.assertEqual([*row[self.subscription][:2], row[self.subscription][3]], ["2", "1", "NO_RECEIVER"])
        self.assertRegex(row[self.subscription][2], r"^\d+s?$")
        self.assertEqual(row[idle], ["0", "0", "-", "NO_BACKLOG", "HEALTHY"])
        self.assertEqual({line.index("projects/") for line in rows}, {head.index("NAME")})
        shown = self.run_sluice("subscriptions", "list", "projects/p", "--json").splitlines()
        self.assertEqual({json.loads(line)["name"]: json.loads(line)["backlog"] for line in shown}[idle], 0)
        self.assertEqual(self.run_sluice("subscriptions", "list", "projects/nobody").splitlines(),
                         [head, "sluice: projects/nobody has no subscriptions (other projects, for --project or SLUICE_PROJECT: p)"])
        self.assertIn("is not a project", self.run_sluice("subscriptions", "list", self.topic, code=2))

    def test_a_dead_letter_topic_without_a_subscription_is_reported_and_loses_nothing(self):
        dead = self.topic + "-dead"
        self.new_topic(dead)
        self.new_pair(dead_letter_policy={"dead_letter_topic": dead, "max_delivery_attempts": 5})
        wait_until(lambda: re.search(f"dead_letters_unread.*{self.subscription}", self.server.output()),
                   SOON, self.server.output)
        self.assertIn("DEAD_LETTERS_UNREAD", self.run_sluice("explain", self.subscription))
        [message_id] = self.publish("m")
        for _ in range(5):
            self.nack(self.pull_until(1))
        wait_until(lambda: self.of_subscription("dead_lettered_unread_total") == 1, SOON,
                   lambda: "the message was not counted")
        self.assertEqual(self.of_subscription("redelivered_total"), 4)
        self.assertIn("redelivered until its dead letter topic has", self.run_sluice("explain", self.subscription))
        self.new_subscription(self.subscription + "-dead", topic=dead)
        self.nack(self.pull_until(1))
        self.assertEqual(texts(self.pull_until(1, self.subscription + "-dead")), ["m"])
        self.assertIn("DEAD_LETTERED", self.run_sluice("explain", self.subscription, message_id))

    def test_a_failing_endpoint_is_reported_with_its_status(self):
        target = Target(lambda request: 418)
        self.addCleanup(target.close)
        refused = 'outcome="refused"'
        before = self.metric("sluice_pushes_total", refused)
        self.new_pair(push_config={"push_endpoint": target.url})
        self.publish("m")

        def explain():
            return http_call(self.server, "GET", f"/admin/v1/explain/{self.subscription}")[1]
        push = wait_for_value(lambda: explain()["push"], lambda it: "last_failure" in it, SOON)
        self.assertEqual(push["last_failure"]["http_status"], 418)
        wait_until(lambda: explain()["waits"][0]["reason"] == "PUSH_PAUSED", SOON, lambda: str(explain()))
        self.assertGreater(self.metric("sluice_pushes_total", refused), before)
        warning = rf"WARN push_failed subscription={self.subscription} endpoint={target.url}\S* status=418"
        wait_until(lambda: re.search(warning, self.server.output()), SOON, self.server.output)
        target.answer = lambda request: 200
        wait_until(lambda: explain()["backlog"] == 0, SOON, lambda: str(explain()))

    def admin(self, verb, **body):
        return send_request(self.server.address, "POST", f"/admin/v1/messages:{verb}", body).json()

    def test_a_redirected_push_is_reported_with_its_location(self):
        target = Target(lambda request: (302, {"Location": "/login"}))
        self.addCleanup(target.close)
        self.new_pair(push_config={"push_endpoint": target.url})
        self.addCleanup(self.subscriber.delete_subscription, subscription=self.subscription)
        self.publish("m")
        wait_until(lambda: "a redirect to /login" in self.run_sluice("explain", self.subscription), SOON,
                   lambda: self.run_sluice("explain", self.subscription))

    def test_a_redrive_reaches_only_the_source_and_survives_a_kill(self):
        dead, letters, other = self.topic + "-dead", self.subscription + "-dead", self.subscription + "-other"
        self.new_topic(dead)
        self.new_subscription(letters, topic=dead)
        self.new_pair(dead_letter_policy={"dead_letter_topic": dead, "max_delivery_attempts": 5})
        self.new_subscription(other)
        first, _ = self.publish("a", "b", attributes={"kind": "order"})
        self.ack(self.pull_until(2, other), other)
        for _ in range(5):
            self.nack(self.pull_until(2))
        self.kill_and_start()  # the letters are on disk only
        [group] = self.admin("groups", subscription=letters)["groups"]
        self.assertEqual((group["source"], group["count"]), (self.subscription, 2))
        self.assertEqual(self.admin("redrive", subscription=letters, source=group["source"])["redriven"], 2)
        self.kill_and_start()
        self.publish("c")
        got = self.pull_until(3)
        self.assertEqual(texts(got), ["a", "b", "c"])
        self.assertEqual(dict(got[0].message.attributes), {"kind": "order", "SluiceOriginalMessage": f"{self.topic}/messages/{first}"})
        self.assertEqual(texts(self.pull_until(1, other)), ["c"])
        self.assertEqual(self.admin("groups", subscription=letters)["count"], 0)

    def test_the_tail_of_a_topic_needs_no_subscription_and_consumes_nothing(self):
        self.new_topic()
        after = self.admin("tail", topic=self.topic)["next_after"]
        self.publish("a")
        self.new_subscription()
        self.publish("b")
        page = self.admin("tail", topic=self.topic, after=after)
        self.assertEqual([each["data"] for each in page["messages"]], ["YQ==", "Yg=="])
        self.assertEqual(self.admin("tail", topic=self.topic, after=page["next_after"])["messages"], [])
        self.assertEqual(texts(self.pull_until(1)), ["b"])

    def test_the_age_of_a_backlog_is_known_when_it_is_on_disk(self):
        self.new_pair()
        began = time.time()
        self.publish("m")
        ended = time.time()
        self.kill_and_start()  # the message cache is empty
        told = self.of_subscription("oldest_unacked_timestamp_seconds")
        self.assertTrue(began - 1 <= told <= ended + 1, (began, told, ended))
        self.assertEqual(texts(self.pull_until(1)), ["m"])

    def test_a_message_is_redelivered_within_250_ms_of_its_deadline(self):
        self.new_pair()
        self.publish("m")
        [got] = self.pull_until(1)
        late = []
        while len(late) < 3 or max(late[-3:]) >= 0.25:  # a busy machine delays some rounds
            self.assertLess(len(late), 60, f"seconds after the deadlines: {late}")
            earliest = time.monotonic() + 1
            self.modack([got], 1)
            latest = time.monotonic() + 1
            [got] = self.subscriber.pull(subscription=self.subscription, max_messages=1, timeout=30).received_messages
            self.assertGreater(time.monotonic(), earliest - 0.01)
            late.append(time.monotonic() - latest)


class Operate(PubsubTest):
    def sluice(self, *arguments, code=0, server=None):
        return run_program(self.BINARY, *arguments, "--server", server or self.server.address, code=code)

    def change(self, verb, *ids, code=0):
        return self.sluice("subscriptions", "messages", verb, self.subscription, *ids, code=code)

    def explain(self, *message):
        return self.sluice("explain", self.subscription, *message).stdout

    def labels(self):
        return dict(self.subscriber.get_subscription(subscription=self.subscription).labels)

    def block_a_key(self, *flags):
        """Returns the ids of a message that waits for ten minutes, and of two messages behind it."""
        self.new_topic()
        self.sluice("subscriptions", "create", self.subscription, "--topic", self.topic, "--enable-message-ordering",
                    "--one-at-a-time", "--min-retry-delay", "10m", "--ack-deadline", "10m", *flags)
        ids = self.publish("opened", "paid", "closed", ordering_key="ann")
        [held] = self.pull()
        self.assertRegex(self.explain(), r"(?s)HEALTHY\n  KEYS_TAKEN [^\n]*\n  backlog 3.*one message of a key at a time")
        self.nack([held.ack_id])
        return ids

    def keep_dead_letters(self):
        self.new_topic(self.topic + "-dead")
        self.new_subscription(self.subscription + "-dead", topic=self.topic + "-dead")
        return "--dead-letter-topic", self.topic + "-dead"

    def test_the_flag_keeps_other_labels_and_the_label_survives_a_kill(self):
        self.new_pair(enable_message_ordering=True, labels={"team": "shop"})
        self.sluice("subscriptions", "update", self.subscription, "--one-at-a-time")
        self.assertEqual(self.labels(), {"team": "shop", "sluice-ordering": "one-at-a-time"})
        self.publish("a", "b", "c", ordering_key="ann")
        self.kill_and_start()
        [first] = self.pull_until(1)
        self.subscriber.acknowledge(subscription=self.subscription, ack_ids=[first.ack_id])
        self.sluice("subscriptions", "update", self.subscription, "--no-one-at-a-time")
        self.assertEqual(self.labels(), {"team": "shop"})
        self.assertEqual(texts(self.pull()), ["b", "c"])
        self.assertIn("several messages of a key at a time", self.explain())
        refused = self.sluice("subscriptions", "create", self.subscription + "-2", "--topic", self.topic, "--one-at-a-time", code=2)
        self.assertIn("requires enable_message_ordering", refused.stderr)

    def test_a_retry_ends_the_backoff_of_the_first_message_only(self):
        opened, paid, _ = self.block_a_key()
        self.assertRegex(self.explain(), f"(?s)HEALTHY.*KEY_BLOCKED +message {opened} has failed, and blocks at least 2 messages")
        ended = self.change("retry", paid, "77", opened, code=1)
        self.assertEqual(ended.stdout, f"{self.subscription}: message {opened} retried\n")
        self.assertIn("has no message 77", ended.stderr)
        self.assertIn(f"message {paid} not retried: an earlier message of its ordering key", ended.stderr)
        self.assertEqual(texts(self.pull()), ["opened"])
        self.assertIn("being delivered", self.change("retry", opened, code=1).stderr)
        self.change("retry", "x", code=2)

    def test_a_deleted_message_frees_its_key_and_none_is_set_aside_to_be_lost(self):
        opened, paid, _ = self.block_a_key()
        self.assertIn("has no dead letter topic", self.change("set-aside", opened, code=1).stderr)
        ended = self.change("delete", opened, "77", "--json", code=1)
        self.assertEqual(json.loads(ended.stdout), {"deleted": 1, "not_found": ["77"]})
        self.assertEqual(texts(self.pull()), ["paid"])
        self.assertIn("its handler may still be running", self.change("delete", paid).stderr)
        self.assertEqual(texts(self.pull()), ["closed"])

    def test_a_message_that_was_set_aside_is_found_by_its_id_after_a_kill(self):
        opened, *_ = self.block_a_key(*self.keep_dead_letters())
        self.change("set-aside", opened)
        self.assertRegex(self.explain(opened), r"(?s)DEAD_LETTERED.*dead letters go to .*; 1 since the server started")
        self.kill_and_start()
        self.assertEqual(texts(self.pull_until(1)), ["paid"])
        search = re.search(r"may have become a dead letter, which `sluice (.*?)` would find", self.explain(opened))[1]
        letter = json.loads(self.sluice(*search.split(), "--json").stdout)["message_id"]
        shown = self.sluice("subscriptions", "dead-letters", "show", self.subscription, letter).stdout
        self.assertIn(f"published as message {opened}\n  cause: set aside by an operator\n", shown)
        self.sluice("subscriptions", "dead-letters", "redrive", self.subscription, "--search", opened)
        *_, redriven = self.sluice("subscriptions", "peek", self.subscription, "--json").stdout.splitlines()
        self.assertEqual(list(json.loads(redriven)["attributes"]), ["SluiceOriginalMessage"])

    def test_a_seek_says_what_it_discards_and_replays(self):
        self.new_pair(retain_acked_messages=True)
        self.publish("a", "b", "c")
        snapshot = f"projects/p/snapshots/{self.id}"
        self.subscriber.create_snapshot(name=snapshot, subscription=self.subscription)
        self.subscriber.acknowledge(subscription=self.subscription, ack_ids=[self.pull(1)[0].ack_id])
        seek = "subscriptions", "seek", self.subscription
        for target, counts in ((("--time", "1h"), [0, 1]), (("--snapshot", snapshot), [0, 1]), (("--time", "2999-01-01"), [2, 0])):
            shown = json.loads(self.sluice(*seek, *target, "--dry-run", "--json").stdout)
            self.assertEqual([shown["discarded"], shown["replayed"]], counts)
        ended = self.sluice(*seek, "--time", "2999-01-01T00:00:00Z")
        self.assertEqual(ended.stderr, f"sluice: {self.subscription}: the seek discards 2 messages and replays 0\n")
        self.assertRegex(ended.stdout, f"^{self.subscription}: moved to 2999[^ ]*$")
        self.new_subscription(self.subscription + "-picky", filter="attributes:a")
        self.assertIn("at most", self.sluice("subscriptions", "seek", self.subscription + "-picky", "--time", "1h", "--dry-run").stderr)

    def test_without_a_preview_a_seek_goes_ahead_but_a_dry_run_fails(self):
        missing = 404, {}, b'{"error": {"code": 404, "status": "NOT_FOUND", "message": "no such path"}}'
        with Target(lambda request: missing if request.path.startswith("/admin/") else (200, {}, b"{}")) as older:
            seek = "subscriptions", "seek", self.subscription, "--time", "1h"
            address = older.url.removeprefix("http://")
            self.assertIn("cannot preview", self.sluice(*seek, "--dry-run", server=address, code=1).stderr)
            self.assertNotIn(f"/v1/{self.subscription}:seek", [each.path for each in older.requests])
            self.assertIn("moved to", self.sluice(*seek, server=address).stdout)
            self.assertIn(f"/v1/{self.subscription}:seek", [each.path for each in older.requests])

    def test_consume_and_sink_empty_a_subscription_that_delivers_one_at_a_time(self):
        self.new_pair(enable_message_ordering=True, labels={"sluice-ordering": "one-at-a-time"})
        numbers = [str(n) for n in range(5)]
        self.publish(*numbers, ordering_key="ann")
        ended = run_program(self.BINARY, "consume", self.subscription, "--server", self.server.address, "--until-empty", "--idle", "1s",
                            "--", "cat")
        self.assertEqual(ended.stdout, "".join(numbers))
        self.publish(*(json.dumps({"n": n}) for n in numbers), ordering_key="ann")
        self.sluice("queues", "create", "copies")
        self.sluice("queues", "pause", "copies")
        ended = run_program(self.BINARY, "sink", "--from", f"pubsub:{self.subscription}", "--until-empty", "--endpoint", self.server.address,
                            "--queue", "copies", "--http.url", "http://127.0.0.1:9/")
        self.assertIn("5 records, 5 tasks created", ended.stderr)
        self.assertIn("backlog 0", self.explain())
