# SPDX-License-Identifier: Apache-2.0
"""Topics and nodes of earlier versions can be continued (tests/released/README.md).

An archive has the records of a topic, and two nodes: `behind` needs these records, `killed` has them in its log. The
cluster has adopted the data of a single server, whose time is the year 2036. The nodes run at the date of the archive,
so that nothing in it expires.
"""

import os
import pathlib
import shutil
import tarfile
import tempfile

from clock_shift import day_after
from cluster_case import QUEUE, ClusterCase, NodeClients
from options import CLOCK_SHIFT
from pubsub import PROJECT

RELEASED = pathlib.Path(__file__).resolve().parents[1] / "released"
TOPIC, SUBSCRIPTION = f"{PROJECT}/topics/kept", f"{PROJECT}/subscriptions/kept"
MESSAGES = [b"small", b"in parts " * 200_000]


def format_of(archive):
    return int(archive.name.removeprefix("journal-").partition(".")[0])


class ReleasedTest(ClusterCase):
    def unpack(self, archive):
        folder = tempfile.TemporaryDirectory(prefix="sluice-released-")
        self.addCleanup(folder.cleanup)
        with tarfile.open(archive) as packed:
            packed.extractall(folder.name)
        return pathlib.Path(folder.name)

    def make(self, archive):
        cluster = self.start_cluster(0)
        node = cluster.add("--cluster-adopt", "--cluster-format", str(format_of(archive)))
        folder = pathlib.Path(cluster.folder, "archive")
        (folder / "topic").mkdir(parents=True)
        shutil.copytree(self.unpack(RELEASED / "31e0897.tar.xz") / "data", node.data_dir)
        clients = NodeClients(cluster.start().owner()).create_paused_queue()
        self.back_up(node, folder / "behind")
        clients.create_task(b"task")
        if format_of(archive) >= 7:
            self.command(node, "queues", "update", QUEUE, "--jitter")
        clients.publisher.create_topic(name=TOPIC)
        clients.subscriber.create_subscription(name=SUBSCRIPTION, topic=TOPIC)
        clients.publisher.publish(topic=TOPIC, messages=[{"data": each} for each in MESSAGES])
        node.kill()
        shutil.copytree(node.data_dir, folder / "killed")
        cluster.start().owner().stop()  # a probe, a claim and a leave
        for offset, record in enumerate(self.brokers.records(self.topic)):
            (folder / "topic" / f"{offset:06}").write_bytes(record)
        with tarfile.open(archive, "w:xz") as packed:
            packed.add(folder, ".", filter=lambda each: None if "/store/LOG" in each.name else each)

    def test_nodes_continue_their_topic(self):
        if name := os.environ.get("SLUICE_MAKE_ARCHIVE"):
            self.make(RELEASED / name)
        archives = sorted(RELEASED.glob("journal-*.tar.xz"))
        self.assertTrue(archives)
        for archive in archives:
            folder = self.unpack(archive)
            for name in ("behind", "killed"):
                topic = self.new_topic()
                self.brokers.produce(topic, [each.read_bytes() for each in sorted((folder / "topic").iterdir())])
                cluster = self.start_cluster(0, topic)
                shutil.copytree(folder / name, cluster.add().data_dir)
                with day_after(archive, CLOCK_SHIFT):
                    clients = NodeClients(cluster.start().owner())
                self.assertEqual(clients.task_bodies(), [b"task"])
                if format_of(archive) >= 7:
                    self.assertRegex(self.command(cluster.owner(), "queues", "show", QUEUE).stdout, r"jitter +true")
                self.assertTrue([each.message.data for each in clients.pull(SUBSCRIPTION, 2)] == MESSAGES)
                self.assertTrue(list(clients.publisher.list_topics(project="projects/released")))
