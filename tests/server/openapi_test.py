# SPDX-License-Identifier: Apache-2.0
"""The declarations in src/responses: the server reads requests by them, real calls conform to the OpenAPI document
that is derived from them, and a client that is generated from the document works."""

import copy
import datetime
import json
import pathlib
import re
import sys

import jsonschema

from calls import run_program
from commands import QUEUES, CommandTest
from pubsub import SOON, http_call
from server import Target

SOURCES = pathlib.Path(__file__).parents[2] / "src"
QUEUE = f"{QUEUES}/hooks"
SUBSCRIPTION = "projects/local/subscriptions/jobs"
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
        self.serve("--virtual-time")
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
        request = request if route in ("tasks:find", "time:run") else {"queue": QUEUE, **request}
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
        self.assertIn("next_due_in", self.checked("time:run", by="1s", timeout="20s"))
        self.assertIn("summary", self.checked("time:run", by="1s", timeout="0s"))
        self.checked("keys:pause", key="acme")
        self.checked("keys:update", key="acme", url=target.url, rate="5/s", burst=2, concurrency=3, clear=["sign"])
        self.assertIn("last_error", self.checked("keys:list", idle=True, page_size=1)["keys"][0]["health"])
        self.assertEqual(len(self.checked("tasks:history", key="acme")["tasks"]), 3)
        self.assertIn("dead_letter", self.checked("tasks:find", id="bad")["tasks"][0])
        self.assertEqual(self.checked("tasks:search", text="x", key="acme", page_size=1)["tasks"][0]["match"]["excerpt"], "x")
        self.assertEqual(len(self.checked("tasks:history", search="worse")["tasks"]), 1)
        self.assertEqual(self.checked("dead-letters:groups", last_status=500)["count"], 2)
        self.assertEqual(self.checked("dead-letters:list", view="FULL")["dead_letters"][0]["body"], "eA==")
        self.assertEqual(self.checked("dead-letters:redrive", tasks=["bad"])["redriven"], 1)
        self.assertEqual(self.checked("dead-letters:delete", all=True)["deleted"], 1)
        for action, more in ("replay", {"replay_id": "1"}), ("expedite", {}), ("delete", {}):
            ids = self.checked("tasks:select", action=action, **more)["ids"]
            self.assertGreater(self.checked(f"tasks:{action}", ids=ids, **more)["changed"], 0)
        self.assertGreater(self.checked("tasks:erase", id="good")["erased_history"], 0)
        for action in "retry", "resume", "erase":
            self.checked(f"keys:{action}", key="acme")
        self.checked("keys:update", 400, key="acme", url="nonsense")
        self.assertEqual(self.called, set(self.document["paths"]))

    @staticmethod
    def tomorrow():
        return (datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=1)).isoformat()

    def test_every_field_has_a_description(self):
        schemas = self.strict["schemas"].items()
        lacking = [f"{name}.{field}" for name, schema in schemas for field, each in schema["properties"].items() if not each["description"].endswith(".")]
        self.assertEqual(lacking, [], "each needs a /// comment in src/responses that ends in a full stop")

    def test_the_descriptions_name_all_values_of_enumerations(self):
        for schema, field, files, definition in (
                ("Reason", "reason", ["task.cc"], r"NameOf\(core::Wait::Reason reason\) \{(.*?)\n  \}"),
                ("Key", "status", ["key.cc"], r"KeyStatusName\(const.*?\n\}"),
                ("Task", "state", ["task.h", "ended_task.h", "ended_task.cc"], r'(?:kTaskStates|kTaskOutcomes|result.state) = "[^"]+"'),
                ("TargetResponse", "withheld", ["response.cc"], r'withheld = "\w+"')):
            source = "".join((SOURCES / "admin/explain" / name).read_text() for name in files)
            values = set(re.findall(r'["|]([A-Z_]+)(?=["|])', " ".join(re.findall(definition, source, re.S))))
            description = self.strict["schemas"][schema]["properties"][field]["description"]
            self.assertEqual(set(re.findall(r"^- (\w+):", description, re.M)), values, f"{schema}.{field}")

    def test_a_generated_client_pauses_a_key(self):
        (self.folder / "openapi.json").write_text(json.dumps(self.document))
        (self.folder / "generator.json").write_text('{"post_hooks": []}')

        def python(*arguments):
            return run_program(sys.executable, *arguments, cwd=self.folder, timeout=4 * SOON).stdout

        python("-m", "openapi_python_client", "generate", "--path=openapi.json", "--config=generator.json", "--meta=none", "--output-path=admin", "--fail-on-warning")
        self.assertEqual(python("-c", CLIENT, f"http://{self.server.address}", QUEUE).split(), ["True", "NOT_FOUND"])
        self.assertTrue(self.checked("keys:list", idle=True)["keys"][0]["settings"]["paused"])


