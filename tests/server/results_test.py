# SPDX-License-Identifier: Apache-2.0
"""A queue with the option `results` keeps each answer, or says why it cannot (docs/reference/results.md).

The simulator checks the same rules through crashes, failovers and a full disk.
"""

import base64
import json
import threading

from calls import create_token, send_request
from commands import NOWHERE, QUEUES, CommandTest
from pubsub import SOON, http_call
from scripted_receiver import CLOSE, Case, Receiver
from server import Target, wait_until

QUEUE, TOPIC = f"{QUEUES}/enrich", "projects/local/topics/answers"
MIB = 1 << 20
OK = b"HTTP/1.1 200 OK\r\n"


def options(value):
    return {"headerOverrides": [{"header": {"key": "Sluice-Queue", "value": value}}]}


class ResultTest(CommandTest):
    def start(self, *flags):
        self.serve("--topics", "answers:store", *flags)
        self.sluice("queues", "create", "enrich", "--results", "answers", "--min-backoff", "10ms")

    def hold(self):
        """Returns a provider that echoes each request once the event is set."""
        released = threading.Event()
        provider = self.enterContext(Target(lambda request: released.wait() and (200, {}, request.body)))
        self.addCleanup(released.set)
        return provider, released

    def create(self, url, name, *flags, code=0):
        return self.sluice("tasks", "create", "enrich", url, "--id", name, "--body", name, *flags, code=code)

    def explain(self, name=QUEUE):
        return self.call("GET", f"/admin/v1/explain/{name}")

    def results(self, subscription="store"):
        """Waits for the queue to end. Returns the messages by the id of their task, with their data decoded."""
        self.sluice("wait", "queues/enrich")
        found = {}
        while len(found) < self.backlog(subscription):
            pulled = self.call("POST", f"/v1/projects/local/subscriptions/{subscription}:pull", {"maxMessages": 100})
            for each in pulled.get("receivedMessages", []):
                message = each["message"]
                found[message["attributes"]["task"]] = {**message, "data": base64.b64decode(message.get("data", ""))}
        return found

    def dead_letters(self):
        return {each["name"].rpartition("/")[2]: each for each in self.rows("tasks", "dead-letters", "list", "enrich")}


