# SPDX-License-Identifier: Apache-2.0
"""What a stop, a restart or a reload may change, and a start with held deliveries."""

import datetime
import json
import re
import signal
import subprocess
import threading

from commands import NOWHERE, CommandTest
from pubsub import SOON, metric
from server import Target, wait_until


class Declarations(CommandTest):
    def show(self, kind, name):
        return self.call("GET", f"/v1/projects/local/{kind}/{name}")

    def reload(self, config):
        before = self.read("data.out").count("queues_reloaded")
        self.write("sluice.yaml", json.dumps(config))
        self.server.process.send_signal(signal.SIGHUP)
        wait_until(lambda: self.read("data.out").count("queues_reloaded") > before, SOON, self.server.output)

    def test_a_flag_changes_only_the_settings_that_it_states(self):
        self.serve()
        self.subscription([], "--enable-message-ordering", "--message-retention-duration", "30d", "--ack-deadline", "20s")
        self.sluice("topics", "update", "jobs", "--message-retention-duration", "3d")
        topic, subscription = self.show("topics", "jobs"), self.show("subscriptions", "jobs")
        for _ in range(3):
            self.serve("--topics", "jobs:jobs")
            self.assertEqual((self.show("topics", "jobs"), self.show("subscriptions", "jobs")), (topic, subscription))
        self.assertEqual(self.read("data.out").count("resource_updated"), 0)
        self.serve("--topics", "jobs:jobs~60")
        self.assertEqual(self.show("subscriptions", "jobs"), {**subscription, "ackDeadlineSeconds": 60})
        self.wait_for("ack_deadline_seconds 20 -> 60", "data.out")

    def test_a_declared_subscription_expires_only_by_its_entry_and_the_log_hides_its_endpoint(self):
        config = {"topics": [{"name": "jobs"}, {"name": "dead"}],
                  "subscriptions": [{"name": "jobs", "topic": "jobs", "deadLetterPolicy": {"deadLetterTopic": "dead"},
                                     "expirationPolicy": {"ttl": "864000s"}},
                                    {"name": "dead", "topic": "dead", "expirationPolicy": {}}]}
        self.serve("--virtual-time", "--config", self.write("sluice.yaml", json.dumps(config)))
        self.sluice("subscriptions", "update", "dead", "--push-endpoint", "https://hooks.test/secret")
        self.reload(config)
        self.wait_for("https://hooks.test/...", "data.out")
        self.assertNotRegex(self.read("data.out"), "secret|dead_letters_unread")
        self.call("POST", "/admin/v1/time:advance", {"by": "40d"})
        wait_until(lambda: len(self.rows("subscriptions", "list")) < 2, SOON, self.server.output)
        self.assertEqual(self.show("subscriptions", "dead")["pushConfig"]["pushEndpoint"], "https://hooks.test/secret")

    def test_only_an_entry_that_names_a_retention_shortens_it(self):
        def config(**settings):
            return {"topics": [{"name": "orders", **settings}],
                    "subscriptions": [{"name": name, "topic": "orders", **settings} for name in ("long", "short")]}

        def retentions():
            resources = self.show("topics", "orders"), self.show("subscriptions", "long"), self.show("subscriptions", "short")
            return [int(each.get("messageRetentionDuration", "0s")[:-1]) // 86400 for each in resources]

        flags = "--config", self.write("sluice.yaml", json.dumps(config()))
        self.serve(*flags)
        for kind, name, retention in ("topics", "orders", "3d"), ("subscriptions", "long", "31d"), ("subscriptions", "short", "1d"):
            self.sluice(kind, "update", name, "--message-retention-duration", retention)
        self.write("sluice.yaml", json.dumps(config(labels={"team": "shop"})))
        self.serve(*flags)
        self.assertEqual((retentions(), self.show("topics", "orders")["labels"]), ([3, 31, 1], {"team": "shop"}))
        for edit, days in ((config(messageRetentionDuration="2d"), [2, 2, 2]), (config(), [2, 7, 7]),
                           (config(messageRetentionDuration="9d"), [9, 9, 9]), (config(), [9, 9, 9])):
            self.reload(edit)
            self.assertEqual(retentions(), days)

    def test_a_crash_keeps_the_changes_to_each_kind_of_resource_and_only_a_reload_on_request_undoes_them(self):
        definition = '{"type": "record", "name": "Order", "fields": []%s}'
        config = {"queues": [{"name": "mail", "rate": "5/s"}, {"name": "held", "state": "PAUSED"}],
                  "schemas": [{"name": "order", "type": "AVRO", "definition": definition % ""}],
                  "topics": [{"name": "orders", "messageRetentionDuration": "3d"}, {"name": "dead"}],
                  "subscriptions": [{"name": "billing", "topic": "orders"}, {"name": "dead", "topic": "dead"}],
                  "jobs": [{"name": "report", "schedule": "0 3 * * *", "pubsubTarget": {"topicName": "orders", "data": "eA=="}}]}
        flags = "--config", self.write("sluice.yaml", json.dumps({**config, "reapply": True}))
        self.serve(*flags)
        self.sluice("queues", "update", "mail", "--max-dispatches-per-second", "1", "--max-attempts", "3")
        self.sluice("queues", "resume", "held")
        schema = {"name": "projects/local/schemas/order", "type": "AVRO", "definition": definition % ', "doc": "new"'}
        self.call("POST", f"/v1/{schema['name']}:commit", {"schema": schema})
        self.sluice("topics", "update", "orders", "--message-retention-duration", "4d")
        self.sluice("subscriptions", "update", "billing", "--dead-letter-topic", "dead")
        self.sluice("subscriptions", "delete", "dead")
        self.call("PATCH", "/v1/projects/local/locations/local/jobs/report?updateMask=schedule", {"schedule": "0 4 * * *"})

        def logged(event):
            return re.findall(rf"INFO (?:queue|resource)_{event} \S*/(\w+/\w+)", self.read("data.out"))

        self.server.kill()
        self.server.start()
        self.assertEqual(logged("differs"), ["queues/mail", "queues/held", "schemas/order", "topics/orders", "subscriptions/billing", "jobs/report"])
        self.reload(config)
        self.assertEqual((logged("updated"), logged("created").count("subscriptions/dead")), ([], 2))
        self.reload({**config, "reapply": True})
        self.assertEqual(logged("updated"), ["queues/mail", "queues/held", "schemas/order", "topics/orders", "jobs/report"])
        self.assertIn("deadLetterPolicy", self.show("subscriptions", "billing"))

    def test_a_refused_entry_raises_the_alert_and_is_tried_again(self):
        early = {"topics": [{"name": "orders"}],
                 "subscriptions": [{"name": "billing", "topic": "orders", "deadLetterPolicy": {"deadLetterTopic": "later"}}]}
        self.serve("--config", self.write("sluice.yaml", json.dumps(early)))
        self.assertEqual(metric(self.server, "sluice_reload_failed", "config"), 1)
        self.sluice("topics", "create", "later")
        self.reload(early)
        self.assertIn("later", self.show("subscriptions", "billing")["deadLetterPolicy"]["deadLetterTopic"])
        self.assertEqual(metric(self.server, "sluice_reload_failed", "config"), 0)

    def test_the_own_topic_is_refused_as_a_new_dead_letter_topic_outside_strict_mode(self):
        def config(*names):
            return {"topics": [{"name": "orders"}, {"name": "dead"}],
                    "subscriptions": [{"name": name, "topic": "orders", "deadLetterPolicy": {"deadLetterTopic": "orders"}} for name in names]}

        def letter_topic(name):
            return self.show("subscriptions", name).get("deadLetterPolicy", {}).get("deadLetterTopic", "").rpartition("/")[2]

        flags = "--config", self.write("sluice.yaml", json.dumps(config("old")))
        self.serve("--strict", *flags)
        self.serve(*flags)
        self.sluice("subscriptions", "update", "old", "--ack-deadline", "20s", "--max-delivery-attempts", "7", "--dead-letter-topic", "orders")
        self.assertEqual((letter_topic("old"), self.show("subscriptions", "old")["ackDeadlineSeconds"]), ("orders", 20))

        self.sluice("subscriptions", "create", "plain", "--topic", "orders")
        for verb in ("create", "new", "--topic", "orders"), ("update", "plain"):
            self.assertIn("own topic", self.sluice("subscriptions", *verb, "--dead-letter-topic", "orders", code=2).stderr)
        self.reload(config("old", "plain", "new"))
        for name in "plain", "new":
            self.wait_for(f"subscriptions/{name}: dead_letter_policy.dead_letter_topic is the subscription's own topic", "data.out")
        self.assertEqual((letter_topic("old"), letter_topic("plain")), ("orders", ""))
        self.assertEqual(len(self.rows("subscriptions", "list")), 2)

        self.sluice("subscriptions", "update", "old", "--dead-letter-topic", "dead")
        self.assertIn("own topic", self.sluice("subscriptions", "update", "old", "--dead-letter-topic", "orders", code=2).stderr)
        # A new topic with the name of the deleted one does not deliver to the subscription.
        self.call("DELETE", "/v1/projects/local/topics/orders")
        self.sluice("topics", "create", "orders")
        self.sluice("subscriptions", "update", "plain", "--dead-letter-topic", "orders")

    def test_in_strict_mode_a_declared_subscription_expires_once_its_declaration_is_removed(self):
        self.serve("--virtual-time", "--strict")
        self.subscription([])
        topics = {"topics": [{"name": "dead"}]}
        config = self.write("sluice.yaml", json.dumps({**topics, "subscriptions": [{"name": "dead", "topic": "dead"}]}))
        self.serve("--virtual-time", "--strict", "--config", config, "--topics", "jobs:flagged")

        def remaining_after_expiry_of(name):
            self.call("POST", "/admin/v1/time:advance", {"by": "40d"})
            self.wait_for(f"subscription_expired subscription=projects/local/subscriptions/{name}", "data.out")
            return [row["name"].split("/")[-1] for row in self.rows("subscriptions", "list")]
        self.assertEqual(remaining_after_expiry_of("jobs"), ["dead", "flagged"])
        self.reload({"topics": [{"name": "dead"}, {"name": "marker"}]})
        self.wait_for("topics/marker", "data.out")
        self.assertEqual(remaining_after_expiry_of("dead"), ["flagged"])

    def test_an_expired_task_is_kept_and_logged(self):
        self.serve("--virtual-time")
        self.paused_queue("mail")
        self.sluice("tasks", "create", "mail", "http://paused.test", "--id", "invoice")
        self.call("POST", "/admin/v1/time:advance", {"by": "32d"})
        self.wait_for("task=invoice attempts=0 kept=true", "data.out")
        self.assertIn("expired before its first attempt", self.sluice("explain", "queues/mail/tasks/invoice").stdout)
        self.assertIn("invoice", self.sluice("tasks", "dead-letters", "list", "mail").stdout)
        self.assertNotIn("task_gave_up", self.read("data.out"))

    def test_a_reload_resumes_a_queue_only_on_request(self):
        running = {"queues": [{"name": "mail", "state": "RUNNING"}]}
        self.serve("--config", self.write("sluice.yaml", json.dumps(running)))
        for config, state in ((running, "PAUSED"), ({**running, "resume_paused_queues": True}, "RUNNING"),
                              ({"queues": [{"name": "mail", "state": "PAUSED"}]}, "PAUSED"), (running, "RUNNING")):
            self.sluice("queues", "pause", "mail")
            self.reload(config)
            self.assertEqual(self.rows("queues", "list")[0]["state"], state, config)


class Checks(CommandTest):
    def check(self, text, *flags, code=0):
        return self.sluice("serve", "--check", "--config", self.write("sluice.yaml", text), *flags, code=code).stderr

    def test_the_variable_may_not_bypass_the_volume_that_the_file_names(self):
        (self.folder / "volume").mkdir()
        self.environment["SLUICE_DATA_DIR"] = str(self.folder / "data")
        self.assertRegex(self.check("data_dir: volume", code=2), "volume, but the variable SLUICE_DATA_DIR names .*/data")
        self.check("data_dir: volume", "--data-dir", "volume")
        self.serve()
        self.server.stop()
        self.assertRegex(self.check("data_dir: volume"), "WARN.*SLUICE_DATA_DIR overrides it")

    def warned(self, event, config, *flags):
        """The queues or subscriptions that the check of the stopped server's data names in `event`."""
        output = self.check(json.dumps(config), "--data-dir", "data", *flags)
        return re.findall(rf"WARN {event} (?:queue|subscription)=\S*/(\w+)", output)

    def test_it_names_the_undeclared_subscriptions_that_expire_after_31_days(self):
        self.serve("--topics", "orders")
        for name, period in {"old": "31d", "declared": "31d", "chosen": "30d", "lasting": "never"}.items():
            self.sluice("subscriptions", "create", name, "--topic", "orders", "--expiration-period", period)
        self.server.stop()
        event = "subscription_will_expire"
        self.assertEqual(self.warned(event, {}), ["declared", "old"])
        self.assertEqual(self.warned(event, {"subscriptions": [{"name": "declared", "topic": "orders"}]}), ["old"])
        self.assertEqual(self.warned(event, {}, "--topics", "orders:declared"), ["old"])
        self.assertEqual(self.warned(event, {}, "--strict"), [])

    def test_it_does_not_say_that_a_collector_of_dead_letters_expires(self):
        self.serve("--topics", "orders,failed")
        self.sluice("subscriptions", "create", "collector", "--topic", "failed", "--expiration-period", "31d")
        self.sluice("subscriptions", "create", "billing", "--topic", "orders", "--expiration-period", "31d",
                    "--dead-letter-topic", "failed")
        self.server.stop()
        self.assertEqual(self.warned("subscription_will_expire", {}), ["billing"])

    def test_it_names_the_dead_letter_topics_that_keep_nothing(self):
        self.serve("--topics", "orders,bare,read:reader,retaining,renewed:orphan")
        self.sluice("topics", "update", "retaining", "--message-retention-duration", "10m")
        self.sluice("topics", "delete", "renewed")
        self.sluice("topics", "create", "renewed")
        for topic in "bare", "read", "retaining", "renewed":
            self.sluice("subscriptions", "create", f"to_{topic}", "--topic", "orders", "--dead-letter-topic", topic)
        self.server.stop()
        event = "dead_letters_unread"
        self.assertEqual(self.warned(event, {}), ["to_bare", "to_renewed"])
        for cure in ({"subscriptions": [{"name": "new", "topic": "bare"}]},
                     {"topics": [{"name": "bare", "messageRetentionDuration": "600s"}]},
                     {"subscriptions": [{"name": "to_bare", "topic": "orders", "deadLetterPolicy": {"deadLetterTopic": "read"}}]}):
            self.assertEqual(self.warned(event, cure), ["to_renewed"], cure)
        self.assertEqual(self.warned(event, {}, "--topics", "orders:to_bare"), ["to_bare", "to_renewed"])
        self.assertEqual(self.warned(event, {"pubsub": {"topic_retention_default": "1h"}}), [])

    def plan(self, config, *flags, code=0):
        path = self.write("sluice.yaml", json.dumps(config))
        return self.sluice("serve", "--check", "--config", path, "--data-dir", "data", *flags, code=code).stdout

    def test_it_refuses_what_the_running_server_would_refuse_and_a_start_goes_on(self):
        self.serve()
        self.sluice("queues", "create", "mail", "--ordered", "--max-backoff", "10s")
        self.sluice("queues", "create", "hooks")
        self.sluice("keys", "update", "hooks", "acme", "--rate", "1/s")
        for entry, is_refused in (({}, False),
                                  ({"retry_config": {"min_backoff": "10s"}}, False),
                                  ({"flow_control": {"concurrency": 4}}, True),
                                  ({"flow_control": {"concurrency": 4, "ordered": False}}, False),
                                  ({"name": "hooks", "flow_control": {"mode": "off"}}, True),
                                  ({"retry_config": {"min_backoff": "20s"}}, True)):
            with self.subTest(entry):
                self.assertEqual("! refuse" in self.plan({"queues": [{"name": "mail", **entry}]}, code=2 * is_refused), is_refused)
        self.serve("--config", str(self.folder / "sluice.yaml"))
        self.wait_for("queue_not_applied", "data.out")

    def test_it_sees_the_latest_change_while_the_server_keeps_writing(self):
        self.serve()
        self.sluice("queues", "create", "busy", "--max-attempts", "-1", "--min-backoff", "1ms", "--max-backoff", "1ms")
        target = self.enterContext(Target(lambda _: 500))
        self.sluice("tasks", "create", "busy", target.url)
        self.sluice("queues", "create", "mail")
        for attempts in range(2, 12):
            self.sluice("queues", "update", "mail", "--max-attempts", str(attempts))
            self.assertIn(f"max_attempts {attempts} -> 50", self.plan({"queues": [{"name": "mail", "retry_config": {"max_attempts": 50}}]}))

    def test_it_refuses_an_edit_that_keeps_a_signing_secret_that_is_gone(self):
        secrets = "--dispatch-signing-secrets", self.write("secrets", "ours projects/*/locations/*/queues/* whsec_" + "A" * 32 + "\n")
        self.serve(*secrets)
        self.sluice("queues", "create", "mail", "--sign", "ours")
        self.server.stop()
        config = {"queues": [{"name": "mail", "history": "basic"}]}
        self.assertIn("1 to change", self.plan(config, *secrets))
        self.assertIn("1 refused", self.plan(config, code=2))
        self.assertIn("1 to change", self.plan({"queues": [{"name": "mail", "sign": ""}]}))

    def test_a_subscription_that_has_left_the_file_is_named_with_its_backlog(self):
        def config(name):
            return {"topics": [{"name": "orders"}], "subscriptions": [{"name": name, "topic": "orders"}]}

        flags = "--config", self.write("sluice.yaml", json.dumps(config("billing")))
        self.serve(*flags)
        for _ in range(3):
            self.sluice("publish", "orders", "hello")
        why = "it has left the file, and stays with its backlog of 3 messages until you delete it"
        self.assertEqual(self.plan(config("billing2")).splitlines()[:4], [
            "+ create  projects/local/subscriptions/billing2", "? keep    projects/local/subscriptions/billing", f"    {why}",
            "plan: 1 to create, 0 to change, 0 to rename, 0 to delete, 0 refused"])
        self.assertEqual(len(self.rows("subscriptions", "list")), 1)
        self.serve(*flags)
        self.assertRegex(self.read("data.out"), f"WARN resource_undeclared name=projects/local/subscriptions/billing .*{why}")

    def test_the_manuals_example_of_backups_to_a_bucket_gets_no_warning(self):
        bucket = "backup: {to: 'gs://backups/sluice'}"  # a check opens no connection
        self.assertNotIn("WARN", self.check(bucket))

    def test_a_second_list_may_not_replace_the_first(self):
        self.assertIn("dispatch.deny: would replace the list in line 1",
                      self.check("dispatch: {deny: [a.test]}\ndispatch.deny: [b.test]\n", code=2))


class Stops(CommandTest):
    def stop_with_open_requests(self, grace, tasks, is_answered):
        """Stops a server while a push and some tasks wait for their handler, and returns its log."""
        may_answer = threading.Event()
        target = self.enterContext(Target(lambda _: may_answer.wait(4 * SOON) and 200))
        self.addCleanup(may_answer.set)
        self.serve("--queues", "mail", "--topics", "orders", "--shutdown-grace", grace)
        self.sluice("subscriptions", "create", "push", "--topic", "orders", "--push-endpoint", target.url, "--ack-deadline", "600s")
        self.sluice("publish", "orders", "hello")
        for _ in range(tasks):
            self.sluice("tasks", "create", "mail", target.url)
        wait_until(lambda: target.open_now == tasks + 1, SOON, self.server.output)
        self.server.process.terminate()
        if is_answered:
            with self.assertRaises(subprocess.TimeoutExpired):
                self.server.process.wait(1)
            may_answer.set()
        self.assertEqual(self.server.process.wait(2 * SOON), 0)
        return self.read("data.out")

    def test_a_stop_reports_the_requests_that_it_abandons(self):
        self.assertRegex(self.stop_with_open_requests("100ms", tasks=2, is_answered=False),
                         "WARN.* attempts_abandoned attempts=2 pushes=1 shutdown_grace=100ms")

    def test_a_stop_waits_for_a_push(self):
        self.assertNotIn("attempts_abandoned", self.stop_with_open_requests("60s", tasks=0, is_answered=True))
        self.server = None
        self.serve("--hold-deliveries")
        self.assertEqual(self.backlog("push"), 0)


class HeldDeliveries(CommandTest):
    def test_nothing_is_sent_until_a_start_without_the_flag(self):
        target = Target()
        self.addCleanup(target.close)
        self.serve("--hold-deliveries", "--queues", "mail", "--topics", "orders")
        self.sluice("subscriptions", "create", "push", "--topic", "orders", "--push-endpoint", target.url)
        self.sluice("publish", "orders", "hello")
        for name in ("held", "forced"):
            self.sluice("tasks", "create", "mail", target.url, "--id", name, "--body-raw", name)
        self.serve("--hold-deliveries")
        self.sluice("jobs", "create", "report", "--schedule", "0 0 1 1 *", "--url", target.url)
        self.sluice("jobs", "run", "report")
        self.sluice("tasks", "run", "mail/forced")
        wait_until(lambda: len(self.tasks("mail")) < 2, SOON, self.server.output)
        self.assertEqual(target.bodies(), [b"forced"])
        self.serve()
        wait_until(lambda: target.count() == 4, SOON, self.server.output)


class Reminders(CommandTest):
    def advance(self, by):
        return datetime.datetime.fromisoformat(self.call("POST", "/admin/v1/time:advance", {"by": by})["now"])

    def test_a_reminder_for_300_days_ahead_survives_a_restart_and_arrives_on_time(self):
        target = self.enterContext(Target())
        self.serve("--virtual-time", "--queues", "reminders")
        due = self.advance("1s") + datetime.timedelta(days=300)
        create = "tasks", "create", "reminders", target.url, "--schedule-time", due.isoformat()
        self.assertIn("--task-ttl 301d", self.sluice(*create, code=2).stderr)
        self.sluice("queues", "update", "reminders", "--task-ttl", "301d")
        self.sluice(*create)
        self.advance("100d")
        self.server.kill()
        self.environment["SLUICE_SERVER"] = self.server.start().address
        left = due - self.advance("1s")
        for seconds, arrived in (int(left.total_seconds()) - 1, 0), (2, 1):
            self.advance(f"{seconds}s")
            self.sluice("wait", "--ignore-scheduled")
            self.assertEqual(target.count(), arrived)
        self.assertNotIn("task_expires_before_due", self.server.whole_output())

    def test_tasks_that_will_expire_before_they_are_due_get_one_warning_a_minute(self):
        self.serve("--virtual-time", "--queues", "reminders", "--limits-schedule-ahead-max", "400d")
        for task, delay in ("fits", "30d"), ("first", "90d"), ("second", "90d"):
            self.sluice("tasks", "create", "reminders", NOWHERE, "--id", task, "--delay", delay)
        self.advance("1m")
        self.sluice("tasks", "create", "reminders", NOWHERE, "--id", "third", "--delay", "90d")
        self.server.stop()
        self.assertEqual(re.findall(r"task_expires_before_due .*task (\w+) is due.*--task-ttl", self.server.whole_output()), ["first", "third"])

    def lowered_queues(self):
        self.server.stop()
        return re.findall(r"WARN task_ttl_lowered \S*/queues/(\w+)", self.server.whole_output())

    def test_only_a_lower_ttl_on_a_queue_with_tasks_gets_a_warning(self):
        self.serve()
        for queue, ttl in ("empty", "20d"), ("raised", "40d"), ("lowered", "20d"):
            self.paused_queue(queue)
            if queue != "empty":
                self.sluice("tasks", "create", queue, NOWHERE)
            self.sluice("queues", "update", queue, "--task-ttl", ttl)
        self.assertEqual(self.lowered_queues(), ["lowered"])

    def test_a_start_warns_if_the_configuration_file_lowers_the_ttl(self):
        config = self.write("sluice.yaml", "queues: [{name: reminders, task_ttl: 100d}]")
        self.serve("--config", config)
        self.sluice("queues", "update", "reminders", "--task-ttl", "302d")
        self.sluice("tasks", "create", "reminders", NOWHERE, "--delay", "300d")
        for ttl in "100d", "101d", "101d":  # only the edit lowers it
            self.serve("--config", self.write("sluice.yaml", f"queues: [{{name: reminders, task_ttl: {ttl}}}]"))
        self.assertEqual(self.lowered_queues(), ["reminders"])

    def test_explain_says_if_a_task_will_expire_before_it_is_due(self):
        self.serve("--queues", "reminders")
        self.sluice("tasks", "create", "reminders", NOWHERE, "--id", "renewal", "--delay", "25d")
        explain = "explain", "queues/reminders/tasks/renewal"
        for ttl, is_doomed in ("20d", True), ("26d", False):
            self.sluice("queues", "update", "reminders", "--task-ttl", ttl)
            self.assertEqual("EXPIRES_BEFORE_DUE" in self.sluice(*explain, "--json").stdout, is_doomed)
            self.assertEqual("before it is due" in self.sluice(*explain).stdout, is_doomed)
