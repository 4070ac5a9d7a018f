# SPDX-License-Identifier: Apache-2.0
"""Workers that use Pub/Sub concurrently during a burn-in test.

A worker publishes at a constant rate, receives with Google's client library, and has a flow for each of its
subscriptions. Violations are recorded in the flows, fatal errors in `error`.
"""

import datetime
import json
import threading
import traceback

from google.api_core import exceptions
from google.cloud.pubsub_v1.subscriber import exceptions as subscriber_exceptions
from google.pubsub_v1.types import Encoding, Schema

from flow import DRAIN_SECONDS, Flow, Pace, body
from pubsub import PROJECT, SOON, Clients, HandWritten
from server import wait_until

KEYS = 8


class Worker(threading.Thread):
    """Publishes, and receives with callbacks."""

    SUBSCRIPTIONS = ({},)
    RATE = 40  # messages a second

    def __init__(self, address, seconds):
        super().__init__(name=type(self).__name__)
        clients = Clients(address)
        self.publisher, self.subscriber, self.schemas = clients.publisher, clients.subscriber, clients.schemas
        self.pace = Pace(self.RATE, seconds)
        self.topic = f"{PROJECT}/topics/{self.name}"
        self.names = [f"{PROJECT}/subscriptions/{self.name}-{i}" for i, _ in enumerate(self.SUBSCRIPTIONS)]
        self.flows = [Flow() for _ in self.SUBSCRIPTIONS]
        self.error = None
        self.prepare()

    def prepare(self):
        self.publisher.create_topic(name=self.topic)
        for name, settings in zip(self.names, self.SUBSCRIPTIONS):
            self.subscriber.create_subscription(request={"name": name, "topic": self.topic, **settings})

    def run(self):
        try:
            stops = [self.listen(name, flow) for name, flow in zip(self.names, self.flows)]
            self.pace.run(self.publish)
            wait_until(lambda: not any(flow.missing() for flow in self.flows), DRAIN_SECONDS,
                       lambda: f"{[len(flow.missing()) for flow in self.flows]} messages are lost")
            for stop in stops:
                stop()
        except Exception:  # in a thread: fails the test
            self.error = traceback.format_exc()

    def listen(self, subscription, flow):
        """Starts to call on_message. Returns a function that stops it."""
        client = HandWritten.subscriber()
        future = client.subscribe(subscription, callback=lambda message: self.on_message(flow, message))

        def stop():
            future.cancel()
            future.result(SOON)
            client.close()
        return stop

    def on_message(self, flow, message):
        flow.arrived(message)
        message.ack()

    def publish(self, sequences):
        self.send(sequences, [self.message(sequence) for sequence in sequences])

    def send(self, sequences, messages):
        for flow in self.flows:
            flow.sent(sequences)
        try:
            self.publisher.publish(topic=self.topic, messages=messages)
        except exceptions.GoogleAPICallError:
            for flow in self.flows:
                flow.forget(sequences)
            raise

    def message(self, sequence, **fields):
        return {"data": body(sequence), "attributes": {"sequence": str(sequence)}, **fields}


class StreamingPull(Worker):
    pass


class FanOut(Worker):
    SUBSCRIPTIONS = ({}, {}, {})


class UnaryPull(Worker):
    """Two consumers with unary pulls."""

    def listen(self, subscription, flow):
        is_over = threading.Event()

        def consume():
            while not is_over.is_set():
                pulled = self.subscriber.pull(subscription=subscription, max_messages=100).received_messages
                for received in pulled:
                    flow.arrived(received.message)
                if pulled:
                    self.subscriber.acknowledge(
                        subscription=subscription, ack_ids=[received.ack_id for received in pulled])
        consumers = [threading.Thread(target=consume) for _ in range(2)]
        for consumer in consumers:
            consumer.start()

        def stop():
            is_over.set()
            for consumer in consumers:
                consumer.join()
        return stop


class OrderingKeys(Worker):
    SUBSCRIPTIONS = ({"enable_message_ordering": True},)

    def prepare(self):
        super().prepare()
        self.last = {}

    def publish(self, sequences):  # a batch has one key
        key = f"k{sequences[0] // len(sequences) % KEYS}"
        self.send(sequences, [self.message(sequence, ordering_key=key) for sequence in sequences])

    def on_message(self, flow, message):
        sequence = flow.arrived(message)
        # The client library calls back for one message of a key at a time.
        if sequence <= self.last.get(message.ordering_key, -1):
            flow.breaks(f"message {sequence} of {message.ordering_key} is out of order")
        self.last[message.ordering_key] = sequence
        message.ack()


