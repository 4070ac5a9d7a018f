# SPDX-License-Identifier: Apache-2.0
"""Outages, changed settings and wrong folders cost `consume` and `work run` no messages or keys."""

import json
import shutil

from commands import NOWHERE, CommandTest
from pubsub import SOON
from server import wait_until

COUNT = 40
UNTIL_EMPTY = "consume", "jobs", "--until-empty", "--idle", "1s"


class BothRunners:
    """Subclasses provide `runner`, the beginning of a command line that works on COUNT items."""

    def start(self, *command):
        return self.spawn(*self.runner, "--until-empty", "--fail-on-dead-letters", "--", *command)

    def assert_all_done(self, process):
        self.assertEqual(process.wait(4 * SOON), 0, self.read("out"))
        self.assertIn(f"{COUNT} done", self.read("out"))

    def test_an_outage_pauses_the_run(self):
        process = self.start("sh", "-c", "test -e up || { echo >>failures; exit 1; }")
        self.wait_for("pausing")
        self.wait_for("--no-pause")
        self.wait_for("\n" * (COUNT + 1), "failures")  # each item once, and a probe
        self.write("up", "")
        self.assert_all_done(process)
        self.assertLess(len(self.read("failures")), 2 * COUNT)

    def test_bad_items_do_not_stop_a_good_one_before_or_after_a_restart(self):
        for good in ("good-1", "good-2"):
            process = self.spawn(*self.runner, "--", "sh", "-c", 'echo "$0 $(cat)" | grep good- >>done')
            self.wait_for("pausing")
            self.add(good)
            self.wait_for(good, "done")
            process.terminate()
            self.assertEqual(process.wait(SOON), 0, self.read("out"))

    def test_a_missing_command_costs_no_attempt(self):
        self.write("handler", '#!/bin/sh\ntest -e back || mv "$0" moved\ntest "$SLUICE_ATTEMPT" = 1\n').chmod(0o755)
        process = self.start("./handler")
        self.wait_for("cannot execute ./handler")
        self.write("back", "")
        (self.folder / "moved").rename(self.folder / "handler")
        self.assert_all_done(process)

    def test_bad_data_is_no_outage_but_can_fail_the_run(self):
        self.assertEqual(self.start("sh", "-c", "exit 65").wait(4 * SOON), 1)
        self.assertIn(f"produced {COUNT} dead letters", self.read("out"))
        self.assertNotIn("pausing", self.read("out"))

    def test_the_pause_can_be_turned_off(self):
        done = self.sluice(*self.runner, "--until-empty", "--no-pause", "--", "sh", "-c", 'test "$SLUICE_ATTEMPT" = 2')
        self.assertNotIn("pausing", done.stderr)


class Consume(BothRunners, CommandTest):
    runner = "consume", "jobs"

    def setUp(self):
        super().setUp()
        self.serve()
        self.subscription(range(COUNT))

    def add(self, item):
        self.sluice("publish", "jobs", item)


class WorkRun(BothRunners, CommandTest):
    runner = "work", "run", "--store", "queue", "--backoff", "1s", "--max-attempts", 5

    def setUp(self):
        super().setUp()
        self.sluice("work", "enqueue", "--store", "queue", *range(COUNT))

    def add(self, item):
        self.sluice("work", "enqueue", "--store", "queue", item)

    def test_a_single_attempt_is_used_only_for_probes(self):
        self.spawn("work", "run", "--store", "queue", "--max-attempts", 1, "--", "sh", "-c", "echo >>failures; test -e up")
        self.wait_for("--no-pause")
        self.wait_for("\n" * 10, "failures")  # eight before the pause, and two probes
        self.assertLess(len(self.read("failures")), COUNT / 2)

    def test_a_folder_with_other_files_is_no_queue_but_an_empty_one_is(self):
        self.assertIn("no work queue", self.sluice("work", "run", "--store", ".", "--until-empty", "--", "true", code=1).stderr)
        self.assertEqual([each.name for each in self.folder.iterdir()], ["queue"])
        (self.folder / "volume" / "lost+found").mkdir(parents=True)
        self.sluice("work", "run", "--store", "volume", "--until-empty", "--", "true")

    def test_a_replaced_folder_ends_the_run(self):
        process = self.spawn("work", "run", "--store", "new", "--", "true")
        self.wait_for("working on")
        shutil.rmtree(self.folder / "new")
        (self.folder / "queue").rename(self.folder / "new")
        self.assertEqual(process.wait(SOON), 1)
        self.assertIn("removed or replaced", self.read("out"))


