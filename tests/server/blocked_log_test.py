# SPDX-License-Identifier: Apache-2.0
"""A log that nobody reads blocks nothing else: no call, backup, reload of tokens, stop or fatal error."""

import base64
import contextlib
import re
import resource
import subprocess
import sys

import grpc
from buckets import MockS3
from calls import create_token, try_request
from commands import NOWHERE, QUEUES, CommandTest
from log_collector import LogCollector
from pubsub import SOON, metric
from server import Server, Target, wait_until

DROPPED = "sluice_log_lines_dropped_total"


class BlockedLog(CommandTest):
    def serve_blocked(self, *arguments, binary=None, environment=None):
        self.server = Server(binary or self.binary, self.folder / "data", *arguments, environment=environment)
        self.collector = self.enterContext(LogCollector(self.server))
        self.server.start()
        self.addCleanup(self.server.kill)
        self.await_log("INFO ready")
        self.collector.block()

    def await_log(self, text):
        wait_until(lambda: text in self.server.whole_output(), SOON, self.server.output)

    def add_task(self, body):
        self.call("POST", f"/v2/{QUEUES}/q/tasks", {"task": {"httpRequest": {"url": NOWHERE, "body": base64.b64encode(body.encode()).decode()}}})

    def test_backups_go_on_and_the_stop_writes_the_last_one(self):
        bucket = MockS3()
        self.addCleanup(bucket.close)
        flags = "--backup-to", bucket.url, "--backup-restore-if-empty", "--backup-interval", "1s"
        self.serve_blocked(*flags, environment=bucket.environment)
        self.paused_queue("q")
        for body in "a", "b":
            before = set(bucket.names("backups"))
            self.add_task(body)
            wait_until(lambda: set(bucket.names("backups")) - before, SOON, lambda: "no further backup was written")
        self.add_task("c")
        self.server.stop()
        self.server = Server(self.binary, self.folder / "successor", *flags, environment=bucket.environment).start()
        self.addCleanup(self.server.kill)
        self.assertEqual(self.bodies("q"), ["a", "b", "c"])

    def test_each_revoked_token_is_refused(self):
        file = self.folder / "tokens"
        tokens = {name: create_token(self.binary, name, file) for name in ("first", "second", "kept")}
        members = ", ".join(f'"serviceAccount:{name}"' for name in tokens)
        self.serve_blocked("--config", self.write("sluice.yaml", f"access:\n  tokens: {file}\n  bindings:\n"
                                                                 f"    - {{role: admin, members: [{members}]}}\n"))

        def status_of(name):
            return try_request(self.server.address, "GET", f"/v2/{QUEUES}", token=tokens[name])[0]

        for name in "first", "second":
            self.assertEqual(status_of(name), 200)
            self.sluice("token", "revoke", name, "--file", file)
            wait_until(lambda: status_of(name) == 401, SOON, lambda: f"the token of {name} still works")
        self.assertEqual(status_of("kept"), 200)

    def test_a_request_that_cannot_be_parsed_blocks_no_other(self):
        self.serve_blocked()
        channel = self.enterContext(grpc.insecure_channel(self.server.address))
        with self.assertRaises(grpc.RpcError) as refusal:
            channel.unary_unary("/google.cloud.tasks.v2.CloudTasks/GetQueue")(b"\x0a\x01\xff", timeout=SOON)  # not UTF-8
        self.assertNotEqual(refusal.exception.code(), grpc.StatusCode.DEADLINE_EXCEEDED)
        self.paused_queue("q")

    def test_dropped_lines_are_counted_and_a_stop_waits_for_a_late_reader(self):
        self.serve_blocked()
        target = self.enterContext(Target())
        self.call("POST", f"/v2/{QUEUES}", {"name": f"{QUEUES}/q", "stackdriverLoggingConfig": {"samplingRatio": 1},
                                            "rateLimits": {"maxDispatchesPerSecond": 500}})
        self.environment["SLUICE_SERVER"] = self.server.address
        for _ in range(1005):
            self.call("POST", f"/v2/{QUEUES}/q/tasks", {"task": {"httpRequest": {"url": target.url}}})
        wait_until(lambda: metric(self.server, DROPPED) == 5, SOON, lambda: f"{metric(self.server, DROPPED)} lines were dropped")
        self.server.process.terminate()
        wait_until(lambda: try_request(self.server.address, "GET", "/healthz")[0] is None, SOON, lambda: "the server does not stop")
        self.collector.resume()
        self.await_log("INFO stopped")
        self.assertEqual(self.server.process.wait(SOON), 0)
        events = re.findall(r"Z \w+ (audit|attempt|attempt_lines_dropped count=\d+)(?: |$)", self.server.whole_output(), re.MULTILINE)
        self.assertEqual(events, ["audit"] + ["attempt"] * 1000 + ["attempt_lines_dropped count=5"])

    def test_a_slow_reader_gets_the_last_line_of_a_stop(self):
        self.serve_blocked()
        for number in range(160):  # their audit lines fill about ten pages
            self.call("POST", f"/v2/{QUEUES}", {"name": f"{QUEUES}/{'q' * 90}{number}"})
        self.server.process.terminate()
        while self.server.process.poll() is None:
            self.collector.read_page()
            with contextlib.suppress(subprocess.TimeoutExpired):
                self.server.process.wait(1)
        self.collector.resume()
        self.assertIn("INFO stopped", self.server.output())

    def test_a_pipe_that_does_not_block_its_writer_loses_no_line(self):
        launcher = self.write("launcher", f"#!{sys.executable}\nimport os, sys\nos.set_blocking(2, False)\nos.execv({self.binary!r}, sys.argv)\n")
        launcher.chmod(0o700)
        self.serve_blocked(binary=launcher)
        self.paused_queue("q")
        self.call("POST", f"/v2/{QUEUES}/q:resume", {})
        self.collector.resume()
        self.await_log("ResumeQueue")
        self.assertEqual(re.findall(r"action=(\w+)", self.server.whole_output()), ["CreateQueue", "PauseQueue", "ResumeQueue"])

    def test_a_failed_write_ends_the_process(self):
        launcher = self.write("launcher", f"#!/bin/sh\ntrap '' XFSZ\nexec {self.binary} \"$@\"\n")
        launcher.chmod(0o700)
        self.serve_blocked(binary=launcher)
        resource.prlimit(self.server.process.pid, resource.RLIMIT_FSIZE, (0, 0))
        self.assertIsNone(try_request(self.server.address, "POST", f"/v2/{QUEUES}", {"name": f"{QUEUES}/q"})[0])
        self.assertEqual(self.server.process.wait(SOON), 1)
