# SPDX-License-Identifier: Apache-2.0
"""Sluice's own options of a queue have flags and keys, and none is lost without a warning."""

import json
import re

from commands import NOWHERE, QUEUES, CommandTest
from pubsub import SOON, http_call
from server import wait_until

FLOW, QUEUE, SIGN = "Sluice-Flow-Control", "Sluice-Queue", "Sluice-Sign"


class QueueOptions(CommandTest):
    def stored(self, name="hooks"):
        return self.call("GET", f"/v2/{QUEUES}/{name}")

    def overrides(self, name="hooks"):
        found = self.stored(name).get("httpTarget", {}).get("headerOverrides", [])
        return {each["header"]["key"]: each["header"]["value"] for each in found}

    def create_with(self, headers):
        overrides = [{"header": {"key": key, "value": value}} for key, value in headers.items()]
        self.call("POST", f"/v2/{QUEUES}", {"name": f"{QUEUES}/hooks", "httpTarget": {"headerOverrides": overrides}})

    def update(self, *flags, code=0):
        return self.sluice("queues", "update", "hooks", *flags, code=code).stderr

    def test_features_of_the_configuration_file_are_no_difference_to_warn_of(self):
        secrets = self.write("secrets", "default * " + self.sluice("secret", "create").stdout)
        queue = {"name": "hooks", "preset": "webhooks", "state": "PAUSED"}
        config = self.write("c.yaml", json.dumps({"dispatch": {"signing_secrets": str(secrets)}, "queues": [queue]}))
        self.assertNotIn("google_would", self.sluice("serve", "--check", "--config", config).stderr)
        self.serve("--config", config)
        for header in "Sluice-Key: acme", "Sluice-Sign: default":
            self.sluice("tasks", "create", "hooks", NOWHERE, "--header", header)
        self.server.stop()
        self.assertEqual(re.findall(r"google_would_differ .* rule=(\S+)", self.server.whole_output()), [])

    def test_order_is_turned_on_only_while_the_queue_is_empty(self):
        self.serve()
        self.paused_queue("hooks")
        self.sluice("tasks", "create", "hooks", NOWHERE, "--header", "Sluice-Key: acme")
        self.assertRegex(self.update("--ordered", "--max-attempts", "3", code=1), "has tasks.*`sluice tasks export`")
        target = {"httpTarget": {"headerOverrides": [{"header": {"key": FLOW, "value": "ordered"}}]}}
        _, response = http_call(self.server, "PATCH", f"/v2/{QUEUES}/hooks?updateMask=httpTarget.headerOverrides", target)
        self.assertEqual(response["error"]["status"], "FAILED_PRECONDITION")
        config = self.write("c.yaml", json.dumps({"queues": [{"name": "hooks", "flow_control": {"ordered": True}}]}))
        checked = self.sluice("serve", "--check", "--config", config, "--data-dir", "data", code=None)
        self.assertNotEqual(checked.returncode, 0)
        self.assertIn("order cannot be turned on", checked.stderr)
        self.serve("--config", config)
        self.wait_for("order cannot be turned on", "data.out")
        self.assertEqual((self.overrides(), self.stored()["retryConfig"]["maxAttempts"]), ({}, 100))
        self.sluice("queues", "purge", "hooks")
        self.update("--ordered")
        self.sluice("tasks", "create", "hooks", NOWHERE, "--header", "Sluice-Key: acme")
        self.assertTrue(self.rows("keys", "show", "hooks", "acme")[0]["ordered"])

    def test_a_feature_that_only_a_client_uses_is_a_difference(self):
        self.serve()
        self.paused_queue("hooks")
        self.sluice("tasks", "create", "hooks", NOWHERE, "--header", "Sluice-Key: acme")
        self.server.stop()
        self.assertIn("google_would_differ", self.server.whole_output())

    def test_each_flag_changes_one_option(self):
        secrets = self.write("secrets", "default * " + self.sluice("secret", "create").stdout)
        self.serve("--dispatch-signing-secrets", secrets, "--topics", "hook-events")
        self.create_with({"X-Team": "billing"})
        for flags in ("--key-rate 5/s", "--key-burst 2", "--key-concurrency 1", "--ordered", "--throttle queue",
                      "--flow-control-mode on", "--history full", "--dispatch-deadline 20s", "--events hook-events",
                      "--no-retry 410,422", "--user-agent Shop/1.0", "--sign default", "--dispatch-deadline 30s"):
            self.assertEqual(self.update(*flags.split()), "")
        self.assertEqual(self.overrides(), {
            "X-Team": "billing", FLOW: "rate=5/s burst=2 concurrency=1 ordered throttle=queue on", SIGN: "default",
            QUEUE: "history=full deadline=30s events=hook-events no-retry=410,422 user-agent=Shop/1.0"})

        shown = dict(line.split(None, 1) for line in self.sluice("queues", "show", "hooks").stdout.splitlines())
        self.assertEqual([shown[key] for key in ("flow_control.rate", "flow_control.ordered", "no_retry", "sign")],
                         ["5/s", "true", "410,422", "default"])
        self.assertNotIn("history", self.rows("queues", "show", "hooks")[0])

        self.assertEqual(self.update("--no-sign", "--no-ordered", "--key-rate", "default", "--events", "default"), "")
        self.assertEqual(self.overrides(), {"X-Team": "billing", FLOW: "burst=2 concurrency=1 throttle=queue on",
                                            QUEUE: "history=full deadline=30s no-retry=410,422 user-agent=Shop/1.0"})

    def test_turning_flow_control_off_names_the_options_that_it_removes(self):
        self.serve()
        self.create_with({FLOW: "rate=5/s ordered"})
        self.assertIn("turning flow control off has removed rate=5/s ordered,", self.update("--flow-control-mode", "off"))
        self.assertEqual(self.update("--flow-control-mode", "on") + self.update("--flow-control-mode", "off"), "")

    def test_an_invalid_option_is_refused_and_changes_nothing(self):
        self.serve()
        self.create_with({FLOW: "concurrency=2"})
        for flags, message in [(["--key-rate", "5/week"], "--key-rate: "), (["--history", ""], "the value is empty"),
                               (["--user-agent", "a history=full"], "must not contain spaces"),
                               (["--no-retry", "gone"], "--no-retry: "), (["--ordered"], "ordered cannot be combined"),
                               (["--sign", "a", "--no-sign"], "excludes"), (["--preset", "webhooks"], "--preset")]:
            with self.subTest(flags):
                self.assertIn(message, self.update("--dispatch-deadline", "30s", *flags, code=2))
        self.assertIn("nothing to update", self.update(code=2))
        self.assertEqual(self.overrides(), {FLOW: "concurrency=2"})

    def test_unknown_words_are_kept(self):
        self.serve("--strict")  # which stores any words
        self.create_with({QUEUE: "later=1 history=full"})
        self.update("--history", "default", "--dispatch-deadline", "30s")
        self.assertEqual(self.overrides(), {QUEUE: "later=1 deadline=30s"})

    def test_replacing_a_header_names_the_options_that_are_removed(self):
        self.serve()
        self.create_with({QUEUE: "deadline=20s history=full", FLOW: "rate=5/s burst=2"})
        self.assertIn("replacing Sluice-Queue has removed history=full;", self.update("--options", "deadline=30s"))
        self.assertEqual(self.overrides()[QUEUE], "deadline=30s")
        self.assertEqual(self.update("--history", "full", "--options", "deadline=40s"), "")
        self.assertEqual(self.overrides()[QUEUE], "deadline=40s history=full")
        self.assertIn("has removed rate=5/s burst=2;", self.update("--flow-control", "default"))

    def test_a_new_rate_keeps_a_chosen_burst_size(self):
        self.serve()
        self.sluice("queues", "create", "hooks")
        rate = "--max-dispatches-per-second"
        for flags in ([rate, "77"], [rate, "default"], [rate, "2", "--max-burst-size", "1"], ["--max-attempts", "3"]):
            self.assertEqual(self.update(*flags), "", flags)
        done = self.sluice("queues", "update", "hooks", rate, "1")
        self.assertEqual(done.stdout, f"{QUEUES}/hooks: updated\n")
        self.assertIn("keeps its burst size of 1; --max-burst-size default", done.stderr)
        self.assertEqual(self.stored()["rateLimits"]["maxBurstSize"], 1)
        self.assertEqual(self.update("--max-burst-size", "default"), "")
        self.assertEqual(self.stored()["rateLimits"]["maxBurstSize"], 10)
        self.assertEqual(self.update(rate, "500"), "")
        self.assertEqual(self.stored()["rateLimits"]["maxBurstSize"], 100)

    def test_an_unknown_header_gives_a_warning(self):
        self.serve()
        self.create_with({"Sluice-Flow-Controll": "on"})
        self.assertIn("did you mean Sluice-Flow-Control?", self.update("--max-attempts", "3"))
        self.sluice("queues", "pause", "hooks")
        create = ["tasks", "create", "hooks", NOWHERE, "--header"]
        self.assertIn("did you mean Sluice-Sign?", self.sluice(*create, "Sluice-Signature: hooks").stderr)
        self.assertEqual(self.sluice(*create, "sluice-key: acme").stderr, "")

    def test_the_preset_prints_what_it_chose(self):
        self.serve()
        done = self.sluice("queues", "create", "hooks", "more", "--preset", "webhooks")
        self.assertEqual(done.stdout.split(), [f"{QUEUES}/hooks", f"{QUEUES}/more"])
        self.assertEqual(done.stderr, "sluice: the preset webhooks chose --max-attempts 19 --min-backoff 5s --max-backoff 4h "
                                      "--key-concurrency 10 --dispatch-deadline 30s --history full --jitter\n")
        self.assertEqual(self.overrides("more"), {FLOW: "concurrency=10", QUEUE: "deadline=30s history=full jitter"})
        retry = self.stored()["retryConfig"]
        self.assertEqual((retry["maxAttempts"], retry["minBackoff"], retry["maxBackoff"]), (19, "5s", "14400s"))
        self.assertIn("webhooks", self.sluice("queues", "create", "other", "--preset", "mail", code=2).stderr)

    def test_other_flags_take_precedence_over_the_preset(self):
        self.serve()
        cases = [("--key-concurrency 2 --history default --no-jitter", {FLOW: "concurrency=2", QUEUE: "deadline=30s"}),
                 ("--ordered --options deadline=1m", {FLOW: "ordered", QUEUE: "deadline=1m history=full jitter"}),
                 ("--flow-control off --options default", {FLOW: "off"})]
        for number, (flags, expected) in enumerate(cases):
            with self.subTest(flags):
                done = self.sluice("queues", "create", f"q{number}", *flags.split(), "--preset", "webhooks")
                self.assertNotIn("--key-concurrency", done.stderr)
                self.assertEqual(self.overrides(f"q{number}"), expected)
        self.sluice("queues", "create", "hooks", "--preset", "webhooks", "--max-attempts", "3", "--max-backoff", "2s")
        retry = self.stored()["retryConfig"]
        self.assertEqual((retry["maxAttempts"], retry["minBackoff"], retry["maxBackoff"]), (3, "2s", "2s"))

    def test_the_command_the_file_and_the_console_have_the_same_preset(self):
        self.serve("--config", self.write("sluice.yaml", "queues: [{name: declared, preset: webhooks}]"))
        self.sluice("queues", "create", "hooks", "--preset", "webhooks")
        self.assertEqual({**self.stored("declared"), "name": ""}, {**self.stored(), "name": ""})
        [preset] = self.call("GET", "/admin/v1/presets")["presets"]
        retry = self.stored()["retryConfig"]
        self.assertEqual([preset[key] for key in ("name", "max_attempts", "min_backoff", "max_backoff", "header_overrides")],
                         ["webhooks", retry["maxAttempts"], retry["minBackoff"], retry["maxBackoff"], self.overrides()])

    def test_a_missing_events_topic_is_a_warning_until_it_is_created(self):
        file = self.write("sluice.yaml", "topics: [{name: alerts}]\nqueues: [{name: hooks, events: alert}, {name: fine, events: alerts}]")
        checked = self.sluice("serve", "--config", file, "--check").stderr
        self.serve("--config", file)
        self.wait_for("events_topic_missing", "data.out")
        for output in checked, self.read("data.out"):
            self.assertEqual(re.findall(r"WARN events_topic_missing queue=(\S+) topic=(\S+)", output),
                             [(f"{QUEUES}/hooks", "projects/local/topics/alert")])

        def explained(name):
            queue = self.call("GET", f"/admin/v1/explain/{QUEUES}/{name}")
            return queue["status"], [each["reason"] for each in queue["warnings"]]

        self.assertEqual([explained("hooks"), explained("fine")], [("HEALTHY", ["EVENTS_TOPIC_MISSING"]), ("HEALTHY", [])])
        self.assertIn("projects/local/topics/alert does not exist", self.sluice("explain", "queues/hooks").stdout)
        self.sluice("topics", "create", "alert")
        self.assertEqual(explained("hooks"), ("HEALTHY", []))

    def test_an_entry_with_a_target_keeps_signing_and_order(self):
        secrets = self.write("secrets", "hooks * " + self.sluice("secret", "create").stdout)
        config = {"dispatch": {"signing_secrets": str(secrets)},
                  "queues": [{"name": "hooks", "http_target": {"uri_override": {"path_override": {"path": "/v2"}}}}]}
        file = self.write("sluice.yaml", json.dumps(config))
        self.serve("--config", str(file))
        self.update("--sign", "hooks", "--ordered")
        self.serve("--config", str(file))
        self.assertEqual(self.overrides(), {"Sluice-Flow-Control": "ordered", "Sluice-Sign": "hooks"})

    def test_a_restart_keeps_the_options_that_were_changed_by_hand(self):
        config = {"topics": [{"name": "hook-events"}],
                  "queues": [{"name": "hooks", "history": "full", "events": "hook-events", "no_retry": [410, 422]},
                             {"name": "typo", "http_target": {"header_overrides": [{"header": {"key": "Sluice-Sing", "value": "a"}}]}}]}
        file = self.write("sluice.yaml", json.dumps(config))
        self.serve("--config", str(file))
        wait_until(lambda: "did you mean Sluice-Sign?" in self.server.output(), SOON, self.server.output)
        self.update("--history", "basic", "--dispatch-deadline", "30s")
        self.serve("--config", str(file))
        self.assertEqual(self.overrides(), {QUEUE: "history=basic events=hook-events no-retry=410,422 deadline=30s"})