class RunningConsumer(CommandTest):
    def serve_with_tokens(self, *roles):
        """The commands act as an administrator, until a test selects the token of `worker`, which has the roles."""
        bindings = [{"role": "admin", "members": ["serviceAccount:admin"]},
                    *({"role": role, "members": ["serviceAccount:worker"]} for role in roles)]
        for file, name in (("admin", "admin"), ("next", "admin"), ("worker", "worker")):
            self.write(file, self.sluice("token", "create", name, "--file", "tokens").stdout)
        config = {"access": {"tokens": str(self.folder / "tokens"), "bindings": bindings}}
        self.serve("--config", self.write("sluice.yaml", json.dumps(config)))
        self.environment["SLUICE_TOKEN_FILE"] = "admin"

    def test_it_subscribes_to_a_dead_letter_topic_that_has_lost_its_subscription(self):
        self.serve()
        self.subscription([])
        self.spawn("consume", "jobs", "--", "sh", "-c", "exit 65")
        self.wait_for("consuming")
        self.sluice("subscriptions", "delete", "dead")
        self.sluice("publish", "jobs", "bad")
        self.wait_for("moved to")
        self.assertEqual(self.backlog("dead-sub"), 1)

    def test_it_keeps_a_message_if_it_may_not_subscribe(self):
        self.serve_with_tokens("roles/pubsub.subscriber", "roles/pubsub.publisher", "roles/pubsub.viewer")
        self.subscription(["bad"])
        self.sluice("subscriptions", "delete", "dead")
        self.environment["SLUICE_TOKEN_FILE"] = "worker"
        self.spawn("consume", "jobs", "--backoff", "5m", "--", "sh", "-c", "exit 65")
        self.wait_for("exit code 65, but projects/local/topics/dead would discard")
        self.environment["SLUICE_TOKEN_FILE"] = "admin"
        self.assertEqual(self.rows("subscriptions", "list")[0]["backlog"], 1)

    def test_it_only_warns_if_it_may_not_check(self):
        self.serve_with_tokens("roles/pubsub.subscriber", "roles/pubsub.publisher")
        self.subscription(["bad"])
        self.environment["SLUICE_TOKEN_FILE"] = "worker"
        self.spawn("consume", "jobs", "--dead-letter", "dead", "--max-attempts", 5, "--", "sh", "-c", "exit 65")
        self.wait_for("moved to")
        self.assertIn("cannot check", self.read("out"))

    def test_it_keeps_a_message_if_it_may_not_check_a_topic_that_would_discard_it(self):
        """The subscription lacks the policy that the consumer assumes, so only the consumer can move the message."""
        self.serve_with_tokens("roles/pubsub.subscriber", "roles/pubsub.publisher")
        self.sluice("topics", "create", "jobs", "dead")
        self.sluice("subscriptions", "create", "jobs", "--topic", "jobs", "--enable-message-ordering")
        self.sluice("publish", "jobs", "--ordering-key", "key", "bad")
        self.environment["SLUICE_TOKEN_FILE"] = "worker"
        self.spawn("consume", "jobs", "--dead-letter", "dead", "--max-attempts", 5, "--backoff", "100ms", "--", "sh", "-c", "exit 65")
        self.wait_for("exit code 65")
        self.assertIn("would discard a dead letter", self.read("out"))
        self.environment["SLUICE_TOKEN_FILE"] = "admin"
        self.sluice("subscriptions", "create", "dead", "--topic", "dead")
        self.wait_for("moved to")
        self.assertIn("bad", self.sluice("pull", "dead", "--ack").stdout)

    def test_a_refused_dead_letter_does_not_fail_the_others_in_its_batch(self):
        self.serve()
        self.sluice("topics", "create", "jobs", "dead")
        self.sluice("subscriptions", "create", "dead", "--topic", "dead", "--message-filter", "attributes:wanted")
        self.sluice("subscriptions", "create", "jobs", "--topic", "jobs", "--dead-letter-topic", "dead")
        self.sluice("publish", "jobs", "other")
        self.sluice("publish", "jobs", "--attribute", "wanted=1", "wanted")
        self.spawn("consume", "jobs", "--workers", 2, "--backoff", "100ms", "--", "sh", "-c", "cat >>runs; exit 65")
        self.wait_for("would discard a dead letter")
        wait_until(lambda: self.backlog("dead") == 1, SOON, lambda: self.read("out"))
        self.assertEqual(self.read("runs").count("wanted"), 1)

    def test_until_empty_relies_on_silence_if_it_may_not_ask_for_the_backlog(self):
        self.serve_with_tokens("roles/pubsub.subscriber")
        self.subscription(["failed", "a"], "--min-retry-delay", "600s")
        self.sluice("pull", "jobs", "--nack", "--limit", 1)
        self.environment["SLUICE_TOKEN_FILE"] = "worker"
        self.assertRegex(self.sluice(*UNTIL_EMPTY, "--", "true").stderr, ": 1 done\n$")
        sink = self.sluice("sink", "--from", "pubsub:jobs", "--until-empty", "--queue", "orders", "--http.url", NOWHERE)
        self.assertNotRegex(sink.stderr, "waiting|left")

    def test_it_notices_more_attempts(self):
        self.serve()
        self.subscription([], "--enable-message-ordering")
        self.spawn("consume", "jobs", "--backoff", "0s", "--", "sh", "-c", 'test "$SLUICE_ATTEMPT" = 7 && echo succeeded')
        self.wait_for("consuming")
        self.sluice("subscriptions", "update", "jobs", "--max-delivery-attempts", 100)
        self.sluice("publish", "jobs", "--ordering-key", "key", "slow")
        self.wait_for("succeeded")
        self.assertEqual(self.backlog("dead"), 0)

    def test_it_continues_with_a_rotated_token(self):
        self.serve_with_tokens()
        self.subscription(["before"])
        process = self.spawn("consume", "jobs", "--", "cat")
        self.wait_for("before")
        old = self.read("admin").strip()
        (self.folder / "next").rename(self.folder / "admin")
        self.sluice("token", "revoke", old, "--file", "tokens")
        self.wait_for("access_source_reloaded", "data.out")
        self.sluice("publish", "jobs", "after")
        wait_until(lambda: self.rows("explain", "subscriptions/jobs")[0]["backlog"] == 0, SOON, lambda: self.read("out"))
        self.assertIsNone(process.poll())

    def test_a_command_that_outlasts_its_lease_finishes_once(self):
        self.serve()
        self.subscription(["slow"])
        process = self.spawn("consume", "jobs", "--lease", "10s", "--max-lease", "10s", "--until-empty", "--",
                             "sh", "-c", "echo started >>runs; until grep -q expired out; do sleep 0.2; done; "
                             "sleep 2; echo finished >>runs")
        self.assertEqual(process.wait(4 * SOON), 0)
        self.assertEqual((self.read("runs"), self.backlog("jobs"), self.backlog("dead")), ("started\nfinished\n", 0, 0))
