# SPDX-License-Identifier: Apache-2.0
"""Any node of a cluster serves requests, and operators move its owner and its format."""

import concurrent.futures
import contextlib
import json
import os
import pathlib
import re
import signal
import sys
import tempfile
import threading
import time
import unittest
import uuid

import grpc
from google.api_core import exceptions
from google.cloud import tasks_v2
from google.cloud.tasks_v2.services.cloud_tasks.transports import CloudTasksGrpcTransport

from calls import create_token, run_program
from certificates import Authority
from cluster import Cluster
from kafka import shared_brokers
from options import BINARY
from pubsub import SOON, Clients, Stream, failed_ids, ids, metric, texts
from server import Server, Target, wait_until
from tokens import claims_of

ROOT = pathlib.Path(__file__).resolve().parents[2]
QUEUE = "projects/local/locations/local/queues/mail"
TRACE = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
SERVING, NOT_SERVING = b"\x08\x01", b"\x08\x02"  # as grpc.health.v1.HealthCheckResponse
BINDINGS = """
access:
  bindings:
    - {role: admin, members: [serviceAccount:root]}
    - {role: reader, members: [serviceAccount:console]}
    - {role: roles/cloudtasks.viewer, members: [serviceAccount:viewer]}
"""


def tasks_on(channel):
    return tasks_v2.CloudTasksClient(transport=CloudTasksGrpcTransport(channel=channel))


class ClusterTest(unittest.TestCase):
    BINARY = BINARY

    @classmethod
    def new_cluster(cls, *arguments, **options):
        topic = f"front-{uuid.uuid4()}"
        shared_brokers().create_topic(topic)
        cluster = Cluster(cls.BINARY, shared_brokers().url(topic), "--queues", "mail", *arguments, **options)
        cls.addClassCleanup(cluster.close)
        return cluster

    def sluice(self, node, *arguments, code=0, **variables):
        done = run_program(self.BINARY, *arguments, code=code, env={**os.environ, "SLUICE_SERVER": node.address, **variables}, timeout=90)
        return done.stderr if code else done.stdout

    def clients(self, node):
        clients = Clients(node.address)
        self.addCleanup(clients.channel.close)
        return clients

    def attempt(self, node, **fields):
        """Creates a task with a trace through `node`. Returns the request that its target gets."""
        target = Target()
        self.addCleanup(threading.Thread(target=target.close).start)
        tasks_on(self.clients(node).channel).create_task(
            parent=QUEUE, task={"http_request": {"url": target.url, **fields}}, metadata=[("traceparent", TRACE)])
        wait_until(target.count, SOON, lambda: "the task was not sent")
        return target.requests[0]

    def failed_attempt(self, node):
        """Creates a task that fails through `node`. Returns its first attempt, as stored."""
        target = Target(answer=lambda _: (422, {}, b"why"))
        self.addCleanup(threading.Thread(target=target.close).start)
        tasks = tasks_on(self.clients(node).channel)
        name = tasks.create_task(parent=QUEUE, task={"http_request": {"url": target.url}}).name

        def attempts():
            return json.loads(node.http("GET", f"/admin/v1/explain/{name}")[1]).get("attempts")

        first = wait_until(attempts, SOON, node.output)[0]
        tasks.delete_task(name=name)
        return first


