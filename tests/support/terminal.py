# SPDX-License-Identifier: Apache-2.0
"""Runs a command on a pseudo-terminal, and renders what a user would see."""

import os
import re
import select
import subprocess
import time
from collections.abc import Callable


class Terminal:
    """Standard error is the terminal, and so is standard output unless `stdout` is given."""

    def __init__(self, command: list[str], stdout: int | None = None, kind: str = "xterm") -> None:
        self._ours, theirs = os.openpty()
        self.raw = b""
        self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=stdout or theirs, stderr=theirs,
                                        env=os.environ | {"TERM": kind})
        os.close(theirs)

    def close(self) -> None:
        self.process.kill()
        self.process.communicate()
        os.close(self._ours)

    def press(self, keys: str) -> None:
        os.write(self._ours, keys.encode())

    def lines(self) -> list[str]:
        """The screen. The last line is the one with the cursor."""
        rows, column = [""], 0
        for token in re.findall(r"\x1b\[[?0-9;]*[a-zA-Z]|[\s\S]", self.raw.decode(errors="replace")):
            if token == "\r":
                column = 0
            elif token == "\n":
                rows.append(" " * column)
            elif token == "\x1b[K":
                rows[-1] = rows[-1][:column]
            elif len(token) == 1:
                rows[-1] = rows[-1][:column] + token + rows[-1][column + 1:]
                column += 1
        return rows

    def read_until(self, condition: Callable[[list[str]], object]) -> None:
        deadline = time.monotonic() + 30
        while not condition(self.lines()):
            assert self._read(deadline), f"the command has exited: {self.lines()}"

    def finish(self) -> list[str]:
        """Reads until the command has exited, and returns the screen."""
        deadline = time.monotonic() + 30
        while self._read(deadline):
            pass
        self.process.wait(30)
        return self.lines()

    def _read(self, deadline: float) -> bool:
        left = deadline - time.monotonic()
        assert left > 0 and select.select([self._ours], [], [], left)[0], f"timed out: {self.lines()[-20:]}"
        try:
            self.raw += os.read(self._ours, 1 << 16)
        except OSError:  # no process has the terminal open
            return False
        return True
