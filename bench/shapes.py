# SPDX-License-Identifier: Apache-2.0
"""The benchmark of bench/run for costs that could grow with the product of two sizes.

Each shape runs at a usual size and at ten times that. All figures are CPU time of the lane, the thread for which every
user of the server waits, so they hardly depend on what else the machine does.
"""

import asyncio
import contextlib
import dataclasses
import http.client
import json
import pathlib
import re
import signal
import threading
from collections.abc import Awaitable, Callable, Iterator
from typing import Any

import grpc
from google.pubsub_v1 import types

from flows import Judge
from pubsub import backlog
from server import Server

TOPICS, SUBSCRIPTIONS, SNAPSHOTS = (f"projects/p/{kind}" for kind in ("topics", "subscriptions", "snapshots"))
Request, Response = types.StreamingPullRequest.pb(), types.StreamingPullResponse.pb()
Call = tuple[str, str, dict[str, Any]]
Message = dict[str, Any]
MAINTENANCE_SECONDS = 5
CASE_SECONDS_MAX = 300
CONNECTIONS = 64
PER_CALL = 1000  # the most messages in a publish or a pull
# The limits are several times what a slow machine needs, and a product of two sizes still exceeds them.
PAUSE_MS_MAX = 200
IDLE_MS_MAX = 60


def topic(name: str = "events") -> Call:
    return "PUT", f"{TOPICS}/{name}", {}


def subscription(name: str, of: str = "events", **settings: object) -> Call:
    return "PUT", f"{SUBSCRIPTIONS}/{name}", {"topic": f"{TOPICS}/{of}", "ackDeadlineSeconds": 600, **settings}


def publishes(messages: list[Message], to: str = "events") -> list[Call]:
    return [("POST", f"{TOPICS}/{to}:publish", {"messages": [{"data": "aGVsbG8=", **each} for each in messages[i:i + PER_CALL]]})
            for i in range(0, len(messages), PER_CALL)]


def names(count: int) -> list[str]:
    return [f"name-{i}" for i in range(count)]


