# SPDX-License-Identifier: Apache-2.0
"""The combinations with a bad subscriber, beside a healthy one of the same subscription or of another topic.

The server has 256 MiB. Five streams on one connection without a client id are what Google's Node.js library opens.
With --soak, all combinations run.
"""

import base64
import contextlib
import itertools
import queue
import threading
import time

import grpc
from commands import CommandTest
from google.pubsub_v1.types import StreamingPullRequest, StreamingPullResponse
from options import BUILD, SOAK
from paced_client import SMALL_WINDOW, WIDE_WINDOW, PacedClient
from pubsub import SOON, metric
from server import Server, wait_until
from small_machine import open_channel, small_machine

TOPICS, SUBSCRIPTIONS = "projects/local/topics", "projects/local/subscriptions"
KINDS = {
    "plain": {},
    "one_at_a_time": {"enableMessageOrdering": True, "labels": {"sluice-ordering": "one-at-a-time"}},
    "exactly_once": {"enableExactlyOnceDelivery": True},
}
FAULTS = ("frozen", "nacking", "slow")
MESSAGES = 300
QUICK = [("same_subscription", "plain", "nacking", 5, 2), ("other_topic", "slow", 5), ("streams_take_turns",),
         ("mixed_sizes", "plain", 800_000, "frozen")]
ALL = [
    *itertools.product(["same_subscription"], KINDS, FAULTS, (1, 5), [1]),
    *itertools.product(["same_subscription"], ["plain"], FAULTS, [5], [2]),
    *itertools.product(["other_topic"], FAULTS, (1, 5)),
    *itertools.product(["readers_stay_connected"], (SMALL_WINDOW, WIDE_WINDOW), (1, 4)),
    ("streams_take_turns",),
    *itertools.product(["mixed_sizes"], KINDS, (800_000, 2_000_000), ("healthy", "frozen")),
]


