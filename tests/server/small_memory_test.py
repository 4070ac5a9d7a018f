# SPDX-License-Identifier: Apache-2.0
"""A server with little memory serves every client that reads, and says when it closes a stream or meets a limit.
A server with a small CPU quota starts few threads."""

import base64
import concurrent.futures
import itertools
import pathlib
import unittest

import grpc
import namespaces
from commands import QUEUES, CommandTest
from options import BUILD
from pubsub import SOON, http_call, metric
from server import Server, wait_until
from small_machine import open_channel, small_machine, stream_messages

TOPIC = "projects/local/topics/orders"
CLOSED = "sluice_connections_closed_for_memory_total"
LARGEST = 9_990_000


class SmallMemory(CommandTest):
    def serve_with(self, mib):
        self.server = Server(self.binary, self.folder / "data", environment=small_machine(BUILD, mib)).start()
        self.addCleanup(self.server.kill)

    def fill(self, subscriptions, sizes):
        self.call("PUT", f"/v1/{TOPIC}", {})
        names = [f"projects/local/subscriptions/sub{number}" for number in range(subscriptions)]
        for name in names:
            self.call("PUT", f"/v1/{name}", {"topic": TOPIC})
        for size in sizes:
            self.call("POST", f"/v1/{TOPIC}:publish", {"messages": [{"data": base64.b64encode(bytes(size)).decode()}]})
        return names

    def test_one_connection_gets_many_backlogs_and_the_largest_message(self):
        self.serve_with(256)
        sizes = [500_000] * 10 + [LARGEST]
        names = self.fill(16, sizes)
        channel = self.enterContext(open_channel(self.server.address))
        streams = [stream_messages(channel, name) for name in names]
        with concurrent.futures.ThreadPoolExecutor(len(streams)) as pool:
            received = list(pool.map(lambda each: sorted(map(len, itertools.islice(each, len(sizes)))), streams))
        self.assertEqual(received, [sizes] * len(names))
        self.assertEqual(metric(self.server, CLOSED), 0)
        self.assertNotIn("memory_limit_low", self.server.whole_output())

    def test_clients_that_have_stopped_reading_give_way(self):
        self.serve_with(256)
        healthy, *stopped = self.fill(5, [LARGEST])
        unread = [stream_messages(self.enterContext(open_channel(self.server.address)), name) for name in stopped]
        wait_until(lambda: all(metric(self.server, "sluice_subscription_streams", name) for name in stopped), SOON, self.server.output)
        stream = stream_messages(self.enterContext(open_channel(self.server.address)), healthy)
        self.assertEqual(len(next(stream)), LARGEST)
        wait_until(lambda: metric(self.server, CLOSED) and "closed_for_memory" in self.server.whole_output(), SOON, self.server.output)
        with self.assertRaises(grpc.RpcError) as closed:
            for each in unread:
                next(each)
        self.assertEqual(closed.exception.code(), grpc.StatusCode.UNAVAILABLE)  # which Google's clients retry

    def test_below_the_smallest_limit_the_server_warns_and_runs(self):
        self.serve_with(128)
        self.fill(1, [LARGEST])
        wait_until(lambda: "memory_limit_low" in self.server.whole_output(), SOON, self.server.output)

    def test_a_refusal_names_its_setting(self):
        self.serve()
        status, answer = http_call(self.server, "POST", f"/v2/{QUEUES}",
                                   {"name": f"{QUEUES}/fast", "rateLimits": {"maxDispatchesPerSecond": 501}})
        self.assertEqual(status, 400)
        self.assertIn("limits.dispatches_per_second_max", answer["error"]["message"])


@unittest.skipUnless(namespaces.can_create(), "showing other control groups needs root")
class CpuQuota(CommandTest):
    def count_threads(self, quota_us):
        """Starts a server that sees 64 cores and this quota for each 100 ms. Returns its threads for clients and targets."""
        mounts = self.enterContext(namespaces.Namespace("mount"))
        mounts.run("sh", "-ec", f"""mount -t tmpfs none /sys/fs/cgroup; cd /sys/fs/cgroup; mkdir cpu; echo {quota_us} 100000 >cpu.max
                                    echo {quota_us} >cpu/cpu.cfs_quota_us; echo 100000 >cpu/cpu.cfs_period_us""")
        launcher = self.folder / f"sluice-{quota_us}"
        launcher.write_text(f'#!/bin/sh\nexec {" ".join(mounts.launcher)} {pathlib.Path(self.binary).resolve()} "$@"\n')
        launcher.chmod(0o700)
        server = Server(launcher, self.folder / f"data-{quota_us}", environment=small_machine(BUILD, 1024)).start()
        self.addCleanup(server.kill)
        threads = pathlib.Path(f"/proc/{server.process.pid}/task")
        return lambda: [[path.read_text().strip() for path in threads.glob("*/comm")].count(name) for name in ("net", "http-out")]

    def test_threads_follow_the_quota_instead_of_the_cores(self):
        for quota_us, expected in (50_000, [1, 2]), (350_000, [2, 8]):
            count = self.count_threads(quota_us)
            wait_until(lambda: count() == expected, SOON, lambda: f"{count()} threads with a quota of {quota_us}")
