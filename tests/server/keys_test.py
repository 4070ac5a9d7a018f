# SPDX-License-Identifier: Apache-2.0
"""The settings, the health and the events of keys, and the search for a task and its copies."""

import base64
import concurrent.futures
import itertools
import json
import pathlib
import shutil
import socket

from commands import QUEUES, CommandTest
from customer_story import SECRETS, run_story
from erased_customer import SECRET, ErasedCustomer, await_sweeps, files_with_secret
from erased_items import TOPIC, ErasedItems
from pubsub import SOON, http_call, metric
from server import Server, Target, wait_for_value, wait_until

HOOKS = f"{QUEUES}/hooks"


class KeysCase(CommandTest):
    def setUp(self):
        super().setUp()
        self.flags = ["--virtual-time", "--dispatch-signing-secrets", self.write("secrets", SECRETS)]

    def begin(self, *queue_flags, flags=()):
        self.serve(*self.flags, *flags)
        self.receiver = self.enterContext(Target(lambda _: 500))
        self.sluice("queues", "create", "hooks", "--history", "full", *queue_flags)

    def task(self, name=None, key="acme"):
        request = {"url": self.receiver.url, "headers": {"Sluice-Key": key, "Sluice-Sign": "hooks/a"}, "body": base64.b64encode(b"{}").decode()}
        return {"httpRequest": request, **({"name": f"{HOOKS}/tasks/{name}"} if name else {})}

    def send(self, name=None, key="acme"):
        created = self.call("POST", f"/v2/{HOOKS}/tasks", {"task": self.task(name, key)})
        self.settle()
        return created["name"].rpartition("/")[2]

    def settle(self):
        self.assertTrue(self.call("POST", "/admin/v1/wait", {"names": [HOOKS], "ignore_scheduled": True})["idle"])

    def advance(self, seconds):
        self.call("POST", "/admin/v1/time:advance", {"by": f"{seconds}s"})

    def ids(self):
        return [request.header("webhook-id") for request in self.receiver.requests]


class Erasure(KeysCase):
    def test_the_bytes_leave_an_idle_server_and_its_new_backups(self):
        self.serve("--virtual-time", "--sweep-delay", "0s")
        customer = ErasedCustomer(self, self.server)

        def back_up_and_find_secret():
            shutil.rmtree(self.folder / "before", ignore_errors=True)
            self.sluice("backup", self.folder / "before")
            return {pathlib.Path(each).parent.name for each in files_with_secret(self.server.data_dir)}
        # A backup flushes the store, but the store gets each change a moment after the log, so one may not be enough.
        wait_for_value(back_up_and_find_secret, lambda folders: folders == {"log", "store"}, SOON)
        customer.erase()
        await_sweeps(self.server, 1)
        self.assertEqual(metric(self.server, "sluice_erasure_pending_timestamp_seconds"), 0)

        # The next erasures wait for six hours, even across a crash, and then share a sweep.
        for key in "initech", "hooli":
            customer.add(key, SECRET)
            customer.erase(key)
        self.server.kill()
        self.server.start(self.server.port)
        self.assertGreater(metric(self.server, "sluice_erasure_pending_timestamp_seconds"), 0)
        self.advance(6 * 3600)
        await_sweeps(self.server, 2)
        self.assertEqual(metric(self.server, "sluice_erasure_pending_timestamp_seconds"), 0)
        self.sluice("backup", self.folder / "after")
        self.assertEqual(files_with_secret(self.folder / "after"), [])
        self.assertNotEqual(files_with_secret(self.folder / "before"), [])

        customer.check_other_work()
        customer.server = Server(self.binary, self.folder / "after").start()
        self.addCleanup(customer.server.kill)
        customer.check_other_work()

    def test_an_erasure_is_pending_from_the_moment_of_its_response(self):
        self.serve("--virtual-time", "--sweep-delay", "0s")
        self.paused_queue("hooks")
        self.call("POST", "/admin/v1/keys:erase", {"queue": HOOKS, "key": "first"})
        await_sweeps(self.server, 1)  # so the next sweep is six hours away
        self.call("POST", "/admin/v1/keys:erase", {"queue": HOOKS, "key": "second"})
        self.assertGreater(metric(self.server, "sluice_erasure_pending_timestamp_seconds"), 0)

    def test_an_erasure_also_removes_the_copies_that_a_replay_makes_meanwhile(self):
        self.begin()
        self.sluice("queues", "pause", "hooks")
        self.call("POST", f"/v2beta3/{HOOKS}/tasks:batchCreate", {"requests": [{"parent": HOOKS, "task": self.task(f"t{n}")} for n in range(3)]})
        self.call("DELETE", f"/v2/{HOOKS}/tasks/t0")
        [entry] = self.call("POST", "/admin/v1/tasks:history", {"queue": HOOKS})["tasks"]
        self.sluice("keys", "pause", "hooks", "acme")
        self.call("POST", "/admin/v1/tasks:replay", {"queue": HOOKS, "ids": [entry["history_id"]], "replay_id": "r"})
        # This token stands for an erasure that has passed the tasks and dead letters, and comes to the history next.
        erased = self.call("POST", "/admin/v1/keys:erase", {"queue": HOOKS, "key": "acme", "page_token": "3,0,0"})
        self.assertEqual(erased["erased_tasks"], 3)
        self.assertEqual(self.tasks("hooks") + self.rows("tasks", "history", "hooks"), [])


