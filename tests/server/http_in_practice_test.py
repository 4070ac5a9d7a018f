# SPDX-License-Identifier: Apache-2.0
"""Clients and receivers that use HTTP in ways that are common, although not always standard."""

import gzip
import http.client
import json
import resource
import socket
import ssl
import threading
import time

import grpc
from google.pubsub_v1 import SubscriberClient
from google.pubsub_v1.services.subscriber.transports import SubscriberGrpcTransport

from certificates import Authority
from commands import QUEUES, CommandTest
from pubsub import SOON, Stream
from server import Target, wait_until

TOPIC = "/v1/projects/local/topics/orders"
HTTP2_PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
HTTP2_SETTINGS = b"\0\0\0\4\0\0\0\0\0"


class HttpInPracticeTest(CommandTest):
    def setUp(self):
        super().setUp()
        self.serve("--queues", "hooks", "--topics", "orders")

    def target(self, *arguments, **options):
        target = Target(*arguments, **options)
        self.addCleanup(target.close)
        return target

    def raw_target(self, response):
        def answer(request):
            request.connection.sendall(response)
            raise ConnectionError("the response is complete")
        return self.target(answer)

    def create(self, url):
        return self.call("POST", f"/v2/{QUEUES}/hooks/tasks", {"task": {"httpRequest": {"url": url}}})["name"]

    def subscribe(self, name, url=None):
        name = f"projects/local/subscriptions/{name}"
        self.call("PUT", f"/v1/{name}", {"topic": TOPIC[4:], **({"pushConfig": {"pushEndpoint": url}} if url else {})})
        return name

    def publish(self, count=1, **message):
        self.call("POST", f"{TOPIC}:publish", {"messages": [{"data": "eA==", **message}] * count})

    def explains(self, name, text):
        wait_until(lambda: text in self.sluice("explain", name).stdout, SOON, lambda: self.sluice("explain", name).stdout)

    def test_a_thousand_connections_may_open_before_the_first_one_writes(self):
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        sockets = [self.enterContext(socket.create_connection(("127.0.0.1", self.server.port), SOON)) for _ in range(1000)]
        self.call("GET", TOPIC)  # the server has accepted all earlier connections
        for each in sockets[::2]:
            each.sendall(f"GET {TOPIC} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())
            with http.client.HTTPResponse(each) as response:
                response.begin()
                self.assertEqual(response.status, 200)
        for each in sockets[1::2]:
            each.sendall(HTTP2_PREFACE + HTTP2_SETTINGS)
            self.assertEqual(each.recv(9)[3], 4)

    def test_tasks_and_pushes_reach_a_url_that_a_browser_accepts(self):
        authority = Authority(self.folder, "authority")
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(*authority.sign("receiver", "DNS:xn--bcher-kva.localhost"))
        self.serve("--dispatch-ca", str(authority.certificate))
        target = self.target(tls=tls)
        url = target.url.replace("127.0.0.1", "Bücher.localhost") + "/grüße?off=50%"
        self.create(url)
        self.subscribe("pushed", url)
        self.publish()
        wait_until(lambda: target.count() == 2, SOON, self.server.output)
        for request in target.requests:
            self.assertEqual(request.path, "/gr%C3%BC%C3%9Fe?off=50%")
            self.assertRegex(request.header("Host"), r"^xn--bcher-kva\.localhost:")

    def test_the_outbound_policy_sees_the_converted_host(self):
        self.serve("--dispatch-deny", "xn--bcher-kva.localhost")
        target = self.target()
        self.explains(self.create(target.url.replace("127.0.0.1", "bücher.localhost")), "dispatch.deny")
        self.assertEqual(target.count(), 0)

    def test_an_unusable_url_is_accepted_with_a_warning(self):
        self.explains(self.create("http://a<b.localhost/"), "character that a host cannot have")
        self.subscribe("pushed", "http://a<b.localhost/")
        self.publish()
        for event in "task_url_unusable", "push_failed":
            wait_until(lambda: event in self.server.output(), SOON, self.server.output)

    def test_a_url_that_ends_in_a_space_is_accepted_with_a_warning(self):
        url = self.target().url + "/hook "
        self.assertIn("ends in a space", self.sluice("tasks", "create", "hooks", url).stderr)
        jobs = "projects/local/locations/local/jobs"
        self.call("POST", f"/v1/{jobs}", {"name": f"{jobs}/report", "schedule": "0 0 1 1 *", "httpTarget": {"uri": url}})
        self.explains(f"{jobs}/report", "ends in a space")
        for event in "task_url_ends_in_space", "job_url_ends_in_space":
            wait_until(lambda: event in self.server.output(), SOON, self.server.output)

    def test_retry_after_may_be_a_fraction_or_a_unix_time(self):
        targets = [self.target(lambda request: (429, {"Retry-After": "0.9"})),
                   self.target(lambda request: (503, {"Retry-After": str(int(time.time()) + 3)}))]
        for target in targets:
            self.create(target.url)
        for target in targets:
            wait_until(lambda: target.count() >= 2, SOON, str)
            self.assertGreaterEqual(target.requests[1].at - target.requests[0].at, 0.9)

    def test_failures_explain_compression_and_http2(self):
        compressed = self.target(lambda request: (500, {"Content-Encoding": "gzip"}, gzip.compress(b"oops")))
        for name, target, text in ("gzip", compressed, "compressed with gzip"), ("h2c", self.raw_target(HTTP2_SETTINGS), "only HTTP/2"):
            self.explains(self.create(target.url), text)
            subscription = self.subscribe(name, target.url)
            self.publish()
            self.explains(subscription, text)

    def test_a_success_counts_even_if_its_body_breaks_off(self):
        target = self.raw_target(b"HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\npart")
        self.create(target.url)
        self.subscribe("pushed", target.url)
        self.publish()
        self.sluice("wait")
        self.assertEqual(target.count(), 2)

    def test_a_slow_handler_gets_more_pushes_whose_times_have_standard_decimals(self):
        is_wide = threading.Event()

        def answer(_):
            if target.open_now > 4:
                is_wide.set()
            is_wide.wait(1.2)
            return 204
        target = self.target(answer)
        self.subscribe("pushed", target.url)
        for _ in range(100):
            self.publish()
        self.assertTrue(is_wide.wait(SOON))
        wait_until(lambda: target.count() == 100, SOON, str)
        for body in target.bodies():
            self.assertRegex(json.loads(body)["message"]["publishTime"], r":\d\d(\.(\d{3})+)?Z$")

    def test_responses_fit_the_default_limit_of_grpc_clients(self):
        pulled, streamed = self.subscribe("pulled"), self.subscribe("streamed")
        self.publish(1000, attributes={f"{number:03}": "v" * 36 for number in range(100)})
        channel = self.enterContext(grpc.insecure_channel(self.server.address))
        client = SubscriberClient(transport=SubscriberGrpcTransport(channel=channel))
        self.assertGreater(len(client.pull(subscription=pulled, max_messages=1000).received_messages), 500)
        stream = Stream(client, {"subscription": streamed, "stream_ack_deadline_seconds": 10})
        self.addCleanup(stream.cancel)
        # The server responds as soon as the stream is open, so the first response may have no messages.
        response = stream.wait_response(lambda each: each.received_messages)
        self.assertGreater(len(response.received_messages), 500)
