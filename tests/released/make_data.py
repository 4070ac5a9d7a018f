#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Makes the data that every later version must open, when a version is released or a format changes.

    tests/released/make_data.py build/sluice tests/released/VERSION.tar.xz

Starts the binary three times on one new directory - stopped, stopped, killed - so that the data hold
settled files as well as a log that is still to be read. released_test.py checks them.
"""

import argparse
import base64
import datetime
import json
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time

from google.cloud import tasks_v2beta3 as beta

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
from everything import PARENT, PROJECT, Api, sink_arguments  # noqa: E402
from server import Server, Target, wait_until  # noqa: E402

BEGIN = f"{time.gmtime().tm_year + 9}-01-31T10:00:00Z"  # less than ten years ahead: one step of the virtual clock
OPTIONS = ["--virtual-time", "--enable-fault-injection", "--limits-queue-name-reservation", "9d"]
RECORDS = 300
AVRO = ['{"type":"record","name":"Order","fields":[{"name":"id","type":"string"}]}',
        '{"type":"record","name":"Order","fields":[{"name":"id","type":"string"},{"name":"n","type":"int","default":0}]}']
PROTO = ['syntax = "proto3"; message Order { string id = 1; }',
         'syntax = "proto3"; message Order { string id = 1; int32 n = 2; }',
         'syntax = "proto3"; message Order { string id = 1; int64 total = 3; }']


def now(api):
    return api.http("GET", "/admin/v1/time")["now"]


def moment(api, **ahead):
    return datetime.datetime.fromisoformat(now(api).replace("Z", "+00:00")) + datetime.timedelta(**ahead)


class Life:
    """A server on the data that an earlier one left, with its clock where that one's stood."""

    def __init__(self, binary, folder, then):
        self.server = Server(binary, pathlib.Path(folder, "data"), *OPTIONS).start()
        self.api = Api(self.server.address)
        self.api.advance(to=then)

    def end(self, stop=Server.stop):
        then = now(self.api)
        stop(self.server)
        return then


def queue_name(name):
    return f"{PARENT}/queues/{name}"


def topic_name(name):
    return f"{PROJECT}/topics/{name}"


def subscription_name(name):
    return f"{PROJECT}/subscriptions/{name}"


def make_queues(api, expected):
    everything = {
        "name": queue_name("everything"),
        "rate_limits": {"max_dispatches_per_second": 12.5, "max_burst_size": 17, "max_concurrent_dispatches": 9},
        "retry_config": {"max_attempts": 7, "max_retry_duration": "3600s", "min_backoff": "0.5s", "max_backoff": "77.25s",
                         "max_doublings": 3},
        "stackdriver_logging_config": {"sampling_ratio": 0.25}, "task_ttl": "864001s", "tombstone_ttl": "777600s",
        "http_target": {
            "uri_override": {"scheme": "HTTP", "host": "127.0.0.1", "port": 9, "path_override": {"path": "/over"},
                             "query_override": {"query_params": "a=b"}, "uri_override_enforce_mode": "IF_NOT_EXISTS"},
            "http_method": "PUT", "header_overrides": [{"header": {"key": "X-Over", "value": "ride"}}],
            "oidc_token": {"service_account_email": "queue@released.example", "audience": "all"}}}
    api.tasks.create_queue(parent=PARENT, queue=beta.Queue.from_json(json.dumps(camel(everything))))
    engine = {"name": queue_name("engine"), "app_engine_http_queue": {"app_engine_routing_override": {
        "service": "worker", "version": "v2", "instance": "i3"}}}
    api.tasks.create_queue(parent=PARENT, queue=engine)
    for name in ("tasks", "names", "letters", "retried", "disabled", "gone", "purged"):
        api.tasks.create_queue(parent=PARENT, queue={"name": queue_name(name)})
    api.http("POST", "/admin/v1/faults:disable-queue", {"queue": queue_name("disabled")})
    for name in ("everything", "engine", "tasks", "purged"):
        api.tasks.pause_queue(name=queue_name(name))
    api.tasks.create_task(parent=queue_name("purged"), task={"http_request": {"url": "http://127.0.0.1:9/"}})
    api.tasks.purge_queue(name=queue_name("purged"))
    api.tasks.delete_queue(name=queue_name("gone"))
    expected["reserved_queue"] = queue_name("gone")


