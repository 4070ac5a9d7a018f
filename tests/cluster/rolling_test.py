# SPDX-License-Identifier: Apache-2.0
"""Three nodes behind nginx are restarted one by one, while Google's clients for Python and Go create 200 tasks a second.
One streaming subscriber reads through nginx, and another through HAProxy.

SLUICE_SOAK_ROUNDS sets the number of rolling restarts, up to 20.
"""

import base64
import collections
import concurrent.futures
import contextlib
import http.client
import itertools
import json
import os
import pathlib
import socket
import ssl
import subprocess
import threading
import time

import grpc
from google.api_core.exceptions import GoogleAPIError
from google.cloud import tasks_v2
from google.cloud.tasks_v2.services.cloud_tasks.transports import CloudTasksGrpcTransport

from calls import send_request
from certificates import Authority
from cluster_case import ClusterCase, PostgresCase
from options import DEPS, ROOT
from ports import free_ports
from pubsub import Subscriber, http_call
from server import READY_SECONDS, Target, wait_until

ROUNDS = min(20, int(os.environ.get("SLUICE_SOAK_ROUNDS", "1")))
PAUSE_MAX_SECONDS = 1.5  # of which a connection that meets a closing port takes 1 s
# Enough for a pause of 0.3 s. Without a limit, a busy machine would queue up calls in Python and in front of nginx's TLS
# handshakes. They would take many seconds with no wait in the server, and starve the target, which is in this process.
OPEN_CALLS_MAX = {"grpc": 24, "rest": 6}
QUEUE = "projects/local/locations/local/queues/mail"
Call = collections.namedtuple("Call", "body begin end error")


class Clients:
    """Each call begins on time, but Python leaves a call out while OPEN_CALLS_MAX are open. A fifth of its calls use REST."""

    def __init__(self, address, ca, url, folder):
        self.address, self.url, self.context = address, url, ssl.create_default_context(cafile=ca)
        self.channel = grpc.secure_channel(address, grpc.ssl_channel_credentials(pathlib.Path(ca).read_bytes()))
        self.tasks = tasks_v2.CloudTasksClient(transport=CloudTasksGrpcTransport(channel=self.channel))
        self.calls, self.is_ending, self.lines = [], threading.Event(), folder / "go-calls"
        with self.lines.open("w") as output:
            self.go = subprocess.Popen([ROOT / "tests/conformance/go/run", DEPS / "go", "--run", "steady_creates", address, ca, QUEUE, url],
                                       stdin=subprocess.PIPE, stdout=output)
        wait_until(lambda: self.go.poll() is not None or self.lines.stat().st_size, 600, lambda: "the Go client made no call")
        self.pacer = threading.Thread(target=self.pace, daemon=True)
        self.pacer.start()

    def over_rest(self, body):
        task = {"httpRequest": {"url": self.url, "body": base64.b64encode(body.encode()).decode()}}
        with contextlib.closing(http.client.HTTPSConnection(self.address, context=self.context, timeout=READY_SECONDS)) as connection:
            connection.request("POST", f"/v2/{QUEUE}/tasks", json.dumps({"task": task}), {"Content-Type": "application/json"})
            response = connection.getresponse()
            if response.status != 200:
                raise OSError(response.read())

    def create(self, number, protocol):
        body, begin, error = f"python-{number}", time.time(), ""
        try:
            if protocol == "rest":
                self.over_rest(body)
            else:
                self.tasks.create_task(parent=QUEUE, task={"http_request": {"url": self.url, "body": body.encode()}})
        except (GoogleAPIError, OSError, http.client.HTTPException) as failure:
            error = repr(failure)
        self.calls.append(Call(body, begin, time.time(), error))

    def pace(self):
        free = {protocol: threading.Semaphore(count) for protocol, count in OPEN_CALLS_MAX.items()}
        with concurrent.futures.ThreadPoolExecutor(sum(OPEN_CALLS_MAX.values())) as pool:
            begin = time.monotonic()
            for number in itertools.count():
                if self.is_ending.wait(begin + number / 100 - time.monotonic()):
                    return
                protocol = "grpc" if number % 5 else "rest"
                if free[protocol].acquire(blocking=False):
                    pool.submit(self.create, number, protocol).add_done_callback(lambda _, places=free[protocol]: places.release())

    def stop(self):
        self.is_ending.set()
        self.go.stdin.close()
        self.pacer.join(2 * READY_SECONDS)
        is_stuck = self.pacer.is_alive()
        self.channel.close()
        assert not is_stuck, "a call of Python's client has outlived its deadline"
        assert self.go.wait(READY_SECONDS) == 0

    def all_calls(self):
        rows = (line.split(" ", 3) for line in self.lines.read_text().splitlines())
        return self.calls + [Call(body, float(begin), float(end), error) for body, begin, end, error in rows]