class SingleErasure(KeysCase):
    def test_a_task_and_a_message_leave_every_file_despite_a_crash(self):
        self.serve("--virtual-time", "--sweep-delay", "0s")
        items = ErasedItems(self, self.server)
        # This sweep moves all messages into the store, where one is a small part of a record.
        self.assertIn("not found: task unknown", self.sluice("tasks", "erase", "hooks/unknown", "--yes").stderr)
        wait_until(lambda: "erasure_finished" in self.server.whole_output(), 3 * SOON, self.server.output)
        self.assertNotEqual(files_with_secret(self.server.data_dir), [])
        items.erase_task()
        items.erase_message()
        items.check_other_work()
        wait_until(lambda: "action=messages:erase" in self.server.whole_output(), SOON, self.server.output)
        self.assertRegex(self.server.whole_output(), f"action=tasks:erase resource={HOOKS} removed=2 .*id={items.task_id}")
        self.assertRegex(self.server.whole_output(), f"action=messages:erase resource={TOPIC} removed=3 .*id={items.message_id}")

        # A sweep begins by ending the log's segment.
        segments = set(pathlib.Path(self.server.data_dir, "log").iterdir())
        self.advance(6 * 3600)
        wait_until(lambda: set(pathlib.Path(self.server.data_dir, "log").iterdir()) != segments, SOON, self.server.output)
        self.server.kill()
        self.server.start(self.server.port)
        self.advance(6 * 3600)  # The restart has set the virtual clock back.
        await_sweeps(self.server, 2)
        items.check_other_work()
        self.sluice("backup", self.folder / "after")
        self.assertEqual(files_with_secret(self.folder / "after"), [])

    def test_any_copy_leads_to_the_whole_family_but_not_to_a_task_with_a_similar_id(self):
        self.begin("--max-attempts", "1")
        first, second = "x" * 450 + "1", "x" * 450 + "2"  # A replay shortens both to the same text.
        generated = [self.send(name) for name in (first, second, "t", "t1", None)][-1]
        [redriven] = self.rows("tasks", "dead-letters", "redrive", "hooks", "--task", generated)[0]["tasks"]
        self.settle()
        self.sluice("tasks", "dead-letters", "delete", "hooks", "--all")
        self.sluice("tasks", "bulk", "replay", "hooks", "--all", "--outcome", "exhausted", "--yes")
        self.settle()
        copy = self.rows("tasks", "find", "t")[0]["copies"][0]["name"].rpartition("/")[2]
        self.assertIn("--yes", self.sluice("tasks", "erase", "hooks/t", code=2).stderr)
        for name, entries in (f"hooks/{first}", 2), ("hooks/t", 2), (redriven["name"], 3):
            [erased] = self.rows("tasks", "erase", name, "--yes")
            del erased["sweep_time"]
            self.assertEqual(erased, {"erased_tasks": 0, "erased_dead_letters": 1, "erased_history": entries, "not_found": []})
        self.assertEqual(len(self.rows("tasks", "dead-letters", "list", "hooks")), 2)
        self.assertEqual(len(self.rows("tasks", "history", "hooks")), 4)
        self.assertEqual(http_call(self.server, "POST", f"/v2/{HOOKS}/tasks", {"task": self.task(copy)})[0], 409)
        self.sluice("tasks", "erase", "missing/t", "--yes", code=1)

    def test_the_command_erases_a_message_that_a_subscriber_holds(self):
        self.serve()
        self.subscription(["a", "b"])
        [held] = self.call("POST", "/v1/projects/local/subscriptions/jobs:pull", {"maxMessages": 1})["receivedMessages"]
        done = self.sluice("topics", "messages", "erase", "jobs", held["message"]["messageId"], "--yes")
        self.assertRegex(done.stdout + done.stderr, "(?s)erased 1 message.*a subscriber held")
        self.assertEqual(self.backlog("jobs"), 1)
        self.sluice("topics", "messages", "erase", "missing", "1", "--yes", code=1)


