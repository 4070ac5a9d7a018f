# SPDX-License-Identifier: Apache-2.0
"""How many connections a light load needs, and that reusing idle ones fails no attempt. The receivers run side by side."""

import concurrent.futures
import contextlib
import socket
import ssl
import threading
import time

from certificates import Authority
from commands import QUEUES, CommandTest
from pubsub import SOON, metric
from server import wait_until

GAP_SECONDS = 2.1
OK = b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n"
ANNOUNCING = OK + b"Keep-Alive: timeout=30\r\n\r\n"


def drop_all_packets(connection):
    """Like a NAT that has forgotten the connection. No packet has this TTL, and unlike a filter, it needs no privilege."""
    ip_minttl = 21
    connection.setsockopt(socket.IPPROTO_IP, ip_minttl, 255)


class Receiver:
    def __init__(self, response=OK + b"\r\n", closes_after=None, is_serial=False, is_forgotten=False, responds_once=False, tls=None):
        self.responds_once = responds_once
        self.response, self.closes_after, self.is_serial, self.is_forgotten, self.tls = response, closes_after, is_serial, is_forgotten, tls
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.url = f"http{'s' if tls else ''}://127.0.0.1:{self.listener.getsockname()[1]}/"
        self.connections = self.requests = 0
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                thread = threading.Thread(target=self.serve, args=self.listener.accept()[:1], daemon=True)
                self.connections += 1
                thread.start()
                if self.is_serial:
                    thread.join()

    def serve(self, connection):
        with contextlib.suppress(OSError), self.tls.wrap_socket(connection, server_side=True) if self.tls else connection as stream:
            stream.settimeout(self.closes_after)
            response = self.response
            while stream.recv(65536):
                self.requests += 1
                stream.sendall(response)
                if self.responds_once:
                    response = b""
                if self.is_forgotten:
                    time.sleep(0.5)  # for the acknowledgement of the response
                    drop_all_packets(stream)


class ConnectionReuse(CommandTest):
    receivers = ()

    def receiver(self, **options):
        receiver = Receiver(**options)
        self.addCleanup(receiver.listener.close)
        self.addCleanup(receiver.listener.shutdown, socket.SHUT_RDWR)  # ends the thread, which could take a later socket for its own
        self.receivers = (*self.receivers, receiver)
        return receiver

    def serve_for_https(self):
        """Returns the context for receivers that the server trusts."""
        authority, tls = Authority(self.folder, "authority"), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(*authority.sign("receiver"))
        self.serve("--queues", "q", "--dispatch-ca", authority.certificate)
        return tls

    def send(self, receiver, count, gap=GAP_SECONDS, queue="q"):
        """Returns the longest time to a delivery."""
        delays = []
        for number in range(count):
            time.sleep(gap if number else 0)
            begin = time.monotonic()
            self.call("POST", f"/v2/{QUEUES}/{queue}/tasks", {"task": {"httpRequest": {"url": receiver.url}}})
            wait_until(lambda number=number: receiver.requests > number, SOON, self.server.output)
            delays.append(time.monotonic() - begin)
        return max(delays)

    def failed_attempts(self):
        """Those whose request has not arrived."""
        self.sluice("wait")
        return metric(self.server, "sluice_attempts_started_total") - sum(each.requests for each in self.receivers)

    def test_a_light_load_reuses_connections_and_fails_no_attempt(self):
        tls = self.serve_for_https()
        silent, announcing = self.receiver(tls=tls), self.receiver(response=ANNOUNCING)
        closing, serial = self.receiver(closes_after=2, tls=tls), self.receiver(is_serial=True, tls=tls)
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            sent = [pool.submit(self.send, *each) for each in ((silent, 5), (announcing, 5), (closing, 5, 1.999), (serial, 5))]
        self.assertLess(max(each.result() for each in sent), 10)
        self.assertLessEqual(silent.connections, 3)  # 2, unless a busy machine has stretched a gap
        self.assertEqual((announcing.connections, self.failed_attempts()), (1, 0))

    def test_a_connection_that_a_nat_has_dropped_costs_one_attempt_but_never_the_last(self):
        self.serve("--queues", "q,once")
        self.sluice("queues", "update", "once", "--max-attempts", "1")
        first, second = (self.receiver(response=ANNOUNCING, is_forgotten=True) for _ in range(2))
        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            sent = [pool.submit(self.send, first, 4), pool.submit(self.send, second, 4, queue="once")]
        self.assertLess(max(each.result() for each in sent), 10)
        self.assertEqual(self.failed_attempts(), 1)

    def test_a_relay_that_swallows_requests_after_an_idle_time_delays_one_task(self):
        self.serve("--queues", "q")
        relay = self.receiver(response=ANNOUNCING, responds_once=True)
        self.send(relay, 5, gap=3)
        self.assertEqual(relay.connections, 4)

    def test_a_development_server_remains_free_for_other_clients(self):
        self.serve("--queues", "q")
        serial = self.receiver(is_serial=True)
        self.send(serial, 1)
        with socket.create_connection(serial.listener.getsockname(), timeout=10) as other:
            other.sendall(b"GET / HTTP/1.1\r\n\r\n")
            self.assertEqual(other.recv(100), serial.response)

    def test_pythons_https_server_is_watched_for_long_only_once_it_has_served_two_connections(self):
        tls, response = self.serve_for_https(), OK + b"Server: BaseHTTP/0.6 Python/3.11.2\r\n\r\n"
        serial, threaded = (self.receiver(response=response, is_serial=each, tls=tls) for each in (True, False))
        self.send(serial, 1)
        self.send(threaded, 5)
        self.assertLessEqual(threaded.connections, 3)
        self.sluice("topics", "create", "news")
        self.sluice("subscriptions", "create", "pushes", "--topic", "news", "--push-endpoint", serial.url)
        self.sluice("publish", "news", "hello")
        wait_until(lambda: serial.requests > 1, SOON, self.server.output)
        self.assertNotIn("push_failed", self.server.whole_output())

    def test_bytes_after_a_response_are_not_taken_for_the_next_one(self):
        tls = self.serve_for_https()
        self.send(self.receiver(response=b"HTTP/1.1 200 OK\r\nContent-Length: 9000\r\n\r\n" + b"x" * 9002, tls=tls), 5, gap=0.05)
        self.sluice("wait")
        self.assertEqual(metric(self.server, "sluice_attempts_started_total"), 5)
