# SPDX-License-Identifier: Apache-2.0
"""Each node has a network namespace, and nftables partitions them under load, for both journals.

Packets vanish without a reset, also in one direction only and in the middle of a large record. The cluster must serve
during each partition, no node may end, and nothing that any node acknowledged may be lost. Needs root.
SLUICE_SOAK_NETWORK_ROUNDS sets how often each fault happens.
"""

import base64
import collections
import contextlib
import itertools
import os
import pathlib
import shlex
import threading
import time
import unittest

import pytest

import namespaces
from cluster import Cluster, Node
from kafka import Brokers
from namespaces import HUB
from options import BINARY
from postgres import Postgres
from server import READY_SECONDS, wait_until

ROUNDS = int(os.environ.get("SLUICE_SOAK_NETWORK_ROUNDS", "3"))
QUEUE = "/v2/projects/p/locations/l/queues/held"
LARGE_BODY = base64.b64encode(os.urandom(90_000)).decode()
EVERYTHING = "meta l4proto tcp"
Write = collections.namedtuple("Write", "name node began")

pytestmark = pytest.mark.unshare("--net", "--mount")


def setUpModule():
    global NETWORK
    NETWORK = namespaces.Network()


class RemoteNode(Node):
    def __init__(self, binary, data_dir, journal, machine):
        wrapper = pathlib.Path(data_dir + ".sh")
        wrapper.write_text(f'#!/bin/sh\nexec {shlex.join([*machine.launcher, binary])} "$@"\n')
        wrapper.chmod(0o755)
        super().__init__(wrapper, data_dir, journal, "--allow-plaintext-remote")
        self.machine, self.host = machine, machine.host
        self.is_cut_off = False

    @property
    def address(self):
        return f"{self.host}:{self.port}"

    def is_ready(self):
        return not self.is_cut_off and super().is_ready()


class Partitions:
    """Needs `start_journal()`, which returns the URL and the ports of the journal."""

    def write(self, node, stop):
        for number in itertools.count():
            if stop.wait(0.1):
                return
            name, began = f"{QUEUE}/tasks/{threading.get_ident()}-{number}", time.monotonic()
            request = {"url": "http://127.0.0.1:9/", "body": LARGE_BODY if number % 4 == 0 else ""}
            if node.http("POST", f"{QUEUE}/tasks", {"task": {"name": name[4:], "httpRequest": request}})[0] == 200:
                self.acknowledged.append(Write(name, node, began))

    def await_writes(self, nodes):
        """Until each of the nodes has acknowledged a write that began after this call."""
        now = time.monotonic()
        wait_until(lambda: {each.node for each in list(self.acknowledged) if each.began > now} >= set(nodes),
                   READY_SECONDS, self.cluster.output)

    def others(self, node):
        return [each for each in self.cluster.nodes if each is not node]

    def replace_owner(self, incoming, outgoing):
        former = self.cluster.owner()
        with former.machine.dropping(incoming, outgoing):
            former.is_cut_off = True
            self.cluster.owner()
            self.await_writes(self.others(former))
            if incoming != EVERYTHING:
                self.assertNotEqual(former.http("GET", "/healthz")[0], 200, "two owners")
        former.is_cut_off = False

    def owner_loses_everything(self):
        self.replace_owner(EVERYTHING, EVERYTHING)

    def owner_loses_the_journal(self):
        self.replace_owner(self.from_journal, self.to_journal)

    def owner_gets_no_responses(self):
        self.replace_owner(self.from_journal, None)

    def owner_is_cut_within_a_record(self):
        self.replace_owner(None, f"{self.to_journal} quota over 20 kbytes")

    def standby_is_cut_within_a_record_and_the_owner_dies(self):
        owner, (cut, successor) = self.cluster.owner(), self.cluster.standbys()
        with cut.machine.dropping(f"{self.from_journal} quota over 20 kbytes", None):
            for _ in range(5):
                self.await_writes([owner])
            owner.kill()
            self.await_writes([successor])
        owner.start()

    def all_nodes_lose_the_journal(self):
        owner = self.cluster.owner()
        with contextlib.ExitStack() as stack:
            for node in self.cluster.nodes:
                stack.enter_context(node.machine.dropping(self.from_journal, self.to_journal))
            wait_until(lambda: not owner.is_ready(), READY_SECONDS, self.cluster.output)
            self.assertFalse([node for node in self.cluster.nodes if node.is_ready()])

    def faults(self):
        return ROUNDS * [self.owner_loses_everything, self.owner_loses_the_journal, self.owner_gets_no_responses,
                         self.owner_is_cut_within_a_record, self.standby_is_cut_within_a_record_and_the_owner_dies,
                         self.all_nodes_lose_the_journal]

    def test_nothing_acknowledged_is_lost(self):
        url, ports = self.start_journal()
        self.from_journal, self.to_journal = (f"tcp {end} {{ {', '.join(map(str, ports))} }}" for end in ("sport", "dport"))
        self.cluster = cluster = Cluster(BINARY, url, size=0)
        self.addCleanup(cluster.close)
        cluster.nodes = [RemoteNode(cluster.binary, f"{cluster.folder}/node{number}", url,
                                    self.enterContext(NETWORK.add_machine())) for number in range(3)]
        owner = cluster.start().owner()
        owner.http("POST", QUEUE.rsplit("/", 1)[0], {"name": QUEUE[4:]})
        self.assertEqual(owner.http("POST", f"{QUEUE}:pause", {})[0], 200)
        self.acknowledged, stop = [], threading.Event()
        self.addCleanup(stop.set)
        for node in cluster.nodes:
            threading.Thread(target=self.write, args=(node, stop), daemon=True).start()

        for fault in self.faults():
            self.await_writes(cluster.nodes)
            began = time.monotonic()
            fault()
            healed = time.monotonic()
            self.await_writes(cluster.nodes)
            cluster.settle()
            print(f"{fault.__name__}: {healed - began:.1f} s, all nodes serve {time.monotonic() - healed:.1f} s later", flush=True)
        stop.set()
        cluster.owner().kill()
        owner = cluster.owner()
        self.assertEqual([each.name for each in list(self.acknowledged) if owner.http("GET", each.name)[0] != 200], [])
        print(f"{len(self.acknowledged)} tasks acknowledged")


class PostgresTest(Partitions, unittest.TestCase):
    def start_journal(self):
        self.machine = self.enterContext(NETWORK.add_machine())
        self.primary = self.enterContext(Postgres(host=self.machine.host, launcher=self.machine.launcher))
        self.replica = self.enterContext(Postgres(primary=self.primary, host=HUB))
        self.primary.await_synchronous_replica()
        return self.primary.journal_url("journal", self.replica), [self.primary.port, self.replica.port]

    def primary_vanishes_and_the_replica_is_promoted(self):
        self.enterContext(self.machine.dropping(EVERYTHING, EVERYTHING))
        self.replica.promote()

    def faults(self):
        return [*super().faults(), self.primary_vanishes_and_the_replica_is_promoted]


class KafkaTest(Partitions, unittest.TestCase):
    def start_journal(self):
        brokers = self.enterContext(Brokers(host=HUB))
        brokers.create_topic("journal")
        return brokers.url("journal"), [each.rsplit(":")[1] for each in brokers.address.split(",")]
