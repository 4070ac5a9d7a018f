# SPDX-License-Identifier: Apache-2.0
"""Each number in docs/reference/limits.md is the one that the server applies."""

import base64
import datetime
import itertools
import json
import pathlib
import re

from commands import NOWHERE, QUEUES, CommandTest
from pubsub import http_call

REFERENCE = pathlib.Path(__file__).resolve().parents[2] / "docs/reference"
UNITS = {"": 1, "byte": 1, "character": 1, "MiB": 1 << 20, "minute": 60, "hour": 3600, "day": 86400, "d": 86400}
QUEUE, TOPIC = f"{QUEUES}/mail", "projects/local/topics/orders"


def amount(text):
    """Of a text such as `2,083 characters`, `14d` or `600s`. A duration is in seconds."""
    number, unit = re.fullmatch(r"([\d,]+) ?(\w*?)s?", str(text)).groups()
    return int(number.replace(",", "")) * UNITS[unit]


class Limits(CommandTest):
    def test_the_table_agrees_with_the_server(self):
        self.serve("--topics", "orders:worker")
        self.paused_queue("mail")
        defaults, probes = self.defaults(), self.probes()
        options = dict(re.findall(r"^\| `([\w.]+)` \| `(\w+)` \|", (REFERENCE / "server-options.md").read_text(), re.MULTILINE))
        rows = re.findall(r"^\| (.+) \| (\d.*) \| (.+) \|$", (REFERENCE / "limits.md").read_text(), re.MULTILINE)
        for limit, text, setting in rows:
            with self.subTest(limit):
                if limit in probes:
                    send, margin = probes.pop(limit)
                    self.assertEqual((send(amount(text) - margin), send(amount(text) + margin + 1)), (200, 400))
                else:
                    actual = defaults.pop(limit) if limit in defaults else options[setting.strip("`")]
                    self.assertEqual(amount(text), amount(actual))
        self.assertEqual({**defaults, **probes}, {})

    def defaults(self):
        queue = self.call("GET", f"/v2beta3/{QUEUE}")
        task = self.call("POST", f"/v2/{QUEUE}/tasks", {"task": {"httpRequest": {"url": NOWHERE}}})
        subscription = self.call("GET", "/v1/projects/local/subscriptions/worker")
        return {"How long a task can stay in its queue": queue["taskTtl"],
                "How long the id of a finished task stays reserved": queue["tombstoneTtl"],
                "Attempts of a task": queue["retryConfig"]["maxAttempts"],
                "How long an attempt can take": task["dispatchDeadline"],
                "How long a subscription keeps a message": subscription["messageRetentionDuration"]}

    def probes(self):
        """For each limit, a call that uses a given amount and returns the status, and how inexact that amount is."""
        numbers = itertools.count()

        def post(path, body, method="POST"):
            return http_call(self.server, method, path, body)[0]

        def task(request=None, **fields):
            return post(f"/v2/{QUEUE}/tasks", {"task": {"httpRequest": {"url": NOWHERE, **(request or {})}, **fields}})

        def queue(name=None, **fields):
            return post(f"/v2beta3/{QUEUES}", {"name": f"{QUEUES}/{name or next(numbers)}", **fields})

        def batch(count):
            return post(f"/v2/{QUEUE}/tasks:batchCreate", {"requests": [{"parent": QUEUE, "task": {"httpRequest": {"url": NOWHERE}}}] * count})

        def publish(count=1, **fields):
            return post(f"/v1/{TOPIC}:publish", {"messages": [{"data": "eA==", **fields}] * count})

        def subscription(**fields):
            return post(f"/v1/projects/local/subscriptions/sub{next(numbers)}", {"topic": TOPIC, **fields}, "PUT")

        def avro(definition, message=None):
            schema = {"schema": {"type": "AVRO", "definition": definition}}
            if message is None:
                return post("/v1/projects/local/schemas:validate", schema)
            return post("/v1/projects/local/schemas:validateMessage",
                        {**schema, "encoding": "BINARY", "message": base64.b64encode(message).decode()})

        def record(*types, name="R"):
            return json.dumps({"type": "record", "name": name, "fields": [{"name": f"f{i}", "type": each} for i, each in enumerate(types)]})

        def nested(levels):
            return record(json.loads(nested(levels - 1)) if levels > 1 else "int", name=f"R{levels}")

        def ahead(seconds):
            return (datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=seconds)).isoformat()

        return {
            "How far ahead a task can be scheduled": (lambda n: task(scheduleTime=ahead(n)), 600),
            "Longest `task_ttl`": (lambda n: queue(taskTtl=f"{n}s"), 0),
            "Longest `tombstone_ttl`": (lambda n: queue(tombstoneTtl=f"{n}s"), 0),
            "Longest `dispatch_deadline` of an HTTP task": (lambda n: task(dispatchDeadline=f"{n}s"), 0),
            "Size of a task, with its URL and headers": (lambda n: task({"body": base64.b64encode(bytes(n)).decode()}), 500),
            "Length of a task's URL": (lambda n: task({"url": f"{NOWHERE}/".ljust(n, "x")}), 0),
            "Length of a task's id": (lambda n: task(name=f"{QUEUE}/tasks/{'x' * n}"), 0),
            "Tasks in one `BatchCreateTasks` call": (batch, 0),
            "Length of a queue's id": (lambda n: queue("x" * n), 0),
            "Messages in one publish request": (publish, 0),
            "Attributes of a message": (lambda n: publish(attributes={f"a{i}": "x" for i in range(n)}), 0),
            "Size of an attribute's value": (lambda n: publish(attributes={"a": "x" * n}), 0),
            "Size of an ordering key": (lambda n: publish(orderingKey="x" * n), 0),
            "Longest `message_retention_duration`": (lambda n: subscription(messageRetentionDuration=f"{n}s"), 0),
            "Size of a definition": (lambda n: avro(record("int").ljust(n)), 0),
            "Levels of nested records or messages in a definition": (lambda n: avro(nested(n)), 0),
            "Types in an Avro definition, counting each use": (lambda n: avro(record(*["int"] * (n - 1))), 0),
            "Levels of nested values in a message that has a schema": (lambda n: avro(record(["null", "R"]), b"\2" * (n // 2 - 1) + b"\0"), 3),
            "Longest acknowledgement deadline": (lambda n: subscription(ackDeadlineSeconds=n), 0)}
