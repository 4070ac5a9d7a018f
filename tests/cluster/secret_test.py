# SPDX-License-Identifier: Apache-2.0
"""What the secret of the nodes gives to someone who has read it in the topic or in a backup."""

import base64
import hmac
import json
import pathlib
import re
import signal
import unittest

import grpc

from calls import run_program
from certificates import Authority
from cluster import Cluster
from kafka_fake import FakeBrokers
from options import BINARY
from server import READY_SECONDS, wait_for_value, wait_until

REPORT, FORWARD = "/sluice.cluster.v1.Node/Report", "/sluice.cluster.v1.Node/Forward"
COPY = "/sluice.cluster.v1.Node/Copy"
LIST_TOPICS = "/google.pubsub.v1.Publisher/ListTopics"
SECRET_IN_CONFIG = re.compile(rb"[\x01-\x0f]\0\0\0\x06sluice\x20(.{32})", re.DOTALL)  # after format and name


def message(**fields):
    """A protocol buffer with fields named _1, _2, ...: small numbers, and bytes of any length below 16 KiB."""

    def field(number, value):
        if isinstance(value, int):
            return bytes([number << 3, value])
        return bytes([number << 3 | 2, len(value) & 0x7F | 0x80, len(value) >> 7]) + value.encode()

    return b"".join(field(int(name[1:]), value) for name, value in fields.items())


class SecretTest(unittest.TestCase):
    def setUp(self):
        self.binary = BINARY
        self.brokers = FakeBrokers()
        self.addCleanup(self.brokers.close)
        self.cluster = Cluster(self.binary, self.brokers.url(), size=0)
        self.addCleanup(self.cluster.close)
        self.folder = pathlib.Path(self.cluster.folder)

    def sluice(self, *arguments):
        return run_program(self.binary, *arguments).stdout.strip()

    def first_secret(self):
        return SECRET_IN_CONFIG.search(self.brokers.batches[0][1])[1]

    def call_as_node(self, secret, path, request=b"", certificate_name=""):
        """Returns the code and the response of the owner, for a client on its loopback interface."""
        outcomes = []

        def is_served():
            owner = self.cluster.owner()
            voucher = message(_1=owner.status()["epoch"], _2=path, _3="127.0.0.1:1", _4=certificate_name)
            proof = base64.b64encode(hmac.digest(secret, voucher, "sha256") + voucher).decode()
            with grpc.insecure_channel(owner.address) as channel:
                try:
                    response = channel.unary_unary(path)(request, metadata=[("sluice-forwarded", proof)])
                    outcomes.append((grpc.StatusCode.OK, response))
                except grpc.RpcError as error:
                    outcomes.append((error.code(), b""))
            return outcomes[-1][0] != grpc.StatusCode.UNAVAILABLE

        wait_until(is_served, READY_SECONDS, self.cluster.output)
        return outcomes[-1]

    def test_the_secret_does_not_permit_a_copy(self):
        self.cluster.add()
        self.cluster.start()
        for request in b"", message(_1="t" * 32), message(_1="t" * 32, _2=1):
            self.assertEqual(self.call_as_node(self.first_secret(), COPY, request)[0], grpc.StatusCode.PERMISSION_DENIED)

    def restart_owner(self):
        self.cluster.owner().stop()
        self.cluster.start()

    def test_secret_of_a_backup_ends_with_its_owner(self):
        founder = self.cluster.add()
        self.cluster.start()
        self.sluice("backup", "--server", founder.address, self.folder / "backup")
        secret = self.first_secret()
        self.assertTrue(any(secret in file.read_bytes() for file in self.folder.glob("backup/**/*") if file.is_file()))
        self.assertEqual(self.call_as_node(secret, REPORT)[0], grpc.StatusCode.OK)
        self.restart_owner()
        self.assertEqual(self.call_as_node(secret, REPORT)[0], grpc.StatusCode.PERMISSION_DENIED)

        restored = self.cluster.add()
        (self.folder / "backup").rename(restored.data_dir)
        self.cluster.start()
        wait_until(lambda: restored.http("GET", "/v1/projects/p/topics")[0] == 200, READY_SECONDS, restored.output)

    def test_secret_gives_no_certificate_name_without_a_client_ca(self):
        self.cluster.token = self.sluice("token", "create", "root", "--file", self.folder / "tokens")
        config = self.folder / "config.yaml"
        config.write_text("access: {bindings: [{role: admin, members: ['serviceAccount:root']}]}")
        self.cluster.add("--access-tokens", self.folder / "tokens", "--config", config)
        self.cluster.start()
        secret = self.first_secret()
        self.assertEqual(self.call_as_node(secret, LIST_TOPICS, message(_1="projects/p"), "root")[0],
                         grpc.StatusCode.UNAUTHENTICATED)
        _, response = self.call_as_node(secret, FORWARD, message(_1="GET", _2="/admin/v1/cluster"), "root")
        self.assertIn(b"UNAUTHENTICATED", response)

    def test_vouched_loopback_address_gives_no_backup(self):
        self.cluster.add()
        self.cluster.start()
        request = message(_1="POST", _2="/admin/v1/backup", _5=json.dumps({"dir": str(self.folder / "backup")}))
        self.assertIn(b"cannot be forwarded from another node", self.call_as_node(self.first_secret(), FORWARD, request)[1])
        self.assertFalse((self.folder / "backup").exists())

    def test_a_standby_forwards_nothing_to_an_owner_with_a_wrong_certificate(self):
        authority = Authority(self.folder, "authority")

        def tls(certificate, key):
            return "--tls-cert", certificate, "--tls-key", key, "--cluster-ca", authority.certificate, "--cluster-allow-plaintext"
        owner, standby = self.cluster.add(), self.cluster.add(*tls(*authority.sign("standby")))
        certificate, key = Authority(self.folder, "stranger").sign("owner")
        owner.arguments += tls(certificate, key)
        owner.start()
        self.cluster.owner()
        standby.start()

        def await_readiness(is_expected):
            wait_for_value(lambda: standby.http("GET", "/readyz"), is_expected, READY_SECONDS)
        await_readiness(lambda response: response[0] == 503 and "unknown issuer" in response[1])
        authority.sign("owner", "DNS:other.test")  # replaces both files
        owner.process.send_signal(signal.SIGHUP)
        await_readiness(lambda response: response[0] == 503 and "not valid for 127.0.0.1" in response[1])
        authority.sign("owner")
        owner.process.send_signal(signal.SIGHUP)
        await_readiness(lambda response: response[0] == 200)
