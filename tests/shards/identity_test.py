# SPDX-License-Identifier: Apache-2.0
"""Shards authenticate each other, and a forwarded call keeps the identity of its client."""

import hashlib
import http.client
import json
import ssl

import grpc

from certificates import Authority
from pubsub import SOON
from server import wait_until
from shard_case import BY_SUFFIX, LOCATION, ShardCase, queue
from shards import SECRET

TWO = {"a": BY_SUFFIX["a"], "main": None}
TOKEN = "only-for-tests-root"


class Identity(ShardCase):
    def test_a_client_cannot_pose_as_a_shard(self):
        main = self.shards(TWO).start()["main"]
        self.call(main, "GET", f"/v2/{queue('q-a')}", status=403, headers={"sluice-shard": "verified"})
        channel = self.clients(main).channel
        for path, metadata in [("/sluice.cluster.v1.Shard/Describe", ()), ("/sluice.cluster.v1.Shard/Forward", ()),
                               ("/google.pubsub.v1.Publisher/ListTopics", (("sluice-shard", "verified"),))]:
            with self.assertRaises(grpc.RpcError) as raised:
                channel.unary_unary(path)(b"", metadata=metadata)
            self.assertEqual(raised.exception.code(), grpc.StatusCode.PERMISSION_DENIED)

    def test_the_secret_is_replaced_by_rolling_restarts(self):
        shards = self.shards(TWO).start()
        new = "the-next-secret-0123456789"
        for text in f"{SECRET}\n{new}", f"\ufeff{new}\r\n{SECRET}\r\n", new:
            shards.secret_file.write_text(text, encoding="utf-8")
            for node in shards.nodes:
                node.stop()
                shards.start()

    def test_tokens_and_certificates_of_clients_hold_across_shards_over_tls(self):
        shards = self.shards(TWO)
        authority = Authority(shards.folder, "authority")
        certificate, key = authority.sign("node")
        (shards.folder / "tokens").write_text(f"serviceAccount:root {hashlib.sha256(TOKEN.encode()).hexdigest()}\n")
        shards.settings = {
            "tls": {"cert": str(certificate), "key": str(key)}, "cluster": {"ca": str(authority.certificate)},
            "access": {"tokens": str(shards.folder / "tokens"), "client_ca": str(authority.certificate), "bindings": [
                {"role": "admin", "members": ["serviceAccount:root"]},
                {"role": "reader", "members": ["serviceAccount:shop"], "resources": ["projects/p"]}]}}
        shards.load(shards.config(TWO))
        for node in shards.nodes:
            node.start()
        plain, with_certificate = (ssl.create_default_context(cafile=authority.certificate) for _ in range(2))
        with_certificate.load_cert_chain(*authority.sign("shop", "DNS:shop"))
        root = {"Authorization": f"Bearer {TOKEN}"}
        peers = []

        def call(method, path, body=None, context=plain, headers=None):
            connection = http.client.HTTPSConnection(shards["main"].address, context=context, timeout=SOON)
            self.addCleanup(connection.close)
            connection.request(method, path, body and json.dumps(body), {"Content-Type": "application/json", **(headers or {})})
            peers.append("%s:%d" % connection.sock.getsockname())
            response = connection.getresponse()
            return response.status, json.load(response)

        wait_until(lambda: call("GET", f"/v2/{queue('q-a')}", headers=root)[0] == 404, SOON, shards.output)
        created = {"name": queue("q-a")}
        self.assertEqual(call("POST", f"/v2/{LOCATION}/queues", created)[0], 401)
        self.assertEqual(call("POST", f"/v2/{LOCATION}/queues", created, with_certificate)[0], 403)
        self.assertEqual(call("POST", f"/v2/{LOCATION}/queues", created, headers=root)[0], 200)
        self.assertEqual(call("POST", f"/v2/{queue('q-a')}:pause", {"name": queue("q-a")}, headers=root)[0], 200)
        event = f"audit caller=serviceAccount:root address={peers[-1]} action=PauseQueue"
        wait_until(lambda: event in shards["a"].output(), SOON, shards.output)
        task = {"name": f"{queue('q-a')}/tasks/invoice", "httpRequest": {"url": "http://paused.test"}}
        call("POST", f"/v2/{queue('q-a')}/tasks", {"task": task}, headers=root)
        call("POST", "/admin/v1/tasks:delete", {"queue": queue("q-a"), "ids": ["invoice"]}, headers=root)
        [found] = call("POST", "/admin/v1/tasks:find", {"id": "invoice"}, with_certificate)[1]["tasks"]
        self.assertEqual((found["name"], found["state"]), (task["name"], "DELETED"))
        self.assertEqual(call("GET", f"/v2/{queue('q-a')}", context=with_certificate)[0], 200)
        status, listed = call("GET", f"/v2/{LOCATION}/queues", context=with_certificate)
        self.assertEqual((status, [each["name"] for each in listed["queues"]]), (200, [queue("q-a")]))
        self.assertEqual(call("POST", "/admin/v1/overview", {"project": "p"}, with_certificate)[1]["count"], 1)
        self.assertEqual(call("POST", "/admin/v1/overview", {"project": "only-a"}, with_certificate)[0], 403)
        self.assertEqual(call("GET", "/v2/projects/only-a/locations/l/queues", context=with_certificate)[0], 403)
        status, denied = call("DELETE", f"/v2/{queue('q-a')}", context=with_certificate)
        self.assertEqual(status, 403)
        self.assertIn("serviceAccount:shop", denied["error"]["message"])
