# SPDX-License-Identifier: Apache-2.0
"""The outbound policy, redirects, tokens, proxies and certificates of tasks and pushes, with the real server on loopback.
"""

import base64
import json
import os
import pathlib
import re
import shutil
import socket
import ssl
import tempfile
import unittest
from unittest import mock

import google.auth.transport.requests
import google.oauth2.id_token

from calls import run_program, send_request
from certificates import Authority
from options import BINARY
from ports import free_ports
from proxy import TunnelProxy
from pubsub import SOON, metric
from server import Server, Target, wait_until

QUEUE = "projects/local/locations/local/queues/q"
SUBSCRIPTION = "projects/local/subscriptions/push"


class DeliveryTest(unittest.TestCase):
    BINARY = BINARY

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="sluice-test-")))

    def start(self, *arguments, name="data", port=0, **variables):
        server = Server(self.BINARY, self.folder / name, "--queues", "q", "--topics", "top", *arguments)
        environment = {key: value for key, value in os.environ.items() if not key.lower().endswith("_proxy")}
        with mock.patch.dict(os.environ, {**environment, **variables}, clear=True):
            server.start(port)
        self.addCleanup(server.kill)
        return server

    def target(self, **options):
        target = Target(**options)
        self.addCleanup(target.close)
        return target

    def call(self, server, method, path, body=None):
        return send_request(server.address, method, path, body).json()

    def create_task(self, server, url, body=b""):
        request = {"url": url, "headers": {"Content-Type": "application/json"}, "body": base64.b64encode(body).decode()}
        return self.call(server, "POST", f"/v2/{QUEUE}/tasks", {"task": {"httpRequest": request}})["name"]

    def push(self, server, url, body=b"{}"):
        config = {"pushEndpoint": url, "noWrapper": {"writeMetadata": True}}
        self.call(server, "PUT", f"/v1/{SUBSCRIPTION}", {"topic": "projects/local/topics/top", "pushConfig": config})
        attributes = {"Content-Type": "application/json", "User-Agent": "a publisher"}
        self.call(server, "POST", "/v1/projects/local/topics/top:publish",
                  {"messages": [{"data": base64.b64encode(body).decode(), "attributes": attributes}]})
        return SUBSCRIPTION

    def assert_explained(self, server, name, text):
        def explanation():
            return run_program(self.BINARY, "explain", name, "--server", server.address, code=None, timeout=SOON).stdout

        wait_until(lambda: text in explanation(), SOON, explanation)

    def assert_both_arrive(self, server, target, url=None):
        self.create_task(server, url or target.url, b"task")
        self.push(server, url or target.url, b"push")
        wait_until(lambda: set(target.bodies()) == {b"task", b"push"}, SOON, server.output)


class Policy(DeliveryTest):
    def backup_request(self, name):
        return json.dumps({"dir": str(self.folder / name)}).encode()

    def test_a_denied_delivery_names_its_rule_and_arrives_once_it_is_allowed(self):
        target = self.target()
        server = self.start("--dispatch-deny", "127.0.0.0/8")
        for name in (self.create_task(server, target.url, b"task"), self.push(server, target.url, b"push")):
            self.assert_explained(server, name, "denied by the rule 127.0.0.0/8 in dispatch.deny")
        self.assertEqual(target.count(), 0)
        server.stop()
        server = self.start("--dispatch-deny", "127.0.0.0/8", "--dispatch-allow", target.url.removeprefix("http://"))
        wait_until(lambda: set(target.bodies()) == {b"task", b"push"}, SOON, server.output)

    def test_the_admin_api_of_any_server_is_denied(self):
        server = self.start("--dispatch-follow-redirects", "--dispatch-allow", "127.0.0.1")
        other = self.start(name="other")
        own = f"http://{server.address}/admin/v1/backup"
        redirect = self.target(answer=lambda _: (307, {"Location": own}))
        body = self.backup_request("backup")
        names = [self.create_task(server, url, body)
                 for url in (own, f"http://localhost:{other.port}/admin/v1/backup", redirect.url)]
        for name in (*names, self.push(server, own, body)):
            self.assert_explained(server, name, "denied by the default rule for Sluice's admin API")
        self.assert_explained(server, names[0], f"add {server.address} to dispatch.allow")
        self.assertFalse((self.folder / "backup").exists())

    def test_an_allow_rule_opens_the_admin_api(self):
        [port] = free_ports(1)
        server = self.start("--dispatch-allow", f"127.0.0.1:{port}", port=port)
        self.create_task(server, f"http://{server.address}/admin/v1/backup", self.backup_request("backup"))
        wait_until((self.folder / "backup").exists, SOON, server.output)

    def test_a_task_may_call_the_public_api_of_its_own_server(self):
        server, target = self.start(), self.target()
        self.create_task(server, f"http://{server.address}/v2/{QUEUE}/tasks",
                         json.dumps({"task": {"httpRequest": {"url": target.url}}}).encode())
        wait_until(target.count, SOON, server.output)


