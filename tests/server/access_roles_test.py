# SPDX-License-Identifier: Apache-2.0
"""The narrow roles suffice for their jobs, and the calls that they allow cannot be misused.

access_methods_test.py checks which calls each role allows.
"""

import json
import re
import time

from calls import create_token, send_request
from commands import QUEUES, CommandTest
from pubsub import SOON
from server import Target, wait_until

HOOKS, OTHER = f"{QUEUES}/hooks", f"{QUEUES}/other"
TOPIC = "projects/local/topics/orders"
SUBSCRIPTION = "projects/local/subscriptions/worker"


class RoleTest(CommandTest):
    def make_tokens(self, *names):
        self.tokens = {name: create_token(self.binary, name, self.folder / "tokens") for name in names}
        return str(self.folder / "tokens")

    def start(self, config):
        self.serve("--config", self.write("sluice.yaml", json.dumps(config)))

    def expect(self, status, who, method, path, body=None):
        return send_request(self.server.address, method, path, body, status=status, token=self.tokens[who]).text

    def sluice_as(self, who, *words):
        self.environment["SLUICE_TOKEN_FILE"] = str(self.write("token", self.tokens[who]))
        return self.sluice(*words)


class NarrowRoles(RoleTest):
    """`support` and `app` have their roles on HOOKS only. Each queue has one dead letter, which is in its history too."""

    def setUp(self):
        super().setUp()
        self.customer, self.elsewhere = self.enterContext(Target(lambda _: 500)), self.enterContext(Target())
        self.start({
            "queues": [{"name": name, "preset": "webhooks", "retry_config": {"max_attempts": 1}} for name in (HOOKS, OTHER)],
            "topics": [{"name": TOPIC}], "subscriptions": [{"name": SUBSCRIPTION, "topic": TOPIC}],
            "access": {"tokens": self.make_tokens("root", "support", "app", "editor"), "bindings": [
                *({"role": role, "members": "serviceAccount:editor", "resources": HOOKS} for role in ("support", "sender")),
                {"role": "admin", "members": "serviceAccount:root"},
                {"role": "support", "members": "serviceAccount:support", "resources": [HOOKS, SUBSCRIPTION]},
                {"role": "keyAdmin", "members": "serviceAccount:app", "resources": HOOKS},
                {"role": "roles/iam.serviceAccountUser", "members": "serviceAccount:app", "resources": "projects/local"}]}})
        for queue in HOOKS, OTHER:
            self.create(queue, "order")
        self.settle()

    def create(self, queue, name, **fields):
        request = {"url": f"{self.customer.url}/{queue.rpartition('/')[2]}", "headers": {"Sluice-Key": "acme"}, "body": "eA=="}
        self.expect(200, "root", "POST", f"/v2/{queue}/tasks", {"task": {"name": f"{queue}/tasks/{name}", "httpRequest": request, **fields}})

    def admin(self, who, route, status=200, **fields):
        return json.loads(self.expect(status, who, "POST", f"/admin/v1/{route}", {"queue": HOOKS, **fields}))

    def settle(self):
        self.expect(200, "root", "POST", "/admin/v1/wait", {"names": [HOOKS, OTHER], "ignore_scheduled": True})

    def selected(self, who, action, **fields):
        return self.admin(who, "tasks:select", action=action, **fields)["ids"]

    def test_support_finds_and_resends_a_task_and_pauses_its_key(self):
        self.assertIn("500", self.sluice_as("support", "explain", f"{HOOKS}/tasks/order").stdout)
        self.assertIn("order", self.sluice_as("support", "tasks", "history", HOOKS).stdout)
        self.admin("support", "dead-letters:redrive", all=True)
        self.settle()
        for verb in "pause", "resume", "retry":
            self.sluice_as("support", "keys", verb, HOOKS, "acme")
        self.settle()
        self.admin("root", "dead-letters:delete", all=True)
        self.admin("support", "tasks:replay", replay_id="1", ids=self.selected("support", "replay", replay_id="1", outcome="EXHAUSTED")[:1])
        self.settle()
        self.assertEqual([(each.path, each.body) for each in self.customer.requests[2:]], [("/hooks", b"x")] * 3)

    def test_support_cannot_change_what_it_resends(self):
        replay = {"replay_id": "1", "ids": [self.admin("support", "tasks:history")["tasks"][0]["history_id"]]}
        changes = {"url": self.elsewhere.url, "to": OTHER, "key": "other", "headers": {"Sluice-Key": "other"}, "body": "eQ==",
                   "sign": "other", "clear": ["url"]}
        for route, fields in (("tasks:replay", replay), ("dead-letters:redrive", {"all": True}), ("keys:retry", {"key": "acme"}),
                              ("keys:pause", {"key": "acme"}), ("keys:resume", {"key": "acme"})):
            for name in changes.keys() - fields.keys():
                with self.subTest(route=route, field=name):
                    self.admin("support", route, 400, **fields, **{name: changes[name]})
        self.admin("support", "keys:update", 403, key="acme", url=self.elsewhere.url)
        self.settle()
        self.assertEqual((self.customer.count(), self.elsewhere.count()), (2, 0))

    def test_an_edit_needs_the_permissions_of_a_create(self):
        edit = {"ids": self.selected("support", "redrive"), "url": self.elsewhere.url}
        self.assertIn("cloudtasks.tasks.create", self.admin("support", "dead-letters:redrive", 403, **edit)["error"]["message"])
        token = {"oidcToken": {"serviceAccountEmail": "mail@shop.example"}}
        self.expect(200, "root", "POST", f"/v2/{HOOKS}/tasks", {"task": {"httpRequest": {"url": self.customer.url, **token}}})
        self.settle()
        with_token = edit | {"ids": self.selected("support", "redrive")[1:]}
        self.assertIn("actAs", self.admin("editor", "dead-letters:redrive", 403, **with_token)["error"]["message"])
        self.expect(200, "root", "PATCH", f"/v2/{HOOKS}?updateMask=httpTarget.oidcToken", {"httpTarget": token})
        self.assertIn("actAs", self.admin("editor", "dead-letters:redrive", 403, **edit)["error"]["message"])
        self.assertEqual(self.elsewhere.count(), 0)
        self.expect(200, "root", "PATCH", f"/v2/{HOOKS}?updateMask=httpTarget.oidcToken", {})
        for who, fields in ("editor", edit), ("root", with_token):
            self.assertEqual(self.admin(who, "dead-letters:redrive", **fields)["redriven"], 1)

    def test_support_cannot_bring_in_the_tasks_of_another_queue(self):
        entries = [self.admin("root", "tasks:history", queue=OTHER)["tasks"][0]["history_id"]]
        self.assertEqual(self.admin("support", "tasks:replay", replay_id="1", ids=entries)["missing"], 1)
        letters = self.selected("root", "redrive", queue=OTHER)
        self.expect(None, "support", "POST", "/admin/v1/dead-letters:redrive", {"queue": HOOKS, "ids": letters})
        self.admin("support", "dead-letters:redrive", 403, queue=OTHER, ids=letters)
        # The guard and the handler must agree on which of two values counts.
        for first, second in (HOOKS, OTHER), (OTHER, HOOKS):
            self.expect(None, "support", "POST", "/admin/v1/dead-letters:redrive", f'{{"queue": "{first}", "queue": "{second}", "ids": {json.dumps(letters)}}}')
        self.settle()
        self.assertEqual((self.customer.count(), self.selected("root", "redrive", queue=OTHER)), (2, letters))

    def test_only_the_last_queue_at_the_top_of_a_body_counts_however_large_it_is(self):
        for body, status in (({"ids": [{"queue": OTHER}], "queue": HOOKS}, 400), ({"queue": OTHER, "ids": [{"queue": HOOKS}]}, 403),
                             ({"queue": [HOOKS]}, 403), ([{"queue": HOOKS}], 403), (f'{{"queue": "{HOOKS}", "queue": 1}}', 403),
                             (f'{{"queue": "{HOOKS}"}}x', 403), ({"filter": "x" * 100_000, "queue": HOOKS}, 413),
                             ({"queue": HOOKS, "filter": "x" * (4 << 20)}, 403)):
            self.expect(status, "support", "POST", "/admin/v1/dead-letters:list", body)

    def test_support_cannot_send_a_task_early_or_release_a_name(self):
        self.create(HOOKS, "later", scheduleTime=time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 86400)))
        self.admin("support", "dead-letters:unlock", 403, id=self.selected("support", "redrive")[0])
        self.assertEqual(self.admin("support", "keys:retry", key="acme")["made_due"], 0)
        self.assertNotIn("dispatchCount", self.expect(200, "support", "GET", f"/v2/{HOOKS}/tasks/later"))

    def test_support_cannot_replay_a_deleted_task(self):
        self.create(HOOKS, "cancelled", scheduleTime=time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 86400)))
        self.expect(200, "root", "DELETE", f"/v2/{HOOKS}/tasks/cancelled")
        replay = {"replay_id": "1", "ids": self.selected("support", "replay", replay_id="1", outcome="DELETED")}
        self.assertIn("cloudtasks.tasks.create", self.admin("support", "tasks:replay", 403, **replay)["error"]["message"])
        self.assertEqual(self.admin("root", "tasks:replay", **replay)["changed"], 1)

    def test_support_can_neither_publish_nor_remove_a_message_by_a_redrive(self):
        source = {"CloudPubSubDeadLetterSourceSubscription": "worker", "CloudPubSubDeadLetterSourceSubscriptionProject": "local"}
        published = self.expect(200, "root", "POST", f"/v1/{TOPIC}:publish", {"messages": [{"data": "eA==", "attributes": source}]})
        redriven = self.expect(200, "support", "POST", "/admin/v1/messages:redrive", {"subscription": SUBSCRIPTION, "all": True})
        self.assertIn("needs the permission pubsub.topics.publish", redriven)
        left = json.loads(self.expect(200, "root", "POST", "/admin/v1/messages:peek", {"subscription": SUBSCRIPTION}))["messages"]
        self.assertEqual([each["message_id"] for each in left], json.loads(published)["messageIds"])

    def test_an_application_manages_its_keys_and_nothing_else(self):
        self.sluice_as("app", "keys", "update", HOOKS, "acme", "--url", self.elsewhere.url, "--rate", "5/s")
        for verb in "pause", "resume", "show":
            self.assertIn("acme", self.sluice_as("app", "keys", verb, HOOKS, "acme").stdout)
        self.assertIn("acme", self.sluice_as("app", "keys", "list", HOOKS).stdout)
        self.create(HOOKS, "next")
        wait_until(self.elsewhere.count, SOON, self.server.output)
        self.admin("app", "keys:update", 403, queue=OTHER, key="acme", rate="5/s")
        for route in "keys:retry", "keys:erase", "tasks:history":
            self.admin("app", route, 403, key="acme")


