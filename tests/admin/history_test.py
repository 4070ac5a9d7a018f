# SPDX-License-Identifier: Apache-2.0
"""The history of finished tasks, replays and the other bulk actions."""

import base64
import time

from commands import QUEUES, CommandTest
from pubsub import SOON, http_call, metric
from server import Target, wait_until

HOOKS = f"{QUEUES}/hooks"
DAY = 24 * 3600
FUTURE = {"scheduleTime": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 20 * DAY))}


class HistoryCase(CommandTest):
    def begin(self, *flags, options="history=full", flow="on"):
        self.serve(*flags)
        self.receiver = self.enterContext(Target(lambda request: 422 if request.path == "/bad" else 200))
        overrides = [{"header": {"key": key, "value": value}} for key, value in (("Sluice-Queue", options), ("Sluice-Flow-Control", flow))]
        self.call("POST", f"/v2/{QUEUES}", {"name": HOOKS, "retryConfig": {"maxAttempts": 1}, "httpTarget": {"headerOverrides": overrides}})

    def create(self, ids, key="a", path="/", padding="", queue=HOOKS, **fields):
        for first in range(0, len(ids), 100):
            tasks = [{"name": f"{queue}/tasks/{each}", **fields, "httpRequest": {
                "url": self.receiver.url + path, "headers": {"Sluice-Key": key},
                "body": base64.b64encode(f"{each}{padding}".encode()).decode()}} for each in ids[first:first + 100]]
            self.call("POST", f"/v2beta3/{queue}/tasks:batchCreate", {"requests": [{"parent": queue, "task": task} for task in tasks]})

    def drain(self):
        wait_until(lambda: metric(self.server, "sluice_queue_tasks", HOOKS) == 0, 3 * SOON, self.server.output)

    def history(self, *flags):
        return [row["name"].rpartition("/")[2] for row in self.rows("tasks", "history", "hooks", *flags)]

    def advance(self, seconds):
        return self.call("POST", "/admin/v1/time:advance", {"by": f"{seconds}s"})["now"]

    def bulk(self, action, *flags):
        [result] = self.rows("tasks", "bulk", action, "hooks", "--yes", *flags)
        return result["changed"], result["skipped"]


class History(HistoryCase):
    def test_each_outcome_survives_crashes_without_the_request(self):
        self.begin(options="history=basic")
        for name, path in ("done", "/private-path"), ("failed", "/bad"):
            self.create([name], name, path)
            self.drain()
        self.assertIn("/private-path", self.sluice("explain", f"{HOOKS}/tasks/done").stdout)
        self.assertIn("DEAD_LETTER", self.sluice("explain", f"{HOOKS}/tasks/failed").stdout)
        self.sluice("tasks", "dead-letters", "delete", "hooks", "--all")
        self.create(["deleted", "p1", "p2"], **FUTURE)
        self.sluice("tasks", "delete", "hooks/deleted")
        self.sluice("queues", "purge", "hooks")
        rows = self.rows("tasks", "history", "hooks")
        self.assertEqual([(row["state"], row.get("http_status"), row["dispatch_count"], row.get("purged_tasks")) for row in rows],
                         [("PURGED", None, 0, 2), ("DELETED", None, 0, None), ("EXHAUSTED", 422, 1, None), ("COMPLETED", 200, 1, None)])
        self.assertEqual((rows[3]["key"], "http://" + rows[3]["destination"], rows[3]["url"]), ("done", self.receiver.url, ""))
        for _ in range(5):
            self.server.kill()
            self.server.start(self.server.port)
            self.assertEqual(self.rows("tasks", "history", "hooks"), rows)
        for row in rows[1:]:
            self.assertIn(row["summary"], self.sluice("explain", row["name"]).stdout)
        self.assertIn("history=full", self.sluice("tasks", "bulk", "replay", "hooks", "--all", "--yes", code=1).stderr)

    def test_filters_and_forty_days(self):
        self.begin("--virtual-time")
        self.paused_queue("idle")
        self.create(["old"], queue=f"{QUEUES}/idle")
        days = []
        for day in range(40):
            days.append(self.advance(DAY))
            for key, path in ("a", "/"), ("b", "/bad"):
                self.create([f"{key}{day}"], key, path)
                self.drain()
            if day == 32:
                self.assertEqual([row["state"] for row in self.rows("tasks", "find", "old")], ["EXPIRED"])
        self.assertEqual(self.history("--key", "a"), [f"a{day}" for day in range(39, 32, -1)])
        self.assertEqual(self.history("--outcome", "exhausted", "--limit", "2"), ["b39", "b38"])
        self.assertEqual(self.history("--from", days[36], "--before", days[38]), ["b37", "a37", "b36", "a36"])
        self.assertIn("the history begins at", self.sluice("tasks", "history", "hooks", "--key", "typo").stderr)
        self.assertEqual(self.rows("queues", "keys", "hooks"), [])
        self.advance(8 * DAY)
        wait_until(lambda: metric(self.server, "sluice_history_bytes") == 0, SOON, self.server.output)

    def test_the_size_is_bounded_and_the_history_can_be_turned_off(self):
        self.begin("--history-bytes-max", "100000", flow="ordered")
        self.create(range(200), padding="x" * 1000)
        self.drain()
        kept = self.history()
        self.assertEqual(kept, [str(199 - n) for n in range(len(kept))])
        self.assertTrue(90_000 < metric(self.server, "sluice_history_bytes") <= 100_000)
        self.serve("--history-retention", "0s")
        self.assertIn("keeps no history", self.sluice("tasks", "history", "hooks", code=1).stderr)
        self.serve()
        self.assertEqual(self.history(), [])

    def test_an_id_is_found_in_each_queue_until_the_queue_is_deleted(self):
        self.begin()
        self.paused_queue("idle")
        for queue in HOOKS, f"{QUEUES}/idle":
            self.create(["invoice"], queue=queue)
        self.drain()
        self.assertEqual({row["state"] for row in self.rows("tasks", "find", "invoice")}, {"COMPLETED", "DUE"})
        self.sluice("queues", "delete", "hooks", "idle")
        self.sluice("queues", "create", "hooks")
        self.sluice("tasks", "find", "invoice", code=1)

    def test_invalid_requests_name_the_member(self):
        self.begin()
        for verb, members in (("history", {"outcome": "SENT"}), ("history", {"from": "monday"}), ("history", {"page_token": "x"}),
                              ("select", {"action": "purge"}), ("select", {"outcome": "COMPLETED", "action": "delete"}),
                              ("delete", {"ids": []}), ("replay", {"ids": ["x"], "replay_id": "1"}), ("replay", {"replay_id": "a b"})):
            status, response = http_call(self.server, "POST", f"/admin/v1/tasks:{verb}", {"queue": HOOKS, **members})
            self.assertEqual((status, response["error"]["message"].partition(":")[0]), (400, next(iter(members))))


