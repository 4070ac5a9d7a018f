# SPDX-License-Identifier: Apache-2.0
"""What the released data are written with and checked with: the clients, and everything they tell."""

import contextlib
import hashlib

import grpc
from google.cloud import tasks_v2beta3 as beta
from google.cloud.tasks_v2beta3.services.cloud_tasks.transports import CloudTasksGrpcTransport
from google.iam.v1 import iam_policy_pb2
from google.protobuf import json_format
from google.pubsub_v1 import PublisherClient, SchemaServiceClient, SubscriberClient
from google.pubsub_v1.services.publisher.transports import PublisherGrpcTransport
from google.pubsub_v1.services.schema_service.transports import SchemaServiceGrpcTransport
from google.pubsub_v1.services.subscriber.transports import SubscriberGrpcTransport

from calls import send_request
from server import wait_until

PROJECT = "projects/released"
PARENT = f"{PROJECT}/locations/local"
SOON = 20


def plain(message):
    """A message as JSON has it; fields without a value are left out."""
    pb = type(message).pb(message) if hasattr(type(message), "pb") else message
    return json_format.MessageToDict(pb, preserving_proto_field_name=True)


def short(value):
    """Long texts as their digest, so that what is expected stays small."""
    if isinstance(value, dict):
        return {key: short(each) for key, each in value.items()}
    if isinstance(value, list):
        return [short(each) for each in value]
    is_long = isinstance(value, str) and len(value) > 2000
    return f"{len(value)} characters, SHA-256 {hashlib.sha256(value.encode()).hexdigest()}" if is_long else value


class Api:
    def __init__(self, address):
        self.address = address
        channel = grpc.insecure_channel(address, options=[("grpc.enable_retries", 0)])
        self.tasks = beta.CloudTasksClient(transport=CloudTasksGrpcTransport(channel=channel))
        self.publisher = PublisherClient(transport=PublisherGrpcTransport(channel=channel))
        self.subscriber = SubscriberClient(transport=SubscriberGrpcTransport(channel=channel))
        self.schemas = SchemaServiceClient(transport=SchemaServiceGrpcTransport(channel=channel))

    def http(self, method, path, body=None):
        response = send_request(self.address, method, path, body, headers={"Content-Type": "application/json"}, timeout=60)
        return response.json() if response.body else {}

    def advance(self, **how):
        return self.http("POST", "/admin/v1/time:advance", how)

    def pull(self, subscription, count=1000):
        return list(self.subscriber.pull(request={
            "subscription": subscription, "max_messages": count, "return_immediately": True}).received_messages)

    def pull_all(self, subscription, count, seconds=SOON):
        got = []

        def is_enough():
            got.extend(self.pull(subscription))
            return len(got) >= count
        with contextlib.suppress(AssertionError):  # the caller compares what came
            wait_until(is_enough, seconds, str)
        return got

    def backlog(self, subscription):
        """Every message that is not acknowledged, without leasing it."""
        found, after = [], None
        while True:
            page = self.http("POST", "/admin/v1/messages:peek", {
                "subscription": subscription, "page_size": 1000, **({"after": after} if after else {})})
            found += page.get("messages", [])
            after = page.get("next_after")
            if not after:
                return found

    def letters(self, queue):
        return self.http("POST", "/admin/v1/dead-letters:list", {"queue": queue, "page_size": 1000, "view": "FULL"})

    def state(self):
        """Everything the public API tells, and the admin API's backlogs and dead letters."""
        found = {}
        policy = iam_policy_pb2.GetIamPolicyRequest
        for queue in self.tasks.list_queues(parent=PARENT):
            found[queue.name] = plain(queue)
            found["policy " + queue.name] = plain(self.tasks.get_iam_policy(policy(resource=queue.name)))
            for task in self.tasks.list_tasks(request={"parent": queue.name, "response_view": beta.Task.View.FULL}):
                found[task.name] = plain(task)
            found["letters " + queue.name] = self.letters(queue.name)
        for topic in self.publisher.list_topics(project=PROJECT):
            found[topic.name] = plain(topic)
            found["policy " + topic.name] = plain(self.publisher.get_iam_policy({"resource": topic.name}))
        for each in self.subscriber.list_subscriptions(project=PROJECT):
            found[each.name] = plain(each)
            found["policy " + each.name] = plain(self.subscriber.get_iam_policy({"resource": each.name}))
            if not each.detached:
                kept = ["message_id", "data", "attributes", "ordering_key", "publish_time"]
                if not each.push_config.push_endpoint:  # those are tried all the time
                    kept.append("failures")
                found["backlog " + each.name] = [
                    {key: message[key] for key in kept if key in message} for message in self.backlog(each.name)]
        for snapshot in self.subscriber.list_snapshots(project=PROJECT):
            found[snapshot.name] = plain(snapshot)
        for schema in self.schemas.list_schemas(request={"parent": PROJECT, "view": "FULL"}):
            found[schema.name] = plain(schema)
            found["revisions " + schema.name] = [plain(each) for each in self.schemas.list_schema_revisions(
                request={"name": schema.name, "view": "FULL"})]
        found["keys"] = self.http("GET", "/jwks")
        return short(found)


def sink_arguments(address, queue, mode):
    """In the folder of the input: a checkpoint belongs to the path of its source as it was written."""
    return ["sink", "--from", "in.ndjson", "--endpoint", address, "--queue", queue, "--http.url", "http://127.0.0.1:9/",
            "--checkpoint-dir", mode, "--checkpoint-interval", "100ms", "--sink.delivery-guarantee", mode,
            "--sink.in-flight.max-tasks", "4", *(["--sink.staged.max-tasks", "100"] if mode == "exactly-once" else [])]
