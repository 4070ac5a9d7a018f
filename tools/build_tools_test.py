#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Tests of the tools that the build calls: bootstrap and the linters."""

import fcntl
import importlib.machinery
import importlib.util
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

import build_sources
from build_sources import Target

HERE = pathlib.Path(__file__).resolve().parent
# Scripts that stand in for the tools that the server's build needs, in the oldest versions that it accepts.
BUILD_TOOLS = {"c++": "echo 'x86_64-linux-gnu-g++ (GCC) 16.1.0'", "cmake": "echo cmake version 4.4.0", "python3": "echo Python 3.15.0"}


def load(name):
    loader = importlib.machinery.SourceFileLoader(name.replace("-", "_"), str(HERE / name))
    module = sys.modules[loader.name] = importlib.util.module_from_spec(importlib.util.spec_from_loader(loader.name, loader))
    loader.exec_module(module)
    return module


class FolderTest(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)

    def write(self, name: str, text: str) -> pathlib.Path:
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")
        return path

    def write_programs(self, scripts: dict[str, str]) -> None:
        for name, script in scripts.items():
            self.write(f"bin/{name}", f"#!/bin/sh\n{script}\n").chmod(0o755)

    def git(self, *arguments):
        return subprocess.run(["git", "-c", "user.name=a", "-c", "user.email=a@example.com", *arguments], cwd=self.folder,
                              check=True, capture_output=True, text=True).stdout

    def write_compile_commands(self, *entries):
        self.write("build/compile_commands.json", json.dumps([
            {"file": str(file), "command": f"c++ -I{self.folder}/src -o x/CMakeFiles/{target}.dir/x.o -c {file}"}
            for target, file in entries]))


class EditedFilesTest(FolderTest):
    def setUp(self):
        super().setUp()
        self.files = [f"src/{i:02}.cc" for i in range(build_sources.EDITED_FILES_MAX + 2)]
        for seconds, name in enumerate(self.files):
            os.utime(self.write(name, ""), (seconds, seconds))
        self.write("CMakeLists.txt", "cmake_minimum_required(VERSION 4.4)\nproject(x CXX)\n"
                                     f'include("{HERE.parent}/cmake/SluiceUnity.cmake")\nadd_subdirectory(src)\n')
        names = " ".join(os.path.basename(name) for name in self.files)
        self.write("src/CMakeLists.txt", f"add_library(x {names})\nsluice_unity_build(x {names})\n")
        subprocess.run(["cmake", "-GNinja", "-Bbuild", "-DCMAKE_EXPORT_COMPILE_COMMANDS=ON"], cwd=self.folder, check=True,
                       stdout=subprocess.DEVNULL)

    def separate_after(self, changed):
        build_sources.compile_separately(self.folder, self.folder / "build", changed)
        entries = json.loads((self.folder / "build/compile_commands.json").read_text())
        return sorted(os.path.relpath(each["file"], self.folder) for each in entries if each["file"].endswith(".cc"))

    def test_edited_sources_leave_the_unity_build_and_stay_out(self):
        self.assertEqual(self.separate_after(["CMakeLists.txt", "src/deleted.cc"]), [])
        self.assertEqual(self.separate_after(["src/01.cc"]), ["src/01.cc"])
        self.assertEqual(self.separate_after(["src/00.cc"]), ["src/00.cc", "src/01.cc"])

    def test_beyond_the_limit_the_latest_edits_are_chosen(self):
        self.assertEqual(self.separate_after(self.files[:-2]), self.files[:-2])
        self.assertEqual(self.separate_after(self.files), self.files[2:])


