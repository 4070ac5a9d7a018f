# SPDX-License-Identifier: Apache-2.0
"""Tests of undocumented behaviour, to be run against Google's service.

Each test asserts the behaviour of Sluice. tools/differences.py generates a page from the docstrings. A
failure against Google is a difference, which belongs into tests/conformance/python/differences_test.py.
Without --google, the suite runs against Sluice with the settings that Google is said to have, and all tests must pass.

For Google: SLUICE_GOOGLE_PROJECT, SLUICE_GOOGLE_LOCATION, and application default
credentials. SLUICE_GOOGLE_APP_ENGINE=1 says that the project has an App Engine
application; SLUICE_GOOGLE_HOURS=N lets the search for the deduplication window take so
long. Queues are named sluice-check-* and deleted at the end; tasks are an hour ahead, or
go to SLUICE_GOOGLE_TARGET (an address that answers 200; the search needs one).
"""

import datetime
import os
import pathlib
import sys
import time
import unittest
import uuid

import grpc
import pytest
from google.api_core import exceptions
from google.cloud import tasks_v2
from google.cloud.tasks_v2.services.cloud_tasks.transports import CloudTasksGrpcTransport
from google.iam.v1 import iam_policy_pb2, policy_pb2
from google.protobuf import duration_pb2, field_mask_pb2, timestamp_pb2

from options import BINARY, GOOGLE
from server import Server, scratch

CLIENT = None
PARENT = None
STORED_BYTES_MAX = 1_048_569
# Google is said to keep the name of a deleted queue for days; Sluice's default is not to.
SETTINGS = "limits:\n  queue_name_reservation: 72h\n"
HOST = "http://sluice-check.invalid/"


def seconds_ahead(seconds):
    at = timestamp_pb2.Timestamp()
    at.FromDatetime(datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=seconds))
    return at


class Google(unittest.TestCase):
    def setUp(self):
        self.queue = self.new_queue()

    def new_queue(self, **fields):
        name = f"{PARENT}/queues/sluice-check-{uuid.uuid4().hex[:12]}"
        CLIENT.create_queue(parent=PARENT, queue={"name": name, **fields})
        self.addCleanup(self.drop, name)
        return name

    @staticmethod
    def drop(name):
        try:
            CLIENT.delete_queue(name=name)
        except exceptions.NotFound:
            pass

    def create(self, request=None, **fields):
        fields.setdefault("schedule_time", seconds_ahead(3600))
        return CLIENT.create_task(parent=self.queue, task={"http_request": {"url": HOST, **(request or {})}, **fields})

    def refused(self, call, *arguments, **named):
        with self.assertRaises(exceptions.InvalidArgument):
            call(*arguments, **named)

    def app_engine(self, **request):
        if GOOGLE and not os.environ.get("SLUICE_GOOGLE_APP_ENGINE"):
            self.skipTest("SLUICE_GOOGLE_APP_ENGINE is not set")
        try:
            return CLIENT.create_task(parent=self.queue, task={
                "app_engine_http_request": request, "schedule_time": seconds_ahead(3600)})
        except exceptions.MethodNotImplemented as error:
            self.skipTest(str(error))


