# SPDX-License-Identifier: Apache-2.0
"""gRPC's own interoperability client, unmodified, against src/net.

Its test cases are described in https://github.com/grpc/grpc/blob/master/doc/interop-test-descriptions.md. Left
out are those about credentials, load balancing and backend metrics, which do not concern a server's transport.
"""

import unittest

import pytest

from calls import run_program
from options import BUILD, DEPS
from transport import transport_server

CASES = (
    "empty_unary", "large_unary", "client_streaming", "server_streaming", "ping_pong", "empty_stream",
    "timeout_on_sleeping_server", "cancel_after_begin", "cancel_after_first_response", "status_code_and_message",
    "special_status_message", "custom_metadata", "unimplemented_method", "unimplemented_service")

INTEROP_SERVER = str(BUILD / "tests/sluice_interop_server")
CLIENT = DEPS / "go/bin/client"

pytestmark = pytest.mark.skipif(not CLIENT.exists(), reason=f"tools/bootstrap found no Go that can build {CLIENT}")


class Interop(unittest.TestCase):
    def test_all_cases_pass(self):
        with transport_server(INTEROP_SERVER) as port:
            for case in CASES:
                with self.subTest(case):
                    self.run_case(port, case)

    def run_case(self, port, case):
        run_program(CLIENT, "--server_host=127.0.0.1", f"--server_port={port}", f"--test_case={case}")
