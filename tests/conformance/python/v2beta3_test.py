# SPDX-License-Identifier: Apache-2.0
"""Tests Google's Python client for v2beta3, together with that for v2, with the real binary."""

import unittest
import uuid

import grpc
from google.api_core import exceptions
from google.auth.credentials import AnonymousCredentials
from google.cloud import tasks_v2beta3
from google.cloud.tasks_v2beta3.services.cloud_tasks.transports import (
    CloudTasksGrpcTransport, CloudTasksRestTransport)
from google.iam.v1 import policy_pb2
from google.protobuf import duration_pb2, field_mask_pb2

import conformance_test as v2
from conformance_test import Codes, PARENT, SOON, timestamp_in
from options import BINARY, TRANSPORT
from server import Server, Target, scratch, wait_until

DAY = 86400


def client_of(server):
    if TRANSPORT == "rest":
        return tasks_v2beta3.CloudTasksClient(transport=CloudTasksRestTransport(
            host=server.address, credentials=AnonymousCredentials(), url_scheme="http"))
    return tasks_v2beta3.CloudTasksClient(
        transport=CloudTasksGrpcTransport(channel=grpc.insecure_channel(server.address)))


def seconds(count):
    return duration_pb2.Duration(seconds=count)


def mask(*paths):
    return field_mask_pb2.FieldMask(paths=paths)