class Keys(KeysCase):
    def test_the_life_of_a_customer(self):
        self.serve(*self.flags)

        def crash():
            self.server.kill()
            self.server.start(self.server.port)
            self.advance(1)  # a queue starts without tokens

        def run(*words):
            output = self.sluice(*words).stdout
            if words[:2] == ("keys", "erase"):  # The response does not wait for the log, and a crash comes next.
                wait_until(lambda: "action=keys:erase" in self.server.whole_output(), SOON, self.server.output)
            return output

        run_story(self, run, self.advance, crash, HOOKS, "projects/local/topics/events")
        self.assertRegex(self.server.whole_output(), "action=keys:erase .*removed=1 .*key=acme")

    def test_an_invalid_setting_is_refused_by_name_and_changes_nothing(self):
        self.begin(flags=["--dispatch-deny", "denied.test"])
        self.sluice("keys", "update", "hooks", "acme", "--rate", "30/m", "--burst", "2")
        for name, value in (("url", "new.test/hook"), ("url", "ftp://new.test/"), ("url", "http://a b/"), ("url", "http://new.test:99999/"),
                            ("url", "http://new.test/hook "), ("url", "http://new.test/hook\u00a0"),
                            ("url", "https://denied.test/"), ("sign", "hooks/a b c"), ("sign", "unknown/a"), ("rate", "5/week"),
                            ("rate", "5/s burst=9"), ("burst", "0"), ("concurrency", "1.5"), ("clear", "urls")):
            status, response = http_call(self.server, "POST", "/admin/v1/keys:update",
                                         {"queue": HOOKS, "key": "acme", "concurrency": 3, name: [value] if name == "clear" else value})
            self.assertEqual(status, 400, (value, response))
            self.assertTrue(response["error"]["message"].startswith(name), response)
        self.assertEqual(self.rows("keys", "update", "hooks", "acme", "--clear", "burst")[0]["key"]["settings"], {"paused": False, "rate": "30/m"})
        self.assertIn("--yes", self.sluice("keys", "erase", "hooks", "acme", code=2).stderr)
        self.sluice("queues", "create", "plain", "--flow-control", "off")
        self.assertIn("ignores keys", self.sluice("keys", "pause", "plain", "acme", code=1).stderr)

    def test_a_new_url_comes_with_a_note_that_it_stays_until_it_is_cleared(self):
        self.begin()
        self.assertIn("--clear url", self.sluice("keys", "update", "hooks", "acme", "--url", self.receiver.url).stderr)
        self.assertNotIn("--clear url", self.sluice("keys", "update", "hooks", "acme", "--clear", "url").stderr)

    def test_a_command_for_queues_changes_nothing_if_it_is_given_a_key(self):
        self.begin()
        self.receiver.answer = lambda _: 200
        self.send(key="finished")
        self.sluice("keys", "pause", "hooks", "idle")
        self.sluice("keys", "pause", "hooks", "acme")
        self.sluice("keys", "pause", "hooks", "shop.test:443")
        self.call("POST", f"/v2/{HOOKS}/tasks", {"task": self.task()})
        self.sluice("queues", "create", "other")
        before = self.rows("queues", "list"), self.tasks("hooks")
        for command, meant, key in (("purge", "erase", "acme"), ("purge --cancel-attempts", "erase", "finished"), ("delete", "erase", "idle"),
                                    ("pause", "pause", "shop.test:443"), ("resume", "resume", "acme"),
                                    ("update --max-dispatches-per-second 1", "update", "acme")):
            self.assertIn(f"`sluice keys {meant}`", self.sluice("queues", *command.split(), "hooks", "other", key, code=2).stderr)
            self.assertEqual((self.rows("queues", "list"), self.tasks("hooks")), before, command)
        # A name that is both a key and a queue means the queue, and a missing one does not stop the others.
        self.sluice("queues", "create", "acme")
        self.sluice("queues", "pause", "hooks", "acme")
        self.sluice("queues", "delete", "hooks", "missing", "acme", "other", code=1)
        self.assertEqual(self.rows("queues", "list"), [])

    def test_a_purge_changes_nothing_if_an_outage_keeps_it_from_looking_for_the_key(self):
        with Target(lambda _request: 503) as unavailable:
            self.sluice("queues", "purge", "hooks", "acme", "--server", unavailable.url.split("/")[2], code=1)
            self.assertEqual({request.path for request in unavailable.requests if request.method == "POST"}, {"/admin/v1/keys:list"})

    def test_failing_keys_are_reported_everywhere_for_forty_days(self):
        odd = 'a "b"/<c>\\'
        self.begin("--max-attempts", "1", "--events", "missing")
        self.sluice("keys", "update", "hooks", "a", "--burst", "5")
        self.send(key=odd)
        self.advance(600)
        self.sluice("topics", "create", "missing")
        self.sluice("subscriptions", "create", "events", "--topic", "missing")
        self.send(key=odd)
        self.assertEqual([row["key"] for row in self.rows("keys", "list", "hooks")], [odd, "a"])
        self.assertEqual([json.loads(base64.b64decode(row["data"]))["key"] for row in self.rows("subscriptions", "peek", "events")], [odd] * 2)
        self.assertIn(odd, self.call("POST", "/admin/v1/overview", {})["queues"][0]["summary"])
        self.assertEqual(metric(self.server, "sluice_queue_failing_keys", HOOKS), 1)
        wait_until(lambda: metric(self.server, "sluice_events_dropped_total") == 1, SOON, self.server.output)
        for event in "key_failing", "event_dropped":
            self.wait_for(event, "data.out")
        for verb, count in ("pause", 0), ("resume", 1):
            self.sluice("keys", verb, "hooks", odd)
            self.assertEqual(metric(self.server, "sluice_queue_failing_keys", HOOKS), count)
        for _ in range(40):
            self.advance(24 * 3600)
        wait_until(lambda: metric(self.server, "sluice_queue_failing_keys", HOOKS) == 0, SOON, self.server.output)
        self.assertEqual([row["key"] for row in self.rows("keys", "list", "hooks")], ["a"])
        self.assertEqual(metric(self.server, "sluice_events_published_total"), 3)  # the last is key.forgotten

    def test_a_large_erasure_continues_over_several_calls_and_keeps_names_reserved(self):
        self.begin()
        self.sluice("queues", "pause", "hooks")

        def create(first):
            requests = [{"parent": HOOKS, "task": self.task(f"t{n}", "acme" if n % 100 else "other")} for n in range(first, first + 100)]
            self.call("POST", f"/v2beta3/{HOOKS}/tasks:batchCreate", {"requests": requests})

        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            list(pool.map(create, range(0, 30_000, 100)))
        first = self.call("POST", "/admin/v1/keys:erase", {"queue": HOOKS, "key": "acme"})
        self.assertIn("next_page_token", first)
        self.serve(*self.flags)
        self.assertEqual(self.rows("keys", "show", "hooks", "acme")[0]["status"], "PAUSED")
        self.assertEqual(first["erased_tasks"] + self.rows("keys", "erase", "hooks", "acme", "--yes")[0]["erased_tasks"], 29_700)
        self.assertEqual([(row["key"], row["tasks"]) for row in self.rows("keys", "list", "hooks")], [("other", 300)])
        self.assertEqual(self.rows("tasks", "history", "hooks"), [])
        self.assertEqual(http_call(self.server, "POST", f"/v2/{HOOKS}/tasks", {"task": self.task("t1")})[0], 409)

    def test_erasing_the_last_key_with_settings_succeeds_and_withdraws_cached_batches(self):
        self.begin()
        self.sluice("keys", "pause", "hooks", "acme")
        batch = self.call("POST", f"/v2beta3/{HOOKS}/tasks:batchCreate", {"requests": [{"parent": HOOKS, "task": self.task("t")}]})
        self.sluice("queues", "update", "hooks", "--max-concurrent-dispatches", "1")
        self.assertIn(self.receiver.url, json.dumps(self.call("GET", f"/v2beta3/{batch['name']}")))
        self.assertEqual(self.rows("keys", "erase", "hooks", "acme", "--yes")[0]["erased_tasks"], 1)
        self.assertNotIn(self.receiver.url, json.dumps(self.call("GET", f"/v2beta3/{batch['name']}")))

    def test_a_secret_can_be_removed_once_the_key_or_the_queue_has_another(self):
        self.begin()
        self.receiver.answer = lambda _: 200
        self.send("old")
        self.write("secrets", SECRETS.replace("hooks", "fresh"))
        self.serve(*self.flags)
        self.sluice("keys", "update", "hooks", "acme", "--sign", "fresh/a")
        self.serve(*self.flags)  # so that the key's settings must be read from the store
        self.advance(1)
        self.send("new")
        self.sluice("tasks", "replay", "hooks/old")
        status, refusal = http_call(self.server, "POST", f"/v2/{HOOKS}/tasks", {"task": self.task(key="other")})
        self.assertEqual((status, refusal["error"]["status"]), (400, "FAILED_PRECONDITION"))
        self.sluice("queues", "update", "hooks", "--sign", "fresh")
        self.send(key="other")
        self.assertEqual([request.header("webhook-signature")[:3] for request in self.receiver.requests], ["v1,"] * 4)

    def test_a_queue_that_ignores_keys_does_not_look_free_of_failing_ones(self):
        self.begin("--max-concurrent-dispatches", "1")
        self.send()
        self.send(key="other")
        for done in self.sluice("keys", "list", "hooks", "--failing"), self.sluice("keys", "show", "hooks", "acme", code=1):
            self.assertRegex(done.stderr, "does not cover 2 tasks .*--flow-control on")

    def test_a_search_shows_where_a_moved_task_was_sent(self):
        self.begin()
        moved = self.enterContext(Target(lambda _: 200))
        self.sluice("keys", "update", "hooks", "acme", "--url", moved.url)
        self.assertRegex(self.sluice("tasks", "find", self.send()).stdout,
                         f"destination {moved.url.split('/')[2]}\n  request as created.*POST {self.receiver.url}")

    def test_an_erasure_without_a_response_warns_against_resuming_the_key(self):
        self.begin()
        self.server.kill()
        self.assertIn("do not resume", self.sluice("keys", "erase", "hooks", "acme", "--yes", code=1).stderr)

    def test_healthy_keys_are_listed_from_the_history_until_it_forgets_them(self):
        self.begin("--max-attempts", "1")
        self.assertIn("the history is empty", self.sluice("keys", "show", "hooks", "typo", code=1).stderr)
        self.send(key="dead")
        self.receiver.answer = lambda _: 200
        for key in "globex", "acme", "initech", "erased", "acme":
            self.advance(60)
            self.send(key=key)
        self.assertIn("within a day", self.sluice("keys", "erase", "hooks", "erased", "--yes").stderr)
        self.serve(*self.flags)
        self.assertNotIn("misspelt", self.sluice("keys", "pause", "hooks", "globex").stderr)
        self.assertIn("idle or misspelt", self.sluice("keys", "resume", "hooks", "globx").stderr)
        history = self.rows("tasks", "history", "hooks")
        last = {row["key"]: row["end_time"] for row in reversed(history) if row["state"] == "COMPLETED"}
        rows = self.rows("keys", "list", "hooks", "--all")
        self.assertEqual([(row["key"], row["status"], row["health"].get("last_success")) for row in rows],
                         [("acme", "HEALTHY", last["acme"]), ("dead", "ERRORS", None), ("globex", "PAUSED", last["globex"]),
                          ("initech", "HEALTHY", last["initech"])])
        self.assertEqual(self.rows("keys", "show", "hooks", "acme"), rows[:1])
        self.assertEqual(len(self.rows("keys", "list", "hooks", "--all", "--limit", "3")), 3)
        self.assertEqual([row["key"] for row in self.rows("keys", "list", "hooks")], ["dead", "globex"])
        self.assertIn(f"no delivery is recorded since {history[-1]['end_time']}", self.sluice("keys", "show", "hooks", "typo", code=1).stderr)
        for members in {"idle": True}, {"failing": True}, {"page_token": "acme"}, {"page_token": str(2**32)}:
            self.assertEqual(http_call(self.server, "POST", "/admin/v1/keys:list", {"queue": HOOKS, "recent": True, **members})[0], 400)
        self.advance(8 * 24 * 3600)
        self.assertEqual([row["key"] for row in self.rows("keys", "list", "hooks", "--all")], ["dead", "globex"])
        self.serve(*self.flags, "--history-retention", "0s")
        self.assertIn("keeps no history", self.sluice("keys", "show", "hooks", "acme", code=1).stderr)

    def test_pages_of_any_size_list_each_key_once(self):
        self.begin("--min-backoff", "1h")
        for key in "caebd":  # A queue keeps its first key apart from the others.
            self.send(key=key)
        self.advance(3600)
        self.settle()
        for selection, size in itertools.product(({}, {"idle": True}, {"failing": True}), range(1, 7)):
            keys, token = "", ""
            while token is not None:
                page = self.call("POST", "/admin/v1/keys:list", {"queue": HOOKS, "page_size": size, "page_token": token, **selection})
                keys += "".join(row["key"] for row in page["keys"])
                token = page.get("next_page_token")
            self.assertEqual(keys, "abcde", (selection, size))

    def test_a_wait_for_due_work_ignores_paused_keys_with_or_without_other_tasks(self):
        self.begin()
        for key in "acme", "globex":
            self.sluice("keys", "pause", "hooks", key)
            self.send(key=key)
        self.serve(*self.flags)
        self.advance(1)  # A restarted queue has no tokens yet.
        self.settle()
        self.sluice("wait", "--timeout", "20ms", code=1)
        self.sluice("keys", "resume", "hooks", "globex")
        self.settle()
        self.assertEqual(len(self.receiver.requests), 1)

    def test_held_deliveries_are_explained(self):
        self.begin(flags=["--hold-deliveries"])
        self.call("POST", f"/v2/{HOOKS}/tasks", {"task": self.task("t")})
        self.sluice("topics", "create", "news")
        self.sluice("subscriptions", "create", "news", "--topic", "news", "--push-endpoint", self.receiver.url)
        self.sluice("publish", "news", "hello")
        for name in "queues/hooks", "queues/hooks/tasks/t", "subscriptions/news":
            self.assertEqual(self.rows("explain", name)[0]["waits"][0]["reason"], "HELD")


