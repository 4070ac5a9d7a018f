# SPDX-License-Identifier: Apache-2.0
"""A customer whose data is in every kind of record, beside other work that must survive the customer's erasure."""

import base64
import datetime
import os
import pathlib
import unittest
from typing import Any

from calls import send_request
from pubsub import SOON
from server import Server, Target, wait_until

QUEUES = "projects/local/locations/local/queues"
HOOKS = f"{QUEUES}/hooks"
TOPIC, SUBSCRIPTION = "projects/local/topics/orders", "projects/local/subscriptions/orders"
SECRET = b"jane-doe-7f3a91"


def files_with_secret(folder: str | pathlib.Path) -> list[str]:
    """Neither the log nor the store is compressed. Tests should still check that this finds something before the erasure."""
    try:
        return sorted(str(path) for path in pathlib.Path(folder).rglob("*") if path.is_file() and SECRET in path.read_bytes())
    except FileNotFoundError:
        return files_with_secret(folder)


def await_sweeps(server: Server, count: int) -> None:
    """Waits until the server has finished this many sweeps, and none of its files has the secret."""
    wait_until(lambda: server.whole_output().count("erasure_finished") >= count, 3 * SOON, server.output)
    # RocksDB deletes the replaced tables in the background.
    wait_until(lambda: not files_with_secret(server.data_dir), SOON, lambda: str(files_with_secret(server.data_dir)))


class ErasedCustomer:
    def __init__(self, test: unittest.TestCase, server: Server) -> None:
        self.test = test
        self.server = server  # a test may replace it
        # The receiver quotes the request, so that the stored responses have the secret, too.
        self.receiver = test.enterContext(Target(lambda request: (200 if "done" in request.path else 500, {}, request.body)))
        self.messages = [base64.b64encode(os.urandom(100_000)).decode() for _ in range(15)]  # more than the first segment
        options = {"headerOverrides": [{"header": {"key": "Sluice-Queue", "value": "history=full"}}]}
        self.call("POST", f"/v2/{QUEUES}", {"name": HOOKS, "httpTarget": options, "retryConfig": {"maxAttempts": 1}})
        self.call("PUT", f"/v1/{TOPIC}", {})
        self.call("PUT", f"/v1/{SUBSCRIPTION}", {"topic": TOPIC})
        self.add("globex", b"kept")
        self.add("acme", SECRET)
        for data in self.messages:
            self.call("POST", f"/v1/{TOPIC}:publish", {"messages": [{"data": data}]})

    def call(self, method: str, path: str, body: object = None) -> Any:
        return send_request(self.server.address, method, path, body).json()

    def add(self, key: str, text: bytes) -> None:
        """Gives the key a finished task, a dead letter, a waiting task and a URL, all of which contain the text."""
        def task(path: str, **fields: str) -> object:
            request = {"url": f"{self.receiver.url}/{path}/{text.decode()}", "body": base64.b64encode(text).decode(),
                       "headers": {"Sluice-Key": key, "X-Customer": text.decode()}}
            return {"parent": HOOKS, "task": {"httpRequest": request, **fields}}
        in_a_week = datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=7)
        tasks = [task("done"), task("failing"), task("later", scheduleTime=in_a_week.isoformat())]
        self.call("POST", f"/v2beta3/{HOOKS}/tasks:batchCreate", {"requests": tasks})
        self.call("POST", "/admin/v1/wait", {"names": [HOOKS], "ignore_scheduled": True})
        self.call("POST", "/admin/v1/keys:update", {"queue": HOOKS, "key": key, "url": f"{self.receiver.url}/{text.decode()}"})

    def erase(self, key: str = "acme") -> Any:
        erased = self.call("POST", "/admin/v1/keys:erase", {"queue": HOOKS, "key": key})
        self.test.assertEqual((erased["erased_tasks"], erased["erased_dead_letters"]), (1, 1))
        return erased

    def check_other_work(self) -> None:
        [task] = self.call("GET", f"/v2/{HOOKS}/tasks?responseView=FULL")["tasks"]
        self.test.assertEqual(base64.b64decode(task["httpRequest"]["body"]), b"kept")
        self.test.assertEqual(len(self.call("POST", "/admin/v1/dead-letters:list", {"queue": HOOKS})["dead_letters"]), 1)
        self.test.assertEqual([each["key"] for each in self.call("POST", "/admin/v1/tasks:history", {"queue": HOOKS})["tasks"]], ["globex"] * 2)
        received: list[Any] = []
        while len(received) < len(self.messages):
            received += self.call("POST", f"/v1/{SUBSCRIPTION}:pull", {"maxMessages": 100})["receivedMessages"]
        self.test.assertTrue([each["message"]["data"] for each in received] == self.messages)
