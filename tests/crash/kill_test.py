# SPDX-License-Identifier: Apache-2.0
"""Kills the real binary with SIGKILL under load, at random times and repeatedly.

Checks in each round and at the end that no acknowledged task is lost (each is dispatched or still exists), that no
task is sent before its time, that a paused queue remains paused, that names in use remain reserved, and that no
queue exceeds its rate or concurrency limit. Calls without a response may have taken effect or not.
"""

import collections
import os
import random
import threading
import time

import grpc
from google.api_core import exceptions
from google.cloud import tasks_v2
from google.cloud.tasks_v2.services.cloud_tasks.transports import CloudTasksGrpcTransport
from google.protobuf import duration_pb2, timestamp_pb2

from options import BINARY, SEED
from server import Server, Target, scratch, wait_until

PARENT = "projects/p/locations/l"
RATE = 200.0          # of the rate-limited queue, per second
BURST = 40            # derived from the rate by the service
CONCURRENCY = 4       # of the queue with a concurrency limit
WRITERS = 6
DRAIN_SECONDS = 240
CLOCK_SLACK = 0.002   # seconds; wall clocks of two processes on one machine
# Requests are sent in order and at the configured rate, but received by several threads: a time window
# may have additional requests that were delayed by up to this time.
ARRIVAL_JITTER_SECONDS = 0.5


class Load:
    """Threads that create tasks until they are stopped, and the responses."""

    def __init__(self, target, seed):
        self.target = target
        self.acknowledged = {}     # body -> earliest dispatch time, wall seconds
        self.named = set()         # full names of acknowledged named tasks that never run
        self.deleted = set()       # bodies whose delete was acknowledged
        self.lock = threading.Lock()
        self.seed = seed
        self.serial = 0

    def run_round(self, server, number, stop):
        threads = [threading.Thread(target=self._write, args=(server, number, w, stop))
                   for w in range(WRITERS)]
        for thread in threads:
            thread.start()
        return threads

    def _write(self, server, number, writer, stop):
        dice = random.Random(self.seed * 1_000_003 + number * 101 + writer)
        client = client_of(server)
        count = 0
        while not stop.is_set():
            count += 1
            body = f"{number}.{writer}.{count}".encode()
            kind = dice.random()
            delay = dice.random() * 2 if dice.random() < 0.3 else 0
            due = time.time() + delay
            when = timestamp_pb2.Timestamp()
            when.FromNanoseconds(int(due * 1e6) * 1000)
            request = {"url": self.target.url + "/", "body": body}
            try:
                if kind < 0.75:
                    queue = "paced" if dice.random() < 0.5 else "narrow"
                    task = {"http_request": request}
                    if delay:
                        task["schedule_time"] = when
                    if dice.random() < 0.5:
                        task["name"] = f"{PARENT}/queues/{queue}/tasks/n-{number}-{writer}-{count}"
                    client.create_task(parent=f"{PARENT}/queues/{queue}", task=task, timeout=10)
                    with self.lock:
                        self.acknowledged[body] = due if delay else 0
                elif kind < 0.9:
                    name = f"{PARENT}/queues/held/tasks/h-{number}-{writer}-{count}"
                    client.create_task(parent=f"{PARENT}/queues/held",
                                       task={"name": name, "http_request": request}, timeout=10)
                    with self.lock:
                        self.named.add(name)
                else:
                    task = client.create_task(
                        parent=f"{PARENT}/queues/held", task={"http_request": request}, timeout=10)
                    client.delete_task(name=task.name, timeout=10)
                    with self.lock:
                        self.deleted.add(task.name)
            except (exceptions.GoogleAPICallError, exceptions.RetryError, grpc.RpcError, ValueError):
                if stop.is_set() or server.process.poll() is not None:
                    return


def client_of(server):
    channel = grpc.insecure_channel(server.address, options=[("grpc.enable_retries", 0)])
    return tasks_v2.CloudTasksClient(transport=CloudTasksGrpcTransport(channel=channel))


def check_held(client, load):
    """Checks that the paused queue has all acknowledged tasks and no deleted ones."""
    held = f"{PARENT}/queues/held"
    state = client.get_queue(name=held).state
    assert state == tasks_v2.Queue.State.PAUSED, f"{held} is {state} after a kill"
    listed = {task.name for task in client.list_tasks(parent=held)}
    with load.lock:
        missing = load.named - listed
        back = load.deleted & listed
    assert not missing, f"{len(missing)} acknowledged tasks are lost, such as {sorted(missing)[:3]}"
    assert not back, f"{len(back)} deleted tasks are back, such as {sorted(back)[:3]}"
    for name in list(load.named)[:3]:
        try:
            client.create_task(parent=held, task={"name": name, "http_request": {"url": "http://x/"}})
            raise AssertionError(f"{name} could be created twice")
        except exceptions.AlreadyExists:
            pass


