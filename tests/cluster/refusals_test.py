# SPDX-License-Identifier: Apache-2.0
"""Nodes and topics that do not belong together are refused at the start, and the advice of each refusal works."""

import shutil

from calls import send_request
from cluster_case import ClusterCase, NodeClients
from server import Server


class RefusalsTest(ClusterCase):
    def stopped_node(self, topic=None):
        """The only node of a cluster, with one task."""
        node = self.start_cluster(1, topic).owner()
        NodeClients(node).create_paused_queue().create_task(b"first")
        node.stop()
        return node

    def add_copy(self, cluster, node, *arguments):
        copy = cluster.add(*arguments)
        shutil.copytree(node.data_dir, copy.data_dir)
        return copy

    def test_topic_with_foreign_records_stays_as_it_is(self):
        self.brokers.produce(self.topic, [b'{"order": 1}'])
        self.assert_refused(self.start_cluster(0).add(), "records of another program", "new journal")
        self.assertEqual(len(self.brokers.records(self.topic)), 1)

    def test_other_clusters_and_older_formats(self):
        other_topic = self.new_topic()
        other = self.stopped_node(other_topic)
        cluster = self.start_cluster(1)
        clients = NodeClients(cluster.owner()).create_paused_queue()
        for _ in self.brokers.records(other_topic):  # so that it has the other's offset
            clients.create_task(b"")
        self.assert_refused(self.add_copy(cluster, other), "belongs to another cluster", "--data-dir")
        self.assert_refused(cluster.add("--cluster-name", "test"), "two clusters cannot share a journal")
        for check in [], ["--check"]:
            self.assert_refused(cluster.add("--cluster-format", "6", *check), "6 is outside 7 to", code=2)
        self.brokers.produce(self.topic, [b"a slip of the hand"])
        clients.create_task(b"still works")
        self.assertIn(b"still works", clients.task_bodies())

    def test_old_records_and_a_lost_tail(self):
        node = self.stopped_node()
        records = self.brokers.records(self.topic)
        without_head, without_tail = self.new_topic(), self.new_topic()
        self.brokers.produce(without_head, records[2:])
        self.brokers.produce(without_tail, records[:2])
        self.assert_refused(self.start_cluster(0, without_head).add(), "old records")
        self.assert_refused(self.add_copy(self.start_cluster(0, self.new_topic()), node), "check --journal", "--cluster-adopt")
        ahead = self.add_copy(self.start_cluster(0, without_tail), node).start()
        self.command(ahead, "cluster", "recover", "--from", ahead.address)
        self.assertEqual(NodeClients(ahead).task_bodies(), [b"first"])

        rebuilt = self.start_cluster(0, self.new_topic())
        self.add_copy(rebuilt, node, "--cluster-adopt").start()
        founder = rebuilt.owner()
        NodeClients(founder).create_task(b"second")
        rebuilt.add()
        rebuilt.start()
        founder.stop()
        self.assertEqual(NodeClients(rebuilt.owner()).task_bodies(), [b"first", b"second"])

    def test_a_cluster_adopts_and_creates_resources_in_a_project_with_an_underscore(self):
        cluster, topics = self.start_cluster(0), "/v1/projects/test_project/topics"
        node = cluster.add("--cluster-adopt", "--project", "test_project", "--queues", "mail")
        alone = Server(self.binary, node.data_dir).start()
        send_request(alone.address, "PUT", f"{topics}/adopted", {})
        alone.stop()
        cluster.start()
        send_request(node.address, "PUT", f"{topics}/created", {})
        for path in f"{topics}/adopted", f"{topics}/created", "/v2/projects/test_project/locations/local/queues/mail":
            send_request(node.address, "GET", path)

    def test_node_runs_alone_only_on_request_and_cannot_return(self):
        node = self.stopped_node()
        self.assert_refused(Server(self.binary, node.data_dir), "--journal", "--cluster-detach", "at offset")
        for arguments in (["--cluster-detach"], []):
            alone = Server(self.binary, node.data_dir, *arguments).start()
            self.assertEqual(NodeClients(alone).task_bodies(), [b"first"])
            alone.stop()
        self.assert_refused(node, "not from the cluster of this journal")
