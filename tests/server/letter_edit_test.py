# SPDX-License-Identifier: Apache-2.0
"""A redrive that edits a dead letter changes only what it names, in one write."""

import base64
import random
from typing import Any

from commands import QUEUES, CommandTest
from customer_story import SECRETS
from pubsub import http_call
from server import Target

HOOKS = f"{QUEUES}/hooks"
BODIES = [b"", b"a\r\nb\nc\r", b"\xff\x00", " ü ".encode()]
HEADERS = {"X-Colon": "a: b", "x-empty": "", "X-Spaces": "  two  ", "X-Name": "Müller", "X-CloudTasks-Odd": "1", "Sluice-Key": "acme"}


def encode(data: bytes) -> str:
    return base64.b64encode(data).decode()


class EditCase(CommandTest):
    def setUp(self) -> None:
        super().setUp()
        self.flags = "--dispatch-throttle=false", "--dispatch-signing-secrets", self.write("secrets", SECRETS)
        self.serve(*self.flags)
        self.receiver = self.enterContext(Target(lambda _: 422))
        self.sluice("queues", "create", "hooks")

    def fail_task(self, name: str = "order", **request: object) -> tuple[Any, str]:
        """Returns the task as it was created, and the id of its dead letter. The queue is then paused."""
        self.call("POST", f"/v2/{HOOKS}:resume", {})
        task = {"httpRequest": {"url": self.receiver.url, **request}, "retryConfig": {"maxAttempts": 1}, "dispatchDeadline": "77s"}
        created = self.call("POST", f"/v2beta3/{HOOKS}/tasks", {"task": task | ({"name": f"{HOOKS}/tasks/{name}"} if name else {}), "responseView": "FULL"})
        self.settle()
        self.call("POST", f"/v2/{HOOKS}:pause", {})
        return created, self.letters(tasks=[created["name"]])[0]["id"]

    def settle(self) -> None:
        self.assertTrue(self.call("POST", "/admin/v1/wait", {"names": [HOOKS]})["idle"])

    def letters(self, **selection: object) -> list[Any]:
        return list(self.call("POST", "/admin/v1/dead-letters:list", {"queue": HOOKS, "view": "FULL", **selection})["dead_letters"])

    def stored(self, name: str) -> Any:
        return self.call("GET", f"/v2beta3/{name}?responseView=FULL")


