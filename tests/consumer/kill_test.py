# SPDX-License-Identifier: Apache-2.0
"""Kills consumers with SIGKILL under load, at random times. Some of their messages are being handled then, others are
delayed.

Checks that every published message was handled and, with exactly-once delivery, that none was handled again after
its acknowledgement was confirmed.
"""

import os
import pathlib
import random
import subprocess
import threading

from options import BINARY, BUILD, SEED
from pubsub import PROJECT, Clients
from server import Server, end_with_the_test, scratch, stop_gracefully, wait_until

TOPIC = f"{PROJECT}/topics/load"
SUBSCRIPTIONS: dict[str, dict[str, bool]] = {
    "plain": {}, "once": {"enable_exactly_once_delivery": True}}
CONSUMERS = 3
BATCH = 25  # every 10 ms: more than the consumers can handle
LIFE_SECONDS = (0.1, 0.6)  # of a consumer, after it has begun to handle messages
END_SECONDS = 120


class Publisher(threading.Thread):
    """Publishes numbered messages until it is stopped."""

    def __init__(self, clients: Clients) -> None:
        super().__init__()
        self.clients = clients
        self.published = 0
        self.stopped = threading.Event()

    def run(self) -> None:
        while not self.stopped.wait(0.01):
            messages = [{"data": str(self.published + i).encode()} for i in range(BATCH)]
            self.clients.publisher.publish(request={"topic": TOPIC, "messages": messages}, timeout=30)
            self.published += BATCH


class Consumers:
    def __init__(self, binary: str, address: str, folder: pathlib.Path) -> None:
        self.command = [binary, address, PROJECT.removeprefix("projects/"), str(folder), *SUBSCRIPTIONS]
        self.folder = folder
        self.processes = [self.start() for _ in range(CONSUMERS)]

    def start(self) -> subprocess.Popen[bytes]:
        process = subprocess.Popen(self.command)
        end_with_the_test(process)
        return process

    def kill(self, index: int) -> None:
        victim = self.processes[index]
        assert victim.poll() is None, f"a consumer ended with {victim.returncode}"
        victim.kill()
        victim.wait()
        self.processes[index] = self.start()

    def stop(self) -> None:
        codes = stop_gracefully(self.processes)
        assert codes == [0] * CONSUMERS, codes

    def events(self, subscription: str) -> list[list[str]]:
        """What happened, in its order: the event and the message."""
        file = self.folder / subscription
        return [line.split() for line in file.read_text().splitlines()] if file.exists() else []

    def handled(self, subscription: str) -> set[str]:
        return {data for event, data in self.events(subscription) if event == "handled"}


def duplicates(events: list[list[str]]) -> list[str]:
    """The messages that were handled after their confirmation."""
    confirmed: set[str] = set()
    found = []
    for event, data in events:
        if event == "confirmed":
            confirmed.add(data)
        elif data in confirmed:
            found.append(data)
    assert confirmed, "nothing was confirmed"
    return found


def run_rounds(consumers: Consumers, rounds: int, dice: random.Random) -> None:
    timer = threading.Event()
    for _ in range(rounds):
        before = len(consumers.events("once"))
        wait_until(lambda: len(consumers.events("once")) > before, END_SECONDS, lambda: "no message is handled")
        timer.wait(dice.uniform(*LIFE_SECONDS))  # the life of the victim
        consumers.kill(dice.randrange(CONSUMERS))


def test_killed_consumers_lose_no_message():
    rounds = int(os.environ.get("SLUICE_SOAK_ROUNDS", "10"))
    seed = SEED or random.SystemRandom().randrange(1 << 32)
    print(f"seed {seed}", flush=True)
    with scratch() as data:
        server = Server(BINARY, data, has_many_cores=True).start()
        clients = Clients(server.address)
        clients.publisher.create_topic(name=TOPIC)
        for name, fields in SUBSCRIPTIONS.items():
            clients.subscriber.create_subscription(
                request={"name": f"{PROJECT}/subscriptions/{name}", "topic": TOPIC, **fields})
        folder = pathlib.Path(data).parent / "handled"
        folder.mkdir()
        consumers = Consumers(str(BUILD / "tests/consumer_recording_consumer"), server.address, folder)
        publisher = Publisher(clients)
        publisher.start()
        try:
            run_rounds(consumers, rounds, random.Random(seed))
        finally:
            publisher.stopped.set()
            publisher.join()
        published = {str(number) for number in range(publisher.published)}
        for name in SUBSCRIPTIONS:
            wait_until(lambda: published <= consumers.handled(name), END_SECONDS,
                       lambda: f"{name}: lost {sorted(published - consumers.handled(name))[:10]}")
        consumers.stop()
        server.stop()
        found = duplicates(consumers.events("once"))
        assert not found, f"{len(found)} messages were handled after their confirmation: {found[:10]}"
        handled = {name: sum(event == "handled" for event, _ in consumers.events(name)) for name in SUBSCRIPTIONS}
        assert min(handled.values()) > len(published), f"no kill interrupted a handler: {handled}"
    print(f"{rounds} kills, {len(published)} messages published, none lost, none handled after its "
          f"confirmation; calls of handlers: {handled}")
