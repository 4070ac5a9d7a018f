#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Tests of how tests are selected and reported."""

import os
import re
import shutil
import signal
import subprocess
import sys
import unittest

import source_files
import suites
import user_environment
from build_sources import Target
from build_tools_test import HERE, FolderTest, load
from suites import Test

check, response_types = map(load, ("check", "response-types"))


class TableTest(unittest.TestCase):
    def test_the_makefile_and_the_workflow_run_every_suite(self):
        others = set(suites.TOOLS) - {"static", "server", "unit"}
        self.assertEqual(set(re.search(r"SUITES := (.*)", (suites.ROOT / "Makefile").read_text())[1].split()), others)
        workflow = (suites.ROOT / ".github/workflows/test.yml").read_text()
        self.assertEqual(set(re.findall(r"- test-(\w+)", workflow)), others | {"sanitizers"})

    def make(self, *arguments):
        return subprocess.check_output(["make", *arguments], cwd=suites.ROOT, env={"PATH": os.environ["PATH"]}, text=True)

    def test_make_test_runs_one_job_more_than_there_are_cores_within_limits(self):
        for cores, jobs in {1: 3, 2: 3, 3: 4, 7: 8, 8: 8, 64: 8}.items():
            self.assertRegex(self.make("--dry-run", "run-server", f"JOBS={cores}"), f"test server --jobs {jobs}$")

    def test_make_help_begins_with_the_targets_for_a_newcomer(self):
        first_group = self.make("help").split("\n\n")[0]
        self.assertEqual(re.findall(r"^  make (\S+)", first_group, re.M), ["run", "demo", "test", "check", "format"])

    def test_every_module_is_covered_and_every_covered_path_exists(self):
        covered = {path for rule in suites.RULES for path in rule.covers.split() if not path.startswith("*")}
        self.assertEqual([path for path in covered if not (suites.ROOT / path).exists()], [])
        modules = {f"{top}/{path.parent.name}" for top in ("src", "lib") for path in suites.ROOT.glob(f"{top}/*/CMakeLists.txt")}
        self.assertEqual(modules - covered, set())

    def test_a_test_without_a_suite_is_an_error(self):
        self.assertEqual(suites.suite_of("something_new", ["server", "soak"]), "server")
        for labels in ([], ["soak"], ["server", "unit"]):
            with self.assertRaisesRegex(SystemExit, "needs exactly one of these labels"):
                suites.suite_of("something_new", labels)

    def test_a_test_of_the_binary_that_covers_nothing_is_an_error(self):
        with self.assertRaisesRegex(SystemExit, "covers no module"):
            print(Test("something_new", "server", "tests", []).rule)

    def test_a_python_file_that_no_test_runs_is_an_error(self):
        named = {"tests/server/jobs_test.py", "tests/cluster"}
        suites.check_registered(["tests/server/jobs_test.py", "tests/cluster/new_test.py"], named)
        for file in ("tests/server/new_test.py", "tests/cluster/soak/new_test.py"):
            with self.assertRaisesRegex(SystemExit, f"no test runs {file}"):
                suites.check_registered([file], named)

    def test_another_binary_is_tested_by_every_test_that_starts_sluice(self):
        new = Test("something_new", "cluster", "tests", [".deps/venv/bin/python", "build/sluice"])
        self.assertEqual(suites.starting_sluice([new, Test("journal_test", "cluster", "tests", ["build/journal_test"])]), [new])
        with self.assertRaisesRegex(SystemExit, "unlike in_go"):
            suites.starting_sluice([Test("in_go", "cluster", "tests", ["tests/go/run", "build/sluice"])])

    def test_exempt_files_exist(self):
        for name in re.findall(r"^\[(.*)\]", (HERE / "exemptions.txt").read_text(), re.M):
            self.assertEqual([file for file in source_files.exempt_from(name) if not (suites.ROOT / file).exists()], [])


