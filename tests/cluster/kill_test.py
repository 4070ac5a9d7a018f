# SPDX-License-Identifier: Apache-2.0
"""Three nodes and the servers of their journal are killed under load of Google's clients. Each call goes to a random node.

No acknowledged task or message is lost, keys keep their order, and nothing comes again after a confirmed
exactly-once acknowledgement. SLUICE_SOAK_CLUSTER_ROUNDS sets the number of faults; without it each happens once.
"""

import contextlib
import os
import random
import shutil

import pubsub_load
from cluster_case import QUEUE, ClusterCase, NodeClients, PostgresCase
from google.api_core import exceptions
from pubsub import backlog
from server import Target, wait_until

SENT_QUEUE = QUEUE + "-sent"
PROGRESS_SECONDS = 120


class AnyNode:
    def __init__(self, cluster):
        self._all = [NodeClients(node) for node in cluster.nodes]

    def __getattr__(self, client):
        return getattr(random.choice(self._all), client)


class TaskWriter:
    """Creates tasks that stay in a paused queue, and tasks that are sent."""

    def __init__(self, target):
        self.url = target.url
        self.count = 0
        self.acknowledged = {QUEUE: set(), SENT_QUEUE: set()}

    def run(self, clients, stop):
        while not stop.wait(0.01):
            self.count += 1
            queue, body = random.choice([QUEUE, SENT_QUEUE]), b"%d" % self.count
            try:
                clients.tasks.create_task(parent=queue, task={"http_request": {"url": self.url, "body": body}},
                                          timeout=10)
            except exceptions.GoogleAPICallError:
                continue
            self.acknowledged[queue].add(body)


class Kills:
    """Needs `kill_journal_server()`, after which the journal must recover, and its share of the faults, `JOURNAL_WEIGHT`."""

    def new_cluster(self, *arguments, **options):
        cluster = super().new_cluster(*arguments, **options)
        for node in cluster.nodes:
            node.has_many_cores = True
        return cluster

    def kill_owner(self):
        self.cluster.owner().kill()

    def kill_standby(self):
        random.choice(self.cluster.standbys()).kill()

    def kill_all_nodes(self):
        for node in self.cluster.nodes:
            node.kill()
        random.choice(self.cluster.nodes).start()

    def lose_disk_of_next_owner(self):
        for node in self.cluster.standbys():
            node.kill()
        shutil.rmtree(node.data_dir)
        self.kill_owner()
        node.start()

    def kill_owner_and_journal_server(self):
        self.kill_owner()
        self.kill_journal_server()

    def faults(self):
        yield from (self.kill_owner, self.kill_standby, self.lose_disk_of_next_owner, self.kill_journal_server)
        rounds = int(os.environ.get("SLUICE_SOAK_CLUSTER_ROUNDS", "4"))
        weights = {self.kill_owner: 11, self.kill_standby: 4, self.kill_all_nodes: 2, self.lose_disk_of_next_owner: 1,
                   self.kill_journal_server: self.JOURNAL_WEIGHT, self.kill_owner_and_journal_server: self.JOURNAL_WEIGHT}
        yield from random.Random(1).choices(list(weights), list(weights.values()), k=rounds - 4)

    def run_rounds(self, counts):
        """`counts` returns numbers that all grow while the cluster works."""

        def await_progress():
            goals = [count + 5 for count in counts()]
            wait_until(lambda: all(count >= goal for count, goal in zip(counts(), goals)), PROGRESS_SECONDS,
                       lambda: f"no progress: {counts()} of {goals}\n{self.cluster.output()}")

        for number, fault in enumerate(self.faults(), 1):
            await_progress()
            print(f"round {number}: {fault.__name__}", flush=True)
            with contextlib.ExitStack() as self.repairs:
                fault()
                alive = [node for node in self.cluster.nodes if node.is_running]
                await_progress()
            self.assertTrue(all(node.is_running for node in alive), self.cluster.output())
            self.cluster.start()

    def test_nothing_acknowledged_is_lost(self):
        self.cluster = self.start_cluster()
        target = Target()
        self.addCleanup(target.close)
        clients = AnyNode(self.cluster)
        pubsub_load.create_resources(clients)
        clients.create_paused_queue()
        clients.tasks.create_queue(parent=QUEUE.rsplit("/", 2)[0], queue={"name": SENT_QUEUE})
        writer, publisher = TaskWriter(target), pubsub_load.Publisher(pause=0.1)
        subscribers = [pubsub_load.Subscriber(kind, random.Random(1)) for kind in pubsub_load.KINDS]

        with pubsub_load.running(clients, [writer, publisher, *subscribers]):
            self.run_rounds(lambda: [len(writer.acknowledged[QUEUE]), len(publisher.acknowledged)])

        pubsub_load.drain(clients, publisher, subscribers)
        pubsub_load.check(publisher, subscribers)
        self.assertFalse(writer.acknowledged[QUEUE] - set(clients.task_bodies()))
        wait_until(lambda: writer.acknowledged[SENT_QUEUE] <= set(target.bodies()), PROGRESS_SECONDS,
                   lambda: f"never sent: {writer.acknowledged[SENT_QUEUE] - set(target.bodies())}")
        print(f"{sum(map(len, writer.acknowledged.values()))} tasks and {len(publisher.acknowledged)} messages "
              f"acknowledged, {len(subscribers[-1].confirmed)} exactly-once acknowledgements confirmed")


class PostgresKillTest(Kills, PostgresCase):
    JOURNAL_WEIGHT = 3

    def kill_journal_server(self):
        self.database.kill()
        self.database.start()


class KafkaKillTest(Kills, ClusterCase):
    JOURNAL_WEIGHT = 1  # a broker takes long to start

    def kill_journal_server(self):
        leader = self.brokers.leader(self.topic)
        self.brokers.kill(leader)
        self.repairs.callback(self.brokers.wait_in_sync, self.topic)
        self.repairs.callback(self.brokers.start, leader)

    def test_exactly_once_id_of_one_owner_is_confirmed_by_the_next_and_holds_on_the_third(self):
        cluster = self.start_cluster()
        once = pubsub_load.name_of("once")
        first = NodeClients(cluster.owner())
        pubsub_load.create_resources(first)
        first.publisher.publish(topic=pubsub_load.TOPIC, messages=[{"data": b"done"}, {"data": b"open"}])
        done, still_open = (each.ack_id for each in first.pull(once, 2))
        first.subscriber.modify_ack_deadline(subscription=once, ack_ids=[done, still_open], ack_deadline_seconds=600)
        cluster.owner().kill()
        NodeClients(cluster.owner()).subscriber.acknowledge(subscription=once, ack_ids=[done])
        cluster.owner().kill()
        third = NodeClients(cluster.owner())
        third.subscriber.modify_ack_deadline(subscription=once, ack_ids=[still_open], ack_deadline_seconds=0)
        self.assertEqual([each.message.data for each in third.pull(once, 1)], [b"open"])
        self.assertEqual(backlog(cluster.owner(), once), 1)
