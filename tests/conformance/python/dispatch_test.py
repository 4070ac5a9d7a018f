# SPDX-License-Identifier: Apache-2.0
"""Tests requests, tokens and throttling with Google's Python client and a real HTTP target."""

import os
import pathlib
import stat
import unittest

import grpc
from google.cloud import tasks_v2, tasks_v2beta3
from google.cloud.tasks_v2.services.cloud_tasks.transports import CloudTasksGrpcTransport
from google.cloud.tasks_v2beta3.services.cloud_tasks.transports import (
    CloudTasksGrpcTransport as BetaGrpcTransport)
from google.protobuf import duration_pb2, field_mask_pb2

from calls import send_request
from options import BINARY
from server import Server, Target, scratch, wait_until
from tokens import claims_of, fetch

STRICT = os.environ.get("SLUICE_STRICT") == "true"
PARENT = "projects/p/locations/l"
SOON = 20  # seconds; the limit for waiting
QUICK = {"min_backoff": duration_pb2.Duration(nanos=1_000_000),
         "max_backoff": duration_pb2.Duration(nanos=5_000_000)}
ACCOUNT = "me@p.iam.gserviceaccount.com"


class Dispatch(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.scratch = scratch()
        cls.app = Target()
        cls.worker = Target()
        cls.server = Server(BINARY, cls.scratch.__enter__(),
                            "--app-engine-targets", f"default={cls.app.url}/base",
                            "--app-engine-targets", f"worker/v2={cls.worker.url}").start()
        cls.connect()

    @classmethod
    def connect(cls):
        channel = grpc.insecure_channel(cls.server.address)
        cls.client = tasks_v2.CloudTasksClient(transport=CloudTasksGrpcTransport(channel=channel))
        cls.beta = tasks_v2beta3.CloudTasksClient(transport=BetaGrpcTransport(channel=channel))
        cls.issuer = f"http://{cls.server.address}"

    @classmethod
    def tearDownClass(cls):
        cls.server.stop()
        cls.app.close()
        cls.worker.close()
        cls.scratch.__exit__(None, None, None)

    def setUp(self):
        self.queue_id = self._testMethodName.replace("_", "-")[:90]
        self.queue = f"{PARENT}/queues/{self.queue_id}"
        self.target = Target()
        self.addCleanup(self.target.close)
        for target in (self.app, self.worker):
            target.requests.clear()
            target.answer = lambda request: 200

    def create_queue(self, **fields):
        return self.client.create_queue(parent=PARENT, queue={"name": self.queue, **fields})

    def update_queue(self, *paths, **fields):
        return self.client.update_queue(queue={"name": self.queue, **fields},
                                        update_mask=field_mask_pb2.FieldMask(paths=paths))

    def create(self, url=None, **http_request):
        return self.client.create_task(parent=self.queue, task={
            "http_request": {"url": url or self.target.url + "/", **http_request}})

    def create_app_engine(self, **request):
        return self.client.create_task(parent=self.queue, task={"app_engine_http_request": request})

    def wait_for(self, target, count):
        wait_until(lambda: target.count() >= count, SOON,
                   lambda: f"{target.count()} of {count} requests arrived")
        return target.requests

    def effective_rate(self):
        queue = self.beta.get_queue(request={
            "name": self.queue, "read_mask": field_mask_pb2.FieldMask(paths=["stats"])})
        return queue.stats.effective_execution_rate

    def test_app_engine_headers_over_retries(self):
        answers = iter([503, 404, 429, 500, 302, 200])
        self.app.answer = lambda request: next(answers)
        self.create_queue(retry_config=QUICK)
        task = self.create_app_engine(relative_uri="/work?a=b", body=b"text")
        self.assertEqual(task.app_engine_http_request.app_engine_routing.host, "p.l.r.appspot.com")
        got = self.wait_for(self.app, 6)
        h = "X-AppEngine-"
        self.assertEqual({r.path for r in got}, {"/base/work?a=b"})
        self.assertEqual([r.header(h + "TaskRetryCount") for r in got], list("012345"))
        self.assertEqual([r.header(h + "TaskExecutionCount") for r in got], list("012345"))
        self.assertEqual([r.header(h + "TaskPreviousResponse") for r in got],
                         [None, "503", "404", "429", "500", "302"])
        self.assertEqual([r.header(h + "TaskRetryReason") for r in got], [None] + ["App Error"] * 5)
        self.assertEqual({r.header(h + "QueueName") for r in got}, {self.queue_id})
        self.assertEqual({r.header("User-Agent") for r in got},
                         {"AppEngine-Google; (+http://code.google.com/appengine)"})
        self.assertEqual({r.header("Content-Type") for r in got}, {"application/octet-stream"})
        self.assertNotIn("X-CloudTasks-QueueName", [name for name, _ in got[0].headers])

    def test_queue_routing_wins(self):
        self.create_queue(app_engine_routing_override={"service": "worker", "version": "v2"})
        self.client.pause_queue(name=self.queue)
        task = self.create_app_engine(app_engine_routing={"service": "elsewhere"})
        self.client.resume_queue(name=self.queue)
        self.wait_for(self.worker, 1)
        self.assertEqual(self.app.count(), 0)
        self.assertEqual(task.app_engine_http_request.app_engine_routing.service, "elsewhere")

    def test_with_retry_after(self):
        arrivals = []

        def answer(request):
            arrivals.append(len(arrivals))
            return 200 if len(arrivals) > 1 else (429, {"Retry-After": "2"})
        self.target.answer = answer
        created = self.create_queue(retry_config=QUICK)
        self.create()
        first, second = self.wait_for(self.target, 2)[:2]
        delay = (float(second.header("X-CloudTasks-TaskETA"))
                 - float(first.header("X-CloudTasks-TaskETA")))
        self.assertGreaterEqual(delay, 2)
        self.assertEqual(second.header("X-CloudTasks-TaskPreviousResponse"), "429")
        self.assertEqual(self.client.get_queue(name=self.queue).rate_limits, created.rate_limits)

    def test_only_503_slows_app_engine_queues(self):
        self.create_queue(rate_limits={"max_dispatches_per_second": 100}, retry_config={
            "max_attempts": 1})
        self.app.answer = lambda request: 429
        task = self.create_app_engine()
        wait_until(lambda: self.is_gone(task.name), SOON, lambda: "the task is still there")
        self.assertEqual(self.effective_rate(), 100)
        self.app.answer = lambda request: 503
        self.create_app_engine()
        wait_until(lambda: self.effective_rate() == 50, SOON,
                   lambda: f"the rate is {self.effective_rate()}")

    def is_gone(self, name):
        return name not in [task.name for task in self.client.list_tasks(parent=self.queue)]

    def test_http_target(self):
        self.create_queue()
        self.client.pause_queue(name=self.queue)
        self.create("https://no.such.host.invalid/x?k=1", body=b"" if STRICT else b"dropped",
                    headers={"X-Kept": "1", "X-Replaced": "2"})
        port = int(self.target.url.rsplit(":", 1)[1])
        self.update_queue("http_target", http_target={
            "uri_override": {"scheme": "HTTP", "host": "127.0.0.1", "port": port},
            "http_method": "GET",
            "header_overrides": [{"header": {"key": "x-replaced", "value": "3"}},
                                 {"header": {"key": "X-Added", "value": "4"}}]})
        self.client.resume_queue(name=self.queue)
        request = self.wait_for(self.target, 1)[0]
        self.assertEqual((request.method, request.path, request.body), ("GET", "/x?k=1", b""))
        self.assertEqual([request.header(name) for name in ("X-Kept", "X-Replaced", "X-Added")],
                         ["1", "3", "4"])
        self.update_queue("http_target.uri_override.path_override",
                          http_target={"uri_override": {"path_override": {"path": "/y"}}})
        self.create("https://no.such.host.invalid/x?k=1")
        self.assertEqual(self.wait_for(self.target, 2)[1].path, "/y?k=1")
        self.update_queue("http_target")
        self.create(self.target.url + "/own")
        self.assertEqual(self.wait_for(self.target, 3)[2].path, "/own")

    def buffer(self, verb, task_id="", body=b"", queue=None):
        """Calls BufferTask, which only exists in REST. Returns the status and the JSON."""
        path = f"/v2/{queue or self.queue}/tasks{'/' + task_id if task_id else ''}:buffer"
        response = send_request(self.server.address, verb, path, body or None, status=None, headers={"Content-Type": "text/x-order"})
        return response.status, response.json()

    def test_buffered_tasks(self):
        self.create_queue()
        status, answer = self.buffer("POST", body=b"raw")
        self.assertEqual((status, answer["error"]["status"]), (400, "FAILED_PRECONDITION"))
        port = int(self.target.url.rsplit(":", 1)[1])
        self.update_queue("http_target", http_target={"uri_override": {
            "scheme": "HTTP", "host": "127.0.0.1", "port": port,
            "path_override": {"path": "/hook"}, "query_override": {"query_params": "k=1"}}})
        status, answer = self.buffer("POST", body=b"\x00raw")
        self.assertEqual(status, 200, answer)
        self.assertTrue(answer["task"]["name"].startswith(self.queue + "/tasks/"))
        self.assertNotIn("body", answer["task"]["httpRequest"])
        request = self.wait_for(self.target, 1)[0]
        self.assertEqual((request.method, request.path, request.body), ("POST", "/hook?k=1", b"\x00raw"))
        self.assertEqual(request.header("Content-Type"), "text/x-order")
        self.assertEqual(self.buffer("GET")[0], 200)
        self.assertEqual(self.wait_for(self.target, 2)[1].method, "GET")
        status, answer = self.buffer("POST", "id1", b"x")
        self.assertEqual((status, answer["task"]["name"]), (200, f"{self.queue}/tasks/id1"))
        status, answer = self.buffer("POST", "id1", b"x")
        self.assertEqual((status, answer["error"]["status"]), (409, "ALREADY_EXISTS"))
        self.assertEqual(self.buffer("POST", queue=self.queue + "-none")[0], 404)

    def test_identity_tokens(self):
        self.create_queue()
        self.create(self.target.url + "/x?k=1", headers={"Authorization": "the user's"},
                    oidc_token={"service_account_email": ACCOUNT})
        request = self.wait_for(self.target, 1)[0]
        self.assertEqual([name.lower() for name, _ in request.headers].count("authorization"), 1)
        kind, token = request.header("Authorization").split(" ")
        self.assertEqual(kind, "Bearer")
        claims = claims_of(token, self.issuer)
        self.assertEqual(claims["iss"], self.issuer)
        self.assertEqual(claims["aud"], self.target.url + "/x?k=1")
        self.assertEqual((claims["email"], claims["email_verified"]), (ACCOUNT, True))
        self.assertGreater(claims["exp"], claims["iat"])
        self.update_queue("http_target", http_target={
            "oidc_token": {"service_account_email": "queue@p", "audience": "the-queue"}})
        self.create(oidc_token={"service_account_email": ACCOUNT, "audience": "the-task"})
        claims = claims_of(self.wait_for(self.target, 2)[1].header("Authorization")[7:], self.issuer)
        self.assertEqual((claims["email"], claims["aud"]), ("queue@p", "the-queue"))

    def test_attempts_continue_the_trace_of_the_create_after_a_crash(self):
        self.create_queue(retry_config=QUICK)
        trace = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
        self.client.pause_queue(name=self.queue)
        task = {"http_request": {"url": self.target.url + "/"}}
        self.client.create_task(parent=self.queue, task=task, metadata=[("traceparent", trace)])
        body = {"task": {"httpRequest": task["http_request"]}}
        send_request(self.server.address, "POST", f"/v2/{self.queue}/tasks", body, headers={"traceparent": trace})  # the same over REST
        self.server.kill()
        self.server.start()
        type(self).connect()
        self.target.answer = lambda request: 500 if self.target.count() <= 2 else 200
        self.client.resume_queue(name=self.queue)
        requests = self.wait_for(self.target, 4)
        self.assertEqual([request.header("traceparent") for request in requests], [trace] * 4)

    def test_without_a_token_the_users_header_passes(self):
        self.create_queue()
        self.create(headers={"Authorization": "the user's"})
        self.assertEqual(self.wait_for(self.target, 1)[0].header("Authorization"), "the user's")

    def test_access_tokens_and_keys_that_last(self):
        self.create_queue()
        token = {"oauth_token": {"service_account_email": ACCOUNT}}
        if STRICT:  # a task's own OAuth token needs a host of Google
            self.update_queue("http_target", http_target=token)
        self.create(**({} if STRICT else token))
        token = self.wait_for(self.target, 1)[0].header("Authorization")[7:]
        self.assertEqual(claims_of(token, self.issuer)["scope"],
                         "https://www.googleapis.com/auth/cloud-platform")
        keys = fetch(self.issuer + "/jwks")
        path = pathlib.Path(self.server.data_dir) / "signing-keys.json"
        self.assertEqual(stat.S_IMODE(os.stat(path).st_mode), 0o600)
        self.server.kill()
        self.server.start()
        type(self).connect()
        self.assertEqual(fetch(self.issuer + "/jwks"), keys)
