# SPDX-License-Identifier: Apache-2.0
"""States which tools each suite needs, and which modules each test covers.

A suite is the ctest label that a target of the Makefile runs. `make check` selects tests by the modules that they cover.
A test also covers the folder that defines it, so unit tests need no rule. A test of tests/ without a rule is an error.
"""

import dataclasses
import json
import os
import pathlib
import re
import subprocess

ROOT = pathlib.Path(__file__).resolve().parent.parent

# What tools/bootstrap must install for each suite, in addition to the purpose `test`.
TOOLS = {
    "static": "", "server": "", "unit": "",  # These three are `make test`.
    "simulation": "",
    "libraries": "go buckets",
    "lint": "clang go node lint",
    "clients": "go java node",
    "flink": "flink",
    "cluster": "kafka databases buckets go nginx haproxy",
    "browser": "node browser databases",
    "packages": "packages databases go node promtool",
    "manual": "all",
}

# These need an account at Google or its SDK, which tools/bootstrap cannot install.
ALLOWED_SKIPS = {
    "conformance_gcloud", "conformance_gcloud_beta", "conformance_gcloud_strict",
    "conformance_google", "conformance_google_flink", "conformance_google_pubsub",
    "conformance_google_sink", "consumer_conformance_emulator", "consumer_conformance_google",
}
# The reasons for which `tools/run-suites --no-skips` lets a single Python case be skipped.
ALLOWED_REASONS = "gcloud has no emulator|SLUICE_GOOGLE_[A-Z]+ is not set|only in the soak"

RUN_BY_OTHER_TESTS = {"tests/packaging/image_test.py"}

ENGINE = "src/base src/env src/core src/engine"
STORAGE = f"{ENGINE} src/log src/store"
TRANSPORT = "src/net src/listener"
API = f"{ENGINE} {TRANSPORT} proto src/api src/dispatch src/front src/server"
ADMIN = "src/admin src/responses src/yaml src/config src/telemetry src/server src/cli"
SINK = "src/yaml lib/gcp lib/sink src/sink_runner src/cli/common src/cli/sink"
CONSUMER = "lib/gcp lib/consumer src/cli/common src/cli/programs src/cli/consume"
WORK = "lib/gcp lib/workqueue src/cli/common src/cli/programs src/cli/work"
SHARDS = "src/shards src/front/sharding src/server"
CLUSTER = "src/journal src/kafka src/postgres src/engine src/front/cluster src/server"
GENERATED_HEADERS = "sluice sluice_proto_pubsub sluice_proto_interop_messages"


@dataclasses.dataclass(frozen=True)
class Rule:
    names: str  # a regular expression
    covers: str = ""  # folders, or suffixes such as *.js
    targets: str = ""  # what must be built in addition to the programs that the test names


