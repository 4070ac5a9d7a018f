# SPDX-License-Identifier: Apache-2.0
"""Ask for more time with a message, and give it back.

    pulled: resize the picture
    again: resize the picture
"""

from google.cloud import pubsub_v1

publisher = pubsub_v1.PublisherClient()
subscriber = pubsub_v1.SubscriberClient()
topic = publisher.topic_path("demo", "pictures")
subscription = subscriber.subscription_path("demo", "pictures")


def pull_one():
    [received] = subscriber.pull(subscription=subscription, max_messages=1).received_messages
    return received


publisher.create_topic(name=topic)
subscriber.create_subscription(name=subscription, topic=topic, ack_deadline_seconds=10)
try:
    publisher.publish(topic, b"resize the picture").result()
    received = pull_one()
    print("pulled:", received.message.data.decode())

    # This takes longer than the subscription's ten seconds.
    subscriber.modify_ack_deadline(
        subscription=subscription, ack_ids=[received.ack_id], ack_deadline_seconds=120)

    # It failed. Zero seconds return the message for immediate redelivery.
    subscriber.modify_ack_deadline(
        subscription=subscription, ack_ids=[received.ack_id], ack_deadline_seconds=0)
    print("again:", pull_one().message.data.decode())
finally:
    subscriber.delete_subscription(subscription=subscription)
    publisher.delete_topic(topic=topic)
