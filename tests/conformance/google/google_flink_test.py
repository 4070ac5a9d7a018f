# SPDX-License-Identifier: Apache-2.0
"""Tests the sink for Apache Flink with Google's service: in both modes, each row becomes one task, also when the job
runs again. Without --google, the test uses Sluice.

For Google: SLUICE_GOOGLE_PROJECT, SLUICE_GOOGLE_LOCATION, and application default credentials,
which may see whole tasks (cloudtasks.tasks.fullView). The queues are paused, named sluice-check-*
and deleted at the end.
"""

import os
import pathlib
import uuid

import pytest
from google.cloud import tasks_v2

import examples
import maven
import sink
from options import BINARY, BUILD, DEPS, GOOGLE
from server import Server, scratch

ROWS = 50
STATEMENTS = """
CREATE TABLE orders (id BIGINT) WITH (
  'connector' = 'datagen', 'fields.id.kind' = 'sequence', 'fields.id.start' = '1', 'fields.id.end' = '{rows}'
);
CREATE TABLE tasks (id BIGINT, order_key STRING METADATA FROM 'task-id') WITH (
  'connector' = 'cloud-tasks', 'project' = '{project}', 'location' = '{location}', 'queue' = '{queue}',
  'http.url' = 'https://sluice-check.invalid/', 'format' = 'json', 'sink.delivery-guarantee' = '{mode}'{more}
);
INSERT INTO tasks SELECT id, CONCAT('order-', CAST(id AS STRING)) FROM orders;
"""


def check(flink, classpath, api, project, location, mode, folder, more):
    name = f"sluice-check-{uuid.uuid4().hex[:12]}"
    parent = f"projects/{project}/locations/{location}"
    queue = f"{parent}/queues/{name}"
    api.create_queue(parent=parent, queue={"name": queue})
    try:
        api.pause_queue(name=queue)
        statements = pathlib.Path(folder, f"{mode}.sql")
        statements.write_text(STATEMENTS.format(rows=ROWS, project=project, location=location, queue=name, mode=mode,
                                                more=more))
        for _ in range(2):
            examples.run_program(flink, "SqlFile", classpath, str(statements))
        counts = sink.bodies(api, queue)
        assert counts == {f'{{"id":{number}}}': 1 for number in range(1, ROWS + 1)}, counts
    finally:
        api.delete_queue(name=queue)


def test_each_row_becomes_one_task():
    project, location = (os.environ.get(f"SLUICE_GOOGLE_{what}") for what in ("PROJECT", "LOCATION"))
    if GOOGLE and not (project and location):
        pytest.skip("SLUICE_GOOGLE_PROJECT and SLUICE_GOOGLE_LOCATION are not set")
    flink = maven.Sink("2", BUILD, DEPS / "flink/repository")
    with scratch() as folder:
        os.makedirs(folder)
        if not GOOGLE:
            server = Server(BINARY, f"{folder}/data").start()
            place = sink.client(server), "p", "l", f", 'endpoint' = '{server.address}'"
        else:
            place = tasks_v2.CloudTasksClient(), project, location, ""
        api, project, location, more = place
        classpath = flink.classpath(is_sql=True)
        for mode in ("at-least-once", "exactly-once"):
            check(flink, classpath, api, project, location, mode, folder, more)
        if not GOOGLE:
            server.stop()
    print(f"{ROWS} rows, two jobs, two modes: each is one task")