class Open(Google):
    """Unverified behaviour

    No public source says what Google does in the following cases, so it may differ from Sluice. If you have a Google
    Cloud account, you can find out by [running these tests against Google](../../CONTRIBUTING.md#against-the-real-service).
    """

    def test_max_backoff_below_the_default_minimum(self):
        """A `max_backoff` below the default minimum
        Sluice: INVALID_ARGUMENT.
        """
        self.refused(CLIENT.update_queue, queue={
            "name": self.queue, "retry_config": {"max_backoff": duration_pb2.Duration(nanos=50_000_000)}})

    def test_page_sizes(self):
        """A page size of 20,000
        Sluice: accepted, although a page has at most 9,800.
        """
        queues = CLIENT.list_queues(request={"parent": PARENT, "page_size": 20_000})
        self.assertIn(self.queue, [queue.name for queue in queues])

    def test_malformed_filter(self):
        """A malformed filter
        Sluice: INVALID_ARGUMENT.
        """
        self.refused(CLIENT.list_queues, request={"parent": PARENT, "filter": "state = "})

    def test_names_of_purged_tasks(self):
        """Reusing the names of purged tasks
        Sluice: accepted at once, but ALREADY_EXISTS with `--strict`.
        """
        CLIENT.pause_queue(name=self.queue)
        name = f"{self.queue}/tasks/purged"
        self.create(name=name)
        CLIENT.purge_queue(name=self.queue)
        self.assertEqual(self.create(name=name).name, name)

    def test_body_with_patch(self):
        """A body with PATCH
        Sluice: accepted.
        """
        self.create({"http_method": "PATCH", "body": b"b"})

    def test_url_and_headers(self):
        """A URL of 2,084 characters, one with a control character, and headers of 84 KiB in total
        Sluice: INVALID_ARGUMENT.
        """
        def url(length):
            return {"url": HOST + "y" * (length - len(HOST))}
        self.create(url(2083))
        self.refused(self.create, url(2084))
        self.refused(self.create, {"url": HOST + "a\nb"})
        self.refused(self.create, {"headers": {f"X-{each}": "x" * 4096 for each in range(21)}})

    def test_app_engine_uri(self):
        """An App Engine task without a relative URI, and with one without a leading slash
        Sluice: `/`; INVALID_ARGUMENT.
        """
        self.assertEqual(self.app_engine().app_engine_http_request.relative_uri, "/")
        self.refused(self.app_engine, relative_uri="foo")

    def test_app_engine_routing(self):
        """The routing of an App Engine task with a host
        Sluice: service and version are stored, the host is ignored.
        """
        task = self.app_engine(app_engine_routing={"service": "worker", "version": "v1", "host": "ignored"})
        routing = task.app_engine_http_request.app_engine_routing
        self.assertEqual((routing.service, routing.version), ("worker", "v1"))
        self.assertIn("worker", routing.host)
        self.assertNotIn("ignored", routing.host)

    def test_how_long_a_name_stays_taken(self):
        """How long the name of an executed task is reserved
        Sluice: one hour, or the `tombstone_ttl` of the queue.
        """
        hours, target = os.environ.get("SLUICE_GOOGLE_HOURS"), os.environ.get("SLUICE_GOOGLE_TARGET")
        if not (GOOGLE and hours and target):
            self.skipTest("SLUICE_GOOGLE_HOURS and SLUICE_GOOGLE_TARGET are not set")
        name = f"{self.queue}/tasks/window"
        self.create({"url": target}, name=name, schedule_time=seconds_ahead(0))
        begun = time.monotonic()
        while time.monotonic() - begun < float(hours) * 3600:
            try:
                self.create(name=name)
                print(f"the name was free after {(time.monotonic() - begun) / 60:.0f} minutes", file=sys.stderr)
                return
            except exceptions.AlreadyExists:
                time.sleep(60)
        self.fail(f"the name was still taken after {hours} hours")


