# SPDX-License-Identifier: Apache-2.0
"""Receive messages as they come, by a callback on threads of the client.

    processed: 100 messages
"""

import queue

from google.cloud import pubsub_v1

publisher = pubsub_v1.PublisherClient()
subscriber = pubsub_v1.SubscriberClient()
topic = publisher.topic_path("demo", "clicks")
subscription = subscriber.subscription_path("demo", "clicks")
processed = queue.Queue()


def callback(message):
    processed.put(message.data)
    message.ack()


publisher.create_topic(name=topic)
subscriber.create_subscription(name=subscription, topic=topic)
try:
    # At most 20 messages are with this client at a time; the server keeps the others.
    receiving = subscriber.subscribe(
        subscription, callback, flow_control=pubsub_v1.types.FlowControl(max_messages=20))

    for i in range(100):
        publisher.publish(topic, f"click {i}".encode())
    seen = {processed.get(timeout=30) for _ in range(100)}
    print(f"processed: {len(seen)} messages")

    receiving.cancel()
    receiving.result()  # waits until the acknowledgements have reached the server
finally:
    subscriber.delete_subscription(subscription=subscription)
    publisher.delete_topic(topic=topic)
