# SPDX-License-Identifier: Apache-2.0
"""`sluice sink` outlasts an outage of Kafka, whatever answers at the broker's address meanwhile."""

import socketserver
import threading

import sink
from kafka import Brokers
from server import wait_until


class NoBackend(socketserver.BaseRequestHandler):
    """A proxy without its broker, which ends the TLS handshake, every other time with an error page."""

    def handle(self):
        self.request.recv(65536)
        self.server.handshakes += 1
        if self.server.handshakes % 2:
            self.request.sendall(b"HTTP/1.1 503 Service Unavailable\r\n\r\n")


class Proxy(socketserver.TCPServer):
    allow_reuse_address = True
    handshakes = 0


class KafkaOutageTest(sink.SinkTestCase):
    def test_errors_of_tls_end_no_run_that_has_connected(self):
        broker = self.enterContext(Brokers(1))
        broker.create_topic("orders", replicas=1)
        lines = sink.records(20)
        broker.produce("orders", lines[:10])
        run = sink.start_sink(
            sink.BINARY, "--from", "kafka:orders", "--kafka.brokers", broker.secure_address,
            "--kafka.properties-file", broker.secure_properties, "--kafka.discovery-interval", "5s",
            "--endpoint", self.server.address, "--queue", self.queue, "--http.url", "http://127.0.0.1:9/",
            "--checkpoint-dir", f"{self.folder}/checkpoints")
        self.addCleanup(run.communicate)
        self.addCleanup(run.kill)

        def wait_for(condition):
            wait_until(lambda: condition() or run.poll() is not None, 300, lambda: "the sink makes no progress")
            if run.poll() is not None:
                self.fail(run.stdout.read())

        wait_for(lambda: len(sink.bodies(self.api, self.queue)) == 10)
        broker.kill(0)
        host, port = broker.secure_address.rsplit(":", 1)
        with Proxy((host, int(port)), NoBackend) as proxy:
            threading.Thread(target=proxy.serve_forever, daemon=True).start()
            try:
                # Only the check of the topic, which a search for partitions brings on, logs this.
                self.assertTrue(any("responded for the topic" in line for line in run.stdout))
                seen = proxy.handshakes
                wait_for(lambda: proxy.handshakes >= seen + 4)
            finally:
                proxy.shutdown()
        broker.start(0)
        broker.produce("orders", lines[10:])
        wait_for(lambda: len(sink.bodies(self.api, self.queue)) == 20)
        self.assert_each_once(lines)
