# SPDX-License-Identifier: Apache-2.0
"""Bulk traffic for the tests of disk use, and the size of a data directory."""

import contextlib
import pathlib
from collections.abc import Callable
from typing import Any

from pubsub import SOON, Clients
from server import Server, wait_until

MIB = 1 << 20
SEGMENT = 64 * MIB
TOPICS, SUBSCRIPTIONS = "projects/local/topics", "projects/local/subscriptions"
FILLER = b"x" * 100_000


def allocated(folder: str | pathlib.Path) -> int:
    """Leaves out the file RESERVE, which has no data."""
    total = 0
    for path in pathlib.Path(folder).rglob("*"):
        with contextlib.suppress(FileNotFoundError):
            total += 0 if path.name == "RESERVE" else path.stat().st_blocks * 512
    return total


def segments(server: Server) -> list[str]:
    return sorted(path.name for path in pathlib.Path(server.data_dir, "log").glob("*.log"))


class Traffic:
    """A topic and its subscription have the same id."""

    def __init__(self, address: str) -> None:
        clients = Clients(address)
        self.publisher, self.subscriber = clients.publisher, clients.subscriber

    def create(self, name: str, **fields: object) -> Traffic:
        self.publisher.create_topic(name=f"{TOPICS}/{name}")
        self.subscriber.create_subscription(request={
            "name": f"{SUBSCRIPTIONS}/{name}", "topic": f"{TOPICS}/{name}", "ack_deadline_seconds": 600, **fields})
        return self

    def publish(self, name: str, bodies: list[bytes]) -> None:
        self.publisher.publish(topic=f"{TOPICS}/{name}", messages=[{"data": body} for body in bodies], retry=None)

    def pull(self, name: str, is_enough: Callable[[list[bytes]], bool]) -> list[Any]:
        got: list[Any] = []

        def pull_more() -> bool:
            got.extend(self.subscriber.pull(subscription=f"{SUBSCRIPTIONS}/{name}", max_messages=1000).received_messages)
            return is_enough([each.message.data for each in got])
        wait_until(pull_more, SOON, lambda: f"only {len(got)} messages arrived")
        return got

    def bodies(self, name: str, count: int) -> list[bytes]:
        return [each.message.data for each in self.pull(name, lambda got: len(got) >= count)]

    def pass_through(self, name: str, megabytes: int) -> list[Any]:
        """Publishes and acknowledges messages, except for one in every 2 MB. Returns those."""
        left = []
        for number in range(megabytes // 2):
            self.publish(name, [*[FILLER] * 10, b"left %d" % number, *[FILLER] * 10])
            got = self.pull(name, lambda bodies: bodies.count(FILLER) >= 20)
            self.subscriber.acknowledge(subscription=f"{SUBSCRIPTIONS}/{name}",
                                        ack_ids=[each.ack_id for each in got if each.message.data == FILLER])
            left += [each for each in got if each.message.data != FILLER]
        return left