def camel(value):
    """Names of a proto as its JSON has them."""
    if isinstance(value, dict):
        return {"".join(p if i == 0 else p.capitalize() for i, p in enumerate(k.split("_"))): camel(v)
                for k, v in value.items()}
    return [camel(v) for v in value] if isinstance(value, list) else value


def make_tasks(api, expected):
    def add(queue, name, metadata=(), **fields):
        task = dict(fields)
        if name:
            task["name"] = f"{queue_name(queue)}/tasks/{name}"
        return api.tasks.create_task(parent=queue_name(queue), task=task, metadata=metadata).name

    http = {"url": "https://released.example:8443/path?x=%20y", "http_method": "PATCH", "body": bytes(range(256)),
            "headers": {"X-One": "1", "X-Text": "with, comma; and \u00e4".encode().decode("latin-1"), "Content-Type": "a/b"}}
    add("tasks", "full", http_request=http, dispatch_deadline=datetime.timedelta(seconds=1234))
    add("tasks", "oidc", http_request={"url": "http://127.0.0.1:9/", "oidc_token": {
        "service_account_email": "a@released.example", "audience": "them"}})
    add("tasks", "oauth", http_request={"url": "http://127.0.0.1:9/", "http_method": "GET", "oauth_token": {
        "service_account_email": "a@released.example", "scope": "some"}})
    add("tasks", "large", http_request={"url": "http://127.0.0.1:9/", "body": b"0123456789abcdef" * 60_000})
    add("tasks", None, http_request={"url": "http://127.0.0.1:9/"}, schedule_time=moment(api, days=29))
    add("everything", "over", http_request={"url": "http://127.0.0.1:9/"})
    add("disabled", "waits", http_request={"url": "http://127.0.0.1:9/"})
    add("engine", "app", app_engine_http_request={
        "relative_uri": "/work?a=b", "http_method": "PUT", "body": b"engine", "headers": {"X-E": "e"},
        "app_engine_routing": {"service": "other"}})
    for number in range(120):  # so that pages and windows of the schedule are there
        add("tasks", f"n{number:03}", http_request={"url": f"http://127.0.0.1:9/{number}", "body": b"%d" % number},
            schedule_time=moment(api, minutes=number % 50))
    # Ended in each way; their names stay taken.
    api.tasks.update_queue(queue={"name": queue_name("names"), "tombstone_ttl": datetime.timedelta(days=9)},
                           update_mask={"paths": ["tombstone_ttl"]})
    failure = (500, {"Content-Type": "text/plain", "Location": "/help"}, b"out of stock")
    target = Target(lambda request: failure if request.path.startswith(("/dead", "/retried")) else 200)
    for name in ("executed", "deleted"):
        expected["taken"].append(add("names", name, http_request={"url": f"{target.url}/{name}"},
                                     schedule_time=moment(api, seconds=5 if name == "executed" else 500)))
    api.tasks.delete_task(name=expected["taken"][-1])
    api.tasks.update_queue(queue={"name": queue_name("letters"), "retry_config": {"max_attempts": 2}},
                           update_mask={"paths": ["retry_config.max_attempts"]})
    for number in range(3):
        add("letters", f"dead{number}", http_request={"url": f"{target.url}/dead", "body": b"dead %d" % number})
    backoff = {"min_backoff": datetime.timedelta(minutes=20), "max_backoff": datetime.timedelta(minutes=20)}
    api.tasks.update_queue(queue={"name": queue_name("retried"), "retry_config": backoff},
                           update_mask={"paths": ["retry_config.min_backoff", "retry_config.max_backoff"]})
    expected["trace"] = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
    add("retried", "late", [("traceparent", expected["trace"])], http_request={"url": "http://127.0.0.1:9/late"},
        schedule_time=moment(api, days=7))
    add("retried", "retried", http_request={"url": f"{target.url}/retried", "body": b"retried body",
                                            "headers": {"X-Kept": "yes"}})
    # One with a token, so that the server has a key to sign with.
    add("names", None, http_request={"url": f"{target.url}/token", "oidc_token": {
        "service_account_email": "a@released.example"}})

    def until(condition, what):
        wait_until(condition, 60, lambda: what)

    def arrived(path):
        return sum(each.path == path for each in list(target.requests))
    until(lambda: arrived("/retried"), "first attempt")
    until(lambda: arrived("/token"), "token")
    task = f"{queue_name('retried')}/tasks/retried"

    def has_failed(attempts):
        stored = api.tasks.get_task(name=task)
        return stored.dispatch_count == attempts and "response_time" in stored.last_attempt
    until(lambda: has_failed(1), "one response")
    api.advance(by="10s")
    until(lambda: arrived("/dead") == 6, "attempts of dead letters")
    until(lambda: len(api.letters(queue_name("letters"))["dead_letters"]) == 3, "dead letters")
    api.advance(by="1191s")
    until(lambda: has_failed(2), "two responses")
    until(lambda: arrived("/executed"), "executed")


