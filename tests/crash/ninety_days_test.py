# SPDX-License-Identifier: Apache-2.0
"""Runs 90 days of mixed traffic in virtual time, and checks that the server's use of resources levels off."""

import json
import os
import pathlib
import re
import statistics
import time

from commands import QUEUES, CommandTest
from pubsub import SOON, metric
from server import Target, wait_until
from traffic import FILLER, MIB, SEGMENT, TOPICS, Traffic, allocated

HOOKS = f"{QUEUES}/hooks"
TASKS_PER_DAY = 2000
LIVE_BYTES = 12 * MIB  # a week of abandoned messages and history, and a month of dead letters
# By this day every retention has passed. From then on one process runs, so that a leak can show.
SETTLED = 35


class NinetyDays(CommandTest):
    def advance(self, seconds):
        self.call("POST", "/admin/v1/time:advance", {"by": f"{seconds}s"})

    def restart(self, end):
        end()
        begin = time.monotonic()
        self.server.start(self.server.port)
        seconds = time.monotonic() - begin
        self.traffic = Traffic(self.server.address)
        return seconds

    def restart_seconds(self):
        return statistics.median(self.restart(self.server.stop) for _ in range(5))

    def run_day(self, day, receiver):
        self.traffic.pass_through("busy", 30)  # what it leaves becomes a dead letter after five days
        self.traffic.publish("abandoned", [FILLER] * 10)
        records = [{"key": f"{day}-{n}", "path": "bad" if n % 50 == 0 else "good", "text": "x" * 1000} for n in range(TASKS_PER_DAY)]
        self.sluice("sink", "--from", "-", "--queue", HOOKS, "--http.url", receiver.url + "/${path}",
                    "--http.headers.Sluice-Key", "${key}", text="".join(json.dumps(each) + "\n" for each in records))

        def is_drained():
            self.advance(0.2)
            return metric(self.server, "sluice_queue_tasks", HOOKS) == 0
        wait_until(is_drained, 6 * SOON, self.server.output)
        self.assertGreaterEqual(len(receiver.requests), TASKS_PER_DAY)
        receiver.requests.clear()
        for _ in range(4):
            self.advance(6 * 3600)

    def sample(self):
        process = pathlib.Path(f"/proc/{self.server.process.pid}")
        links = [os.path.realpath(path) for path in (process / "fd").iterdir()]
        resident = int(re.search(r"RssAnon:\s+(\d+)", (process / "status").read_text())[1]) >> 10
        cache = int(metric(self.server, "sluice_store_memory_bytes")) // MIB  # it fills slowly, up to a fixed limit
        self.assertLess(cache, 72)
        return {"log": allocated(self.folder / "data/log") // MIB, "store": allocated(self.folder / "data/store") // MIB,
                "store cache": cache, "other memory": resident - cache,
                "files": sum("socket:" not in link for link in links), "sockets": sum("socket:" in link for link in links),
                "backups": len(os.listdir(self.folder / "backups"))}

    def test_resources_level_off(self):
        self.serve("--virtual-time", "--backup-to", self.folder / "backups", "--backup-interval", "7d", "--backup-keep", "2")
        receiver = self.enterContext(Target(lambda request: 422 if request.path == "/bad" else 200))
        self.traffic = Traffic(self.server.address).create("dead", expiration_policy={}).create("abandoned", expiration_policy={})
        self.traffic.create("busy", dead_letter_policy={"dead_letter_topic": f"{TOPICS}/dead"})
        self.call("POST", f"/v2/{QUEUES}", {"name": HOOKS, "retryConfig": {"maxAttempts": 1}, "httpTarget": {
            "headerOverrides": [{"header": {"key": "Sluice-Flow-Control", "value": "on"}}]}})
        samples = []
        for day in range(90):
            self.run_day(day, receiver)
            samples.append(self.sample())
            if day % 5 == 4:
                print(f"day {day + 1}: {samples[-1]}", flush=True)
            if day % 5 == 4 and day < SETTLED:
                self.restart(self.server.kill if day % 2 else self.server.stop)
            if day == SETTLED:
                first_restart = self.restart_seconds()
        self.assertGreater(self.backlog("dead"), 0)
        self.assertIn(self.backlog("abandoned"), (60, 70))
        last_restart = self.restart_seconds()
        print(f"restart: {first_restart:.3f} s on day {SETTLED}, {last_restart:.3f} s on day 90")
        self.assertLess(last_restart, first_restart + 0.2)
        self.assertLess(allocated(self.folder / "data"), 4 * SEGMENT + 2 * LIVE_BYTES)
        for name, noise in {"log": 64, "store": 16, "other memory": 16, "files": 8, "sockets": 100, "backups": 1}.items():
            earlier, later = (max(each[name] for each in part) for part in (samples[SETTLED:60], samples[65:]))
            self.assertLessEqual(later, earlier + noise, name)
