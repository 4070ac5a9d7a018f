# SPDX-License-Identifier: Apache-2.0
"""Kills a worker and a dispatcher in the middle of a run: the keys must run again within their lease and ten
seconds, and not before the first runs can have ended.
"""

import tempfile
import time

from options import BINARY, BUILD, SIZE
from server import wait_until
from workqueue import Deployment

SOON = 30  # seconds, for busy machines
LATEST_AFTER_LEASE = 10


def test_keys_run_again_after_their_lease():
    lease = SIZE or 5  # seconds, set by --size
    with tempfile.TemporaryDirectory(prefix="sluice-work-takeover-") as folder:
        deployment = Deployment(BINARY, str(BUILD / "tests/workqueue_recording_worker"), folder)

        def attempts(key):
            return [attempt for other, attempt, _ in deployment.runs() if other == key]

        def start_run(key, worker):
            """Starts a dispatcher that has this key."""
            deployment.work("enqueue", key)
            dispatcher = deployment.start_dispatcher(worker, "--lease", f"{lease}s", "--max", "1")
            wait_until(lambda: attempts(key) == [1], SOON, deployment.errors.read_text)
            return dispatcher

        workers = [deployment.start_worker() for _ in range(3)]
        start_run("slow-of-killed-worker", workers[0])
        dispatcher = start_run("slow-of-killed-dispatcher", workers[1])
        workers[0].kill()
        dispatcher.kill()
        begin = time.monotonic()
        # Its first pass finds both keys in progress.
        deployment.start_dispatcher(workers[2], "--lease", f"{lease}s", "--concurrency", "2")
        keys = ["slow-of-killed-worker", "slow-of-killed-dispatcher"]
        limit = lease + LATEST_AFTER_LEASE
        wait_until(lambda: all(attempts(key) == [1, 2] for key in keys), limit,
                   lambda: f"after {limit} s: {deployment.runs()}\n{deployment.errors.read_text()}")
        seconds = time.monotonic() - begin
        assert seconds > lease / 2, f"after {seconds:.1f} s the first runs could still be in progress"
        tokens = {key: [token for other, _, token in deployment.runs() if other == key] for key in keys}
        assert all(first < second for first, second in tokens.values()), tokens
        assert not (deployment.folder / "overlaps").read_text()
        print(f"lease {lease} s: both keys ran again after {seconds:.1f} s")
