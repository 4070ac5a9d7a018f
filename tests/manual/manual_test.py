# SPDX-License-Identifier: Apache-2.0
"""Runs the commands of a page of the manual as written, and checks the output that it shows.

README.md in this folder has the conventions for pages, and lists the substitutions.
Exit code 77: all sections passed, except those whose optional program is not installed.
"""

from __future__ import annotations

import argparse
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

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
sys.path.insert(0, str(ROOT / "tests" / "support"))
from kafka import Brokers  # noqa: E402
from loopback import restart_with_only_loopback  # noqa: E402
from page import Commands, File, PageError, steps  # noqa: E402
from ports import free_ports  # noqa: E402
from postgres import Postgres, find_programs  # noqa: E402
from shell import SUBSTITUTIONS, Shell  # noqa: E402

SKIPPED = 77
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

    def __init__(self, options: argparse.Namespace, stack: contextlib.ExitStack):
        self._options = options
        self._stack = stack
        self._folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="sluice-manual-"))).resolve()
        self._clone = self._folder / "clone"
        self._ports = dict(zip(PORTS, free_ports(len(PORTS))))
        self._environment = {
            "PATH": os.environ["PATH"], "HOME": str(self._folder), "TMPDIR": str(self._folder), "LANG": "C.UTF-8",
            "MANUAL_ADDRESS": f"127.0.0.1:{self._ports[DEFAULT_PORT]}", "MANUAL_BUILD": str(options.build),
            "MANUAL_CLONE": str(self._clone), "MANUAL_DEPS": str(options.deps), "MANUAL_PYTHON": sys.executable,
            "MANUAL_SERVER": str(options.server), "MANUAL_SOURCE": str(ROOT),
            "MANUAL_TOFU": str(options.tofu or options.deps / "tofu")}

    def unusable_sections(self, page: list[File | Commands]) -> set[str]:
        sections = set()
        for program, probe in OPTIONAL.items():
            users = {step.block.section for step in page
                     if isinstance(step, Commands) and re.search(rf"(?:^| ){program} ", step.block.text, re.MULTILINE)}
            if users and subprocess.run(["bash", "-c", f"source '{SUBSTITUTIONS}'; {probe}"], env=self._environment,
                                        capture_output=True, check=False).returncode != 0:
                print(f"skipped, because {program} is missing or too old: {', '.join(users)}")
                sections |= users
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
            if self._options.verbose:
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
        (self._clone / "build").mkdir()
        shutil.copy(HERE / "sluice", self._clone / "build")

    def _open_terminal(self) -> Shell:
        return self._stack.enter_context(contextlib.closing(Shell(self._clone, self._environment, self._folder)))


def main() -> int:
    def path(text: str) -> pathlib.Path:
        return pathlib.Path(text).resolve()

    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("page", type=path)
    parser.add_argument("--server", type=path, required=True)
    parser.add_argument("--build", type=path, default=ROOT / "build", help="has the libraries and the sink's bridge")
    parser.add_argument("--deps", type=path, default=path(str(ROOT / ".deps")))
    parser.add_argument("--tofu", type=path, help="the prefix of OpenTofu, if it is not DEPS/tofu")
    parser.add_argument("--without", action="append", default=[], metavar="HEADING", help="skip this section")
    parser.add_argument("--verbose", action="store_true", help="print the output of each block")
    options = parser.parse_args()
    if not restart_with_only_loopback():
        print("this user cannot create a network namespace; running without one")

    try:
        page = steps(options.page)
        if not page:
            raise PageError(f"{options.page} has no commands")
        if unknown := set(options.without) - {step.block.section for step in page}:
            raise PageError(f"{options.page} has no commands under {unknown}")
        page = [step for step in page if step.block.section not in options.without]
        setup = [] if options.page == ROOT / "README.md" else steps(ROOT / "docs/README.md")
        with contextlib.ExitStack() as stack:
            reader = Reader(options, stack)
            unusable = reader.unusable_sections(page)
            reader.follow(setup + [step for step in page if step.block.section not in unusable])
    except PageError as error:
        print(error)
        return 1
    return SKIPPED if unusable else 0


if __name__ == "__main__":
    sys.exit(main())
