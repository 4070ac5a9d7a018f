# SPDX-License-Identifier: Apache-2.0
"""Changes of the shard list, and mistakes in it: no resource gets two homes."""

import json
import pathlib
import shutil
import threading

from google.api_core import exceptions

from pubsub import SOON
from server import Target, wait_until
from shard_case import BY_SUFFIX, NOWHERE, ShardCase, queue, subscription, topic

TWO = {"a": BY_SUFFIX["a"], "main": None}
ONE_EMPTY = {"a": BY_SUFFIX["a"], "b": [], "main": None}


class Changes(ShardCase):
    def await_version(self, node, version):
        wait_until(lambda: self.call(node, "GET", "/admin/v1/shards")["version"] == version, SOON, node.output)

    def test_a_shard_is_added_under_load_and_serves_only_after_the_others_have_the_list(self):
        shards = self.shards(TWO, settings={"project": "p", "location": "l"}).start()
        clients = self.clients(shards["a"])
        clients.create_queue(queue("busy-m"))
        is_over, outcomes = threading.Event(), []

        def create_tasks():
            while not is_over.is_set():
                try:
                    outcomes.append(clients.tasks.create_task(parent=queue("busy-m"), task=NOWHERE).name)
                except exceptions.GoogleAPICallError as error:
                    outcomes.append(error)

        load = threading.Thread(target=create_tasks)
        load.start()
        self.addCleanup(is_over.set)
        new = shards.add("b")
        config = {**shards.config(BY_SUFFIX, 2), "queues": [{"name": "declared-b"}]}
        new.load(config)
        new.start()
        self.await_error(new, "/healthz", "has version 1 of the list, not 2")
        self.await_error(new, f"/v2/{queue('new-b')}", "NOT_FOUND")  # main still has the name
        shards["a"].load(config)
        self.await_version(shards["a"], 2)
        self.assertEqual(new.http("GET", "/healthz")[0], 503)
        self.assertEqual(self.held_by(new), [])
        shards["main"].load(config)
        shards.settle(2)
        clients.create_queue(queue("new-b"))
        is_over.set()
        load.join()
        self.assertEqual(self.held_by(new), [queue("declared-b"), queue("new-b")])
        self.assertEqual(sorted(each.name for each in clients.tasks.list_tasks(parent=queue("busy-m"))),
                         sorted(outcomes, key=str))

    def test_a_shard_keeps_a_pattern_while_it_has_a_matching_resource(self):
        shards = self.shards(ONE_EMPTY).start()
        main, clients = shards["main"], self.clients(shards["a"])
        clients.create_pair("orders-b")
        clients.publisher.publish(topic=topic("orders-b"), messages=[{"data": b"one"}])
        shards.load(shards.config(BY_SUFFIX, 2))
        reason = f"gives {topic('orders-b')} to shard b, but shard main has it, and 1 more"
        for node in shards.nodes:
            self.await_error(node, "/admin/v1/shards", reason)
            self.assertIn(reason, node.run("shards").stderr)
            self.call(node, "GET", f"/v1/{topic('orders-b')}")
            self.assertEqual(len(self.call(node, "GET", "/v1/projects/p/topics")["topics"]), 1)
            self.assertFalse(self.call(node, "POST", "/admin/v1/wait", {"names": [subscription("orders-b")], "timeout": "0s"})["idle"])

        main.kill()
        self.assertEqual(shards["b"].http("PUT", f"/v1/{topic('orders-b')}", {})[0], 503)
        self.await_log(main.start(), reason)
        wait_until(lambda: shards["a"].http("GET", f"/v1/{topic('orders-b')}")[0] == 200, SOON, shards.output)
        self.assertEqual(len(clients.subscriber.pull(subscription=subscription("orders-b"), max_messages=9).received_messages), 1)
        clients.subscriber.delete_subscription(subscription=subscription("orders-b"))
        clients.publisher.delete_topic(topic=topic("orders-b"))
        shards.settle(2)
        clients.create_pair("orders-b")
        self.assertEqual((self.held_by(main), self.held_by(shards["b"])), ([], [subscription("orders-b")]))

    def test_what_a_shard_has_given_up_stays_given_up_after_a_kill(self):
        shards = self.shards(ONE_EMPTY).start()
        main = shards["main"]
        shards.load(shards.config(BY_SUFFIX, 2))
        self.await_log(shards["b"], "shard_list_confirmed version=2")
        shards.settle(2)
        main.kill()
        main.load(shards.config(ONE_EMPTY))
        self.await_log(main.start(), "shard main has adopted version 2")
        self.call(main, "PATCH", f"/v2/{queue('q-b')}", {})
        self.call(main, "PATCH", f"/v2/{queue('q-m')}", {})
        self.assertEqual(self.held_by(main), [queue("q-m")])
        main.kill()
        main.arguments = []
        self.await_log(main.start(), "shard_settings_missing")
        self.call(main, "GET", f"/v2/{queue('q-m')}")
        self.error(main, "PATCH", f"/v2/{queue('q-b')}", {})
        main.kill()
        main.arguments = ["--config", str(shards["a"].config), "--shard", "a"]
        self.assertIn("the data belongs to shard main, not a", main.refusal().stderr)

    def test_a_dry_run_finds_what_a_shard_would_refuse(self):
        shards = self.shards(ONE_EMPTY).start()
        self.call(shards["main"], "PATCH", f"/v2/{queue('q-b')}", {})
        file, moved = shards.folder / "next.yaml", shards.config(ONE_EMPTY, 2)
        moved["shards"]["list"][0]["addresses"] = ["127.0.0.1:9"]
        for config, code, text in ((shards.config(BY_SUFFIX, 2), 1, "but shard main has it"), (shards.config(TWO), 1, "raise shards.version"),
                                   (shards.config({"main": None}, 2), 1, "removes shard a"), ({}, 2, "needs shards.version"),
                                   (moved, 0, "shard a keeps none of its addresses"), (shards.config(TWO, 2), 0, "would adopt version 2")):
            file.write_text(json.dumps(config))
            done = shards["a"].run("shards", "--check", str(file))
            self.assertIn(text, done.stdout + done.stderr)
            self.assertEqual(done.returncode, code)
        shards.settle(1)

    def test_a_watched_file_changes_only_the_list_and_a_missing_shard_affects_only_its_names(self):
        shards = self.shards(TWO, "--shards-watch").start()
        main, new = shards["main"], shards.add("b")
        main.config.write_text("shards: [")
        self.await_log(main, "reload_refused")
        for node in shards.nodes:
            node.config.write_text(json.dumps({**shards.config(BY_SUFFIX, 2), "queues": [{"name": queue("declared-m")}]}))
        self.await_version(main, 2)
        self.call(main, "GET", "/v1/projects/blog/topics")
        self.error(main, "GET", "/v1/projects/p/topics")
        new.start()
        shards.settle(2)
        self.assertEqual(self.held_by(main), [])
        new.kill()
        shutil.rmtree(new.data_dir)
        new.start()
        self.await_log(main, "shard_data_replaced shard=b")

    def test_an_old_copy_of_the_data_stops_serving_what_has_moved(self):
        shards = self.shards(ONE_EMPTY).start()
        main = shards["main"]
        state = pathlib.Path(main.data_dir, "shards.json")
        shutil.copy(state, shards.folder / "old")
        shards.load(shards.config(BY_SUFFIX, 2))
        shards.settle(2)
        main.kill()
        shutil.copy(shards.folder / "old", state)
        main.load(shards.config(ONE_EMPTY))
        main.start()
        self.await_log(main, "shard_list_outdated")
        self.assertIn("load the current list on it", self.error(main, "GET", "/v1/projects/p/topics"))
        self.assertIn("load the current list on it", self.error(main, "POST", "/admin/v1/overview", {"allow_partial": True}))
        self.assertEqual(main.http("PUT", f"/v1/{topic('orders-b')}", {})[0], 503)
        main.load(shards.config(BY_SUFFIX, 2))
        shards.settle(2)

    def test_a_restored_shard_dispatches_nothing_until_its_list_is_confirmed(self):
        shards = self.shards(TWO).start()
        main, is_up = shards["main"], threading.Event()
        target = Target(lambda _: 200 if is_up.is_set() else 500)
        self.addCleanup(target.close)
        self.call(main, "PATCH", f"/v2/{queue('q-m')}", {"retryConfig": {"minBackoff": "0.01s", "maxBackoff": "0.01s"}})
        self.clients(main).tasks.create_task(parent=queue("q-m"), task={"http_request": {"url": target.url}})
        self.assertEqual(main.run("backup", str(shards.folder / "backup")).returncode, 0)
        for node in shards.nodes:
            node.stop()
        is_up.set()
        before = target.count()
        main.data_dir = str(shards.folder / "backup")
        self.await_log(main.start(), "shard_problem")  # after two seconds
        self.assertEqual(target.count(), before)
        shards.start()
        wait_until(lambda: target.count() == before + 1, SOON, shards.output)

    def test_a_new_shard_is_taken_back_in_two_steps(self):
        shards = self.shards(TWO).start()
        self.call(shards["main"], "PATCH", f"/v2/{queue('q-b')}", {})
        new = shards.add("b")
        shards.load(shards.config(BY_SUFFIX, 2))
        self.await_error(new.start(), "/healthz", "but shard main has it")
        shards.load(shards.config(ONE_EMPTY, 3))
        shards.settle(3)
        new.stop()
        shards.load(shards.config(TWO, 4))
        shards.settle(4)
        self.call(shards["a"], "GET", f"/v2/{queue('q-b')}")

    def test_a_call_under_a_list_that_disagrees_is_refused(self):
        shards = self.shards(ONE_EMPTY).start()
        shards["main"].load(shards.config(BY_SUFFIX, 2))
        self.await_version(shards["main"], 2)
        with self.assertRaisesRegex(exceptions.ServiceUnavailable, "gives .*q-b to shard b; load the same list on all nodes"):
            self.clients(shards["a"]).create_queue(queue("q-b"))
        for node in shards.nodes:
            self.assertEqual(node.http("PATCH", f"/v2/{queue('q-b')}", {})[0], 503)
            self.call(node, "PATCH", f"/v2/{queue('q-m')}", {})
        self.assertEqual([self.held_by(node) for node in shards.nodes], [[], [], [queue("q-m")]])

    def test_shards_restart_on_their_own_and_the_last_one_can_run_alone(self):
        shards = self.shards(TWO).start()
        main = shards["main"]
        self.call(main, "PATCH", f"/v2/{queue('q-m')}", {})
        shards["a"].kill()
        for _ in range(5):
            main.kill()
            self.call(main.start(), "GET", f"/v2/{queue('q-m')}")
        shards.start()
        main.load(shards.config({"main": None}, 2))
        self.await_log(main, "removes shard a, which may still serve resources")
        shards.load(shards.config({"a": [], "main": None}, 2))
        shards.settle(2)
        main.load(shards.config({"main": None}, 3))
        self.await_log(main, "shard_list_confirmed version=3")
        self.await_error(shards["a"], "/healthz", "it is no longer listed, so stop it")
        self.assertEqual(shards["a"].http("GET", "/v1/projects/p/topics")[0], 503)
        main.stop()
        main.arguments = []
        self.call(main.start(), "PATCH", f"/v2/{queue('q-a')}", {})


