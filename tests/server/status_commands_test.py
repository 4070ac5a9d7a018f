# SPDX-License-Identifier: Apache-2.0
"""What `explain`, the overview and the lists say is what the server knows, and a refusal names its field."""

import base64
import threading
from typing import Any

from calls import send_request
from commands import NOWHERE, QUEUES, CommandTest
from pubsub import SOON
from server import Target, wait_for_value, wait_until

TOPICS = "projects/local/topics"
SUBSCRIPTIONS = "projects/local/subscriptions"
MAIL = f"{QUEUES}/mail"
Json = dict[str, Any]


class StatusCase(CommandTest):
    def admin(self, method: str, **request: object) -> Any:
        return self.call("POST", f"/admin/v1/{method}", request)

    def explain(self, name: str) -> Any:
        return self.call("GET", f"/admin/v1/explain/{name}")

    def skip(self, seconds: int) -> None:
        self.admin("time:advance", by=f"{seconds}s")


class Subscriptions(StatusCase):
    """`billing` and `shipping` read the topic `orders`, and their dead letters wait in `letters`."""

    def setUp(self) -> None:
        super().setUp()
        self.serve("--virtual-time")
        self.sluice("topics", "create", "orders", "dead")
        self.subscribe("letters", topic=f"{TOPICS}/dead")
        for name in "billing", "shipping":
            self.subscribe(name, deadLetterPolicy={"deadLetterTopic": f"{TOPICS}/dead", "maxDeliveryAttempts": 5})

    def subscribe(self, name: str, **settings: object) -> None:
        self.call("PUT", f"/v1/{SUBSCRIPTIONS}/{name}", {"topic": f"{TOPICS}/orders", **settings})

    def publish(self, count: int, **fields: object) -> list[str]:
        messages = [{"data": base64.b64encode(b"order").decode(), **fields}] * count
        return list(self.call("POST", f"/v1/{TOPICS}/orders:publish", {"messages": messages})["messageIds"])

    def pull(self, name: str) -> list[str]:
        response = self.call("POST", f"/v1/{SUBSCRIPTIONS}/{name}:pull", {"maxMessages": 1000, "returnImmediately": True})
        return [each["ackId"] for each in response.get("receivedMessages", [])]

    def acknowledge(self, name: str, ids: list[str]) -> None:
        self.call("POST", f"/v1/{SUBSCRIPTIONS}/{name}:acknowledge", {"ackIds": ids})

    def fail_all(self, name: str) -> None:
        while ids := self.pull(name):
            self.call("POST", f"/v1/{SUBSCRIPTIONS}/{name}:modifyAckDeadline", {"ackIds": ids, "ackDeadlineSeconds": 0})

    def status(self, name: str) -> tuple[str, list[str]]:
        found = self.explain(f"{SUBSCRIPTIONS}/{name}")
        return found["status"], [each["reason"] for each in found["warnings"]]

    def sources(self) -> list[str]:
        [row] = self.admin("overview", kind="subscriptions", has_dead_letters=True)["subscriptions"]
        return [name.split("/")[-1] for name in row["dead_letters_of"]]

    def test_a_subscription_fails_while_most_of_its_messages_become_dead_letters(self) -> None:
        self.publish(4)
        self.acknowledge("shipping", self.pull("shipping"))
        self.publish(3)
        for name in "billing", "shipping":
            self.fail_all(name)
        self.assertEqual(self.status("billing"), ("FAILING", ["MOSTLY_DEAD_LETTERS"]))
        self.assertEqual(self.status("shipping"), ("HEALTHY", []))
        self.skip(620)
        wait_until(lambda: self.status("billing") == ("HEALTHY", []), SOON, lambda: self.status("billing"))

    def test_messages_that_are_set_aside_are_no_failures_and_count_for_their_own_topic(self) -> None:
        self.admin("messages:set-aside", subscription=f"{SUBSCRIPTIONS}/billing", ids=self.publish(3))
        self.assertEqual(self.status("billing"), ("HEALTHY", []))
        self.sluice("subscriptions", "update", "billing", "--max-delivery-attempts", "9")
        self.assertEqual(self.explain(f"{SUBSCRIPTIONS}/billing")["dead_letters"]["sent"], 3)
        self.sluice("topics", "create", "other")
        self.sluice("subscriptions", "update", "billing", "--dead-letter-topic", "other")
        self.assertEqual(self.explain(f"{SUBSCRIPTIONS}/billing")["dead_letters"]["sent"], 0)

    def test_a_subscription_without_its_topic_is_not_healthy(self) -> None:
        self.call("DELETE", f"/v1/{TOPICS}/orders")
        self.assertEqual(self.status("billing"), ("NO_TOPIC", ["TOPIC_DELETED"]))
        rows = self.admin("overview", kind="subscriptions", order_by="status")["subscriptions"]
        self.assertEqual([row["status"] for row in rows], ["NO_TOPIC", "NO_TOPIC", "HEALTHY"])

    def test_the_overview_names_only_sources_whose_letters_wait(self) -> None:
        self.publish(1)
        self.fail_all("shipping")
        self.assertEqual(self.sources(), ["shipping"])
        self.serve("--virtual-time")
        self.assertEqual(self.sources(), ["shipping"])
        self.fail_all("billing")
        self.assertEqual(self.sources(), ["billing", "shipping"])
        self.admin("messages:delete", subscription=f"{SUBSCRIPTIONS}/letters", source=f"{SUBSCRIPTIONS}/billing")
        self.assertEqual(self.sources(), ["shipping"])

    def test_a_redriven_message_is_not_done_where_it_never_arrived(self) -> None:
        self.publish(1)
        self.fail_all("billing")
        self.admin("messages:redrive", subscription=f"{SUBSCRIPTIONS}/letters", all=True)
        original, redriven = self.admin("messages:tail", topic=f"{TOPICS}/orders")["messages"]
        self.assertEqual((original.get("redriven_to"), redriven.get("redriven_to")), (None, f"{SUBSCRIPTIONS}/billing"))
        self.acknowledge("billing", self.pull("billing"))
        reasons = [self.explain(f"{SUBSCRIPTIONS}/{name}/messages/{redriven['message_id']}")["message"]["waits"][0]["reason"]
                   for name in ("billing", "shipping")]
        self.assertEqual(reasons, ["DONE", "REDRIVEN_TO_OTHER"])

    def test_an_action_on_a_group_leaves_out_what_was_not_counted(self) -> None:
        letters = f"{SUBSCRIPTIONS}/letters"
        self.publish(2)
        self.fail_all("billing")
        through = self.admin("messages:groups", subscription=letters)["through"]
        self.fail_all("shipping")  # at the same virtual time
        self.assertEqual(self.admin("messages:delete", subscription=letters, all=True, through=through)["deleted"], 2)
        self.assertEqual(self.sources(), ["shipping"])

    def test_a_search_finds_attributes_as_typed_within_one_source(self) -> None:
        def count(text: str, **request: str) -> int:
            return len(self.admin("messages:peek", subscription=f"{SUBSCRIPTIONS}/letters", filter=text, loose=True, **request)["messages"])

        self.publish(1, attributes={"region": "eu", "kind": "big order"})
        self.publish(1, attributes={"region": "europe"})
        for name in "billing", "shipping":
            self.fail_all(name)
        texts = "region: eu", "Kind: big order, region: EU", "kind=big order region=eu", "region: us", "region=europe kind=x"
        self.assertEqual([count(text) for text in texts], [2, 2, 2, 0, 0])
        self.assertEqual(count("region: eu", source=f"{SUBSCRIPTIONS}/shipping"), 1)

    def test_a_restart_does_not_make_a_working_filter_suspect_and_drops_nothing(self) -> None:
        self.call("DELETE", f"/v1/{SUBSCRIPTIONS}/billing")
        self.call("DELETE", f"/v1/{SUBSCRIPTIONS}/shipping")
        self.subscribe("picky", filter="attributes:wanted")
        self.subscribe("mistyped", filter="attributes:Wanted")
        self.publish(1, attributes={"wanted": "yes"})
        self.acknowledge("picky", self.pull("picky"))
        self.serve("--virtual-time")
        self.publish(1)
        picky = self.explain(f"{SUBSCRIPTIONS}/picky")
        self.assertEqual((picky["warnings"], picky["backlog"], picky.get("oldest_unacked_time")), ([], 0, None))
        self.assertEqual(self.status("mistyped"), ("HEALTHY", ["FILTER_DROPS_ALL"]))
        self.publish(99)
        for _ in range(3):
            self.skip(10)
        self.assertEqual(self.status("picky"), ("HEALTHY", ["FILTER_NO_RECENT_MATCH"]))
        self.assertEqual(self.admin("messages:preview-seek", subscription=f"{SUBSCRIPTIONS}/picky", time="2100-01-01T00:00:00Z")["discarded"], 100)
        self.publish(1, attributes={"wanted": "yes"})
        self.assertEqual(len(self.pull("picky")), 1)

    def test_what_a_seek_brings_back_after_a_restart_counts_as_backlog(self) -> None:
        picky = f"{SUBSCRIPTIONS}/picky"
        self.subscribe("picky", filter="attributes:wanted", retainAckedMessages=True)
        self.publish(1, attributes={"wanted": "yes"})
        self.acknowledge("picky", self.pull("picky"))
        self.serve("--virtual-time")
        self.publish(1)
        self.assertEqual(self.explain(picky)["backlog"], 0)
        self.call("POST", f"/v1/{picky}:seek", {"time": "2000-01-01T00:00:00Z"})
        self.assertGreater(self.explain(picky)["backlog"], 0)
        self.assertEqual(len(self.pull("picky")), 1)

    def test_a_key_that_its_subscriber_holds_is_reported(self) -> None:
        self.subscribe("ordered", enableMessageOrdering=True, ackDeadlineSeconds=600)
        poison, *_ = self.publish(3, orderingKey="eve")
        held = self.pull("ordered")
        self.skip(10)
        self.assertEqual(self.status("ordered"), ("HEALTHY", []))
        self.skip(70)
        self.assertEqual(self.status("ordered"), ("HEALTHY", ["KEY_HELD"]))
        self.admin("messages:delete", subscription=f"{SUBSCRIPTIONS}/ordered", ids=[poison])
        self.assertRegex(" ".join(self.sluice("explain", "subscriptions/ordered").stdout.split()),
                         f"KEY_HELD message {poison} was removed .* when the backoff of the removed message ends")
        self.acknowledge("ordered", held[1:])
        self.assertEqual(self.status("ordered"), ("HEALTHY", []))


