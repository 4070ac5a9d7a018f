# SPDX-License-Identifier: Apache-2.0
"""A receiver of HTTP requests that follows a script, byte by byte, over TCP, TLS or a proxy's tunnel."""

import contextlib
import ctypes
import dataclasses
import enum
import re
import socket
import struct
import threading
import time

from libssl import OpenSsl

ORDINARY = b"HTTP/1.1 299 Ordinary\r\nContent-Length: 0\r\n\r\n"
UNWANTED = b"HTTP/1.1 400 Unwanted\r\nContent-Length: 0\r\n\r\n"


class Step(enum.Enum):
    """A script is a list of bytes to send, seconds to wait, and these. If it does not end the connection, the receiver awaits the next request."""

    READ = "read the request's body; this comes first in a script that has neither READ nor IGNORE"
    IGNORE = "never read the request's body"
    CLOSE = "end the connection in good order"
    DROP = "close without TLS's closing alert"
    RESET = "close with a TCP reset"
    SHUT = "close only the direction toward the sender"
    HOLD = "send nothing more, until the sender closes"
    RENEGOTIATE = "TLS 1.2: ask for a client certificate in a second handshake"
    ASK_CERTIFICATE = "TLS 1.3: ask for a client certificate after the handshake"
    NEED_CERTIFICATE = "close unless the sender has shown a client certificate"
    UPDATE_KEYS = "TLS 1.3: change the keys of both directions"


READ, IGNORE, CLOSE, DROP, RESET, SHUT, HOLD, RENEGOTIATE, ASK_CERTIFICATE, NEED_CERTIFICATE, UPDATE_KEYS = Step


@dataclasses.dataclass
class Case:
    name: str
    script: list
    right: str = "200"  # the outcomes that pass, separated by "|"
    keeps: bool | None = None  # whether the next task must come on the same connection, or must not
    says: str = ""  # a pattern that the explanation of the failed attempt must contain
    method: str = "POST"
    body: int = 20  # bytes
    headers: dict = dataclasses.field(default_factory=dict)
    url: str = "{scheme}://127.0.0.1:{port}/hook"
    wants: object = None  # a test of the Request; the receiver responds with 400 if it fails
    greeting: list | None = None  # replaces HTTP and TLS: a script that runs as soon as a connection opens
    is_racing: bool = False  # the next task does not wait for the end of the script
    tls: dict | None = None  # the settings of OpenSsl
    tunnel: list | None = None  # the proxy's script in response to CONNECT
    server: str = "direct"  # or "proxied", "mutual" or "pinned"; see SERVER_FLAGS in odd_receivers_test.py
    ignored_connection: int = 0  # the number, from 1, of a connection on which the receiver never sends anything
    deadline: int = 15  # seconds; the shortest that a task may have


class Connection:
    """The receiver's end. Raises OSError when the sender is gone."""

    def __init__(self, sock):
        self.sock, self.tls, self.buffer, self.reads = sock, None, b"", 0
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def _tls(self, name, *arguments):
        if (result := OpenSsl.call(name, self.tls, *arguments)) <= 0:
            raise OSError(name)
        return result

    def accept_tls(self, context):
        self.tls = OpenSsl.call("SSL_new", context, returns=ctypes.c_void_p)
        self._tls("SSL_set_fd", self.sock.fileno())
        self._tls("SSL_accept")

    def server_name(self):
        return self.tls and OpenSsl.call("SSL_get_servername", self.tls, 0, returns=ctypes.c_char_p)

    def fill(self):
        if self.tls:
            room = ctypes.create_string_buffer(16384)
            size = self._tls("SSL_read", room, len(room))
            data = room.raw[:size]
        elif not (data := self.sock.recv(65536)):
            raise OSError("closed")
        self.buffer += data
        self.reads += 1

    def read_head(self):
        self.reads = 0
        while b"\r\n\r\n" not in self.buffer:
            self.fill()
        head, self.buffer = self.buffer.split(b"\r\n\r\n", 1)
        return head + b"\r\n"

    def read_body(self, request):
        try:
            while len(self.buffer) < request.length:
                self.fill()
        finally:
            request.body, self.buffer = self.buffer[:request.length], self.buffer[request.length:]

    def run(self, script, request=None):
        """Returns whether the connection stays open."""
        for step in script:
            if isinstance(step, bytes):
                self._tls("SSL_write", step, len(step)) if self.tls else self.sock.sendall(step)
            elif isinstance(step, int | float):
                time.sleep(step)
            elif step is READ:
                self.read_body(request)
            elif step is SHUT:
                self.sock.shutdown(socket.SHUT_WR)
            elif step is HOLD:
                request.is_served.set()
                while True:
                    self.fill()
            elif step in (RENEGOTIATE, ASK_CERTIFICATE, UPDATE_KEYS):
                self._change_tls(step)
            elif step is NEED_CERTIFICATE:
                if not OpenSsl.call("SSL_get0_peer_certificate", self.tls, returns=ctypes.c_void_p):
                    return False
            elif step is not IGNORE:
                if step is RESET:
                    self.sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
                if step is CLOSE and self.tls:
                    OpenSsl.call("SSL_shutdown", self.tls)
                self.sock.close()
                return False
        return True

    def _change_tls(self, step):
        if step is UPDATE_KEYS:
            self._tls("SSL_key_update", 1)
            return self._tls("SSL_do_handshake")
        OpenSsl.call("SSL_set_verify", self.tls, 1, None)
        if step is RENEGOTIATE:
            # As in Node.js, a ticket could resume the first session, but the server's cache cannot.
            session = OpenSsl.call("SSL_get_session", self.tls, returns=ctypes.c_void_p)
            OpenSsl.call("SSL_CTX_remove_session", OpenSsl.call("SSL_get_SSL_CTX", self.tls, returns=ctypes.c_void_p), session)
        self._tls("SSL_renegotiate" if step is RENEGOTIATE else "SSL_verify_client_post_handshake")
        self._tls("SSL_do_handshake")
        OpenSsl.call("SSL_ctrl", self.tls, 78, ctypes.c_long(4), None)  # no automatic retry: the read returns after the handshake
        for _ in range(10):
            OpenSsl.call("SSL_peek", self.tls, ctypes.create_string_buffer(1), 1)
            if OpenSsl.call("SSL_is_init_finished", self.tls) and not OpenSsl.call("SSL_renegotiate_pending", self.tls):
                break
        OpenSsl.call("SSL_ctrl", self.tls, 33, ctypes.c_long(4), None)


