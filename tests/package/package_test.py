# SPDX-License-Identifier: Apache-2.0
"""The client libraries in another project: installed and found by find_package, and built from a git
repository by FetchContent. Both times docs/examples/cpp is built in an empty folder and creates a task. With the
installed libraries it also handles messages, and small projects request single components.

The tests need a complete build.
"""

import json
import os
import pathlib
import subprocess
import typing
import unittest

import grpc
from google.cloud import tasks_v2
from google.cloud.tasks_v2.services.cloud_tasks.transports import CloudTasksGrpcTransport

from calls import run_program
from options import BUILD, DEPS
from server import Server, Target, scratch, wait_until

SOURCE = pathlib.Path(__file__).resolve().parents[2]
PARENT = "projects/p/locations/l"
QUEUE = f"{PARENT}/queues/q"
PROJECT = """
cmake_minimum_required(VERSION 3.25)
project(components LANGUAGES CXX)
find_package(Sluice REQUIRED {request})
message(STATUS "gcp_grpc: ${{Sluice_gcp_grpc_FOUND}}")
add_executable(main main.cc)
target_link_libraries(main PRIVATE Sluice::{component})
"""
SYSTEM_PROGRAM = """
#include <sluice/env/system.h>

int main() {
  sluice::env::SystemRandom random;
  return sluice::env::SystemClock().Now() > sluice::Time() && random.Bits() != random.Bits() ? 0 : 1;
}
"""


def run(*command: typing.Any) -> str:
    """The output of a command, which must succeed."""
    return run_program(*command, stderr=subprocess.STDOUT, timeout=None).stdout


class Package(unittest.TestCase):
    def setUp(self) -> None:
        folder = scratch()
        self.folder = pathlib.Path(folder.__enter__()).parent
        self.addCleanup(folder.__exit__, None, None, None)

    def build_example(self, *settings: str, target: str = "create_task") -> pathlib.Path:
        build = self.folder / "example"
        run("cmake", "-G", "Ninja", "-S", SOURCE / "docs/examples/cpp", "-B", build,
            "-DCMAKE_EXPORT_COMPILE_COMMANDS=ON", *settings)
        run("cmake", "--build", build, "--target", target)
        commands = json.loads((build / "compile_commands.json").read_text())
        own = [entry["command"] for entry in commands if entry["file"].endswith("/create_task.cc")]
        self.assertEqual(len(own), 1)
        for option in (" -W", " -w", "-fsanitize", " -include "):
            self.assertNotIn(option, own[0], "one of our compiler options reached the other project")
        return build / target

    def check_program(self, program: pathlib.Path, server_binary: pathlib.Path) -> None:
        target = Target()
        self.addCleanup(target.close)
        server = Server(server_binary, self.folder / "data").start()
        self.addCleanup(server.stop)
        with grpc.insecure_channel(server.address) as channel:
            client = tasks_v2.CloudTasksClient(transport=CloudTasksGrpcTransport(channel=channel))
            client.create_queue(parent=PARENT, queue={"name": QUEUE})
        self.assertEqual(run(program, server.address, QUEUE, target.url + "/hello"), "OK\n")
        wait_until(lambda: target.requests, 30, lambda: "the task was not run:\n" + server.output())
        self.assertEqual(target.requests[0].path, "/hello")

    def test_installed(self) -> None:
        prefix = self.folder / "prefix"
        run("cmake", "--install", BUILD, "--prefix", prefix)
        program = self.build_example(f"-DCMAKE_PREFIX_PATH={prefix}")
        self.check_program(program, prefix / "bin/sluice")

        self.check_consumer(self.build_example(f"-DCMAKE_PREFIX_PATH={prefix}", target="consume"), prefix / "bin/sluice")
        self.check_components(prefix)

    def configure(self, prefix: pathlib.Path, request: str, component: str, *without: str) -> str:
        """Configures a project that links a component, as if the packages `without` were not installed."""
        project = self.folder / "components"
        project.mkdir(exist_ok=True)
        (project / "main.cc").write_text(SYSTEM_PROGRAM)
        (project / "CMakeLists.txt").write_text(PROJECT.format(request=request, component=component))
        return run("cmake", "-G", "Ninja", "-S", project, "-B", project / "build", f"-DCMAKE_PREFIX_PATH={prefix}",
                   "-UCMAKE_DISABLE_FIND_PACKAGE_*", *(f"-DCMAKE_DISABLE_FIND_PACKAGE_{name}=ON" for name in without))

    def check_components(self, prefix: pathlib.Path) -> None:
        build = self.folder / "components/build"
        self.configure(prefix, "COMPONENTS consumer", "consumer")
        self.assertNotRegex((build / "CMakeCache.txt").read_text(), "gRPC|SQLite")
        run("cmake", "--build", build)
        run(build / "main")

        self.configure(prefix, "COMPONENTS workqueue", "workqueue", "gRPC", "OpenSSL", "PkgConfig", "Protobuf")
        self.assertIn("gcp_grpc: FALSE", self.configure(prefix, "COMPONENTS gcp OPTIONAL_COMPONENTS gcp_grpc", "gcp", "gRPC"))
        with self.assertRaisesRegex(AssertionError, r'Unknown component "consumr"[\s\S]* consumer,'):
            self.configure(prefix, "COMPONENTS consumr", "consumer")
        with self.assertRaisesRegex(AssertionError, r'"workqueue" needs SQLite3'):
            self.configure(prefix, "COMPONENTS workqueue", "workqueue", "SQLite3")

        # Without components, every library is usable, and gRPC is optional.
        self.configure(prefix, "", "workqueue_service", "gRPC")
        self.assertIn("gcp_grpc: TRUE", self.configure(prefix, "", "gcp_grpc"))

    def check_consumer(self, program: pathlib.Path, server_binary: pathlib.Path) -> None:
        server = Server(server_binary, self.folder / "messages").start()
        self.addCleanup(server.stop)
        where = ["--server", server.address, "--project", "p"]
        run(server_binary, "topics", "create", "orders", *where)
        run(server_binary, "subscriptions", "create", "worker", "--topic", "orders", *where)
        run(server_binary, "publish", "orders", "hello", *where)
        consumer = subprocess.Popen([program, "worker"], stdout=subprocess.PIPE, text=True,
                                    env=os.environ | {"PUBSUB_EMULATOR_HOST": server.address, "SLUICE_PROJECT": "p"})
        self.addCleanup(consumer.stdout.close)
        self.assertEqual(consumer.stdout.readline(), "hello\n")
        consumer.terminate()
        self.assertEqual(consumer.wait(30), 0)

    def fetch_settings(self) -> typing.List[str]:
        revision = run("git", "-C", SOURCE, "rev-parse", "HEAD").strip()
        return [f"-DSLUICE_REPOSITORY=file://{SOURCE}", f"-DSLUICE_REVISION={revision}",
                f"-DSLUICE_DEPS_DIR={DEPS}"]

    def test_fetched(self) -> None:
        self.check_program(self.build_example(*self.fetch_settings()), BUILD / "sluice")

    def test_fetched_headers(self) -> None:
        """The same without compiling the libraries: only the program's own file."""
        program = self.build_example(*self.fetch_settings(), target="CMakeFiles/create_task.dir/create_task.cc.o")
        self.assertTrue(program.exists())
