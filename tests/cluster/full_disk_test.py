# SPDX-License-Identifier: Apache-2.0
"""A node whose disk is full stays up, and the cluster works on without it. Mounting a small disk needs root."""

import os
import pathlib
import shutil
import unittest

import namespaces
from cluster_case import NodeClients, PostgresCase
from server import READY_SECONDS, wait_until

BODY = b"x" * 900_000


@unittest.skipUnless(namespaces.can_create(), "a small file system needs root")
class FullDiskTest(PostgresCase):
    def add_node_with_small_disk(self, cluster):
        """Returns the node, and the path of another program's file on its disk."""
        node = cluster.add()
        os.mkdir(node.data_dir)
        mounts = self.enterContext(namespaces.Namespace("mount"))
        mounts.run("mount", "-t", "tmpfs", "-o", "size=600m", "tmpfs", node.data_dir)
        node.launcher = mounts.launcher
        return node, pathlib.Path(f"/proc/{mounts.pid}/root{node.data_dir}/ballast")

    @staticmethod
    def take_all_space(ballast):
        with open(ballast, "ab") as file:
            if free := shutil.disk_usage(ballast.parent).free:
                os.posix_fallocate(file.fileno(), file.tell(), free)

    def test_an_owner_that_could_not_restart_stays(self):
        cluster = self.start_cluster(0)
        full, ballast = self.add_node_with_small_disk(cluster)
        config = pathlib.Path(cluster.folder, "sluice.yaml")
        config.write_text("{}")
        full.arguments += ["--config", config]
        cluster.start().owner()
        cluster.add()
        cluster.start()
        config.write_text("mistyped: true")
        self.take_all_space(ballast)
        self.await_output(full, "hand_over_refused")
        self.assertEqual(full.status()["owner"], full.address)

    def test_an_owner_hands_over_and_then_as_a_standby_waits_for_space(self):
        cluster = self.start_cluster(0)
        full, ballast = self.add_node_with_small_disk(cluster)
        NodeClients(cluster.start().owner()).create_paused_queue()
        roomy = cluster.add()
        cluster.start()
        self.take_all_space(ballast)
        wait_until(roomy.is_ready, READY_SECONDS, cluster.output)

        def state():
            return {each["address"]: each["state"] for each in roomy.status()["nodes"]}.get(full.address)

        wait_until(lambda: state() == "STANDBY", READY_SECONDS, cluster.output)
        self.take_all_space(ballast)
        clients, count = NodeClients(roomy), 0
        while state() != "DISK_FULL":
            clients.create_task(BODY)
            count += 1
            self.assertLess(count, 300, cluster.output())
        self.assertIn("waits until you add space", full.http("GET", "/healthz")[1])
        self.await_output(full, "disk_wait_began")

        ballast.unlink()
        wait_until(lambda: state() == "STANDBY", READY_SECONDS, cluster.output)
        roomy.stop()
        self.assertEqual(self.command(cluster.owner(), "tasks", "list", "projects/p/locations/l/queues/held", "--json").stdout.count("\n"), count)
