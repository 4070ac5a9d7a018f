# SPDX-License-Identifier: Apache-2.0
"""Nodes with brokers that are partitioned, old, limited or unencrypted. soak/partition_test.py uses real ones."""

import concurrent.futures
import pathlib
import unittest

import sink
from calls import run_program
from cluster import Cluster
from kafka_fake import ALL_REPLICAS, DESCRIBE_CONFIGS, INVALID_REQUEST, NOT_ENOUGH_REPLICAS_AFTER_APPEND, TOPIC, FakeBrokers
from options import BINARY
from server import READY_SECONDS, Server, wait_until

TOPICS = "/v1/projects/p/topics"
NAME_FOR_LOOPBACK = "0x7f000001"  # resolves to 127.0.0.1 without a name server, but does not look local


def log_of(*nodes):
    return "".join(pathlib.Path(node.data_dir + ".out").read_text() for node in nodes)


class BrokersTest(unittest.TestCase):
    def setUp(self):
        self.binary = BINARY

    def new_brokers(self, **options):
        brokers = FakeBrokers(**options)
        self.addCleanup(brokers.close)
        return brokers

    def new_cluster(self, url, *arguments, size=1):
        cluster = Cluster(self.binary, url, *arguments, size=size)
        self.addCleanup(cluster.close)
        return cluster

    def create(self, cluster, name):
        wait_until(lambda: cluster.owner().http("PUT", f"{TOPICS}/{name}", {})[0] in (200, 409), READY_SECONDS,
                   cluster.output)

    def refusal(self, node):
        return run_program(self.binary, "serve", "--listen", node.address, "--data-dir", node.data_dir, *node.arguments,
                           code=2, timeout=90).stderr

    def test_nodes_leave_a_leader_that_is_cut_from_its_peers(self):
        brokers = self.new_brokers()
        cluster = self.new_cluster(brokers.url(), "--cluster-lease", "1s", size=2).start()
        self.create(cluster, "before")
        for name in ("first", "second"):  # the second election returns to the broker at which the nodes began
            brokers.isolate_leader()
            wait_until(lambda: not any(node.is_ready() for node in cluster.nodes), READY_SECONDS, cluster.output)
            wait_until(lambda: "cut off from the other brokers" in log_of(*cluster.nodes), READY_SECONDS, cluster.output)
            brokers.elect()
            self.create(cluster, name)
            brokers.heal()
        cluster.owner().kill()
        for name in ("before", "first", "second"):
            wait_until(lambda: cluster.owner().http("GET", f"{TOPICS}/{name}")[0] == 200, READY_SECONDS, cluster.output)

    def test_node_that_starts_at_a_former_leader_does_not_see_a_lost_tail(self):
        brokers = self.new_brokers()
        former = brokers.isolate_leader()
        brokers.elect()
        cluster = self.new_cluster(brokers.url(former + 1)).start()
        self.create(cluster, "kept")
        node = cluster.owner()
        node.stop()
        node.arguments = ["--journal", brokers.url(former)]
        self.assertEqual(cluster.start().owner().http("GET", f"{TOPICS}/kept")[0], 200)

    def test_frame_that_one_broker_has_is_not_acknowledged(self):
        brokers = self.new_brokers()
        # A new owner reads the topic for one lease.
        owner = self.new_cluster(brokers.url(), "--cluster-lease", "1m").start().owner()
        self.assertEqual(owner.http("PUT", f"{TOPICS}/two-copies", {})[0], 200)
        self.assertEqual(brokers.acks, {ALL_REPLICAS})
        with concurrent.futures.ThreadPoolExecutor() as threads:
            brokers.append_error = NOT_ENOUGH_REPLICAS_AFTER_APPEND
            stored = len(brokers.batches)
            call = threads.submit(owner.http, "PUT", f"{TOPICS}/one-copy", {})
            wait_until(lambda: len(brokers.batches) >= stored + 6, READY_SECONDS, owner.output)  # retries
            self.assertFalse(call.done() and call.result()[0] == 200)
            brokers.append_error = 0
        wait_until(lambda: owner.http("GET", f"{TOPICS}/one-copy")[0] == 200, READY_SECONDS, owner.output)

    def test_brokers_without_describe_configs_need_a_flag(self):
        lacking, refusing = self.new_brokers(count=1), self.new_brokers()
        del lacking.versions[DESCRIBE_CONFIGS]
        refusing.describe_configs_error = INVALID_REQUEST
        for brokers in (lacking, refusing):
            cluster = self.new_cluster(brokers.url())
            node = cluster.nodes[0]
            self.assertRegex(self.refusal(node), "do not support DescribeConfigs.*--cluster-skip-topic-check")
            node.arguments.append("--cluster-skip-topic-check")
            self.create(cluster.start(), "works")
            wait_until(lambda: "acknowledged changes can be lost" in log_of(node), READY_SECONDS, node.output)

    def test_plaintext_to_other_machines_gets_a_warning(self):
        local, advertising = self.new_brokers(), self.new_brokers(host=NAME_FOR_LOOPBACK)
        for url, warnings in ((local.url(), 0), (advertising.url(), 1),
                              (self.new_brokers().url(0).replace("127.0.0.1", NAME_FOR_LOOPBACK), 1)):
            with self.subTest(url):
                node = self.new_cluster(url).start().owner()
                wait_until(lambda: "cluster_changed" in log_of(node), READY_SECONDS, node.output)  # it follows warnings
                self.assertEqual(log_of(node).count("is not encrypted"), warnings, log_of(node))

    def test_sink_warns_of_plaintext_too(self):
        brokers = self.new_brokers(host=NAME_FOR_LOOPBACK)
        folder = self.new_cluster(brokers.url(), size=0).folder
        server = Server(self.binary, f"{folder}/data", "--queues", "mail").start()
        self.addCleanup(server.kill)
        code, output = sink.run_sink(
            self.binary, "--from", f"kafka:{TOPIC}", "--kafka.brokers", brokers.address(0), "--kafka.stop-at-end",
            "--endpoint", server.address, "--queue", "projects/local/locations/local/queues/mail",
            "--http.url", "http://127.0.0.1:9/", "--checkpoint-dir", f"{folder}/checkpoints")
        self.assertEqual(code, 0, output)
        self.assertIn("is not encrypted", output)