# The first matching rule applies.
RULES = [
    Rule("tidy_python"),  # so that the rule for Python clients below does not match
    Rule("tidy_lint", targets=GENERATED_HEADERS),
    Rule("tidy_go_.*", "*.go"),
    Rule("tidy_java", "*.java"),
    Rule("tidy_javascript", "*.js *.mjs *.cjs *.ts"),
    Rule("tidy_pages", "src/console src/responses"),
    Rule("tidy_npm_types", "packaging/npm"),
    Rule("tidy_workflows", ".github"),
    Rule("tidy_bench_starts", "bench tests/support"),
    Rule("tidy_build_tools", "tools"),
    Rule("reference_pages", "docs/reference src/access src/admin src/config src/telemetry src/sink_runner lib/sink"),

    Rule("admin_test", "src/yaml src/config src/responses src/telemetry src/console src/core/tasks/flows"),
    Rule("engine(_real)?_test", f"{STORAGE} src/journal"),
    Rule("front(_pubsub)?_test", "src/api src/core src/shards"),
    Rule("workqueue_cloud_test|work_queue_conditions", "lib/workqueue"),
    Rule("consumer_pause_test", "lib/consumer lib/gcp"),
    Rule(".*_test"),

    Rule("simulation_of_cluster_.*", "src/engine src/journal", "sluice_sim"),
    Rule("simulation_of_.*", STORAGE, "sluice_sim"),
    Rule("isolation_simulation.*", "src/core", "sluice_isolation_sim"),
    Rule("isolation_workloads", "src/core", "sluice_workloads"),
    Rule("repair_simulation.*", "src/journal", "sluice_repair_sim"),
    Rule("sink_simulation.*", "lib/sink", "sluice_sink_sim"),
    Rule("consumer_simulation.*", "lib/consumer", "sluice_consumer_sim"),
    Rule("source_simulation.*", "src/sink_runner", "sluice_source_sim"),
    Rule("fuzz_corpus", f"{STORAGE} {TRANSPORT} src/api src/yaml src/config src/front src/sink_runner"),

    Rule("flink_.*|conformance_google_flink", "src/sink_bridge lib/sink", "sluice sluice_sink_bridge"),
    Rule("cluster|shards_failover", CLUSTER),
    Rule("sink_outbox.*", "src/sink_runner src/postgres src/cli/sink"),
    Rule("shards_.*", f"{SHARDS} src/admin src/responses src/cli/remote"),
    Rule("pages_browser", "src/console src/admin src/responses"),
    Rule("reverse_proxy", f"{TRANSPORT} docs/examples lib/gcp src/admin src/console"),
    Rule("package_snippets", "docs/clients docs/examples/cpp lib/sink/README.md"),
    Rule("package_.*", "cmake include/sluice lib/README.md docs/examples/cpp", "all"),
    Rule("alerts.*", "packaging/monitoring docs/reference/server-metrics.md docs/reference/sink-options.md src/telemetry"),
    Rule("packaging.*", "packaging"),
    Rule("manual_site", "*.md mkdocs.yml tools/mkdocs_links.py"),
    Rule("manual_.*", "README.md docs/examples docs/guides docs/operations/shards.md", "all"),

    Rule("api_published", "proto", "sluice_proto_interop_messages"),
    Rule(".*_shards", SHARDS),
    Rule("conformance_(http2|interop|reflection)|idle_.*", TRANSPORT),
    Rule("conformance_(node_.*|go|java|gcloud)|pubsub_node|quickstart_kill", f"{TRANSPORT} src/api src/front"),
    Rule("conformance_google(_pubsub|_sink)?"),
    Rule("burn_in.*", "src/dispatch src/engine"),

    Rule("consumer_(conformance_.*|kill_rounds)", "lib/consumer lib/gcp"),
    Rule("work_(services.*|takeover|.*cloud)", WORK),

    Rule("sink_.*|conformance_google_sink_here", SINK),
    Rule("messaging_combinations", f"{ENGINE} {TRANSPORT} {SINK} {CONSUMER}"),
    Rule("small_memory", f"{ENGINE} {TRANSPORT} src/front src/server"),
    Rule("stalls|blocked_log", f"{ENGINE} {ADMIN} {TRANSPORT} src/front src/server"),
    Rule("consume(_slow_stream)?", CONSUMER),
    Rule("command_connections", "src/cli/common src/cli/remote src/server"),
    Rule("client_endings|shell_idioms", f"{SINK} {CONSUMER} {WORK}"),
    Rule("consumer_outage", f"{CONSUMER} {WORK}"),
    Rule("(released_)?work_queue.*", WORK),
    Rule("wrong_server", f"src/cli src/responses {SINK} {CONSUMER} {WORK}"),
    Rule(".*_python.*|rest_.*|conformance_google.*_questions|parser_limits", API),
    Rule(".*_rounds|full_disk|disk_space|compaction|scheduled_backups|bucket_backups|disposable_disk|damage|released_buckets|log_loss|shared_folder|(failed|refused)_start|clock|released_data|unique_ids",
         f"{STORAGE} src/front src/server"),
    Rule("s3_signatures", "src/base src/dispatch src/server"),
    Rule("access.*|client_identity", f"{ADMIN} {TRANSPORT} src/access src/front lib/gcp"),
    Rule("transfer_commands", f"{ADMIN} {API} lib/gcp src/sink_runner"),
    Rule("audit|dead_letter_safety|declared_jobs|failing_batch|flow_control|help|history|http_in_practice|jobs|keys|letter_edit|openapi|project_hints|queue_options|sending_again|signatures", f"{ADMIN} {API}"),
    Rule("api_keys|results", f"{ADMIN} {API} {ENGINE} src/access src/dispatch"),
    Rule("erasure", f"{ADMIN} {STORAGE}"),
    Rule("time_run", f"{ADMIN} src/core src/engine packaging/python"),
    Rule("tls_clients", "src/net src/dispatch src/kafka src/postgres src/server src/cli lib/gcp"),
    Rule("connection_reuse|deliveries|https|odd_receivers", "src/dispatch src/config src/engine src/net"),
    Rule(".*commands|dead_letters|operations|queue_faults|removals|reset|restarts|pubsub_(settings|faults|explain)",
         f"{ADMIN} {ENGINE}"),
]


