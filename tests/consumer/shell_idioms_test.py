# SPDX-License-Identifier: Apache-2.0
"""`consume`, `work` and `sink` in shell scripts: process substitution, background processes, Ctrl-C and nohup."""

import fcntl
import itertools
import os
import re
import shlex
import signal
import subprocess
import sys
import time

from commands import NOWHERE, CommandTest
from options import ROOT
from pubsub import SOON
from server import READY_SECONDS, wait_until
from terminal import Terminal

AS_PROCESS_ONE = "unshare", "--user", "--map-root-user", "--pid", "--kill-child"
# It adopts orphans (36 is PR_SET_CHILD_SUBREAPER) and never reaps them, like process 1 of many containers.
BELOW_A_LAZY_INIT = sys.executable, "-c", "import ctypes, subprocess, sys; ctypes.CDLL(None).prctl(36, 1, 0, 0, 0); subprocess.call(sys.argv[1:])"
# The kernel suspends a process group only if its parent is in the same session, as a shell is.
AS_A_JOB = sys.executable, "-c", "import subprocess, sys; subprocess.call(sys.argv[1:], process_group=0)"
AFTER_THE_COMMAND = "while kill -0 $$ 2>/dev/null; do sleep 0.01; done"  # in a subshell, $$ is still the command
UNTIL_GO = "until [ -e go ]; do sleep 0.02; done"
# `timeout` starts a process group. Its step holds a lock for as long as it lives, and has a limit in case a test fails.
LOCKED_STEP = "timeout 120 sh -c \"trap '' TERM; exec 9>lock; flock 9; echo locked >step; sleep 120\""
KILL_BACKGROUND = ["--kill-background"]


class ShellCase(CommandTest):
    def launch(self, *words, stdin=subprocess.DEVNULL):
        """Starts a job in its own process group, with default signals even if the tests run in the background or under nohup."""
        with open(self.folder / "out", "ab") as out:
            process = subprocess.Popen(["env", "--default-signal=INT,HUP", *words], cwd=self.folder, env=self.environment,
                                       stdin=stdin, stdout=out, stderr=out, start_new_session=True)
        self.addCleanup(process.wait)
        self.addCleanup(lambda: process.poll() is None and os.killpg(process.pid, signal.SIGKILL))
        return process

    def assert_ends(self, process, code=0):
        self.assertEqual(process.wait(READY_SECONDS), code, self.read("out"))