class V2Beta3(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.scratch = scratch()
        cls.server = Server(BINARY, cls.scratch.__enter__()).start()
        cls.client = client_of(cls.server)
        cls.client_v2 = v2.client_of(cls.server)

    @classmethod
    def tearDownClass(cls):
        cls.server.stop()
        cls.scratch.__exit__(None, None, None)

    def setUp(self):
        self.queue = f"{PARENT}/queues/{self._testMethodName.replace('_', '-')[:90]}"
        self.target = Target()
        self.addCleanup(self.target.close)

    def create_queue(self, **fields):
        return self.client.create_queue(parent=PARENT, queue={"name": self.queue, **fields})

    def update_queue(self, *paths, **fields):
        return self.client.update_queue(queue={"name": self.queue, **fields},
                                        update_mask=mask(*paths))

    def get(self, *paths):
        return self.client.get_queue(request={"name": self.queue, "read_mask": mask(*paths)}
                                     if paths else {"name": self.queue})

    def create(self, name=None, **fields):
        task = {"http_request": {"url": self.target.url, **fields.pop("http_request", {})}, **fields}
        if name:
            task["name"] = f"{self.queue}/tasks/{name}"
        return self.client.create_task(parent=self.queue, task=task)

    def test_a_burst_of_the_clients_choice(self):
        self.assertEqual(self.create_queue(rate_limits={"max_burst_size": 7}).rate_limits.max_burst_size, 7)
        with self.assertRaises(Codes.InvalidArgument):
            self.update_queue("rate_limits.max_burst_size", rate_limits={"max_burst_size": 501})
        burst, rate = "rate_limits.max_burst_size", "rate_limits.max_dispatches_per_second"
        for paths, limits, expected in (
                ((burst,), {"max_burst_size": 77}, 77),
                ((rate,), {"max_dispatches_per_second": 100}, 20),
                ((rate, burst), {"max_dispatches_per_second": 50, "max_burst_size": 33}, 33)):
            queue = self.update_queue(*paths, rate_limits=limits)
            self.assertEqual(queue.rate_limits.max_burst_size, expected)

    def test_life_times(self):
        queue = self.create_queue()
        self.assertEqual(queue.task_ttl.total_seconds(), 2678400)
        self.assertEqual(queue.tombstone_ttl.total_seconds(), 3600)
        for field, bad in (("task_ttl", 9 * DAY), ("tombstone_ttl", 59 * 60), ("tombstone_ttl", 10 * DAY)):
            with self.assertRaises(Codes.InvalidArgument):
                self.update_queue(field, **{field: seconds(bad)})
        self.assertEqual(self.update_queue("task_ttl", task_ttl=seconds(10 * DAY)).task_ttl.days, 10)

    def test_filter_on_state_and_name(self):
        parent = "projects/p/locations/filtered"
        for id in ("a", "b", "c"):
            self.client.create_queue(parent=parent, queue={"name": f"{parent}/queues/{id}"})
        self.client.pause_queue(name=f"{parent}/queues/b")

        def listed(text):
            found = self.client.list_queues(request={"parent": parent, "filter": text})
            return [queue.name.rsplit("/", 1)[1] for queue in found]
        self.assertEqual(listed("state=PAUSED"), ["b"])
        self.assertEqual(listed('state=RUNNING AND name:"queues/c"'), ["c"])
        with self.assertRaises(Codes.InvalidArgument):
            listed("state=")

    def test_update_creates(self):
        queue = self.client.update_queue(queue={"name": self.queue, "tombstone_ttl": seconds(7200)})
        self.assertEqual(queue.tombstone_ttl.total_seconds(), 7200)
        self.assertEqual(queue.rate_limits.max_burst_size, 100)
        self.assertEqual(queue.state, tasks_v2beta3.Queue.State.RUNNING)

    def test_masks(self):
        self.create_queue(retry_config={"max_attempts": 7, "max_doublings": 3})
        queue = self.update_queue("retry_config.max_attempts", "state", "purge_time", "stats")
        self.assertEqual(queue.retry_config.max_attempts, 100)
        self.assertEqual(queue.retry_config.max_doublings, 3)
        self.assertEqual(queue.state, tasks_v2beta3.Queue.State.RUNNING)
        if TRANSPORT == "grpc":  # the REST client does not support this mask
            with self.assertRaises(Codes.InvalidArgument):
                self.update_queue("nonsense")

    def test_v2_updates_leave_the_life_times(self):
        self.create_queue(task_ttl=seconds(20 * DAY), tombstone_ttl=seconds(7200))
        self.client_v2.update_queue(queue={"name": self.queue})
        queue = self.get()
        self.assertEqual((queue.task_ttl.days, queue.tombstone_ttl.total_seconds()), (20, 7200))

    def test_a_queue_of_v2_read_in_v2beta3(self):
        self.client_v2.create_queue(parent=PARENT, queue={"name": self.queue})
        queue = self.get()
        self.assertEqual(queue.type_, tasks_v2beta3.Queue.Type.PUSH)
        self.assertEqual(queue.task_ttl.days, 31)
        self.assertNotIn("stats", queue)
        self.create(schedule_time=timestamp_in(3600))
        shown = self.get("name", "stats")
        self.assertEqual(shown.stats.tasks_count, 1)
        self.assertEqual(shown.stats.effective_execution_rate, 500)
        self.assertNotIn("rate_limits", shown)

    def test_purge_time(self):
        self.create_queue()
        self.create(schedule_time=timestamp_in(3600))
        purged = self.client.purge_queue(name=self.queue)
        self.assertTrue(purged.purge_time)
        self.assertEqual(self.get().purge_time, purged.purge_time)
        self.assertEqual(list(self.client.list_tasks(parent=self.queue)), [])

    def test_each_version_reads_the_others_tasks(self):
        self.create_queue()
        self.client.pause_queue(name=self.queue)
        mine = self.create("beta", http_request={"body": b"b", "headers": {"X-A": "1"}},
                           retry_config={"max_attempts": 2})
        self.client_v2.create_task(parent=self.queue, task={
            "name": f"{self.queue}/tasks/v2", "http_request": {
                "url": self.target.url, "body": b"b", "headers": {"X-A": "1"}},
            "retry_config": {"max_attempts": 2}})
        self.assertEqual(mine.http_request.body, b"")
        for id in ("beta", "v2"):
            name = f"{self.queue}/tasks/{id}"
            one = self.client.get_task(request={"name": name, "response_view": "FULL"})
            other = self.client_v2.get_task(request={"name": name, "response_view": "FULL"})
            self.assertEqual(type(one).to_dict(one), type(other).to_dict(other))
            self.assertEqual(one.http_request.body, b"b")
            self.assertEqual(one.retry_config.max_attempts, 2)

    def test_run_sends_now(self):
        self.create_queue()
        task = self.create("r", schedule_time=timestamp_in(DAY))
        self.assertEqual(self.client.run_task(name=task.name).dispatch_count, 1)
        wait_until(lambda: self.target.count() == 1, SOON, lambda: "it was not sent")

    def test_task_retry_config(self):
        self.target.answer = lambda request: 500
        self.create_queue()
        self.create("own", retry_config={
            "max_attempts": 2, "min_backoff": duration_pb2.Duration(nanos=1_000_000)})
        wait_until(lambda: not list(self.client.list_tasks(parent=self.queue)), SOON,
                   lambda: "the task is still there")
        self.assertEqual(self.target.count(), 2)

    def batch(self, *task_ids, **fields):
        """The requests of a batch. For an empty id, the server generates one."""
        task = {"http_request": {"url": self.target.url + "/"}, "schedule_time": timestamp_in(3600)}
        return {"parent": self.queue, **fields, "requests": [
            {"parent": self.queue, "task": {**task, **({"name": f"{self.queue}/tasks/{each}"} if each else {})}}
            for each in task_ids]}

    def test_batches_are_created(self):
        self.create_queue()
        for client in (self.client, self.client_v2):
            kind = "v2" if client is self.client_v2 else "beta"
            operation = client.batch_create_tasks(request=self.batch(f"{kind}-b", "", f"{kind}-a"))
            self.assertTrue(operation.done())
            names = [task.name for task in operation.result(timeout=SOON).tasks]
            self.assertEqual((names[0], names[2]),
                             (f"{self.queue}/tasks/{kind}-b", f"{self.queue}/tasks/{kind}-a"))
            self.assertEqual(operation.metadata.state.name, "SUCCEEDED")

            some = client.batch_create_tasks(request=self.batch(f"{kind}-c", f"{kind}-a"))
            self.assertEqual(some.metadata.state.name, "PARTIALLY_SUCCEEDED")
            self.assertEqual([(index, status.code) for index, status in some.metadata.failed_requests.items()],
                             [(1, grpc.StatusCode.ALREADY_EXISTS.value[0])])
            self.assertEqual(len(some.result(timeout=SOON).tasks), 1)
        with self.assertRaises(Codes.InvalidArgument):
            self.client.batch_create_tasks(request=self.batch(*[""] * 101))

    def test_a_repeated_batch_creates_nothing(self):
        self.create_queue()
        request = self.batch("", "", request_id=str(uuid.uuid4()))
        first = self.client.batch_create_tasks(request=request)
        if v2.STRICT:
            self.assertRaisesRegex(exceptions.BadRequest, "already used", self.client.batch_create_tasks, request)
        else:
            second = self.client.batch_create_tasks(request=request)
            self.assertEqual(second.operation.name, first.operation.name)
            self.assertEqual(*([task.name for task in each.result(timeout=SOON).tasks] for each in (first, second)))
        self.assertEqual(len(list(self.client.list_tasks(parent=self.queue))), 2)

    def test_batches_are_deleted(self):
        self.create_queue()
        self.client.batch_create_tasks(request=self.batch("a", "b"))
        names = [f"{self.queue}/tasks/{each}" for each in ("a", "none", "b")]
        operation = self.client.batch_delete_tasks(request={"parent": self.queue, "names": names})
        operation.result(timeout=SOON)
        self.assertEqual(operation.metadata.state.name, "PARTIALLY_SUCCEEDED")
        self.assertEqual(list(operation.metadata.failed_requests), [1])
        self.assertEqual(list(self.client.list_tasks(parent=self.queue)), [])
        for client in (self.client, self.client_v2):
            self.assertEqual(client.get_operation({"name": operation.operation.name}), operation.operation)
        none = self.client.batch_delete_tasks(request={"parent": self.queue, "names": names})
        with self.assertRaises(exceptions.Aborted):
            none.result(timeout=SOON)

    def test_policies(self):
        asked = {"resource": self.queue, "permissions": ["cloudtasks.queues.get"]}
        if v2.STRICT:
            with self.assertRaises(exceptions.NotFound):
                self.client.test_iam_permissions(request=asked)
        else:
            self.assertEqual(list(self.client.test_iam_permissions(request=asked).permissions), [])
        self.create_queue()
        policy = self.client.get_iam_policy(request={"resource": self.queue})
        self.assertEqual(list(policy.bindings), [])
        policy.bindings.append(policy_pb2.Binding(role="roles/viewer", members=["user:a@b.c"]))
        changed = self.client.set_iam_policy(request={"resource": self.queue, "policy": policy})
        with self.assertRaises((exceptions.Aborted, exceptions.Conflict)):
            self.client.set_iam_policy(request={"resource": self.queue, "policy": policy})
        self.assertEqual(self.client_v2.get_iam_policy(request={"resource": self.queue}), changed)
        held = self.client.test_iam_permissions(
            request={"resource": self.queue, "permissions": ["cloudtasks.queues.get"]})
        self.assertEqual(list(held.permissions), ["cloudtasks.queues.get"])

    def test_locations_and_cmek(self):
        self.create_queue()
        for client in (self.client, self.client_v2):
            listed = client.list_locations(request={"name": "projects/p"})
            self.assertTrue({"l", "local"} <= {each.location_id for each in listed.locations})
            self.assertEqual(client.get_location(request={"name": PARENT}).name, PARENT)
            with self.assertRaises(exceptions.NotFound):
                client.get_location(request={"name": "projects/p/locations/nowhere"})
            config = client.get_cmek_config(name=f"{PARENT}/cmekConfig")
            self.assertEqual(config.kms_key, "")
            with self.assertRaises(exceptions.MethodNotImplemented):
                config.kms_key = "projects/p/locations/l/keyRings/r/cryptoKeys/k"
                client.update_cmek_config(cmek_config=config)

    def test_what_is_not_built_is_refused_by_name(self):
        with self.assertRaises(exceptions.MethodNotImplemented) as refused:
            self.create_queue(type_=tasks_v2beta3.Queue.Type.PULL)
        self.assertIn("queue.type", str(refused.exception))


class Restart(unittest.TestCase):
    def test_a_batch_survives_a_kill(self):
        name = f"{PARENT}/queues/q"
        request = {"parent": name, "request_id": str(uuid.uuid4()), "requests": [
            {"parent": name, "task": {"http_request": {"url": "http://h/"}, "schedule_time": timestamp_in(3600)}}
            for _ in range(100)]}
        with scratch() as data:
            server = Server(BINARY, data).start()
            client = client_of(server)
            client.create_queue(parent=PARENT, queue={"name": name})
            created = client.batch_create_tasks(request=request).result(timeout=SOON).tasks
            server.kill()
            server = Server(BINARY, data).start()
            client = client_of(server)
            try:
                if v2.STRICT:
                    self.assertRaisesRegex(exceptions.BadRequest, "already used", client.batch_create_tasks, request)
                else:
                    again = client.batch_create_tasks(request=request).result(timeout=SOON).tasks
                    self.assertEqual([task.name for task in again], [task.name for task in created])
                self.assertEqual(len(list(client.list_tasks(parent=name))), 100)
            finally:
                server.stop()

    def test_what_v2beta3_sets_survives_a_kill(self):
        name = f"{PARENT}/queues/q"
        with scratch() as data:
            server = Server(BINARY, data).start()
            client = client_of(server)
            client.create_queue(parent=PARENT, queue={
                "name": name, "rate_limits": {"max_burst_size": 7},
                "task_ttl": seconds(20 * DAY), "tombstone_ttl": seconds(7200)})
            policy = client.set_iam_policy(request={"resource": name, "policy": policy_pb2.Policy(
                bindings=[policy_pb2.Binding(role="roles/viewer", members=["user:a@b.c"])])})
            before = client.get_queue(name=name)
            server.kill()
            server = Server(BINARY, data).start()
            client = client_of(server)
            try:
                self.assertEqual(client.get_queue(name=name), before)
                self.assertEqual(client.get_iam_policy(request={"resource": name}), policy)
            finally:
                server.stop()
