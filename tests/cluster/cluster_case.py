# SPDX-License-Identifier: Apache-2.0
"""Tests with a journal of their own: a topic on the shared brokers, or a table in the shared PostgreSQL."""

import itertools
import json
import pathlib
import unittest

from google.cloud import tasks_v2
from google.cloud.tasks_v2.services.cloud_tasks.transports import CloudTasksGrpcTransport

from calls import run_program
from cluster import Cluster
from kafka import shared_brokers
from options import BINARY
from postgres import JOURNAL_USER, shared_postgres
from pubsub import SOON, Clients
from server import READY_SECONDS, wait_until

QUEUE = "projects/p/locations/l/queues/held"
JOURNAL_NUMBERS = itertools.count()


def set_aside(node):
    return sorted(pathlib.Path(node.data_dir).glob("replaced-*"))


class NodeClients(Clients):
    def __init__(self, node):
        super().__init__(node.address)
        self.tasks = tasks_v2.CloudTasksClient(transport=CloudTasksGrpcTransport(channel=self.channel))

    def create_paused_queue(self):
        self.tasks.create_queue(parent=QUEUE.rsplit("/", 2)[0], queue={"name": QUEUE})
        self.tasks.pause_queue(name=QUEUE)
        return self

    def create_task(self, body):
        self.tasks.create_task(parent=QUEUE, task={"http_request": {"url": "http://127.0.0.1:9/", "body": body}})

    def task_bodies(self):
        tasks = self.tasks.list_tasks(request={"parent": QUEUE, "response_view": "FULL", "page_size": 1000})
        return sorted(task.http_request.body for task in tasks)

    def pull(self, subscription, count):
        got = []

        def is_enough():
            got.extend(self.subscriber.pull(subscription=subscription, max_messages=100).received_messages)
            return len(got) >= count
        wait_until(is_enough, SOON, lambda: f"{len(got)} of {count} messages came")
        return got


class NodeCase(unittest.TestCase):
    def setUp(self):
        self.binary = BINARY

    def new_cluster(self, url, *arguments, size=3):
        cluster = Cluster(self.binary, url, *arguments, size=size)
        self.addCleanup(cluster.close)
        return cluster

    def command(self, node, *arguments, code=0):
        done = run_program(self.binary, *arguments, "--server", node.address, code=None, timeout=120)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr + node.output())
        return done

    def back_up(self, node, folder):
        self.command(node, "backup", folder)

    def await_kept(self, cluster):
        """Waits for two more links, after which the standbys have stored all earlier frames."""
        goal = cluster.status()["nodes"][0]["offset"] + 2
        wait_until(lambda: all(each["offset"] >= goal for each in cluster.status()["nodes"]
                               if each["address"] in {node.address for node in cluster.standbys()}), READY_SECONDS, cluster.output)

    def await_states(self, node, *states):
        """Waits until `node` sees nodes in exactly these states. Returns the sources of a recovery."""
        sources = []

        def are_seen():
            code, text = node.http("GET", "/admin/v1/cluster:recover")
            sources[:] = json.loads(text)["sources"] if code == 200 else []
            return sorted(each["state"] for each in sources[1:]) == sorted(states)
        wait_until(are_seen, READY_SECONDS, lambda: f"{sources}\n{node.output()}")
        return sources

    def assert_refused(self, node, *words, code=4, launcher=()):
        """The node ends by itself, by default with the exit code for data that cannot be used. Returns its output."""
        done = run_program(*launcher, self.binary, "serve", "--listen", f"127.0.0.1:{node.port or 0}", "--data-dir",
                           node.data_dir, *node.arguments, code=code)
        for each in words:
            self.assertIn(each, done.stderr)
        return done.stdout + done.stderr


class ClusterCase(NodeCase):
    """On Kafka."""

    def setUp(self):
        super().setUp()
        self.brokers = shared_brokers()
        self.topic = self.new_topic()

    def new_topic(self):
        topic = f"journal-{next(JOURNAL_NUMBERS)}"
        self.brokers.create_topic(topic)
        return topic

    def start_cluster(self, size=3, topic=None):
        return self.new_cluster(self.brokers.url(topic or self.topic), size=size).start()


class PostgresCase(NodeCase):
    def setUp(self):
        super().setUp()
        self.database = shared_postgres()
        self.table = f"journal_{next(JOURNAL_NUMBERS)}"
        self.url = self.database.journal_url(self.table)

    def start_cluster(self, size=3):
        return self.new_cluster(self.url, size=size).start()

    def sql(self, statement):
        """As the user of the nodes. `{t}` stands for the table."""
        return self.database.query(statement.format(t=self.table), JOURNAL_USER)

    def await_sql(self, statement, result):
        self.database.await_result(statement.format(t=self.table), result, JOURNAL_USER)

    def await_output(self, node, text):
        wait_until(lambda: text in node.output(), READY_SECONDS, node.output)
