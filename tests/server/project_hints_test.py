# SPDX-License-Identifier: Apache-2.0
"""Hints for a caller who looks in the wrong project, and project ids with an underscore."""

import json
import signal

import grpc
from google.pubsub_v1 import types

from calls import create_token, send_request
from commands import NOWHERE, QUEUES, CommandTest
from pubsub import SOON, http_call
from server import Target

OWN_QUEUE = "projects/shop/locations/eu/queues/mail"
TASK = {"task": {"httpRequest": {"url": NOWHERE}}}


class Hints(CommandTest):
    def test_a_forgotten_project_is_named_unless_it_is_hidden(self):
        token = self.sluice("token", "create", "ann", "--file", "tokens").stdout
        self.environment["SLUICE_TOKEN_FILE"] = str(self.write("token", token))
        binding = {"role": "operator", "members": "serviceAccount:ann", "resources": ["projects/local", "projects/sh*"]}
        config = {"access": {"tokens": str(self.folder / "tokens"), "bindings": [binding]},
                  "topics": [{"name": f"projects/{project}/topics/{topic}"} for project in ("secret", "shop", "shop2")
                             for topic in ("orders", "returns")]}
        self.serve("--config", self.write("c.yaml", json.dumps(config)))
        hint = "(other projects, for --project or SLUICE_PROJECT: shop, shop2)"
        for kind in "queues", "topics", "subscriptions", "jobs":
            listed = self.sluice(kind, "list", "--json")
            self.assertEqual((listed.stdout, listed.stderr), ("", f"sluice: projects/local has no {kind} {hint}\n"))
            self.assertIn(hint, self.sluice(kind, "show", "orders", code=1).stderr)
        self.assertIn(hint, self.sluice("tasks", "dead-letters", "list", "orders", code=1).stderr)
        self.assertEqual(self.sluice("queues", "list", "--project", "shop").stderr, "")


class NearMisses(CommandTest):
    def error(self, method, path, body=None, **options):
        return send_request(self.server.address, method, path, body, status=404, **options).json()["error"]

    def test_the_error_and_the_log_name_the_declared_resource(self):
        self.serve("--queues", "mail", "--topics", "orders:worker")
        for _ in range(5):
            error = self.error("POST", f"/v2/{OWN_QUEUE}/tasks", TASK)
        self.assertRegex(error["message"], f"^Queue does not exist: {OWN_QUEUE}.*{QUEUES}/mail.*--project shop --location eu$")
        self.assertIn(OWN_QUEUE, json.dumps(error["details"]))
        topic = "projects/shop/topics/orders"
        for call in ("POST", f"/v1/{topic}:publish", {"messages": [{"data": "eA=="}]}), ("PUT", "/v1/projects/shop/subscriptions/new", {"topic": topic}):
            self.assertRegex(self.error(*call)["message"], "^Resource not found.*projects/local/topics/orders.*--project shop$")
        channel = self.enterContext(grpc.insecure_channel(self.server.address))
        pull = channel.stream_stream("/google.pubsub.v1.Subscriber/StreamingPull", types.StreamingPullRequest.serialize)
        request = types.StreamingPullRequest(subscription="projects/shop/subscriptions/worker", stream_ack_deadline_seconds=10)
        with self.assertRaisesRegex(grpc.RpcError, "declares projects/local/subscriptions/worker"):
            next(pull(iter([request]), timeout=SOON))

        self.sluice("queues", "delete", "mail")
        for path in "/v1/projects/shop/topics/worker", f"/v2/{OWN_QUEUE}2", f"/v2/{QUEUES}/mail":
            self.assertNotIn("declares", self.error("GET", path)["message"])
        self.server.stop()
        log = self.server.whole_output()
        self.assertEqual(log.count(f"near_miss not_found={OWN_QUEUE} declared={QUEUES}/mail "), 1)
        self.assertIn(f"near_misses declared={QUEUES}/mail left_out=4", log)

    def test_only_the_log_has_the_hint_if_the_server_is_strict_or_has_access_control(self):
        token = create_token(self.binary, "ann", self.folder / "tokens")
        binding = {"role": "operator", "members": "serviceAccount:ann", "resources": ["projects/shop"]}
        access = self.write("c.yaml", json.dumps({"access": {"tokens": str(self.folder / "tokens"), "bindings": [binding]}}))
        for queue, flags in ("strict", ["--strict"]), ("guarded", ["--config", access]):
            self.serve("--queues", queue, *flags)
            error = self.error("GET", f"/v2/projects/shop/locations/eu/queues/{queue}", token=token)
            self.assertNotIn("local", json.dumps(error))
            self.wait_for(f"declared={QUEUES}/{queue}", "data.out")

    def test_a_reload_changes_the_hints(self):
        self.serve("--config", self.write("c.yaml", "queues: [{name: old}]"))
        self.write("c.yaml", "queues: [{name: mail}]")
        self.server.process.send_signal(signal.SIGHUP)
        self.wait_for("queues_reloaded", "data.out")
        self.assertIn(f"{QUEUES}/mail", self.error("GET", f"/v2/{OWN_QUEUE}")["message"])


class Underscores(CommandTest):
    def test_stored_names_open_after_a_kill_and_from_a_backup_even_in_strict_mode(self):
        self.environment["SLUICE_PROJECT"] = "test_project"
        declared = "--project", "test_project", "--queues", "mail", "--topics", "orders:worker"
        self.serve(*declared, "--limits-queue-name-reservation", "1h")
        target = self.enterContext(Target())
        self.sluice("tasks", "create", "mail", target.url, "--id", "reminder", "--delay", "1d")
        self.sluice("publish", "orders", "hello")
        self.sluice("queues", "create", "deleted")
        self.sluice("queues", "delete", "deleted")
        project = "projects/test_project"
        creations = [("POST", f"/v1/{project}/schemas?schemaId=text", {"type": "AVRO", "definition": '"string"'}),
                     ("PUT", f"/v1/{project}/snapshots/saved", {"subscription": f"{project}/subscriptions/worker"}),
                     ("PUT", f"/v1/{project}/topics/returns", {}),
                     ("PUT", f"/v1/{project}/subscriptions/audit", {"topic": f"{project}/topics/orders"}),
                     ("PATCH", f"/v2/{project}/locations/local/queues/new", {}),
                     ("POST", f"/v1/{project}/locations/local/jobs",
                      {"name": f"{project}/locations/local/jobs/yearly", "schedule": "0 0 1 1 *", "httpTarget": {"uri": target.url}})]
        for call in creations:
            self.call(*call)
        self.server.kill()
        self.environment["SLUICE_SERVER"] = self.server.start().address
        self.sluice("backup", self.folder / "backup")
        self.server.stop()
        self.server = None
        (self.folder / "data").rename(self.folder / "lost")
        self.sluice("restore", self.folder / "backup", self.folder / "data")

        self.assertIn('does not allow "_"', self.sluice("serve", "--check", "--strict", *declared, code=2).stderr)
        self.serve("--strict")
        self.assertIn("reminder", self.sluice("tasks", "export", "mail").stdout)
        self.assertIn("hello", self.sluice("pull", "worker").stdout)
        self.assertIn("yearly", self.sluice("jobs", "list").stdout)
        self.sluice("tasks", "run", "mail/reminder")
        target.wait_for(1)
        for call in creations:
            self.assertIn('does not allow "_"', http_call(self.server, *call)[1]["error"]["message"])
