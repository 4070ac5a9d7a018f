# SPDX-License-Identifier: Apache-2.0
"""The pytest fixture `sluice_server`: see the package's description."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

import sluice


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "sluice(*flags, virtual_time, data_dir): arguments of sluice.running")


@pytest.fixture
def sluice_server(request: pytest.FixtureRequest) -> Iterator[sluice.Server]:
    """A server in memory, at which environment variables point Google's clients."""
    marker = request.node.get_closest_marker("sluice")
    with sluice.running(*(marker.args if marker else ()), **(marker.kwargs if marker else {})) as server:
        yield server
        request.node.add_report_section("teardown", "log of Sluice", server.log())  # shown if the test has failed
