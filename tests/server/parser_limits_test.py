# SPDX-License-Identifier: Apache-2.0
"""Input that is within the size limits, but costly to parse, gets a quick refusal from a server with 1 GB."""

import base64
import os
import pathlib
import resource

from commands import NOWHERE, CommandTest
from pubsub import http_call

DEEP = "[" * 4_000_000
SCHEMAS = {"AVRO": '{"type":"record","name":"R","fields":[]}',
           "PROTOCOL_BUFFER": 'syntax = "proto3"; message M { repeated int32 a = 1; }'}


class ParserLimits(CommandTest):
    def setUp(self):
        super().setUp()
        self.serve("--topics", "plain")
        resource.prlimit(self.server.process.pid, resource.RLIMIT_DATA, (1 << 30, 1 << 30))

    def cpu_seconds(self):
        fields = pathlib.Path(f"/proc/{self.server.process.pid}/stat").read_text().rsplit(")", 1)[1].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def assert_refused(self, path, body, text):
        before = self.cpu_seconds()
        status, response = http_call(self.server, "POST", path, body)
        self.assertEqual(status, 400, response)
        self.assertIn(text, response["error"]["message"])
        self.assertLess(self.cpu_seconds() - before, 1)

    def test_requests(self):
        for start in ('{"messages":', """{'messages':[{'orderingKey':'"'},"""):
            self.assert_refused("/v1/projects/local/topics/plain:publish", start + DEEP, "more than 1000 levels")
        self.assert_refused("/admin/v1/wait", DEEP[:60_000], "more than 32 levels")
        self.assert_refused("/admin/v1/wait", '{"names":[' + "{}," * 21_000 + "{}]}", "names")

    def test_messages_are_limited_only_if_a_schema_parses_them(self):
        request = {"messages": [{"data": base64.b64encode(('{"a":' + DEEP).encode()).decode()}]}
        self.call("POST", "/v1/projects/local/topics/plain:publish", request)
        for kind, definition in SCHEMAS.items():
            schema = self.call("POST", f"/v1/projects/local/schemas?schemaId={kind}", {"type": kind, "definition": definition})
            self.call("PUT", f"/v1/projects/local/topics/{kind}", {"schemaSettings": {"schema": schema["name"], "encoding": "JSON"}})
            self.assert_refused(f"/v1/projects/local/topics/{kind}:publish", request, "more than 1000 levels")

    def test_files_and_records(self):
        deep = self.write("deep.yaml", "queues: " + DEEP[:500_000])
        for command in (("serve", "--check"), ("sink",)):
            self.assertIn("more than 200 levels", self.sluice(*command, "--config", deep, code=2).stderr)
        self.paused_queue("q")
        sink = "sink", "--from", "-", "--queue", "q", "--http.url", NOWHERE, "--body.format", "form-urlencoded"
        for record, text in (("[" * 2000 + "]" * 2000, "more than 1000 levels"), ("[" + "{}," * 1_000_000 + "{}]", "only strings")):
            self.assertIn(text, self.sluice(*sink, text=f'{{"a":{record}}}\n', code=1).stderr)
