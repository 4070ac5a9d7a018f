# SPDX-License-Identifier: Apache-2.0
"""Under the checked load of kill_test.py, disks are deleted and the database fails over, one fault after another.

The only manual step is `sluice cluster recover` after an asynchronous failover. SLUICE_SOAK_REPAIR_ROUNDS sets how often
each fault happens.
"""

import os
import pathlib
import random
import shutil
import tempfile
import time

import kill_test
from cluster_case import NodeCase
from postgres import Postgres
from server import READY_SECONDS, wait_until
from traffic import Traffic

ROUNDS = int(os.environ.get("SLUICE_SOAK_REPAIR_ROUNDS", "3"))


class RepairTest(kill_test.Kills, NodeCase):
    def start_cluster(self):
        self.primary = self.enterContext(Postgres())
        self.replica = self.enterContext(Postgres(primary=self.primary))
        self.primary.await_synchronous_replica()
        self.backups = self.enterContext(tempfile.TemporaryDirectory())
        cluster = self.new_cluster(self.primary.journal_url("journal", self.replica), "--cluster-retention", "40s",
                                   "--backup-to", self.backups, "--backup-keep", "2").start()
        ballast = Traffic(cluster.owner().address).create("ballast")  # so that a transfer lasts long enough for a kill
        for _ in range(40):
            ballast.publish("ballast", [bytes(3_000_000)])
        self.primary.await_result("SELECT min(record_offset) > 0 FROM sluice.journal", "t")
        return cluster

    def faults(self):
        faults = [self.delete_one_disk, self.delete_all_disks, self.kill_receiver_of_a_copy, self.kill_donors_of_a_copy,
                  self.fail_over_synchronously, self.fail_over_asynchronously]
        for number in range(ROUNDS):
            yield from random.Random(number).sample(faults, len(faults))

    def delete_disks(self, nodes):
        for node in nodes:
            node.kill()
            shutil.rmtree(node.data_dir)
        for node in nodes:
            node.start()

    def delete_one_disk(self):
        self.delete_disks([self.cluster.owner()])

    def delete_all_disks(self):
        wait_until(lambda: self.cluster.status()["backups"]["restorable"], READY_SECONDS, self.cluster.output)
        self.delete_disks(self.cluster.nodes)

    def begin_transfer(self):
        node = random.choice(self.cluster.standbys())
        self.delete_disks([node])
        wait_until(pathlib.Path(node.data_dir, "copy.incoming/log").exists, READY_SECONDS, node.output)
        return node

    def kill_receiver_of_a_copy(self):
        self.begin_transfer().kill()

    def kill_donors_of_a_copy(self):
        receiver = self.begin_transfer()
        for node in self.cluster.nodes:
            if node is not receiver:
                node.kill()

    def cut_replica(self):
        self.replica.configure(primary_conninfo="")
        self.primary.await_result("SELECT count(*) FROM pg_stat_replication", "0")

    def promote(self):
        self.primary.kill()
        self.replica.configure(synchronous_standby_names="")
        self.replica.promote()
        self.primary, self.replica = self.replica, self.primary
        self.replica.rebuild_as_replica_of(self.primary)
        self.primary.await_synchronous_replica()

    def fail_over_synchronously(self):
        """Standbys read a commit that has stopped waiting for the replica."""
        self.cut_replica()
        self.primary.await_result("SELECT bool_or(pg_cancel_backend(pid)) FROM pg_stat_activity WHERE wait_event = 'SyncRep'", "t")
        time.sleep(random.uniform(0.5, 6))  # the time that a failover manager takes
        self.promote()

    def fail_over_asynchronously(self):
        owner = self.cluster.owner()
        self.primary.configure(synchronous_standby_names="")
        self.cut_replica()
        end = self.primary.query("SELECT max(record_offset) FROM sluice.journal")
        self.primary.await_result(f"SELECT max(record_offset) > {end} + 50 FROM sluice.journal", "t")
        self.promote()
        sources = self.await_states(owner, *["AHEAD"] * 3)
        best = next(each["name"] for each in sources if each["loses"] == [])
        self.command(random.choice(self.cluster.nodes), "cluster", "recover", "--from", best)
