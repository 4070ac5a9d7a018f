# SPDX-License-Identifier: Apache-2.0
"""How commands use their connections, how `publish -` forms its batches, and when `pull` prints. A proxy records the requests."""

import base64
import json
import socket
import ssl
import subprocess
import time

from calls import send_request
from certificates import Authority
from commands import CommandTest
from pubsub import SOON
from server import Target, wait_until


class ProxyCase(CommandTest):
    def start(self, *flags):
        self.serve("--topics", "events:all", *flags)
        self.is_dropped = lambda _request: False
        self.proxy = self.enterContext(Target(self.forward))
        self.environment["SLUICE_SERVER"] = self.proxy.url

    def forward(self, request):
        response = send_request(self.server.address, request.method, request.path, request.body or None, status=None)
        if self.is_dropped(request):
            request.connection.shutdown(socket.SHUT_RDWR)
        return response.status, {}, response.body

    def connections(self):
        return len({request.connection for request in self.proxy.requests})

    def start_publisher(self):
        process = self.enterContext(subprocess.Popen([self.binary, "publish", "events", "-"], env=self.environment, bufsize=0,
                                                     stdin=subprocess.PIPE, stdout=self.enterContext(open(self.folder / "out", "wb"))))
        self.addCleanup(process.kill)
        return process.stdin

    def publish(self, count, code=0, end=""):
        """Publishes lines of 1 kB from a pipe."""
        return self.sluice("publish", "events", "-", text="".join(f"{number:0999}\n" for number in range(count)) + end, code=code)


class Batches(ProxyCase):
    def test_a_pipe_fills_batches_of_at_most_one_megabyte_that_leave_one_by_one(self):
        self.start()

        def takes_few_calls():  # A busy machine can pause the input, which ends a batch early.
            self.proxy.requests.clear()
            ids = list(map(int, self.publish(2000).stdout.split()))
            self.assertEqual((len(ids), ids), (2000, sorted(ids)))
            self.assertLessEqual(max(map(len, self.proxy.bodies())), 1 << 20)
            return self.proxy.count() <= 8
        wait_until(takes_few_calls, 2 * SOON, lambda: f"{self.proxy.count()} calls")
        self.assertEqual(self.proxy.open_max, 1)

    def test_a_line_does_not_wait_for_the_next_one_or_for_a_pause(self):
        self.start()
        pipe = self.start_publisher()
        pipe.write(b"typed\n")
        self.proxy.wait_for(1)
        while self.proxy.count() < 2:
            pipe.write(b"steady\n")
            time.sleep(0.002)  # the pace of the input, which never pauses for long
        self.assertLess(len(json.loads(self.proxy.bodies()[1])["messages"]), 1000)

    def test_the_lines_before_an_unreadable_one_are_published(self):
        self.start()
        self.assertEqual(len(self.publish(10, code=2, end="x" * (11 << 20)).stdout.split()), 10)

    def test_batches_shrink_to_a_lowered_limit_of_the_server(self):
        self.start("--config", str(self.write("config.yaml", "limits: {publish_bytes_max: 100000}")))
        self.assertEqual((len(self.publish(1000).stdout.split()), self.backlog("all")), (1000, 1000))
        self.assertIn("limits.publish_bytes_max", self.publish(0, code=2, end="x" * 100_001).stderr)

    def test_batches_shrink_to_the_limit_of_a_proxy(self):
        self.start()
        for refusal in b"<html>Request Entity Too Large</html>", b'{"message": "Request size limit exceeded"}':
            self.proxy.answer = lambda request, body=refusal: (413, {}, body) if len(request.body) > 20_000 else self.forward(request)
            before = self.backlog("all")
            self.assertEqual((len(self.publish(100).stdout.split()), self.backlog("all") - before), (100, 100))
            self.assertIn("HTTP 413; raise its size limit", self.publish(0, code=1, end="x" * 20_000).stderr)

    def test_the_last_part_of_a_split_batch_of_arguments_is_sent(self):
        self.start()
        self.proxy.answer = lambda request: (413, {}, b"") if len(request.body) > 10_000 else self.forward(request)
        ids = self.sluice("publish", "events", *(f"{number:01000}" for number in range(10))).stdout.split()
        self.assertEqual((len(ids), self.backlog("all")), (10, 10))
        self.assertGreater(self.proxy.count(), 2)

    def test_the_ids_of_a_batch_are_printed_at_once(self):
        self.start()
        self.start_publisher().write(b"first\n")
        self.wait_for("\n")