class SourcesTest(FolderTest):
    def test_targets_have_our_sources_with_and_without_a_unity_build(self):
        unity = self.write("build/Unity/unity_0_cxx.cxx",
                           "".join(f'#include "{self.folder}/src/log/{name}.cc"\n\n' for name in "ab"))
        self.write_compile_commands(("log", unity), ("sim", self.folder / "sim/a.cc"), ("sim", self.folder / "sim/b.cc"),
                                    ("messages", self.folder / "build/a.pb.cc"))
        self.assertEqual(build_sources.targets(self.folder, self.folder / "build"),
                         [Target("log", f"c++ -I{self.folder}/src", ["src/log/a.cc", "src/log/b.cc"]),
                          Target("sim", f"c++ -I{self.folder}/src", ["sim/a.cc", "sim/b.cc"])])

    def test_a_change_is_what_differs_from_the_merge_base(self):
        def commit(*names):
            for name in names:
                self.write(name, name)
            self.git("add", ".")
            self.git("commit", "-m", "x")

        self.git("init", "-b", "main")
        commit("unchanged", "edited", "deleted")
        self.git("branch", "work")
        commit("later_on_main")
        self.git("switch", "work")
        commit("committed")
        self.write("edited", "new")
        self.write("untracked", "new")
        (self.folder / "deleted").unlink()
        self.assertEqual(build_sources.changed(self.folder), ["committed", "deleted", "edited", "untracked"])


class NewFilesTest(FolderTest):
    def test_a_new_file_is_checked_wherever_it_is_and_an_exempt_one_is_not(self):
        shutil.copytree(HERE, self.folder / "tools")
        self.write("tests/conformance/go/run", (HERE.parent / "tests/conformance/go/run").read_text()).chmod(0o755)
        self.write("tests/conformance/go/go.mod", "module tests\ngo 1.27\n")
        self.write("new/go.mod", "module new\ngo 1.27\n")
        self.write(".gitignore", "/tools\n/tests\n")
        (self.folder / ".deps").symlink_to(HERE.parent / ".deps")
        subprocess.run(["git", "init", "--quiet"], cwd=self.folder, check=True)
        for linter, name, text in [
            ("biome", "a.mjs", "undeclared();\n"),
            ("checkstyle", "A.java", "import java.util.List;\nclass A {}\n"),
            ("go-vet", "a.go", "package a\nfunc F(n int) { n = n }\n"),
            ("pyflakes", "program", "#!/usr/bin/env python3\nimport os\n"),
            ("shellcheck", "script", "#!/bin/sh\nrm $1\n"),
        ]:
            with self.subTest(linter):
                self.write(f"new/{name}", text)
                command = [self.folder / "tools/lint-files", linter]
                done = subprocess.run(command, capture_output=True, text=True, check=False)
                self.assertNotEqual(done.returncode, 0)
                self.assertRegex(done.stdout + done.stderr, rf"{name}(:| line )\d")
                self.write("tools/exemptions.txt", f"[{linter}]\nnew/ {name}\n")
                subprocess.run(command, capture_output=True, check=True)


