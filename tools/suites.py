# SPDX-License-Identifier: Apache-2.0
"""Assigns each test to a suite, and states which modules it covers.

A suite is what a target of the Makefile runs. `make check` selects tests by the modules that they cover. A test also
covers the folder that defines it, so unit tests need no rule. Any other test without a rule is an error.
"""

from __future__ import annotations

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
    "libraries": "go",
    "lint": "clang go node lint",
    "clients": "go java node",
    "flink": "flink",
    "cluster": "kafka databases",
    "browser": "node browser",
    "packages": "packages databases go node",
    "manual": "all",
}

# These need an account at Google or its SDK, which tools/bootstrap cannot install. Any other skip fails in CI.
ALLOWED_SKIPS = {
    "conformance_gcloud", "conformance_google", "conformance_google_flink", "conformance_google_pubsub",
    "conformance_google_sink", "consumer_conformance_emulator", "consumer_conformance_google",
}

ENGINE = "src/base src/env src/core src/engine"
STORAGE = f"{ENGINE} src/log src/store"
TRANSPORT = "src/net src/listener"
API = f"{ENGINE} {TRANSPORT} proto src/api src/dispatch src/front src/server"
ADMIN = "src/admin src/responses src/config src/telemetry src/server src/cli"
SINK = "lib/gcp lib/sink lib/runner src/cli/common src/cli/sink"
CONSUMER = "lib/gcp lib/consumer src/cli/common src/cli/programs src/cli/consume"
WORK = "lib/gcp lib/workqueue src/cli/common src/cli/programs src/cli/work"
SHARDS = "src/shards src/front/sharding src/server"
CLUSTER = "src/journal src/kafka src/postgres src/engine src/front/cluster src/server"
GENERATED_HEADERS = "sluice sluice_proto_pubsub sluice_proto_interop_messages"


@dataclasses.dataclass(frozen=True)
class Rule:
    names: str  # a regular expression
    suite: str
    covers: str = ""  # folders, or suffixes such as *.js
    targets: str = ""  # what must be built in addition to the programs among the test's arguments


