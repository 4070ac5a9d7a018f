# SPDX-License-Identifier: Apache-2.0
"""The options of the Python tests, and what pytest needs to run them by hand and under ctest."""

import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import unittest
from collections.abc import Generator, Iterator
from typing import Any

import options
import pytest
import user_environment

SKIPPED = 77  # the SKIP_RETURN_CODE of ctest
# These take many minutes, or build a release.
LONG_TESTS = ("cluster/soak", "conformance/backlog", "crash/disk_space_test.py", "crash/flink_kill_test.py",
              "crash/ninety_days_test.py", "machine", "packaging/release_test.py", "terraform")
# These may download something, so they keep the user's proxy.
DOWNLOADING_TESTS = ("cluster/soak/upgrade_test.py", "crash/flink_kill_test.py", "machine", "manual", "package", "packaging",
                     "terraform")
# After a case has reached its limit, each of its cleanups may hang too.
CLEANUP_SECONDS_MAX = 60


def pytest_addoption(parser: pytest.Parser) -> None:
    def path(text: str) -> pathlib.Path:
        return pathlib.Path(text).resolve()

    add = parser.getgroup("sluice").addoption
    add("--build", dest="BUILD", type=path, help="the folder with the programs under test (default: build)")
    add("--deps", dest="DEPS", type=path, help="the folder that tools/bootstrap fills (default: .deps)")
    add("--server", dest="BINARY", type=os.path.abspath, help="test this binary instead of BUILD/sluice")
    add("--clock-shift", dest="CLOCK_SHIFT", type=os.path.abspath, help="replaces BUILD/tests/libclock_shift.so")
    add("--packages", dest="DIST", type=path, help="test the packages in this folder instead of building them")
    add("--transport", dest="TRANSPORT", choices=("grpc", "rest"), help="that of the Cloud Tasks client (default: grpc)")
    add("--google", dest="GOOGLE", action="store_true", help="run tests/conformance/google against Google's service")
    add("--soak", dest="SOAK", action="store_true", help="include the long tests of a folder, and the slow cases of a file")
    add("--seed", dest="SEED", type=int, help="repeat the random choices of a kill test")
    add("--size", dest="SIZE", type=int, help="the size of a test that scales; its file states the unit")


def pytest_configure(config: pytest.Config) -> None:
    vars(options).update({name: value for name, value in vars(config.option).items() if name.isupper() and value})
    # `tools/run-suites --binary` sets the variable, to replace the binary that ctest names.
    options.BINARY = os.environ.get("TEST_BINARY") or options.BINARY or str(options.BUILD / "sluice")
    options.CLOCK_SHIFT = options.CLOCK_SHIFT or str(options.BUILD / "tests/libclock_shift.so")
    # Google's clients are in this environment, so any other pytest hands over to the one there.
    venv = options.DEPS / "venv"
    if venv.exists() and not venv.samefile(sys.prefix):
        os.execv(venv / "bin/python", [venv / "bin/python", "-m", "pytest", *config.invocation_params.args])
    variables = user_environment.without_settings(os.environ)
    if not needs_network(config):
        variables = user_environment.without_network(variables)
    os.environ.clear()
    os.environ.update(variables)


def needs_network(config: pytest.Config) -> bool:
    selected = [(config.invocation_params.dir / each.partition("::")[0]).resolve() for each in config.args]
    downloading = [options.ROOT / "tests" / each for each in DOWNLOADING_TESTS]
    calls_google = options.GOOGLE or "SLUICE_GOOGLE_BUCKET" in os.environ
    return calls_google or any(a.is_relative_to(b) or b.is_relative_to(a) for a in selected for b in downloading)


def pytest_sessionstart(session: pytest.Session) -> None:
    # Not every test needs the server, so a build folder or packages that were named may lack it.
    for needed in (options.DEPS / "venv", options.DIST or session.config.option.BUILD or options.BINARY):
        if not os.path.exists(needed):
            raise pytest.UsageError(f"{needed} does not exist; run `make test`")


def pytest_ignore_collect(collection_path: pathlib.Path) -> bool | None:
    """Leaves the long tests out of a folder. pytest does not ask about the paths on its command line."""
    is_long = any(collection_path == options.ROOT / "tests" / each for each in LONG_TESTS)
    return True if is_long and not options.SOAK else None


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Starts pytest again in new namespaces if the selected file has the marker `unshare`."""
    marked = {item: marker for item in items for marker in item.iter_markers("unshare")}
    if not marked or options.NAMESPACE_FOLDER or config.option.collectonly:
        return
    marker = next(iter(marked.values()))
    unshare = ["unshare", *marker.args]
    if len({item.path for item in items}) > 1:
        reason = "this file needs namespaces of its own; run it alone"
    elif subprocess.call([*unshare, "true"]) == 0:
        signal.signal(signal.SIGINT, lambda *_: None)  # The other process gets Ctrl-C too, and needs time to clean up.
        with tempfile.TemporaryDirectory(prefix="sluice-test-") as folder:
            code = subprocess.call([*unshare, sys.executable, "-m", "pytest", *config.invocation_params.args],
                                   env={**os.environ, "TEST_NAMESPACE_FOLDER": folder})
        os._exit(code)  # The other process has printed the report.
    elif marker.kwargs.get("optional"):
        return
    else:
        reason = f"this user may not run {' '.join(unshare)}"
    for item in marked:
        item.add_marker(pytest.mark.skip(reason))


@pytest.fixture(autouse=True, scope="module")
def module_cleanups() -> Iterator[None]:
    """pytest calls setUpModule, but not the functions that it passes to addModuleCleanup."""
    yield
    unittest.case.doModuleCleanups()


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_call() -> Iterator[None]:
    """Fails a case that takes longer than ctest allows, and so limits each of its waits. The traceback shows the wait."""
    is_soak = any(name.startswith("SLUICE_SOAK_") for name in os.environ)
    seconds = 0 if is_soak else float(os.environ.get("TEST_CASE_SECONDS", 0))
    signal.signal(signal.SIGALRM, lambda *_: pytest.fail(f"this case has reached its time limit of {seconds:g} s"))
    signal.setitimer(signal.ITIMER_REAL, seconds, CLEANUP_SECONDS_MAX)
    yield
    signal.setitimer(signal.ITIMER_REAL, 0)


pytest_runtest_setup = pytest_runtest_teardown = pytest_runtest_call


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_runtest_makereport() -> Generator[None, Any]:
    """With `tools/run-suites --no-skips`, a skipped case fails. Otherwise a missing tool would hide behind the cases that pass."""
    report = (yield).get_result()
    allowed = os.environ.get("TEST_ALLOWED_SKIPS")
    if allowed and report.skipped and isinstance(report.longrepr, tuple) and not re.search(allowed, report.longrepr[2]):
        report.outcome, report.longrepr = "failed", f"this run allows no skip: {report.longrepr[2]}"


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_sessionfinish(session: pytest.Session) -> Iterator[None]:
    """Reports a run in which every test was skipped to ctest. tools/test-report takes the reason from the last line."""
    yield
    stats = session.config.pluginmanager.get_plugin("terminalreporter").stats
    if session.exitstatus == pytest.ExitCode.OK and "skipped" in stats and "passed" not in stats:
        print("skipped:", stats["skipped"][0].longrepr[2].removeprefix("Skipped: "))
        session.exitstatus = SKIPPED
