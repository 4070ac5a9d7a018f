# SPDX-License-Identifier: Apache-2.0
"""Messages with the same ordering key arrive in the order in which they were published.

    account-1: opened, deposit, withdrawal, closed
    account-2: opened, deposit, withdrawal, closed
"""

import queue

from google.cloud import pubsub_v1

publisher = pubsub_v1.PublisherClient(
    publisher_options=pubsub_v1.types.PublisherOptions(enable_message_ordering=True))
subscriber = pubsub_v1.SubscriberClient()
topic = publisher.topic_path("demo", "accounts")
subscription = subscriber.subscription_path("demo", "accounts")
received = queue.Queue()


def callback(message):
    received.put(message)
    message.ack()


publisher.create_topic(name=topic)
# The order is kept only for subscriptions that ask for it when they are created.
# The label makes Sluice keep it even if the callback fails a message.
subscriber.create_subscription(
    request={"name": subscription, "topic": topic, "enable_message_ordering": True,
             "labels": {"sluice-ordering": "one-at-a-time"}})
try:
    for event in ("opened", "deposit", "withdrawal", "closed"):
        for account in ("account-1", "account-2"):
            publisher.publish(topic, event.encode(), ordering_key=account)

    receiving = subscriber.subscribe(subscription, callback)
    events = {"account-1": [], "account-2": []}
    for _ in range(8):
        message = received.get(timeout=30)
        events[message.ordering_key].append(message.data.decode())
    receiving.cancel()
    receiving.result()

    for account, happened in events.items():
        print(f"{account}: {', '.join(happened)}")
finally:
    subscriber.delete_subscription(subscription=subscription)
    publisher.delete_topic(topic=topic)
