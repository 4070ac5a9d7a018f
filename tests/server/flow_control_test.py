# SPDX-License-Identifier: Apache-2.0
"""One queue serves many receivers, each at its own pace."""

import json
import threading

import grpc
from google.api_core import exceptions
from google.cloud import tasks_v2
from google.cloud.tasks_v2.services.cloud_tasks.transports import CloudTasksGrpcTransport

from commands import QUEUES, CommandTest
from pubsub import SOON
from server import Target, wait_until


class FlowControlTest(CommandTest):
    def serve(self, *arguments):
        super().serve(*arguments)
        channel = self.enterContext(grpc.insecure_channel(self.server.address))
        self.client = tasks_v2.CloudTasksClient(transport=CloudTasksGrpcTransport(channel=channel))

    def target(self, response=200):
        """A target that hangs if `response` is None, until its `release` is called."""
        released = threading.Event()
        target = Target(lambda request: response or (released.wait() and 200))
        target.release = released.set
        self.addCleanup(target.close)
        self.addCleanup(target.release)
        return target

    def queue(self, name, settings=None, **limits):
        queue = {"name": f"{QUEUES}/{name}", "rate_limits": limits}
        if settings:
            queue["http_target"] = {"header_overrides": [{"header": {"key": "Sluice-Flow-Control", "value": settings}}]}
        self.client.create_queue(parent=QUEUES.removesuffix("/queues"), queue=queue)

    def create(self, queue, target, count=1, headers=None):
        task = {"http_request": {"url": target.url, "headers": headers or {}}}
        return [self.client.create_task(parent=f"{QUEUES}/{queue}", task=task) for _ in range(count)][-1]

    def receives(self, target, count):
        wait_until(lambda: target.count() >= count, SOON, lambda: f"{target.count()} of {count} requests")

    def explain(self, name):
        return self.call("GET", f"/admin/v1/explain/{name if '/' in name else f'{QUEUES}/{name}'}")

    def reasons(self, name):
        found = self.explain(name)
        return [each["reason"] for each in found["waits"] + found.get("warnings", [])]

    def wait_for_status(self, queue, status):
        wait_until(lambda: self.explain(queue)["status"] == status, SOON, lambda: self.explain(queue))

    def logs(self, text):
        wait_until(lambda: text in self.server.output(), SOON, self.server.output)

    def test_healthy_receivers_are_served_whatever_the_first_one_does(self):
        self.serve()
        cases = [(200, 1, None), ((429, {"Retry-After": "3600"}), 1, None), (503, 30, None),
                 (None, 20, "on"), (None, 20, "concurrency=5")]
        healthy = [self.target() for _ in range(5)]
        for number, (response, count, settings) in enumerate(cases):
            self.queue(f"q{number}", settings, max_dispatches_per_second=50, max_concurrent_dispatches=20)
            first = self.target(response)
            self.create(f"q{number}", first, count)
            self.receives(first, 16 if settings == "on" else 1)
            for target in healthy:
                self.create(f"q{number}", target, 20)
        for target in healthy:
            self.receives(target, 20 * len(cases))

        # A backlog is filled while its queue is paused, and judged by the order of the requests, whatever the machine's speed.
        self.queue("backlog", None, max_dispatches_per_second=50, max_concurrent_dispatches=20)
        self.client.pause_queue(name=f"{QUEUES}/backlog")
        first = self.target()
        self.create("backlog", first, 500)
        for target in healthy:
            self.create("backlog", target, 20)
        self.client.resume_queue(name=f"{QUEUES}/backlog")
        for target in healthy:
            self.receives(target, 20 * (len(cases) + 1))
        served_at = max(target.requests[-1].at for target in healthy)
        self.assertLess(sum(request.at < served_at for request in first.requests), 500)

    def test_the_rate_of_a_key_holds_across_crashes_until_it_is_raised(self):
        self.serve()
        self.queue("hooks", "rate=1/h")
        target = self.target()
        for key in "abc":
            self.create("hooks", target, headers={"sluice-key": key})
        wait_until(lambda: self.explain("hooks")["tasks"] == 0, SOON, str)
        for _ in range(5):
            self.server.kill()
            self.server = None
            self.serve()
            tasks = [self.create("hooks", target, headers={"Sluice-Key": key}) for key in "abc"]
        self.assertEqual(tasks[0].http_request.headers["Sluice-Key"], "a")
        self.assertIn("the key b is at its rate limit", self.sluice("explain", tasks[1].name).stdout)
        self.assertEqual([(row["key"], row["tasks"], row["waits"][0]["reason"]) for row in self.rows("queues", "keys", "hooks")],
                         [(key, 5, "KEY_RATE") for key in "abc"])
        self.assertEqual(target.count(), 3)
        self.sluice("wait", "--ignore-scheduled", "--timeout", "200ms", code=1)

        self.create("hooks", target, headers={"Sluice-Key": "b", "Sluice-Key-Limits": "rate=100/s"})
        self.receives(target, 9)
        self.assertFalse([name for request in target.requests for name, _ in request.headers if "sluice" in name.lower()])
        self.sluice("queues", "update", "hooks", "--flow-control", "off")
        self.receives(target, 19)

    def test_keys_are_listed_in_pages(self):
        self.serve()
        self.paused_queue("hooks")
        target = self.target()
        for key in "caebd":
            self.create("hooks", target, headers={"Sluice-Key": key})
        for size in 1, 2, 4, 5:
            keys, token = "", ""
            while token is not None:
                page = self.call("POST", "/admin/v1/keys:list", {"queue": f"{QUEUES}/hooks", "page_size": size, "page_token": token})
                self.assertLessEqual(len(page["keys"]), size)
                keys, token = keys + "".join(row["key"] for row in page["keys"]), page.get("next_page_token")
            self.assertEqual(keys, "abcde")
        self.assertIn("is paused", self.sluice("queues", "keys", "hooks", "d").stdout)
        self.assertIn("no tasks with the key", self.sluice("queues", "keys", "hooks", "D", code=1).stderr)
        self.sluice("queues", "purge", "hooks")
        self.assertEqual(self.rows("queues", "keys", "hooks"), [])

    def test_a_throttled_receiver_is_named_and_resume_ends_its_backoff(self):
        self.serve()
        self.queue("hooks", "on")
        busy = self.target((429, {"Retry-After": "3600"}))
        self.create("hooks", busy)
        self.wait_for_status("hooks", "THROTTLED")
        self.assertIn("KEY_THROTTLED", self.reasons(self.create("hooks", busy).name))
        self.assertRegex(self.sluice("explain", "queues/hooks").stdout, rf"key {busy.url[7:]} is throttled.*\(in 59m")
        self.sluice("queues", "resume", "hooks")
        self.receives(busy, 2)

    def test_a_task_that_waits_for_the_request_of_a_deleted_task_says_so(self):
        self.serve("--limits-in-flight-max", "1")
        for queue, settings, limits, reason in (
                ("ordered", "ordered", {}, "KEY_ORDER"), ("limited", "concurrency=1", {}, "KEY_CONCURRENCY"),
                ("keyed", "on", {"max_concurrent_dispatches": 1}, "KEY_CONCURRENCY"),
                ("plain", None, {"max_concurrent_dispatches": 1}, "CONCURRENCY"), ("unlimited", None, {}, "SERVER_CAPACITY")):
            with self.subTest(queue):
                target = self.target(None)
                self.queue(queue, settings, **limits)
                first, second = self.create(queue, target), self.create(queue, target)
                self.receives(target, 1)
                before = self.explain(second.name)["waits"]
                self.assertEqual(before[0]["reason"], reason)
                self.assertNotIn("deleted", json.dumps(before))

                self.client.delete_task(name=first.name)
                after = self.explain(second.name)["waits"]
                self.assertEqual([wait["reason"] for wait in after], [wait["reason"] for wait in before])
                for wait in after + self.explain(queue)["waits"]:
                    for field in "text", "brief":
                        self.assertIn("a request is still in flight although its task was deleted", wait[field])
                        self.assertNotIn("oldest", wait[field])
                self.assertEqual(target.count(), 1)
                target.release()
                self.receives(target, 2)

    def test_a_failing_task_is_named_beside_the_request_of_a_deleted_task(self):
        self.serve("--virtual-time")
        failing, hanging = self.target(500), self.target(None)
        self.queue("hooks", "ordered")
        blocker, deleted, waiting = (self.create("hooks", target, headers={"Sluice-Key": "acme"})
                                     for target in (failing, hanging, hanging))
        wait_until(lambda: self.explain(blocker.name)["state"] == "RETRYING", SOON, lambda: self.explain(blocker.name))
        self.client.run_task(name=deleted.name)
        self.receives(hanging, 1)
        self.client.delete_task(name=deleted.name)
        wait = self.explain(waiting.name)["waits"][0]
        self.assertRegex(wait["text"], f"by its failing task {blocker.name.split('/')[-1]}; .* its task was deleted")
        self.assertRegex(wait["brief"], "which is failing; .* its task was deleted")

    def test_a_stall_is_reported_and_its_attempts_can_be_cancelled(self):
        self.serve("--virtual-time", "--limits-in-flight-max", "6")
        hanging, healthy = self.target(None), self.target()
        for queue, slots in ("hooks", 5), ("neighbour", 1), ("late", 1):
            self.queue(queue, max_concurrent_dispatches=slots)
        self.create("hooks", hanging, 6)
        self.create("neighbour", hanging)
        self.receives(hanging, 6)
        late = self.create("late", healthy)
        self.call("POST", "/admin/v1/time:advance", {"by": "10s"})
        self.wait_for_status("hooks", "STALLED")
        self.assertIn("until the body of its response has ended", " ".join(self.sluice("explain", "queues/hooks").stdout.split()))
        self.assertEqual(self.reasons("late"), ["SERVER_CAPACITY"])
        self.sluice("queues", "purge", "hooks")
        self.create("hooks", hanging)
        self.assertIn("ORPHANED_ATTEMPTS", self.reasons("hooks"))
        self.assertNotIn("IN_FLIGHT", self.reasons("hooks"))
        for name in "late", late.name:
            self.assertIn("5 requests are still in flight although their tasks were deleted", self.explain(name)["waits"][0]["text"])

        self.sluice("queues", "purge", "hooks", "--cancel-attempts")
        cancelled = [request.connection for request in hanging.requests if request.header("X-CloudTasks-QueueName") == "hooks"]
        for connection in cancelled:
            connection.settimeout(SOON)
        self.assertEqual([connection.recv(1) for connection in cancelled], [b""] * 5)
        self.create("hooks", healthy)
        self.receives(healthy, 2)
        self.assertEqual((self.explain("neighbour")["in_flight"], hanging.count()), (1, 6))

    def test_the_file_the_commands_and_the_sink_set_keys_and_deadlines(self):
        overrides = [{"header": {"key": "X-Shop", "value": "1"}}, {"header": {"key": "Sluice-Flow-Control", "value": "ordered"}}]
        config = {"queues": [{"name": "hooks", "state": "PAUSED", "http_target": {"header_overrides": overrides}}]}
        self.serve("--config", str(self.write("sluice.yaml", json.dumps(config))))
        url = self.target().url
        self.sluice("queues", "update", "hooks", "--options", "deadline=20s")
        self.sluice("sink", "--from", "-", "--queue", "hooks", "--http.url", url, "--http.headers.Sluice-Key", "${customer}",
                    "--dispatch-deadline", "45s", text='{"customer": "a"}\n{"customer": "b"}\n')
        self.assertEqual([(row["key"], row["ordered"]) for row in self.rows("queues", "keys", "hooks")], [("a", True), ("b", True)])
        self.sluice("tasks", "create", "hooks", url, "--oauth-service-account-email", "a@example.com", "--oauth-token-scope", "s")
        [delayed] = self.rows("tasks", "create", "hooks", url, "--delay", "1h", "--dispatch-deadline", "10m")
        self.sluice("tasks", "create", "hooks", url, "--schedule-time", delayed["scheduleTime"],
                    "--oidc-service-account-email", "a@example.com", "--oidc-token-audience", "shop")
        tasks = self.tasks("hooks")
        self.assertEqual([task["dispatchDeadline"] for task in tasks], ["45s", "45s", "20s", "600s", "20s"])
        self.assertEqual(tasks[2]["httpRequest"]["oauthToken"]["scope"], "s")
        self.assertEqual((tasks[4]["scheduleTime"], tasks[4]["httpRequest"]["oidcToken"]["audience"]), (delayed["scheduleTime"], "shop"))

        self.assertIn("rate=5", self.sluice("queues", "update", "hooks", "--flow-control", "rate=5", code=2).stderr)
        with self.assertRaisesRegex(exceptions.InvalidArgument, "Sluice-Key-Limits.*brust"):
            self.create("hooks", self.target(), headers={"Sluice-Key-Limits": "brust=2"})
        [queue] = self.rows("queues", "update", "hooks", "--flow-control", "default", "--options", "default")
        self.assertEqual(queue["httpTarget"]["headerOverrides"], overrides[:1])
        self.logs("queue_settings_removed")

    def test_the_headers_are_ordinary_ones_when_the_feature_is_off(self):
        for queue, settings, flags in ("off", "off", []), ("strict", "rate=1/h", ["--strict"]):
            self.serve(*flags)
            self.queue(queue, settings)
            target = self.target()
            self.create(queue, target, 2, {"Sluice-Key": "a", "Sluice-Key-Limits": "anything"})
            self.receives(target, 2)
            self.assertEqual(target.requests[1].header("Sluice-Key"), "a")
            self.logs("task_header_ignored")
