# SPDX-License-Identifier: Apache-2.0
"""gRPC's own interoperability client, unmodified, against src/net.

Its test cases are described in https://github.com/grpc/grpc/blob/master/doc/interop-test-descriptions.md. Left
out are those about credentials, load balancing and backend metrics, which do not concern a server's transport.

Run: interop_test.py --server BINARY --client BINARY
"""

import argparse
import pathlib
import subprocess
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "support"))
from transport import transport_server  # noqa: E402

CASES = (
    "empty_unary", "large_unary", "client_streaming", "server_streaming", "ping_pong", "empty_stream",
    "timeout_on_sleeping_server", "cancel_after_begin", "cancel_after_first_response", "status_code_and_message",
    "special_status_message", "custom_metadata", "unimplemented_method", "unimplemented_service")
OPTIONS = None


class Interop(unittest.TestCase):
    def test_all_cases_pass(self):
        with transport_server(OPTIONS.server) as port:
            for case in CASES:
                with self.subTest(case):
                    self.run_case(port, case)

    def run_case(self, port, case):
        done = subprocess.run(
            [OPTIONS.client, "--server_host=127.0.0.1", f"--server_port={port}", f"--test_case={case}"],
            capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    parser.add_argument("--client", required=True)
    OPTIONS, rest = parser.parse_known_args()
    if not pathlib.Path(OPTIONS.client).exists():
        print("skipped: tools/bootstrap has found no Go that is new enough for", OPTIONS.client)
        sys.exit(77)
    unittest.main(argv=[sys.argv[0], *rest])
