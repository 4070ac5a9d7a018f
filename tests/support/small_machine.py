# SPDX-License-Identifier: Apache-2.0
"""Helpers for a server with little memory: its environment, and a subscriber that reads at a pace of its own."""

import os
import pathlib
import queue
from collections.abc import Iterator

import grpc
from google.pubsub_v1.types import StreamingPullRequest, StreamingPullResponse


def small_machine(build: pathlib.Path, memory_mib: int) -> dict[str, str]:
    """The environment of a server that sees this much memory, and 64 cores."""
    return {**os.environ, "LD_PRELOAD": str(build / "tests" / "libother_machine.so"),
            "SHOWN_MEMORY_MIB": str(memory_mib), "SHOWN_CORES": "64"}


def open_channel(address: str) -> grpc.Channel:
    """A connection of its own, which does not read ahead of its caller."""
    return grpc.insecure_channel(address, [("grpc.use_local_subchannel_pool", 1), ("grpc.http2.bdp_probe", 0),
                                           ("grpc.max_receive_message_length", -1)])


def stream_messages(channel: grpc.Channel, subscription: str) -> Iterator[bytes]:
    """Opens a stream without flow control at once. Yields the data of each message, and then acknowledges it."""
    requests: queue.Queue[StreamingPullRequest | None] = queue.Queue()
    requests.put(StreamingPullRequest(subscription=subscription, stream_ack_deadline_seconds=600))
    call = channel.stream_stream("/google.pubsub.v1.Subscriber/StreamingPull", StreamingPullRequest.serialize,
                                 StreamingPullResponse.deserialize)(iter(requests.get, None), timeout=600)
    call.add_done_callback(lambda _: requests.put(None))

    def read() -> Iterator[bytes]:
        for response in call:
            for received in response.received_messages:
                yield received.message.data
                requests.put(StreamingPullRequest(ack_ids=[received.ack_id]))
    return read()
