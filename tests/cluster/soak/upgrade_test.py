# SPDX-License-Identifier: Apache-2.0
"""Nodes of the previous release and of this build run together during a rolling upgrade, and that release still
opens the data that this build has written.

SLUICE_PREVIOUS_BINARY names the server of that release. Without it, the test builds one from the git history, in the
folder of this build, and is skipped if the clone lacks that commit.
"""

import base64
import concurrent.futures
import itertools
import json
import os
import pathlib
import subprocess
import threading
import time

import pytest

from calls import run_program
from cluster_case import QUEUE, ClusterCase, NodeClients, PostgresCase
from commands import NOWHERE, CommandTest
from options import BINARY
from server import READY_SECONDS, Server, Target, wait_until

EARLIER_FORMAT = 6  # below this build's, so that there is a format to raise
BACKLOG_KEYS = 3000  # several times as many as the scheduler's wait lists hold
TOPIC, SUBSCRIPTION = "projects/p/topics/ids", "projects/p/subscriptions/ids"
ROOT = pathlib.Path(__file__).resolve().parents[3]
PREVIOUS = (ROOT / "tools/previous-release.txt").read_text().strip()


def build_previous():
    folder = pathlib.Path(BINARY).resolve().parent / f"release-{PREVIOUS:.7}"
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


def previous_binary():
    return os.environ["SLUICE_PREVIOUS_BINARY"]


class UpgradeTest(ClusterCase):
    def install(self, node, binary):
        node.binary = binary
        node.arguments[2:] = ["--cluster-format", str(EARLIER_FORMAT)] if binary == previous_binary() else []

    def restart(self, node, binary):
        node.stop()
        self.install(node, binary)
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
        new, old = self.binary, previous_binary()
        self.cluster, self.bodies = self.start_cluster(0), []
        for _ in range(3):
            self.install(self.cluster.add(), old)
        first, (second, third) = self.cluster.start().owner(), self.cluster.standbys()
        NodeClients(first).create_paused_queue()
        self.check_every_node()
        self.assertIn("left out --jitter", self.sluice("queues", "create", "hooks", "--preset", "webhooks").stderr)

        self.restart(second, new)
        self.hand_over(second)
        NodeClients(third).tasks.purge_queue(name=QUEUE)
        self.bodies.clear()
        self.check_every_node()
        self.assertRegex(self.command("raise-format").stderr, f"reads formats up to {EARLIER_FORMAT}")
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
        self.assertEqual(self.cluster.status()["format"], EARLIER_FORMAT)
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
        self.install(late, old)
        self.assert_refused(late, "format")
        self.install(late, new)
        self.cluster.start()
        self.check_every_node()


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
