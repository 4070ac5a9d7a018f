# SPDX-License-Identifier: Apache-2.0
"""Tests StreamingPull with Google's generated Python client and with the subscriber client that has callbacks."""

import os
import threading

from google.api_core import exceptions
from google.cloud import pubsub_v1
from google.cloud.pubsub_v1.subscriber import exceptions as subscriber_exceptions

from pubsub import SOON, Clients, HandWritten, PubsubTest, Stream, ids, metric_of_all_shards, texts
from relay import Relay
from server import wait_until

STREAMS = 32
STRICT = os.environ.get("SLUICE_STRICT") == "true"
INVALID = exceptions.InvalidArgument


def has_properties(response):
    return "subscription_properties" in response


class Requests(PubsubTest):
    def assert_ends(self, stream, error):
        self.assertIsInstance(stream.wait_end(), error)

    def test_the_first_request(self):
        self.new_pair()
        self.assert_ends(self.stream("projects/p/subscriptions/missing"), exceptions.NotFound)
        self.assert_ends(self.stream("garbage"), INVALID)
        self.assert_ends(self.stream(""), INVALID)
        for deadline in (0, 1, 9, 601) if STRICT else (0, 601):
            self.assert_ends(self.stream(stream_ack_deadline_seconds=deadline), INVALID)

    def test_a_missing_subscription_is_told_before_what_is_wrong(self):
        missing = "projects/p/subscriptions/missing"
        for wrong in ({}, {"stream_ack_deadline_seconds": 9}, {"client_id": "x" * 2000},
                      {"modify_deadline_ack_ids": ["x"], "modify_deadline_seconds": []}):
            error = self.stream(missing, **wrong).wait_end()
            self.assertIsInstance(error, exceptions.NotFound)
            self.assertEqual(error.message, f"Resource not found (resource={missing}).")

    def test_a_stream_takes_more_ids_at_once_than_a_call(self):
        self.new_pair()
        self.publish("m")
        stream = self.stream()
        got = stream.wait_messages(1)[0].ack_id
        with self.assertRaisesRegex(INVALID, "Request payload size exceeds the limit: 524288 bytes"):
            self.subscriber.acknowledge(subscription=self.subscription, ack_ids=[got] * 11_000)
        stream.send(ack_ids=[got] * 11_000)
        stream.wait_idle()
        self.assertFalse(stream.has_ended, stream.error)

    def test_an_empty_subscription_is_answered_at_once(self):
        self.new_pair()
        stream = self.stream()
        first = stream.wait_response(has_properties)
        self.assertFalse(first.received_messages)
        self.assertFalse(first.subscription_properties.exactly_once_delivery_enabled)

    def test_each_ping_is_answered(self):
        self.new_pair()
        for version in (0, 1):
            stream = self.stream(protocol_version=version)
            for count in range(1, 5):
                wait_until(lambda: len(stream.responses) >= count, SOON, lambda: "a ping got no answer")
                stream.send()
            self.assertFalse(stream.has_ended)

    def test_a_ping_is_answered_again_for_a_client_that_watches_for_it(self):
        self.new_pair()
        older, watching = (self.stream(protocol_version=version) for version in (0, 1))
        for stream in (older, watching):
            stream.wait_response(has_properties)
            stream.send()
            wait_until(lambda: len(stream.responses) >= 2, SOON, lambda: "a ping got no answer")
        wait_until(lambda: len(watching.responses) == 3, SOON, lambda: "the answer was not repeated")
        self.assertEqual(len(older.responses), 2)

    def test_what_only_the_first_request_says(self):
        self.new_pair()
        for field, value in (("subscription", self.subscription), ("max_outstanding_messages", 5),
                             ("max_outstanding_bytes", 5), ("protocol_version", 1)):
            stream = self.stream()
            stream.wait_response(has_properties)
            stream.send(**{field: value})
            self.assert_ends(stream, INVALID)

    def test_a_later_deadline_out_of_bounds_is_ignored(self):
        self.new_pair()
        stream = self.stream()
        for deadline in (3, 1_000_000):
            stream.send(stream_ack_deadline_seconds=deadline)
        self.publish("m")
        stream.wait_messages(1)
        self.assertFalse(stream.has_ended)

    def test_what_ends_a_stream(self):
        self.new_pair()
        self.publish("m")
        good = self.stream().wait_messages(1)[0].ack_id
        for bad in ({"modify_deadline_ack_ids": [good], "modify_deadline_seconds": []},
                    {"modify_deadline_ack_ids": [good], "modify_deadline_seconds": [-1]},
                    {"modify_deadline_ack_ids": ["garbage"], "modify_deadline_seconds": [10]},
                    {"ack_ids": ["garbage"]}):
            stream = self.stream()
            stream.wait_response(has_properties)
            stream.send(**bad)
            self.assert_ends(stream, INVALID)

    def test_the_first_request_may_end_leases(self):
        self.new_pair()
        self.publish("m")
        old = self.stream()
        [held] = old.wait_messages(1)
        old.cancel()
        new = self.stream(modify_deadline_ack_ids=["of a server that is gone", held.ack_id],
                          modify_deadline_seconds=[0, 0])
        self.assertEqual(texts(new.wait_messages(1)), ["m"])
        new.wait_idle()
        self.assertFalse(new.has_ended)

    def test_half_closed_is_ok(self):
        self.new_pair()
        self.publish("m")
        stream = self.stream()
        [got] = stream.wait_messages(1)
        stream.send(ack_ids=[got.ack_id])
        stream.half_close()
        self.assertIsNone(stream.wait_end())
        self.kill_and_start()
        self.assertEqual(self.pull(), [])

    def test_a_deleted_subscription_ends_its_streams(self):
        self.new_pair()
        stream = self.stream()
        stream.wait_response(has_properties)
        self.subscriber.delete_subscription(subscription=self.subscription)
        self.assert_ends(stream, exceptions.NotFound)
        self.assertTrue(stream.error.message.startswith(f"Resource not found (resource={self.subscription})"))

    def test_detaching_ends_the_streams(self):
        self.new_pair()
        stream = self.stream()
        stream.wait_response(has_properties)
        self.publisher.detach_subscription(request={"subscription": self.subscription})
        self.assert_ends(stream, exceptions.FailedPrecondition)


