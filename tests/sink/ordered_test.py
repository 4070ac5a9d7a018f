# SPDX-License-Identifier: Apache-2.0
"""`sluice sink` sends the tasks of an ordered queue in batches, and learns of the order with any role that creates tasks."""

import base64
import json
import os
import re
from unittest import mock

import examples
import maven
from calls import create_token, send_request
from commands import NOWHERE, QUEUES, CommandTest
from options import BUILD, DEPS, SOAK
from server import wait_until

QUICKLY = "--sink.recovery.initial-backoff", "1ms", "--sink.recovery.max-backoff", "2ms"
EXACTLY_ONCE = "--sink.delivery-guarantee", "exactly-once", "--checkpoint-dir", "state"
NAMED = "--task-id", "${n}"
COUNT = 400
FLINK_JOB = """
CREATE TABLE numbers (n INT) WITH ('connector' = 'datagen', 'scan.parallelism' = '1',
  'fields.n.kind' = 'sequence', 'fields.n.start' = '0', 'fields.n.end' = '{last}');
CREATE TABLE tasks (n INT) WITH (
  'connector' = 'cloud-tasks', 'endpoint' = '{address}', 'project' = 'local', 'location' = 'local', 'queue' = 'q',
  'http.url' = '{url}', 'format' = 'json', 'sink.delivery-mode' = 'java', 'sink.parallelism' = '1'
);
INSERT INTO tasks SELECT n FROM numbers;
"""


class OrderedTest(CommandTest):
    token = None

    def call(self, method, path, body=None):
        return send_request(self.server.address, method, path, body, token=self.token).json()

    def order_queue(self):
        self.paused_queue("q")
        self.sluice("queues", "update", "q", "--ordered")

    def sink(self, *flags, count=COUNT, queue="q", **options):
        self.write("in", "".join(f'{{"n": {n}}}\n' for n in range(count)))
        return self.sluice("sink", "--from", "in", "--queue", queue, "--http.url", NOWHERE, *QUICKLY, *flags, **options).stderr

    def numbers(self):
        return [json.loads(base64.b64decode(task["httpRequest"]["body"]))["n"] for task in self.tasks("q")]

    def batches(self, code="OK"):
        metrics = send_request(self.server.address, "GET", "/metrics", token=self.token).text
        return sum(int(line.split()[-1]) for line in re.findall(r'^sluice_rpcs_total.*"BatchCreateTasks".*', metrics, re.M)
                   if f'"{code}"' in line)


class Batches(OrderedTest):
    def test_a_lost_response_repeats_no_task(self):
        self.serve("--enable-fault-injection")
        self.order_queue()
        for flags in (), NAMED, EXACTLY_ONCE:
            self.sluice("queues", "purge", "q")
            self.call("POST", "/admin/v1/faults", {"method": "BatchCreateTasks", "when": "after_commit", "action": "fail", "count": 2})
            self.sink(*flags)
            self.assertEqual(self.numbers(), list(range(COUNT)), flags)
        self.assertEqual(self.batches("UNAVAILABLE"), 6)
        self.assertNotIn("would_refuse", self.server.output())

    def test_a_second_run_creates_only_the_new_tasks_and_a_queue_without_order_gets_no_batch(self):
        self.serve()
        self.order_queue()
        self.sink(*NAMED, count=250)
        self.assertIn(" 150 tasks created", self.sink(*NAMED))
        self.assertEqual(self.numbers(), list(range(COUNT)))
        before = self.batches()
        self.assertGreater(before, 0)
        self.paused_queue("plain")
        self.sink(queue="plain")
        self.assertEqual(self.batches(), before)

    def test_a_strict_server_refuses_batches_and_gets_single_creates(self):
        self.serve("--strict")
        self.order_queue()
        self.sink(count=150)
        self.assertEqual((self.numbers(), self.batches()), (list(range(150)), 0))
        self.assertIn(self.batches("INVALID_ARGUMENT"), range(1, 8))

    def test_without_batches_few_tasks_wait_for_a_stop(self):
        self.serve("--strict", "--enable-fault-injection")
        self.order_queue()
        self.call("POST", "/admin/v1/faults", {"method": "CreateTask", "when": "before_commit", "action": "delay", "duration": "5ms"})
        self.write("in", "".join(f'{{"n": {n}}}\n' for n in range(5000)))
        process = self.spawn("sink", "--from", "in", "--queue", "q", "--http.url", NOWHERE, "--checkpoint-dir", "state")
        wait_until(lambda: len(self.tasks("q")) >= 20, 60, lambda: self.read("out"))
        process.terminate()
        before = len(self.tasks("q"))
        process.wait(60)
        self.assertLess(len(self.tasks("q")) - before, 300)


