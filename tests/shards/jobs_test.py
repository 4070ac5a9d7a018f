# SPDX-License-Identifier: Apache-2.0
"""Each job lives and runs on one shard, and every node shows all of them."""

import json

from server import Target
from shard_case import BY_SUFFIX, ShardCase

PARENT = "projects/p/locations/l"
LAYOUT = {"a": [*BY_SUFFIX["a"], f"{PARENT}/jobs/*-a"], "main": None}


class Jobs(ShardCase):
    def test_declared_jobs_run_once_and_are_listed_across_shards(self):
        target = self.enterContext(Target())
        names = [f"{PARENT}/jobs/j{index:03}-{'am'[index % 2]}" for index in range(130)]
        jobs = [{"name": name, "schedule": "every 1 hours", "httpTarget": {"uri": target.url}} for name in names]
        shards = self.shards(LAYOUT, "--virtual-time", settings={"jobs": jobs}).start()
        node = shards["main"]
        self.assertEqual([json.loads(row)["name"] for row in node.run("jobs", "list", "--project=p", "--json").stdout.splitlines()], names)
        self.assertEqual(sorted(job["name"] for job in self.call(node, "GET", f"/v1/{PARENT}/jobs")["jobs"]), names)
        self.assertIn("\nsluice_jobs 65\n", node.http("GET", "/metrics")[1])
        self.call(node, "POST", "/admin/v1/time:advance", {"by": "1h"})
        self.assertEqual(node.run("wait").returncode, 0)
        self.assertEqual(target.count(), len(names))
        self.assertIn("1 run succeeded", node.run("explain", names[0]).stdout)

        publish = "jobs", "update", names[0], "--message", "x", "--project=p", "--topic"
        self.assertIn("shard", node.run(*publish, "ticks-m").stderr)
        self.assertEqual(node.run(*publish, "ticks-a").returncode, 0)
        shards["a"].load(shards.config({"a": BY_SUFFIX["a"], "main": None}, 2))
        self.await_log(shards["a"], names[0])
