# SPDX-License-Identifier: Apache-2.0
"""h2spec, the conformance tests of HTTP/2 and HPACK, against src/net."""

import pathlib
import subprocess
import tempfile
import unittest
import xml.etree.ElementTree

import pytest

from options import BUILD, DEPS
from transport import transport_server

CASES_MIN = 145
# Frames for closed streams, which src/net ignores (src/net/http2_endpoint.h). h2spec tests RFC 7540, where they
# are errors; RFC 9113 leaves it to the receiver.
EXCEPTED = {
    ("http2/5.1", "closed: Sends a DATA frame after sending RST_STREAM frame"),
    ("http2/5.1", "closed: Sends a HEADERS frame after sending RST_STREAM frame"),
    ("http2/5.1", "closed: Sends a DATA frame"),
    ("http2/5.1", "closed: Sends a HEADERS frame"),
    # These pass when the frame comes before the response has closed the stream.
    ("http2/5.1", "half closed (remote): Sends a DATA frame"),
    ("http2/5.1", "half closed (remote): Sends a HEADERS frame"),
    ("http2/6.1", 'Sends a DATA frame on the stream that is not in "open" or "half-closed (local)" state'),
    # A stream that was never open, and is closed since a later one was opened.
    ("http2/5.1.1", "Sends stream identifier that is numerically smaller than previous"),
}

INTEROP_SERVER = str(BUILD / "tests/sluice_interop_server")
H2SPEC = DEPS / "go/bin/h2spec"

pytestmark = pytest.mark.skipif(not H2SPEC.exists(), reason=f"tools/bootstrap found no Go that can build {H2SPEC}")


class Http2(unittest.TestCase):
    def test_h2spec_finds_no_other_faults(self):
        with tempfile.TemporaryDirectory() as folder, transport_server(INTEROP_SERVER) as port:
            report = pathlib.Path(folder) / "report.xml"
            done = subprocess.run(
                [H2SPEC, "--host", "127.0.0.1", "--port", str(port), "--timeout", "5",
                 "--junit-report", str(report)],
                capture_output=True, text=True, timeout=240, check=False)
            self.assertTrue(report.exists(), done.stdout + done.stderr)
            cases = xml.etree.ElementTree.parse(report).findall(".//testcase")
        self.assertGreaterEqual(len(cases), CASES_MIN)
        failed = {(case.get("package"), case.get("classname")) for case in cases if len(case) > 0}
        self.assertEqual(failed - EXCEPTED, set(), done.stdout[done.stdout.find("Failures:"):])
