# SPDX-License-Identifier: Apache-2.0
"""Installs each package of `make packages` outside the checkout and uses it; those for arm64 under qemu.

Without --packages, the packages are built first. With --soak, the tests of the build folder that take a server are
repeated with the x86-64 wheel, whose compiler and libraries are newer than those of `make test`.
"""

import http.server
import json
import os
import pathlib
import re
import shutil
import ssl
import subprocess
import sys
import tarfile
import tempfile
import threading
import unittest
import zipfile

from standardwebhooks import Webhook

from options import BUILD, DEPS, DIST, SOAK
from server import Server, Target, end_with_the_test, wait_until
from unpacking import elf_files, library_search_path, run, unpack_image

ROOT = pathlib.Path(__file__).resolve().parents[2]
MACHINES = {"amd64": "x86_64", "arm64": "aarch64"}
WHEEL_BYTES_MAX = 35_000_000
# What depends on protobuf, RocksDB, SQLite, OpenSSL, libcurl, llhttp, libpq and librdkafka.
REPEATED_TESTS = (
    "conformance_python_grpc", "conformance_python_rest", "conformance_reflection", "dispatch_python", "errors_python",
    "pubsub_python_resources", "pubsub_python_publish", "pubsub_python_push", "pubsub_python_rest", "rest_bad_input",
    "access", "clock", "commands", "full_disk", "log_loss", "kill_rounds", "consume", "sink_python", "work_queue",
    "released_work_queue", "cluster", "odd_receivers")


