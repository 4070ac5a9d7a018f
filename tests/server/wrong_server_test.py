# SPDX-License-Identifier: Apache-2.0
"""Every command that calls a server notices when its address leads to another service."""

import http.server
import json
import re
import threading

from commands import CommandTest
from server import Target

QUEUE = "projects/p/locations/l/queues/orders"
TOPIC = "projects/p/topics/events"
SUBSCRIPTION = "projects/p/subscriptions/worker"
COMMANDS = [
    "backup copy", "wait", "cluster", "cluster hand-over", "cluster raise-format", "cluster recover", "shards",
    *(f"explain {name}" for name in (QUEUE, f"{QUEUE}/tasks/a", TOPIC, SUBSCRIPTION)),
    *(f"{group} list" for group in ("queues", "topics", "subscriptions")),
    *(f"queues {verb} {QUEUE}" for verb in ("create", "show", "update --max-attempts 1", "pause", "resume", "purge", "delete",
                                             "keys", "purge --cancel-attempts")),
    f"tasks create {QUEUE} http://127.0.0.1:1", f"tasks list {QUEUE}", f"tasks history {QUEUE}", "tasks find a",
    *(f"tasks bulk {verb} {QUEUE} --all --yes" for verb in ("replay", "redrive", "expedite", "delete")),
    *(f"tasks {verb} {QUEUE}/tasks/a" for verb in ("show", "run", "delete")),
    *(f"topics {verb} {TOPIC}" for verb in ("create", "show", "update --message-retention-duration 1h", "delete", "tail")),
    *(f"subscriptions {verb} {SUBSCRIPTION}" for verb in (
        f"create --topic {TOPIC}", "peek", "show", "update --ack-deadline 20s", "purge", "seek --time 2026-01-01T00:00:00Z", "delete")),
    *(f"{group} dead-letters {verb} {name} {rest}" for group, name in (("tasks", QUEUE), ("subscriptions", SUBSCRIPTION))
      for verb, rest in (("list", ""), ("groups", ""), ("show", "1"), ("redrive", "--all"), ("delete", "--all"))),
    *(f"subscriptions messages {verb} {SUBSCRIPTION} 1" for verb in ("retry", "set-aside", "delete")),
    f"tasks export {QUEUE}", f"tasks import {QUEUE}",
    f"tasks erase {QUEUE}/tasks/a --yes", f"topics messages erase {TOPIC} 1 --yes",
    f"keys list {QUEUE}", f"tasks replay {QUEUE}/tasks/a",
    *(f"keys {verb} {QUEUE} a {rest}" for verb, rest in (
        ("show", ""), ("update", "--rate 1/s"), ("pause", ""), ("resume", ""), ("retry", ""), ("erase", "--yes"))),
    "jobs list", "explain jobs/a",
    *(f"jobs {verb} a" for verb in ("create --topic events", "update --description b", "show", "pause", "resume", "run", "delete")),
    f"publish {TOPIC} hello", f"pull {SUBSCRIPTION}", "consume worker -- true",
]


class OtherService(http.server.BaseHTTPRequestHandler):
    def respond(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        body = b'{"status":"ok","version":"1.4.2"}'
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = respond

    def log_message(self, *_):
        pass


class WrongServer(CommandTest):
    def setUp(self):
        super().setUp()
        other = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), OtherService))
        threading.Thread(target=other.serve_forever, daemon=True).start()
        self.addCleanup(other.shutdown)
        self.environment["SLUICE_SERVER"] = f"127.0.0.1:{other.server_port}"

    def test_commands_fail_and_name_the_cause(self):
        for command in COMMANDS:
            for line in {command, re.sub(r"(?<!explain )projects/\S*/(queues|topics|subscriptions)/(?=\w+( |$))", "", command)}:
                with self.subTest(line):
                    done = self.sluice(*line.split(), code=1)
                    self.assertIn("is not a Sluice server", done.stderr)
                    self.assertEqual(done.stdout, "")

    def test_the_sink_fails_and_names_the_cause(self):
        done = self.sluice("sink", "--from", "-", "--endpoint", self.environment["SLUICE_SERVER"], "--queue", QUEUE,
                           "--http.url", "http://127.0.0.1:1", text="{}\n", code=1)
        self.assertIn("is not a Sluice server", done.stderr)

    def test_an_older_server_refuses_what_it_does_not_know(self):
        for command, code, status, message in (
                ("tasks find a --queue q", 404, "NOT_FOUND", "POST /admin/v1/tasks:search: there is nothing at this path"),
                ("tasks history q --search a", 400, "INVALID_ARGUMENT", "search: unknown member"),
                ("tasks dead-letters delete q --key a", 400, "INVALID_ARGUMENT", "key: unknown member")):
            body = json.dumps({"error": {"code": code, "status": status, "message": message}}).encode()
            with Target(lambda _, response=(code, {}, body): response) as older:
                done = self.sluice(*command.split(), "--server", older.url, code=1 if code == 404 else 2)
                self.assertIn("the server is probably older", done.stderr)
                self.assertEqual((done.stdout, older.count()), ("", 1))

    def test_the_list_has_every_command(self):
        pending = [[]]
        for words in pending:
            listed = self.sluice(*words, "--help").stdout.lower().partition("subcommands:")[2].split("\n\n")[0]
            pending += [[*words, name] for name in re.findall(r"^  (\S+)", listed, re.M)
                        if name not in ("restore", "secret", "serve", "sink", "token", "version", "work")]
            self.assertTrue(any(command.split()[:len(words)] == words for command in COMMANDS), words)
        self.assertIn(["tasks", "dead-letters", "redrive"], pending)
