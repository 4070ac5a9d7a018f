# SPDX-License-Identifier: Apache-2.0
"""Work that leaves the server unfinished is counted, logged and, unless it was requested, shown in the overview."""

import collections
import pathlib
import re

from calls import send_request
from commands import NOWHERE, QUEUES, CommandTest
from pubsub import SOON, metric
from server import Target, wait_until

PROJECT = "/v1/projects/local"
MANUAL = pathlib.Path(__file__).resolve().parents[2] / "docs/operations/audit.md"


class Removals(CommandTest):
    def series(self):
        page = send_request(self.server.address, "GET", "/metrics").text
        return re.findall(r'sluice_work_removed_total\{kind="(\w+)",reason="(\w+)",requested="(\w+)"\} (\d+)', page)

    def counted(self):
        return {f"{kind} {reason}": int(count) for kind, reason, _, count in self.series() if count != "0"}

    def losses(self, **request):
        return {f"{each['kind']} {each['reason']}": (each["resource"].split("/")[-1], each["count"])
                for kind in ("queues", "subscriptions")
                for each in self.call("POST", "/admin/v1/overview", {"kind": kind, **request})["losses"]}

    def check(self, requested, losses):
        """Both map a kind and a reason to the id of a resource and a count."""
        expected = requested | losses
        wait_until(lambda: self.counted() == {key: count for key, (_, count) in expected.items()}, SOON, self.counted)
        self.assertEqual(self.losses(), losses)
        self.assertEqual(self.losses(project="other"), {})
        self.server.stop()
        logged = collections.Counter()
        for kind, reason, name, count in re.findall(r"work_removed kind=(\w+) reason=(\w+) resource=\S+/(\w+) count=(\d+)", self.read("data.out")):
            logged[f"{kind} {reason}", name] += int(count)
        self.assertEqual({key: (name, count) for (key, name), count in logged.items()}, expected)

    def await_dead_letters(self, **expected):
        def events():
            return {event: count for event in ("kept", "evicted", "expired", "redriven", "deleted")
                    if (count := metric(self.server, "sluice_dead_letters_total", event))}
        wait_until(lambda: events() == expected, SOON, events)

    def create(self, count):
        return [self.call("POST", f"/v2/{QUEUES}/mail/tasks", {"task": {"httpRequest": {"url": NOWHERE}}})["name"] for _ in range(count)]

    def advance(self, span):
        self.call("POST", "/admin/v1/time:advance", {"by": span})

    def test_requested_removals_of_tasks(self):
        self.serve()
        self.paused_queue("mail")
        for name in self.create(5)[:2]:
            self.call("DELETE", f"/v2/{name}")
        self.call("POST", f"/v2/{QUEUES}/mail:purge", {})
        self.create(4)
        self.call("DELETE", f"/v2/{QUEUES}/mail")
        self.check({"task deleted": ("mail", 2), "task purged": ("mail", 3), "task queue_deleted": ("mail", 4)}, {})

    def test_expired_tasks_count_once_and_evict_nothing(self):
        self.serve("--virtual-time", "--config", self.write("sluice.yaml", "limits: {dead_letters_max: 2, dead_letter_ttl: 1d}"))
        self.paused_queue("mail")
        self.create(5)
        self.advance("32d")
        wait_until(lambda: self.counted() == {"task expired": 5}, SOON, self.counted)
        self.advance("2d")
        self.await_dead_letters(kept=2, expired=2)
        self.check({}, {"task expired": ("mail", 5), "dead_letter expired": ("mail", 2)})

    def test_evicted_dead_letters_are_counted(self):
        self.serve("--dispatch-throttle=false", "--config", self.write("sluice.yaml", "limits: {dead_letters_max: 2}"))
        target = self.enterContext(Target(lambda _: 500))
        self.sluice("queues", "create", "mail", "--max-attempts", "1")
        for _ in range(5):
            self.sluice("tasks", "create", "mail", target.url)
        self.await_dead_letters(kept=5, evicted=3)

    def test_the_first_expiry_is_logged_and_a_stop_logs_the_number_of_the_others(self):
        self.serve("--virtual-time")
        self.paused_queue("mail")
        self.create(5)
        self.advance("32d")
        wait_until(lambda: self.counted() == {"task expired": 5}, SOON, self.counted)
        self.server.stop()
        self.assertRegex(self.read("data.out"), rf"(?s)WARN task_expired queue={QUEUES}/mail task=\w+ attempts=0 kept=true"
                                                rf".*WARN tasks_expired queue={QUEUES}/mail left_out=4.*INFO stopped")

    def test_a_loss_says_how_many_of_its_tasks_were_redriven(self):
        def losses():
            return {each["reason"]: (each["count"], each["redriven"])
                    for each in self.call("POST", "/admin/v1/overview", {})["losses"] if each["kind"] == "task"}

        def expect(expected):
            wait_until(lambda: losses() == expected, SOON, losses)

        def redrive(index):
            letters = self.call("POST", "/admin/v1/dead-letters:list", {"queue": f"{QUEUES}/mail"})["dead_letters"]
            self.call("POST", "/admin/v1/dead-letters:redrive", {"queue": f"{QUEUES}/mail", "ids": [letters[index]["id"]]})

        self.serve("--virtual-time", "--dispatch-throttle=false", "--config", self.write("sluice.yaml", "limits: {dead_letter_ttl: 100d}"))
        self.sluice("queues", "create", "mail", "--max-attempts", "1")
        self.create(3)
        expect({"exhausted": (3, 0)})
        redrive(0)  # and it fails again
        expect({"exhausted": (4, 1)})

        # After a week, the count starts again, and redriving an older dead letter must not hide the new loss.
        self.advance("8d")
        self.create(1)
        expect({"exhausted": (1, 0)})
        self.sluice("queues", "pause", "mail")
        redrive(0)
        expect({"exhausted": (1, 0)})
        redrive(-1)
        expect({"exhausted": (1, 1)})

        self.advance("32d")
        expect({"expired": (2, 0)})
        redrive(-1)
        expect({"expired": (2, 1)})
        self.assertEqual(self.counted(), {"task exhausted": 5, "task expired": 2})

    def test_messages(self):
        self.serve("--virtual-time", "--topics", "jobs:old:gone:detached:skipped,unread")
        for name, settings in (("idle", {"expirationPolicy": {"ttl": "86400s"}, "messageRetentionDuration": "86400s"}),
                               ("choosy", {"filter": "attributes:missing"})):
            self.call("PUT", f"{PROJECT}/subscriptions/{name}", {"topic": "projects/local/topics/jobs", **settings})
        self.sluice("publish", "jobs", "-", text="a\nb\nc\n")
        self.call("POST", f"{PROJECT}/subscriptions/choosy:pull", {"maxMessages": 10})
        self.call("POST", f"{PROJECT}/subscriptions/skipped:seek", {"time": "2200-01-01T00:00:00Z"})
        self.call("POST", f"{PROJECT}/subscriptions/detached:detach")
        self.call("DELETE", f"{PROJECT}/subscriptions/gone")
        self.advance("8d")
        self.sluice("publish", "unread", "a")
        self.check({"message filtered": ("choosy", 3), "message skipped": ("skipped", 3), "message detached": ("detached", 3),
                    "message subscription_deleted": ("gone", 3)},
                   {"message expired": ("old", 3), "message subscription_expired": ("idle", 3), "message no_subscription": ("unread", 1)})

    def test_messages_that_only_their_topic_has_retained(self):
        self.serve("--virtual-time")
        for name in ("kept", "gone"):
            self.sluice("topics", "create", name, "--message-retention-duration", "1d")
            self.sluice("publish", name, "-", text="a\nb\n")
        self.call("DELETE", f"{PROJECT}/topics/gone")
        self.assertEqual(self.losses(), {})
        self.advance("2d")
        self.check({"message topic_deleted": ("gone", 2)}, {"message no_subscription": ("kept", 2)})

    def test_the_manual_lists_every_reason(self):
        self.serve()
        listed = {(kind, reason, is_requested)
                  for kind, *cells in re.findall(r"^\| `(task|dead_letter|message)` \|(.*)\|(.*)\|$", MANUAL.read_text(), re.M)
                  for cell, is_requested in zip(cells, ("true", "false")) for reason in re.findall(r"`(\w+)`", cell)}
        self.assertEqual({each[:3] for each in self.series()}, listed)
