# SPDX-License-Identifier: Apache-2.0
"""A reader of a server's output that can stop reading, as a stuck log collector does."""

import contextlib
import os

from server import Server


class LogCollector:
    """Create it before the server starts. It reads only while a test asks for the server's output."""

    def __init__(self, server: Server):
        path = server.data_dir + ".out"
        os.mkfifo(path)
        self._pipe = os.open(path, os.O_RDWR | os.O_NONBLOCK)
        self._collected = b""
        self._is_blocked = False
        server.whole_output = self.read

    def __enter__(self) -> LogCollector:
        return self

    def __exit__(self, *_: object) -> None:
        os.close(self._pipe)

    def block(self) -> None:
        """Stops reading, and fills the pipe with empty lines."""
        self.read()
        self._is_blocked = True
        for size in 4096, 1:
            with contextlib.suppress(BlockingIOError):
                while True:
                    os.write(self._pipe, b"\n" * size)

    def read_page(self) -> None:
        """Makes room for a few more lines while it is blocked, as a slow collector does."""
        with contextlib.suppress(BlockingIOError):
            self._collected += os.read(self._pipe, 4096)

    def resume(self) -> None:
        self._is_blocked = False

    def read(self) -> str:
        """Returns all lines so far, without the empty ones."""
        with contextlib.suppress(BlockingIOError):
            while not self._is_blocked:
                self._collected += os.read(self._pipe, 1 << 16)
        return "\n".join(filter(None, self._collected.decode(errors="replace").splitlines()))