class CheckTest(unittest.TestCase):
    TESTS = [
        Test("log_test", "unit", "src/log", []),
        Test("logging_test", "unit", "src/logging", []),
        Test("env_test", "unit", "src/env", []),
        Test("staged_test", "unit", "lib/sink/src/staged", []),
        Test("simulation_of_tasks", "unit", "sim", []),
        Test("sink_python", "server", "tests", [".deps/venv/bin/python", "tests/sink/sink_test.py", "build/sluice"]),
        Test("sink_recovery", "server", "tests", ["tests/sink/recovery_test.py", "build/tests/worker"]),
        *(Test(name, "cluster", "tests", []) for name in ("cluster", "shards_routing")),
        *(Test(name, "server", "tests", []) for name in ("commands", "errors_python")),
        Test("tidy_go_vet", "lint", "..", []),
    ]

    def test_a_file_selects_the_tests_that_cover_it(self):
        targets = [Target("worker", "", ["tests/workqueue/worker.cc"])]
        for file, expected in {
            "src/log/format.h": "log_test simulation_of_tasks",
            "include/sluice/env/clock.h": "env_test simulation_of_tasks commands errors_python",
            "src/front/sharding/shard_router.cc": "shards_routing errors_python",
            "src/journal/member.cc": "cluster",
            "src/postgres/connection.cc": "cluster",
            "src/cli/remote/backup.cc": "commands shards_routing",
            "lib/sink/src/options.cc": "sink_python sink_recovery staged_test",
            "tests/sink/sink_test.py": "sink_python",
            "tests/support/server.py": "sink_python",
            "tests/sink/records.json": "sink_python sink_recovery",
            "tests/workqueue/worker.cc": "sink_recovery",
            "bench/new/main.go": "tidy_go_vet",
            "src/log/README.md": "",
            "tests/CMakeLists.txt": "",
        }.items():
            self.assertEqual(check.tests_covering(file, self.TESTS, targets), set(expected.split()), file)

    def test_it_states_what_it_left_out(self):
        tests, files = check.omissions(self.TESTS[:5], self.TESTS, ["Makefile"])
        self.assertIn("cluster 2, lint 1, server 4", tests)
        self.assertIn("run make test-all: Makefile", files)


