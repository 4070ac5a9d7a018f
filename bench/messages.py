# SPDX-License-Identifier: Apache-2.0
"""The Pub/Sub benchmarks of bench/run.

They are compared with Google's emulator, which keeps all data in memory, if one runs on this machine at
`--emulator PORT`. `judge(what, value, goal, at_most)` prints a result and counts missed goals.
"""

import contextlib
import functools
import http.client
import json
import statistics
import subprocess
import time

from server import Server

TOPIC = "projects/p/topics/bench"
SUBSCRIPTION = "projects/p/subscriptions/bench"
BACKLOG = 5_000_000


def call(port, method, path, body=None):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    if method == "DELETE":
        connection.request(method, "/v1/" + path)
    else:
        connection.request(method, "/v1/" + path, json.dumps(body or {}), {"Content-Type": "application/json"})
    answer = connection.getresponse()
    text = answer.read()
    if answer.status != 200:
        raise RuntimeError(f"{method} {path}: {answer.status} {text[:300]}")
    return json.loads(text)


def messaging(b, subscriptions=1, data=None):
    server = b.server("{}\n", data)
    call(server.port, "PUT", TOPIC)
    for i in range(subscriptions):
        name = SUBSCRIPTION if i == 0 else f"{SUBSCRIPTION}-{i}"
        call(server.port, "PUT", name, {"topic": TOPIC})
    return server


def run_driver(b, address, tool, per_call=1, **options):
    """The output of the load generator, with the number of messages and their rate."""
    command = [b.tool(tool), "--target", address]
    for key, value in options.items():
        command += ["--" + key.replace("_", "-"), str(value)]
    done = subprocess.run(command, stdout=subprocess.PIPE, check=True, text=True)
    result = json.loads(done.stdout)
    result["messages"] = result["calls"] * per_call
    result["message_rate"] = result["rate"] * per_call
    return result


def drive(b, cpu_seconds, server, tool, **options):
    """The same for Sluice, with its CPU time per message."""
    before = cpu_seconds(server.process.pid)
    result = run_driver(b, server.address, tool, **options)
    result["cpu_us"] = (cpu_seconds(server.process.pid) - before) / result["messages"] * 1e6
    return result


def show(name, r):
    print(f"    {name:10} {r['message_rate']:8.0f} messages/s  cpu {r['cpu_us']:5.2f} us  "
          f"p50 {r['p50_us']:6.0f}  p99 {r['p99_us']:6.0f} us", flush=True)


def tree_bytes(folder):
    return sum(each.stat().st_size for each in folder.rglob("*") if each.is_file() and each.name != "RESERVE")


def clear(server):
    """Acknowledges all messages published so far."""
    call(server.port, "POST", SUBSCRIPTION + ":seek", {"time": "2100-01-01T00:00:00Z"})


class Emulator:
    """Google's emulator, if there is one."""

    def __init__(self, b):
        self.b = b
        b.has_peer("Google's Pub/Sub emulator", b.emulator)
        self.ratios = []

    def begin_anew(self):
        """Deletes the old resources, whose messages the emulator keeps in memory."""
        for name in (SUBSCRIPTION, TOPIC):
            with contextlib.suppress(RuntimeError):  # not there
                call(self.b.emulator, "DELETE", name)
        call(self.b.emulator, "PUT", TOPIC)
        call(self.b.emulator, "PUT", SUBSCRIPTION, {"topic": TOPIC})

    def measure(self, ours, tool, **options):
        """Runs the same load; `ours` is the result of Sluice."""
        if not self.b.emulator:
            return
        self.begin_anew()
        peer = run_driver(self.b, f"127.0.0.1:{self.b.emulator}", tool, **options)
        print(f"    emulator   {peer['message_rate']:8.0f} messages/s", flush=True)
        self.ratios.append(ours["message_rate"] / peer["message_rate"])

    def judge(self, judge, what, goal):
        if self.ratios:
            judge(f"{what} / emulator, rate", statistics.median(self.ratios), goal, at_most=False)


def bench_publish(b, judge, cpu_seconds, memory):
    print("publish: 1 KiB messages in batches of 100, 8 outstanding, synced before the reply")
    server = messaging(b)
    emulator = Emulator(b)
    load = {"per_call": 100, "kind": "publish", "messages": 100, "calls": int(10_000 * b.scale), "outstanding": 8,
            "channels": 2}
    runs = []
    for _ in range(b.pairs):
        runs.append(drive(b, cpu_seconds, server, "create_load", **load))
        show("publish", runs[-1])
        clear(server)
        emulator.measure(runs[-1], "create_load", **load)
    emulator.judge(judge, "publish", 1)
    judge("messages/s", statistics.median(r["message_rate"] for r in runs), 300_000, at_most=False)
    judge("server CPU a message, us", statistics.median(r["cpu_us"] for r in runs), 3, at_most=True)
    server.stop()