class Queues(StatusCase):
    def setUp(self) -> None:
        super().setUp()
        self.serve("--virtual-time", "--dispatch-throttle=false")
        self.sluice("queues", "create", "mail", "--max-attempts", "1")

    def create(self, url: str, name: str = "", key: str = "acme") -> None:
        task: Json = {"httpRequest": {"url": url, "headers": {"Sluice-Key": key}}}
        self.call("POST", f"/v2/{MAIL}/tasks", {"task": task | ({"name": f"{MAIL}/tasks/{name}"} if name else {})})

    def make_letters(self, *names: str) -> list[str]:
        """Returns the ids of the new dead letters, and leaves the queue paused."""
        target = Target(lambda _: 400)
        self.addCleanup(target.close)
        for name in names:
            self.create(target.url, name)
        letters = wait_for_value(lambda: self.admin("dead-letters:list", queue=MAIL)["dead_letters"], lambda it: len(it) == len(names), SOON)
        self.sluice("queues", "pause", "mail")
        return sorted((letter["id"] for letter in letters), key=int)

    def test_redrives_and_edits_stay_delivered_after_the_queue_is_deleted(self) -> None:
        def loss() -> list[tuple[int, int]]:
            return [(each["count"], each["redriven"]) for each in self.admin("overview")["losses"]]

        redriven, edited, deleted = self.make_letters("redriven", "edited", "deleted")
        self.skip(3 * 3600)
        self.admin("dead-letters:redrive", queue=MAIL, ids=[redriven])
        self.admin("dead-letters:delete", queue=MAIL, ids=[deleted])
        self.admin("dead-letters:delete", queue=MAIL, ids=[edited], replaced=True)
        wait_until(lambda: loss() == [(3, 2)], SOON, loss)
        self.call("DELETE", f"/v2/{MAIL}")
        self.sluice("queues", "create", "mail")
        wait_until(lambda: loss() == [(3, 2)], SOON, loss)

    def test_the_history_says_which_failed_tasks_were_redriven(self) -> None:
        named, generated, deleted, _ = self.make_letters("named", "", "deleted", "left")
        self.admin("dead-letters:redrive", queue=MAIL, ids=[named, generated])
        self.admin("dead-letters:delete", queue=MAIL, ids=[deleted])
        rows = {task["name"].split("/")[-1]: task.get("redriven", False) for task in self.admin("tasks:history", queue=MAIL)["tasks"]}
        self.assertEqual([rows.pop(name) for name in ("named", "deleted", "left")] + list(rows.values()), [True, False, False, True])
        self.assertEqual(self.sluice("tasks", "history", "mail").stdout.count("redriven since"), 2)

    def test_hanging_and_paused_keys_are_named(self) -> None:
        release = threading.Event()
        target = Target(lambda _: 200 if release.wait(60) else 500)
        self.addCleanup(target.close)
        self.addCleanup(release.set)
        self.create(target.url, key="hanging")
        self.admin("keys:pause", queue=MAIL, key="paused")
        self.create(target.url, key="paused")
        wait_until(lambda: target.requests, SOON, lambda: "no request arrived")
        self.assertEqual(self.explain(MAIL)["troubled_keys"], [{"key": "paused", "status": "PAUSED"}])
        self.skip(15)
        self.assertIn("hanging: UNRESPONSIVE\n    paused: PAUSED\n", self.sluice("explain", MAIL).stdout)

    def test_a_rate_comes_back_as_it_was_written(self) -> None:
        for rate in "100/m", "12.5/s", "20/h", "30/m", "1000/h", "1/m":
            self.assertEqual(self.admin("keys:update", queue=MAIL, key="acme", rate=rate)["key"]["settings"]["rate"], rate)