class ReportTest(FolderTest):
    def report(self, skipped, ci, reason="no such tool"):
        shutil.copytree(HERE, self.folder / "tools", dirs_exist_ok=True)
        self.write("CTestTestfile.cmake", f'add_test({skipped} sh -c "echo {reason}; exit 77")\nadd_test(fine true)\n'
                                          f"set_tests_properties({skipped} PROPERTIES SKIP_RETURN_CODE 77)\n")
        tool = self.folder / "tools/test-report"
        run = subprocess.run([tool, "ctest", "some", "--test-dir", self.folder], env={**os.environ, "CI": ci},
                             capture_output=True, text=True, check=False)
        self.assertEqual(f"{skipped} must not be skipped in CI: {reason}" in run.stderr, run.returncode != 0)
        done = subprocess.run([tool, "print"], capture_output=True, text=True, check=True)
        self.assertIn(f"Skipped {skipped}: {reason}\n", done.stdout)
        self.assertRegex(done.stdout, r"100% tests passed.*\nTotal Test time .*\n$")
        return run.returncode

    def test_a_skip_is_listed_and_fails_in_ci_unless_it_is_allowed(self):
        self.assertEqual(self.report("conformance_go", ci=""), 0)
        self.assertEqual(self.report("conformance_go", ci="true"), 1)
        self.assertEqual(self.report("conformance_google", ci="true"), 0)

    def test_the_summary_has_the_cpu_time_of_each_part_and_its_descendants(self):
        shutil.copytree(HERE, self.folder / "tools")
        tool = self.folder / "tools/test-report"
        compute = "import time\nwhile time.process_time() < 0.6: pass"
        subprocess.run([tool, "time", "computing", "sh", "-c", '"$0" -c "$1"; true', sys.executable, compute], check=True)
        subprocess.run([tool, "time", "waiting", "sleep", "0.6"], check=True)
        self.assertRegex(subprocess.check_output([tool, "print"], text=True),
                         r"^Duration  CPU time\n +0:\d\d +0:01  in total.*\n +0:\d\d +0:01  computing\n +0:(?!00)\d\d +0:00  waiting\n")

    def test_a_case_that_lacks_minio_fails_if_skips_are_forbidden(self):
        (self.folder / "venv").symlink_to(suites.ROOT / ".deps/venv")
        command = [self.folder / "venv/bin/python", "-B", "-m", "pytest", "tests/server/bucket_backups_test.py::ObjectLock",
                   f"--deps={self.folder}", "--server=/bin/true"]
        done = subprocess.run(command, cwd=suites.ROOT, env={**os.environ, "TEST_ALLOWED_SKIPS": suites.ALLOWED_REASONS},
                              capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assertRegex(done.stdout, "this run allows no skip.*minio is not installed")

    def test_a_page_may_lack_gcloud_in_ci_but_no_other_program(self):
        for programs, code in (({"gcloud"}, 0), ({"go"}, 1), ({"gcloud", "go"}, 1)):
            self.assertEqual(self.report("manual_connect", "true", suites.missing_programs(programs)), code)

    def test_a_failed_run_ends_with_its_failed_cases(self):
        shutil.copytree(HERE, self.folder / "tools")
        passed = "[ RUN      ] A.Good\n[       OK ] A.Good (0 ms)\n"
        failed = "[ RUN      ] A.Bad\na_test.cc:1: Failure\n[  FAILED  ] A.Bad (0 ms)\n"
        self.write("output", f"{passed}{failed}{passed}[  FAILED  ] 1 test\nFAILED a_test.py::test_bad\n")
        self.write("CTestTestfile.cmake", 'add_test(broken sh -c "cat output; exit 1")\n')
        done = subprocess.run([self.folder / "tools/test-report", "ctest", "some", "--test-dir", self.folder, "--output-on-failure"],
                              capture_output=True, text=True, check=False)
        self.assertNotEqual(done.returncode, 0)
        self.assertEqual(done.stdout.split("broken (Failed)\n")[-1], f"{failed}FAILED a_test.py::test_bad\n")

    def test_a_test_that_needs_more_than_a_third_of_its_timeout_gets_a_warning(self):
        shutil.copytree(HERE, self.folder / "tools")
        self.write("CTestTestfile.cmake", "add_test(tight true)\nset_tests_properties(tight PROPERTIES TIMEOUT 299)\n"
                                          "add_test(ample true)\nset_tests_properties(ample PROPERTIES TIMEOUT 301)\n"
                                          "add_test(unlimited true)\n")
        tool, log = self.folder / "tools/test-report", self.folder / "build/results/some.log"
        subprocess.run([tool, "ctest", "some", "--test-dir", self.folder], capture_output=True, check=True)
        log.write_text(re.sub(r"[\d.]+ sec", "100.00 sec", log.read_text()))
        self.assertEqual(re.findall("Warning.*", subprocess.check_output([tool, "print"], text=True)),
                         ["Warning: tight (some) took 100 s, and its timeout is only 299 s."])


class MakeTest(FolderTest):
    """The real Makefile, on a project whose builds and tests fail if a file `broken-NAME` exists."""

    TESTS = {"static": "tidy_a", "server": "server_a server_b", "unit": "unit_a"}

    def setUp(self):
        super().setUp()
        for name in "Makefile", "tools/test-report", "tools/suites.py":
            self.write(name, (suites.ROOT / name).read_text()).chmod(0o755)
        for name, script in {
            "tools/bootstrap": "[ ! -e broken-installation ]",
            "bin/cmake": "true",
            "bin/chrt": 'shift 2; exec "$@"',  # At idle priority, a busy machine would starve the stubs.
            "tools/run-suites": 'if [ "$1" = build ]; then [ ! -e "broken-$2" ]; else tools/test-report ctest "$2" --test-dir build -L "$2"; fi',
        }.items():
            self.write(name, f"#!/bin/sh\n{script}\n").chmod(0o755)
        self.write("build/CTestTestfile.cmake", "".join(
            f'add_test({name} sh -c "touch ran-{name}; [ ! -e ../broken-{name} ]")\nset_tests_properties({name} PROPERTIES LABELS {suite})\n'
            for suite, names in self.TESTS.items() for name in names.split()))

    def shell(self, command, broken=""):
        """The exit code, the tests that ran, and the lines of the summary that report a failure."""
        for name in broken.split():
            self.write(f"broken-{name}", "")
        done = subprocess.run(command, shell=True, cwd=self.folder, env={"PATH": f"{self.folder}/bin:{os.environ['PATH']}"},
                              capture_output=True, text=True, check=False)
        ran = sorted(self.folder.glob("build/ran-*"))
        for path in ran:
            path.unlink()
        return (done.returncode, " ".join(path.name.removeprefix("ran-") for path in ran),
                re.findall(r"^(?:Failed |Not run|To see|  ctest ).*", done.stdout, re.M))

    def test_all_steps_run_and_the_summary_has_a_command_that_repeats_the_failed_tests(self):
        code, ran, (*summary, command) = self.shell("make test", broken="tidy_a server_b")
        self.assertEqual((code, ran), (2, "server_a server_b tidy_a unit_a"))
        self.assertEqual(summary, ["Failed step: format and type checks", "Failed step: tests of the server", "Failed tests: tidy_a, server_b"])
        self.assertEqual(self.shell(command)[1], "server_b tidy_a")
        for path in self.folder.glob("broken-*"):
            path.unlink()
        self.assertEqual(self.shell("make test"), (0, "server_a server_b tidy_a unit_a", []))

    def test_the_colours_that_ctest_uses_in_a_terminal_do_not_change_the_summary(self):
        self.assertEqual(self.shell("CLICOLOR_FORCE=1 make test", broken="server_b"), self.shell("make test"))

    def test_ctrl_c_ends_the_run_without_a_traceback(self):
        self.write("tools/run-suites", "#!/bin/sh\necho started\nkill -INT 0\n")
        done = subprocess.run(["env", "--default-signal=INT", "make", "test"], cwd=self.folder, start_new_session=True,
                              env={"PATH": f"{self.folder}/bin:{os.environ['PATH']}"}, capture_output=True, text=True, check=False)
        # If the signal arrives just as make collects its child, make exits with code 2 instead of dying of the signal.
        self.assertIn(done.returncode, (-signal.SIGINT, 2))
        self.assertEqual(done.stdout.count("started"), 1)
        self.assertNotIn("Traceback", done.stderr)

    def test_a_failed_build_leaves_out_only_its_own_tests(self):
        self.assertEqual(self.shell("make test", broken="server"), (2, "tidy_a unit_a", [
            "Failed step: build of the server", "Not run, because the build of the server failed: tests of the server",
            "To see the errors of the build of the server again, run: tools/run-suites build server"]))
        (self.folder / "broken-server").unlink()
        self.assertEqual(self.shell("make test", broken="unit"), (2, "server_a server_b tidy_a", [
            "Failed step: build of the unit tests", "Not run, because the build of the unit tests failed: unit tests",
            "To see the errors of the build of the unit tests again, run: tools/run-suites build unit"]))

    def test_nothing_runs_after_a_failed_installation(self):
        self.assertEqual(self.shell("make test", broken="installation"), (2, "", ["Failed step: installation"]))

    def test_ci_fails_although_the_last_step_passes(self):
        self.write(".ci/run", (suites.ROOT / ".ci/run").read_text()).chmod(0o755)
        self.write(".ci/use-ccache.sh", "")
        code, ran, summary = self.shell(".ci/run", broken="tidy_a")
        self.assertEqual((code, ran, summary[0]), (2, "server_a server_b tidy_a unit_a", "Failed step: format and type checks"))


class GitTest(FolderTest):
    def test_a_check_says_in_one_line_that_git_cannot_list_the_files(self):
        shutil.copytree(HERE, self.folder / "tools")
        for variables, reason in ({"PATH": os.environ["PATH"], "GIT_DIR": str(self.folder)}, "not a git repository"), ({"PATH": ""}, "install git"):
            done = subprocess.run([sys.executable, self.folder / "tools/format", "--check"], env=variables, capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, 1)
            self.assertRegex(done.stderr, rf"\A.*{reason}.*\n\Z")


class EnvironmentTest(FolderTest):
    SETTINGS = dict.fromkeys("SLUICE_JOURNAL SLUICE_STRICT PUBSUB_EMULATOR_HOST PUBSUB_PROJECT_ID PUBSUB_PROJECT1 AWS_REGION PGHOST "
                             "PGCONNECT_TIMEOUT GOOGLE_APPLICATION_CREDENTIALS".split(), "x")
    PROXIES = dict.fromkeys("http_proxy HTTPS_PROXY all_proxy grpc_proxy".split(), "http://proxy.test")

    def test_ctest_removes_the_users_settings_but_not_those_of_a_test(self):
        self.write("CTestTestfile.cmake", f'include("{HERE}/user_environment.cmake")\nadd_test(a env)\n'
                                          "set_tests_properties(a PROPERTIES ENVIRONMENT SLUICE_STRICT=true)\n")
        output = subprocess.check_output(["ctest", "--verbose"], cwd=self.folder, text=True, env={
            "PATH": os.environ["PATH"], **self.SETTINGS, **self.PROXIES, "NO_PROXY": "corp", "SLUICE_SEED": "1"})
        seen = dict(re.findall(r"^1: (\w+)=(.*)", output, re.M))
        self.assertEqual({name: seen[name] for name in seen.keys() & {*self.SETTINGS, *self.PROXIES, "SLUICE_SEED"}},
                         {**self.PROXIES, "SLUICE_STRICT": "true", "SLUICE_SEED": "1"})
        self.assertRegex(seen["no_proxy"], "^localhost,127.0.0.1,.*,corp$")
        self.assertEqual(user_environment.without_settings(seen), seen)  # as pytest does next

    def test_a_test_against_google_keeps_the_account(self):
        kept = user_environment.without_settings({**self.SETTINGS, "SLUICE_GOOGLE_PROJECT": "p"})
        self.assertEqual(kept.keys() & self.SETTINGS, {"GOOGLE_APPLICATION_CREDENTIALS"})

    def pytest(self, folder, text, file="a_test.py", **variables):
        for name in "pytest.ini", "tests/conftest.py", "tests/support/options.py", "tests/support/calls.py", "tools/user_environment.py":
            self.write(name, (suites.ROOT / name).read_text())
        test = self.write(f"tests/{folder}/{file}", text)
        return subprocess.run([suites.ROOT / ".deps/venv/bin/python", "-B", "-m", "pytest", "-s", test, f"--deps={suites.ROOT}/.deps", "--server=/bin/true"],
                              env={"PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", **variables}, capture_output=True, text=True, check=False, timeout=120).stdout

    def test_pytest_leaves_a_proxy_only_to_the_tests_that_download(self):
        for folder, expected in ("admin", {}), ("packaging", self.PROXIES):
            output = self.pytest(folder, "import os\nprint('', *os.environ, '')\n", **self.SETTINGS, **self.PROXIES)
            self.assertEqual(set(output.split()) & {*self.SETTINGS, *self.PROXIES, user_environment.IS_CLEAN}, {*expected, user_environment.IS_CLEAN})

    def test_the_download_of_flink_and_a_real_bucket_keep_the_proxy(self):
        for name, variables in ("flink_kill_test.py", {}), ("a_test.py", {"SLUICE_GOOGLE_BUCKET": "b"}):
            output = self.pytest("crash", "import os\nprint('', *os.environ, '')\n", name, **self.PROXIES, **variables)
            self.assertLessEqual({*self.PROXIES}, set(output.split()), name)

    def test_a_case_that_waits_forever_fails_with_its_traceback(self):
        output = self.pytest("admin", "import calls, io, threading\ndef test_a():\n  calls.read_line(io.StringIO())\n  threading.Event().wait()\n",
                             TEST_CASE_SECONDS="3")
        self.assertRegex(output, r"(?s)> +threading.Event\(\).wait\(\).*reached its time limit of 3 s")


class ResponseTypesTest(unittest.TestCase):
    def test_a_member_must_be_in_the_list_of_fields(self):
        source = "struct A {\n  bool a = false;\n  std::optional<std::vector<double>> b;\n  SLUICE_RESPONSE_FIELDS(%s);\n};"
        parse_structs = sys.modules["declarations"].parse_structs  # which the tool has imported
        self.assertIn("b: number[];", response_types.declarations(parse_structs(source % "a, b")))
        with self.assertRaisesRegex(SystemExit, "differ in b"):
            parse_structs(source % "a")


if __name__ == "__main__":
    unittest.main()