class Rig:
    """A server, its subscribers, and the figures of one case."""

    def __init__(self, server: Server) -> None:
        self.server = server
        self.channels: list[Any] = []
        self.readers: list[asyncio.Task[None]] = []
        self.received = 0
        self.operation_us = self.pause_ms = self.idle_ms = 0.0
        self.start()

    def start(self) -> None:
        threads = pathlib.Path(f"/proc/{self.server.start().process.pid}/task")
        self.lane = next(each for each in threads.iterdir() if (each / "comm").read_text().strip() == "lane")

    def lane_ms(self) -> float:
        return int((self.lane / "schedstat").read_text().split()[0]) / 1e6

    async def call(self, *calls: Call) -> list[Any]:
        """Makes REST calls, many at a time, and returns their responses in any order."""
        responses = []

        async def work(share: tuple[Call, ...]) -> None:
            reader, writer = await asyncio.open_connection("127.0.0.1", self.server.port)
            for method, path, body in share:
                text = json.dumps(body)
                writer.write(f"{method} /v1/{path} HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
                             f"Content-Length: {len(text)}\r\n\r\n{text}".encode())
                head = await reader.readuntil(b"\r\n\r\n")
                response = await reader.readexactly(int(re.findall(rb"(?i)content-length: (\d+)", head)[0]))
                assert head.startswith(b"HTTP/1.1 200"), response[:300]
                responses.append(json.loads(response))
            writer.close()

        await asyncio.gather(*(work(calls[i::CONNECTIONS]) for i in range(min(CONNECTIONS, len(calls)))))
        return responses

    async def subscribe(self, subscriptions: list[str], acknowledges: bool = True) -> None:
        """Opens a stream for each name, all on one new connection."""
        channel = grpc.aio.insecure_channel(self.server.address, [("grpc.use_local_subchannel_pool", 1), ("grpc.enable_http_proxy", 0)])
        self.channels.append(channel)
        method = channel.stream_stream("/google.pubsub.v1.Subscriber/StreamingPull", Request.SerializeToString, Response.FromString)

        async def read(stream: Any) -> None:
            async for response in stream:
                if acknowledges and response.received_messages:
                    await stream.write(Request(ack_ids=[each.ack_id for each in response.received_messages]))
                self.received += len(response.received_messages)

        for name in subscriptions:
            stream = method()
            await stream.write(Request(subscription=f"{SUBSCRIPTIONS}/{name}", stream_ack_deadline_seconds=600))
            self.readers.append(asyncio.create_task(read(stream)))
        await self.call(topic(f"barrier-{len(self.channels)}"))  # gives the lane time to open the last streams

    async def deliver(self, calls: list[Call], count: int) -> None:
        """Makes the calls, and waits until the streams have received `count` further messages."""
        expected = self.received + count
        await self.call(*calls)
        while self.received < expected:
            await asyncio.sleep(0.002)

    @contextlib.contextmanager
    def measure(self, operations: int) -> Iterator[None]:
        """Measures the block. A pause is the time that the lane uses while one call about another topic waits."""
        has_begun, is_done = threading.Event(), threading.Event()

        def ask() -> None:
            with contextlib.closing(http.client.HTTPConnection(self.server.address, timeout=CASE_SECONDS_MAX)) as connection:
                while not is_done.wait(0.01):
                    before = self.lane_ms()
                    connection.request("GET", f"/v1/{TOPICS}/unrelated")
                    connection.getresponse().read()
                    self.pause_ms = max(self.pause_ms, self.lane_ms() - before)
                    has_begun.set()

        bystander = threading.Thread(target=ask)
        bystander.start()
        try:
            assert has_begun.wait(CASE_SECONDS_MAX)
            start = self.lane_ms()
            yield
            self.operation_us = (self.lane_ms() - start) / operations * 1000
        finally:
            is_done.set()
            bystander.join()

    async def run(self, shape: Shape, size: int) -> None:
        try:
            await asyncio.wait_for(shape.run(self, size), CASE_SECONDS_MAX)
            costs = []
            for _ in range(2):  # the first period may still clean up after the operations
                before = self.lane_ms()
                await asyncio.sleep(MAINTENANCE_SECONDS)
                costs.append(self.lane_ms() - before)
            self.idle_ms = costs[-1]
        finally:
            for reader in self.readers:
                reader.cancel()
            for channel in self.channels:
                await channel.close()
            self.server.kill()


async def filters(rig: Rig, customers: int, calls: int, per_call: int) -> None:
    await rig.call(topic())
    await rig.call(*(subscription(name, filter=f'attributes.customer = "{name}"') for name in names(customers)))
    await rig.subscribe(names(customers))
    messages = [{"attributes": {"customer": f"name-{i % customers}"}} for i in range(calls * per_call)]
    await rig.deliver(publishes(messages[:1]), 1)  # the first message of each filter is logged
    with rig.measure(len(messages)):
        for first in range(0, len(messages), per_call):
            await rig.deliver(publishes(messages[first:first + per_call]), per_call)


async def fan_out(rig: Rig, subscriptions: int, messages: int = PER_CALL) -> None:
    await rig.call(topic())
    await rig.call(*map(subscription, names(subscriptions)))
    await rig.subscribe(names(subscriptions), acknowledges=False)
    with rig.measure(messages * subscriptions):
        await rig.deliver(publishes([{}] * messages), messages * subscriptions)


async def wait_during_import(rig: Rig, calls: int, wait: Callable[[], Awaitable[object]]) -> None:
    """One publisher sends full batches as fast as it can, while `wait` is repeated. The longest wait counts as the operation."""
    batch = publishes([{"attributes": {"customer": "none"}}] * PER_CALL)

    async def publish() -> None:
        for _ in range(calls):
            await rig.call(*batch)

    longest_ms = 0.0
    with rig.measure(1):
        publisher = asyncio.create_task(publish())
        while not publisher.done():
            before = rig.lane_ms()
            await wait()
            longest_ms = max(longest_ms, rig.lane_ms() - before)
            await asyncio.sleep(0.05)
        await publisher
    rig.operation_us = longest_ms * 1000


