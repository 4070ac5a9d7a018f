# SPDX-License-Identifier: Apache-2.0
"""The base of the tests of shards."""

import json
import time
import unittest

from google.cloud import tasks_v2, tasks_v2beta3
from google.cloud.tasks_v2.services.cloud_tasks.transports import CloudTasksGrpcTransport
from google.cloud.tasks_v2beta3.services.cloud_tasks.transports import CloudTasksGrpcTransport as BetaTransport

from options import BINARY
from pubsub import SOON, Clients
from server import wait_until
from shards import Shards

PROJECT = "projects/p"
LOCATION = PROJECT + "/locations/l"
# In the project p, an id that ends in -a or -b belongs to that shard.
BY_SUFFIX = {"a": ["projects/p/*/*-a", "projects/p/locations/*/queues/*-a", "projects/only-a"],
             "b": ["projects/p/*/*-b", "projects/p/locations/*/queues/*-b"], "main": None}
NOWHERE = {"http_request": {"url": "http://127.0.0.1:9/"}, "schedule_time": {"seconds": int(time.time()) + 86400}}


def queue(id_):
    return f"{LOCATION}/queues/{id_}"


def topic(id_):
    return f"{PROJECT}/topics/{id_}"


def subscription(id_):
    return f"{PROJECT}/subscriptions/{id_}"


class ShardClients(Clients):
    def __init__(self, node):
        super().__init__(node.address)
        self.tasks = tasks_v2.CloudTasksClient(transport=CloudTasksGrpcTransport(channel=self.channel))
        self.beta = tasks_v2beta3.CloudTasksClient(transport=BetaTransport(channel=self.channel))

    def create_queue(self, name):
        return self.tasks.create_queue(parent=name.rsplit("/", 2)[0], queue={"name": name})

    def create_pair(self, id_):
        self.publisher.create_topic(name=topic(id_))
        self.subscriber.create_subscription(name=subscription(id_), topic=topic(id_))


class ShardCase(unittest.TestCase):
    def shards(self, layout=None, *arguments, **options):
        """Shards that are not started yet."""
        shards = Shards(BINARY, layout or BY_SUFFIX, *arguments, **options)
        self.addCleanup(shards.close)
        return shards

    def clients(self, node):
        clients = ShardClients(node)
        self.addCleanup(clients.channel.close)
        return clients

    def call(self, node, method, path, body=None, status=200, headers=None):
        code, text = node.http(method, path, body, headers)
        self.assertEqual(code, status, text)
        return json.loads(text)

    def error(self, node, method, path, body=None, status=503):
        return self.call(node, method, path, body, status)["error"]["message"]

    def await_error(self, node, path, text):
        wait_until(lambda: text in node.http("GET", path)[1], SOON, lambda: node.http("GET", path)[1])

    def await_log(self, node, text):
        wait_until(lambda: text in node.output(), SOON, lambda: f"no {text!r} in:\n{node.output()}")

    def held_by(self, node):
        """The queues and subscriptions in the node's own engine."""
        lines = node.http("GET", "/metrics")[1].splitlines()
        return sorted(line.split('"')[1] for line in lines
                      if line.startswith(("sluice_queue_tasks{", "sluice_subscription_backlog")))
