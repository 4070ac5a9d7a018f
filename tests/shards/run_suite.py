# SPDX-License-Identifier: Apache-2.0
"""Runs the suite of a client against one address of three shards, and checks that the shards shared the work.

    run_suite.py --server BINARY --served CreateQueue=a,b,main --served StreamingPull=a -- COMMAND...

COMMAND gets stand_in.py as its server: in SLUICE_BINARY, and in place of {server}. Clients know only the shard
`main`, so what `a` and `b` serve was forwarded.
"""

import argparse
import collections
import os
import pathlib
import re
import subprocess
import sys
import tempfile

import stand_in

FORWARDED = re.compile(r"^sluice_shards_forwarded_calls_total (\d+)$", re.M)
CALLS = re.compile(r'^sluice_rpcs_total{.*method="(\w+)".*} (\d+)$', re.M)


def metrics_of(folder: str, shard: str) -> str:
    """The pages of all processes of the shard, except for those that were killed."""
    return "".join(page.read_text() for page in pathlib.Path(folder).glob(f"{shard}.*"))


def calls_by_method(metrics: str) -> collections.Counter[str]:
    calls: collections.Counter[str] = collections.Counter()
    for method, count in CALLS.findall(metrics):
        calls[method] += int(count)
    return calls


def find_problems(metrics: dict[str, str], served: list[str]) -> list[str]:
    forwarded = sum(map(int, FORWARDED.findall(metrics[stand_in.ENTRY])))
    print(f"calls that {stand_in.ENTRY} forwarded: {forwarded}")
    problems = [] if forwarded else ["no call was forwarded"]
    calls = {shard: calls_by_method(text) for shard, text in metrics.items()}
    for method, _, shards in (each.partition("=") for each in served):
        counts = {shard: calls[shard][method] for shard in stand_in.SHARDS}
        print(f"calls of {method} by shard: {counts}")
        if {shard for shard, count in counts.items() if count} != set(shards.split(",")):
            problems.append(f"{method} should be served by exactly these shards: {shards}")
    return problems


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    parser.add_argument("--served", required=True, action="append", metavar="METHOD=SHARD,...")
    parser.add_argument("command", nargs="+")
    options = parser.parse_args()
    server = os.path.abspath(stand_in.__file__)
    with tempfile.TemporaryDirectory(prefix="sluice-test-") as folder:
        environment = {**os.environ, "SLUICE_BINARY": server, "SLUICE_SHARD_METRICS": folder,
                       "SLUICE_SHARD_BINARY": os.path.abspath(options.server)}
        code = subprocess.call([each.replace("{server}", server) for each in options.command], env=environment)
        problems = find_problems({shard: metrics_of(folder, shard) for shard in stand_in.SHARDS}, options.served)
    if code == 0 and problems:
        sys.exit("\n".join(problems))
    return code


if __name__ == "__main__":
    sys.exit(main())
