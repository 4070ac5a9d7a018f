# SPDX-License-Identifier: Apache-2.0
"""Nodes of the previous release and of this build run together during a rolling upgrade, and that release still
opens the data that this build has written.

SLUICE_PREVIOUS_BINARY names the server of that release. Without it, the test builds one from the git history, in the
folder of this build, and is skipped if the clone lacks that commit. One case always builds 0.9.0 in this way.
"""

import base64
import concurrent.futures
import itertools
import os
import pathlib
import shutil
import subprocess
import threading
import time

import pytest

from clock_shift import day_after
from cluster_case import QUEUE, ClusterCase, NodeClients, PostgresCase, set_aside
from commands import NOWHERE, CommandTest
from journal_archive import CLAIM, FORMAT_OLDEST_WRITTEN, FRAME, RELEASED, ArchiveCase, claims_in, kind_of, records_in
from options import BINARY, CLOCK_SHIFT
from server import READY_SECONDS, Server, Target, wait_until

OLD_FORMATS = range(1, FORMAT_OLDEST_WRITTEN)
BACKLOG_KEYS = 3000  # several times as many as the scheduler's wait lists hold
TOPIC, SUBSCRIPTION = "projects/p/topics/ids", "projects/p/subscriptions/ids"
ROOT = pathlib.Path(__file__).resolve().parents[3]
PREVIOUS = (ROOT / "tools/previous-release.txt").read_text().strip()
LAST_TO_WRITE_OLD_FORMATS = "0226bcfcfd6c986211f6ff9c39c14c1561d34ed2"  # 0.9.0


def build_release(commit):
    folder = pathlib.Path(BINARY).resolve().parent / f"release-{commit:.7}"
    if not (folder / ".deps").exists():
        archive = subprocess.run(["git", "-C", ROOT, "archive", commit], stdout=subprocess.PIPE)
        if archive.returncode != 0:
            pytest.skip(f"this clone lacks {commit}")
        folder.mkdir(exist_ok=True)
        subprocess.run(["tar", "-x", "-C", folder], input=archive.stdout, check=True)
        (folder / ".deps").symlink_to(ROOT / ".deps")
    subprocess.run(["cmake", "--preset", "server"], cwd=folder, check=True)
    subprocess.run(["cmake", "--build", "build", "--target", "sluice", "-j", str(os.cpu_count())], cwd=folder, check=True)
    return str(folder / "build/sluice")


def setUpModule():
    if "SLUICE_PREVIOUS_BINARY" not in os.environ:
        os.environ["SLUICE_PREVIOUS_BINARY"] = build_release(PREVIOUS)


def previous_binary():
    return os.environ["SLUICE_PREVIOUS_BINARY"]


class RaiseAfterKills(ArchiveCase):
    def check_raise(self, archive):
        """A kill can leave any prefix of the new owner's records in the journal, and none of its work on its disk."""
        folder = self.unpack(archive)
        old_records = records_in(folder)
        first = self.continue_journal(old_records, folder / "killed").owner()
        NodeClients(first).create_task(b"new")
        first.kill()
        records = self.brokers.records(self.topic)
        ends = [end for end, record in enumerate(records, 1) if end > len(old_records) and kind_of(record) in (CLAIM, FRAME)]
        self.assertGreaterEqual(len(ends), 3, "the claim, the frame of the start, and the frame of the task")
        [task_end] = [end for end in ends if b"http://127.0.0.1:9/" in records[end - 1]]

        for end, data in (*((end, folder / "killed") for end in ends), (len(records), first.data_dir)):
            later_tasks = [b"new"] if end >= task_end else []
            cluster = self.continue_journal(records[:end], data)
            owner, standby = cluster.owner(), cluster.add()
            self.assert_whole(archive, owner, later_tasks)
            standby.binary = previous_binary()
            shutil.copytree(folder / "behind", standby.data_dir)
            cluster.start()
            owner.kill()
            self.assert_whole(archive, cluster.owner(), later_tasks)
            standby.kill()
            formats, secrets = zip(*claims_in(self.brokers.records(self.topic)[len(old_records):]))
            self.assertEqual(set(formats), {FORMAT_OLDEST_WRITTEN})
            self.assertFalse({secret for _, secret in claims_in(old_records)} & set(secrets))

    def test_both_releases_continue_from_each_step_of_a_raise(self):
        for number in OLD_FORMATS:
            archive = RELEASED / f"journal-{number}.tar.xz"
            with self.subTest(format=number), day_after(archive, CLOCK_SHIFT):
                self.check_raise(archive)