class Results(ResultTest):
    def test_a_result_has_the_bytes_of_the_response_and_says_whose_it_is(self):
        self.start()
        self.sluice("queues", "update", "enrich", "--ordered")
        headers = {"Content-Type": "text/plain; name=\xff", "Content-Encoding": "gzip"}
        provider = self.enterContext(Target(lambda _: 500 if provider.count() == 1 else (201, headers, b"\xff\x00")))
        self.create(provider.url, "row", "--header", "Sluice-Key: acme", "--header", "Sluice-Reference: Müller 7")
        result = self.results()["row"]
        self.assertEqual((result["data"], result["orderingKey"]), (b"\xff\x00", "acme"))
        self.assertEqual(result["attributes"], {
            "type": "task.result", "queue": QUEUE, "task": "row", "key": "acme", "status": "201", "attempts": "2",
            "content_type": "text/plain; name=?", "content_encoding": "gzip", "reference": "Müller 7"})
        self.assertEqual([each.header("Sluice-Reference") for each in provider.requests], [None, None])

    def test_a_2xx_gives_a_whole_result_or_a_dead_letter_without_a_retry(self):
        self.start()
        chunked = OK + b"Transfer-Encoding: chunked\r\n\r\n"
        whole = {"empty": ([b"HTTP/1.1 204 No Content\r\n\r\n"], b""),
                 "chunks": ([chunked + b"1\r\na\r\n", 0.05, b"1\r\nb\r\n0\r\n\r\n"], b"ab"),
                 "largest": ([OK + b"\r\n" + b"x" * MIB, CLOSE], b"x" * MIB)}
        lost = {"large": ([OK + b"\r\n" + b"x" * (MIB + 1), CLOSE], "exceeds 1 MiB"),
                "cut": ([OK + b"Content-Length: 9\r\n\r\nxxxx", CLOSE], "closed before the end"),
                "malformed": ([chunked + b"1\r\nx\r\nno size\r\n"], "malformed")}
        receivers = {name: Receiver(Case(name, script), self.folder) for name, (script, _) in (whole | lost).items()}
        for name, receiver in receivers.items():
            self.create(receiver.url, name)
        self.assertEqual({name: each["data"] for name, each in self.results().items()}, {name: data for name, (_, data) in whole.items()})
        letters = self.dead_letters()
        self.assertEqual(letters.keys(), lost.keys())
        for name, (_, cause) in lost.items():
            self.assertRegex(letters[name]["text"], f"200: no result was published, because .*{cause}")
            self.assertNotIn("no_retry", letters[name])
        self.assertEqual(letters["large"]["attempts"][0]["response"]["text"], "x" * 1024)
        self.assertEqual({len(each.requests) for each in receivers.values()}, {1})
        self.assertEqual(self.explain()["recent_failures"], len(lost))

    def test_a_queue_waits_while_its_topic_would_not_keep_the_results(self):
        self.serve()
        provider = self.enterContext(Target())
        self.assertIn(f"{TOPIC} does not exist", self.sluice("queues", "create", "enrich", "--results", "answers").stderr)
        self.create(provider.url, "row")
        for command, cause in ((("topics", "create", "answers"), "has no subscription,"),
                               (("subscriptions", "create", "some", "--topic", "answers", "--message-filter", "attributes:type"), "without a filter")):
            self.sluice(*command)
            self.assertEqual(self.explain()["status"], "STALLED")
            for name in QUEUE, f"{QUEUE}/tasks/row":
                self.assertRegex(self.explain(name)["summary"], f"{TOPIC} .*{cause}")
            self.assertIn(cause, self.sluice("tasks", "run", "enrich/row", code=None).stderr)
        self.serve()
        wait_until(lambda: self.server.whole_output().count("results_wait") == 2, SOON, self.server.output)
        self.assertEqual(provider.count(), 0)
        self.sluice("subscriptions", "create", "store", "--topic", "answers")
        self.assertEqual(self.results()["row"]["attributes"]["attempts"], "1")

    def test_an_open_attempt_keeps_its_topic_and_ends_with_its_task(self):
        self.start()
        provider, released = self.hold()
        for name in "twice", "deleted":
            self.create(provider.url, name)
        provider.wait_for(2)
        self.sluice("tasks", "run", "enrich/twice")
        self.sluice("tasks", "delete", "enrich/deleted")
        self.sluice("queues", "update", "enrich", "--results", "default")
        self.create(provider.url, "later", "--header", "Sluice-Reference: r")
        self.assertIn("r", [each.header("Sluice-Reference") for each in provider.wait_for(4)])
        released.set()
        self.assertEqual((list(self.results()), self.backlog("store")), (["twice"], 1))

    def test_a_topic_that_goes_during_an_attempt_makes_a_dead_letter_with_the_answer(self):
        self.start()
        provider, released = self.hold()
        self.create(provider.url, "row")
        provider.wait_for(1)
        self.sluice("subscriptions", "delete", "store")
        released.set()
        self.sluice("wait", "queues/enrich")
        letter = self.dead_letters()["row"]
        self.assertIn(f"{TOPIC} has no subscription", letter["text"])
        self.assertEqual((letter["attempts"][0]["response"]["text"], provider.count()), ("row", 1))

    def test_a_task_does_not_expire_while_its_answer_is_on_the_way(self):
        self.start("--virtual-time")
        provider, released = self.hold()
        self.create(provider.url, "row")
        provider.wait_for(1)
        self.call("POST", "/admin/v1/time:advance", {"by": "40d"})
        self.assertEqual(self.explain()["tasks"], 1)
        released.set()
        self.assertEqual(list(self.results()), ["row"])

    def test_a_2xx_without_a_result_is_final_although_the_url_of_its_key_has_changed(self):
        self.start()
        provider, released = self.hold()
        provider.answer = lambda _: released.wait() and (200, {}, b"x" * 2 * MIB)
        self.create(provider.url, "row", "--header", "Sluice-Key: acme")
        provider.wait_for(1)
        self.sluice("keys", "update", "enrich", "acme", "--url", f"{provider.url}/new")
        released.set()
        self.assertEqual((self.results(), list(self.dead_letters()), provider.count()), ({}, ["row"], 1))

    def test_a_retention_keeps_results_unless_the_topic_has_a_schema(self):
        self.serve()
        self.call("PUT", f"/v1/{TOPIC}", {"messageRetentionDuration": "600s"})
        self.assertEqual(self.sluice("queues", "create", "enrich", "--results", "answers").stderr, "")
        schema = self.call("POST", "/v1/projects/local/schemas?schemaId=text", {"type": "AVRO", "definition": '{"type": "record", "name": "R", "fields": []}'})
        self.call("PATCH", f"/v1/{TOPIC}", {"topic": {"schemaSettings": {"schema": schema["name"], "encoding": "JSON"}}, "updateMask": "schemaSettings"})
        self.assertIn("has a schema", self.explain()["warnings"][0]["text"])

    def test_a_long_reference_is_refused_unless_the_task_is_older_than_the_option(self):
        self.serve("--topics", "answers:store")
        self.paused_queue("enrich")
        provider, header = self.enterContext(Target()), "Sluice-Reference: x" + "ü" * 512
        self.create(provider.url, "old", "--header", header)
        self.sluice("queues", "update", "enrich", "--results", "answers")
        self.assertIn("the limit is 1024", self.create(provider.url, "new", "--header", header, code=None).stderr)
        self.sluice("queues", "resume", "enrich")
        self.assertEqual(self.results()["old"]["attributes"]["reference"], "x" + "ü" * 511)

    def test_explain_says_when_memory_limits_the_queue(self):
        self.start("--config", self.write("c.yaml", json.dumps({"limits": {"in_flight_bytes_max": 4 * MIB}})))
        provider, released = self.hold()
        for number in range(6):
            self.create(provider.url, f"row-{number}")
        wait_until(lambda: "memory limits" in self.explain()["summary"], SOON, self.explain)
        self.assertLessEqual(self.explain()["in_flight"], 4)
        released.set()
        self.assertEqual(len(self.results()), 6)

    def test_strict_mode_keeps_results_and_refuses_a_mistake_beside_them(self):
        self.start("--strict")
        provider = self.enterContext(Target(lambda _: (200, {}, b"answer")))
        self.create(provider.url, "row")
        self.assertEqual((self.results()["row"]["data"], provider.requests[0].header("Sluice-Queue")), (b"answer", None))
        self.assertEqual(http_call(self.server, "POST", f"/v2/{QUEUES}", {"name": f"{QUEUES}/q", "httpTarget": options("results=answers jiter")})[0], 400)

    def test_an_erasure_names_the_topic(self):
        self.start()
        for words in ("tasks", "erase", "enrich/row"), ("keys", "erase", "enrich", "acme"):
            self.assertIn(f"stay in {TOPIC}", self.sluice(*words, "--yes").stderr)


