# SPDX-License-Identifier: Apache-2.0
"""`sluice consume` with a mock of Pub/Sub, behind a relay that delivers the responses slowly, or counts them."""

import concurrent.futures
import itertools
import threading

import grpc
from commands import CommandTest
from google.pubsub_v1.types import PubsubMessage, ReceivedMessage, StreamingPullResponse
from pubsub import SOON
from relay import Relay
from server import wait_until

MIB = 1 << 20


def response_of(number, size):
    message = ReceivedMessage(ack_id=str(number), message=PubsubMessage(message_id=str(number), data=bytes(size)))
    return StreamingPullResponse.serialize(StreamingPullResponse(received_messages=[message]))


class SlowStream(CommandTest):
    def serve_first_stream(self, pull, bytes_per_second=None):
        """`pull` gets the requests of the first stream, and yields its responses. Later streams get nothing."""
        streams, self.extended = itertools.count(), threading.Semaphore(0)

        def on_stream(requests, _context):
            if next(streams) == 0:
                yield from pull(requests)
            list(requests)
        methods = {"StreamingPull": grpc.stream_stream_rpc_method_handler(on_stream),
                   "ModifyAckDeadline": grpc.unary_unary_rpc_method_handler(lambda *_: self.extended.release() or b""),
                   "Acknowledge": grpc.unary_unary_rpc_method_handler(lambda *_: b""),
                   "GetSubscription": grpc.unary_unary_rpc_method_handler(lambda *_: b"")}
        service = grpc.server(concurrent.futures.ThreadPoolExecutor(8), [grpc.method_handlers_generic_handler("google.pubsub.v1.Subscriber", methods)])
        self.relay = Relay(service.add_insecure_port("127.0.0.1:0"), bytes_per_second)
        service.start()
        self.addCleanup(service.stop, 0)
        self.environment["SLUICE_SERVER"] = self.relay.address

    def replace_a_stream_with_this_much_on_its_way(self, size):
        def pull(requests):
            yield response_of(1, 1)
            list(requests)  # They end when the consumer closes the stream, because the delayed message crowds it.
            yield response_of(2, size)
        self.serve_first_stream(pull, bytes_per_second=100_000)
        return self.spawn("consume", "jobs", "--workers", "1", "--", "sh", "-c", 'size=$(wc -c); echo "got $size bytes"; [ $size != 1 ] || exit 75')

    def test_a_stream_that_is_replaced_delivers_a_response_that_needs_four_seconds(self):
        self.replace_a_stream_with_this_much_on_its_way(400_000)
        self.wait_for("got 400000 bytes")

    def test_a_stop_does_not_wait_for_that_response(self):
        consumer = self.replace_a_stream_with_this_much_on_its_way(8_000_000)
        wait_until(lambda: self.relay.passed > 10_000, SOON, lambda: self.read("out"))
        consumer.terminate()
        self.assertEqual(consumer.wait(2 * SOON), 0)

    def test_a_paused_stream_holds_one_window(self):
        """The service ignores the consumer's limit of one message, so only the window of 8 MiB stops it."""
        self.serve_first_stream(lambda _requests: (response_of(number, MIB // 4) for number in itertools.count()))
        self.spawn("consume", "jobs", "--workers", "1", "--max-messages", "1", "--lease", "10s", "--", "sleep", "60")
        wait_until(lambda: self.relay.passed >= 8 * MIB, SOON, lambda: f"{self.relay.passed} bytes; {self.read('out')}")
        while self.extended.acquire(blocking=False):
            pass
        self.assertTrue(self.extended.acquire(timeout=SOON), "calls get through beside the paused stream")
        self.assertLess(self.relay.passed, 8.5 * MIB)
