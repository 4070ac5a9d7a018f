# SPDX-License-Identifier: Apache-2.0
"""Tests of the commands that find out why tasks and messages failed, and redrive them. Each starts an empty server."""

import json
import os
import pathlib
import re
import unittest

from calls import create_token, run_program
from options import BINARY
from server import Server, Target, scratch, wait_for_value, wait_until

HOOKS = "projects/local/locations/local/queues/hooks"
WORDS = '{"error":"unsupported currency CHF"}'


class FailureCommands(unittest.TestCase):
    def setUp(self):
        self.data = self.enterContext(scratch())
        self.server = Server(BINARY, self.data).start()
        self.addCleanup(lambda: self.server.stop())
        self.target = Target(lambda request: (422, {"Content-Type": "application/json"}, WORDS.encode()))
        self.addCleanup(self.target.close)

    def sluice(self, line, *more, code=0, text=None, **environment):
        """Runs the words of `line` and `more`, which must exit with `code`. Returns the output and the errors."""
        run = run_program(BINARY, *line.split(), *more, code=code, input=text,
                          env={**os.environ, "SLUICE_SERVER": self.server.address, **environment})
        return run.stdout + run.stderr

    def objects(self, line, *more):
        return [json.loads(each) for each in self.sluice(line, *more, "--json").splitlines()]

    def wait_for(self, text, line, **environment):
        return wait_for_value(lambda: self.sluice(line, **environment), lambda output: text in output, 30)

    def dead_tasks(self):
        return sorted(each["name"].rsplit("/", 1)[1] for each in self.objects("tasks dead-letters list hooks"))

    def test_the_words_of_a_receiver_are_found_and_their_group_is_redriven(self):
        accepted = set()

        def receive(request):
            order = json.loads(request.body)
            if order["currency"] not in currencies:
                return 422, {"Content-Type": "application/json"}, WORDS.encode()
            accepted.add(order["id"])
            return 200

        currencies = {"EUR"}
        self.target.answer = receive
        self.sluice("queues create hooks --max-attempts 2 --min-backoff 10ms --max-concurrent-dispatches 8")
        orders = [{"id": i, "currency": "CHF" if i % 26 == 25 else "EUR"} for i in range(1000)]
        self.sluice(f"sink --from - --endpoint {self.server.address} --queue {HOOKS} --http.url {self.target.url}/hook",
                    text="".join(json.dumps(order) + "\n" for order in orders))
        self.sluice("wait queues/hooks --timeout 50s")
        self.assertEqual(len(accepted), 962)
        self.assertRegex(self.sluice("explain queues/hooks"), f"(?s)38 dead letters.*HTTP 422: {WORDS}")

        self.target.answer = lambda request: (500, {}, b"out of disk")
        self.sluice(f"tasks create hooks {self.target.url} --id other")
        self.sluice("wait queues/hooks")
        _, largest, other = self.sluice("tasks dead-letters groups hooks").splitlines()
        group, count, _, cause = largest.split(None, 3)
        self.assertEqual((count, cause), ("38", f"HTTP 422: {WORDS}"))
        self.assertIn("HTTP 500: out of disk", other)
        self.assertEqual(len(self.objects("tasks dead-letters list hooks --search", "Unsupported Currency")), 38)

        currencies.add("CHF")
        self.target.answer = receive
        *names, total = self.sluice(f"tasks dead-letters redrive hooks --group {group}").splitlines()
        self.assertEqual((len(set(names)), total), (38, "38 redriven"))
        self.sluice("wait queues/hooks")
        self.assertEqual(len(accepted), 1000)
        self.assertEqual(self.dead_tasks(), ["other"])
        self.assertIn(f"is in group {group}", self.sluice(f"tasks dead-letters delete hooks --group {group}", code=1))
        self.assertEqual(len(self.objects("tasks list hooks --completed")), 100)

    def test_a_failing_task_is_found_by_its_name_in_each_state(self):
        self.sluice("queues create hooks --max-attempts 2 --min-backoff 1h")
        self.sluice(f"tasks create hooks {self.target.url} --id evt-7 --body", '{"currency":"CHF"}')
        self.wait_for(" 422 ", "tasks list hooks --state retrying --search EVT")
        self.assertNotIn("evt-7", self.sluice("tasks list hooks --state in-flight"))
        for line in ("tasks show hooks/evt-7", "explain queues/hooks/tasks/evt-7"):
            self.assertIn(f"HTTP 422: {WORDS}", self.sluice(line))
        self.sluice("tasks run hooks/evt-7")
        self.wait_for("DEAD_LETTER", "explain queues/hooks/tasks/evt-7")
        for line in ("tasks show hooks/evt-7", "tasks dead-letters show hooks evt-7", "tasks dead-letters show hooks 1"):
            self.assertRegex(self.sluice(line), f'(?s)body: {{"currency":"CHF"}}.*HTTP 422: {WORDS}')
        self.target.answer = lambda request: 204
        self.assertEqual(self.sluice("tasks dead-letters redrive hooks evt-7"), f"{HOOKS}/tasks/evt-7: redriven\n1 redriven\n")
        self.wait_for(" 204 ", "tasks list hooks --completed")
        self.assertEqual(self.objects("explain queues/hooks/tasks/evt-7")[0]["state"], "COMPLETED")
        self.assertIn("completed at", self.sluice("tasks show hooks/evt-7", code=1))

    def test_an_ambiguous_id_deletes_nothing(self):
        self.sluice("queues create hooks --max-attempts 1")
        for name in ("3", "1", "2", "1001"):
            self.sluice(f"tasks create hooks {self.target.url} --id {name}")
        self.sluice("wait queues/hooks")
        for line in ("delete hooks --id 1", "delete hooks 1", "redrive hooks 4 1", "show hooks 1", "delete hooks 1001"):
            self.assertIn("--task 1", self.sluice("tasks dead-letters " + line, code=2))
        for selection in ([], ["--all", "--task", "1"], ["--search", "", "--last-status", "422"]):
            self.sluice("tasks dead-letters delete hooks", *selection, code=2)
        self.assertIn("/tasks/1001", self.sluice("tasks dead-letters show hooks 1001"))
        self.assertEqual(self.sluice("tasks dead-letters delete hooks --task 1"), f"{HOOKS}/tasks/1: deleted\n1 deleted\n")
        self.assertIn("of task none", self.sluice("tasks dead-letters delete hooks --task none 1001", code=1))
        self.assertEqual(self.dead_tasks(), ["2", "3"])

    def test_an_empty_filter_lists_everything_but_changes_nothing(self):
        self.sluice("queues create hooks --max-attempts 1")
        self.sluice(f"tasks create hooks {self.target.url} --id t --header Sluice-Key:acme")
        self.sluice("wait queues/hooks")
        for flag in "--ended-from", "--ended-before", "--last-status":
            self.assertEqual(len(self.objects("tasks dead-letters list hooks", flag, "")), 1)
            self.assertEqual(len(self.objects("tasks dead-letters groups hooks", flag, "")), 1)
            for line in "delete hooks --key acme", "redrive hooks --key acme", "delete hooks --all":
                self.assertIn(f"{flag}: the value is empty", self.sluice(f"tasks dead-letters {line}", flag, "", code=2))
        for verb in "delete", "redrive":
            for flag in "--search", "--group", "--id", "--task":
                self.sluice(f"tasks dead-letters {verb} hooks --key acme", flag, "", code=2)
            for flag in "--search", "--group", "--id", "--from":
                self.assertIn(flag, self.sluice(f"subscriptions dead-letters {verb} billing --all", flag, "", code=2))
        self.assertEqual(self.dead_tasks(), ["t"])

    def test_a_response_cannot_control_the_terminal(self):
        self.target.answer = lambda request: (400, {}, "\x1b[2Jone\ntwo\u202e".encode())
        self.sluice("queues create hooks --max-attempts 1")
        self.sluice(f"tasks create hooks {self.target.url} --id t")
        self.sluice("wait queues/hooks")
        for line in ("tasks show hooks/t", "tasks dead-letters groups hooks", "explain queues/hooks", "explain queues/hooks/tasks/t"):
            self.assertRegex(self.sluice(line), r"\A[^\x1b\u202e]*one.+two[^\x1b\u202e]*\Z")

    def test_dead_letters_return_to_their_original_subscription_only(self):
        self.sluice("topics create orders dead")
        self.sluice("subscriptions create audit --topic orders")
        self.sluice("subscriptions create billing mail --topic orders --dead-letter-topic dead")
        letters = "subscriptions dead-letters "
        self.assertIn("has no subscription", self.sluice(letters + "list billing", code=1))
        self.sluice("subscriptions create letters --topic dead")
        self.sluice("publish orders EUR CHF USD --attribute kind=order")
        for name in ("billing", "mail"):
            for _ in range(5):
                self.sluice(f"pull {name} --nack")
        wait_until(lambda: len(self.objects(letters + "list letters")) == 6, 30, lambda: self.sluice(letters + "list letters"))
        self.assertEqual([each["count"] for each in self.objects(letters + "groups letters")], [3, 3])
        _, row = self.sluice(letters + "list billing --search chf").splitlines()
        letter, _, *rest = row.split()
        self.assertEqual(rest, ["5", "billing", "CHF", "kind=order"])
        self.assertIn("data: CHF", self.sluice(letters + f"show billing {letter}"))
        self.assertIn("has no dead letter", self.sluice(letters + f"delete mail {letter}", code=1))
        self.assertEqual(self.sluice(letters + "delete audit --all"), "0 deleted\n")  # an ordinary backlog
        self.assertIn("1 deleted", self.sluice(letters + f"delete billing --id {letter}"))
        self.assertIn("2 redriven", self.sluice(letters + "redrive billing --all"))
        self.assertEqual(re.findall("[A-Z]{3}", self.sluice("pull billing --ack")), ["EUR", "USD"])
        self.assertEqual((self.sluice("pull mail"), len(self.objects("pull audit"))), ("", 3))
        self.sluice("subscriptions create archive --topic dead")
        self.assertIn("--from", self.sluice(letters + "list mail", code=2))
        self.assertEqual(self.objects(letters + "redrive mail --from letters --search usd")[0]["redriven"], 1)
        self.sluice("subscriptions delete mail")
        self.assertIn("does not exist", self.sluice(letters + "redrive letters --group mail", code=1))
        self.assertIn("2 deleted", self.sluice(letters + "delete letters --all"))

    def test_failed_pushes_are_explained(self):
        self.sluice("topics create orders")
        self.sluice(f"subscriptions create billing --topic orders --push-endpoint {self.target.url}")
        message_id = self.sluice("publish orders hello").strip()
        self.wait_for(f"message {message_id}  HTTP 422: {WORDS}", "explain subscriptions/billing")
        self.assertIn("data: hello", self.sluice(f"explain subscriptions/billing {message_id}"))
        self.wait_for(" FAILING ", "subscriptions list")

    def test_commands_work_with_few_permissions_and_say_which_credentials_are_missing(self):
        folder = pathlib.Path(self.data).parent
        roles = {"root": "admin", "viewer": "roles/cloudtasks.viewer"}
        for name in roles:
            (folder / name).write_text(create_token(BINARY, name, folder / "tokens") + "\n")
        (folder / "wrong").write_text("nonsense\n")
        (folder / "config").write_text(json.dumps({"access": {"tokens": str(folder / "tokens"), "bindings": [
            {"role": role, "members": [f"serviceAccount:{name}"]} for name, role in roles.items()]}}))
        self.server.stop()
        self.server = Server(BINARY, self.data, "--config", str(folder / "config")).start()
        root, viewer, wrong = ({"SLUICE_TOKEN_FILE": str(folder / name)} for name in ("root", "viewer", "wrong"))
        self.assertIn("requires credentials; set SLUICE_TOKEN_FILE", self.sluice("queues list", code=1))
        self.assertRegex(self.sluice("queues list", code=1, **wrong), "refused the token in .*wrong; set SLUICE_TOKEN_FILE")
        self.sluice("queues create hooks --min-backoff 1h", **root)
        self.sluice(f"tasks create hooks {self.target.url} --id t", **root)
        self.wait_for(" 422 ", "tasks list hooks", **viewer)
        self.assertEqual(self.sluice("queues list", **viewer).split()[-2:], ["-", HOOKS])
        self.assertNotIn("CHF", self.sluice("tasks show hooks/t", **viewer))
        self.assertIn("CHF", self.sluice("tasks show hooks/t", **root))
