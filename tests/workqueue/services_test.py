# SPDX-License-Identifier: Apache-2.0
"""Tests receiver, dispatcher and worker as processes that speak over gRPC."""

import base64
import http.server
import json
import os
import pathlib
import signal
import subprocess
import tempfile
import threading
import time
import unittest
import urllib.parse
from concurrent import futures

import grpc
from google.protobuf import any_pb2
from google.rpc import error_details_pb2, status_pb2
from grpc_status import rpc_status

from calls import read_line, run_program, send_request
from certificates import Authority
from options import BINARY, BUILD
from server import wait_until
from workqueue import SERVICE, Deployment, Process, Producer

SOON = 30  # seconds, for busy machines


def page(address, path):
    """Status and text of a page."""
    response = send_request(address, "GET", path, status=None, timeout=SOON)
    return response.status, response.text


class JsonEndpoint:
    """Responds to each POST request with the same JSON."""

    def __init__(self, response):
        self.bodies = bodies = []

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):  # noqa: N802: the name of the base class
                bodies.append(self.rfile.read(int(self.headers["Content-Length"])).decode())
                self.send_response(200)
                self.send_header("Content-Length", str(len(response)))
                self.end_headers()
                self.wfile.write(response.encode())

            def log_message(self, *_):
                pass

        self._server = http.server.HTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self._server.server_port}/token"
        threading.Thread(target=self._server.serve_forever, daemon=True).start()

    def close(self):
        self._server.shutdown()
        self._server.server_close()


class ServicesTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="sluice-work-services-")
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        self.deployment = Deployment(BINARY, str(BUILD / "tests/workqueue_recording_worker"), folder.name)

    def started(self, process):
        self.addCleanup(process.kill)
        return process

    def wait_for_rows(self, wanted):
        """Waits until the queue has exactly these (state, key)."""
        def states():
            return sorted((row["state"], row["key"]) for row in self.deployment.rows())
        wait_until(lambda: states() == wanted, SOON,
                   lambda: f"{states()}\n{self.deployment.errors.read_text()}")

    def test_key_goes_from_a_producer_to_a_worker(self):
        worker = self.started(self.deployment.start_worker())
        receiver = self.started(self.deployment.start_receiver("--name", "checks"))
        producer = Producer(receiver.address)
        producer.call("Process", key="a", priority=7)
        state = producer.call("GetKeyState", key="a")
        self.assertEqual((state.status, state.priority, state.attempts), (1, 7, 0))
        with self.assertRaises(grpc.RpcError) as raised:
            producer.call("Process", key="")
        self.assertEqual(raised.exception.code(), grpc.StatusCode.INVALID_ARGUMENT)

        self.assertEqual(page(receiver.address, "/healthz"), (200, "ok\n"))
        self.assertIn('workqueue_added_keys{service_name="unknown",revision_name="unknown",queue_name="checks"} 1',
                      page(receiver.address, "/metrics")[1])
        self.assertEqual(page(receiver.address, "/other")[0], 404)

        dispatcher = self.started(self.deployment.start_dispatcher(worker, "--max", "1"))
        self.assertEqual(dispatcher.process.wait(SOON), 0)
        self.assertEqual([(key, attempt) for key, attempt, _ in self.deployment.runs()], [("a", 1)])
        with self.assertRaises(grpc.RpcError) as raised:
            producer.call("GetKeyState", key="a")
        self.assertEqual(raised.exception.code(), grpc.StatusCode.NOT_FOUND)
        self.assertEqual((receiver.stop(), worker.stop()), (0, 0))

    def test_sigterm_of_a_worker_and_of_a_dispatcher_costs_no_attempt(self):
        self.deployment.work("enqueue", "slow-1")
        worker = self.started(self.deployment.start_worker())
        dispatcher = self.started(self.deployment.start_dispatcher(worker, "--grace", "100ms"))
        wait_until(lambda: len(self.deployment.runs()) == 1, SOON, self.deployment.errors.read_text)
        self.assertEqual(worker.stop(), 0)
        self.wait_for_rows([("queued", "slow-1")])
        self.assertEqual(self.deployment.rows()[0]["attempts"], 0)

        worker.start()
        self.deployment.work("enqueue", "slow-2")
        wait_until(lambda: len(self.deployment.runs()) == 2, SOON, self.deployment.errors.read_text)
        self.assertEqual(dispatcher.stop(), 0)
        rows = self.deployment.rows()
        self.assertEqual([(row["state"], row["attempts"]) for row in rows], [("queued", 0)] * 2)

    def test_wrong_usage_is_refused(self):
        store = ["--store", str(self.folder / "queue")]
        for arguments in (["dispatch", *store], ["dispatch", *store, "--target", "127.0.0.1:1"],
                          ["dispatch", *store, "--target", "http://127.0.0.1:1/path"],
                          ["dispatch", *store, "--target", "http://127.0.0.1:1", "--owner-concurrency", "1"],
                          ["receive", *store, "--listen", "nowhere"],
                          ["receive", *store, "--listen", "127.0.0.1:0", "--tls-cert", "a.pem"]):
            run_program(BINARY, "work", *arguments, code=2, timeout=SOON)

    def test_https_worker_gets_an_id_token(self):
        """As on Cloud Run: the token is for the URL of the service, and comes from Google's endpoint, which is
        here one of the test."""
        claims = base64.urlsafe_b64encode(json.dumps({"exp": int(time.time()) + 3600}).encode()).decode().rstrip("=")
        token = f"e30.{claims}.c2ln"
        endpoint = JsonEndpoint(json.dumps({"id_token": token}))
        self.addCleanup(endpoint.close)
        authority = Authority(self.folder, "authority")
        certificate, key = authority.sign("worker")
        seen = []

        def process(_request, context):
            seen.append(dict(context.invocation_metadata())["authorization"])
            return b""

        port = self.serve_python_worker(process, grpc.ssl_server_credentials(
            [(key.read_bytes(), certificate.read_bytes())]))
        login = self.folder / "login.json"
        account_key = run_program("openssl", "genpkey", "-algorithm", "RSA").stdout
        login.write_text(json.dumps({"type": "service_account", "client_email": "a@example.com",
                                     "private_key_id": "1", "private_key": account_key,
                                     "token_uri": endpoint.url}))
        self.deployment.work("enqueue", "a")
        subprocess.run([BINARY, "work", "dispatch", "--store", self.deployment.store, "--max", "1",
                        "--target", f"https://localhost:{port}", "--tls-ca", authority.certificate], check=True,
                       env={**os.environ, "GOOGLE_APPLICATION_CREDENTIALS": str(login)}, timeout=SOON)
        self.assertEqual(seen, [f"Bearer {token}"])
        assertion = urllib.parse.parse_qs(endpoint.bodies[0])["assertion"][0].split(".")[1]
        asked = json.loads(base64.urlsafe_b64decode(assertion + "=" * (-len(assertion) % 4)))
        self.assertEqual(asked["target_audience"], f"https://localhost:{port}")
        self.assertEqual(self.deployment.rows(), [])

    def test_https_worker_gets_the_token_of_a_file_and_a_client_certificate(self):
        authority = Authority(self.folder, "authority")
        certificate, key = authority.sign("worker")
        seen = []

        def process(_request, context):
            seen.append((dict(context.invocation_metadata())["authorization"], list(context.peer_identities())))
            return b""

        port = self.serve_python_worker(process, grpc.ssl_server_credentials(
            [(key.read_bytes(), certificate.read_bytes())], authority.certificate.read_bytes(), require_client_auth=True))
        token = self.folder / "token"
        token.write_text("secret\n")
        own_certificate, own_key = authority.sign("dispatcher", "DNS:dispatcher")
        self.deployment.work("enqueue", "a")
        subprocess.run([BINARY, "work", "dispatch", "--store", self.deployment.store, "--max", "1",
                        "--target", f"https://localhost:{port}", "--tls-ca", authority.certificate, "--no-id-tokens"],
                       env={**os.environ, "SLUICE_TOKEN_FILE": token, "SLUICE_CLIENT_CERTIFICATE": own_certificate,
                            "SLUICE_CLIENT_KEY": own_key}, check=True, timeout=SOON)
        self.assertEqual(seen, [("Bearer secret", [b"dispatcher"])])

    def serve_python_worker(self, process, credentials=None):
        """A worker that is not ours; `process(bytes, context)` returns bytes. Returns its port."""
        server = grpc.server(futures.ThreadPoolExecutor(4))
        server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler(
            SERVICE, {"Process": grpc.unary_unary_rpc_method_handler(process)})])
        port = (server.add_secure_port("127.0.0.1:0", credentials) if credentials
                else server.add_insecure_port("127.0.0.1:0"))
        server.start()
        self.addCleanup(lambda: server.stop(None).wait())
        return port

    def test_answers_of_a_worker(self):
        receiver = self.started(self.deployment.start_receiver())
        producer = Producer(receiver.address)
        request = type(producer.message("ProcessRequest"))
        no_retry, dead_letter = any_pb2.Any(), any_pb2.Any()
        no_retry.Pack(producer.message("NoRetryDetails", message="bad key"))
        dead_letter.Pack(error_details_pb2.ErrorInfo(reason="DEAD_LETTER",
                                                     domain="workqueue.driftlessaf.chainguard.dev"))
        details = {"drop": [no_retry], "dead": [no_retry, dead_letter], "fail": []}
        next_key = producer.message("QueueKeyRequest", key="next", delay_seconds=600)
        responses = {"fan-out": producer.message("ProcessResponse", queue_keys=[next_key]),
                   "later": producer.message("ProcessResponse", requeue_after_seconds=600)}

        def process(data, context):
            key = request.FromString(data).key
            if key in responses:
                return responses[key].SerializeToString()
            context.abort_with_status(rpc_status.to_status(
                status_pb2.Status(code=grpc.StatusCode.INTERNAL.value[0], message="broken", details=details[key])))

        target = f"http://127.0.0.1:{self.serve_python_worker(process)}"
        for key in [*responses, *details]:
            producer.call("Process", key=key)
        subprocess.run([BINARY, "work", "dispatch", "--store", self.deployment.store, "--max", "5",
                        "--target", target], check=True, stderr=subprocess.DEVNULL, timeout=SOON)
        self.assertEqual(sorted((row["state"], row["key"], row["attempts"]) for row in self.deployment.rows()),
                         [("dead-letter", "dead", 1), ("queued", "fail", 1), ("queued", "later", 0),
                          ("queued", "next", 0)])

    def test_example_of_the_manual(self):
        worker = self.started(Process(self.deployment.errors, str(BUILD / "tests/workqueue_example_worker"), "{address}"))
        self.deployment.work("enqueue", "https://example.com", "http://example.com")
        events = JsonEndpoint("{}")
        self.addCleanup(events.close)
        dispatcher = self.started(self.deployment.start_dispatcher(worker, "--max", "2", "--event-url", events.url))
        self.assertEqual(dispatcher.process.wait(SOON), 0)
        event, = map(json.loads, events.bodies)
        self.assertEqual((event["subject"], event["action"]), ("http://example.com", "dropped"))
        self.assertEqual(read_line(worker.process.stdout), "checking https://example.com\n")
        self.assertIn("attempt 1: only https is checked; dropped", self.deployment.errors.read_text())
        self.assertEqual(self.deployment.rows(), [])
        worker.process.send_signal(signal.SIGTERM)
        self.assertEqual(worker.process.wait(SOON), 0)
