# SPDX-License-Identifier: Apache-2.0
"""What a change of the owner means for deliveries, settings, secrets and keys, and what a standby serves without one."""

import base64
import collections
import concurrent.futures
import json
import pathlib
import signal
import tempfile
import threading
import time

from buckets import Minio
from certificates import Authority
from cluster_case import PostgresCase
from server import READY_SECONDS, Target, wait_until

QUEUES = "projects/local/locations/local/queues"
SECRET = "hooks * whsec_" + "QUJD" * 10


class HandOver(PostgresCase):
    def setUp(self):
        super().setUp()
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="sluice-test-")))

    def pair(self, *flags):
        self.cluster = self.new_cluster(self.url, *map(str, flags), size=2).start()
        return self.cluster.owner(), self.cluster.standbys()[0]

    def call(self, node, method, path, body=None):
        code, text = node.http(method, path, body)
        self.assertEqual(code, 200, text)
        return json.loads(text)

    def create(self, node, queue, url, body="", **headers):
        request = {"url": url, "body": base64.b64encode(body.encode()).decode(), "headers": headers}
        return self.call(node, "POST", f"/v2/{QUEUES}/{queue}/tasks", {"task": {"httpRequest": request}})

    def test_quick_receivers_continue_while_the_owner_waits_for_slow_ones(self):
        released = threading.Event()
        self.addCleanup(released.set)
        target = self.enterContext(Target(lambda request: 200 if request.path != "/slow" or released.wait(60) else 500))
        owner, standby = self.pair("--queues", "mail,once,reports", "--topics", "news", "--shutdown-grace", "60s")
        self.command(owner, "queues", "update", "once", "--max-attempts", "1")
        self.call(owner, "PUT", "/v1/projects/local/topics/exports", {})
        for topic, path in ("news", "/quick"), ("exports", "/slow"):
            self.call(owner, "PUT", f"/v1/projects/local/subscriptions/{topic}", {
                "topic": f"projects/local/topics/{topic}", "ackDeadlineSeconds": 100, "pushConfig": {"pushEndpoint": target.url + path, "noWrapper": {}}})

        def publish(topic, body):
            self.call(standby, "POST", f"/v1/projects/local/topics/{topic}:publish", {"messages": [{"data": base64.b64encode(body.encode()).decode()}]})

        def await_bodies(*bodies):
            wait_until(lambda: {each.encode() for each in bodies} <= set(target.bodies()), READY_SECONDS, self.cluster.output)

        for key in "ab":
            self.create(owner, "mail", target.url, f"first {key}", **{"Sluice-Key": key})
        self.create(owner, "once", target.url, "first once")
        self.create(owner, "reports", target.url + "/slow", "slow task")
        publish("news", "first push")
        publish("exports", "slow push")
        target.wait_for(6)
        owner.process.terminate()
        self.await_output(owner, "stopping")
        self.create(standby, "mail", target.url, "known key", **{"Sluice-Key": "a"})
        await_bodies("known key")
        self.create(standby, "once", target.url, "last attempt")
        self.create(standby, "reports", target.url + "/slow", "second slow task")
        self.create(standby, "mail", target.url, "new key", **{"Sluice-Key": "c"})
        publish("news", "quick push")
        await_bodies("new key", "quick push")
        self.assertEqual((target.count(), owner.is_running), (9, True))
        self.assertIn("until the next owner", self.command(standby, "explain", "queues/once").stdout)
        released.set()
        self.assertEqual(owner.process.wait(READY_SECONDS), 0)
        await_bodies("last attempt", "second slow task")
        self.command(standby, "wait")
        self.assertEqual(set(collections.Counter(target.bodies()).values()), {1})

    def test_a_request_that_begins_late_in_the_grace_period_is_not_repeated(self):
        released = threading.Event()
        self.addCleanup(released.set)
        seconds = {b"first": 0, b"endless": 60, b"late": 4}
        target = self.enterContext(Target(lambda request: released.wait(seconds[request.body]) * 0 + 200))
        owner, standby = self.pair("--queues", "mail,reports", "--shutdown-grace", "6s")
        self.create(owner, "mail", target.url, "first")
        self.create(owner, "reports", target.url, "endless")
        target.wait_for(2)
        owner.process.terminate()
        time.sleep(4.5)  # the moment within the grace period
        self.create(standby, "mail", target.url, "late")
        self.assertEqual(owner.process.wait(READY_SECONDS), 0)
        self.command(standby, "wait", "queues/mail")
        self.assertEqual(target.bodies().count(b"late"), 1)

    def test_calls_that_wait_outlast_the_owner(self):
        owner, standby = self.pair("--queues", "mail", "--topics", "news:reader", "--pubsub-pull-wait", "60s")
        self.command(owner, "queues", "pause", "mail")
        self.create(owner, "mail", self.enterContext(Target()).url)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            pulls = [pool.submit(self.call, node, "POST", "/v1/projects/local/subscriptions/reader:pull", {"maxMessages": 1}) for node in (owner, standby)]
            wait = pool.submit(self.command, standby, "wait", "queues/mail")
            wait_until(lambda: "sluice_cluster_forwarded_calls_total 2" in standby.http("GET", "/metrics")[1], READY_SECONDS, standby.output)
            self.call(standby, "GET", f"/v2/{QUEUES}/mail")  # follows the other two to the owner
            owner.stop()
            self.assertEqual([each.result() for each in pulls], [{}, {}])
            self.command(standby, "queues", "resume", "mail")
            wait.result()

    def test_a_takeover_recreates_only_what_the_file_still_declares(self):
        config = self.folder / "sluice.yaml"
        job = {"name": "old", "schedule": "0 0 1 1 *", "http_target": {"uri": "http://127.0.0.1:1/"}}
        config.write_text(json.dumps({"topics": [{"name": "kept"}, {"name": "old"}], "jobs": [job]}))
        owner, _ = self.pair("--config", config)
        config.write_text(json.dumps({"topics": [{"name": "kept"}]}))
        paths = [f"/v1/projects/local/{name}" for name in ("topics/kept", "topics/old", "locations/local/jobs/old")]
        for path in paths:
            self.call(owner, "DELETE", path)
        owner.stop()
        self.assertEqual([self.cluster.owner().http("GET", path)[0] for path in paths], [200, 404, 404])

    def test_a_job_that_has_left_the_file_is_deleted_by_the_next_owner(self):
        def declare(name):
            config.write_text(json.dumps({"jobs": [{"name": name, "schedule": "0 0 1 1 *", "http_target": {"uri": "http://127.0.0.1:1/"}}]}))

        config = self.folder / "sluice.yaml"
        declare("old")
        owner, standby = self.pair("--config", config)
        declare("new")
        standby.process.send_signal(signal.SIGHUP)
        self.await_output(standby, "queues_reloaded")
        owner.stop()
        jobs = self.call(self.cluster.owner(), "GET", "/v1/projects/local/locations/local/jobs")["jobs"]
        self.assertEqual([job["name"].rpartition("/")[2] for job in jobs], ["new"])

    def test_only_changed_declarations_are_applied_again(self):
        config = self.folder / "sluice.yaml"

        def declare(rate):
            config.write_text(json.dumps({
                "queues": [{"name": "mail", "state": "RUNNING", "rate_limits": {"max_dispatches_per_second": rate}},
                           {"name": "hooks", "rate_limits": {"max_dispatches_per_second": 100}}],
                "topics": [{"name": "news"}], "subscriptions": [{"name": "reader", "topic": "news", "ack_deadline_seconds": 20}],
                "jobs": [{"name": "tick", "schedule": "0 0 1 1 *", "state": "ENABLED", "pubsub_target": {"topic_name": "news", "data": "eA=="}}]}))

        def settings():
            owner = self.cluster.owner()
            mail, hooks = (self.call(owner, "GET", f"/v2/{QUEUES}/{name}") for name in ("mail", "hooks"))
            return (mail["state"], *(each["rateLimits"]["maxDispatchesPerSecond"] for each in (mail, hooks)),
                    self.call(owner, "GET", "/v1/projects/local/subscriptions/reader")["ackDeadlineSeconds"],
                    self.call(owner, "GET", "/v1/projects/local/locations/local/jobs/tick")["state"])

        declare(50)
        owner, _ = self.pair("--config", config)
        for command in ("queues", "pause", "mail"), ("queues", "update", "hooks", "--max-dispatches-per-second=1"), ("jobs", "pause", "tick"):
            self.command(owner, *command)
        self.call(owner, "PATCH", "/v1/projects/local/subscriptions/reader", {"subscription": {"ackDeadlineSeconds": 30}, "updateMask": "ackDeadlineSeconds"})
        declare(60)
        owner.kill()
        self.assertEqual(settings(), ("PAUSED", 50, 1, 30, "PAUSED"))
        self.command(self.cluster.start().owner(), "cluster", "hand-over")  # to the node that has read the new file
        self.assertEqual(settings(), ("PAUSED", 60, 1, 30, "PAUSED"))
        wait_until(self.cluster.standbys, READY_SECONDS, self.cluster.output)
        self.await_kept(self.cluster)
        owner = self.cluster.owner()
        config.write_text("queues: [")
        self.assertIn("could not restart", owner.http("POST", "/admin/v1/cluster:hand-over", {})[1])
        declare(70)
        owner.process.send_signal(signal.SIGHUP)  # the standby keeps what it has read
        self.await_output(owner, "queues_reloaded")
        reloaded = settings()
        owner.stop()
        self.assertEqual((settings(), reloaded[1]), (reloaded, 70))

    def test_a_standby_without_a_secret_is_reported_and_uses_up_no_attempts(self):
        target, files = self.enterContext(Target()), [self.folder / "first", self.folder / "second"]
        files[0].write_text(SECRET + "\n")
        files[1].write_text("# nothing yet\n")
        self.cluster = self.new_cluster(self.url, size=0)
        owner = self.cluster.add("--dispatch-signing-secrets", str(files[0]), "--dispatch-allow", "127.0.0.1")
        self.cluster.start()
        standby = self.cluster.add("--dispatch-signing-secrets", str(files[1]), "--dispatch-allow", "127.0.0.1",
                                   "--dispatch-deny", "10.0.0.0/8", "--dispatch-public-only")
        self.cluster.start()
        self.command(owner, "queues", "create", "hooks", "--max-attempts=1")
        self.command(owner, "queues", "pause", "hooks")
        name = self.create(owner, "hooks", target.url, **{"Sluice-Sign": "hooks"})["name"]

        def await_differences(node, keys):
            wait_until(lambda: [each.get("differences") for each in node.status()["nodes"]] == [None, keys], READY_SECONDS, node.status)
        await_differences(owner, ["dispatch.deny", "dispatch.public_only", "dispatch.signing_secrets"])
        self.assertIn(f'sluice_cluster_differing_settings{{standby="{standby.address}"}} 3', owner.http("GET", "/metrics")[1])
        self.assertIn("dispatch.signing_secrets", self.command(standby, "cluster").stdout)
        self.assertIn("dispatch.signing_secrets", self.command(standby, "cluster", "hand-over").stderr)
        self.command(standby, "queues", "resume", "hooks")
        wait_until(lambda: "cannot be signed" in standby.http("GET", f"/v2/{name}")[1], READY_SECONDS, standby.output)
        files[1].write_text(f"\ufeff  {SECRET}  # the same secret\r\n")
        self.assertEqual(target.wait_for(1)[0].header("X-CloudTasks-TaskRetryCount"), "0")
        await_differences(standby, ["dispatch.deny", "dispatch.public_only"])

    def test_a_mistyped_journal_founds_no_second_cluster(self):
        store = Minio(self.folder)
        self.addCleanup(store.close)
        for number, (place, name) in enumerate([(self.folder / "backups", "shop"), (store.url, "shop"), (self.folder / "default", "sluice")]):
            def new_node(suffix, *flags):
                url = self.database.journal_url(f"{self.table}_{number}{suffix}")
                node = self.new_cluster(url, "--backup-to", str(place), *flags, size=1).nodes[0]
                node.environment = store.environment
                return node
            self.await_output(new_node("a", "--cluster-name", name).start(), "backup_written")
            with self.assertRaisesRegex(AssertionError, f'(?s)ended with 2.*cluster named "{name}"'):
                new_node("b", "--cluster-name", name).start()
            for node in new_node("b", "--cluster-name", name, "--cluster-adopt"), new_node("c", "--cluster-name", "other"):
                wait_until(node.start().is_ready, READY_SECONDS, node.output)
        for suffix, place in ("d", self.folder / "unmounted/backups"), ("e", "s3://no-such-bucket/prefix"):
            self.await_output(new_node(suffix, "--cluster-name", "shop").start(), "cluster_may_exist")

    def test_a_shard_with_the_default_name_knows_its_own_backups_in_a_folder(self):
        secret = self.folder / "secret"
        secret.write_text("x" * 32)

        def new_node(suffix, shard):
            config = self.folder / f"{suffix}.yaml"
            node = self.new_cluster(self.database.journal_url(f"{self.table}_{suffix}"), "--backup-to", str(self.folder / "backups"),
                                    "--shard", shard, "--config", str(config), size=1).nodes[0]
            shards = {"version": 1, "secret_file": str(secret), "list": [{"name": shard, "addresses": [node.address]}]}
            config.write_text(json.dumps({"shards": shards}))
            return node
        self.await_output(new_node("a", "east").start(), "backup_written")
        with self.assertRaisesRegex(AssertionError, '(?s)ended with 2.*cluster named "sluice"'):
            new_node("b", "east").start()
        other = new_node("c", "west").start()
        self.await_output(other, "backup_written")
        self.assertNotIn("cluster_may_exist", other.output())

    def test_detaching_and_adopting_keep_the_current_keys(self):
        owner, standby = self.pair()
        keys = self.call(owner, "GET", "/jwks")
        self.await_kept(self.cluster)
        standby.stop()
        owner.stop()
        journal = standby.arguments
        standby.arguments = ["--cluster-detach"]
        self.assertEqual(self.call(standby.start(), "GET", "/jwks"), keys)
        standby.stop()
        pathlib.Path(standby.data_dir, "signing-keys.json").unlink()
        replaced = self.call(standby.start(), "GET", "/jwks")
        self.assertNotEqual(replaced, keys)
        standby.stop()
        standby.arguments = [journal[0], self.database.journal_url(self.table + "_next"), "--cluster-adopt"]
        wait_until(standby.start().is_ready, READY_SECONDS, standby.output)
        self.assertEqual(self.call(standby, "GET", "/jwks"), replaced)

    def test_a_standby_without_an_owner_serves_the_console_and_the_keys(self):
        owner, standby = self.pair("--cluster-lease", "20s")
        paths = "/jwks", "/.well-known/openid-configuration", "/ui/", "/ui/settings.json"
        before = [standby.http("GET", path) for path in paths]
        self.await_kept(self.cluster)
        owner.kill()
        self.assertEqual([standby.http("GET", path) for path in paths], before)
        self.assertIn("not reached", self.call(standby, "GET", "/admin/v1/nodes")["groups"][0]["cluster"]["problem"])
        self.assertTrue(self.call(standby, "GET", "/admin/v1/whoami")["all_projects"])

    def test_tls_is_turned_on_node_by_node(self):
        """Only 127.0.0.1 counts as loopback between nodes, so they advertise another address of that interface."""
        authority = Authority(self.folder, "ca")
        certificate, key = authority.sign("node", "IP:127.0.0.2")
        tls = "--tls-cert", str(certificate), "--tls-key", str(key), "--cluster-ca", str(authority.certificate)
        self.cluster = self.new_cluster(self.url, "--queues", "mail")
        for node in self.cluster.nodes:
            node.arguments += "--listen", f"127.0.0.2:{node.port}", "--advertise", f"127.0.0.2:{node.port}"
        plain = {node: list(node.arguments) for node in self.cluster.nodes}

        def restart(node, *flags):
            if node.is_running:
                node.stop()
            node.arguments = [*plain[node], *flags]
            return node.start()

        def await_all_serve():
            for node in filter(lambda each: each.is_running, self.cluster.nodes):
                wait_until(lambda node=node: node.http("GET", "/readyz")[0] == 200, READY_SECONDS, self.cluster.output)
                self.call(node, "GET", f"/v2/{QUEUES}/mail")

        for node in self.cluster.nodes:
            restart(node)
            await_all_serve()
        last = restart(self.cluster.nodes[-1], *tls)
        wait_until(lambda: "TLS handshake" in last.http("GET", "/readyz")[1] or "reset" in last.http("GET", "/readyz")[1], READY_SECONDS, last.output)
        for flags in (*tls, "--cluster-allow-plaintext"), tls:
            for node in reversed(self.cluster.nodes):
                restart(node, *flags)
                await_all_serve()
