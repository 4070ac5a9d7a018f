# SPDX-License-Identifier: Apache-2.0
"""PostgreSQL fails over to a replica, or runs out of space."""

import os
import tempfile
import unittest

import namespaces
from cluster_case import QUEUE, NodeCase, NodeClients
from google.cloud.tasks_v2 import CreateTaskRequest
from journal_driver import Driver
from postgres import Postgres
from server import READY_SECONDS, wait_until


class FailoverTest(NodeCase):
    def setUp(self):
        super().setUp()
        self.primary = self.enterContext(Postgres())
        self.replica = self.enterContext(Postgres(primary=self.primary))
        self.url = self.replica.journal_url("journal", self.primary)

    def test_cluster_continues_on_a_synchronous_replica(self):
        self.assert_refused(self.new_cluster(self.replica.journal_url("journal"), size=0).add(),
                            "read-only replica", "name the primary", code=2)
        self.primary.await_synchronous_replica()
        self.assert_refused(self.new_cluster(self.url + "&options=-c%20synchronous_commit%3Dlocal", size=0).add(),
                            "a failover can lose", code=2)

        # PostgreSQL reports success for a commit whose wait for the replica is cancelled.
        driver = Driver(self.primary.journal_url("cancelled") + "&options=-c%20client_min_messages%3Derror")
        self.addCleanup(driver.close)
        with self.replica.frozen():
            driver.send("append 1 10")
            self.primary.await_result("SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'", "t")
            self.assertRegex(driver.read_response(), "UNAVAILABLE.*canceling wait for synchronous replication")

        cluster = self.new_cluster(self.url, size=2).start()
        NodeClients(cluster.owner()).create_paused_queue().create_task(b"before")
        self.assertNotIn("asynchronously", cluster.output())
        self.primary.kill()
        self.replica.promote()
        wait_until(lambda: any(node.http("PUT", "/v1/projects/p/topics/after", {})[0] in (200, 409)
                               for node in cluster.nodes), READY_SECONDS, cluster.output)
        cluster.owner().stop()
        self.assertEqual(NodeClients(cluster.owner()).task_bodies(), [b"before"])

    def test_replica_without_the_tail_stops_all_nodes_and_the_cluster_is_rebuilt(self):
        self.primary.await_result("SELECT count(*) FROM pg_stat_replication", "1")
        cluster = self.new_cluster(self.url, size=2).start()
        self.assertIn("replicates asynchronously", cluster.output())
        owner = cluster.owner()
        clients = NodeClients(owner).create_paused_queue()
        self.replica.await_result("SELECT to_regclass('sluice.journal') IS NULL", "f")
        self.replica.configure(primary_conninfo="")
        self.primary.await_result("SELECT count(*) FROM pg_stat_replication", "0")
        clients.create_task(b"only on the primary")
        end = int(self.primary.query("SELECT max(record_offset) FROM sluice.journal"))
        wait_until(lambda: all(int(each["offset"]) >= end for each in owner.status()["nodes"]), READY_SECONDS, owner.status)
        self.primary.kill()
        replicated = self.replica.query("SELECT count(*) FROM sluice.journal")
        self.replica.promote()

        for node in cluster.nodes:
            self.assertEqual(node.process.wait(READY_SECONDS), 4, node.output())
            self.assertIn("lost its tail", node.output())
            self.assert_refused(node, "lost its tail", "--cluster-adopt")
        self.assertEqual(self.replica.query("SELECT count(*) FROM sluice.journal"), replicated)
        rebuilt = self.new_cluster(self.replica.journal_url("rebuilt"), size=0)
        os.rename(owner.data_dir, rebuilt.add("--cluster-adopt").data_dir)
        self.assertEqual(NodeClients(rebuilt.start().owner()).task_bodies(), [b"only on the primary"])


@unittest.skipUnless(namespaces.can_create(), "a small file system needs root")
class FullDatabaseTest(NodeCase):
    def test_calls_wait_for_space_and_nothing_is_lost(self):
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="sluice-test-"))
        mounts = self.enterContext(namespaces.Namespace("mount"))
        mounts.run("mount", "-t", "tmpfs", "-o", "size=1m,uid=nobody", "tmpfs", folder)
        database = self.enterContext(Postgres(launcher=mounts.launcher))
        database.query(f"CREATE TABLESPACE small OWNER sluice LOCATION '{folder}';"
                       "ALTER USER sluice SET default_tablespace = small")
        cluster = self.new_cluster(database.journal_url("journal"), size=2).start()
        owner = cluster.owner()
        clients = NodeClients(owner).create_paused_queue()
        bodies = sorted(os.urandom(90_000) for _ in range(15))
        calls = [clients.tasks.transport.create_task.future(
            CreateTaskRequest(parent=QUEUE, task={"http_request": {"url": "http://127.0.0.1:9/", "body": body}}))
            for body in bodies]
        wait_until(lambda: "The database is full: add space" in cluster.output(), READY_SECONDS, cluster.output)
        self.assertFalse(all(call.done() and call.exception() is None for call in calls))

        mounts.run("mount", "-o", "remount,size=64m", folder)
        acknowledged = {body for body, call in zip(bodies, calls) if call.exception(READY_SECONDS) is None}
        NodeClients(cluster.owner()).create_task(b"later")
        cluster.owner().stop()
        self.assertTrue(acknowledged | {b"later"} <= set(NodeClients(cluster.owner()).task_bodies()))
        self.assertEqual(database.query("SELECT count(*) - max(record_offset) FROM sluice.journal"), "1", "a gap")
