# SPDX-License-Identifier: Apache-2.0
"""The benchmark of bench/run for virtual time: how long a test waits for time:run."""

import os
import statistics
import time
from typing import Any
from unittest import mock

import sluice
from calls import send_request
from flows import Judge
from server import Target

LOCATION = "projects/local/locations/local"
DAY = 86_400


def seconds_to_run(server: sluice.Server, days: int) -> float:
    begin = time.monotonic()
    server.run_for(days * DAY, timeout=600)
    return time.monotonic() - begin


def month_of_an_hourly_job(server: sluice.Server) -> float:
    with Target() as target:
        job = {"name": f"{LOCATION}/jobs/hourly", "schedule": "0 * * * *", "httpTarget": {"uri": target.url}}
        send_request(server.address, "POST", f"/v1/{LOCATION}/jobs", job)
        seconds = seconds_to_run(server, 30)
        assert target.count() == 30 * 24, target.count()
    return seconds


def idle_year(server: sluice.Server) -> float:
    send_request(server.address, "POST", f"/v2/{LOCATION}/queues/mail:pause", {})
    send_request(server.address, "POST", f"/v2/{LOCATION}/queues/mail/tasks", {"task": {"httpRequest": {"url": "http://paused.test"}}})
    send_request(server.address, "POST", "/v1/projects/local/topics/orders:publish", {"messages": [{"data": "eA=="}]})
    return seconds_to_run(server, 365)


def bench_virtual_time(b: Any, judge: Judge) -> None:
    print("virtual time, in memory", flush=True)
    for what, measure, goal in ("30 days with an hourly job", month_of_an_hourly_job, 5), ("an idle year", idle_year, 1):
        seconds = []
        for _ in range(b.pairs):
            with (mock.patch.object(sluice, "binary", lambda: os.fspath(b.build / "sluice")),
                  sluice.running("--queues", "mail", "--topics", "orders:worker", virtual_time=True) as server):
                seconds.append(measure(server))
        judge(f"seconds for {what}", statistics.median(seconds), goal, True)