class Leases(PubsubTest):
    ARGUMENTS = ("--virtual-time",)

    def test_a_later_deadline_is_for_what_comes_next(self):
        self.new_pair()
        self.publish("before")
        stream = self.stream(stream_ack_deadline_seconds=10)
        stream.wait_messages(1)
        stream.send(stream_ack_deadline_seconds=60)
        stream.wait_idle()
        self.publish("after")
        stream.wait_messages(2)
        self.advance(10.35)
        self.assertEqual(texts(stream.wait_messages(3)), ["before", "after", "before"])
        self.advance(49.5)  # 59.85 s in all
        stream.wait_idle()
        self.assertEqual(len(stream.messages), 3)
        self.advance(0.5)
        self.assertEqual(texts(stream.wait_messages(4))[3:], ["after"])

    def test_what_a_client_held_comes_again_when_its_connection_is_cut(self):
        self.new_pair()
        sent = [f"{i}" for i in range(10)]
        self.publish(*sent)
        relay = Relay(self.server.port)
        first = {"subscription": self.subscription, "stream_ack_deadline_seconds": 10}
        vanished = Stream(Clients(relay.address).subscriber, first)
        vanished.wait_messages(10)

        def streams():
            return metric_of_all_shards(self.server, "sluice_subscription_streams", self.subscription)
        self.assertEqual(streams(), 1)
        relay.cut()
        wait_until(lambda: streams() == 0, SOON, lambda: "the server keeps the stream")
        self.advance(9.9)
        stream = self.stream()
        stream.wait_idle()
        self.assertEqual(stream.messages, [])  # the leases belong to the subscription and remain valid
        self.advance(0.35)
        self.assertEqual(sorted(texts(stream.wait_messages(10))), sent)

    def test_a_reconnected_client_gets_no_message_before_a_lost_one_of_its_key(self):
        self.new_topic()
        for is_exactly_once in (False, True):
            with self.subTest(is_exactly_once=is_exactly_once):
                self.subscription += "x"
                self.new_subscription(enable_message_ordering=True, enable_exactly_once_delivery=is_exactly_once)
                relay = Relay(self.server.port)
                first = {"subscription": self.subscription, "stream_ack_deadline_seconds": 10, "client_id": "c"}
                broken = Stream(Clients(relay.address).subscriber, first)
                self.publish("arrived 1", ordering_key="a")
                held = broken.wait_messages(1)
                self.modack(held, 60)  # as Google's libraries do on receipt
                relay.lose_responses()
                self.publish("lost 1", ordering_key="b")
                wait_until(lambda: b"lost 1" in relay.lost, SOON, lambda: "the server did not send it")
                relay.cut()
                wait_until(
                    lambda: metric_of_all_shards(self.server, "sluice_subscription_streams", self.subscription) == 0,
                    SOON, lambda: "the server keeps the stream")

                stream = self.stream(client_id="c")
                self.publish("lost 2", ordering_key="b")
                self.publish("arrived 2", ordering_key="a")
                self.assertEqual(texts(stream.wait_messages(1)), ["arrived 2"])
                self.ack(held + stream.messages)  # with exactly-once delivery, an invalid id would raise
                self.advance(10.35)
                self.assertEqual(texts(stream.wait_messages(3)), ["arrived 2", "lost 1", "lost 2"])


