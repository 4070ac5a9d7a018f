# SPDX-License-Identifier: Apache-2.0
"""An API key reaches only its own origin, and only those who may update a resource can read its credentials.

src/dispatch/secret_headers_test.cc checks the first rule over random URLs, redirects and proxies.
"""

import json

import grpc
from google.cloud import tasks_v2

from calls import create_token, send_request
from commands import NOWHERE, QUEUES, CommandTest
from pubsub import SOON
from server import Target, wait_until

KEY = "sk-0123456789abcdef"
QUEUE, JOB = f"{QUEUES}/enrich", "projects/local/locations/local/jobs/report"
SUBSCRIPTION = "projects/local/subscriptions/pushed"


def overrides(value):
    return {"headerOverrides": [{"header": {"key": "X-Api-Key", "value": value}}, {"header": {"key": "X-Team", "value": "billing"}}]}


class HeaderLines(CommandTest):
    def setUp(self):
        super().setUp()
        self.provider, self.other = self.enterContext(Target()), self.enterContext(Target())
        self.serve("--dispatch-signing-secrets", self.write_line(KEY), "--queues", "enrich", "--topics", "orders")

    def write_line(self, value):
        return self.write("secrets", f"header projects/local {self.provider.url} X-Api-Key: {value}\n")

    def test_queues_jobs_and_pushes_send_the_key_and_explain_names_it(self):
        self.sluice("tasks", "create", "enrich", self.provider.url, "--header", "X-Api-Key: of the task")
        self.sluice("tasks", "create", "enrich", self.other.url)
        self.sluice("jobs", "create", "report", "--schedule", "0 0 1 1 *", "--url", self.provider.url)
        self.sluice("jobs", "run", "report")
        self.sluice("subscriptions", "create", "pushed", "--topic", "orders", "--push-endpoint", self.provider.url)
        self.sluice("publish", "orders", "x")
        self.assertEqual([each.header("X-Api-Key") for each in self.provider.wait_for(3) + self.other.wait_for(1)], [KEY, KEY, KEY, None])
        for name in QUEUE, JOB, SUBSCRIPTION:
            self.assertIn(f"requests to {self.provider.url} get the header X-Api-Key", self.sluice("explain", name).stdout)

    def test_a_new_value_reaches_waiting_tasks_and_neither_value_is_stored_or_shown(self):
        self.provider.answer = lambda request: (401, {}, f"unknown key {request.header('X-Api-Key')}".encode())
        self.sluice("queues", "update", "enrich", "--min-backoff", "1h", "--history", "full")
        self.sluice("tasks", "create", "enrich", self.provider.url, "--id", "row")
        wait_until(lambda: "unknown key [hidden]" in self.sluice("explain", f"{QUEUE}/tasks/row").stdout, SOON, self.server.output)
        self.write_line(KEY + "#2")
        wait_until(lambda: "signing_secrets_reloaded" in self.server.output(), SOON, self.server.output)
        self.sluice("tasks", "run", "enrich/row")
        self.assertEqual(self.provider.wait_for(2)[1].header("X-Api-Key"), KEY + "#2")
        self.sluice("queues", "pause", "enrich")
        self.write("export", self.sluice("tasks", "export", "enrich").stdout)
        self.sluice("backup", self.folder / "backup")
        self.server.stop()
        self.assertEqual([path.name for path in self.folder.rglob("*") if path.is_file() and KEY.encode() in path.read_bytes()], ["secrets"])

    def test_the_url_of_a_key_gets_no_credentials_of_the_task(self):
        self.sluice("keys", "update", "enrich", "acme", "--url", self.other.url)
        headers = "Sluice-Key: acme", "X-Auth-Token: t", "x-api-key: k", "Idempotency-Key: i", "X-Partition-Key: p"
        self.sluice("tasks", "create", "enrich", self.provider.url, *(word for each in headers for word in ("--header", each)))
        [request] = self.other.wait_for(1)
        self.assertEqual([request.header(each.partition(":")[0]) for each in headers], [None, None, None, "i", "p"])

    def test_a_redirect_to_another_origin_gets_no_credentials_of_the_task(self):
        self.serve("--config", self.write("c.yaml", "dispatch: {follow_redirects: true}"))
        self.provider.answer = lambda _: (307, {"Location": self.other.url})
        self.sluice("tasks", "create", "enrich", self.provider.url, "--header", "x-api-key: k", "--header", "Idempotency-Key: i")
        [request] = self.other.wait_for(1)
        self.assertEqual((request.header("x-api-key"), request.header("Idempotency-Key")), (None, "i"))

    def test_a_file_that_is_being_rewritten_keeps_its_lines(self):
        self.write("secrets", "")
        wait_until(lambda: "signing_secrets_refused" in self.server.output(), SOON, self.server.output)
        self.sluice("tasks", "create", "enrich", self.provider.url)
        self.assertEqual(self.provider.wait_for(1)[0].header("X-Api-Key"), KEY)

    def test_a_mistyped_line_is_refused(self):
        for pattern, value in ("projects/*/queues/q", KEY), ("*", "Bearer $API_KEY"), ("*", f"{KEY}\u200b"):
            secrets = self.write("mistyped", f"header {pattern} {NOWHERE} X-Api-Key: {value}")
            self.assertIn("line 1", self.sluice("serve", "--check", "--in-memory", "--dispatch-signing-secrets", secrets, code=2).stderr)