class ThreeNodes(ClusterTest):
    """With the default settings."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.new_cluster()

    def setUp(self):
        self.owner = self.cluster.start().owner()
        self.standby, self.other = self.cluster.standbys()
        self.through = self.clients(self.standby)

    def new_pair(self, **fields):
        topic, subscription = (f"projects/local/{kind}/n{uuid.uuid4()}" for kind in ("topics", "subscriptions"))
        self.through.publisher.create_topic(name=topic)
        self.through.subscriber.create_subscription(request={"name": subscription, "topic": topic, **fields})
        return topic, subscription

    def stream(self, clients, subscription):
        stream = Stream(clients.subscriber, {"subscription": subscription, "stream_ack_deadline_seconds": 60})
        self.addCleanup(stream.cancel)
        return stream

    def wait_receivers(self, subscription, count):
        def receivers():
            return json.loads(self.standby.http("GET", f"/admin/v1/explain/{subscription}")[1]).get("receivers", [])

        wait_until(lambda: len(receivers()) == count, SOON, lambda: f"the receivers are {receivers()}")

    def test_a_standby_lives_is_not_ready_and_names_the_owner(self):
        self.assertEqual(self.standby.http("GET", "/")[0], 200)
        code, text = self.standby.http("GET", "/healthz")
        self.assertEqual(code, 503)
        self.assertIn(self.owner.address, text)
        for node, expected in ((self.standby, NOT_SERVING), (self.owner, SERVING)):
            response, call = self.clients(node).channel.unary_unary("/grpc.health.v1.Health/Check").with_call(b"")
            self.assertEqual((response, dict(call.initial_metadata())["sluice-owner"]), (expected, self.owner.address))
        self.assertIn(f"sluice: standby on {self.standby.address}", self.standby.output())

    def test_official_clients_work_through_a_standby(self):
        self.assertEqual(self.attempt(self.standby).header("traceparent"), TRACE)
        topic, subscription = self.new_pair(enable_exactly_once_delivery=True)
        stream = self.stream(self.through, subscription)
        sent = [str(i) * 500_000 for i in range(8)]
        self.through.publisher.publish(topic=topic, messages=[{"data": each.encode()} for each in sent])
        self.assertTrue(sorted(texts(stream.wait_messages(len(sent)))) == sent)
        stream.send(ack_ids=ids(stream.messages))
        stream.wait_response(lambda response: response.acknowledge_confirmation.ack_ids)
        with self.assertRaises(exceptions.FailedPrecondition) as refused:
            self.through.subscriber.acknowledge(subscription=subscription, ack_ids=["none"])
        self.assertIn("none", failed_ids(refused.exception))
        stream.cancel()
        self.wait_receivers(subscription, 0)

    def test_rest_and_pages_are_the_same_on_a_standby(self):
        for path in (f"/v2/{QUEUE}?prettyPrint=false", f"/v2/{QUEUE}-none", "/ui/", "/jwks", "/certs", "/nothing"):
            self.assertEqual(self.standby.http("GET", path), self.owner.http("GET", path))
        for headers in ({"Host": "other.example"}, {"Origin": "http://other.example"}, {"Sluice-Forwarded": "x"}):
            self.assertEqual(self.standby.http("GET", f"/v2/{QUEUE}", headers=headers)[0], 403)

    def test_each_node_has_its_own_metrics_and_backup(self):
        self.assertEqual([metric(node, "sluice_cluster_is_owner") for node in (self.owner, self.standby)], [1, 0])
        self.assertEqual(metric(self.owner, "sluice_cluster_standbys"), 2)
        for name in re.findall(r"sluice_cluster_\w+", (ROOT / "packaging/monitoring/alerts.yaml").read_text()):
            self.assertRegex(self.owner.http("GET", "/metrics")[1], f"\n{name}[ {{]")
        self.sluice(self.standby, "backup", f"{self.cluster.folder}/backup")
        self.assertIn("backup_written", self.standby.output())

    def test_a_task_does_not_reach_the_admin_api_of_a_standby_or_through_it(self):
        tasks = tasks_on(self.clients(self.owner).channel)
        for path in ("backup", "cluster:hand-over"):
            request = {"url": f"http://{self.standby.address}/admin/v1/{path}", "body": b"{}",
                       "headers": {"Content-Type": "application/json"}}
            name = tasks.create_task(parent=QUEUE, task={"http_request": request}).name
            wait_until(lambda name=name: "default rule" in tasks.get_task(name=name).last_attempt.response_status.message,
                       SOON, self.owner.output)
            tasks.delete_task(name=name)

    def test_the_command_shows_all_nodes(self):
        shown = json.loads(self.sluice(self.standby, "cluster", "--json"))
        self.assertEqual({node["address"]: node["state"] for node in shown["nodes"]},
                         {self.owner.address: "OWNER", self.standby.address: "STANDBY", self.other.address: "STANDBY"})
        self.assertRegex(self.sluice(self.standby, "cluster"), f"\nOWNER .* {self.owner.address}\n")
        for verb, body in (("hand-over", {"to": 1}), ("hand-over", {"to": self.owner.address}), ("hand-over", []),
                           *(("raise-format", {"format": each}) for each in (-1, "2", None, 2**32 + 2))):
            self.assertEqual(self.standby.http("POST", f"/admin/v1/cluster:{verb}", body)[0], 400, body)

    def check_hand_over(self, hand_over):
        """Publishes through a standby meanwhile, with streams and pulls open on it and on the owner."""
        topic, subscription = self.new_pair(enable_exactly_once_delivery=True)
        self.through.publisher.publish(topic=topic, messages=[{"data": b"before"}])
        leased = self.through.subscriber.pull(subscription=subscription, max_messages=1).received_messages
        idle = self.new_pair()[1]
        with concurrent.futures.ThreadPoolExecutor() as threads:
            streams = []
            for clients in (self.through, self.clients(self.owner)):
                streams.append(self.stream(clients, idle))
                threads.submit(clients.subscriber.pull, subscription=idle, max_messages=1, retry=None)
            self.wait_receivers(idle, 4)
            last, gap = time.monotonic(), 0
            moved, is_over = threads.submit(hand_over), False
            while not is_over:
                was_moved = moved.done()
                try:
                    self.through.publisher.publish(topic=topic, messages=[{"data": b"m"}], retry=None)
                    last, gap, is_over = time.monotonic(), max(gap, time.monotonic() - last), was_moved
                except exceptions.ServiceUnavailable:
                    self.assertLess(time.monotonic() - last, SOON)
            moved.result()
        print(f"gap {gap:.3f} s", end=" ", file=sys.stderr)
        self.assertLess(gap, 1)
        for stream in streams:
            self.assertIsInstance(stream.wait_end(), exceptions.ServiceUnavailable)
        self.through.subscriber.acknowledge(subscription=subscription, ack_ids=ids(leased))

    def test_hand_over_by_command(self):
        self.check_hand_over(lambda: self.sluice(self.owner, "cluster", "hand-over", "--to", self.other.address))
        self.assertIs(self.cluster.owner(), self.other)
        self.cluster.settle()
        self.assertIn(self.owner, self.cluster.standbys())

    def test_hand_over_by_sigterm(self):
        self.check_hand_over(self.owner.stop)

    def test_a_frozen_owner_returns_as_a_standby(self):
        topic, subscription = self.new_pair()
        stream = self.stream(self.through, subscription)
        self.wait_receivers(subscription, 1)
        self.owner.freeze()
        self.addCleanup(self.owner.thaw)
        view = self.standby.status()
        if view["owner"] != self.other.address:  # On a busy machine, the third node may already have taken over.
            self.assertEqual(view["view_of"], self.standby.address)
        self.assertIsInstance(stream.wait_end(), exceptions.ServiceUnavailable)
        self.through.publisher.get_topic(topic=topic, retry=None)
        self.owner.thaw()
        self.cluster.settle()
        self.assertIn(self.owner, self.cluster.standbys())
        self.assertEqual(self.owner.http("GET", f"/v1/{topic}")[0], 200)


class Access(ClusterTest):
    """With TLS, also between the nodes."""

    @classmethod
    def setUpClass(cls):
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="sluice-test-")))
        cls.authority = Authority(folder, "authority")
        certificate, key = cls.authority.sign("node")
        cls.tokens = {name: create_token(cls.BINARY, name, folder / "tokens") for name in ("root", "console", "viewer")}
        cls.cluster = cls.new_cluster(
            "--tls-cert", certificate, "--tls-key", key, "--cluster-ca", cls.authority.certificate,
            "--access-tokens", folder / "tokens", "--access-client-ca", cls.authority.certificate,
            size=0, token=cls.tokens["root"])
        # The second node lets the console do everything, so that each refusal of it is the owner's.
        for name, text in (("strict", BINDINGS), ("lax", BINDINGS.replace("reader", "admin"))):
            (folder / name).write_text(text)
            cls.standby = cls.cluster.add("--config", folder / name)
            cls.cluster.start()

    def check_is_reader(self, tasks, **call):
        tasks.get_queue(name=QUEUE, **call)
        with self.assertRaises(exceptions.PermissionDenied):
            tasks.pause_queue(name=QUEUE, **call)

    def test_a_token_reaches_the_owner(self):
        tasks = tasks_on(self.clients(self.standby).channel)
        bearer = f"Bearer {self.tokens['console']}"
        self.check_is_reader(tasks, metadata=[("authorization", bearer)])
        with self.assertRaises(exceptions.Unauthenticated):
            tasks.get_queue(name=QUEUE)
        with self.assertRaises(exceptions.PermissionDenied):
            tasks.get_queue(name=QUEUE, metadata=[("authorization", bearer), ("sluice-forwarded", "x")])
        console = {"Authorization": bearer}
        self.assertEqual(self.standby.http("GET", "/admin/v1/cluster", headers=console)[0], 200)
        self.assertEqual(self.standby.http("POST", "/admin/v1/cluster:hand-over", {}, console)[0], 403)

    def test_the_audit_log_of_the_owner_names_the_original_caller(self):
        tasks_on(self.clients(self.standby).channel).resume_queue(name=QUEUE, metadata=[
            ("authorization", f"Bearer {self.tokens['root']}"), ("x-forwarded-for", "192.0.2.1")])
        event = r"audit caller=serviceAccount:root address=127.* action=ResumeQueue .* forwarded_for=192.0.2.1"
        wait_until(lambda: re.search(event, self.cluster.nodes[0].output()), SOON, self.cluster.output)

    def test_the_owner_decides_who_reads_a_response(self):
        target = Target(answer=lambda _: (422, {}, b"why"))
        self.addCleanup(target.close)
        self.standby.http("POST", f"/v2/{QUEUE}/tasks", {"task": {"httpRequest": {"url": target.url}}})

        def response(name):
            _, text = self.standby.http("POST", "/admin/v1/tasks:list", {"queue": QUEUE},
                                        {"Authorization": f"Bearer {self.tokens[name]}"})
            return next((each["response"] for each in json.loads(text)["tasks"][0]["attempts"]), None)

        self.assertEqual(wait_until(lambda: response("console"), SOON, self.cluster.output)["text"], "why")
        self.assertEqual(response("viewer")["withheld"], "PERMISSION")

    def test_the_name_in_a_certificate_reaches_the_owner(self):
        certificate, key = self.authority.sign("console", "DNS:console")
        files = (file.read_bytes() for file in (self.authority.certificate, key, certificate))
        with grpc.secure_channel(self.standby.address, grpc.ssl_channel_credentials(*files)) as channel:
            self.check_is_reader(tasks_on(channel))
        console = {"SLUICE_SERVER": f"https://{self.standby.address}", "SSL_CERT_FILE": self.authority.certificate,
                   "SLUICE_CLIENT_CERTIFICATE": certificate, "SLUICE_CLIENT_KEY": key}
        self.sluice(self.standby, "queues", "show", "mail", **console)
        self.assertIn("permission", self.sluice(self.standby, "queues", "pause", "mail", code=1, **console))

    def test_a_standby_checks_its_settings_at_the_start(self):
        node = self.cluster.add(*self.standby.arguments[-2:])
        node.arguments[node.arguments.index("--access-tokens") + 1] = f"{self.cluster.folder}/no-tokens"
        with self.assertRaisesRegex(AssertionError, "(?s)ended with 2.*no-tokens"):
            node.start()


class Changes(ClusterTest):
    def token_from(self, node):
        request = self.attempt(node, oidc_token={"service_account_email": "a@example.com"})
        return request.header("Authorization").removeprefix("Bearer ")

    def test_keys_and_issuer_outlast_an_owner(self):
        for is_adopted in (False, True):
            with self.subTest(is_adopted=is_adopted):
                cluster = self.new_cluster(size=0)
                first, tokens = cluster.add(*["--cluster-adopt"] * is_adopted), []
                if is_adopted:
                    alone = Server(self.BINARY, first.data_dir, "--queues", "mail").start(first.port)
                    tokens.append(self.token_from(alone))
                    alone.stop()
                tokens.append(self.token_from(cluster.start().owner()))
                second = cluster.add()
                if is_adopted:
                    self.sluice(first, "backup", second.data_dir)
                    os.remove(f"{second.data_dir}/signing-keys.json")
                cluster.start()
                self.sluice(first, "cluster", "hand-over")
                issuer = f"http://{first.address}"
                for token in (*tokens, self.token_from(second)):
                    self.assertEqual(claims_of(token, issuer)["iss"], issuer)

    def test_an_owner_without_its_lease_is_not_ready(self):
        owner = self.new_cluster("--cluster-lease", "500ms", size=1).start().owner()
        health = self.clients(owner).channel.unary_unary("/grpc.health.v1.Health/Check")
        with contextlib.ExitStack() as frozen:
            for pid in shared_brokers().pids():
                os.kill(pid, signal.SIGSTOP)
                frozen.callback(os.kill, pid, signal.SIGCONT)
            wait_until(lambda: health(b"") == NOT_SERVING and "no lease" in owner.http("GET", "/healthz")[1],
                       SOON, owner.output)
            self.assertIn("\nsluice_cluster_has_lease 0", owner.http("GET", "/metrics")[1])
        wait_until(lambda: owner.is_ready() and health(b"") == SERVING, SOON, owner.output)

    def test_a_standby_forwards_a_wait_and_refuses_a_reset(self):
        cluster = self.new_cluster(size=2).start()
        (standby,) = cluster.standbys()
        self.sluice(standby, "wait")
        self.sluice(standby, "tasks", "create", "mail", "http://127.0.0.1:9/", "--delay", "1h")
        self.assertIn("not idle", self.sluice(standby, "wait", "--timeout", "50ms", code=1))
        for path in ("/reset", "/shutdown"):
            self.assertIn("data directory", standby.http("POST", path)[1])

    def test_a_raise_warns_if_an_old_owner_keeps_the_format_low(self):
        """An owner of this build never does that, so a mock responds like one of version 0.3.0."""
        old = {"address": "old:1", "state": "OWNER", "version": "0.3.0", "format_max": 6, "offset": 1}
        new = {**old, "address": "new:1", "state": "STANDBY", "version": "0.5.0", "format_max": 7}
        view = {"name": "sluice", "owner": "old:1", "epoch": 1, "format": 6, "view_of": "old:1", "nodes": [old, new]}

        def respond(request):
            return 200, {"Content-Type": "application/json"}, json.dumps(view if request.method == "GET" else {"format": 6}).encode()
        raising = self.BINARY, "cluster", "raise-format", "--server", self.enterContext(Target(respond)).url
        done = run_program(*raising)
        self.assertEqual(done.stdout, "the format is 6\n")
        self.assertIn("warning: new:1 supports format 7, but the owner old:1 supports only format 6", done.stderr)
        self.assertEqual(run_program(*raising, "6").stderr, "", "the operator has chosen this format")
        new["format_max"] = 6
        self.assertEqual(run_program(*raising).stderr, "")

    def test_a_second_node_takes_over_with_its_own_declarations(self):
        cluster = self.new_cluster(size=1).start()
        old = cluster.owner()
        self.assertIn("no standby", self.sluice(old, "cluster", "hand-over", code=1))
        config = pathlib.Path(cluster.folder, "config.yaml")
        config.touch()
        new = cluster.add("--config", config)
        cluster.start()
        config.write_text(f"queues: [{{name: {QUEUE}-reloaded}}]")
        new.process.send_signal(signal.SIGHUP)
        wait_until(lambda: "queues_reloaded" in new.output(), SOON, new.output)
        self.sluice(new, "cluster", "hand-over")
        cluster.settle()
        self.sluice(old, "queues", "show", "mail-reloaded")
        self.assertEqual(self.sluice(old, "cluster", "raise-format"), "the format is 8\n")
        self.assertEqual(self.attempt(old).header("traceparent"), TRACE)
        self.assertEqual(self.failed_attempt(old)["response"]["text"], "why")
        self.sluice(old, "cluster", "raise-format", "1", code=2)
        self.sluice(new, "cluster", "hand-over")
        cluster.settle()
        self.assertRegex(self.sluice(new, "tasks", "history", "mail"), r"DELETED +\d+ +422")
        for node in old, new:
            self.assertIn("DELETED", self.sluice(node, "tasks", "find", "127.0.0.1", "--queue", "mail"))

        old.stop()
        alone = Server(self.BINARY, old.data_dir, "--cluster-detach").start()
        self.sluice(alone, "queues", "show", "mail")
        self.assertIn("not part of a cluster", self.sluice(alone, "cluster", code=1))
        alone.stop()
