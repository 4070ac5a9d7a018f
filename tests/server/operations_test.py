# SPDX-License-Identifier: Apache-2.0
"""The history of queues and subscriptions, `serve --check` and `token`, with the real binary."""

import concurrent.futures
import json
import os
import pathlib
import re
import shutil
import tempfile
import time
import unittest

from calls import run_program
from certificates import Authority
from options import BINARY
from reset_test import MAIL, PROJECT, SOON, WORKER, Case
from server import Server, wait_until

ADMIN = "access:\n  bindings:\n    - {role: admin, members: [serviceAccount:root]}\n"


def wait_slowly(condition, describe):
    """For what the server does only every second or two."""
    wait_until(lambda: condition() or time.sleep(0.1), SOON, describe)


class History(Case):
    def series(self, name):
        return self.ok("POST", "/admin/v1/history", {"name": name})["series"]

    def test_charts_follow_the_work_and_begin_again_after_a_reset(self):
        self.start("--virtual-time")
        self.create_task(self.target().url)
        self.create_task(self.target(lambda request: 500).url)
        self.publish()
        self.server.wait(MAIL, ignore_scheduled=True)
        self.ok("POST", f"/v2/{MAIL}:pause", {})
        self.server.advance(3600)
        wait_slowly(lambda: 3600 in self.series(WORKER)["latency_seconds"], lambda: str(self.series(WORKER)))
        queue, subscription = self.series(MAIL), self.series(WORKER)
        self.assertEqual([sum(queue[name]) for name in ("created", "succeeded", "failed")], [2, 1, 1])
        self.assertEqual([queue["backlog"][-1], subscription["backlog"][-1], sum(subscription["created"])], [1, 1, 1])
        self.server.reset()
        self.assertFalse(any(self.series(MAIL)["created"] + self.series(WORKER)["created"]))
        self.publish()
        wait_slowly(lambda: sum(self.series(WORKER)["created"]) == 1, lambda: str(self.series(WORKER)))
        self.assert_refused(404, "other", "POST", "/admin/v1/history", {"name": f"{PROJECT}/subscriptions/other"})


class StartMessage(unittest.TestCase):
    def test_durability_is_promised_except_on_a_file_system_in_memory(self):
        for parent in filter(os.path.isdir, (tempfile.gettempdir(), "/dev/shm")):
            if shutil.disk_usage(parent).free < 1 << 30:  # a container's is too small for a server
                continue
            with self.subTest(parent), tempfile.TemporaryDirectory(dir=parent) as folder:
                is_in_memory = run_program("stat", "--file-system", "--format=%T", folder).stdout.strip() in ("tmpfs", "ramfs")
                server = Server(BINARY, pathlib.Path(folder) / "data").start()
                server.stop()
                self.assertIn("until the machine restarts" if is_in_memory else "survive a power failure", server.whole_output())


