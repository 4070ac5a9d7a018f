# SPDX-License-Identifier: Apache-2.0
"""Differences from Google's Cloud Tasks that `--strict` removes. Each test calls a server in each mode.

Like differences_test.py, this file is a source of docs/reference/differences-tasks.md. After a change:

    tools/differences.py --write
"""

import contextlib
import dataclasses
import datetime
import pathlib
import unittest

import grpc
from google.api_core import exceptions
from google.cloud import tasks_v2
from google.cloud.tasks_v2.services.cloud_tasks.transports import CloudTasksGrpcTransport
from google.iam.v1 import policy_pb2
from google.protobuf import field_mask_pb2

from calls import send_request
from options import BINARY
from server import Server, Target, scratch, wait_until

PARENT = "projects/p/locations/l"
SOON = 20
ACCOUNT = {"service_account_email": "worker@p.iam.gserviceaccount.com"}
URL = "https://example.invalid/"  # only for tasks in paused queues
MODES = []


@dataclasses.dataclass
class Mode:
    server: Server
    client: tasks_v2.CloudTasksClient
    queue: str = ""

    def create(self, **request):
        return self.client.create_task(parent=self.queue, task={"http_request": {"url": URL, **request}})

    def update(self, paths, **fields):
        return self.client.update_queue(queue={"name": self.queue, **fields},
                                        update_mask=field_mask_pb2.FieldMask(paths=paths))

    def batch(self, *task_ids, request_id="", url=URL):
        return self.client.batch_create_tasks(request={"parent": self.queue, "request_id": request_id, "requests": [
            {"parent": self.queue, "task": {"name": each and f"{self.queue}/tasks/{each}", "http_request": {"url": url}}}
            for each in task_ids]})

    def lines_of(self, rule):
        text = pathlib.Path(self.server.data_dir + ".out").read_text()
        return [line for line in text.splitlines() if f" rule={rule} " in line]


def setUpModule():
    stack = contextlib.ExitStack()
    unittest.addModuleCleanup(stack.close)
    for arguments in ([], ["--strict"]):
        server = Server(BINARY, stack.enter_context(scratch()), *arguments).start()
        stack.callback(server.stop)
        channel = stack.enter_context(grpc.insecure_channel(server.address))
        MODES.append(Mode(server, tasks_v2.CloudTasksClient(transport=CloudTasksGrpcTransport(channel=channel))))


class BothModes(unittest.TestCase):
    def setUp(self):
        self.default, self.strict = MODES
        for mode in MODES:
            mode.queue = f"{PARENT}/queues/{self._testMethodName.replace('_', '-')}"
            mode.client.create_queue(parent=PARENT, queue={"name": mode.queue})
            mode.client.pause_queue(name=mode.queue)

    def logged_once(self, rule, text):
        wait_until(lambda: self.default.lines_of(rule), SOON, lambda: f"{rule} is not logged")
        (line,) = self.default.lines_of(rule)
        self.assertIn(text, line)
        self.assertEqual(self.strict.lines_of(rule), [])

    def refused(self, rule, *calls, error=exceptions.InvalidArgument):
        for call in calls:
            call(self.default)
            with self.assertRaises(error):
                call(self.strict)
        self.logged_once(rule, "Google would refuse this")

    def differs(self, rule, call, by_default, when_strict):
        self.assertEqual([call(mode) for mode in MODES], [by_default, when_strict])
        self.logged_once(rule, "Google would handle this differently")

    def target(self):
        """A receiver for the tasks of both queues, which are resumed."""
        target = Target()
        self.addCleanup(target.close)
        for mode in MODES:
            mode.client.resume_queue(name=mode.queue)
        return target