class Commands:
    """Subclasses provide `RUNNER`, which runs one command at a time, `add`, and `unfinished`."""

    def start(self, script, count=1, launcher=(), flags=()):
        self.add([str(n) for n in range(count)])
        return self.launch(*launcher, self.binary, *self.RUNNER, *flags, "--", "bash", "-c", script)

    def wait_until_done(self):
        wait_until(lambda: self.unfinished() == 0, READY_SECONDS, lambda: self.read("out"))

    def wait_until_unlocked(self):
        with open(self.folder / "lock") as lock:
            def is_free():
                try:
                    fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
                except BlockingIOError:
                    return False
                return True
            wait_until(is_free, SOON, lambda: "a process of the command still holds its lock")

    def assert_no_delay(self, script, launcher=()):
        self.start(f"date +%s.%N >>times; {script}", 6, launcher)
        self.wait_until_done()
        gaps = [later - earlier for earlier, later in itertools.pairwise(map(float, self.read("times").split()))]
        self.assertLess(min(gaps), 0.5, "a busy machine delays some runs, but a wait delays all")

    def test_output_through_tee_is_complete(self):
        self.start(f"exec > >({AFTER_THE_COMMAND}; exec tee log); seq 20")
        self.wait_until_done()
        self.assertEqual(self.read("log").split(), [str(n) for n in range(1, 21)])

    def test_the_work_is_done_only_when_its_background_processes_are(self):
        self.start(f"({UNTIL_GO}; touch uploaded) &")
        self.wait_for("waiting for processes that the command left running; if they need not finish, pass --kill-background")
        self.assertEqual(self.unfinished(), 1)
        self.write("go", "")
        self.wait_until_done()
        self.assertTrue((self.folder / "uploaded").exists())

    def test_a_process_still_runs_after_its_main_thread_has_ended(self):
        upload = "import ctypes, os, threading, time\n" \
                 "def upload():\n  while not os.path.exists('go'): time.sleep(0.02)\n  os._exit(0)\n" \
                 "threading.Thread(target=upload).start()\nctypes.CDLL(None).pthread_exit(None)\n"
        self.start(f"{sys.executable} {self.write('upload.py', upload)} &")
        self.wait_for("waiting for processes that the command left running")
        self.assertEqual(self.unfinished(), 1)
        self.write("go", "")
        self.wait_until_done()

    def test_a_stop_ends_background_processes_and_keeps_their_work(self):
        for number in signal.SIGTERM, signal.SIGINT:
            script = f"(trap '' TERM; {AFTER_THE_COMMAND}; touch alone-{number}; exec sleep 600) &"
            process = self.start(script, flags=["--grace", "100ms"])
            wait_until((self.folder / f"alone-{number}").exists, READY_SECONDS, lambda: self.read("out"))
            process.send_signal(number)
            self.assert_ends(process)
            self.assertGreaterEqual(self.unfinished(), 1)
        self.assertEqual(self.read("out").count("its background processes were still running"), 2, self.read("out"))

    def test_the_timeout_includes_background_processes(self):
        self.start("sleep 600 &", flags=["--timeout", "200ms"])
        self.wait_for("timed out after 200ms")
        self.assertGreaterEqual(self.unfinished(), 1)

    def test_a_failure_does_not_wait_for_background_processes(self):
        self.start("sleep 600 & exit 3")
        self.wait_for("exit code 3")

    def test_leftovers_get_a_second_before_they_are_killed(self):
        self.start("sleep 600 & date +%s.%N >ended", flags=KILL_BACKGROUND)
        self.wait_until_done()
        self.assertGreaterEqual(time.time() - float(self.read("ended")), 1)

    def test_leftovers_are_killed(self):
        self.start("exec 9>lock; flock 9; sleep 600 &", flags=KILL_BACKGROUND)
        self.wait_until_done()
        self.wait_until_unlocked()

    def test_the_work_includes_other_process_groups(self):
        self.start("timeout 120 sh -c 'touch begun; sleep 1; touch uploaded' & until [ -e begun ]; do sleep 0.01; done")
        self.wait_until_done()
        self.assertTrue((self.folder / "uploaded").exists())

    def test_other_process_groups_end_with_a_stopped_or_killed_worker(self):
        for number in signal.SIGTERM, signal.SIGKILL:
            self.write("step", "")
            process = self.start(f"{LOCKED_STEP}; true", flags=["--grace", "100ms", "--backoff", "1ms"])
            self.wait_for("locked", "step")
            process.send_signal(number)
            process.wait(READY_SECONDS)
            self.wait_until_unlocked()

    def test_a_step_gets_one_sigterm_if_its_command_forwards_it(self):
        self.write("step", "trap 'echo signal; n=50' TERM; echo ready; n=-1; while [ $n != 0 ]; do sleep 0.01; n=$((n-1)); done")
        # With `set -m`, the step has its own group. The pause keeps the kernel from merging two signals.
        process = self.start("set -m; sh step & step=$!; trap 'sleep 0.2; kill $step; wait' TERM; wait", flags=["--grace", "3s"])
        self.wait_for("ready\n")
        process.terminate()
        self.assert_ends(process)
        self.assertEqual(self.read("out").count("signal\n"), 1)

    def test_a_step_may_clean_up_after_its_shell_has_died(self):
        cleanup = 'trap "" TERM; sleep 0.3; echo cleaned; exit'
        self.write("step", f"trap '{cleanup}' TERM; echo ready; while :; do sleep 0.02; done")
        process = self.start("timeout 120 sh step; true", flags=["--grace", "3s"])
        self.wait_for("ready\n")
        process.terminate()
        self.assert_ends(process)
        self.assertIn("cleaned\n", self.read("out"))

    def test_the_commands_of_a_worker_inside_a_command_end_with_the_outer_run(self):
        self.sluice("work", "enqueue", "--store", "inner", "key")
        inner = shlex.join([self.binary, "work", "run", "--store", "inner", "--", "sh", "-c", f"{LOCKED_STEP}; true"])
        process = self.start(f"{inner}; true", flags=["--grace", "100ms"])
        self.wait_for("locked", "step")
        process.terminate()
        self.assert_ends(process)
        self.wait_until_unlocked()

    def test_the_work_includes_processes_that_start_a_successor_and_exit(self):
        chain = "f() { if [ $1 -gt 1 ]; then f $(($1 - 1)) & else sleep 0.05; echo ended >>runs; fi; }"
        self.start(f"echo begun >>runs; {chain}; f 100 &", 10, BELOW_A_LAZY_INIT)
        self.wait_until_done()
        self.assertEqual(self.read("runs").split(), ["begun", "ended"] * 10)

    def test_other_process_groups_end_with_a_failed_command(self):
        self.start(f"[ -e step ] && exit; {LOCKED_STEP} & until [ -s step ]; do sleep 0.01; done; exit 3")
        self.wait_for("exit code 3")
        self.wait_until_unlocked()

    def test_a_process_may_leave_with_setsid(self):
        self.start(f"setsid timeout 120 sh -c '{UNTIL_GO}; echo survived' &")
        self.wait_until_done()
        self.write("go", "")
        self.wait_for("survived")

    def test_on_a_terminal_a_prompt_fails_and_ctrl_c_stops_the_command(self):
        self.add(["0"])
        script = self.write("ask", "read -r password </dev/tty || echo refused; exec sleep 120")
        run = shlex.join([self.binary, *self.RUNNER, "--grace", "100ms", "--", "bash", str(script)])
        terminal = Terminal(["env", "-C", str(self.folder), "--default-signal=INT", f"SLUICE_SERVER={self.environment['SLUICE_SERVER']}",
                             "sh", "-c", f"exec setsid --ctty {run} <&2"])
        self.addCleanup(terminal.close)
        terminal.read_until(lambda lines: "refused" in lines)
        terminal.press("\x03")
        self.assertRegex("\n".join(terminal.finish()), "(?s)/dev/tty: .*signal 15")

    def test_the_wait_for_leftovers_causes_no_timeout(self):
        self.start("sleep 600 &", flags=[*KILL_BACKGROUND, "--timeout", "1s"])
        self.wait_until_done()

    def test_an_empty_group_costs_no_delay(self):
        self.assert_no_delay("true")

    def test_orphans_that_have_exited_cost_process_one_no_delay(self):
        if subprocess.call([*AS_PROCESS_ONE, "true"]) != 0:
            self.skipTest("this user may not create namespaces")
        self.assert_no_delay("exec > >(cat)", AS_PROCESS_ONE)

    def test_orphans_that_have_exited_cost_no_delay_if_nobody_reaps_them(self):
        self.assert_no_delay("exec > >(cat)", BELOW_A_LAZY_INIT)

    def test_a_hangup_stops_it(self):
        process = self.start("true")
        self.wait_until_done()
        process.send_signal(signal.SIGHUP)
        self.assert_ends(process)

    def test_ctrl_z_does_not_suspend_it(self):
        self.start(f"echo $PPID begun >runs; {UNTIL_GO}", launcher=AS_A_JOB)
        self.wait_for("begun", "runs")
        worker = int(self.read("runs").split()[0])
        self.addCleanup(os.kill, worker, signal.SIGKILL)
        os.killpg(worker, signal.SIGTSTP)
        self.write("go", "")
        self.wait_until_done()

    def test_ctrl_z_does_not_leave_the_reader_of_its_output_suspended(self):
        pipeline = [*AS_A_JOB, "sh", "-c", '"$@" | cat >/dev/null', "sh"]
        self.start(f"echo $PPID begun >runs; {UNTIL_GO}; head -c 2000000 /dev/zero", launcher=pipeline)
        self.wait_for("begun", "runs")
        job = os.getpgid(int(self.read("runs").split()[0]))
        self.addCleanup(os.killpg, job, signal.SIGKILL)
        os.killpg(job, signal.SIGTSTP)
        self.write("go", "")
        self.wait_until_done()

    def test_under_nohup_a_hangup_stops_and_repeats_nothing(self):
        process = self.start(f"echo begun >>runs; {UNTIL_GO}", launcher=["nohup"])
        self.wait_for("begun", "runs")
        os.killpg(process.pid, signal.SIGHUP)
        self.write("go", "")
        self.add(["later"])
        wait_until(lambda: process.poll() is not None or self.unfinished() == 0, READY_SECONDS, lambda: self.read("out"))
        self.assertEqual((process.poll(), self.read("runs").count("begun")), (None, 2), self.read("out"))
        process.terminate()
        self.assert_ends(process)