class RaiseBesideAnOldRelease(ClusterCase):
    def hand_over(self, node):
        self.command(node, "cluster", "hand-over", "--to", node.address)
        wait_until(node.is_ready, READY_SECONDS, self.cluster.output)

    def check(self, *nodes):
        """Each node forwards or serves gRPC and REST, and nothing is missing."""
        self.cluster.settle()
        for node in nodes:
            self.bodies.append(b"%04d" % len(self.bodies))
            clients = NodeClients(node)
            clients.tasks.create_task(parent=QUEUE, task={"http_request": {
                "url": "http://paused.test", "body": self.bodies[-1], "headers": {"Sluice-Key": f"key-{len(self.bodies)}"}}})
            self.message_ids += clients.publisher.publish(topic=TOPIC, messages=[{"data": b"x"}]).message_ids
            self.assertEqual(clients.task_bodies(), self.bodies)
            self.assertEqual(node.http("GET", f"/v2/{QUEUE}")[0], 200)

    def check_ids(self, owner):
        clients = NodeClients(owner)
        self.assertEqual([each.message.message_id for each in clients.pull(SUBSCRIPTION, len(self.message_ids))], self.message_ids)
        for task in clients.tasks.list_tasks(parent=QUEUE):
            self.assertEqual(clients.tasks.get_task(name=task.name).name, task.name)

    def check_raise(self, old_format, old_binary):
        self.topic = self.new_topic()
        self.cluster, self.bodies, self.message_ids = self.start_cluster(0), [], []
        capped = self.cluster.add("--cluster-format", str(old_format))
        capped.binary = old_binary
        clients = NodeClients(self.cluster.start().owner()).create_paused_queue()
        clients.publisher.create_topic(name=TOPIC)
        clients.subscriber.create_subscription(name=SUBSCRIPTION, topic=TOPIC)
        config = pathlib.Path(self.cluster.folder, "config.yaml")
        config.write_text("queues: [{name: hooks, preset: webhooks}]\n"
                          "jobs: [{name: yearly, schedule: '@yearly', http_target: {uri: 'http://127.0.0.1:9/'}}]\n")
        old, new = self.cluster.add(), self.cluster.add("--config", str(config))
        old.binary = old_binary
        self.cluster.start()
        self.check(capped, old, new)
        self.assertEqual(self.cluster.status()["format"], old_format, "a standby raises nothing")

        self.hand_over(new)
        self.assertEqual(capped.process.wait(READY_SECONDS), 4, capped.output())
        self.assertIn(f"writes format 7, and this node reads formats up to {old_format}", capped.output())
        self.check(old, new)
        (_, old_secret), *_, (new_format, new_secret) = claims_in(self.brokers.records(self.topic))
        self.assertEqual(new_format, FORMAT_OLDEST_WRITTEN)
        self.assertNotEqual(new_secret, old_secret)
        self.assertIn(f"key-{len(self.bodies)}", self.command(old, "keys", "list", QUEUE).stdout)

        new.kill()  # a node of the old release continues what the new one wrote
        self.assertIs(self.cluster.owner(), old)
        self.check(old)
        self.check_ids(old)
        self.assertRegex(self.command(old, "queues", "show", "hooks").stdout, "jitter +true")
        self.assertIn("yearly", self.command(old, "jobs", "list").stdout)

        del capped.arguments[-2:]
        self.cluster.start()
        for owner in capped, new:
            self.hand_over(owner)
            self.check(capped, old, new)
            self.check_ids(owner)
        self.assertFalse(set_aside(capped), "it has continued with its own data")

    def test_an_uncapped_node_follows_a_raise_and_a_capped_one_exits_until_its_cap_is_removed(self):
        old_binary = build_release(LAST_TO_WRITE_OLD_FORMATS)
        for number in OLD_FORMATS:
            with self.subTest(format=number):
                self.check_raise(number, old_binary)
            for node in self.cluster.nodes:
                node.close()


