# SPDX-License-Identifier: Apache-2.0
"""Installs the npm packages outside the checkout, without a registry, and uses them as their README describes.

Without --packages, the server is packaged first. Google's clients, the test runners and TypeScript come from .deps.
"""

import json
import os
import pathlib
import platform
import re
import shlex
import shutil
import signal
import subprocess
import tarfile
import tempfile
import unittest
import urllib.request

from calls import run_program
from options import BINARY, DEPS, DIST
from server import wait_until

ROOT = pathlib.Path(__file__).resolve().parents[2]
ARCHITECTURE, CPU = {"x86_64": ("amd64", "x64"), "aarch64": ("arm64", "arm64")}[platform.machine()]
BUILD = ROOT / "packaging" / "npm" / "build"
README = (ROOT / "packaging" / "npm" / "README.md").read_text()
# Packages that the tests import, and the folder of .deps that has each.
LINKED = {"@google-cloud/tasks": "npm", "google-gax": "npm", "@google-cloud/pubsub": "node",
          "@types/node": "test-runners", "vitest": "test-runners"}


def documented(beginning):
    (line,) = (line for line in README.splitlines() if line.startswith(beginning))
    return line


class Npm(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = tempfile.TemporaryDirectory(prefix="sluice-npm-")
        cls.addClassCleanup(folder.cleanup)
        cls.folder = pathlib.Path(folder.name)
        cls.project = cls.folder / "project"
        shutil.copytree(ROOT / "tests" / "packaging" / "npm", cls.project)
        (cls.folder / "tmp").mkdir()
        cls.environment = {
            "PATH": os.environ["PATH"], "HOME": str(cls.folder), "TMPDIR": str(cls.folder / "tmp"), "NO_COLOR": "1",
            "npm_config_offline": "true", "npm_config_update_notifier": "false", "METADATA_SERVER_DETECTION": "none"}

        cls.dist = cls.project / "dist"
        if DIST:
            cls.dist.symlink_to(DIST)
        else:
            version = cls.run_command(BINARY, "version").split()[1]
            cls.run_command(ROOT / "packaging" / "bundle", BINARY, cls.folder / "bundle")
            cls.run_command(BUILD, version, cls.dist, f"{ARCHITECTURE}={cls.folder / 'bundle'}")

        (cls.project / "package.json").write_text('{"private": true}')
        cls.run_command("sh", "-c", documented("npm install"))
        for package, source in LINKED.items():
            link = cls.project / "node_modules" / package
            link.parent.mkdir(exist_ok=True)
            link.symlink_to(DEPS / source / "node_modules" / package)
        for example, name in re.findall(r"```[jt]s\n(// (\S+)\n.*?)```", README, re.S):
            (cls.project / name).write_text(example)

    @classmethod
    def run_command(cls, *command, code=0):
        return run_program(*command, code=code, cwd=cls.project, env=cls.environment, stderr=subprocess.STDOUT, timeout=240).stdout

    def tool(self, source, name, *arguments):
        return self.run_command(DEPS / source / "node_modules" / ".bin" / name, *arguments)

    def test_the_main_package_depends_only_on_the_platform_packages(self):
        manifests = {}
        for file in self.dist.glob("*.tgz"):
            with tarfile.open(file) as archive:
                manifest = json.load(archive.extractfile(archive.next()))
            self.assertEqual(file.name, f"{manifest['name']}-{manifest['version']}.tgz")
            self.assertFalse({"scripts", "dependencies"} & manifest.keys())
            manifests[manifest["name"]] = manifest
        main = manifests.pop("sluice")
        self.assertEqual(main["optionalDependencies"], dict.fromkeys(manifests, main["version"]))
        for name, manifest in manifests.items():
            self.assertEqual([manifest[key] for key in ("os", "cpu", "libc")],
                             [["linux"], [name.rpartition("-")[2]], ["glibc"]])

    def test_the_lock_file_is_complete(self):
        locked = json.loads((self.project / "package-lock.json").read_text())["packages"]
        for name in locked["node_modules/sluice"]["optionalDependencies"]:
            self.assertRegex(locked[f"node_modules/{name}"]["resolved"], "^file:")

    def test_the_binary_uses_the_bundled_libraries(self):
        package = self.project / "node_modules" / f"sluice-linux-{CPU}"
        for name, path in re.findall(r"(\S+) => (\S+)", self.run_command("ldd", package / "bin" / "sluice")):
            if not re.match(r"lib(c|m|rt|dl|pthread|resolv|util|gcc_s)\.so", name):
                self.assertTrue(path.startswith(str(package.resolve())), f"{name} => {path}")

    def test_npx_serves_until_it_is_terminated(self):
        port_file = self.folder / "port"
        command = [*shlex.split(documented("npx ")), "--listen", "127.0.0.1:0", "--port-file", port_file]
        with subprocess.Popen(command, cwd=self.project, env=self.environment, start_new_session=True, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as npx:
            try:
                wait_until(lambda: port_file.exists() or npx.poll() is not None, 60, lambda: "the server is not ready")
                direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
                direct.open(f"http://127.0.0.1:{int(port_file.read_text())}/metrics", timeout=60).close()
                npx.terminate()
                self.assertIn("ready", npx.communicate(timeout=60)[0])  # returns once the server has closed the pipe
            except BaseException:
                os.killpg(npx.pid, signal.SIGKILL)
                raise

    def test_the_command(self):
        self.assertIn("# fail 0", self.run_command("node", "--test-reporter=tap", "command_test.mjs"))

    def test_start(self):
        self.assertIn("# fail 0", self.run_command("node", "--test-reporter=tap", "start_test.mjs"))

    def test_with_vitest(self):
        output = self.tool("test-runners", "vitest", "run", "--no-file-parallelism", "--testTimeout=60000",
                           "--hookTimeout=60000", "mail.test.mjs", "vitest.test.mts")
        self.assertRegex(output, r"Tests +2 passed \(2\)")

    def test_with_jest(self):
        config = {"testMatch": ["**/*.test.cjs"], "transform": {}, "testTimeout": 60000}
        output = self.tool("test-runners", "jest", "--runInBand", "--config", json.dumps(config))
        self.assertRegex(output, r"Tests: +3 passed, 3 total")

    def test_typescript_accepts_the_declarations(self):
        self.tool("pages", "tsc", "--noEmit", "--strict", "--skipLibCheck", "--module", "nodenext", "--target", "es2022",
                  "--lib", "es2022", "--types", "node", "consumer.mts", "scoped.mts")

    def test_the_package_of_a_clone_uses_its_server_or_the_one_that_is_named(self):
        clone = self.folder / "clone"
        command = shutil.copytree(ROOT / "packaging" / "npm", clone / "packaging" / "npm") / "bin" / "sluice.js"
        self.assertIn("make server", self.run_command(command, "version", code=1))
        # The release workflow has only packages, and no build folder.
        binary = self.project / "node_modules" / f"sluice-linux-{CPU}" / "bin" / "sluice" if DIST else BINARY
        version = self.run_command(binary, "version")
        self.assertEqual(self.run_command("env", f"SLUICE_BINARY={binary}", command, "version"), version)
        (clone / "build").mkdir()
        (clone / "build" / "sluice").symlink_to(binary)
        self.assertEqual(self.run_command(command, "version"), version)

    def test_the_build_rejects_wrong_bundles(self):
        bundle = self.project / "node_modules" / f"sluice-linux-{CPU}"
        other = "arm64" if ARCHITECTURE == "amd64" else "amd64"
        for argument, message in ((f"{other}={bundle}", f"not an {other} binary"), ("amd64=none", "does not exist"),
                                  (f"x64={bundle}", "expected amd64=BUNDLE")):
            self.assertIn(message, self.run_command(BUILD, "1.0.0", self.folder / "unused", argument, code=1))