class Consume(Commands, ShellCase):
    RUNNER = "consume", "jobs", "--workers", "1"

    def setUp(self):
        super().setUp()
        self.serve("--topics", "jobs:jobs")

    def add(self, items):
        self.sluice("publish", "jobs", *items)

    def unfinished(self):
        return self.backlog("jobs")


class Work(Commands, ShellCase):
    RUNNER = "work", "run", "--store", "queue"

    def add(self, items):
        self.sluice("work", "enqueue", "--store", "queue", *items)

    def unfinished(self):
        """Lists the states in the order in which a key passes through them, so that a moving key is not missed."""
        return sum(len(self.rows("work", "ls", "--store", "queue", "--state", state)) for state in ("queued", "in-progress", "dead-letter"))


class RecipesOfTheManual(ShellCase):
    def test_the_work_is_done_only_if_each_step_succeeds(self):
        section = (ROOT / "docs/clients/processes.md").read_text().partition("## Background processes")[2].partition("\n## ")[0]
        with_jobs, with_filter = re.findall(r"```bash\n(.*?)```", section, re.S)
        steps = ["notify", "resize", "upload"]
        for step in steps:
            self.write(step, f'#!/bin/sh\nitem=$1$(cat); echo "{step} of $item" >&2; [ "$item" != {step} ] || exit 7\n').chmod(0o755)
        self.serve("--topics", "jobs:jobs")
        for name, recipe, used in ("jobs", with_jobs, steps), ("filter", with_filter, ["notify"]):
            script = self.write(f"{name}.sh", recipe)
            script.chmod(0o755)
            self.sluice("work", "enqueue", "--store", name, "good", *used)
            self.launch(self.binary, "work", "run", "--store", name, "--until-empty", "--max-attempts", "1", "--", script).wait(READY_SECONDS)
            self.assertEqual(sorted(row["key"] for row in self.rows("work", "ls", "--store", name)), used)
            self.sluice("publish", "jobs", name)
            self.assert_ends(self.launch(self.binary, "consume", "jobs", "--until-empty", "--", script))
            self.assertEqual(sorted(re.findall(rf"(\w+) of {name}", self.read("out"))), used)
        self.assertEqual(self.read("out").count("exit code 7"), 4, self.read("out"))
        self.assertIn("notify of good", self.read("log"))


