# SPDX-License-Identifier: Apache-2.0
"""A failed task is resent once, whether by a replay, a redrive or `keys retry`."""

import base64
import collections
import random
from typing import Any

import options
from commands import QUEUES, CommandTest
from pubsub import http_call
from server import Target

HOOKS = f"{QUEUES}/hooks"
SEEDS = 6  # --size sets another number
PEOPLE = [f"{kind}{n}" for kind in ("named", "generated") for n in range(4)]


class SendingAgain(CommandTest):
    """The path of a task's URL names its person, and the person's digit is its key."""

    def setUp(self) -> None:
        super().setUp()
        self.serve("--dispatch-throttle=false")
        self.failing = set(PEOPLE)
        self.receiver = self.enterContext(Target(lambda request: 422 if request.path[1:] in self.failing else 200))

    def begin(self, queue: str, people: list[str]) -> None:
        self.queue = queue
        self.failing = set(PEOPLE)
        self.sluice("queues", "create", queue, "--max-attempts", "1", "--history", "full")
        for person in people:
            request = {"url": f"{self.receiver.url}/{person}", "headers": {"Sluice-Key": person[-1]}, "body": base64.b64encode(b"x").decode()}
            name = {"name": f"{queue}/tasks/{person}"} if person.startswith("named") else {}
            self.call("POST", f"/v2/{queue}/tasks", {"task": {"httpRequest": request, **name}})
        self.settle()

    def admin(self, call: str, **body: object) -> Any:
        return self.call("POST", f"/admin/v1/{call}", {"queue": self.queue, **body})

    def settle(self) -> None:
        self.assertTrue(self.call("POST", "/admin/v1/wait", {"names": [self.queue]})["idle"])

    def failures(self) -> list[Any]:
        return list(self.admin("tasks:history", outcome="EXHAUSTED", page_size=1000)["tasks"])

    def try_replay(self, ids: list[str], replay_id: str = "1") -> str:
        """Returns the refusal, if there is one."""
        _, response = http_call(self.server, "POST", "/admin/v1/tasks:replay", {"queue": self.queue, "ids": ids, "replay_id": replay_id})
        if "error" not in response:
            return ""
        self.assertEqual(response["error"]["status"], "FAILED_PRECONDITION")
        return str(response["error"]["message"])

    def test_any_sequence_of_the_four_ways_delivers_each_task_once(self) -> None:
        for seed in range(options.SIZE or SEEDS):
            with self.subTest(seed=seed):
                self.begin(f"{QUEUES}/q{seed}", PEOPLE)
                self.check_sequence(random.Random(seed))

    def check_sequence(self, chance: random.Random) -> None:
        accepted: collections.Counter[str] = collections.Counter()

        def respond(request: Any) -> int:
            if request.path[1:] in self.failing:
                return 422
            accepted[request.path[1:]] += 1
            return 200

        self.receiver.answer = respond
        selected: list[str] = []  # a bulk replay may use its selection much later
        for _ in range(12):
            self.failing = set(chance.sample(PEOPLE, 6))
            self.call("POST", f"/v2/{self.queue}:pause", {})  # so that some steps find tasks waiting
            for way in chance.choices(["one", "select", "bulk", "redrive", "retry", "delete"], k=3):
                letters = [each["id"] for each in self.admin("dead-letters:list")["dead_letters"]]
                if way == "one":
                    self.try_replay([chance.choice(self.failures())["history_id"]])
                elif way == "select":
                    selected = self.admin("tasks:select", action="replay", outcome="EXHAUSTED")["ids"]
                elif way == "bulk" and selected:
                    self.try_replay(selected)
                elif way == "retry":
                    self.admin("keys:retry", key=chance.choice("0123"))
                elif way in ("redrive", "delete") and letters:
                    self.admin(f"dead-letters:{way}", ids=chance.sample(letters, min(2, len(letters))))
            self.call("POST", f"/v2/{self.queue}:resume", {})
            self.settle()
            self.assertLessEqual(max(accepted.values(), default=0), 1, accepted)
        # Nothing is stuck: however often a task has failed, one of the ways still sends it.
        self.failing = set()
        for entry in self.failures():
            self.try_replay([entry["history_id"]])
        self.admin("dead-letters:redrive", all=True)
        self.settle()
        self.assertEqual(accepted, dict.fromkeys(PEOPLE, 1))

    def test_a_replay_leaves_dead_letters_to_a_redrive_and_a_new_id_sends_another_copy(self) -> None:
        self.begin(HOOKS, ["named0", "named1", "generated2"])
        self.failing = set()
        self.receiver.requests.clear()
        self.admin("dead-letters:delete", key="1")
        entries = {each["key"]: each for each in self.failures()}
        self.assertIn("is a dead letter", self.try_replay([entries["0"]["history_id"]]))
        replay = "tasks", "bulk", "replay", "hooks", "--outcome", "exhausted", "--yes"
        self.assertIn("leaving out 2 dead letters", self.sluice(*replay, code=1).stderr)
        self.sluice("tasks", "dead-letters", "redrive", "hooks", "--all")
        self.settle()
        self.assertIn("already redriven", self.sluice("tasks", "replay", entries["2"]["name"], code=1).stderr)
        self.assertIn("leaving out 2 failures", self.sluice(*replay).stderr)
        self.sluice(*replay, "--replay-id", "2")
        self.settle()
        self.assertCountEqual([each.path for each in self.receiver.requests], ["/named0", "/named1", "/named1", "/generated2"])

    def test_no_redrive_sends_a_dead_letter_that_is_stored_with_a_copy(self) -> None:
        self.begin(HOOKS, ["named0"])
        self.failing = set()
        [letter] = self.admin("dead-letters:list")["dead_letters"]
        self.sluice("tasks", "create", "hooks", self.receiver.url, "--id", f"named0-sluice-replay-1-{letter['id']}")
        self.settle()
        self.assertEqual(self.admin("keys:retry", key="0")["already_replayed"], 1)
        for selection in {"all": True}, {"ids": [letter["id"]]}:
            self.assertEqual(self.admin("dead-letters:redrive", **selection)["already_replayed"], [letter["id"]])
        self.assertIn("already copied", self.sluice("tasks", "dead-letters", "redrive", "hooks", "named0").stderr)
        self.assertEqual(self.receiver.count(), 2)
