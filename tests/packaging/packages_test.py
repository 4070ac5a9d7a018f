# SPDX-License-Identifier: Apache-2.0
"""Builds all packages and uses them outside the checkout."""

import os
import pathlib
import re
import subprocess
import sys
import tarfile
import tempfile
import time
import unittest
import zipfile

from calls import send_request
from certificates import Authority
from options import BINARY, DEPS
from server import Server, end_with_the_test, wait_until
from shards import Shards
from unpacking import elf_files, library_search_path, run, unpack_image

ROOT = pathlib.Path(__file__).resolve().parents[2]
CLIENTS = ROOT / "tests" / "packaging" / "official_clients.py"
README_SECONDS_MAX = 60


def use_official_clients(address):
    """At a server with the resources that they need in the project `demo`."""
    run(sys.executable, CLIENTS, "demo", env={**os.environ, "PUBSUB_EMULATOR_HOST": address})


class Bundle(unittest.TestCase):
    def test_the_runtime_is_that_of_the_program_and_its_folder_is_forgotten(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="sluice-bundle-")))
        # As after `make run` with the compiler of tools/install-toolchain, which is not on the user's PATH.
        program, runtime = folder / "sluice", folder / "compiler/libstdc++.so.6"
        runtime.parent.mkdir()
        run("strip", "-o", program, BINARY)
        run("strip", "-o", runtime, re.search(r"libstdc\+\+\.so\.6 => (.+) \(0x", run("ldd", BINARY))[1])
        run("patchelf", "--add-needed", "libresolv.so.2", runtime)  # to recognize it by
        run("patchelf", "--force-rpath", "--set-rpath", f"$ORIGIN/../lib/sluice:{runtime.parent}", program)

        run(ROOT / "packaging/bundle", program, folder / "bundle")
        self.assertIn("libresolv.so.2", run("patchelf", "--print-needed", folder / "bundle/lib/sluice" / runtime.name))
        self.assertEqual(library_search_path(folder / "bundle/bin/sluice"), ["$ORIGIN/../lib/sluice"])
        self.assertEqual(run(folder / "bundle/bin/sluice", "version"), run(BINARY, "version"))