def bench_deliver(b, judge, cpu_seconds, memory):
    print("deliver: publish to acknowledged delivery over StreamingPull, 1 KiB")
    server = messaging(b)
    emulator = Emulator(b)
    messages = int(1_000_000 * b.scale)
    runs = {1: [], 4: []}
    for _ in range(b.pairs):
        for streams, results in runs.items():
            results.append(drive(b, cpu_seconds, server, "deliver_load", messages=messages, streams=streams))
            show(f"{streams} stream" + "s" * (streams > 1), results[-1])
        emulator.measure(runs[4][-1], "deliver_load", messages=messages // 10, streams=4)
    emulator.judge(judge, "deliver", 5)
    rate = statistics.median(r["message_rate"] for r in runs[4])
    judge("messages/s", rate, 100_000, at_most=False)
    judge("messages/s over one stream", statistics.median(r["message_rate"] for r in runs[1]), 50_000,
          at_most=False)
    judge("server CPU a message, us", statistics.median(r["cpu_us"] for r in runs[4]), 8, at_most=True)
    half = drive(b, cpu_seconds, server, "deliver_load", messages=messages, streams=4, rate=int(rate / 2))
    show("half rate", half)
    judge("p99 at half of that rate, ms", half["p99_us"] / 1e3, 50, at_most=True)
    server.stop()


def bench_one_at_a_time(b, judge, cpu_seconds, memory):
    print("one-at-a-time: a backlog of 10,000 ordering keys with and without the label, and pulls beside blocked messages")
    ordered = {"topic": TOPIC, "enableMessageOrdering": True, "ackDeadlineSeconds": 600}
    labelled = {**ordered, "labels": {"sluice-ordering": "one-at-a-time"}}
    servers = {"label": messaging(b, 0), "no label": messaging(b, 0)}
    if b.baseline:
        for name in ("baseline", "exact baseline"):
            servers[name] = Server(b.baseline, b.scratch / f"ordered {name}").start()
            call(servers[name].port, "PUT", TOPIC)
    settings = {"label": labelled, "exact baseline": {**labelled, "enableExactlyOnceDelivery": True}}
    for name, server in servers.items():
        call(server.port, "PUT", SUBSCRIPTION, settings.get(name, ordered))
    runs = {name: [] for name in servers}
    count = int(500_000 * b.scale)
    for _ in range(b.pairs):
        for name, server in servers.items():
            # A backlog keeps every key busy. With a subscriber that keeps up, no message would wait for another.
            run_driver(b, server.address, "deliver_load", messages=count, keys=10_000, streams=0)
            runs[name].append(drive(b, cpu_seconds, server, "deliver_load", messages=count, publishers=0))
            show(name, runs[name][-1])
            clear(server)

    def ratio(one, other, field):
        return statistics.median(x[field] / y[field] for x, y in zip(runs[one], runs[other]))
    judge("label / no label, rate", ratio("label", "no label", "message_rate"), 0.6, at_most=False)
    if b.baseline:
        judge("no label / baseline, server CPU", ratio("no label", "baseline", "cpu_us"), 1.03, at_most=True)
        judge("label / baseline with label and exactly-once, rate", ratio("label", "exact baseline", "message_rate"), 1, at_most=False)
    costs = [pull_cost(cpu_seconds, servers["label"], keys, int(10_000 * b.scale)) for keys in (100, 10_000)]
    judge("a pull beside 90,000 blocked messages / beside 900, server CPU", costs[1] / costs[0], 1.25, at_most=True)
    for server in servers.values():
        server.stop()


def pull_cost(cpu_seconds, server, keys, pulls):
    """The server's CPU time for pulls that find nothing, while each key has a leased message and nine behind it."""
    clear(server)
    for first in range(0, keys, 100):
        messages = [{"data": "eA==", "orderingKey": str(first + i % 100)} for i in range(1000)]
        call(server.port, "POST", TOPIC + ":publish", {"messages": messages})
    request = {"maxMessages": 1000, "returnImmediately": True}
    while call(server.port, "POST", SUBSCRIPTION + ":pull", request):
        pass
    before = cpu_seconds(server.process.pid)
    for _ in range(pulls):
        call(server.port, "POST", SUBSCRIPTION + ":pull", request)
    cost = cpu_seconds(server.process.pid) - before
    print(f"    {keys:6} busy keys: cpu {cost / pulls * 1e6:5.1f} us a pull", flush=True)
    return cost


def bench_publish_unary(b, judge, cpu_seconds, memory):
    print("publish-unary: one message of 1 KiB a call, 64 outstanding on 4 channels, beside a bare echo")
    echo = subprocess.Popen([b.tool("echo")], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    echo_port = int(echo.stdout.readline().split()[1])
    server = messaging(b)
    calls = int(60_000 * b.scale)
    b.load(echo_port, "unnamed", calls // 10)
    ratios = []
    for _ in range(b.pairs):
        peer = b.load(echo_port, "unnamed", calls)
        ours = drive(b, cpu_seconds, server, "create_load", kind="publish", messages=1, calls=calls)
        show("publish", ours)
        clear(server)
        ratios.append(ours["rate"] / peer["rate"])
    judge("unary publish / echo, rate", statistics.median(ratios), 0.6, at_most=False)
    echo.stdin.close()
    echo.wait()
    server.stop()


def bench_message_backlog(b, judge, cpu_seconds, memory):
    count = int(BACKLOG * b.scale)
    print(f"message-backlog: {count} messages of 1 KiB that nobody takes, beside an empty subscription")
    data = b.scratch / "messages"
    server = messaging(b, data=data)
    part = int(200_000 * b.scale)

    def stats():
        publish = drive(b, cpu_seconds, server, "create_load", per_call=100, kind="publish", messages=100,
                        calls=part // 100, outstanding=8, channels=2)
        deliver = drive(b, cpu_seconds, server, "deliver_load", messages=part, publishers=1, batch=1000,
                        body=1024)
        return publish, deliver

    stats()  # warm
    clear(server)
    empty = stats()
    drive(b, cpu_seconds, server, "create_load", per_call=100, kind="publish", messages=100, calls=count // 100,
          outstanding=8, channels=2)
    full = stats()
    for what, i in (("publish", 0), ("delivery", 1)):
        judge(f"{what} with the backlog / empty, server CPU", full[i]["cpu_us"] / empty[i]["cpu_us"], 1.25,
              at_most=True)
    judge("memory with the backlog, MB", memory(server.process.pid), 300, at_most=True)
    server.stop()
    begin = time.monotonic()
    server = b.server("{}\n", data)
    judge("ready with the backlog, s", time.monotonic() - begin, 1.0, at_most=True)
    server.kill()


def bench_fanout(b, judge, cpu_seconds, memory):
    print("fanout: one message to 100 subscriptions, acknowledged in batches of 100, on disk")
    messages = int(10_000 * b.scale) // 100 * 100
    data = b.scratch / "fanout"
    server = messaging(b, subscriptions=100, data=data)
    before = tree_bytes(data / "store")
    b.load(server.port, "publish", messages // 100, messages=100, outstanding=1, channels=1)
    for i in range(100):
        name = SUBSCRIPTION if i == 0 else f"{SUBSCRIPTION}-{i}"
        for _ in range(messages // 100):
            pulled = call(server.port, "POST", name + ":pull", {"maxMessages": 100})["receivedMessages"]
            call(server.port, "POST", name + ":acknowledge", {"ackIds": [m["ackId"] for m in pulled]})
    server.stop()  # flushes
    judge("bytes a subscription and message", (tree_bytes(data / "store") - before) / (100 * messages), 200, at_most=True)


def bench_idle_streams(b, judge, cpu_seconds, memory):
    streams = int(5_000 * b.scale)
    print(f"idle-streams: {streams} open on a subscription without messages")
    server = messaging(b)
    before = memory(server.process.pid)
    client = subprocess.Popen([b.tool("idle_streams"), "--target", server.address, "--streams", str(streams)],
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    if client.stdout.readline() != f"open {streams}\n":
        raise RuntimeError("not all streams could be opened")
    judge("KiB a stream", (memory(server.process.pid) - before) * 1024 / streams, 32, at_most=True)
    client.stdin.close()
    client.wait()
    server.stop()


PARTS = {"publish": bench_publish, "deliver": bench_deliver, "publish-unary": bench_publish_unary,
         "message-backlog": bench_message_backlog, "fanout": bench_fanout,
         "idle-streams": bench_idle_streams, "one-at-a-time": bench_one_at_a_time}


def parts(judge, cpu_seconds, memory):
    return {name: functools.partial(part, judge=judge, cpu_seconds=cpu_seconds, memory=memory)
            for name, part in PARTS.items()}