@dataclasses.dataclass
class Test:
    name: str
    suite: str
    folder: str  # of the CMakeLists.txt that defines it
    paths: list[str]  # those in its arguments, environment and required files, relative to the top of the tree

    @property
    def is_python(self) -> bool:
        return self.suite != "static" and any(path.endswith("venv/bin/python") for path in self.paths)

    @property
    def rule(self) -> Rule:
        for rule in RULES:
            if re.fullmatch(rule.names, self.name):
                return rule
        if self.folder == "tests":
            raise SystemExit(f"the test {self.name} covers no module; add it to RULES in tools/suites.py")
        return Rule(self.name)


def missing_programs(programs: set[str]) -> str:
    """The reason with which a test is skipped after it has run everything that does not need these programs."""
    return f"missing or too old: {', '.join(sorted(programs))}"


def may_skip_in_ci(test: str, reason: str) -> bool:
    return test in ALLOWED_SKIPS or reason == missing_programs({"gcloud"})


def suite_of(name: str, labels: list[str]) -> str:
    found = [label for label in labels if label in TOOLS]
    if len(found) != 1:
        raise SystemExit(f"the test {name} needs exactly one of these labels: {', '.join(TOOLS)}, soak-only")
    return found[0]


def check_registered(files: list[str], paths: set[str]) -> None:
    """Fails if a Python test is neither among the `paths` that ctest's tests name, nor directly in such a folder."""
    for file in files:
        if paths.isdisjoint({file, os.path.dirname(file)}) and file not in RUN_BY_OTHER_TESTS:
            raise SystemExit(f"no test runs {file}; register it with sluice_pytest in tests/CMakeLists.txt")


def list_tests(build: pathlib.Path) -> list[Test]:
    """The tests of a build folder, without those that only `make soak` runs."""
    listing = subprocess.check_output(["ctest", "--test-dir", str(build), "--show-only=json-v1"], text=True)
    tests = []
    named: set[str] = set()
    for test in json.loads(listing)["tests"]:
        properties = {each["name"]: each["value"] for each in test["properties"]}
        words = test.get("command", []) + properties.get("ENVIRONMENT", []) + properties.get("REQUIRED_FILES", [])
        # A path may be the value in NAME=PATH, or the file in pytest's FILE::CASE.
        paths = [os.path.relpath(found[1], ROOT) for word in words if (found := re.match(r"(?:[\w-]+=)?(/[^:]*)", word))]
        named.update(paths)
        if "soak-only" not in (labels := properties.get("LABELS", [])):
            folder = os.path.relpath(properties["WORKING_DIRECTORY"], build)
            tests.append(Test(test["name"], suite_of(test["name"], labels), folder, paths))
    if any(test.folder == "tests" for test in tests):  # SLUICE_AREAS can omit that folder
        check_registered([str(path.relative_to(ROOT)) for path in ROOT.glob("tests/**/*_test.py")], named)
    return tests


def starting_sluice(tests: list[Test]) -> list[Test]:
    """The tests that are given the server's binary. All of them must let TEST_BINARY replace it, as tests/conftest.py does."""
    selected = [test for test in tests if any(os.path.basename(path) == "sluice" for path in test.paths)]
    if others := [test.name for test in selected if not test.is_python]:
        raise SystemExit(f"only Python tests can be given another binary, unlike {', '.join(others)}")
    return selected


def targets_of(tests: list[Test], build: pathlib.Path) -> list[str]:
    """The CMake targets that must be built before the tests can run."""
    known = set(re.findall(r"CMakeFiles/([^/]+)\.dir/", (build / "compile_commands.json").read_text()))
    named = {re.sub(r"^lib(.*)\.so$", r"\1", os.path.basename(path)) for test in tests for path in [test.name, *test.paths]}
    return sorted(known & named | {target for test in tests for target in test.rule.targets.split()})


def tools_of(suite_names: list[str]) -> list[str]:
    """The arguments of tools/bootstrap for the suites."""
    return sorted({"test", *(purpose for name in suite_names for purpose in TOOLS[name].split())})


def pattern_of(tests: list[Test]) -> str:
    """The argument of ctest's --tests-regex that selects exactly these tests."""
    return f"^({'|'.join(test.name for test in tests)})$"
