# SPDX-License-Identifier: Apache-2.0
"""Kills the task manager of Apache Flink with SIGKILL while a job creates tasks, exactly once.

After each kill a new task manager starts, and the job continues from its last checkpoint. The helper processes of
the killed one end by themselves. In the end the job is stopped: each record up to the last one is one task. In an
ordered queue, where all records have one key, the tasks are also in the order of their records.

SLUICE_SOAK_ROUNDS sets the number of kills; 3 without it.
"""

import os
import pathlib
import random
import re
import signal
import time

import pytest

import distribution
import examples
import maven
import sink
from calls import send_request
from options import BINARY, BUILD, DEPS, SEED
from server import scratch, wait_until

SECONDS = 120
KILL_SECONDS = 1.5  # at most, after the job goes on; several checkpoints
# The sequence of datagen keeps all its remaining values in each checkpoint, so it is short, and each of its rows
# becomes many records.
RECORDS_PER_ROW = 50
ROWS_PER_SECOND = 10
ROWS_PER_ROUND = 400  # more than a round takes
LOG_CHARACTERS = 8000
SETTINGS = """
heartbeat.interval: 500 ms
heartbeat.timeout: 10 s
restart-strategy.type: fixed-delay
restart-strategy.fixed-delay.attempts: 1000000
restart-strategy.fixed-delay.delay: 1 s
env.java.opts.jobmanager: -XX:TieredStopAtLevel=1
execution.checkpointing.interval: 200 ms
execution.checkpointing.storage: filesystem
execution.checkpointing.dir: file://{folder}/checkpoints
env.java.opts.taskmanager: -XX:TieredStopAtLevel=1 -Djava.io.tmpdir={folder} -Dsluice.sink.delivery-mode={delivery}
"""
STATEMENTS = """
CREATE TABLE orders (id BIGINT) WITH (
  'connector' = 'datagen', 'rows-per-second' = '{rate}',
  'fields.id.kind' = 'sequence', 'fields.id.start' = '0', 'fields.id.end' = '{rows}'
);
CREATE TABLE tasks (id BIGINT) WITH (
  'connector' = 'cloud-tasks', 'endpoint' = '{address}', 'project' = 'demo', 'location' = 'local', 'queue' = 'orders',
  'http.url' = 'http://127.0.0.1:9/', 'format' = 'json', 'sink.delivery-guarantee' = 'exactly-once'
);
INSERT INTO tasks SELECT record FROM orders CROSS JOIN UNNEST(ARRAY[{records}]) AS records (record);
"""


class TaskManager:
    """The task manager that was started last."""

    def __init__(self, cluster):
        folder = pathlib.Path(cluster.environment["FLINK_PID_DIR"])
        self._pid = int(next(folder.glob("*taskexecutor*.pid")).read_text().split()[-1])

    def helpers(self):
        children = pathlib.Path(f"/proc/{self._pid}/task").glob("*/children")
        return [int(pid) for file in children for pid in file.read_text().split()]

    def kill(self):
        helpers = self.helpers()
        os.kill(self._pid, signal.SIGKILL)
        wait_until(lambda: not any(is_running(pid) for pid in helpers), SECONDS, lambda: "helpers survived the kill")
        return len(helpers)


def is_running(pid):
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[0] != "Z"
    except FileNotFoundError:
        return False


def job(cluster):
    """The id and the state of the only job."""
    jobs = send_request(cluster.web, "GET", "/jobs/overview", timeout=SECONDS).json()["jobs"]
    return (jobs[0]["jid"], jobs[0]["state"]) if jobs else ("", "not there")


def newest_logs(cluster):
    """The ends of the logs of the job manager and the last task manager, which are deleted with the test's folder."""
    folder = pathlib.Path(cluster.environment["FLINK_LOG_DIR"])
    files = [max(folder.glob(f"*{process}*.{kind}"), key=lambda file: file.stat().st_mtime)
             for process in ("standalonesession", "taskexecutor") for kind in ("log", "out")]
    return "".join(f"\n{file.name}:\n{file.read_text()[-LOG_CHARACTERS:]}" for file in files)


