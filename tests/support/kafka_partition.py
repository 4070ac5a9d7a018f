# SPDX-License-Identifier: Apache-2.0
"""Real brokers that reach each other through relays, so that one can be cut from its peers while clients reach all."""

import contextlib
import re
import socket
import struct
import threading

from kafka import Brokers
from ports import free_ports

CLIENT_ID_AT = 12  # in a request: its length, then its bytes
SETTINGS = """
listeners=PLAINTEXT://{node.plain},CONTROLLER://{node.controller},PEERS://{peers}
advertised.listeners=PLAINTEXT://{node.plain},CONTROLLER://{controller_relay},PEERS://{peers_relay}
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,PEERS:PLAINTEXT
inter.broker.listener.name=PEERS
controller.quorum.voters={voters}
"""


def _sender_of(request: bytes) -> int:
    """Brokers have their number in each of their client ids, such as `raft-client-1` and `broker-1-fetcher-0`."""
    size, = struct.unpack_from(">h", request, CLIENT_ID_AT)
    number = re.search(rb"\d+", request[CLIENT_ID_AT + 2:][:size])
    assert number, request
    return int(number[0])


class PartitionableBrokers(Brokers):
    """Without `secure_address`."""

    def __init__(self) -> None:
        super().__init__()
        self._isolated: int | None = None
        self._changed = threading.Condition()

    def isolate(self, index: int | None) -> None:
        """Holds back all bytes between this broker and the others, as lost packets would. None ends that."""
        with self._changed:
            self._isolated = index
            self._changed.notify_all()

    def leader_seen_by(self, index: int, topic: str) -> int:
        return int(self._partitions(topic, self._nodes[index])[0].leader)

    def _write_files(self) -> None:
        super()._write_files()
        controller_relays = [self._relay(node.index, node.controller) for node in self._nodes]
        voters = ",".join(f"{index}@{relay}" for index, relay in enumerate(controller_relays))
        for node, port in zip(self._nodes, free_ports(len(self._nodes))):
            peers = f"127.0.0.1:{port}"
            with open(node.folder / "server.properties", "a") as settings:  # the last line for a name counts
                settings.write(SETTINGS.format(node=node, peers=peers, peers_relay=self._relay(node.index, peers),
                                               controller_relay=controller_relays[node.index], voters=voters))

    def _relay(self, receiver: int, address: str) -> str:
        listener = socket.create_server(("127.0.0.1", 0))

        def accept() -> None:
            while True:
                threading.Thread(target=self._connect, args=(listener.accept()[0], receiver, address), daemon=True).start()

        threading.Thread(target=accept, daemon=True).start()
        return f"127.0.0.1:{listener.getsockname()[1]}"

    def _connect(self, near: socket.socket, receiver: int, address: str) -> None:
        host, port = address.split(":")
        with contextlib.suppress(OSError, struct.error), near, socket.create_connection((host, int(port))) as far:
            for end in (near, far):
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            size = near.recv(4, socket.MSG_WAITALL)
            first = size + near.recv(struct.unpack(">i", size)[0], socket.MSG_WAITALL)
            ends = {_sender_of(first), receiver}
            back = threading.Thread(target=self._pass_on, args=(far, near, ends), daemon=True)
            back.start()
            self._pass_on(near, far, ends, first)
            back.join()

    def _pass_on(self, source: socket.socket, sink: socket.socket, ends: set[int], first: bytes = b"") -> None:
        with contextlib.suppress(OSError):
            data = first or source.recv(65536)
            while data:
                with self._changed:
                    self._changed.wait_for(lambda: self._isolated not in ends or len(ends) == 1)
                sink.sendall(data)
                data = source.recv(65536)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)
