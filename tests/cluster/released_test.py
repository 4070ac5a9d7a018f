# SPDX-License-Identifier: Apache-2.0
"""Topics and nodes of earlier versions can be continued, and the first claim raises their format."""

import os
import pathlib
import shutil
import tarfile

from clock_shift import day_after
from cluster_case import QUEUE, NodeClients
from journal_archive import (FORMAT_OLDEST_WRITTEN, MESSAGES, RELEASED, SUBSCRIPTION, TOPIC, ArchiveCase, claims_in, format_of,
                             records_in)
from options import CLOCK_SHIFT


class ReleasedTest(ArchiveCase):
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
        if format_of(archive) >= 8:
            self.assertIn("raise-format", self.command(node, "queues", "update", QUEUE, "--results", "answers", code=1).stderr)
            self.command(node, "cluster", "raise-format")
            self.command(node, "queues", "update", QUEUE, "--results", "answers")
        clients.publisher.create_topic(name=TOPIC)
        clients.subscriber.create_subscription(name=SUBSCRIPTION, topic=TOPIC)
        clients.publisher.publish(topic=TOPIC, messages=[{"data": each} for each in MESSAGES])
        node.kill()
        shutil.copytree(node.data_dir, folder / "killed")
        cluster.start().owner().stop()  # a probe, a claim and a leave
        for offset, record in enumerate(self.brokers.records(self.topic)):
            (folder / "topic" / f"{offset:06}").write_bytes(record)
        with tarfile.open(archive, "w:xz") as packed:
            packed.add(folder, ".", filter=lambda each: None if "/store/LOG" in each.name or each.name.endswith("/RESERVE") else each)

    def test_nodes_continue_their_topic(self):
        if name := os.environ.get("SLUICE_MAKE_ARCHIVE"):
            self.make(RELEASED / name)
        archives = sorted(RELEASED.glob("journal-*.tar.xz"))
        self.assertTrue(archives)
        for archive in archives:
            folder = self.unpack(archive)
            records = records_in(folder)
            for name in ("behind", "killed"):
                with day_after(archive, CLOCK_SHIFT):
                    cluster = self.continue_journal(records, folder / name)
                self.assert_whole(archive, cluster.owner())
                cluster.owner().kill()
            old_formats, old_secrets = zip(*claims_in(records))
            new_format, new_secret = claims_in(self.brokers.records(self.topic)[len(records):])[0]
            self.assertEqual(old_formats[-1], format_of(archive))
            self.assertEqual(new_format, max(format_of(archive), FORMAT_OLDEST_WRITTEN))
            self.assertNotIn(new_secret, old_secrets)
