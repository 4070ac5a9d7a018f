# SPDX-License-Identifier: Apache-2.0
"""A subscriber on Google's library. Each message is "KEY NUMBER SECONDS", and its handler takes that long.

Usage: timed_subscriber.py NAME
"""

import contextlib
import os
import pathlib
import sys
import time

from google.cloud.pubsub_v1 import SubscriberClient, types
from google.cloud.pubsub_v1.subscriber.message import Message


def handle(receiver: str, text: str, path: pathlib.Path) -> None:
    time.sleep(float(text.split()[2]))
    # The handler of a duplicate can outlive its test, and must not create the file in a folder that is being removed.
    with contextlib.suppress(FileNotFoundError), open(os.open(path, os.O_WRONLY | os.O_APPEND), "a") as file:
        file.write(f"{receiver} {text}\n")


def on_message(message: Message) -> None:
    handle(sys.argv[1], message.data.decode(), pathlib.Path("handled"))
    message.ack()


if __name__ == "__main__":
    leases = types.FlowControl(min_duration_per_lease_extension=10, max_duration_per_lease_extension=10)
    SubscriberClient().subscribe("projects/local/subscriptions/events", on_message, leases).result()
