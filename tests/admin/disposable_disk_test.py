# SPDX-License-Identifier: Apache-2.0
"""A single server that moves between empty disks, and buckets that protect their objects, against a mock of S3."""

import base64
import collections
import concurrent.futures
import http.client
import itertools
import json
import os
import pathlib
import re
import shutil
import signal
import threading
import time

from buckets import MockS3
from commands import NOWHERE, QUEUES, CommandTest
from pubsub import SOON, http_call, metric
from server import Server, Target, wait_until

RESTORE = "--backup-restore-if-empty"
DEBIAN_SERVICE = pathlib.Path(__file__).resolve().parents[2] / "packaging/debian/sluice.service"


class MockBucketCase(CommandTest):
    def setUp(self):
        super().setUp()
        self.bucket = MockS3()
        self.addCleanup(self.bucket.close)
        self.environment.update(self.bucket.environment)
        self.released = threading.Event()
        self.addCleanup(self.released.set)

    def start(self, name, *flags):
        server = Server(self.binary, self.folder / name, "--backup-to", self.bucket.url, *flags, environment=self.bucket.environment).start()
        self.addCleanup(server.kill)
        self.environment["SLUICE_SERVER"] = server.address
        self.server = server
        return server

    def start_with_task(self, name, *flags):
        self.start(name, *flags)
        self.paused_queue("q")
        self.add_task(name)
        return self.server

    def add_task(self, body, url=NOWHERE):
        task = {"httpRequest": {"url": url, "body": base64.b64encode(body.encode()).decode()}}
        return http_call(self.server, "POST", f"/v2/{QUEUES}/q/tasks", {"task": task})[0]

    def back_up(self, after=None):
        if after:
            self.call("POST", "/admin/v1/time:advance", {"by": after})
        return self.sluice("backup", self.bucket.url).stdout.split(self.bucket.url + "/")[1].strip()

    def restoring(self, name, *flags):
        """The words of a command that serves with the setting."""
        return "serve", "--listen", "127.0.0.1:0", "--data-dir", name, "--backup-to", self.bucket.url, RESTORE, *flags

    def hold(self, is_held):
        """Lets these requests hang until `released` is set. Returns an event that the first of them sets."""
        reached = threading.Event()

        def refuse(method, name):
            if is_held(method, name):
                reached.set()
                self.released.wait()
        self.bucket.refuse = refuse
        return reached


