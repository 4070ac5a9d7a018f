# SPDX-License-Identifier: Apache-2.0
"""The table of a journal in use: retention, locks, notifications, PgBouncer, and the layouts of earlier versions."""

import os
import pathlib
import re
import socket
import struct
import time

from cluster_case import NodeClients, PostgresCase
from journal_driver import RECORD_BYTES_MAX, Driver
from pgbouncer import pgbouncer
from postgres import DATABASE, JOURNAL_USER, Postgres
from server import READY_SECONDS, wait_until

RELEASED = pathlib.Path(__file__).resolve().parents[1] / "released"
TOPIC = "/v1/projects/released/topics/kept"  # unlike a task, it never expires


def table_of(dump):
    return dump.stem.replace("-", "_")


class RawClient:
    """Speaks PostgreSQL's protocol, so that it can freeze at an exact point. It never reads."""

    def __init__(self, port):
        self.socket = socket.create_connection(("127.0.0.1", port))
        self.send(b"", struct.pack(">i", 3 << 16) + f"user\0{JOURNAL_USER}\0database\0{DATABASE}\0\0".encode())

    def send(self, kind, body):
        self.socket.sendall(kind + struct.pack(">i", 4 + len(body)) + body)

    def execute_without_sync(self, statement):
        self.send(b"P", b"\0" + statement.encode() + bytes(3))
        self.send(b"B", bytes(8))
        self.send(b"E", bytes(5))


