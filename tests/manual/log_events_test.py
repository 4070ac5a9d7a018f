# SPDX-License-Identifier: Apache-2.0
"""docs/reference/log-events.md lists exactly the events that the server's source can log."""

import pathlib
import re
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
# The group of each pattern has the names of events as its only string literals.
PLACES = [
    r"(?:\.|->)(?:Debug|Info|PostInfo|Warn|Error|Log)\(([^{;]*)",
    r'(?:LogOnce|LogWhenDurable|Warning|warnings\.push_back)[({\s]+("\w+")',
    r'\w_\(("\w+"), "\w+", [&\w.]*log',  # a WarningLimiter
    r'(?:add\(|return \{)("job_\w+")',
    r'DropEvent\{[\w:]+, ("\w+")',
    r'(?:kEventDropped|kResultsWaitEvent) = ("\w+")',
]


class LogEvents(unittest.TestCase):
    def test_the_page_is_complete(self):
        modules = "admin", "cli/serve", "core", "dispatch", "engine", "front", "journal", "server", "telemetry"
        source = "".join(path.read_text() for module in modules for path in (ROOT / "src" / module).rglob("*")
                         if path.suffix in (".cc", ".h") and not path.stem.endswith("_test"))
        logged = {name for place in PLACES for text in re.findall(place, source) for name in re.findall(r'"([a-z_]+)"', text)}
        cells = re.findall(r"^\| (`.*?) \|", (ROOT / "docs/reference/log-events.md").read_text(), re.MULTILINE)
        self.assertEqual(set(re.findall(r"`(\w+)`", "".join(cells))), logged)
