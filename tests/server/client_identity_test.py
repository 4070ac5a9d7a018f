# SPDX-License-Identifier: Apache-2.0
"""Sluice's own clients authenticate to a server with access control, with a token file or a client certificate.
Clients and servers follow their certificate files."""

import base64
import http.client
import itertools
import json
import os
import pathlib
import shutil
import signal
import socket
import ssl
import subprocess
import threading
import time
import unittest
from unittest import mock

import examples
import maven
from calls import create_token, run_program
from certificates import Authority
from commands import CommandTest
from options import BINARY, BUILD, DEPS, SOAK
from pubsub import metric
from server import Server, scratch, wait_until

SOON = 20  # seconds; the limit for waiting
CONFIG = """
access:
  bindings:
    - {role: admin, members: [serviceAccount:root, serviceAccount:console]}
    - {role: sender, members: [serviceAccount:shop]}
    - {role: receiver, members: [serviceAccount:worker]}
"""
STATEMENTS = """
CREATE TABLE tasks (id INT) WITH (
  'connector' = 'cloud-tasks', 'project' = 'local', 'location' = 'local', 'queue' = 'mail', 'format' = 'json',
  'endpoint' = '{address}', 'tls' = 'true', 'tls-root-file' = '{authority}',
  'http.url' = 'http://127.0.0.1:9/{mode}/{guarantee}', 'sink.delivery-guarantee' = '{guarantee}',
  'sink.delivery-mode' = '{mode}'
);
INSERT INTO tasks VALUES (1);
"""


