# SPDX-License-Identifier: Apache-2.0
"""Tests `sluice work` on a small file system that fills up.

The test mounts a tmpfs in namespaces of its own, and is skipped where the system does not allow that.
"""

import contextlib
import pathlib
import re
import sqlite3
import subprocess
import tempfile
import unittest

import pytest

from calls import run_program
from options import BINARY, NAMESPACE_FOLDER
from server import wait_until

pytestmark = pytest.mark.unshare("--map-root-user", "--mount")


def setUpModule():
    if subprocess.call(["mount", "-t", "tmpfs", "none", NAMESPACE_FOLDER]) != 0:
        pytest.skip("this user cannot mount a tmpfs")


def keys(count, length=900):
    return [f"{i:0{length}}" for i in range(count)]


class FullDiskTest(unittest.TestCase):
    def mount(self, size):
        folder = tempfile.TemporaryDirectory(prefix="sluice-work-full-")
        self.addCleanup(folder.cleanup)
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={size}", "none", folder.name], check=True)
        self.addCleanup(subprocess.run, ["umount", folder.name], check=True)
        self.disk = pathlib.Path(folder.name)
        self.store = self.disk / "queue"

    def fill(self):
        with open(self.disk / "filler", "ab", buffering=0) as filler, contextlib.suppress(OSError):
            while True:
                filler.write(bytes(4096))

    def work(self, command, *arguments, code=0, text=None):
        done = run_program(BINARY, "work", command, "--store", self.store, *arguments, code=code, input=text)
        self.errors = done.stderr
        return done.stdout

    def drain(self, expected, concurrency=4):
        ran = self.work("run", "--max", str(len(expected)), "--concurrency", str(concurrency), "--", "echo").split()
        if concurrency <= 4:
            self.assertRegex(self.errors, r"\Asluice: working on .*\nsluice: finished after .*\n\Z")
        self.assertTrue(sorted(ran) == expected, f"{len(ran)} runs of {len(set(ran))} keys; {self.errors[-2000:]}")
        self.assertEqual(self.work("ls", "--json"), "")

    def test_enqueue_stops_at_once_and_the_queue_drains_and_returns_its_space(self):
        self.mount("2m")
        offered = keys(5000)
        self.work("enqueue", "-", text="\n".join(offered), code=1)
        told = re.fullmatch(r"sluice: .*: the disk is full; (\d+) keys were stored; stopped at key (\d+)\n", self.errors)
        self.assertTrue(told, self.errors[:2000])
        stored = int(told[1])
        self.assertEqual(told[2], offered[stored])
        self.assertEqual(self.work("depth"), f"{stored}\n")
        self.fill()
        self.drain(offered[:stored])
        self.assertLess(sum(file.stat().st_size for file in self.store.iterdir()), 800 << 10)
        self.work("enqueue", "again")

    def test_disk_that_fills_while_the_queue_is_closed(self):
        self.mount("2m")
        self.work("enqueue", *keys(100))
        for _ in range(2):  # a command that used the reserve puts it back
            self.fill()
            self.assertEqual(self.work("depth"), "100\n")
        self.work("enqueue", "new", code=1)
        self.assertIn("the disk is full; 0 keys were stored", self.errors)
        self.fill()
        self.drain(keys(100))

    def test_more_claims_than_the_reserve_has_room_for(self):
        self.mount("4m")
        self.work("enqueue", *keys(200, length=1000))  # each takes a page of its own
        self.fill()
        self.drain(keys(200, length=1000), concurrency=200)

    def test_disk_that_fills_while_the_keys_are_only_in_the_log(self):
        self.mount("4m")
        producer = subprocess.Popen([BINARY, "work", "enqueue", "--store", self.store, "-"], stdin=subprocess.PIPE,
                                    text=True)
        self.addCleanup(producer.communicate)
        self.addCleanup(producer.kill)
        producer.stdin.write("\n".join(keys(500)) + "\n")
        producer.stdin.flush()
        wait_until(lambda: self.store.exists() and self.work("depth") == "500\n", 30, lambda: "keys are missing")
        self.fill()
        self.drain(keys(500))
        with contextlib.closing(sqlite3.connect(self.store / "queue.db")) as database:
            self.assertEqual(database.execute("PRAGMA integrity_check").fetchall(), [("ok",)])

    def test_full_disk_without_a_reserve_is_named_as_the_cause(self):
        self.mount("1m")
        self.work("enqueue", "a")
        (self.store / "queue.reserve").unlink(missing_ok=True)
        self.fill()
        self.work("depth", code=1)
        self.assertIn("the disk is full", self.errors)