class Credit(PubsubTest):
    def test_messages_outstanding(self):
        self.new_pair()
        self.publish(*(f"{i}" for i in range(5)))
        stream = self.stream(max_outstanding_messages=2)
        stream.wait_messages(2)
        stream.wait_idle()
        self.assertEqual(len(stream.messages), 2)
        stream.send(ack_ids=[stream.messages[0].ack_id])
        stream.wait_messages(3)
        self.ack([stream.messages[1]])  # with a unary call
        stream.wait_messages(4)
        stream.wait_idle()
        self.assertEqual(len(stream.messages), 4)

    def test_bytes_outstanding(self):
        self.new_pair()
        self.publish(*("x" * 600 for _ in range(3)))
        stream = self.stream(max_outstanding_bytes=1000)
        stream.wait_messages(1)
        stream.wait_idle()
        self.assertEqual(len(stream.messages), 1)
        self.publish("y" * 5000)
        for count in (1, 2, 3):
            stream.send(ack_ids=[stream.messages[count - 1].ack_id])
            stream.wait_messages(count + 1)
        self.assertEqual(len(stream.messages[3].message.data), 5000)

    def test_streams_share_a_backlog(self):
        self.new_pair()
        streams = [self.stream() for _ in range(3)]
        for stream in streams:
            stream.wait_response(has_properties)
        self.publish(*(f"{i}" for i in range(300)))
        wait_until(lambda: sum(len(each.messages) for each in streams) >= 300, SOON, lambda: "not all came")
        got = [text for each in streams for text in texts(each.messages)]
        self.assertEqual(len(set(got)), 300)
        self.assertEqual(len(got), 300)

    def test_one_key_is_never_on_two_streams_at_once(self):
        self.new_pair(enable_message_ordering=True)
        self.publish(*(f"{i}" for i in range(100)), ordering_key="k")
        streams = [self.stream(max_outstanding_messages=5) for _ in range(2)]
        order = []
        while len(order) < 100:
            wait_until(lambda: any(each.messages for each in streams), SOON, lambda: f"{len(order)} came")
            holding = [each for each in streams if each.messages]
            self.assertEqual(len(holding), 1)
            [holder] = holding
            got, holder.messages = holder.messages, []
            order += texts(got)
            holder.send(ack_ids=ids(got))
        self.assertEqual(order, [f"{i}" for i in range(100)])