def policy(role):
    return {"version": 1, "bindings": [{"role": role, "members": ["user:released@example.com"]}]}


def make_topics(api, expected):
    create = api.publisher.create_topic
    schemas = {}
    for name, kind, revisions in (("avro", "AVRO", AVRO), ("proto", "PROTOCOL_BUFFER", PROTO)):
        schema = api.schemas.create_schema(request={"parent": PROJECT, "schema_id": name, "schema": {
            "type_": kind, "definition": revisions[0]}})
        found = [schema.revision_id]
        for definition in revisions[1:]:
            found.append(api.schemas.commit_schema(request={"name": schema.name, "schema": {
                "name": schema.name, "type_": kind, "definition": definition}}).revision_id)
        schemas[name] = found
    api.schemas.delete_schema_revision(name=f"{PROJECT}/schemas/proto@{schemas['proto'][0]}")
    api.schemas.rollback_schema(request={"name": f"{PROJECT}/schemas/avro", "revision_id": schemas["avro"][0]})
    create(request={"name": topic_name("main"), "labels": {"a": "b", "c": ""}, "kms_key_name": "projects/k/locations/l/keyRings/r/cryptoKeys/c",
                    "message_storage_policy": {"allowed_persistence_regions": ["europe-west1"]},
                    "message_retention_duration": datetime.timedelta(days=31)})
    for name in ("dead", "doomed", "short"):
        create(request={"name": topic_name(name)})
    for name, encoding in (("avro", "JSON"), ("proto", "BINARY")):
        create(request={"name": topic_name("of-" + name), "schema_settings": {
            "schema": f"{PROJECT}/schemas/{name}", "encoding": encoding}})
    expected["schema_messages"] = {
        topic_name("of-avro"): [base64.b64encode(each).decode() for each in (b'{"id":"x"}', b'{"id":7}')],
        topic_name("of-proto"): [base64.b64encode(each).decode() for each in (b"\x0a\x01x", b"\x0a\x05x")]}

    def subscribe(name, topic="main", **fields):
        api.subscriber.create_subscription(request={
            "name": subscription_name(name), "topic": topic_name(topic), "ack_deadline_seconds": 600,
            "expiration_policy": {}, **fields})
    subscribe("plain", labels={"l": "m"})
    subscribe("ordered", enable_message_ordering=True)
    subscribe("once", enable_exactly_once_delivery=True)
    subscribe("filtered", filter='attributes.n = "3" OR hasPrefix(attributes.kind, "x")')
    subscribe("replayed", retain_acked_messages=True, message_retention_duration=datetime.timedelta(days=30))
    subscribe("expiring", expiration_policy={"ttl": datetime.timedelta(days=31)}, message_retention_duration=datetime.timedelta(hours=1))
    subscribe("retrying", retry_policy={"minimum_backoff": datetime.timedelta(seconds=600), "maximum_backoff": datetime.timedelta(seconds=600)},
              dead_letter_policy={"dead_letter_topic": topic_name("dead"), "max_delivery_attempts": 5})
    subscribe("dead", "dead")
    subscribe("orphan", "doomed")
    subscribe("detached")
    subscribe("pushed", push_config={"push_endpoint": "http://127.0.0.1:9/push", "attributes": {"x-goog-version": "v1"}})
    subscribe("unwrapped", push_config={"push_endpoint": "http://127.0.0.1:9/raw", "no_wrapper": {"write_metadata": True},
                                        "oidc_token": {"service_account_email": "p@released.example", "audience": "me"}})
    for kind, client in (("topics/main", api.publisher), ("subscriptions/plain", api.subscriber)):
        client.set_iam_policy({"resource": f"{PROJECT}/{kind}", "policy": policy("roles/pubsub.viewer")})
    api.tasks.set_iam_policy({"resource": queue_name("tasks"), "policy": policy("roles/cloudtasks.viewer")})
    api.publisher.publish(topic=topic_name("doomed"), messages=[{"data": b"of a topic that is gone"}])
    api.publisher.delete_topic(topic=topic_name("doomed"))


