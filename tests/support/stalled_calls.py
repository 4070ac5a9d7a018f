# SPDX-License-Identifier: Apache-2.0
"""The calls of clients that come and go during a stall, and what must become of them afterwards."""

import contextlib
import json
import re
import socket
import unittest
from typing import Any

import grpc
from google.cloud import tasks_v2
from google.cloud.tasks_v2.services.cloud_tasks.transports import CloudTasksGrpcTransport
from google.pubsub_v1.types import AcknowledgeRequest, PublishRequest

from calls import send_request, try_request
from pubsub import SOON, Clients, metric
from server import Server, wait_until

QUEUE = "projects/local/locations/local/queues/held"
TOPIC = "projects/local/topics/news"
SUBSCRIPTION = "projects/local/subscriptions/reader"
TASKS_PATH = f"/v2/{QUEUE}/tasks"
LONG = 120  # seconds, for a deadline that outlasts the stall
SHORT = 3  # seconds, for a client that gives up during the stall


def task(name: str) -> dict[str, Any]:
    return {"name": f"{QUEUE}/tasks/{name}", "http_request": {"url": "http://127.0.0.1:9/"}}


class StalledCalls(unittest.TestCase):
    def connect(self, server: Server) -> None:
        self.server, self.clients = server, Clients(server.address)
        self.addCleanup(self.clients.channel.close)
        self.tasks = tasks_v2.CloudTasksClient(transport=CloudTasksGrpcTransport(channel=self.clients.channel))
        self.tasks.create_queue(parent=QUEUE.rsplit("/", 2)[0], queue=tasks_v2.Queue(name=QUEUE))
        self.tasks.pause_queue(name=QUEUE)
        self.clients.publisher.create_topic(name=TOPIC)
        self.clients.subscriber.create_subscription(request={
            "name": SUBSCRIPTION, "topic": TOPIC, "enable_exactly_once_delivery": True, "ack_deadline_seconds": 600})

    def begin_create(self, name: str, seconds: float, body: bytes = b"") -> grpc.Future:
        request = tasks_v2.CreateTaskRequest(parent=QUEUE, task=task(name))
        request.task.http_request.body = body
        stub: Any = self.tasks.transport.create_task  # its annotation lacks `future`
        return stub.future(request, timeout=seconds)

    def begin_publish(self, data: bytes, **fields: str) -> grpc.Future:
        return self.clients.publisher.transport.publish.future(PublishRequest(topic=TOPIC, messages=[{"data": data, **fields}]), timeout=SHORT)

    def pull(self) -> Any:
        return self.clients.subscriber.pull(subscription=SUBSCRIPTION, max_messages=10).received_messages

    def send_and_half_close(self, name: str) -> socket.socket:
        body = json.dumps({"task": task(name)})
        connection = self.enterContext(socket.create_connection(("127.0.0.1", self.server.port), timeout=LONG))
        connection.sendall(f"POST {TASKS_PATH} HTTP/1.1\r\nHost: {self.server.address}\r\nContent-Type: application/json\r\n"
                           f"Content-Length: {len(body)}\r\n\r\n{body}".encode())
        connection.shutdown(socket.SHUT_WR)
        return connection

    def await_log(self, pattern: str) -> None:
        wait_until(lambda: re.search(pattern, self.server.whole_output()), SOON, self.server.output)

    def check_stall(self, stall: contextlib.AbstractContextManager[None], cause: str, first_body: bytes = b"") -> None:
        """`stall` is a context manager during which no commit ends. The task that meets it first has `first_body`."""
        self.clients.publisher.publish(topic=TOPIC, messages=[{"data": b"leased"}])
        ack_ids = [each.ack_id for each in self.pull()]
        # The lease is over before the stall ends, which takes at least 14 seconds.
        self.clients.subscriber.modify_ack_deadline(subscription=SUBSCRIPTION, ack_ids=ack_ids, ack_deadline_seconds=9)
        with stall:
            patient = [self.begin_create("first", LONG, first_body)]
            self.await_log(f"stalled .*waits for the {cause}")
            patient.append(self.begin_create("patient", LONG))
            half_closed = self.send_and_half_close("half-closed")
            impatient = [
                self.begin_create("expired", SHORT), self.begin_publish(b"expired"), self.begin_publish(b"ordered", ordering_key="a"),
                self.clients.subscriber.transport.acknowledge.future(
                    AcknowledgeRequest(subscription=SUBSCRIPTION, ack_ids=ack_ids), timeout=SHORT)]
            cancelled = self.begin_create("cancelled", LONG)
            for path, body in ((TASKS_PATH, {"task": task("left")}),
                               (f"{TASKS_PATH}:batchCreate", {"requests": [{"parent": QUEUE, "task": task("batch")}]})):
                self.assertIsNone(try_request(self.server.address, "POST", path, body, timeout=SHORT)[0])
            cancelled.cancel()
            self.assertEqual({call.code() for call in impatient}, {grpc.StatusCode.DEADLINE_EXCEEDED})
            page = send_request(self.server.address, "GET", "/metrics").text
            self.assertIn(f'\nsluice_stalls_total{{cause="{cause}"}} ', page)
            self.assertRegex(page, r"\nsluice_stall_seconds [1-9]")
            self.assertNotIn("sluice_queue_tasks", page)
            self.assertEqual([try_request(self.server.address, "GET", path)[0] for path in ("/healthz", "/readyz")], [200, 200])
        self.assertEqual([call.code() for call in patient], [grpc.StatusCode.OK] * 2)
        self.assertIn(b" 200 ", half_closed.recv(100))
        self.assertEqual(sorted(each.name.rpartition("/")[2] for each in self.tasks.list_tasks(parent=QUEUE)),
                         ["first", "half-closed", "patient"])
        self.assertEqual(metric(self.server, "sluice_subscription_acknowledged_total", SUBSCRIPTION), 1)
        self.assertEqual([each.message.data for each in self.pull()], [b"ordered"])
        self.await_log(f"stall_ended .*{cause}.*duration")
        self.assertEqual(metric(self.server, "sluice_commands_dropped_total"), 5)
        self.assertEqual([metric(self.server, "sluice_rpcs_total", code) for code in ("DEADLINE_EXCEEDED", "CANCELLED")], [2, 3])
        self.assertGreaterEqual(metric(self.server, "sluice_stalls_total", cause), 1)
        self.assertGreater(metric(self.server, "sluice_commit_seconds_total"), 8)
        self.assertTrue(0 < metric(self.server, "sluice_lane_busy_seconds_total") < 8)
