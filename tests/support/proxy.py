# SPDX-License-Identifier: Apache-2.0
"""Proxies, to loopback ports only."""

import http.server
import select
import socket
import socketserver
import threading


class TunnelProxy:
    """An HTTP proxy that tunnels CONNECT requests. `tunnels` has the `HOST:PORT` of each request."""

    def __init__(self):
        self.tunnels = []
        proxy = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_CONNECT(self):
                proxy.tunnels.append(self.path)
                with socket.create_connection(("127.0.0.1", int(self.path.rpartition(":")[2]))) as target:
                    self.send_response(200)
                    self.end_headers()
                    _relay(self.connection, target)

            def log_message(self, *_):
                pass

        self._server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=self._server.serve_forever, daemon=True).start()

    @property
    def address(self):
        return f"127.0.0.1:{self._server.server_port}"

    def close(self):
        self._server.shutdown()
        self._server.server_close()


class GrpcOnlyProxy(socketserver.ThreadingTCPServer):
    """Passes gRPC to `port`. Each other connection gets the next of `responses` instead, while there are any."""

    daemon_threads = True

    def __init__(self, port, responses):
        super().__init__(("127.0.0.1", 0), None)
        self.address = f"127.0.0.1:{self.server_address[1]}"
        self._port, self._responses = port, iter(responses)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, request, client_address):
        first = request.recv(65536)
        if not first.startswith(b"PRI") and (response := next(self._responses, None)) is not None:
            request.sendall(response)
            return
        with socket.create_connection(("127.0.0.1", self._port)) as target:
            target.sendall(first)
            _relay(request, target)

    def close(self):
        self.shutdown()
        self.server_close()


def _relay(one, other):
    try:
        while True:
            source = select.select([one, other], [], [])[0][0]
            if not (data := source.recv(65536)):
                return
            (other if source is one else one).sendall(data)
    except OSError:
        pass  # a killed server resets its connections
