# SPDX-License-Identifier: Apache-2.0
"""Pub/Sub load for servers that are killed.

There is a publisher, and a subscriber for each of three subscriptions of the topic: ordinary, ordered and
exactly-once. Checks at the end that no acknowledged publish is lost, that no message is redelivered after a
confirmed exactly-once acknowledgement, and that the first deliveries of each key are in order. Calls without
a response may have taken effect or not.
"""

import contextlib
import threading

from google.api_core import exceptions
from pubsub import PROJECT, ids
from server import wait_until

TOPIC = f"{PROJECT}/topics/load"
KINDS = {"plain": {}, "ordered": {"enable_message_ordering": True},
         "once": {"enable_exactly_once_delivery": True}}
KEYS = 4
BATCH = 20
DRAIN_SECONDS = 120


def name_of(kind):
    return f"{PROJECT}/subscriptions/{kind}"


class Publisher:
    """Publishes numbered messages for each key, and retries each until it is acknowledged."""

    def __init__(self, pause=0):
        self.pause = pause           # seconds, after a batch for each key
        self.acknowledged = set()    # (key, number)
        self.sent = dict.fromkeys(range(KEYS), 0)

    def run(self, clients, stop):
        while not stop.wait(self.pause):
            for key in range(KEYS):
                numbers = range(self.sent[key], self.sent[key] + BATCH)
                messages = [{"data": f"{key}.{number}".encode(), "ordering_key": f"k{key}"}
                            for number in numbers]
                try:
                    clients.publisher.publish(topic=TOPIC, messages=messages, timeout=10, retry=None)
                except exceptions.GoogleAPICallError:
                    if stop.wait(0.01):
                        return
                    continue  # the same numbers are retried
                self.acknowledged.update((key, number) for number in numbers)
                self.sent[key] += BATCH


class Subscriber:
    """Pulls, acknowledges most messages, nacks some, and records all deliveries."""

    def __init__(self, kind, dice):
        self.kind = kind
        self.dice = dice
        self.first_seen = {key: [] for key in range(KEYS)}  # numbers in the order of their first delivery
        self.seen = set()
        self.confirmed = set()      # message ids
        self.again = []             # redelivered after their confirmation
        self.deliveries = 0

    def run(self, clients, stop):
        name = name_of(self.kind)
        while not stop.is_set():
            try:
                got = clients.subscriber.pull(subscription=name, max_messages=50, timeout=10,
                                              retry=None).received_messages
                if not got:
                    continue
                self.note(got)
                if self.dice.random() < 0.1:
                    clients.subscriber.modify_ack_deadline(
                        subscription=name, ack_ids=ids(got), ack_deadline_seconds=0, timeout=10, retry=None)
                    continue
                clients.subscriber.acknowledge(subscription=name, ack_ids=ids(got), timeout=10, retry=None)
                self.confirmed.update(each.message.message_id for each in got)
            except (exceptions.FailedPrecondition, exceptions.InvalidArgument):
                continue  # some ids were invalid; treat none as confirmed
            except exceptions.GoogleAPICallError:
                if stop.is_set():
                    return
                stop.wait(0.01)

    def note(self, got):
        for each in got:
            self.deliveries += 1
            if each.message.message_id in self.confirmed:
                self.again.append(each.message.data)
            key, number = map(int, each.message.data.split(b"."))
            if (key, number) not in self.seen:
                self.seen.add((key, number))
                self.first_seen[key].append(number)


@contextlib.contextmanager
def running(clients, workers):
    stop = threading.Event()
    threads = [threading.Thread(target=each.run, args=(clients, stop)) for each in workers]
    for thread in threads:
        thread.start()
    try:
        yield
    finally:
        stop.set()
        for thread in threads:
            thread.join()


def run_until(clients, workers, condition, seconds, describe, at_end=lambda: None):
    """Runs the workers until `condition`, calls `at_end` and joins them."""
    with running(clients, workers):
        wait_until(condition, seconds, describe)
        at_end()


def check(publisher, subscribers):
    for each in subscribers:
        lost = publisher.acknowledged - each.seen
        assert not lost, f"{each.kind}: {len(lost)} acknowledged messages never came: {sorted(lost)[:3]}"
    by_kind = {each.kind: each for each in subscribers}
    again = by_kind["once"].again
    assert not again, f"{len(again)} came again after they were confirmed, such as {again[:3]}"
    for key, numbers in by_kind["ordered"].first_seen.items():
        assert numbers == sorted(numbers), f"key {key} came out of order: {numbers[:50]}"


def create_resources(clients):
    clients.publisher.create_topic(name=TOPIC)
    for kind, fields in KINDS.items():
        clients.subscriber.create_subscription(request={"name": name_of(kind), "topic": TOPIC, **fields})


def drain(clients, publisher, subscribers):
    def missing():
        return sum(len(publisher.acknowledged - each.seen) for each in subscribers)
    while left := missing():  # after many rounds the backlog is long
        behind = [each for each in subscribers if publisher.acknowledged - each.seen]  # an idle pull takes seconds
        run_until(clients, behind, lambda: missing() <= max(left - 1000, 0), DRAIN_SECONDS,
                  lambda: f"{missing()} acknowledged messages did not come")