class Check(Case):
    def setUp(self):
        super().setUp()
        self.data = self.folder / "data"
        self.start(data=("--data-dir", self.data))

    def check(self, *arguments, code=0):
        done = self.command("serve", "--check", *arguments, code=code)
        return done.stdout + done.stderr

    def write(self, name, text):
        (self.folder / name).write_text(text)
        return self.folder / name

    def test_runs_beside_the_server_and_changes_nothing(self):
        port = self.folder / "port"
        same = ("--listen", f"127.0.0.1:{self.port}", "--port-file", port, "--queues", "other")
        self.assertIn("valid; queues: 1", self.check(*same, "--data-dir", self.data))
        self.assertEqual(int(port.read_text()), self.port)
        self.assertNotIn("other", self.command("queues", "list").stdout)
        self.check(*same, "--data-dir", self.folder / "new")
        self.assertFalse((self.folder / "new").exists())

    def test_refuses_what_a_start_refuses_with_its_message_and_exit_code(self):
        authority = Authority(self.folder, "authority")
        (certificate, key), (_, other_key) = authority.sign("one"), authority.sign("two")
        admin, nonsense = self.write("admin.yaml", ADMIN), self.write("nonsense", "nonsense\n")
        (self.folder / "backups").mkdir()
        self.command("backup", self.folder / "backups/monday")
        fresh = ("--data-dir", self.folder / "fresh")
        self.check(*fresh, "--tls-cert", certificate, "--tls-key", key)
        for code, *arguments in (
                (2, *fresh, "--config", self.write("typo.yaml", "lisen: 1\n")),
                (2, *fresh, "--tls-cert", certificate, "--tls-key", other_key),
                (2, *fresh, "--tls-cert", certificate, "--tls-key", self.folder / "missing"),
                (2, *fresh, "--config", admin, "--access-tokens", nonsense),
                (2, *fresh, "--config", admin, "--access-issuers", f"https://issuer.example={nonsense}"),
                (2, *fresh, "--journal", "kafka://127.0.0.1:1/t", "--advertise", "127.0.0.1:1",
                 "--journal-properties", nonsense),
                (2, "--data-dir", self.folder / "backups"),
                (1, "--data-dir", nonsense)):
            with self.subTest(arguments=arguments):
                start = self.command("serve", "--listen", "127.0.0.1:0", *arguments, code=code)
                self.assertIn(start.stderr.splitlines()[-1], self.check(*arguments, code=code))

    def test_warns_of_clients_that_the_settings_would_refuse(self):
        def bound(*roles):
            bindings = [{"role": role, "members": [f"user:{role[:3]}@shop.example"]} for role in roles]
            return {"access": {"bindings": bindings, "tokens": str(tokens)}}

        def sender_and_user(sender, user, account="mail@shop.example", role="sender"):
            return {"access": {"tokens": str(tokens), "bindings": [
                {"role": role, "members": [sender]},
                {"role": "roles/iam.serviceAccountUser", "members": [user], "resources": [f"projects/-/serviceAccounts/{account}"]}]}}

        tokens = self.write("tokens", "")
        accounts = {"tokens": {"service_accounts": ["mail@shop.example"]}}
        queue = {"queues": [{"name": "mail", "http_target": {"oidc_token": {"service_account_email": "mail@shop.example"}}}]}
        only_host, host_and_scheme = (
            {"queues": [{"name": "mail", "http_target": {**queue["queues"][0]["http_target"], "uri_override": uri}}]}
            for uri in ({"host": "mail.example"}, {"scheme": "HTTPS", "host": "mail.example"}))
        public = {"listen": "0.0.0.0:0", "allow_plaintext_remote": True}
        for events, settings, *flags in (
                (["act_as_missing"], bound("sender", "operator") | accounts),
                (["act_as_missing"], bound("sender") | queue),
                ([], bound("sender") | queue, "--access-require-act-as=false"),
                *(([], sender_and_user(each, each) | queue) for each in ("user:a@shop.example", "group:apps", "domain:shop.example")),
                ([], sender_and_user("user:a@shop.example", "domain:shop.example") | queue | accounts),
                (["act_as_missing"], sender_and_user("user:a@shop.example", "user:b@shop.example") | queue),
                (["act_as_missing"], sender_and_user("group:apps", "group:apps", "other@shop.example") | queue),
                (["act_as_missing"], sender_and_user("allUsers", "allAuthenticatedUsers") | queue),
                (["act_as_missing"], bound("sender") | only_host),
                ([], bound("sender") | host_and_scheme),
                ([], bound("operator") | queue),
                ([], bound("sender")),
                (["act_as_missing"], bound("keyAdmin")),
                ([], bound("keyAdmin"), "--access-require-act-as=false"),
                ([], sender_and_user("group:apps", "group:apps", role="keyAdmin") | queue),
                (["act_as_missing"], sender_and_user("group:apps", "group:apps", role="keyAdmin") | {"queues": [{"name": "mail"}]}),
                (["allowed_hosts_missing"], public),
                ([], public | {"http": {"allowed_hosts": ["sluice.example"]}}),
                ([], public | bound("sender")),
                ([], {})):
            with self.subTest(settings=settings, flags=flags):
                output = self.check("--in-memory", "--config", self.write("c.yaml", json.dumps(settings)), *flags)
                self.assertEqual(re.findall(r"WARN (\w+)", output), events, output)

    def test_an_undeclared_topic_is_an_error_unless_the_data_has_it_or_cannot_be_read(self):
        config = self.write("c.yaml", "subscriptions:\n  - {name: billing, topic: orders}\n")
        self.assertIn("subscriptions/billing", self.check("--config", config, "--in-memory", code=2))
        self.assertIn("+ create  projects/local/subscriptions/billing", self.check("--config", config, "--data-dir", self.data))
        (self.folder / "unreadable/log").mkdir(parents=True)
        self.assertRegex(self.check("--config", config, "--data-dir", self.folder / "unreadable"), "(?s)for an empty server.*WARN resource_refused")


class Tokens(Case):
    def test_a_running_server_refuses_a_revoked_token(self):
        file, config = self.folder / "tokens", self.folder / "config.yaml"
        file.touch()
        file.chmod(0o644)
        config.write_text(ADMIN)
        self.start("--config", config, "--access-tokens", file)

        def create(name):
            return self.command("token", "create", name, "--group", "ops", "--file", file).stdout.strip()

        def statuses():
            return [self.call("POST", "/admin/v1/history", {"name": MAIL}, Authorization=f"Bearer {token}")[0]
                    for token in tokens]

        tokens = [create("root"), create("root"), create("shop")]
        wait_slowly(lambda: statuses() == [200, 200, 403], lambda: str(statuses()))
        first = json.loads(self.command("token", "list", "--json", "--file", file).stdout.splitlines()[0])
        self.assertIn(f"{first['id']}  serviceAccount:root (groups: ops)\n",
                      self.command("token", "list", SLUICE_ACCESS_TOKENS=str(file)).stdout)
        self.command("token", "revoke", first["id"], "shop", "--file", file)
        wait_slowly(lambda: statuses() == [401, 200, 401], lambda: str(statuses()))
        self.assertEqual(file.stat().st_mode & 0o777, 0o644)
        self.assertIn("--file", self.command("token", "list", code=2).stderr)
        self.assertIn("shop", self.command("token", "revoke", "shop", "--file", file, code=1).stderr)

        with concurrent.futures.ThreadPoolExecutor(9) as pool:
            created = pool.map(create, [f"client{i}" for i in range(8)])
            self.command("token", "revoke", "root", "--file", file)
            self.assertEqual(len(set(created)), 8)
        self.assertCountEqual([line.split()[0] for line in file.read_text().splitlines()],
                              [f"serviceAccount:client{i}" for i in range(8)])