class Properties(PubsubTest):
    def test_every_response_tells_the_properties(self):
        self.new_pair(enable_message_ordering=True)
        stream = self.stream()
        self.publish("m")
        stream.wait_messages(1)
        self.subscriber.update_subscription(request={
            "subscription": {"name": self.subscription, "enable_exactly_once_delivery": True},
            "update_mask": {"paths": ["enable_exactly_once_delivery"]}})
        stream.wait_response(
            lambda each: each.subscription_properties.exactly_once_delivery_enabled)
        for response in stream.responses:
            self.assertTrue(has_properties(response))
            self.assertTrue(response.subscription_properties.message_ordering_enabled)

    def test_confirmations(self):
        self.new_pair(enable_exactly_once_delivery=True)
        self.publish("1", "2")
        stream = self.stream()
        first, second = stream.wait_messages(2)
        stream.send(modify_deadline_ack_ids=[first.ack_id], modify_deadline_seconds=[60])
        confirmed = stream.wait_response(lambda each: "modify_ack_deadline_confirmation" in each)
        self.assertEqual(list(confirmed.modify_ack_deadline_confirmation.ack_ids), [first.ack_id])
        stream.send(ack_ids=[first.ack_id])
        confirmed = stream.wait_response(lambda each: "acknowledge_confirmation" in each)
        self.assertEqual(list(confirmed.acknowledge_confirmation.ack_ids), [first.ack_id])
        stream.send(modify_deadline_ack_ids=[second.ack_id], modify_deadline_seconds=[0])
        stream.wait_messages(3)
        stream.send(ack_ids=[second.ack_id])
        failed = stream.wait_response(
            lambda each: each.acknowledge_confirmation.invalid_ack_ids)
        self.assertEqual(list(failed.acknowledge_confirmation.invalid_ack_ids), [second.ack_id])
        self.assertFalse(stream.has_ended)

    def test_unordered_acknowledgements_are_told(self):
        self.new_pair(enable_exactly_once_delivery=True, enable_message_ordering=True)
        self.publish("1", "2", ordering_key="k")
        stream = self.stream()
        _, second = stream.wait_messages(2)
        stream.send(ack_ids=[second.ack_id])
        told = stream.wait_response(lambda each: each.acknowledge_confirmation.unordered_ack_ids)
        self.assertEqual(list(told.acknowledge_confirmation.unordered_ack_ids), [second.ack_id])


class Stopping(PubsubTest):
    def test_streams_opened_while_the_server_stops_end_with_unavailable(self):
        self.new_pair()
        are_open, is_over = threading.Semaphore(0), threading.Event()
        ends = []

        def requests():
            yield {"subscription": self.subscription, "stream_ack_deadline_seconds": 10}
            is_over.wait()

        def reopen():  # immediately, like a client library after its first failure
            while not is_over.is_set():
                try:
                    for _ in self.subscriber.streaming_pull(requests=requests()):
                        are_open.release()
                except exceptions.GoogleAPICallError as error:
                    ends.append(error)
        threads = [threading.Thread(target=reopen) for _ in range(STREAMS)]
        for thread in threads:
            thread.start()
        for _ in threads:
            self.assertTrue(are_open.acquire(timeout=SOON))
        self.server.stop()
        is_over.set()
        for thread in threads:
            thread.join()
        self.start()
        self.assertEqual({type(each) for each in ends}, {exceptions.ServiceUnavailable})
        self.assertFalse([each for each in ends if "shutdownNow" in str(each)])