class PlainPull(ProxyCase):
    def test_looking_fails_no_delivery(self):
        self.serve()
        self.subscription(["chair", "lamp"], "--min-retry-delay", "600s")
        looks = [self.rows("pull", "jobs") for _ in range(6)]
        received = self.rows("pull", "jobs", "--ack")
        self.assertEqual([each["deliveryAttempt"] for each in received], [1, 1])
        self.assertEqual(looks, [[{"message": each["message"]} for each in received]] * 6)

    def test_without_peeking_it_receives_only_where_a_return_is_harmless(self):
        self.start()
        self.sluice("topics", "create", "dead")
        self.sluice("subscriptions", "create", "counted", "--topic", "events", "--dead-letter-topic", "dead")
        self.sluice("subscriptions", "create", "delayed", "--topic", "events", "--min-retry-delay", "600s")
        self.sluice("publish", "events", "hello")
        denied = 403, {}, b'{"error": {"status": "PERMISSION_DENIED", "message": "denied"}}'
        for refusal in denied, (404, {}, b"<html>Not Found</html>"):  # Google has no admin API
            self.proxy.answer = lambda request, refusal=refusal: refusal if request.path.startswith("/admin/") else self.forward(request)
            self.assertIn("hello", self.sluice("pull", "all").stdout)
            self.proxy.requests.clear()
            for name in "counted", "delayed":
                self.assertIn("pass --ack, or --nack", self.sluice("pull", name, code=1).stderr)
            self.assertNotIn("pull", [request.path.partition(":")[2] for request in self.proxy.requests])
        self.proxy.answer = lambda request: self.forward(request) if request.path.endswith(":pull") else denied
        self.assertIn("pass --ack, or --nack", self.sluice("pull", "all", code=1).stderr)


class PullWithNack(ProxyCase):
    def test_it_stops_when_messages_come_again_and_returns_them(self):
        self.check_repeats("--virtual-time")

    def test_googles_status_for_an_expired_lease_is_ignored_too(self):
        self.check_repeats("--virtual-time", "--pubsub-ack-failure-status", "INVALID_ARGUMENT")

    def check_repeats(self, *flags):
        """One call returns only 1,000 messages, so the second call has the leases that are still valid."""
        self.start(*flags)

        def forward_and_let_leases_expire(request):
            response = self.forward(request)
            if self.proxy.count() == 1:
                self.call("POST", "/admin/v1/time:advance", {"by": "61s"})
            return response
        self.proxy.answer = forward_and_let_leases_expire
        for name, is_exactly_once in ("plain", False), ("exact", True):
            path = f"/v1/projects/local/subscriptions/{name}"
            self.call("PUT", path, {"topic": "projects/local/topics/events", "enableExactlyOnceDelivery": is_exactly_once})
            ids = self.call("POST", "/v1/projects/local/topics/events:publish", {"messages": [{"data": "eA=="}] * 1000})["messageIds"]
            self.proxy.requests.clear()
            done = self.sluice("pull", name, "--nack", "--limit", "2000")
            self.assertEqual([line.split()[0] for line in done.stdout.splitlines()], ids)
            self.assertRegex(done.stderr, "stopped after 1,?000 messages")
            self.assertEqual([request.path.partition(":")[2] for request in self.proxy.requests], ["pull"] * 2 + ["modifyAckDeadline"] * 2)
            self.assertEqual(len(self.call("POST", f"{path}:pull", {"maxMessages": 1000, "returnImmediately": True})["receivedMessages"]), 1000)

    def test_it_holds_back_up_to_64_mib_until_it_has_returned_the_messages(self):
        data = base64.b64encode(b"x" * ((1 << 20) - 21)).decode()  # with the id, a line has 1 MiB
        printed = []  # at each request

        def respond(request):
            printed.append((self.folder / "out").stat().st_size)
            message = {"ackId": "a", "message": {"messageId": str(len(printed)), "data": data}}
            return 200, {}, json.dumps({"receivedMessages": [message]} if request.path.endswith(":pull") else {}).encode()
        self.environment["SLUICE_SERVER"] = self.enterContext(Target(respond)).url
        self.assertEqual(self.spawn("pull", "all", "--nack", "--limit", 66).wait(4 * SOON), 0)
        self.assertEqual([round(size / 2**20) for size in printed], [0] * 65 + [65, 65])
        self.assertEqual((self.folder / "out").stat().st_size, 66 << 20)

    def test_an_error_does_not_hide_the_messages_that_were_received(self):
        self.start()
        self.sluice("publish", "events", "hello")
        self.proxy.answer = lambda request: self.forward(request) if request.path.endswith(":pull") else 503
        self.assertIn("hello", self.sluice("pull", "all", "--nack", code=1).stdout)


