# SPDX-License-Identifier: Apache-2.0
"""A node with an empty, outdated or damaged disk gets new data by itself, and only from its own cluster."""

import json
import os
import pathlib
import shutil
import tempfile
import unittest

import namespaces
from buckets import Minio, MockS3
from cluster_case import NodeClients, PostgresCase, set_aside
from pubsub import metric
from server import READY_SECONDS, Server, wait_until
from traffic import Traffic


def overwrite(path, old):
    path.write_bytes(path.read_bytes().replace(old, bytes(len(old))))


class CopyTest(PostgresCase):
    def age(self, cluster):
        """Creates two tasks, and lets the journal expire up to the second."""
        clients = NodeClients(cluster.owner()).create_paused_queue()
        clients.create_task(b"expired")
        first = self.sql("SELECT max(record_offset) + 1 FROM {t}")
        clients.create_task(b"kept")
        self.await_kept(cluster)
        self.sql(f"DELETE FROM {{t}} WHERE record_offset < {first}")

    def assert_serves_alone(self, cluster, node, *more):
        for other in cluster.nodes:
            if other is not node and other.is_running:
                other.stop()
        self.assertEqual(NodeClients(cluster.owner()).task_bodies(), [b"expired", b"kept", *more])

    def test_empty_outdated_and_damaged_nodes_join_at_the_same_time(self):
        cluster = self.start_cluster()
        owner, (outdated, damaged) = cluster.owner(), cluster.standbys()
        owner.http("PUT", "/v1/projects/p/topics/early", {})
        self.await_kept(cluster)
        outdated.stop()
        self.age(cluster)
        damaged.stop()
        for path in pathlib.Path(damaged.data_dir).rglob("*"):
            if path.is_file():
                path.write_bytes(os.urandom(100))
        self.assert_refused(Server(self.binary, damaged.data_dir, "--journal", self.url + "_typo", "--advertise", damaged.address), "check --journal")
        self.new_cluster(self.url + "_other", size=1).start()
        for node in outdated, damaged:
            self.assert_refused(Server(self.binary, node.data_dir, "--journal", self.url + "_other", "--advertise", node.address),
                                "belongs to another cluster")
            self.assertEqual(set_aside(node), [])

        empty = cluster.add()
        cluster.start()
        self.assertEqual([len(set_aside(node)) for node in (empty, outdated, damaged)], [0, 1, 1])
        self.assertRegex(empty.whole_output(), r"(?s)copy_needed.*copy_progress .* total=\d+.*copy_verified")
        self.assertEqual(list(pathlib.Path(owner.data_dir).glob("copy.*/*")), [])
        self.assert_serves_alone(cluster, damaged)
        old = Server(self.binary, str(set_aside(outdated)[0]), "--cluster-detach").start()
        self.addCleanup(old.stop)
        NodeClients(old).publisher.get_topic(topic="projects/p/topics/early")

    def test_damage_that_appears_only_at_a_read_is_repaired_at_the_next_start(self):
        cluster = self.start_cluster(1)
        node, body = cluster.owner(), os.urandom(90_000)
        NodeClients(node).create_paused_queue().create_task(body)
        node.stop()
        for path in pathlib.Path(node.data_dir, "store").iterdir():
            overwrite(path, body[5000:5100])
        node.start()
        wait_until(lambda: node.http("GET", "/v2/projects/p/locations/l/queues/held/tasks?responseView=FULL") and not node.is_running,
                   READY_SECONDS, node.output)
        self.assertEqual(NodeClients(cluster.start().owner()).task_bodies(), [body])
        self.assertIn("copy_verified from=journal", node.whole_output())

    def test_all_disks_are_restored_from_the_newest_sound_backup(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        cluster = self.new_cluster(self.url, "--backup-to", str(folder), "--backup-interval", "1s", "--backup-keep", "999", size=2).start()
        owner = cluster.owner()
        Traffic(owner.address).create("events").publish("events", [b"a message in the log"])
        self.age(cluster)
        written = owner.whole_output().count("backup_written")
        wait_until(lambda: owner.whole_output().count("backup_written") >= written + 3, READY_SECONDS, owner.output)
        self.assertEqual(metric(owner, "sluice_cluster_restorable"), 1)
        [group] = json.loads(cluster.standbys()[0].http("GET", "/admin/v1/nodes")[1])["groups"]
        self.assertLess(group["cluster"]["backups"]["newest_age_seconds"], READY_SECONDS)
        NodeClients(owner).create_task(b"later")
        for node in cluster.nodes:
            node.kill()
            shutil.rmtree(node.data_dir)
        newest = max(folder.glob("*Z"))
        for path in newest.glob("log/*"):
            overwrite(path, b"a message in the log")
        self.assert_serves_alone(cluster.start(), owner, b"later")
        self.assertEqual(Traffic(owner.address).bodies("events", 1), [b"a message in the log"])
        self.assertIn(f"copy_failed from={newest}", "".join(node.whole_output() for node in cluster.nodes))

    def test_a_node_writes_no_last_backup(self):
        bucket = MockS3()
        self.addCleanup(bucket.close)
        cluster = self.new_cluster(self.url, "--backup-to", bucket.url, size=1)
        cluster.nodes[0].environment = {**os.environ, **bucket.environment}
        owner = cluster.start().owner()
        wait_until(lambda: "backup_written" in owner.whole_output(), READY_SECONDS, owner.output)
        owner.stop()
        self.assertEqual(len(bucket.names("backups")), 1)

    def test_all_disks_are_restored_from_a_bucket_that_two_owners_have_written(self):
        store = Minio(pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())))
        self.addCleanup(store.close)
        cluster = self.new_cluster(self.url, "--backup-to", store.url, "--backup-interval", "1s", size=2)
        for node in cluster.nodes:
            node.environment = {**os.environ, **store.environment}
        first = cluster.start().owner()
        self.age(cluster)
        wait_until(lambda: "backup_written" in first.whole_output(), READY_SECONDS, first.output)
        first.stop()
        second = cluster.owner()
        wait_until(lambda: "backup_written" in second.whole_output(), READY_SECONDS, second.output)
        self.assertEqual((len({name.split("/")[0] for name in store.objects()}), metric(second, "sluice_cluster_restorable")), (1, 1))
        NodeClients(second).create_task(b"later")
        second.kill()
        for node in cluster.nodes:
            shutil.rmtree(node.data_dir)
        self.assert_serves_alone(cluster.start(), first, b"later")

    def test_a_node_with_a_damaged_log_fetches_a_copy_or_else_keeps_its_data(self):
        cluster = self.start_cluster(2)
        bodies = [b"message %02d " % number + bytes(100_000) for number in range(40)]
        traffic = Traffic(cluster.owner().address).create("events")
        for body in bodies:
            traffic.publish("events", [body])
        self.age(cluster)

        def damage(*nodes):
            for node in nodes:
                node.stop()
                overwrite(min(pathlib.Path(node.data_dir).glob("log/*.log")), b"message 03")
            for node in nodes:
                node.start()
        [standby] = cluster.standbys()
        damage(standby)
        self.await_output(standby, "copy_verified")
        wait_until(lambda: set_aside(standby), READY_SECONDS, standby.output)
        wait_until(lambda: "WARN data_set_aside" in standby.whole_output(), READY_SECONDS, standby.output)
        cluster.settle()
        damage(*cluster.nodes)
        wait_until(lambda: any("keeps its own data" in node.whole_output() for node in cluster.nodes), 2 * READY_SECONDS, cluster.output)
        self.assertEqual(NodeClients(cluster.owner()).task_bodies(), [b"expired", b"kept"])

    def test_a_node_without_a_source_waits_and_says_why(self):
        cluster = self.start_cluster(1)
        owner = cluster.owner()
        self.assertIn("cluster_not_restorable", owner.whole_output())
        self.assertEqual(metric(owner, "sluice_cluster_restorable"), 0)
        self.age(cluster)
        owner.stop()
        empty = cluster.add().start()
        wait_until(lambda: "backup.to is not set" in self.command(empty, "cluster").stdout, READY_SECONDS, empty.output)
        self.assertEqual([empty.http("GET", path)[0] for path in ("/", "/readyz")], [200, 503])
        self.assertEqual(metric(empty, "sluice_cluster_needs_copy"), 1)
        self.assertIn("no usable data", self.command(empty, "cluster", "recover", "--from", empty.address, code=1).stderr)
        self.assert_serves_alone(cluster.start(), empty)

    @unittest.skipUnless(namespaces.can_create(), "a small file system needs root")
    def test_backups_must_be_more_frequent_than_the_journals_retention(self):
        for interval, is_too_long in ("59m", False), ("1h", True):
            folder = self.enterContext(tempfile.TemporaryDirectory())
            owner = self.new_cluster(f"{self.url}_{interval}", "--cluster-retention", "1h", "--backup-to", folder,
                                     "--backup-interval", interval, size=1).start().owner()
            self.await_output(owner, "backup_written")
            self.assertEqual("backup.interval is not shorter" in owner.whole_output(), is_too_long, owner.output())

    def test_a_node_without_room_stops(self):
        cluster = self.start_cluster(1)
        self.age(cluster)
        node = cluster.add()
        os.mkdir(node.data_dir)
        mounts = self.enterContext(namespaces.Namespace("mount"))
        mounts.run("mount", "-t", "tmpfs", "-o", "size=64m", "tmpfs", node.data_dir)
        self.assert_refused(node, "MiB free, but the copy from", "add space", code=1, launcher=mounts.launcher)
