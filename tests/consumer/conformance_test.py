# SPDX-License-Identifier: Apache-2.0
"""The checks of brokers over a connection: to Sluice, to Google's emulator, or to a project in Google's service.

Topics and subscriptions in Google's service are named sluice-check-* and deleted at the end.
"""

import os
import subprocess
import uuid

import pytest

from options import BINARY, BUILD, GOOGLE
from pubsub_emulator import emulator_folder, running_emulator
from server import Server, scratch

LIMIT_SECONDS = 240


def check(project: str, prefix: str, address: str | None, *options: str) -> None:
    environment = dict(os.environ)
    environment.pop("PUBSUB_EMULATOR_HOST", None)
    if address is not None:
        environment["PUBSUB_EMULATOR_HOST"] = address
    subprocess.run([BUILD / "tests/consumer_conformance", project, prefix, *options], env=environment, check=True,
                   timeout=LIMIT_SECONDS)


def test_sluice() -> None:
    with scratch() as data:
        server = Server(BINARY, data).start()
        check("p", "check", server.address)
        server.stop()


def test_emulator() -> None:
    folder = emulator_folder()
    if folder is None:
        pytest.skip("gcloud has no emulator of Pub/Sub here, or there is no Java")
    with running_emulator(folder) as emulator:
        check("p", "check", emulator.address, "--emulator")


def test_google() -> None:
    if not GOOGLE:
        pytest.skip("needs --google")
    project = os.environ.get("SLUICE_GOOGLE_PROJECT")
    if not project:
        pytest.skip("SLUICE_GOOGLE_PROJECT is not set")
    from google.pubsub_v1 import PublisherClient, SubscriberClient
    prefix = f"sluice-check-{uuid.uuid4().hex[:12]}"
    try:
        check(project, prefix, None)
    finally:
        subscriber, publisher = SubscriberClient(), PublisherClient()
        for subscription in subscriber.list_subscriptions(project=f"projects/{project}"):
            if f"/{prefix}-" in subscription.name:
                subscriber.delete_subscription(subscription=subscription.name)
        for topic in publisher.list_topics(project=f"projects/{project}"):
            if f"/{prefix}-" in topic.name:
                publisher.delete_topic(topic=topic.name)