class PostgresTableTest(PostgresCase):
    def open(self):
        driver = Driver(self.url)
        self.addCleanup(driver.close)
        return driver

    def raw_client(self):
        client = RawClient(self.database.port)
        self.addCleanup(client.socket.close)
        return client

    def test_frozen_clients_hold_no_lock(self):
        journal = self.open()
        journal.ask(f"append 6 {RECORD_BYTES_MAX}")
        self.raw_client().execute_without_sync(f"CALL {self.table}_append(-1, now(), 'frozen', NULL)")
        self.raw_client().execute_without_sync(f"CALL {self.table}_read(-1, now(), 0, NULL)")
        self.await_sql("SELECT count(*) FROM {t}", "7")
        self.await_sql("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'ClientWrite'", "1")
        self.sql("BEGIN; LOCK {t}, {t}_state NOWAIT; COMMIT")
        self.assertEqual(journal.ask("append 1 1"), "8")

    def test_appends_wait_for_those_of_the_previous_release_but_not_for_maintenance(self):
        journal, other = self.open(), self.raw_client()
        locks = "SELECT count(*) FROM pg_locks WHERE relation = '{t}_state'::regclass AND "
        other.send(b"Q", f"BEGIN; LOCK {self.table}_state IN SHARE UPDATE EXCLUSIVE MODE\0".encode())  # as REINDEX CONCURRENTLY does
        self.await_sql(locks + "granted", "1")
        self.assertEqual(journal.ask("append 1 1"), "1")
        other.send(b"Q", f"LOCK {self.table}_state IN SHARE ROW EXCLUSIVE MODE\0".encode())
        self.await_sql(locks + "granted", "2")
        self.assertRegex(journal.ask("append 1 1"), "UNAVAILABLE.*lock timeout")

    def test_a_fetch_that_was_under_way_when_the_reader_moved_is_discarded(self):
        journal, other = self.open(), self.raw_client()
        journal.ask("append 20 3")
        locks = "SELECT count(*) FROM pg_locks WHERE relation = '{t}'::regclass AND "
        other.send(b"Q", f"BEGIN; LOCK {self.table}\0".encode())
        self.await_sql(locks + "granted", "1")
        journal.ask("from 0")
        self.await_sql(locks + "NOT granted", "1")
        journal.ask("from 10")
        other.send(b"Q", b"COMMIT\0")
        self.assertEqual(journal.ask("until 20"), "20")

    def test_a_node_that_may_not_replace_the_procedures_prints_the_sql(self):
        self.open()
        self.database.query(f"CREATE OR REPLACE PROCEDURE sluice.{self.table}_begin() LANGUAGE plpgsql AS 'BEGIN COMMIT; END';"
                            f"ALTER PROCEDURE sluice.{self.table}_begin OWNER TO postgres")
        cluster = self.start_cluster(1)
        wait_until(lambda: "cannot replace the outdated procedures" in cluster.owner().whole_output(), READY_SECONDS, cluster.output)
        self.database.query(re.search(r"(?ms)^BEGIN;.*^COMMIT;", cluster.owner().whole_output())[0])
        second = cluster.add()
        cluster.start()
        self.assertNotIn("outdated procedures", second.whole_output())

    def test_an_empty_search_path_on_pooled_connections_is_harmless(self):
        with pgbouncer(self.database, "transaction") as address:
            cluster = self.new_cluster(self.url.replace(self.database.address, address), size=1)
            for name in "first", "second":
                self.database.run("pg_dump", "--schema-only", "--dbname", f"postgres://{JOURNAL_USER}@{address}/{DATABASE}",
                                  "--exclude-table=*.*")
                self.assertEqual(cluster.start().owner().http("PUT", f"/v1/projects/p/topics/{name}", {})[0], 200)
            self.assertNotIn("WARN journal", cluster.output())
            cluster.close()

    def test_rollback_leaves_no_gap(self):
        journal = self.open()
        self.sql("ALTER TABLE {t} ADD CHECK (length(record) <> 13)")
        self.assertEqual(journal.ask("append 1 1"), "1")
        self.assertRegex(journal.ask("append 1 13"), "UNAVAILABLE.*check constraint")
        self.assertEqual(journal.ask("append 1 1"), "2")

    def test_reader_is_notified_and_also_finds_records_without_that(self):
        writer, reader = self.open(), self.open()
        reader.ask("from 0")
        began = time.monotonic()
        for end in range(1, 41):
            self.assertEqual(writer.ask("append 1 1"), reader.ask(f"until {end}"))
        self.assertLess(time.monotonic() - began, 10, "polling alone takes 20 s")
        self.sql("INSERT INTO {t} VALUES (40, now(), 0, 'silent')")
        self.assertEqual(reader.ask("until 41"), "41")

    def test_retention_empties_whole_segments_and_waits_for_other_readers(self):
        cluster = self.new_cluster(self.url, "--cluster-lease", "500ms", "--cluster-retention", "5s", size=2).start()
        NodeClients(cluster.owner()).create_paused_queue().create_task(body := os.urandom(90_000))
        dump = self.raw_client()
        dump.send(b"Q", f"BEGIN; LOCK {self.table} IN ACCESS SHARE MODE\0".encode())  # as pg_dump does
        self.await_output(cluster.owner(), "old records are deleted later")
        NodeClients(cluster.owner()).create_task(b"")
        self.assertEqual(self.sql("SELECT min(record_offset) FROM {t}"), "0")
        dump.socket.close()

        self.await_sql("SELECT min(record_offset) > 0 AND max(length(record)) < 90000 FROM {t}", "t")
        self.await_sql("SELECT segment FROM {t} ORDER BY record_offset DESC LIMIT 1", "0")  # the ring has closed
        self.assertEqual(self.sql("SELECT count(*) = max(record_offset) - min(record_offset) + 1, "
                                  "now() - min(appended_at) > '4s' FROM {t}"), "t|t")
        self.assertLess(int(self.sql("SELECT pg_table_size('{t}_segment_0')")), len(body))
        self.addCleanup(self.database.query, f"ALTER ROLE {JOURNAL_USER} CONNECTION LIMIT -1")
        self.database.query(f"ALTER ROLE {JOURNAL_USER} CONNECTION LIMIT 0")
        wait_until(lambda: "deleted over the main connection" in cluster.output(), READY_SECONDS, cluster.output)
        first = f"SELECT min(record_offset) FROM sluice.{self.table}"
        self.database.await_result(f"SELECT ({first}) > {self.database.query(first)}", "t")
        self.database.query(f"ALTER ROLE {JOURNAL_USER} CONNECTION LIMIT -1")
        cluster.owner().stop()
        self.assertEqual(NodeClients(cluster.start().owner()).task_bodies(), [b"", body])

    def test_pgbouncer_in_each_pool_mode(self):
        for mode in "session", "transaction", "statement":
            with self.subTest(mode), pgbouncer(self.database, mode) as address:
                cluster = self.new_cluster(f"{self.url}_{mode}".replace(self.database.address, address), size=2).start()
                NodeClients(cluster.owner()).create_paused_queue().create_task(mode.encode())
                cluster.owner().stop()
                self.assertEqual(NodeClients(cluster.owner()).task_bodies(), [mode.encode()])
                self.assertNotIn("WARN journal", cluster.output())
                cluster.close()

    def make_dump(self, dump):
        with Postgres() as database:
            node = self.new_cluster(database.journal_url(table_of(dump)), size=1).start().owner()
            node.http("PUT", TOPIC, {})
            node.stop()
            text = database.run("pg_dump", "--no-owner", "--no-privileges")
        dump.write_text(re.sub(r"(?m)^(--( Name:.*| Data for.*| Dumped.*| Postgre.*)?|\\(un)?restrict.*|CREATE SCHEMA.*|)\n", "", text + "\n"))

    def test_layouts_of_earlier_versions_are_continued(self):
        if name := os.environ.get("SLUICE_MAKE_DUMP"):
            self.make_dump(RELEASED / name)
        dumps = sorted(RELEASED.glob("postgres-layout-*.sql"))
        self.assertTrue(dumps)
        for dump in dumps:
            self.database.query(dump.read_text(), JOURNAL_USER)
            owner = self.new_cluster(self.database.journal_url(table_of(dump)), size=1).start().owner()
            self.assertEqual(owner.http("GET", TOPIC)[0], 200)
            self.assertEqual(owner.http("DELETE", TOPIC)[0], 200)

        # The nodes have replaced the procedures.
        self.open()
        routines = "SELECT replace(prosrc, '{0}', '') FROM pg_proc WHERE proname ~ '^{0}_[a-z]+$' ORDER BY proname"
        self.assertEqual(*(self.sql(routines.format(table)).split() for table in (self.table, table_of(dumps[-1]))))