@unittest.skipUnless(shutil.which("micromamba"), "the compiler for arm64 needs micromamba")
class Release(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = tempfile.TemporaryDirectory(prefix="sluice-release-")
        cls.addClassCleanup(folder.cleanup)
        cls.folder = pathlib.Path(folder.name)
        cls.dist = DIST or cls.folder / "dist"
        if not DIST:
            subprocess.run([ROOT / "tools/bootstrap", "release"], check=True)
            subprocess.run([ROOT / "packaging/release", cls.dist], check=True)
        cls.prefixes = {}  # by kind and architecture: the folder with bin/sluice
        cls.launchers = {}
        for architecture, machine in MACHINES.items():
            cross = [DEPS / "conda/bin/clang++", f"--config={ROOT}/cmake/toolchains/arm64.cfg"]
            compiler = ["c++"] if machine == os.uname().machine else cross
            run(*compiler, "-shared", "-fPIC", "-std=c++23", "-fno-threadsafe-statics", "-Wl,--as-needed",
                ROOT / "tests/support/clock_shift.cc", "-o", cls.folder / f"clock-{architecture}.so")
            for kind in ("wheel", "debian", "npm", "image"):
                root = cls.folder / f"{kind}-{architecture}"
                cls.prefixes[kind, architecture] = getattr(cls, f"install_{kind}")(architecture, root)
                cls.launchers[kind, architecture] = cls.write_launcher(kind, architecture, root)

    @classmethod
    def package(cls, pattern):
        (found,) = cls.dist.glob(pattern)
        return found

    @classmethod
    def install_wheel(cls, architecture, root):
        wheel = cls.package(f"*_{MACHINES[architecture]}.whl")
        if architecture == "amd64":
            run(sys.executable, "-m", "pip", "install", "--no-index", "--ignore-installed", "--prefix", root, wheel)
            return root
        with zipfile.ZipFile(wheel) as archive:  # pip installs only for its own machine
            archive.extractall(root)
        (data,) = root.glob("*.data")
        (data / "scripts").rename(data / "data/bin")
        (data / "data/bin/sluice").chmod(0o755)
        return data / "data"

    @classmethod
    def install_debian(cls, architecture, root):
        run("dpkg-deb", "--extract", cls.package(f"*_{architecture}.deb"), root)
        return root / "usr"

    @classmethod
    def install_npm(cls, architecture, root):
        with tarfile.open(cls.package(f"*-{architecture.replace('amd64', 'x64')}-*.tgz")) as archive:
            archive.extractall(root)
        (program,) = root.glob("**/bin/sluice")
        return program.parents[1]

    @classmethod
    def install_image(cls, architecture, root):
        unpack_image(cls.package("*-image.tar"), architecture, root)
        return root / "usr"

    @classmethod
    def write_launcher(cls, kind, architecture, root):
        """A script that starts the program; that of the image with the image's C library."""
        start = ""
        if architecture == "arm64":
            start = (f"env -u LD_PRELOAD qemu-aarch64 -L {root if kind == 'image' else '/usr/aarch64-linux-gnu'}"
                     f" ${{LD_PRELOAD:+-E LD_PRELOAD={cls.folder}/clock-arm64.so}}")
        elif kind == "image":
            start = f"{root}/lib64/ld-linux-x86-64.so.2 --library-path {root}/lib/x86_64-linux-gnu"
        program = cls.prefixes[kind, architecture] / ("libexec/sluice" if kind == "image" else "bin/sluice")
        launcher = root.with_suffix(".sh")
        launcher.write_text(f'#!/bin/sh\nexec {start} {program} "$@"\n')
        launcher.chmod(0o755)
        return launcher

    def test_every_file_has_a_checksum(self):
        checked = run("sha256sum", "--check", "SHA256SUMS", cwd=self.dist, env={**os.environ, "LC_ALL": "C"})
        files = [path.name for path in self.dist.iterdir() if path.name != "SHA256SUMS"]
        self.assertCountEqual(checked.splitlines(), [f"{name}: OK" for name in files])

    def test_each_package_delivers_a_signed_task_a_message_and_a_job_in_a_named_zone(self):
        for key, launcher in self.launchers.items():
            with self.subTest(key), Target() as target:
                secret, secrets = run(launcher, "secret", "create").strip(), launcher.with_suffix(".secrets")
                secrets.write_text(f"hooks * {secret}\n")
                # The image's program is started through its loader, and so cannot find its own folder.
                zones = self.prefixes[key] / "share/sluice/zoneinfo" if key[0] == "image" else self.folder
                server = Server(launcher, launcher.with_suffix(".data"), "--queues", "mail", "--topics", "orders",
                                "--dispatch-signing-secrets", secrets, environment={"TZDIR": str(zones)}).start()
                for command in (["tasks", "create", "mail", f"{target.url}/task", "--header", "Sluice-Sign: hooks"],
                                ["subscriptions", "create", "push", "--topic", "orders", "--push-endpoint", f"{target.url}/message"],
                                ["publish", "orders", "hello"],
                                ["jobs", "create", "j", "--schedule", "0 6 * * *", "--time-zone", "Asia/Tokyo", "--url", f"{target.url}/job"],
                                ["jobs", "run", "j"], ["wait"]):
                    run(launcher, *command, "--server", server.address)
                requests = {each.path: each for each in target.requests}
                self.assertEqual(set(requests), {"/task", "/message", "/job"})
                Webhook(secret).verify(b"", dict(requests["/task"].headers), json_parse=False)
                server.stop()

    @unittest.skipIf(os.getuid() != 0, "only root may change the root")
    def test_the_image_stands_in_for_the_emulators(self):
        run(sys.executable, "-m", "pytest", ROOT / "tests/packaging/image_test.py", f"--packages={self.dist}", f"--deps={DEPS}")

    def test_the_arm64_image_has_all_libraries_of_its_programs(self):
        root = self.folder / "image-arm64"
        for name in ("bash", "curl", "getent", "nc"):
            listed = run("qemu-aarch64", "-L", root, "-E", "LD_TRACE_LOADED_OBJECTS=1", root / "usr/bin" / name)
            self.assertIn("libc.so.6", listed)
            for path in re.findall(r"=> (\S+)", listed):
                self.assertTrue((root / path.lstrip("/")).exists(), f"{name}: {listed}")

    def test_each_package_opens_the_released_data(self):
        for key, launcher in self.launchers.items():
            with self.subTest(key):
                run(sys.executable, "-m", "pytest", ROOT / "tests/released/released_test.py", f"--server={launcher}",
                    f"--clock-shift={self.folder}/clock-amd64.so", f"--deps={DEPS}")

    def test_no_binary_refers_to_the_working_directory_or_to_the_build_machines_libraries(self):
        for jar in self.dist.glob("*.jar"):
            with zipfile.ZipFile(jar) as archive:
                helpers = [name for name in archive.namelist() if name.endswith("/sluice-sink-bridge")]
                self.assertEqual(sorted(name.split("/")[-2] for name in helpers), ["linux-amd64", "linux-arm64"])
                archive.extractall(self.folder / "jars" / jar.stem, helpers)
        for folder in (*self.prefixes.values(), self.folder / "jars"):
            for binary in elf_files(folder):
                self.assertIn(library_search_path(binary), ([], ["$ORIGIN/../lib/sluice"]), binary)
                self.assertFalse(bytes(ROOT / ".deps/conda") in binary.read_bytes(), binary)

    def test_each_package_has_the_licences_of_its_libraries(self):
        for key, prefix in self.prefixes.items():
            text = (prefix / "share/doc/sluice/third-party-licenses.txt").read_text()
            for holder in ("Daniel Stenberg", "Magnus Edenhill", "Fedor Indutny", "Jason Evans", "RocksDB"):
                self.assertTrue(holder.lower() in text.lower(), f"{key}: {holder}")

    def test_the_x86_64_wheel_is_small(self):
        self.assertLessEqual(self.package("*-manylinux_2_28_x86_64.whl").stat().st_size, WHEEL_BYTES_MAX)

    @unittest.skipIf(os.getuid() != 0, "only root may change the root")
    def test_the_wheel_dispatches_over_tls_with_glibc_2_28_and_the_certificates_of_rhel(self):
        root = self.folder / "rhel"
        shutil.copytree(ROOT / ".deps/conda/x86_64-conda-linux-gnu/sysroot/lib64", root / "lib64", symlinks=True,
                        ignore=shutil.ignore_patterns("*.a", "gconv", "locale"))
        self.assertTrue((root / "lib64/libc-2.28.so").exists())
        shutil.copytree(self.prefixes["wheel", "amd64"], root / "venv")
        bundle, key = root / "etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", self.folder / "key.pem"
        for folder in (bundle.parent, root / "proc", root / "dev"):
            folder.mkdir(parents=True)
        run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=receiver",
            "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", bundle)
        received = threading.Event()

        class Receiver(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                self.send_response(204)
                self.end_headers()
                received.set()

        receiver = http.server.HTTPServer(("127.0.0.1", 0), Receiver)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(bundle, key)
        receiver.socket = context.wrap_socket(receiver.socket, server_side=True)
        threading.Thread(target=receiver.serve_forever, daemon=True).start()
        self.addCleanup(receiver.server_close)
        self.addCleanup(receiver.shutdown)

        mounts = f"mount --make-rprivate / && mount --rbind /proc {root}/proc && mount --rbind /dev {root}/dev"
        server = subprocess.Popen(
            ["unshare", "--mount", "sh", "-c", f"{mounts} && exec chroot {root} /venv/bin/sluice serve --data-dir /data"
             " --listen 127.0.0.1:0 --port-file /port --queues mail"], env={"PATH": os.environ["PATH"]})
        end_with_the_test(server)
        port = root / "port"
        wait_until(lambda: port.exists() and port.read_text(), 60, lambda: "the server did not start")
        run(self.launchers["wheel", "amd64"], "tasks", "create", "mail", f"https://127.0.0.1:{receiver.server_port}/",
            "--server", f"127.0.0.1:{port.read_text().strip()}")
        self.assertTrue(received.wait(60))
        server.terminate()
        self.assertEqual(server.wait(60), 0)

    def test_the_wheel_passes_the_tests_of_the_ordinary_build(self):
        if not SOAK:
            self.skipTest("needs --soak")
        listed = json.loads(run("ctest", "--test-dir", BUILD, "--show-only=json-v1"))["tests"]
        tests = {test["name"]: test for test in listed}
        ordinary = re.compile(re.escape(f"{BUILD}/sluice") + "$")
        packaged = f"{self.prefixes['wheel', 'amd64']}/bin/sluice"
        # The ordinary build runs the many rounds of `make soak`, so the default rounds suffice here.
        environment = {name: value for name, value in os.environ.items() if not name.startswith("SLUICE_SOAK_")}
        for name in REPEATED_TESTS:
            with self.subTest(name):
                properties = {each["name"]: each["value"] for each in tests[name]["properties"]}
                variables = properties.get("ENVIRONMENT", [])
                command = [ordinary.sub(packaged, word) for word in ("env", *variables, *tests[name]["command"])]
                self.assertIn(packaged, " ".join(command))
                run(*command, cwd=self.folder, env=environment, timeout=properties["TIMEOUT"])
