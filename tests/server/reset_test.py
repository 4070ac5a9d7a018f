# SPDX-License-Identifier: Apache-2.0
"""/reset, /shutdown and waiting until idle, with the real binary and the Python package's helper."""

import base64
import concurrent.futures
import datetime
import http.client
import json
import os
import pathlib
import signal
import socket
import subprocess
import tempfile
import threading
import unittest
import urllib.error
from unittest import mock

import sluice
from calls import create_token, run_program, send_request
from options import BINARY, SIZE
from server import READY_SECONDS, Target, end_with_the_test, wait_until

RESETS = SIZE or 150  # set by --size
SOON = 20  # seconds; the limit for waiting
PROJECT = "projects/local"
LOCATION = f"{PROJECT}/locations/local"
MAIL, ORDERS, WORKER = f"{LOCATION}/queues/mail", f"{PROJECT}/topics/orders", f"{PROJECT}/subscriptions/worker"
NOWHERE = "http://127.0.0.1:9/"
WAITS_MAX = 256


class Case(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="sluice-test-")
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)

    def start(self, *arguments, host="127.0.0.1", data=("--in-memory",)):
        port_file = self.folder / "port"
        port_file.unlink(missing_ok=True)
        with open(self.folder / "log", "wb") as log:
            process = subprocess.Popen(
                [BINARY, "serve", "--listen", f"{host}:0", "--port-file", port_file, *data, "--shutdown-grace", "1s",
                 "--queues", "mail", "--topics", "orders:worker", *arguments], stdout=log, stderr=subprocess.STDOUT)
        end_with_the_test(process)
        self.addCleanup(lambda: (process.terminate(), self.assertEqual(process.wait(SOON), 0, self.log())))
        wait_until(lambda: port_file.exists() or process.poll() is not None, READY_SECONDS, self.log)
        self.assertIsNone(process.poll(), self.log())
        self.process, self.port = process, int(port_file.read_text())
        self.server = sluice.Server(f"127.0.0.1:{self.port}")

    def log(self):
        return (self.folder / "log").read_text()

    def send(self, method, path, body=None, **headers):
        """Returns the connection, without waiting for the response."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=SOON)
        self.addCleanup(connection.close)
        if body is not None:
            headers["Content-Type"] = "application/json"
        connection.request(method, path, None if body is None else json.dumps(body), headers)
        return connection

    def call(self, method, path, body=None, **headers):
        response = send_request(f"127.0.0.1:{self.port}", method, path, body, status=None, headers=headers)
        return response.status, response.json()

    def ok(self, method, path, body=None, **headers):
        status, response = self.call(method, path, body, **headers)
        self.assertEqual(status, 200, response)
        return response

    def assert_refused(self, status, words, *call, **headers):
        got, response = self.call(*call, **headers)
        self.assertEqual(got, status, response)
        self.assertIn(words, response["error"]["message"])

    def command(self, *arguments, code=0, **variables):
        return run_program(BINARY, *arguments, code=code, env={**os.environ, **self.server.environment, **variables}, timeout=SOON)

    def target(self, answer=lambda request: 200):
        target = Target(answer)
        self.addCleanup(target.close)
        return target

    def create_task(self, url, **fields):
        return self.ok("POST", f"/v2/{MAIL}/tasks", {"task": {"httpRequest": {"url": url}, **fields}})

    def publish(self, **attributes):
        self.ok("POST", f"/v1/{ORDERS}:publish", {"messages": [{"data": "eA==", "attributes": attributes}]})

    def push_to(self, url):
        self.ok("POST", f"/v1/{WORKER}:modifyPushConfig", {"pushConfig": {"pushEndpoint": url}})

    def explain(self, name):
        return self.ok("GET", f"/admin/v1/explain/{name}")


class Reset(Case):
    def test_everything_is_deleted_and_declared_resources_are_new(self):
        self.start("--strict", "--enable-fault-injection", "--virtual-time")
        named = {"name": f"{MAIL}/tasks/welcome", "scheduleTime": self.ok("GET", "/admin/v1/time")["now"]}
        other = {"name": f"{LOCATION}/queues/other"}
        for _ in range(2):  # each of these fails if its name is in use or reserved
            self.ok("POST", f"/v2/{MAIL}:pause", {})
            self.create_task(NOWHERE, **named)
            self.ok("POST", f"/v2/{MAIL}:purge", {})
            self.ok("POST", f"/v2/{LOCATION}/queues", other)
            self.ok("DELETE", f"/v2/{other['name']}")
            self.ok("PUT", "/v1/projects/other/topics/news", {})
            self.ok("PUT", f"/v1/{PROJECT}/snapshots/snap", {"subscription": WORKER})
            self.ok("POST", f"/v1/{PROJECT}/schemas?schemaId=text", {"type": "AVRO", "definition": '"string"'})
            self.ok("POST", f"/v1/{ORDERS}:setIamPolicy",
                    {"policy": {"bindings": [{"role": "roles/pubsub.viewer", "members": ["user:a@example.com"]}]}})
            self.publish()
            self.ok("POST", "/admin/v1/faults", {"method": "*", "when": "before_commit", "action": "fail"})
            self.server.advance(60)
            now = self.ok("GET", "/admin/v1/time")["now"]

            self.assertEqual(self.ok("POST", "/reset"), {"status": "reset"})
            self.assertEqual(self.ok("GET", f"/v2/{MAIL}")["state"], "RUNNING")
            self.assertEqual((self.explain(WORKER)["backlog"], self.explain(WORKER)["now"]), (0, now))
            self.assertNotIn("bindings", self.ok("GET", f"/v1/{ORDERS}:getIamPolicy"))

    def test_the_declarations_are_those_of_the_last_reload(self):
        config = self.folder / "config.yaml"
        config.write_text(f"queues: [{{name: {LOCATION}/queues/old}}]")
        self.start("--config", config)
        config.write_text(f"queues: [{{name: {LOCATION}/queues/new}}]")
        self.process.send_signal(signal.SIGHUP)
        wait_until(lambda: "queues_reloaded" in self.log(), SOON, self.log)
        self.server.reset()
        names = [queue["name"] for queue in self.ok("GET", f"/v2/{LOCATION}/queues")["queues"]]
        self.assertEqual(names, [MAIL, f"{LOCATION}/queues/new"])

    def test_a_reset_does_not_wait_for_attempts_and_pushes(self):
        self.start()
        release = threading.Event()
        target = self.target(lambda request: release.wait(SOON) and 500)
        self.push_to(target.url)
        self.create_task(target.url)
        self.publish()
        wait_until(lambda: target.count() == 2, SOON, self.log)
        self.server.reset()
        self.server.wait(timeout=0)
        release.set()
        wait_until(lambda: target.open_now == 0, SOON, self.log)
        self.server.wait(timeout=0)

    def test_an_official_subscriber_continues_after_a_reset(self):
        from google.cloud import pubsub_v1

        self.start()
        received = []
        with mock.patch.dict(os.environ, self.server.environment), pubsub_v1.SubscriberClient() as subscriber:
            stream = subscriber.subscribe(WORKER, lambda message: (received.append(message), message.ack()),
                                          await_callbacks_on_shutdown=True)
            for count in (1, 2):
                self.publish()
                self.server.wait(timeout=SOON)
                self.assertEqual(len(received), count)
                self.server.reset()
            stream.cancel()
            stream.result(SOON)

    def test_calls_during_concurrent_resets_find_the_declared_resources(self):
        self.start()
        steps = [self.server.reset, self.publish, lambda: self.create_task(NOWHERE), lambda: self.explain(WORKER)] * 25
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            for step in [pool.submit(step) for step in steps]:
                step.result()

    def test_memory_does_not_grow(self):
        self.start()
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=SOON)
        self.addCleanup(connection.close)
        message = json.dumps({"messages": [{"data": base64.b64encode(b"x" * 200_000).decode()}]})

        def megabytes_after(count):
            for _ in range(count):
                for path, body in ((f"/v1/{ORDERS}:publish", message), ("/reset", "")):
                    connection.request("POST", path, body, {"Content-Type": "application/json"})
                    response = connection.getresponse()
                    self.assertEqual(response.status, 200, response.read())
            pages = int(pathlib.Path(f"/proc/{self.process.pid}/statm").read_text().split()[1])
            return pages * os.sysconf("SC_PAGE_SIZE") / 1e6

        before = megabytes_after(30)
        self.assertLess(megabytes_after(RESETS) - before, 15)  # 150 rounds publish twice as much

    def test_shutdown_responds_and_exits_with_zero(self):
        self.start()
        self.create_task(NOWHERE)
        waiting = self.send("POST", "/admin/v1/wait", {"timeout": "1h"})
        self.explain(MAIL)
        self.assertEqual(self.ok("POST", "/shutdown"), {"status": "stopping"})
        self.assertEqual(waiting.getresponse().status, 503)
        self.assertEqual(self.process.wait(SOON), 0)


class Refusals(Case):
    def assert_both_refused(self, status, words, body=None, **headers):
        for path in ("/reset", "/shutdown"):
            self.assert_refused(status, words, "POST", path, body, **headers)

    def test_a_data_directory(self):
        self.start("--allow-remote-reset", data=("--data-dir", self.folder / "data"))
        self.assert_both_refused(400, "has a data directory")
        with self.assertRaisesRegex(urllib.error.HTTPError, "has a data directory"):
            self.server.reset()

    def test_a_backup_of_memory(self):
        self.start()
        self.assert_refused(400, "--in-memory", "POST", "/admin/v1/backup", {"dir": str(self.folder / "backup")})

    def test_other_addresses_need_the_option(self):
        self.start("--allow-plaintext-remote", host="0.0.0.0")
        self.assert_both_refused(403, "--allow-remote-reset")
        self.start("--allow-plaintext-remote", "--allow-remote-reset", host="0.0.0.0")
        self.server.reset()

    def test_web_pages_other_verbs_and_arguments(self):
        self.start()
        self.assert_both_refused(403, "web pages", Origin="http://page.example")
        self.assert_both_refused(403, "allowed_hosts", Host="page.example")
        self.assert_both_refused(400, "takes no arguments", {"project": "local"})
        self.assert_refused(405, "only POST", "GET", "/reset")

    def test_tasks_and_pushes_even_when_redirected(self):
        self.start("--strict", "--dispatch-follow-redirects")
        own = f"http://{self.server.address}"
        target = self.target(lambda request: (307, {"Location": own + request.path}))
        tasks = [self.create_task(base + path)["name"] for base in (own, target.url) for path in ("/reset", "/shutdown")]
        self.push_to(own + "/reset")
        self.publish()

        def statuses():
            listed = self.ok("POST", "/admin/v1/tasks:list", {"queue": MAIL})["tasks"]
            return [task["attempts"][0]["http_status"] for task in listed if task.get("attempts")]

        wait_until(lambda: statuses() == [403] * len(tasks), SOON, lambda: str(statuses()))
        wait_until(lambda: "403" in json.dumps(self.explain(WORKER)["push"].get("last_failure")), SOON, self.log)

    def test_roles(self):
        tokens, config = self.folder / "tokens", self.folder / "config.yaml"
        bearer = {}
        for name in ("root", "operator", "reader", "shop"):
            token = create_token(BINARY, name, tokens)
            (self.folder / name).write_text(token + "\n")
            bearer[name] = {"Authorization": f"Bearer {token}"}
        config.write_text(f"""