# The first matching rule applies.
RULES = [
    Rule("tidy_(rules|format|python|types|shell|self_test|suites)", "static"),
    Rule("tidy_lint", "lint", targets=GENERATED_HEADERS),
    Rule("tidy_go_.*", "lint", "*.go"),
    Rule("tidy_java", "lint", "*.java"),
    Rule("tidy_javascript", "lint", "*.js *.mjs *.cjs *.ts"),
    Rule("tidy_pages", "lint", "src/pages src/responses"),
    Rule("tidy_npm_types", "lint", "packaging/npm"),
    Rule("tidy_workflows", "lint", ".github"),
    Rule("tidy_bench_starts", "lint", "bench tests/support"),
    Rule("tidy_build_tools", "lint", "tools"),

    Rule("admin_test", "unit", "src/config src/responses src/telemetry"),
    Rule("engine(_real)?_test", "unit", f"{STORAGE} src/journal"),
    Rule("front(_pubsub)?_test", "unit", "src/api src/core src/shards"),
    Rule("workqueue_cloud_test|work_queue_conditions", "unit", "lib/workqueue"),
    Rule("released_program_.*", "unit", "lib/gcp lib/sink src/sluice"),
    Rule("consumer_pause_test", "unit", "lib/consumer lib/gcp"),
    Rule(".*_test", "unit"),
    Rule("simulation_of_(tasks|both)", "unit", STORAGE, "sluice_sim"),

    Rule("simulation_of_cluster_.*", "simulation", "src/engine src/journal", "sluice_sim"),
    Rule("simulation_of_.*", "simulation", STORAGE, "sluice_sim"),
    Rule("repair_simulation.*", "simulation", "src/journal", "sluice_repair_sim"),
    Rule("sink_simulation.*", "simulation", "lib/sink", "sluice_sink_sim"),
    Rule("consumer_simulation.*", "simulation", "lib/consumer", "sluice_consumer_sim"),
    Rule("source_simulation.*", "simulation", "lib/runner", "sluice_source_sim"),
    Rule("fuzz_corpus", "simulation", f"{STORAGE} {TRANSPORT} src/api src/config src/front lib/runner"),

    Rule("flink_.*|conformance_google_flink", "flink", "lib/bridge lib/sink", "sluice sluice_sink_bridge"),
    Rule("cluster|shards_failover", "cluster", CLUSTER),
    Rule("sink_outbox.*", "cluster", "lib/runner src/postgres src/cli/sink"),
    Rule("shards_.*", "cluster", f"{SHARDS} src/admin src/responses src/cli/remote"),
    Rule("pages_browser", "browser", "src/pages src/admin src/responses"),
    Rule("reverse_proxy", "browser", f"{TRANSPORT} docs/examples lib/gcp src/admin src/pages"),
    Rule("package_.*", "packages", "cmake src/sluice", "all"),
    Rule("packaging.*", "packages", "packaging"),
    Rule("manual_.*", "manual", "README.md docs/examples docs/guides docs/operations/shards.md", "all"),

    Rule("api_published", "clients", "proto", "sluice_proto_interop_messages"),
    Rule(".*_shards", "clients", SHARDS),
    Rule("conformance_(http2|interop|reflection)|idle_.*", "clients", TRANSPORT),
    Rule("conformance_(node_.*|go|java|gcloud)|pubsub_node|quickstart_kill", "clients", f"{TRANSPORT} src/api src/front"),
    Rule("conformance_google(_pubsub|_sink)?", "clients"),
    Rule("burn_in.*", "clients", "src/dispatch src/engine"),

    Rule("consumer_(conformance_.*|kill_rounds)", "libraries", "lib/consumer lib/gcp"),
    Rule("work_(services.*|takeover|.*cloud)", "libraries", WORK),

    Rule("sink_.*|conformance_google_sink_here", "server", SINK),
    Rule("consume", "server", CONSUMER),
    Rule("consumer_outage", "server", f"{CONSUMER} {WORK}"),
    Rule("(released_)?work_queue.*", "server", WORK),
    Rule("released_command_lines|wrong_server", "server", f"src/cli src/responses {SINK} {CONSUMER} {WORK}"),
    Rule(".*_python.*|rest_.*|conformance_google.*_questions|parser_limits", "server", API),
    Rule(".*_rounds|full_disk|disk_space|compaction|scheduled_backups|log_loss|clock|released_data|unique_ids", "server",
         f"{STORAGE} src/front src/server"),
    Rule("access.*|client_identity", "server", f"{ADMIN} {TRANSPORT} src/access src/front lib/gcp"),
    Rule("audit|flow_control|history|http_in_practice|jobs|project_hints|signatures", "server", f"{ADMIN} {API}"),
    Rule("deliveries|https", "server", "src/dispatch src/config src/engine src/net"),
    Rule(".*commands|dead_letters|operations|queue_faults|removals|reset|restarts|pubsub_(settings|faults|explain)",
         "server", f"{ADMIN} {ENGINE}"),
]


@dataclasses.dataclass
class Test:
    name: str
    folder: str  # of the CMakeLists.txt that defines it
    paths: list[str]  # those in its arguments and environment, relative to the top of the tree

    @property
    def rule(self) -> Rule:
        for rule in RULES:
            if re.fullmatch(rule.names, self.name):
                return rule
        raise SystemExit(f"the test {self.name} belongs to no suite; add it to RULES in tools/suites.py")


def list_tests(build: pathlib.Path) -> list[Test]:
    """The tests of a build folder, without soak tests and benchmarks."""
    listing = subprocess.check_output(
        ["ctest", "--test-dir", str(build), "--show-only=json-v1", "--label-exclude", "soak|bench"], text=True)
    tests = []
    for test in json.loads(listing)["tests"]:
        properties = {each["name"]: each["value"] for each in test["properties"]}
        words = test.get("command", []) + [each.partition("=")[2] for each in properties.get("ENVIRONMENT", [])]
        paths = [os.path.relpath(word, ROOT) for word in words if word.startswith("/")]
        tests.append(Test(test["name"], os.path.relpath(properties["WORKING_DIRECTORY"], build), paths))
    return tests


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
