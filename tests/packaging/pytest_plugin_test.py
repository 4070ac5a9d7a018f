# SPDX-License-Identifier: Apache-2.0
"""The fixture `sluice_server`, in small suites that run in pytest processes of their own."""

import os
import pathlib
import re
import sys
import textwrap

import pytest
from calls import run_program
from options import BINARY
from sluice import _flags

ROOT = pathlib.Path(__file__).resolve().parents[2]
PRELUDE = """
import json, os, socket, subprocess, sys, urllib.request
import pytest, sluice

def get(server, path):
    return json.load(urllib.request.urlopen(f"http://{server.address}/{path}"))

def topics(server, project="local"):
    return sorted(topic["name"].split("/")[-1] for topic in get(server, f"v1/projects/{project}/topics").get("topics", []))
"""


@pytest.fixture
def run_suite(tmp_path):
    def run(tests, *, keep_address=False, conftest="", plugins="sluice.pytest_plugin"):
        (tmp_path / "pytest.ini").write_text("[pytest]\n" + "sluice_keep_address = true\n" * keep_address)
        (tmp_path / "conftest.py").write_text(f"import os, sluice\nsluice.binary = lambda: {str(BINARY)!r}\n{conftest}")
        (tmp_path / "test_app.py").write_text(PRELUDE + textwrap.dedent(tests))
        environment = {"PATH": os.environ["PATH"], "PYTHONPATH": str(ROOT / "packaging/python"), "NO_GCE_CHECK": "true",
                       "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "PYTEST_PLUGINS": plugins, "PYTHONDONTWRITEBYTECODE": "1"}
        run_program(sys.executable, "-m", "pytest", "-q", "--strict-markers", cwd=tmp_path, env=environment, timeout=120)

    return run


def test_clients_from_an_import_reach_an_empty_server_in_each_test(run_suite):
    run_suite("""
        from conftest import publisher, tasks

        @pytest.mark.parametrize("turn", range(3))
        def test_kept_clients(sluice_server, turn):
            assert topics(sluice_server) == []
            parent = "projects/local/locations/local"
            tasks.create_queue(parent=parent, queue={"name": f"{parent}/queues/mail"})
            publisher.create_topic(name="projects/local/topics/orders")
            assert topics(sluice_server) == ["orders"]
        """, keep_address=True, conftest=textwrap.dedent("""
        from google.cloud import pubsub_v1
        tasks = sluice.Server(os.environ["CLOUD_TASKS_EMULATOR_HOST"]).tasks_client()
        publisher = pubsub_v1.PublisherClient()
        """))


def test_only_a_kept_server_waits_for_publishes_that_are_on_their_way(run_suite):
    for keep_address in (False, True):
        run_suite(f"""
        from unittest import mock

        clock = mock.patch("sluice.pytest_plugin.time").start()
        pauses = []

        def test_first(sluice_server):
            clock.sleep = lambda seconds: pauses.append((seconds, topics(sluice_server)))

        def test_the_server_still_responded_in_the_pause():
            assert pauses == [(0.05, [])] * {keep_address}
        """, keep_address=keep_address)


def test_a_call_between_tests_does_not_fail_the_next_tests_client(run_suite):
    run_suite("""
        from google.api_core.exceptions import ServiceUnavailable

        stray = sluice.Server(os.environ["CLOUD_TASKS_EMULATOR_HOST"]).tasks_client()

        def test_without_a_server():
            with pytest.raises(ServiceUnavailable):
                stray.list_queues(parent="projects/local/locations/local", retry=None)

        def test_next(sluice_server):
            sluice_server.tasks_client().list_queues(parent="projects/local/locations/local", retry=None)
        """, keep_address=True)


def test_the_address_is_kept_if_a_conftest_loads_the_plugin(run_suite):
    run_suite("""
        ADDRESS = os.environ["PUBSUB_EMULATOR_HOST"]

        def test_address(sluice_server):
            assert sluice_server.address == ADDRESS
        """, keep_address=True, plugins="", conftest="pytest_plugins = ['sluice.pytest_plugin']")


def test_parallel_workers_and_other_servers_cannot_get_a_kept_address(run_suite):
    run_suite("""
        def test_reserved_while_no_server_runs():
            host, port = os.environ["SLUICE_SERVER"].split(":")
            with socket.socket() as other, pytest.raises(OSError, match="in use"):
                other.bind((host, int(port)))

        def test_worker(sluice_server):
            # Like a worker of pytest-xdist, the second process inherits the variables of the first.
            assert sluice_server.address != os.environ.get("FIRST")
            if "FIRST" not in os.environ:
                subprocess.run([sys.executable, "-m", "pytest"], env={**os.environ, "FIRST": sluice_server.address}, check=True)

        def test_second_server(sluice_server):
            with sluice.running() as other:
                assert other.address != sluice_server.address
        """, keep_address=True)


def test_by_default_variables_last_for_one_test_and_a_marker_replaces_the_outer_one(run_suite):
    run_suite("""
        assert "PUBSUB_EMULATOR_HOST" not in os.environ
        pytestmark = pytest.mark.sluice("--topics", "orders")

        def test_module(sluice_server):
            assert topics(sluice_server) == ["orders"]
            assert os.environ["PUBSUB_EMULATOR_HOST"] == sluice_server.address

        @pytest.mark.sluice("--topics", "refunds")
        def test_replaced(sluice_server):
            assert topics(sluice_server) == ["refunds"]

        def test_without_the_fixture():
            assert "PUBSUB_EMULATOR_HOST" not in os.environ
        """)


def test_a_marker_extends_the_outer_markers_and_the_closest_wins(run_suite):
    run_suite("""
        pytestmark = pytest.mark.sluice("--project", "shop", "--topics", "orders:worker", "--queues", "mail:1/s")

        @pytest.mark.sluice("--project", "bank", "--topics", "refunds", virtual_time=True, extend=True)
        class TestExtending:
            @pytest.mark.sluice("--topics", "orders:worker~60", "--queues", "mail:2/s", extend=True)
            def test_three_markers(self, sluice_server):
                assert topics(sluice_server, "bank") == ["orders", "refunds"]
                assert get(sluice_server, "v1/projects/bank/subscriptions/worker")["ackDeadlineSeconds"] == 60
                queue = get(sluice_server, "v2/projects/bank/locations/local/queues/mail")
                assert queue["rateLimits"]["maxDispatchesPerSecond"] == 2
                sluice_server.advance(1)

            @pytest.mark.sluice("--project=farm", virtual_time=False, extend=True)
            def test_conflicts(self, sluice_server):
                assert topics(sluice_server, "farm") == ["orders", "refunds"]
                with pytest.raises(urllib.error.HTTPError):
                    sluice_server.advance(1)

        @pytest.mark.sluice("--topics", "refunds", extend=False)
        class TestReplacing:
            @pytest.mark.sluice("--topics", "audit", extend=True)
            def test_stops_at_the_class(self, sluice_server):
                assert topics(sluice_server) == ["audit", "refunds"]

        @pytest.mark.sluice("--virtual-time")
        class TestFlagAndKeyword:
            @pytest.mark.sluice(virtual_time=False, extend=True)
            def test_keyword_wins(self, sluice_server):
                with pytest.raises(urllib.error.HTTPError):
                    sluice_server.advance(1)
        """)


def test_a_reset_keeps_the_virtual_clock_but_the_next_test_does_not(run_suite):
    run_suite("""
        advanced = []

        @pytest.mark.sluice(virtual_time=True)
        @pytest.mark.parametrize("turn", range(2))
        def test_clock(sluice_server, turn):
            assert all(get(sluice_server, "admin/v1/time")["now"] < time for time in advanced)
            sluice_server.advance(86400)
            advanced.append(get(sluice_server, "admin/v1/time")["now"])
            sluice_server.reset()
            assert get(sluice_server, "admin/v1/time")["now"] == advanced[-1]
        """, keep_address=True)


@pytest.mark.parametrize("outer, inner, kept", [
    ("--strict --project=a --location b", "--project c", "--strict --location b"),
    ("--strict", "--strict=false", ""),
    ("--queues a:1/s,b", "--queues=a", "--queues b"),
    ("--queues projects/a:b/locations/c/queues/d", "--queues projects/a:b/locations/c/queues/e",
     "--queues projects/a:b/locations/c/queues/d"),
    ("--topics a:x:y", "--topics b:x+app|80/push", "--topics a --topics a:y"),
    ("--app-engine-targets a=http://x,b=http://y", "--app-engine-targets a=http://z", "--app-engine-targets b=http://y"),
    ("--dispatch-deny a:1", "--dispatch-deny a:2", "--dispatch-deny a:1"),
    ("mistake --topics", "--strict", "mistake --topics"),  # for the server to report
])
def test_only_what_is_stated_again_is_replaced(outer, inner, kept):
    assert _flags.extend(outer.split(), inner.split()) == kept.split() + inner.split()


def test_the_package_knows_which_flags_take_a_list():
    tables = "".join(path.read_text() for path in (ROOT / "src/config").glob("*.cc"))
    keys = re.findall(r'ListOption\(\s*"([\w.]+)"', tables) + re.findall(r'MakeOption\(\s*"([\w.]+)",\s*OptionKind::kList', tables)
    assert _flags.LISTS == {"--" + re.sub("[._]", "-", key) for key in keys}
