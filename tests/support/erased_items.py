# SPDX-License-Identifier: Apache-2.0
"""One task and one message whose data is in every kind of record, among others that must survive their erasure."""

import base64
import os
import unittest
from typing import Any
from unittest.mock import ANY

from calls import send_request
from erased_customer import HOOKS, QUEUES, SECRET
from server import Server, Target

PROJECT = "projects/local"
TOPIC = f"{PROJECT}/topics/orders"
BACKLOG = 400


def encode(data: bytes) -> str:
    return base64.b64encode(data).decode()


class ErasedItems:
    def __init__(self, test: unittest.TestCase, server: Server) -> None:
        self.test = test
        self.server = server  # a test may replace it
        # The receiver quotes the request, so that the stored responses have the secret, too.
        self.receiver = test.enterContext(Target(lambda request: (500, {}, request.body)))
        options = {"headerOverrides": [{"header": {"key": "Sluice-Queue", "value": "history=full"}}]}
        self.call("POST", f"/v2/{QUEUES}", {"name": HOOKS, "httpTarget": options, "retryConfig": {"maxAttempts": 1}})
        self.task_id = self.add_tasks()
        self.kept = [encode(os.urandom(100)) for _ in range(BACKLOG)]
        self.message_id = self.add_messages()

    def call(self, method: str, path: str, body: object = None) -> Any:
        return send_request(self.server.address, method, path, body).json()

    def admin(self, call: str, **body: object) -> Any:
        return self.call("POST", f"/admin/v1/{call}", body)

    def add_tasks(self) -> str:
        """Two tasks of one key fail, fail again under new ids, and are replayed twice from there. One copy fails too, and the other
        waits. Returns the first id of the second."""
        for text in b"kept", SECRET:
            request = {"url": self.receiver.url, "body": encode(text), "headers": {"Sluice-Key": "acme", "X-Customer": text.decode()}}
            name = self.call("POST", f"/v2/{HOOKS}/tasks", {"task": {"httpRequest": request}})["name"]
        self.admin("wait", names=[HOOKS])
        self.admin("dead-letters:redrive", queue=HOOKS, all=True)
        self.admin("wait", names=[HOOKS])
        self.admin("dead-letters:delete", queue=HOOKS, all=True)  # or the replays would be refused
        latest = [each["history_id"] for each in self.admin("tasks:history", queue=HOOKS)["tasks"][:2]]
        self.test.assertEqual(self.admin("tasks:replay", queue=HOOKS, ids=latest, replay_id="1")["changed"], 2)
        self.admin("wait", names=[HOOKS])
        self.call("POST", f"/v2/{HOOKS}:pause", {})
        self.test.assertEqual(self.admin("tasks:replay", queue=HOOKS, ids=latest, replay_id="2")["changed"], 2)
        return str(name.rpartition("/")[2])

    def add_messages(self) -> str:
        """One message of a long backlog is also retained, in a snapshot, a dead letter, and a dead letter of that. Returns its id."""
        for topic in "orders", "dead", "deader":
            self.call("PUT", f"/v1/{PROJECT}/topics/{topic}", {"messageRetentionDuration": "86400s"})
        for name, topic, dead in ("orders", "orders", None), ("failing", "orders", "dead"), ("dead", "dead", "deader"), ("deader", "deader", None):
            policy = {"deadLetterPolicy": {"deadLetterTopic": f"{PROJECT}/topics/{dead}"}} if dead else {}
            self.call("PUT", f"/v1/{PROJECT}/subscriptions/{name}", {"topic": f"{PROJECT}/topics/{topic}", **policy})
        self.call("PUT", f"/v1/{PROJECT}/snapshots/before", {"subscription": f"{PROJECT}/subscriptions/orders"})
        messages: list[dict[str, Any]] = [{"data": data} for data in self.kept]
        messages.insert(BACKLOG // 2, {"data": encode(SECRET), "attributes": {"customer": SECRET.decode()}})
        ids = self.call("POST", f"/v1/{TOPIC}:publish", {"messages": messages})["messageIds"]
        self.admin("messages:set-aside", subscription=f"{PROJECT}/subscriptions/failing", ids=[ids[0], ids[BACKLOG // 2]])
        self.admin("messages:set-aside", subscription=f"{PROJECT}/subscriptions/dead", all=True)
        return str(ids[BACKLOG // 2])

    def erase_task(self) -> None:
        self.test.assertEqual(self.admin("tasks:erase", queue=HOOKS, id=self.task_id),
                              {"erased_tasks": 1, "erased_dead_letters": 1, "erased_history": 3, "not_found": [], "sweep_time": ANY})

    def erase_message(self) -> None:
        self.test.assertEqual(self.admin("messages:erase", topic=TOPIC, id=self.message_id),
                              {"erased_messages": 3, "leased": 0, "not_found": [], "sweep_time": ANY})

    def peek(self, subscription: str) -> list[str]:
        data: list[str] = []
        page: Any = {"next_after": "0"}
        while "next_after" in page:
            page = self.admin("messages:peek", subscription=f"{PROJECT}/subscriptions/{subscription}", page_size=1000, after=page["next_after"])
            data += [each["data"] for each in page["messages"]]
        return data

    def check_other_work(self) -> None:
        tasks = self.call("GET", f"/v2/{HOOKS}/tasks?responseView=FULL")["tasks"]
        self.test.assertEqual([task["httpRequest"]["body"] for task in tasks], [encode(b"kept")])
        letters = self.admin("dead-letters:list", queue=HOOKS, view="FULL")["dead_letters"]
        self.test.assertEqual([letter["body"] for letter in letters], [encode(b"kept")])
        self.test.assertEqual(len(self.admin("tasks:history", queue=HOOKS)["tasks"]), 3)
        self.test.assertNotIn(SECRET.decode(), str(self.call("GET", f"/admin/v1/explain/{HOOKS}")))
        self.test.assertEqual(self.peek("deader"), self.kept[:1])
        self.test.assertTrue(self.peek("failing") == self.kept[1:])
        self.call("POST", f"/v1/{PROJECT}/subscriptions/orders:seek", {"snapshot": f"{PROJECT}/snapshots/before"})
        self.test.assertTrue(self.peek("orders") == self.kept)
