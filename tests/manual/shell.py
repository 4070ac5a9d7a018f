# SPDX-License-Identifier: Apache-2.0
"""A reader's terminal: one Bash process that runs blocks of commands, and collects their output."""

import contextlib
import os
import pathlib
import re
import signal
import subprocess
import tempfile

from page import Commands, PageError, missing_lines
from server import wait_until

SUBSTITUTIONS = pathlib.Path(__file__).with_name("substitutions.sh")
COMMAND_SECONDS = 900  # some compile
OUTPUT_SECONDS = 60


class Shell:
    """Starts in `folder`, and keeps its own files below `private`. `close` kills all that it has started."""

    def __init__(self, folder: pathlib.Path, environment: dict[str, str], private: pathlib.Path):
        self._files = pathlib.Path(tempfile.mkdtemp(prefix="shell-", dir=private))
        self._log = self._files / "output"
        with self._log.open("ab") as log:
            self._process = subprocess.Popen(["bash", "-e", "-o", "pipefail"], cwd=folder, env=environment, text=True,
                                             stdin=subprocess.PIPE, stdout=log, stderr=log, start_new_session=True)
        self._type(f"source '{SUBSTITUTIONS}'")

    def run(self, step: Commands, output_seconds: float = OUTPUT_SECONDS) -> str:
        """Returns the output, once the commands have ended and it has all expected lines."""
        start = self._log.stat().st_size
        script, done = self._files / "block", self._files / "done"
        script.write_text(re.sub(r" # fails\b.*", " && exit 1 || true", step.block.text))
        done.unlink(missing_ok=True)
        self._type(f"source '{script}' </dev/null; : >'{done}'")

        def output() -> str:
            with self._log.open("rb") as log:
                log.seek(start)
                return log.read().decode(errors="replace")

        def describe(problem: str) -> str:
            return f"{step.block.place}: {problem}\n--- commands\n{step.block.text}--- output\n{output()[-8000:]}"

        def holds(condition: bool) -> bool:
            if self._process.poll() is not None:
                raise PageError(describe(f"a command failed, with the exit code {self._process.returncode}"))
            return condition

        try:
            if not step.keeps_running:
                wait_until(lambda: holds(done.exists()), COMMAND_SECONDS, lambda: describe("the commands did not end"))
            wait_until(lambda: holds(not missing_lines(step.output, output())), output_seconds,
                       lambda: describe(f"the output lacks {missing_lines(step.output, output())}"))
        except AssertionError as error:
            raise PageError(str(error)) from None
        return output()

    def close(self) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self._process.pid, signal.SIGKILL)
        self._process.communicate()

    def _type(self, line: str) -> None:
        assert self._process.stdin
        self._process.stdin.write(line + "\n")
        self._process.stdin.flush()