class Strict(BothModes):
    """Differences that `--strict` removes

    The column "Sluice" shows the default behaviour, and the server logs the first time that each case occurs. With
    [`--strict`](configuration.md#strict-mode), Sluice behaves like Google instead. "Refused" means INVALID_ARGUMENT,
    unless the row gives another status.
    """

    def test_name_of_a_deleted_queue(self):
        """The name of a queue that was deleted in the last three days
        Google: is refused with FAILED_PRECONDITION.
        Sluice: can be reused, unless `limits.queue_name_reservation` is set.
        """
        def recreate(mode):
            mode.client.delete_queue(name=mode.queue)
            mode.client.create_queue(parent=PARENT, queue={"name": mode.queue})
        self.refused("deleted-queue-name", recreate, error=exceptions.FailedPrecondition)

    def test_project_id_with_an_underscore(self):
        """A queue in a project whose id has `_`
        Google: is refused.
        Sluice: is accepted.
        """
        parent = "projects/test_project/locations/l"
        self.refused("project-id", lambda mode: mode.client.create_queue(parent=parent, queue={"name": f"{parent}/queues/q"}))

    def test_far_schedule_time(self):
        """A task that is scheduled more than 30 days ahead
        Google: is refused.
        Sluice: is accepted if the queue's `task_ttl` is at least one day longer than the delay.
        """
        def create(mode):
            send_request(mode.server.address, "PATCH", f"/v2beta3/{mode.queue}?updateMask=taskTtl", {"taskTtl": f"{40 * 86400}s"})
            due = datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=35)
            mode.client.create_task(parent=mode.queue, task={"http_request": {"url": URL}, "schedule_time": due})
        self.refused("schedule-ahead", create)

    def test_empty_mask(self):
        """An update mask that is present but empty
        Google: changes nothing.
        Sluice: replaces all fields.
        """
        self.differs("empty-mask", lambda mode: mode.update([], retry_config={"max_attempts": 3})
                     .retry_config.max_attempts, 3, 100)
        without_mask = self.strict.client.update_queue(
            queue={"name": self.strict.queue, "retry_config": {"max_attempts": 3}})
        self.assertEqual(without_mask.retry_config.max_attempts, 3)

    def test_camel_case_mask(self):
        """A camelCase path in an update mask over gRPC
        Google: is refused.
        Sluice: is accepted.
        """
        self.refused("camel-case-mask", lambda mode: mode.update(["retryConfig"]))

    def test_target_outside_the_mask(self):
        """An invalid `http_target` outside the update mask
        Google: is refused.
        Sluice: is ignored.
        """
        self.refused("target-outside-mask",
                     lambda mode: mode.update(["retry_config"], http_target={"uri_override": {"host": ""}}),
                     lambda mode: mode.update(["http_target.http_method"], http_target={"oidc_token": {}}))
        valid = self.strict.update(["retry_config"], http_target={"uri_override": {"host": "h"}})
        self.assertNotIn("http_target", valid)

    def test_empty_uri_override(self):
        """A `uri_override` without fields
        Google: is refused.
        Sluice: has no effect.
        """
        self.refused("empty-uri-override", lambda mode: mode.update(["http_target"], http_target={"uri_override": {}}))

    def test_reserved_header_overrides(self):
        """A queue's override of a reserved header, such as `Host`, `User-Agent` or `X-CloudTasks-*`
        Google: is refused.
        Sluice: is stored, but never replaces a header that the service sets.
        """
        self.refused("reserved-header-override", *(
            lambda mode, name=name: mode.update(["http_target"], http_target={
                "header_overrides": [{"header": {"key": name, "value": "1"}}]})
            for name in ("Host", "user-agent", "X-CloudTasks-Own", "X-Google-A", "Content-Length")))

    def test_fractional_retry_duration(self):
        """A fraction of a second in `max_retry_duration`
        Google: is refused.
        Sluice: is truncated.
        """
        self.refused("fractional-retry-duration",
                     lambda mode: mode.update(["retry_config"], retry_config={"max_retry_duration": "12.5s"}))

    def test_enum_number_in_a_filter(self):
        """A number for an enum in a filter, such as `state: 2`
        Google: is refused.
        Sluice: is accepted.
        """
        self.refused("enum-number-in-filter",
                     lambda mode: mode.client.list_queues(request={"parent": PARENT, "filter": "state: 2"}))

    def test_token_account(self):
        """A token for an account that is not an email address
        Google: is refused.
        Sluice: is accepted.
        """
        token = {"service_account_email": "worker"}
        self.refused("token-account", lambda mode: mode.create(oidc_token=token),
                     lambda mode: mode.update(["http_target"], http_target={"oauth_token": token}))

    def test_oauth_token_host(self):
        """A task with an OAuth token, unless its URL is `https://*.googleapis.com`
        Google: is refused.
        Sluice: is accepted.
        """
        self.refused("oauth-token-host", *(
            lambda mode, url=url: mode.create(url=url, oauth_token=ACCOUNT)
            for url in (URL, "http://run.googleapis.com/", "https://run.googleapis.com@example.invalid/")))
        self.strict.create(url="https://run.googleapis.com:443/v2", oauth_token=ACCOUNT)

    def test_oidc_token_without_tls(self):
        """A task with an OIDC token and an `http://` URL to another machine
        Google: is refused.
        Sluice: is accepted.
        """
        self.refused("token-without-tls", lambda mode: mode.create(url="http://example.invalid/", oidc_token=ACCOUNT))

    def test_dropped_headers(self):
        """The task headers `Via`, `From`, `Accept-Encoding`, `X-Forwarded-For` and `X-Google`, and header lines of 8 KiB or more
        Google: are dropped.
        Sluice: are sent.
        """
        headers = {"Via": "1.1 edge", "X-Long": "x" * 8192}
        self.differs("dropped-header", lambda mode: sorted(mode.create(headers=headers).http_request.headers),
                     ["User-Agent", "Via", "X-Long"], ["User-Agent"])

    def test_repeated_request_id(self):
        """A batch with the `request_id` of an earlier one, even of one whose task names were all in use
        Google: is refused.
        Sluice: returns the earlier operation, with only the names and times of its tasks. A call that failed can be retried.
        """
        for mode in MODES:
            mode.batch("a", request_id="first")
            with self.assertRaises(exceptions.AlreadyExists):
                mode.batch("a", request_id="taken")
            with self.assertRaises(exceptions.InvalidArgument):
                mode.batch("not valid", request_id="invalid")
            mode.batch("b", request_id="invalid")

        def delete(mode):
            mode.client.batch_delete_tasks(
                request={"parent": mode.queue, "names": [f"{mode.queue}/tasks/b"], "request_id": "delete"})
        for mode in MODES:
            delete(mode)
        self.refused("repeated-request-id", lambda mode: mode.batch("", request_id="first"),
                     lambda mode: mode.batch("c", request_id="taken"), delete)
        self.assertEqual([len(list(mode.client.list_tasks(parent=mode.queue))) for mode in MODES], [2, 1])

    def test_duplicate_name_in_a_batch(self):
        """A task name that occurs twice in a batch
        Google: is refused, with the whole batch.
        Sluice: fails at its second occurrence.
        """
        self.refused("duplicate-name-in-batch", lambda mode: mode.batch("a", "a"),
                     lambda mode: mode.client.batch_delete_tasks(parent=mode.queue, names=[f"{mode.queue}/tasks/a"] * 2))

    def test_failed_batch(self):
        """A batch for a queue that does not exist, or with only invalid tasks
        Google: returns a failed operation with neither a response nor an error, which client libraries cannot handle.
        Sluice: returns a failed operation with the error of its first task.
        """
        def outcome(mode):
            batch = mode.batch("", url="ftp://h/")
            return batch.metadata.state.name, batch.operation.WhichOneof("result")
        self.differs("failed-batch", outcome, ("FAILED", "error"), ("FAILED", None))

    def test_queue_yaml_without_a_rate(self):
        """A push queue without `rate` in `queue.yaml`
        Google: is refused.
        Sluice: gets the rate 5/s.
        """
        with scratch() as data:
            config = pathlib.Path(data + ".yaml")
            config.write_text("queue:\n- name: mail\n")
            server = Server(BINARY, data, "--config", str(config)).start()
            server.stop()
            self.assertIn("rule=queue-yaml-rate", server.output())
            with self.assertRaisesRegex(AssertionError, "ended with 2"):
                Server(BINARY, data, "--config", str(config), "--strict").start()

    def test_redirects(self):
        """A redirect from an HTTP target
        Google: is followed; after 301 and 302, a POST becomes a GET without a body.
        Sluice: fails the attempt. With `dispatch.follow_redirects` it is followed, and a POST keeps its body.
        """
        def requests(mode):
            target = self.target()
            target.answer = lambda request: (302, {"Location": "new"}) if request.path == "/old" else 200
            mode.update(["retry_config"], retry_config={"max_attempts": 1})
            mode.create(url=target.url + "/old", body=b"order")
            wait_until(lambda: not list(mode.client.list_tasks(parent=mode.queue)), SOON, lambda: "the task remains")
            return [(each.method, each.path) for each in target.requests]
        self.differs("redirect", requests, [("POST", "/old")], [("POST", "/old"), ("GET", "/new")])

    def test_query_override(self):
        """A query override with `IF_NOT_EXISTS`, for a URL that has a path and no query
        Google: is not applied.
        Sluice: is applied.
        """
        def path(mode):
            target = self.target()
            mode.update(["http_target"], http_target={"uri_override": {
                "query_override": {"query_params": "k=1"}, "uri_override_enforce_mode": "IF_NOT_EXISTS"}})
            mode.create(url=target.url + "/own")
            wait_until(target.count, SOON, lambda: "the task did not arrive")
            return target.requests[0].path
        self.differs("override-query", path, "/own?k=1", "/own")

    def test_method_override(self):
        """A task with a body in a queue that overrides the method with GET
        Google: fails at each attempt.
        Sluice: is sent without its body.
        """
        counts = []
        for mode in MODES:
            target = self.target()
            mode.update(["http_target", "retry_config"], http_target={"http_method": "GET"},
                        retry_config={"max_attempts": 1})
            mode.create(url=target.url, body=b"order")
            wait_until(lambda mode=mode: not list(mode.client.list_tasks(parent=mode.queue)), SOON,
                       lambda: "the task remains")
            counts.append(target.count())
        self.assertEqual(counts, [1, 0])
        self.logged_once("override-body", "Google would refuse this")

    def test_policy(self):
        """A policy with a malformed role or member, or with a condition
        Google: is refused.
        Sluice: is stored.
        """
        valid = {"role": "roles/cloudtasks.viewer", "members": ["user:ann@shop.example"]}
        for rule, change in (("iam-role", {"role": "viewer"}), ("iam-member", {"members": ["ann@shop.example"]}),
                             ("iam-condition", {"condition": {"title": "t", "expression": "true"}})):
            policy = policy_pb2.Policy(version=3, bindings=[{**valid, **change}])
            self.refused(rule, lambda mode, policy=policy: mode.client.set_iam_policy(
                request={"resource": mode.queue, "policy": policy}))

    def test_tested_permissions(self):
        """`TestIamPermissions` without permissions, with one that queues do not have, or for a missing queue
        Google: is refused; for the missing queue with NOT_FOUND.
        Sluice: does not return these permissions.
        """
        def test(permissions, suffix=""):
            return lambda mode: mode.client.test_iam_permissions(
                request={"resource": mode.queue + suffix, "permissions": permissions})
        self.refused("iam-permissions", test([]), test(["compute.disks.list"]))
        self.refused("iam-missing-queue", test(["cloudtasks.tasks.run"], "-none"), error=exceptions.NotFound)


