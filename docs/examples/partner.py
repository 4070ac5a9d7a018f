#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A target for tasks that prints the invoices that it accepts, and rejects an unknown country with status 422."""

import http.server
import json
import sys


class Partner(http.server.BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        invoice = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        is_valid = invoice["country"] in ("DE", "FR", "GB")
        if is_valid:
            print("accepted", invoice["id"], invoice["country"], flush=True)
        self.send_response(200 if is_valid else 422)
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


server = http.server.HTTPServer(("127.0.0.1", 8081), Partner)
print("the partner is listening", file=sys.stderr)
server.serve_forever()