class Senders(RoleTest):
    def test_a_sender_gets_any_token_only_if_act_as_is_turned_off(self):
        access = {"tokens": self.make_tokens("shop"), "bindings": [{"role": "sender", "members": "serviceAccount:shop"}]}
        task = {"httpRequest": {"url": "http://paused.test", "oidcToken": {"serviceAccountEmail": "payouts@shop.example"}}}
        for setting, status in ({}, 403), ({"require_act_as": False}, 200):
            self.start({"queues": [{"name": HOOKS, "state": "PAUSED"}], "access": {**access, **setting}})
            self.expect(status, "shop", "POST", f"/v2/{HOOKS}/tasks", {"task": task})
        self.wait_for("warning: senders can get tokens of any service account", "data.out")
        self.assertEqual(self.read("data.out").count("senders can get tokens"), 1)


class RefusalsOfHandlers(RoleTest):
    def test_each_is_logged_and_counted_once(self):
        """Each case has a client of its own, because the log has one refusal a minute for each."""
        dead, snapshot = "projects/other/topics/dead", "projects/other/snapshots/before"
        roles = {"key": "keyAdmin", "erase": "roles/cloudtasks.taskDeleter", "select": "roles/cloudtasks.viewer", "replay": "support",
                 "redrive": "support", "seek": "receiver", "message": "operator"}
        bindings = [{"role": role, "members": f"serviceAccount:{who}", "resources": "projects/local"} for who, role in roles.items()]
        self.start({
            "queues": [{"name": HOOKS, "history": "full", "state": "PAUSED"}], "topics": [{"name": TOPIC}, {"name": dead}],
            "access": {"tokens": self.make_tokens("root", *roles), "bindings": [
                *bindings, {"role": "admin", "members": "serviceAccount:root"},
                {"role": "keyAdmin", "members": "allUsers", "resources": OTHER}]}})

        def root(method, path, body=None):
            return json.loads(self.expect(200, "root", method, path, body))

        def counted(reason):
            return int(re.search(rf'sluice_access_refused_total.reason="{reason}". (\d+)', self.expect(200, "root", "GET", "/metrics"))[1])

        url = self.enterContext(Target()).url
        root("POST", f"/v2/{HOOKS}/tasks", {"task": {"name": f"{HOOKS}/tasks/gone", "httpRequest": {"url": url}}})
        root("DELETE", f"/v2/{HOOKS}/tasks/gone")
        replay = {"queue": HOOKS, "replay_id": "1"}
        replay["ids"] = root("POST", "/admin/v1/tasks:select", {**replay, "action": "replay", "outcome": "DELETED"})["ids"]
        root("PUT", f"/v1/{SUBSCRIPTION}", {"topic": TOPIC, "deadLetterPolicy": {"deadLetterTopic": dead}})
        source = {"CloudPubSubDeadLetterSourceSubscription": "worker", "CloudPubSubDeadLetterSourceSubscriptionProject": "local"}
        [message] = root("POST", f"/v1/{TOPIC}:publish", {"messages": [{"data": "eA==", "attributes": source}]})["messageIds"]
        for count, (who, route, body, status, permission) in enumerate((
                ("key", "keys:update", {"queue": HOOKS, "key": "acme", "url": url}, 403, "iam.serviceAccounts.actAs"),
                ("erase", "keys:erase", {"queue": HOOKS, "key": "acme"}, 403, "sluice.deadLetters.delete"),
                ("select", "tasks:select", {"queue": HOOKS, "action": "redrive"}, 403, "sluice.deadLetters.list"),
                ("replay", "tasks:replay", replay, 403, "cloudtasks.tasks.create"),
                ("redrive", "messages:redrive", {"subscription": SUBSCRIPTION, "all": True}, 200, "pubsub.topics.publish"),
                ("seek", "messages:preview-seek", {"subscription": SUBSCRIPTION, "snapshot": snapshot}, 403, "pubsub.snapshots.seek"),
                ("message", "messages:erase", {"topic": TOPIC, "id": message}, 403, "sluice.messages.erase")), 1):
            self.assertIn(permission, self.expect(status, who, "POST", f"/admin/v1/{route}", body))
            self.assertEqual(counted("permission_denied"), count, route)
            line = re.compile(f"access_refused .*serviceAccount:{who}.*{route}.*{permission}")
            wait_until(lambda line=line: line.search(self.server.output()), SOON, self.server.output)

        root("POST", f"/v2/{QUEUES}", {"name": OTHER})
        refusal = send_request(self.server.address, "POST", "/admin/v1/keys:update", {"queue": OTHER, "key": "acme", "url": url}, status=401)
        self.assertIn("Bearer", refusal.headers["www-authenticate"])
        self.assertEqual(counted("unauthenticated"), 1)


