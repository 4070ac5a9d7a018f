# SPDX-License-Identifier: Apache-2.0
"""Checks the table "What each subscription promises" of the guide to reliable messaging, at the handlers.

It combines each kind of subscription and receiver, one or three receivers, and an event in the middle of the work.
With --soak, all valid combinations run.
"""

import base64
import collections
import itertools
import json
import random
import subprocess
import sys

import timed_subscriber
from commands import QUEUES, CommandTest
from options import SEED, SOAK
from pubsub import SOON, metric
from server import Target, wait_until

TOPIC = "projects/local/topics/events"
SUBSCRIPTION = "projects/local/subscriptions/events"
KEYS, PER_KEY = 30, 6
# Enough for the longest lease of any receiver to expire twice.
SECONDS_MAX = 150

KINDS = {
    "plain": {},
    "ordered": {"enableMessageOrdering": True},
    "one_at_a_time": {"enableMessageOrdering": True, "labels": {"sluice-ordering": "one-at-a-time"}},
    "exactly_once": {"enableExactlyOnceDelivery": True},
}
RECEIVERS = ("library", "consume", "sink", "exact_sink", "push")
EVENTS = ("none", "restart", "kill", "death")
QUICK = [
    ("plain", "library", 3, "none"),
    ("one_at_a_time", "consume", 3, "restart"),
    ("one_at_a_time", "exact_sink", 1, "none"),
    ("ordered", "push", 1, "kill"),
]


def is_valid(kind, receiver, count, _event):
    """A push subscription has one endpoint, and no exactly-once delivery."""
    return receiver != "push" or (count == 1 and kind != "exactly_once")


class Combinations(CommandTest):
    def check(self, kind, receiver, count, event):
        self.prepare(kind, receiver)
        processes = [] if receiver == "push" else [self.start_receiver(receiver, name) for name in range(count)]
        wait_until(lambda: metric(self.server, "sluice_subscription_streams", SUBSCRIPTION) >= len(processes), 3 * SOON, self.describe)
        self.publish(as_json="sink" in receiver)
        wait_until(lambda: len(self.handled()) >= KEYS // 2, SECONDS_MAX, self.describe)

        if event in ("restart", "kill"):
            (self.server.stop if event == "restart" else self.server.kill)()
            self.server.start(self.server.port)
        elif event == "death" and processes:
            processes[0].kill()
            processes[0].wait()
            self.start_receiver(receiver, 0)
        elif event == "death":
            self.dropped_pushes = [ConnectionError()] * 5

        wait_until(lambda: len({row[1:] for row in self.handled()}) == KEYS * PER_KEY and self.backlog("events") == 0,
                   SECONDS_MAX, self.describe)
        handled = self.handled()
        # A sink's receiver gets tasks, which the queue delivers at least once, in any order.
        if event == "none" or (kind == "exactly_once" and event == "restart" and receiver == "consume"):
            self.assertEqual(len(handled), KEYS * PER_KEY, "a message was handled twice")
        if "sink" not in receiver and (kind == "one_at_a_time" or (kind == "ordered" and event == "none")):
            # A push that the server has forgotten, or the command of a dead consumer, may still be running.
            self.assert_order(handled, ignores_repeats=(receiver, event) in (("push", "kill"), ("consume", "death")))
        if event == "none":
            shares = collections.Counter(row[0] for row in handled)
            self.assertEqual(len(shares), count, shares)
            self.assertGreaterEqual(min(shares.values()), len(handled) // 10, shares)

    def assert_order(self, handled, ignores_repeats):
        for key in range(KEYS):
            numbers = [number for _, each, number in handled if each == key]
            if ignores_repeats:
                numbers = list(dict.fromkeys(numbers))
            self.assertEqual(numbers, sorted(numbers), f"key {key}")

    def prepare(self, kind, receiver):
        self.serve()
        self.write("handled", "")
        self.dropped_pushes = []
        self.target = self.enterContext(Target(self.handle_request))
        self.call("POST", f"/v2/{QUEUES}", {"name": f"{QUEUES}/events"})
        self.call("PUT", f"/v1/{TOPIC}", {})
        push = {"pushConfig": {"pushEndpoint": f"{self.target.url}/push", "noWrapper": {}}} if receiver == "push" else {}
        self.call("PUT", f"/v1/{SUBSCRIPTION}", {"topic": TOPIC, "ackDeadlineSeconds": 10, **KINDS[kind], **push})

    def handle_request(self, request):
        if self.dropped_pushes:
            raise self.dropped_pushes.pop()
        text = request.body.decode() if request.path == "/push" else json.loads(request.body)["text"]
        timed_subscriber.handle(request.path, text, self.folder / "handled")
        return 200

    def start_receiver(self, receiver, name):
        sink = [self.binary, "sink", "--from", "pubsub:events", "--queue", "events", "--http.url", f"{self.target.url}/{name}",
                "--checkpoint-dir", f"checkpoints{name}"]
        command = {
            "library": [sys.executable, timed_subscriber.__file__, str(name)],
            "consume": [self.binary, "consume", "events", "--workers", "10", "--lease", "10s", "--", "sh", "-c",
                        f"read key number seconds; sleep $seconds; echo {name} $key $number >> handled"],
            "sink": sink,
            "exact_sink": [*sink, "--sink.delivery-guarantee", "exactly-once"],
        }[receiver]
        with open(self.folder / "out", "ab") as out:
            process = subprocess.Popen(command, cwd=self.folder, stdin=subprocess.DEVNULL, stdout=out, stderr=out,
                                       env={**self.environment, "PUBSUB_EMULATOR_HOST": self.server.address})
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def publish(self, as_json):
        times = random.Random(SEED)
        messages = []
        for number, key in itertools.product(range(PER_KEY), range(KEYS)):
            text = f"{key} {number} {1.5 if times.random() < 0.04 else times.uniform(0, 0.1):.3f}"
            data = json.dumps({"text": text}) if as_json else text
            messages.append({"data": base64.b64encode(data.encode()).decode(), "orderingKey": str(key)})
        self.call("POST", f"/v1/{TOPIC}:publish", {"messages": messages})

    def handled(self):
        """The receiver, key and number of each message, in the order in which the handlers ended."""
        rows = (line.split() for line in self.read("handled").split("\n")[:-1])
        return [(row[0], int(row[1]), int(row[2])) for row in rows]

    def describe(self):
        return f"{len(self.handled())} were handled, and the backlog is {self.backlog('events')}:\n{self.read('out')[-3000:]}"


for case in itertools.product(KINDS, RECEIVERS, (1, 3), EVENTS) if SOAK else QUICK:
    if is_valid(*case):
        setattr(Combinations, "test_" + "_".join(map(str, case)), lambda self, case=case: self.check(*case))