class Packages(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = tempfile.TemporaryDirectory(prefix="sluice-packages-")
        cls.dist = pathlib.Path(cls.folder.name, "dist")
        run(ROOT / "packaging" / "build", BINARY, cls.dist)

    @classmethod
    def tearDownClass(cls):
        cls.folder.cleanup()

    def package(self, pattern):
        (found,) = self.dist.glob(pattern)
        return found

    def test_each_package_has_the_version_of_the_server_and_a_checksum(self):
        version = run(BINARY, "version").split()[1]
        names = [self.package(pattern).name for pattern in ("*.whl", "*-image.tar", "*.deb")]
        names += [path.name for path in self.dist.glob("*.tgz")]
        self.assertEqual(len(names), 5)
        for name in names:
            self.assertIn(version, name)
        checked = run("sha256sum", "--check", "SHA256SUMS", cwd=self.dist, env={**os.environ, "LC_ALL": "C"})
        self.assertCountEqual(checked.splitlines(), [f"{name}: OK" for name in names])

    def test_each_package_has_licences_and_loads_no_library_from_the_working_directory(self):
        unpacked = pathlib.Path(self.folder.name, "unpacked")
        with zipfile.ZipFile(self.package("*.whl")) as wheel:
            wheel.extractall(unpacked / "wheel")
        run("dpkg-deb", "--extract", self.package("*.deb"), unpacked / "debian")
        self.image_root(unpacked / "image")
        with tarfile.open(self.package("*-linux-*.tgz")) as npm:
            npm.extractall(unpacked / "npm")
        for package in unpacked.iterdir():
            binaries = list(elf_files(package))
            self.assertIn("sluice", [binary.name for binary in binaries], package.name)
            (licences,) = package.rglob("third-party-licenses.txt")
            self.assertIn("Daniel Stenberg", licences.read_text())
            self.assertEqual(len(list(package.rglob("share/sluice/zoneinfo/US/Pacific"))), 1, package.name)
            for binary in binaries:
                for entry in library_search_path(binary):
                    self.assertRegex(entry, r"^(/|\$ORIGIN(/|$))", binary.relative_to(unpacked))
        (unpacked / "libc.so.6").write_text("not a library")
        run(unpacked / "debian" / "usr" / "bin" / "sluice", "version", cwd=unpacked)

    def test_the_wheel_runs_a_server_for_tests(self):
        venv = pathlib.Path(self.folder.name, "venv")
        run(sys.executable, "-m", "venv", venv)
        run(venv / "bin" / "pip", "install", "--quiet", "--no-index", self.package("*.whl"))
        self.assertEqual(run(venv / "bin" / "sluice", "version"), run(BINARY, "version"))
        listed = run("ldd", venv / "bin" / "sluice")
        self.assertIn(f"{venv}/bin/../lib/sluice/libssl", listed)
        # The examples of the package's description; the clients are those of this environment.
        description = (ROOT / "packaging" / "python" / "README.md").read_text()
        (example,) = re.findall(r"```python\n(.*?)```", description, re.S)
        example += f"""
import subprocess
import sys

import pytest

@pytest.mark.sluice("--project", "demo", "--topics", "orders:worker", "--queues", "mail")
def test_official_clients(sluice_server):
    subprocess.run([sys.executable, "{CLIENTS}", "demo"], check=True)

""" + """

@pytest.mark.sluice("--topics", "orders:worker")
def test_the_marker_declares_the_topic_of_the_examples(sluice_server):
    pubsub_v1.PublisherClient().get_topic(topic="TOPIC")

@pytest.mark.sluice(virtual_time=True)
def test_virtual_time(sluice_server):
    queue = {"name": "projects/test/locations/local/queues/late"}
    client = sluice_server.tasks_client()
    client.create_queue(parent="projects/test/locations/local", queue=queue)
    now = client.create_task(parent=queue["name"], task={"http_request": {"url": "http://127.0.0.1:9/"}}).create_time
    sluice_server.advance(3600)
    later = client.create_task(parent=queue["name"], task={"http_request": {"url": "http://127.0.0.1:9/"}}).create_time
    assert 3600 <= (later - now).total_seconds() < 3601
""".replace("TOPIC", re.search(r"projects/\w+/topics/orders", example)[0])
        test = pathlib.Path(self.folder.name, "test_example.py")
        test.write_text(example)
        clients = os.pathsep.join(path for path in sys.path if path.endswith("site-packages"))
        output = run(venv / "bin" / "python", "-m", "pytest", "-q", test, cwd=self.folder.name,
                     env={**os.environ, "PYTHONPATH": clients})
        self.assertIn("6 passed", output)
        test.write_text("def test_that_fails(sluice_server):\n    assert not sluice_server.address\n")
        failed = subprocess.run([venv / "bin" / "python", "-m", "pytest", "-q", test], cwd=self.folder.name, text=True,
                                env={**os.environ, "PYTHONPATH": clients}, capture_output=True, timeout=600)
        self.assertRegex(failed.stdout, r"(?s)Captured log of Sluice.*sluice: ready on")

    def test_the_first_commands_of_the_wheels_readme(self):
        install, use = re.findall(r"```sh\n(.*?)```", (ROOT / "packaging/python/README.md").read_text(), re.S)
        home = pathlib.Path(self.folder.name, "home")
        home.mkdir()
        port = home / "port"
        environment = {**os.environ, "HOME": str(home), "SLUICE_LISTEN": "127.0.0.1:0", "SLUICE_PORT_FILE": str(port),
                       "PIP_NO_INDEX": "1"}
        begin = time.monotonic()
        process = subprocess.Popen(["sh", "-ec", install.replace("sluice serve", "exec sluice serve")],
                                   cwd=self.dist.parent, env=environment, stdout=subprocess.DEVNULL)
        end_with_the_test(process)
        wait_until(lambda: port.exists() and port.read_text(), README_SECONDS_MAX, lambda: "the server did not start")
        environment["SLUICE_SERVER"] = f"127.0.0.1:{port.read_text().strip()}"
        output = run("sh", "-ec", use, env=environment)
        seconds = time.monotonic() - begin
        print(f"the first commands of the README took {seconds:.1f} s", flush=True)
        self.assertLess(seconds, README_SECONDS_MAX)
        self.assertEqual(output.splitlines()[:2], ["projects/local/topics/orders", "projects/local/subscriptions/worker"])
        self.assertTrue(output.endswith(" hello\n"), output)
        process.terminate()
        self.assertEqual(process.wait(timeout=30), 0)

    def image_root(self, root):
        return unpack_image(self.package("*-image.tar"), run("dpkg", "--print-architecture").strip(), root)

    @unittest.skipIf(os.getuid() != 0, "only root may change the root")
    def test_the_image_runs_a_server_and_stands_in_for_the_emulators(self):
        run(sys.executable, "-m", "pytest", ROOT / "tests/packaging/image_test.py", f"--packages={self.dist}", f"--deps={DEPS}")

    def test_the_debian_package_has_its_parts(self):
        contents = run("dpkg-deb", "--contents", self.package("*.deb"))
        for path in ("usr/bin/sluice", "usr/lib/systemd/system/sluice.service", "etc/sluice/sluice.yaml",
                     "usr/share/man/man1/sluice.1.gz", "usr/share/bash-completion/completions/sluice"):
            self.assertIn(f"./{path}\n", contents)
        self.assertIn("libc6 (>= ", run("dpkg-deb", "--field", self.package("*.deb"), "Depends"))

    def test_the_manual_names_the_folders_and_the_group_of_the_debian_service(self):
        """service_test runs the unit."""
        debian = ROOT / "packaging" / "debian"
        unit = dict(re.findall(r"^(\w+)=(.*)$", (debian / "sluice.service").read_text(), re.M))
        manual = (ROOT / "docs/operations/packages.md").read_text()
        data, backups = unit["StateDirectory"].split()
        self.assertIn(f"data_dir: /var/lib/{data}\n", (debian / "sluice.yaml").read_text())
        self.assertIn(f"sluice backup /var/lib/{backups}/", manual)
        self.assertIn(f"-g {unit['SupplementaryGroups']} ", manual)
        self.assertIn(f"groupadd --system {unit['SupplementaryGroups']}\n", (debian / "postinst").read_text())

    def test_the_program_of_the_debian_package_runs(self):
        """debian_test installs the package in a new root, which takes longer."""
        root = pathlib.Path(self.folder.name, "debian")
        run("dpkg-deb", "--extract", self.package("*.deb"), root)
        server = Server(root / "usr/bin/sluice", root / "data", "--config", str(root / "etc/sluice/sluice.yaml"),
                        "--project", "demo", "--topics", "orders:worker", "--queues", "mail", environment={"TZDIR": str(root)}).start()
        use_official_clients(server.address)
        run(BINARY, "jobs", "create", "tick", "--schedule", "0 6 * * *", "--time-zone", "US/Pacific", "--topic", "orders",
            "--message", "x", "--server", server.address)
        server.stop()

    def test_monitoring_uses_metrics_that_the_server_has(self):
        """Names of metrics, their labels, and the values of labels."""
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        certificate, key = Authority(folder, "authority").sign("client")
        shards = Shards(str(BINARY), {"main": None}, "--topics", "orders:worker", "--queues", "mail", "--backup-to", folder,
                        "--dispatch-client-cert", certificate, "--dispatch-client-key", key)
        self.addCleanup(shards.close)
        server = shards.start()["main"]
        # Some metrics exist only with a backlog.
        run(BINARY, "publish", "orders", "hello", "--server", server.address)
        run(BINARY, "jobs", "create", "tick", "--schedule", "0 3 * * *", "--topic", "orders", "--message", "x", "--server", server.address)
        run(BINARY, "tasks", "create", "mail", "http://127.0.0.1:9/", "--delay", "1h", "--server", server.address)
        send_request(server.address, "GET", "/v2/projects/local/locations/local/queues/absent", status=404)
        run(BINARY, "keys", "erase", "mail", "acme", "--yes", "--server", server.address)  # Its sweep is still pending below.
        page = send_request(server.address, "GET", "/metrics").text
        server.stop()
        samples = {}
        for name, labels in re.findall(r"^(\w+)(?:{(.*)})? ", page, re.M):
            samples.setdefault(name, []).append(dict(re.findall(r'(\w+)="([^"]*)"', labels)))
        of_prometheus = {"instance", "job", "namespace", "statefulset", "pod"}  # the last three through the Helm chart
        known = of_prometheus.union(*(labels for each in samples.values() for labels in each))
        for file in ("alerts.yaml", "grafana.json"):
            text = (ROOT / "packaging/monitoring" / file).read_text().replace('\\"', '"')
            selectors = re.findall(r"\b((?:sluice|process)_\w+)(?:{([^}]*)})?", text)
            self.assertGreater(len(selectors), 5)
            for name, labels in selectors:
                if name.startswith(("sluice_cluster_", "sluice_sink_")):  # see cluster/front_test.py and sink/outbox_service_test.py
                    continue
                self.assertTrue(name in samples, f"{file}: {name}")
                for label, operator, value in re.findall(r'(\w+)(=~|!=|=)"([^"]*)"', labels):
                    if label not in of_prometheus:
                        values = {sample.get(label) for sample in samples[name]} - {None}
                        self.assertTrue(value in values if operator == "=" else values, f"{file}: {name}{{{labels}}}")
            for labels in re.findall(r"\b(?:by|on) \(([^)]*)\)", text):
                self.assertLessEqual(set(labels.split(", ")), known, file)

    def test_completion_knows_commands_and_flags(self):
        self.check_completion("bash", '. "$0"; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _sluice; echo "${COMPREPLY[@]}"')
        # zsh has compadd only in its line editor.
        self.check_completion("zsh", 'compadd() { shift; print -- ${(M)@:#$words[CURRENT]*} }; words=("$@"); CURRENT=$#; . $0')
        self.check_completion("fish", 'source $argv[1]; complete -C "$argv[2..]"')

    def check_completion(self, shell, program):
        def complete(*words):
            environment = {"PATH": f"{os.path.dirname(BINARY)}:{os.environ['PATH']}", "HOME": self.folder.name}
            return sorted(run(shell, "-c", program, ROOT / f"packaging/completion.{shell}", *words, env=environment).split())

        self.assertEqual(complete("sluice", "top"), ["topics"])
        self.assertEqual(complete("sluice", "wa"), ["wait"])
        self.assertEqual(complete("sluice", "wait", "queues/mail", "--ig"), ["--ignore-scheduled"])
        self.assertEqual(complete("sluice", "topics", ""), ["create", "delete", "list", "messages", "show", "tail", "update"])
        self.assertEqual(complete("sluice", "queues", "list", "--pro"), ["--project"])
        self.assertEqual(complete("sluice", "sink", "--from", "a.json", "--conf"), ["--config"])