class SecretUrls(RoleTest):
    def test_only_roles_that_may_get_a_job_or_subscription_see_its_url(self):
        target = self.enterContext(Target(lambda request: (404, {}, f"Cannot POST {request.path}".encode())))
        url, job = f"{target.url}/hook?token=s3cret", "projects/local/locations/local/jobs/report"
        self.start({"topics": [{"name": TOPIC}], "subscriptions": [{"name": SUBSCRIPTION, "topic": TOPIC, "push_config": {"push_endpoint": url}}],
                    "access": {"tokens": self.make_tokens("admin", "support", "reader"), "bindings": [
                        {"role": role, "members": f"serviceAccount:{role}"} for role in ("admin", "support", "reader")]}})
        self.sluice_as("admin", "jobs", "create", "report", "--schedule", "0 3 1 7 *", "--url", url)
        self.sluice_as("admin", "jobs", "run", "report")
        [message] = json.loads(self.expect(200, "admin", "POST", f"/v1/{TOPIC}:publish", {"messages": [{"data": "eA=="}]}))["messageIds"]
        for name in job, SUBSCRIPTION:
            wait_until(lambda name=name: "Cannot POST" in self.expect(200, "reader", "GET", f"/admin/v1/explain/{name}"), SOON, self.server.output)
        calls = [("GET", f"/admin/v1/explain/{name}") for name in (job, SUBSCRIPTION, f"{SUBSCRIPTION}/messages/{message}")]
        calls += [("POST", "/admin/v1/overview", {"kind": "subscriptions"}), ("POST", "/admin/v1/wait", {"timeout": "0s"})]
        for call in calls:
            with self.subTest(call):
                self.assertIn(url.replace("s3cret", "[hidden]"), self.expect(200, "reader", *call))
                self.assertNotIn("s3cret", self.expect(200, "support", *call))


class Receivers(RoleTest):
    def test_the_role_suffices_to_consume_once_the_file_declares_the_dead_letter_policy(self):
        policy = {"dead_letter_topic": "failed", "max_delivery_attempts": 5}
        self.start({"topics": [{"name": "orders"}, {"name": "failed"}],
                    "subscriptions": [{"name": "billing", "topic": "orders", "dead_letter_policy": policy}, {"name": "failed-sub", "topic": "failed"}],
                    "access": {"tokens": self.make_tokens("root", "worker"), "bindings": [
                        {"role": "admin", "members": "serviceAccount:root"}, {"role": "receiver", "members": "serviceAccount:worker"}]}})
        self.expect(200, "root", "POST", "/v1/projects/local/topics/orders:publish", {"messages": [{"data": "Ym9vaw=="}]})
        done = self.sluice_as("worker", "consume", "billing", "--topic", "orders", "--max-attempts", "5", "--dead-letter", "failed",
                              "--until-empty", "--", "cat")
        self.assertIn("book", done.stdout)