access:
  iam_policies: true
  bindings:
    - {{role: admin, members: [serviceAccount:root]}}
    - {{role: operator, members: [serviceAccount:operator]}}
    - {{role: reader, members: [serviceAccount:reader], resources: [{PROJECT}]}}
""")
        self.start("--config", config, "--access-tokens", tokens)
        self.assert_both_refused(401, "")
        self.assert_both_refused(403, "sluice.server.", **bearer["operator"])
        reader = {"SLUICE_TOKEN_FILE": str(self.folder / "reader")}
        self.command("wait", "queues/mail", "subscriptions/worker", **reader)
        self.command("wait", "--project", "local", **reader)
        self.assertIn("sluice.resources.overview", self.command("wait", code=1, **reader).stderr)

        policy = {"bindings": [{"role": "roles/pubsub.viewer", "members": ["serviceAccount:shop"]}]}
        self.ok("POST", f"/v1/{ORDERS}:setIamPolicy", {"policy": policy}, **bearer["root"])
        self.ok("GET", f"/v1/{ORDERS}", **bearer["shop"])
        self.ok("POST", "/reset", **bearer["root"])
        self.assertEqual(self.call("GET", f"/v1/{ORDERS}", **bearer["shop"])[0], 403)


class Wait(Case):
    def test_work_that_handlers_create_is_awaited(self):
        self.start()
        hops = 30

        def handle(request):
            if target.count() < hops:
                self.publish() if request.path == "/task" else self.create_task(target.url + "/task")
            return 200

        target = self.target(handle)
        self.push_to(target.url + "/push")
        self.create_task(target.url + "/task")
        self.server.wait(timeout=SOON)
        self.assertEqual(target.count(), hops)

    def test_a_timeout_lists_the_remaining_work(self):
        self.start()
        self.assertEqual(self.command("wait").stdout, "")
        self.command("queues", "pause", "mail")
        self.create_task(NOWHERE)
        self.command("wait", "subscriptions/worker")
        self.publish()
        done = self.command("wait", "--timeout", "20ms", "--ignore-scheduled", code=1)
        self.assertRegex(done.stdout, rf"1 +0  {MAIL}: .*paused.*\n +1 +0  {WORKER}: ")
        self.assertRegex(done.stderr, rf"^sluice: {MAIL}: time left unknown, .*failed 0 dead letters, waiting 1\nsluice: not idle after 20ms\n$")
        report = json.loads(self.command("wait", "--timeout", "0s", "--json", code=1).stdout)
        reasons = [row["waits"][0]["reason"] for row in report["queues"] + report["subscriptions"]]
        self.assertEqual((report["idle"], reasons), (False, ["QUEUE_PAUSED", "NO_RECEIVER"]))
        with self.assertRaisesRegex(TimeoutError, rf"after 0 s\n  {WORKER} has 1 message"):
            self.server.wait(WORKER, timeout=0)

    def test_mistakes_are_errors(self):
        self.start()
        for arguments, code, words in ((["queues/mial"], 1, "does not exist"), (["subscriptions/mail"], 1, "does not exist"),
                                       (["--project", "lokal"], 1, "no queues"), (["mail"], 2, "queues/Q"),
                                       (["topics/orders"], 2, "neither"), (["--timeout", "5"], 2, "--timeout")):
            self.assertIn(words, self.command("wait", *arguments, code=code).stderr)

    def test_messages_that_a_filter_drops_are_no_work(self):
        self.start()
        picky = f"{PROJECT}/subscriptions/picky"
        self.ok("PUT", f"/v1/{picky}", {"topic": ORDERS, "filter": "attributes:wanted"})
        self.publish()
        self.server.wait(picky, timeout=0)
        self.publish(wanted="yes")
        self.assertRaises(TimeoutError, self.server.wait, picky, timeout=0)

    def test_backoffs_in_virtual_time(self):
        self.start("--virtual-time")
        target = self.target(lambda request: 500 if target.count() <= 2 else 200)
        self.push_to(target.url)
        self.create_task(target.url)
        self.publish()
        self.server.wait(timeout=SOON, ignore_scheduled=True)
        self.assertEqual(target.count(), 2)
        self.assertRaises(TimeoutError, self.server.wait, timeout=0.02)
        self.server.advance(60)
        self.server.wait(timeout=SOON, ignore_scheduled=True)
        self.assertEqual(target.count(), 4)
        self.server.wait(timeout=0)

    def test_a_timeout_in_virtual_time_says_how_far_to_advance(self):
        self.start("--virtual-time")
        target = self.target()

        def advice(queue):
            """Returns the advice once the queue has sent all that it can."""
            wait_until(lambda: (row := self.explain(queue))["waits"] and not row["in_flight"], SOON, self.log)
            return self.ok("POST", "/admin/v1/wait", {"timeout": "0s"})["stopped_clock"]

        now = datetime.datetime.fromisoformat(self.ok("GET", "/admin/v1/time")["now"])
        self.create_task(target.url, scheduleTime=(now + datetime.timedelta(hours=2)).isoformat())
        self.assertEqual(advice(MAIL)["advance_seconds"], 7200)
        self.assertRegex(self.command("wait", "--timeout", "0s", code=1).stderr, "clock is stopped; let at least 2h pass.*run_for")
        with self.assertRaisesRegex(TimeoutError, "clock is stopped; let at least 2h pass.*run_for"):
            self.server.wait(timeout=0)
        self.server.advance(7200)
        self.server.wait(timeout=SOON)

        # Following the advice gets through a rate limit, whether it is the queue's or a key's.
        for queue, flags in (("slow", ["--max-dispatches-per-second", "0.1", "--max-burst-size", "1"]),
                             ("keyed", ["--key-rate", "6/m", "--key-burst", "1"])):
            self.command("queues", "create", queue, *flags)
            for _ in range(3):
                self.command("tasks", "create", queue, target.url)
            for _ in range(2):
                seconds = advice(f"{LOCATION}/queues/{queue}")["advance_seconds"]
                self.assertIn(seconds, (10, 11))
                self.server.advance(seconds)
            self.server.wait(timeout=SOON)
        self.assertEqual(target.count(), 7)

        self.command("queues", "pause", "mail")
        self.create_task(target.url)
        self.assertNotIn("advance_seconds", advice(MAIL))

    def test_calls_are_limited_and_end_with_their_clients(self):
        self.start()
        self.command("tasks", "create", "mail", NOWHERE, "--delay", "1h")
        clients = [self.send("POST", "/admin/v1/wait", {"timeout": "1h"}) for _ in range(WAITS_MAX - 1)]

        def probe():
            return self.call("POST", "/admin/v1/wait", {"timeout": "0s"})[0]

        self.assertEqual(probe(), 200)
        clients.append(self.send("POST", "/admin/v1/wait", {"timeout": "1h"}))
        self.explain(MAIL)  # other calls are served
        self.assertEqual(probe(), 429)
        clients[0].sock.shutdown(socket.SHUT_WR)
        self.assertEqual(clients[0].getresponse().status, 499)
        self.assertEqual(probe(), 200)
        self.server.reset()
        self.assertTrue(all(json.load(client.getresponse())["idle"] for client in clients[1:]))
