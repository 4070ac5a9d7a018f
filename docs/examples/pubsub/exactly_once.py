# SPDX-License-Identifier: Apache-2.0
"""Know that an acknowledgement counts: a message whose `ack` was confirmed never comes again.

    booked: payment 1, payment 2, payment 3
    different messages: 3
"""

import queue

from google.cloud import pubsub_v1
from google.cloud.pubsub_v1.subscriber import exceptions

publisher = pubsub_v1.PublisherClient()
subscriber = pubsub_v1.SubscriberClient()
topic = publisher.topic_path("demo", "payments")
subscription = subscriber.subscription_path("demo", "payments")
booked = {}  # stands for a table whose primary key is the message id
confirmed = queue.Queue()


def callback(message):
    # Book first, so that a crash cannot lose the payment. The message then comes again, and its id prevents a second booking.
    booked.setdefault(message.message_id, message.data.decode())
    try:
        message.ack_with_response().result(timeout=30)
    except exceptions.AcknowledgeError:
        return  # The ack deadline had passed, so the message will be delivered again.
    confirmed.put(message)


publisher.create_topic(name=topic)
subscriber.create_subscription(
    request={"name": subscription, "topic": topic, "enable_exactly_once_delivery": True})
try:
    for i in (1, 2, 3):
        publisher.publish(topic, f"payment {i}".encode()).result()

    receiving = subscriber.subscribe(subscription, callback)
    messages = [confirmed.get(timeout=30) for _ in range(3)]
    receiving.cancel()
    receiving.result()

    print("booked:", ", ".join(sorted(booked.values())))
    print("different messages:", len({message.message_id for message in messages}))
finally:
    subscriber.delete_subscription(subscription=subscription)
    publisher.delete_topic(topic=topic)
