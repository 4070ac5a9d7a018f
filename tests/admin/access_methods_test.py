# SPDX-License-Identifier: Apache-2.0
"""Each method of each API, over gRPC and REST, and each call of the admin API, with each role: the server allows
what docs/reference/access.md says. The methods are those that the server itself describes, so that none is left out.
"""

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
from server import Server, scratch

SOON = 20  # seconds; the limit for waiting
ROLES = ("reader", "sender", "receiver", "operator", "admin")
PAGE = pathlib.Path(__file__).resolve().parents[2] / "docs/reference/access.md"
REFUSED = (grpc.StatusCode.PERMISSION_DENIED, grpc.StatusCode.UNAUTHENTICATED)
BODY = {}
REST_PACKAGES = ("google.cloud.scheduler", "google.cloud.tasks", "google.pubsub")


def roles_in(cells):
    """The roles that a row of the page allows, without admin; None if the call is open to all."""
    if "open to all" in cells[1]:
        return None
    if cells[1].startswith("none"):
        return set(ROLES)
    return {role.strip() for role in cells[2].split(",")} | {"admin"}


def read_page():
    """What the page says: {service: {method: roles}} and {(verb, path): roles}."""
    methods, routes, services, in_table = {}, {}, [], False
    for line in PAGE.read_text().splitlines():
        cells = [cell.strip() for cell in line.strip("|").split("|")] if line.startswith("| ") else []
        if not cells:
            if in_table:
                services, in_table = [], False
            services += re.findall(r"`((?:google|grpc)\.[\w.]+\.[A-Z]\w+)`", line)
        elif len(cells) == 3 and services and cells[0].startswith("`"):
            in_table = True
            for service in services:
                methods.setdefault(service, {})[cells[0].strip("`")] = roles_in(cells)
        elif len(cells) == 3 and re.match(r"`[A-Z ]+ /", cells[0]):
            *verbs, path = cells[0].strip("`").split(" ")
            routes.update({(verb, path): roles_in(cells) for verb in verbs})
    return methods, routes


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
        cls.tokens = {role: create_token(BINARY, role, tokens) for role in ROLES}
        bindings = [{"role": role, "members": f"serviceAccount:{role}"} for role in ROLES]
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
