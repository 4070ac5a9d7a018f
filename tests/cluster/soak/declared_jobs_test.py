# SPDX-License-Identifier: Apache-2.0
"""Declared jobs follow their rule while random edits reach the nodes one by one, between pauses, restarts and failovers."""

import pathlib
import random

from cluster_case import PostgresCase
from declared_jobs import File, Model, seeds

STEPS = 30


class DeclaredJobs(PostgresCase):
    def test_a_cluster_has_the_jobs_of_the_newest_file_that_an_owner_has_had(self):
        for seed in seeds(5):
            self.run_steps(seed)

    def run_steps(self, seed):
        dice, model, steps = random.Random(seed), Model(), [f"seed {seed}"]
        newest = applied = File().edited(dice)
        cluster = self.new_cluster(self.database.journal_url(f"{self.table}_{seed}"), size=0)
        paths, files = {}, {}
        for number in range(3):
            path = pathlib.Path(cluster.folder, f"{number}.yaml")
            node = cluster.add("--config", path)
            paths[node], files[node] = path, newest
            newest.write(path)
        cluster.start()
        model.apply(applied)
        for _ in range(STEPS):
            owner = cluster.owner()
            node = dice.choice([owner, *cluster.nodes])
            [step] = dice.choices(["pause", "reload", "restart", "crash"], [4, 3, 5, 1])
            if step == "pause":
                model.pause_or_resume(owner, dice)
            else:
                if dice.random() < 0.5:
                    newest = newest.edited(dice)
                if step == "reload" or dice.random() < 0.4:
                    files[node] = newest
                if step == "reload":
                    newest.reload(node, paths[node])
                else:
                    node.stop() if step == "restart" else node.kill()
                    cluster.owner()
                    files[node].write(paths[node])
                    cluster.start()
                if node is owner and files[cluster.owner()].version >= applied.version:
                    applied = files[cluster.owner()]
                    model.apply(applied)
            steps.append(f"{step} at {node.address}, while {owner.address} is the owner: {files[node]}")
            model.check(cluster.owner(), steps)
        cluster.close()
