# SPDX-License-Identifier: Apache-2.0
"""A subscriber that speaks HTTP/2 itself, because gRPC's libraries read their socket as fast as they can."""

import collections
import contextlib
import socket
import struct
import threading
import time

from google.pubsub_v1.types import StreamingPullRequest

DATA, HEADERS, RESET, SETTINGS, PING, WINDOW_UPDATE = 0, 1, 3, 4, 6, 8
SMALL_WINDOW, WIDE_WINDOW = 65535, 1 << 30


def frame(kind: int, flags: int, stream: int, body: bytes = b"") -> bytes:
    return len(body).to_bytes(3, "big") + struct.pack(">BBI", kind, flags, stream) + body


class PacedClient:
    """One connection with a stream for each listed subscription. It reads `rate` bytes a second, and acknowledges nothing."""

    def __init__(self, port: int, subscriptions: list[str], rate: float, window: int = SMALL_WINDOW, lease: int = 600) -> None:
        self.received = collections.Counter(dict.fromkeys(range(1, 2 * len(subscriptions), 2), 0))  # bytes, by stream
        self.is_closed = False
        self._socket = socket.create_connection(("127.0.0.1", port))
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        headers = {":method": "POST", ":scheme": "http", ":path": "/google.pubsub.v1.Subscriber/StreamingPull",
                   ":authority": f"127.0.0.1:{port}", "content-type": "application/grpc", "te": "trailers"}
        block = "".join(f"\0{len(name):c}{name}{len(value):c}{value}" for name, value in headers.items()).encode()
        output = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS, 0, 0, struct.pack(">HI", 4, window))
        output += frame(WINDOW_UPDATE, 0, 0, struct.pack(">I", window))
        for stream, name in zip(self.received, subscriptions):
            request = StreamingPullRequest.serialize(StreamingPullRequest(subscription=name, stream_ack_deadline_seconds=lease))
            output += frame(HEADERS, 4, stream, block) + frame(DATA, 0, stream, struct.pack(">BI", 0, len(request)) + request)
        self._socket.sendall(output)
        # Even a frozen client must accept the settings, or the server would soon close its connection.
        self._socket.settimeout(60)
        self._socket.recv(1, socket.MSG_PEEK)
        self._socket.settimeout(None)
        self._socket.sendall(frame(SETTINGS, 1, 0))
        if rate:
            threading.Thread(target=self._read, args=(rate,), daemon=True).start()

    def _read(self, rate: float) -> None:
        with contextlib.suppress(OSError), self._socket.makefile("rb") as reader:
            while len(head := reader.read(9)) == 9 and head[3] != RESET:
                kind, flags, stream = struct.unpack(">BBI", head[3:])
                body = reader.read(int.from_bytes(head[:3], "big"))
                if kind == PING and not flags:
                    self._socket.sendall(frame(PING, 1, 0, body))
                elif kind == DATA and body:
                    self.received[stream] += len(body)
                    time.sleep(len(body) / rate)
                    self._socket.sendall(b"".join(frame(WINDOW_UPDATE, 0, each, struct.pack(">I", len(body))) for each in (0, stream)))
        self.is_closed = True

    def close(self) -> None:
        with self._socket, contextlib.suppress(OSError):
            self._socket.shutdown(socket.SHUT_RDWR)