class LastBackup(MockBucketCase):
    def test_ten_moves_under_traffic_deliver_each_accepted_task_exactly_once(self):
        receiver = self.enterContext(Target(lambda _request: time.sleep(0.05) or 200))  # so that each stop meets open attempts
        accepted, numbers, flags = [], itertools.count(), (RESTORE, "--queues", "q", "--backup-interval", "1s")

        def produce():
            for number in numbers:
                try:
                    if self.add_task(str(number), receiver.url) != 200:
                        return
                except (OSError, http.client.HTTPException):
                    return
                accepted.append(str(number).encode())
        for move in range(10):
            self.start(f"disk-{move}", *flags)
            goal = len(accepted) + 30, receiver.count() + 5
            with concurrent.futures.ThreadPoolExecutor() as pool:
                producers = [pool.submit(produce) for _ in range(2)]
                try:
                    wait_until(lambda goal=goal: len(accepted) >= goal[0] and receiver.count() >= goal[1], SOON, self.server.output)
                finally:
                    self.server.stop()
                for producer in producers:
                    producer.result()
            shutil.rmtree(self.server.data_dir)
        self.start("disk-10", *flags)
        wait_until(lambda: not self.tasks("q"), 2 * SOON, self.server.output)
        deliveries = collections.Counter(receiver.bodies())
        self.assertEqual(set(accepted) - set(deliveries), set())
        self.assertEqual(set(deliveries.values()), {1})

    def test_it_adds_at_most_a_second_to_a_stop_when_little_has_changed(self):
        self.start_with_task("data")
        for _ in range(200):
            self.add_task(os.urandom(45_000).hex())
        times = []
        while min(times, default=1) >= 1:  # a busy machine delays some stops, but a wait in the server delays all
            self.assertLess(len(times), 5, times)
            self.back_up()
            self.add_task("one more")
            requests, begin = self.bucket.target.count(), time.monotonic()
            self.server.stop()
            times.append(time.monotonic() - begin)
            uploads = [len(each.body) for each in self.bucket.target.requests[requests:] if each.method == "PUT"]
            self.assertTrue(0 < len(uploads) < 10 and sum(uploads) < 5 << 20, uploads)
            self.start("data")

    def test_a_stop_gives_up_in_time_on_a_bucket_that_does_not_respond(self):
        servers = [self.start_with_task("s3", "--shutdown-grace", "0s", RESTORE)]
        newest = re.search(r"-(\d{8}T\d{6})Z", self.back_up())[1]
        self.hold(lambda _method, _name: True)
        self.bucket.url = "gs://backups/sluice"
        servers.append(self.start("gs", "--shutdown-grace", "0s"))
        begin = time.monotonic()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(Server.stop, servers))
        self.assertTrue(5 <= time.monotonic() - begin < 15, "the requests themselves would wait for 20 and 30 seconds")
        for server in servers:
            self.assertRegex(server.output(), f"ERROR last_backup_failed .*within 5s.*is only in {re.escape(server.data_dir)}")
        self.assertIn(f"since {newest}", re.sub("[-:]", "", servers[0].output()))

    def test_the_debian_service_waits_for_the_longest_stop(self):
        grace = int(re.search(r"--shutdown-grace.*?default:? (\d+)s", self.sluice("serve", "--help").stdout, re.DOTALL | re.IGNORECASE)[1])
        self.assertGreater(int(re.search(r"TimeoutStopSec=(\d+)", DEBIAN_SERVICE.read_text())[1]), 2 * grace + 10)

    def test_it_outlasts_errors_and_on_a_disposable_disk_a_slow_upload(self):
        self.start_with_task("first", "--shutdown-grace", "0s", RESTORE)
        self.back_up()
        self.add_task("late")
        delays, errors = [3, 3], [(503, "SlowDown")] * 2
        self.bucket.refuse = lambda method, _name: errors.pop() if errors else time.sleep(delays.pop()) if method == "PUT" and delays else None
        self.server.stop()
        self.assertIn("last_backup_slow", self.server.output())
        self.start("second", RESTORE)
        self.assertEqual(self.bodies("q"), ["first", "late"])

    def test_a_copy_that_holds_its_deliveries_writes_none(self):
        self.start_with_task("original").stop()
        before = dict(self.bucket.stored)
        self.start("copy", RESTORE, "--hold-deliveries")
        self.assertEqual(self.bodies("q"), ["original"])
        self.server.stop()
        self.assertEqual(self.bucket.stored, before)


