# SPDX-License-Identifier: Apache-2.0
"""The benchmark of bench/run for compaction: traffic in which a few messages are never acknowledged."""

import pathlib
import statistics
import subprocess
import time
from typing import Any

import messages
from flows import Judge
from https import peak_mb
from pubsub import metric

MIB = 1 << 20
SEGMENT = 64 * MIB
ONE_IN = 10_000
MESSAGE_BYTES = 1028


def allocated(folder: pathlib.Path) -> int:
    """du fails if a file vanishes meanwhile, but still prints the total."""
    return int(subprocess.run(["du", "-sB1", "--exclude=RESERVE", folder], capture_output=True, check=False).stdout.split()[0])


def measure(b: Any, count: int, skip_one_in: int) -> dict[str, float]:
    server = messages.messaging(b)
    result = messages.run_driver(b, server.address, "deliver_load", messages=count, skip_one_in=skip_one_in)
    end = time.monotonic()
    folder = pathlib.Path(server.data_dir)
    left = count // skip_one_in if skip_one_in else 0
    at_end = allocated(folder)
    while left and allocated(folder) > 4 * SEGMENT + 2 * left * MESSAGE_BYTES and time.monotonic() < end + 120:
        time.sleep(0.5)
    figures = {"rate": result["message_rate"], "seconds": time.monotonic() - end, "memory": peak_mb(server.process.pid)}
    print(f"    {count:10,} messages, {metric(server, 'sluice_subscription_backlog_messages', messages.SUBSCRIPTION):5.0f} left: "
          f"{figures['rate']:7.0f}/s, peak memory {figures['memory']:.0f} MB, {at_end // MIB} MiB on disk, "
          f"{allocated(folder) // MIB} MiB after {figures['seconds']:.0f} s", flush=True)
    server.stop()
    return figures


def bench_disk_use(b: Any, judge: Judge) -> None:
    print(f"disk-use: 1 KiB messages, of which one in {ONE_IN:,} is never acknowledged, beside a run that acknowledges all")
    count = int(10_000_000 * b.scale)
    short = measure(b, count // 4, ONE_IN)
    pairs = [(measure(b, count, ONE_IN), measure(b, count, 0)) for _ in range(b.pairs)]
    judge("throughput / all acknowledged", statistics.median(ours["rate"] / control["rate"] for ours, control in pairs), 0.9, at_most=False)
    judge("seconds until the disk use is within its bound", max(ours["seconds"] for ours, _ in pairs), 60, at_most=True)
    judge("memory / a quarter of the traffic", statistics.median(ours["memory"] for ours, _ in pairs) / short["memory"], 1.1, at_most=True)