async def filters_during_import(rig: Rig, customers: int) -> None:
    await rig.call(topic())
    await rig.call(*(subscription(name, filter=f'attributes.customer = "{name}"') for name in names(customers)))
    await rig.subscribe(names(customers))
    await wait_during_import(rig, 200, lambda: rig.deliver(publishes([{"attributes": {"customer": "name-0"}}]), 1))


async def subscribers_during_import(rig: Rig, subscriptions: int) -> None:
    await rig.call(topic())
    await rig.call(*map(subscription, [*names(subscriptions), "pulled"]))
    await rig.subscribe(names(subscriptions), acknowledges=False)
    await wait_during_import(rig, 50, lambda: rig.call(("POST", f"{SUBSCRIPTIONS}/pulled:pull", {"maxMessages": 1})))


async def absent_subscribers(rig: Rig, subscriptions: int) -> None:
    await rig.call(topic())
    await rig.call(*map(subscription, names(subscriptions)))
    with rig.measure(1000):
        await rig.call(*publishes([{}]) * 1000)


async def hold_keys(rig: Rig, keys: int, streams: int) -> list[str]:
    """Leases one message of each key, while a second one waits. Returns the acknowledgement ids."""
    await rig.call(topic())
    await rig.call(subscription("work", enableMessageOrdering=True))
    one_of_each = publishes([{"orderingKey": name} for name in names(keys)])
    await rig.call(*one_of_each)
    pulls = await rig.call(*[("POST", f"{SUBSCRIPTIONS}/work:pull", {"maxMessages": PER_CALL})] * len(one_of_each))
    await rig.subscribe(["work"] * streams)
    await rig.call(*one_of_each)
    return [each["ackId"] for pull in pulls for each in pull["receivedMessages"]]


async def waiting_keys(rig: Rig, keys: int) -> None:
    await hold_keys(rig, keys, streams=10)
    with rig.measure(50):
        for i in range(50):
            await rig.deliver(publishes([{"orderingKey": f"new-{i}"}]), 1)


async def freed_keys(rig: Rig, keys: int) -> None:
    ack_ids = await hold_keys(rig, keys, streams=100)
    with rig.measure(keys):
        await rig.deliver([("POST", f"{SUBSCRIPTIONS}/work:acknowledge", {"ackIds": ack_ids})], keys)


async def publish_singly(rig: Rig, to: str = "events") -> None:
    with rig.measure(50):
        for _ in range(50):
            await rig.call(*publishes([{}], to))


async def make_gaps(rig: Rig, subscriptions: list[str], count: int) -> None:
    """Leaves `count` messages waiting for each subscription. The subscriptions alternate between two regions, as do the messages."""
    await rig.call(topic())
    await rig.call(*(subscription(name, filter=f'attributes.region = "{i % 2}"') for i, name in enumerate(subscriptions)))
    await rig.call(*publishes([{"attributes": {"region": region}} for region in "01"] * count))
    for name in subscriptions:
        while backlog(rig.server, f"{SUBSCRIPTIONS}/{name}") > count:  # the filter runs in the background
            await asyncio.sleep(0.5)


