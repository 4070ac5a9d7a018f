# SPDX-License-Identifier: Apache-2.0
"""Tests requests that web pages can send, with the real binary: DNS rebinding, pages of other origins, and
allowed pages.
"""

import json
import os
import unittest

from calls import send_request
from options import BINARY
from server import Server, Target, scratch

LOCATION = "/v2/projects/p/locations/l"
QUEUE = LOCATION + "/queues/q"
TOPIC = "/v1/projects/p/topics/pages"
PAGE = "http://localhost:4200"
TASK = {"task": {"httpRequest": {"url": Target().url}}}


class WebPages(unittest.TestCase):
    def start(self, *arguments, **how):
        folder = scratch()
        data_dir = folder.__enter__()
        self.addCleanup(folder.__exit__, None, None, None)
        server = Server(BINARY, data_dir, *arguments, **how).start()
        self.addCleanup(server.stop)
        return server

    def ask(self, server, method, path, body=None, **headers):
        """Sends JSON and returns the response. Names of `headers` have _ in place of -."""
        named = {name.replace("_", "-"): value for name, value in headers.items()}
        return send_request(f"127.0.0.1:{server.port}", method, path, body, status=None, headers=named, timeout=30)

    def with_queue(self, server):
        self.assertEqual(self.ask(server, "POST", LOCATION + "/queues", {"name": QUEUE[4:]}).status, 200)
        self.assertEqual(self.ask(server, "POST", QUEUE + ":pause").status, 200)
        return server

    def everything(self, server):
        """Calls that read, change or copy data."""
        return (("GET", QUEUE + "/tasks?responseView=FULL", None),
                ("POST", QUEUE + "/tasks", TASK),
                ("POST", QUEUE + ":purge", None),
                ("DELETE", QUEUE, None),
                ("PUT", TOPIC, {}),
                ("POST", "/" + QUEUE[4:] + "/tasks", TASK),
                ("GET", "/metrics", None),
                ("GET", "/admin/v1/explain/" + QUEUE[4:] + "/tasks/t", None),
                ("DELETE", "/admin/v1/faults", None),
                ("POST", "/admin/v1/time:advance", {"by": "10s"}),
                ("POST", "/admin/v1/backup", {"dir": server.data_dir + ".stolen"}))

    def refused_everything(self, server, setting, **headers):
        for method, path, body in self.everything(server):
            with self.subTest(f"{method} {path}"):
                answer = self.ask(server, method, path, body, **headers)
                self.assertEqual(answer.status, 403, answer.text)
                error = json.loads(answer.text)["error"]
                self.assertEqual(error["status"], "PERMISSION_DENIED")
                self.assertIn(setting, error["message"])
                self.assertIsNone(answer.header("Access-Control-Allow-Origin"))
        self.assertEqual(self.ask(server, "GET", QUEUE).status, 200)
        self.assertNotIn("tasks", json.loads(self.ask(server, "GET", QUEUE + "/tasks").text))
        self.assertFalse(os.path.exists(server.data_dir + ".stolen"))

    def test_a_page_whose_own_name_leads_here_gets_nothing(self):
        server = self.with_queue(self.start("--enable-fault-injection", "--virtual-time"))
        name = f"evil.example:{server.port}"
        self.refused_everything(server, "http.allowed_hosts", Host=name)
        self.refused_everything(server, "http.allowed_hosts", Host=name, Origin="http://" + name)

    def test_a_page_of_another_origin_gets_nothing(self):
        server = self.with_queue(self.start("--enable-fault-injection", "--virtual-time"))
        for origin in ("http://evil.example", "null", PAGE):
            self.refused_everything(server, "http.allowed_origins", Origin=origin)
        asking = self.ask(server, "OPTIONS", TOPIC, Origin=PAGE, Access_Control_Request_Method="PUT")
        self.assertEqual(asking.status, 403)

    def test_health_checks_and_keys_are_there_under_any_name(self):
        server = self.start()
        for path in ("/", "/healthz", "/jwks", "/certs", "/.well-known/openid-configuration"):
            self.assertEqual(self.ask(server, "GET", path, Host="balancer.example").status, 200, path)

    def test_an_address_for_others_has_any_name_but_no_pages(self):
        server = self.with_queue(self.start("--allow-plaintext-remote", host="0.0.0.0"))
        name = f"sluice.default.svc:{server.port}"
        for path in (QUEUE, "/metrics"):
            self.assertEqual(self.ask(server, "GET", path, Host=name).status, 200, path)
        self.refused_everything(server, "http.allowed_origins", Host=name, Origin="http://" + name)

    def test_names_and_pages_of_the_settings_are_served(self):
        server = self.start("--http-allowed-hosts", "sluice.example",
                            "--http-allowed-origins", f"http://tools.example,{PAGE}")
        self.assertEqual(self.ask(server, "GET", "/metrics", Host="sluice.example").status, 200)
        self.assertEqual(self.ask(server, "GET", "/metrics", Host="other.example").status, 403)

        asking = self.ask(server, "OPTIONS", TOPIC, Origin=PAGE, Access_Control_Request_Method="PUT",
                          Access_Control_Request_Headers="authorization,content-type")
        self.assertEqual(asking.status, 200)
        self.assertEqual(asking.header("Access-Control-Allow-Origin"), PAGE)
        self.assertIn("PUT", asking.header("Access-Control-Allow-Methods"))
        self.assertEqual(asking.header("Access-Control-Allow-Headers"), "authorization,content-type")
        self.assertEqual(set(asking.header("Vary").split(", ")), {"Access-Control-Request-Headers", "Origin"})

        # A browser sends no Content-Type with a request that has no body.
        for method, path, body, status in (
                ("PUT", TOPIC, {}, 200), ("GET", TOPIC, None, 200), ("DELETE", TOPIC, None, 200),
                ("GET", TOPIC, None, 404), ("GET", "/healthz", None, 200)):
            answer = self.ask(server, method, path, body, Origin=PAGE)
            self.assertEqual(answer.status, status, f"{method} {path}: {answer.text}")
            self.assertEqual(answer.header("Access-Control-Allow-Origin"), PAGE, method)
            self.assertEqual(answer.header("Vary"), "Origin")
