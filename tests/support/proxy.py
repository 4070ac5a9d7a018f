# SPDX-License-Identifier: Apache-2.0
"""An HTTP proxy that tunnels CONNECT requests, to loopback ports only."""

import http.server
import select
import socket
import threading


class TunnelProxy:
    """`tunnels` has the `HOST:PORT` of each request."""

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


def _relay(one, other):
    try:
        while True:
            source = select.select([one, other], [], [])[0][0]
            if not (data := source.recv(65536)):
                return
            (other if source is one else one).sendall(data)
    except OSError:
        pass  # a killed server resets its connections