class Copies(KeysCase):
    def test_a_generated_task_keeps_its_webhook_id_and_is_found_through_its_redrives(self):
        self.begin("--max-attempts", "1")
        original = self.send()
        for status in 500, 200:
            self.receiver.answer = lambda _, status=status: status
            self.serve(*self.flags)
            self.advance(1)
            self.sluice("keys", "retry", "hooks", "acme")
            self.settle()
        [found] = self.rows("tasks", "find", original)
        self.assertEqual([task["state"] for task in (found, *found["copies"])], ["EXHAUSTED", "EXHAUSTED", "COMPLETED"])
        self.assertEqual(self.ids(), [found["copies"][1]["webhook_id"]] * 3)
        self.assertEqual(base64.b64decode(found["request"]["body"]), b"{}")
        self.sluice("tasks", "replay", found["copies"][1]["name"])
        self.settle()
        self.assertEqual(len(set(self.ids())), 2)

    def test_a_task_that_failed_in_several_redrives_is_replayed_once(self):
        count = 200  # so that the entries of a task are on different pages
        self.begin("--max-attempts", "1", flags=["--dispatch-throttle=false"])

        def fail_all():
            def are_all_dead():
                self.advance(1)  # refills the queue's tokens
                return self.rows("keys", "show", "hooks", "acme")[0]["dead_letters"] == count

            wait_until(are_all_dead, 120, self.server.output)
            self.advance(1)

        for n in range(count):
            self.call("POST", f"/v2/{HOOKS}/tasks", {"task": self.task(f"t{n}" if n % 2 else None)})
        fail_all()
        before = self.call("POST", "/admin/v1/keys:list", {"queue": HOOKS})["now"]
        for _ in range(3):
            self.assertEqual(self.rows("keys", "retry", "hooks", "acme")[0]["redriven"], count)
            fail_all()
        replay = "tasks", "bulk", "replay", "hooks", "--key", "acme", "--outcome", "exhausted"
        self.assertIn(f"leaving out {count} dead letters", self.sluice(*replay, "--dry-run").stderr)
        self.sluice("tasks", "dead-letters", "delete", "hooks", "--all")
        for flags in (), ("--from", before):
            self.assertEqual(self.rows(*replay, *flags, "--dry-run")[0]["selected"], count, flags)
        earlier = self.sluice(*replay, "--before", before, "--dry-run")
        self.assertEqual(earlier.stdout, "0 finished tasks selected\n")
        self.assertIn(f"leaving out {count} failures", earlier.stderr)
        self.assertIn(f"leaving out {4 * count} tasks that ended as exhausted", self.sluice(*replay[:-2], "--dry-run").stderr)

    def test_an_edited_task_takes_the_name_of_its_dead_letter_and_gets_a_new_id(self):
        self.begin("--max-attempts", "1")
        self.send("edited")
        [letter] = self.call("POST", "/admin/v1/dead-letters:list", {"queue": HOOKS, "key": "acme"})["dead_letters"]
        self.call("POST", "/admin/v1/dead-letters:unlock", {"queue": HOOKS, "id": letter["id"]})
        self.advance(1)
        self.send("edited")
        self.assertEqual(len(set(self.ids())), 2)
        [counted] = self.rows("tasks", "bulk", "redrive", "hooks", "--all", "--dry-run")
        self.assertEqual((counted["selected"], counted["skipped"]), (2, 1))


