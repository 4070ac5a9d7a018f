# SPDX-License-Identifier: Apache-2.0
"""The steps of the manual for a queue that failing tasks hold up, as they are printed."""

import base64
import json
import os
import re

from calls import run_program
from commands import QUEUES, CommandTest
from options import ROOT
from pubsub import SOON
from server import Target, wait_until

PARK, MOVE_BACK = re.findall(r"```sh\n(sh -e .*?)```", (ROOT / "docs/operations/failing-tasks.md").read_text(), re.S)
INVOICES, ORDERS = 150, 5


class FailingBatch(CommandTest):
    def add(self, kind, count):
        self.sluice("sink", "--from", "-", "--queue", "mail", "--http.url", f"{self.target.url}/{kind}",
                    text="".join(json.dumps({kind: number}) + "\n" for number in range(count)))

    def follow(self, recipe, code=0):
        path = f"{os.path.dirname(self.binary)}:{os.environ['PATH']}"
        run_program("sh", "-c", recipe, code=code, cwd=self.folder, env={**self.environment, "PATH": path})

    def test_the_good_tasks_leave_and_the_others_come_back(self):
        self.serve("--queues", "mail")
        self.target = self.enterContext(Target(lambda request: 200 if request.path == "/orders" else (503, {"Retry-After": "3600"})))
        self.add("invoices", INVOICES)
        wait_until(lambda: "THROTTLED" in self.sluice("explain", "queues/mail").stdout, SOON, self.server.output)
        self.add("orders", ORDERS)

        self.follow(PARK.replace("import mail-parked", "import mistyped"), code=1)
        self.assertEqual(len(self.tasks("mail")), INVOICES + ORDERS)
        for _ in range(2):  # The second run selects nothing.
            self.follow(PARK)
        self.assertNotIn("THROTTLED", self.sluice("explain", "queues/mail").stdout)
        self.sluice("wait", "queues/mail")
        self.assertEqual(sum(b"orders" in body for body in self.target.bodies()), ORDERS)

        parked, before = self.bodies("mail-parked"), self.target.count()
        self.assertEqual(len(parked), INVOICES)
        self.target.answer = lambda _: 200
        self.follow(MOVE_BACK)
        self.sluice("tasks", "bulk", "expedite", "mail", "--all", "--yes")
        self.sluice("wait", "queues/mail")
        self.assertEqual(sorted(body.decode() for body in self.target.bodies()[before:]), parked)

    def test_the_tasks_of_an_ordered_queue_come_back_in_their_order(self):
        """If the import made several calls at a time, small tasks would overtake the large ones."""
        self.serve()
        self.target = self.enterContext(Target())
        self.sluice("queues", "create", "mail", "--ordered")
        self.sluice("queues", "pause", "mail")
        for number in range(INVOICES):
            body = base64.b64encode(f"{number} ".encode().ljust(500 if number % 10 else 20_000)).decode()
            self.call("POST", f"/v2/{QUEUES}/mail/tasks", {"task": {"httpRequest": {"url": f"{self.target.url}/invoices", "body": body}}})
        self.follow(PARK)
        self.assertEqual(self.target.count(), 0)
        self.follow(MOVE_BACK)
        self.sluice("wait", "queues/mail")
        self.assertEqual([int(body) for body in self.target.bodies()], list(range(INVOICES)))

    def test_a_task_that_has_expired_while_it_was_parked_comes_back(self):
        self.serve("--queues", "mail", "--virtual-time")
        self.target = self.enterContext(Target(lambda _: 200))
        self.sluice("queues", "pause", "mail")
        self.add("invoices", 1)
        self.follow(PARK)
        self.call("POST", "/admin/v1/time:advance", {"by": f"{32 * 86400}s"})
        wait_until(lambda: self.rows("tasks", "dead-letters", "list", "mail-parked"), SOON, self.server.output)
        self.follow(MOVE_BACK)
        wait_until(lambda: self.target.count() == 1, SOON, self.server.output)

    def test_resume_restores_the_rate_of_a_queue_without_keys(self):
        self.serve("--queues", "mail:20/s", "--virtual-time")
        self.target = self.enterContext(Target(lambda _: (503, {"Retry-After": "1"})))
        self.add("invoices", 1)
        wait_until(lambda: self.rows("explain", "queues/mail")[0]["effective_rate"] < 20, SOON, self.server.output)
        self.sluice("queues", "resume", "mail")
        self.assertEqual(self.rows("explain", "queues/mail")[0]["effective_rate"], 20)
