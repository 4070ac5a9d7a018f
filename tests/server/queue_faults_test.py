# SPDX-License-Identifier: Apache-2.0
"""Queue states that normally only occur in Google's service, simulated with the admin API: disabled, and not
found after a long idle time.
"""

import unittest

import grpc
from google.api_core import exceptions
from google.cloud import tasks_v2
from google.cloud.tasks_v2.services.cloud_tasks.transports import CloudTasksGrpcTransport

from calls import send_request
from options import BINARY
from server import Server, Target, scratch, wait_until

PARENT = "projects/p/locations/l"
QUEUE, OTHER = f"{PARENT}/queues/q", f"{PARENT}/queues/other"


class QueueFaults(unittest.TestCase):
    """Uses virtual time, since these states last for minutes."""

    def setUp(self):
        self.scratch = scratch()
        self.addCleanup(self.scratch.__exit__, None, None, None)
        self.server = Server(BINARY, self.scratch.__enter__(), "--virtual-time",
                             "--enable-fault-injection").start()
        self.addCleanup(lambda: self.server.stop())
        self.target = Target()
        self.addCleanup(self.target.close)
        self.client = tasks_v2.CloudTasksClient(
            transport=CloudTasksGrpcTransport(channel=grpc.insecure_channel(self.server.address)))
        for name in (QUEUE, OTHER):
            self.client.create_queue(parent=PARENT, queue={"name": name})

    def admin(self, path, body):
        return send_request(self.server.address, "POST", f"/admin/v1/{path}", body, timeout=60).json()

    def create(self, queue, path):
        return self.client.create_task(parent=queue, task={"http_request": {"url": self.target.url + path}})

    def wait_for(self, *paths):
        wait_until(lambda: [request.path for request in self.target.requests] == list(paths), 20,
                   lambda: f"{[request.path for request in self.target.requests]} arrived")

    def test_a_disabled_queue_takes_tasks_and_sends_none(self):
        self.admin("faults:disable-queue", {"queue": QUEUE})
        self.assertEqual(self.client.get_queue(name=QUEUE).state, tasks_v2.Queue.State.DISABLED)
        self.create(QUEUE, "/held")
        self.admin("time:advance", {"by": "1h"})
        self.create(OTHER, "/other")
        self.wait_for("/other")
        self.assertEqual(self.client.resume_queue(name=QUEUE).state, tasks_v2.Queue.State.RUNNING)
        self.wait_for("/other", "/held")

    def test_an_idle_queue_is_not_found_until_it_is_active_again(self):
        task = self.create(QUEUE, "/before")
        self.wait_for("/before")
        self.admin("faults:idle-queue", {"queue": QUEUE, "lasts": "3m"})
        self.admin("time:advance", {"by": "30d"})  # the state begins with the next call
        for call in (lambda: self.create(QUEUE, "/refused"),
                     lambda: self.client.get_queue(name=QUEUE),
                     lambda: self.client.pause_queue(name=QUEUE),
                     lambda: self.client.get_task(name=task.name),
                     lambda: list(self.client.list_tasks(parent=QUEUE))):
            with self.assertRaises(exceptions.NotFound):
                call()
        self.create(OTHER, "/other")
        self.wait_for("/before", "/other")  # nothing orders the requests of two queues
        self.assertEqual([queue.name for queue in self.client.list_queues(parent=PARENT)], [OTHER, QUEUE])
        self.admin("time:advance", {"by": "3m"})
        self.create(QUEUE, "/after")
        self.wait_for("/before", "/other", "/after")