class LintTest(FolderTest):
    GUARDED = """
class __attribute__((capability("mutex"))) Mutex {};
struct Counter {
  void Add() %s { ++count; }
  Mutex mutex;
  int count __attribute__((guarded_by(mutex))) = 0;
};
"""

    def make_tree(self, **sources):
        """Copies the tool into a tree that has a module and a target for each source."""
        for name in ("tools/lint", "tools/build_sources.py", "tools/source_files.py", "tools/exemptions.txt", ".clang-tidy"):
            self.write(name, (HERE.parent / name).read_text())
        (self.folder / ".deps").symlink_to(HERE.parent / ".deps")
        self.write_compile_commands(*((name, self.write(f"src/{name}/a.cc", text)) for name, text in sources.items()))

    def run_lint(self, *arguments):
        return subprocess.run([sys.executable, "-B", self.folder / "tools/lint", *arguments], capture_output=True, text=True,
                              check=False)

    def lint(self, **sources):
        self.make_tree(**sources)
        return self.run_lint()

    def make_release(self, exemptions=""):
        """The release has a finding in `old`, which shows whether that file is checked."""
        self.write("src/deep/inner.h", "")
        self.write("src/deep/outer.h", '#include "inner.h"\n')
        self.write("src/old/inner.h", "")
        self.write("tools/bootstrap", "clang_version=1\n")
        self.make_tree(old='#include "inner.h"\nstruct in_old {};\n', user='#include "deep/outer.h"\n', other="")
        self.write("tools/exemptions.txt", exemptions)
        self.git("init")
        self.git("add", ".")
        self.git("commit", "-m", "release")
        self.write("tools/previous-release.txt", self.git("rev-parse", "HEAD"))

    def findings_since_release(self):
        done = self.run_lint("--since-release")
        names = set(re.findall(r"invalid case style for struct '(\w+)'", done.stdout))
        self.assertEqual(done.returncode, int(bool(names)), done.stdout + done.stderr)
        return names

    def test_an_access_without_the_lock_fails(self):
        done = self.lint(one=self.GUARDED % "")
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertIn("src/one/a.cc:4:", done.stdout)
        self.assertIn("requires holding mutex", done.stdout)

    def test_an_access_with_the_lock_passes(self):
        done = self.lint(one=self.GUARDED % "__attribute__((requires_capability(mutex)))")
        self.assertEqual((done.returncode, done.stdout), (0, "lint: 1 files, no finding\n"), done.stderr)

    def test_targets_that_clash_are_checked_separately(self):
        done = self.lint(one="struct Same {};\n", two="struct Same {};\nstruct bad_name {};\n")
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertIn("checking 2 targets separately", done.stdout)
        self.assertIn("invalid case style for struct 'bad_name'", done.stdout)

    def test_a_header_is_checked_through_its_source(self):
        self.write("src/one/a.h", "")
        self.make_tree(one='#include "a.h"\nstruct in_one {};\n', two='#include "one/a.h"\n')
        self.assertRegex(self.run_lint("src/one/a.h").stdout, "(?s)struct 'in_one'.*lint: 1 files")

    def test_a_template_is_checked_where_it_is_instantiated(self):
        self.write("src/one/a.h", "#pragma once" + (self.GUARDED % "").replace("struct Counter", "template <typename T>\nstruct Counter"))
        self.make_tree(one='#include "a.h"\n', two='#include "one/a.h"\nvoid Use(Counter<int>& counter) { counter.Add(); }\n')
        self.assertRegex(self.run_lint("src/one/a.h").stdout, "(?s)requires holding mutex.*lint: 2 files")

    def test_only_what_differs_from_the_release_is_checked(self):
        self.make_release()
        self.write("tools/bootstrap", "clang_version=1\nsomething_else=2\n")
        self.assertEqual(self.findings_since_release(), set())
        self.write("src/other/a.cc", "struct in_source {};\n")
        self.git("commit", "-am", "later")
        self.write("src/deep/inner.h", "struct in_header {};\n")
        self.assertEqual(self.findings_since_release(), {"in_source", "in_header"})

    def test_everything_is_checked_after_a_change_of_the_configuration(self):
        self.make_release()
        for name, line in (".clang-tidy", "# a comment"), ("tools/bootstrap", "clang_version=2"):
            with self.subTest(name):
                self.write(name, f"{(self.folder / name).read_text()}{line}\n")
                self.assertEqual(self.findings_since_release(), {"in_old"})
                self.git("restore", name)

    def test_a_file_that_has_lost_its_exemption_is_checked_but_no_other(self):
        self.make_release("[clang-tidy]\nsrc/old/ a.cc\nsrc/other/ a.cc\n")
        self.write("tools/exemptions.txt", "[clang-tidy]\nsrc/other/ a.cc\n")
        self.assertRegex(self.run_lint("--since-release").stdout, "(?s)struct 'in_old'.*lint: 1 files")

    def test_everything_is_checked_without_the_release(self):
        self.make_release()
        self.write("tools/previous-release.txt", "1" * 40)
        self.assertEqual(self.findings_since_release(), {"in_old"})
        shutil.rmtree(self.folder / ".git")
        self.assertEqual(self.findings_since_release(), {"in_old"})