class ClientIdentity(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.scratch = scratch()
        data = cls.scratch.__enter__()
        cls.folder = pathlib.Path(data).parent
        cls.authority = Authority(cls.folder, "authority")
        certificate, key = cls.authority.sign("server")
        tokens = cls.folder / "tokens"
        for name in ("root", "shop", "worker"):
            (cls.folder / f"{name}.token").write_text(create_token(BINARY, name, tokens) + "\n")
        (cls.folder / "config.yaml").write_text(CONFIG)
        cls.server = Server(BINARY, data, "--config", str(cls.folder / "config.yaml"), "--tls-cert", str(certificate),
                            "--tls-key", str(key), "--access-tokens", str(tokens),
                            "--access-client-ca", str(cls.authority.certificate)).start()
        cls.address = f"localhost:{cls.server.port}"
        cls.run_as("root", "topics", "create", "orders")
        cls.run_as("root", "subscriptions", "create", "worker", "--topic", "orders")
        cls.run_as("root", "queues", "create", "mail")
        cls.run_as("root", "queues", "pause", "mail")

    @classmethod
    def tearDownClass(cls):
        cls.server.stop()
        cls.scratch.__exit__(None, None, None)

    @classmethod
    def environment(cls, who):
        """`who`: the name of a token, or the variables that say it."""
        identity = {"SLUICE_TOKEN_FILE": str(cls.folder / f"{who}.token")} if isinstance(who, str) else who
        return {**os.environ, "SLUICE_SERVER": f"https://{cls.address}",
                "SSL_CERT_FILE": str(cls.authority.certificate), **identity}

    @classmethod
    def run_as(cls, who, *arguments, is_allowed=True):
        done = run_program(BINARY, *arguments, env=cls.environment(who), code=None)
        assert (done.returncode == 0) == is_allowed, done.stderr
        return done.stdout if is_allowed else done.stderr

    def test_commands_with_a_token(self):
        self.assertIn("orders", self.run_as("root", "topics", "list"))
        self.assertIn("permission", self.run_as("worker", "queues", "delete", "mail", is_allowed=False))
        self.run_as({}, "topics", "list", is_allowed=False)
        missing = {"SLUICE_TOKEN_FILE": "/nonexistent/token"}
        self.assertIn("/nonexistent/token", self.run_as(missing, "topics", "list", is_allowed=False))

    def test_a_command_names_the_remedy_for_an_unknown_authority(self):
        other = {"SSL_CERT_FILE": str(Authority(self.folder, "other").certificate)}
        self.assertIn("SSL_CERT_FILE", self.run_as(other, "topics", "list", is_allowed=False))

    def test_a_check_warns_of_members_who_cannot_authenticate(self):
        config, authority = self.folder / "checked.yaml", {"client_ca": str(self.authority.certificate)}
        certificate, key = self.authority.sign("checked", "DNS:localhost")
        for member, sources, warns in ("serviceAccount:root", {}, True), ("serviceAccount:root", authority, False), ("allUsers", {}, False):
            config.write_text(json.dumps({"access": {"bindings": [{"role": "admin", "members": [member], "resources": ["*"]}], **sources}}))
            done = run_program(BINARY, "serve", "--check", "--in-memory", "--config", config, "--tls-cert", certificate, "--tls-key", key)
            self.assertEqual("authentication_missing" in done.stderr, warns, done.stderr)

    def test_commands_with_a_certificate(self):
        certificate, key = self.authority.sign("console", "DNS:console")
        identity = {"SLUICE_CLIENT_CERTIFICATE": str(certificate), "SLUICE_CLIENT_KEY": str(key)}
        self.assertIn("orders", self.run_as(identity, "topics", "list"))
        self.sink_records(identity, "certified")

    def test_files_may_be_saved_as_windows_does(self):
        pairs = (*self.authority.sign("windows"), *self.authority.sign("console", "DNS:console"))
        texts = {name: path.read_text() for name, path in zip(("cert", "key", "own_cert", "own_key"), pairs, strict=True)}
        texts |= {"ca": self.authority.certificate.read_text(), "tokens": (self.folder / "tokens").read_text(),
                  "token": (self.folder / "root.token").read_text(), "config": CONFIG, "sink": "queue: mail\n",
                  "signing": "hooks * " + run_program(BINARY, "secret", "create").stdout,
                  "keys": json.dumps({"keys": [{"kty": "RSA", "kid": "k", "n": "x" * 341 + "w", "e": "AQAB"}]})}
        files = {name: str(self.folder / f"windows.{name}.txt") for name in texts}
        serve = ["--config", files["config"], "--tls-cert", files["cert"], "--tls-key", files["key"],
                 "--access-tokens", files["tokens"], "--access-client-ca", files["ca"], "--dispatch-ca", files["ca"],
                 "--access-issuers", f"https://issuer.example={files['keys']}",
                 "--dispatch-signing-secrets", files["signing"]]

        def save(name, encoding, mark="\ufeff"):
            pathlib.Path(files[name]).write_text(mark + texts[name], encoding=encoding, newline="\r\n")

        derived = set()
        for encoding in "utf-8", "utf-16-le":
            for name in texts:
                save(name, encoding)
            done = run_program(BINARY, "secret", "derive", files["signing"], "hooks/a")
            derived.add((done.stdout, done.stderr))
            server = Server(BINARY, self.folder / encoding, *serve).start()
            self.addCleanup(server.stop)
            trust = {"SLUICE_SERVER": f"https://localhost:{server.port}", "SSL_CERT_FILE": files["ca"]}
            self.run_as({**trust, "SLUICE_TOKEN_FILE": files["token"]}, "queues", "create", "mail")
            certified = {**trust, "SLUICE_CLIENT_CERTIFICATE": files["own_cert"], "SLUICE_CLIENT_KEY": files["own_key"]}
            self.run_as(certified, "queues", "pause", "mail")
            run_program(BINARY, "sink", "--from", "-", "--config", files["sink"], "--endpoint", f"localhost:{server.port}", "--tls",
                        "--http.url", "http://127.0.0.1:9/", input="{}\n", env=self.environment(certified))
        self.assertEqual([warning for _, warning in derived], [""])
        for name in "config", "cert", "key", "tokens", "ca", "keys", "signing":
            save(name, "utf-16-le", mark="")
            refusal = run_program(BINARY, "serve", "--check", "--in-memory", *serve, code=2).stderr
            self.assertIn(f"{files[name]} has zero bytes, like UTF-16 without a byte-order mark", refusal)
            save(name, "utf-8")

    def sink_records(self, who, name):
        records = self.folder / f"{name}.ndjson"
        records.write_text("".join(json.dumps({"id": f"{name}-{i}"}) + "\n" for i in range(20)))
        arguments = ["sink", "--from", str(records), "--queue", "projects/local/locations/local/queues/mail",
                     "--endpoint", self.address, "--tls", "--tls-root-file", str(self.authority.certificate),
                     "--http.url", "http://127.0.0.1:9/"]
        self.run_as(who, *arguments)
        self.run_as("worker", *arguments, is_allowed=False)

    def test_the_sink_with_a_token(self):
        before = self.run_as("root", "tasks", "list", "mail").count("\n")
        self.sink_records("shop", "sent")
        self.assertGreaterEqual(self.run_as("root", "tasks", "list", "mail").count("\n"), before + 20)

    def test_the_sink_for_flink_with_a_token_and_with_a_certificate(self):
        if not SOAK:
            self.skipTest("needs --soak")
        flink = maven.Sink("2", BUILD, DEPS / "flink/repository")
        classpath = flink.classpath(is_sql=True)
        certificate, key = self.authority.sign("shop", "DNS:shop")
        run_program("openssl", "ec", "-in", key, "-out", key)  # not PKCS #8
        certified = {"SLUICE_CLIENT_CERTIFICATE": str(certificate), "SLUICE_CLIENT_KEY": str(key)}
        statements = self.folder / "job.sql"
        runs = (("shop", "exactly-once"), (certified, "at-least-once"))
        for mode, (who, guarantee) in itertools.product(("native", "java"), runs):
            statements.write_text(STATEMENTS.format(address=self.address, authority=self.authority.certificate,
                                                    guarantee=guarantee, mode=mode))
            with mock.patch.dict(os.environ, self.environment(who)):
                examples.run_program(flink, "SqlFile", classpath, str(statements))
            self.assertEqual(self.run_as("root", "tasks", "list", "mail", "--json").count(f"/{mode}/{guarantee}"), 1)

    def plaintext_commands(self):
        """One of each kind of client, for the server's loopback listener without TLS."""
        address = self.server.address
        records = self.folder / "one.ndjson"
        records.write_text('{"id": "one"}\n')
        return (["topics", "list", "--server", address],
                ["sink", "--from", str(records), "--queue", "projects/local/locations/local/queues/mail",
                 "--endpoint", address, "--http.url", f"http://{address}/"],
                ["consume", "plain", "--topic", "plain", "--server", address, "--", "sh", "-c",
                 f"cat > {self.folder}/plain"])

    def test_every_command_sends_the_token_to_loopback_without_tls(self):
        listing, sink, consume = self.plaintext_commands()
        self.assertIn("orders", self.run_as("root", *listing))
        self.run_as("shop", *sink)
        self.run_as("root", "topics", "create", "plain")
        self.run_as("root", "subscriptions", "create", "plain", "--topic", "plain")
        self.run_as("root", "publish", "plain", "hello")
        with subprocess.Popen([BINARY, *consume], env=self.environment("root")) as consumer:
            try:
                wait_until((self.folder / "plain").exists, SOON, lambda: "no message came")
            finally:
                consumer.terminate()

    def test_every_command_names_the_variable(self):
        commands = self.plaintext_commands()
        for command in commands:
            with self.subTest(command[0]):
                self.assertIn("SLUICE_TOKEN_FILE", self.run_as({}, *command, is_allowed=False))
        dispatch = ["work", "dispatch", "--store", str(self.folder / "keys"), "--target",
                    f"http://{self.server.address}", "--no-id-tokens"]
        for command in (*commands, dispatch):
            with self.subTest(command[0]):
                error = self.run_as({"SLUICE_TOKEN_FILE": "/nonexistent/token"}, *command, is_allowed=False)
                self.assertRegex(error, "SLUICE_TOKEN_FILE: .*/nonexistent/token")

    def test_the_consumer_with_a_token(self):
        received = self.folder / "received"
        consumer = subprocess.Popen([BINARY, "consume", "worker", "--", "sh", "-c", f"cat >> {received}"],
                                    env=self.environment("worker"))
        try:
            self.run_as("shop", "publish", "orders", "hello")
            wait_until(lambda: received.exists() and "hello" in received.read_text(), SOON, lambda: "no message came")
        finally:
            consumer.terminate()
            self.assertEqual(consumer.wait(SOON), 0)


class Renewal(CommandTest):
    """The files change under running processes, which get no signal unless a test says so."""

    def setUp(self):
        super().setUp()
        self.authority, self.other = Authority(self.folder, "authority"), Authority(self.folder, "other")
        self.certificate, self.key = self.authority.sign("server")
        self.client_ca = pathlib.Path(shutil.copy(self.authority.certificate, self.folder / "clients.pem"))
        bindings = [{"role": "admin", "members": ["serviceAccount:worker"]},
                    *({"role": role, "members": ["allUsers"]} for role in ("sender", "monitor"))]
        config = self.write("config.json", json.dumps({"access": {"client_ca": str(self.client_ca), "bindings": bindings}}))
        self.flags = ["--config", config, "--topics", "orders:billing", "--tls-cert", self.certificate, "--tls-key", self.key]

    def context(self, identity=None):
        context = ssl.create_default_context(cafile=self.authority.certificate)
        if identity:
            context.load_cert_chain(*identity)
        return context

    def served_name(self, port=None):
        with socket.create_connection(("127.0.0.1", port or self.server.port), SOON) as plain:
            with self.context().wrap_socket(plain, server_hostname="localhost") as secure:
                return secure.getpeercert()["subject"][0][0][1]

    def admits(self, context):
        """Whether a client gets in. It offers to resume the last session of its context."""
        try:
            with socket.create_connection(("127.0.0.1", self.server.port), SOON) as plain:
                with context.wrap_socket(plain, server_hostname="localhost", session=getattr(context, "last", None)) as secure:
                    secure.sendall(b"GET /admin/v1/time HTTP/1.1\r\nHost: localhost\r\n\r\n")
                    is_admitted = secure.recv(100).startswith(b"HTTP/1.1 200")
                    context.last = secure.session
                    return is_admitted
        except (ssl.SSLError, ConnectionError):
            return False

    def await_failure(self, value):
        wait_until(lambda: metric(self.server, "sluice_reload_failed", "tls") == value, SOON, self.server.output)

    def await_expiry(self, expiry):
        wait_until(lambda: metric(self.server, "sluice_certificate_expiry_timestamp_seconds", "server") == expiry, SOON, self.server.output)

    def test_the_server_uses_a_renewed_pair_once_it_is_complete(self):
        self.serve(*self.flags)
        kept = http.client.HTTPSConnection("localhost", self.server.port, timeout=SOON, context=self.context())
        self.addCleanup(kept.close)
        kept.connect()
        kept.auto_open = False

        def use_open_connection():
            kept.request("GET", "/healthz")
            with kept.getresponse() as response:
                response.read()
                self.assertEqual(response.status, 200)

        use_open_connection()
        certificate, key = self.authority.sign("renewed")
        expiry = int(time.time()) + 3600
        self.authority.set_expiry(certificate, expiry)
        certificate.replace(self.certificate)
        self.await_failure(1)
        self.assertEqual(self.served_name(), "server")
        use_open_connection()
        key.replace(self.key)
        self.await_failure(0)
        self.assertEqual(self.served_name(), "renewed")
        self.await_expiry(expiry)
        use_open_connection()
        self.assertRegex(self.server.output(), "(?s)tls_reload_refused.*does not belong.*tls_reloaded")
        self.assertNotIn("queues_reloaded", self.server.output())

    def test_a_renewed_certificate_is_not_used_before_it_is_valid(self):
        self.serve(*self.flags)
        certificate, key = self.authority.sign("renewed")
        now = int(time.time())
        self.authority.set_expiry(certificate, now + 3600, valid_from=now + 4)
        certificate.replace(self.certificate)
        key.replace(self.key)
        self.server.process.send_signal(signal.SIGHUP)
        wait_until(lambda: self.served_name() == "renewed", SOON, self.server.output)  # each handshake checks the validity

    def test_the_client_ca_is_followed_even_if_the_key_was_deleted(self):
        self.serve(*self.flags)
        old, new = (self.context(each.sign("worker", "DNS:worker")) for each in (self.authority, self.other))
        self.assertEqual([self.admits(old), self.admits(new)], [True, False])
        self.key.unlink()
        shutil.copy(self.other.certificate, self.client_ca)
        wait_until(lambda: self.admits(new), SOON, self.server.output)
        self.assertFalse(self.admits(old))
        self.assertEqual(metric(self.server, "sluice_reload_failed", "tls"), 0)
        self.assertNotIn("tls_reload_refused", self.server.output())

        shutil.copy(self.authority.certificate, self.client_ca)
        self.server.process.send_signal(signal.SIGHUP)
        self.await_failure(1)  # because of the key
        self.assertEqual([self.admits(old), self.admits(new)], [True, False])

    def test_an_empty_client_ca_keeps_its_last_version_and_does_not_delay_the_pair(self):
        self.serve(*self.flags)
        old, new = (self.context(each.sign("worker", "DNS:worker")) for each in (self.authority, self.other))
        self.client_ca.write_text("")
        self.authority.sign("renewed")[0].replace(self.certificate)
        (self.folder / "renewed.key").replace(self.key)
        wait_until(lambda: self.served_name() == "renewed", SOON, self.server.output)
        self.await_failure(1)
        self.assertEqual([self.admits(old), self.admits(new)], [True, False])

    def test_an_expired_certificate_is_a_warning_and_is_renewed_for_a_key_from_a_pipe(self):
        self.authority.set_expiry(self.certificate, int(time.time()))
        wait_until(lambda: "certificate_expired" in self.sluice("serve", "--check", "--in-memory", *self.flags).stderr, SOON, lambda: "no warning")
        pipe = self.folder / "pipe"
        os.mkfifo(pipe)
        threading.Thread(target=pipe.write_bytes, args=[self.key.read_bytes()], daemon=True).start()
        self.serve("--tls-cert", self.certificate, "--tls-key", pipe, "--dispatch-client-cert", self.certificate, "--dispatch-client-key", self.key)
        self.assertEqual(self.server.output().count("certificate_expired"), 2)
        expiry = int(time.time()) + 3600
        self.authority.set_expiry(self.certificate, expiry)
        self.await_expiry(expiry)
        self.assertEqual(self.served_name(), "server")

    def test_an_expired_certificate_does_not_replace_a_valid_one(self):
        self.serve(*self.flags)
        self.authority.set_expiry(self.certificate, int(time.time()))
        self.await_failure(1)
        self.assertEqual(self.served_name(), "server")
        self.assertRegex(self.server.output(), "tls_reload_refused.*has expired")

    def test_a_pipe_in_place_of_the_key_blocks_neither_a_reload_nor_the_stop(self):
        self.serve(*self.flags)
        self.key.unlink()
        os.mkfifo(self.key)
        self.server.process.send_signal(signal.SIGHUP)
        self.await_failure(1)
        self.assertEqual(self.served_name(), "server")
        self.server.stop()

    def test_a_receiver_of_the_work_queue_uses_a_renewed_pair(self):
        self.spawn("work", "receive", "--store", "queue", "--listen", "127.0.0.1:0", "--tls-cert", self.certificate, "--tls-key", self.key)
        self.wait_for("listening on")
        port = int(self.read("out").rpartition(":")[2])
        self.assertEqual(self.served_name(port), "server")
        for renewed, path in zip(self.authority.sign("renewed"), (self.certificate, self.key)):
            renewed.replace(path)
        wait_until(lambda: self.served_name(port) == "renewed", SOON, lambda: self.read("out"))

    def test_a_consumer_reconnects_with_its_last_valid_certificate(self):
        self.serve(*self.flags)
        certificate, key = self.authority.sign("worker", "DNS:worker")
        self.environment |= {"SSL_CERT_FILE": str(self.authority.certificate), "SLUICE_CLIENT_CERTIFICATE": str(certificate),
                             "SLUICE_CLIENT_KEY": str(key)}
        self.spawn("consume", "billing", "--server", f"https://localhost:{self.server.port}", "--", "cat")

        def deliver(text):
            self.call("POST", "/v1/projects/local/topics/orders:publish", {"messages": [{"data": base64.b64encode(text.encode()).decode()}]})
            self.wait_for(text)

        def restart():
            self.server.stop()
            self.server.start(self.server.port)

        deliver("with the first pair")
        self.other.sign("worker", "DNS:worker")
        shutil.copy(self.other.certificate, self.client_ca)
        restart()
        deliver("with the renewed pair")
        key.unlink()
        restart()
        deliver("without the key file")
