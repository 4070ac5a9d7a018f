# SPDX-License-Identifier: Apache-2.0
"""Puts a backlog before each of Google's subscribers, with its default options and a slow handler.

A second worker joins late, and the server is killed and restarted. No handler fails, so no message may lose an attempt.
The clients run side by side, each on its own subscription, which takes about seven minutes.

Each worker gets the arguments SUBSCRIPTION, SECONDS and HURRY. Its handler prints the message, and then takes SECONDS,
unless the file HURRY exists.
"""

import collections
import os
import pathlib
import shutil
import subprocess
import sys
import time
from collections.abc import Callable

import pytest
from options import DEPS
from pubsub import PROJECT, PubsubTest, http_call, metric
from server import wait_until

HERE = pathlib.Path(__file__).resolve().parent
COMMANDS = {
    "python": [sys.executable, HERE / "worker.py"],
    "node": ["node", HERE / "worker.cjs"],
    "java": ["java", "-XX:+UseSerialGC", "-cp", DEPS / "java/lib/*", HERE / "Worker.java"],
    "go-v1": ["./backlog_worker", "v1"],
    "go-v2": ["./backlog_worker", "v2"],
}
HANDLERS_AT_ONCE = {"python": 10, "node": 1000, "java": 5, "go-v1": 1000, "go-v2": 1000}
BACKLOG = 4000  # four times as many as a client holds
HANDLER_SECONDS = 70  # longer than the first lease of any client
# The first handlers end, the server sends more, and the first lease of those messages passes.
WATCHED_SECONDS = HANDLER_SECONDS + 75
PATIENCE_SECONDS = 180


class Backlog(PubsubTest):
    def setUp(self) -> None:
        if not all(map(shutil.which, ("node", "java"))) or not all((DEPS / each).exists() for each in ("node", "java/lib", "go/bin")):
            pytest.skip("run `tools/bootstrap go java node`")
        super().setUp()
        self.folder = pathlib.Path(self.server.data_dir).parent
        subprocess.run([HERE.parent / "go/run", DEPS / "go", "--soak-program", "backlog_worker", self.folder / "backlog_worker"], check=True)
        self.published = 0
        self.new_topic()
        dead = self.new_topic(f"{PROJECT}/topics/dead").name
        self.new_subscription(f"{PROJECT}/subscriptions/dead", topic=dead)
        for client in COMMANDS:
            self.new_subscription(f"{PROJECT}/subscriptions/{client}", dead_letter_policy={"dead_letter_topic": dead})

    def publish_backlog(self) -> None:
        for _ in range(BACKLOG // 1000):
            self.publish(*(str(self.published + n) for n in range(1000)))
            self.published += 1000

    def start_workers(self, name: str) -> None:
        environment = {**os.environ, "NODE_PATH": str(DEPS / "node/node_modules"), "METADATA_SERVER_DETECTION": "none"}
        for client, command in COMMANDS.items():
            with (self.folder / f"{client}.{name}").open("w") as output:
                worker = subprocess.Popen([*command, client, str(HANDLER_SECONDS), self.folder / "hurry"],
                                          stdout=output, env=environment, cwd=self.folder)
            self.addCleanup(worker.wait)
            self.addCleanup(worker.kill)

    def runs(self, client: str, name: str = "*") -> collections.Counter[str]:
        return collections.Counter(line for log in self.folder.glob(f"{client}.{name}") for line in log.read_text().splitlines())

    def explain(self, subscription: str) -> dict:
        return http_call(self.server, "GET", f"/admin/v1/explain/{PROJECT}/subscriptions/{subscription}")[1]

    def wait_for_each(self, what: str, is_true: Callable[[str], bool]) -> None:
        def missing() -> list[str]:
            time.sleep(0.5)
            return [client for client in COMMANDS if not is_true(client)]

        wait_until(lambda: not missing(), PATIENCE_SECONDS, lambda: f"with {missing()}, it is not true that {what}")

    def assert_no_attempt_is_lost(self) -> None:
        lost = {client: metric(self.server, "sluice_subscription_failed_total", f"{PROJECT}/subscriptions/{client}") for client in COMMANDS}
        self.assertEqual(lost, dict.fromkeys(COMMANDS, 0))

    def assert_runs_of_a_message_are_at_most(self, most: int) -> None:
        self.assertEqual([client for client in COMMANDS if max(self.runs(client).values()) > most], [])

    def test_no_message_fails_and_a_late_worker_gets_work(self) -> None:
        self.publish_backlog()
        self.start_workers("first")
        self.wait_for_each("the first worker is busy", lambda client: len(self.runs(client, "first")) >= HANDLERS_AT_ONCE[client])
        self.start_workers("second")
        self.wait_for_each("the second worker is busy", lambda client: len(self.runs(client, "second")) >= HANDLERS_AT_ONCE[client])

        self.publish_backlog()
        time.sleep(WATCHED_SECONDS)
        self.assert_no_attempt_is_lost()
        self.assert_runs_of_a_message_are_at_most(1)
        self.assertIn("UNREAD", [each["reason"] for each in self.explain("python")["waits"]])

        self.publish_backlog()
        self.server.kill()
        self.server.start(self.server.port)
        self.connect()
        self.wait_for_each("a worker has reconnected", lambda client: self.explain(client)["leased"] > 0)
        time.sleep(WATCHED_SECONDS)
        (self.folder / "hurry").touch()
        self.wait_for_each("the backlog is empty", lambda client: self.explain(client)["backlog"] == 0)

        self.assert_no_attempt_is_lost()
        self.assert_runs_of_a_message_are_at_most(2)  # A restart ends all leases.
        self.assertEqual({client: len(self.runs(client)) for client in COMMANDS}, dict.fromkeys(COMMANDS, self.published))
        self.assertEqual(self.explain("dead")["backlog"], 0)
