# SPDX-License-Identifier: Apache-2.0
"""The OpenAPI document: real calls conform to it, and a client that is generated from it works."""

import copy
import datetime
import json
import sys

import pytest

from calls import run_program
from commands import QUEUES, CommandTest
from pubsub import SOON, http_call
from server import Target

jsonschema = pytest.importorskip("jsonschema", reason="the generator and the validator need Python 3.11")

QUEUE = f"{QUEUES}/hooks"
CLIENT = """
import sys
from admin import Client
from admin.api.keys import pause_key
from admin.models import PauseKeyRequest

client = Client(base_url=sys.argv[1], httpx_args={"trust_env": False})
print(pause_key.sync(client=client, body=PauseKeyRequest(queue=sys.argv[2], key="acme")).key.settings.paused)
print(pause_key.sync(client=client, body=PauseKeyRequest(queue=sys.argv[2] + "-other", key="acme")).error.status)
"""


class OpenApi(CommandTest):
    def setUp(self):
        super().setUp()
        self.serve()
        self.sluice("queues", "create", "hooks", "--max-attempts", "1", "--history", "full")
        self.document = self.call("GET", "/admin/v1/openapi.json")
        self.strict = copy.deepcopy(self.document["components"])  # to notice fields that the document lacks
        for schema in self.strict["schemas"].values():
            schema["additionalProperties"] = False
        self.called = set()

    def validate(self, value, described):
        jsonschema.validate(value, {**described["content"]["application/json"]["schema"], "components": self.strict})

    def checked(self, route, status=200, **request):
        path = f"/admin/v1/{route}"
        operation = self.document["paths"][path]["post"]
        request = request if route == "tasks:find" else {"queue": QUEUE, **request}
        self.validate(request, operation["requestBody"])
        code, response = http_call(self.server, "POST", path, request)
        self.assertEqual(code, status, response)
        self.validate(response, operation["responses"]["200" if code == 200 else "default"])
        self.called.add(path)
        return response

    def test_the_responses_of_all_routes_conform(self):
        target = self.enterContext(Target(lambda request: 500 if request.path == "/bad" else 200))
        for name, path, later in ("good", "/", {}), ("bad", "/bad", {}), ("worse", "/bad", {}), ("later", "/", {"scheduleTime": self.tomorrow()}):
            request = {"url": target.url + path, "body": "eA==", "headers": {"Sluice-Key": "acme"}}
            self.call("POST", f"/v2/{QUEUE}/tasks", {"task": {"name": f"{QUEUE}/tasks/{name}", "httpRequest": request, **later}})
        self.sluice("wait", "--ignore-scheduled")
        self.checked("keys:pause", key="acme")
        self.checked("keys:update", key="acme", url=target.url, rate="5/s", burst=2, concurrency=3, clear=["sign"])
        self.assertIn("last_error", self.checked("keys:list", idle=True, page_size=1)["keys"][0]["health"])
        self.assertEqual(len(self.checked("tasks:history", key="acme")["tasks"]), 3)
        self.assertIn("dead_letter", self.checked("tasks:find", id="bad")["tasks"][0])
        self.assertEqual(self.checked("dead-letters:groups", last_status=500)["count"], 2)
        self.assertEqual(self.checked("dead-letters:list", view="FULL")["dead_letters"][0]["body"], "eA==")
        self.assertEqual(self.checked("dead-letters:redrive", tasks=["bad"])["redriven"], 1)
        self.assertEqual(self.checked("dead-letters:delete", all=True)["deleted"], 1)
        for action, more in ("replay", {"replay_id": "1"}), ("expedite", {}), ("delete", {}):
            ids = self.checked("tasks:select", action=action, **more)["ids"]
            self.assertGreater(self.checked(f"tasks:{action}", ids=ids, **more)["changed"], 0)
        for action in "retry", "resume", "erase":
            self.checked(f"keys:{action}", key="acme")
        self.checked("keys:update", 400, key="acme", url="nonsense")
        self.assertEqual(self.called, set(self.document["paths"]))

    @staticmethod
    def tomorrow():
        return (datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(days=1)).isoformat()

    def test_the_server_knows_every_member_of_the_requests(self):
        for path, item in self.document["paths"].items():
            for name in self.strict["schemas"][item["post"]["operationId"] + "Request"]["properties"]:
                code, response = http_call(self.server, "POST", path, {name: {}})
                self.assertEqual((code, "unknown member" in response["error"]["message"]), (400, False), (path, name))

    def test_a_generated_client_pauses_a_key(self):
        (self.folder / "openapi.json").write_text(json.dumps(self.document))
        (self.folder / "generator.json").write_text('{"post_hooks": []}')

        def python(*arguments):
            return run_program(sys.executable, *arguments, cwd=self.folder, timeout=4 * SOON).stdout

        python("-m", "openapi_python_client", "generate", "--path=openapi.json", "--config=generator.json", "--meta=none", "--output-path=admin", "--fail-on-warning")
        self.assertEqual(python("-c", CLIENT, f"http://{self.server.address}", QUEUE).split(), ["True", "NOT_FOUND"])
        self.assertTrue(self.checked("keys:list", idle=True)["keys"][0]["settings"]["paused"])
