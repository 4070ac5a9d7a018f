#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A mock of a paid API that looks up a company by its domain. The standard library is enough.

It needs the key `sk-test`, allows three calls per second, and charges only once for each Idempotency-Key.

Usage: docs/examples/paid_api.py [PORT]   (default 9000)
"""

import contextlib
import http.server
import json
import sys
import threading
import time

CALLS_PER_SECOND = 3

lock = threading.Lock()
recent_calls: list[float] = []
charged: set[str] = set()


def look_up(domain: str, idempotency_key: str | None) -> tuple[int, dict[str, object]]:
    now = time.monotonic()
    recent_calls[:] = [each for each in recent_calls if each > now - 1]
    if len(recent_calls) >= CALLS_PER_SECOND:
        return 429, {"error": "too many requests"}
    recent_calls.append(now)
    if "." not in domain:
        return 422, {"error": "not a domain"}
    if idempotency_key not in charged:
        print(f"charged for {domain}", flush=True)
    if idempotency_key is not None:
        charged.add(idempotency_key)
    return 200, {"company": domain.partition(".")[0].title()}


class Provider(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self) -> None:
        request = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))))
        answer: dict[str, object]
        if self.headers["Authorization"] == "Bearer sk-test":
            with lock:
                status, answer = look_up(request.get("domain", ""), self.headers["Idempotency-Key"])
        else:
            status, answer = 401, {"error": "unknown key"}
        body = json.dumps(answer).encode()
        self.send_response(status)
        if status == 429:
            self.send_header("Retry-After", "1")
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass


port = int(sys.argv[1]) if len(sys.argv) > 1 else 9000
server = http.server.ThreadingHTTPServer(("127.0.0.1", port), Provider)
print(f"the API is on http://127.0.0.1:{server.server_address[1]}", flush=True)
with contextlib.suppress(KeyboardInterrupt):
    server.serve_forever()
