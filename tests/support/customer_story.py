# SPDX-License-Identifier: Apache-2.0
"""The life of a customer, for any arrangement of servers: added, down, noticed, moved, rotated, recovered and erased."""

import base64
import hmac
import json
import re
import unittest
from collections.abc import Callable
from typing import Any

from pubsub import SOON
from server import Target, wait_until

SECRETS = f"hooks * whsec_{base64.b64encode(bytes(range(32))).decode()}\n"


def is_signed_for(label: str, request: Any) -> bool:
    # Verifiers of Standard Webhooks would refuse the timestamps of a shifted clock.
    key = hmac.digest(bytes(range(32)), label.encode(), "sha256")
    text = f"{request.header('webhook-id')}.{request.header('webhook-timestamp')}.".encode() + request.body
    return bool(request.header("webhook-signature") == "v1," + base64.b64encode(hmac.digest(key, text, "sha256")).decode())


def run_story(test: unittest.TestCase, run: Callable[..., str], advance: Callable[[int], object], interrupt: Callable[[], object],
              queue: str, topic: str) -> None:
    """`run` returns the output of a command, `advance` moves the clock by seconds, and `interrupt` kills the server."""
    def rows(*words: str) -> list[Any]:
        return [json.loads(line) for line in run(*words, "--json").splitlines()]

    def until(condition: Callable[[], object]) -> None:
        wait_until(condition, SOON, lambda: run("keys", "list", queue) + run("tasks", "list", queue))

    def settle() -> None:
        run("wait", queue, "--ignore-scheduled")

    def send(key: str, target: Target, name: str, *flags: str) -> None:
        run("tasks", "create", queue, target.url + "/hook", "--id", name, "--body", name, "--header", f"Sluice-Key: {key}",
            "--header", f"Sluice-Sign: hooks/{key}", "--header", "Authorization: Basic own", *flags)

    def names(target: Target) -> list[str]:
        return sorted(body.decode() for body in target.bodies())

    old, new, other = (test.enterContext(Target()) for _ in range(3))
    subscription = topic.replace("/topics/", "/subscriptions/")
    run("topics", "create", topic)
    run("subscriptions", "create", subscription, "--topic", topic)
    run("queues", "create", queue, "--preset", "webhooks", "--min-backoff", "1h", "--events", topic.rpartition("/")[2],
        "--no-retry", "410", "--user-agent", "Shop/1")

    send("acme", old, "delivered")
    send("globex", other, "other-delivered")
    send("acme", old, "later", "--delay", "14d")
    send("globex", other, "other-later", "--delay", "14d")
    settle()
    test.assertEqual(old.requests[0].header("User-Agent"), "Shop/1")

    old.answer = lambda request: 410 if request.body == b"gone" else 500
    send("acme", old, "gone")
    settle()
    first_id = old.requests[-1].header("webhook-id")
    interrupt()
    test.assertEqual(rows("keys", "list", queue, "--failing"), [])
    advance(11 * 60)
    send("acme", old, "backoff")
    settle()
    interrupt()
    [failing] = rows("keys", "list", queue, "--failing")
    test.assertEqual((failing["key"], failing["health"]["last_error"]["text"], failing["dead_letters"]), ("acme", "HTTP 500", 1))
    [explained] = rows("explain", queue)
    test.assertEqual((explained["status"], explained["failing_keys"]), ("FAILING", ["acme"]))

    run("keys", "pause", queue, "acme")
    test.assertEqual(rows("keys", "update", queue, "acme", "--url", new.url + "/new")[0]["made_due"], 1)
    run("keys", "update", queue, "acme", "--sign", "hooks/acme-2")
    interrupt()
    send("globex", other, "other-meanwhile")
    until(lambda: other.count() == 2)
    test.assertEqual(new.count(), 0)
    run("keys", "resume", queue, "acme")
    until(new.count)
    test.assertEqual(rows("keys", "retry", queue, "acme")[0]["redriven"], 1)
    settle()
    test.assertEqual(names(new), ["backoff", "gone"])
    for request in new.requests:
        test.assertEqual((request.path, request.header("Authorization"), is_signed_for("acme-2", request)), ("/new", None, True))
    test.assertEqual(new.requests[-1].header("webhook-id"), first_id)
    test.assertEqual(rows("tasks", "find", "gone")[0]["webhook_id"], first_id)
    test.assertEqual(rows("explain", queue)[0].get("failing_keys"), None)

    def found(text: str, *flags: str) -> list[tuple[str, str]]:
        return [(row["name"].rpartition("/")[2], row["state"]) for row in rows("tasks", "find", text, "--queue", queue, *flags)]

    test.assertEqual(found("delivered"), [("delivered", "COMPLETED"), ("other-delivered", "COMPLETED")])
    test.assertEqual(found("LATER", "--key", "globex"), [("other-later", "SCHEDULED")])
    test.assertEqual(found(first_id), [("gone", "COMPLETED"), ("gone", "EXHAUSTED")])
    [page_token] = re.findall(r"--page-token ([\w.]+)", run("tasks", "find", "other-", "--queue", queue, "--limit", "2"))

    events = [json.loads(base64.b64decode(row["data"])) for row in rows("subscriptions", "peek", subscription)]
    test.assertEqual([(event["type"], event["key"], event["http_status"]) for event in events],
                     [("task.dead_letter", "acme", 410), ("key.failing", "acme", 500), ("key.recovered", "acme", 500)])
    test.assertNotIn("127.0.0.1", json.dumps(events))

    [erased] = rows("keys", "erase", queue, "acme", "--yes")
    test.assertEqual((erased["erased_tasks"], erased["erased_history"]), (1, 4))
    interrupt()
    test.assertEqual(found("delivered"), [("other-delivered", "COMPLETED")])
    test.assertEqual(found("other-", "--page-token", page_token), [("other-delivered", "COMPLETED")])
    test.assertEqual([(row["key"], row["tasks"]) for row in rows("keys", "list", queue)], [("globex", 1)])
    test.assertEqual({row["key"] for row in rows("tasks", "history", queue)}, {"globex"})
    test.assertEqual(names(other), ["other-delivered", "other-meanwhile"])
    test.assertTrue(all(is_signed_for("globex", request) for request in other.requests))
