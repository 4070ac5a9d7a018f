# SPDX-License-Identifier: Apache-2.0
"""Shards that are clusters on PostgreSQL. SLUICE_SOAK_ROUNDS sets the number of kills; 3 without it."""

import collections
import itertools
import os
import queue as channels
import threading

from google.api_core import exceptions
from google.pubsub_v1.types import StreamingPullRequest

from postgres import shared_postgres
from pubsub import SOON
from server import READY_SECONDS, wait_until
from shard_case import BY_SUFFIX, NOWHERE, ShardCase, queue, subscription, topic

ROUNDS = int(os.environ.get("SLUICE_SOAK_ROUNDS", "3"))
TABLES = itertools.count()


class Caller(threading.Thread):
    """Creates tasks in one queue through one node, without retries."""

    def __init__(self, clients, name):
        super().__init__(daemon=True)
        self.clients, self.queue = clients, name
        self.created, self.errors = [], []
        self.is_over = threading.Event()
        self.start()

    def run(self):
        while not self.is_over.wait(0.01):
            try:
                self.created.append(self.clients.tasks.create_task(parent=self.queue, task=NOWHERE, timeout=SOON).name)
            except exceptions.GoogleAPICallError as error:
                self.errors.append(error)

    def await_progress(self):
        count = len(self.created)
        wait_until(lambda: len(self.created) > count + 3, READY_SECONDS, lambda: f"{self.queue}: {self.errors[-1:]}")

    def stop(self):
        self.is_over.set()
        self.join()


