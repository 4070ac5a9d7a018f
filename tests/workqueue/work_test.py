# SPDX-License-Identifier: Apache-2.0
"""Tests `sluice work` as scripts use it: commands, exit codes, output, signals, bad input."""

import datetime
import json
import pathlib
import re
import signal
import subprocess
import tempfile
import time
import unittest

from calls import read_line, run_program
from options import BINARY
from server import wait_until
from terminal import Terminal

FAST = ("--backoff", "1s", "--later", "1s", "--lease", "5s")


def is_alive(pid):
    """Whether a process exists that has not ended."""
    try:
        return ") Z " not in pathlib.Path(f"/proc/{pid}/stat").read_text()
    except (FileNotFoundError, ProcessLookupError):
        return False


class WorkTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="sluice-work-")
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        self.store = self.folder / "queue"

    def work(self, *arguments, code=0, text=None, timeout=60):
        """Runs a command and returns its standard output; `arguments` begin with the subcommand."""
        command, *rest = arguments
        done = run_program(BINARY, "work", command, "--store", self.store, *rest, code=code, input=text, timeout=timeout)
        self.errors = done.stderr
        return done.stdout

    def script(self, body):
        """A program that runs `body`, with the key in $1."""
        path = self.folder / "script"
        path.write_text(f"#!/bin/sh\n{body}\n")
        path.chmod(0o755)
        return str(path)

    def listed(self):
        """(state, key) of all keys."""
        rows = [json.loads(line) for line in self.work("ls", "--json").splitlines()]
        return sorted((row["state"], row["key"]) for row in rows)

    def start(self, *arguments):
        process = subprocess.Popen([BINARY, "work", "run", "--store", str(self.store), *arguments],
                                   stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.addCleanup(process.stdout.close)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        self.assertIn("sluice: working on ", read_line(process.stdout))
        return process

    def on_terminal(self, *arguments, **options):
        terminal = Terminal([BINARY, "work", "run", "--store", str(self.store), *arguments], **options)
        self.addCleanup(terminal.close)
        return terminal

    def test_the_last_metrics_describe_the_end_of_the_run(self):
        for end in "--until-empty", "--max=3":
            self.work("enqueue", "a", "b", f"bad{end}")
            metrics = self.folder / "work.prom"
            self.work("run", end, "--metrics-file", str(metrics), "--", "sh", "-c", 'case $0 in bad*) exit 65; esac')
            gauges = re.findall(r"(?m)^workqueue_(queued|in_progress|dead_lettered)_keys\b.* (\d+)$", metrics.read_text())
            self.assertEqual(dict(gauges), {"queued": "0", "in_progress": "0", "dead_lettered": "1" if end == "--until-empty" else "2"})

    def test_keys_run_once_by_priority_and_age(self):
        for key in ("c", "a", "b", "a"):  # keys of one command may be of the same age
            self.work("enqueue", key)
        self.work("enqueue", "--priority", "5", "urgent")
        self.assertEqual(self.work("depth"), "4\n")
        output = self.work("run", "--concurrency", "1", "--max", "4", "--", "echo", "run")
        self.assertEqual(output, "run urgent\nrun c\nrun a\nrun b\n")
        self.assertEqual(self.work("depth"), "0\n")
        self.assertEqual(self.listed(), [])

    def test_lines_of_standard_input(self):
        self.work("enqueue", "-", text="one\r\n\ntwo\n" + "".join(f"k{i}\n" for i in range(2000)) + "last")
        self.assertEqual(self.work("depth"), "2003\n")
        self.assertEqual(self.work("depth", "--limit", "1500"), "1500\n")

    def test_the_keys_before_an_unreadable_line_are_queued(self):
        path = self.folder / "keys"
        path.write_text("one\ntwo\n" + "k" * 100_000)
        with path.open() as keys:  # A pipe would deliver the first lines early, and they would be stored at once.
            run_program(BINARY, "work", "enqueue", "--store", self.store, "-", stdin=keys, code=2)
        self.assertEqual(self.listed(), [("queued", "one"), ("queued", "two")])

    def test_keys_from_lines_are_trimmed_and_arguments_are_not(self):
        self.work("enqueue", "-", text="a b \n   \n\ta b\t\r\n")
        self.work("enqueue", " a b ")
        self.assertEqual(self.listed(), [("queued", " a b "), ("queued", "a b")])
        self.assertEqual(json.loads(self.work("get", "--json", " a b "))["key"], " a b ")

    def test_exit_codes_of_the_command(self):
        self.work("enqueue", "0", "75", "65", "3")
        self.work("run", "--max", "4", *FAST, "--", self.script("exit $1"))
        self.assertIn("key 3: attempt 1: exit code 3; retrying", self.errors)
        self.assertIn("key 65: attempt 1: exit code 65; dead-lettered", self.errors)
        self.assertNotIn("key 75", self.errors)
        self.assertEqual(self.listed(), [("dead-letter", "65"), ("queued", "3"), ("queued", "75")])
        attempts = {key: json.loads(self.work("get", "--json", key))["attempts"] for key in ("3", "75")}
        self.assertEqual(attempts, {"3": 1, "75": 0})

    def test_failed_key_is_a_dead_letter_at_the_limit_and_can_be_revived(self):
        self.work("enqueue", "bad")
        script = self.script('echo "$SLUICE_ATTEMPT of $SLUICE_MAX_ATTEMPTS"; exit 1')
        output = self.work("run", "--max", "2", "--max-attempts", "2", *FAST, "--", script)
        self.assertEqual(output, "1 of 2\n2 of 2\n")
        self.assertEqual(self.listed(), [("dead-letter", "bad")])
        self.assertRegex(self.work("get", "bad"), r"reason +exit code 1\nstate +dead-letter")
        self.assertEqual(self.work("revive", "--all"), "1 of 1 keys were revived\n")
        self.work("run", "--max", "1", "--", "true")
        self.assertEqual(self.listed(), [])

    def test_keys_of_any_text(self):
        keys = ["a/b c%?#", "a", "a/b", "..", "-x", "日本語", "k" * 1000]
        for key in keys:
            self.work("enqueue", "--", key)
        output = self.work("run", "--max", str(len(keys)), "--", "printf", "%s\\n")
        self.assertEqual(output.splitlines(), keys)

    def test_bad_keys_are_reported_and_the_others_queued(self):
        self.work("enqueue", "good", "", "bad\nkey", "k" * 1001, code=1)
        self.assertEqual(len(self.errors.splitlines()), 3)
        self.assertEqual(self.listed(), [("queued", "good")])

    def test_shards_are_one_queue(self):
        shards = [str(self.folder / name) for name in ("one", "two", "three")]
        stores = [word for shard in shards[1:] for word in ("--store", shard)]
        self.store = shards[0]
        keys = [f"key-{i}" for i in range(30)]
        self.work("enqueue", *stores, *keys)
        self.assertEqual(self.work("depth", *stores), "30\n")
        self.assertEqual(len(self.work("ls", *stores, "--json", "--state", "queued").splitlines()), 30)
        parts = []
        for self.store in shards:
            parts.append([key for _, key in self.listed()])
        self.assertEqual(sorted(sum(parts, [])), sorted(keys))
        self.assertEqual([part for part in parts if "key-0" in part], [parts[0x58e035d9 % 3]])
        self.store = shards[0]
        self.work("get", *stores, "key-0")
        output = self.work("run", *stores, "--max", "30", "--concurrency", "4", "--", "echo")
        self.assertEqual(sorted(output.split()), sorted(keys))
        self.work("depth", "--store", self.store, code=2)  # twice the same
        self.work("depth", "--store", self.store + "/.", code=2)

    def test_keys_in_the_wrong_store_are_reported_while_the_others_run(self):
        second = "--store", str(self.folder / "second")
        misplaced = [f"old-{i}" for i in range(20)]
        self.work("enqueue", *second, "a", "b")
        self.work("enqueue", *misplaced)
        ran = self.work("run", *second, "--until-empty", "--", "echo", code=1).split()
        self.assertEqual(self.errors.count(f"is in the store {self.store} but belongs in {second[1]}"), 1)
        self.assertIn(f"pass only --store {self.store}", self.errors)
        self.work("enqueue", *second, "c")
        self.assertEqual(self.work("run", *second, "--max", "1", "--", "echo"), "c\n")
        self.assertIn("warning: key old-", self.errors)
        ran += self.work("run", "--until-empty", "--", "echo").split()
        self.assertCountEqual(ran, ["a", "b", *misplaced])

    def test_missing_queue_and_wrong_usage(self):
        for command in (["depth"], ["ls"], ["get", "k"], ["revive", "--all"], ["requeue", "k"], ["delete", "k"],
                        ["run", "--until-empty", "--", "true"]):
            self.work(*command, code=1)
            self.assertIn(str(self.store), self.errors)
        self.assertFalse(self.store.exists())
        self.work("run", "--", "no-such-program", code=2)
        self.work("run", "--lease", "1s", "--", "true", code=2)
        self.work("run", "--grace", "soon", "--", "true", code=2)
        self.work("revive", code=2)
        self.work("enqueue", "k")
        self.work("get", "", code=2)
        self.work("get", "other", code=1)

    def test_commands_that_a_shutdown_interrupts_run_again_whatever_their_exit_code(self):
        codes = ["0", "1", "65", "75"]
        self.work("enqueue", *codes)
        process = self.start("--grace", "2s", "--concurrency", "4", "--max-attempts", "1", "--",
                             self.script('trap "exit $1" TERM; echo begun; sleep 60 & wait'))
        self.assertEqual([read_line(process.stdout) for _ in codes], ["begun\n"] * 4)
        process.send_signal(signal.SIGTERM)
        output, _ = process.communicate(timeout=30)
        self.assertEqual(process.returncode, 0, output)
        for code in codes:
            self.assertIn(f"not finished within --grace: exit code {code} after SIGTERM; retrying", output)
        rows = [json.loads(line) for line in self.work("ls", "--json").splitlines()]
        self.assertEqual({row["key"]: (row["state"], row["attempts"]) for row in rows},
                         dict.fromkeys(codes, ("queued", 0)))

    def test_commands_may_finish_after_sigterm_and_their_exit_codes_count(self):
        self.work("enqueue", "0", "3", "65", "143")
        script = self.script(f'echo begun; until [ -e {self.folder}/go ]; do sleep 0.02; done; exit $1')
        process = self.start("--grace", "1m", "--concurrency", "4", "--", script)
        self.assertEqual([read_line(process.stdout) for _ in range(4)], ["begun\n"] * 4)
        self.work("enqueue", "late")  # all workers are busy
        process.send_signal(signal.SIGTERM)
        self.assertIn("running commands have 1m to finish", read_line(process.stdout))
        (self.folder / "go").touch()
        self.assertEqual(process.wait(30), 0)
        rows = [json.loads(line) for line in self.work("ls", "--json").splitlines()]
        self.assertEqual({row["key"]: (row["state"], row["attempts"]) for row in rows},
                         {"3": ("queued", 1), "65": ("dead-letter", 1), "late": ("queued", 0),
                          "143": ("queued", 0)})  # as if a service manager had sent SIGTERM to it, too

    def test_timeout_is_reported_and_retried_with_backoff(self):
        self.work("enqueue", "k")
        self.work("run", "--max", "1", "--timeout", "200ms", "--backoff", "5m", "--",
                  self.script('trap "exit 0" TERM; sleep 60 & wait'))
        self.assertIn("key k: attempt 1: timed out after 200ms; retrying", self.errors)
        row = json.loads(self.work("get", "--json", "k"))
        self.assertEqual(row["attempts"], 1)
        self.assertGreater(datetime.datetime.fromisoformat(row["time"]).timestamp(), time.time() + 200)

    def test_command_that_ignores_sigterm_is_killed_after_the_grace(self):
        self.work("enqueue", "k")
        process = self.start("--grace", "200ms", "--", self.script('trap "" TERM; echo $$; sleep 60'))
        pid = int(read_line(process.stdout))
        process.send_signal(signal.SIGTERM)
        output, _ = process.communicate(timeout=30)
        self.assertEqual(process.returncode, 0, output)
        self.assertFalse(is_alive(pid))

    def test_key_of_a_killed_process_runs_again_after_its_lease(self):
        self.work("enqueue", "k")
        process = self.start("--lease", "5s", "--", self.script("echo $$; exec sleep 60"))
        pid = int(read_line(process.stdout))
        process.kill()
        wait_until(lambda: not is_alive(pid), 10, lambda: "the command keeps running without its process")
        self.work("requeue", "k", code=1)
        self.assertIn("--force", self.errors)
        output = self.work("run", "--max", "1", "--lease", "5s", "--", self.script("echo $SLUICE_ATTEMPT"),
                           timeout=15)
        self.assertEqual(output, "2\n")

    def test_requeue_by_force_takes_the_key_from_its_process(self):
        self.work("enqueue", "k")
        process = self.start("--lease", "5s", "--grace", "10m", "--",
                             self.script('trap "exit 0" TERM; echo begun; sleep 600 & wait'))
        self.assertEqual(read_line(process.stdout), "begun\n")
        self.work("requeue", "--force", "k")
        self.assertEqual(self.listed(), [("queued", "k")])
        self.assertIn("attempt 1: exit code 0 after SIGTERM; lease lost", read_line(process.stdout))
        self.assertEqual(read_line(process.stdout), "begun\n")

    def test_delete_removes_keys_in_any_state_but_leased_ones_only_by_force(self):
        self.work("enqueue", "3", "65")
        self.work("run", "--max", "2", "--backoff", "5m", "--", self.script("exit $1"))
        self.work("enqueue", "running")
        process = self.start("--lease", "3s", "--until-empty", "--", self.script("echo begun; exec sleep 600"))
        self.assertEqual(read_line(process.stdout), "begun\n")
        self.work("enqueue", "a", "b")
        self.assertEqual(self.work("delete", "3", "running", "missing", "65", code=1), "3: deleted\n65: deleted\n")
        self.assertRegex(self.errors, 'key running: in progress.*--force.*\n.*"missing" is not in the queue')
        self.assertEqual(self.work("delete", "--json", "-", text="\ufeffa \r\n\nb"),
                         '{"deleted":true,"key":"a"}\n{"deleted":true,"key":"b"}\n')
        self.work("delete", "--force", "running")
        self.assertIn("signal 15; lease lost", read_line(process.stdout))
        self.assertEqual(process.wait(30), 0)
        self.assertEqual(self.listed(), [])

    def test_until_empty_waits_for_retries_but_not_for_delayed_keys(self):
        self.work("enqueue", "0", "3", "65", "75")
        self.work("enqueue", "--delay", "1h", "tomorrow")
        self.work("run", "--until-empty", "--concurrency", "2", *FAST, "--",
                  self.script(f"mkdir {self.folder}/$1 2>/dev/null || exit 0; exit $1"))
        first, *_, last = self.errors.splitlines()
        self.assertEqual(first, f"sluice: working on {self.store} (5 queued) with 2 workers")
        self.assertRegex(last, "finished after .*: 3 done, 2 failed attempts, 1 postponed, 1 dead letter; 1 queued$")
        self.assertEqual(self.listed(), [("dead-letter", "65"), ("queued", "tomorrow")])

    def test_until_empty_takes_over_the_key_of_a_killed_process(self):
        self.work("enqueue", "k")
        other = self.start("--lease", "3s", "--", self.script("echo begun; exec sleep 60"))
        self.assertEqual(read_line(other.stdout), "begun\n")
        process = self.start("--lease", "3s", "--until-empty", "--", "echo")
        self.assertIn("key k is leased by another process", read_line(process.stdout))
        other.kill()
        self.assertEqual(read_line(process.stdout), "k\n")
        self.assertEqual(process.wait(30), 0)

    def test_new_store_is_announced_and_a_signal_gets_a_summary(self):
        terminal = self.on_terminal("--", "true", kind="dumb")
        terminal.read_until(lambda lines: len(lines) > 1)
        terminal.process.terminate()
        first, last, _ = terminal.finish()
        self.assertEqual(first, f"sluice: working on {self.store} (new directory, 0 queued) with 1 worker")
        self.assertRegex(last, "^sluice: stopped after .*: 0 done$")
        self.assertNotIn(b"\x1b", terminal.raw)

    def test_second_double_hyphen_protects_keys_that_look_like_options(self):
        self.work("enqueue", "--", "--version")
        self.assertEqual(self.work("run", "--until-empty", "--", "basename", "--"), "--version\n")

    def test_progress_on_a_terminal_stays_below_the_output_of_commands(self):
        self.work("enqueue", "k")
        terminal = self.on_terminal("--until-empty", "--max-attempts", "1", "--", self.script(f"""
            wait_for() {{ until [ -e {self.folder}/$1 ]; do sleep 0.02; done; }}
            [ -t 1 ] && [ -t 2 ] && echo terminal; wait_for one
            printf 'half ' >&2; wait_for two; sleep 0.3; echo whole; wait_for three
            seq 2000; printf unfinished; exit 3"""))
        status = "0 done, 1 running, 0.0/s"
        for screen, step in ((["terminal", status], "one"), (["terminal", "half "], "two"),
                             (["terminal", "half whole", status], "three")):
            terminal.read_until(lambda lines, screen=screen: lines[1:] == screen)
            (self.folder / step).touch()
        _, *output, summary, cursor = terminal.finish()
        self.assertEqual(output, ["terminal", "half whole", *map(str, range(1, 2001)), "unfinished",
                                  "sluice: key k: attempt 1: exit code 3; dead-lettered"])
        self.assertRegex(summary, "^sluice: finished after .*: 0 done, 1 failed attempt, 1 dead letter; 0 queued$")
        self.assertEqual(cursor, "")

    def test_no_progress_is_drawn_in_a_pipeline_or_in_the_background(self):
        run = f"{BINARY} work run --store {self.store} --until-empty -- {self.script('sleep 0.3; echo $1')}"
        for suffix, is_drawn in (("", True), ("| cat", False), ("& wait", False)):
            self.work("enqueue", "k")
            terminal = Terminal(["sh", "-c", f"exec setsid --ctty sh -mc '{run} {suffix}' <&2"])
            self.addCleanup(terminal.close)
            self.assertIn("k", terminal.finish())
            self.assertEqual(b" running, " in terminal.raw, is_drawn, terminal.raw)

    def test_redirected_output_is_exact_while_the_terminal_shows_progress(self):
        self.work("enqueue", "a", "b")
        terminal = self.on_terminal("--", "printf", "%s", stdout=subprocess.PIPE)
        terminal.read_until(lambda lines: lines[-1].startswith("2 done, 0 running, "))
        terminal.process.terminate()
        self.assertEqual(len(terminal.finish()), 3)
        self.assertIn(terminal.process.stdout.read(), (b"ab", b"ba"))

    def test_metrics_have_the_names_of_the_go_queue(self):
        self.work("enqueue", "a", "b")
        file = self.folder / "metrics"
        self.work("run", "--max", "2", "--metrics-file", str(file), "--", "true")
        text = file.read_text()
        self.assertIn('workqueue_attempts_at_completion_count{service_name="unknown"', text)
        self.assertIn("workqueue_in_progress_keys{", text)

    def test_the_mode_of_the_metrics_file_follows_the_umask_which_commands_inherit(self):
        file = self.folder / "metrics"
        for umask, mode in (0o022, 0o644), (0o027, 0o640), (0o077, 0o600):
            self.work("enqueue", "a")
            done = run_program(BINARY, "work", "run", "--store", self.store, "--max", "1", "--metrics-file", file,
                               "--", "sh", "-c", "umask", umask=umask)
            self.assertEqual((file.stat().st_mode & 0o777, int(done.stdout, 8)), (mode, umask))

    def test_late_claims_and_keys_with_many_attempts_are_reported(self):
        self.work("enqueue", "acme/a")
        self.work("run", "--max", "1", "--backoff", "5m", "--", "false")
        self.assertNotIn("warning", self.errors)
        self.work("enqueue", "acme/b")
        file = self.folder / "metrics"
        self.work("run", "--max", "1", "--scheduled-wait-warning", "1us", "--tenant-separator", "/",
                  "--task-attempts-threshold", "0", "--metrics-file", str(file), "--", "true")
        self.assertRegex(self.errors, "event=workqueue_scheduled_wait_high scheduled_wait_seconds=.* tenant=acme\n")
        self.assertRegex(file.read_text(), 'workqueue_task_max_attempts{.*task_id="queued/acme/a"} 1\n')