async def gaps(rig: Rig, count: int) -> None:
    await make_gaps(rig, ["offline"], count)
    await rig.call(*map(subscription, names(count // 10)))
    await publish_singly(rig)


async def offline_filters(rig: Rig, subscriptions: int) -> None:
    await make_gaps(rig, names(subscriptions), 10_000)
    await publish_singly(rig)


async def snapshots_with_gaps(rig: Rig, count: int) -> None:
    await make_gaps(rig, ["offline"], 10_000)
    for name in names(count):
        await rig.call(("PUT", f"{SNAPSHOTS}/{name}", {"subscription": f"{SUBSCRIPTIONS}/offline"}))
    await publish_singly(rig)


async def backlogs_after_restart(rig: Rig, calls: int) -> None:
    await rig.call(topic())
    await rig.call(subscription("offline"))
    await rig.call(*publishes([{}]))
    rig.server.stop()
    rig.start()
    await rig.call(*publishes([{}]) * calls)
    await rig.call(*map(subscription, names(calls // 30)))
    await publish_singly(rig)


async def snapshots(rig: Rig, count: int) -> None:
    await rig.call(*map(topic, names(count)))
    await rig.call(*(subscription(name, of=name) for name in names(count)))
    await rig.call(*(("PUT", f"{SNAPSHOTS}/{name}", {"subscription": f"{SUBSCRIPTIONS}/{name}"}) for name in names(count)))
    await publish_singly(rig, "name-0")


async def leases_after_pause(rig: Rig, count: int) -> None:
    await fan_out(rig, count // 10_000, messages=10_000)
    rig.pause_ms = 0
    with rig.measure(1):
        rig.server.process.send_signal(signal.SIGSTOP)
        await asyncio.sleep(2.5)  # the server takes two seconds for a pause
        rig.server.process.send_signal(signal.SIGCONT)
        await rig.call(*publishes([{}]))


@dataclasses.dataclass(frozen=True)
class Shape:
    sizes: str  # with a placeholder for the size
    usual: int
    run: Callable[[Rig, int], Awaitable[None]]
    operation: str
    operation_us_max: int  # at ten times the usual size


SHAPES = (
    Shape("{} filters x 1,000 messages in a call", 100, lambda rig, n: filters(rig, n, 5, PER_CALL), "message", 300),
    Shape("{} filters x single messages", 100, lambda rig, n: filters(rig, n, 200, 1), "message", 8000),
    Shape("{} subscribers x 1,000 messages in a call", 60, fan_out, "delivery", 3),
    Shape("{} filters x an import", 100, filters_during_import, "wait", 500_000),
    Shape("{} subscribers x an import", 10, subscribers_during_import, "wait", 700_000),
    Shape("{} absent subscribers x 64 publishers", 1000, absent_subscribers, "publish", 150),
    Shape("{} waiting keys x 10 streams", 1000, waiting_keys, "message", 3000),
    Shape("{} freed keys x 100 streams", 1000, freed_keys, "message", 20),
    Shape("{} gaps x a tenth as many subscriptions", 1000, gaps, "publish", 2000),
    Shape("{} offline filters x 10,000 gaps", 20, offline_filters, "publish", 2000),
    Shape("{} snapshots x 10,000 gaps", 50, snapshots_with_gaps, "publish", 2000),
    Shape("{} calls after a restart x a thirtieth as many backlogs", 3000, backlogs_after_restart, "publish", 2000),
    Shape("{} topics x as many snapshots", 500, snapshots, "publish", 2000),
    Shape("{} leases x a pause of the process", 100_000, leases_after_pause, "pause", 30_000),
)


def bench_shapes(b: Any, judge: Judge) -> None:
    print("shapes: CPU time of the lane for an operation, in its longest pause, and in five idle seconds")
    builds = {"baseline": b.baseline} if b.baseline else {}
    builds["this"] = b.build / "sluice"

    async def run_all() -> None:
        for shape in SHAPES:
            for size in shape.usual, 10 * shape.usual:
                title = shape.sizes.format(f"{size:,}")
                print(f"  {title}")
                for name, binary in builds.items():
                    b.serial += 1
                    rig = Rig(Server(binary, b.scratch / f"shape{b.serial}"))
                    await rig.run(shape, size)
                    print(f"    {name:8} {rig.operation_us:9.1f} us per {shape.operation:8}  pause {rig.pause_ms:7.1f} ms"
                          f"  idle {rig.idle_ms:6.1f} ms", flush=True)
            judge(f"{title}: us per {shape.operation}", rig.operation_us, shape.operation_us_max, at_most=True)
            judge(f"{title}: pause, ms", rig.pause_ms, PAUSE_MS_MAX, at_most=True)
            judge(f"{title}: idle, ms", rig.idle_ms, IDLE_MS_MAX, at_most=True)

    asyncio.run(run_all())