class SameInBothModes(BothModes):
    """Surprising behaviour that matches Google

    In these cases, Sluice does what public recordings of Google's service show, with or without `--strict`.
    """

    def test_tokens_of_a_task(self):
        """The token settings that a returned task shows
        Sluice: the queue's token if it has one, and otherwise the task's own, with the default audience or scope filled in.
        """
        for mode in MODES:
            name = mode.create(oidc_token=ACCOUNT).name
            self.assertEqual(mode.client.get_task(name=name).http_request.oidc_token.audience, URL)
            mode.update(["http_target"], http_target={"oauth_token": {"service_account_email": "queue@p.example"}})
            for task in (mode.create(), mode.client.get_task(name=name), *mode.client.list_tasks(parent=mode.queue),
                         *mode.batch("").result().tasks):
                self.assertEqual(task.http_request.oauth_token, tasks_v2.OAuthToken(
                    service_account_email="queue@p.example", scope="https://www.googleapis.com/auth/cloud-platform"))

    def test_run_task(self):
        """The result of `RunTask`
        Sluice: has the earlier `schedule_time`, which the attempt sends as its ETA, and no dispatch time.
        """
        for mode in MODES:
            target = self.target()
            when = {"seconds": int(mode.create(url=target.url).create_time.timestamp()) + 3600}
            task = mode.client.create_task(parent=mode.queue, task={
                "http_request": {"url": target.url + "/run"}, "schedule_time": when})
            ran = mode.client.run_task(name=task.name)
            self.assertEqual((ran.schedule_time, ran.last_attempt, "first_attempt" in ran),
                             (task.schedule_time, tasks_v2.Attempt(schedule_time=when), False))
            wait_until(lambda target=target: target.count() == 2, SOON, lambda: "the tasks did not arrive")
            self.assertEqual([each.header("X-CloudTasks-TaskETA") for each in target.requests if each.path == "/run"],
                             [f"{when['seconds']}.000000"])

    def test_last_page(self):
        """The last page of queues or tasks
        Sluice: has a token if it has items; the next page is empty.
        """
        for mode in MODES:
            mode.create()
            self.assertEqual([len(page.tasks) for page in mode.client.list_tasks(parent=mode.queue).pages], [1, 0])
            queues = mode.client.list_queues(request={"parent": PARENT, "filter": f'Name="{mode.queue}"'})
            self.assertEqual([len(page.queues) for page in queues.pages], [1, 0])

    def test_operations(self):
        """The methods of `Operations`
        Sluice: `GetOperation` returns what the batch returned; the others fail with PERMISSION_DENIED.
        """
        for mode in MODES:
            operation = mode.batch("", request_id="import-17").operation
            self.assertEqual(operation.name, f"{PARENT}/operations/import-17")
            self.assertEqual(mode.client.get_operation({"name": operation.name}), operation)
            with self.assertRaises(exceptions.PermissionDenied):
                mode.client.transport.operations_client.delete_operation(operation.name)