class BulkActions(HistoryCase):
    def test_an_interrupted_replay_continues_in_order_and_duplicates_nothing(self):
        self.begin(flow="ordered")
        self.create(range(620))
        self.create(["other"], "b")
        self.drain()
        self.receiver.requests.clear()
        oldest = [row["history_id"] for row in self.rows("tasks", "history", "hooks", "--key", "a")][-30:]
        self.sluice("queues", "pause", "hooks")
        self.call("POST", "/admin/v1/tasks:replay", {"queue": HOOKS, "ids": oldest, "replay_id": "1"})
        self.server.kill()
        self.server.start(self.server.port)
        self.assertEqual(self.bulk("replay", "--key", "a"), (590, 30))
        self.sluice("queues", "resume", "hooks")
        self.drain()
        self.assertEqual(self.receiver.bodies(), [b"%d" % n for n in range(620)])

    def test_a_replay_is_recognized_after_its_names_are_free_again(self):
        self.begin("--virtual-time")
        for _ in range(2):
            self.create(["n" * 500])
            self.drain()
            self.advance(DAY)
        self.assertEqual(self.bulk("replay", "--all"), (2, 0))
        self.drain()
        self.advance(DAY)
        self.assertEqual(self.bulk("replay", "--all"), (0, 2))
        self.assertEqual(self.bulk("replay", "--all", "--replay-id", "again"), (2, 0))

    def test_waiting_tasks_are_counted_first_and_then_deleted_or_expedited(self):
        self.begin(flow="ordered")
        self.create([f"{n:0500}" for n in range(250)], "a", **FUTURE)
        self.create(range(20), "b", **FUTURE)
        self.create(["stays"], "c", **FUTURE)
        self.sluice("tasks", "bulk", "delete", "hooks", "--yes", code=2)
        self.assertEqual(self.sluice("tasks", "bulk", "delete", "hooks", "--key", "a", code=2).stdout, "250 waiting tasks selected\n")
        self.assertEqual(self.bulk("delete", "--all", "--dry-run"), (0, 0))
        self.assertEqual(self.bulk("delete", "--before", "1h"), (0, 0))
        self.assertEqual(self.bulk("delete", "--key", "a", "--from", "1h"), (250, 0))
        self.serve()
        self.assertEqual(self.bulk("expedite", "--key", "b"), (20, 0))
        self.assertEqual([request.body for request in self.receiver.wait_for(20)], [b"%d" % n for n in range(20)])
        wait_until(lambda: self.bodies("hooks") == ["stays"], SOON, self.server.output)

    def test_dead_letters_are_redriven_by_key(self):
        self.begin()
        for key in "ab":
            self.create([f"{key}{n}" for n in range(3)], key, "/bad")
        self.drain()
        self.receiver.answer = lambda _: 200
        self.assertEqual(self.bulk("redrive", "--key", "b"), (3, 0))
        self.drain()
        self.assertEqual(sorted(self.history("--outcome", "completed")), ["b0", "b1", "b2"])
        self.assertIn("COMPLETED", self.sluice("explain", f"{HOOKS}/tasks/b0").stdout)
