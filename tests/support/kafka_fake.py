# SPDX-License-Identifier: Apache-2.0
"""Fake Kafka brokers on loopback ports, for faults that are slow or impossible to produce with real ones.

They share one partition of one topic, and speak one version of each request that a node sends.
"""

import contextlib
import dataclasses
import io
import socket
import socketserver
import struct
import threading
from typing import Any, Iterable

TOPIC = "journal"
PRODUCE, FETCH, LIST_OFFSETS, METADATA, API_VERSIONS, DESCRIBE_CONFIGS = 0, 1, 2, 3, 18, 32
VERSIONS = {PRODUCE: 3, FETCH: 4, LIST_OFFSETS: 1, METADATA: 4, API_VERSIONS: 3, DESCRIBE_CONFIGS: 0}
OFFSET_OUT_OF_RANGE, NOT_LEADER, REQUEST_TIMED_OUT, NOT_ENOUGH_REPLICAS_AFTER_APPEND, INVALID_REQUEST = 1, 6, 7, 20, 42
LATEST = ALL_REPLICAS = -1


def _pack(fields: str, *values: int) -> bytes:
    return struct.pack(f">{fields}", *values)


def _string(text: str) -> bytes:
    return _pack("h", len(text)) + text.encode()


def _array(items: Iterable[bytes]) -> bytes:
    listed = list(items)
    return _pack("i", len(listed)) + b"".join(listed)


def _for_partition(result: bytes) -> bytes:
    return _array([_string(TOPIC) + _array([_pack("i", 0) + result])])


class _Request(io.BytesIO):
    def take(self, fields: str) -> tuple[Any, ...]:
        return struct.unpack(f">{fields}", self.read(struct.calcsize(f">{fields}")))

    def skip_string(self) -> None:
        self.read(max(self.take("h")[0], 0))

    def skip_to_partition(self) -> None:
        self.take("i")
        self.skip_string()
        self.take("ii")


@dataclasses.dataclass
class _View:
    """What a broker knows of the partition."""

    leader: int
    live: list[int]
    end: int = 0


