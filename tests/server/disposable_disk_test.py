# SPDX-License-Identifier: Apache-2.0
"""A single server that moves between empty disks, and buckets that protect their objects, against a mock of S3."""

import base64
import collections
import concurrent.futures
import datetime
import hashlib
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
from ports import free_ports
from pubsub import SOON, http_call, metric
from server import Server, Target, stop_gracefully, wait_until

RESTORE = "--backup-restore-if-empty"
HOLD = "--hold-deliveries"
MISSING = "sluice_work_missing_timestamp_seconds"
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

    def generations(self):
        return {name.split("/")[0] for name in self.bucket.names("backups")}

    def newest_manifest(self):
        return json.loads(self.bucket.stored[self.bucket.names("backups")[-1]].content)

    def replace_newest_manifest(self, manifest):
        name = self.bucket.names("backups")[-1]
        stored = self.bucket.stored.pop(name)
        stored.content = json.dumps(manifest).encode()
        self.bucket.stored[f"{name.rpartition('-')[0]}-{hashlib.sha256(stored.content).hexdigest()[:16]}.json"] = stored

    def is_reported(self, server=None):
        """Whether the server says that work may be missing. Its log, its metric and its API must agree."""
        server = server or self.server
        group = http_call(server, "GET", "/admin/v1/nodes")[1]["groups"][0]
        is_reported = metric(server, MISSING) > 0
        self.assertEqual(("work_missing_since" in group, "WARN work_may_be_missing" in server.whole_output()), (is_reported, is_reported))
        return is_reported

    def refuse_backups(self):
        """Until `refuse` is replaced, a server can take over, but cannot complete a backup."""
        self.bucket.refuse = lambda method, name: (403, "AccessDenied") if method == "PUT" and "/backups/" in name else None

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
            if len(times) == 1:  # After a restart, the store may rewrite its tables, and then more has changed.
                self.assertTrue(0 < len(uploads) < 10 and sum(uploads) < 5 << 20, uploads)
            self.start("data")

    def test_a_stop_gives_up_in_time_on_a_bucket_that_does_not_respond(self):
        servers = [self.start_with_task("s3", "--shutdown-grace", "0s")]
        newest = re.search(r"-(\d{8}T\d{6})Z", self.back_up())[1]
        self.hold(lambda _method, _name: True)
        self.bucket.url = "gs://backups/sluice"
        servers.append(self.start("gs", "--shutdown-grace", "0s"))
        begin = time.monotonic()
        self.assertEqual(stop_gracefully([server.process for server in servers]), [1, 1])
        self.assertTrue(5 <= time.monotonic() - begin < 15, "the requests themselves would wait for 20 and 30 seconds")
        for server in servers:
            self.assertRegex(server.output(), f"ERROR last_backup_failed .*within 5s.*is only in {re.escape(server.data_dir)}")
        self.assertIn(f"since {newest}", re.sub("[-:]", "", servers[0].output()))

    def test_the_debian_service_waits_for_the_longest_stop(self):
        grace = int(re.search(r"--shutdown-grace.*?default:? (\d+)s", self.sluice("serve", "--help").stdout, re.DOTALL | re.IGNORECASE)[1])
        self.assertGreater(int(re.search(r"TimeoutStopSec=(\d+)", DEBIAN_SERVICE.read_text())[1]), 2 * grace + 10)

    def test_on_a_disposable_disk_it_outlasts_an_outage_beyond_the_time_limit(self):
        self.start_with_task("first", "--shutdown-grace", "0s", RESTORE)
        back_at = time.monotonic() + 6
        self.bucket.refuse = lambda _method, _name: (503, "SlowDown") if time.monotonic() < back_at else None
        self.server.stop()
        self.assertRegex(self.server.output(), "WARN last_backup_slow .*SlowDown.*keeps trying until.*second signal")
        self.start("second", RESTORE)
        self.assertEqual((self.bodies("q"), self.is_reported()), (["first"], False))

    def test_it_outlasts_a_conflict(self):
        self.start_with_task("first", RESTORE)
        self.back_up()
        self.add_task("late")
        errors = [(409, "OperationAborted")]
        self.bucket.refuse = lambda method, name: errors.pop() if errors and method == "PUT" and "/backups/" in name else None
        self.server.stop()
        self.assertEqual(errors, [])
        self.start("second", RESTORE)
        self.assertEqual((self.bodies("q"), self.is_reported()), (["first", "late"], False))

    def test_it_uses_new_keys_if_the_cached_keys_are_revoked(self):
        file = self.folder / "credentials"
        file.write_text("[default]\naws_access_key_id = old\naws_secret_access_key = made-up\n")
        self.bucket.environment.update(AWS_SHARED_CREDENTIALS_FILE=str(file), AWS_ACCESS_KEY_ID="", AWS_SECRET_ACCESS_KEY="")
        self.start("first", RESTORE)
        wait_until(lambda: "backup_written" in self.server.output(), SOON, self.server.output)
        self.paused_queue("q")
        self.add_task("first")
        valid_id = "old"

        def respond(request):
            if f"Credential={valid_id}/" in request.header("Authorization"):
                return self.bucket.respond(request)
            return status, {}, f"<Error><Code>{code}</Code></Error>".encode()
        self.bucket.target.answer = respond
        for refusal in (400, "ExpiredToken"), (400, "InvalidToken"), (403, "AccessDenied"), (403, "InvalidAccessKeyId"):
            self.back_up()  # with the keys of the previous round
            status, code = refusal
            self.add_task(code)
            file.write_text(file.read_text().replace(valid_id, code))
            valid_id = code
        self.server.stop()
        self.start("second", RESTORE)
        self.assertEqual(self.bodies("q"), ["AccessDenied", "ExpiredToken", "InvalidAccessKeyId", "InvalidToken", "first"])

    def test_it_keeps_its_keys_if_a_request_is_denied_while_their_source_is_down(self):
        keys = json.dumps({"AccessKeyId": "id", "SecretAccessKey": "made-up", "Token": "made-up"}).encode()
        source = self.enterContext(Target(lambda _: (200, {}, keys)))
        self.bucket.environment.update(AWS_CONTAINER_CREDENTIALS_FULL_URI=source.url, AWS_ACCESS_KEY_ID="", AWS_SECRET_ACCESS_KEY="",
                                       AWS_SHARED_CREDENTIALS_FILE=str(self.folder / "absent"))
        self.start_with_task("first", RESTORE)
        self.back_up()
        self.add_task("late")
        source.answer = lambda _: 503
        errors = [(403, "AccessDenied")]
        self.bucket.refuse = lambda method, _name: errors.pop() if errors and method == "PUT" else None
        self.server.stop()
        self.assertEqual(errors, [])
        source.answer = lambda _: (200, {}, keys)
        self.start("second", RESTORE)
        self.assertEqual(self.bodies("q"), ["first", "late"])

    def test_a_refused_piece_ends_the_uploads_that_wait_beside_it(self):
        self.start_with_task("data", RESTORE)
        self.back_up()
        for name in self.bucket.names("pieces"):
            del self.bucket.stored[name]
        manifests, refusal = self.bucket.names("backups"), []

        def refuse(method, name):
            if method == "PUT" and "/pieces/" in name:
                return refusal.pop() if refusal else (503, "SlowDown")
        self.bucket.refuse = refuse
        self.server.process.terminate()
        wait_until(lambda: "last_backup_slow" in self.server.output(), SOON, self.server.output)
        refusal.append((403, "AccessDenied"))
        self.assertEqual(self.server.process.wait(SOON), 1)
        self.assertRegex(self.server.output(), "the last backup failed, .*AccessDenied")
        self.assertEqual((self.server.whole_output().count("last_backup_slow"), self.bucket.names("backups")), (1, manifests))

    def test_on_a_disposable_disk_a_second_signal_or_a_refusal_ends_it_with_an_error(self):
        self.start_with_task("data", RESTORE)
        self.hold(lambda _method, _name: True)
        self.server.process.terminate()
        wait_until(lambda: "last_backup_slow" in self.server.output(), SOON, self.server.output)
        self.server.process.terminate()
        self.assertEqual(self.server.process.wait(SOON), 1)
        self.refuse_backups()
        for flags in [RESTORE], []:
            self.start("data", *flags).process.terminate()
            self.assertEqual(self.server.process.wait(SOON), 1)
        self.assertEqual(self.server.whole_output().count("ERROR last_backup_failed"), 2)
        self.assertRegex(self.server.whole_output(), "sluice: the last backup failed, .* is only in .*AccessDenied")


