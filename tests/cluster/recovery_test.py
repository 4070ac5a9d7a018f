# SPDX-License-Identifier: Apache-2.0
"""The journal loses confirmed records, or a node loses the journal. postgres_failover_test.py has real failovers."""

import json

import grpc
from cluster_case import NodeClients, PostgresCase, set_aside
from pubsub import metric
from server import READY_SECONDS, wait_until


class RecoveryTest(PostgresCase):
    def test_a_deliberate_restore_continues_from_the_journal(self):
        cluster = self.start_cluster(2)
        first, absent = cluster.nodes
        self.assertIn("needs no recovery", self.command(first, "cluster", "recover", "--from", "journal", code=1).stderr)
        clients = NodeClients(cluster.owner()).create_paused_queue()
        clients.create_task(b"wanted")
        last = self.sql("SELECT max(record_offset) FROM {t}")
        clients.create_task(b"a mistake")
        self.await_kept(cluster)
        absent.stop()
        self.sql(f"BEGIN; LOCK {{t}}_state; DELETE FROM {{t}} WHERE record_offset > {last}; COMMIT")

        self.await_states(first, "AHEAD")
        self.assertEqual(metric(first, "sluice_cluster_needs_recovery"), 1)
        wait_until(lambda: "ERROR journal_lost_records" in first.whole_output(), READY_SECONDS, first.output)
        journal, node = json.loads(self.command(first, "cluster", "recover", "--json").stdout)["sources"]
        self.assertEqual(journal["loses"], [f"the changes on {first.address} from {journal['time']} to {node['time']}"])
        self.assertEqual(node["loses"], [])
        self.assertIn("no reachable node", self.command(first, "cluster", "recover", "--from", absent.address, code=1).stderr)
        self.assertIn(journal["loses"][0], self.command(first, "cluster", "recover", "--from", "journal").stdout)
        cluster.start()
        first.stop()
        self.assertEqual(NodeClients(cluster.owner()).task_bodies(), [b"wanted"])
        self.assertEqual([len(set_aside(node)) for node in cluster.nodes], [1, 1])

    def test_an_owner_without_its_lease_is_not_ready_and_sends_its_clients_away(self):
        self.database.query("CREATE USER cut IN ROLE sluice; ALTER USER cut SET role = sluice")
        cluster = self.new_cluster(self.database.journal_url(self.table, user="cut"), "--cluster-lease", "500ms", size=1).start()
        owner, states = cluster.owner(), []
        clients = NodeClients(owner).create_paused_queue()
        self.assertEqual(owner.http("GET", "/readyz")[0], 200)
        clients.channel.subscribe(states.append)
        self.addCleanup(clients.channel.unsubscribe, states.append)
        wait_until(lambda: grpc.ChannelConnectivity.READY in states, READY_SECONDS, lambda: states)
        self.database.query("ALTER USER cut NOLOGIN; SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'cut'")
        wait_until(lambda: owner.http("GET", "/readyz")[0] == 503, READY_SECONDS, owner.output)
        wait_until(lambda: states[-1] == grpc.ChannelConnectivity.IDLE, READY_SECONDS, lambda: states)
        with self.assertRaisesRegex(Exception, "^503 "):
            clients.create_task(b"refused")
        self.database.query("ALTER USER cut LOGIN")
        self.assertEqual(NodeClients(cluster.owner()).task_bodies(), [])
