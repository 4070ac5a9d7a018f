# SPDX-License-Identifier: Apache-2.0
"""Each method of each API, over gRPC and REST, and each call of the admin API, with each role: the server allows
what permissions.md and admin-calls.md in docs/reference say. The methods are those that the server itself describes, so that none is left out.
The roles of the last release must also allow the same calls as they did there.
"""

import configparser
import itertools
import json
import pathlib
import re
import unittest

import grpc
from google.api import annotations_pb2
from google.protobuf import descriptor_pool
from grpc_reflection.v1alpha.proto_reflection_descriptor_database import ProtoReflectionDescriptorDatabase

from calls import create_token, send_request
from options import BINARY
from server import Server, Target, scratch

SOON = 20  # seconds; the limit for waiting
ROLES = ("reader", "sender", "receiver", "support", "keyAdmin", "operator", "admin")
REFERENCE = pathlib.Path(__file__).resolve().parents[2] / "docs/reference"
REFUSED = (grpc.StatusCode.PERMISSION_DENIED, grpc.StatusCode.UNAUTHENTICATED)
BODY = {}
QUEUE = "projects/local/locations/local/queues/q"
WALKED = "projects/local/locations/local/queues/walked"
TOPIC = "projects/local/topics/top"
QUEUE_FAULTS = ("disable-queue", "idle-queue")  # they share the row `faults:*`
REST_PACKAGES = ("google.cloud.scheduler", "google.cloud.tasks", "google.pubsub")


def roles_in(cells):
    """The roles that a row of the page allows, without admin; None if the call is open to all."""
    if "open to all" in cells[-2]:
        return None
    if cells[-2].startswith(("none", "any authenticated caller")):
        return set(ROLES)
    return {role.strip() for role in cells[-1].split(",")} | {"admin"}


def read_page():
    """What the pages say: {service: {method: roles}} and {(verb, path): roles}."""
    methods, routes, services, in_table = {}, {}, [], False
    text = (REFERENCE / "permissions.md").read_text() + (REFERENCE / "admin-calls.md").read_text()
    for line in text.splitlines():
        cells = [cell.strip() for cell in line.strip("|").split("|")] if line.startswith("| ") else []
        if not cells:
            if in_table:
                services, in_table = [], False
            services += re.findall(r"`((?:google|grpc)\.[\w.]+\.[A-Z]\w+)`", line)
        elif len(cells) == 3 and services and cells[0].startswith("`"):
            in_table = True
            for service in services:
                methods.setdefault(service, {})[cells[0].strip("`")] = roles_in(cells)
        elif re.match(r"`[A-Z ]+ /", cells[0]):
            *verbs, path = cells[0].strip("`").split(" ")
            paths = [path.replace("*", fault) for fault in QUEUE_FAULTS] if path.endswith("/faults:*") else [path]
            routes.update(dict.fromkeys(itertools.product(verbs, paths), roles_in(cells)))
    return methods, routes


def read_release():
    """The permissions of each role in the last release, and the permissions that each call needed there."""
    record = configparser.ConfigParser(delimiters="=")
    record.optionxform = str
    record.read(pathlib.Path(__file__).with_name("released_roles.ini"))
    return [{name: set(text.split()) for name, text in record[section].items()} for section in ("roles", "calls")]


RELEASED_ROLES, RELEASED_CALLS = read_release()


class WithToken(grpc.StreamStreamClientInterceptor):
    """For the reflection client, which sends no headers of its own."""

    def __init__(self, token):
        self.metadata = [("authorization", f"Bearer {token}")]

    def intercept_stream_stream(self, continuation, client_call_details, request_iterator):
        details = client_call_details
        changed = type(details)(details.method, details.timeout, self.metadata, details.credentials,
                                details.wait_for_ready, details.compression)
        return continuation(changed, request_iterator)