def count_tasks(server, queue):
    """From the statistics of the queue: a listing would take longer with each round."""
    stats = send_request(server.address, "GET", f"/v2beta3/{queue}?readMask=stats", timeout=SECONDS).json()["stats"]
    return int(stats.get("tasksCount", 0))


def run(flink, cluster, server, folder, rounds, delivery, is_ordered, random_time):
    queue = examples.create_paused_queue(server, examples.PLACE)
    if is_ordered:
        overrides = [{"header": {"key": "Sluice-Flow-Control", "value": "ordered"}}]
        examples.call(server, "PATCH", f"{queue}?updateMask=httpTarget", {"httpTarget": {"headerOverrides": overrides}})
    statements = folder / "orders.sql"
    # Each element refers to the row: a constant array would become a second source, which has no state.
    records = ", ".join(f"id * {RECORDS_PER_ROW} + {offset + 1}" for offset in range(RECORDS_PER_ROW))
    statements.write_text(STATEMENTS.format(rate=ROWS_PER_SECOND, rows=rounds * ROWS_PER_ROUND, records=records,
                                            address=server.address))
    cluster.run("start-cluster.sh")
    cluster.run("sql-client.sh", "--jar", str(flink.jar(is_sql=True)), "--file", str(statements))
    helpers = 0
    for kills in range(rounds + 1):
        created = count_tasks(server, queue)
        wait_until(lambda: count_tasks(server, queue) > created, SECONDS,
                   lambda kills=kills: f"the job creates no tasks after {kills} kills{newest_logs(cluster)}")
        if kills < rounds:
            time.sleep(random_time.uniform(0, KILL_SECONDS))
            helpers += TaskManager(cluster).kill()
            cluster.run("taskmanager.sh", "start")
    cluster.run("flink", "stop", "--savepointPath", f"file://{folder}/savepoint", job(cluster)[0])
    counts = sink.bodies(sink.client(server), queue)
    assert counts == {f'{{"id":{number}}}': 1 for number in range(1, len(counts) + 1)}, \
        f"{len(counts)} different tasks, {sum(counts.values())} in all"
    if is_ordered:
        assert list(counts) == [f'{{"id":{number}}}' for number in range(1, len(counts) + 1)], "the tasks are out of order"
        metrics = send_request(server.address, "GET", "/metrics", timeout=SECONDS).text
        assert re.search(r'sluice_rpcs_total\{.*"BatchCreateTasks".*"OK".* [1-9]', metrics), "the sink has sent no batch"
    assert helpers >= rounds if delivery == "native" else helpers == 0, f"{helpers} helpers were running at {rounds} kills"
    print(f"{rounds} kills, {delivery} delivery: {len(counts)} records, {sum(counts.values())} tasks")


@pytest.mark.parametrize("delivery", ["native", "java"])
@pytest.mark.parametrize("order", ["unordered", "in_order"])
def test_kills(delivery, order):
    seed = SEED or random.SystemRandom().randrange(1 << 32)
    repository = DEPS / "flink/repository"
    print(f"seed {seed}", flush=True)
    flink = maven.Sink("2", BUILD, repository)
    flink.package()
    with scratch() as path:
        folder = pathlib.Path(path)
        folder.mkdir()
        cluster = distribution.LocalCluster(distribution.install(repository), folder,
                                            SETTINGS.format(folder=folder, delivery=delivery))
        with examples.new_server(pathlib.Path(BINARY), folder) as server:
            try:
                run(flink, cluster, server, folder, int(os.environ.get("SLUICE_SOAK_ROUNDS", "3")),
                    delivery, order == "in_order", random.Random(seed))
            finally:
                cluster.stop()
