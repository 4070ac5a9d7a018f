# SPDX-License-Identifier: Apache-2.0
"""A base class for tests that run the commands of the real binary against a server, in a temporary folder."""

import base64
import json
import os
import pathlib
import socket
import subprocess
import tempfile
import time
import unittest

from calls import run_program
from options import BINARY
from pubsub import SOON, http_call
from server import Server, wait_until

QUEUES = "projects/local/locations/local/queues"
NOWHERE = "http://paused.test"  # the target of tasks in paused queues


class CommandTest(unittest.TestCase):
    BINARY = BINARY

    def setUp(self):
        self.binary = os.path.abspath(self.BINARY)
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="sluice-test-")))
        # Until serve(), commands get a port that refuses them. At the default address, they could reach a developer's server.
        unused = self.enterContext(socket.socket())
        unused.bind(("127.0.0.1", 0))
        self.environment = {"PATH": os.environ["PATH"], "SLUICE_SERVER": f"127.0.0.1:{unused.getsockname()[1]}"}
        self.server = None

    def serve(self, *arguments):
        """Starts the server, or restarts it on the same data."""
        if self.server:
            self.server.stop()
        self.server = Server(self.binary, self.folder / "data", *arguments).start()
        self.addCleanup(self.server.kill)
        self.environment["SLUICE_SERVER"] = self.server.address

    def sluice(self, *words, text="", code=0):
        return run_program(self.binary, *words, code=code, input=text, cwd=self.folder, env=self.environment, timeout=4 * SOON)

    def rows(self, *words):
        return [json.loads(line) for line in self.sluice(*words, "--json").stdout.splitlines()]

    def spawn(self, *words):
        """Starts a command whose output goes to the file `out`."""
        with open(self.folder / "out", "wb") as out:
            process = subprocess.Popen([self.binary, *map(str, words)], cwd=self.folder, env=self.environment,
                                       stdin=subprocess.DEVNULL, stdout=out, stderr=out, process_group=0)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def wait_for(self, text, file="out"):
        wait_until(lambda: text in self.read(file), 2 * SOON, lambda: self.read(file))

    def read(self, name):
        path = self.folder / name
        return path.read_text() if path.exists() else ""

    def write(self, name, text):
        path = self.folder / name
        path.write_text(text)
        return path

    def call(self, method, path, body=None):
        status, response = http_call(self.server, method, path, body)
        self.assertEqual(status, 200, response)
        return response

    def advance_to_fixed_date(self) -> None:
        """Moves the virtual clock, which starts at the real time, to noon UTC on 1 February of next year."""
        self.call("POST", "/admin/v1/time:advance", {"to": f"{time.gmtime().tm_year + 1}-02-01T12:00:00Z"})

    def paused_queue(self, name):
        self.call("POST", f"/v2/{QUEUES}", {"name": f"{QUEUES}/{name}"})
        self.call("POST", f"/v2/{QUEUES}/{name}:pause", {})

    def tasks(self, queue):
        return self.call("GET", f"/v2/{QUEUES}/{queue}/tasks?responseView=FULL&pageSize=1000").get("tasks", [])

    def bodies(self, queue):
        return sorted(base64.b64decode(task["httpRequest"].get("body", "")).decode() for task in self.tasks(queue))

    def subscription(self, messages, *flags):
        """Creates the topic and subscription `jobs`, whose messages move to `dead` after five attempts."""
        self.sluice("topics", "create", "jobs", "dead")
        self.sluice("subscriptions", "create", "dead", "--topic", "dead")
        self.sluice("subscriptions", "create", "jobs", "--topic", "jobs", "--dead-letter-topic", "dead", *flags)
        if messages:
            self.sluice("publish", "jobs", "-", text="".join(f"{each}\n" for each in messages))

    def backlog(self, subscription):
        return self.call("GET", f"/admin/v1/explain/projects/local/subscriptions/{subscription}")["backlog"]
