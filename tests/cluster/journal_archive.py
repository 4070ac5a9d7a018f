# SPDX-License-Identifier: Apache-2.0
"""The journals and nodes that earlier versions left (tests/released/README.md).

An archive has the records of a topic, and two nodes: `behind` needs these records, `killed` has them in its log. The
cluster has adopted the data of a single server, whose time is the year 2036. The nodes must run at the date of the
archive, so that nothing in it expires.
"""

import pathlib
import shutil
import struct
import tarfile
import tempfile

from cluster_case import QUEUE, ClusterCase, NodeClients
from pubsub import PROJECT

RELEASED = pathlib.Path(__file__).resolve().parents[1] / "released"
TOPIC, SUBSCRIPTION = f"{PROJECT}/topics/kept", f"{PROJECT}/subscriptions/kept"
MESSAGES = [b"small", b"in parts " * 200_000]
FORMAT_OLDEST_WRITTEN = 7
CLAIM, FRAME = 1, 2  # kinds of records, as in docs/format/journal.md


def format_of(archive):
    return int(archive.name.removeprefix("journal-").partition(".")[0])


def kind_of(record):
    return record[5]


def claims_in(records):
    """The format and the secret of each claim of a cluster with the default name."""
    return [struct.unpack_from("<I8x32s", record, 54) for record in records if kind_of(record) == CLAIM]


def records_in(folder):
    return [each.read_bytes() for each in sorted((folder / "topic").iterdir())]


class ArchiveCase(ClusterCase):
    def unpack(self, archive):
        folder = tempfile.TemporaryDirectory(prefix="sluice-released-")
        self.addCleanup(folder.cleanup)
        with tarfile.open(archive) as packed:
            packed.extractall(folder.name, filter="tar")
        return pathlib.Path(folder.name)

    def continue_journal(self, records, data):
        """Starts a cluster on a new `self.topic` with these records. Its only node has a copy of the folder `data`."""
        self.topic = self.new_topic()
        self.brokers.produce(self.topic, records)
        cluster = self.start_cluster(0)
        shutil.copytree(data, cluster.add().data_dir)
        return cluster.start()

    def assert_whole(self, archive, owner, later_tasks=()):
        clients = NodeClients(owner)
        self.assertEqual(clients.task_bodies(), sorted([b"task", *later_tasks]))
        if format_of(archive) >= 7:
            self.assertRegex(self.command(owner, "queues", "show", QUEUE).stdout, r"jitter +true")
        if format_of(archive) >= 8:
            self.assertIn("topics/answers does not exist", self.command(owner, "explain", QUEUE).stdout)
        self.assertTrue([each.message.data for each in clients.pull(SUBSCRIPTION, 2)] == MESSAGES)
        self.assertTrue(list(clients.publisher.list_topics(project="projects/released")))
        self.assertEqual(owner.status()["format"], max(format_of(archive), FORMAT_OLDEST_WRITTEN))
