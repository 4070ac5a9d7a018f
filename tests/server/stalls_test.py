# SPDX-License-Identifier: Apache-2.0
"""While the disk stalls, the server says so. Afterwards it adds no work for the clients that have gone."""

import contextlib
import os
import pathlib
import tempfile

from options import BINARY, BUILD
from server import Server
from stalled_calls import StalledCalls


class DiskStalls(StalledCalls):
    def serve(self, *arguments):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="sluice-test-")))
        self.stall_file = folder / "stall"
        environment = {**os.environ, "LD_PRELOAD": str(BUILD / "tests/libother_machine.so"), "SYNC_STALL_FILE": str(self.stall_file)}
        server = Server(BINARY, folder / "data", *arguments, environment=environment).start()
        self.addCleanup(server.kill)
        self.connect(server)

    @contextlib.contextmanager
    def stalled_disk(self):
        self.stall_file.touch()
        try:
            yield
        finally:
            self.stall_file.unlink()

    def test_a_small_frame_that_the_lane_syncs_itself_even_in_virtual_time(self):
        self.serve("--virtual-time")
        self.check_stall(self.stalled_disk(), "disk")

    def test_a_large_frame_that_another_thread_syncs(self):
        self.serve()
        self.check_stall(self.stalled_disk(), "disk", first_body=bytes(50_000))