class RestoreIfEmpty(MockBucketCase):
    def test_it_waits_for_the_bucket_and_survives_a_stop_or_a_crash_at_any_stage(self):
        self.start_with_task("first").stop()
        self.bucket.refuse = lambda _method, _name: (503, "SlowDown")
        process = self.spawn(*self.restoring("second"))
        wait_until(lambda: self.read("out").count("restore_waiting") > 5, SOON, lambda: self.read("out"))
        process.terminate()
        self.assertEqual(process.wait(SOON), 0)
        for how, code in (signal.SIGTERM, 0), (signal.SIGKILL, -signal.SIGKILL):
            pieces = itertools.count()
            reached = self.hold(lambda _method, name, pieces=pieces: "/pieces/" in name and next(pieces) > 1)
            process = self.spawn(*self.restoring("second"))
            self.assertTrue(reached.wait(SOON))
            process.send_signal(how)
            self.assertEqual(process.wait(SOON), code)
        self.released.set()
        self.start("second", RESTORE)
        self.assertEqual((self.bodies("q"), metric(self.server, "sluice_started_empty")), (["first"], 0))

    def test_it_never_replaces_data(self):
        self.start_with_task("data", RESTORE)
        self.assertIn("no_backup_to_restore", self.server.output())
        self.back_up()
        self.add_task("not backed up")
        self.server.kill()
        self.start("data", RESTORE)
        self.assertEqual(self.bodies("q"), ["data", "not backed up"])

    def test_it_takes_a_last_backup_that_arrives_during_the_download(self):
        self.start_with_task("old")
        self.back_up()
        reached = self.hold(lambda method, name: method == "GET" and "/pieces/" in name)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            new = pool.submit(self.start, "new", RESTORE)
            try:
                self.assertTrue(reached.wait(SOON))
                self.add_task("late")
                self.server.stop()
            finally:
                self.released.set()
            self.assertIn("restore_repeated", new.result().output())
        self.assertEqual(self.bodies("q"), ["late", "old"])

    def test_a_restore_from_before_the_old_server_stopped_is_outdated(self):
        old = self.start_with_task("old", "--virtual-time")
        self.back_up()
        self.assertIn("backup_restored", self.sluice("serve", "--listen", old.address, *self.restoring("early")[3:], code=1).stderr)
        self.sluice("restore", self.bucket.url, "by-hand")
        self.add_task("late")
        self.call("POST", "/admin/v1/time:advance", {"by": "1m"})
        old.stop()
        for name in "early", "by-hand":
            self.assertRegex(self.sluice(*self.restoring(name), code=2).stderr, f"{name} is outdated.*move .*{name} aside")
        self.start("early", RESTORE, "--hold-deliveries").stop()
        self.start("by-hand")
        wait_until(lambda: "data_outdated" in self.server.output(), SOON, self.server.output)

    def test_an_old_disk_is_outdated_once_a_replacement_has_run(self):
        self.start_with_task("old", RESTORE).stop()
        self.start("new", RESTORE, "--virtual-time")
        self.back_up("1m")
        self.server.stop()
        self.assertIn("old is outdated", self.sluice(*self.restoring("old"), code=2).stderr)
        listed = [json.loads(line)["time"] for line in self.sluice("restore", self.bucket.url, "--list", "--json").stdout.splitlines()]
        self.assertEqual(listed, sorted(listed))
        self.start("new", RESTORE)
        self.back_up()
        self.assertNotIn("data_outdated", self.server.output())

    def test_it_refuses_a_damaged_backup_and_wrong_credentials(self):
        self.start_with_task("first", "--virtual-time")
        earlier = self.back_up()
        newest = self.back_up("1m")
        self.server.kill()
        self.bucket.stored[newest].content += b" "
        self.assertRegex(self.sluice(*self.restoring("second"), code=4).stderr, f"{newest}, is damaged.*sluice restore")
        self.bucket.refuse = lambda _method, _name: (403, "InvalidAccessKeyId")
        self.assertIn("credentials were refused", self.sluice(*self.restoring("second"), code=1).stderr)
        self.bucket.refuse = lambda _method, _name: None
        self.sluice("restore", f"{self.bucket.url}/{earlier}", "second")
        self.start("second", RESTORE)
        self.assertEqual(self.bodies("q"), ["first"])

    def test_it_refuses_to_choose_between_copies_that_ran_at_once(self):
        original = self.start_with_task("original")
        generation = self.back_up().split("/")[0]
        self.start("copy", RESTORE).stop()
        original.stop()
        self.assertRegex(self.sluice(*self.restoring("next"), code=2).stderr, f"overlap.*sluice restore --from.*{generation}")
        self.sluice("restore", self.bucket.url, "next", code=2)
        self.sluice("restore", self.bucket.url, "next", "--from", generation)
        self.start("next", RESTORE)
        self.add_task("next")
        self.server.stop()
        self.sluice("restore", self.bucket.url, "last")  # the overlap is no longer one of the newest generation
        self.start("last")
        self.assertEqual(self.bodies("q"), ["next", "original"])

    def test_a_server_that_started_empty_by_mistake_is_reported_and_supersedes_nothing(self):
        self.start_with_task("original").stop()
        self.bucket.refuse = lambda _method, _name: (403, "AccessDenied")
        self.start("mistake").stop()  # it could not look at the bucket yet
        self.bucket.refuse = lambda _method, _name: None
        self.start("mistake")
        wait_until(lambda: metric(self.server, "sluice_started_empty") == 1, SOON, self.server.output)
        self.server.stop()
        self.assertRegex(self.sluice(*self.restoring("next"), code=2).stderr, "several servers.*sluice restore --from")

    def test_a_shard_restores_only_its_own_data(self):
        unused = self.environment["SLUICE_SERVER"]  # a port that refuses the polls of the shard

        def shard(name):
            shards = {"version": 1, "secret_file": str(self.write("secret", "x" * 32)), "list": [{"name": name, "addresses": [unused]}]}
            return "--shard", name, "--config", str(self.write(f"{name}.yaml", json.dumps({"shards": shards})))
        self.start("shop", *shard("shop")).stop()
        self.assertIn("the shard shop, but this is the shard mail", self.sluice(*self.restoring("mail", *shard("mail")), code=2).stderr)
        self.assertIn("not a shard", self.sluice(*self.restoring("alone"), code=2).stderr)
        self.assertIn("backup_restored", self.start("shop-2", RESTORE, *shard("shop")).output())
        for name, expected in ("mail", 0), ("shop", 1):
            self.start(f"empty-{name}", *shard(name))
            wait_until(lambda: "backup_written" in self.server.output(), SOON, self.server.output)
            self.assertEqual(metric(self.server, "sluice_started_empty"), expected)


