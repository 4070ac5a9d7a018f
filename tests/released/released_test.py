# SPDX-License-Identifier: Apache-2.0
"""A server still has, and still understands, all data of every released version.

Each archive beside this file holds a data directory, half-done runs of `sluice sink`, and what to
expect of both, as make_data.py wrote them with that version. The data are in virtual time, about ten
years after the archive was made. Signing keys expire by the system clock, which is therefore set back to that day.
"""

import base64
import collections
import contextlib
import datetime
import json
import pathlib
import subprocess
import tarfile
import tempfile

from google.api_core import exceptions
from google.cloud import tasks_v2beta3 as beta

from clock_shift import day_after
from everything import PARENT, PROJECT, SOON, Api, sink_arguments
from options import BINARY, CLOCK_SHIFT
from server import Server, Target, wait_until

CLOSED_PORT = 9


def holds(actual, expected):
    """The first place where `actual` lacks something of `expected`; later versions may tell more."""
    if isinstance(expected, dict):
        if not isinstance(actual, dict):
            return f"{actual!r} in place of {expected!r}"
        for key, value in expected.items():
            if key not in actual:
                return f"{key} is missing"
            wrong = holds(actual[key], value)
            if wrong:
                return f"{key}: {wrong}"
        return None
    if isinstance(expected, list):
        if not isinstance(actual, list) or len(actual) != len(expected):
            return f"{actual!r} in place of {expected!r}"[:300]
        return next(filter(None, map(holds, actual, expected)), None)
    return None if actual == expected else f"{actual!r} in place of {expected!r}"[:300]


def port_of(target):
    return int(target.url.rsplit(":", 1)[1])


def first(target, condition):
    """The first request that fulfils `condition`, or None if none comes soon."""
    found = []

    def is_there():
        found.extend(each for each in list(target.requests) if condition(each))
        return found
    with contextlib.suppress(AssertionError):  # the caller says what is missing
        wait_until(is_there, SOON, str)
    return found[0] if found else None