class HeldServer(MockBucketCase):
    def setUp(self):
        super().setUp()
        self.start_with_task("original", RESTORE, "--topics", "orders:billing")
        self.sluice("publish", "orders", "hello")
        self.server.stop()

    def test_a_copy_that_is_only_read_leaves_no_trace(self):
        before = dict(self.bucket.stored)
        self.start("copy", RESTORE, HOLD, "--queues", "declared")
        self.assertEqual(self.bodies("q"), ["original"])
        for words in ("queues", "list"), ("keys", "list", "q"), ("explain", "queues/q"), ("tasks", "export", "q"), ("subscriptions", "list"), ("jobs", "list"):
            self.sluice(*words)
        self.assertTrue(self.call("POST", "/v1/projects/local/subscriptions/billing:pull", {"maxMessages": 1})["receivedMessages"])
        self.assertEqual(http_call(self.server, "POST", f"/v2/{QUEUES}", {"name": f"{QUEUES}/q"})[0], 409)
        self.assertIn("nothing has changed", self.sluice("backup", self.bucket.url, code=1).stderr)
        self.assertFalse(self.is_reported())
        self.server.stop()
        self.assertEqual(self.bucket.stored, before)

    def test_each_kind_of_change_survives_the_restart_that_ends_the_hold(self):
        def acknowledge():
            [message] = self.call("POST", "/v1/projects/local/subscriptions/billing:pull", {"maxMessages": 1})["receivedMessages"]
            self.call("POST", "/v1/projects/local/subscriptions/billing:acknowledge", {"ackIds": [message["ackId"]]})
        for number, change in enumerate([
                lambda: self.sluice("tasks", "create", "q", NOWHERE, "--header", "Sluice-Key: acme"), lambda: self.add_task("held"),
                lambda: self.sluice("keys", "erase", "q", "acme", "--yes"), acknowledge]):
            self.start(f"held-{number}", RESTORE, HOLD)
            change()
            self.back_up()
            self.server.stop()
            self.assertNotIn("held_copy", self.newest_manifest())
        self.start("next", RESTORE)
        self.assertEqual((self.bodies("q"), self.backlog("billing")), (["held", "original"], 0))
        self.assertEqual((self.is_reported(), len(self.generations())), (False, 1))

    def test_a_change_is_acknowledged_only_once_a_successor_would_miss_it(self):
        self.start("held", RESTORE, HOLD)
        self.bucket.refuse = lambda method, _name: (403, "AccessDenied") if method == "PUT" else None
        task = {"task": {"name": f"{QUEUES}/q/tasks/a", "httpRequest": {"url": NOWHERE}}}
        for _ in range(2):
            status, response = http_call(self.server, "POST", f"/v2/{QUEUES}/q/tasks", task)
            self.assertEqual(status, 503)
            self.assertRegex(response["error"]["message"], "cannot record .* takes over.*AccessDenied")
        self.refuse_backups()
        self.assertEqual(self.add_task("held"), 200)
        self.server.kill()
        self.start("next", RESTORE)
        self.assertTrue(self.is_reported())

    def test_any_other_held_server_writes_nothing_and_warns_at_its_start_and_stop(self):
        self.sluice("restore", self.bucket.url, "by-hand")
        before = dict(self.bucket.stored)
        for name in "by-hand", "original":
            self.start(name, RESTORE, HOLD)
            self.assertEqual(self.add_task("held"), 200)
            self.server.stop()
            self.assertRegex(self.server.output(), "(?s)backups_held .*only on this disk.* stopping .*backups_held .*only on this disk")
        self.assertEqual(self.bucket.stored, before)