class Rolling:
    def setUp(self):
        super().setUp()
        self.cluster = self.new_cluster(self.journal(), "--queues", "mail", "--topics", "news:nginx:haproxy").start()
        self.target = self.enterContext(Target())
        folder = pathlib.Path(self.cluster.folder)
        authority, addresses = Authority(folder, "ca"), [node.address for node in self.cluster.nodes]
        self.ca = authority.certificate
        self.proxies = {"nginx": self.start_proxy("nginx", "; server ".join(f"{each} max_fails=0" for each in addresses), authority),
                        "haproxy": self.start_proxy("haproxy", " ".join(addresses), authority)}
        self.clients = Clients(self.proxies["nginx"], str(self.ca), self.target.url, folder)
        self.addCleanup(self.clients.stop)

    def start_proxy(self, name, servers, authority):
        """Returns its address."""
        [port] = free_ports(1)
        with pathlib.Path(self.cluster.folder, f"{name}.log").open("w") as log:
            proxy = subprocess.Popen([ROOT / "tests/support" / name, self.cluster.folder, str(port), servers, *authority.sign(name)],
                                     stderr=log)
        self.addCleanup(proxy.wait)
        self.addCleanup(proxy.kill)

        def is_listening():
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", port)) == 0
        wait_until(is_listening, READY_SECONDS, lambda: f"{name} did not start")
        return f"localhost:{port}"

    def output(self):
        """With the errors of nginx, except for refused connections, after which it tries another node."""
        lines = pathlib.Path(self.cluster.folder, "nginx.log").read_text().splitlines()
        return "\n".join([self.cluster.output(), "--- nginx", *[line for line in lines if "Connection refused" not in line][-20:]])

    def assert_streams_work(self):
        text = str(time.time())
        status, response = http_call(self.cluster.owner(), "POST", "/v1/projects/local/topics/news:publish",
                                     {"messages": [{"data": base64.b64encode(text.encode()).decode()}]})
        self.assertEqual(status, 200, response)
        for subscriber in self.subscribers:
            subscriber.wait_for(text)

    def await_traffic(self):
        self.target.wait_for(self.target.count() + 100)

    def finish(self):
        """Returns all calls, once each task that was acknowledged has arrived."""
        self.clients.stop()
        calls = self.clients.all_calls()
        created = {call.body.encode() for call in calls if not call.error}
        wait_until(lambda: created <= set(self.target.bodies()), READY_SECONDS, self.cluster.output)
        return calls

    def pauses(self, begin):
        """The longest time since `begin` that a call took, and that passed between two deliveries."""
        arrivals = sorted(request.wall for request in list(self.target.requests) if request.wall > begin)
        return (max(call.end - call.begin for call in self.clients.all_calls() if call.begin > begin),
                max(later - earlier for earlier, later in itertools.pairwise(arrivals)))

    def roll(self):
        begin = time.time()
        self.await_traffic()
        for node in self.cluster.nodes:
            node.stop()
            self.cluster.start()
            self.await_traffic()
        self.assert_streams_work()
        return self.pauses(begin)

    def roll_on_a_busy_machine(self):
        """Like `roll`, but without the time that calls and deliveries take at the moment even if no node restarts."""
        begin = time.time()
        for _ in self.cluster.nodes:
            self.await_traffic()
        usual = self.pauses(begin)
        return tuple(pause - without_restart for pause, without_restart in zip(self.roll(), usual))

    def test_rolling_restarts_fail_no_call(self):
        self.subscribers = [self.enterContext(Subscriber(address, self.ca, f"projects/local/subscriptions/{name}"))
                            for name, address in self.proxies.items()]
        self.assert_streams_work()
        pauses = [self.roll() for _ in range(ROUNDS)]
        for _ in range(3 if ROUNDS == 1 else 0):  # a busy machine delays some rounds, but a wait in the server delays all
            if max(pauses[0]) > PAUSE_MAX_SECONDS:
                pauses = [self.roll_on_a_busy_machine()]
        calls = self.finish()
        print(f"{len(calls)} calls; the slowest took {max(each[0] for each in pauses):.2f} s, "
              f"and deliveries paused for up to {max(each[1] for each in pauses):.2f} s")
        self.assertEqual([call for call in calls if call.error], [], self.output())
        self.assertEqual([body for body, count in collections.Counter(self.target.bodies()).items() if count > 1], [])
        self.assertLess(max(map(max, pauses)), PAUSE_MAX_SECONDS, pauses)

    def test_a_kill_fails_only_calls_that_were_sent_to_the_owner(self):
        self.await_traffic()
        begin = time.time()
        self.cluster.owner().kill()
        # nginx and the standbys need a moment to notice that their connections have closed, and longer on a busy machine.
        noticed = time.time() + 0.1
        for node in self.cluster.nodes:
            node.http("GET", "/readyz")
        send_request(self.proxies["nginx"], "GET", "/readyz", status=None, tls=self.clients.context)
        noticed = max(noticed, time.time())
        self.cluster.owner()
        self.await_traffic()
        failed = [call for call in self.finish() if call.error]
        print(f"{len(failed)} calls failed; the slowest took {self.pauses(begin)[0]:.2f} s")
        self.assertEqual([call for call in failed if call.begin > noticed], [], self.output())


class OnPostgres(Rolling, PostgresCase):
    def journal(self):
        return self.url


class OnKafka(Rolling, ClusterCase):
    def journal(self):
        return self.brokers.url(self.topic)