class UpgradeUnderTraffic(PostgresCase):
    def setUp(self):
        super().setUp()
        self.cluster = self.new_cluster(self.url, size=0)
        for _ in range(3):
            self.cluster.add().binary = previous_binary()
        self.cluster.start()
        self.numbers, self.tasks, self.messages = itertools.count(), set(), set()
        self.refused, self.delivered = set(), set()
        self.is_ending = threading.Event()
        self.target = self.enterContext(Target(self.answer))

    def answer(self, request):
        """The receiver is slow until the end, and refuses the first attempt of every 50th task."""
        self.is_ending.wait(0.1)
        if int(request.body) % 50 == 0 and request.body not in self.refused:
            self.refused.add(request.body)
            return 500
        self.delivered.add(request.body)
        return 200

    def post(self, node, path, request_of, acknowledged):
        body = b"%d" % next(self.numbers)
        if node.http("POST", path, request_of(int(body), base64.b64encode(body).decode()))[0] == 200:
            acknowledged.add(body)

    def create_task(self, node):
        def request_of(number, body):
            return {"task": {"httpRequest": {"url": self.target.url, "body": body, "headers": {"Sluice-Key": f"key-{number}"}}}}
        self.post(node, f"/v2/{QUEUE}/tasks", request_of, self.tasks)

    def produce(self):
        """Calls the nodes in turn. Only what they acknowledge has to arrive."""
        for node in itertools.cycle(self.cluster.nodes):
            if self.is_ending.wait(0.02):
                return
            self.create_task(node)
            self.post(node, f"/v1/{TOPIC}:publish", lambda _number, body: {"messages": [{"data": body}]}, self.messages)

    def work_for_a_while(self):
        """Refills the backlog, and waits until the cluster has accepted and delivered some more."""
        owner = self.cluster.owner()
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            list(pool.map(self.create_task, [owner] * (BACKLOG_KEYS - len(self.tasks) + len(self.delivered))))
        delivered, published = len(self.delivered), len(self.messages)
        wait_until(lambda: len(self.delivered) > delivered + 100 and len(self.messages) > published + 20, READY_SECONDS, self.cluster.output)

    def restart(self, node, binary, end=Server.stop):
        end(node)
        node.binary = binary
        self.cluster.start()
        self.work_for_a_while()

    def hand_over(self, node):
        self.command(node, "cluster", "hand-over", "--to", node.address)
        self.cluster.settle()
        self.work_for_a_while()

    def test_a_backlog_of_many_keys_survives_an_upgrade_and_a_rollback(self):
        first, (second, third) = self.cluster.owner(), self.cluster.standbys()
        clients = NodeClients(first)
        clients.tasks.create_queue(parent=QUEUE.rsplit("/", 2)[0], queue={"name": QUEUE, "rate_limits": {"max_concurrent_dispatches": 20}})
        clients.publisher.create_topic(name=TOPIC)
        clients.subscriber.create_subscription(name=SUBSCRIPTION, topic=TOPIC, ack_deadline_seconds=600)
        producer = threading.Thread(target=self.produce)
        producer.start()
        self.addCleanup(producer.join)
        self.addCleanup(self.is_ending.set)
        self.work_for_a_while()

        self.restart(second, self.binary)
        self.hand_over(second)
        self.restart(second, previous_binary())
        self.hand_over(second)  # the previous release works on the data that this build has written
        self.restart(third, self.binary)
        self.restart(first, self.binary)
        self.restart(second, self.binary)
        self.restart(self.cluster.owner(), self.binary, Server.kill)
        self.command(first, "cluster", "raise-format")
        self.work_for_a_while()

        self.is_ending.set()
        producer.join()
        began = time.monotonic()
        wait_until(lambda: self.tasks <= self.delivered, 3 * READY_SECONDS, lambda: f"{len(self.tasks - self.delivered)} tasks are missing")
        clients, pulled = NodeClients(self.cluster.owner()), set()
        while not self.messages <= pulled:
            pulled.update(each.message.data for each in clients.pull(SUBSCRIPTION, 1))
        print(f"{len(self.tasks)} tasks in {self.target.count()} attempts ({len(self.refused)} refused), {len(self.messages)} messages; "
              f"the last backlog took {time.monotonic() - began:.0f} s")

    def test_the_previous_release_runs_a_cluster_that_has_adopted_a_single_server(self):
        cluster = self.new_cluster(self.database.journal_url(self.table + "_adopted"), size=0)
        founder = cluster.add("--cluster-adopt")
        Server(self.binary, founder.data_dir).start().stop()
        cluster.start()
        seeded = cluster.add()
        cluster.start()
        self.command(seeded, "cluster", "hand-over")
        cluster.settle()
        NodeClients(seeded).create_paused_queue()
        NodeClients(seeded).create_task(b"kept")
        for node in founder, seeded:
            node.stop()
            node.binary = previous_binary()
        self.assertEqual(NodeClients(cluster.start().owner()).task_bodies(), [b"kept"])


class SingleServer(CommandTest):
    def serve_previous(self, folder):
        self.server = Server(previous_binary(), self.folder / folder).start()
        self.addCleanup(self.server.kill)
        self.environment["SLUICE_SERVER"] = self.server.address

    def upgrade(self):
        """Leaves the task `before` in the folder `backup`, and the task `after` only in the running server."""
        self.serve_previous("data")
        self.paused_queue("mail")
        self.sluice("tasks", "create", "mail", NOWHERE, "--id", "before", "--body", "before")
        self.sluice("backup", self.folder / "backup")
        self.serve()
        self.sluice("tasks", "create", "mail", NOWHERE, "--id", "after", "--body", "after")

    def test_the_previous_release_opens_upgraded_data(self):
        self.upgrade()
        self.sluice("backup", self.folder / "later-backup")
        for end, folder in (Server.kill, "data"), (Server.stop, "data"), (Server.stop, "later-backup"):
            end(self.server)
            self.serve_previous(folder)
            self.assertEqual(self.bodies("mail"), ["after", "before"])
            self.serve()

    def test_a_backup_and_an_export_lead_back(self):
        self.upgrade()
        exported = self.sluice("tasks", "export", "mail").stdout
        self.server.stop()
        self.sluice("restore", "backup", "restored")  # restoring and verifying with the new program raise no format
        self.serve_previous("restored")
        self.sluice("tasks", "import", "mail", text=exported)
        self.assertEqual(self.bodies("mail"), ["after", "before"])
