# SPDX-License-Identifier: Apache-2.0
"""The test of the manual fails on pages that are wrong, or that have blocks which nothing checks."""

import contextlib
import os
import pathlib
import tempfile
import unittest

from page import PageError, missing_lines, steps
from shell import Shell


def block(language, text, introduction="Then:"):
    return f"{introduction}\n\n```{language}\n{text}\n```\n\n"


class Conventions(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="sluice-manual-")))

    def steps(self, text):
        page = self.folder / "page.md"
        page.write_text(text)
        return steps(page)

    def follow(self, text):
        with contextlib.closing(Shell(self.folder, {"PATH": os.defpath}, self.folder)) as shell:
            for step in self.steps(text):
                shell.run(step, output_seconds=0.5)

    def test_a_block_that_nothing_checks_is_refused(self):
        for text, problem in [
            (block("python", "print(1)"), "does not say that it is untested"),
            (block("", "sluice serve"), "does not say that it is untested"),
            ("Untested.\n\n" + block("bash", "true"), "does not say that it is untested"),
            (block("python", "# a.py\nprint(1)"), "no command uses a.py"),
            (block("sh", "true", "Untested:") + block("text", "1"), "output must follow"),
            ("Run:\n\n    sluice serve\n", "first column"),
            ("1. Run:\n   ```sh\n   true\n   ```\n", "first column"),
            ("```sh\ntrue\n", "not closed"),
        ]:
            with self.subTest(text), self.assertRaisesRegex(PageError, problem):
                self.steps(text)

    def test_an_untested_block_does_not_run(self):
        self.assertEqual(self.steps(block("sh", "docker run sluice", "This is untested:")), [])

    def test_an_excerpt_must_be_in_a_linked_file_that_a_command_uses(self):
        (self.folder / "hello.py").write_text("if True:\n    print(1)\n")
        run = block("sh", "python3 hello.py")
        self.assertEqual(len(self.steps(block("python", "print(1)", "[It](hello.py):") + run)), 1)
        with self.assertRaisesRegex(PageError, "excerpt"):
            self.steps(block("python", "print(2)", "[It](hello.py):") + run)
        with self.assertRaisesRegex(PageError, "no command uses hello"):
            self.steps(block("python", "print(1)", "[It](hello.py):"))

    def test_each_expected_line_needs_a_whole_line_of_its_own(self):
        self.assertEqual(missing_lines(["b  2", "a ..."], "a 1\nlog\n b 2\n"), [])
        self.assertEqual(missing_lines(["a", "a", "10"], "a\n101\n"), ["a", "10"])

    def test_blocks_share_a_shell_and_wait_for_the_background(self):
        self.follow(block("sh", "name=a\nfalse  # fails") + block("sh", "echo $name &") + block("text", "a"))

    def test_a_wrong_page_fails(self):
        for text, problem in [
            (block("sh", "false\ntrue"), "a command failed"),
            (block("sh", "false | cat"), "a command failed"),
            (block("sh", "true  # fails"), "a command failed"),
            (block("sh", "echo a") + block("sh", "echo b") + block("text", "a"), "the output lacks"),
        ]:
            with self.subTest(text), self.assertRaisesRegex(PageError, problem):
                self.follow(text)
