# SPDX-License-Identifier: Apache-2.0
"""Kills the server with SIGKILL under Pub/Sub load, at random times and repeatedly.

The load and its checks: tests/support/pubsub_load.py.

Run: pubsub_kill_test.py --server BINARY [--rounds N] [--seed S]
"""

import argparse
import os
import pathlib
import random
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from pubsub import Clients  # noqa: E402
from pubsub_load import KINDS, Publisher, Subscriber, check, create_resources, drain, run_until  # noqa: E402
from server import Server, scratch  # noqa: E402


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    parser.add_argument("--rounds", type=int, default=int(os.environ.get("SLUICE_SOAK_ROUNDS", "4")))
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    dice = random.Random(options.seed)
    publisher = Publisher()
    subscribers = [Subscriber(kind, random.Random(options.seed + i)) for i, kind in enumerate(KINDS)]
    with scratch() as data:
        server = Server(options.server, data).start()
        clients = Clients(server.address)
        create_resources(clients)
        for _ in range(options.rounds):
            goal = len(publisher.acknowledged) + dice.randint(100, 1500)
            run_until(clients, [publisher, *subscribers], lambda: len(publisher.acknowledged) >= goal,
                      60, lambda: "no progress under load", server.kill)
            server = Server(options.server, data).start()
            clients = Clients(server.address)
        drain(clients, publisher, subscribers)
        check(publisher, subscribers)
        server.stop()
    told = ", ".join(f"{each.kind} {each.deliveries} deliveries, {len(each.confirmed)} confirmed"
                     for each in subscribers)
    print(f"kill rounds: {options.rounds} kills, {len(publisher.acknowledged)} publishes acknowledged, "
          f"0 lost, 0 again after a confirmation, each key in order; {told}")


if __name__ == "__main__":
    main()