class Declarations(CommandTest):
    def check(self, value, code):
        config = self.write("c.yaml", json.dumps({"queues": [{"name": "enrich", "http_target": overrides(value)}]}))
        done = self.sluice("serve", "--check", "--in-memory", "--config", config, code=code)
        return done.stdout + done.stderr

    def test_the_check_recommends_a_header_line_without_showing_the_key(self):
        output = self.check(KEY, 0)
        self.assertIn(f"header {QUEUE} https://HOST X-Api-Key: VALUE", output)
        self.assertNotIn(KEY, output)

    def test_an_unexpanded_variable_is_refused(self):
        self.assertIn("Sluice expands no variables", self.check("${PROVIDER_KEY}", 2))


class HiddenCredentials(CommandTest):
    def start(self, *flags):
        self.tokens = {role: create_token(self.binary, role, self.folder / "tokens") for role in ("admin", "reader")}
        bindings = [{"role": role, "members": f"serviceAccount:{role}"} for role in self.tokens]
        config = self.write("c.yaml", json.dumps({"access": {"tokens": str(self.folder / "tokens"), "bindings": bindings}}))
        self.serve("--config", config, "--topics", "orders", *flags)
        url = f"{NOWHERE}/hook?token={KEY}"
        self.ask("admin", "POST", f"/v2/{QUEUES}", {"name": QUEUE, "httpTarget": {**overrides(KEY), "uriOverride": {"queryOverride": {"queryParams": f"token={KEY}"}}}})
        job = {"name": JOB, "schedule": "0 0 1 1 *", "httpTarget": {"uri": url, "headers": {"Authorization": f"Bearer {KEY}"}}}
        self.ask("admin", "POST", f"/v1/{JOB.rpartition('/')[0]}", job)
        self.ask("admin", "PUT", f"/v1/{SUBSCRIPTION}", {"topic": "projects/local/topics/orders", "pushConfig": {"pushEndpoint": url}})

    def ask(self, role, method, path, body=None, status=200):
        return send_request(self.server.address, method, path, body, status=status, token=self.tokens[role]).text

    def test_only_a_client_that_may_update_a_resource_reads_its_credentials(self):
        self.start()
        self.ask("admin", "POST", "/admin/v1/keys:update", {"queue": QUEUE, "key": "acme", "url": f"{NOWHERE}/?token={KEY}"})
        reads = [("GET", f"/{version}/{name}") for version, name in (("v2", QUEUE), ("v2beta3", QUEUE), ("v1", JOB), ("v1", SUBSCRIPTION))]
        reads += [(method, path.rpartition("/")[0]) for method, path in reads]
        reads += [("GET", f"/admin/v1/explain/{JOB}"), ("POST", "/admin/v1/keys:list", {"queue": QUEUE, "idle": True})]
        for read in reads:
            with self.subTest(read):
                self.assertIn(KEY, self.ask("admin", *read))
                shown = self.ask("reader", *read)
                self.assertTrue("[hidden]" in shown and KEY not in shown, shown)
        self.assertNotIn(KEY, self.ask("reader", "GET", f"/admin/v1/explain/{SUBSCRIPTION}"))
        with grpc.insecure_channel(self.server.address) as channel:
            get = channel.unary_unary("/google.cloud.tasks.v2.CloudTasks/GetQueue", tasks_v2.GetQueueRequest.serialize, tasks_v2.Queue.deserialize)
            queue = get(tasks_v2.GetQueueRequest(name=QUEUE), metadata=[("authorization", f"Bearer {self.tokens['reader']}")])
        self.assertEqual([each.header.value for each in queue.http_target.header_overrides], ["[hidden]", "billing"])

    def test_a_reader_sees_the_url_of_a_task_but_not_the_credential_in_the_url_of_its_key(self):
        self.start()
        queue, own = f"{QUEUES}/hooks", "/orders/3f2504e0-4f89-11d3-9a0c-0305e82c3301"
        receiver = self.enterContext(Target(lambda request: 200 if request.body else (404, {}, f"Cannot POST {request.path}".encode())))
        self.ask("admin", "POST", f"/v2/{QUEUES}", {"name": queue, "retryConfig": {"minBackoff": "3600s"}})
        self.ask("admin", "POST", "/admin/v1/keys:update", {"queue": queue, "key": "acme", "url": f"{receiver.url}/?token={KEY}"})
        for name, key, body in ("done", "acme", "eA=="), ("failed", "acme", ""), ("plain", "other", ""):
            request = {"url": receiver.url + own, "headers": {"Sluice-Key": key}, "body": body}
            self.ask("admin", "POST", f"/v2/{queue}/tasks", {"task": {"name": f"{queue}/tasks/{name}", "httpRequest": request}})
        self.ask("admin", "POST", "/admin/v1/wait", {"names": [queue], "ignore_scheduled": True})
        self.environment["SLUICE_TOKEN_FILE"] = str(self.write("token", self.tokens["reader"]))
        for words in ("explain", f"{queue}/tasks/done"), ("explain", f"{queue}/tasks/failed"), ("tasks", "list", queue, "--completed"):
            shown = self.sluice(*words, "--json").stdout
            self.assertTrue("token=[hidden]" in shown and KEY not in shown, shown)
        self.assertEqual(self.rows("tasks", "list", queue, "--completed", "--search", KEY), [])
        self.assertNotIn("[hidden]", self.sluice("explain", f"{queue}/tasks/plain", "--json").stdout)

    def test_a_hidden_value_is_never_stored(self):
        self.start()
        for version, name, mask in ("v2", QUEUE, "httpTarget"), ("v1", JOB, "httpTarget"), ("v1", SUBSCRIPTION, "pushConfig"):
            with self.subTest(name):
                copy = json.loads(self.ask("reader", "GET", f"/{version}/{name}"))
                body = {"subscription": copy, "updateMask": mask} if name == SUBSCRIPTION else copy
                self.assertIn("[hidden]", self.ask("admin", "PATCH", f"/{version}/{name}" + ("" if name == SUBSCRIPTION else f"?updateMask={mask}"), body, 400))
                self.assertIn(KEY, self.ask("admin", "GET", f"/{version}/{name}"))

    def test_strict_mode_hides_nothing(self):
        self.start("--strict")
        self.assertIn(KEY, self.ask("reader", "GET", f"/v2/{QUEUE}"))
