# SPDX-License-Identifier: Apache-2.0
"""The help of the program, and of its two commands with many flags."""

import pathlib
import re
import shlex

from commands import CommandTest

ROOT = pathlib.Path(__file__).resolve().parents[2]


class Help(CommandTest):
    def lines(self, *words):
        lines = self.sluice(*words).stdout.splitlines()
        self.assertLessEqual(max(map(len, lines)), 80, words)
        return lines

    def test_the_commands_are_grouped(self):
        text = "\n".join(self.lines("--help"))
        self.assertRegex(text, r"(?s)Subcommands:\n Server:\n  serve .*Messages:\n  topics ")
        known = re.search("expected one of (.*)", self.sluice(code=2).stderr)[1].split(", ")
        self.assertCountEqual(re.findall(r"^  (\w+) ", text, re.M), known)

    def test_the_short_help_fits_on_one_screen_and_its_examples_run(self):
        serve, sink = self.lines("serve", "-h"), self.lines("sink", "-h")
        self.assertLessEqual(max(len(serve), len(sink)), 24)
        self.assertRegex("\n".join(serve), r"--listen .*127.0.0.1:8085.*\n.*--data-dir .*sluice-data")
        serve_example, sink_example = (shlex.split(lines[lines.index("Example:") + 1]) for lines in (serve, sink))
        self.serve(*serve_example[2:])
        self.sluice("queues", "pause", "mail")
        (self.folder / "orders.csv").write_text("id\n17\n")
        self.sluice(*sink_example[1:])
        self.assertIn("https://a.test/17", self.sluice("tasks", "list", "mail", "--json").stdout)

    def test_the_help_shows_every_name_of_a_flag(self):
        self.assertRegex(self.sluice("sink", "--help").stdout, r"--endpoint \S+\s+The same as --server")
        self.assertIn("--no-ordered", self.sluice("queues", "create", "--help").stdout)

    def test_the_help_of_a_runner_names_the_exit_codes_and_every_variable_of_its_command(self):
        self.serve("--topics", "events:jobs")
        self.sluice("publish", "events", "one", "--attribute", "name=value")
        self.sluice("work", "enqueue", "--store", "queue", "one")
        for runner, source in (["consume"], ["jobs", "--idle", "1s"]), (["work", "run"], ["--store", "queue"]):
            printed = self.sluice(*runner, *source, "--until-empty", "--", "sh", "-c", "env").stdout
            variables = set(re.findall(r"^(SLUICE_\w+)=", printed, re.M)) - set(self.environment)
            self.assertIn("SLUICE_ATTEMPT", variables)
            self.assertLessEqual({"65", "75", *variables}, set(re.findall(r"\w+", self.sluice(*runner, "--help").stdout)))

    def test_the_help_names_side_effects(self):
        for command, effect in (("queues update", "changes the burst size"), ("subscriptions update", "the token and noWrapper"),
                                ("jobs update", "the token and its audience"), ("restore", "zeros in place of missing data")):
            text = " ".join(self.sluice(*command.split(), "--help").stdout.split())
            self.assertIn(effect, text)
            self.assertNotIn("unchanged", text)

    def test_the_long_help_has_every_setting_of_the_manual_below_a_topic(self):
        text = "\n".join(self.lines("serve", "--help"))
        manual = (ROOT / "docs/reference/server-options.md").read_text()
        flags = re.findall(r"^  --([\w-]+)", text, re.M)
        keys = {re.sub("[._]", "-", key) for key in re.findall(r"^\| `([\w.]+)` \|[^|\n]*\|.*\|.*\|$", manual, re.M)}
        self.assertEqual((set(flags) - keys, len(flags)), ({"check", "help"}, len(set(flags))))
        self.assertGreater(len(flags), 110)
        self.assertIn("--dispatch-throttle[=false]", text)
        # A flag that no topic names would appear below the last one.
        for command, prefix in ("serve", "limits-"), ("sink", "sink."):
            last_topic = "\n".join(self.lines(command, "--help")).split("\n\n")[-1]
            self.assertEqual([flag for flag in re.findall(r"^  --(\S+)", last_topic, re.M) if not flag.startswith(prefix)], [])