class Methods(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.scratch = scratch()
        data = cls.scratch.__enter__()
        tokens, config = pathlib.Path(data + ".tokens"), pathlib.Path(data + ".yaml")
        members = {role: role.replace("/", "-") for role in (*ROLES, *RELEASED_ROLES)}
        cls.tokens = {role: create_token(BINARY, member, tokens) for role, member in members.items()}
        cls.tokens["no role"] = create_token(BINARY, "visitor", tokens)
        bindings = [{"role": role, "members": f"serviceAccount:{member}"} for role, member in members.items()]
        config.write_text(json.dumps({"access": {"tokens": str(tokens), "bindings": bindings}}))
        cls.server = Server(BINARY, data, "--config", str(config), "--enable-fault-injection", "--virtual-time").start()
        cls.channel = grpc.insecure_channel(cls.server.address)
        database = ProtoReflectionDescriptorDatabase(grpc.intercept_channel(cls.channel, WithToken(cls.tokens["admin"])))
        pool = descriptor_pool.DescriptorPool(database)
        cls.methods = [method for name in database.get_services() for method in pool.FindServiceByName(name).methods]
        cls.page, cls.routes = read_page()

    @classmethod
    def tearDownClass(cls):
        cls.channel.close()
        cls.server.stop()
        cls.scratch.__exit__(None, None, None)

    def call(self, path, role):
        """The status of a call with an empty request."""
        metadata = [("authorization", f"Bearer {self.tokens[role]}")] if role else []
        try:
            self.channel.unary_unary(path)(b"", metadata=metadata, timeout=SOON)
            return grpc.StatusCode.OK
        except grpc.RpcError as error:
            # These methods passed access control, and then refuse every caller with Google's code.
            return grpc.StatusCode.UNIMPLEMENTED if "support only GetOperation" in error.details() else error.code()

    def request(self, verb, path, role, body=None):
        """The HTTP status of a request."""
        return send_request(self.server.address, verb, path, body, status=None, token=self.tokens[role] if role else None,
                            headers={"Content-Type": "application/json"}).status

    def test_each_method_over_grpc(self):
        self.assertGreaterEqual(len(self.methods), 90)
        for method in self.methods:
            service = method.containing_service.full_name
            path = f"/{service}/{method.name}"
            allowed = self.page[service][method.name]
            if allowed is None:  # health checks; Watch does not end
                continue
            for role in (None, *ROLES):
                with self.subTest(method=path, role=role):
                    status = self.call(path, role)
                    self.assertEqual(status not in REFUSED, role in allowed, status)
                    self.assertTrue(role or status == grpc.StatusCode.UNAUTHENTICATED)

    def test_a_caller_without_a_role_may_not_call_what_needs_no_permission(self):
        call = self.channel.unary_unary("/google.cloud.tasks.v2.CloudTasks/TestIamPermissions")
        with self.assertRaises(grpc.RpcError) as refused:
            call(b"", metadata=[("authorization", f"Bearer {self.tokens['no role']}")], timeout=SOON)
        self.assertEqual(refused.exception.code(), grpc.StatusCode.PERMISSION_DENIED)
        self.assertIn("No role of serviceAccount:visitor allows this call.", refused.exception.details())

    def test_each_method_over_rest(self):
        count = 0
        for method in self.methods:
            rule = method.GetOptions().Extensions[annotations_pb2.http]
            for each in (rule, *rule.additional_bindings):
                verb = each.WhichOneof("pattern")
                if not verb or not method.containing_service.full_name.startswith(REST_PACKAGES):
                    continue
                # {name=projects/*/topics/*} becomes projects/x-1/topics/x-1
                path = re.sub(r"\{[\w.]+=([^}]*)\}", lambda match: match[1].replace("*", "x-1"), getattr(each, verb))
                allowed = self.page[method.containing_service.full_name][method.name]
                count += 1
                for role in (None, *ROLES):
                    with self.subTest(request=f"{verb.upper()} {path}", role=role):
                        status = self.request(verb.upper(), path, role, {} if each.body else None)
                        self.assertEqual(status not in (401, 403), role in allowed, status)
                        self.assertEqual(role is None, status == 401, status)
        self.assertGreater(count, 70)

    def test_each_other_request(self):
        self.assertGreater(len(self.routes), 15)
        for (verb, path), allowed in self.routes.items():
            path = path.replace("*", "" if path.startswith("/ui") else "x")
            for role in (None, *ROLES):
                with self.subTest(request=f"{verb} {path}", role=role):
                    status = self.request(verb, path, role, None if verb == "GET" else BODY)
                    self.assertEqual(status not in (401, 403), allowed is None or role in allowed, status)

    def refusals(self):
        page = send_request(self.server.address, "GET", "/metrics", token=self.tokens["admin"]).text
        return {reason: int(count) for reason, count in re.findall(r'^sluice_access_refused_total.reason="(\w+)". (\d+)', page, re.M)}

    def test_each_refusal_of_a_route_is_counted(self):
        """The bodies reach the checks that handlers make themselves. Each route also gets an empty one."""
        self.assertEqual(self.request("POST", f"/v2/{WALKED.rpartition('/')[0]}", "admin", {"name": WALKED}), 200)
        bodies = {"/admin/v1/keys:update": {"queue": WALKED, "key": "acme", "url": self.enterContext(Target()).url},
                  "/admin/v1/keys:erase": {"queue": WALKED, "key": "acme"},
                  "/admin/v1/tasks:select": {"queue": WALKED, "action": "redrive"}}
        narrow = "keyAdmin", "roles/cloudtasks.taskDeleter", "roles/cloudtasks.viewer"
        counts, refused_by_handler = self.refusals(), set()
        for (verb, path), role in itertools.product(self.routes, (None, "no role", *narrow)):
            path = path.replace("*", "" if path.startswith("/ui") else "x")
            statuses = [self.request(verb, path, role, None if verb == "GET" else BODY)]
            if path in bodies:
                statuses.append(self.request(verb, path, role, bodies[path]))
                if statuses == [400, 403]:
                    refused_by_handler.add(path)
            if path != "/admin/v1/whoami":  # whose 401 tells the console to show its login
                counts["unauthenticated"] += statuses.count(401)
            counts["permission_denied"] += statuses.count(403)
            self.assertEqual(self.refusals(), counts, (verb, path, role))
        self.assertEqual(refused_by_handler, set(bodies))

    def test_what_the_narrow_roles_may_do(self):
        # The tests above have shown that the server follows the page.
        calls = {path: roles for (_, path), roles in self.routes.items()}
        calls |= {f"{service}/{method}": roles for service, methods in self.page.items() for method, roles in methods.items()}

        def allowed_beyond(role, other):
            return {call.removeprefix("/admin/v1/") for call, roles in calls.items() if roles and role in roles and other not in roles}

        # A reader changes nothing. access_roles_test.py tries to misuse each of the further calls.
        self.assertEqual(allowed_beyond("support", "reader"),
                         {"tasks:replay", "dead-letters:redrive", "messages:redrive", "keys:retry", "keys:pause", "keys:resume"})
        # A sender and a receiver have in common only what every caller may do.
        self.assertEqual(allowed_beyond("keyAdmin", "sender") | allowed_beyond("keyAdmin", "receiver"),
                         {"keys:list", "keys:update", "keys:pause", "keys:resume"})

    def test_released_roles_allow_the_same_calls(self):
        self.assertEqual((len(RELEASED_ROLES), len(RELEASED_CALLS)), (24, 123))
        for call, needed in RELEASED_CALLS.items():
            verb, _, path = call.rpartition(" ")
            # The handlers of keys check further permissions, but only for a valid request.
            body = None if verb == "GET" else {"queue": QUEUE, "key": "acme"} if "/keys:" in path else BODY

            def is_allowed(role):
                if verb:
                    return self.request(verb, path.replace("*", "x"), role, body) not in (401, 403)  # noqa: B023
                return self.call(path, role) not in REFUSED  # noqa: B023

            with self.subTest(call):
                self.assertEqual({role for role in RELEASED_ROLES if is_allowed(role)},
                                 {role for role, held in RELEASED_ROLES.items() if needed <= held})


class StoredPolicies(unittest.TestCase):
    def test_released_roles_grant_the_same_permissions(self):
        data = self.enterContext(scratch())
        tokens, config = pathlib.Path(data + ".tokens"), pathlib.Path(data + ".yaml")
        root, member = create_token(BINARY, "root", tokens), create_token(BINARY, "member", tokens)
        config.write_text(json.dumps({"access": {"tokens": str(tokens), "iam_policies": True,
                                                 "bindings": [{"role": "admin", "members": "serviceAccount:root"}]}}))
        server = Server(BINARY, data, "--config", str(config), "--queues", "q", "--topics", "top").start()
        self.addCleanup(server.stop)
        asked = {"permissions": sorted(RELEASED_ROLES["admin"])}
        for role, held in RELEASED_ROLES.items():
            # TestIamPermissions reports only the permissions that concern its kind of resource.
            for path, kinds, read in ((f"/v2/{QUEUE}", ("cloudtasks.queues.", "cloudtasks.tasks."), "cloudtasks.queues.get"),
                                      (f"/v1/{TOPIC}", "pubsub.", "pubsub.topics.get")):
                with self.subTest(role=role, resource=path):
                    policy = {"bindings": [{"role": role, "members": ["serviceAccount:member"]}]}
                    send_request(server.address, "POST", f"{path}:setIamPolicy", {"policy": policy}, token=root)
                    granted = send_request(server.address, "POST", f"{path}:testIamPermissions", asked, token=member).json()
                    self.assertEqual(set(granted.get("permissions", [])), {each for each in held if each.startswith(kinds)})
                    send_request(server.address, "GET", path, token=member, status=200 if read in held else 403)
