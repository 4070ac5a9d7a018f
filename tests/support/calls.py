# SPDX-License-Identifier: Apache-2.0
"""Runs a program or sends an HTTP request, and checks the exit code or the status.

This module needs only the standard library, so tests that don't use Google's clients can import it too.
"""

import contextlib
import dataclasses
import http.client
import json
import signal
import ssl
import subprocess
from collections.abc import Mapping
from typing import Any

OUTPUT_SHOWN_MAX = 8000  # characters of each stream in the message of a failure


def run_program(*command: object, code: int | None = 0, timeout: float | None = 60,
                **options: Any) -> subprocess.CompletedProcess[Any]:
    """Runs a program, which must exit with `code`. With `code=None`, the caller checks the exit code.

    `options` are those of `subprocess.run`. By default, both output streams are captured as text.
    """
    words = [word if isinstance(word, bytes) else str(word) for word in command]
    options = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True, **options}
    done = subprocess.run(words, timeout=timeout, check=False, **options)
    if code is not None and done.returncode != code:
        output = "\n".join(str(stream[-OUTPUT_SHOWN_MAX:]) for stream in (done.stdout, done.stderr) if stream)
        raise AssertionError(f"{words} exited with {done.returncode} instead of {code}:\n{output}")
    return done


def read_line(pipe: Any, timeout: float = 60) -> Any:
    """Like `pipe.readline()`, but fails instead of hanging if the program prints nothing. Only for the main thread."""

    def give_up(*_: object) -> None:
        raise AssertionError(f"the program printed no line within {timeout} s")

    previous = signal.signal(signal.SIGALRM, give_up)
    case_limit = signal.setitimer(signal.ITIMER_REAL, timeout)  # tests/conftest.py uses the same timer
    try:
        return pipe.readline()
    finally:
        signal.setitimer(signal.ITIMER_REAL, *case_limit)
        signal.signal(signal.SIGALRM, previous)


def create_token(binary: object, name: str, file: object) -> str:
    """Adds an access token for the service account `name` to `file`, and returns the token."""
    return str(run_program(binary, "token", "create", name, "--file", file).stdout).strip()


@dataclasses.dataclass(frozen=True)
class Response:
    status: int
    headers: http.client.HTTPMessage
    body: bytes

    @property
    def text(self) -> str:
        return self.body.decode()

    def header(self, name: str) -> str | None:
        """The value of a header, or None. If it was sent more than once, the values are joined with commas."""
        values = self.headers.get_all(name)
        return ", ".join(values) if values else None

    def json(self) -> Any:
        return json.loads(self.body)


def send_request(address: str, method: str, path: str, body: object = None, *, status: int | None = 200,
                 token: str | None = None, headers: Mapping[str, str] | None = None,
                 tls: ssl.SSLContext | None = None, timeout: float = 20) -> Response:
    """Sends a request to HOST:PORT, which must respond with `status`. With `status=None`, the caller checks the status.

    A body of text or bytes is sent as it is, and any other body is encoded as JSON. The content type of a body is JSON
    unless `headers` say otherwise. The request uses no proxy and follows no redirect.
    """
    data = body if body is None or isinstance(body, (str, bytes)) else json.dumps(body)
    defaults = {} if data is None else {"Content-Type": "application/json"}
    if token is not None:
        defaults["Authorization"] = f"Bearer {token}"
    connection = (http.client.HTTPSConnection(address, timeout=timeout, context=tls) if tls
                  else http.client.HTTPConnection(address, timeout=timeout))
    with contextlib.closing(connection):
        connection.request(method, path, data, {**defaults, **(headers or {})})
        reply = connection.getresponse()
        response = Response(reply.status, reply.headers, reply.read())
    if status is not None and response.status != status:
        raise AssertionError(f"{method} {path} got {response.status} instead of {status}:\n{response.text}")
    return response


def try_request(address: str, method: str, path: str, body: object = None, **options: Any) -> tuple[int | None, str]:
    """Like `send_request`, for a server that may be down. Returns the status and the text, or None and the error."""
    try:
        response = send_request(address, method, path, body, status=None, **options)
    except (OSError, http.client.HTTPException) as error:
        return None, str(error)
    return response.status, response.text
