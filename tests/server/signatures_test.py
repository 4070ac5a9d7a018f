# SPDX-License-Identifier: Apache-2.0
"""Signed deliveries, as judged by the reference verifier of Standard Webhooks."""

import base64
import socket

from standardwebhooks import Webhook, WebhookVerificationError

from calls import run_program
from commands import QUEUES, CommandTest
from options import BINARY
from pubsub import SOON, http_call, metric
from server import Target, wait_until

OLD, NEW = ("whsec_" + base64.b64encode(bytes(range(n, n + 32))).decode() for n in (0, 1))
HOOKS = "hooks projects/local/locations/*/queues/hooks*"


def verify(secret, request):
    Webhook(secret).verify(request.body, dict(request.headers), json_parse=False)


class Signatures(CommandTest):
    def setUp(self):
        super().setUp()
        self.file = self.write("secrets", f"{HOOKS} {OLD}\n")
        self.flags = ["--dispatch-signing-secrets", self.file, "--queues", "hooks,other"]
        self.receiver = self.enterContext(Target())

    def create(self, sign="hooks/a", queue="hooks", url=None, body=b"{}", **headers):
        headers = {name.replace("_", "-"): value for name, value in {"Sluice-Sign": sign, **headers}.items() if value is not None}
        request = {"url": url or self.receiver.url, "headers": headers, "body": base64.b64encode(body).decode()}
        return http_call(self.server, "POST", f"/v2/{QUEUES}/{queue}/tasks", {"task": {"httpRequest": request}})[1]

    def deliver(self, *arguments, **options):
        before = self.receiver.count()
        self.assertIn("name", self.create(*arguments, **options))
        return self.receiver.wait_for(before + 1)[-1]

    def derive(self, label):
        return self.sluice("secret", "derive", self.file, f"hooks/{label}").stdout.strip()

    def reload(self, text, event="signing_secrets_reloaded"):
        before = self.read("data.out").count(event)
        self.file.write_text(text)
        wait_until(lambda: self.read("data.out").count(event) > before, SOON, self.server.output)

    def test_only_the_secret_of_the_label_verifies_a_request(self):
        self.serve(*self.flags, "--strict")
        for body in b"", '{"name": "Zoë"}'.encode():
            request = self.deliver(body=body, Webhook_Signature="v1,forged", webhook_timestamp="1")
            verify(self.derive("a"), request)
            self.assertEqual([request.header("Sluice-Sign"), request.header("Webhook-Signature")], [None, None])
            for secret in self.derive("b"), OLD:
                self.assertRaises(WebhookVerificationError, verify, secret, request)
        request = self.deliver("hooks", webhook_id="event-7")
        verify(OLD, request)
        self.assertEqual(request.header("webhook-id"), "event-7")
        self.assertEqual(self.deliver(None, webhook_signature="own").header("webhook-signature"), "own")

    def test_derive_reads_standard_input_that_is_a_socket(self):
        ours, theirs = socket.socketpair()  # as Node.js gives to its child processes
        with ours, theirs:
            ours.sendall(self.file.read_bytes())
            ours.shutdown(socket.SHUT_WR)
            derived = run_program(BINARY, "secret", "derive", "-", "hooks/a", stdin=theirs)
        self.assertEqual(derived.stdout.strip(), self.derive("a"))

    def test_a_retry_keeps_its_id_across_a_restart_and_has_the_real_time(self):
        self.serve(*self.flags, "--virtual-time")
        self.receiver.answer = lambda _: 500
        first = self.deliver()
        self.serve(*self.flags, "--virtual-time")
        self.call("POST", "/admin/v1/time:advance", {"by": "3600s"})
        retry = self.receiver.wait_for(2)[-1]
        verify(self.derive("a"), retry)
        self.assertRegex(first.header("webhook-id"), "^msg_[0-9a-f]{32}$")
        self.assertEqual(retry.header("webhook-id"), first.header("webhook-id"))

    def test_rotation_and_a_refused_reload(self):
        self.serve(*self.flags)
        secrets = {self.derive("a"), self.derive("a2")}
        self.reload(f"{HOOKS} {NEW} {OLD}\n")
        secrets |= {self.derive("a"), self.derive("a2")}
        self.reload(f"\n{HOOKS} {NEW[:20]}\n", "line 2")
        self.assertEqual(metric(self.server, "sluice_reload_failed", "signing_secrets"), 1)
        request = self.deliver("hooks/a2 hooks/a")
        self.assertEqual(len(secrets), 4)
        for secret in secrets:
            verify(secret, request)
        self.assertNotIn(NEW[:20], self.read("data.out"))
        for check in ["--check"], []:
            self.assertIn("line 2", self.sluice("serve", "--in-memory", "--listen", "127.0.0.1:0", *self.flags, *check, code=2).stderr)
        self.reload(f"{HOOKS} {self.sluice('secret', 'create').stdout}")
        self.assertEqual(metric(self.server, "sluice_reload_failed", "signing_secrets"), 0)

    def test_what_cannot_be_signed_is_refused(self):
        self.serve(*self.flags)
        for sign in "", "hooks/", "hooks/a.b", "hooks/a/b", "a b c", OLD:
            error = self.create(sign)["error"]
            self.assertEqual(error["status"], "INVALID_ARGUMENT", sign)
            self.assertNotIn(OLD, error["message"])
        self.assertEqual(self.create(webhook_id="a.b")["error"]["status"], "INVALID_ARGUMENT")
        excluded, unknown = (self.create(name, "other")["error"] for name in ("hooks", "nope"))
        self.assertEqual(excluded["status"], "FAILED_PRECONDITION")
        self.assertEqual(excluded["message"], unknown["message"].replace("nope", "hooks"))

    def test_nothing_is_sent_while_the_secret_is_missing(self):
        self.serve(*self.flags)
        self.sluice("queues", "pause", "hooks")
        name = self.create()["name"]
        self.serve()
        self.sluice("queues", "resume", "hooks")
        wait_until(lambda: 'has no secret "hooks"' in self.sluice("explain", name).stdout, SOON, self.server.output)
        self.assertEqual(self.receiver.count(), 0)
        self.assertGreater(metric(self.server, "sluice_dispatch_local_failures_total", "signing_secret"), 0)
        self.serve(*self.flags)
        verify(self.derive("a"), self.receiver.wait_for(1)[0])

    def test_a_queue_signs_the_request_that_its_overrides_produce(self):
        self.serve(*self.flags)
        target = {"httpMethod": "GET", "headerOverrides": [{"header": {"key": "Sluice-Sign", "value": "hooks/q"}}]}
        for name, status in ("hooks-get", 200), ("excluded", 400):
            self.assertEqual(http_call(self.server, "POST", f"/v2/{QUEUES}", {"name": f"{QUEUES}/{name}", "httpTarget": target})[0], status)
        request = self.deliver(None, "hooks-get")
        self.assertEqual(request.body, b"")
        verify(self.derive("q"), request)

    def test_a_redirect_keeps_the_signature_only_with_the_origin_and_the_body(self):
        self.serve(*self.flags, "--dispatch-follow-redirects")
        self.receiver.answer = lambda request: 200 if request.path == "/" else (int(request.path[1:]), {"Location": self.receiver.url})
        other = self.enterContext(Target(self.receiver.answer))
        for origin, status, count in (self.receiver, 303, 2), (other, 307, 3):
            self.create(url=f"{origin.url}/{status}")
            self.assertEqual([name for name, _ in self.receiver.wait_for(count)[-1].headers if name.startswith("webhook")], [])
        self.create(url=f"{self.receiver.url}/307")
        verify(self.derive("a"), self.receiver.wait_for(5)[-1])

    def test_the_sink_signs_for_each_customer(self):
        self.serve(*self.flags)
        self.sluice("sink", "--from", "-", "--queue", "hooks", "--http.url", self.receiver.url,
                    "--http.headers.Sluice-Sign", "hooks/${customer}", text='{"customer": "c7"}\n')
        verify(self.derive("c7"), self.receiver.wait_for(1)[0])