class Access(CommandTest):
    def start(self, **config):
        roles = {"admin": ["admin"], "plain": ["roles/cloudtasks.admin"], "publisher": ["roles/cloudtasks.admin", "roles/pubsub.publisher"],
                 "reader": ["roles/cloudtasks.admin", "reader"]}
        self.tokens = {name: create_token(self.binary, name, self.folder / "tokens") for name in roles}
        bindings = [{"role": role, "members": f"serviceAccount:{name}"} for name in roles for role in roles[name]]
        config["access"] = {"tokens": str(self.folder / "tokens"), "bindings": bindings}
        self.serve("--config", self.write("c.yaml", json.dumps(config)), "--topics", "answers:store")
        self.environment["SLUICE_TOKEN_FILE"] = str(self.write("token", self.tokens["admin"]))

    def test_the_option_needs_the_permissions_to_publish_and_to_read_responses(self):
        self.start()
        queue = {"name": QUEUE, "httpTarget": options("results=answers")}

        def ask(name, method, status):
            path = f"/v2/{QUEUES}" if method == "POST" else f"/v2/{QUEUE}?updateMask=httpTarget"
            return send_request(self.server.address, method, path, queue, status=status, token=self.tokens[name]).text

        for method in "POST", "PATCH":
            self.assertIn("pubsub.topics.publish", ask("reader", method, 403))
            self.assertIn("sluice.responses.get", ask("publisher", method, 403))
        ask("admin", "POST", 200)
        ask("plain", "PATCH", 200)  # which leaves the topic as it is

    def test_a_private_address_is_called_only_if_it_is_allowed(self):
        allowed, private = self.enterContext(Target()), self.enterContext(Target())
        self.start(dispatch={"allow": [allowed.url.removeprefix("http://")]})
        self.sluice("queues", "create", "plain")
        self.sluice("queues", "create", "enrich", "--results", "answers", "--max-attempts", "1")
        for queue, target in ("plain", private), ("enrich", private), ("enrich", allowed):  # The first leaves a connection in the pool.
            self.sluice("tasks", "create", queue, target.url)
            self.sluice("wait", f"queues/{queue}")
        [letter] = self.rows("tasks", "dead-letters", "list", "enrich")
        self.assertIn(f"add {private.url.removeprefix('http://')} to dispatch.allow", letter["text"])
        self.assertEqual((allowed.count(), private.count()), (1, 1))


class Batches(CommandTest):
    def test_a_wait_outlasts_restarts_of_the_server_until_its_timeout(self):
        self.serve()
        self.paused_queue("enrich")
        self.sluice("tasks", "create", "enrich", NOWHERE)
        waiting = self.spawn("wait", "queues/enrich", "--timeout", "12h")
        self.server.stop()
        self.wait_for("trying again until the timeout: no response")
        self.assertIn("no response", self.sluice("wait", "--timeout", "1s", code=1).stderr)
        self.server.start(self.server.port)
        self.sluice("queues", "purge", "enrich")
        self.assertEqual(waiting.wait(SOON), 0, self.read("out"))

    def test_all_flags_take_rates_in_the_same_forms(self):
        self.serve("--queues", "enrich")
        for text, rate in ("260/m", 260 / 60), ("4", 4), ("7200/h", 2), ("43200/d", 0.5):
            with self.subTest(text):
                self.sluice("queues", "update", "enrich", "--max-dispatches-per-second", text, "--key-rate", text)
                self.sluice("keys", "update", "enrich", "acme", "--rate", text)
                self.assertAlmostEqual(self.call("GET", f"/v2/{QUEUE}")["rateLimits"]["maxDispatchesPerSecond"], rate)
        # Every release must be able to read the stored option.
        self.assertEqual(self.call("GET", f"/v2/{QUEUE}")["httpTarget"]["headerOverrides"][0]["header"]["value"], "rate=1800/h")
        self.assertIn("is not a rate such as", self.sluice("queues", "update", "enrich", "--max-dispatches-per-second", "5/week", code=2).stderr)