class Call(EditCase):
    def edit(self, letter: str, **changes: object) -> Any:
        return http_call(self.server, "POST", "/admin/v1/dead-letters:redrive", {"queue": HOOKS, "ids": [letter], **changes})[1]

    def test_a_random_edit_changes_what_it_names_and_nothing_else(self) -> None:
        for seed in range(25):
            with self.subTest(seed=seed):
                chance = random.Random(seed)
                token = chance.choice([{}, {"oidcToken": {"serviceAccountEmail": "a@shop.test", "audience": "shop"}}])
                before, letter = self.fail_task(chance.choice(["", f"t{seed}"]), headers=HEADERS, body=encode(chance.choice(BODIES)), **token)
                replaced, removed = chance.sample(sorted(HEADERS), 2)
                changes = dict(chance.sample([("url", f"{self.receiver.url}/ä?{seed}"), ("method", "PUT"), ("body", encode(chance.choice(BODIES))),
                                              ("headers", {replaced.upper(): "new", "X-New": ""}), ("remove_headers", [removed.lower()])],
                                             chance.randint(1, 3)))
                expected = before["httpRequest"]
                for change, field in ("url", "url"), ("method", "httpMethod"), ("body", "body"):
                    expected[field] = changes.get(change, expected.get(field))
                for change, name in ("headers", replaced), ("remove_headers", removed):
                    if change in changes:
                        del expected["headers"][name]
                expected["headers"] |= changes.get("headers", {})
                [task] = self.edit(letter, **changes)["tasks"]
                after = self.stored(task["name"])
                self.assertEqual(after["httpRequest"], {name: value for name, value in expected.items() if value})
                self.assertEqual((after["retryConfig"], after["dispatchDeadline"]), (before["retryConfig"], "77s"))
                self.assertEqual(task["name"] == before["name"], before["name"].endswith(f"/t{seed}"))

    def test_an_edit_is_durable_keeps_the_webhook_id_and_is_not_repeated(self) -> None:
        _, letter = self.fail_task("", headers={"Sluice-Sign": "hooks/a"})
        body = b"x" * 1_000_000
        self.assertEqual(self.edit(letter, body=encode(body))["redriven"], 1)
        self.server.kill()
        self.server.start(self.server.port)
        self.assertEqual(self.edit(letter, body=encode(b"later")), {"redriven": 0, "name_taken": [], "tasks": [], "not_found": [letter]})
        self.call("POST", f"/v2/{HOOKS}:resume", {})
        self.settle()
        first, second = self.receiver.requests
        self.assertEqual((second.body, second.header("webhook-id")), (body, first.header("webhook-id")))

    def test_a_refusal_changes_nothing(self) -> None:
        before, letter = self.fail_task(headers={"Sluice-Key": "acme"}, body=encode(b"x"))
        self.sluice("keys", "update", "hooks", "acme", "--url", f"{self.receiver.url}/of-key")
        self.call("PATCH", f"/v2/{HOOKS}?updateMask=httpTarget", {"httpTarget": {"httpMethod": "POST", "uriOverride": {"pathOverride": {"path": "/p"}}}})
        letters = self.letters()
        for changes, reason in (
                ({"url": "ftp://shop.test"}, "must start with"), ({"url": f"{self.receiver.url}?q"}, "key has a URL"),
                ({"url": f"{self.receiver.url}/q", "remove_headers": ["Sluice-Key"]}, "replaces the path"),
                ({"method": "put"}, "must be POST"), ({"method": "GET"}, "may have a body"), ({"method": "PUT"}, "replaces the method"),
                ({"body": "%"}, "base64"), ({"body": encode(b"x" * (1 << 20))}, "as stored"),
                ({"headers": {"Sluice-Key": "ünï"}}, "printable ASCII"), ({"headers": {"Sluice-Sign": "unknown"}}, "unknown"),
                ({"headers": {"Host": "a"}}, "drop or alter"), ({"headers": {"X-A": "a\nb"}}, "drop or alter"),
                ({"headers": {"X-A": "1", "x-a": "2"}}, "same header"), ({"remove_headers": ["X-A"]}, "has no header"),
                ({"remove_headers": ["User-Agent"]}, "itself"), ({"body": "", "ids": [letter, "99"]}, "exactly one dead letter")):
            with self.subTest(reason):
                self.assertIn(reason, self.edit(letter, **changes)["error"]["message"])
        self.assertEqual(http_call(self.server, "POST", "/admin/v1/dead-letters:delete", {"queue": HOOKS, "ids": [letter], "body": ""})[0], 400)
        self.assertEqual((self.letters(), self.tasks("hooks")), (letters, []))
        task = {"name": before["name"], "httpRequest": {"url": self.receiver.url}}
        self.assertEqual(http_call(self.server, "POST", f"/v2/{HOOKS}/tasks", {"task": task})[0], 409)

    def test_only_edited_limits_replace_those_of_a_key_that_has_tasks(self) -> None:
        letters = [self.fail_task(name, headers={"Sluice-Key": "acme", "Sluice-Key-Limits": "concurrency=2"})[1] for name in "ab"]
        self.sluice("tasks", "create", "hooks", self.receiver.url, "--header", "Sluice-Key: acme", "--header", "Sluice-Key-Limits: concurrency=3")
        for letter, headers, concurrency in (letters[0], {"X-A": "1"}, 3), (letters[1], {"Sluice-Key-Limits": "concurrency=4"}, 4):
            self.edit(letter, headers=headers)
            self.assertEqual(self.rows("keys", "show", "hooks", "acme")[0]["concurrency"], concurrency)

    def test_an_app_engine_task_gets_the_length_of_its_new_body(self) -> None:
        request = {"relativeUri": "/old", "body": encode(b"x"), "headers": {"User-Agent": "shop"}}
        task = {"name": f"{HOOKS}/tasks/order", "appEngineHttpRequest": request, "retryConfig": {"maxAttempts": 1}}
        before = self.call("POST", f"/v2beta3/{HOOKS}/tasks", {"task": task, "responseView": "FULL"})["appEngineHttpRequest"]
        self.settle()
        self.call("POST", f"/v2/{HOOKS}:pause", {})
        self.edit(self.letters()[0]["id"], url="/new", body=encode(b"xyz"))
        changed = {"relativeUri": "/new", "body": encode(b"xyz"), "headers": before["headers"] | {"Content-Length": "3"}}
        self.assertEqual(self.stored(f"{HOOKS}/tasks/order")["appEngineHttpRequest"], before | changed)


class Command(EditCase):
    def redrive(self, *words: str, code: int = 0) -> str:
        return str(self.sluice("tasks", "dead-letters", "redrive", "hooks", *words, code=code).stderr)

    def test_each_flag_changes_its_part_of_one_dead_letter(self) -> None:
        before, _ = self.fail_task(headers={"X-A": "1", "X-B": "2", "X-C": "3"})
        (self.folder / "body").write_bytes(b"\xff\r\n")
        self.assertIn("exactly one dead letter", self.redrive("--all", "--method", "PUT", code=2))
        self.redrive("order", "--url", f"{self.receiver.url}/new", "--method", "PUT", "--header", "X-A: 4", "--remove-header", "X-B", "--body", "@body")
        self.assertEqual(self.stored(before["name"])["httpRequest"], {
            "url": f"{self.receiver.url}/new", "httpMethod": "PUT", "body": encode(b"\xff\r\n"),
            "headers": {"User-Agent": "Google-Cloud-Tasks", "X-A": "4", "X-C": "3"}})

    def test_no_credential_follows_the_url_to_another_host_unless_a_flag_names_it(self) -> None:
        self.fail_task("token", oidcToken={"serviceAccountEmail": "a@shop.test"})
        self.fail_task("header", headers={"Authorization": "Bearer hush"})
        elsewhere = "--url", self.enterContext(Target()).url
        self.assertIn("token would go to another host", self.redrive("token", *elsewhere, code=1))
        self.assertIn("Authorization would go to another host", self.redrive("header", *elsewhere, code=1))
        self.redrive("token", "--url", f"{self.receiver.url}/same-host")
        self.redrive("header", *elsewhere, "--remove-header", "authorization")
        self.assertEqual(self.letters(), [])
