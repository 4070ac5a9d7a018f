# SPDX-License-Identifier: Apache-2.0
"""PostgreSQL fails over to a replica, or runs out of space."""

import concurrent.futures
import os
import tempfile
import unittest

import namespaces
from cluster_case import QUEUE, NodeCase, NodeClients
from google.cloud.tasks_v2 import CreateTaskRequest
from journal_driver import Driver
from postgres import Postgres
from pubsub import metric
from server import READY_SECONDS, wait_until


class FailoverTest(NodeCase):
    def setUp(self):
        super().setUp()
        self.primary = self.enterContext(Postgres())
        self.replica = self.enterContext(Postgres(primary=self.primary))
        self.url = self.replica.journal_url("journal", self.primary)

    def test_cluster_continues_on_a_synchronous_replica(self):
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

        # The standby reads a record that the replica never gets, and a third node starts during the failover.
        owner, (standby,) = cluster.owner(), cluster.standbys()
        self.replica.configure(primary_conninfo="")
        self.primary.await_result("SELECT count(*) FROM pg_stat_replication", "0")
        replicated = int(self.primary.query("SELECT max(record_offset) FROM sluice.journal"))
        pool = self.enterContext(concurrent.futures.ThreadPoolExecutor())
        pool.submit(owner.http, "PUT", "/v1/projects/p/topics/unconfirmed", {})
        self.primary.await_result("SELECT bool_or(pg_cancel_backend(pid)) FROM pg_stat_activity WHERE wait_event = 'SyncRep'", "t")
        wait_until(lambda: metric(standby, "sluice_cluster_offset") > replicated or "lease_lost" in owner.output(),
                   READY_SECONDS, cluster.output)
        self.primary.kill()
        late = self.new_cluster(self.replica.journal_url("journal"), size=0).add()
        started = pool.submit(late.start)
        wait_until(lambda: late.process and "read-only replica" in late.output(), READY_SECONDS, late.output)
        self.replica.promote()
        started.result().stop()
        wait_until(lambda: any(node.http("PUT", "/v1/projects/p/topics/after", {})[0] in (200, 409)
                               for node in cluster.nodes), READY_SECONDS, cluster.output)
        cluster.settle()
        cluster.owner().stop()
        self.assertEqual(NodeClients(cluster.owner()).task_bodies(), [b"before"])

    def test_replica_without_the_tail_blocks_claims_until_the_cluster_is_recovered(self):
        self.primary.await_result("SELECT count(*) FROM pg_stat_replication", "1")
        cluster = self.new_cluster(self.url, size=2).start()
        self.assertIn("replicates asynchronously", cluster.output())
        owner = cluster.owner()
        clients = NodeClients(owner).create_paused_queue()
        (standby,) = cluster.standbys()
        standby.stop()
        end = self.primary.query("SELECT max(record_offset) FROM sluice.journal")
        self.replica.await_result("SELECT to_regclass('sluice.journal') IS NULL", "f")
        self.replica.await_result(f"SELECT max(record_offset) >= {end} FROM sluice.journal", "t")
        self.replica.configure(primary_conninfo="")
        self.primary.await_result("SELECT count(*) FROM pg_stat_replication", "0")
        acknowledged = set()

        def create_tasks():
            while True:
                clients.create_task(body := os.urandom(8))
                acknowledged.add(body)

        with concurrent.futures.ThreadPoolExecutor() as pool:  # each job ends with an error
            for _ in range(4):
                pool.submit(create_tasks)
            wait_until(lambda: len(acknowledged) > 100, READY_SECONDS, cluster.output)
            self.primary.kill()
            self.replica.promote()

        self.await_states(standby.start(), "AHEAD", "STANDBY")
        self.assertIn("run `sluice cluster recover`", standby.http("GET", "/v1/projects/p/topics")[1])  # outlasts a takeover
        self.assertEqual([node.http("GET", "/readyz")[0] for node in cluster.nodes], [503, 503])
        self.assertIn(f"Continuing from {standby.address} loses:", self.command(standby, "cluster", "recover").stdout)
        self.assertIn("loses nothing", self.command(standby, "cluster", "recover", "--from", owner.address).stdout)
        cluster.settle()
        owner.stop()
        self.assertLessEqual(acknowledged, set(NodeClients(cluster.owner()).task_bodies()))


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
