# SPDX-License-Identifier: Apache-2.0
"""What the log and the metrics tell an operator, and what they keep secret."""

import base64
import json
import os
import pathlib
import re
import signal
import time

import grpc
from google.cloud import tasks_v2

from calls import send_request
from certificates import Authority
from commands import NOWHERE, QUEUES, CommandTest
from pubsub import SOON, metric
from server import Target, wait_until

ALERTS = pathlib.Path(__file__).resolve().parents[2] / "packaging/monitoring/alerts.yaml"
HOOKS = f"{QUEUES}/hooks"


class Audit(CommandTest):
    def setUp(self):
        super().setUp()
        self.tokens = {name: self.sluice("token", "create", name, "--file", "tokens").stdout.strip() for name in ("admin", "reader", "monitor")}
        bindings = [{"role": name, "members": [f"serviceAccount:{name}"], "resources": [HOOKS if name == "reader" else "*"]} for name in self.tokens]
        config = self.write("config.json", json.dumps({"access": {"tokens": str(self.folder / "tokens"), "bindings": bindings}}))
        self.serve("--config", config, "--log-format", "json")
        self.environment["SLUICE_TOKEN_FILE"] = str(self.write("token", self.tokens["admin"]))

    def send(self, role, path, body=None):
        return send_request(self.server.address, "GET" if body is None else "POST", path, body, status=None, token=self.tokens[role])

    def fill(self, ids, queue="hooks"):
        for each in ids:
            self.sluice("tasks", "create", queue, NOWHERE, "--id", each, "--delay", "1h")

    def events(self):
        self.server.stop()
        events = [json.loads(line) for line in self.read("data.out").splitlines() if '"audit"' in line]
        self.assertEqual({(each["caller"], each["address"].partition(":")[0]) for each in events}, {("serviceAccount:admin", "127.0.0.1")})
        return [(each["action"], each["resource"].rpartition("/")[2], each["removed"], each["queued"]) for each in events]

    def test_changes_of_queues_from_all_apis(self):
        self.sluice("queues", "create", "hooks")
        self.sluice("queues", "pause", "hooks")
        self.fill("abcdef")
        self.sluice("tasks", "bulk", "expedite", "hooks", "--all", "--yes")
        self.sluice("tasks", "delete", "hooks/a")
        self.send("admin", f"/v2beta3/{HOOKS}/tasks:batchDelete", {"names": [f"{HOOKS}/tasks/{each}" for each in "abc"]})
        self.assertEqual(self.send("reader", f"/v2/{HOOKS}:purge", {}).status, 403)
        with grpc.insecure_channel(self.server.address) as channel:
            purge = channel.unary_unary("/google.cloud.tasks.v2.CloudTasks/PurgeQueue", tasks_v2.PurgeQueueRequest.serialize)
            purge(tasks_v2.PurgeQueueRequest(name=HOOKS), metadata=[("authorization", f"Bearer {self.tokens['admin']}")])
        for ids, command in ("gh", "queues purge hooks --cancel-attempts"), ("i", "tasks bulk delete hooks --all --yes"), ("j", "queues delete hooks"):
            self.fill(ids)
            self.sluice(*command.split())
        self.sluice("queues", "delete", "hooks", code=1)
        self.sluice("backup", "copy")
        self.assertEqual(self.events(), [
            ("CreateQueue", "hooks", 0, 0), ("PauseQueue", "hooks", 0, 0), ("tasks:expedite", "hooks", 0, 6), ("DeleteTask", "a", 1, 0),
            ("BatchDeleteTasks", "hooks", 2, 0), ("PurgeQueue", "hooks", 3, 0), ("queues:purge", "hooks", 2, 0),
            ("tasks:delete", "hooks", 1, 0), ("DeleteQueue", "hooks", 1, 0), ("backup", "", 0, 0)])

    def test_changes_of_subscriptions(self):
        self.sluice("topics", "create", "orders")
        self.sluice("subscriptions", "create", "billing", "--topic", "orders")
        for change in (lambda: self.sluice("subscriptions", "purge", "billing"),
                       lambda: self.send("admin", "/admin/v1/messages:delete", {"subscription": "projects/local/subscriptions/billing", "all": True}),
                       lambda: self.sluice("subscriptions", "delete", "billing")):
            self.sluice("publish", "orders", "-", text="a\nb\n")
            change()
        self.assertEqual(self.events(), [("CreateTopic", "orders", 0, 0), ("CreateSubscription", "billing", 0, 0), ("Seek", "billing", 2, 0),
                                         ("messages:delete", "billing", 2, 0), ("DeleteSubscription", "billing", 2, 0)])

    def test_changes_of_single_messages(self):
        self.sluice("topics", "create", "orders", "failed", "--message-retention-duration", "1h")
        self.sluice("subscriptions", "create", "billing", "--topic", "orders", "--dead-letter-topic", "failed", "--min-retry-delay", "10m")
        self.sluice("publish", "orders", "a")
        self.sluice("pull", "billing", "--nack")
        self.sluice("subscriptions", "seek", "billing", "--time", "1h", "--dry-run")
        for action in "retry", "set-aside":
            self.send("admin", f"/admin/v1/messages:{action}", {"subscription": "projects/local/subscriptions/billing", "all": True})
        self.assertEqual(self.events()[3:], [("messages:retry", "billing", 0, 1), ("messages:set-aside", "billing", 1, 0)])

    def test_roles_limit_the_search_and_the_bulk_actions(self):
        self.sluice("queues", "create", "hooks", "other")
        for queue in "hooks", "other":
            self.fill("ab", queue)
            self.sluice("tasks", "delete", f"{queue}/b")
        for each in "ab":
            self.assertEqual([len(self.send(role, "/admin/v1/tasks:find", {"id": each}).json()["tasks"]) for role in self.tokens], [2, 1, 0])
        search = {"queue": f"{QUEUES}/other", "text": "paused.test", "page_size": 1}
        page_token = self.send("admin", "/admin/v1/tasks:search", search).json()["next_page_token"]
        self.assertEqual(self.send("reader", "/admin/v1/tasks:search", {**search, "page_token": page_token}).status, 403)
        found = self.send("reader", "/admin/v1/tasks:search", {**search, "queue": HOOKS, "page_token": page_token}).json()["tasks"]
        self.assertEqual([task["name"] for task in found], [f"{HOOKS}/tasks/b"])
        self.assertEqual(self.send("reader", "/admin/v1/tasks:search", {"queue": HOOKS, "text": f"{QUEUES}/other/tasks/a"}).json()["tasks"], [])
        for verb in "replay", "delete", "expedite":
            self.assertEqual(self.send("reader", f"/admin/v1/tasks:{verb}", {"queue": HOOKS, "ids": ["1"]}).status, 403)
        paths = "/metrics", "/healthz", f"/v2/{HOOKS}", f"/admin/v1/explain/{HOOKS}"
        self.assertEqual([self.send("monitor", path).status for path in paths], [200, 200, 403, 403])

    def test_a_damaged_token_file_shows_in_the_metrics(self):
        self.write("tokens", "nonsense")
        wait_until(lambda: 'sluice_reload_failed{source="access"} 1' in self.send("monitor", "/metrics").text, SOON, self.server.output)


