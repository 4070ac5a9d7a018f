# SPDX-License-Identifier: Apache-2.0
"""A TCP relay that can simulate a slow or broken network connection."""

import contextlib
import socket
import struct
import threading
import time


class Relay:
    """Forwards connections to `address` to a loopback port. `bytes_per_second` limits the rate of the responses."""

    def __init__(self, port, bytes_per_second=None):
        self._rate = bytes_per_second
        self.passed = 0  # the bytes of responses so far
        self._port = port
        self._ends = []
        self.lost = None  # after lose_responses(), the bytes that were discarded
        self._listener = socket.create_server(("127.0.0.1", 0))
        threading.Thread(target=self._accept, daemon=True).start()

    @property
    def address(self):
        return f"127.0.0.1:{self._listener.getsockname()[1]}"

    def lose_responses(self):
        """Discards all that the server sends from now on."""
        self.lost = b""

    def cut(self):
        """Resets both ends of all connections, and accepts no new ones."""
        with contextlib.suppress(OSError):  # after an earlier cut
            self._listener.shutdown(socket.SHUT_RDWR)  # ends the thread, which could take a later socket for its own
        self._listener.close()
        for end in self._ends:
            end.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        for end in self._ends:
            with contextlib.suppress(OSError):  # Its thread may have found the other end closed, and closed this one.
                end.shutdown(socket.SHUT_RD)  # wakes the reading thread, which closes the socket

    def _accept(self):
        while True:
            try:
                near, _ = self._listener.accept()
            except OSError:
                return
            far = socket.create_connection(("127.0.0.1", self._port))
            self._ends += [near, far]
            for source, sink in ((near, far), (far, near)):
                threading.Thread(target=self._pass_on, args=(source, sink, source is far), daemon=True).start()

    def _pass_on(self, source, sink, is_from_server):
        try:
            while data := source.recv(self._rate // 20 if self._rate else 65536):
                if is_from_server and self.lost is not None:
                    self.lost += data
                    continue
                sink.sendall(data)
                if is_from_server:
                    self.passed += len(data)
                    time.sleep(len(data) / self._rate if self._rate else 0)
        except OSError:
            pass
        source.close()
