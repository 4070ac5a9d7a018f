# SPDX-License-Identifier: Apache-2.0
"""gRPC's own reflection client for Python, unmodified: a tool that knows nothing of a server finds its services
and calls them.
"""

import unittest

import grpc
from google.protobuf import descriptor_pool, message_factory
from grpc_reflection.v1alpha.proto_reflection_descriptor_database import ProtoReflectionDescriptorDatabase

from options import BINARY, BUILD
from server import Server, scratch
from transport import transport_server

INTEROP_SERVER = str(BUILD / "tests/sluice_interop_server")


class Reflection(unittest.TestCase):
    def connect(self, port):
        self.channel = self.enterContext(grpc.insecure_channel(f"127.0.0.1:{port}"))
        self.database = ProtoReflectionDescriptorDatabase(self.channel)
        self.pool = descriptor_pool.DescriptorPool(self.database)

    def test_all_services_of_sluice_are_described(self):
        server = Server(BINARY, self.enterContext(scratch())).start()
        self.addCleanup(server.stop)
        self.connect(server.port)
        services = self.database.get_services()
        self.assertIn("google.cloud.tasks.v2.CloudTasks", services)
        self.assertIn("google.pubsub.v1.Publisher", services)
        for name in services:
            with self.subTest(name):
                self.assertTrue(self.pool.FindServiceByName(name).methods)

    def test_services_are_listed(self):
        self.connect(self.enterContext(transport_server(INTEROP_SERVER)))
        self.assertEqual(sorted(self.database.get_services()), [
            "grpc.health.v1.Health", "grpc.reflection.v1.ServerReflection",
            "grpc.reflection.v1alpha.ServerReflection", "grpc.testing.TestService", "test"])

    def test_a_method_is_called_with_nothing_but_its_description(self):
        self.connect(self.enterContext(transport_server(INTEROP_SERVER)))
        method = self.pool.FindServiceByName("grpc.testing.TestService").FindMethodByName("UnaryCall")
        request = message_factory.GetMessageClass(method.input_type)(response_size=5)
        response = message_factory.GetMessageClass(method.output_type)
        call = self.channel.unary_unary(
            "/grpc.testing.TestService/UnaryCall", request_serializer=type(request).SerializeToString,
            response_deserializer=response.FromString)
        self.assertEqual(call(request, timeout=30).payload.body, bytes(5))

    def test_unknown_names_are_not_found(self):
        self.connect(self.enterContext(transport_server(INTEROP_SERVER)))
        with self.assertRaises(KeyError):
            self.pool.FindServiceByName("grpc.testing.OtherService")
