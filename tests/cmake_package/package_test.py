# SPDX-License-Identifier: Apache-2.0
"""The client libraries in another project, with the recipes of lib/README.md as they are written there, and with the
programs of docs/examples/cpp.

The tests need a complete build.
"""

import json
import os
import pathlib
import re
import subprocess
import typing
import unittest

import grpc
from google.cloud import tasks_v2
from google.cloud.tasks_v2.services.cloud_tasks.transports import CloudTasksGrpcTransport

from buckets import BUCKET, FakeGcs
from calls import read_line, run_program
from options import BUILD
from server import Server, Target, scratch, wait_until

SOURCE = pathlib.Path(__file__).resolve().parents[2]
EXAMPLES = SOURCE / "docs/examples/cpp"
PARENT = "projects/p/locations/l"
QUEUE = f"{PARENT}/queues/q"
PROJECT = """
cmake_minimum_required(VERSION 4.4)
project(components LANGUAGES CXX)
find_package(Sluice {request} REQUIRED)
message(STATUS "gcp_grpc: ${{Sluice_gcp_grpc_FOUND}}")
add_executable(main main.cc)
target_link_libraries(main PRIVATE Sluice::{component})
"""
EXPORTED_LIBRARY = """
add_library(mine INTERFACE)
target_link_libraries(mine INTERFACE Sluice::workqueue)
install(TARGETS mine EXPORT Mine)
install(EXPORT Mine DESTINATION lib/cmake/Mine)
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


def blocks(page: str, language: str) -> list[str]:
    return re.findall(rf"^```{language}\n(.*?)^```", (SOURCE / page).read_text(), re.DOTALL | re.MULTILINE)


def recipe(command: str) -> str:
    """The lines of CMake in lib/README.md that use this command, with their placeholders filled in."""
    [text] = [block for block in blocks("lib/README.md", "cmake") if command in block]
    return text.replace("COMMIT", run("git", "-C", SOURCE, "rev-parse", "HEAD").strip()).replace("URL", SOURCE.as_uri())


def archives(folder: pathlib.Path) -> set[str]:
    return {path.stem.removeprefix("libsluice_") for path in folder.rglob("libsluice_*.a")}


class Package(unittest.TestCase):
    def setUp(self) -> None:
        folder = scratch()
        self.folder = pathlib.Path(folder.__enter__()).parent
        self.addCleanup(folder.__exit__, None, None, None)

    def build(self, lines: str, program: pathlib.Path, *settings: str, target: str = "all") -> pathlib.Path:
        """Builds a project that consists of one program and these lines of CMake, and returns the program."""
        project = self.folder / program.stem
        project.mkdir(exist_ok=True)
        (project / "main.cc").write_text(program.read_text())
        (project / "CMakeLists.txt").write_text(
            "cmake_minimum_required(VERSION 4.4)\nproject(mine CXX)\nset(CMAKE_EXPORT_COMPILE_COMMANDS ON)\n"
            f"add_executable(my_program main.cc)\ninstall(TARGETS my_program)\n{lines}")
        build = project / "build"
        run("cmake", "-G", "Ninja", "-S", project, "-B", build, *settings)
        run("cmake", "--build", build, "--target", target)
        commands = json.loads((build / "compile_commands.json").read_text())
        [own] = [entry["command"] for entry in commands if entry["file"] == str(project / "main.cc")]
        for option in (" -W", " -w", "-fsanitize", " -include "):
            self.assertNotIn(option, own, "one of our compiler options reached the other project")
        return build / "my_program"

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
        where, server = f"-DCMAKE_PREFIX_PATH={prefix}", prefix / "bin/sluice"
        self.check_consumer(self.build(recipe("find_package"), EXAMPLES / "consume.cc", where), server)

        examples = self.folder / "examples"
        run("cmake", "-G", "Ninja", "-S", EXAMPLES, "-B", examples, where)
        run("cmake", "--build", examples, "--target", "create_task", "check_keys")
        self.check_program(examples / "create_task", server)
        self.check_work_queue(examples / "check_keys", server)
        self.check_components(prefix)

    def check_work_queue(self, program: pathlib.Path, server_binary: pathlib.Path) -> None:
        cloud = FakeGcs(self.folder)
        self.addCleanup(cloud.close)
        for store in self.folder / "queue", f"gs://{BUCKET}":
            run_program(server_binary, "work", "enqueue", "--store", store, "alpha", env=cloud.environment)
            output = run_program(program, store, "beta", env=cloud.environment).stdout
            self.assertCountEqual(output.splitlines(), ["checking alpha", "checking beta"])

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
        self.configure(prefix, "0.2 COMPONENTS consumer", "consumer")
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
        consumer = subprocess.Popen([program, "worker"], stdout=subprocess.PIPE, text=True,
                                    env=os.environ | {"PUBSUB_EMULATOR_HOST": server.address, "SLUICE_PROJECT": "p"})
        self.addCleanup(consumer.stdout.close)
        self.assertEqual(read_line(consumer.stdout), "chair\n")
        consumer.terminate()
        self.assertEqual(consumer.wait(30), 0)

    def test_installed_alone(self) -> None:
        clone, prefix = self.folder / "clone", self.folder / "prefix"
        run("git", "clone", SOURCE, clone)
        [commands] = blocks("lib/README.md", "sh")
        run("env", "-C", clone, "bash", "-ec", commands.replace("PREFIX", str(prefix)))
        self.check_consumer(self.build(recipe("find_package"), EXAMPLES / "consume.cc", f"-DCMAKE_PREFIX_PATH={prefix}"), BUILD / "sluice")

    def test_fetched(self) -> None:
        self.check_program(self.build(recipe("FetchContent"), EXAMPLES / "create_task.cc"), BUILD / "sluice")

    def test_fetched_headers(self) -> None:
        """The same without compiling the libraries: only the program's own file."""
        target = "CMakeFiles/my_program.dir/main.cc.o"
        program = self.build(recipe("FetchContent"), EXAMPLES / "create_task.cc", target=target)
        self.assertTrue((program.parent / target).exists())

    def test_subdirectory(self) -> None:
        """The project also exports a library of its own that links ours, so its installation needs our package."""
        source, prefix = self.folder / "system.cc", self.folder / "prefix"
        source.write_text(SYSTEM_PROGRAM)
        (self.folder / "system").mkdir()
        (self.folder / "system/sluice").symlink_to(SOURCE)
        build = self.build(recipe("add_subdirectory") + EXPORTED_LIBRARY, source).parent
        run("cmake", "--install", build, "--prefix", prefix)
        run(prefix / "bin/my_program")
        for folder in build, prefix:
            self.assertEqual(archives(folder), {"base", "env", "workqueue"})
        self.configure(prefix, "", "workqueue")
        run("cmake", "--build", self.folder / "components/build")

    def test_snippets(self) -> None:
        """The C++ on the pages of the libraries comes from the programs that tests run."""
        programs = " ".join("".join(path.read_text() for path in EXAMPLES.glob("*.cc")).split())
        for page in "lib/consumer/README.md", "lib/workqueue/README.md", "lib/sink/README.md":
            self.assertTrue(blocks(page, "cpp"), page)
            for block in blocks(page, "cpp"):
                self.assertIn(" ".join(block.split()), programs, page)
