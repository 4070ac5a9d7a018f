# SPDX-License-Identifier: Apache-2.0
"""Access control of the real binary, with Google's Python clients over TLS, client certificates, and HTTP."""

import http.server
import json
import pathlib
import re
import signal
import ssl
import threading
import time
import unittest

import grpc
from google.api_core import exceptions
from google.auth import crypt, jwt
from google.auth.transport.grpc import AuthMetadataPlugin
from google.cloud import tasks_v2, tasks_v2beta3
from google.cloud.tasks_v2.services.cloud_tasks.transports import CloudTasksGrpcTransport
from google.iam.v1 import iam_policy_pb2, policy_pb2
from google.oauth2 import service_account
from google.pubsub_v1 import PublisherClient, SubscriberClient
from google.pubsub_v1.services.publisher.transports import PublisherGrpcTransport
from google.pubsub_v1.services.subscriber.transports import SubscriberGrpcTransport

from calls import create_token, run_program, send_request
from certificates import Authority
from options import BINARY
from server import Server, Target, scratch, wait_until
from tokens import claims_of

SOON = 20  # seconds; the limit for waiting
ACCOUNT = "robot@p.iam.gserviceaccount.com"
PARENT = "projects/p/locations/l"
TOPIC = "projects/p/topics/orders"
SUBSCRIPTION = "projects/p/subscriptions/worker"
POLICY_TOPIC = "projects/other/topics/shared"

CONFIG = """
access:
  iam_policies: true
  bindings:
    - {role: admin, members: [serviceAccount:root]}
    - {role: sender, members: [serviceAccount:shop], resources: [projects/p]}
    - {role: receiver, members: [serviceAccount:worker], resources: [projects/p]}
    - {role: sender, members: ["serviceAccount:ACCOUNT"], resources: [projects/p]}
    - {role: reader, members: ["user:eve@example.com"]}
""".replace("ACCOUNT", ACCOUNT)


def openssl(*arguments):
    return run_program("openssl", *arguments, text=False).stdout