class BadSubscribers(CommandTest):
    def setUp(self):
        super().setUp()
        self.server = Server(self.binary, self.folder / "data", "--topics", "events,bulk,dead:dead",
                             environment=small_machine(BUILD, 256)).start()
        self.addCleanup(self.server.kill)

    def same_subscription(self, kind, fault, streams, bad_clients):
        name = self.subscribe("events", "events", deadLetterPolicy={"deadLetterTopic": f"{TOPICS}/dead"}, **KINDS[kind])
        for _ in range(bad_clients):
            self.start_bad(fault, [name] * streams, lease=10)
        handled = self.start_answering([name] * streams)
        self.wait_for_streams(name, (bad_clients + 1) * streams)
        self.publish("events", MESSAGES, 1000)
        wait_until(lambda: metric(self.server, "sluice_subscription_backlog_messages", name) == 0, 150, self.server.output)
        self.assertEqual((len(handled), metric(self.server, "sluice_subscription_dead_lettered_total", name)), (MESSAGES, 0))

    def other_topic(self, fault, streams):
        names = self.add_backlogs(40 // streams, streams + 1)
        self.start_bad(fault, names * streams, lease=600)
        self.wait_for_streams(names[-1], streams)
        handled = self.start_answering([self.subscribe("events", "events")])
        for count, size in enumerate([50_000, 1_000_000, 9_990_000]):
            self.publish("events", 1, size)
            begin = time.monotonic()
            wait_until(lambda count=count: len(handled) > count, 90, self.server.output)
            self.assertLess(time.monotonic() - begin, 5)

    def readers_stay_connected(self, window, clients):
        names = self.add_backlogs(16, 8)
        readers = [self.start_paced(names[number::clients] * 5, 4e6 / clients, window) for number in range(clients)]
        wait_until(lambda: all(each.is_closed or each.received.total() >= 128e6 / clients for each in readers), 150, self.server.output)
        self.assertEqual([each.is_closed for each in readers], [False] * clients)

    def streams_take_turns(self):
        reader = self.start_paced(self.add_backlogs(2, 1, size=9_000_000), 8e6, WIDE_WINDOW)
        wait_until(lambda: max(reader.received.values()) > 8e6, 3 * SOON, self.server.output)
        self.assertGreater(min(reader.received.values()), 1e6)

    def mixed_sizes(self, kind, large_bytes, third_client):
        """Three clients have a limit of 1 MB each. A large message fails once, while small ones keep them at their limit."""
        name = self.subscribe("events", "events", retryPolicy={"minimumBackoff": "0.1s", "maximumBackoff": "0.1s"}, **KINDS[kind])
        done, attempts = [], []  # for each attempt of the large message, the number of small ones that were done
        is_published = threading.Event()

        def handle(message):
            is_published.wait()
            if len(message.data) == large_bytes:
                attempts.append(len(done))
                return len(attempts) > 1
            time.sleep(0.005)
            done.append(message.message_id)
            return True
        for _ in range(2):
            self.start_limited(name, handle)
        self.wait_for_streams(name, 2)
        self.publish("events", 1, large_bytes, first_key=-1)
        self.start_limited(name, handle if third_client == "healthy" else None)
        self.wait_for_streams(name, 3)
        for batch in range(15):
            self.publish("events", 100, 15_000, first_key=100 * batch)
        is_published.set()
        wait_until(lambda: len(attempts) == 2, 3 * SOON, lambda: f"{attempts} and {len(done)} small messages")
        self.assertLess(attempts[1] - attempts[0], 1000)

    def subscribe(self, name, topic, **settings):
        return self.call("PUT", f"/v1/{SUBSCRIPTIONS}/{name}", {"topic": f"{TOPICS}/{topic}", **settings})["name"]

    def publish(self, topic, count, size, first_key=0):
        messages = [{"data": base64.b64encode(bytes(size)).decode(), "orderingKey": str(key)} for key in range(first_key, first_key + count)]
        self.call("POST", f"/v1/{TOPICS}/{topic}:publish", {"messages": messages})

    def add_backlogs(self, subscriptions, messages, size=1_000_000):
        names = [self.subscribe(f"bulk{number}", "bulk") for number in range(subscriptions)]
        self.publish("bulk", messages, size)
        return names

    def wait_for_streams(self, name, count):
        wait_until(lambda: metric(self.server, "sluice_subscription_streams", name) == count, SOON, self.server.output)

    def start_paced(self, *arguments, **options):
        return self.enterContext(contextlib.closing(PacedClient(self.server.port, *arguments, **options)))

    def start_bad(self, fault, names, lease):
        if fault == "nacking":
            self.start_answering(names, nacks=True)
        else:
            self.start_paced(names, 1e6 if fault == "slow" else 0, lease=lease)

    def connect(self):
        return self.enterContext(open_channel(self.server.address)).stream_stream(
            "/google.pubsub.v1.Subscriber/StreamingPull", StreamingPullRequest.serialize, StreamingPullResponse.deserialize)

    def start_limited(self, name, handle):
        """Opens a stream with a limit of 1 MB. It acknowledges a message if `handle` returns true. Without `handle`, it never responds."""
        requests = queue.Queue()
        requests.put(StreamingPullRequest(subscription=name, stream_ack_deadline_seconds=600, max_outstanding_bytes=1_000_000))
        self.addCleanup(requests.put, None)

        def answer(call):
            with contextlib.suppress(grpc.RpcError):
                for each in (each for response in call for each in response.received_messages if handle):
                    requests.put(StreamingPullRequest(ack_ids=[each.ack_id]) if handle(each.message) else
                                 StreamingPullRequest(modify_deadline_ack_ids=[each.ack_id], modify_deadline_seconds=[0]))
        threading.Thread(target=answer, args=(self.connect()(iter(requests.get, None)),), daemon=True).start()

    def start_answering(self, names, nacks=False):
        """Returns the set that collects the ids of the received messages."""
        received = set()
        pull = self.connect()

        def answer(call, requests):
            with contextlib.suppress(grpc.RpcError):
                for response in call:
                    received.update(each.message.message_id for each in response.received_messages)
                    if ids := [each.ack_id for each in response.received_messages]:
                        requests.put(StreamingPullRequest(modify_deadline_ack_ids=ids, modify_deadline_seconds=[0] * len(ids))
                                     if nacks else StreamingPullRequest(ack_ids=ids))
            requests.put(None)

        for name in names:
            requests = queue.Queue()
            requests.put(StreamingPullRequest(subscription=name, stream_ack_deadline_seconds=60))
            threading.Thread(target=answer, args=(pull(iter(requests.get, None)), requests), daemon=True).start()
        return received


for case in ALL if SOAK else QUICK:
    setattr(BadSubscribers, "test_" + "_".join(map(str, case)), lambda self, case=case: getattr(self, case[0])(*case[1:]))