class Connections(ProxyCase):
    def drop_the_second_response(self):
        self.proxy.requests.clear()
        self.is_dropped = lambda _request: self.proxy.count() == 2

    def list_topics_in_pages(self):
        """Makes `topics list` need four requests."""
        for number in range(3):
            self.call("PUT", f"/v1/projects/local/topics/more{number}", {})

        def forward_with_small_pages(request):
            request.path += "&pageSize=1" if "?" in request.path else "?pageSize=1"
            return self.forward(request)
        self.proxy.answer = forward_with_small_pages

    def test_gets_share_a_connection(self):
        self.start()
        self.list_topics_in_pages()

        def uses_one_connection():  # On a busy machine, a second may pass between two calls.
            self.proxy.requests.clear()
            self.assertEqual(len(self.rows("topics", "list")), 4)
            return self.connections() == 1
        wait_until(uses_one_connection, SOON, lambda: f"{self.connections()} connections")

    def test_a_connection_is_not_reused_after_a_second(self):
        def respond(request):
            topics = [{"name": f"projects/local/topics/{number:0200}"} for number in range(1000)]  # more than a pipe holds
            return 200, {}, json.dumps({} if "pageToken" in request.path else {"topics": topics, "nextPageToken": "next"}).encode()
        self.proxy = self.enterContext(Target(respond))
        with subprocess.Popen([self.binary, "topics", "list", "--server", self.proxy.url], env=self.environment, stdout=subprocess.PIPE) as process:
            process.stdout.readline()
            time.sleep(1.2)  # the pause of a slow reader, which holds up the command between two pages
            process.stdout.read()
        self.assertEqual((process.returncode, self.proxy.count(), self.connections()), (0, 2, 2))

    def test_a_command_avoids_http_2_whose_idle_connection_would_delay_the_stop_of_a_server(self):
        authority, tls = Authority(self.folder, "ca"), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(*authority.sign("server"))
        tls.set_alpn_protocols(["h2", "http/1.1"])
        protocols = []
        server = self.enterContext(Target(lambda request: protocols.append(request.connection.selected_alpn_protocol())
                                          or (200, {}, b'{"messageIds": ["1"]}'), tls))
        self.environment.update(SLUICE_SERVER=server.url, SSL_CERT_FILE=str(authority.certificate))
        self.sluice("publish", "events", "hello")
        self.assertEqual(protocols, ["http/1.1"])

    def test_a_post_is_not_resent(self):
        self.start()
        self.drop_the_second_response()
        done = self.publish(2000, code=1)
        self.assertEqual(self.proxy.count(), 2)
        self.assertIn("may have taken effect", done.stderr)

    def test_each_post_has_a_new_connection_and_does_not_wait_for_100_continue(self):
        self.start()
        self.assertEqual((len(self.publish(2000, end="x" * 2_000_000).stdout.split()), self.backlog("all")), (2001, 2001))
        self.assertEqual(self.connections(), self.proxy.count())
        self.assertEqual([request.path for request in self.proxy.requests if "Expect" in dict(request.headers)], [])

    def test_a_change_without_a_body_uses_a_new_connection(self):
        self.start()
        self.sluice("topics", "create", "one", "two", "three")
        self.proxy.requests.clear()
        self.sluice("topics", "delete", "one", "two", "three")
        self.assertEqual(len({request.connection for request in self.proxy.requests if request.method == "DELETE"}), 3)

    def test_a_get_is_resent(self):
        self.start()
        self.list_topics_in_pages()
        self.drop_the_second_response()
        self.assertEqual(len(self.rows("topics", "list")), 4)
        self.assertEqual(self.proxy.requests[1].path, self.proxy.requests[2].path)

    def test_a_tail_names_each_cause_of_an_outage_once(self):
        self.start()
        self.spawn("topics", "tail", "events")
        self.wait_for("following")
        for cause in "restarting", "overloaded":
            error = json.dumps({"error": {"code": 503, "status": "UNAVAILABLE", "message": cause}}).encode()
            self.proxy.answer = lambda _request, error=error: (503, {}, error)
            self.wait_for(cause)
            self.proxy.wait_for(self.proxy.count() + 2)
            self.assertEqual(self.read("out").count(cause), 1)

    def test_a_refused_client_certificate_is_named(self):
        authority = Authority(self.folder, "authority")
        certificate, key = authority.sign("server")
        config = self.write("config.yaml", "access: {bindings: [{role: admin, members: [allAuthenticatedUsers]}]}")
        self.serve("--config", config, "--tls-cert", certificate, "--tls-key", key, "--access-client-ca", authority.certificate)
        certificate, key = Authority(self.folder, "stranger").sign("client")
        self.environment.update(SLUICE_SERVER=f"https://{self.server.address}", SSL_CERT_FILE=str(authority.certificate),
                                SLUICE_CLIENT_CERTIFICATE=str(certificate), SLUICE_CLIENT_KEY=str(key))
        self.assertIn("refused the client certificate", self.sluice("queues", "list", code=1).stderr)

    def test_a_command_that_polls_connects_anew(self):
        self.start()
        self.spawn("topics", "tail", "events")
        self.assertEqual(len({request.connection for request in self.proxy.wait_for(4)[1:4]}), 3)