def texts(messages):
    return [base64.b64decode(each["data"]).decode() for each in messages]


def publish(api, first, count):
    for start in range(first, first + count, 10):
        api.publisher.publish(topic=topic_name("main"), messages=[
            {"data": b"pushed %d" % n, "attributes": {"n": str(n % 7), "kind": "xyz" if n % 5 == 0 else "a"},
             "ordering_key": f"key{n % 3}" if n % 4 else ""} for n in range(start, start + 10)])


def use_messages(api, expected):
    ack = api.subscriber.acknowledge
    publish(api, 0, 60)
    # Holes in the backlog: the third of each five is done.
    for name in ("plain", "once", "replayed"):
        got = api.pull_all(subscription_name(name), 60)
        assert len(got) == 60, (name, len(got))
        first_id = min(int(each.message.message_id) for each in got)
        done = [each for each in got if (int(each.message.message_id) - first_id) % 5 == 1]
        ack(subscription=subscription_name(name), ack_ids=[each.ack_id for each in done])
        if name == "once":
            expected["used_once"] = [each.ack_id for each in done[:2]]
    api.subscriber.create_snapshot(request={"name": f"{PROJECT}/snapshots/half", "labels": {"s": "t"},
                                            "subscription": subscription_name("replayed")})
    expected["seek_snapshot_gives"] = texts(api.backlog(subscription_name("replayed")))
    ordered = api.pull_all(subscription_name("ordered"), 60)
    ack(subscription=subscription_name("ordered"), ack_ids=[each.ack_id for each in ordered[:20]])
    # Deliveries that failed: three times all, five times the first, which go to the dead letter topic.
    name = subscription_name("retrying")
    for attempt in range(5):
        got = api.pull_all(name, 60 if attempt < 3 else 4, 3)[:60 if attempt < 3 else None]
        chosen = got if attempt < 3 else [each for each in got if int(each.message.message_id) < first_id + 4]
        api.subscriber.modify_ack_deadline(subscription=name, ack_ids=[each.ack_id for each in chosen], ack_deadline_seconds=0)
        api.advance(by="601s" if attempt < 4 else "1s")
    api.publisher.detach_subscription(request={"subscription": subscription_name("detached")})