class PublicOnly(DeliveryTest):
    """All targets here are on loopback. src/dispatch/outbound_policy_test.cc classifies other addresses."""

    DENIAL = "denied by dispatch.public_only"

    @staticmethod
    def by_name(url):
        return url.replace("127.0.0.1", "localhost")

    def test_tasks_pushes_and_jobs_reach_a_private_address_only_once_it_is_allowed(self):
        target = self.target()
        server = self.start("--dispatch-public-only", "--dispatch-allow", "*")
        job = "projects/local/locations/local/jobs/report"
        request = {"uri": self.by_name(target.url), "httpMethod": "POST", "body": base64.b64encode(b"job").decode()}
        self.call(server, "POST", "/v1/projects/local/locations/local/jobs", {"name": job, "schedule": "0 3 1 6 *", "httpTarget": request})
        self.call(server, "POST", f"/v1/{job}:run", {})
        for name in (self.create_task(server, target.url, b"task"), self.create_task(server, self.by_name(target.url), b"name"),
                     self.push(server, target.url, b"push"), job):
            self.assert_explained(server, name, self.DENIAL)
        self.assertEqual(target.count(), 0)
        server.stop()
        server = self.start("--dispatch-public-only", "--dispatch-allow", target.url.removeprefix("http://"))
        self.call(server, "POST", f"/v1/{job}:run", {})
        wait_until(lambda: set(target.bodies()) == {b"task", b"name", b"push", b"job"}, SOON, server.output)

    def test_neither_a_redirect_nor_the_url_of_a_key_leads_to_a_private_address(self):
        private = self.target()
        allowed = self.target(answer=lambda _: (307, {"Location": private.url}))
        server = self.start("--dispatch-public-only", "--dispatch-follow-redirects", "--dispatch-allow", allowed.url.removeprefix("http://"))
        self.assert_explained(server, self.create_task(server, allowed.url), self.DENIAL)
        self.assertGreater(allowed.count(), 0)

        update = "POST", "/admin/v1/keys:update"
        self.assertIn(self.DENIAL, send_request(server.address, *update, {"queue": QUEUE, "key": "acme", "url": private.url}, status=400).text)
        # A name is accepted, because its address can change. Each connection is checked instead.
        self.call(server, *update, {"queue": QUEUE, "key": "acme", "url": self.by_name(private.url)})
        request = {"url": allowed.url + "/replaced", "headers": {"Sluice-Key": "acme"}}
        task = self.call(server, "POST", f"/v2/{QUEUE}/tasks", {"task": {"httpRequest": request}})
        self.assert_explained(server, task["name"], f"add {self.by_name(private.url).removeprefix('http://')} to dispatch.allow")
        self.assertEqual(private.count(), 0)

    def test_the_proxy_may_be_private_but_the_targets_behind_it_may_not(self):
        proxy, private, allowed = self.target(), self.target(), self.target()
        server = self.start("--dispatch-public-only", "--dispatch-proxy", proxy.url,
                            "--dispatch-allow", self.by_name(allowed.url).removeprefix("http://"))
        for name in (self.create_task(server, private.url), self.create_task(server, self.by_name(private.url).replace("http:", "https:")),
                     self.push(server, self.by_name(private.url))):
            self.assert_explained(server, name, self.DENIAL)
        self.create_task(server, self.by_name(allowed.url) + "/x")
        wait_until(proxy.count, SOON, server.output)
        self.assertEqual([each.path for each in proxy.requests], [self.by_name(allowed.url) + "/x"])


