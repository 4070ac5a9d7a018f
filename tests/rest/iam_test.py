# SPDX-License-Identifier: Apache-2.0
"""Projects and access policies over REST, in strict mode and under access control."""

import json
import pathlib
import unittest

from calls import create_token, send_request
from options import BINARY
from server import Server, scratch

TOPIC = "/v1/projects/shop/topics/orders"
QUEUE = "/v2/projects/shop/locations/here/queues/mail"
CONDITIONAL = {"role": "roles/pubsub.publisher", "members": ["serviceAccount:guest"],
               "condition": {"title": "never", "expression": "false"}}


class Iam(unittest.TestCase):
    def setUp(self):
        self.data = self.enterContext(scratch())
        tokens, self.config = self.data + ".tokens", self.data + ".yaml"
        self.tokens = {name: create_token(BINARY, name, tokens) for name in ("root", "guest")}
        bindings = [{"role": "admin", "members": ["serviceAccount:root"]},
                    {"role": "reader", "members": ["serviceAccount:guest"], "resources": ["projects/other"]}]
        pathlib.Path(self.config).write_text(
            json.dumps({"access": {"tokens": tokens, "iam_policies": True, "bindings": bindings}}))
        self.server = Server(BINARY, self.data, "--config", self.config).start()
        self.addCleanup(lambda: self.server.stop())

    def restart_strict(self):
        self.server.stop()
        self.server = Server(BINARY, self.data, "--config", self.config, "--strict").start()

    def call(self, method, path, body=None, caller="root", status=200):
        return send_request(self.server.address, method, path, body, status=status, token=self.tokens[caller] if caller else None).json()

    def test_a_project_has_a_fixed_number(self):
        # 0xE3069283, the check value of CRC-32C.
        self.assertEqual(self.call("GET", "/v1/projects/123456789", caller="guest"), {
            "projectNumber": "103808858755", "projectId": "123456789", "lifecycleState": "ACTIVE", "name": "123456789"})
        self.assertNotEqual(self.call("GET", "/v1/projects/shop")["projectNumber"], "103808858755")
        self.assertEqual(self.call("GET", "/v1/projects/shop/billingInfo", caller="guest"),
                         {"name": "projects/shop/billingInfo", "projectId": "shop"})
        for suffix in ("", "/billingInfo"):
            self.assertEqual(self.call("GET", "/v1/v1/projects/shop" + suffix), self.call("GET", "/v1/projects/shop" + suffix))
            self.call("GET", "/v1/projects/shop" + suffix, caller=None, status=401)
            self.call("GET", "/v1/projects/a%20b" + suffix, status=400)

    def test_a_condition_survives_a_client_of_version_one(self):
        self.call("PUT", TOPIC, {})
        self.call("POST", "/v2/projects/shop/locations/here/queues", {"name": QUEUE.removeprefix("/v2/")})
        for resource in (TOPIC, QUEUE):
            self.call("POST", resource + ":setIamPolicy", {"policy": {"version": 3, "bindings": [CONDITIONAL]}})
        self.restart_strict()
        viewer = {"role": "roles/viewer", "members": ["user:ann@shop.example"]}
        for resource, method in ((TOPIC, "GET"), (QUEUE, "POST")):
            policy = self.call(method, resource + ":getIamPolicy")
            self.assertNotIn("condition", policy["bindings"][0])
            policy["bindings"].append(viewer)
            changed = self.call("POST", resource + ":setIamPolicy", {"policy": policy})
            self.assertEqual(changed["bindings"], policy["bindings"])
            whole = self.call(method, resource + ":getIamPolicy?options.requestedPolicyVersion=3")
            self.assertEqual(whole["bindings"], [CONDITIONAL, viewer])
        self.call("POST", TOPIC + ":publish", {"messages": [{"data": "eA=="}]}, caller="guest", status=403)

    def test_strict_mode_refuses_the_same_for_topics(self):
        self.call("PUT", TOPIC, {})
        requests = [(":testIamPermissions", {"permissions": ["compute.disks.list"]}),
                    (":setIamPolicy", {"policy": {"version": 3, "bindings": [CONDITIONAL]}})]
        for verb, body in requests:
            self.call("POST", TOPIC + verb, body)
        self.call("POST", TOPIC + ":setIamPolicy", {})
        self.restart_strict()
        for verb, body in requests:
            self.call("POST", TOPIC + verb, body, status=400)

    def test_only_a_reader_learns_that_a_queue_is_missing(self):
        self.restart_strict()
        asked = {"permissions": ["cloudtasks.tasks.create"]}
        self.call("POST", QUEUE + ":testIamPermissions", asked, status=404)
        self.assertEqual(self.call("POST", QUEUE + ":testIamPermissions", asked, caller="guest"), {})
