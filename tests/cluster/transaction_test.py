# SPDX-License-Identifier: Apache-2.0
"""Another program's transactions in the topic do not stop a cluster."""

from cluster_case import ClusterCase, NodeClients
from confluent_kafka import Producer
from kafka import WAIT_SECONDS
from pubsub import metric
from server import wait_until


class TransactionTest(ClusterCase):
    def begin(self, producer, value):
        producer.begin_transaction()
        producer.produce(self.topic, value)
        self.assertEqual(producer.flush(WAIT_SECONDS), 0)

    def test_open_aborted_and_committed_transactions(self):
        other = Producer({**self.brokers.client_settings(), "transactional.id": self.topic,
                          "transaction.timeout.ms": 900_000})
        other.init_transactions(WAIT_SECONDS)
        cluster = self.start_cluster(1)
        node = cluster.owner()
        NodeClients(node).create_paused_queue()

        self.begin(other, b"open")
        NodeClients(cluster.owner()).create_task(b"while open")
        wait_until(lambda: metric(node, "sluice_cluster_foreign_records_total") == 1, WAIT_SECONDS, node.output)
        wait_until(lambda: "WARN journal_has_foreign_records" in node.whole_output(), WAIT_SECONDS, node.output)
        node.stop()
        NodeClients(cluster.start().owner()).create_task(b"started while open")
        other.abort_transaction(WAIT_SECONDS)
        node.stop()

        self.begin(other, b"committed")
        other.commit_transaction(WAIT_SECONDS)
        wait_until(lambda: b"committed" in self.brokers.records(self.topic), WAIT_SECONDS,
                   lambda: "the marker was not written")
        clients = NodeClients(cluster.start().owner())  # the last offset is a marker
        self.assertEqual(clients.task_bodies(), [b"started while open", b"while open"])
