# SPDX-License-Identifier: Apache-2.0
"""Tests `sluice sink` with Google's service: in both modes, each record becomes one task, also after a
restart. Without --google, the test uses Sluice.

For Google: SLUICE_GOOGLE_PROJECT, SLUICE_GOOGLE_LOCATION, and application default credentials,
which may see whole tasks (cloudtasks.tasks.fullView). The queues are paused, named sluice-check-*
and deleted at the end.
"""

import os
import uuid

import pytest
from google.cloud import tasks_v2

import sink
from options import BINARY, GOOGLE
from server import Server, scratch


def check(binary, api, parent, mode, folder, *more):
    queue = f"{parent}/queues/sluice-check-{uuid.uuid4().hex[:12]}"
    api.create_queue(parent=parent, queue={"name": queue})
    try:
        api.pause_queue(name=queue)
        lines = sink.write_records(f"{folder}/{mode}.ndjson", 50)
        for _ in range(2):
            code, output = sink.run_sink(
                binary, "--from", f"{folder}/{mode}.ndjson", "--queue", queue, "--http.url",
                "https://sluice-check.invalid/", "--checkpoint-dir", f"{folder}/{mode}",
                "--sink.delivery-guarantee", mode, *more)
            assert code == 0, output
        counts = sink.bodies(api, queue)
        assert set(counts) == set(lines) and set(counts.values()) == {1}, counts
    finally:
        api.delete_queue(name=queue)


def test_each_record_becomes_one_task():
    project, location = (os.environ.get(f"SLUICE_GOOGLE_{what}") for what in ("PROJECT", "LOCATION"))
    if GOOGLE and not (project and location):
        pytest.skip("SLUICE_GOOGLE_PROJECT and SLUICE_GOOGLE_LOCATION are not set")
    with scratch() as folder:
        os.makedirs(folder, exist_ok=True)
        if not GOOGLE:
            server = Server(BINARY, f"{folder}/data").start()
            place = sink.client(server), "projects/p/locations/l", ("--endpoint", server.address)
        else:
            place = tasks_v2.CloudTasksClient(), f"projects/{project}/locations/{location}", ()
        api, parent, more = place
        for mode in ("at-least-once", "exactly-once"):
            check(BINARY, api, parent, mode, folder, *more)
        if not GOOGLE:
            server.stop()
    print("50 records, two starts, two modes: each is one task")