class FakeBrokers:
    """`host` is how the brokers advertise 127.0.0.1, and `end` is the offset of the next record."""

    def __init__(self, count: int = 3, host: str = "127.0.0.1", end: int = 0):
        self.versions = dict(VERSIONS)
        self.describe_configs_error = 0
        self.append_error = 0  # for records that are stored and readable nevertheless
        self.acks: set[int] = set()  # the values in all produce requests
        self.reported_ends: list[int] = []  # what the next queries get instead of the real end
        self.batches: list[tuple[int, bytes]] = []  # with the offset after each; not compressed
        self._host = host
        self._changed = threading.Condition()
        self._current = _View(0, list(range(count)), end)
        self._views = [self._current] * count
        self._servers = [self._listen(broker) for broker in range(count)]

    def close(self) -> None:
        for server in self._servers:
            server.shutdown()
            server.server_close()
        assert self.acks <= {ALL_REPLICAS}, f"a record was sent with acks={self.acks}, so the loss of one broker could lose it"

    def address(self, broker: int) -> str:
        return f"127.0.0.1:{self._servers[broker].server_address[1]}"

    def url(self, *brokers: int) -> str:
        """Names all brokers by default."""
        return f"kafka://{','.join(map(self.address, brokers or range(len(self._servers))))}/{TOPIC}"

    def isolate_leader(self) -> int:
        """From now on the leader learns nothing new and confirms nothing. Returns its number."""
        with self._changed:
            self._views[self._current.leader] = dataclasses.replace(self._current, live=list(self._current.live))
            return self._current.leader

    def elect(self) -> None:
        """The other brokers fence the leader and elect the next."""
        with self._changed:
            self._current.live.remove(self._current.leader)
            self._current.leader = self._current.live[0]

    def heal(self) -> None:
        with self._changed:
            self._current.live = list(range(len(self._views)))
            self._views = [self._current] * len(self._views)
            self._changed.notify_all()

    def _listen(self, broker: int) -> socketserver.ThreadingTCPServer:
        respond = self._respond

        class Connection(socketserver.StreamRequestHandler):
            disable_nagle_algorithm = True

            def handle(self) -> None:
                with contextlib.suppress(OSError, struct.error):  # the client is gone
                    while size := self.rfile.read(4):
                        response = respond(broker, _Request(self.rfile.read(struct.unpack(">i", size)[0])))
                        self.wfile.write(_pack("i", len(response)) + response)

        class Server(socketserver.ThreadingTCPServer):
            daemon_threads = True
            request_queue_size = socket.SOMAXCONN

        server = Server(("127.0.0.1", 0), Connection)
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        return server

    def _respond(self, broker: int, request: _Request) -> bytes:
        key, _, correlation = request.take("hhi")
        request.skip_string()
        handler = {PRODUCE: self._produce, FETCH: self._fetch, LIST_OFFSETS: self._list_offsets, METADATA: self._metadata,
                   API_VERSIONS: self._api_versions, DESCRIBE_CONFIGS: self._describe_configs}[key]
        with self._changed:
            return _pack("i", correlation) + handler(broker, request)

    def _leader_error(self, broker: int) -> int:
        return 0 if self._views[broker].leader == broker else NOT_LEADER

    def _api_versions(self, _broker: int, _request: _Request) -> bytes:
        ranges = b"".join(_pack("hhhb", key, 0, version, 0) for key, version in self.versions.items())
        return _pack("hb", 0, len(self.versions) + 1) + ranges + _pack("ib", 0, 0)

    def _metadata(self, broker: int, _request: _Request) -> bytes:
        view = self._views[broker]
        brokers = _array(_pack("i", each) + _string(self._host) + _pack("ih", self._servers[each].server_address[1], -1)
                         for each in view.live)
        replicas, in_sync = (_array(_pack("i", each) for each in ids) for ids in (range(len(self._views)), view.live))
        partitions = _array([_pack("hii", 0, 0, view.leader) + replicas + in_sync])
        topics = _array([_pack("h", 0) + _string(TOPIC) + _pack("b", 0) + partitions])
        return _pack("i", 0) + brokers + _string("fake") + _pack("i", broker) + topics

    def _describe_configs(self, _broker: int, _request: _Request) -> bytes:
        settings = _array([_string("min.insync.replicas") + _string("2") + _pack("bbb", 0, 0, 0)])
        return _pack("i", 0) + _array([_pack("hhb", self.describe_configs_error, -1, 2) + _string(TOPIC) + settings])

    def _list_offsets(self, broker: int, request: _Request) -> bytes:
        request.take("i")
        request.skip_to_partition()
        offset = 0
        if request.take("q")[0] == LATEST:
            offset = self.reported_ends.pop(0) if self.reported_ends else self._views[broker].end
        return _for_partition(_pack("hqq", self._leader_error(broker), -1, offset))

    def _produce(self, broker: int, request: _Request) -> bytes:
        request.skip_string()
        acks, timeout_millis = request.take("hi")
        self.acks.add(acks)
        request.skip_to_partition()
        batch = request.read(request.take("i")[0])
        is_connected = self._changed.wait_for(lambda: self._views[broker] is self._current, timeout_millis / 1000)
        error, offset = self._leader_error(broker) if is_connected else REQUEST_TIMED_OUT, self._current.end
        if not error:
            last_offset_delta, = struct.unpack_from(">i", batch, 23)
            self._current.end += last_offset_delta + 1
            self.batches.append((self._current.end, _pack("q", offset) + batch[8:]))
            self._changed.notify_all()
        return _for_partition(_pack("hqq", error or self.append_error, offset, -1)) + _pack("i", 0)

    def _fetch(self, broker: int, request: _Request) -> bytes:
        _, wait_millis, *_ = request.take("iiiib")
        request.skip_to_partition()
        offset, = request.take("q")
        self._changed.wait_for(lambda: self._views[broker].end != offset, wait_millis / 1000)
        end = self._views[broker].end
        error = self._leader_error(broker) or (OFFSET_OUT_OF_RANGE if offset > end else 0)
        records = b"" if error else b"".join(batch for after, batch in self.batches if offset < after <= end)
        return _pack("i", 0) + _for_partition(_pack("hqqii", error, end, end, 0, len(records)) + records)
