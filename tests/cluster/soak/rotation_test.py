# SPDX-License-Identifier: Apache-2.0
"""A cluster with TLS, a consumer and a sink carry traffic while their platform rotates everything that they read.

No process is told to reload. The test takes a few minutes, because a token file and an issuer's keys are each read
only once a minute.
"""

import base64
import concurrent.futures
import itertools
import json
import os
import pathlib
import shutil
import ssl
import subprocess
import tempfile
import threading
import time

from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import rsa
from google.auth import crypt, jwt

from calls import create_token, try_request
from certificates import Authority
from cluster import Node
from cluster_case import PostgresCase
from server import READY_SECONDS, Target, wait_until

TASKS = "/v2/projects/local/locations/local/queues/mail/tasks"
ISSUER = "https://id.example"
KEY_SECONDS = 120 + READY_SECONDS  # a minute for the client to read its token, and one for the node to fetch the keys
TRAFFIC_INTERVAL = 0.1


class Secret:
    """A folder whose files are replaced together by swapping a link, as Kubernetes does."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder
        self._files: dict[str, str] = {}
        folder.mkdir()

    def update(self, **files: str) -> None:
        self._files |= files
        link, version = self.folder / "..data", pathlib.Path(tempfile.mkdtemp(dir=self.folder))
        previous = link.resolve() if link.exists() else None
        for name, text in self._files.items():
            (version / name).write_text(text)
            if not (self.folder / name).is_symlink():
                (self.folder / name).symlink_to(link / name)
        (self.folder / "..next").symlink_to(version)
        (self.folder / "..next").replace(link)
        if previous:
            shutil.rmtree(previous)


class Issuer:
    """An identity provider that signs with a new key as soon as it has published it."""

    def __init__(self) -> None:
        self._keys: list[dict[str, str]] = []
        self.target = Target(lambda _request: (200, {}, json.dumps({"keys": self._keys}).encode()))

    def token_of_new_key(self) -> str:
        key, key_id = rsa.generate_private_key(65537, 2048), f"key-{len(self._keys)}"
        modulus = base64.urlsafe_b64encode(key.public_key().public_numbers().n.to_bytes(256, "big")).decode().rstrip("=")
        self._keys.append({"kty": "RSA", "kid": key_id, "n": modulus, "e": "AQAB"})
        pem = key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
        claims = {"iss": ISSUER, "sub": "consumer", "aud": "sluice", "exp": int(time.time()) + 3600}
        return jwt.encode(crypt.RSASigner.from_string(pem, key_id), claims).decode()


class TlsNode(Node):
    tls: ssl.SSLContext

    def http(self, method, path, body=None, headers=None):
        return try_request(self.address, method, path, body, token=self.token, headers=headers, tls=self.tls)


class Rotation(PostgresCase):
    def setUp(self):
        super().setUp()
        self.cluster = self.new_cluster(self.url, size=0)
        self.folder = pathlib.Path(self.cluster.folder)
        self.old_ca, self.new_ca = Authority(self.folder, "old"), Authority(self.folder, "new")
        self.issuer = Issuer()
        self.addCleanup(self.issuer.target.close)
        self.of_nodes, self.of_clients = Secret(self.folder / "nodes"), Secret(self.folder / "clients")
        self.trust(self.old_ca)
        self.issue_certificates(self.old_ca)
        self.of_clients.update(token=self.issuer.token_of_new_key())
        self.start_nodes()
        self.handled, self.dead_letters = self.folder / "handled", self.folder / "failed.ndjson"
        self.handled.touch()
        self.start_clients()
        self.published, self.records = set(), 0
        self.is_done = threading.Event()
        self.traffic = self.enterContext(concurrent.futures.ThreadPoolExecutor()).submit(self.send_traffic)
        self.addCleanup(self.is_done.set)

    def trust(self, *authorities):
        for secret in self.of_nodes, self.of_clients:
            secret.update(ca="".join(each.certificate.read_text() for each in authorities))

    def issue_certificates(self, authority):
        for secret, names in (self.of_nodes, "IP:127.0.0.1"), (self.of_clients, "DNS:sink"):
            certificate, key = authority.sign("leaf", names)
            secret.update(cert=certificate.read_text(), key=key.read_text())

    def tls_context(self, client_ca=None):
        """Trusts both authorities. With `client_ca`, it has a certificate from that authority."""
        context = ssl.create_default_context(cadata=self.old_ca.certificate.read_text() + self.new_ca.certificate.read_text())
        if client_ca:
            context.load_cert_chain(*client_ca.sign("probe", "DNS:probe"))
        return context

    def start_nodes(self):
        files, tokens, config = self.of_nodes.folder, self.folder / "tokens", self.folder / "config.yaml"
        token = create_token(self.binary, "test", tokens)
        config.write_text(json.dumps({
            "queues": [{"name": "mail", "state": "PAUSED"}],
            "tls": {"cert": str(files / "cert"), "key": str(files / "key")},
            "cluster": {"ca": str(files / "ca")},
            "access": {"tokens": str(tokens), "client_ca": str(files / "ca"), "audiences": ["sluice"],
                       "issuers": [f"{ISSUER}={self.issuer.target.url}/keys"],
                       "bindings": [{"role": "admin", "members": ["allAuthenticatedUsers"]}]}}))
        for name in "abc":
            node = TlsNode(self.binary, self.folder / name, self.url, "--config", config, "--topics", "orders:billing", token=token)
            node.tls = self.tls_context()
            self.cluster.nodes.append(node)
        self.cluster.start()

    def start_clients(self):
        """Both use the owner, so the failover makes them connect again. One has a token, and the other a certificate."""
        files, self.first_owner = self.of_clients.folder, self.cluster.owner()

        def start(command, *arguments, **variables):
            with open(self.folder / f"{command}.out", "wb") as out:
                process = subprocess.Popen(
                    [self.binary, command, "--server", f"https://{self.first_owner.address}", *arguments],
                    env={"PATH": os.environ["PATH"], "SSL_CERT_FILE": files / "ca", **variables},
                    stdin=subprocess.PIPE, stdout=out, stderr=out, bufsize=0)
            self.enterContext(process)
            self.addCleanup(process.kill)
            return process
        self.consumer = start("consume", "billing", "--", "sh", "-c", 'echo "$(cat)" >> "$0"', self.handled,
                              SLUICE_TOKEN_FILE=files / "token")
        self.sink = start("sink", "--from", "-", "--queue", "mail", "--http.url", "http://127.0.0.1:9/${id}",
                          "--on-failure", "dead-letter-file", "--dead-letter-file", self.dead_letters,
                          "--sink.recovery.max-attempts", "1000",
                          SLUICE_CLIENT_CERTIFICATE=files / "cert", SLUICE_CLIENT_KEY=files / "key")

    def send_traffic(self):
        """Each round has a message, a record that becomes a task, and a record that becomes a dead letter."""
        for node in itertools.cycle(self.cluster.nodes):
            if self.is_done.wait(TRAFFIC_INTERVAL):
                return
            number = self.records
            self.sink.stdin.write(b'{"id": %d}\n{"bad": %d}\n' % (number, number))
            self.records += 1
            message = {"data": base64.b64encode(b"%d" % number).decode()}
            if node.http("POST", "/v1/projects/local/topics/orders:publish", {"messages": [message]})[0] == 200:
                self.published.add(number)

    def output(self):
        clients = (f"\n--- {name}\n" + (self.folder / f"{name}.out").read_text()[-2000:] for name in ("consume", "sink"))
        return self.cluster.output() + "".join(clients)

    def await_that(self, claim, condition, seconds=READY_SECONDS):
        def holds():
            self.assertEqual((self.consumer.poll(), self.sink.poll()), (None, None), f"a client has ended:\n{self.output()}")
            return condition()
        wait_until(holds, seconds, lambda: f"it is not true that {claim}:\n{self.output()}")

    def await_each_node(self, claim, condition):
        for node in self.cluster.nodes:
            if node.is_running:
                self.await_that(f"{node.address} {claim}", lambda node=node: condition(node))

    def handled_messages(self):
        return {int(line) for line in self.handled.read_text().split()}

    def task_numbers(self):
        numbers, page, owner = set(), {"nextPageToken": ""}, self.cluster.owner()
        while "nextPageToken" in page:
            status, text = owner.http("GET", f"{TASKS}?pageSize=1000&pageToken={page['nextPageToken']}")
            self.assertEqual(status, 200, text)
            page = json.loads(text)
            numbers |= {int(task["httpRequest"]["url"].rpartition("/")[2]) for task in page.get("tasks", [])}
        return numbers

    def await_progress(self):
        start = self.records
        self.await_that("the consumer handles new messages", lambda: max(self.handled_messages(), default=0) > start, KEY_SECONDS)
        self.await_that("the sink creates new tasks", lambda: max(self.task_numbers(), default=0) > start)

    def renew_certificates(self, authority):
        self.issue_certificates(authority)
        renewed = (self.of_nodes.folder / "cert").read_text()
        self.await_each_node("serves the new certificate",
                             lambda node: ssl.get_server_certificate(("127.0.0.1", node.port), timeout=READY_SECONDS) == renewed)

    def replace_the_ca(self):
        of_old, of_new = self.tls_context(self.old_ca), self.tls_context(self.new_ca)
        self.trust(self.old_ca, self.new_ca)
        self.await_each_node("accepts the new CA", lambda node: try_request(node.address, "GET", TASKS, tls=of_new)[0] == 200)
        self.renew_certificates(self.new_ca)
        self.trust(self.new_ca)
        self.await_each_node("refuses the old CA", lambda node: try_request(node.address, "GET", TASKS, tls=of_old)[0] is None)

    def replace_the_issuers_key(self):
        fetches = self.issuer.target.count()
        self.of_clients.update(token=self.issuer.token_of_new_key())
        self.await_that("the new token makes the owner fetch the keys", lambda: self.issuer.target.count() > fetches, KEY_SECONDS)

    def rotate_the_dead_letters(self):
        """Renames the file as logrotate does, and later removes it. Returns its content."""
        rotated = self.dead_letters.rename(self.folder / "failed.ndjson.1")
        self.dead_letters.touch()
        self.await_that("the sink writes to the new file", lambda: self.dead_letters.stat().st_size > 0)
        content = rotated.read_bytes()
        rotated.unlink()
        return content

    def fail_over(self):
        self.first_owner.kill()
        self.await_each_node("serves after the failover", lambda node: node.http("GET", TASKS)[0] == 200)
        self.first_owner.start()

    def test_nothing_is_lost(self):
        self.await_progress()
        self.renew_certificates(self.old_ca)
        self.replace_the_ca()
        self.replace_the_issuers_key()
        rotated_letters = self.rotate_the_dead_letters()
        self.await_progress()
        self.fail_over()
        self.await_progress()

        self.is_done.set()
        self.traffic.result()
        self.await_that("each message is handled", lambda: self.published <= self.handled_messages(), KEY_SECONDS)
        self.sink.stdin.close()
        self.assertEqual(self.sink.wait(READY_SECONDS), 0, self.output())
        self.assertEqual(self.task_numbers(), set(range(self.records)))
        letters = (rotated_letters + self.dead_letters.read_bytes()).splitlines()
        self.assertEqual([json.loads(json.loads(line)["record"])["bad"] for line in letters], list(range(self.records)))