class Refusals(StatusCase):
    def test_a_refusal_names_its_field(self) -> None:
        def queue(**settings: object) -> tuple[str, str, Json]:
            return "POST", f"/v2beta3/{QUEUES}", {"name": f"{QUEUES}/new", **settings}

        def option(header: str, value: str) -> tuple[str, str, Json]:
            return queue(httpTarget={"headerOverrides": [{"header": {"key": header, "value": value}}]})

        def key(**settings: object) -> tuple[str, str, Json]:
            return "POST", "/admin/v1/keys:update", {"queue": MAIL, "key": "acme", **settings}

        def subscription(**settings: object) -> tuple[str, str, Json]:
            return "PUT", f"/v1/{SUBSCRIPTIONS}/new", {"topic": f"{TOPICS}/orders", **settings}

        def task(headers: Json, **settings: object) -> tuple[str, str, Json]:
            return "POST", f"/v2/{MAIL}/tasks", {"task": {"httpRequest": {"url": NOWHERE, "headers": headers}, **settings}}

        self.serve("--topics", "orders:worker")
        self.paused_queue("mail")
        overrides = "queue.http_target.header_overrides"
        for field, (method, path, body) in (
            ("queue.rate_limits.max_dispatches_per_second", queue(rateLimits={"maxDispatchesPerSecond": 1e9})),
            ("queue.rate_limits.max_concurrent_dispatches", queue(rateLimits={"maxConcurrentDispatches": -1})),
            ("queue.retry_config.max_attempts", queue(retryConfig={"maxAttempts": -2})),
            ("queue.retry_config.min_backoff", queue(retryConfig={"minBackoff": "9s", "maxBackoff": "1s"})),
            ("queue.task_ttl", queue(taskTtl="1s")),
            (f"{overrides}.Sluice-Flow-Control.rate", option("Sluice-Flow-Control", "burst=2 rate=5")),
            (f"{overrides}.Sluice-Queue.events", option("Sluice-Queue", "events=projects/other/topics/events")),
            (f"{overrides}.Sluice-Sign", option("Sluice-Sign", "unknown")),
            ("task.schedule_time", task({}, scheduleTime="2200-01-01T00:00:00Z")),
            ("task.http_request.headers", task({"Sluice-Sign": "unknown"})),
            ("topic", subscription(topic=f"{TOPICS}/missing")),
            ("dead_letter_policy.dead_letter_topic", subscription(deadLetterPolicy={"deadLetterTopic": f"{TOPICS}/missing"})),
            ("snapshot", ("POST", f"/v1/{SUBSCRIPTIONS}/worker:seek", {"snapshot": "projects/local/snapshots/missing"})),
            ("url", key(url="ftp://files.test")),
            ("rate", key(rate="5/week")),
            ("sign", key(sign="unknown")),
            ("replay_id", ("POST", "/admin/v1/tasks:replay", {"queue": MAIL, "ids": ["1"], "replay_id": "a b"})),
        ):
            with self.subTest(field):
                error = send_request(self.server.address, method, path, body, status=None).json()["error"]
                fields = [each["field"] for detail in error.get("details", []) for each in detail.get("fieldViolations", [])]
                self.assertEqual(fields, [field], error)
