# SPDX-License-Identifier: Apache-2.0
"""Kills `sluice sink` with SIGKILL at random times, while it reads a file or a subscription and the server
drops replies, is temporarily unavailable, and is slow.

Checks with the task list of a paused queue that each record has at least one task, and exactly one in
exactly-once mode. All messages of a subscription must be acknowledged at the end.
"""

import gzip
import os
import pathlib
import random
import signal
import subprocess
import time

import pubsub
import sink
from options import BINARY, SEED
from server import Server, scratch

RECORDS = 400
KILLS_A_ROUND = 3
LIFE_SECONDS = (0.02, 0.3)   # time until a run is killed
STARTS_MAX = 60               # runs may also fail because of the faults
END_SECONDS = 120             # for a run that is not killed
MODES = ("at-least-once", "exactly-once")
LEASE_SECONDS = 10
STILL_SECONDS = 1             # without acknowledgements: the messages are leased to a killed run


WRAPPINGS = (
    lambda lines: "\n".join(lines).encode(),
    lambda lines: gzip.compress("\n".join(lines).encode()),
    lambda lines: "\r\n".join(lines).encode("utf-16"),
    lambda lines: f"[{','.join(lines)}]".encode(),
)
CSV_FORMS = ((";", "utf-8-sig"), ("\t", "utf-16"))


class File:
    """Records in a file, with another format in each round."""

    def __init__(self, _server, _clients, name, folder):
        self.place = f"{folder}/records"
        form = int(name.rsplit("-", 1)[1]) % (len(CSV_FORMS) + len(WRAPPINGS))
        if form < len(CSV_FORMS):
            delimiter, encoding = CSV_FORMS[form]
            text, self.lines = sink.csv_records(RECORDS, delimiter)
            data = text.encode(encoding)
        else:
            self.lines = sink.records(RECORDS)
            data = WRAPPINGS[form - len(CSV_FORMS)](self.lines)
        pathlib.Path(self.place).write_bytes(data)
        self.options = []

    def after_a_death(self):
        pass

    def end(self, process):
        """Runs the sink until it ends, and returns its output."""
        return process.communicate(timeout=END_SECONDS)[0]

    def check(self):
        pass


class Subscription:
    """Records as messages. The sink does not end by itself, so it is stopped when no message is left. Virtual time
    is advanced past the leases of killed runs."""

    def __init__(self, server, clients, name, _folder):
        self.server = server
        self.name = f"{pubsub.PROJECT}/subscriptions/{name}"
        topic = f"{pubsub.PROJECT}/topics/{name}"
        clients.publisher.create_topic(name=topic)
        clients.subscriber.create_subscription(
            request={"name": self.name, "topic": topic, "enable_exactly_once_delivery": "exactly" in name})
        self.lines = sink.records(RECORDS)
        clients.publisher.publish(topic=topic, messages=[{"data": line.encode()} for line in self.lines])
        self.place = "pubsub:" + self.name
        self.options = ["--pubsub.ack-deadline", f"{LEASE_SECONDS}s", "--pubsub.max-outstanding-messages", "100"]

    def after_a_death(self):
        pubsub.http_call(self.server, "POST", "/admin/v1/time:advance", {"by": f"{LEASE_SECONDS + 1}s"})

    def end(self, process):
        """Stops the sink when no message is left. The server may have sent messages to a killed run after the time
        was advanced, so it may have to be advanced again."""
        begin = since = time.monotonic()
        before = None
        while process.poll() is None:
            left = pubsub.backlog(self.server, self.name)
            if left == 0 and self.is_read():  # the process has installed its signal handler
                process.send_signal(signal.SIGTERM)
                break
            now = time.monotonic()
            assert now - begin < END_SECONDS, f"{left} messages are left after {END_SECONDS} s"
            if left != before:
                before, since = left, now
            elif now - since > STILL_SECONDS:
                self.after_a_death()
                since = now
            try:
                process.wait(timeout=0.05)
            except subprocess.TimeoutExpired:
                pass
        return process.communicate(timeout=END_SECONDS)[0]

    def is_read(self):
        return pubsub.metric(self.server, "sluice_subscription_streams", self.name) > 0

    def check(self):
        left = pubsub.backlog(self.server, self.name)
        assert left == 0, f"{left} messages are not acknowledged"


SOURCES = {"file": File, "subscription": Subscription}


def arguments(server, queue, folder, mode):
    more = []
    if mode == "exactly-once":
        more = ["--sink.staged.request-timeout", "2s", "--sink.staged.max-tasks", "64"]
    return ["--endpoint", server.address, "--queue", queue,
            "--http.url", "http://127.0.0.1:9/", "--checkpoint-dir", f"{folder}/checkpoints",
            "--checkpoint-interval", "30ms", "--sink.delivery-guarantee", mode,
            "--sink.in-flight.max-tasks", "8", "--sink.recovery.max-attempts", "20",
            "--sink.recovery.initial-backoff", "5ms", "--sink.recovery.max-backoff", "50ms", *more]


def play_round(binary, server, clients, api, source_kind, mode, name, dice, folder):
    queue = sink.paused_queue(api, name)
    os.makedirs(folder)
    source = SOURCES[source_kind](server, clients, name, folder)
    call = ["--from", source.place, *source.options, *arguments(server, queue, folder, mode)]
    kills = 0
    for _ in range(STARTS_MAX):
        process = sink.start_sink(binary, *call)
        if kills < KILLS_A_ROUND:
            try:
                process.communicate(timeout=dice.uniform(*LIFE_SECONDS))
            except subprocess.TimeoutExpired:
                process.kill()
                process.communicate()
                kills += 1
                source.after_a_death()
                continue
        output = source.end(process)
        if process.returncode == 0:
            break
        source.after_a_death()
    else:
        raise AssertionError(f"{name}: no run came to its end; the last said:\n{output}")
    source.check()
    counts = sink.bodies(api, queue)
    lost = [line for line in source.lines if counts[line] == 0]
    assert not lost, f"{name}: {len(lost)} records have no task, {lost[:3]}"
    if mode == "exactly-once":
        doubled = [line for line, count in counts.items() if count != 1]
        assert not doubled, f"{name}: {len(doubled)} records have more tasks than one, {doubled[:3]}"
        assert sum(counts.values()) == len(source.lines)
    return kills


def test_killed_sinks_keep_their_guarantees():
    rounds = int(os.environ.get("SLUICE_SOAK_SINK_ROUNDS") or 10)
    seed = SEED or random.SystemRandom().randrange(1 << 32)
    print(f"seed {seed}", flush=True)
    dice = random.Random(seed)
    with scratch() as data_dir:
        server = Server(BINARY, data_dir, "--enable-fault-injection", "--virtual-time", "--fault-seed",
                        str(seed), has_many_cores=True).start()
        api = sink.client(server)
        clients = pubsub.Clients(server.address)
        sink.add_fault(server, method="CreateTask", when="before_commit", action="delay", duration="8ms")
        for method in ("CreateTask", "Acknowledge"):
            sink.add_fault(server, method=method, when="after_commit", action="drop_reply", duration="0s",
                           probability=0.02)
            sink.add_fault(server, method=method, when="before_commit", action="fail", probability=0.05)
        for source in SOURCES:
            for mode in MODES:
                kills = sum(play_round(BINARY, server, clients, api, source, mode,
                                       f"{source}-{mode}-{number}", dice, f"{data_dir}-{source}-{mode}-{number}")
                            for number in range(rounds))
                print(f"{source}, {mode}: {rounds} rounds, {kills} kills", flush=True)
                assert kills > rounds, "the runs ended before they could be killed"
        server.stop()