class Attempts(KeysCase):
    def explain(self, name):
        return self.call("GET", f"/admin/v1/explain/{HOOKS}/tasks/{name}")

    def lines(self, name):
        return [line.strip() for line in self.sluice("explain", f"{HOOKS}/tasks/{name}").stdout.splitlines()]

    def retry(self):
        self.advance(3600)
        self.settle()

    def test_a_finished_task_shows_where_its_attempts_went_until_its_key_is_erased(self):
        self.begin("--min-backoff", "1h", "--max-backoff", "1h")
        unused = self.enterContext(socket.socket())
        unused.bind(("127.0.0.1", 0))
        refused = f"http://127.0.0.1:{unused.getsockname()[1]}"
        moved = self.enterContext(Target(lambda _: 200))
        for history, path in ("full", "/secret?q=1"), ("basic", ""):
            self.sluice("queues", "update", "hooks", "--history", history)
            self.send(history)
            self.sluice("keys", "update", "hooks", "acme", "--url", refused.replace("//", "//user:password@") + "/secret?q=1")
            self.retry()
            self.server.kill()
            self.server.start(self.server.port)
            self.sluice("keys", "update", "hooks", "acme", "--url", moved.url + "/secret?q=1")
            self.retry()
            self.serve(*self.flags)
            task = self.explain(history)
            first, second = task["attempts"][:2]
            self.assertEqual((task["state"], len(task["attempts"])), ("COMPLETED", task["dispatch_count"] - 1))
            self.assertEqual((first["url"], first["http_status"], second["url"]), (self.receiver.url, 500, refused + path))
            self.assertIn("connect", second["error"])
            self.assertEqual(task.get("sent_url"), moved.url + path if path else None)
            self.assertNotIn("password" if path else "secret", json.dumps(task))
            self.assertEqual(self.rows("tasks", "history", "hooks")[0]["attempts"], task["attempts"])
            for words in ("explain", task["name"]), ("tasks", "find", history):
                self.assertRegex(self.sluice(*words).stdout, r"failed attempts:\n +sent to .*\n.* s  HTTP 500\n +sent to .*\n.* s  no response: .*connect")
            self.sluice("keys", "erase", "hooks", "acme", "--yes")
            self.sluice("explain", task["name"], code=1)
            self.advance(1)  # A restarted queue has no tokens yet.

    def test_the_url_as_created_is_labelled_if_a_key_a_queue_or_a_redirect_has_replaced_it(self):
        self.flags += ["--dispatch-follow-redirects"]
        self.begin("--max-attempts", "1")
        moved = self.enterContext(Target(lambda request: 500 if request.path == "/bad" else 200))
        self.receiver.answer = lambda request: (307, {"Location": moved.url + "/from-response"}, b"") if request.path == "/away" else 200
        self.send("own")
        expected = {"key": moved.url + "/new", "dead": moved.url + "/bad", "redirect": self.receiver.url + "/away"}
        for name, url in expected.items():
            self.sluice("keys", "update", "hooks", name, "--url", url)
            self.send(name, key=name)
        self.call("PATCH", f"/v2/{HOOKS}?updateMask=httpTarget.uriOverride", {"httpTarget": {"uriOverride": {"pathOverride": {"path": "/over"}}}})
        self.send("queue")
        expected |= {"redirect": moved.url, "queue": self.receiver.url + "/over"}
        for _ in range(2):
            self.assertIn(f"POST {self.receiver.url}", self.lines("own"))
            for name, url in expected.items():
                lines = self.lines(name)
                self.assertIn(f"sent to {url}", lines)
                self.assertEqual([line.split(",")[0] for line in lines if line.endswith(f"POST {self.receiver.url}")], ["request as created"])
                self.assertEqual(sum(line.startswith("destination") for line in lines), name != "dead")
            self.serve(*self.flags)
        self.sluice("queues", "update", "hooks", "--history", "basic")
        self.advance(1)  # A restarted queue has no tokens yet.
        self.assertIn(f"sent to {expected['queue']}", self.lines(self.send()))

    def test_no_retry_is_not_described_as_exhausted_retries(self):
        self.begin("--max-attempts", "2", "--no-retry", "410")
        self.send("exhausted")
        self.retry()
        self.receiver.answer = lambda _: 410
        self.send("gone")
        self.serve(*self.flags)
        gone, exhausted = self.rows("tasks", "history", "hooks", "--outcome", "exhausted")
        self.assertIn("used up its retries", exhausted["summary"])
        self.assertNotIn("no_retry", json.dumps([exhausted, self.explain("exhausted")]))
        for task in gone, self.explain("gone"):
            self.assertRegex(task["summary"], "option --no-retry ended it.*HTTP 410")
            self.assertTrue(task["no_retry"])