class Request:
    def __init__(self, head, connection):
        self.head, self.connection, self.body, self.is_served = head, connection, None, threading.Event()
        self.target = head.split(b" ")[1]
        self.length, self.turn = int(self.field(b"Content-Length") or 0), int(self.field(b"X-Turn") or 0)
        self.is_in_one_piece = connection.reads == 1 and len(connection.buffer) == self.length
        self.arrived_at = time.monotonic()

    def field(self, name):
        found = re.search(rb"\r\n" + re.escape(name) + rb":[ \t]*(.*?)\r\n", self.head, re.IGNORECASE)
        return found and found[1]


def listen(serve):
    """Returns the port. The small segments and buffer make a large body take many round trips, as on a real network."""
    listener = socket.socket()
    listener.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 1400)
    listener.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 32768)
    listener.bind(("127.0.0.1", 0))
    listener.listen()

    def serve_and_close(sock):
        with sock, contextlib.suppress(OSError):
            serve(Connection(sock))

    def accept():
        while True:
            threading.Thread(target=serve_and_close, args=[listener.accept()[0]], daemon=True).start()

    threading.Thread(target=accept, daemon=True).start()
    return listener.getsockname()[1]


class Receiver:
    """Runs the case's script for each request, except that a request with `X-Turn: 2` gets an ordinary response."""

    by_port = {}

    def __init__(self, case, folder):
        self.case, self.requests, self.connections = case, [], 0
        self.openssl = OpenSsl(folder, case.tls) if case.tls is not None else None
        port = listen(self.serve)
        self.by_port[port] = self
        self.url = case.url.format(scheme="https" if self.openssl else "http", port=port)

    def serve(self, connection):
        self.connections += 1
        while self.connections == self.case.ignored_connection:
            connection.fill()
        if self.case.greeting is not None:
            return connection.run(self.case.greeting)
        if self.openssl:
            connection.accept_tls(self.openssl.context)
        while self.respond(Request(connection.read_head(), connection)):
            pass

    def respond(self, request):
        self.requests.append(request)
        script = [ORDINARY] if request.turn == 2 else self.case.script
        try:
            if READ not in script and IGNORE not in script:
                request.connection.read_body(request)
            if self.case.wants and not self.case.wants(request):
                script = [UNWANTED]
            return request.connection.run(script, request)
        finally:
            request.is_served.set()

    @classmethod
    def serve_as_proxy(cls, connection):
        """Hands the connection to a receiver in this process, so the proxy itself connects to nothing."""
        while True:
            request = Request(connection.read_head(), connection)
            receiver = cls.by_port[int(re.search(rb":(\d+)(/|$)", request.target)[1])]
            if not request.head.startswith(b"CONNECT "):
                if not receiver.respond(request):
                    return
            elif connection.run(receiver.case.tunnel, request):
                return receiver.serve(connection)
            else:
                return
