# SPDX-License-Identifier: Apache-2.0
"""Tests `sluice work` on buckets of Cloud Storage.

The commands run against a strict server of our own, which fails some requests; against fake-gcs-server, for the
form of requests, which ignores most preconditions; and against Google's service with SLUICE_GOOGLE_BUCKET, an empty
bucket, and application default credentials.
"""

import itertools
import json
import os
import pathlib
import random
import socket
import subprocess
import tempfile
import threading
import unittest
import urllib.error
import urllib.request

from calls import run_program, send_request
from options import BINARY, BUILD, DEPS
from server import Request, Target, end_with_the_test, wait_until

BUCKET = "bucket-1"  # of the strict server, too
READY_SECONDS = 30

FAKE_GCS_SERVER = DEPS / "go/bin/fake-gcs-server"


class Commands(unittest.TestCase):
    """Runs `sluice work` on one bucket. Subclasses set `environment` and `store`."""

    environment: dict[str, str] = {}
    store = f"gs://{BUCKET}"

    def work(self, command: str, *arguments: str, code: int = 0, text: str | None = None) -> str:
        done = run_program(BINARY, "work", command, "--store", self.store, *arguments, code=code, input=text,
                           env=os.environ | self.environment, timeout=120)
        self.errors = done.stderr
        return done.stdout

    def listed(self) -> list[tuple[str, str]]:
        rows = [json.loads(line) for line in self.work("ls", "--json").splitlines()]
        return sorted((row["state"], row["key"]) for row in rows)

    def check_the_life_of_keys(self) -> None:
        """Queues, runs, fails and revives keys; the queue is empty before and after it."""
        odd = "a/b c%?#+&é"
        self.work("enqueue", odd, "bad", "a")
        self.work("enqueue", "--priority", "7", "bad")
        self.assertEqual(self.work("depth"), "3\n")
        self.assertEqual(json.loads(self.work("get", "--json", "bad"))["priority"], 7)
        self.assertEqual(self.listed(), [("queued", "a"), ("queued", odd), ("queued", "bad")])
        output = self.work("run", "--max", "3", "--max-attempts", "1", "--", "sh", "-c",
                           'echo "$1"; [ "$1" != bad ]', "sh")
        self.assertEqual(output.splitlines()[0], "bad")
        self.assertEqual(set(output.splitlines()), {"bad", "a", odd})
        self.assertEqual(self.listed(), [("dead-letter", "bad")])
        self.work("revive", "bad")
        self.work("enqueue", "--delay", "1h", odd)
        self.assertEqual(self.work("run", "--until-empty", "--", "echo"), "bad\n")
        self.work("delete", odd)
        self.assertEqual(self.listed(), [])


class StrictServerTest(Commands):
    def start(self, faults: int) -> None:
        server = subprocess.Popen([BUILD / "tests/workqueue_cloud_server", str(faults), "7"], stdin=subprocess.PIPE,
                                  stdout=subprocess.PIPE, text=True)
        end_with_the_test(server)
        assert server.stdin and server.stdout
        self.addCleanup(server.wait)
        self.addCleanup(server.stdin.close)
        self.addCleanup(server.stdout.close)
        self.environment = {"STORAGE_EMULATOR_HOST": f"127.0.0.1:{server.stdout.readline().strip()}"}

    def test_life_of_keys(self) -> None:
        self.start(faults=0)
        self.check_the_life_of_keys()

    def test_every_key_runs_though_requests_fail(self) -> None:
        self.start(faults=15)
        keys = [f"key-{i:02}" for i in range(40)]
        self.work("enqueue", "-", text="\n".join(keys))
        with tempfile.TemporaryDirectory(prefix="sluice-work-cloud-") as folder:
            runs = pathlib.Path(folder) / "runs"
            runs.touch()
            runners = [subprocess.Popen(
                [BINARY, "work", "run", "--store", self.store, "--concurrency", "4", "--lease", "10s",
                 "--", "sh", "-c", f'echo "$1" >>{runs}', "sh"], env=os.environ | self.environment)
                for _ in range(2)]
            for runner in runners:
                end_with_the_test(runner)
            wait_until(lambda: set(runs.read_text().split()) == set(keys) and not self.listed(), 90,
                       lambda: f"left: {self.listed()}")
            for runner in runners:
                runner.terminate()
            self.assertEqual([runner.wait(60) for runner in runners], [0, 0])

    def test_a_lease_that_clocks_could_outrun_is_refused(self) -> None:
        self.start(faults=0)
        self.work("run", "--until-empty", "--lease", "9s", "--", "true", code=2)
        self.assertIn("a lease of 9s is too short for a bucket; use at least 10s", self.errors)
        self.work("run", "--until-empty", "--lease", "10s", "--", "true")

    def test_missing_bucket_and_bad_names(self) -> None:
        self.start(faults=0)
        self.store = "gs://other"
        self.work("depth", code=1)
        self.assertIn("gs://other", self.errors)
        for self.store in ("gs://", "gs://bucket-1/folder", "s3://bucket-1"):
            self.work("enqueue", "a", code=2)