class Rehearsal(MockBucketCase):
    """A held copy that restores itself while production runs, and is then changed."""

    def setUp(self):
        super().setUp()
        self.production = self.start_with_task("production", RESTORE)
        self.original = self.back_up().split("/")[0]
        self.copy = self.start("copy", RESTORE, HOLD)
        self.assertEqual(self.add_task("rehearsal"), 200)
        self.rehearsal = self.back_up().split("/")[0]

    def manifests(self, generation):
        return [json.loads(self.bucket.stored[name].content) for name in self.bucket.names("backups") if name.startswith(generation)]

    def let_production_outlive_the_copy(self):
        self.copy.stop()
        self.server = self.production
        self.add_task("later")
        self.production.stop()

    def let_the_copy_outlive_production(self):
        """Outdated data is detected by the times in the backups' names, so the copy stops in a later second."""
        self.production.stop()
        second = int(time.time())
        wait_until(lambda: int(time.time()) > second, SOON, lambda: "the clock stands still")
        self.copy.stop()

    def test_only_the_backups_of_the_copy_are_marked(self):
        self.assertTrue(self.is_reported(self.copy))
        self.let_production_outlive_the_copy()
        self.assertEqual({(each.get("held_copy"), each["last"]) for each in self.manifests(self.rehearsal)}, {(True, False)})
        self.assertEqual({each.get("held_copy") for each in self.manifests(self.original)}, {None})

    def test_a_successor_ignores_it_if_production_has_a_later_backup(self):
        self.let_production_outlive_the_copy()
        self.start("next", RESTORE)
        self.assertEqual((self.bodies("q"), self.is_reported()), (["later", "production"], True))
        self.assertIn(f"WARN held_copy_ignored generation={self.rehearsal} ", self.server.whole_output())
        self.server.stop()
        self.start("last", RESTORE)
        self.assertEqual((self.bodies("q"), self.is_reported()), (["later", "production"], False))
        self.sluice("restore", self.bucket.url, "--from", self.rehearsal, "--verify")

    def test_a_restore_of_its_backup_is_reported(self):
        self.production.kill()
        self.copy.stop()
        self.assertRegex(self.sluice("restore", self.bucket.url, "by-hand").stderr, "hold_deliveries .*work may be missing.*--from")
        self.assertTrue(self.is_reported(self.start("next", RESTORE)))
        self.assertIn(f"WARN held_copy_restored generation={self.rehearsal} ", self.server.whole_output())
        since = self.manifests(self.rehearsal)[-1]["missing_since"]
        self.assertIn(since, [each["time"] for each in self.manifests(self.original)])
        self.assertIn(f"work_may_be_missing since={since} ", self.server.whole_output())

    def test_its_changes_survive_if_production_had_crashed(self):
        self.production.kill()
        self.copy.stop()
        self.start("next", RESTORE)
        self.assertEqual(self.bodies("q"), ["production", "rehearsal"])
        self.server.stop()
        self.assertLessEqual({self.original, self.rehearsal}, self.generations())

    def test_a_copy_that_was_released_is_no_rehearsal(self):
        self.copy.stop()
        self.start("copy", RESTORE).stop()
        self.production.stop()
        self.assertNotIn("held_copy", self.manifests(self.rehearsal)[-1])
        self.assertIn("overlap", self.sluice(*self.restoring("next"), code=2).stderr)

    def test_a_restore_by_hand_refuses_to_choose(self):
        self.let_production_outlive_the_copy()
        self.assertIn("overlap", self.sluice("restore", self.bucket.url, "next", code=2).stderr)
        self.sluice("restore", self.bucket.url, "next", "--from", self.original)
        self.start("next", RESTORE)
        self.assertEqual(self.bodies("q"), ["later", "production"])

    def test_starts_are_refused_if_the_copy_has_the_later_backup(self):
        self.let_the_copy_outlive_production()
        self.assertIn("overlap", self.sluice(*self.restoring("next"), code=2).stderr)
        self.assertIn("production is outdated", self.sluice(*self.restoring("production"), code=2).stderr)

    def test_refusals_name_the_hold_and_how_to_continue(self):
        self.let_the_copy_outlive_production()
        for words in self.restoring("next"), ("restore", self.bucket.url, "by-hand"):
            self.assertRegex(self.sluice(*words, code=2).stderr, rf"--from.*{self.rehearsal} \([^)]*hold_deliveries")
        self.assertRegex(self.sluice(*self.restoring("production"), code=2).stderr, "start once without.*hold_deliveries")
        self.start("production").stop()
        self.start("next", RESTORE)
        self.assertEqual(self.bodies("q"), ["production"])


