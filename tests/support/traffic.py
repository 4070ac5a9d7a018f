# SPDX-License-Identifier: Apache-2.0
"""Bulk traffic for the tests of disk use, and the size of a data directory."""

import contextlib
import pathlib

from pubsub import SOON, Clients
from server import wait_until

MIB = 1 << 20
SEGMENT = 64 * MIB
TOPICS, SUBSCRIPTIONS = "projects/local/topics", "projects/local/subscriptions"
FILLER = b"x" * 100_000


def allocated(folder):
    total = 0
    for path in pathlib.Path(folder).rglob("*"):
        with contextlib.suppress(FileNotFoundError):
            total += path.stat().st_blocks * 512
    return total


def segments(server):
    return sorted(path.name for path in pathlib.Path(server.data_dir, "log").glob("*.log"))


class Traffic(Clients):
    """A topic and its subscription have the same id."""

    def create(self, name, **fields):
        self.publisher.create_topic(name=f"{TOPICS}/{name}")
        self.subscriber.create_subscription(request={
            "name": f"{SUBSCRIPTIONS}/{name}", "topic": f"{TOPICS}/{name}", "ack_deadline_seconds": 600, **fields})
        return self

    def publish(self, name, bodies):
        self.publisher.publish(topic=f"{TOPICS}/{name}", messages=[{"data": body} for body in bodies], retry=None)

    def pull(self, name, is_enough):
        got = []

        def pull_more():
            got.extend(self.subscriber.pull(subscription=f"{SUBSCRIPTIONS}/{name}", max_messages=1000).received_messages)
            return is_enough([each.message.data for each in got])
        wait_until(pull_more, SOON, lambda: f"only {len(got)} messages arrived")
        return got

    def bodies(self, name, count):
        return [each.message.data for each in self.pull(name, lambda got: len(got) >= count)]

    def pass_through(self, name, megabytes):
        """Publishes and acknowledges messages, except for one in every 2 MB. Returns those."""
        left = []
        for number in range(megabytes // 2):
            self.publish(name, [*[FILLER] * 10, b"left %d" % number, *[FILLER] * 10])
            got = self.pull(name, lambda bodies: bodies.count(FILLER) >= 20)
            self.subscriber.acknowledge(subscription=f"{SUBSCRIPTIONS}/{name}",
                                        ack_ids=[each.ack_id for each in got if each.message.data == FILLER])
            left += [each for each in got if each.message.data != FILLER]
        return left
