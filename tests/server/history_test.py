# SPDX-License-Identifier: Apache-2.0
"""The history of finished tasks, replays and the other bulk actions."""

import base64
import json
import random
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


class Search(HistoryCase):
    def find(self, text, *flags):
        return [(row["name"].rpartition("/")[2], row["state"], row["match"]["field"])
                for row in self.rows("tasks", "find", text, "--queue", "hooks", *flags)]

    def assert_not_found(self, text, *flags):
        return self.sluice("tasks", "find", text, "--queue", "hooks", *flags, code=1).stderr

    def test_any_page_size_gives_each_match_once_with_the_exact_ones_first(self):
        seed = random.randrange(2**32)
        print("seed", seed)
        chance = random.Random(seed)
        self.begin("--dispatch-throttle=false")
        tasks = []
        for number in chance.sample(range(1, 200), 40):
            state = chance.choice(["SCHEDULED", "DEAD_LETTER", "COMPLETED"])
            task = {"id": f"t{number}", "state": state, "key": chance.choice("ab"), "webhook": f"w{chance.randrange(1, 20)}",
                    "body": f"W{chance.randrange(1, 200)}"}
            request = {"url": self.receiver.url + ("/bad" if state == "DEAD_LETTER" else "/"), "body": base64.b64encode(task["body"].encode()).decode(),
                       "headers": {"Sluice-Key": task["key"], "webhook-id": task["webhook"]}}
            self.call("POST", f"/v2/{HOOKS}/tasks", {"task": {"name": f"{HOOKS}/tasks/{task['id']}", "httpRequest": request,
                                                              **(FUTURE if state == "SCHEDULED" else {})}})
            tasks.append(task)
        self.sluice("wait", "--ignore-scheduled")
        for text in "t1", "w1", "T", "/BAD", tasks[0]["id"], tasks[1]["webhook"], tasks[2]["body"]:
            key, size = chance.choice(["", "a", "b"]), chance.choice([1, 2, 7])
            request, rows = {"queue": HOOKS, "text": text, "page_size": size} | ({"key": key} if key else {}), []
            while request.get("page_token", "") is not None:
                page = self.call("POST", "/admin/v1/tasks:search", request)
                self.assertLessEqual(len(page["tasks"]), size)
                rows += [(not row["match"]["exact"], row["name"].rpartition("/")[2], row["state"], row["key"]) for row in page["tasks"]]
                request["page_token"] = page.get("next_page_token")
            expected = []
            for task in tasks:
                is_exact = text in (task["id"], task["webhook"])
                url = self.receiver.url + ("/bad" if task["state"] == "DEAD_LETTER" else "/")
                if key in ("", task["key"]) and (is_exact or any(text.lower() in part.lower() for part in (task["id"], task["body"], url))):
                    expected.append((not is_exact, task["id"], task["state"], task["key"]))
            self.assertEqual(sorted(rows), sorted(expected), request)
            self.assertEqual(rows, sorted(rows, key=lambda row: row[0]), request)

    def test_a_task_of_the_sink_and_its_replay_are_found_by_the_applications_id(self):
        self.begin()
        self.sluice("sink", "--from", "-", "--queue", "hooks", "--http.url", self.receiver.url, "--task-id", "${event}",
                    text="".join(json.dumps({"event": event}) + "\n" for event in ("order:1", "order:10")))
        self.drain()
        [found] = self.rows("tasks", "find", "order:1")
        self.sluice("tasks", "replay", found["name"])
        self.drain()
        self.assertEqual(len(self.rows("tasks", "find", "order:1")[0]["copies"]), 1)
        self.assertEqual([field for _, _, field in self.find("order:1")], ["HASHED_ID", "HASHED_ID", "BODY"])
        self.assertEqual(self.history("--search", "order:1"), [name for name, _, _ in self.find("order:1")])
        for name in found["name"], found["name"].partition("queues/")[2].replace("/tasks", ""):
            self.assertEqual([field for _, _, field in self.find(name)], ["ID", "ID"])
        self.assertRegex(self.sluice("tasks", "history", "hooks", "--search", "RDER:10").stdout, r'COMPLETED.*\n +in the body: {"event": ?"order:10"}')
        self.assertEqual(self.history("--search", "order:1", "--outcome", "deleted"), [])
        # The filters of lists preview a delete, so they do not match a hashed id.
        self.sluice("sink", "--from", "-", "--queue", "hooks", "--http.url", self.receiver.url + "/bad", "--task-id", "order:${n}", text='{"n": 2}')
        self.drain()
        self.assertEqual([row[1:] for row in self.find("order:2")], [("DEAD_LETTER", "HASHED_ID")])
        self.assertEqual(self.rows("tasks", "dead-letters", "list", "hooks", "--search", "order:2"), [])
        self.sluice("tasks", "dead-letters", "delete", "hooks", "--all")
        self.assertEqual([row[1:] for row in self.find("order:2")], [("EXHAUSTED", "HASHED_ID")])

    def test_a_digest_matches_only_from_its_start_and_its_task_has_its_own_webhook_id(self):
        self.begin()
        ids = [f"{state}4711".ljust(64, "0") for state in ("aa", "bb", "cc")]
        for name, path, flags in zip(ids, ("/", "/bad", "/"), ([], [], ["--delay", "1h"])):
            self.sluice("tasks", "create", "hooks", self.receiver.url + path, "--id", name, "--header", f"webhook-id: evt_{name[0]}", *flags)
        self.sluice("wait", "--ignore-scheduled")
        self.assert_not_found("4711000")
        for name in ids:
            [row] = self.rows("tasks", "find", name[:6], "--queue", "hooks")
            self.assertEqual(row["own_webhook_id"], f"evt_{name[0]}")
        # The filters of lists preview a delete, so they still match any part.
        for command, name in (["list"], ids[2]), (["dead-letters", "list"], ids[1]):
            [row] = self.rows("tasks", *command, "hooks", "--search", "4711000")
            self.assertEqual((row["name"], row["own_webhook_id"]), (f"{HOOKS}/tasks/{name}", f"evt_{name[0]}"))

    def test_an_empty_list_says_that_it_has_not_searched_the_bodies(self):
        self.begin()
        self.create(["later"], padding=" amount-zero", **FUTURE)
        empty = self.sluice("tasks", "list", "hooks", "--search", "amount-zero", "--json")
        self.assertEqual(empty.stdout, "")
        self.assertRegex(empty.stderr, f"Bodies were not searched; `sluice tasks find TEXT --queue {HOOKS}`")
        self.assertEqual(self.sluice("tasks", "list", "hooks", "--search", "later").stderr, "")

    def test_a_search_says_what_it_has_covered_and_can_be_continued(self):
        self.begin(options="history=basic", flow="ordered")
        self.create(["a1", "a2", "a3"], padding=" invoice")
        self.drain()
        self.assertRegex(self.assert_not_found("invoice"), "covered waiting tasks, dead letters, and the history since .* 3 finished tasks.*history=full")
        self.assertEqual(len(self.find(self.receiver.url.removeprefix("http://"))), 3)
        first = self.sluice("tasks", "history", "hooks", "--search", "a", "--limit", "2")
        self.assertIn("the history back to", first.stderr)
        self.assertEqual(self.history("--search", "a", "--page-token", first.stderr.split("--page-token ")[1].split()[0]), ["a1"])
        self.serve("--history-retention", "0s")
        self.assertIn("the history, which is turned off", self.assert_not_found("a1"))
        self.assertIn("keeps no history", self.sluice("tasks", "history", "hooks", "--search", "a1", code=1).stderr)

    def test_the_text_is_only_text(self):
        self.begin()
        self.create(["odd"], padding=" " + "é" * 30 + " [a-z]* 100% \x1b[2J " + "é" * 30, **FUTURE)
        self.create(["plain"], **FUTURE)
        for text in "[a-z]*", "%", "\x1b[2J":
            self.assertEqual(self.find(text), [("odd", "SCHEDULED", "BODY")])
        shown = self.sluice("tasks", "find", "\x1b[2J", "--queue", "hooks").stdout
        self.assertRegex(shown, r"in the body: \.\.\.é+ \[a-z\]\* 100% \S+2J é+\.\.\.")
        for text in ".*", "pl_in", "\x1b[3J", "x" * 1000:
            shown += self.assert_not_found(text) + self.sluice("tasks", "find", text, code=1).stderr
        self.assertNotIn("\x1b", shown)
        for words in ("find", "x" * 1001), ("find", "x" * 1001, "--queue", "hooks"), ("history", "hooks", "--search", "x" * 1001):
            self.assertIn("the limit is 1000", self.sluice("tasks", *words, code=2).stderr)
        self.assertIn("--queue", self.sluice("tasks", "find", "odd", "--key", "a", code=2).stderr)
        self.assertIn("page_token", self.sluice("tasks", "find", "odd", "--queue", "hooks", "--page-token", "1_9.0.0_3.0.0_0", code=2).stderr)

    def test_lists_take_a_key(self):
        self.begin()
        for key in "abc":
            self.create([f"{key}-dead"], key, "/bad")
        self.drain()
        for key in "ab":
            self.create([f"{key}-later"], key, **FUTURE)
        self.assertEqual([row["name"] for row in self.rows("tasks", "list", "hooks", "--key", "b")], [f"{HOOKS}/tasks/b-later"])
        self.assertEqual([row["name"] for row in self.rows("tasks", "dead-letters", "list", "hooks", "--key", "b")], [f"{HOOKS}/tasks/b-dead"])
        self.assertEqual([row["count"] for row in self.rows("tasks", "dead-letters", "groups", "hooks", "--key", "b")], [1])
        self.sluice("tasks", "dead-letters", "delete", "hooks", "--key", "", "--last-status", "422", code=2)
        self.assertEqual(http_call(self.server, "POST", "/admin/v1/dead-letters:delete", {"queue": HOOKS, "key": "", "last_status": 422})[0], 400)
        self.assertEqual(self.rows("tasks", "dead-letters", "delete", "hooks", "--key", "b")[0]["deleted_tasks"], [f"{HOOKS}/tasks/b-dead"])
        self.assertEqual([row["name"] for row in self.rows("tasks", "dead-letters", "redrive", "hooks", "--key", "c")[0]["tasks"]], [f"{HOOKS}/tasks/c-dead"])

    def test_a_date_means_midnight_utc(self):
        self.environment["TZ"] = "JST-9"
        self.begin("--virtual-time")
        self.call("POST", "/admin/v1/time:advance", {"to": time.strftime("%Y-%m-%d", time.gmtime(time.time() + 2 * DAY))})
        days = []
        for name, seconds in ("late", DAY - 1), ("early", 1):
            days.append(self.advance(seconds)[:10])
            self.create([name], name, "/bad")
            self.drain()
        self.assertEqual((self.history("--before", days[1]), self.history("--from", days[1])), (["late"], ["early"]))
        self.assertEqual(len(self.call("POST", "/admin/v1/tasks:history", {"queue": HOOKS, "from": days[0], "before": days[1]})["tasks"]), 1)
        self.assertEqual(len(self.rows("tasks", "dead-letters", "list", "hooks", "--ended-from", days[1])), 1)
        self.assertEqual(len(self.call("POST", "/admin/v1/dead-letters:list", {"queue": HOOKS, "ended_before": days[1]})["dead_letters"]), 1)
        self.subscription([])
        self.sluice("subscriptions", "seek", "jobs", "--time", days[0])
        date = FUTURE["scheduleTime"][:10]
        self.sluice("tasks", "create", "hooks", self.receiver.url, "--schedule-time", date)
        self.sluice("sink", "--from", "-", "--queue", "hooks", "--http.url", self.receiver.url, "--schedule-time", "${at}", text=json.dumps({"at": date}))
        self.assertEqual([task["scheduleTime"] for task in self.tasks("hooks")], [f"{date}T00:00:00Z"] * 2)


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

    def test_a_replay_of_failed_tasks_leaves_out_the_redriven_ones(self):
        self.begin()
        fates = "delivered", "waiting", "edited", "failed-again", "deleted", "purged", "left"
        self.create([f"named-{fate}" for fate in fates], path="/bad")
        for fate in fates:
            self.sluice("tasks", "create", "hooks", self.receiver.url + "/bad", "--body", f"generated-{fate}")
        self.drain()
        letters = {base64.b64decode(row["body"]).decode(): row for row in self.rows("tasks", "dead-letters", "list", "hooks", "--full")}

        def change(verb, fate):
            self.sluice("tasks", "dead-letters", verb, "hooks", "--id", *(letters[f"{kind}-{fate}"]["id"] for kind in ("named", "generated")))

        change("redrive", "failed-again")
        change("redrive", "delivered")  # only its second redrive succeeds, and it still counts once
        self.drain()
        self.receiver.answer = lambda _: 200
        self.sluice("tasks", "dead-letters", "redrive", "hooks", "--search", "-delivered")
        change("delete", "deleted")
        change("delete", "edited")
        generated = letters["generated-edited"]
        self.create(["named-edited", f"{generated['name'].rpartition('/')[2]}-sluice-edit-{generated['id']}"])
        self.drain()
        self.sluice("queues", "pause", "hooks")
        change("redrive", "purged")
        self.sluice("queues", "purge", "hooks")
        change("redrive", "waiting")
        self.receiver.requests.clear()

        done = self.sluice("tasks", "bulk", "replay", "hooks", "--outcome", "exhausted", "--yes", code=1)
        self.assertRegex(done.stderr, "leaving out 10 failures after which the task was redriven.*\n.*leaving out 4 dead letters")
        self.sluice("queues", "resume", "hooks")
        self.drain()
        self.assertEqual(sorted(self.receiver.bodies()), sorted(
            f"{kind}-{fate}".encode() for kind in ("named", "generated") for fate in ("waiting", "deleted", "purged")))
        self.sluice("tasks", "replay", "hooks/named-delivered")
        self.assertEqual(self.receiver.wait_for(7)[-1].body, b"named-delivered")

    def test_corrected_rows_are_sent_once_before_and_after_the_names_expire(self):
        self.begin("--virtual-time")
        self.receiver.answer = lambda request: 422 if b"wrong" in request.body else 200

        def send(**rows):
            self.sluice("sink", "--from", "-", "--queue", "hooks", "--http.url", self.receiver.url, "--task-id", "${id}",
                        text="".join(json.dumps({"id": name, "data": data}) + "\n" for name, data in rows.items()))
            self.drain()

        send(a="right", b="wrong", c="wrong")
        self.sluice("queues", "update", "hooks", "--tombstone-ttl", "2h")
        self.server.kill()
        self.server.start(self.server.port)
        self.advance(1)  # refills the queue's tokens
        self.sluice("tasks", "dead-letters", "delete", "hooks", "--search", '"b"')
        send(a="right", b="right", c="right")
        self.assertEqual(len(self.history("--outcome", "completed")), 2)
        self.advance(DAY)
        self.sluice("tasks", "dead-letters", "delete", "hooks", "--all")
        send(c="right")
        self.assertEqual([json.loads(body)["id"] for body in self.receiver.bodies() if b"right" in body], ["a", "b", "c"])

    def test_a_name_stays_reserved_after_an_erasure_and_in_strict_mode(self):
        self.begin()
        for name, flags, removal in (("erased", (), ("keys", "erase", "hooks", "a", "--yes")),
                                     ("strict", ("--strict",), ("tasks", "dead-letters", "delete", "hooks", "--all"))):
            self.serve(*flags)
            self.create([name], path="/bad")
            self.drain()
            self.sluice(*removal)
            self.assertEqual(self.rows("tasks", "dead-letters", "list", "hooks"), [])
            task = {"name": f"{HOOKS}/tasks/{name}", "httpRequest": {"url": self.receiver.url}}
            self.assertEqual(http_call(self.server, "POST", f"/v2/{HOOKS}/tasks", {"task": task})[0], 409)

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