class Secrets(CommandTest):
    def test_an_echo_reveals_neither_the_path_in_the_log_nor_the_token_in_the_response(self):
        secret = "q7Zk2LmX9pTb4VwR8sNc1YdE"
        echo = self.enterContext(Target(lambda request: (500, {}, f"Cannot POST {request.path} as {request.header('Authorization')}".encode())))
        url = f"{echo.url}/services/{secret}"
        self.serve("--topics", "orders", "--log-level", "debug", "--dispatch-response-bytes-max", "200")
        self.call("POST", f"/v2/{QUEUES}", {"name": HOOKS, "retryConfig": {"maxAttempts": 1}, "stackdriverLoggingConfig": {"samplingRatio": 1}})
        self.sluice("tasks", "create", "hooks", url, "--id", "a", "--oidc-service-account-email", "a@example.com")
        self.call("PUT", "/v1/projects/local/subscriptions/push", {
            "topic": "projects/local/topics/orders", "pushConfig": {"pushEndpoint": url, "oidcToken": {"serviceAccountEmail": "a@example.com"}}})
        self.sluice("publish", "orders", "x")
        for event in "task_gave_up", "push_failed", " attempt ":
            self.wait_for(event, "data.out")
        self.assertNotIn(secret, self.read("data.out"))
        for name in f"{HOOKS}/tasks/a", "subscriptions/push":
            explanation = self.sluice("explain", name).stdout
            self.assertIn("as Bearer [hidden]", explanation)
            self.assertNotIn("eyJ", explanation)
        self.assertEqual(metric(self.server, "sluice_queue_attempts_failed_total", HOOKS), 1)

    def test_the_log_quotes_no_response(self):
        echo = self.enterContext(Target(lambda request: (500, {}, f"Cannot POST {request.path} with ".encode() + request.body)))
        moved = self.enterContext(Target(lambda request: (302, {"Location": f"/login?next={request.path}"})))
        path = "/s3cret-in-path?key=s3cret-in-query"
        override = {"uriOverride": {"pathOverride": {"path": "/s3cret-in-path"}, "queryOverride": {"queryParams": "key=s3cret-in-query"}}}
        self.serve("--log-level", "debug", "--dispatch-response-bytes-max", "200")
        for queue, url, target in ("task", echo.url + path, {}), ("moved", moved.url + path, {}), ("queue", echo.url, override), ("key", echo.url, {}):
            self.call("POST", f"/v2/{QUEUES}", {"name": f"{QUEUES}/{queue}", "retryConfig": {"maxAttempts": 1}, "httpTarget": target})
            if queue == "key":
                self.sluice("keys", "update", queue, "acme", "--url", echo.url + path)
            self.sluice("tasks", "create", queue, url, "--header", "Sluice-Key: acme", "--body-raw", "s3cret-in-body")
            for event in "attempt_failed", "task_gave_up":
                with self.subTest(queue=queue, event=event):
                    line = wait_until(lambda pattern=f"{event} queue={QUEUES}/{queue} .*": re.search(pattern, self.read("data.out")),
                                      SOON, self.server.output)
                    self.assertNotRegex(line[0], "Cannot POST|/login")
        self.sluice("jobs", "create", "report", "--schedule", "0 3 1 7 *", "--url", echo.url + path)
        self.sluice("jobs", "run", "report")
        self.wait_for("job_failed", "data.out")
        self.assertNotIn("s3cret", self.read("data.out"))

    def test_echoed_credentials_are_not_stored_even_if_they_begin_alike(self):
        echo = self.enterContext(Target(lambda request: (302, {"Location": f"/?{request.header('X-Api-Key')}"},
                                                         f"{request.header('Cookie')} {request.header('X-Trace')}".encode())))
        self.serve("--dispatch-response-bytes-max", "200")
        self.call("POST", f"/v2/{QUEUES}", {"name": HOOKS, "retryConfig": {"maxAttempts": 1}, "httpTarget": {
            "headerOverrides": [{"header": {"key": "X-Api-Key", "value": "s3cret-of-queue"}}]}})
        self.sluice("tasks", "create", "hooks", echo.url, "--id", "a", "--header", "Cookie: id=s3cret-of-task", "--header", "X-Trace: no-credential")
        self.wait_for("task_gave_up", "data.out")
        response = self.call("GET", f"/admin/v1/explain/{HOOKS}/tasks/a")["attempts"][0]["response"]
        self.assertEqual((response["location"], response["text"]), ("/?[hidden]", "id=[hidden] no-credential"))

    def test_the_log_names_changed_declarations_without_their_secrets(self):
        def declare(secret):
            url = f"https://me:{secret}@hooks.test/{secret}?key={secret}"
            token = {"service_account_email": "a@example.com", "audience": url}
            target = {"uri_override": {"path_override": {"path": f"/{secret}"}, "query_override": {"query_params": secret}},
                      "header_overrides": [{"header": {"key": "X-Shop", "value": secret}}], "oidc_token": token}
            return self.write("sluice.yaml", json.dumps({
                "queues": [{"name": "hooks", "http_target": target}], "topics": [{"name": "orders"}],
                "subscriptions": [{"name": "push", "topic": "orders", "push_config": {"push_endpoint": url, "oidc_token": token}}],
                "jobs": [{"name": "report", "schedule": "0 3 1 7 *", "state": "PAUSED",
                          "http_target": {"uri": url, "headers": {"X-Shop": secret}, "oidc_token": token}}]}))
        self.serve("--log-level", "debug", "--config", declare("s3cret-1"))
        declare("s3cret-2")
        self.server.process.send_signal(signal.SIGHUP)
        for change in "{path: (hidden), query: (hidden)}", "http_target.headers.x-shop (hidden)", "audience: (hidden)}":
            self.wait_for(f"{change} (changed)", "data.out")
        self.wait_for("https://hooks.test/... (changed)", "data.out")
        self.wait_for("(hidden) (changed)", "data.out")
        wait_until(lambda: re.search("resource_updated .*jobs/report", self.read("data.out")), SOON, self.server.output)
        self.server.stop()
        self.assertNotIn("s3cret", self.read("data.out"))

    def test_the_secrets_of_the_server_are_in_no_log_no_report_and_no_backup(self):
        signing, proxy = self.sluice("secret", "create").stdout.strip(), self.environment["SLUICE_SERVER"]  # which refuses connections
        token = self.sluice("token", "create", "root", "--file", "tokens").stdout.strip()
        self.environment["SLUICE_TOKEN_FILE"] = str(self.write("token", token))
        config = self.write("sluice.yaml", json.dumps({"access": {"bindings": [{"role": "admin", "members": "serviceAccount:root"}]}}))
        self.serve("--config", config, "--access-tokens", self.folder / "tokens", "--log-level", "debug", "--queues", "hooks",
                   "--dispatch-signing-secrets", self.write("secrets", f"hooks * {signing}"),
                   "--dispatch-proxy", f"http://me:s3cret-of-proxy@{proxy}")
        self.sluice("tasks", "create", "hooks", f"http://{proxy}/", "--id", "a", "--header", "Sluice-Sign: hooks")
        self.wait_for("cannot_send", "data.out")
        self.assertEqual(send_request(self.server.address, "GET", "/metrics", token=token + "x", status=None).status, 401)
        shown = [send_request(self.server.address, "GET", path, token=token).body
                 for path in ("/metrics", "/admin/v1/whoami", f"/admin/v1/explain/{HOOKS}", f"/admin/v1/explain/{HOOKS}/tasks/a")]
        self.sluice("backup", self.folder / "backup")
        self.server.stop()
        stored = [file.read_bytes() for name in ("data", "backup") for file in (self.folder / name).rglob("*") if file.is_file()]
        key = signing.removeprefix("whsec_")
        for secret in token.encode(), b"s3cret-of-proxy", key.encode(), base64.b64decode(key):
            self.assertFalse(any(secret in each for each in (self.read("data.out").encode(), *shown, *stored)), secret)

    def test_a_refusal_does_not_quote_what_may_be_a_secret(self):
        check = "serve", "--check"
        shards = {"secret_file": str(self.write("short", "s3cret")), "version": 1, "list": [{"name": "a", "addresses": ["127.0.0.1:1"]}]}
        for words, reason in (((*check, "--journal", "mysql://me:s3cret@db/a"), "neither postgres"),
                              ((*check, "--dispatch-proxy", "socks5://me:s3cret@proxy:1"), "proxy"),
                              ((*check, "--shard", "a", "--config", self.write("shards.yaml", json.dumps({"shards": shards}))), "at least 16"),
                              ((*check, "--config", self.write("sign.yaml", "queues: [{name: q, sign: whsec_s3cret+/=}]")), "sign")):
            with self.subTest(reason):
                error = self.sluice(*words, code=2).stderr
                self.assertIn(reason, error)
                self.assertNotIn("s3cret", error)

    def test_an_error_of_s3_does_not_repeat_the_credentials(self):
        s3 = self.enterContext(Target(lambda request: (403, {}, (
            f"<Error><Code>SignatureDoesNotMatch</Code><CanonicalRequest>{request.headers}</CanonicalRequest></Error>").encode())))
        self.environment |= {"AWS_ENDPOINT_URL": s3.url, "AWS_REGION": "r", "AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "s3cret-key",
                             "AWS_SESSION_TOKEN": "s3cret-token"}
        error = self.sluice("restore", "s3://bucket/a", "data", code=None).stderr
        self.assertIn("SignatureDoesNotMatch", error)
        self.assertNotIn("s3cret", error)

    def test_only_their_owner_can_read_data_backups_and_checkpoints(self):
        self.addCleanup(os.umask, os.umask(0))
        self.serve()
        self.paused_queue("hooks")
        self.sluice("sink", "--from", self.write("records.jsonl", "{}\n"), "--queue", "hooks", "--http.url", NOWHERE, "--checkpoint-dir", "checkpoints")
        self.sluice("backup", self.folder / "backup")
        self.sluice("restore", "backup", "restored")
        self.server.stop()

        def open_to_others(*folders):
            paths = [path for name in folders for path in (self.folder / name, *(self.folder / name).rglob("*"))]
            return [str(path) for path in paths if path.stat().st_mode & 0o077]
        self.assertEqual(open_to_others("data", "backup", "restored", "checkpoints"), [])
        for name in "log", "store":
            (self.folder / "data" / name).chmod(0o755)
        self.server.start()
        self.assertEqual(open_to_others("data"), [])


