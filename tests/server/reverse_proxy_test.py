# SPDX-License-Identifier: Apache-2.0
"""All kinds of clients work through nginx and HAProxy with the configurations of the manual."""

import contextlib
import http.client
import pathlib
import socket
import ssl
import subprocess

import grpc
import requests
from google import pubsub_v1
from google.api_core import exceptions
from google.pubsub_v1.services.subscriber.transports import SubscriberGrpcTransport

from certificates import Authority
from commands import NOWHERE, QUEUES, CommandTest
from ports import free_ports
from pubsub import SOON, Stream, Subscriber
from server import wait_until

SUPPORT = pathlib.Path(__file__).resolve().parents[1] / "support"
READERS = [f"reader{number}" for number in range(8)]


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class ReverseProxy:
    def start_server(self, port):
        (self.folder / "port").unlink(missing_ok=True)
        self.process = self.spawn("serve", "--in-memory", "--listen", f"127.0.0.1:{port}", "--port-file", "port", "--queues", "hooks",
                                  "--topics", "orders:billing,news:" + ":".join(READERS), "--http-allowed-hosts", "sluice.example.com")
        wait_until(lambda: self.read("port"), SOON, lambda: self.read("out"))

    def setUp(self):
        super().setUp()
        self.server_port, port = free_ports(2)
        self.start_server(self.server_port)
        self.direct = f"127.0.0.1:{self.server_port}"
        authority = Authority(self.folder, "authority")
        self.ca = authority.certificate
        proxy = self.enterContext(subprocess.Popen([SUPPORT / self.PROXY, self.folder, str(port), self.direct, *authority.sign("proxy")]))
        self.addCleanup(proxy.kill)
        wait_until(lambda: is_listening(port), SOON, lambda: f"{self.PROXY} did not start")
        self.address = f"127.0.0.1:{port}"
        self.environment.update(SLUICE_SERVER=f"https://{self.address}", SSL_CERT_FILE=str(self.ca))

    def send(self, method, path, **options):
        return requests.request(method, f"https://{self.address}{path}", verify=self.ca, timeout=SOON, **options)

    def test_commands(self):
        self.sluice("queues", "pause", "hooks")
        self.sluice("tasks", "create", "hooks", NOWHERE, "--body", "-", text="x" * 900_000)
        # nginx closes a connection after 1,000 requests.
        self.sluice("sink", "--from", "-", "--queue", "hooks", "--http.url", NOWHERE, text="{}\n" * 2500)
        self.assertEqual(self.rows("explain", "queues/hooks")[0]["tasks"], 2501)
        self.sluice("publish", "orders", "hello")
        self.spawn("consume", "billing", "--", "tee", "received")
        self.wait_for("hello", "received")

    def test_googles_grpc_client(self):
        channel = self.enterContext(grpc.secure_channel(self.address, grpc.ssl_channel_credentials(self.ca.read_bytes())))
        subscriber = pubsub_v1.SubscriberClient(transport=SubscriberGrpcTransport(channel=channel))
        name = "projects/local/subscriptions/billing"
        stream = Stream(subscriber, {"subscription": name, "stream_ack_deadline_seconds": 60})
        self.addCleanup(stream.cancel)
        self.sluice("publish", "orders", "hello")
        [received] = stream.wait_messages(1)
        self.assertEqual(received.message.data, b"hello")
        subscriber.delete_subscription(subscription=name, metadata=[("x-forwarded-for", "192.0.2.1")])
        self.assertRaises(exceptions.NotFound, subscriber.get_subscription, subscription=name)
        self.wait_for(f"action=DeleteSubscription resource={name} removed=1 queued=0 forwarded_for=127.0.0.1\n")

    def test_the_console_and_rest(self):
        site = {"Host": "sluice.example.com", "Origin": "https://sluice.example.com"}
        for prefix in self.PREFIXES:
            for path in "", "/", "/ui":
                self.assertEqual(self.send("GET", prefix + path, headers={"Accept": "text/html"}).url, f"https://{self.address}{prefix}/ui/")
            self.assertEqual(self.send("POST", f"{prefix}/v2/{QUEUES}/hooks:pause", json={}, headers=site).json()["state"], "PAUSED")

    def test_the_server_learns_that_a_rest_client_has_left(self):
        self.process.kill()
        self.process.wait()
        server = self.enterContext(socket.create_server(("127.0.0.1", self.server_port)))
        server.settimeout(SOON)
        client = self.enterContext(contextlib.closing(http.client.HTTPSConnection(self.address, context=ssl.create_default_context(cafile=self.ca))))
        client.request("POST", f"/v2/{QUEUES}/hooks/tasks", "{}")
        connection = self.enterContext(server.accept()[0])
        connection.settimeout(SOON)
        request = b""
        while not request.endswith(b"{}"):
            request += connection.recv(4096) or self.fail(request)
        client.close()
        with contextlib.suppress(ConnectionResetError):
            self.assertEqual(connection.recv(1), b"")

    def test_a_sender_need_not_wait_for_the_response_to_a_publish_or_a_buffered_task(self):
        self.sluice("queues", "pause", "hooks")
        self.send("PATCH", f"/v2/{QUEUES}/hooks?updateMask=httpTarget", json={"httpTarget": {"uriOverride": {"host": "paused.test"}}})
        context = ssl.create_default_context(cafile=self.ca)
        context.maximum_version = ssl.TLSVersion.TLSv1_2  # an unread session ticket of TLS 1.3 would make the close a reset
        paths = [prefix + path for prefix in self.PREFIXES
                 for path in ("/v1/projects/local/topics/orders:publish", f"/v2/{QUEUES}/hooks/tasks:buffer")] * 10
        for path in paths:
            with contextlib.closing(http.client.HTTPSConnection(self.address, context=context)) as client:
                client.request("POST", path, b'{"messages": [{"data": "eA=="}]}', {"Content-Type": "application/json"})

        def counts():
            return [self.rows("explain", "subscriptions/billing")[0]["backlog"], self.rows("explain", "queues/hooks")[0]["tasks"]]
        wait_until(lambda: counts() == [len(paths) // 2] * 2, SOON, counts)

    def test_a_forwarded_request_is_not_local(self):
        self.assertIn("without a proxy", self.sluice("backup", "copy", code=1).stderr)
        for path in "/reset", "/shutdown":
            self.assertEqual(self.send("POST", path).status_code, 403)
        self.sluice("publish", "orders", "hello")
        self.assertEqual(requests.post(f"http://{self.direct}/reset", timeout=SOON).status_code, 200)
        self.wait_for('action=reset resource="" removed=1')


class Nginx(ReverseProxy, CommandTest):
    PROXY, PREFIXES = "nginx", ("", "/sluice")


class Haproxy(ReverseProxy, CommandTest):
    PROXY, PREFIXES = "haproxy", ("",)

    def test_subscribers_continue_after_a_restart(self):
        with contextlib.ExitStack() as stack:
            # Whether a reset overtakes the status of a stream is a race, so one subscriber would often be lucky.
            subscribers = [stack.enter_context(Subscriber(self.address, self.ca, f"projects/local/subscriptions/{name}")) for name in READERS]

            def assert_arrives(text):
                self.sluice("publish", "news", text)
                for subscriber in subscribers:
                    subscriber.wait_for(text)

            assert_arrives("before")
            self.process.terminate()
            self.assertEqual(self.process.wait(SOON), 0)
            self.start_server(self.server_port)
            assert_arrives("after")