class Recorded(Google):
    """Undocumented behaviour that is the same

    Google's documentation does not cover the following cases. Public recordings of its service show the same
    behaviour as these tests.
    """

    def test_burst_of_slow_queues(self):
        """The burst size of queues with rates of 0.25, 54, 77 and 500 per second
        Sluice: 10, 10, 15 and 100.
        """
        for rate, burst in ((0.25, 10), (54, 10), (77, 15), (500, 100)):
            queue = CLIENT.get_queue(name=self.new_queue(rate_limits={"max_dispatches_per_second": rate}))
            self.assertEqual(queue.rate_limits.max_burst_size, burst)

    def test_name_of_a_deleted_queue(self):
        """Reusing the name of a deleted queue while it is reserved
        Sluice: FAILED_PRECONDITION.
        """
        CLIENT.delete_queue(name=self.queue)
        with self.assertRaises(exceptions.FailedPrecondition):
            CLIENT.create_queue(parent=PARENT, queue={"name": self.queue})

    def test_deadlines(self):
        """Dispatch deadlines of 14 seconds and of 1,801
        Sluice: INVALID_ARGUMENT.
        """
        for seconds in (14, 1801):
            self.refused(self.create, dispatch_deadline=duration_pb2.Duration(seconds=seconds))

    def test_stored_size(self):
        """The size limit of a task
        Sluice: 1,048,569 bytes in stored form.
        """
        def create(body_bytes):
            return self.create({"body": b"x" * body_bytes})
        low, high = 1_000_000, STORED_BYTES_MAX + 1  # fits, does not
        # The largest that was taken, and not one like it: names and times vary in length.
        largest = create(low)
        while high - low > 1:
            middle = (low + high) // 2
            try:
                largest = create(middle)
                low = middle
            except exceptions.InvalidArgument:
                high = middle
        stored = CLIENT.get_task(request={"name": largest.name, "response_view": tasks_v2.Task.View.FULL})
        stored.view = 0
        self.assertAlmostEqual(tasks_v2.Task.pb(stored).ByteSize(), STORED_BYTES_MAX, delta=16)

    def test_app_engine_headers(self):
        """The headers of an App Engine task with a body
        Sluice: stored with `Content-Type: application/octet-stream` and `Content-Length`.
        """
        task = self.app_engine(body=b"b")
        self.assertEqual(task.app_engine_http_request.headers["Content-Type"], "application/octet-stream")
        self.assertEqual(task.app_engine_http_request.headers["Content-Length"], "1")

    def test_views(self):
        """The contents of the views
        Sluice: BASIC has all fields but the body, FULL has all.
        """
        created = self.create({"body": b"body"})
        self.assertEqual((created.view, created.http_request.body), (tasks_v2.Task.View.BASIC, b""))
        full = CLIENT.get_task(request={"name": created.name, "response_view": tasks_v2.Task.View.FULL})
        self.assertEqual((full.view, full.http_request.body), (tasks_v2.Task.View.FULL, b"body"))
        listed = CLIENT.list_tasks(request={"parent": self.queue, "response_view": tasks_v2.Task.View.FULL})
        self.assertEqual([task.http_request.body for task in listed], [b"body"])

    def test_sampling_ratio_above_one(self):
        """A `sampling_ratio` above 1
        Sluice: INVALID_ARGUMENT.
        """
        self.refused(CLIENT.update_queue, queue={
            "name": self.queue, "stackdriver_logging_config": {"sampling_ratio": 1.5}})

    def test_garbled_page_token(self):
        """A corrupted page token
        Sluice: INVALID_ARGUMENT.
        """
        self.refused(CLIENT.list_queues, request={"parent": PARENT, "page_token": "garbled"})

    def test_tasks_of_a_missing_queue(self):
        """The tasks of a missing queue
        Sluice: NOT_FOUND.
        """
        with self.assertRaises(exceptions.NotFound):
            CLIENT.list_tasks(parent=f"{PARENT}/queues/sluice-check-none")

    def test_mask_of_an_unknown_path(self):
        """An update mask with an unknown path
        Sluice: INVALID_ARGUMENT.
        """
        self.refused(CLIENT.update_queue, queue={"name": self.queue},
                     update_mask=field_mask_pb2.FieldMask(paths=["nonsense"]))

    def test_stale_etag_of_a_policy(self):
        """Setting a policy with a stale etag
        Sluice: ABORTED.
        """
        def policy(role, etag=b""):
            return CLIENT.set_iam_policy(request=iam_policy_pb2.SetIamPolicyRequest(
                resource=self.queue, policy=policy_pb2.Policy(
                    etag=etag, bindings=[{"role": role, "members": ["allAuthenticatedUsers"]}])))
        try:
            first = policy("roles/cloudtasks.viewer")
        except exceptions.MethodNotImplemented as error:
            self.skipTest(str(error))
        policy("roles/cloudtasks.enqueuer", first.etag)
        with self.assertRaises(exceptions.Aborted):
            policy("roles/cloudtasks.viewer", first.etag)

    def test_negative_page_size(self):
        """A page size of -1
        Sluice: INVALID_ARGUMENT.
        """
        self.refused(CLIENT.list_queues, request={"parent": PARENT, "page_size": -1})

    def test_body_with_get(self):
        """A body with GET
        Sluice: INVALID_ARGUMENT.
        """
        self.refused(self.create, {"http_method": "GET", "body": b"b"})

    def test_name_of_a_deleted_task(self):
        """Reusing the name of a deleted task immediately
        Sluice: ALREADY_EXISTS.
        """
        name = f"{self.queue}/tasks/once"
        self.create(name=name)
        CLIENT.delete_task(name=name)
        with self.assertRaises(exceptions.AlreadyExists):
            self.create(name=name)


@pytest.fixture(autouse=True, scope="module")
def service():
    global CLIENT, PARENT
    if GOOGLE:
        project, location = (os.environ.get(f"SLUICE_GOOGLE_{what}") for what in ("PROJECT", "LOCATION"))
        if not project or not location:
            pytest.skip("SLUICE_GOOGLE_PROJECT and SLUICE_GOOGLE_LOCATION are not set")
        PARENT = f"projects/{project}/locations/{location}"
        CLIENT = tasks_v2.CloudTasksClient()
        yield
        return
    PARENT = "projects/p/locations/us-central1"
    with scratch() as data:
        config = pathlib.Path(data + ".yaml")
        config.write_text(SETTINGS)
        server = Server(BINARY, data, "--config", str(config)).start()
        CLIENT = tasks_v2.CloudTasksClient(
            transport=CloudTasksGrpcTransport(channel=grpc.insecure_channel(server.address)))
        yield
        server.stop()
