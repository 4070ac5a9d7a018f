# SPDX-License-Identifier: Apache-2.0
"""Nodes of the previous release and of this build run together during a rolling upgrade.

SLUICE_PREVIOUS_BINARY names the server of that release. Without it, the test builds one from the git history, in the
folder of this build, and is skipped if the clone lacks that commit.
"""

import json
import os
import pathlib
import subprocess

import pytest

from calls import run_program
from cluster_case import QUEUE, ClusterCase, NodeClients
from options import BINARY

PREVIOUS, PREVIOUS_FORMAT = "ec3790c", 6
TOPIC, SUBSCRIPTION = "projects/p/topics/ids", "projects/p/subscriptions/ids"
ROOT = pathlib.Path(__file__).resolve().parents[3]


def build_previous():
    folder = pathlib.Path(BINARY).resolve().parent / f"release-{PREVIOUS}"
    if not (folder / ".deps").exists():
        archive = subprocess.run(["git", "-C", ROOT, "archive", PREVIOUS], stdout=subprocess.PIPE)
        if archive.returncode != 0:
            pytest.skip(f"this clone lacks {PREVIOUS}; set SLUICE_PREVIOUS_BINARY")
        folder.mkdir(exist_ok=True)
        subprocess.run(["tar", "-x", "-C", folder], input=archive.stdout, check=True)
        (folder / ".deps").symlink_to(ROOT / ".deps")
    subprocess.run(["cmake", "--preset", "server"], cwd=folder, check=True)
    subprocess.run(["cmake", "--build", "build", "--target", "sluice", "-j", str(os.cpu_count())], cwd=folder, check=True)
    return str(folder / "build/sluice")


def setUpModule():
    if "SLUICE_PREVIOUS_BINARY" not in os.environ:
        os.environ["SLUICE_PREVIOUS_BINARY"] = build_previous()


class UpgradeTest(ClusterCase):
    def restart(self, node, binary):
        node.stop()
        node.binary = binary
        self.cluster.start()
        self.check_every_node()

    def sluice(self, *arguments):
        return run_program(self.binary, *arguments, "--server", self.cluster.owner().address, code=None, timeout=90)

    def command(self, *arguments):
        return self.sluice("cluster", *arguments)

    def hand_over(self, node):
        done = self.command("hand-over", "--to", node.address)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.cluster.settle()
        self.check_every_node()

    def check_every_node(self):
        """Each node forwards or serves gRPC and REST, and nothing is missing."""
        for node in self.cluster.nodes:
            self.bodies.append(b"%04d" % len(self.bodies))
            clients = NodeClients(node)
            clients.create_task(self.bodies[-1])
            self.assertEqual(clients.task_bodies(), self.bodies)
            self.assertEqual(node.http("GET", f"/v2/{QUEUE}")[0], 200)

    def add_two_keys(self):
        """Returns the keys that the queue has afterwards."""
        owner = self.cluster.owner()
        for key in "ab":
            self.bodies.append(b"%04d" % len(self.bodies))
            NodeClients(owner).tasks.create_task(parent=QUEUE, task={"http_request": {
                "url": "http://paused.test", "body": self.bodies[-1], "headers": {"Sluice-Key": key}}})
        return {json.loads(line)["key"] for line in self.queues("keys", "--json").stdout.splitlines()}

    def queues(self, verb, *flags):
        return self.sluice("queues", verb, QUEUE, *flags)

    def create_job(self):
        return self.sluice("jobs", "create", "yearly", "--schedule", "0 0 1 1 *", "--topic", "ticks", "--message", "x")

    def test_upgrade_with_a_way_back(self):
        new, old = self.binary, os.environ["SLUICE_PREVIOUS_BINARY"]
        self.cluster, self.bodies = self.start_cluster(0), []
        for _ in range(3):
            self.cluster.add().binary = old
        first, (second, third) = self.cluster.start().owner(), self.cluster.standbys()
        NodeClients(first).create_paused_queue()
        self.check_every_node()
        self.assertIn("left out --jitter", self.sluice("queues", "create", "hooks", "--preset", "webhooks").stderr)

        self.restart(second, new)
        self.hand_over(second)
        NodeClients(third).tasks.purge_queue(name=QUEUE)
        self.bodies.clear()
        self.check_every_node()
        self.assertRegex(self.command("raise-format").stderr, f"reads formats up to {PREVIOUS_FORMAT}")
        self.assertLessEqual({"a", "b"}, self.add_two_keys())
        self.assertIn("raise-format", self.queues("update", "--jitter").stderr)
        self.assertEqual(self.create_job().returncode, 0)
        second.kill()  # a node of the previous release continues what the new one wrote
        self.cluster.owner()
        self.cluster.start()
        self.check_every_node()
        self.restart(second, old)

        for node in (*self.cluster.standbys(), self.cluster.owner()):
            self.restart(node, new)
        self.assertEqual(self.cluster.status()["format"], PREVIOUS_FORMAT)
        clients = NodeClients(self.cluster.owner())
        clients.publisher.create_topic(name=TOPIC)
        clients.subscriber.create_subscription(name=SUBSCRIPTION, topic=TOPIC)
        [old_id] = clients.publisher.publish(topic=TOPIC, messages=[{"data": b"old"}]).message_ids
        self.assertEqual(self.command("raise-format").returncode, 0)
        [new_id] = clients.publisher.publish(topic=TOPIC, messages=[{"data": b"new"}]).message_ids
        self.assertEqual(self.queues("update", "--jitter").returncode, 0)
        self.hand_over(self.cluster.standbys()[0])
        clients = NodeClients(self.cluster.owner())
        self.assertEqual([each.message.message_id for each in clients.pull(SUBSCRIPTION, 2)], [old_id, new_id])
        for task in clients.tasks.list_tasks(parent=QUEUE):
            self.assertEqual(clients.tasks.get_task(name=task.name).name, task.name)

        late = self.cluster.standbys()[0]
        late.stop()
        self.binary = old
        self.assert_refused(late, "format")
        self.cluster.start()
        self.check_every_node()
