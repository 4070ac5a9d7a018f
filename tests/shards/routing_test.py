# SPDX-License-Identifier: Apache-2.0
"""Any node serves the calls for all shards."""

import http.client
import json
import threading
import urllib.parse

import grpc
from google.api_core import exceptions
from google.longrunning import operations_pb2, operations_pb2_grpc
from google.pubsub_v1.types import StreamingPullRequest

from pubsub import SOON, abandon_pull
from server import Target, wait_until
from shard_case import LOCATION, NOWHERE, PROJECT, ShardCase, queue, subscription, topic
from tokens import claims_of

IDS = [f"n{number:02}-{'abm'[number * number % 7 % 3]}" for number in range(20)]
AVRO = '{"type": "record", "name": "R", "fields": []}'


class Routing(ShardCase):
    def test_a_resource_lives_in_its_shard_whichever_node_creates_it(self):
        shards = self.shards().start()
        self.clients(shards["a"]).create_queue(queue("grpc-b"))
        self.clients(shards["b"]).create_pair("grpc-a")
        self.call(shards["b"], "POST", f"/v2/{LOCATION}/queues", {"name": queue("rest-m")})
        self.call(shards["main"], "PATCH", f"/v2/{queue('patched-a')}", {})
        self.call(shards["a"], "POST", f"/{queue('firebase-b')}/tasks", {"task": {"httpRequest": {"url": ""}}})
        self.assertEqual(self.held_by(shards["a"]), [queue("patched-a"), subscription("grpc-a")])
        self.assertEqual(self.held_by(shards["b"]), [queue("firebase-b"), queue("grpc-b")])
        self.assertEqual(self.held_by(shards["main"]), [queue("rest-m")])

        self.call(shards["main"], "POST", f"/v1/{PROJECT}/schemas?schemaId=order-b", {"type": "AVRO", "definition": AVRO})
        for node in shards.nodes:
            self.call(node, "POST", f"/v1/{PROJECT}/schemas:validateMessage",
                      {"name": f"{PROJECT}/schemas/order-b", "message": "e30=", "encoding": "JSON"})
            self.assertEqual(self.call(node, "GET", f"/admin/v1/explain/{queue('grpc-b')}")["name"], queue("grpc-b"))
            missing = self.call(node, "GET", f"/v2/{queue('none-a')}", status=404)
            self.assertEqual(missing, self.call(shards["a"], "GET", f"/v2/{queue('none-a')}", status=404))

    def test_a_forwarded_pull_whose_client_has_given_up_takes_no_message(self):
        shards = self.shards().start()
        clients = self.clients(shards["main"])
        clients.create_pair("orders-a")
        with abandon_pull(shards["main"], subscription("orders-a")) as connection:
            clients.publisher.publish(topic=topic("orders-a"), messages=[{"data": b"one"}])
            self.assertNotIn(b"ackId", connection.makefile("rb").read())
        pulled = clients.subscriber.pull(subscription=subscription("orders-a"), max_messages=1)
        self.assertEqual([each.message.data for each in pulled.received_messages], [b"one"])

    def test_a_stream_is_routed_by_its_first_message_and_ends_when_its_node_stops(self):
        shards = self.shards().start()
        clients = self.clients(shards["main"])
        clients.create_pair("orders-a")
        clients.publisher.publish(topic=topic("orders-a"), messages=[{"data": b"one"}])
        is_over = threading.Event()
        self.addCleanup(is_over.set)

        def requests():
            yield {"subscription": subscription("orders-a"), "stream_ack_deadline_seconds": 10}
            is_over.wait()

        stream = clients.subscriber.transport.streaming_pull(map(StreamingPullRequest, requests()))
        received = next(each for each in stream if each.received_messages).received_messages
        self.assertEqual([each.message.data for each in received], [b"one"])
        shards["main"].process.terminate()
        with self.assertRaises(grpc.RpcError) as raised:
            list(stream)
        self.assertEqual(raised.exception.code(), grpc.StatusCode.UNAVAILABLE)
        self.assertEqual(shards["main"].process.wait(5), 0, "the stream must not use up the grace period")

    def test_lists_are_merged_in_order_for_every_page_size(self):
        shards = self.shards().start()
        clients = self.clients(shards["b"])
        for each in IDS:
            clients.create_queue(queue(each))
            clients.create_pair(each)
            clients.subscriber.create_snapshot(name=f"{PROJECT}/snapshots/{each}", subscription=subscription(each))
            clients.schemas.create_schema(parent=PROJECT, schema_id=each, schema={"type_": "AVRO", "definition": AVRO})
        lists = {"queues": (clients.tasks.list_queues, {"parent": LOCATION}),
                 "topics": (clients.publisher.list_topics, {"project": PROJECT}),
                 "subscriptions": (clients.subscriber.list_subscriptions, {"project": PROJECT}),
                 "snapshots": (clients.subscriber.list_snapshots, {"project": PROJECT}),
                 "schemas": (clients.schemas.list_schemas, {"parent": PROJECT})}
        for kind, (method, request) in lists.items():
            for size in 1, 3, 10, 20, 0:
                pages = [getattr(page, kind) for page in method(request={**request, "page_size": size}).pages]
                self.assertEqual([each.name.rsplit("/", 1)[1] for page in pages for each in page], IDS, (kind, size))
                self.assertEqual(len(pages[0]), size or len(IDS))

        found, token = [], ""
        for node in shards.nodes * 3:  # a token is valid on every node
            page = self.call(node, "GET", f"/v1/{PROJECT}/topics?pageSize=3&pageToken={urllib.parse.quote(token)}")
            found += [each["name"] for each in page["topics"]]
            if not (token := page.get("nextPageToken")):
                break
        self.assertEqual(found, [topic(each) for each in IDS])
        self.assertIn("not a token", self.error(shards["a"], "GET", f"/v1/{PROJECT}/topics?pageToken=x", status=400))

        for each in IDS[::3]:
            clients.tasks.pause_queue(name=queue(each))
        paused = clients.tasks.list_queues(request={"parent": LOCATION, "filter": "state: PAUSED", "page_size": 2})
        self.assertEqual([each.name for each in paused], [queue(each) for each in IDS[::3]])
        masked = clients.beta.list_queues(request={"parent": LOCATION, "read_mask": {"paths": ["state"]}, "page_size": 7})
        self.assertEqual([(each.name, each.state.name) for each in masked],
                         [("", "RUNNING" if number % 3 else "PAUSED") for number in range(len(IDS))])

    def test_locations_and_operations_are_found_on_any_shard(self):
        shards = self.shards().start()
        clients = self.clients(shards["main"])
        clients.create_queue(f"{PROJECT}/locations/east/queues/q-a")
        clients.create_queue(queue("q-b"))
        clients.create_queue(queue("q-a"))
        locations = self.call(shards["main"], "GET", f"/v2/{PROJECT}/locations")["locations"]
        self.assertEqual([each["locationId"] for each in locations], ["east", "l", "local"])
        self.call(shards["b"], "GET", f"/v2/{PROJECT}/locations/east")
        batch = {"requests": [{"parent": queue("q-b"), "task": {"httpRequest": {"url": "http://127.0.0.1:9/"}}}]}
        name = self.call(shards["a"], "POST", f"/v2beta3/{queue('q-b')}/tasks:batchCreate", batch)["name"]
        stub = operations_pb2_grpc.OperationsStub(clients.channel)
        self.assertTrue(stub.GetOperation(operations_pb2.GetOperationRequest(name=name)).done)
        self.call(shards["main"], "GET", f"/v2/{LOCATION}/operations/none", status=404)
        shards["a"].kill()
        self.assertTrue(self.call(shards["main"], "GET", f"/v2/{name}")["done"])
        self.assertIn("shard a", self.error(shards["main"], "GET", f"/v2/{LOCATION}/operations/none"))

    def test_a_reference_across_shards_is_refused_with_the_rule_that_fixes_it(self):
        shards = self.shards().start()
        clients = self.clients(shards["main"])
        clients.create_pair("orders-a")
        clients.create_pair("dead-b")
        clients.subscriber.create_snapshot(name=f"{PROJECT}/snapshots/old-b", subscription=subscription("dead-b"))
        schema = clients.schemas.create_schema(parent=PROJECT, schema_id="order-b", schema={"type_": "AVRO", "definition": AVRO})
        letters = {"name": subscription("orders-a"), "topic": topic("orders-a"),
                   "dead_letter_policy": {"dead_letter_topic": topic("dead-b")}}
        checked = {"name": topic("orders-a"), "schema_settings": {"schema": schema.name, "encoding": "JSON"}}
        subscriber, publisher = clients.subscriber, clients.publisher
        for moved, method, request in [
                (subscription("bills"), subscriber.create_subscription, {"name": subscription("bills"), "topic": topic("orders-a")}),
                (topic("dead-b"), subscriber.create_subscription, {**letters, "name": subscription("new-a")}),
                (topic("dead-b"), subscriber.update_subscription,
                 {"subscription": letters, "update_mask": {"paths": ["dead_letter_policy"]}}),
                (schema.name, publisher.create_topic, {**checked, "name": topic("new-a")}),
                (schema.name, publisher.update_topic, {"topic": checked, "update_mask": {"paths": ["schema_settings"]}}),
                (f"{PROJECT}/snapshots/new-b", subscriber.create_snapshot,
                 {"name": f"{PROJECT}/snapshots/new-b", "subscription": subscription("orders-a")}),
                (f"{PROJECT}/snapshots/old-b", subscriber.seek,
                 {"subscription": subscription("orders-a"), "snapshot": f"{PROJECT}/snapshots/old-b"})]:
            with self.assertRaisesRegex(exceptions.FailedPrecondition, f"add {moved} to the resources of shard a"):
                method(request=request)

    def test_only_the_resources_of_a_shard_that_is_down_fail(self):
        shards = self.shards().start()
        main = shards["main"]
        clients = self.clients(main)
        for name in queue("q-a"), queue("q-b"), queue("q-m"), "projects/only-a/locations/l/queues/q":
            clients.create_queue(name)
        clients.tasks.create_task(parent=queue("q-b"), task=NOWHERE)
        shards["b"].kill()
        self.await_error(main, f"/v2/{queue('q-b')}", f"shard b is unreachable at {shards['b'].address}")
        with self.assertRaisesRegex(exceptions.ServiceUnavailable, "shard b is unreachable"):
            clients.tasks.create_task(parent=queue("q-b"), task=NOWHERE)
        for name in queue("q-a"), queue("q-m"):
            clients.tasks.create_task(parent=name, task=NOWHERE)

        self.assertIn("the list would be incomplete: shard b", self.error(main, "GET", f"/v2/{LOCATION}/queues"))
        self.assertEqual(len(self.call(main, "GET", "/v2/projects/only-a/locations/l/queues")["queues"]), 1)
        self.assertEqual(main.run("queues", "list", "--project", "p").returncode, 1)
        self.assertIn("shard b", self.error(main, "POST", "/admin/v1/overview", {}))
        self.assertIn("shard b", self.error(main, "POST", "/admin/v1/wait", {"ignore_scheduled": True}))
        partial = self.call(main, "POST", "/admin/v1/overview", {"allow_partial": True})
        self.assertEqual((partial["count"], [each["name"] for each in partial["unavailable_shards"]]), (3, ["b"]))
        self.assertEqual(self.call(main, "GET", "/admin/v1/whoami")["unavailable_shards"][0]["name"], "b")
        shown = main.run("shards")
        self.assertEqual(shown.returncode, 1)
        self.assertRegex(shown.stdout, r"\nb +UNREACHABLE")
        self.assertIn('sluice_shards_up{shard="b"} 0', main.http("GET", "/metrics")[1])
        self.assertEqual(main.http("GET", "/healthz")[0], 200)

        shards.start()
        self.assertEqual(len(list(clients.tasks.list_tasks(parent=queue("q-b")))), 1)

    def test_a_frozen_shard_delays_no_call_to_the_others(self):
        shards = self.shards().start()
        clients = self.clients(shards["main"])
        clients.create_queue(queue("q-a"))
        shards["b"].freeze()
        clients.tasks.create_task(parent=queue("q-a"), task=NOWHERE, timeout=SOON)
        with self.assertRaises(exceptions.ServiceUnavailable):
            clients.tasks.get_queue(name=queue("q-b"), retry=None, timeout=SOON)
        self.await_error(shards["main"], f"/v2/{queue('q-b')}", "shard b is unreachable")
        shards["b"].thaw()
        shards.settle()

    def test_the_overview_has_all_shards_in_one_order(self):
        shards = self.shards().start()
        clients = self.clients(shards["a"])
        backlogs = {queue(each): number * 7 % 5 for number, each in enumerate(IDS)}
        for name, count in backlogs.items():
            clients.create_queue(name)
            for _ in range(count):
                clients.tasks.create_task(parent=name, task=NOWHERE)
        clients.create_pair("orders-b")
        clients.create_queue("projects/only-a/locations/l/queues/q")
        rows, request = [], {"project": "p", "order_by": "backlog", "page_size": 3, "page_token": ""}
        while request["page_token"] is not None:
            page = self.call(shards["b"], "POST", "/admin/v1/overview", request)
            self.assertEqual((page["count"], page["tasks"]), (len(IDS), sum(backlogs.values())))
            rows += page["queues"]
            request["page_token"] = page.get("next_page_token")
        self.assertEqual([row["name"] for row in rows], sorted(backlogs, key=lambda name: (-backlogs[name], name)))
        self.assertEqual([row["shard"][0] for row in rows], [row["name"][-1] for row in rows])
        subscriptions = self.call(shards["main"], "POST", "/admin/v1/overview", {"kind": "subscriptions"})["subscriptions"]
        self.assertEqual([(row["name"], row["shard"]) for row in subscriptions], [(subscription("orders-b"), "b")])
        self.assertEqual(self.call(shards["main"], "GET", "/admin/v1/whoami")["projects"], ["only-a", "p"])
        self.assertIn("tasks_created", self.call(shards["main"], "GET", "/admin/v1/history")["series"])
        listed = shards["main"].run("queues", "list", "--project", "p", "--json").stdout.splitlines()
        self.assertEqual([json.loads(line)["name"] for line in listed], list(backlogs))

    def test_the_overview_orders_the_subscriptions_of_all_shards_by_status(self):
        shards = self.shards().start()
        clients = self.clients(shards["a"])
        backlogs = {"full-a": 3, "full-b": 2, "poisoned-b": 1, "retired-a": 0}
        for name, count in backlogs.items():
            clients.create_pair(name)
            for _ in range(count):
                self.call(shards["a"], "POST", f"/v1/{topic(name)}:publish", {"messages": [{"data": "bQ=="}]})
        clients.publisher.detach_subscription(request={"subscription": subscription("retired-a")})
        poisoned = f"/v1/{subscription('poisoned-b')}"
        for _ in range(2):
            [received] = self.call(shards["a"], "POST", f"{poisoned}:pull", {"maxMessages": 1})["receivedMessages"]
            self.call(shards["a"], "POST", f"{poisoned}:modifyAckDeadline", {"ackIds": [received["ackId"]], "ackDeadlineSeconds": 0})
        rows, request = [], {"kind": "subscriptions", "order_by": "status", "page_size": 1, "page_token": ""}
        while request["page_token"] is not None:
            page = self.call(shards["main"], "POST", "/admin/v1/overview", request)
            rows += [(row["name"].split("/")[-1], row["status"]) for row in page["subscriptions"]]
            request["page_token"] = page.get("next_page_token")
        self.assertEqual(rows, [("poisoned-b", "FAILING"), ("retired-a", "PAUSED"), ("full-a", "HEALTHY"), ("full-b", "HEALTHY")])

    def test_waiting_and_virtual_time_cover_all_shards(self):
        shards = self.shards(None, "--virtual-time").start()
        main, clients = shards["main"], self.clients(shards["main"])
        clients.create_queue(queue("q-a"))
        clients.create_pair("orders-b")
        for arguments, code in ((), 0), (("--project", "p"), 0), (("--project", "none"), 1), ((queue("q-a"), queue("none-b")), 1):
            self.assertEqual(main.run("wait", *arguments).returncode, code, arguments)
        clients.tasks.create_task(parent=queue("q-a"), task=NOWHERE)
        clients.publisher.publish(topic=topic("orders-b"), messages=[{"data": b"one"}])
        busy = self.call(main, "POST", "/admin/v1/wait", {"timeout": "50ms"})
        self.assertEqual((busy["idle"], len(busy["queues"]), len(busy["subscriptions"])), (False, 1, 1))
        self.assertEqual(main.run("wait", queue("q-a"), "--ignore-scheduled").returncode, 0)
        self.assertEqual(main.run("wait", queue("q-a"), subscription("orders-b"), "--ignore-scheduled",
                                  "--timeout", "50ms").returncode, 1)
        self.call(main, "POST", "/admin/v1/time:advance", {"to": "2035-01-01T00:00:00Z"})
        self.assertEqual({self.call(node, "GET", "/admin/v1/time")["now"][:10] for node in shards.nodes}, {"2035-01-01"})

    def test_a_deeply_nested_body_is_refused(self):
        main = self.shards(None, "--enable-fault-injection").start()["main"]
        nested = "[" * 30_000 + "]" * 30_000
        for method, member in ("overview", "page_token"), ("wait", "names"), ("faults", "method"), ("tasks:list", "page_size"):
            connection = http.client.HTTPConnection(main.address, timeout=SOON)
            self.addCleanup(connection.close)
            connection.request("POST", f"/admin/v1/{method}", f'{{"{member}": {nested}}}', {"Content-Type": "application/json"})
            self.assertIn("nested more than 32 levels", json.load(connection.getresponse())["error"]["message"])

    def test_every_node_publishes_the_keys_of_all_shards(self):
        shards = self.shards().start()
        target = Target()
        self.addCleanup(target.close)
        clients = self.clients(shards["main"])
        for name in queue("q-a"), queue("q-b"):
            clients.create_queue(name)
            clients.tasks.create_task(parent=name, task={"http_request": {
                "url": target.url, "oidc_token": {"service_account_email": "robot@p.iam.gserviceaccount.com"}}})
        wait_until(lambda: target.count() == 2, SOON, shards.output)
        for node in shards.nodes:
            wait_until(lambda: len(self.call(node, "GET", "/jwks")["keys"]) == 3 == len(self.call(node, "GET", "/certs")),
                       SOON, shards.output)
        shards["a"].kill()
        issuer = f"http://{shards['main'].address}"
        for request in target.requests:
            self.assertEqual(claims_of(request.header("Authorization").split()[1], issuer)["iss"], issuer)
