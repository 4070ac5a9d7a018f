# SPDX-License-Identifier: Apache-2.0
"""The pytest fixture `sluice_server`: see the package's description."""

import contextlib
import socket
import time
from collections.abc import Iterator
from typing import Any

import pytest

import sluice
from sluice import _flags

_kept_ports: dict[pytest.Config, int] = {}  # not in Config.stash, which needs pytest 7


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addini("sluice_keep_address", "start every test's server at the same address, so that clients can be kept",
                  type="bool", default=False)


@pytest.hookimpl(tryfirst=True)
def pytest_load_initial_conftests(early_config: pytest.Config) -> None:
    _keep_address_if_asked(early_config)  # before a conftest.py can import the application


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "sluice(*flags, virtual_time, data_dir, port, extend): arguments of sluice.running; "
                                       "extend=True adds them to those of the outer markers")
    _keep_address_if_asked(config)  # If a conftest.py loads this plugin, the earlier hook is not called.


def _keep_address_if_asked(config: pytest.Config) -> None:
    """Reserves a port, and points the environment variables at it until pytest ends."""
    if config in _kept_ports or not config.getini("sluice_keep_address"):
        return
    cleanup = contextlib.ExitStack()
    config.add_cleanup(cleanup.close)
    # While this socket is bound, Linux gives the port to nobody who asks for a free one, such as a parallel worker.
    # A server can still use it, because both set SO_REUSEADDR and this socket never listens.
    reservation = cleanup.enter_context(socket.socket())
    reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    reservation.bind(("127.0.0.1", 0))
    port = _kept_ports[config] = reservation.getsockname()[1]
    cleanup.callback(_kept_ports.pop, config)
    cleanup.enter_context(sluice._environment(sluice.Server(f"127.0.0.1:{port}").environment))


def _arguments(markers: Iterator[pytest.Mark]) -> tuple[list[str], dict[str, Any]]:
    """The arguments of `running`, from markers that are ordered from the closest outwards."""
    flags: list[str] = []
    keywords: dict[str, Any] = {}
    for depth, marker in enumerate(markers):
        flags = _flags.extend(marker.args, flags, keywords) if depth else list(marker.args)
        keywords = {**marker.kwargs, **keywords}
        if not keywords.pop("extend", False):
            break
    return flags, keywords


@pytest.fixture
def sluice_server(request: pytest.FixtureRequest) -> Iterator[sluice.Server]:
    """A server in memory, at which environment variables point Google's clients."""
    flags, keywords = _arguments(request.node.iter_markers("sluice"))
    if request.config in _kept_ports:
        keywords.setdefault("port", _kept_ports[request.config])
    with sluice.running(*flags, **keywords) as server:
        yield server
        if request.config in _kept_ports:
            # Google's publisher sends a message after 10 ms. Without a server, it would retry during the next test.
            time.sleep(0.05)
        request.node.add_report_section("teardown", "log of Sluice", server.log())  # shown if the test has failed