def check_deliveries(target, load):
    sent = collections.defaultdict(list)
    for request in target.requests:
        sent[request.body].append(request)
    lost = [body for body in load.acknowledged if body not in sent]
    assert not lost, f"{len(lost)} acknowledged tasks never arrived, such as {lost[:3]}"
    for body, due in load.acknowledged.items():
        early = due - min(r.wall for r in sent[body])
        assert early <= CLOCK_SLACK, f"{body} arrived {early:.6f} s before its time"
    return sum(len(requests) - 1 for requests in sent.values())


def check_rate(target):
    """Checks that the rate-limited queue never exceeds its token bucket."""
    times = sorted(r.at for r in target.requests if r.header("X-CloudTasks-QueueName") == "paced")
    allowed_at = []  # a full token bucket, from which each arrival takes a token
    tokens, at = BURST + RATE * ARRIVAL_JITTER_SECONDS, None
    for now in times:
        if at is not None:
            tokens = min(BURST + RATE * ARRIVAL_JITTER_SECONDS, tokens + (now - at) * RATE)
        at = now
        tokens -= 1
        allowed_at.append(tokens)
    worst = min(allowed_at, default=0)
    assert worst > -1, f"the paced queue exceeded {RATE}/s by {-worst:.0f} attempts"


def test_kills_lose_no_acknowledged_task():
    rounds = int(os.environ.get("SLUICE_SOAK_ROUNDS", "10"))
    seed = SEED or 1
    dice = random.Random(seed)
    narrow = {"open": 0, "max": 0}
    guard = threading.Lock()

    def answer(request):
        if request.header("X-CloudTasks-QueueName") != "narrow":
            return 200 if dice.random() < 0.95 else 503
        with guard:
            narrow["open"] += 1
            narrow["max"] = max(narrow["max"], narrow["open"])
        time.sleep(0.002)  # simulates the work of the target
        with guard:
            narrow["open"] -= 1
        return 200

    target = Target(answer)
    load = Load(target, seed)
    with scratch() as data:
        server = Server(BINARY, data, has_many_cores=True).start()
        client = client_of(server)
        backoff = {"min_backoff": duration_pb2.Duration(nanos=10_000_000),
                   "max_backoff": duration_pb2.Duration(nanos=200_000_000)}
        client.create_queue(parent=PARENT, queue={
            "name": f"{PARENT}/queues/paced", "retry_config": backoff,
            "rate_limits": {"max_dispatches_per_second": RATE}})
        client.create_queue(parent=PARENT, queue={
            "name": f"{PARENT}/queues/narrow", "retry_config": backoff,
            "rate_limits": {"max_concurrent_dispatches": CONCURRENCY}})
        client.create_queue(parent=PARENT, queue={"name": f"{PARENT}/queues/held"})
        client.pause_queue(name=f"{PARENT}/queues/held")

        for number in range(rounds):
            stop = threading.Event()
            threads = load.run_round(server, number, stop)
            goal = len(load.acknowledged) + dice.randint(20, 400)
            try:
                wait_until(lambda: len(load.acknowledged) >= goal, 60, lambda: "no progress under load")
                server.kill()
            finally:
                stop.set()
                for thread in threads:
                    thread.join()
            # After a kill, requests may still be running in this process.
            wait_until(lambda: narrow["open"] == 0, 30, lambda: "the target hangs")
            server = Server(BINARY, data, has_many_cores=True).start()
            client = client_of(server)
            check_held(client, load)

        def undelivered():
            return set(load.acknowledged) - set(target.bodies())
        wait_until(lambda: not undelivered(), DRAIN_SECONDS,
                   lambda: f"{len(undelivered())} acknowledged tasks never arrived, such as "
                           f"{sorted(undelivered())[:3]}")
        repeats = check_deliveries(target, load)
        check_rate(target)
        # After a kill, a request may still be running at the target when the next process sends
        # one: the concurrency limit applies to each process.
        assert narrow["max"] <= CONCURRENCY, f"{narrow['max']} at once, allowed are {CONCURRENCY}"
        server.stop()
    target.close()
    print(f"kill rounds: {rounds} kills, {len(load.acknowledged)} sent tasks acknowledged, "
          f"{len(load.named)} held, {len(load.deleted)} deleted; 0 lost, {repeats} sent more than once "
          f"(failures and kills), at most {narrow['max']} at once of {CONCURRENCY}")
