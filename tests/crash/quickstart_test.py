# SPDX-License-Identifier: Apache-2.0
"""Runs the quickstart with its own files, including the last step: the server is killed with SIGKILL while
tasks are waiting, and restarted.

Checks that each task that the examples have created arrives at the receiver at least once, and that scheduled
tasks do not arrive early. The arrivals are read from the output of the receiver.

Also checks that a file of orders arrives exactly, at the rate of the example queue.
"""

import os
import pathlib
import subprocess
import sys
import threading
import time

import grpc
from google.cloud import tasks_v2
from google.cloud.tasks_v2.services.cloud_tasks.transports import CloudTasksGrpcTransport

from options import BINARY, DEPS
from server import Server, end_with_the_test, scratch, wait_until

ROOT = pathlib.Path(__file__).resolve().parents[2]
EXAMPLES = ROOT / "docs" / "examples"
QUEUE = "projects/demo/locations/local/queues/orders"
BODIES = ["first", "second", "third"]  # of one run of an example; the third is scheduled
PYTHON_RUNS = 3
ARRIVAL_SECONDS = 60
KILL_SECONDS = 1  # more than the time between listing the queue and the kill
CLOCK_SLACK = 0.002  # seconds; wall clocks of two processes on one machine


class Receiver:
    """Runs docs/examples/receiver.py and records its output with times."""

    def __init__(self):
        self.process = subprocess.Popen([sys.executable, EXAMPLES / "receiver.py", "0"],
                                        stdout=subprocess.PIPE, text=True)
        end_with_the_test(self.process)
        self.url = self.process.stdout.readline().split()[-1]
        self.arrivals = []  # (wall seconds, task id, body)
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self):
        for line in self.process.stdout:
            at = time.time()
            _, task_id, body = line.rstrip("\n").split(" ", 2)
            self.arrivals.append((at, task_id, body))

    def seen(self):
        return {(task_id, body) for _, task_id, body in list(self.arrivals)}

    def close(self):
        self.process.terminate()
        self.process.wait()


def start_example(command, server, receiver, **environment):
    return subprocess.Popen([*command, server.address, receiver.url + "/orders"],
                            stdout=subprocess.PIPE, text=True, env={**os.environ, **environment})


def created_by(example):
    """The tasks in the output of an example: {task name: body}."""
    output, _ = example.communicate(timeout=60)
    assert example.returncode == 0, f"{example.args} ended with {example.returncode}"
    names = [line.removeprefix("created ") for line in output.splitlines()]
    assert len(names) == len(BODIES), f"{example.args} printed {output!r}"
    return dict(zip(names, BODIES))


def waiting_tasks(server):
    """All tasks in the queue: {task name: schedule time in wall seconds}."""
    channel = grpc.insecure_channel(server.address)
    client = tasks_v2.CloudTasksClient(transport=CloudTasksGrpcTransport(channel=channel))
    due = {task.name: task.schedule_time.timestamp() for task in client.list_tasks(parent=QUEUE)}
    channel.close()
    return due


def send_a_file_of_orders(binary):
    orders = sorted(f'{{"id": "o{n}"}}' for n in range(1, 26))
    receiver = Receiver()
    with scratch() as data:
        server = Server(binary, data, "--config", str(EXAMPLES / "quickstart.yaml")).start()
        pathlib.Path(data, "orders.ndjson").write_text("".join(f"{order}\n" for order in orders))
        subprocess.run([binary, "sink", "--from", "orders.ndjson", "--server", server.address, "--project", "demo",
                        "--queue", "orders", "--http.url", receiver.url + "/orders/${id}",
                        "--checkpoint-dir", "orders.checkpoint", "--checkpoint-interval", "1s",
                        "--sink.delivery-guarantee", "exactly-once"], cwd=data, check=True, stderr=subprocess.DEVNULL)
        wait_until(lambda: len(receiver.arrivals) >= len(orders), ARRIVAL_SECONDS,
                   lambda: f"{len(receiver.arrivals)} of {len(orders)} orders arrived")
        server.stop()
    receiver.close()
    assert sorted(body for _, _, body in receiver.arrivals) == orders, receiver.arrivals
    took = receiver.arrivals[-1][0] - receiver.arrivals[0][0]
    assert took > 1, f"{len(orders)} orders at ten a second arrived in {took:.3f} s"


def test_the_quickstart_survives_a_kill():
    python = [sys.executable, EXAMPLES / "create_tasks.py"]
    node = ["node", EXAMPLES / "create_tasks.cjs"]
    receiver = Receiver()
    with scratch() as data:
        serve = ["--config", str(EXAMPLES / "quickstart.yaml")]
        server = Server(BINARY, data, *serve).start()
        examples = [start_example(python, server, receiver) for _ in range(PYTHON_RUNS)]
        examples.append(start_example(node, server, receiver, NODE_PATH=str(DEPS / "npm/node_modules")))
        created = {name: body for example in examples for name, body in created_by(example).items()}
        due = waiting_tasks(server)
        # On a busy machine, all scheduled tasks may have been dispatched when the examples end.
        while not any(at > time.time() + KILL_SECONDS for at in due.values()):
            created.update(created_by(start_example(python, server, receiver)))
            due.update(waiting_tasks(server))
        server.kill()

        expected = {(name.rsplit("/", 1)[1], body) for name, body in created.items()}
        before = receiver.seen()
        assert expected - before, "nothing waited when the server was killed"
        assert any(created[name] == "third" for name in due), "no later task was waiting"
        server = Server(BINARY, data, *serve).start()
        wait_until(lambda: expected <= receiver.seen(), ARRIVAL_SECONDS,
                   lambda: f"created and not received: {sorted(expected - receiver.seen())}")
        wait_until(lambda: not waiting_tasks(server), ARRIVAL_SECONDS,
                   lambda: f"received and still there: {sorted(waiting_tasks(server))}")
        server.stop()
    receiver.close()
    assert receiver.seen() == expected, f"never created: {sorted(receiver.seen() - expected)}"
    for at, task_id, _ in receiver.arrivals:
        early = due.get(f"{QUEUE}/tasks/{task_id}", 0) - at
        assert early <= CLOCK_SLACK, f"task {task_id} arrived {early:.6f} s before its time"
    send_a_file_of_orders(BINARY)
    print(f"quickstart: {len(expected)} tasks created, {len(before)} received before the kill, "
          f"{len(receiver.arrivals)} in all, {len(due)} checked against their time")
