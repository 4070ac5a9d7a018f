# SPDX-License-Identifier: Apache-2.0
"""Tests the requests of firebase-admin for Node.js to CLOUD_TASKS_EMULATOR_HOST with the real binary: a task
must arrive at its function. See also src/front/rest/firebase_rest_test.cc.
"""

import base64
import json
import unittest

from calls import send_request
from options import BINARY
from server import Server, Target, scratch, wait_until

TASKS = "projects/shop-dev/locations/us-central1/queues/sendMail/tasks"


class Firebase(unittest.TestCase):
    def test_a_task_for_a_function_arrives_where_functions_run(self):
        functions = Target()
        self.addCleanup(functions.close)
        folder = scratch()
        data_dir = folder.__enter__()
        self.addCleanup(folder.__exit__, None, None, None)
        server = Server(BINARY, data_dir, "--firebase-functions-url", functions.url).start()
        self.addCleanup(server.stop)
        data = {"data": {"to": "a@example.com"}}
        task = {"httpRequest": {"url": "", "body": base64.b64encode(json.dumps(data).encode()).decode(),
                                "oidcToken": {"serviceAccountEmail": "emulated-service-acct@email.com"},
                                "headers": {"Content-Type": "application/json"}}}
        created = send_request(server.address, "POST", f"/{TASKS}", {"task": task}, token="owner",
                               headers={"X-Firebase-Client": "fire-admin-node/13.10.0"}, timeout=30).json()
        self.assertTrue(created["task"]["name"].startswith(f"/{TASKS}/"))
        wait_until(lambda: functions.count() == 1, 30, lambda: "the task did not arrive")
        arrived = functions.requests[0]
        self.assertEqual((arrived.method, arrived.path), ("POST", "/shop-dev/us-central1/sendMail"))
        self.assertEqual(json.loads(arrived.body), data)
        self.assertEqual(arrived.header("X-CloudTasks-QueueName"), "sendMail")
