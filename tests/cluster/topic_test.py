# SPDX-License-Identifier: Apache-2.0
"""A node refuses a topic that cannot keep its promises and says what to do. It reaches brokers with TLS and SASL."""

import pathlib
import tempfile
import time
import unittest

from calls import run_program
from certificates import Authority
from cluster import Cluster
from kafka import PASSWORD, shared_brokers
from options import BINARY
from ports import free_ports


class TopicTest(unittest.TestCase):
    def setUp(self):
        self.binary = BINARY
        self.brokers = shared_brokers()
        self.topic = self.id()
        folder = tempfile.TemporaryDirectory(prefix="sluice-test-")
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        self.secure = self.brokers.secure_properties.read_text()

    def refusal(self, url, *arguments):
        address = f"127.0.0.1:{free_ports(1)[0]}"
        done = run_program(self.binary, "serve", "--listen", address, "--data-dir", self.folder / "data", "--journal", url,
                           *arguments, code=None)
        self.assertGreater(done.returncode, 0, done.stderr)
        self.assertNotIn(PASSWORD, done.stdout + done.stderr)
        return done.stderr

    def properties(self, text):
        """The arguments for a file as Notepad saves it."""
        path = self.folder / "kafka.properties"
        path.write_bytes(text.replace("\n", "\r\n").encode("utf-8-sig"))
        return "--journal-properties", str(path)

    def secure_refusal(self, properties):
        return self.refusal(self.brokers.secure_url(self.topic), *self.properties(properties))

    def test_missing_topic_is_not_created(self):
        self.assertRegex(self.refusal(self.brokers.url(self.topic)), f"kafka-topics.sh .* --create --topic {self.topic} ")
        self.brokers.create_topic(self.topic)

    def test_unfit_topics(self):
        for number, (shape, advice) in enumerate([
            ({"partitions": 2}, "has 2 partitions"),
            ({"replicas": 2}, "replication factor of 2"),
            ({"config": {"min.insync.replicas": 1}}, "--add-config min.insync.replicas=2"),
            ({"config": {"cleanup.policy": "delete,compact"}}, "--add-config cleanup.policy=delete"),
            ({"config": {"unclean.leader.election.enable": "true"}}, "--add-config unclean.leader.election.enable=false"),
            ({"config": {"max.message.bytes": 500_000}}, "--add-config max.message.bytes=1000000"),
        ]):
            with self.subTest(shape):
                topic = f"{self.topic}-{number}"
                self.brokers.create_topic(topic, **shape)
                self.assertIn(advice, self.refusal(self.brokers.url(topic)))

    def test_wrong_properties(self):
        stranger = Authority(self.folder, "stranger").certificate
        without_authority = self.secure.replace("ssl.ca.", "#")
        for properties, words in [
            (self.secure.replace(PASSWORD, PASSWORD + "x"), "refuse the credentials"),
            (f"{without_authority}ssl.ca.location={stranger}", "TLS with the brokers fails"),
            (f"{without_authority}ssl.ca.location={self.folder}/missing", "ssl.ca.location"),
            (self.secure + "acks=1", "kafka.properties:6: remove acks"),
            (f'sasl.jaas.config=Module required password="{PASSWORD}";', "use sasl.username and sasl.password"),
        ]:
            with self.subTest(words):
                self.assertIn(words, self.secure_refusal(properties))

    def test_records_are_compressed_unless_the_properties_say_otherwise(self):
        task = {"task": {"httpRequest": {"url": "http://127.0.0.1:9/", "body": "eHh4" * 30_000},
                         "scheduleTime": time.strftime("%FT%TZ", time.gmtime(time.time() + 3600))}}
        for topic, properties, sizes in [("compressed", "", range(30_000)),
                                         ("plain", "compression.codec=none", range(90_000, 120_000))]:
            self.brokers.create_topic(topic)
            arguments = ("--queues", "mail", *self.properties(properties))
            with Cluster(self.binary, self.brokers.url(topic), *arguments, size=1) as cluster:
                code, text = cluster.owner().http("POST", "/v2/projects/local/locations/local/queues/mail/tasks", task)
                self.assertEqual(code, 200, text)
            self.assertIn(self.brokers.stored_bytes(topic), sizes)

    def test_node_needs_three_permissions_and_then_works_over_tls_and_sasl(self):
        self.brokers.create_topic(self.topic)
        self.brokers.allow(self.topic, "READ")
        self.assertIn("the operation DescribeConfigs", self.secure_refusal(self.secure))
        self.brokers.allow(self.topic, "DESCRIBE_CONFIGS")
        self.assertIn("the operation Write", self.secure_refusal(self.secure))
        self.brokers.allow(self.topic, "WRITE")
        arguments = self.properties(self.secure + "compression.type=zstd")
        with Cluster(self.binary, self.brokers.secure_url(self.topic), *arguments, size=2) as cluster:
            self.assertEqual(cluster.owner().http("PUT", "/v1/projects/p/topics/kept", {})[0], 200)
            cluster.owner().stop()
            self.assertEqual(cluster.owner().http("GET", "/v1/projects/p/topics/kept")[0], 200)