def make_keys(api, expected):
    """Ordered keys that have each used their token of the hour for the first of three tasks."""
    target = Target()
    override = {"header": {"key": "Sluice-Flow-Control", "value": "ordered rate=1/h"}}
    queue = api.tasks.create_queue(parent=PARENT, queue={"name": queue_name("keys"), "http_target": {"header_overrides": [override]}})
    for number in range(3):
        for key in "abc":
            headers = {"Sluice-Key": key, **({"Sluice-Key-Limits": "rate=2/h"} if key == "c" else {})}
            api.tasks.create_task(parent=queue.name, task={"http_request": {"url": f"{target.url}/{key}{number}", "headers": headers}})
    wait_until(lambda: len(list(api.tasks.list_tasks(parent=queue.name))) == 6, 30, str)
    api.tasks.pause_queue(name=queue.name)
    keys = api.http("POST", "/admin/v1/keys:list", {"queue": queue.name})["keys"]
    expected["keys"] = [{field: key[field] for field in ("key", "tasks", "configured_rate", "ordered")} for key in keys]


def make_history(api, expected):
    """A deleted task with its request, and a purge."""
    override = {"header": {"key": "Sluice-Queue", "value": "history=full"}}
    queue = api.tasks.create_queue(parent=PARENT, queue={"name": queue_name("history"), "http_target": {"header_overrides": [override]}})
    api.tasks.pause_queue(name=queue.name)
    request = {"url": "http://paused.test/hook", "headers": {"Sluice-Key": "acme"}, "body": b"kept"}
    tasks = [api.tasks.create_task(parent=queue.name, task={"http_request": request}) for _ in range(3)]
    api.tasks.delete_task(name=tasks[0].name)
    api.tasks.purge_queue(name=queue.name)
    rows = api.http("POST", "/admin/v1/tasks:history", {"queue": queue.name})["tasks"]
    expected["history"] = [{field: value for field, value in row.items() if field != "summary"} for row in rows]


def make_key_records(api, expected):
    """A failing key with a replayed dead letter and a redriven one, and a paused key with settings."""
    target = Target(lambda request: 410)
    override = {"header": {"key": "Sluice-Queue", "value": "history=full no-retry=410"}}
    queue = api.tasks.create_queue(parent=PARENT, queue={"name": queue_name("customers"), "http_target": {"header_overrides": [override]}}).name
    for count, name in enumerate(("replayed", "redriven"), 1):
        api.advance(by="600s")
        request = {"url": target.url, "headers": {"Sluice-Key": "acme", "webhook-id": name}}
        api.tasks.create_task(parent=queue, task={"name": f"{queue}/tasks/{name}", "http_request": request})
        wait_until(lambda count=count: len(api.letters(queue)["dead_letters"]) == count, 30, str)
    api.tasks.pause_queue(name=queue)
    # A replay refuses a dead letter, but a task with the name of a copy is stored in the same way.
    [replayed] = api.http("POST", "/admin/v1/dead-letters:list", {"queue": queue, "tasks": ["replayed"]})["dead_letters"]
    request = {"url": target.url, "headers": {"Sluice-Key": "acme", "webhook-id": "replayed"}}
    api.tasks.create_task(parent=queue, task={"name": f"{queue}/tasks/replayed-sluice-replay-1-{replayed['id']}", "http_request": request})
    api.http("POST", "/admin/v1/dead-letters:redrive", {"queue": queue, "tasks": ["redriven"]})
    api.http("POST", "/admin/v1/keys:update", {"queue": queue, "key": "globex", "url": "http://paused.test/new", "rate": "2/m", "burst": 3})
    api.http("POST", "/admin/v1/keys:pause", {"queue": queue, "key": "globex"})
    keys = api.http("POST", "/admin/v1/keys:list", {"queue": queue, "idle": True})["keys"]
    expected["key_records"] = [{field: key[field] for field in ("key", "tasks", "status", "settings", "health")} for key in keys]


