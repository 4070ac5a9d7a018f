# SPDX-License-Identifier: Apache-2.0
"""Dead letters with the real binary: from the last failed attempt to the redriven task, also after
kill -9, with the command line and the admin API.
"""

import json
import pathlib
import tempfile
import threading
import unittest

import grpc
from google.cloud import tasks_v2
from google.cloud.tasks_v2.services.cloud_tasks.transports import CloudTasksGrpcTransport

from calls import run_program, send_request
from options import BINARY
from pubsub import metric
from server import Server, Target, wait_until

QUEUE = "projects/p/locations/l/queues/q"
CONFIG = f"""
queues:
  - name: {QUEUE}
    retry_config:
      max_attempts: 2
      min_backoff: 10ms
      max_backoff: 10ms
"""


class DeadLetters(unittest.TestCase):
    def setUp(self):
        self.scratch = tempfile.TemporaryDirectory()
        folder = pathlib.Path(self.scratch.name)
        (folder / "config.yaml").write_text(CONFIG)
        self.server = Server(BINARY, folder / "data", "--config", str(folder / "config.yaml")).start()
        self.status = 503
        self.target = Target(lambda request: self.status)

    def tearDown(self):
        self.target.close()
        if self.server.process.poll() is None:
            self.server.stop()
        self.scratch.cleanup()

    def client(self):
        channel = grpc.insecure_channel(self.server.address)
        return tasks_v2.CloudTasksClient(transport=CloudTasksGrpcTransport(channel=channel))

    def create(self, task_id=None):
        task = {"http_request": {"url": self.target.url + "/work", "body": b"payload",
                                 "headers": {"X-Order": "17"}}}
        if task_id:
            task["name"] = f"{QUEUE}/tasks/{task_id}"
        return self.client().create_task(parent=QUEUE, task=task).name

    def sluice(self, *arguments, code=0):
        run = run_program(BINARY, "tasks", "dead-letters", *arguments, "--server", self.server.address, code=code)
        return run.stdout + run.stderr

    def letters(self, *filters):
        return [json.loads(line) for line in self.sluice("list", QUEUE, "--json", *filters).splitlines()]

    def call(self, verb, body):
        response = send_request(self.server.address, "POST", f"/admin/v1/dead-letters:{verb}", body, status=None, timeout=60)
        return response.status, response.json()

    def kill_tasks(self, *names):
        for name in names:
            self.create(name)
        wait_until(lambda: len(self.letters()) >= len(names), 30, lambda: str(self.letters()))

    def test_the_first_dead_letter_is_logged_and_the_rest_are_counted(self):
        self.kill_tasks("a", "b", "c")
        self.server.stop()
        log = self.server.output()
        self.assertRegex(log, rf"WARN task_gave_up queue={QUEUE} task=[abc] attempts=2 url={self.target.url} ")
        self.assertEqual(log.count("task_gave_up"), 1, log)
        self.assertIn(f"WARN tasks_gave_up queue={QUEUE} left_out=2", log)

    def test_the_metrics_tell_failed_attempts_from_successful_ones(self):
        def counts():
            return (*(metric(self.server, "sluice_attempts_finished_total", result) for result in ("failure", "success")),
                    *(metric(self.server, f"sluice_queue_attempts_{result}_total", QUEUE) for result in ("failed", "succeeded")))

        self.kill_tasks("a")
        self.status = 200
        self.create("b")
        wait_until(lambda: counts() == (2, 1, 2, 1), 30, counts)

    def test_a_listing_ends_at_its_limit(self):
        self.kill_tasks("a", "b", "c")
        self.assertEqual(len(self.letters("--limit", "2")), 2)

    def test_a_dead_letter_is_shown_and_redriven_after_a_crash(self):
        name = self.create("order-17")
        wait_until(self.letters, 30, lambda: "no dead letter")
        with self.assertRaises(Exception) as gone:
            self.client().get_task(name=name)
        self.assertEqual(gone.exception.code, 404)
        self.server.kill()
        self.server.start()
        (letter,) = self.letters()
        self.assertEqual(letter["name"], name)
        self.assertEqual([a["http_status"] for a in letter["attempts"]], [503, 503])
        text = self.sluice("show", QUEUE, letter["id"])
        for part in ("order-17", "HTTP 503", "body: payload", "X-Order: 17", "2 attempts"):
            self.assertIn(part, text)
        self.status = 200
        arrived = len(self.target.requests)
        self.assertIn("1 redriven", self.sluice("redrive", QUEUE, "--all"))
        wait_until(lambda: len(self.target.requests) > arrived, 30, lambda: "nothing arrived")
        again = self.target.requests[-1]
        self.assertEqual(again.body, b"payload")
        self.assertEqual(again.header("X-CloudTasks-TaskName"), "order-17")
        self.assertEqual(again.header("X-CloudTasks-TaskRetryCount"), "0")
        self.assertEqual(self.letters(), [])

    def test_an_attempt_interrupted_by_a_crash_is_reported(self):
        is_killed = threading.Event()
        self.target.answer = lambda request: 503 if len(self.target.requests) == 1 else is_killed.wait(60) and 200
        self.create("cut-off")
        wait_until(lambda: len(self.target.requests) == 2, 30, lambda: "no second attempt")
        self.server.kill()
        is_killed.set()
        self.server.start()
        wait_until(self.letters, 30, lambda: "no dead letter")
        (letter,) = self.letters()
        self.assertEqual((letter["dispatch_count"], len(letter["attempts"])), (2, 1))
        self.assertIn("the server stopped", self.sluice("show", QUEUE, letter["id"]))

    def test_redrive_and_delete_are_durable(self):
        self.kill_tasks("again", "gone")
        ids = {letter["name"].rsplit("/", 1)[1]: letter["id"] for letter in self.letters()}
        self.client().pause_queue(name=QUEUE)
        self.assertEqual(self.call("redrive", {"queue": QUEUE, "ids": [ids["again"]]})[1]["redriven"], 1)
        self.server.kill()
        self.server.start()
        self.assertEqual([letter["id"] for letter in self.letters()], [ids["gone"]])
        self.assertEqual(self.client().get_task(name=f"{QUEUE}/tasks/again").dispatch_count, 0)
        self.assertEqual(self.call("delete", {"queue": QUEUE, "all": True})[1]["deleted"], 1)
        self.server.kill()
        self.server.start()
        self.assertEqual(self.letters(), [])

    def test_dead_letters_can_be_redriven_from_a_backup(self):
        self.kill_tasks("order-17")
        backup = pathlib.Path(self.scratch.name) / "backup"
        run_program(BINARY, "backup", backup, "--server", self.server.address)
        # The copy is independent of the original.
        self.sluice("delete", QUEUE, "--all")
        self.server.stop()
        self.server = Server(BINARY, backup).start()
        (letter,) = self.letters()
        self.assertEqual(letter["name"], f"{QUEUE}/tasks/order-17")
        self.assertEqual([a["http_status"] for a in letter["attempts"]], [503, 503])
        self.status = 200
        arrived = self.target.count()
        self.assertIn("1 redriven", self.sluice("redrive", QUEUE, "--id", letter["id"]))
        wait_until(lambda: self.target.count() > arrived, 30, lambda: "nothing arrived")
        again = self.target.requests[-1]
        self.assertEqual((again.body, again.header("X-CloudTasks-TaskName")), (b"payload", "order-17"))
        self.assertEqual(self.letters(), [])

    def test_lists_and_explanations_say_how_many_a_limit_has_dropped(self):
        def remarks():
            explanation = run_program(BINARY, "explain", QUEUE, "--server", self.server.address).stdout
            return ["lost 2 dead letters" in text for text in (self.sluice("list", QUEUE), self.sluice("groups", QUEUE), explanation)]

        self.kill_tasks("a", "b")
        self.server.stop()
        self.server.arguments += ["--limits-dead-letters-max", "1"]
        self.server.start()
        self.assertEqual(remarks(), [False] * 3)
        self.create("c")
        wait_until(lambda: self.call("list", {"queue": QUEUE})[1].get("dropped") == 2, 30, self.server.output)
        self.assertEqual(remarks(), [True] * 3)

    def test_a_full_list_has_the_requests(self):
        self.kill_tasks("a", "b")
        letters = self.letters("--full")
        self.assertEqual([(letter["body"], letter["attempts"][-1]["http_status"]) for letter in letters], [("cGF5bG9hZA==", 503)] * 2)
        self.assertEqual(self.letters("--full", "--id", letters[1]["id"]), letters[1:])
        self.assertEqual(self.sluice("list", QUEUE, "--full").count("body: payload"), 2)
        self.assertNotIn("body", self.letters()[0])
        self.assertNotIn("LETTER...", self.sluice("show", "--help"))

    def test_selections(self):
        self.kill_tasks("a", "b")
        self.status = 418
        self.create("c")
        wait_until(lambda: len(self.letters()) == 3, 30, lambda: str(self.letters()))
        ids = {letter["name"].rsplit("/", 1)[1]: letter["id"] for letter in self.letters()}
        self.assertEqual([l["name"][-1] for l in self.letters("--last-status", "418")], ["c"])
        c_end = self.letters("--last-status", "418")[0]["end_time"]
        self.assertEqual([l["name"][-1] for l in self.letters("--ended-from", c_end)], ["c"])
        self.assertIn("1 deleted", self.sluice("delete", QUEUE, "--last-status", "418"))
        self.assertIn("1 deleted", self.sluice("delete", QUEUE, ids["a"]))
        for more in ([], ["--json"]):
            self.assertIn("has no dead letter", self.sluice("delete", QUEUE, "--id", ids["a"], *more, code=1))
        self.assertEqual([l["name"][-1] for l in self.letters()], ["b"])

    def test_a_dead_letter_whose_name_is_in_use_is_kept(self):
        self.server.stop()
        folder = pathlib.Path(self.scratch.name)
        self.server = Server(BINARY, folder / "data", "--config", str(folder / "config.yaml"), "--virtual-time").start()
        self.create("a")

        def advance(duration):
            send_request(self.server.address, "POST", "/admin/v1/time:advance", {"by": duration}, timeout=60)
        wait_until(lambda: advance("1s") or self.letters(), 30, lambda: "the task is not a dead letter")
        (letter,) = self.letters()
        self.client().pause_queue(name=QUEUE)
        advance("2h")  # The name is no longer reserved.
        self.create("a")
        status, response = self.call("redrive", {"queue": QUEUE, "ids": [letter["id"]]})
        self.assertEqual((status, response["redriven"], response["name_taken"]), (200, 0, [letter["id"]]))
        self.assertEqual([each["id"] for each in self.letters()], [letter["id"]])

    def test_a_dead_letter_is_redriven_only_once(self):
        self.kill_tasks("a")
        (letter,) = self.letters()
        self.client().pause_queue(name=QUEUE)
        self.sluice("redrive", QUEUE, "--id", letter["id"])
        status, response = self.call("redrive", {"queue": QUEUE, "ids": [letter["id"]]})
        self.assertEqual((status, response["redriven"], response["not_found"]), (200, 0, [letter["id"]]))
        self.assertTrue(self.client().get_task(name=letter["name"]))

    def test_a_group_has_the_same_key_after_a_crash_and_is_redriven(self):
        def refuse(request):
            name = request.header("X-CloudTasks-TaskName")
            error = "missing field" if name == "c" else "unsupported currency CHF"
            return 422, {}, json.dumps({"error": error, "request": len(self.target.requests)}).encode()
        self.target.answer = refuse
        self.kill_tasks("a", "b", "c")
        groups = self.call("groups", {"queue": QUEUE})[1]["groups"]
        self.assertEqual([group["count"] for group in groups], [2, 1])
        self.assertIn("unsupported currency CHF", groups[0]["text"])
        self.server.kill()
        self.server.start()
        self.assertEqual(self.call("groups", {"queue": QUEUE})[1]["groups"], groups)
        self.target.answer = lambda request: 200
        self.assertEqual(self.call("redrive", {"queue": QUEUE, "cause": groups[0]["cause"]})[1]["redriven"], 2)
        self.assertEqual(self.call("delete", {"queue": QUEUE, "filter": "MISSING"})[1],
                         {"deleted": 1, "deleted_tasks": [f"{QUEUE}/tasks/c"]})

    def test_pages(self):
        self.kill_tasks(*"abcde")
        seen, token = [], None
        while True:
            body = {"queue": QUEUE, "page_size": 2, **({"page_token": token} if token else {})}
            status, page = self.call("list", body)
            self.assertEqual(status, 200)
            self.assertLessEqual(len(page["dead_letters"]), 2)
            seen += [letter["name"][-1] for letter in page["dead_letters"]]
            token = page.get("next_page_token")
            if token is None:
                break
        self.assertEqual(sorted(seen), list("abcde"))

    def test_bad_requests_say_what_is_wrong(self):
        for verb, body, code, part in [
                ("list", {}, 400, "queue"),
                ("list", {"queue": "q"}, 400, "q"),
                ("list", {"queue": QUEUE + "x"}, 404, "qx"),
                ("list", {"queue": QUEUE, "page_size": 0}, 400, "page_size"),
                ("list", {"queue": QUEUE, "page_size": 1001}, 400, "1000"),
                ("list", {"queue": QUEUE, "page_token": "x"}, 400, "page_token"),
                ("list", {"queue": QUEUE, "view": "half"}, 400, "half"),
                ("list", {"queue": QUEUE, "all": True}, 400, "all"),
                ("list", {"queue": QUEUE, "ids": ["1"], "page_size": 2}, 400, "paging"),
                ("list", {"queue": QUEUE, "last_status": "503"}, 400, "last_status"),
                ("list", {"queue": QUEUE, "ended_from": "yesterday"}, 400, "yesterday"),
                ("redrive", {"queue": QUEUE}, 400, "all"),
                ("redrive", {"queue": QUEUE, "all": False}, 400, "all"),
                ("redrive", {"queue": QUEUE, "all": True, "last_status": 1}, 400, "exactly one of"),
                ("redrive", {"queue": QUEUE, "ids": []}, 400, "ids"),
                ("redrive", {"queue": QUEUE, "ids": [1]}, 400, "ids"),
                ("redrive", {"queue": QUEUE, "ids": ["1", "1"]}, 400, "twice"),
                ("delete", {"queue": QUEUE, "ids": ["1"], "last_status": 1}, 400, "ids"),
                ("delete", {"queue": QUEUE, "filter": ""}, 400, "exactly one of"),
                ("delete", {"queue": QUEUE, "tasks": []}, 400, "tasks"),
                ("delete", {"queue": QUEUE, "tasks": ["a/b"]}, 400, "a/b"),
                ("delete", {"queue": QUEUE, "ids": ["1"], "tasks": ["a"]}, 400, "ids"),
                ("delete", {"queue": QUEUE, "cause": "422"}, 400, "key of a group"),
                ("groups", {"queue": QUEUE, "page_size": 1}, 400, "page_size"),
                ("explode", {"queue": QUEUE}, 404, "explode")]:
            with self.subTest(verb=verb, body=body):
                status, response = self.call(verb, body)
                self.assertEqual(status, code, response)
                self.assertIn(part, response["error"]["message"])
        self.assertIn("sluice:", self.sluice("redrive", QUEUE, code=2))
        self.assertIn("has no dead letter 7", self.sluice("show", QUEUE, "7", code=1))