class OtherToolsTest(FolderTest):
    def test_on_another_distribution_bootstrap_lists_what_is_missing_or_too_old(self) -> None:
        shutil.copytree(HERE, self.folder / "tools")
        self.write("bin/cmake", "#!/bin/sh\necho cmake version 3.22.1\n").chmod(0o755)
        for name in "bash c++ cat cut dirname find flock grep mkdir protoc sed sha256sum sort xargs".split():
            (self.folder / "bin" / name).symlink_to(str(shutil.which(name)))
        done = subprocess.run([self.folder / "tools/bootstrap", "server"], env={"PATH": str(self.folder / "bin")},
                              capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 1)
        for line in ("CMake 4.4 or later (3.22 is installed)", "Ninja 1.10 or later", "micromamba"):
            self.assertIn(line, done.stderr)
        for present in ("g++", "protoc", "RocksDB", "libcurl"):
            self.assertNotIn(present, done.stderr)

    def test_micromamba_gets_no_configuration_file_and_shows_its_error(self):
        self.write("bin/micromamba", '#!/bin/sh\necho "failed with [$CONDARC$MAMBARC] $*" >&2; exit 1\n').chmod(0o755)
        done = subprocess.run([HERE / "install-helm", self.folder], capture_output=True, text=True, check=False,
                              env={"PATH": f"{self.folder}/bin:/usr/bin", "CONDARC": "a", "MAMBARC": "b"})
        self.assertEqual(done.returncode, 1)
        self.assertIn("failed with [] create", done.stderr)
        self.assertNotIn("--quiet", done.stderr)


class VersionsTest(FolderTest):
    def bootstrap(self, programs: dict[str, str], *purposes: str) -> str:
        """The errors on a Debian where apt-get fails, so that nothing is installed."""
        shutil.copytree(HERE, self.folder / "tools")
        self.write_programs({**BUILD_TOOLS, "id": "echo 0", "dpkg-query": "exit 1", "apt-get": "echo apt was called; exit 1", **programs})
        done = subprocess.run([self.folder / "tools/bootstrap", *purposes], env={"PATH": f"{self.folder}/bin:/usr/bin"},
                              capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 1)
        return done.stderr

    def test_all_old_tools_are_named_before_anything_is_installed(self) -> None:
        errors = self.bootstrap({"c++": "echo 'c++ (Debian 12.2.0-14) 12.2.0'", "cmake": "echo cmake version 3.25.1",
                                 "python3": "echo Python 3.9.2", "go": "echo go version go1.26.3 linux/amd64",
                                 "node": "echo v18.20.4", "javac": "echo javac 17", "mvn": "exit 127"}, "go", "java", "node")
        self.assertEqual(re.findall("(?m)^  (.*)", errors), [
            "g++ 16 or later (12.2 is installed)", "CMake 4.4 or later (3.25 is installed)", "Python 3.15 or later (3.9 is installed)",
            "Go 1.27 or later (1.26 is installed)", "JDK 25 or later (17 is installed)", "Maven 3.10 or later",
            "Node.js 26 or later (18.20 is installed)"])
        self.assertIn("micromamba", errors)
        self.assertNotIn("apt was called", errors)

    def test_the_server_does_not_need_the_languages_of_the_tests(self) -> None:
        self.assertIn("apt was called", self.bootstrap({"go": "exit 127", "node": "echo v18.20.4", "javac": "exit 127"}, "server"))

    def test_micromamba_installs_only_what_is_too_old(self) -> None:
        errors = self.bootstrap({"cmake": "echo cmake version 3.25.1", "micromamba": 'echo "$*"; exit 1'}, "server")
        self.assertRegex(errors, "(?s)installing cmake from conda-forge.*toolchain/cmake cmake=4.4")