class SeveralConsumers(ShellCase):
    def test_all_end_when_the_work_is_done(self):
        """Each message fails once, so some consumer returns a message that another finishes. It must not await that retry."""
        self.serve()
        self.subscription(range(18), "--min-retry-delay", "1s", "--max-retry-delay", "600s")
        script = f'echo >>begun; {UNTIL_GO}; ! mkdir "failed-$(cat)" 2>/dev/null'
        consume = "consume", "jobs", "--until-empty", "--idle", "1s", "--workers", "1", "--max-messages", "1", "--backoff", "10ms", "--no-pause"
        consumers = [self.launch(self.binary, *consume, "--", "sh", "-c", script) for _ in range(3)]
        self.wait_for("\n" * len(consumers), "begun")
        self.write("go", "")
        for each in consumers:
            self.assert_ends(each)
        self.assertEqual(self.backlog("jobs"), 0)


class ServerUnderNohup(ShellCase):
    def test_it_reloads_on_a_hangup(self):
        self.write("sluice.yaml", "queues: [{name: first}]")
        server = self.launch("nohup", self.binary, "serve", "--listen", "127.0.0.1:0", "--data-dir", "data", "--config", "sluice.yaml")
        self.wait_for("INFO ready")
        self.write("sluice.yaml", "queues: [{name: first}, {name: second}]")
        server.send_signal(signal.SIGHUP)
        self.wait_for("queues/second")