class Access(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.scratch = scratch()
        cls.data = cls.scratch.__enter__()
        cls.folder = pathlib.Path(cls.data).parent
        cls.authority = Authority(cls.folder, "authority")
        certificate, key = cls.authority.sign("server")
        cls.token_file = cls.folder / "tokens"
        cls.tokens = {name: cls.make_token(name) for name in ("root", "shop", "worker")}
        # The key of a service account, as Google's libraries have it.
        cls.account_key = openssl("genrsa", "2048").decode()
        cls.write_keys(cls.folder / "account.json", cls.account_key, "k1")
        (cls.folder / "config.yaml").write_text(CONFIG)
        cls.server = Server(
            BINARY, cls.data, "--config", str(cls.folder / "config.yaml"), "--tls-cert", str(certificate),
            "--tls-key", str(key), "--access-tokens", str(cls.token_file), "--access-client-ca",
            str(cls.authority.certificate), "--access-issuers", f"{ACCOUNT}={cls.folder / 'account.json'}").start()
        cls.publisher("root").create_topic(name=TOPIC)
        cls.publisher("root").create_topic(name=POLICY_TOPIC)
        cls.subscriber("root").create_subscription(name=SUBSCRIPTION, topic=TOPIC)
        cls.tasks("root").create_queue(parent=PARENT, queue={"name": f"{PARENT}/queues/q"})

    @classmethod
    def tearDownClass(cls):
        cls.server.stop()
        cls.scratch.__exit__(None, None, None)

    @classmethod
    def make_token(cls, name):
        return create_token(BINARY, name, cls.token_file)

    @staticmethod
    def write_keys(path, private_key, key_id):
        """Writes the public part of an RSA key as a JSON Web Key Set."""
        key = pathlib.Path(str(path) + ".pem")
        key.write_text(private_key)
        modulus = openssl("rsa", "-in", key, "-noout", "-modulus").decode().strip().split("=")[1]
        encoded = jwt._helpers.unpadded_urlsafe_b64encode(bytes.fromhex(modulus)).decode()
        path.write_text(json.dumps({"keys": [{"kty": "RSA", "kid": key_id, "n": encoded, "e": "AQAB"}]}))

    @classmethod
    def channel(cls, who, certificate=None):
        """A channel as Google's libraries make it: TLS, and credentials that add a header to each call. `who` is a
        name in `tokens`, a token, or credentials of the library."""
        parts = {"root_certificates": cls.authority.certificate.read_bytes()}
        if certificate:
            parts |= {"certificate_chain": certificate[0].read_bytes(), "private_key": certificate[1].read_bytes()}
        secure = grpc.ssl_channel_credentials(**parts)
        if isinstance(who, str):
            calls = grpc.access_token_call_credentials(cls.tokens.get(who, who))
            secure = grpc.composite_channel_credentials(secure, calls)
        elif who:
            calls = grpc.metadata_call_credentials(AuthMetadataPlugin(who, None, "pubsub.googleapis.com"))
            secure = grpc.composite_channel_credentials(secure, calls)
        return grpc.secure_channel(f"localhost:{cls.server.port}", secure)

    @classmethod
    def publisher(cls, who, **options):
        return PublisherClient(transport=PublisherGrpcTransport(channel=cls.channel(who, **options)))

    @classmethod
    def subscriber(cls, who):
        return SubscriberClient(transport=SubscriberGrpcTransport(channel=cls.channel(who)))

    @classmethod
    def tasks(cls, who):
        return tasks_v2.CloudTasksClient(transport=CloudTasksGrpcTransport(channel=cls.channel(who)))

    def http(self, path, who=None, method="GET", body=None):
        """The status and the headers of a request."""
        context = ssl.create_default_context(cafile=self.authority.certificate)
        response = send_request(f"localhost:{self.server.port}", method, path, body, status=None, token=self.tokens.get(who, who),
                                headers={"Content-Type": "application/json"}, tls=context)
        return response.status, response.headers

    def signed(self, key=None, **claims):
        now = int(time.time())
        payload = {"iss": ACCOUNT, "sub": ACCOUNT, "aud": "https://pubsub.googleapis.com/", "iat": now, "exp": now + 600}
        signer = crypt.RSASigner.from_string(key or self.account_key, key_id="k1")
        return jwt.encode(signer, payload | claims).decode()

    def publish(self, client, topic=TOPIC):
        return client.publish(topic=topic, messages=[{"data": b"x"}], timeout=SOON, retry=None)

    def test_roles_decide_what_a_token_may_do(self):
        self.publish(self.publisher("shop"))
        with self.assertRaisesRegex(exceptions.PermissionDenied, "User not authorized to perform this action"):
            self.publisher("shop").delete_topic(topic=TOPIC)
        with self.assertRaises(exceptions.PermissionDenied):
            self.publish(self.publisher("shop"), "projects/other/topics/missing")
        with self.assertRaisesRegex(exceptions.PermissionDenied, "The caller does not have permission"):
            self.tasks("shop").pause_queue(name=f"{PARENT}/queues/q")
        self.assertEqual(self.tasks("shop").get_queue(name=f"{PARENT}/queues/q").name, f"{PARENT}/queues/q")

    def test_missing_and_wrong_credentials_are_refused(self):
        for who in (None, "sluice_wrong", "a.b.c", "x" * 9000):
            with self.subTest(who=who), self.assertRaises(exceptions.Unauthenticated) as caught:
                self.publish(self.publisher(who))
            self.assertIn(("www-authenticate", 'Bearer realm="sluice"'),
                          [tuple(each) for each in caught.exception.errors[0].trailing_metadata()])

    def test_googles_libraries_sign_their_tokens(self):
        # They ask no token endpoint, but sign a token for the scopes, or for the service without scopes.
        account = service_account.Credentials(
            crypt.RSASigner.from_string(self.account_key, key_id="k1"), ACCOUNT,
            token_uri=f"https://localhost:{self.server.port}/none").with_always_use_jwt_access(True)
        for each in (account, account.with_scopes(["https://www.googleapis.com/auth/cloud-platform"])):
            self.publish(self.publisher(each))

    def test_invalid_web_tokens_are_refused(self):
        now = int(time.time())
        self.publish(self.publisher(self.signed()))
        header, claims, _ = self.signed().split(".")
        unsigned = jwt._helpers.unpadded_urlsafe_b64encode(b'{"alg":"none"}').decode() + f".{claims}."
        for why, token in {
                "expired": self.signed(iat=now - 900, exp=now - 300),
                "future": self.signed(iat=now + 900, exp=now + 1800),
                "foreign audience": self.signed(aud="https://example.com/"),
                "unknown issuer": self.signed(iss="https://example.com/"),
                "forged": self.signed(key=openssl("genrsa", "2048").decode()),
                "alg none": unsigned,
                "without signature": f"{header}.{claims}."}.items():
            with self.subTest(why), self.assertRaises(exceptions.Unauthenticated):
                self.publish(self.publisher(token))

    def test_a_client_certificate_is_an_identity(self):
        shop = self.authority.sign("shop", "URI:shop")
        self.publish(self.publisher(None, certificate=shop))
        with self.assertRaises(exceptions.PermissionDenied):
            self.publisher(None, certificate=shop).delete_topic(topic=TOPIC)
        other = Authority(self.folder, "other").sign("stranger", "URI:shop")
        with self.assertRaises(exceptions.ServiceUnavailable):
            self.publish(self.publisher(None, certificate=other))

    def test_http_paths_need_their_roles(self):
        for path in ("/", "/healthz", "/jwks", "/certs"):
            self.assertEqual(self.http(path)[0], 200, path)
        for path in ("/metrics", "/admin/v1/time", "/v1/projects/p/topics", "/admin/v1/unknown", "/unknown"):
            status, headers = self.http(path)
            self.assertEqual(status, 401, path)
            self.assertIn("Bearer", headers["www-authenticate"])
            self.assertEqual(self.http(path, "shop")[0], 403, path)
        for path in ("/metrics", "/admin/v1/time", "/v1/projects/p/topics"):
            self.assertEqual(self.http(path, "root")[0], 200, path)
        queue = {"queue": f"{PARENT}/queues/q"}
        self.assertEqual(self.http("/admin/v1/dead-letters:list", "worker", "POST", queue)[0], 403)
        self.assertEqual(self.http("/admin/v1/dead-letters:list", "root", "POST", queue)[0], 200)

    def test_stored_policies_are_enforced(self):
        shop = self.publisher("shop")
        with self.assertRaises(exceptions.PermissionDenied):
            self.publish(shop, POLICY_TOPIC)
        policy = policy_pb2.Policy(bindings=[policy_pb2.Binding(
            role="roles/pubsub.publisher", members=["serviceAccount:shop"])])
        root = self.publisher("root")
        root.set_iam_policy(iam_policy_pb2.SetIamPolicyRequest(resource=POLICY_TOPIC, policy=policy))
        self.publish(shop, POLICY_TOPIC)
        asked = ["pubsub.topics.publish", "pubsub.topics.delete"]
        for client, held in ((shop, asked[:1]), (root, asked), (self.publisher("worker"), [])):
            response = client.test_iam_permissions(
                iam_policy_pb2.TestIamPermissionsRequest(resource=POLICY_TOPIC, permissions=asked))
            self.assertEqual(list(response.permissions), held)
        root.set_iam_policy(iam_policy_pb2.SetIamPolicyRequest(resource=POLICY_TOPIC, policy=policy_pb2.Policy()))
        with self.assertRaises(exceptions.PermissionDenied):
            self.publish(shop, POLICY_TOPIC)

    def test_a_removed_token_ends_its_stream(self):
        token = self.make_token("worker")
        name = "projects/p/subscriptions/watched"
        self.subscriber("root").create_subscription(name=name, topic=TOPIC)
        wait_until(lambda: self.http("/v1/" + name, token)[0] == 200, SOON, lambda: "the new token is not valid")
        received, ended = [], []

        def receive():
            request = {"subscription": name, "stream_ack_deadline_seconds": 60}
            done = threading.Event()

            def requests():
                yield request
                done.wait(SOON)

            try:
                for response in self.subscriber(token).streaming_pull(requests=requests(), retry=None):
                    received.extend(response.received_messages)
            except exceptions.GoogleAPICallError as error:
                ended.append(error)
            finally:
                done.set()

        thread = threading.Thread(target=receive, daemon=True)
        thread.start()
        publisher = self.publisher("root")
        self.publish(publisher)
        wait_until(lambda: received, SOON, lambda: f"no message arrived: {ended}")
        lines = self.token_file.read_text().splitlines()
        self.token_file.write_text("\n".join(lines[:-1]) + "\n")
        wait_until(lambda: self.http("/v1/" + name, token)[0] == 401, SOON, lambda: "the token is still valid")
        count = len(received)
        self.publish(publisher)
        thread.join(SOON)
        self.assertIsInstance(ended[0], exceptions.ServiceUnavailable)
        self.assertEqual(len(received), count, "a message was sent to a client without a valid token")

    def test_a_denial_names_the_missing_permission(self):
        with self.assertRaisesRegex(exceptions.PermissionDenied,
                                    f"serviceAccount:shop lacks the permission pubsub.topics.delete on {TOPIC}"):
            self.publisher("shop").delete_topic(topic=TOPIC)
        with self.assertRaisesRegex(exceptions.Unauthenticated, "SLUICE_TOKEN_FILE.*SLUICE_CLIENT_CERTIFICATE"):
            self.publish(self.publisher(None))
        messages = set()
        for token in ("sluice_wrong", self.signed(exp=1), self.signed(iss="https://unknown.example")):
            with self.assertRaisesRegex(exceptions.Unauthenticated, "SLUICE_TOKEN_FILE") as caught:
                self.publish(self.publisher(token))
            messages.add(caught.exception.message)
        self.assertEqual(len(messages), 1, "a stranger must not learn why a token was refused")

    def test_a_sender_cannot_ask_for_a_token_by_default(self):
        request = {"url": f"https://localhost:{self.server.port}/", "oidc_token": {"service_account_email": "a@b"}}
        with self.assertRaisesRegex(exceptions.PermissionDenied, "iam.serviceAccounts.actAs"):
            self.tasks("shop").create_task(parent=f"{PARENT}/queues/q", task={"http_request": request})

    def test_refusals_are_counted_and_logged(self):
        self.http("/metrics")
        context = ssl.create_default_context(cafile=self.authority.certificate)
        text = send_request(f"localhost:{self.server.port}", "GET", "/metrics", token=self.tokens["root"], tls=context).text
        counts = [line for line in text.splitlines() if line.startswith("sluice_access_refused_total")]
        self.assertEqual(len(counts), 2)
        self.assertNotIn('reason="unauthenticated"} 0', text)
        wait_until(lambda: "access_refused" in self.server.output(), SOON, self.server.output)


class RotatedKeys(unittest.TestCase):
    """An issuer whose keys are at a URL."""

    def status(self, server, token):
        return send_request(server.address, "GET", "/metrics", status=None, token=token).status

    def test_new_keys_are_read(self):
        documents = []

        class Keys(http.server.BaseHTTPRequestHandler):
            def do_GET(self):  # noqa: N802
                self.send_response(200)
                self.end_headers()
                self.wfile.write(documents[-1])

            def log_message(self, *_):
                pass

        issuer = http.server.HTTPServer(("127.0.0.1", 0), Keys)
        threading.Thread(target=issuer.serve_forever, daemon=True).start()
        self.addCleanup(issuer.server_close)
        self.addCleanup(issuer.shutdown)
        with scratch() as data:
            folder = pathlib.Path(data).parent
            config = folder / "config.yaml"
            config.write_text("access: {bindings: [{role: reader, members: allAuthenticatedUsers}]}")
            old, new = (openssl("genrsa", "2048").decode() for _ in range(2))
            claims = {"iss": "https://issuer", "sub": "a", "aud": "https://pubsub.googleapis.com/",
                      "exp": int(time.time()) + 600}
            old_token, new_token = (
                jwt.encode(crypt.RSASigner.from_string(key, key_id="k1"), claims).decode() for key in (old, new))
            Access.write_keys(folder / "keys.json", old, "k1")
            documents.append((folder / "keys.json").read_bytes())
            server = Server(BINARY, data, "--config", str(config), "--access-issuers",
                            f"https://issuer=http://127.0.0.1:{issuer.server_port}/keys").start()
            wait_until(lambda: self.status(server, old_token) == 200, SOON, server.output)
            self.assertEqual(self.status(server, new_token), 401)
            Access.write_keys(folder / "keys.json", new, "k1")
            documents.append((folder / "keys.json").read_bytes())
            server.process.send_signal(signal.SIGHUP)
            wait_until(lambda: self.status(server, new_token) == 200, SOON, server.output)
            self.assertEqual(self.status(server, old_token), 401, "the old key is gone")
            server.stop()


class OwnServer(unittest.TestCase):
    """Tests that start a plaintext server on loopback."""

    def setUp(self):
        self.data = self.enterContext(scratch())
        self.folder = pathlib.Path(self.data).parent
        self.config = self.folder / "config.yaml"
        self.tokens = {}

    def make_tokens(self, *names):
        for name in names:
            self.tokens[name] = create_token(BINARY, name, self.folder / "tokens")
        return str(self.folder / "tokens")

    def start(self, config):
        self.config.write_text(json.dumps(config))
        self.server = Server(BINARY, self.data, "--config", str(self.config)).start()
        self.addCleanup(self.server.stop)

    def log(self):
        return pathlib.Path(self.data + ".out").read_text(errors="replace")

    def call(self, who, method, path, body=None):
        """The status and the text of the response."""
        response = send_request(self.server.address, method, path, body, status=None, token=self.tokens.get(who, who),
                                headers={"Content-Type": "application/json"})
        return response.status, response.text

    def expect(self, status, *call):
        got, text = self.call(*call)
        self.assertEqual(got, status, f"{call}: {text}")
        return text

    def channel(self):
        return self.enterContext(grpc.insecure_channel(self.server.address))

    def metadata(self, who):
        return [("authorization", f"Bearer {self.tokens.get(who, who)}")]


MINE, THEIRS, UNLISTED = "mail@shop.example", "root@bank.example", "typo@shop.example"
QUEUES = f"{PARENT}/queues"
SUBSCRIPTIONS = "/v1/projects/p/subscriptions"


class LargeBodies(OwnServer):
    def test_an_oversized_body_is_not_parsed_for_its_resource(self):
        self.start({"access": {"tokens": self.make_tokens("root", "team"), "bindings": [
            {"role": "admin", "members": ["serviceAccount:root"]},
            {"role": "reader", "members": ["serviceAccount:team"], "resources": ["projects/p"]}]}})
        large = {"project": "p", "padding": [0] * 65536}
        self.expect(200, "team", "POST", "/admin/v1/overview", {"project": "p"})
        self.expect(403, "team", "POST", "/admin/v1/overview", {"project": "p", "padding": "x" * (4 << 20)})
        self.expect(413, "root", "POST", "/admin/v1/overview", large)


class Responses(OwnServer):
    def setUp(self):
        super().setUp()
        self.start({"access": {"tokens": self.make_tokens("root", "team", "viewer", "shop", "nobody"), "bindings": [
            {"role": "admin", "members": ["serviceAccount:root"]},
            {"role": "reader", "members": ["serviceAccount:team"], "resources": ["projects/p*"]},
            {"role": "roles/cloudtasks.viewer", "members": ["serviceAccount:viewer"]},
            {"role": "reader", "members": ["serviceAccount:viewer"], "resources": ["projects/other"]},
            {"role": "sender", "members": ["serviceAccount:shop"], "resources": ["projects/shop"]}]},
            "queues": [{"name": f"{QUEUES}/q", "retry_config": {"min_backoff": "1h"}},
                       {"name": "projects/secret/locations/l/queues/q"}]})

    def test_whoami_names_the_caller_and_its_projects(self):
        for who, is_all, projects in [("root", True, ["p", "secret"]), ("team", False, ["p"]),
                                      ("viewer", True, ["other", "p", "secret"]), ("shop", False, ["shop"]), ("nobody", False, [])]:
            viewer = json.loads(self.expect(200, who, "GET", "/admin/v1/whoami"))
            self.assertEqual(bool(viewer.pop("grants")), who != "nobody")
            self.assertEqual(viewer, {
                "access_control": True, "identity": f"serviceAccount:{who}", "all_projects": is_all,
                "projects": projects})
        self.expect(401, "sluice_wrong", "GET", "/admin/v1/whoami")

    def test_a_response_needs_its_permission_on_the_queue(self):
        target = Target(lambda request: (422, {}, b"unsupported currency"))
        self.addCleanup(target.close)
        queue = f"{QUEUES}/q"
        self.expect(200, "root", "POST", f"/v2/{queue}/tasks",
                    {"task": {"name": f"{queue}/tasks/t", "httpRequest": {"url": target.url}}})
        listing = ("POST", "/admin/v1/tasks:list", {"queue": queue})
        wait_until(lambda: "unsupported currency" in self.expect(200, "team", *listing), SOON, self.log)
        for call in [("GET", f"/admin/v1/explain/{queue}"), ("GET", f"/admin/v1/explain/{queue}/tasks/t"),
                     ("POST", "/admin/v1/overview", {"project": "p"}),
                     ("POST", "/admin/v1/wait", {"project": "p", "timeout": "0s"})]:
            self.assertIn("unsupported currency", self.expect(200, "team", *call))
            self.expect(403, "shop", *call)
        text = self.expect(200, "viewer", *listing)
        self.assertNotIn("currency", text)
        self.assertEqual(json.loads(text)["tasks"][0]["attempts"][0]["response"]["withheld"], "PERMISSION")


class ServiceAccounts(OwnServer):
    """`shop` and `manager` may use the accounts of shop.example. Only one queue is not paused."""

    def setUp(self):
        super().setUp()
        self.target = Target()
        self.addCleanup(self.target.close)
        self.port = int(self.target.url.rpartition(":")[2])
        self.origin = {"scheme": "HTTP", "host": "127.0.0.1", "port": self.port}
        self.settings = {
            "tokens": {"service_accounts": [MINE, THEIRS]},
            "topics": [{"name": TOPIC}],
            "access": {"tokens": self.make_tokens("root", "shop", "manager", "operator"),
                       "bindings": [
                {"role": "admin", "members": "serviceAccount:root"},
                {"role": "sender", "members": "serviceAccount:shop", "resources": "projects/p"},
                {"role": "operator", "members": "serviceAccount:operator", "resources": "projects/p"},
                {"role": ["roles/cloudtasks.admin", "roles/pubsub.admin"], "members": "serviceAccount:manager"},
                {"role": "roles/iam.serviceAccountUser", "members": ["serviceAccount:shop", "serviceAccount:manager"],
                 "resources": "projects/-/serviceAccounts/*@shop.example"}]}}
        self.start(self.settings)

    def expect_denied(self, account, *call):
        self.assertRegex(self.expect(403, *call), f"lacks the permission iam.serviceAccounts.actAs on [^ ]*{account}")

    def queue(self, name, **target):
        self.expect(200, "root", "POST", f"/v2/{QUEUES}", {"name": f"{QUEUES}/{name}", "httpTarget": target})
        self.expect(200, "root", "POST", f"/v2/{QUEUES}/{name}:pause", {})
        return f"{QUEUES}/{name}"

    def task(self, account=None, kind="oidcToken", url=None):
        token = {kind: {"serviceAccountEmail": account}} if account else {}
        return {"httpRequest": {"url": url or self.target.url, **token}}

    @staticmethod
    def token(account):
        return {"serviceAccountEmail": account, "audience": "handlers"}

    def test_the_url_of_a_key_needs_the_permissions_of_a_uri_override(self):
        def update(queue, **settings):
            return "POST", "/admin/v1/keys:update", {"queue": queue, "key": "acme", **settings}

        plain, mine, theirs = self.queue("q"), self.queue("m", oidcToken=self.token(MINE)), self.queue("t", oidcToken=self.token(THEIRS))
        for who, queue, status in (("manager", plain, 403), ("manager", theirs, 403), ("manager", mine, 200), ("root", plain, 200),
                                   ("shop", mine, 403)):
            self.expect(status, who, *update(queue, url=self.target.url))
        self.expect(200, "manager", *update(plain, rate="1/s"))
        for action in "retry", "erase":
            call = "POST", f"/admin/v1/keys:{action}", {"queue": plain, "key": "acme"}
            self.assertIn("sluice.deadLetters", self.expect(403, "manager", *call))
            self.expect(200, "operator", *call)

    def test_erasing_a_message_needs_the_permission_on_its_dead_letter_topics(self):
        dead = "projects/other/topics/dead"
        self.expect(200, "root", "PUT", f"/v1/{dead}", {})
        self.expect(200, "root", "PUT", f"/v1/{SUBSCRIPTION}", {"topic": TOPIC, "deadLetterPolicy": {"deadLetterTopic": dead}})
        [message] = json.loads(self.expect(200, "root", "POST", f"/v1/{TOPIC}:publish", {"messages": [{"data": "eA=="}]}))["messageIds"]
        call = "POST", "/admin/v1/messages:erase", {"topic": TOPIC, "id": message}
        self.assertIn(f"sluice.messages.erase on {dead}. This topic", self.expect(403, "operator", *call))
        self.assertEqual(json.loads(self.expect(200, "root", *call))["erased_messages"], 1)

    def test_events_need_the_permission_to_publish(self):
        self.settings["access"]["bindings"].append({"role": "roles/cloudtasks.queueAdmin", "members": "serviceAccount:shop"})
        self.settings["access"]["bindings"][1]["resources"] = "projects/p/topics/open"
        self.server.stop()
        self.start(self.settings)
        for prefix, topic, status in ("/v2", "closed", 403), ("/v2beta2", "closed", 403), ("/v2beta3", "closed", 403), ("/v2", "open", 200):
            queue = {"name": f"{QUEUES}/q", "httpTarget": {"headerOverrides": [{"header": {"key": "sluice-queue", "value": f"events={topic}"}}]}}
            self.expect(status, "shop", "POST", f"{prefix}/{QUEUES}", queue)
            self.expect(status, "shop", "PATCH", f"{prefix}/{QUEUES}/q?updateMask=httpTarget.headerOverrides", queue)
        queue["httpTarget"]["headerOverrides"][0]["header"]["value"] = "events=closed"
        for who in "root", "shop":  # an unchanged topic needs no permission
            self.expect(200, who, "PATCH", f"/v2/{QUEUES}/q?updateMask=httpTarget.headerOverrides", queue)

    def test_a_task_needs_the_permission_for_its_account(self):
        queue = self.queue("q")
        for prefix in ("/v2", "/v2beta3", ""):  # the last is the route of Firebase's libraries
            for kind in ("oidcToken", "oauthToken"):
                create = ("POST", f"{prefix}/{queue}/tasks")
                self.expect(200, "shop", *create, {"task": self.task(MINE, kind)})
                self.expect(404, "shop", *create, {"task": self.task(UNLISTED, kind)})
                for who, account in (("shop", THEIRS), ("shop", "unlisted@bank.example"), ("operator", MINE)):
                    self.expect_denied(account, who, *create, {"task": self.task(account, kind)})
                self.expect(200, "root", *create, {"task": self.task(THEIRS, kind)})
        for api in (tasks_v2, tasks_v2beta3):
            transport = api.CloudTasksClient.get_transport_class("grpc")
            client = api.CloudTasksClient(transport=transport(channel=self.channel()))
            request = {"url": self.target.url, "oidc_token": {"service_account_email": THEIRS}}
            with self.assertRaisesRegex(exceptions.PermissionDenied, "iam.serviceAccounts.actAs"):
                client.create_task(parent=queue, task={"http_request": request}, metadata=self.metadata("shop"))

        self.assertIn("its path", self.expect(403, "root", "POST", "/admin/v1/keys:lst", {}))
        self.expect(404, "shop", "POST", f"/v2/{QUEUES}/missing/tasks", {"task": self.task(MINE)})
        self.expect(200, "manager", "POST", f"/{QUEUES}/created/tasks", {"task": self.task(MINE)})
        wait_until(self.target.count, SOON, self.log)
        token = self.target.requests[0].header("Authorization").removeprefix("Bearer ")
        self.assertEqual(claims_of(token, f"http://{self.server.address}")["email"], MINE)

    def test_a_batch_refuses_only_the_tasks_without_the_permission(self):
        def batch(queue, *tasks):
            requests = [{"parent": queue, "task": task} for task in tasks]
            return self.call("shop", "POST", f"/v2beta3/{queue}/tasks:batchCreate", {"requests": requests})[1]

        def count(queue):
            return len(json.loads(self.expect(200, "root", "GET", f"/v2/{queue}/tasks")).get("tasks", []))

        plain, signed = self.queue("plain"), self.queue("signed", oidcToken=self.token(THEIRS))
        self.assertIn("actAs", batch(plain, self.task(MINE), self.task(THEIRS), self.task()))
        self.assertIn("actAs", batch(signed, self.task()))
        self.assertEqual((count(plain), count(signed)), (2, 0))
        self.assertEqual(json.loads(batch(f"{QUEUES}/missing", self.task()))["error"]["code"], 5)

    def test_a_task_cannot_redirect_the_token_of_its_queue(self):
        host = {"host": "127.0.0.1"}
        for index, (status, override, url) in enumerate((
                (403, {}, None),
                (200, self.origin, None),
                (403, self.origin | {"uriOverrideEnforceMode": "IF_NOT_EXISTS"}, None),
                (200, host, "https://localhost/a:b"),
                (403, host, f"https://localhost:{self.port}/"),
                (403, host, "http://localhost/"))):
            queue = self.queue(f"q{index}", oidcToken=self.token(THEIRS), uriOverride=override)
            self.expect(status, "shop", "POST", f"/v2/{queue}/tasks", {"task": self.task(url=url)})
            if override:
                self.expect(200, "shop", "POST", f"/v2/{queue}/tasks:buffer", {})
        own = self.queue("own", oidcToken=self.token(MINE))
        self.expect(200, "shop", "POST", f"/v2/{own}/tasks", {"task": self.task()})

    def test_a_new_token_of_a_queue_applies_immediately(self):
        updated, declared = self.queue("updated"), self.queue("declared")
        create = lambda queue: self.call("shop", "POST", f"/v2/{queue}/tasks", {"task": self.task()})[0]
        target = {"oidcToken": self.token(THEIRS)}
        self.assertEqual(create(updated), 200)
        self.expect(200, "root", "PATCH", f"/v2/{updated}?updateMask=httpTarget", {"httpTarget": target})
        self.assertEqual((create(updated), create(declared)), (403, 200))
        self.config.write_text(json.dumps(self.settings | {"queues": [{"name": declared, "http_target": target}]}))
        self.server.process.send_signal(signal.SIGHUP)
        wait_until(lambda: create(declared) == 403, SOON, self.log)

    def test_a_queue_needs_the_permission_for_the_tokens_that_it_sends(self):
        def update(queue, mask, **target):
            return "PATCH", f"/v2/{queue}?updateMask={mask}", {"httpTarget": target}

        for account, status in ((THEIRS, 403), (MINE, 200)):
            target = {"oauthToken": {"serviceAccountEmail": account, "scope": "s"}}
            self.expect(status, "manager", "POST", f"/v2beta3/{QUEUES}",
                        {"name": f"{QUEUES}/new", "httpTarget": target})
            self.expect(status, "manager", *update(f"{QUEUES}/upserted", "httpTarget", **target))

        theirs = self.queue("theirs", oidcToken=self.token(THEIRS), uriOverride=self.origin)
        for change in (update(theirs, "httpTarget.uriOverride.host", uriOverride={"host": "localhost"}),
                       update(theirs, "httpTarget.uriOverride"),
                       update(theirs, "httpTarget.oidcToken.audience", oidcToken={"audience": "other"})):
            self.expect_denied(THEIRS, "manager", *change)
        self.expect(200, "manager", "PATCH", f"/v2/{theirs}?updateMask=retryConfig.maxAttempts",
                    {"retryConfig": {"maxAttempts": 3}})

        mine = self.queue("mine", oidcToken=self.token(MINE), uriOverride=self.origin)
        change = update(mine, "httpTarget.uriOverride.host", uriOverride={"host": "localhost"})
        target = json.loads(self.expect(200, "manager", *change))["httpTarget"]
        self.assertEqual((target["oidcToken"], target["uriOverride"]["host"], int(target["uriOverride"]["port"])),
                         (self.token(MINE), "localhost", self.port))

        # Without a token of the queue, an override gets those of the tasks.
        plain, everyone = self.queue("plain"), r"projects/p/serviceAccounts/\*"
        redirect = update(plain, "httpTarget.uriOverride", uriOverride=self.origin)
        self.expect_denied(everyone, "manager", *redirect)
        self.expect_denied(everyone, "manager", *update(mine, "httpTarget.oidcToken"))
        self.expect_denied(everyone, "manager", "POST", f"/v2/{QUEUES}",
                           {"name": f"{QUEUES}/routed", "httpTarget": {"uriOverride": self.origin}})
        self.expect(200, "operator", *redirect)
        self.assertIn('"httpTarget": {}', self.expect(200, "manager", *update(mine, "httpTarget")))

    def test_a_push_subscription_needs_the_permission_and_a_listed_account(self):
        def push(account):
            return {"pushConfig": {"pushEndpoint": self.target.url, "oidcToken": self.token(account)}}

        def update(name, mask, fields):
            return "PATCH", f"{SUBSCRIPTIONS}/{name}", {"subscription": fields, "updateMask": mask}

        self.expect(200, "root", "PUT", f"{SUBSCRIPTIONS}/pull", {"topic": TOPIC})
        for account, status in ((THEIRS, 403), (UNLISTED, 404), (MINE, 200)):
            for call in (("PUT", f"{SUBSCRIPTIONS}/new", {"topic": TOPIC, **push(account)}),
                         ("POST", f"{SUBSCRIPTIONS}/pull:modifyPushConfig", push(account)),
                         update("pull", "pushConfig", push(account))):
                self.assertIn(account if status != 200 else "{", self.expect(status, "manager", *call))
        client = SubscriberClient(transport=SubscriberGrpcTransport(channel=self.channel()))
        config = {"push_endpoint": self.target.url, "oidc_token": {"service_account_email": THEIRS}}
        with self.assertRaisesRegex(exceptions.PermissionDenied, "iam.serviceAccounts.actAs"):
            client.modify_push_config(subscription="projects/p/subscriptions/pull", push_config=config,
                                      metadata=self.metadata("manager"))

        self.expect(200, "root", "PUT", f"{SUBSCRIPTIONS}/theirs", {"topic": TOPIC, **push(THEIRS)})
        elsewhere = {"pushConfig": {"pushEndpoint": self.target.url + "/elsewhere"}}
        self.expect_denied(THEIRS, "manager", *update("theirs", "pushConfig.pushEndpoint", elsewhere))
        self.expect(200, "manager", *update("theirs", "labels", {"labels": {"a": "b"}}))
        self.expect(200, "manager", "POST", f"{SUBSCRIPTIONS}/theirs:modifyPushConfig", elsewhere)  # no token


class ListedAccounts(OwnServer):
    def test_the_list_covers_pushes_without_access_control_and_warns_of_declarations(self):
        target = Target()
        self.addCleanup(target.close)
        push = {"pushConfig": {"pushEndpoint": target.url, "oidcToken": {"serviceAccountEmail": UNLISTED}}}
        self.start({"tokens": {"service_accounts": [MINE]}, "topics": [{"name": TOPIC}],
                    "subscriptions": [{"name": SUBSCRIPTION, "topic": TOPIC, **push}]})
        error = self.expect(404, "", "PUT", f"{SUBSCRIPTIONS}/new", {"topic": TOPIC, **push})
        self.assertIn("tokens.service_accounts", error)
        self.assertRegex(self.log(), f"service_account_not_listed.*{SUBSCRIPTION}.*{UNLISTED}")


class Revocation(OwnServer):
    ISSUER = "https://issuer.example"

    @classmethod
    def setUpClass(cls):
        cls.key = openssl("genrsa", "2048").decode()

    def setUp(self):
        super().setUp()
        self.key_file = self.folder / "keys.json"
        Access.write_keys(self.key_file, self.key, "k1")
        self.response = self.good = (200, self.key_file.read_bytes())
        test = self

        class Keys(http.server.BaseHTTPRequestHandler):
            def do_GET(self):  # noqa: N802
                status, body = test.response
                self.send_response(status)
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_):
                pass

        issuer = http.server.HTTPServer(("127.0.0.1", 0), Keys)
        threading.Thread(target=issuer.serve_forever, args=(0.02,), daemon=True).start()
        self.addCleanup(issuer.server_close)
        self.addCleanup(issuer.shutdown)
        self.url = f"http://127.0.0.1:{issuer.server_port}/keys"
        self.tokens["alice"] = self.signed(email_verified=True)

    def signed(self, key_id="k1", **claims):
        payload = {"iss": self.ISSUER, "sub": "17", "email": "alice@example.com",
                   "aud": "https://pubsub.googleapis.com/", "exp": int(time.time()) + 3600}
        return jwt.encode(crypt.RSASigner.from_string(self.key, key_id=key_id), payload | claims).decode()

    def trust(self, keys, **access):
        self.start({"topics": [{"name": TOPIC}], "subscriptions": [{"name": SUBSCRIPTION, "topic": TOPIC}],
                    "access": {"issuers": [f"{self.ISSUER}={keys}"], **access, "bindings": [
                        {"role": "admin", "members": ["user:alice@example.com", "serviceAccount:root"]}]}})
        self.await_status(200)

    def await_status(self, status, who="alice"):
        wait_until(lambda: self.call(who, "GET", "/admin/v1/time")[0] == status, SOON, self.log)

    def publish_keys(self, response):
        self.response = response
        self.server.process.send_signal(signal.SIGHUP)

    def test_an_email_without_email_verified_is_not_the_identity(self):
        self.trust(self.key_file)
        self.assertRegex(self.expect(403, self.signed(), "GET", "/metrics"),
                         "serviceAccount:17 lacks the permission sluice.metrics.get.*access.trusted_email_issuers")

    def test_an_issuer_can_be_trusted_for_its_emails(self):
        self.trust(self.key_file, trusted_email_issuers=[self.ISSUER])
        self.expect(200, self.signed(), "GET", "/metrics")
        self.expect(403, self.signed(email_verified=False), "GET", "/metrics")

    def test_a_key_set_that_is_gone_or_empty_revokes_its_keys(self):
        self.trust(self.url)
        for response in ((404, b""), (410, b""), (200, b'{"keys":[]}'), (200, b'{"keys":[{"kty":"OKP"}]}'), (200, b"")):
            self.publish_keys(response)
            self.await_status(401)
            self.publish_keys(self.good)
            self.await_status(200)
        self.assertIn("access_source_revoked", self.log())

    def test_an_unknown_key_is_unavailable_until_a_fetch_decides(self):
        self.trust(self.url)
        new, invented = (self.signed(key_id, email_verified=True) for key_id in ("k2", "k3"))
        for token in new, invented:
            self.expect(503, token, "GET", "/metrics")
        self.publish_keys((500, b""))
        wait_until(lambda: "HTTP 500" in self.log(), SOON, self.log)
        self.expect(503, new, "GET", "/metrics")
        self.publish_keys((200, self.good[1].replace(b'"k1"', b'"k2"')))
        self.await_status(200, new)
        self.expect(401, "alice", "GET", "/metrics")  # her key was removed
        self.await_status(401, invented)

    def test_keys_outlast_an_outage_of_their_server(self):
        self.trust(self.url)
        for response, reason in (((500, b""), "HTTP 500"), ((200, b"<html>"), "JSON Web Key Set")):
            self.publish_keys(response)
            wait_until(lambda: reason in self.log(), SOON, self.log)
            self.expect(200, "alice", "GET", "/metrics")

    def test_keys_that_cannot_be_fetched_expire_and_recover(self):
        self.trust(self.url, keys_max_age="1s")
        self.response = (500, b"")
        self.await_status(503)
        wait_until(lambda: "access_keys_expired" in self.log(), SOON, self.log)
        self.response = self.good
        self.await_status(200)

    def test_deleted_files_revoke_their_keys_and_tokens(self):
        token_file = pathlib.Path(self.make_tokens("root"))
        self.trust(self.key_file, tokens=str(token_file))
        for file in (self.key_file, token_file):
            file.rename(f"{file}.away")
        for who in ("alice", "root"):
            self.await_status(401, who)
        for file in (self.key_file, token_file):
            pathlib.Path(f"{file}.away").rename(file)
        for who in ("alice", "root"):
            self.await_status(200, who)

    def test_a_key_file_that_is_empty_at_startup_is_reported_and_can_be_filled(self):
        access = {"issuers": [f"{self.ISSUER}={self.key_file}"], "tokens": self.make_tokens("root"),
                  "bindings": [{"role": "admin", "members": ["user:alice@example.com", "serviceAccount:root"]}]}
        self.config.write_text(json.dumps({"access": access}))
        for text, code, message in ("", 0, "access_source_empty"), ("\r\n", 0, "access_source_empty"), ('{"keys": []}', 2, "has no key"):
            self.key_file.write_text(text)
            self.assertIn(message, run_program(BINARY, "serve", "--in-memory", "--check", "--config", self.config, code=code).stderr)

        def await_failure(value):
            wait_until(lambda: re.search(f'reload_failed.*"access"}} {value}', self.expect(200, "root", "GET", "/metrics")), SOON, self.log)

        self.key_file.write_text("")
        self.start({"access": access})
        await_failure(1)
        self.assertEqual(self.log().count("access_source_"), 1)
        self.expect(503, "alice", "GET", "/metrics")
        self.key_file.write_bytes(self.good[1])
        self.await_status(200)
        await_failure(0)

    def test_an_idle_stream_ends_with_its_key(self):
        self.trust(self.url)
        done = threading.Event()
        self.addCleanup(done.set)

        def requests():
            yield {"subscription": SUBSCRIPTION, "stream_ack_deadline_seconds": 600}
            done.wait()

        self.expect(200, "alice", "POST", f"/v1/{TOPIC}:publish", {"messages": [{"data": "eA=="}]})
        client = SubscriberClient(transport=SubscriberGrpcTransport(channel=self.channel()))
        stream = client.streaming_pull(requests(), retry=None, timeout=2 * SOON, metadata=self.metadata("alice"))
        self.assertTrue(any(response.received_messages for response in stream))
        self.publish_keys((200, self.good[1].replace(b'"k1"', b'"k2"')))
        with self.assertRaisesRegex(exceptions.ServiceUnavailable, "credentials"):
            list(stream)


class Settings(unittest.TestCase):
    def test_settings_that_would_have_no_effect_are_refused(self):
        for flags, message in ((["--access-require-act-as"], "access.bindings"),
                               (["--access-trusted-email-issuers", "https://typo"], "not an issuer in access.issuers")):
            done = run_program(BINARY, "serve", "--in-memory", "--listen", "127.0.0.1:0", *flags, code=2, timeout=SOON)
            self.assertIn(message, done.stderr)

    def test_a_start_without_bindings_is_refused(self):
        with scratch() as data:
            tokens = pathlib.Path(data).parent / "tokens"
            tokens.touch()
            done = run_program(BINARY, "serve", "--in-memory", "--listen", "127.0.0.1:0", "--access-tokens", tokens, code=2, timeout=SOON)
        self.assertIn("access.bindings", done.stderr)