class StrictMode(DeliveryTest):
    def moved_target(self):
        return self.target(answer=lambda request: (302, {"Location": "new"}) if request.path == "/old" else 200)

    def assert_requests(self, server, target, expected):
        wait_until(lambda: target.count() >= len(expected), SOON, server.output)
        self.assertEqual([(each.method, each.path, each.body) for each in target.requests[:len(expected)]], expected)

    def assert_logged(self, server, text):
        wait_until(lambda: text in server.output(), SOON, server.output)
        self.assertEqual(server.output().count(text), 1)

    def test_by_default_a_redirect_fails_and_is_logged_once(self):
        server, target = self.start(), self.moved_target()
        self.create_task(server, target.url + "/old", b"x")
        self.assert_requests(server, target, [("POST", "/old", b"x")] * 3)
        self.assert_logged(server, "Google follows the redirect")

    def test_the_setting_alone_keeps_the_body(self):
        server, target = self.start("--dispatch-follow-redirects"), self.moved_target()
        self.create_task(server, target.url + "/old", b"x")
        self.assert_requests(server, target, [("POST", "/old", b"x"), ("POST", "/new", b"x")])
        self.assert_logged(server, "Google follows with a GET")

    def test_strict_mode_follows_with_a_get_but_not_for_a_push(self):
        server, target, endpoint = self.start("--strict"), self.moved_target(), self.moved_target()
        self.create_task(server, target.url + "/old", b"x")
        self.assert_requests(server, target, [("POST", "/old", b"x"), ("GET", "/new", b"")])
        self.push(server, endpoint.url + "/old", b"x")
        self.assert_requests(server, endpoint, [("POST", "/old", b"x")] * 2)

    def test_a_redirect_that_becomes_a_get_is_denied_by_the_admin_api(self):
        server = self.start("--strict")
        redirect = self.target(answer=lambda _: (302, {"Location": f"//{server.address}/admin/v1/history"}))
        self.assert_explained(server, self.create_task(server, redirect.url),
                              "denied by the default rule for Sluice's admin API")

    def override(self, server):
        uri = {"queryOverride": {"queryParams": "k=1"}, "uriOverrideEnforceMode": "IF_NOT_EXISTS"}
        self.call(server, "PATCH", f"/v2/{QUEUE}?updateMask=httpTarget",
                  {"httpTarget": {"uriOverride": uri, "httpMethod": "GET"}})

    def test_by_default_overrides_that_differ_are_logged(self):
        server, target = self.start(), self.target()
        self.override(server)
        self.create_task(server, target.url + "/own", b"x")
        self.assert_requests(server, target, [("GET", "/own?k=1", b"")])
        self.assert_logged(server, "override-query")
        self.assert_logged(server, "override-body")

    def test_strict_mode_applies_overrides_as_google_does(self):
        server, target = self.start("--strict"), self.target()
        self.override(server)
        self.assert_explained(server, self.create_task(server, target.url, b"x"), "cannot have the task's body")
        self.create_task(server, target.url + "/own")
        self.assert_requests(server, target, [("GET", "/own", b"")])


class Responses(DeliveryTest):
    REASON = b'{"error":"unsupported currency CHF"}'

    def failed_task(self, server):
        target = self.target(answer=lambda _: (422, {"Content-Type": "application/json"}, self.REASON))
        self.call(server, "PATCH", f"/v2/{QUEUE}?updateMask=retryConfig", {"retryConfig": {"minBackoff": "3600s"}})
        name = self.create_task(server, target.url)
        wait_until(lambda: self.attempts(server, name), SOON, server.output)
        return name, target

    def attempts(self, server, name):
        return self.call(server, "GET", f"/admin/v1/explain/{name}").get("attempts")

    def test_a_response_survives_a_kill_but_reaches_neither_the_log_nor_the_public_api(self):
        server = self.start()
        name, target = self.failed_task(server)
        server.kill()
        server = self.start()
        response = self.attempts(server, name)[0]["response"]
        self.assertEqual((response["text"], response["content_type"]), (self.REASON.decode(), "application/json"))
        self.assertNotIn("CHF", json.dumps(self.call(server, "GET", f"/v2/{name}?responseView=FULL")))

        self.call(server, "PATCH", f"/v2/{QUEUE}?updateMask=retryConfig", {"retryConfig": {"maxAttempts": 1}})
        self.create_task(server, target.url)
        self.push(server, target.url)
        for event in ("task_gave_up", "push_failed"):
            wait_until(lambda: re.search(f"{event} .*422", server.output()), SOON, server.output)  # noqa: B023
        self.assertNotIn("unsupported currency", server.whole_output())

    def test_failed_attempts_are_logged_once_a_minute_for_each_queue(self):
        server = self.start()
        _, target = self.failed_task(server)
        for _ in range(4):
            name = self.create_task(server, f"{target.url}/private-path")
            wait_until(lambda: self.attempts(server, name), SOON, server.output)  # noqa: B023
        server.stop()
        log = server.whole_output()
        [line] = re.findall(r"WARN attempt_failed .*", log)
        self.assertRegex(line, f"queue={QUEUE} task=.* attempt=1 url={target.url} status=422 ")
        self.assertIn(f"attempts_failed queue={QUEUE} left_out=4", log)

    def test_the_setting_shortens_responses_or_turns_them_off(self):
        server = self.start("--dispatch-response-bytes-max", "9")
        response = self.attempts(server, self.failed_task(server)[0])[0]["response"]
        self.assertEqual((response["text"], response["truncated"]), ('{"error":', True))
        server = self.start("--dispatch-response-bytes-max", "0", name="off")
        self.assertNotIn("response", self.attempts(server, self.failed_task(server)[0])[0])