class FakeGcsServerTest(Commands):
    def setUp(self) -> None:
        if not os.access(FAKE_GCS_SERVER, os.X_OK):
            self.skipTest("fake-gcs-server is not installed: run tools/bootstrap go")
        with socket.socket() as free:
            free.bind(("127.0.0.1", 0))
            address = f"127.0.0.1:{free.getsockname()[1]}"
        server = subprocess.Popen(
            [FAKE_GCS_SERVER, "-scheme", "http", "-backend", "memory", "-host", "127.0.0.1",
             "-port", address.rsplit(":", 1)[1], "-public-host", address, "-log-level", "error"])
        end_with_the_test(server)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        self.environment = {"STORAGE_EMULATOR_HOST": f"http://{address}"}
        request = urllib.request.Request(f"http://{address}/storage/v1/b", json.dumps({"name": BUCKET}).encode(),
                                         {"Content-Type": "application/json"})

        def is_created() -> bool:
            try:
                with urllib.request.urlopen(request, timeout=READY_SECONDS):
                    return True
            except urllib.error.URLError:
                return False
        wait_until(is_created, READY_SECONDS, lambda: "fake-gcs-server does not respond")

    def test_life_of_keys(self) -> None:
        self.check_the_life_of_keys()

    def start_with_dead_letters(self, keys: list[str]) -> Target:
        """Returns a proxy in front of the store. It first passes each request to `intercept`, which may return a status."""
        self.work("enqueue", *keys)
        self.work("run", "--max", str(len(keys)), "--concurrency", "4", "--", "sh", "-c", "exit 65")
        address = self.environment["STORAGE_EMULATOR_HOST"].removeprefix("http://")
        self.intercept = lambda request: None

        def forward(request: Request) -> object:
            if status := self.intercept(request):
                return status
            response = send_request(address, request.method, request.path, request.body or None, status=None,
                                    headers={name: value for name, value in request.headers if name == "Content-Type"})
            return response.status, {}, response.body
        proxy = self.enterContext(Target(forward))
        self.environment = {"STORAGE_EMULATOR_HOST": proxy.url}
        return proxy

    def test_sixteen_keys_at_a_time_give_the_output_of_one_at_a_time(self) -> None:
        keys = [f"key-{i:02}" for i in range(24)]
        proxy = self.start_with_dead_letters(keys)
        words = random.Random(1).sample([*keys, *keys[:12], "key-missing"], 37)

        def run_together(command: str, *arguments: str, text: str | None = None) -> str:
            together, requests = threading.Barrier(16, timeout=READY_SECONDS), itertools.count()
            self.intercept = lambda request: "key-" in request.path and next(requests) < 16 and together.wait() * 0
            return self.work(command, *arguments, code=1, text=text)
        self.assertEqual(run_together("revive", *words), "24 of 37 keys were revived\n")
        self.assertEqual(self.errors.count("\n"), 1)
        deleted = [key for i, key in enumerate(words) if key in keys and key not in words[:i]]
        missing = [key for i, key in enumerate(words) if key not in keys or key in words[:i]]
        self.assertEqual(run_together("delete", "-", text="\n".join(words) + "\n"), "".join(f"{key}: deleted\n" for key in deleted))
        self.assertEqual([line.split('"')[1] for line in self.errors.splitlines()], missing)
        self.assertEqual((proxy.open_max, self.listed()), (16, []))

    def test_after_an_error_of_the_store_revive_goes_on_and_delete_stops(self) -> None:
        keys = [f"key-{i:02}" for i in range(20)]
        proxy = self.start_with_dead_letters(keys)
        self.intercept = lambda request: 403 if "key-03" in request.path else None
        self.assertEqual(self.work("revive", "--all", code=1), "19 of 20 keys were revived\n")
        self.assertIn("sluice: key-03: ", self.errors)
        output = self.work("delete", *keys, *(f"unused-{i}" for i in range(1000)), code=1)
        errors = self.errors
        self.assertFalse([request.path for request in proxy.requests if "unused-999" in request.path])
        self.intercept = lambda request: None
        left = {key for _, key in self.listed()}
        self.assertEqual(output, "".join(f"{key}: deleted\n" for key in keys if key not in left))
        self.assertRegex(errors, f"403.*; stopped at key {min(left)}\n$")

    def test_delete_prints_each_result_at_once_and_stays_close_to_a_slow_key(self) -> None:
        keys = [f"key-{i:02}" for i in range(60)]
        proxy, may_go_on = self.start_with_dead_letters(keys[:4]), threading.Event()
        self.addCleanup(may_go_on.set)
        self.intercept = lambda request: "key-03" in request.path and may_go_on.wait() * 0
        process = self.enterContext(subprocess.Popen([BINARY, "work", "delete", "--store", self.store, *keys], text=True,
                                                     env=os.environ | self.environment, stdout=subprocess.PIPE))
        self.addCleanup(process.kill)

        def started() -> set[str]:
            return {key for key in keys for request in proxy.requests if key in request.path}
        # The last of these keys starts only when the first three have been printed.
        wait_until(lambda: keys[34] in started() and proxy.open_now == 1, READY_SECONDS, lambda: str(started()))
        process.kill()
        self.assertEqual((process.communicate()[0], max(started())), ("".join(f"{key}: deleted\n" for key in keys[:3]), keys[34]))

    def test_delete_stops_when_its_output_fails(self) -> None:
        keys = [f"key-{i:02}" for i in range(40)]
        self.work("enqueue", *keys)
        with open("/dev/full", "w") as full:
            done = subprocess.run([BINARY, "work", "delete", "--store", self.store, *keys], env=os.environ | self.environment,
                                  stdout=full, stderr=subprocess.PIPE, text=True, timeout=READY_SECONDS, check=False)
        self.assertIn("No space left", done.stderr)
        self.assertEqual((done.returncode, self.listed()[-1][1]), (1, keys[-1]))


@unittest.skipUnless(os.environ.get("SLUICE_GOOGLE_BUCKET"), "SLUICE_GOOGLE_BUCKET is not set")
class GoogleTest(Commands):
    store = f"gs://{os.environ.get('SLUICE_GOOGLE_BUCKET')}"

    def test_life_of_keys(self) -> None:
        self.assertEqual(self.listed(), [], "the bucket must be empty")
        self.check_the_life_of_keys()
