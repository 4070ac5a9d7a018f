# SPDX-License-Identifier: Apache-2.0
"""time:run moves the clocks of all shards in step."""

import datetime
import threading

from pubsub import SOON
from server import Target, wait_until
from shard_case import BY_SUFFIX, LOCATION, ShardCase, queue

LAYOUT = {"a": BY_SUFFIX["a"], "main": None}
RUN = "/admin/v1/time:run"
START = datetime.datetime(datetime.date.today().year + 2, 2, 1, tzinfo=datetime.UTC)


class TimeRun(ShardCase):
    def start(self):
        self.nodes = self.shards(LAYOUT, "--virtual-time").start()
        self.node = self.nodes["main"]
        self.assertTrue(self.call(self.node, "POST", RUN, {"to": START.isoformat()})["finished"])
        for name in "q-a", "q-m":
            self.call(self.node, "POST", f"/v2/{LOCATION}/queues", {"name": queue(name)})

    def clocks(self):
        times = (self.call(self.nodes[shard], "GET", "/admin/v1/time")["now"] for shard in LAYOUT)
        return [datetime.datetime.fromisoformat(time) - START for time in times]

    def task(self, name, url, after):
        self.call(self.node, "POST", f"/v2/{queue(name)}/tasks", {"task": {"httpRequest": {"url": url}, "scheduleTime": (START + after).isoformat()}})

    def test_work_that_handlers_pass_between_shards_happens_on_time(self):
        hours = []

        def pass_on(_request):
            now = max(self.clocks())
            hours.append([round(clock / datetime.timedelta(hours=1), 6) for clock in self.clocks()])
            # Every other task is due at once.
            self.task(("q-a", "q-m", "q-m")[len(hours) % 3], target.url, now + datetime.timedelta(hours=len(hours) % 2))
            return 200

        self.start()
        target = self.enterContext(Target(pass_on))
        self.task("q-a", target.url, datetime.timedelta(hours=1))
        report = self.call(self.node, "POST", RUN, {"by": "330m"})
        self.assertEqual(hours, [[hour, hour] for hour in (1, 2, 2, 3, 3, 4, 4, 5, 5)])
        self.assertEqual(self.clocks(), [datetime.timedelta(minutes=330)] * 2)
        del report["now"]
        self.assertEqual(report, {"finished": True, "advanced_by": "330m", "next_due_in": "30m", "waiting_for": []})

    def test_a_handler_on_one_shard_holds_up_all_clocks(self):
        self.start()
        release = threading.Event()
        target = self.enterContext(Target(lambda _request: 200 if release.wait(4 * SOON) else 500))
        self.addCleanup(release.set)
        self.task("q-a", target.url, datetime.timedelta(hours=1))
        request = {"by": "1d", "timeout": "500ms"}
        wait_until(lambda: not self.call(self.node, "POST", RUN, request)["finished"] and target.count(), SOON, self.node.output)
        report = self.call(self.node, "POST", RUN, {"by": "1d", "timeout": "0s"})
        self.assertEqual(report["waiting_for"], [{"name": queue("q-a"), "count": 1}])
        self.assertIn("q-a has 1 attempt", report["summary"])
        self.assertEqual(self.clocks(), [datetime.timedelta(hours=1)] * 2)
        self.assertIn("give either", self.error(self.node, "POST", RUN, {}, status=400))
