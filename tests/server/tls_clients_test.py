# SPDX-License-Identifier: Apache-2.0
"""Each part of `sluice` that connects over TLS sends nothing to a server with the wrong name or an unknown issuer.

Add a case for each new client. The clients that only the libraries have are tested in lib/gcp/tests.
"""

import contextlib
import json
import select
import socket
import ssl
import tempfile

from calls import run_program
from certificates import Authority
from commands import QUEUES, CommandTest
from server import READY_SECONDS, Server, wait_until

POSTGRES_TLS_REQUEST_BYTES = 8


class TlsClients(CommandTest):
    @classmethod
    def setUpClass(cls):
        folder = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="sluice-test-"))
        authority, names = Authority(folder, "authority"), "IP:127.0.0.1,IP:0.0.0.0"
        cls.ca, cls.own = authority.certificate, authority.sign("right", names)
        cls.identities = {"right": cls.own, "wrong name": authority.sign("misnamed", "DNS:other.test"),
                          "unknown issuer": Authority(folder, "stranger").sign("unknown", names)}

    def check(self, connect, host="127.0.0.1", is_postgres=False, expected=("right",)):
        """`connect(address)` makes a client connect, and returns its process. It runs once for each certificate."""
        self.environment["AWS_EC2_METADATA_DISABLED"] = "true"
        accepted = []
        for self.run_number, (name, identity) in enumerate(self.identities.items()):
            tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            tls.load_cert_chain(*identity)
            tls.set_alpn_protocols(["h2", "http/1.1"])
            with socket.create_server(("127.0.0.1", 0)) as listener:
                process = connect(f"{host}:{listener.getsockname()[1]}")
                connection = self.accept(listener, process)
                with connection, contextlib.suppress(ssl.SSLError, ConnectionError):
                    connection.settimeout(READY_SECONDS)
                    if is_postgres:
                        connection.recv(POSTGRES_TLS_REQUEST_BYTES)
                        connection.sendall(b"S")
                    with tls.wrap_socket(connection, server_side=True) as secure:
                        if secure.recv(1):  # some clients compare the name only after the handshake
                            accepted.append(name)
                process.kill()
                process.wait()
        self.assertEqual(accepted, list(expected), self.read("out"))

    def accept(self, listener, process):
        def is_connecting():
            return select.select([listener], [], [], 0)[0]
        wait_until(lambda: is_connecting() or process.poll() is not None, READY_SECONDS, lambda: self.read("out"))
        self.assertTrue(is_connecting(), self.read("out"))
        return listener.accept()[0]

    def new_folder(self):
        return self.folder / f"data{self.run_number}"

    def spawn_server(self, *arguments):
        return self.spawn("serve", "--listen", "127.0.0.1:0", "--data-dir", self.new_folder(), *arguments)

    def check_delivery(self, *words):
        def connect(address):
            server = Server(self.binary, self.new_folder(), "--queues", "q", "--topics", "news", "--dispatch-ca", self.ca).start()
            self.addCleanup(server.kill)
            self.environment["SLUICE_SERVER"] = server.address
            for command in words:
                self.sluice(*command.format(url=f"https://{address}/").split())
            return server.process
        self.check(connect)

    def test_tasks(self):
        self.check_delivery("tasks create q {url}")

    def test_pushes(self):
        self.check_delivery("subscriptions create push --topic news --push-endpoint {url}", "publish news x")

    def test_the_keys_of_an_issuer(self):
        self.environment["SSL_CERT_FILE"] = str(self.ca)
        config = self.write("sluice.yaml", json.dumps({"access": {"bindings": [{"role": "admin", "members": "user:a@example.com"}]}}))
        self.check(lambda address: self.spawn_server("--config", config, "--access-issuers", f"https://issuer.test=https://{address}/keys"))

    def test_commands_check_the_name_except_on_loopback(self):
        self.environment["SSL_CERT_FILE"] = str(self.ca)

        def connect(address):
            return self.spawn("queues", "list", "--server", f"https://{address}")
        self.check(connect, host="0.0.0.0")  # reaches the listener on loopback, but does not count as loopback
        self.check(connect, expected=("right", "wrong name"))

    def restore(self, url, **variables):
        self.environment |= {name: str(value) for name, value in variables.items()}
        return self.spawn("restore", url, self.new_folder())

    def restore_from_s3(self, address, **variables):
        return self.restore("s3://bucket/a", AWS_ENDPOINT_URL=f"https://{address}", AWS_CA_BUNDLE=self.ca, AWS_REGION="r", **variables)

    def test_s3(self):
        self.check(lambda address: self.restore_from_s3(address, AWS_ACCESS_KEY_ID="id", AWS_SECRET_ACCESS_KEY="key"))

    def test_the_token_service_of_aws(self):
        self.check(lambda address: self.restore_from_s3(address, AWS_ENDPOINT_URL_STS=f"https://{address}", AWS_ROLE_ARN="role",
                                                        AWS_WEB_IDENTITY_TOKEN_FILE=self.write("token", "token")))

    def test_the_credentials_agent_of_a_container(self):
        self.check(lambda address: self.restore_from_s3(address, AWS_CONTAINER_CREDENTIALS_FULL_URI=f"https://{address}/"))

    def test_cloud_storage(self):
        self.check(lambda address: self.restore("gs://bucket/a", STORAGE_EMULATOR_HOST=f"https://{address}", SSL_CERT_FILE=self.ca))

    def sink(self, address, *source):
        return self.spawn("sink", *source, "--endpoint", address, "--tls", "--tls-root-file", self.ca, "--queue", f"{QUEUES}/q",
                          "--http.url", "http://paused.test/")

    def test_the_sink(self):
        self.check(lambda address: self.sink(address, "--from", self.write("records.jsonl", "{}\n")))

    def test_the_consumer(self):
        self.environment["SSL_CERT_FILE"] = str(self.ca)
        self.check(lambda address: self.spawn("consume", "billing", "--server", f"https://{address}", "--", "true"))

    def dispatch(self, address, *flags):
        self.sluice("work", "enqueue", "--store", self.new_folder(), "a")
        return self.spawn("work", "dispatch", "--store", self.new_folder(), "--target", f"https://{address}", "--tls-ca", self.ca, *flags)

    def test_the_dispatcher_of_a_work_queue(self):
        self.check(lambda address: self.dispatch(address, "--no-id-tokens"))

    def test_the_token_endpoint_of_google(self):
        worker = Server(self.binary, self.folder / "worker", "--tls-cert", self.own[0], "--tls-key", self.own[1]).start()
        self.addCleanup(worker.kill)
        key = run_program("openssl", "genpkey", "-algorithm", "RSA").stdout

        def connect(address):
            account = {"type": "service_account", "client_email": "a@example.com", "private_key_id": "1", "private_key": key,
                       "token_uri": f"https://{address}/token"}
            self.environment["GOOGLE_APPLICATION_CREDENTIALS"] = str(self.write("account.json", json.dumps(account)))
            return self.dispatch(worker.address)
        self.check(connect)

    def spawn_node(self, *arguments):
        return self.spawn_server("--advertise", self.environment["SLUICE_SERVER"], *arguments)

    def test_a_journal_in_kafka(self):
        properties = self.write("kafka.properties", f"security.protocol=SSL\nssl.ca.location={self.ca}\n")
        self.check(lambda address: self.spawn_node("--journal", f"kafka://{address}/journal", "--journal-properties", properties))

    def test_a_journal_in_postgresql(self):
        self.check(lambda address: self.spawn_node(
            "--journal", f"postgres://u@{address}/d?sslmode=verify-full&gssencmode=disable&sslrootcert={self.ca}"), is_postgres=True)

    def test_another_shard(self):
        def connect(address):
            shards = {"secret_file": str(self.write("secret", "only-for-tests-0123456789")), "version": 1, "list": [
                {"name": "other", "addresses": [address], "resources": ["projects/p"]},
                {"name": "main", "addresses": [self.environment["SLUICE_SERVER"]]}]}
            return self.spawn_server("--config", self.write("sluice.yaml", json.dumps({"shards": shards})), "--shard", "main",
                                     "--tls-cert", self.own[0], "--tls-key", self.own[1], "--cluster-ca", self.ca)
        self.check(connect)
