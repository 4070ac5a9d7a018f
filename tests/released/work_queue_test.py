# SPDX-License-Identifier: Apache-2.0
"""`sluice work` opens folders of work queues that earlier versions wrote, and works on with them.

An archive holds the folder `queue` and the rows that `sluice work ls` told of it. One is added when the format of the
folder changes (docs/format/workqueue-folder.md): if SLUICE_MAKE_ARCHIVE names a file, the test writes it with this version.
"""

import json
import os
import pathlib
import subprocess
import tarfile
import tempfile
from typing import Any

from calls import run_program
from clock_shift import day_after
from options import BINARY, CLOCK_SHIFT
from server import end_with_the_test

ARCHIVES = sorted(pathlib.Path(__file__).parent.glob("work-queue-*.tar.xz"))
ODD_KEYS = ["a/b c%?#", "..", "日本語"]


class Queue:
    def __init__(self, binary: str, folder: pathlib.Path):
        self.binary = binary
        self.folder = folder

    def command(self, name: str, *arguments: str) -> list[str]:
        return [self.binary, "work", name, "--store", str(self.folder / "queue"), *arguments]

    def work(self, name: str, *arguments: str) -> str:
        return run_program(*self.command(name, *arguments)).stdout

    def rows(self) -> list[dict[str, Any]]:
        return [json.loads(line) for line in self.work("ls", "--json").splitlines()]


def make(binary: str, archive: str) -> None:
    with tempfile.TemporaryDirectory(prefix="sluice-work-released-") as name:
        queue = Queue(binary, pathlib.Path(name))
        queue.work("enqueue", "--priority", "9", "dead")
        queue.work("run", "--max", "1", "--", "sh", "-c", "exit 65")
        queue.work("enqueue", "running")
        runner = subprocess.Popen(queue.command("run", "--identity", "maker", "--", "sh", "-c", "echo; exec sleep 60"),
                                  stdout=subprocess.PIPE, text=True)
        end_with_the_test(runner)
        assert runner.stdout
        runner.stdout.readline()
        runner.kill()
        runner.wait()
        queue.work("enqueue", *ODD_KEYS)
        queue.work("enqueue", "--priority", "7", "urgent")
        queue.work("enqueue", "--delay", "87600h", "delayed")
        rows = queue.rows()
        (queue.folder / "rows.json").write_text(json.dumps(rows, indent=1))
        with tarfile.open(archive, "w:xz") as packed:
            for member in ("queue", "rows.json"):
                packed.add(queue.folder / member, member)


def check(binary: str, archive: pathlib.Path) -> None:
    with tempfile.TemporaryDirectory(prefix="sluice-work-released-") as name:
        with tarfile.open(archive) as packed:
            packed.extractall(name, filter="tar")
        queue = Queue(binary, pathlib.Path(name))
        expected = json.loads((queue.folder / "rows.json").read_text())
        rows = queue.rows()
        assert len(rows) == len(expected), rows
        for row, wanted in zip(rows, expected):
            assert row | wanted == row, f"{row} in place of {wanted}"  # later versions may tell more
        queue.work("revive", "--all")
        # The lease of the killed process ended long ago.
        output = queue.work("run", "--max", "6", "--", "sh", "-c", 'echo "$SLUICE_ATTEMPT $1"', "sh")
        wanted_runs = {"1 dead", "1 urgent", "2 running", *(f"1 {key}" for key in ODD_KEYS)}
        assert set(output.splitlines()) == wanted_runs, output
        assert [(row["key"], row["state"]) for row in queue.rows()] == [("delayed", "queued")], queue.rows()
        print(f"{archive.name}: {len(rows)} keys")


def test_the_folders_of_every_release_still_work() -> None:
    if new := os.environ.get("SLUICE_MAKE_ARCHIVE"):
        make(BINARY, new)
        return
    assert ARCHIVES
    for archive in ARCHIVES:
        with day_after(archive, CLOCK_SHIFT):
            check(BINARY, archive)
