# SPDX-License-Identifier: Apache-2.0
"""Kills and pauses the receiver, two dispatchers and two workers of one queue at random.

Checks that every key that the receiver accepted ran, that no two runs of a key overlapped, that fencing tokens
grew, and that keys became dead letters exactly at their limit.
"""

import collections
import os
import random
import signal
import tempfile
import time

from options import BINARY, BUILD, SEED
from server import wait_until
from workqueue import Deployment, Producer

PAIRS = 2  # a dispatcher and its worker
KEYS_A_ROUND = 100
FAULTS_A_ROUND = 4
LIFE_SECONDS = (0.05, 0.5)
PAUSE_SECONDS = (0.05, 0.5)  # less than the time in which a lease is refreshed
ATTEMPTS_MAX = 5
END_SECONDS = 120
FLAGS = ("--concurrency", "4", "--lease", "3s", "--backoff", "100ms", "--max-attempts", str(ATTEMPTS_MAX),
         "--grace", "1s")


def disturb(process, chance):
    """Kills the process and starts it again, or stops it for a moment."""
    if chance.random() < 0.75:
        process.kill()
        process.start()
        return
    process.process.send_signal(signal.SIGSTOP)
    time.sleep(chance.uniform(*PAUSE_SECONDS))  # the fault itself
    process.process.send_signal(signal.SIGCONT)


def run_round(number, chance, producer, processes):
    """Returns the keys that the receiver accepted."""
    accepted = []
    for fault in range(FAULTS_A_ROUND):
        keys = [f"{number}-{fault}-{i}" for i in range(KEYS_A_ROUND // FAULTS_A_ROUND)]
        accepted += producer.enqueue_all(keys)
        time.sleep(chance.uniform(*LIFE_SECONDS))  # of the victim
        disturb(chance.choice(processes), chance)
    return accepted


def check(deployment, accepted, poison):
    runs = deployment.runs()
    lost = set(accepted) - {key for key, _, _ in runs}
    assert not lost, f"accepted, but never ran: {sorted(lost)[:10]}"
    overlaps = (deployment.folder / "overlaps").read_text().split()
    assert not overlaps, f"two runs at once: {overlaps[:10]}"
    tokens = collections.defaultdict(list)
    for key, attempt, token in runs:
        assert 1 <= attempt <= ATTEMPTS_MAX, (key, attempt)
        tokens[key].append(token)
    disorder = [key for key, of_key in tokens.items() if of_key != sorted(set(of_key))]
    assert not disorder, f"tokens did not grow: {[(key, tokens[key]) for key in disorder[:5]]}"
    dead = {row["key"]: row["attempts"] for row in deployment.rows()}
    assert dead.get(poison) == ATTEMPTS_MAX, dead
    # A key that was running whenever its process was killed reaches the limit, too.
    assert set(dead.values()) == {ATTEMPTS_MAX}, dead
    print(f"{len(accepted)} keys accepted, {len(runs)} runs, {len(dead)} dead letters, none lost")


def test_killed_services_lose_no_key():
    rounds = int(os.environ.get("SLUICE_SOAK_ROUNDS", "3"))
    seed = SEED or random.SystemRandom().randrange(1 << 32)
    print(f"seed {seed}", flush=True)
    chance = random.Random(seed)
    with tempfile.TemporaryDirectory(prefix="sluice-work-services-kill-") as folder:
        deployment = Deployment(BINARY, str(BUILD / "tests/workqueue_recording_worker"), folder)
        receiver = deployment.start_receiver()
        workers = [deployment.start_worker() for _ in range(PAIRS)]
        dispatchers = [deployment.start_dispatcher(worker, *FLAGS) for worker in workers]
        producer = Producer(receiver.address)
        poison = f"poison-{seed}"
        accepted = producer.enqueue_all([poison], timeout=30)
        assert accepted == [poison]
        for number in range(rounds):
            accepted += run_round(number, chance, producer, [receiver, *workers, *dispatchers])
        assert len(accepted) > KEYS_A_ROUND * rounds / 2, f"only {len(accepted)} keys were accepted"
        wait_until(lambda: all(row["state"] == "dead-letter" for row in deployment.rows()), END_SECONDS,
                   lambda: f"keys are left: {deployment.rows()[:10]}\n{deployment.errors.read_text()[-2000:]}")
        codes = [process.stop() for process in [*dispatchers, *workers, receiver]]
        assert codes == [0] * len(codes), codes
        check(deployment, accepted, poison)
