# SPDX-License-Identifier: Apache-2.0
"""Creates a task with Google's client on the server that `make run` starts."""

import grpc
from google.cloud.tasks_v2 import CloudTasksClient
from google.cloud.tasks_v2.services.cloud_tasks.transports import CloudTasksGrpcTransport

channel = grpc.insecure_channel("127.0.0.1:8085")
client = CloudTasksClient(transport=CloudTasksGrpcTransport(channel=channel))

client.create_task(
    parent="projects/demo/locations/local/queues/orders",
    task={"http_request": {"url": "http://127.0.0.1:9000/orders", "body": b"hello from Python"}},
)