class SudoWithPasswordTest(FolderTest):
    def on_terminal(self, command):
        """The output for a user who lacks all libraries. The run ends where it would install them."""
        shutil.copytree(HERE, self.folder / "tools", dirs_exist_ok=True)
        sudo = '[ "$1" != -n ] || exit 1; echo "password for $1" >/dev/tty; [ "$1" = true ]'
        self.write_programs({**BUILD_TOOLS, "id": "echo 1000", "dpkg-query": "exit 1", "sudo": sudo})
        return subprocess.run(["script", "--quiet", "--command", command, "/dev/null"], cwd=self.folder, check=False,
                              env={"PATH": f"{self.folder}/bin:/usr/bin", "SHELL": "/bin/bash"},
                              stdin=subprocess.DEVNULL, capture_output=True, text=True).stdout

    def test_sudo_asks_after_the_packages_are_named(self):
        self.assertRegex(self.on_terminal("tools/bootstrap server"), "(?s)librocksdb-dev.*password for true.*password for apt-get")

    def test_sudo_does_not_ask_in_the_background_or_with_redirected_errors(self):
        for command in ("set -m; tools/bootstrap server & wait", "tools/bootstrap server 2>&1 | cat"):
            output = self.on_terminal(command)
            self.assertIn("this user cannot install them", output)
            self.assertNotIn("password for", output)

    def test_a_user_with_micromamba_gets_the_tools_of_conda_forge(self):
        self.write("bin/micromamba", "#!/bin/sh\necho no such channel; exit 1\n").chmod(0o755)
        output = self.on_terminal("tools/bootstrap server")
        self.assertIn("no such channel", output)
        self.assertNotIn("password for", output)


@unittest.skipUnless(shutil.which("apt-get"), "this machine has no apt")
class AptLockTest(FolderTest):
    """The real apt-get, with no sources, and with its state and its locks in the test's folder."""

    def setUp(self):
        super().setUp()
        for name in ("state/lists/partial", "cache/archives/partial", "etc/apt.conf.d"):
            (self.folder / name).mkdir(parents=True)
        settings = {"Dir::State": "state", "Dir::State::status": "state/status", "Dir::Cache": "cache", "Dir::Etc": "etc", "Dir::Log": "."}
        self.write("state/status", "")
        self.environment = {"PATH": f"{self.folder}/bin:/usr/bin", "LANG": "C.UTF-8", "LANGUAGE": "de", "APT_CONFIG": str(
            self.write("apt.conf", "".join(f'{name} "{self.folder / path}";\n' for name, path in settings.items())))}

    def lock(self, name):
        file = self.enterContext((self.folder / "state" / name).open("w"))
        fcntl.lockf(file, fcntl.LOCK_EX)
        return file

    def run_apt(self, seconds, *arguments):
        return subprocess.run([HERE / "wait-for-apt", seconds, "apt-get", *arguments], env=self.environment, capture_output=True,
                              text=True, check=False, timeout=60)

    def test_bootstrap_says_that_it_waits_for_each_lock_and_then_goes_on(self):
        shutil.copytree(HERE, self.folder / "tools")
        self.write_programs({**BUILD_TOOLS, "id": "echo 0", "dpkg-query": "exit 1"})
        locks = {name: self.lock(name) for name in ("lists/lock", "lock-frontend")}
        bootstrap = self.enterContext(subprocess.Popen([self.folder / "tools/bootstrap", "server"], env=self.environment,
                                                       stderr=subprocess.PIPE, text=True))
        self.addCleanup(lambda: [file.close() for file in locks.values()])
        self.assertIn("Debian packages", bootstrap.stderr.readline())
        for name, file in locks.items():
            self.assertRegex(bootstrap.stderr.readline(), f"waiting up to 10 minutes for another installation.*state/{name}")
            file.close()
        self.assertIn("Unable to locate package", bootstrap.stderr.read())  # apt has its lock, but no sources

    def test_the_wait_ends_at_its_limit(self):
        self.lock("lists/lock")
        done = self.run_apt("1", "update")
        self.assertEqual(done.returncode, 100)
        self.assertIn("still running", done.stderr)

    def test_another_error_is_not_retried(self):
        done = self.run_apt("600", "install", "absent")
        self.assertEqual((done.returncode, done.stdout.count("Unable to locate package"), done.stderr), (100, 1, ""))


if __name__ == "__main__":
    unittest.main()