def make_attempts(api, expected):
    """A task that succeeded at its key's URL after a failure, one that succeeded at once, and one that no-retry ended."""
    target = Target(lambda request: {"/old": 500, "/gone": 410}.get(request.path, 200))
    override = {"header": {"key": "Sluice-Queue", "value": "history=full no-retry=410"}}
    queue = api.tasks.create_queue(parent=PARENT, queue={"name": queue_name("attempts"), "http_target": {"header_overrides": [override]}}).name

    def settle():
        api.http("POST", "/admin/v1/wait", {"names": [queue], "ignore_scheduled": True})
    for name in "old", "own", "gone":
        request = {"url": f"{target.url}/{name}", "headers": {"Sluice-Key": name}}
        api.tasks.create_task(parent=queue, task={"name": f"{queue}/tasks/{name}", "http_request": request})
        settle()
    api.http("POST", "/admin/v1/keys:update", {"queue": queue, "key": "old", "url": f"{target.url}/new"})
    api.advance(by="10s")
    settle()
    explained = [api.http("GET", f"/admin/v1/explain/{queue}/tasks/{name}") for name in ("old", "own", "gone")]
    assert [task["state"] for task in explained] == ["COMPLETED", "COMPLETED", "DEAD_LETTER"], explained
    expected["attempts"] = [{field: task[field] for field in ("name", "attempts", "sent_url", "no_retry") if field in task} for task in explained]


def make_results(api, expected):
    """A result, a 2xx that gave none, and a task that waits."""
    queue, target = queue_name("results"), Target(lambda request: (200, {}, b"answer" if request.path == "/whole" else b"x" * (2 << 20)))
    api.publisher.create_topic(name=topic_name("answers"))
    api.subscriber.create_subscription(name=subscription_name("answers"), topic=topic_name("answers"))
    overrides = [{"header": {"key": "Sluice-Queue", "value": "results=answers"}}]
    api.tasks.create_queue(parent=PARENT, queue={"name": queue, "http_target": {"header_overrides": overrides}})

    def add(name):
        request = {"url": f"{target.url}/{name}", "headers": {"Sluice-Reference": name}}
        api.tasks.create_task(parent=queue, task={"name": f"{queue}/tasks/{name}", "http_request": request})

    add("whole")
    add("large")
    assert api.http("POST", "/admin/v1/wait", {"names": [queue]})["idle"]
    api.tasks.pause_queue(name=queue)
    add("waiting")
    expected["results"] = queue


def make_job(api, expected):
    """A paused job that has skipped some runs."""
    name = f"{PARENT}/jobs/paused"
    api.http("POST", f"/v1/{PARENT}/jobs", {"name": name, "schedule": "*/10 * * * *", "httpTarget": {"uri": "http://paused.test/"}})
    api.http("POST", f"/v1/{name}:pause", {})
    api.advance(by="1800s")
    for verb in "resume", "pause":
        api.http("POST", f"/v1/{name}:{verb}", {})
    explained = api.http("GET", f"/admin/v1/explain/{name}")
    expected["job"] = {field: explained[field] for field in ("name", "status", "schedule", "runs_skipped")}


