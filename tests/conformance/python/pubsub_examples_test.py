# SPDX-License-Identifier: Apache-2.0
"""Tests the programs in docs/examples/pubsub: each must print the output in its docstring and delete its resources."""

import ast
import pathlib
import subprocess
import sys
import textwrap

from pubsub import PubsubTest

ROOT = pathlib.Path(__file__).resolve().parents[3]
EXAMPLES = ROOT / "docs" / "examples" / "pubsub"
RUN_SECONDS = 60


def promised(program):
    """The expected output: the indented part of the docstring."""
    docstring = ast.get_docstring(ast.parse(program.read_text()))
    return textwrap.dedent(docstring.partition("\n\n")[2]).strip()


class Examples(PubsubTest):
    def test_each_example_does_what_it_says(self):
        programs = sorted(EXAMPLES.glob("*.py"))
        self.assertGreaterEqual(len(programs), 14)
        for program in programs:
            with self.subTest(program.name):
                # The environment contains the address of the server.
                done = subprocess.run([sys.executable, program], capture_output=True, text=True,
                                      timeout=RUN_SECONDS, check=False)
                self.assertEqual(done.returncode, 0, done.stderr)
                self.assertEqual(done.stdout.strip(), promised(program))
                self.assertIn(program.name, (EXAMPLES / "README.md").read_text())
        for project in ("projects/demo", "projects/demo-topics"):
            left = [*self.publisher.list_topics(project=project), *self.schemas.list_schemas(parent=project),
                    *self.subscriber.list_subscriptions(project=project),
                    *self.subscriber.list_snapshots(project=project)]
            self.assertEqual(left, [])