class Upkeep(CommandTest):
    def test_backups_reloads_and_certificates(self):
        authority = Authority(self.folder, "authority")
        certificate, key = authority.sign("server")
        config = self.write("config.yaml", "")
        flags = ["--config", config, "--queues", "hooks", "--tls-cert", certificate, "--tls-key", key,
                 "--dispatch-client-cert", certificate, "--dispatch-client-key", key]
        self.serve(*flags)
        self.assertEqual(metric(self.server, "sluice_last_backup_timestamp_seconds"), 0)
        self.sluice("backup", "copy")
        self.serve(*flags)
        self.assertAlmostEqual(metric(self.server, "sluice_last_backup_timestamp_seconds"), time.time(), delta=120)

        expiry = int(time.time()) + 3600
        authority.set_expiry(certificate, expiry)
        for text, key_text, failed in ("queues: [", "", [1, 1]), ("", key.read_text(), [0, 0]):
            config.write_text(text)
            key.write_text(key_text)
            self.server.process.send_signal(signal.SIGHUP)
            wait_until(lambda: [metric(self.server, "sluice_reload_failed", each) for each in ("config", "tls")] == failed,
                       SOON, self.server.output)
        for use in "server", "dispatch":
            self.assertEqual(metric(self.server, "sluice_certificate_expiry_timestamp_seconds", use), expiry)
        for name in re.findall(r"sluice_(?:reload|last_backup|started|certificate|queue_attempts)\w+", ALERTS.read_text()):
            self.assertIn(f"\n{name}", self.call("GET", "/metrics"))
