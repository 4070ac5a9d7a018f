# SPDX-License-Identifier: Apache-2.0
"""The definitions from which the server is built say the same as the descriptors that Google and gRPC publish
for the same APIs: every message, field, enum, service and HTTP rule.

Not compared are the options that only describe an API to generators and readers, which the definitions lack.
"""

import pathlib
import subprocess
import unittest

from google.api import annotations_pb2
from google.protobuf import descriptor_pb2

from options import BUILD, DEPS, ROOT

PREFIXES = ("google/cloud/tasks/", "google/pubsub/", "grpc/health/", "grpc/reflection/")


def read(path: pathlib.Path) -> dict[str, descriptor_pb2.FileDescriptorProto]:
    files = descriptor_pb2.FileDescriptorSet.FromString(path.read_bytes()).file
    return {file.name: file for file in files}


def drop_options(message: descriptor_pb2.DescriptorProto) -> None:
    is_map_entry = message.options.map_entry
    message.ClearField("options")
    if is_map_entry:
        message.options.map_entry = True
    message.ClearField("reserved_range")
    message.ClearField("reserved_name")
    for field in message.field:
        field.ClearField("options")
    for enum in message.enum_type:
        drop_enum_options(enum)
    for nested in message.nested_type:
        drop_options(nested)


def drop_enum_options(enum: descriptor_pb2.EnumDescriptorProto) -> None:
    enum.ClearField("options")
    for value in enum.value:
        value.ClearField("options")


def compared(file: descriptor_pb2.FileDescriptorProto) -> str:
    """What is compared of a file, as text."""
    file.ClearField("dependency")
    file.ClearField("options")
    for message in file.message_type:
        drop_options(message)
    for enum in file.enum_type:
        drop_enum_options(enum)
    for service in file.service:
        service.ClearField("options")
        for method in service.method:
            rule = method.options.Extensions[annotations_pb2.http].SerializeToString()
            method.ClearField("options")
            method.options.Extensions[annotations_pb2.http].ParseFromString(rule)
    return str(file)


class Definitions(unittest.TestCase):
    maxDiff = None

    def test_each_file_says_what_is_published(self) -> None:
        fetched = subprocess.check_output([ROOT / "tools/fetch-protos", "--deps", DEPS], text=True).strip()
        built, published = read(pathlib.Path(fetched)), read(BUILD / "proto/test.protoset")
        names = [name for name in published if name.startswith(PREFIXES)]
        self.assertEqual(sorted(names), sorted(name for name in built if name.startswith(PREFIXES)))
        self.assertTrue(names)
        for name in names:
            with self.subTest(name):
                self.assertEqual(compared(built[name]), compared(published[name]))