class History(MockBucketCase):
    def test_the_first_backup_of_each_hour_is_kept_for_a_day(self):
        self.start("data", "--virtual-time", "--backup-keep", "1")
        for _ in range(30):
            self.back_up("1h")
            self.back_up()
        hours = [name.rpartition("/")[2][11:22] for name in self.bucket.names("backups")]
        firsts = {}
        for name in re.findall(r"backup_written .*/sluice/(\S*json)", self.server.whole_output()):
            firsts.setdefault(name.rpartition("/")[2][11:22], name)
        self.assertLessEqual(set(list(firsts.values())[-25:]), set(self.bucket.names("backups")))
        self.assertLessEqual(len(hours), 25 + 2 + 1, "with two daily backups and the newest one")

    def test_a_retention_policy_delays_removals_without_failing_a_backup(self):
        self.start_with_task("data", "--virtual-time", "--backup-keep", "1")
        self.back_up()
        is_locked, locked = lambda _name: True, []
        self.bucket.refuse = lambda method, name: (403, "AccessDenied") if method != "GET" and name in self.bucket.stored and is_locked(name) else None
        for _ in range(4):
            self.add_task("x")
            locked.append(self.back_up())
        self.back_up("2h")
        self.assertEqual([metric(self.server, f"sluice_backup_{name}") for name in ("failed", "removal_failed")], [0, 1])
        self.assertEqual(self.server.whole_output().count("backup_removal_failed"), 1)
        self.assertNotIn("credentials", self.server.whole_output())

        is_locked, pieces = {locked[0]}.__contains__, set(self.bucket.names("pieces"))
        self.back_up()
        self.back_up("2h")
        self.assertEqual(set(locked) & set(self.bucket.stored), {locked[0]})
        self.assertTrue(pieces - set(self.bucket.stored))
        self.sluice("restore", f"{self.bucket.url}/{locked[0]}", "--verify")
        is_locked = set().__contains__
        self.back_up()
        self.assertEqual(metric(self.server, "sluice_backup_removal_failed"), 0)

    def test_an_upload_whose_response_was_lost_counts_although_its_retry_is_refused(self):
        self.start_with_task("data")
        self.back_up()
        self.add_task("x")
        respond = self.bucket.respond
        self.bucket.refuse = lambda method, name: (403, "AccessDenied") if method == "PUT" and name in self.bucket.stored else None
        lost = [(500, {}, b"")]

        def lose_a_response(request):
            response = respond(request)
            return lost.pop() if lost and request.method == "PUT" else response
        self.bucket.target.answer = lose_a_response
        self.back_up()
        self.assertEqual(lost, [])

    def test_archived_objects_are_replaced(self):
        self.start_with_task("data", "--virtual-time")
        self.back_up()
        for storage_class, folder in ("GLACIER", "pieces"), ("DEEP_ARCHIVE", "backups"):
            for name in self.bucket.names(folder):
                self.bucket.stored[name].storage_class = storage_class
            error = self.sluice("restore", self.bucket.url, "--verify", code=1).stderr
            self.assertTrue("archive storage class" in error and "credentials" not in error, error)
            count = self.server.whole_output().count("backup_written")
            self.call("POST", "/admin/v1/time:advance", {"by": "5m"})
            wait_until(lambda count=count: self.server.whole_output().count("backup_written") > count, SOON, self.server.output)
            self.sluice("restore", self.bucket.url, "--verify")

    def test_a_restore_outlasts_more_errors_than_a_backup_and_shows_that_it_waits(self):
        self.start_with_task("data").stop()
        keys, errors = json.dumps({"AccessKeyId": "id", "SecretAccessKey": "secret"}).encode(), [(503, "SlowDown")] * 2
        busy = [(429, {}, b"")] * 3
        agent = self.enterContext(Target(lambda _request: busy.pop() if busy else (200, {}, keys)))
        self.environment.update(AWS_ACCESS_KEY_ID="", AWS_SECRET_ACCESS_KEY="", AWS_CONTAINER_CREDENTIALS_FULL_URI=agent.url)
        self.bucket.refuse = lambda _method, _name: errors.pop() if errors else None
        self.assertEqual(self.sluice("restore", self.bucket.url, "restored").stderr.count("retrying for up to 5 minutes"), 5)
