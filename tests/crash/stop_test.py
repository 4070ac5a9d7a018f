# SPDX-License-Identifier: Apache-2.0
"""Stops the real binary with SIGTERM repeatedly, while clients reconnect.

Checks in each round that the process exits with code 0 within its grace period, with connections in all
states: new channels, pending calls, sockets that stop during the HTTP/2 handshake, and REST requests. Also
checks once that a request that never ends and an attempt without a response share one grace period.
"""

import os
import random
import socket
import threading
import time
import urllib.error
import urllib.request

import grpc

from options import BINARY, SEED
from pubsub import http_call
from server import Server, Target, scratch, wait_until

LIST_QUEUES = "/google.cloud.tasks.v2.CloudTasks/ListQueues"
REQUEST = b"\x0a\x16projects/p/locations/l"  # parent
HANDSHAKE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + b"\0\0\0\4\0\0\0\0\0"  # preface, settings
GRACE_SECONDS = 2
STOP_SECONDS = 20   # much longer than the grace period
CALLS_A_ROUND = 40  # the minimum before a stop
HELD_GRACE_SECONDS = 6
HELD_STOP_SECONDS = 11  # one grace period, one second, and a margin; two grace periods are 12


class Clients:
    """Threads that connect, make one call and disconnect, until they are stopped."""

    def __init__(self, address, seed):
        self.address = address
        self.host, port = address.split(":")
        self.port = int(port)
        self.calls = 0  # completed
        self.stopping = threading.Event()
        kinds = [self._call, self._call, self._call, self._half, self._rest]
        self.threads = [threading.Thread(target=self._run, args=(kind, random.Random(seed * 100 + n)))
                        for n, kind in enumerate(kinds)]
        for thread in self.threads:
            thread.start()

    def _run(self, kind, dice):
        while not self.stopping.is_set():
            try:
                kind(dice)
            except (grpc.RpcError, OSError, urllib.error.URLError):
                self.stopping.wait(0.001)  # the server is down

    def _call(self, dice):
        # By default, all channels of a process share connections.
        with grpc.insecure_channel(self.address, options=[
                ("grpc.use_local_subchannel_pool", 1), ("grpc.enable_retries", 0)]) as channel:
            call = channel.unary_unary(LIST_QUEUES)
            for _ in range(dice.randint(1, 3)):
                call(REQUEST, timeout=5)
                self.calls += 1

    def _half(self, dice):
        with socket.create_connection((self.host, self.port), timeout=5) as half:
            half.sendall(HANDSHAKE[:dice.randint(1, len(HANDSHAKE))])
            if dice.random() < 0.5:
                half.settimeout(0.02)
                try:
                    half.recv(4096)
                except TimeoutError:
                    pass

    def _rest(self, _):
        with urllib.request.urlopen(
                f"http://{self.address}/v2/projects/p/locations/l/queues", timeout=5) as answer:
            answer.read()

    def stop(self):
        self.stopping.set()
        for thread in self.threads:
            thread.join()


def stop_held(binary):
    """The time to stop while a request and an attempt are pending forever."""
    is_over = threading.Event()
    target = Target(lambda _: is_over.wait(60) and 200)
    queues = "/v2/projects/p/locations/l/queues"
    with scratch() as data:
        server = Server(binary, data, "--shutdown-grace", f"{HELD_GRACE_SECONDS}s").start()
        for path, body in ((queues, {"name": "projects/p/locations/l/queues/q"}),
                           (f"{queues}/q/tasks", {"task": {"httpRequest": {"url": target.url}}})):
            status, answer = http_call(server, "POST", path, body)
            assert status == 200, answer
        wait_until(lambda: target.open_now == 1, 60, lambda: "the attempt did not come")
        with socket.create_connection(("127.0.0.1", server.port), timeout=60) as half:
            half.sendall(f"POST {queues} HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
                         "Expect: 100-continue\r\nContent-Length: 9\r\n\r\n".encode())
            assert b" 100 " in half.recv(100)  # the server waits for the body
            begin = time.monotonic()
            server.stop()
            took = time.monotonic() - begin
    is_over.set()
    target.close()
    return took


def test_stops_are_quick_and_clean():
    rounds = int(os.environ.get("SLUICE_SOAK_ROUNDS", "10"))
    seed = SEED or 1
    held = stop_held(BINARY)
    assert held <= HELD_STOP_SECONDS, f"a stop with a grace of {HELD_GRACE_SECONDS} s took {held:.1f} s"
    longest = 0.0
    with scratch() as data:
        for number in range(rounds):
            server = Server(BINARY, data, "--shutdown-grace", f"{GRACE_SECONDS}s", has_many_cores=True).start()
            clients = Clients(server.address, seed * 1_000 + number)
            try:
                wait_until(lambda: clients.calls >= CALLS_A_ROUND, 60, lambda: "no progress under load")
                begin = time.monotonic()
                server.stop()
                took = time.monotonic() - begin
            finally:
                clients.stop()
            longest = max(longest, took)
            assert took <= STOP_SECONDS, f"round {number}: a stop took {took:.1f} s, seed {seed}"
    print(f"stops: {rounds} with exit code 0 beside clients that reconnect, "
          f"the longest in {longest * 1000:.0f} ms")