class QueueSettings(DeliveryTest):
    def test_an_update_without_a_mask_and_a_target_keeps_them_unless_strict(self):
        own = {"sluice-sign": "hooks", "Sluice-Queue": "deadline=20s", "Sluice-Flow-Control": "rate=5/s"}
        target = {"httpMethod": "PUT", "headerOverrides": [{"header": {"key": key, "value": value}}
                                                           for key, value in {**own, "X-Shop": "1"}.items()]}
        (self.folder / "secrets").write_text(f"hooks * whsec_{'A' * 43}=\n")
        flags = "--dispatch-signing-secrets", str(self.folder / "secrets")
        usual, strict = self.start(*flags), self.start(*flags, "--strict", name="strict")
        for server, query, change, kept in ((usual, "", {}, own), (usual, "?updateMask=httpTarget", {}, {}),
                                            (usual, "", {"httpTarget": {}}, {}), (strict, "", {}, {})):
            with self.subTest(is_strict=server is strict, query=query, change=change):
                self.call(server, "PATCH", f"/v2/{QUEUE}?updateMask=httpTarget", {"httpTarget": target})
                queue = self.call(server, "PATCH", f"/v2/{QUEUE}{query}", {"rateLimits": {"maxDispatchesPerSecond": 50}, **change})
                left = queue.get("httpTarget", {})
                self.assertEqual({each["header"]["key"]: each["header"]["value"] for each in left.get("headerOverrides", [])}, kept)
                self.assertNotIn("httpMethod", left)


class Tokens(DeliveryTest):
    def test_googles_library_verifies_a_token_with_the_certificates(self):
        server, target = self.start(), self.target()
        request = {"url": target.url + "/x", "oidcToken": {"serviceAccountEmail": "worker@shop.example"}}
        self.call(server, "POST", f"/v2/{QUEUE}/tasks", {"task": {"httpRequest": request}})
        wait_until(target.count, SOON, server.output)
        token = target.requests[0].header("Authorization").removeprefix("Bearer ")
        transport = google.auth.transport.requests.Request()
        transport.session.trust_env = False  # no proxy
        claims = google.oauth2.id_token.verify_token(token, transport, audience=request["url"],
                                                     certs_url=f"http://{server.address}/certs")
        self.assertEqual(claims["email"], "worker@shop.example")


