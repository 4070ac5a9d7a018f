# SPDX-License-Identifier: Apache-2.0
"""Tests bad sectors in the log after a kill: the start reports the loss, and with --accept-log-loss the
server continues with the remaining tasks and messages.
"""

import pathlib
import re

from calls import send_request
from pubsub import SOON, PubsubTest, texts
from server import Target, wait_until

QUEUES = "/v2/projects/p/locations/l/queues"
COUNT = 10
LOST_TASK, LOST_MESSAGE = 3, 6  # indexes of the lost ones, in different frames


class LogLoss(PubsubTest):
    def damage(self, text):
        """Corrupts the only occurrence of `text` in the log."""
        for path in sorted(pathlib.Path(self.server.data_dir, "log").glob("*.log")):
            at = path.read_bytes().find(text)
            if at >= 0:
                with open(path, "r+b") as file:
                    file.seek(at)
                    file.write(b"#")
                return
        self.fail(f"the log has no {text}")

    def start_whatever_is_lost(self):
        """Starts the server, accepting all losses. Returns their number."""
        for accepted in range(4):
            try:
                type(self).start()
                return accepted
            except AssertionError as refusal:
                position = re.findall(r"--accept-log-loss (\d+) ", str(refusal))[-1]
                self.server.arguments += ["--accept-log-loss", position]
        self.fail("it names more and more")

    def test_what_is_left_goes_on(self):
        target = Target()
        self.addCleanup(target.close)
        self.call("POST", QUEUES, {"name": "projects/p/locations/l/queues/q"})
        self.call("POST", f"{QUEUES}/q:pause")
        self.new_pair()
        for n in range(COUNT):
            self.call("POST", f"{QUEUES}/q/tasks", {"task": {"httpRequest": {"url": f"{target.url}/t{n}"}}})
            self.publish(f"m-{n}")
        self.server.kill()
        self.damage(f"/t{LOST_TASK}".encode())
        self.damage(f"m-{LOST_MESSAGE}".encode())
        self.assertEqual(self.start_whatever_is_lost(), 2)
        messages = [f"m-{n}" for n in range(COUNT) if n != LOST_MESSAGE]
        self.assertEqual(texts(self.pull_until(len(messages))), messages)
        self.call("POST", f"{QUEUES}/q:resume")
        tasks = [f"/t{n}" for n in range(COUNT) if n != LOST_TASK]
        wait_until(lambda: len(target.requests) == len(tasks), SOON, lambda: f"{len(target.requests)} tasks came")
        self.assertEqual(sorted(request.path for request in target.requests), tasks)
        self.publish("new")
        self.assertEqual(texts(self.pull_until(1)), ["new"])

    def call(self, method, path, body=None):
        send_request(self.server.address, method, path, body or {})