class ExactlyOnce(Worker):
    SUBSCRIPTIONS = ({"enable_exactly_once_delivery": True},)

    def on_message(self, flow, message):
        try:
            message.ack_with_response().result(SOON)
        except subscriber_exceptions.AcknowledgeError as error:
            flow.breaks(f"an acknowledgement failed: {error.error_code}")
        else:
            flow.arrived(message)


class NackOnce(Worker):
    """Nacks a quarter of the messages once."""

    def prepare(self):
        super().prepare()
        self.nacked = set()

    def on_message(self, flow, message):
        sequence = int(message.attributes["sequence"])
        if sequence % 4 == 0 and sequence not in self.nacked:
            self.nacked.add(sequence)
            message.nack()
        else:
            super().on_message(flow, message)


class DeadLetter(Worker):
    """Nacks all messages, which must arrive at the dead letter topic."""

    def prepare(self):
        dead = self.topic + "-dead"
        self.failing = self.names[0] + "-failing"
        self.attempts = set()
        self.publisher.create_topic(name=self.topic)
        self.publisher.create_topic(name=dead)
        self.subscriber.create_subscription(name=self.names[0], topic=dead)
        self.subscriber.create_subscription(request={
            "name": self.failing, "topic": self.topic,
            "retry_policy": {"minimum_backoff": datetime.timedelta(milliseconds=10),
                             "maximum_backoff": datetime.timedelta(milliseconds=50)},
            "dead_letter_policy": {"dead_letter_topic": dead, "max_delivery_attempts": 5}})

    def listen(self, subscription, flow):
        stops = [super().listen(subscription, flow), super().listen(self.failing, None)]
        return lambda: [stop() for stop in stops]

    def on_message(self, flow, message):
        if flow is None:
            self.attempts.add(message.delivery_attempt)
            message.nack()
            return
        if self.attempts != {1, 2, 3, 4, 5}:
            flow.breaks(f"a dead letter after the attempts {self.attempts}")
        super().on_message(flow, message)


class Filter(Worker):
    SUBSCRIPTIONS = ({"filter": 'attributes.match = "yes"'},)

    def publish(self, sequences):
        others = [{"data": b"other", "attributes": {"match": "no", "sequence": "-1"}} for _ in sequences]
        messages = [self.message(sequence) for sequence in sequences]
        for message in messages:
            message["attributes"]["match"] = "yes"
        self.send(sequences, [each for pair in zip(messages, others) for each in pair])

    def on_message(self, flow, message):
        if message.attributes["match"] != "yes":
            flow.breaks("a message came that does not match")
        super().on_message(flow, message)


class SchemaCheck(Worker):
    """Publishes an invalid batch after each valid one, with a schema."""

    @staticmethod
    def data(sequence):
        return json.dumps({"number": sequence}).encode()

    def prepare(self):
        definition = {"type": "record", "name": "Numbered", "fields": [{"name": "number", "type": "long"}]}
        schema = self.schemas.create_schema(parent=PROJECT, schema_id=self.name, schema=Schema(
            type_=Schema.Type.AVRO, definition=json.dumps(definition)))
        self.publisher.create_topic(request={
            "name": self.topic, "schema_settings": {"schema": schema.name, "encoding": Encoding.JSON}})
        self.subscriber.create_subscription(name=self.names[0], topic=self.topic)

    def message(self, sequence, **fields):
        return super().message(sequence, data=self.data(sequence), **fields)

    def publish(self, sequences):
        super().publish(sequences)
        try:
            self.publisher.publish(topic=self.topic, messages=[{"data": b'{"number": "text"}'}])
            self.flows[0].breaks("a message was taken that breaks the schema")
        except exceptions.InvalidArgument:
            pass

    def on_message(self, flow, message):
        flow.arrived(message, data=self.data)
        message.ack()


ALL = (StreamingPull, UnaryPull, FanOut, OrderingKeys, ExactlyOnce, NackOnce, DeadLetter, Filter, SchemaCheck)
