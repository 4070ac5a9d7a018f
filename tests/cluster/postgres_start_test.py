# SPDX-License-Identifier: Apache-2.0
"""A node refuses a database that cannot keep its promises, and says what to do. It connects with TLS and a password."""

import pathlib
import re
import tempfile

from calls import run_program
from certificates import Authority
from cluster_case import NodeClients, PostgresCase
from postgres import PASSWORD_USER
from server import READY_SECONDS, wait_until

SETTINGS = 2  # the exit code
PASSWORD, NEXT_PASSWORD = "first secret:/@?", "second secret"


class PostgresStartTest(PostgresCase):
    def setUp(self):
        super().setUp()
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="sluice-test-")))

    def node(self, url, *arguments):
        return self.new_cluster(url, *map(str, arguments), size=0).add()

    def refusal(self, url, *arguments):
        return self.assert_refused(self.node(url, *arguments), code=SETTINGS)

    def check(self, url, *arguments):
        done = run_program(self.binary, "serve", "--check", "--data-dir", self.folder / "data", "--journal", url, *arguments, code=None)
        return done.returncode, done.stdout + done.stderr

    def test_check_and_start_refuse_the_same_settings_and_print_no_password(self):
        (self.folder / "empty").touch()
        self.assertEqual(self.check(self.url, "--cluster-retention", "1h")[0], 0)
        self.assertEqual(self.sql("SELECT to_regclass('{t}')"), "")
        kafka, with_password = "kafka://127.0.0.1:1/t", self.url.replace("@", ":tiger@")
        for advice, *arguments in (
                ("journal_password_file", with_password),
                ("journal_password_file", self.url + "&password=tiger"),
                ("neither postgres://", "jdbc:" + with_password),
                ("lower-case letters", self.url + "-A"),
                ("sslmod", self.url + "&sslmod=require"),
                ("verify-full", self.url + "&sslmode=verify"),
                ("sslrootcert", f"{self.url}&sslrootcert={self.folder}/missing"),
                ("journal_password_file", self.url, "--journal-password-file", self.folder / "missing"),
                ("one line", self.url, "--journal-password-file", self.folder / "empty"),
                ("ten times cluster.lease", self.url, "--cluster-retention", "19s"),
                ("does not take journal_properties", self.url, "--journal-properties", "file"),
                ("does not take cluster.skip_topic_check", self.url, "--cluster-skip-topic-check"),
                ("retention.ms", kafka, "--cluster-retention", "6h"),
                ("does not take journal_password_file", kafka, "--journal-password-file", "file"),
                ("does not take cluster.skip_storage_check", kafka, "--cluster-skip-storage-check")):
            with self.subTest(arguments=arguments):
                code, output = self.check(*arguments)
                self.assertEqual(code, SETTINGS, output)
                for each in output, self.refusal(*arguments):
                    self.assertIn(advice, each)
                    self.assertNotIn("tiger", each)

    def test_tls_and_a_password_that_is_rotated(self):
        authority, stranger = Authority(self.folder, "authority"), Authority(self.folder, "stranger")
        self.database.query(f"CREATE USER {PASSWORD_USER} PASSWORD '{PASSWORD}'; CREATE SCHEMA AUTHORIZATION {PASSWORD_USER}")
        url = self.database.journal_url(self.table, user=PASSWORD_USER) + "&sslmode=verify-full&sslrootcert="
        trusting, file = url + str(authority.certificate), self.folder / "password"
        file.write_text(NEXT_PASSWORD + "\n")
        self.assertIn("does not support SSL", self.refusal(trusting))
        self.database.enable_tls(*authority.sign("database"))
        self.addCleanup(self.database.configure, ssl="off")
        self.assertRegex(self.refusal(url + str(stranger.certificate)), "certificate verify failed.*sslrootcert")
        self.assertRegex(self.refusal(trusting), "no password supplied.*--journal-password-file")
        output = self.refusal(trusting, "--journal-password-file", file)
        self.assertRegex(output, "password authentication failed.*--journal-password-file")

        file.write_text(PASSWORD + "\r\n", encoding="utf-16")  # as PowerShell saves it
        cluster = self.new_cluster(trusting, "--journal-password-file", str(file), size=2).start()
        clients = NodeClients(cluster.owner()).create_paused_queue()
        file.write_text(NEXT_PASSWORD)
        self.database.query(f"ALTER USER {PASSWORD_USER} PASSWORD '{NEXT_PASSWORD}';"
                            f"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = '{PASSWORD_USER}'")
        body = bytes(range(256)) * 300  # several TLS records
        clients.create_task(body)
        output += str(cluster.status())
        cluster.owner().stop()
        self.assertEqual(NodeClients(cluster.owner()).task_bodies(), [body])

        # This time the file is late, and the node restarts itself before it arrives.
        node = cluster.owner()
        cluster.start()
        self.database.query(f"ALTER USER {PASSWORD_USER} PASSWORD '{PASSWORD}'")
        node.http("POST", "/admin/v1/cluster:hand-over", {})
        wait_until(lambda: re.search("restarting.*password authentication failed", node.output(), re.DOTALL), READY_SECONDS, node.output)
        file.write_text(PASSWORD)
        wait_until(lambda: not node.is_running or node.status(), READY_SECONDS, node.output)
        self.assertTrue(node.is_running, node.output())
        self.assertNotRegex(output + cluster.output(), "(first|second) secret")

    def test_settings_that_lose_commits(self):
        for name in "fsync", "full_page_writes", "synchronous_commit":
            self.database.configure(**{name: "off"})
            try:
                self.assertRegex(self.refusal(self.url), f"{name}=off.* SET {name} = on")
            finally:
                self.database.configure(**{name: "on"})
        self.assertEqual(self.sql("SELECT to_regclass('{t}')"), "")
        self.node(self.url).start().stop()
        self.sql("ALTER TABLE {t}_segment_3 SET UNLOGGED")
        self.assertIn(f"ALTER TABLE {self.table}_segment_3 SET LOGGED", self.refusal(self.url))

    def test_nothing_is_acknowledged_while_fsync_is_off_unless_the_storage_is_trusted(self):
        owner = self.start_cluster(1).owner()
        self.addCleanup(self.database.configure, fsync="on")
        self.database.configure(fsync="off")
        self.await_output(owner, "fsync=off")
        self.await_output(owner, "lease_lost")
        trusting = self.new_cluster(self.url + "_trusted", "--cluster-skip-storage-check", size=1).start()
        self.await_output(trusting.owner(), "skip_storage_check is set")
        self.database.configure(fsync="on")
        self.await_output(owner, "lease_back")

    def test_missing_database_and_privileges(self):
        self.assertRegex(self.refusal(self.url.replace("/postgres?", "/typo?")), '"typo" does not exist.*Create')
        self.database.query("CREATE USER visitor; REVOKE CREATE ON SCHEMA public FROM PUBLIC;"
                            "GRANT USAGE ON SCHEMA sluice TO visitor")
        url = self.database.journal_url(self.table, user="visitor")
        self.assertRegex(self.refusal(url), "permission denied.*grant it CREATE")
        self.node(self.url).start().stop()
        self.assertRegex(self.refusal(url + "&options=-c%20search_path%3Dsluice"), "permission denied.*that created it")

    def test_tables_of_other_clusters_programs_and_versions(self):
        first = self.start_cluster(1)
        self.assertRegex(self.refusal(self.url, "--cluster-name", "shop"), 'belongs to the cluster "sluice".*table=NAME')
        second = self.new_cluster(self.url + "_shop", "--cluster-name", "shop", size=1).start()
        for cluster in first, second:
            NodeClients(cluster.owner()).create_paused_queue()
        self.sql("CREATE TABLE {t}_orders (id int); UPDATE {t}_state SET layout = 2")
        self.assertRegex(self.refusal(self.url + "_orders"), "belongs to another program.*table=NAME")
        self.assertRegex(self.refusal(self.url), "has layout 2.*upgrade")
