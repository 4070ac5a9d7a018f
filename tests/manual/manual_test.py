# SPDX-License-Identifier: Apache-2.0
"""Runs the commands of a page of the manual as written, and checks the output that it shows.

README.md in this folder has the conventions for pages, and lists the substitutions.
A page counts as skipped if all sections passed, except those whose optional program is not installed.
"""

import contextlib
import dataclasses
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time

import pytest

import suites
from kafka import Brokers
from loopback import ONLY_LOOPBACK, enable_loopback
from options import BINARY, BUILD, DEPS, NAMESPACE_FOLDER, SOAK
from page import Commands, File, PageError, steps
from ports import free_ports
from postgres import Postgres, find_programs
from shell import SUBSTITUTIONS, Shell

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
PAGES = [ROOT / "README.md", *sorted(ROOT.glob("docs/guides/*.md")), ROOT / "docs/operations/shards.md"]
# Only --soak runs these sections. CMakeLists.txt lists the same pages.
SLOW = {"README": {"Apache Flink"}, "connect": {"Terraform"}, "sink": {"From Kafka", "From Flink"}}
DEFAULT_PORT, KAFKA_PORT, POSTGRES_PORT = 8085, 9092, 5432
PORTS = (*range(8080, 8090), 8443, 9000)
# Programs that tools/bootstrap does not always install, and a command that succeeds if they are usable.
OPTIONAL = {
    "gcloud": "type -P gcloud",
    "go": 'cd "$MANUAL_SOURCE/tests/conformance/go" && go list -m',
    "tofu": 'test -d "$MANUAL_TOFU/plugins"',
}


class Reader:
    """Follows a page in a temporary clone. `stack` ends what it starts."""

    def __init__(self, stack: contextlib.ExitStack):
        self._stack = stack
        self._folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="sluice-manual-"))).resolve()
        self._clone = self._folder / "clone"
        self._ports = dict(zip(PORTS, free_ports(len(PORTS))))
        self._environment = {
            "PATH": os.environ["PATH"], "HOME": str(self._folder), "TMPDIR": str(self._folder), "LANG": "C.UTF-8",
            "MANUAL_ADDRESS": f"127.0.0.1:{self._ports[DEFAULT_PORT]}", "MANUAL_BUILD": str(BUILD),
            "MANUAL_CLONE": str(self._clone), "MANUAL_DEPS": str(DEPS), "MANUAL_PYTHON": sys.executable,
            "MANUAL_SERVER": BINARY, "MANUAL_SOURCE": str(ROOT),
            "MANUAL_TOFU": str(DEPS / "tofu")}

    def unusable_sections(self, page: list[File | Commands]) -> dict[str, str]:
        """Maps each section that cannot run to the program that it lacks."""
        sections = {}
        for program, probe in OPTIONAL.items():
            users = {step.block.section for step in page
                     if isinstance(step, Commands) and re.search(rf"(?:^| ){program} ", step.block.text, re.MULTILINE)}
            if users and subprocess.run(["bash", "-c", f"source '{SUBSTITUTIONS}'; {probe}"], env=self._environment,
                                        capture_output=True, check=False).returncode != 0:
                sections.update(dict.fromkeys(users, program))
        return sections

    def follow(self, page: list[File | Commands]) -> None:
        self._start_services("".join(step.block.text for step in page))
        self._make_clone()
        shell = self._open_terminal()
        for step in page:
            begin = time.monotonic()
            block = dataclasses.replace(step.block, text=self._with_ports(step.block.text))
            if isinstance(step, File):
                block.text = f"cat >{step.name} <<'END_OF_BLOCK'\n{block.text}END_OF_BLOCK\n"
                output = shell.run(Commands(block))
            else:
                output = shell.run(Commands(block, [self._with_ports(line) for line in step.output], step.keeps_running))
                if step.keeps_running:
                    shell = self._open_terminal()
            print(f"{block.place}: passed in {time.monotonic() - begin:.1f} s", flush=True)
            print(output, end="")

    def _with_ports(self, text: str) -> str:
        return re.sub(r"(?<![\w.])\d{4}\b", lambda number: str(self._ports.get(int(number[0]), number[0])), text)

    def _start_services(self, text: str) -> None:
        """What the guides say that the reader already has."""
        if f":{KAFKA_PORT}" in text:
            broker = self._stack.enter_context(Brokers(count=1))
            broker.create_topic("orders", replicas=1)
            broker.produce("orders", ['{"id":"k1"}'])
            self._ports[KAFKA_PORT] = int(broker.address.rpartition(":")[2])
        if f":{POSTGRES_PORT}" in text:
            database = self._stack.enter_context(Postgres())
            database.query("CREATE DATABASE sluice OWNER sluice")
            self._ports[POSTGRES_PORT] = database.port
            self._environment["PATH"] += f":{find_programs()}"

    def _make_clone(self) -> None:
        """Only what pages use, as it is after `make server`."""
        examples = self._clone / "docs/examples"
        shutil.copytree(ROOT / "docs/examples", examples, ignore=shutil.ignore_patterns("__pycache__"))
        for file in filter(pathlib.Path.is_file, examples.rglob("*")):
            file.write_text(self._with_ports(file.read_text()))
        shutil.copy(ROOT / "Makefile", self._clone)
        shutil.copytree(ROOT / "packaging/npm", self._clone / "packaging/npm")
        (self._clone / "build").mkdir()
        shutil.copy(HERE / "sluice", self._clone / "build")

    def _open_terminal(self) -> Shell:
        return self._stack.enter_context(contextlib.closing(Shell(self._clone, self._environment, self._folder)))


@pytest.mark.unshare(*ONLY_LOOPBACK, optional=True)
@pytest.mark.parametrize("path", PAGES, ids=lambda path: path.stem.lower())
def test_page(path: pathlib.Path) -> None:
    if NAMESPACE_FOLDER:
        enable_loopback()
    else:
        print("this user cannot create a network namespace; running without one")
    page = steps(path)
    if not page:
        raise PageError(f"{path} has no commands")
    without = set() if SOAK else SLOW.get(path.stem, set())
    if unknown := without - {step.block.section for step in page}:
        raise PageError(f"{path} has no commands under {unknown}")
    page = [step for step in page if step.block.section not in without]
    setup = [] if path == ROOT / "README.md" else steps(ROOT / "docs/README.md")
    with contextlib.ExitStack() as stack:
        reader = Reader(stack)
        unusable = reader.unusable_sections(page)
        reader.follow(setup + [step for step in page if step.block.section not in unusable])
    if unusable:
        print("These sections did not run:", ", ".join(unusable))
        pytest.skip(suites.missing_programs(set(unusable.values())))