class Mistakes(ShardCase):
    def assert_not_served(self, shards, reason):
        for node in shards.nodes:
            node.start()
        self.await_error(shards["main"], "/healthz", reason)
        self.assertIn(reason, shards["main"].run("shards").stderr)
        self.await_log(shards["main"], reason)
        for node in shards.nodes:
            for name in queue("q-a"), queue("q-m"):
                self.assertEqual(node.http("PATCH", f"/v2/{name}", {})[0], 503)

    def test_lists_that_differ_in_one_version(self):
        shards = self.shards(TWO)
        shards["a"].load(shards.config({"a": ["projects/p"], "main": None}))
        self.assert_not_served(shards, "shard a has a different list with the same version")

    def test_another_secret(self):
        shards = self.shards(TWO)
        (shards.folder / "other").write_text("another-secret-0123456789")
        shards["a"].arguments += ["--shards-secret-file", str(shards.folder / "other")]
        self.assert_not_served(shards, "the shard secrets differ")

    def test_swapped_addresses(self):
        shards = self.shards(TWO)
        config = shards.config(TWO)
        first, second = config["shards"]["list"]
        first["addresses"], second["addresses"] = second["addresses"], first["addresses"]
        shards.load(config)
        self.assert_not_served(shards, "the server there belongs to shard main")

    def test_a_second_server_under_the_name_of_a_shard(self):
        shards = self.shards(TWO).start()
        twin = shards.add("a")
        twin.load(shards.config(TWO))
        self.assertIn("shard a has 2 addresses, but this server has no journal", twin.refusal().stderr)
        twin.config.write_text(shards["a"].config.read_text())
        self.await_error(twin.start(), "/healthz", f"another server runs as shard a, at {shards['a'].address}")
        self.assertEqual(twin.http("PATCH", f"/v2/{queue('q-a')}", {})[0], 503)

    def test_an_address_of_a_server_that_is_no_shard(self):
        shards = self.shards(TWO)
        shards["a"].arguments = []
        for node in shards.nodes:
            node.start()
        self.await_error(shards["main"], "/healthz", "the server there is not a shard")
        self.assertIn("not a shard", shards["a"].run("shards").stderr)

    def test_a_file_with_a_mistake_is_refused_with_its_cause(self):
        shards = self.shards(TWO)
        main = shards["main"]

        def entry(**changes):
            return lambda config: config["shards"]["list"][0].update(changes)

        for change, reason in [
                (entry(resources=["projects/p/queues/q"]), "list[0].resources: projects/p/queues/q can never match"),
                (lambda config: config["shards"]["list"].insert(1, {"name": "b", "addresses": "localhost:1", "resources": "projects/only-a"}),
                 "shard a comes first"),
                (entry(addresses=["localhost"]), "is not the HOST:PORT"),
                (entry(addresses=[main.address]), "is already an address"),
                (entry(addresses=["node.invalid:8085"]), "without encryption"),
                (entry(name="main"), "main is listed twice"),
                (entry(resource=[]), "resources"),
                (lambda config: config["shards"]["list"][0].pop("resources"), "only the last shard takes the rest"),
                (lambda config: config["shards"]["list"][1].update(resources=["projects/x"]), "the last shard takes the rest"),
                (lambda config: config["shards"]["list"][1].update(name="rest"), "shards.list has no shard main"),
                (lambda config: config["shards"].pop("version"), "shards.version is missing"),
                (lambda config: config["shards"].pop("secret_file"), "shards.secret_file is missing"),
                (lambda config: config["shards"].update(secret_file="/dev/null"), "shards.secret_file /dev/null"),
                (lambda config: config.update(shards=config["shards"]["list"]), 'move these entries under "list"'),
                (lambda config: config.update(subscriptions=[{"name": subscription("bills"), "topic": topic("orders-a")}]),
                 f"add {subscription('bills')} to the resources of shard a")]:
            config = shards.config(TWO)
            change(config)
            main.load(config)
            refused = main.refusal()
            self.assertEqual(refused.returncode, 2, reason)
            self.assertIn(reason, refused.stderr)