class StoppedSink(ShellCase):
    SINK = f'"$0" sink --queue orders --http.url {NOWHERE} --from'
    WRITER = "echo {}; exec sleep 600"

    def setUp(self):
        super().setUp()
        self.serve()
        self.paused_queue("orders")

    def stop(self, script, number, stdin=subprocess.DEVNULL):
        """Signals the whole job, as a terminal does, once the sink has created a task. Returns the script's exit code."""
        before = len(self.tasks("orders"))
        process = self.launch("bash", "-c", script, self.binary, stdin=stdin)
        wait_until(lambda: len(self.tasks("orders")) > before, SOON, lambda: self.read("out"))
        os.killpg(process.pid, number)
        return process.wait(SOON)

    def test_ctrl_c_on_a_process_substitution_ends_the_script(self):
        orders = self.write("orders", "")
        self.assertEqual(self.stop(f"{self.SINK} <({self.WRITER}); rm orders", signal.SIGINT), -signal.SIGINT)
        self.assertTrue(orders.exists())

    def test_a_process_substitution_that_ends_by_itself_is_a_success(self):
        self.assert_ends(self.launch("bash", "-c", self.SINK + " <(echo {})", self.binary))
        self.assertEqual(self.bodies("orders"), ["{}"])

    def test_sigterm_on_a_process_substitution_is_a_success(self):
        self.assertEqual(self.stop(f"exec {self.SINK} <({self.WRITER})", signal.SIGTERM), 0)

    def test_sigint_on_standard_input_is_a_success(self):
        for source in "-", "/dev/stdin", "/dev/fd/0":
            self.assertEqual(self.stop(f"exec {self.SINK} {source} < <({self.WRITER})", signal.SIGINT), 0, source)

    def test_sigint_on_a_named_pipe_is_a_success(self):
        os.mkfifo(self.folder / "pipe")
        pipe = self.enterContext(open(self.folder / "pipe", "r+b", buffering=0))
        for source in "pipe", "/dev/fd/7 7<pipe":
            pipe.write(b"{}\n")
            self.assertEqual(self.stop(f"exec {self.SINK} {source}", signal.SIGINT), 0, source)

    def test_sigint_on_a_terminal_is_a_success(self):
        keyboard, terminal = os.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        os.write(keyboard, b"{}\n")
        self.assertEqual(self.stop(f"exec {self.SINK} -", signal.SIGINT, terminal), 0)


class LiteralArguments(CommandTest):
    """These words have a meaning for some version of the library that parses our command line."""

    WORDS = ['[{"id":1,"qty":2},{"id":2}]', "[:lower:]", "[[:space:]]", "[[11]]", "[[]]", "[]", "++", "%%", "{}", "a=", '"a"']
    PRINT = "--until-empty", "--", "printf", r"%s\n"

    def test_messages_and_the_arguments_of_a_consumer(self):
        self.serve("--topics", "events:jobs")
        self.sluice("publish", "events", *self.WORDS)
        printed = self.sluice("consume", "jobs", "--until-empty", "--", "awk", "1").stdout
        self.assertCountEqual(printed.splitlines(), self.WORDS)
        self.sluice("publish", "events", "one")
        words = [*self.WORDS, "--body=", "--json"]
        self.assertEqual(self.sluice("consume", "jobs", *self.PRINT, *words).stdout.splitlines(), words)

    def test_keys_and_the_arguments_of_a_worker(self):
        self.sluice("work", "enqueue", "--store", "queue", "[a,b]")
        printed = self.sluice("work", "run", "--store", "queue", *self.PRINT, *self.WORDS).stdout
        self.assertEqual(printed.splitlines(), [*self.WORDS, "[a,b]"])

    def test_values_of_flags(self):
        self.serve()
        self.paused_queue("mail")
        create = "tasks", "create", "mail", NOWHERE
        for word in self.WORDS:
            self.sluice(*create, "--body", word)
            self.sluice(*create, f"--body={word}", "--json")
        self.assertIn("--body: the value after = is missing", self.sluice(*create, "--body=", "--delay=1h", code=2).stderr)
        self.assertCountEqual(self.bodies("mail"), 2 * self.WORDS)

    def test_a_flag_does_not_take_the_word_after_its_empty_value(self):
        refused = self.sluice("work", "enqueue", "--store=", "queue", "other", code=2)
        self.assertIn("--store: the value after = is missing", refused.stderr)
        self.sluice("work", "enqueue", "--store=queue", "key")
        ran = self.sluice("work", "run", "--store=queue", *self.PRINT, "--store=", "word")
        self.assertEqual(ran.stdout.splitlines(), ["--store=", "word", "key"])
