#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Tests of the tools that the build calls: bootstrap, source_groups.py, compile-unity and test-times."""

import importlib.machinery
import importlib.util
import pathlib
import shutil
import subprocess
import sys
import tempfile
import typing
import unittest

import source_groups

HERE = pathlib.Path(__file__).resolve().parent
LOADER = importlib.machinery.SourceFileLoader("test_times", str(HERE / "test-times"))
test_times = importlib.util.module_from_spec(importlib.util.spec_from_loader("test_times", LOADER))
LOADER.exec_module(test_times)

HELPER = "namespace {{\nint Helper() {{ return {value}; }}\n}}  // namespace\nint {name}() {{ return Helper(); }}\n"


class BuildToolsTest(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)

    def write(self, name: str, text: str) -> pathlib.Path:
        path = self.folder / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(text, encoding="utf-8")
        return path

    def compile_unity(self, *files: pathlib.Path) -> typing.Tuple[subprocess.CompletedProcess, pathlib.Path]:
        """Compile the files as CMake does. Returns the finished process and the path of the object."""
        source = self.write("Unity/unity_0_cxx.cxx", "".join(f'#include "{file}"\n\n' for file in files))
        output = self.folder / "out.o"
        done = subprocess.run(
            [sys.executable, str(HERE / "compile-unity"), "c++", "-MD", "-MT", "out.o", "-MF", f"{output}.d",
             "-o", str(output), "-c", str(source)], capture_output=True, text=True, check=False)
        return done, output

    def test_files_with_different_definitions_of_a_name_are_apart(self) -> None:
        a = self.write("a.cc", HELPER.format(name="A", value=1))
        b = self.write("b.cc", HELPER.format(name="B", value=2))
        c = self.write("c.cc", "int C() { return 3; }\n")
        self.assertEqual(source_groups.groups([a, b, c], 8), [[a, c], [b]])

    def test_names_clash_only_within_a_namespace_and_those_inside_it(self) -> None:
        text = "namespace {space} {{\n" + HELPER + "}}  // namespace {space}\n"
        net, network, client = (self.write(f"{number}.cc", text.format(space=space, name="A", value=1))
                                for number, space in enumerate(["a::net", "a::network", "a::net::client"]))
        self.assertEqual(source_groups.groups([net, network, client], 8), [[net, network], [client]])

    def test_equal_aliases_may_be_together(self) -> None:
        a = self.write("a.cc", "using Number = int;\n")
        b = self.write("b.cc", "using Number = int;\n")
        c = self.write("c.cc", "using Number = long;\n")
        self.assertEqual(source_groups.groups([a, b, c], 8), [[a, b], [c]])

    def test_using_a_namespace_defines_no_name(self) -> None:
        a = self.write("a.cc", "using namespace shop::order;\n")
        b = self.write("b.cc", "int Count(int order) { return order; }\n")
        self.assertEqual(source_groups.groups([a, b], 8), [[a, b]])

    def test_enumerations_and_aliases_of_namespaces_clash_by_their_names(self) -> None:
        text = "namespace {{\nnamespace api = {space};\nenum class {name} {{ kOne }};\n}}  // namespace\n"
        a = self.write("a.cc", text.format(space="v1", name="A"))
        b = self.write("b.cc", text.format(space="::v1", name="B"))
        c = self.write("c.cc", text.format(space="v2", name="C"))
        d = self.write("d.cc", text.format(space="v1", name="A"))
        self.assertEqual(source_groups.groups([a, b, c, d], 8), [[a, b], [c], [d]])

    def test_tests_are_together_unless_their_classes_clash(self) -> None:
        text = "namespace {{\nclass {name} : public Base {{}};\nTEST({name}, Works) {{}}\n}}  // namespace\n"
        a = self.write("a.cc", text.format(name="One"))
        b = self.write("b.cc", text.format(name="Two"))
        c = self.write("c.cc", text.format(name="One"))
        self.assertEqual(source_groups.groups([a, b, c], 8), [[a, b], [c]])

    def test_files_that_clash_are_compiled_apart(self) -> None:
        a = self.write("a.cc", HELPER.format(name="A", value=1))
        b = self.write("b.cc", HELPER.format(name="B", value=2))
        done, output = self.compile_unity(a, b)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("compiled one by one", done.stderr)
        main = self.write("main.cc", "int A();\nint B();\nint main() { return 10 * A() + B(); }\n")
        subprocess.run(["c++", "-o", str(self.folder / "main"), str(main), str(output)], check=True)
        self.assertEqual(subprocess.call([str(self.folder / "main")]), 12)
        rule = pathlib.Path(f"{output}.d").read_text(encoding="utf-8")
        self.assertEqual(rule.count(":"), 1)
        self.assertTrue(str(a) in rule and str(b) in rule, rule)

    def test_the_other_files_stay_together(self) -> None:
        clashing = [self.write(f"{name}.cc", HELPER.format(name=name, value=1)) for name in "AB"]
        others = [self.write(f"{name}.cc", f"int {name}() {{ return 2; }}\n") for name in "CD"]
        done, output = self.compile_unity(others[0], *clashing, others[1])
        self.assertIn("2 files compiled one by one", done.stderr)
        main = self.write("main.cc", "int A(), B(), C(), D();\nint main() { return A() + B() + C() + D(); }\n")
        subprocess.run(["c++", "-o", str(self.folder / "main"), str(main), str(output)], check=True)
        self.assertEqual(subprocess.call([str(self.folder / "main")]), 6)

    def test_a_mistake_is_reported_for_its_file(self) -> None:
        done, _ = self.compile_unity(self.write("a.cc", "int A() { return 1; }\n"), self.write("b.cc", "int B() {\n"))
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("b.cc:1", done.stderr)
        self.assertNotIn("unity_0", done.stderr)

    def test_the_report_ends_with_the_results_of_ctest(self) -> None:
        log = ("1/2 Test   #1: quick ....   Passed    0.07 sec\n2/2 Test #146: slow ....***Failed    3.67 sec\n\n"
               "50% tests passed, 1 tests failed out of 2\n\nTotal Test time (real) =  10.09 sec\n")
        lines = test_times.report({"build": 61, "tests": 10}, {"build": log})
        self.assertIn("1:11", lines[0])
        self.assertIn("slow (build) 4 s, quick (build) 0 s", "\n".join(lines))
        self.assertEqual(lines[-2:], ["50% tests passed, 1 tests failed out of 2",
                                      "Total Test time (real) =  10.09 sec"])

    def test_on_another_distribution_bootstrap_lists_what_is_missing_or_too_old(self) -> None:
        shutil.copytree(HERE, self.folder / "tools")
        self.write("bin/cmake", "#!/bin/sh\necho cmake version 3.22.1\n").chmod(0o755)
        for name in "bash c++ cat cut dirname find flock grep mkdir protoc sed sha256sum sort xargs".split():
            (self.folder / "bin" / name).symlink_to(str(shutil.which(name)))
        done = subprocess.run([self.folder / "tools/bootstrap", "server"], env={"PATH": str(self.folder / "bin")},
                              capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 1)
        for line in ("CMake 3.25 or later (3.22 is installed)", "Ninja 1.10 or later", "micromamba"):
            self.assertIn(line, done.stderr)
        for present in ("g++", "protoc", "RocksDB", "libcurl"):
            self.assertNotIn(present, done.stderr)


if __name__ == "__main__":
    unittest.main()
