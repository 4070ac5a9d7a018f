# SPDX-License-Identifier: Apache-2.0
"""An erasure takes many ids, reaches every copy of a task or message and nothing else, and is followed by one sweep."""

import base64
import concurrent.futures
import datetime
import hashlib
import json
import random
import re
import threading
from typing import Any

from commands import QUEUES, CommandTest
from customer_story import SECRETS
from erased_customer import SECRET, await_sweeps, files_with_secret
from pubsub import SOON, http_call, metric
from server import Target, wait_for_value, wait_until

PROJECT = "projects/local"
MAIL = f"{QUEUES}/mail"
ORIGINAL = "SluiceOriginalMessage"
DAY = 86400
SEEDS = range(4)


def encode(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def decode(text: str) -> str:
    return base64.b64decode(text).decode()


def id_of(name: str) -> str:
    return name.rpartition("/")[2]


class ErasureCase(CommandTest):
    def setUp(self) -> None:
        super().setUp()
        self.serve("--virtual-time")

    def admin(self, call: str, **body: object) -> Any:
        return self.call("POST", f"/admin/v1/{call}", body)

    def advance(self, seconds: int) -> None:
        self.admin("time:advance", by=f"{seconds}s")

    def add_task(self, queue: str, body: str, task_id: str | None = None, url: str = "http://127.0.0.1:9/", **headers: str) -> str:
        task: dict[str, object] = {"httpRequest": {"url": url, "body": encode(body), "headers": headers}}
        if task_id:
            task["name"] = f"{queue}/tasks/{task_id}"
        return id_of(self.call("POST", f"/v2/{queue}/tasks", {"task": task})["name"])


class Commands(ErasureCase):
    def test_many_ids_of_any_kind_are_erased_named_and_audited(self) -> None:
        self.paused_queue("mail")
        self.paused_queue("tasks")
        hashed = hashlib.sha256(b"order:2/a").hexdigest()
        for task_id in "one", "one-more", hashed, f"{hashed}-imported":
            self.add_task(MAIL, task_id, task_id)
        self.add_task(MAIL, "event", **{"webhook-id": "evt_7"})
        self.add_task(f"{QUEUES}/tasks", "other queue", "one")
        unknown = [f"mail/unknown-{n}" for n in range(600)]
        lines = ["mail/order:2/a", json.dumps({"name": f"{QUEUES}/tasks/tasks/one"}), *unknown]
        done = self.sluice("tasks", "erase", "mail/one", "-", "--yes", text="\n".join(lines))
        self.assertIn(f"{MAIL}: erased 3 tasks", done.stdout)
        self.assertCountEqual(re.findall(r"not found: task (\S+)", done.stderr), map(id_of, unknown))
        self.assertEqual((self.bodies("mail"), self.bodies("tasks")), (["event", "one-more"], []))
        self.assertEqual(self.rows("tasks", "erase", "--queue", "mail", "evt_7", "one", "--yes")[0]["not_found"], ["one"])
        self.assertEqual(self.bodies("mail"), ["one-more"])
        events = wait_for_value(lambda: re.findall(r"action=tasks:erase \S+ removed=(\d+) .* id=(\S+)", self.server.whole_output()),
                                lambda found: len(found) == 605, SOON)
        self.assertEqual(sum(int(removed) for removed, _ in events), 5)
        self.assertEqual({each for _, each in events}, {"one", "order:2/a", "evt_7", *map(id_of, unknown)})

    def test_bad_input_erases_nothing(self) -> None:
        self.paused_queue("mail")
        self.add_task(MAIL, "kept", "one")
        self.subscription(["kept"])
        message = self.rows("subscriptions", "peek", "jobs")[0]["message_id"]
        for line in "two", "mail/", '{"id": "1"}', "{", "mail/" + "x" * 1001:
            self.sluice("tasks", "erase", "-", "--yes", text=f"mail/one\n{line}\n", code=2)
        self.sluice("tasks", "erase", "--queue", "mail", "one", f"{QUEUES}/other/tasks/one", "--yes", code=2)
        self.assertIn("--yes", self.sluice("tasks", "erase", "-", text="mail/one\ny/es\n", code=2).stderr)
        self.sluice("topics", "messages", "erase", "jobs", message, "-", "--yes", text="x\n", code=2)
        self.assertIn("nothing was erased; add --queue", self.sluice("tasks", "erase", "-", "--yes").stderr)
        for call, resource, known in ("tasks", {"queue": MAIL}, "one"), ("messages", {"topic": f"{PROJECT}/topics/jobs"}, message):
            for ids in {}, {"ids": {}}, {"ids": [known, ""]}, {"ids": [known] * 40_001}, {"id": known, "ids": [known]}:
                self.assertEqual(http_call(self.server, "POST", f"/admin/v1/{call}:erase", resource | ids)[0], 400, ids)
        self.assertEqual((self.bodies("mail"), self.backlog("jobs")), (["kept"], 1))

    def test_empty_input_does_not_stop_a_script_while_a_node_is_not_upgraded(self) -> None:
        refusal = json.dumps({"error": {"code": 400, "status": "INVALID_ARGUMENT", "message": "ids: must be a list of 1 to 500 strings"}})
        old = self.enterContext(Target(lambda _: (400, {}, refusal.encode()))).url.removeprefix("http://")
        self.assertIn("too old", self.sluice("topics", "messages", "erase", "jobs", "-", "--yes", "--server", old).stderr)
        self.sluice("topics", "messages", "erase", "jobs", "1", "--yes", "--server", old, code=2)

    def test_a_search_without_json_is_refused_because_it_quotes_bodies(self) -> None:
        self.paused_queue("mail")
        self.add_task(MAIL, "Hello jane", "one")
        found = self.sluice("tasks", "find", "jane", "--queue", "mail").stdout
        self.assertIn("add --json", self.sluice("tasks", "erase", "--queue", "mail", "-", "--yes", text=found, code=2).stderr)
        self.assertEqual(self.bodies("mail"), ["Hello jane"])
        self.sluice("tasks", "erase", "--queue", "mail", "-", "--yes", text="\r\n  one \r\n")
        self.assertEqual(self.bodies("mail"), [])

    def test_a_search_says_when_its_limit_may_hide_messages(self) -> None:
        self.subscription([f"jane {n}" for n in range(12)])
        search = "subscriptions", "peek", "jobs", "--search", "jane", "--json"
        first = self.sluice(*search)
        (last,) = re.findall(r"more may match.* --after (\d+)", first.stderr)
        rest = self.sluice(*search, "--after", last)
        self.assertEqual(rest.stderr, "")
        self.assertEqual([decode(json.loads(line)["data"]) for line in rest.stdout.splitlines()], ["jane 10", "jane 11"])

    def test_messages_are_erased_as_pull_and_publish_print_them(self) -> None:
        self.subscription(["pulled", "kept"])
        lines = self.sluice("pull", "jobs", "--limit", "1", "--json").stdout + self.sluice("publish", "jobs", "published", "--json").stdout
        self.sluice("topics", "create", "other")
        self.assertEqual(self.sluice("topics", "messages", "erase", "other", "-", "--yes", text=lines).stderr.count("in another topic"), 2)
        self.sluice("topics", "messages", "erase", "jobs", "-", "--yes", text=lines)
        self.assertEqual([decode(each["data"]) for each in self.rows("subscriptions", "peek", "jobs")], ["kept"])


class ManyIds(ErasureCase):
    def fill(self, count: int) -> list[str]:
        """Creates waiting tasks with long ids, as the sink does."""
        ids = [hashlib.sha256(b"%d" % n).hexdigest() for n in range(count)]
        for first in range(0, count, 100):
            tasks = [{"name": f"{MAIL}/tasks/{each}", "httpRequest": {"url": "http://paused.test"}} for each in ids[first:first + 100]]
            self.call("POST", f"/v2beta3/{MAIL}/tasks:batchCreate", {"requests": [{"parent": MAIL, "task": task} for task in tasks]})
        return ids

    def test_thousands_of_ids_share_one_call_and_its_steps(self) -> None:
        self.paused_queue("mail")
        ids = self.fill(2400)
        self.admin("tasks:delete", queue=MAIL, ids=ids[:300])
        erased = json.loads(self.sluice("tasks", "erase", "--queue", "mail", "-", "--yes", "--json", text="\n".join(ids[:1700])).stdout)
        self.assertEqual((erased["erased_tasks"], erased["erased_history"], erased["not_found"]), (1400, 300, []))
        self.assertEqual(sorted(id_of(each["name"]) for each in self.tasks("mail")), sorted(ids[1700:]))
        self.subscription([])
        messages = self.sluice("publish", "jobs", "-", text="x\n" * 1300).stdout.split()
        self.sluice("topics", "messages", "erase", "jobs", "-", "--yes", text="\n".join(messages[:1200]))
        self.assertEqual(self.backlog("jobs"), 100)
        # Only the first line of each call has a count.
        counts = wait_for_value(lambda: re.findall(r":erase \S+ removed=(\d+)", self.server.whole_output()), lambda found: len(found) == 2900, SOON)
        self.assertEqual([each for each in counts if each != "0"], ["1400", "1200"])

    def test_a_call_takes_the_most_ids_and_reports_its_progress_until_it_ends(self) -> None:
        self.paused_queue("mail")
        ids = self.fill(1000) + [f"{n:019}" for n in range(39_000)]  # each of which needs a look at the history
        seen = []
        with concurrent.futures.ThreadPoolExecutor() as pool:
            erasure = pool.submit(self.admin, "tasks:erase", queue=MAIL, ids=ids)
            wait_until(lambda: seen.append(self.admin("tasks:erase-progress", queue=MAIL)) or erasure.done(), 6 * SOON, str)
        self.assertEqual(erasure.result()["erased_tasks"], 1000)
        self.assertIn(1, [each["running"] for each in seen])
        wait_for_value(lambda: self.admin("tasks:erase-progress", queue=MAIL), {"running": 0, "read": 0, "erased": 0}.__eq__, SOON)

    def test_the_command_shows_the_progress_and_makes_smaller_calls_for_a_proxy(self) -> None:
        is_shown = threading.Event()
        self.addCleanup(is_shown.set)
        taken = []

        def respond(request: Any) -> Any:
            if request.path.endswith(":erase-progress"):
                return 200, {}, b'{"running": 1, "read": 70, "erased": 3}'
            ids = json.loads(request.body)["ids"]
            if len(ids) > 600:
                return 413, {}, b"too large"
            is_shown.wait(4 * SOON)
            taken.extend(ids)
            return 200, {}, b'{"erased_tasks": 0, "erased_dead_letters": 0, "erased_history": 0}'

        ids = [f"t{n}" for n in range(2000)]
        command = self.spawn("tasks", "erase", "--queue", "mail", *ids, "--yes", "--server", self.enterContext(Target(respond)).url.removeprefix("http://"))
        self.wait_for("0 of 2000 IDs done; the server has read 70 records and erased 3")
        is_shown.set()
        self.assertEqual((command.wait(SOON), sorted(taken)), (0, sorted(ids)))


class Sweeps(ErasureCase):
    def setUp(self) -> None:
        super().setUp()
        self.paused_queue("mail")
        self.start = datetime.datetime.fromisoformat(self.call("GET", "/admin/v1/time")["now"])

    def erase_one(self) -> int:
        """Returns the minute in which the sweep is due."""
        due = self.admin("tasks:erase", queue=MAIL, id=self.add_task(MAIL, SECRET.decode()))["sweep_time"]
        return round((datetime.datetime.fromisoformat(due) - self.start).total_seconds() / 60)

    def test_a_series_shares_one_sweep_and_the_next_waits_six_hours(self) -> None:
        for minute in 0, 4, 8:
            self.assertEqual(self.erase_one(), minute + 5)
            self.advance(240)
        self.assertNotEqual(files_with_secret(self.server.data_dir), [])
        self.advance(60)
        await_sweeps(self.server, 1)
        self.assertEqual(self.erase_one(), 13 + 360)

    def test_restarts_forget_neither_a_waiting_sweep_nor_the_last_one(self) -> None:
        self.assertEqual(self.erase_one(), 5)
        self.serve("--virtual-time")
        self.assertNotEqual(files_with_secret(self.server.data_dir), [])
        self.advance(300)
        await_sweeps(self.server, 1)
        self.serve("--virtual-time")  # whose clock begins at the real time again
        self.advance(3600)
        self.assertGreaterEqual(self.erase_one(), 5 + 360)

    def test_a_search_that_finds_nothing_still_removes_finished_work_from_the_disk(self) -> None:
        self.add_task(MAIL, "kept")
        self.subscription(["kept"])
        for count, command in enumerate([("tasks", "erase", "--queue", "mail"), ("topics", "messages", "erase", "jobs")], 1):
            self.call("DELETE", f"/v2/{MAIL}/tasks/{self.add_task(MAIL, SECRET.decode())}")
            self.assertNotEqual(files_with_secret(self.server.data_dir), [])
            self.assertIn("is due at", self.sluice(*command, "-", "--yes").stderr)
            self.server.kill()
            self.server = None
            self.serve("--virtual-time")  # whose clock begins at the real time again
            self.advance(count * 7 * 3600)
            await_sweeps(self.server, 1)
        self.assertEqual((self.bodies("mail"), self.backlog("jobs")), (["kept"], 1))

    def test_an_erased_message_is_not_counted_as_lost(self) -> None:
        self.sluice("topics", "create", "events", "--message-retention-duration", "1h")
        ids = self.sluice("publish", "events", "a", "b", "c").stdout.split()
        self.sluice("topics", "messages", "erase", "events", ids[1], "--yes")
        self.advance(2 * 3600)
        lost = wait_for_value(lambda: metric(self.server, "sluice_work_removed_total", "no_subscription"), bool, SOON)
        self.assertEqual(lost, 2)


class TaskCopies(ErasureCase):
    def settle(self, queue: str) -> None:
        self.advance(1)
        self.assertTrue(self.admin("wait", names=[queue])["idle"])

    def letters(self, queue: str) -> list[Any]:
        return list(self.admin("dead-letters:list", queue=queue, view="FULL", page_size=1000)["dead_letters"])

    def history(self, queue: str) -> list[Any]:
        return list(self.admin("tasks:history", queue=queue, page_size=1000)["tasks"])

    def records(self, queue: str) -> list[tuple[str, str]]:
        """The person, whom the URL names, and the id of each record."""
        return sorted((id_of(each["url"]), id_of(each["name"])) for each in self.letters(queue) + self.history(queue))

    def replace(self, queue: str, letter: Any) -> None:
        """As an application may do with the other calls."""
        task_id = id_of(letter["name"])
        self.admin("dead-letters:unlock", queue=queue, id=letter["id"])
        if task_id.isdigit():
            task_id += "-sluice-edit" + (f"-sluice-from-{id_of(letter['redriven_from'])}" if "redriven_from" in letter else "") + f"-{letter['id']}"
        self.add_task(queue, "edited", task_id, letter["url"])
        self.admin("dead-letters:delete", queue=queue, ids=[letter["id"]])

    def test_no_copy_survives_a_random_history_and_nothing_else_goes(self) -> None:
        receiver = self.enterContext(Target(lambda _: 500))
        for seed in SEEDS:
            with self.subTest(seed=seed):
                self.check_history(random.Random(seed), f"{QUEUES}/q{seed}", receiver.url)

    def check_history(self, chance: random.Random, queue: str, url: str) -> None:
        self.sluice("queues", "create", queue, "--max-attempts", "1", "--history", "full")
        first_ids = {f"generated{n}": self.add_task(queue, "", None, f"{url}/generated{n}") for n in range(6)}
        for person, task_id in ("named", "named"), ("named-2", "named-2"), ("sunk", hashlib.sha256(b"sunk").hexdigest()):
            self.add_task(queue, "", task_id, f"{url}/{person}")
            first_ids[person] = person
        for step in range(5):
            self.settle(queue)
            for letter in self.letters(queue):
                action = chance.choice(["redrive", "redrive", "edit", "replace", "delete", "keep"])
                if action == "edit":
                    self.admin("dead-letters:redrive", queue=queue, ids=[letter["id"]], body=encode(f"edit {step}"), headers={"Sluice-Key": str(step)})
                elif action == "replace":
                    self.replace(queue, letter)
                elif action != "keep":
                    self.admin(f"dead-letters:{action}", queue=queue, ids=[letter["id"]])
            self.settle(queue)
            self.advance(3 * DAY)  # so the oldest records expire
            for entry in self.history(queue):
                if chance.random() < 0.6:  # The server refuses a dead letter, and a task that was redriven.
                    http_call(self.server, "POST", "/admin/v1/tasks:replay", {"queue": queue, "ids": [entry["history_id"]], "replay_id": str(step)})
        self.settle(queue)
        before = self.records(queue)
        erased = chance.sample(sorted(first_ids), 5)
        ids = [chance.choice([first_ids[person], chance.choice([each for owner, each in before if owner == person] or [first_ids[person]])])
               for person in erased]
        self.assertGreater(self.admin("tasks:erase", queue=queue, ids=ids)["erased_history"], 0)
        self.assertEqual(self.records(queue), [record for record in before if record[0] not in erased])
        self.assertEqual(self.admin("tasks:erase", queue=queue, ids=ids)["not_found"], ids)

    def test_a_task_is_erased_by_an_id_between_two_redrives_or_by_its_default_webhook_id(self) -> None:
        self.serve("--virtual-time", "--dispatch-signing-secrets", self.write("secrets", SECRETS))
        receiver = self.enterContext(Target(lambda _: 500))
        self.sluice("queues", "create", "mail", "--max-attempts", "1", "--history", "full")
        self.add_task(MAIL, "", None, f"{receiver.url}/jane")
        self.settle(MAIL)
        self.admin("dead-letters:redrive", queue=MAIL, all=True)
        self.settle(MAIL)
        [between] = self.letters(MAIL)
        self.advance(5 * DAY)
        self.admin("dead-letters:redrive", queue=MAIL, all=True)
        for person in "omar", "kim":
            self.add_task(MAIL, "", None, f"{receiver.url}/{person}", **{"Sluice-Sign": "hooks/a"})
        self.settle(MAIL)
        self.advance(4 * DAY)
        [webhook_id] = [each["webhook_id"] for each in self.history(MAIL) if each["url"].endswith("omar")]
        self.assertEqual(self.admin("tasks:erase", queue=MAIL, ids=[id_of(between["name"]), webhook_id])["not_found"], [])
        self.assertEqual({person for person, _ in self.records(MAIL)}, {"kim"})

    def test_a_chosen_name_does_not_link_a_task_to_another(self) -> None:
        self.paused_queue("mail")
        generated = self.add_task(MAIL, "kim")
        self.add_task(MAIL, "omar", "omar")
        for other in "omar", generated:
            self.add_task(MAIL, "jane", f"jane-sluice-replay-1-sluice-from-{other}-1")
        self.admin("tasks:erase", queue=MAIL, id="jane")
        self.assertCountEqual(self.bodies("mail"), ["kim", "omar"])

    def test_a_copy_with_a_shortened_id_leads_only_to_its_own_original(self) -> None:
        receiver = self.enterContext(Target(lambda _: 500))
        self.sluice("queues", "create", "mail", "--max-attempts", "1", "--history", "full")
        for person in "jane", "omar":
            self.add_task(MAIL, "", "x" * 450 + person, f"{receiver.url}/{person}")
        self.settle(MAIL)
        self.admin("dead-letters:delete", queue=MAIL, all=True)
        self.admin("tasks:replay", queue=MAIL, ids=[each["history_id"] for each in self.history(MAIL)], replay_id="1")
        self.settle(MAIL)
        before = self.records(MAIL)
        self.admin("tasks:erase", queue=MAIL, id=next(each for person, each in before if person == "jane" and "replay" in each))
        self.assertEqual(self.records(MAIL), [record for record in before if record[0] == "omar"])


class MessageCopies(ErasureCase):
    def make_topics(self, prefix: str = "") -> None:
        """`billing` and `shipping` read orders. Their dead letters go to `dead`, and those of `dead` to `deader`."""
        self.prefix = prefix
        self.topics = {"billing": "orders", "shipping": "orders", "dead": "dead", "deader": "deader"}
        for topic in "orders", "dead", "deader":
            self.call("PUT", f"/v1/{self.topic(topic)}", {})
        for name, dead in ("billing", "dead"), ("shipping", "dead"), ("dead", "deader"), ("deader", None):
            policy = {"deadLetterPolicy": {"deadLetterTopic": self.topic(dead)}} if dead else {}
            self.call("PUT", f"/v1/{self.sub(name)}", {"topic": self.topic(self.topics[name]), **policy})

    def topic(self, name: str) -> str:
        return f"{PROJECT}/topics/{self.prefix}{name}"

    def sub(self, name: str) -> str:
        return f"{PROJECT}/subscriptions/{self.prefix}{name}"

    def publish(self, topic: str, data: str, attributes: dict[str, str] | None = None) -> str:
        message = {"data": encode(data), "attributes": attributes or {}}
        return str(self.call("POST", f"/v1/{self.topic(topic)}:publish", {"messages": [message]})["messageIds"][0])

    def peek(self, name: str) -> list[Any]:
        return list(self.admin("messages:peek", subscription=self.sub(name), page_size=1000)["messages"])

    def act(self, action: str, name: str, *ids: str) -> None:
        self.admin(f"messages:{action}", subscription=self.sub(name), **({"ids": ids} if ids else {"all": True}))

    def waiting(self) -> list[tuple[str, str, str]]:
        """The data, the subscription and the id of each message."""
        return sorted((decode(each["data"]), name, each["message_id"]) for name in self.topics for each in self.peek(name))

    def erase(self, topic: str, *ids: str) -> Any:
        return self.admin("messages:erase", topic=self.topic(topic), ids=ids)

    def test_no_copy_survives_a_random_history_and_nothing_else_goes(self) -> None:
        for seed in SEEDS:
            with self.subTest(seed=seed):
                self.make_topics(f"s{seed}-")
                self.check_history(random.Random(seed), restarts=seed % 2 == 0)

    def check_history(self, chance: random.Random, restarts: bool) -> None:
        known = {f"person{n}": [("orders", self.publish("orders", f"person{n}"))] for n in range(8)}
        moved: list[tuple[str, str, str]] = []
        for _ in range(70):
            person, name, message = chance.choice(self.waiting())
            action = chance.choice({"dead": ["redrive", "set-aside"], "deader": ["redrive"]}.get(name, ["set-aside"]) * 6 + ["delete"])
            if name == "dead" and action == "redrive" and not any(
                    each["message_id"] == message and "CloudPubSubDeadLetterSourceSubscription" in each["attributes"] for each in self.peek(name)):
                continue  # a redrive has taken its source away
            self.act(action, name, message)
            if action != "delete":
                moved.append((person, name, message))
        self.advance(60)  # so the messages that nobody needs are released
        if restarts:
            self.serve("--virtual-time")
            moved = []  # which `explain` has now forgotten
        before = self.waiting()
        for person, name, message in before + moved:
            known[person].append((self.topics[name], message))
        erased = chance.sample(sorted({person for person, _, _ in before}), 4)
        for person in erased:
            self.assertEqual(self.erase(*chance.choice(known[person]))["not_found"], [])
        self.assertEqual(self.waiting(), [each for each in before if each[0] not in erased])

    def forward(self, name: str, message: Any, data: str, attributes: dict[str, str] | None = None) -> str:
        """Does what a consumer does that makes a dead letter of `message`, with other data."""
        source = {"Subscription": f"{self.prefix}{name}", "SubscriptionProject": "local", "MessageId": message["message_id"]}
        links = {f"CloudPubSubDeadLetterSource{key}": value for key, value in source.items()}
        return self.publish("dead", data, message.get("attributes", {}) | links | (attributes or {}))

    def test_an_original_leads_to_all_changed_copies_and_no_forgery_leads_to_another_original(self) -> None:
        for seed in SEEDS:
            with self.subTest(seed=seed):
                self.make_topics(f"s{seed}-")
                self.check_changed_copies(random.Random(seed), restarts=seed % 2 == 0)

    def check_changed_copies(self, chance: random.Random, restarts: bool) -> None:
        """The data begins with the person. `shipping` keeps each original."""
        first = {f"person{n}": self.publish("orders", f"person{n}") for n in range(6)}
        for step in range(50):
            name = chance.choice([name for name in ("billing", "dead") if self.peek(name)])
            message = chance.choice(self.peek(name))
            if name == "dead":
                self.act(chance.choice(["redrive"] * 4 + ["set-aside"]), name, message["message_id"])
                continue
            data, attributes = chance.choice([("", {}), (f" failed in {step}", {}), ("", {"error": str(step)})])
            self.forward(name, message, decode(message["data"]) + data, attributes)
            self.act("delete", name, message["message_id"])
            self.forward(name, message, decode(message["data"]) + " again")
        erased, kept = sorted(first)[:3], sorted(first)[3:]
        for person, victim in zip(erased, kept):  # with the victim's content, and links to both
            self.forward("billing", {"message_id": first[person]}, victim, {ORIGINAL: f"{self.topic('orders')}/messages/{first[victim]}"})
        forged = {each["message_id"] for each in self.peek("dead")[-3:]}
        self.advance(60)
        if restarts:
            self.serve("--virtual-time")
        before = self.waiting()
        self.assertNotIn("differing", self.erase("orders", *(first[person] for person in erased)))
        self.assertEqual(self.waiting(), [each for each in before if each[0].split()[0] in kept and each[2] not in forged])

    def test_a_dead_letter_of_our_consumer_leads_to_its_original_and_a_changed_one_says_what_stays(self) -> None:
        self.make_topics()
        for is_named_by_letter in False, True:
            first = self.publish("orders", "jane", {"partition-key": "c-17"})
            self.sluice("consume", "billing", "--until-empty", "--", "sh", "-c", "exit 65")
            self.erase(*(("dead", self.peek("dead")[0]["message_id"]) if is_named_by_letter else ("orders", first)))
            self.assertEqual(self.waiting(), [])
        first = self.publish("orders", "omar")
        done = self.sluice("topics", "messages", "erase", "dead", self.forward("billing", self.peek("billing")[0], "omar, shortened"), "--yes")
        self.assertIn(f"kept {self.topic('orders')}/messages/{first}", done.stderr)

    def test_a_forged_link_erases_nothing_else(self) -> None:
        self.make_topics()
        jane, omar = self.publish("orders", "jane"), self.publish("orders", "omar")
        self.act("delete", "billing", jane)
        self.act("delete", "shipping", jane)
        self.advance(60)

        def forge(topic: str, victim: str, is_letter: bool) -> str:
            letter = {"Subscription": "billing", "SubscriptionProject": "local", "MessageId": victim} if is_letter else {}
            attributes = {f"CloudPubSubDeadLetterSource{key}": value for key, value in letter.items()}
            return self.publish(topic, "forged", attributes | {ORIGINAL: f"{self.topic('orders')}/messages/{victim}"})

        for victim in jane, omar:
            for is_letter in False, True:
                self.act("set-aside", "billing", forge("orders", victim, is_letter))
        before = self.waiting()
        self.erase("dead", forge("dead", omar, is_letter=True))
        self.erase("orders", jane)
        self.assertEqual(self.waiting(), before)
        forge("dead", omar, is_letter=True)  # which is erased with the message that it names
        self.erase("orders", omar)
        self.assertCountEqual(self.waiting(), [each for each in before if each[0] == "forged"])

    def test_a_message_with_the_most_attributes_is_redriven_forwarded_and_erased(self) -> None:
        self.make_topics()
        attributes = {f"a{n}": "x" for n in range(100)}
        first = self.publish("orders", "jane", attributes)
        self.act("delete", "shipping")
        for _ in range(2):
            self.act("set-aside", "billing")
            self.act("redrive", "dead")
        [received] = self.call("POST", f"/v1/{self.sub('billing')}:pull", {"maxMessages": 1})["receivedMessages"]
        self.assertEqual(received["message"]["attributes"], attributes | {ORIGINAL: f"{self.topic('orders')}/messages/{first}"})
        self.publish("deader", "forwarded", received["message"]["attributes"])
        self.assertEqual(self.peek("deader")[0]["attributes"], attributes)
        for refused in {"data": "eA==", "attributes": attributes | {"a100": "x"}}, {"attributes": {ORIGINAL: "x"}}:
            self.assertEqual(http_call(self.server, "POST", f"/v1/{self.topic('deader')}:publish", {"messages": [refused]})[0], 400)
        self.serve("--virtual-time")
        self.erase("orders", first)
        self.assertEqual([data for data, _, _ in self.waiting()], ["forwarded"])

    def test_a_dead_letter_of_a_consumer_keeps_its_link_to_the_first_message(self) -> None:
        self.make_topics()
        first = self.publish("orders", "jane", {f"a{n}": "x" for n in range(95)})
        self.act("set-aside", "billing")
        self.act("redrive", "dead")
        self.sluice("consume", "billing", "--until-empty", "--", "sh", "-c", "exit 65")
        self.assertEqual([name for _, name, _ in self.waiting()], ["dead", "shipping"])
        self.erase("orders", first)
        self.assertEqual(self.waiting(), [])
