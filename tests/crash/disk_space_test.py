# SPDX-License-Identifier: Apache-2.0
"""Deleting data frees its disk space without needing more first. Prints the sizes of the data directory.

The server flushes its store every 30 s, so most of these tests take a minute.
"""

import base64
import json
import os
import time
import unittest

from calls import send_request
from options import BINARY, SIZE
from server import Server, scratch, wait_until

TASKS = SIZE or 300_000  # set by --size
PATIENCE = 240
BATCH = 100
BODY = base64.b64encode(b"x" * 1024).decode()
QUEUES = "projects/p/locations/l/queues"
QUEUE = QUEUES + "/q"
SEGMENT_BYTES = 64 << 20


def size_of(folder):
    total = 0
    for parent, _, names in os.walk(folder):
        for name in set(names) - {"RESERVE"}:
            try:
                total += os.stat(os.path.join(parent, name)).st_size
            except FileNotFoundError:
                pass
    return total


class DiskSpace(unittest.TestCase):
    def setUp(self):
        self.data = self.enterContext(scratch())
        self.store, self.log = os.path.join(self.data, "store"), os.path.join(self.data, "log")
        self.server = Server(BINARY, self.data).start()
        self.addCleanup(self.server.kill)

    def call(self, method, path, body=None):
        return send_request(self.server.address, method, path, body, timeout=PATIENCE).text

    def restart(self):
        """Flushes the store."""
        self.server.stop()
        self.server.start()

    def fill_queue(self):
        self.call("POST", f"/v2/{QUEUES}", {"name": QUEUE})
        self.call("POST", f"/v2/{QUEUE}:pause", {})
        task = {"parent": QUEUE, "task": {"httpRequest": {"url": "http://127.0.0.1:1/", "body": BODY}}}
        batch = json.dumps({"requests": [task] * BATCH})
        for _ in range(TASKS // BATCH):
            self.call("POST", f"/v2beta3/{QUEUE}/tasks:batchCreate", batch)
        self.restart()
        self.wait_for_compactions()
        self.assertGreater(size_of(self.store), TASKS * 1024)

    def wait_for_compactions(self):
        size = None
        while size != (size := size_of(self.store)):
            time.sleep(3 if TASKS > 100_000 else 0.1)

    def measure(self, what, delete, folder, goal):
        """Runs `delete`, and waits until `folder` has shrunk to `goal` of its size. Returns its peak growth."""
        before = {each: size_of(each) for each in (folder, self.data)}
        peak, began = dict(before), time.monotonic()
        delete()
        while (size := size_of(folder)) > goal * before[folder] and time.monotonic() < began + PATIENCE:
            peak = {each: max(peak[each], size_of(each)) for each in peak}
            time.sleep(0.05)
        sizes = "; ".join(f"{os.path.basename(each)} {before[each] // 10**6} MB, peak {peak[each] // 10**6} MB, "
                          f"then {size_of(each) // 10**6} MB" for each in peak)
        print(f"{what}: {sizes}; after {time.monotonic() - began:.0f} s", flush=True)
        self.assertLessEqual(size, goal * before[folder])
        return peak[folder] / before[folder] - 1

    def test_a_purge_needs_no_space_first(self):
        self.fill_queue()
        log = size_of(self.log)
        growth = self.measure("purge", lambda: self.call("POST", f"/v2/{QUEUE}:purge", {}), self.store, 0.1)
        self.assertLess(growth, 0.1)
        self.assertLessEqual(size_of(self.log), log + 2 * SEGMENT_BYTES)

    def test_a_purge_frees_space_across_a_kill(self):
        self.fill_queue()
        size = size_of(self.store)

        def purge_and_kill():
            self.call("POST", f"/v2/{QUEUE}:purge", {})
            wait_until(lambda: size_of(self.store) < 0.9 * size, PATIENCE, lambda: "no space was freed")
            self.server.kill()
            self.server.start()

        self.measure("purge and kill", purge_and_kill, self.store, 0.1)
        self.assertNotIn("tasks", json.loads(self.call("GET", f"/v2/{QUEUE}/tasks")))

    def test_deleting_a_queue_needs_no_space_first(self):
        self.fill_queue()
        growth = self.measure("delete a queue", lambda: self.call("DELETE", f"/v2/{QUEUE}"), self.store, 0.15)
        self.assertLess(growth, 0.1)

    def test_a_deleted_queue_frees_space_after_a_restart(self):
        self.fill_queue()

        def delete_and_restart():
            self.call("DELETE", f"/v2/{QUEUE}")
            self.restart()

        self.measure("delete a queue and restart", delete_and_restart, self.store, 0.15)

    def test_deleting_a_subscription_needs_no_space_first(self):
        topic, subscription = "projects/p/topics/topic", "projects/p/subscriptions/sub"
        self.call("PUT", f"/v1/{topic}", {})
        self.call("PUT", f"/v1/{subscription}", {"topic": topic})
        batch = json.dumps({"messages": [{"data": BODY}] * 1000})
        for _ in range(TASKS // 1000):
            self.call("POST", f"/v1/{topic}:publish", batch)
        self.restart()
        size = size_of(self.log)
        self.assertGreater(size, 3 * SEGMENT_BYTES)
        # The current segment and the one in reserve remain.
        growth = self.measure("delete a subscription", lambda: self.call("DELETE", f"/v1/{subscription}"),
                              self.log, 2.1 * SEGMENT_BYTES / size)
        self.assertLessEqual(growth * size, 1.1 * SEGMENT_BYTES)
