# SPDX-License-Identifier: Apache-2.0
"""A journal without a server. src/journal/journal_driver.cc describes the commands."""

import select
import subprocess

from options import BUILD

RECORD_BYTES_MAX = 900_000


class Driver:
    def __init__(self, url):
        program = str(BUILD / "src/journal/journal_driver")
        self.process = subprocess.Popen([program, url], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.bounds = self.read_response()

    def send(self, command):
        print(command, file=self.process.stdin, flush=True)

    def read_response(self):
        assert select.select([self.process.stdout], [], [], 90)[0], "the journal does not respond"
        return self.process.stdout.readline().strip()

    def ask(self, *commands):
        """Returns the last response."""
        for command in commands:
            self.send(command)
            response = self.read_response()
        return response

    def close(self):
        with self.process:
            self.process.stdin.close()
            try:
                assert self.process.wait(5) == 0
            finally:
                self.process.kill()