class Check:
    """Asks a server on the data of one version. `sink` is the folder of the runs of `sluice sink`."""

    def __init__(self, server, sink, expected):
        self.api = Api(server.address)
        self.binary = pathlib.Path(server.binary).resolve()
        self.sink = sink
        self.expected = expected
        self.passed = 0
        self.failed = 0

    def that(self, what, wrong):
        """`wrong` is what is not as expected, or nothing."""
        if wrong:
            self.failed += 1
            print(f"FAILED {what}: {wrong}")
        else:
            self.passed += 1

    def refused(self, what, error, call, *arguments, **fields):
        try:
            call(*arguments, **fields)
            self.that(what, f"was done, not refused with {error.__name__}")
        except error:
            self.that(what, None)
        except exceptions.GoogleAPICallError as other:
            self.that(what, repr(other))

    def run(self):
        # A minute later, since a server that had these data before may have gone on a little.
        begin = datetime.datetime.fromisoformat(self.expected["now"].replace("Z", "+00:00"))
        self.api.advance(to=(begin + datetime.timedelta(minutes=1)).isoformat().replace("+00:00", "Z"))
        self.everything_there()
        # The stored task names the ephemeral port of a former receiver, which another test may be using now.
        self.redirect(f"{PARENT}/queues/retried", CLOSED_PORT)
        for part in (self.job, self.key_records, self.history, self.attempts, self.names, self.acknowledgements, self.deliveries, self.schemas,
                     self.seeks, self.sinks, self.pushes, self.dead_letters, self.sending, self.keys, self.results):
            try:
                part()
            except Exception as error:  # the other parts are still reported
                self.that(part.__name__, repr(error))
        return self.failed

    def redirect(self, queue, port):
        override = {"scheme": "HTTP", "host": "127.0.0.1", "port": port}
        self.api.tasks.update_queue(queue={"name": queue, "http_target": {"uri_override": override}},
                                    update_mask={"paths": ["http_target"]})

    def everything_there(self):
        state = self.api.state()
        for name, expected in self.expected["state"].items():
            self.that(name, holds(state[name], expected) if name in state else "is missing")
        self.that("nothing else", ", ".join(state.keys() - self.expected["state"].keys()))

    def names(self):
        """Ended tasks keep their names, a deleted queue its own, and free ones are free."""
        request = {"http_request": {"url": "http://127.0.0.1:9/"}}
        for name in self.expected["taken"]:
            self.refused(f"name of the ended {name}", exceptions.AlreadyExists, self.api.tasks.create_task,
                         parent=name.rsplit("/tasks/", 1)[0], task={"name": name, **request})
        self.refused("name of a deleted queue", exceptions.FailedPrecondition, self.api.tasks.create_queue,
                     parent=PARENT, queue={"name": self.expected["reserved_queue"]})

    def acknowledgements(self):
        """Leases taken before are still good, and what was settled then is settled."""
        for subscription, leases in self.expected["leases"].items():
            before = len(self.api.backlog(subscription))
            self.api.subscriber.acknowledge(subscription=subscription, ack_ids=leases["ids"])
            left = len(self.api.backlog(subscription))
            self.that(f"leases of {subscription}", left != before - leases["end"] and f"{left} of {before} left")
        self.refused("a used id under exactly-once", exceptions.FailedPrecondition, self.api.subscriber.acknowledge,
                     subscription=f"{PROJECT}/subscriptions/once", ack_ids=self.expected["used_once"])

    def deliveries(self):
        """What is not acknowledged comes, ordered ones in their order, with the attempts counted before."""
        self.api.advance(by="700s")  # leases that nobody used end
        for name, expected in self.expected["deliveries"].items():
            got = self.api.pull_all(name, len(expected), 5)
            self.that(f"deliveries of {name}", holds(sorted(m.message.data.decode() for m in got), sorted(expected)))
            keys = collections.defaultdict(list)
            for each in got:
                keys[each.message.ordering_key].append(int(each.message.message_id))
            if name.endswith("/ordered"):
                self.that("order", [key for key, ids in keys.items() if ids != sorted(ids)])
            if got:
                self.api.subscriber.acknowledge(subscription=name, ack_ids=[m.ack_id for m in got])
            self.that(f"all of {name} acknowledged", self.api.backlog(name))

    def schemas(self):
        for topic, (good, bad) in self.expected["schema_messages"].items():
            self.api.publisher.publish(topic=topic, messages=[{"data": base64.b64decode(good)}])
            self.refused(f"a message against the schema of {topic}", exceptions.InvalidArgument,
                         self.api.publisher.publish, topic=topic, messages=[{"data": base64.b64decode(bad)}])

    def seeks(self):
        name = f"{PROJECT}/subscriptions/replayed"
        for what, target in (("snapshot", {"snapshot": f"{PROJECT}/snapshots/half"}),
                             ("time", {"time": self.expected["seek_time"]})):
            if "time" in target:
                target = {"time": datetime.datetime.fromisoformat(target["time"].replace("Z", "+00:00"))}
            self.api.subscriber.seek(request={"subscription": name, **target})
            got = sorted(base64.b64decode(m["data"]).decode() for m in self.api.backlog(name))
            self.that(f"seek to a {what}", holds(got, self.expected["seek_" + what + "_gives"]))

    def sending(self):
        """Tasks that wait go on: one that failed twice with its counters, a late one when it is due."""
        target = Target()
        queue = f"{PARENT}/queues/retried"
        before = self.api.tasks.get_task(name=f"{queue}/tasks/retried")
        self.redirect(queue, port_of(target))
        self.api.advance(by="1h")
        got = first(target, lambda each: each.path.startswith("/retried"))
        self.that("a half-retried task goes on", not got and "did not arrive")
        if got:
            self.that("its retries are counted on", holds(
                {key.lower(): value for key, value in got.headers},
                {"x-cloudtasks-taskretrycount": str(before.dispatch_count),
                 "x-cloudtasks-taskname": "retried", "x-kept": "yes"}))
            self.that("its body", got.body != b"retried body" and got.body)
        late = [each for each in target.requests if each.path == "/late"]
        self.that("a task of next week waits", late)
        self.api.advance(by="8d")
        due = first(target, lambda each: each.path == "/late")
        self.that("and comes when it is due", not due and "did not arrive")
        if due and "trace" in self.expected:  # not stored before records of version 2
            self.that("with the trace of its creation", holds(due.header("traceparent"), self.expected["trace"]))

    def history(self):
        """Entries are found through both indexes, and can be replayed."""
        if "history" not in self.expected:  # the version had none
            return
        queue = f"{PARENT}/queues/history"
        purge, deleted = self.expected["history"]
        for members, rows in ({}, [purge, deleted]), ({"key": "acme"}, [deleted]):
            self.that("the history", holds(self.api.http("POST", "/admin/v1/tasks:history", {"queue": queue, **members})["tasks"], rows))
        self.that("an entry by name", holds(self.api.http("GET", f"/admin/v1/explain/{deleted['name']}"), deleted))
        self.api.http("POST", "/admin/v1/tasks:replay", {"queue": queue, "ids": [deleted["history_id"]], "replay_id": "1"})
        [copy] = self.api.tasks.list_tasks(request={"parent": queue, "response_view": "FULL"})
        self.that("the replayed body", holds(copy.http_request.body, b"kept"))

    def attempts(self):
        for task in self.expected.get("attempts", []):
            self.that("the attempts of an ended task", holds(self.api.http("GET", "/admin/v1/explain/" + task["name"]), task))

    def job(self):
        if job := self.expected.get("job"):
            self.that("a paused job with skipped runs", holds(self.api.http("GET", "/admin/v1/explain/" + job["name"]), job))

    def key_records(self):
        """Keys keep their settings and their health, and tasks their copies."""
        if "key_records" not in self.expected:  # the version had none
            return
        queue = f"{PARENT}/queues/customers"
        for members, keys in ({"idle": True}, self.expected["key_records"]), ({"failing": True}, self.expected["key_records"][:1]):
            self.that("records of keys", holds(self.api.http("POST", "/admin/v1/keys:list", {"queue": queue, **members})["keys"], keys))
        found = self.api.http("POST", "/admin/v1/tasks:find", {"id": "replayed"})
        self.that("a copy", holds([found["tasks"][0]["webhook_id"], len(found["copies"])], ["replayed", 1]))
        self.that("a copied dead letter", holds(self.api.http("POST", "/admin/v1/keys:retry", {"queue": queue, "key": "acme"}),
                                                {"already_replayed": 1, "redriven": 0}))

    def keys(self):
        """Keys keep their tasks, limits and order."""
        if "keys" not in self.expected:  # the version had no flow control
            return
        target = Target()
        queue = f"{PARENT}/queues/keys"
        self.that("keys", holds(self.api.http("POST", "/admin/v1/keys:list", {"queue": queue})["keys"], self.expected["keys"]))
        self.api.tasks.update_queue(queue={"name": queue, "http_target": {"uri_override": {"port": port_of(target)}}},
                                    update_mask={"paths": ["http_target.uri_override"]})
        self.api.tasks.resume_queue(name=queue)
        for number in 1, 2:
            wait_until(lambda: target.count() >= 3 * number, SOON, str)
            self.that("one task of each key in an hour",
                      holds(sorted(each.path for each in target.requests[3 * number - 3:]), [f"/{key}{number}" for key in "abc"]))
            self.api.advance(by="61m")

    def results(self):
        """A task that waited in a queue with results gives one."""
        if not (queue := self.expected.get("results")):
            return
        target = Target(lambda _: (200, {}, b"later"))
        self.api.tasks.update_queue(queue={"name": queue, "http_target": {"uri_override": {"port": port_of(target)}}},
                                    update_mask={"paths": ["http_target.uri_override"]})
        self.api.tasks.resume_queue(name=queue)
        self.api.advance(by="10s")
        wait_until(lambda: target.count() > 0, SOON, str)
        self.api.http("POST", "/admin/v1/wait", {"names": [queue]})
        newest = self.api.backlog(f"{PROJECT}/subscriptions/answers")[-1]
        self.that("a result", holds(newest, {"data": base64.b64encode(b"later").decode(), "attributes": {"reference": "waiting"}}))

    def dead_letters(self):
        target = Target()
        queue = f"{PARENT}/queues/letters"
        letters = self.api.letters(queue).get("dead_letters", [])
        self.redirect(queue, port_of(target))
        self.api.http("POST", "/admin/v1/dead-letters:redrive", {"queue": queue, "all": True})
        self.api.advance(by="10s")
        self.that("redriven dead letter", not first(target, lambda each: each.body == b"dead 0") and "did not arrive")
        self.that("dead letters were there", not letters and "none")

    def pushes(self):
        target = Target()
        name = f"{PROJECT}/subscriptions/pushed"
        self.api.subscriber.modify_push_config(subscription=name, push_config={
            "push_endpoint": f"{target.url}/", "attributes": {"x-goog-version": "v1"}})
        for _ in range(5):
            self.api.advance(by="600s")
        got = first(target, lambda each: b"pushed" in base64.b64decode(json.loads(each.body)["message"]["data"]))
        self.that("a backlog is pushed", not got and "did not arrive")

    def sinks(self):
        """Half-done runs of `sluice sink` come to their end: a task a record."""
        for mode in ("exactly-once", "at-least-once"):
            queue = f"{PARENT}/queues/sink-{mode}"
            done = subprocess.run(
                [self.binary, *sink_arguments(self.api.address, queue, mode),
                 *(["--sink.staged.expired-envelope-policy", "create-anyway"] if mode == "exactly-once" else [])],
                cwd=self.sink, capture_output=True, text=True, timeout=120, check=False)
            self.that(f"{mode}: the run ends", done.returncode and done.stderr[-500:])
            counts = collections.Counter(task.http_request.body.decode() for task in self.api.tasks.list_tasks(
                request={"parent": queue, "response_view": beta.Task.View.FULL, "page_size": 1000}))
            lines = pathlib.Path(self.sink, "in.ndjson").read_text().splitlines()
            self.that(f"{mode}: no record without a task", [line for line in lines if not counts[line]][:3])
            if mode == "exactly-once":
                self.that("exactly-once: no record with two", [line for line in lines if counts[line] > 1][:3])


def check(binary, clock_shift, archive):
    """How many things are not as they were."""
    with tempfile.TemporaryDirectory(prefix="sluice-released-") as folder, day_after(archive, clock_shift):
        with tarfile.open(archive) as packed:
            packed.extractall(folder, filter="tar")
        server = Server(binary, pathlib.Path(folder, "data"), "--virtual-time").start()
        expected = json.loads(pathlib.Path(folder, "expected.json").read_text())
        checks = Check(server, pathlib.Path(folder, "sink"), expected)
        failed = checks.run()
        print(f"{archive.name}: {checks.passed} passed, {failed} failed")
        if failed:
            print(server.output())
        server.stop()
    return failed


def test_the_data_of_every_release_still_works():
    archives = sorted(pathlib.Path(__file__).parent.glob("[0-9a-f]*.tar.xz"))
    assert archives, "no archive of a released version"
    assert sum(check(BINARY, CLOCK_SHIFT, archive) for archive in archives) == 0