def declared_requests():
    """The names of the fields of each route's request, from the struct whose comment names the route."""
    header = (SOURCES / "responses/requests.h").read_text()
    structs = re.findall(r"^/// (`.*)\n(?:///.*\n)*struct .*\n(?:  .*\n)*?  SLUICE_RESPONSE_FIELDS\(([^)]*)\)", header, re.M)
    return {route: re.findall(r"\w+", fields) for comment, fields in structs for route in re.findall(r"`(.*?)`", comment)}


class Requests(CommandTest):
    # With these values, the handlers get as far as checking each of the other fields.
    REQUIRED = {
        "queue": QUEUE, "subscription": SUBSCRIPTION, "key": "acme", "replay_id": "1", "topic": "projects/local/topics/jobs",
        "method": "*", "when": "before_commit", "action": "fail", "version": 1, "text": "order"}

    def setUp(self):
        super().setUp()
        self.serve("--enable-fault-injection", "--virtual-time")
        # Only a cluster reads the bodies of its routes.
        self.requests = {route: fields for route, fields in declared_requests().items() if not route.startswith("cluster:")}

    def refusal(self, route, **changes):
        request = {name: value for name, value in self.REQUIRED.items() if name in self.requests[route]}
        if route.startswith("dead-letters:"):
            request.pop("method", None)  # which is an HTTP method there
        code, response = http_call(self.server, "POST", f"/admin/v1/{route}", {**request, **changes})
        self.assertEqual(code, 400, (route, changes, response))
        return response["error"]["message"]

    def test_every_route_has_a_declared_request(self):
        routes = set(re.findall(r'"POST", +"/admin/v1/([^"*]+)"', (SOURCES / "admin/routes.cc").read_text()))
        self.assertEqual(set(declared_requests()), routes | {"faults:disable-queue", "faults:idle-queue"})

    def test_a_misspelt_field_is_refused(self):
        for route, fields in self.requests.items():
            for name in fields:
                self.assertEqual(self.refusal(route, **{name + "x": 1}), f"{name}x: unknown member; did you mean {name}?")

    def test_a_field_of_the_wrong_type_is_never_taken_for_a_missing_one(self):
        for route, fields in self.requests.items():
            for name in fields:
                for value in None, {"a": 1}:
                    begin = "(the|a) shard list is " if route == "shards:check" else f"{name}: "
                    self.assertRegex(self.refusal(route, **{name: value}), f"^{begin}(?!unknown member)", route)

    def test_an_empty_key_never_selects_all_keys(self):
        self.sluice("queues", "create", "hooks")
        routes = [route for route, fields in self.requests.items() if "key" in fields]
        self.assertGreater(len(routes), 12)
        for route in routes:
            self.assertRegex(self.refusal(route, key=""), "^key(: the key is empty| has 0 bytes)", route)

    def test_errors_keep_their_released_texts(self):
        for route, name, value, text in (
                ("keys:list", "key", 1, "must be a string"),
                ("keys:list", "idle", "true", "must be true or false"),
                ("tasks:list", "page_size", "5", '"5" is outside 1 to 200'),
                ("tasks:delete", "ids", [1], "must be a list of 1 to 500 strings"),
                ("wait", "names", [1], "must be a list of strings"),
                ("keys:update", "burst", None, "the value is missing; use clear to remove a setting"),
                ("keys:update", "clear", [1], '"1" is not one of url|sign|rate|burst|concurrency'),
                ("dead-letters:delete", "ids", [1], "1 is not the id of a dead letter"),
                ("dead-letters:delete", "tasks", "a", "must be a list of 1 to 1000 task ids"),
                ("dead-letters:groups", "last_status", "500", '"500" is neither an HTTP status nor 0 for no response'),
                ("messages:peek", "subscription", 1, "is required, as a string"),
                ("faults:disable-queue", "queue", 1, "required, the name of one queue"),
                ("faults", "count", 1.5, "must be a whole number above 0"),
                ("backup", "dir", 1, "must be an absolute path")):
            self.assertEqual(self.refusal(route, **{name: value}), f"{name}: {text}")

    def test_types_and_empty_values_that_releases_accepted_still_work(self):
        self.sluice("queues", "create", "hooks")
        changed = self.call("POST", "/admin/v1/keys:update", {"queue": QUEUE, "key": "acme", "burst": "2", "concurrency": "3", "clear": []})
        self.assertEqual(changed["key"]["settings"], {"paused": False, "burst": 2, "concurrency": 3})
        for route, names in ("tasks:history", "outcome from before page_token"), ("dead-letters:list", "ended_from filter cause view page_token"):
            self.call("POST", f"/admin/v1/{route}", {"queue": QUEUE, **dict.fromkeys(names.split(), "")})