class Failover(ShardCase):
    def clusters(self, layout):
        return self.shards(layout, journals={
            shard: shared_postgres().journal_url(f"shard_{next(TABLES)}") for shard in layout}).start()

    def roles(self, shards, shard):
        """The owner and the standby."""
        nodes = shards.nodes_of(shard)
        ready = wait_until(lambda: [node for node in nodes if node.is_ready()], READY_SECONDS, shards.output)
        return sorted(nodes, key=lambda node: node not in ready)

    def test_the_death_of_one_owner_interrupts_no_call_to_the_other_shards(self):
        shards = self.clusters(BY_SUFFIX)
        for shard in BY_SUFFIX:
            self.clients(shards["a"]).create_queue(queue(f"q-{shard}"))
            self.clients(shards["a"]).create_pair(f"orders-{shard}")
        acknowledged = collections.defaultdict(set)
        for victim in itertools.islice(itertools.cycle(BY_SUFFIX), ROUNDS):
            owner, standby = self.roles(shards, victim)
            others = [shard for shard in BY_SUFFIX if shard != victim]
            # Through the victim's own standby, and through the owner of another shard.
            entries = [self.clients(node) for node in (standby, self.roles(shards, others[0])[0])]
            callers = [Caller(clients, queue(f"q-{shard}")) for clients in entries for shard in BY_SUFFIX]
            requests = channels.Queue()
            requests.put(StreamingPullRequest(subscription=subscription(f"orders-{others[1]}"), stream_ack_deadline_seconds=600))
            stream = entries[0].subscriber.transport.streaming_pull(iter(requests.get, None), timeout=2 * READY_SECONDS)
            for caller in callers:
                self.addCleanup(caller.stop)
                caller.await_progress()
            owner.kill()
            for caller in callers:
                caller.await_progress()
            sent = entries[1].publisher.publish(topic=topic(f"orders-{others[1]}"), messages=[{"data": b"after"}]).message_ids
            received = next(each for response in stream for each in response.received_messages
                            if each.message.message_id in sent)
            entries[1].subscriber.acknowledge(subscription=subscription(f"orders-{others[1]}"), ack_ids=[received.ack_id])
            stream.cancel()
            requests.put(None)
            for caller in callers:
                caller.stop()
                acknowledged[caller.queue].update(caller.created)
                if caller.queue != queue(f"q-{victim}"):
                    self.assertEqual(caller.errors, [], shards.output())
                self.assertLessEqual({type(error) for error in caller.errors}, {exceptions.ServiceUnavailable})
            shards.start()
        for name, tasks in acknowledged.items():
            stored = self.clients(shards["b"]).tasks.list_tasks(request={"parent": name, "page_size": 1000})
            self.assertLessEqual(tasks, {task.name for task in stored})

    def test_restarting_the_nodes_of_a_shard_fails_no_call_from_another(self):
        shards = self.clusters({"a": BY_SUFFIX["a"], "main": None})
        entry = self.roles(shards, "main")[0]
        self.clients(entry).create_queue(queue("q-a"))
        callers = [Caller(self.clients(entry), queue("q-a")) for _ in range(3)]
        for caller in callers:
            self.addCleanup(caller.stop)
        for _ in range(ROUNDS):
            owner, standby = self.roles(shards, "a")
            wait_until(lambda owner=owner: [each["state"] for each in owner.status()["nodes"]] == ["OWNER", "STANDBY"], READY_SECONDS, shards.output)
            owner.process.terminate()
            while not standby.is_ready():
                self.call(entry, "GET", f"/v2/{queue('q-a')}")
            owner.process.wait()
            shards.start()
            callers[0].await_progress()
        for caller in callers:
            caller.stop()
        self.assertEqual([error for caller in callers for error in caller.errors], [], shards.output())
        stored = self.clients(entry).tasks.list_tasks(request={"parent": queue("q-a"), "page_size": 1000})
        self.assertCountEqual([task.name for task in stored], [name for caller in callers for name in caller.created])

    def test_the_first_call_to_a_starting_node_reaches_another_shard(self):
        shards = self.clusters({"a": BY_SUFFIX["a"], "main": None})
        owner, standby = self.roles(shards, "main")
        self.clients(owner).create_queue(queue("q-a"))
        for _ in range(3):
            standby.stop()
            starting, code, is_starting = threading.Thread(target=standby.start), None, True
            starting.start()
            while code is None and is_starting:
                is_starting = starting.is_alive()
                code, text = standby.http("GET", f"/v2/{queue('q-a')}")
            starting.join()
            self.assertEqual(code, 200, text)

    def test_long_error_details_pass_through_a_standby_and_another_shard(self):
        shards = self.clusters({"a": BY_SUFFIX["a"], "main": None})
        name = subscription("orders-a")
        clients = self.clients(self.roles(shards, "a")[0])
        clients.publisher.create_topic(name=topic("orders-a"))
        clients.subscriber.create_subscription(request={"name": name, "topic": topic("orders-a"),
                                                        "enable_exactly_once_delivery": True})
        clients.publisher.publish(topic=topic("orders-a"), messages=[{"data": b"m"}] * 1000)
        stale = []
        while len(stale) < 1000:
            stale += [each.ack_id for each in clients.subscriber.pull(subscription=name, max_messages=1000).received_messages]
        clients.subscriber.modify_ack_deadline(subscription=name, ack_ids=stale, ack_deadline_seconds=0)
        for node in shards.nodes:
            with self.assertRaises(exceptions.GoogleAPICallError) as raised:
                self.clients(node).subscriber.acknowledge(subscription=name, ack_ids=stale, retry=None)
            self.assertEqual(set(raised.exception.metadata or ()), set(stale), raised.exception.message)

    def test_the_next_owner_keeps_the_adopted_list_although_its_file_is_older(self):
        shards = self.clusters({"a": [], "main": None})
        owner, standby = self.roles(shards, "main")
        config = shards.config({"a": BY_SUFFIX["a"], "main": None}, 2)
        for node in owner, *shards.nodes_of("a"):
            node.load(config)
        self.await_log(self.roles(shards, "a")[0], "shard_list_confirmed version=2")
        owner.kill()
        self.await_log(standby, "shard main has adopted version 2")
        for node in standby, self.roles(shards, "a")[0]:  # until they have polled the new owner
            self.await_error(node, "/admin/v1/shards", "use the current list")
        self.clients(standby).create_queue(queue("q-a"))
        self.assertEqual((self.held_by(standby), self.held_by(self.roles(shards, "a")[0])), ([], [queue("q-a")]))
        self.assertIn("use the current list", standby.run("shards").stderr)
        follower = self.roles(shards, "a")[1]
        self.assertEqual(len(self.call(follower, "GET", "/v2/projects/p/locations/l/queues")["queues"]), 1)
        self.assertEqual(self.call(follower, "POST", "/admin/v1/overview", {})["count"], 1)

    def test_a_cluster_keeps_serving_when_it_refuses_its_first_list(self):
        shards = self.shards({"a": BY_SUFFIX["a"], "main": None}, journals={"main": shared_postgres().journal_url("first_list")})
        nodes = shards.nodes_of("main")
        as_shard = {node: node.arguments for node in nodes}

        def start(node, arguments):
            node.arguments = arguments
            node.start()
            wait_until(lambda: node.http("GET", "/readyz")[0] == 200, READY_SECONDS, shards.output)

        for node in nodes:
            start(node, node.arguments[node.arguments.index("--journal"):])
        self.call(nodes[0], "PUT", f"/v1/{topic('orders-a')}", {})
        self.assertIn("but shard main has it", nodes[1].run("shards", "--check", str(nodes[1].config)).stderr)
        for node in reversed(nodes):
            node.stop()
            start(node, as_shard[node])
        self.await_log(nodes[1], "shard_list_refused")
        self.call(nodes[1], "DELETE", f"/v1/{topic('orders-a')}")
        self.await_log(nodes[1], "shard_list_adopted")
        self.call(nodes[1], "PUT", f"/v1/{topic('orders-m')}", {})  # although the new shard does not run yet
        shards.start()