def half_a_sink(binary, api, folder, mode):
    """A run that is killed when some of its tasks are there and some are not."""
    queue = queue_name(f"sink-{mode}")
    api.tasks.create_queue(parent=PARENT, queue={"name": queue})
    api.tasks.pause_queue(name=queue)
    api.http("POST", "/admin/v1/faults", {"method": "CreateTask", "when": "before_commit", "action": "delay", "duration": "20ms"})
    process = subprocess.Popen([binary, *sink_arguments(api.address, queue, mode)], cwd=folder,
                               stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)

    def count():
        return sum(1 for _ in api.tasks.list_tasks(request={"parent": queue, "page_size": 1000}))
    while count() < 130:
        assert process.poll() is None, process.stderr.read()
        time.sleep(0.01)
    process.kill()
    process.wait()
    api.http("DELETE", "/admin/v1/faults")
    time.sleep(0.2)
    made = count()
    assert made < RECORDS, f"{mode}: the run was over"
    print(f"sink {mode}: killed with {made} of {RECORDS} tasks; {sorted(p.name for p in pathlib.Path(folder, mode).iterdir())}")


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("binary", type=pathlib.Path)
    parser.add_argument("archive", type=pathlib.Path)
    options = parser.parse_args()
    binary = str(options.binary.resolve())
    folder = tempfile.mkdtemp(prefix="sluice-released-")
    sink = pathlib.Path(folder, "sink")
    sink.mkdir()
    (sink / "in.ndjson").write_text("".join(json.dumps({"id": f"o{i}"}) + "\n" for i in range(RECORDS)))
    expected = {"version": subprocess.run([binary, "version"], capture_output=True, text=True, check=True).stdout.strip(),
                "taken": [], "leases": {}}

    life = Life(binary, folder, BEGIN)
    make_job(life.api, expected)
    make_key_records(life.api, expected)
    make_queues(life.api, expected)
    make_tasks(life.api, expected)
    make_keys(life.api, expected)
    make_history(life.api, expected)
    make_attempts(life.api, expected)
    make_results(life.api, expected)
    make_topics(life.api, expected)
    use_messages(life.api, expected)
    then = life.end()

    life = Life(binary, folder, then)
    for mode in ("exactly-once", "at-least-once"):
        half_a_sink(binary, life.api, sink, mode)
    life.api.advance(by="60s")
    expected["seek_time"] = now(life.api)
    life.api.advance(by="1s")
    publish(life.api, 60, 30)
    then = life.end()

    life = Life(binary, folder, then)  # this one is killed: its log is still to be read
    api = life.api
    publish(api, 90, 20)
    settled = set()  # by the check, with ids given out now
    got = api.pull(subscription_name("once"))[:7]
    expected["leases"][subscription_name("once")] = {"ids": [each.ack_id for each in got], "end": len(got)}
    settled |= {("once", each.message.message_id) for each in got}
    # The third of a key is acknowledged before the first two: it counts once they are.
    got = [each for each in api.pull(subscription_name("ordered")) if each.message.ordering_key == "key0"][:3]
    api.subscriber.acknowledge(subscription=subscription_name("ordered"), ack_ids=[got[2].ack_id])
    expected["leases"][subscription_name("ordered")] = {"ids": [each.ack_id for each in got[:2]], "end": 3}
    settled |= {("ordered", each.message.message_id) for each in got}
    api.tasks.create_task(parent=queue_name("tasks"), task={"http_request": {"url": "http://127.0.0.1:9/last"}})
    expected["seek_time_gives"] = sorted(f"pushed {n}" for n in range(60, 110))
    expected["seek_snapshot_gives"] = sorted(expected["seek_snapshot_gives"] + expected["seek_time_gives"])
    expected["state"] = api.state()
    expected["deliveries"] = {subscription_name(name): texts(
        each for each in expected["state"]["backlog " + subscription_name(name)] if (name, each["message_id"]) not in settled)
        for name in ("plain", "once", "ordered", "filtered")}
    expected["now"] = life.end(Server.kill)

    pathlib.Path(folder, "expected.json").write_text(json.dumps(expected, indent=1, sort_keys=True) + "\n")
    for notes in pathlib.Path(folder, "data", "store").glob("LOG*"):  # RocksDB's notes to people
        notes.unlink()
    pathlib.Path(folder, "data", "RESERVE").unlink()
    subprocess.run(["tar", "--sparse", "--sort=name", "--owner=0", "--group=0", "-C", folder, "-cJf",
                    options.archive.resolve(), "data", "sink", "expected.json"], check=True)
    shutil.rmtree(folder)
    print(f"{len(expected['state'])} things, {options.archive.stat().st_size} bytes")


if __name__ == "__main__":
    main()