class Succession(MockBucketCase):
    def test_a_crash_is_reported_for_a_day_with_the_time_of_the_backup(self):
        self.start_with_task("first", RESTORE)
        backup_time = json.loads(self.bucket.stored[self.back_up()].content)["time"]
        self.server.kill()
        [old] = self.generations()
        for _ in range(2):  # a restart on the same disk does not end the report
            self.start("second", RESTORE, "--virtual-time")
            self.assertTrue(self.is_reported())
            self.back_up()
            self.server.stop()
        self.assertEqual(re.findall(r"work_may_be_missing since=(\S*)", self.server.whole_output()), [backup_time])
        self.assertRegex(self.server.whole_output(), f"other_generations_kept .*generations={old} ")
        self.assertEqual(len(self.generations()), 2)
        self.start("second", RESTORE, "--virtual-time")
        for by, expected in ("23h", datetime.datetime.fromisoformat(backup_time).timestamp()), ("1h", 0):
            self.call("POST", "/admin/v1/time:advance", {"by": by})
            self.assertAlmostEqual(metric(self.server, MISSING), expected, delta=1)

    def test_a_server_that_is_killed_before_its_first_backup_is_reported(self):
        def crash_early(name, successor):
            self.refuse_backups()
            self.start(name, RESTORE).kill()
            self.bucket.refuse = lambda _method, _name: None
            self.assertTrue(self.is_reported(self.start(successor, RESTORE)), successor)
            self.server.stop()
        crash_early("without-backups", "a")
        crash_early("restored", "b")
        crash_early("b", "c")
        self.start("d", RESTORE).stop()
        crash_early("replacement", "d")
        self.assertFalse(self.is_reported(self.start("e", RESTORE)))

    def test_a_restore_by_hand_reports_a_crash_unless_an_earlier_backup_was_chosen(self):
        self.start_with_task("first", RESTORE, "--virtual-time")
        earlier = self.back_up()
        self.back_up("1m")
        self.server.kill()
        self.refuse_backups()
        for name, source, expected in ("earlier", f"{self.bucket.url}/{earlier}", False), ("newest", self.bucket.url, True):
            self.sluice("restore", source, name)
            self.assertEqual(self.is_reported(self.start(name, RESTORE)), expected)

    def test_a_server_without_the_setting_shows_whether_it_has_stopped(self):
        self.start_with_task("first", RESTORE).stop()
        self.start("first").stop()
        self.assertFalse(self.is_reported(self.start("second", RESTORE)))
        self.server.stop()
        count = self.server.whole_output().count("backup_written")
        self.start("second")
        wait_until(lambda: self.server.whole_output().count("backup_written") > count, SOON, self.server.output)
        self.server.kill()
        self.assertTrue(self.is_reported(self.start("third", RESTORE)))

    def test_a_backup_of_an_earlier_release_raises_no_alert_but_its_successor_does(self):
        self.start_with_task("first", RESTORE).stop()
        self.replace_newest_manifest({key: value for key, value in self.newest_manifest().items() if key not in ("last", "takeover")})
        self.refuse_backups()
        for name, expected in ("second", False), ("third", True):
            self.assertEqual(self.is_reported(self.start(name, RESTORE)), expected)
            self.server.kill()

    def test_two_servers_that_start_at_the_same_moment_never_share_a_generation(self):
        self.start_with_task("first", RESTORE).stop()
        [original], before = self.generations(), set(self.bucket.names("backups"))
        both = threading.Barrier(2, timeout=SOON)

        def add_records_together(method, name):
            if method == "PUT" and name.startswith("takeovers/"):
                both.wait()
        self.bucket.refuse = add_records_together
        with concurrent.futures.ThreadPoolExecutor() as pool:
            servers = list(pool.map(lambda name: self.start(name, RESTORE), "ab"))
        self.assertTrue(any(map(self.is_reported, servers)))
        generations = {}
        for name, self.server in zip("ab", servers, strict=True):
            self.add_task(name)
            generations[name] = self.call("POST", "/admin/v1/backup", {"dir": self.bucket.url})["dir"].split("/")[-3]
            self.assertEqual(generations[name] != original, self.is_reported())
        self.assertLessEqual(before, set(self.bucket.stored))
        for name, generation in generations.items():
            self.sluice("restore", self.bucket.url, f"from-{name}", "--from", generation)
            self.start(f"from-{name}", HOLD)
            self.assertEqual(self.bodies("q"), [name, "first"])

    def test_an_empty_disk_accepts_no_work_before_the_record_but_a_disk_with_data_starts(self):
        self.start_with_task("first", RESTORE).stop()
        self.bucket.refuse = lambda method, _name: (403, "AccessDenied") if method == "PUT" else None
        self.assertRegex(self.sluice(*self.restoring("second"), code=1).stderr, "cannot record .* takes over.*AccessDenied")
        self.assertIn("WARN takeover_not_recorded", self.start("first", RESTORE).output())
        wait_until(lambda: "backup_failed" in self.server.output(), SOON, self.server.output)
        self.bucket.refuse = lambda _method, _name: None
        wait_until(lambda: "backup_written" in self.server.output(), SOON, self.server.output)
        self.server.stop()
        self.bucket.refuse = lambda method, _name: (503, "SlowDown") if method == "PUT" else None
        process = self.spawn(*self.restoring("third"))
        self.wait_for("restore_waiting")
        process.terminate()
        self.assertEqual(process.wait(SOON), 0)
        self.assertNotIn(" ready ", self.read("out"))

    def test_a_start_that_fails_raises_no_alert(self):
        self.start_with_task("first", RESTORE).stop()
        self.sluice("serve", "--listen", self.bucket.target.url.removeprefix("http://"), *self.restoring("second")[3:], code=1)
        self.assertFalse(self.is_reported(self.start("third", RESTORE)))

    def test_moves_need_no_object_to_be_deleted_or_replaced(self):
        self.bucket.refuse = lambda method, name: (403, "AccessDenied") if method != "GET" and name in self.bucket.stored else None
        self.start_with_task("first", RESTORE)
        for number, (end, expected) in enumerate([(Server.stop, False), (Server.stop, False), (Server.kill, True), (Server.stop, False)]):
            self.back_up()
            end(self.server)
            self.assertEqual(self.is_reported(self.start(f"disk-{number}", RESTORE)), expected)
        self.bucket.refuse = lambda _method, _name: None
        self.back_up()
        self.assertEqual((len(self.generations()), sum(name.startswith("takeovers/") for name in self.bucket.stored)), (2, 1))

    def test_the_default_interval_is_a_minute(self):
        self.start("data", RESTORE, "--virtual-time")
        wait_until(lambda: "backup_written" in self.server.output(), SOON, self.server.output)
        before = set(self.bucket.names("backups"))
        self.paused_queue("q")
        self.call("POST", "/admin/v1/time:advance", {"by": "61s"})
        wait_until(lambda: set(self.bucket.names("backups")) - before, SOON, self.server.output)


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

    def test_its_port_refuses_connections_during_the_restore(self):
        self.start_with_task("first").stop()
        reached = self.hold(lambda _method, name: "/pieces/" in name)
        [port] = free_ports(1)
        self.spawn("serve", "--listen", f"127.0.0.1:{port}", *self.restoring("second")[3:])
        self.assertTrue(reached.wait(SOON))
        self.assertRaises(ConnectionRefusedError, http.client.HTTPConnection("127.0.0.1", port).connect)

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
        self.assertIn("backup_restored", self.start("early", RESTORE, HOLD).output())
        self.server.stop()
        self.server = old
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
        self.assertTrue(self.is_reported(self.start("copy", RESTORE)))
        self.server.stop()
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
        self.assertEqual(stop_gracefully([self.start("mistake").process]), [1])  # it could not look at the bucket yet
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

    def test_a_server_that_moves_more_than_once_an_hour_still_deletes_pieces(self):
        flags = RESTORE, "--virtual-time", "--backup-keep", "1"
        self.start_with_task("first", *flags)
        for _ in range(3):
            self.add_task("x")
            self.back_up()
        self.back_up()
        self.server.stop()
        unneeded = self.newest_manifest()["unneeded"]
        earlier = datetime.datetime.now(datetime.UTC) - datetime.timedelta(minutes=40)
        self.replace_newest_manifest({**self.newest_manifest(), "unneeded": dict.fromkeys(unneeded, earlier.isoformat())})
        self.start("second", *flags)

        def left_after_a_backup():
            self.back_up()
            return set(unneeded) & {name.rpartition("/")[2] for name in self.bucket.names("pieces")}
        self.assertEqual(left_after_a_backup(), set(unneeded))
        self.call("POST", "/admin/v1/time:advance", {"by": "30m"})
        wait_until(lambda: not left_after_a_backup(), SOON, self.server.output)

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