class Company(DeliveryTest):
    def setUp(self):
        super().setUp()
        self.authority = Authority(self.folder, "company")
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.tls.load_cert_chain(*self.authority.sign("target"))

    def test_a_private_ca_is_not_trusted_by_default(self):
        server, target = self.start(), self.target(tls=self.tls)
        self.assert_explained(server, self.create_task(server, target.url), "certificate")
        self.assertEqual(target.count(), 0)

    def test_ssl_cert_file_is_trusted(self):
        self.assert_both_arrive(self.start(SSL_CERT_FILE=str(self.authority.certificate)), self.target(tls=self.tls))

    def test_the_setting_replaces_ssl_cert_file(self):
        server = self.start("--dispatch-ca", Authority(self.folder, "other").certificate,
                            SSL_CERT_FILE=str(self.authority.certificate))
        self.assert_explained(server, self.create_task(server, self.target(tls=self.tls).url), "certificate")

    def test_a_client_certificate_is_presented_through_a_proxy(self):
        self.tls.verify_mode = ssl.CERT_REQUIRED
        self.tls.load_verify_locations(self.authority.certificate)
        certificate, key = self.authority.sign("sluice")
        proxy, target = TunnelProxy(), self.target(tls=self.tls)
        self.addCleanup(proxy.close)
        server = self.start("--dispatch-ca", self.authority.certificate, "--dispatch-client-cert", certificate,
                            "--dispatch-client-key", key, "--dispatch-proxy", proxy.address)
        url = target.url.replace("127.0.0.1", "localhost")
        self.assert_both_arrive(server, target, url)
        self.assertEqual(set(proxy.tunnels), {url.removeprefix("https://")})

    def test_a_new_connection_presents_the_current_client_certificate(self):
        self.tls.verify_mode = ssl.CERT_REQUIRED
        self.tls.load_verify_locations(self.authority.certificate)
        certificate, key = self.authority.sign("sluice")
        target = self.target(tls=self.tls, answer=lambda _: (200, {"Connection": "close"}))
        server = self.start("--dispatch-ca", self.authority.certificate, "--dispatch-client-cert", certificate,
                            "--dispatch-client-key", key)
        self.create_task(server, target.url)
        wait_until(target.count, SOON, server.output)
        Authority(self.folder, "untrusted").sign("sluice")  # replaces both files
        self.assert_explained(server, self.create_task(server, target.url), target.url)
        self.assertEqual(target.count(), 1)

    def test_the_last_valid_client_certificate_is_presented_during_a_renewal(self):
        self.tls.verify_mode = ssl.CERT_REQUIRED
        self.tls.load_verify_locations(self.authority.certificate)
        files, renewed, names = self.authority.sign("old"), self.authority.sign("new"), []

        def answer(request):
            names.append(request.connection.getpeercert()["subject"][0][0][1])
            return 200, {"Connection": "close"}

        target = self.target(tls=self.tls, answer=answer)
        server = self.start("--dispatch-ca", self.authority.certificate, "--dispatch-client-cert", files[0],
                            "--dispatch-client-key", files[1])
        steps = ((files[0].unlink, "old"), (lambda: shutil.copy(renewed[0], files[0]), "old"), (lambda: shutil.copy(renewed[1], files[1]), "new"))
        for change, name in steps:
            change()
            self.create_task(server, target.url)
            wait_until(lambda: names, SOON, server.output)
            self.assertEqual(names.pop(), name)
            self.assertEqual(metric(server, "sluice_reload_failed", "client_cert"), name == "old")
        for text in "client_cert_refused", "does not belong", "client_cert_reloaded":
            wait_until(lambda text=text: text in server.output(), SOON, server.output)

    def test_an_outage_of_the_proxy_uses_no_attempt_and_is_reported_for_the_server(self):
        target, down = self.target(), self.enterContext(socket.socket())
        down.bind(("127.0.0.1", 0))
        server = self.start("--dispatch-proxy", f"127.0.0.1:{down.getsockname()[1]}")
        self.call(server, "PATCH", f"/v2/{QUEUE}?updateMask=retryConfig", {"retryConfig": {"maxAttempts": 1}})
        task = self.create_task(server, target.url, b"task")
        for name in task, self.push(server, target.url, b"push"):
            self.assert_explained(server, name, "through the proxy")
            self.assert_explained(server, name, "this attempt does not count")
        self.assertGreaterEqual(metric(server, "sluice_dispatch_local_failures_total", "http_proxy"), 2)
        wait_until(lambda: "cannot_send cause=http_proxy" in server.output(), SOON, server.output)
        server.stop()
        server = self.start()
        wait_until(lambda: set(target.bodies()) == {b"task", b"push"}, SOON, server.output)

    def test_a_mismatched_key_fails_the_start(self):
        certificate, key = self.authority.sign("one")[0], self.authority.sign("two")[1]
        with self.assertRaisesRegex(AssertionError, "ended with 2:\n.*dispatch.client_cert"):
            self.start("--dispatch-client-cert", certificate, "--dispatch-client-key", key)

    def test_proxy_variables_apply_only_on_request(self):
        proxy, target = self.target(), self.target()
        self.assert_both_arrive(self.start(http_proxy=proxy.url), target)
        self.assertEqual(proxy.count(), 0)
        server = self.start("--dispatch-proxy-from-environment", name="other", http_proxy=proxy.url)
        self.assert_both_arrive(server, proxy, target.url)

    def test_key_downloads_trust_ssl_cert_file(self):
        keys = self.target(tls=self.tls)
        config = self.folder / "sluice.yaml"
        config.write_text(json.dumps({"access": {"issuers": [f"https://issuer.example={keys.url}/keys"],
                                                 "bindings": [{"role": "admin", "members": ["user:a@example.com"]}]}}))
        server = self.start("--config", config, SSL_CERT_FILE=str(self.authority.certificate))
        wait_until(keys.count, SOON, server.output)
