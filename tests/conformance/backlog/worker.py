# SPDX-License-Identifier: Apache-2.0
"""The worker of backlog_test.py with Google's Python client."""

import os
import sys
import time

from google.cloud import pubsub_v1
from google.cloud.pubsub_v1.subscriber.message import Message


def main(subscription: str, seconds: str, hurry: str) -> None:
    def handle(message: Message) -> None:
        os.write(sys.stdout.fileno(), message.data + b"\n")
        if not os.path.exists(hurry):
            time.sleep(int(seconds))
        message.ack()

    pubsub_v1.SubscriberClient().subscribe(f"projects/p/subscriptions/{subscription}", handle).result()


if __name__ == "__main__":
    main(*sys.argv[1:])
