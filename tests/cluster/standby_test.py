# SPDX-License-Identifier: Apache-2.0
"""What a standby has on its disk: large frames, old segments, backups, erased data."""

import os
import pathlib
import shutil
import tempfile

from cluster_case import ClusterCase, NodeClients, PostgresCase
from erased_customer import ErasedCustomer, await_sweeps, files_with_secret
from erased_items import ErasedItems
from log_collector import LogCollector
from pubsub import PROJECT, backlog
from server import wait_until
from traffic import Traffic

TOPIC, SUBSCRIPTION = f"{PROJECT}/topics/large", f"{PROJECT}/subscriptions/large"


def first_segment(node):
    return min(each.name for each in pathlib.Path(node.data_dir, "log").iterdir())


class ErasureTest(PostgresCase):
    def test_erased_bytes_leave_every_node_despite_a_failover(self):
        cluster = self.new_cluster(self.url, "--sweep-delay", "0s").start()
        owner, (standby, absent) = cluster.owner(), cluster.standbys()
        customer = ErasedCustomer(self, owner)
        wait_until(lambda: all(files_with_secret(node.data_dir) for node in cluster.nodes), 30, cluster.output)
        absent.stop()
        customer.erase()
        owner.kill()
        cluster.start()
        for node in owner, standby, absent:
            await_sweeps(node, 1)
        cluster.owner().stop()
        customer.server = cluster.owner()
        customer.check_other_work()

    def test_an_erased_task_and_message_leave_every_node_despite_a_failover(self):
        cluster = self.new_cluster(self.url, "--sweep-delay", "0s").start()
        owner, (standby, absent) = cluster.owner(), cluster.standbys()
        items = ErasedItems(self, owner)
        wait_until(lambda: all(files_with_secret(node.data_dir) for node in cluster.nodes), 30, cluster.output)
        absent.stop()
        standby.stop()
        items.erase_task()
        items.erase_message()
        owner.kill()
        cluster.start()
        for node in standby, absent:
            await_sweeps(node, 1)
        items.server = cluster.owner()
        items.check_other_work()


class BlockedLogTest(PostgresCase):
    def test_a_standby_whose_log_is_blocked_takes_over_and_returns_as_a_standby(self):
        cluster = self.start_cluster(size=1)
        first, blocked = cluster.owner(), cluster.add()
        NodeClients(first).create_paused_queue().create_task(b"kept")
        collector = self.enterContext(LogCollector(blocked))
        cluster.start()
        collector.block()
        first.stop()
        self.assertIs(cluster.owner(), blocked)
        self.assertEqual(NodeClients(blocked).task_bodies(), [b"kept"])
        cluster.start()
        self.command(blocked, "cluster", "hand-over")
        wait_until(first.is_ready, 60, cluster.output)
        cluster.settle()
        self.assertEqual(NodeClients(blocked).task_bodies(), [b"kept"])


class StandbyTest(ClusterCase):
    def test_frames_in_parts_are_kept_while_they_are_needed(self):
        cluster = self.start_cluster(2)
        owner, (standby,) = cluster.owner(), cluster.standbys()
        oldest = first_segment(standby)
        clients = NodeClients(owner)
        clients.publisher.create_topic(name=TOPIC)
        clients.subscriber.create_subscription(name=SUBSCRIPTION, topic=TOPIC)
        large = os.urandom(9_000_000)  # eleven records of the topic

        def publish(count):
            for _ in range(count):
                clients.publisher.publish(topic=TOPIC, messages=[{"data": large}])
        publish(1)
        clients.subscriber.acknowledge(subscription=SUBSCRIPTION, ack_ids=[clients.pull(SUBSCRIPTION, 1)[0].ack_id])
        publish(7)  # enough for a flush
        wait_until(lambda: first_segment(standby) > oldest, 90, lambda: f"{oldest} stays")

        owner.stop()
        self.assertEqual(backlog(cluster.owner(), SUBSCRIPTION), 7)
        self.assertTrue(all(each.message.data == large for each in NodeClients(standby).pull(SUBSCRIPTION, 7)))

    def test_a_standby_compacts_its_log_and_only_the_owner_writes_backups(self):
        backups = self.enterContext(tempfile.TemporaryDirectory())
        cluster = self.new_cluster(self.brokers.url(self.topic), "--backup-to", backups, size=2).start()
        owner, (standby,) = cluster.owner(), cluster.standbys()
        left = Traffic(owner.address).create("busy").pass_through("busy", 140)

        def is_moved():
            try:
                return any(b"left " in path.read_bytes() for path in pathlib.Path(standby.data_dir, "store").glob("*.sst"))
            except FileNotFoundError:
                return False
        wait_until(is_moved, 90, standby.output)
        owner.stop()
        self.assertEqual(Traffic(cluster.owner().address).bodies("busy", len(left)), [each.message.data for each in left])
        self.assertEqual(len(os.listdir(backups)), 1)
        self.assertNotIn("backup_", standby.output())

    def test_node_catches_up_from_a_copy_or_from_the_backup_of_a_standby(self):
        cluster = self.start_cluster()
        owner, (standby, absent) = cluster.owner(), cluster.standbys()
        clients = NodeClients(owner).create_paused_queue()
        absent.stop()
        clients.create_task(b"deleted from the topic")
        kept_from = len(self.brokers.records(self.topic))
        clients.create_task(b"in the backup")
        self.await_kept(cluster)
        self.brokers.delete_records(self.topic, kept_from)

        cluster.start()
        self.assertIn("copy_verified", absent.output())
        absent.stop()
        shutil.rmtree(absent.data_dir)
        self.back_up(standby, absent.data_dir)
        clients.create_task(b"later")
        standby.stop()
        owner.stop()
        absent.start()
        self.assertEqual(NodeClients(cluster.owner()).task_bodies(),
                         [b"deleted from the topic", b"in the backup", b"later"])