class Enqueuer(OrderedTest):
    """`shop` has Google's role for producers, and may use the accounts of shop.example. `bank` has it in another project."""

    def setUp(self):
        super().setUp()
        self.tokens = {name: create_token(self.binary, name, self.folder / "tokens") for name in ("root", "shop", "bank")}
        self.token = self.tokens["root"]
        self.environment["SLUICE_TOKEN_FILE"] = str(self.write("token", self.token))
        accounts = ["mail@shop.example", "root@bank.example"]
        self.serve("--config", str(self.write("server.yaml", json.dumps({
            "tokens": {"service_accounts": accounts},
            "access": {"tokens": str(self.folder / "tokens"), "bindings": [
                {"role": "admin", "members": "serviceAccount:root"},
                {"role": "roles/cloudtasks.enqueuer", "members": "serviceAccount:shop", "resources": "projects/local"},
                {"role": "roles/cloudtasks.enqueuer", "members": "serviceAccount:bank", "resources": "projects/other"},
                {"role": "roles/iam.serviceAccountUser", "members": "serviceAccount:shop",
                 "resources": "projects/-/serviceAccounts/*@shop.example"}]}}))))
        self.order_queue()
        self.write("token", self.tokens["shop"])

    def test_the_sink_keeps_the_order_without_a_refused_call(self):
        self.assertNotIn("warning", self.sink())
        self.assertEqual(self.numbers(), list(range(COUNT)))
        self.assertGreater(self.batches(), 0)
        self.assertNotIn("lacks", self.server.output())

    def test_so_does_the_java_delivery_for_flink(self):
        if not SOAK:
            self.skipTest("needs --soak")
        flink = maven.Sink("2", BUILD, DEPS / "flink/repository")
        job = self.write("job.sql", FLINK_JOB.format(last=COUNT - 1, address=self.server.address, url=NOWHERE))
        with mock.patch.dict(os.environ, SLUICE_TOKEN_FILE=self.environment["SLUICE_TOKEN_FILE"]):
            examples.run_program(flink, "SqlFile", flink.classpath(is_sql=True), str(job))
        self.assertEqual(self.numbers(), list(range(COUNT)))
        self.assertGreater(self.batches(), 0)

    def test_it_learns_the_order_and_nothing_else(self):
        def get(who, query, status=200):
            return send_request(self.server.address, "GET", f"/v2beta3/{QUEUES}/q{query}", token=self.tokens[who], status=status).json()

        def target(**headers):
            return {"httpTarget": {"headerOverrides": [{"header": {"key": key.replace("_", "-"), "value": value}}
                                                       for key, value in headers.items()]}}

        question = "?readMask=httpTarget.headerOverrides"
        for flow, answer in ("rate=5/s", {}), ("rate=5/s ordered", target(Sluice_Flow_Control="ordered")):
            settings = target(X_Api_Key="secret", Sluice_Flow_Control=flow)
            self.call("PATCH", f"/v2/{QUEUES}/q?updateMask=httpTarget", settings)
            self.assertEqual(get("shop", question), answer)
            self.assertEqual(get("root", question), settings)
        for who, query in ("shop", ""), ("shop", "?readMask=httpTarget"), ("shop", f"{question},name"), ("bank", question):
            get(who, query, 403)

    def test_nothing_overtakes_a_task_that_is_denied_for_its_service_account(self):
        tasks = [{"httpRequest": {"url": NOWHERE, "oidcToken": {"serviceAccountEmail": account}}}
                 for account in ("mail@shop.example", "root@bank.example", "mail@shop.example")]
        batch = {"requestId": "ordered:1", "requests": [{"parent": f"{QUEUES}/q", "task": task} for task in tasks]}
        done = send_request(self.server.address, "POST", f"/v2/{QUEUES}/q/tasks:batchCreate", batch, token=self.tokens["shop"]).json()
        self.assertEqual({index: each["code"] for index, each in done["metadata"]["failedRequests"].items()}, {"1": 7, "2": 10})
        self.assertEqual(len(self.tasks("q")), 1)