class HandWrittenSubscriber(PubsubTest):
    """subscribe() with a callback, where the client library manages leases and acknowledgements."""

    def listen(self, callback, **flow):
        client = HandWritten.subscriber()
        future = client.subscribe(self.subscription, callback=callback,
                                  flow_control=pubsub_v1.types.FlowControl(**flow))
        self.addCleanup(client.close)
        self.addCleanup(future.result, SOON)
        self.addCleanup(future.cancel)
        return future

    def test_what_is_published_arrives_and_is_acknowledged(self):
        self.new_pair()
        got, lock = set(), threading.Lock()

        def callback(message):
            with lock:
                got.add(message.data.decode())
            message.ack_with_response().result(SOON)
        self.listen(callback)
        self.publish(*(f"{i}" for i in range(500)))
        wait_until(lambda: len(got) == 500, SOON, lambda: f"{len(got)} of 500 came")

    def test_a_nack_brings_it_again(self):
        self.new_pair()
        got = []

        def callback(message):
            got.append(message.data)
            message.nack() if len(got) < 3 else message.ack()
        self.listen(callback)
        self.publish("m")
        wait_until(lambda: len(got) == 3, SOON, lambda: f"{len(got)} of 3 came")

    def test_each_key_in_its_order(self):
        self.new_pair(enable_message_ordering=True)
        got = {}

        def callback(message):
            got.setdefault(message.ordering_key, []).append(int(message.data))
            message.ack()
        self.listen(callback)
        publisher = HandWritten.publisher(enable_message_ordering=True)
        sent = [publisher.publish(self.topic, f"{i}".encode(), ordering_key=f"k{i % 5}") for i in range(500)]
        for each in sent:
            each.result(timeout=SOON)
        wait_until(lambda: sum(map(len, got.values())) >= 500, SOON, lambda: "not all came")
        self.assertEqual(got, {f"k{k}": list(range(k, 500, 5)) for k in range(5)})
        publisher.stop()

    def test_one_at_a_time_keeps_the_order_through_failures(self):
        for is_exactly_once in (False, True):
            with self.subTest(is_exactly_once=is_exactly_once):
                self.handle_failing_keys(is_exactly_once)

    def handle_failing_keys(self, is_exactly_once):
        name = f"{self.id}-{is_exactly_once}"
        self.topic, self.subscription = f"projects/p/topics/{name}", f"projects/p/subscriptions/{name}"
        self.new_topic(self.topic)
        self.new_subscription(self.subscription, enable_message_ordering=True, enable_exactly_once_delivery=is_exactly_once,
                              labels={"sluice-ordering": "one-at-a-time"})
        for key in range(200):
            self.publish(*map(str, range(10)), ordering_key=str(key))
        handled, failed, results = {key: [] for key in range(200)}, set(), []

        def callback(message):
            key, number = int(message.ordering_key), int(message.data)
            if (key + number) % 25 == 0 and (key, number) not in failed:
                failed.add((key, number))
                message.nack()
                return
            handled[key].append(number)
            message.ack_with_response().add_done_callback(lambda done: results.append(done.exception() or done.result()))
        self.listen(callback)
        wait_until(lambda: len(results) >= 2000, 60, lambda: f"{len(results)} of 2000 are acknowledged")
        self.assertEqual(len(failed), 80)
        self.assertEqual(handled, {key: list(range(10)) for key in range(200)})
        self.assertEqual(results, [subscriber_exceptions.AcknowledgeStatus.SUCCESS] * 2000)

    def test_exactly_once_is_confirmed(self):
        self.new_pair(enable_exactly_once_delivery=True)
        results = []

        def callback(message):
            future = message.ack_with_response()
            future.add_done_callback(lambda done: results.append((message.message_id, done.result())))
        self.listen(callback)
        sent = set(self.publish(*(f"{i}" for i in range(200))))
        wait_until(lambda: len(results) >= 200, SOON, lambda: f"{len(results)} of 200 are confirmed")
        self.assertEqual({id for id, _ in results}, sent)
        self.assertEqual(len(results), 200)
        self.assertEqual({code for _, code in results}, {subscriber_exceptions.AcknowledgeStatus.SUCCESS})

    def test_a_stale_id_is_told_as_failed(self):
        self.new_pair(enable_exactly_once_delivery=True)
        calls, failures = [], []

        def callback(message):
            calls.append(message)
            if len(calls) > 1:  # it is redelivered before the first call has returned
                message.ack()
                return
            self.nack([message.ack_id])  # with a unary call, not with the library
            try:
                message.ack_with_response().result(SOON)
                failures.append("acknowledged")
            except subscriber_exceptions.AcknowledgeError as error:
                failures.append(error.error_code)
        self.listen(callback)
        self.publish("m")
        wait_until(lambda: failures, SOON, lambda: "no answer to the acknowledgement")
        self.assertEqual(failures, [subscriber_exceptions.AcknowledgeStatus.INVALID_ACK_ID])

    def test_a_subscriber_outlives_the_server(self):
        self.new_pair()
        got = []

        def callback(message):
            message.ack()
            got.append(message.data.decode())
        os_port = self.server.port
        self.listen(callback)
        self.publish("before")
        wait_until(lambda: got == ["before"], SOON, lambda: f"{got} came")
        self.server.stop()
        type(self).server.arguments = ["--listen", f"127.0.0.1:{os_port}"]
        self.start()
        type(self).server.arguments = []
        self.publish("after")
        wait_until(lambda: "after" in got, 60, lambda: f"{got} came")
