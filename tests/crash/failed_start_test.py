# SPDX-License-Identifier: Apache-2.0
"""A start that fails on a setting leaves the data as it was, and one that needs a damaged record advises a restore."""

import base64
import hashlib
import os
import socket
import threading

from certificates import Authority
from commands import NOWHERE, QUEUES, CommandTest
from pubsub import SOON
from server import Target, wait_until


class StartCase(CommandTest):
    def refusal(self, *flags, code, listen="127.0.0.1:0"):
        return self.sluice("serve", "--data-dir", "data", "--listen", listen, *flags, code=code).stderr


class FailedStart(StartCase):
    def setUp(self):
        super().setUp()
        self.serve()
        self.paused_queue("q")
        self.sluice("tasks", "create", "q", NOWHERE, "--body", "kept")

    def digests(self):
        """Leaves out the lock, which names the process that last held it, and the reserve, which has no data."""
        data = self.folder / "data"
        return {str(path.relative_to(data)): hashlib.sha256(path.read_bytes()).hexdigest()
                for path in data.rglob("*") if path.is_file() and path not in (data / "LOCK", data / "RESERVE")}

    def assert_changes_nothing(self, phrase, *flags, **options):
        self.server.stop()
        before = self.digests()
        self.assertIn(phrase, self.refusal("--queues", "declared", *flags, **options))
        self.assertEqual(self.digests(), before)
        self.serve()
        self.assertEqual(self.bodies("q"), ["kept"])

    def test_a_busy_port(self):
        busy = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.assert_changes_nothing("in use by another process", listen=f"127.0.0.1:{busy.getsockname()[1]}", code=1)

    def test_an_invalid_certificate(self):
        self.write("invalid.pem", "no certificate")
        self.assert_changes_nothing("invalid.pem", "--tls-cert", "invalid.pem", "--tls-key", "invalid.pem", code=2)

    def test_the_check_does_not_use_up_a_key_from_a_pipe(self):
        certificate, key = Authority(self.folder, "ca").sign("server")
        pipe = self.folder / "pipe"
        os.mkfifo(pipe)
        threading.Thread(target=pipe.write_bytes, args=[key.read_bytes()], daemon=True).start()
        self.serve("--tls-cert", certificate, "--tls-key", pipe)
        self.assertIsNone(self.server.process.poll())

    def test_a_missing_token_file(self):
        self.write("sluice.yaml", 'access: {tokens: missing-tokens, bindings: [{role: admin, members: ["serviceAccount:ops"]}]}')
        self.assert_changes_nothing("missing-tokens", "--config", "sluice.yaml", code=2)

    def test_a_port_file_in_a_missing_folder(self):
        self.assert_changes_nothing("missing/port", "--port-file", "missing/port", code=1)

    def test_a_second_server_is_told_of_the_directory_even_if_the_port_is_busy_too(self):
        for listen in "127.0.0.1:0", self.server.address:
            self.assertRegex(self.refusal(listen=listen, code=3), "data directory.* in use")
        self.assertEqual(self.bodies("q"), ["kept"])


class DamagedTask(StartCase):
    def setUp(self):
        """Leaves due tasks in a table whose middle is overwritten. Opening the store does not read that part."""
        super().setUp()
        target = self.enterContext(Target())
        self.serve("--hold-deliveries", "--queues", "q")
        for _ in range(30):
            request = {"url": target.url, "body": base64.b64encode(os.urandom(30_000)).decode()}
            self.call("POST", f"/v2/{QUEUES}/q/tasks", {"task": {"httpRequest": request}})
        self.server.stop()
        table = max(self.folder.glob("data/store/*.sst"), key=lambda path: path.stat().st_size)
        with open(table, "r+b") as file:
            file.seek(table.stat().st_size // 2)
            file.write(bytes(4096))

    def test_each_start_that_needs_it_exits_with_the_advice_to_restore(self):
        for _ in range(2):
            self.assertRegex(self.refusal(code=4), "(?s)sluice: .*data/store is damaged.*sluice restore")

    def test_the_background_check_and_a_backup_only_report_it(self):
        self.serve("--hold-deliveries")
        wait_until(lambda: "data_damaged" in self.server.whole_output(), SOON, self.server.output)
        self.assertIn("damaged", self.sluice("backup", self.folder / "backup", code=1).stderr)
        self.paused_queue("other")
        self.server.stop()
