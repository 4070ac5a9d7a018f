# SPDX-License-Identifier: Apache-2.0
"""Kills the server with SIGKILL under Pub/Sub load, at random times and repeatedly.

The load and its checks: tests/support/pubsub_load.py.
"""

import os
import random

from options import BINARY, SEED
from pubsub import Clients
from pubsub_load import KINDS, Publisher, Subscriber, check, create_resources, drain, run_until
from server import Server, scratch


def test_kills_lose_no_acknowledged_message():
    rounds = int(os.environ.get("SLUICE_SOAK_ROUNDS", "10"))
    seed = SEED or 1
    dice = random.Random(seed)
    publisher = Publisher()
    subscribers = [Subscriber(kind, random.Random(seed + i)) for i, kind in enumerate(KINDS)]
    with scratch() as data:
        server = Server(BINARY, data, has_many_cores=True).start()
        clients = Clients(server.address)
        create_resources(clients)
        for _ in range(rounds):
            goal = len(publisher.acknowledged) + dice.randint(100, 1500)
            run_until(clients, [publisher, *subscribers], lambda: len(publisher.acknowledged) >= goal,
                      60, lambda: "no progress under load", server.kill)
            server = Server(BINARY, data, has_many_cores=True).start()
            clients = Clients(server.address)
        drain(clients, publisher, subscribers)
        check(publisher, subscribers)
        server.stop()
    told = ", ".join(f"{each.kind} {each.deliveries} deliveries, {len(each.confirmed)} confirmed"
                     for each in subscribers)
    print(f"kill rounds: {rounds} kills, {len(publisher.acknowledged)} publishes acknowledged, "
          f"0 lost, 0 again after a confirmation, each key in order; {told}")
