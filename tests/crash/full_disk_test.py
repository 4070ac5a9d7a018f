# SPDX-License-Identifier: Apache-2.0
"""Tests a full disk with a small file system (docs/adr/0015). When the disk is nearly full, the server
refuses new work and is not ready, but continues with everything else. When no write is possible, it waits.

Requires Linux with user namespaces, and is skipped without them.
"""

import base64
import contextlib
import os
import pathlib
import re
import shutil
import subprocess
import threading

import grpc
import pytest
from google.api_core import exceptions

from buckets import MockS3
from calls import run_program, try_request
from options import BINARY, NAMESPACE_FOLDER
from pubsub import SOON, PubsubTest, http_call, ids, metric, texts
from server import Server, Target, wait_until
from traffic import Traffic

DISK = os.path.join(NAMESPACE_FOLDER, "data")
DISK_MIB = 400
SERVING, NOT_SERVING = b"\x08\x01", b"\x08\x02"  # grpc.health.v1.HealthCheckResponse
ENDS_SOON = 120  # an idle store is flushed every 30 s

pytestmark = pytest.mark.unshare("--user", "--map-root-user", "--mount")


def setUpModule():
    os.mkdir(DISK)
    if subprocess.call(["mount", "-t", "tmpfs", "-o", f"size={DISK_MIB}m", "none", DISK]) != 0:
        pytest.skip("this user cannot mount a tmpfs")


def resize(disk, mebibytes):
    # By default, mount repeats the old options. For an ordinary user, those have a uid that does not exist in this namespace.
    run_program("mount", "--options-mode=ignore", "-o", f"remount,size={mebibytes}m", disk)


def test_all_uploads_of_a_backup_give_up_if_they_hold_space_that_the_server_needs():
    disk = pathlib.Path(NAMESPACE_FOLDER, "with-backups")
    disk.mkdir()
    run_program("mount", "-t", "tmpfs", "-o", "size=380m", "none", disk)
    bucket, released = MockS3(), threading.Event()
    bucket.refuse = lambda method, _name: released.wait() and None if method == "PUT" else None
    server = Server(BINARY, disk, "--backup-to", bucket.url, environment=bucket.environment).start()
    try:
        wait_until(lambda: bucket.target.open_now == 4, SOON, server.output)
        for segment in disk.glob("backup.outgoing/log/*.log"):  # Now only the backup holds them, as if they had been released.
            (disk / "log" / segment.name).unlink()
        wait_until(lambda: "held space on a disk that is nearly full" in server.output(), SOON, server.output)
        assert not (disk / "backup.outgoing").exists()
    finally:
        server.kill()
        released.set()
        bucket.close()
        run_program("umount", disk)


def test_a_server_without_free_space_makes_its_last_backup_and_starts_again(request):
    disk = pathlib.Path(NAMESPACE_FOLDER, "with-last-backup")
    disk.mkdir()
    run_program("mount", "-t", "tmpfs", "-o", "size=400m", "none", disk)
    request.addfinalizer(lambda: run_program("umount", disk))
    bucket = MockS3()
    request.addfinalizer(bucket.close)
    config = pathlib.Path(NAMESPACE_FOLDER, "backups.yaml")
    config.write_text(f"backup: {{to: '{bucket.url}', restore_if_empty: true}}")
    server = Server(BINARY, disk, "--config", config, "--queues", "kept", environment=bucket.environment).start()
    request.addfinalizer(server.kill)
    for step in server.stop, server.start:
        with open(disk / "ballast", "ab") as file, contextlib.suppress(OSError):
            os.posix_fallocate(file.fileno(), file.tell(), shutil.disk_usage(disk).free)
        step()


def test_a_start_that_cannot_replay_the_log_says_how_much_space_to_add(request):
    disk = pathlib.Path(NAMESPACE_FOLDER, "with-replay")
    disk.mkdir()
    run_program("mount", "-t", "tmpfs", "-o", "size=1g", "none", disk)
    request.addfinalizer(lambda: run_program("umount", disk))
    server = Server(BINARY, disk).start()
    request.addfinalizer(server.kill)
    queue = "projects/p/locations/l/queues/held"
    http_call(server, "POST", "/v2/projects/p/locations/l/queues", {"name": queue})
    http_call(server, "POST", f"/v2/{queue}:pause", {})
    for _ in range(10):
        task = {"httpRequest": {"url": "http://paused.test", "body": "eHh4" * 300_000}}
        assert http_call(server, "POST", f"/v2/{queue}/tasks", {"task": task})[0] == 200
    server.kill()
    for incomplete in disk.glob("log/*.new"):  # A start would delete this segment, and then have enough space.
        incomplete.unlink()
    (disk / "RESERVE").unlink()
    mebibytes = (shutil.disk_usage(disk).used >> 20) + 2
    resize(disk, mebibytes)
    refused = run_program(BINARY, "serve", "--data-dir", disk, "--listen", "127.0.0.1:0", code=1, timeout=SOON)
    missing = int(re.search(r"Add at least (\d+) MiB", refused.stderr)[1])
    assert 128 < missing < 140
    resize(disk, mebibytes + missing)
    server.start()
    assert http_call(server, "GET", f"/admin/v1/explain/{queue}")[1]["tasks"] == 10
    server.stop()


class FullDisk(PubsubTest):
    @classmethod
    def setUpClass(cls):
        # The data directory is the whole disk, so the output of the server is written elsewhere.
        cls.disk = DISK
        cls.server = Server(cls.BINARY, cls.disk, "--sweep-delay", "0s")
        cls.start()

    @classmethod
    def tearDownClass(cls):
        cls.server.stop()

    def setUp(self):
        super().setUp()
        self.ballast = pathlib.Path(self.disk) / "ballast"
        self.addCleanup(self.ballast.unlink, missing_ok=True)
        self.wait_ready(True)

    def leave_free(self, mebibytes):
        """Fills the disk except for the given number of bytes."""
        self.ballast.unlink(missing_ok=True)
        state = os.statvfs(self.disk)
        size = state.f_bavail * state.f_frsize - (mebibytes << 20)
        with open(self.ballast, "wb") as file:
            os.posix_fallocate(file.fileno(), 0, size)

    def wait_ready(self, is_ready):
        wait_until(lambda: (http_call(self.server, "GET", "/healthz")[0] == 200) == is_ready, SOON,
                   lambda: str(http_call(self.server, "GET", "/healthz")))
        self.assertEqual(http_call(self.server, "GET", "/readyz")[0], 200)
        # The health follows the disk once a second, so it can miss a short refusal.
        wait_until(lambda: (http_call(self.server, "PUT", "/v1/projects/p/topics/probe", {})[0] != 429) == is_ready, SOON, self.server.output)
        with grpc.insecure_channel(self.server.address) as channel:
            check = channel.unary_unary("/grpc.health.v1.Health/Check")
            wait_until(lambda: check(b"") == (SERVING if is_ready else NOT_SERVING), SOON,
                       lambda: str(check(b"")))

    def publish_once(self, text):
        self.publisher.publish(topic=self.topic, messages=[{"data": text.encode()}], retry=None)

    def test_a_nearly_full_disk_refuses_new_work_only(self):
        self.new_pair()
        self.publish(*"abcdef")
        got = self.pull_until(3)
        self.wait_ready(True)
        self.assertEqual(metric(self.server, "sluice_disk_space_low"), 0)
        self.leave_free(100)
        self.wait_ready(False)
        wait_until(lambda: metric(self.server, "sluice_disk_space_low") == 1, SOON, self.server.output)
        with self.refused(exceptions.ResourceExhausted):
            self.publish_once("no")
        with self.refused(exceptions.ResourceExhausted):
            self.new_topic(self.topic + "-2")
        self.ack(got)
        rest = self.pull_until(3)
        self.assertEqual(texts(rest), list("def"))
        self.assertEqual(http_call(self.server, "GET", f"/admin/v1/explain/{self.subscription}")[1]["leased"], 3)
        self.kill_and_start()
        self.assertEqual(texts(self.pull_until(3)), list("def"))
        self.wait_ready(False)
        self.ballast.unlink()
        self.wait_ready(True)
        self.publish_once("yes")
        self.assertEqual(texts(self.pull_until(1)), ["yes"])

    def test_the_explanation_of_a_queue_names_the_dead_letters_that_fill_the_disk(self):
        queue = "projects/p/locations/l/queues/failing"
        http_call(self.server, "POST", "/v2/projects/p/locations/l/queues", {"name": queue, "retryConfig": {"maxAttempts": 1}})
        receiver = self.enterContext(Target(lambda _: 400))
        for _ in range(5):
            request = {"url": receiver.url, "body": base64.b64encode(os.urandom(900_000)).decode()}
            self.assertEqual(http_call(self.server, "POST", f"/v2/{queue}/tasks", {"task": {"httpRequest": request}})[0], 200)
        http_call(self.server, "POST", "/admin/v1/wait", {"names": [queue]})
        self.server.stop()  # which flushes the store
        self.server.start(self.server.port)
        self.leave_free(100)
        self.wait_ready(False)
        [warning] = http_call(self.server, "GET", f"/admin/v1/explain/{queue}")[1]["warnings"]
        self.assertRegex(warning["text"], rf"disk is full.* 5 dead letters \(4 MiB\).*{queue} \(\d+ MiB, of which [34] MiB are dead letters\)")
        self.assertEqual(http_call(self.server, "POST", "/admin/v1/dead-letters:delete", {"queue": queue, "all": True})[1]["deleted"], 5)
        self.ballast.unlink()
        self.wait_ready(True)

    def explain(self, name):
        return http_call(self.server, "GET", f"/admin/v1/explain/{name}")[1]

    def test_dead_letters_wait_for_space_and_the_explanations_and_the_log_say_so(self):
        queue, dead = "projects/p/locations/l/queues/waiting", self.topic + "-dead"
        self.wait_ready(True)
        options = {"headerOverrides": [{"header": {"key": "Sluice-Queue", "value": "history=full no-retry=410"}}]}
        http_call(self.server, "POST", "/v2/projects/p/locations/l/queues", {"name": queue, "httpTarget": options})
        http_call(self.server, "POST", f"/v2/{queue}:pause", {})
        receiver = self.enterContext(Target(lambda request: 410 if request.path == "/gone" else 200))
        for name in "gone", "good":
            task = {"name": f"{queue}/tasks/{name}", "httpRequest": {"url": f"{receiver.url}/{name}"}}
            self.assertEqual(http_call(self.server, "POST", f"/v2/{queue}/tasks", {"task": task})[0], 200)
        self.new_topic(dead)
        self.subscriber.create_subscription(name=self.subscription + "-dead", topic=dead)
        self.new_pair(dead_letter_policy={"dead_letter_topic": dead, "max_delivery_attempts": 5})
        self.publish("bad")
        self.leave_free(100)
        self.wait_ready(False)
        http_call(self.server, "POST", f"/v2/{queue}:resume", {})
        for _ in range(5):
            got = self.pull_until(1)
            self.subscriber.modify_ack_deadline(subscription=self.subscription, ack_ids=ids(got), ack_deadline_seconds=0)

        def reasons(name, field):
            return [each["reason"] for each in self.explain(name)[field]]

        wait_until(lambda: reasons(f"{queue}/tasks/gone", "waits") == ["DISK_SPACE"], SOON, self.server.output)
        self.assertIn("DISK_SPACE", reasons(queue, "warnings"))
        self.assertIn("DISK_SPACE", reasons(self.subscription, "waits"))
        message = self.explain(f"{self.subscription}/messages/{got[0].message.message_id}")["message"]
        self.assertEqual([each["reason"] for each in message["waits"]], ["DISK_SPACE"])
        wait_until(lambda: f"history_omits_requests queue={queue}" in self.server.whole_output(), SOON, self.server.output)
        self.ballast.unlink()
        wait_until(lambda: self.explain(self.subscription + "-dead")["backlog"] == 1, SOON, self.server.output)
        self.wait_ready(True)
        self.assertEqual(receiver.count(), 2)
        self.assertEqual(http_call(self.server, "DELETE", f"/v2/{queue}")[0], 200)

    def test_an_erasure_waits_for_space_and_says_so(self):
        queue = "projects/p/locations/l/queues/erased"
        http_call(self.server, "POST", "/v2/projects/p/locations/l/queues", {"name": queue})
        self.leave_free(100)
        self.wait_ready(False)
        self.assertEqual(http_call(self.server, "POST", "/admin/v1/keys:erase", {"queue": queue, "key": "acme"})[0], 200)
        wait_until(lambda: re.search("erasure_delayed .*free bytes", self.server.output()), SOON, self.server.output)
        self.assertGreater(metric(self.server, "sluice_erasure_pending_timestamp_seconds"), 0)
        self.ballast.unlink()
        self.wait_ready(True)

    def test_a_job_publishes_once_the_disk_has_room(self):
        self.new_pair()
        parent = self.topic.split("/topics/")[0] + "/locations/l"
        job = {"name": f"{parent}/jobs/j", "schedule": "every 24 hours", "pubsubTarget": {"topicName": self.topic, "data": "eA=="}}
        self.wait_ready(True)
        self.assertEqual(http_call(self.server, "POST", f"/v1/{parent}/jobs", job)[0], 200)
        self.leave_free(100)
        self.wait_ready(False)
        self.assertEqual(http_call(self.server, "POST", f"/v1/{parent}/jobs", {**job, "name": f"{parent}/jobs/new"})[0], 429)
        self.assertEqual(http_call(self.server, "POST", f"/v1/{job['name']}:run", {})[0], 200)
        wait_until(lambda: self.explain(job["name"])["status"] == "OVERDUE", ENDS_SOON, lambda: str(self.explain(job["name"])))
        self.assertEqual(self.explain(self.subscription)["backlog"], 0)
        self.ballast.unlink()
        self.assertEqual(texts(self.pull_until(1)), ["x"])
        self.assertEqual(http_call(self.server, "DELETE", f"/v1/{job['name']}")[0], 200)

    def test_a_filling_disk_loses_history_before_work_is_refused(self):
        queue = "projects/p/locations/l/queues/hooks"
        options = {"headerOverrides": [{"header": {"key": "Sluice-Queue", "value": "history=full"}}]}
        http_call(self.server, "POST", "/v2/projects/p/locations/l/queues", {"name": queue, "httpTarget": options})
        http_call(self.server, "POST", f"/v2/{queue}:pause", {})
        for _ in range(4):
            task = {"httpRequest": {"url": "http://paused.test", "body": "eHh4" * 200_000}}
            http_call(self.server, "DELETE", "/v2/" + http_call(self.server, "POST", f"/v2/{queue}/tasks", {"task": task})[1]["name"])
        self.assertGreater(metric(self.server, "sluice_history_bytes"), 2_400_000)
        self.leave_free(200)
        wait_until(lambda: "history_trimmed" in self.server.output(), ENDS_SOON, self.server.output)
        self.assertLess(metric(self.server, "sluice_history_bytes"), 1000)  # the entries without their requests
        self.assertNotIn("disk_space_low", self.server.output())

    def test_compaction_ends_the_refusal_of_a_nearly_full_disk(self):
        self.wait_ready(True)
        traffic = Traffic(self.server.address).create("busy")
        forgotten = "projects/local/subscriptions/forgotten"
        traffic.subscriber.create_subscription(name=forgotten, topic="projects/local/topics/busy")
        left = traffic.pass_through("busy", 70)
        self.leave_free(110)
        self.wait_ready(False)
        holder = rf"projects/local/topics/busy \(\d+ MiB, kept for {forgotten}\)"
        with self.assertRaisesRegex(exceptions.ResourceExhausted, holder):
            traffic.publish("busy", [b"no"])
        wait_until(lambda: re.search(f"disk_space_low .*{holder}", self.server.output()), SOON, self.server.output)
        traffic.subscriber.delete_subscription(subscription=forgotten)
        wait_until(lambda: http_call(self.server, "GET", "/healthz")[0] == 200, ENDS_SOON, self.server.output)
        self.kill_and_start()
        self.assertEqual(Traffic(self.server.address).bodies("busy", len(left)), [each.message.data for each in left])

    def take_all_space(self):
        with contextlib.suppress(OSError), open(self.ballast, "ab") as file:
            os.posix_fallocate(file.fileno(), file.tell(), shutil.disk_usage(self.disk).free)

    def test_a_server_starts_and_delivers_although_another_program_has_taken_all_space(self):
        self.new_pair()
        self.publish(*"abcd")
        self.take_all_space()
        self.wait_ready(False)
        self.ack(self.pull_until(4)[:2])
        self.take_all_space()
        self.kill_and_start()
        self.assertEqual(sorted(texts(self.pull_until(2))), ["c", "d"])
        self.subscriber.delete_subscription(subscription=self.subscription)
        self.ballast.unlink()
        self.wait_ready(True)
        wait_until(lambda: os.path.getsize(f"{self.disk}/RESERVE") == 64 << 20, SOON, self.server.output)

    def test_near_the_end_of_the_reserve_jobs_stop_and_a_failing_subscription_pauses(self):
        self.new_pair()
        failing = self.subscription + "-failing"
        self.new_subscription(failing)
        self.publish(*map(str, range(300)))
        receiver = self.enterContext(Target())
        parent = self.topic.split("/topics/")[0] + "/locations/l"
        job = {"name": f"{parent}/jobs/stopped", "schedule": "every 24 hours", "httpTarget": {"uri": receiver.url}}
        self.assertEqual(http_call(self.server, "POST", f"/v1/{parent}/jobs", job)[0], 200)
        self.server.stop()
        os.unlink(f"{self.disk}/RESERVE")
        self.leave_free(30)
        type(self).start()
        self.assertGreater(shutil.disk_usage(self.disk).free, 20 << 20, "a reserve that does not fit leaves room for other programs")
        self.assertEqual(http_call(self.server, "POST", f"/v1/{job['name']}:run", {})[0], 200)
        batch = self.pull_until(300)
        self.subscriber.modify_ack_deadline(subscription=self.subscription, ack_ids=ids(batch[:100]), ack_deadline_seconds=0)
        self.ack(batch[100:])
        self.assertNotIn("DISK_SLOWDOWN", str(self.explain(self.subscription)), "most of the batch has succeeded")
        self.ack(self.pull_until(100))
        self.subscriber.modify_ack_deadline(subscription=failing, ack_ids=ids(self.pull_until(300, failing)), ack_deadline_seconds=0)
        self.assertEqual(self.explain(failing)["waits"][0]["reason"], "DISK_SLOWDOWN")
        self.pull_until(300, failing)  # after its pause
        wait_until(lambda: "disk" in self.explain(job["name"])["summary"], ENDS_SOON, lambda: str(self.explain(job["name"])))
        self.assertEqual(receiver.count(), 0)
        self.ballast.unlink()
        receiver.wait_for(1)
        self.assertEqual(http_call(self.server, "DELETE", f"/v1/{job['name']}")[0], 200)

    def make_a_write_wait(self, subscription, leased):
        """The reserve is lost, as it is to an ordinary user when root has filled the disk."""
        begun = self.server.whole_output().count("disk_wait_began")

        def waits():
            """The server may have just flushed, or freed some space, so this refills the disk and makes a change to store."""
            os.truncate(f"{self.disk}/RESERVE", 0)
            self.take_all_space()
            with contextlib.suppress(exceptions.GoogleAPICallError):
                self.subscriber.modify_ack_deadline(subscription=subscription, ack_ids=ids(leased), ack_deadline_seconds=600, retry=None, timeout=1)
            return self.server.whole_output().count("disk_wait_began") > begun

        wait_until(waits, ENDS_SOON, self.server.output)

    def test_a_server_that_cannot_write_waits_says_so_and_still_stops(self):
        self.new_pair(enable_exactly_once_delivery=True, ack_deadline_seconds=600)
        self.publish(*"abcd")
        held = self.pull_until(4)
        self.ack(held[:2])
        self.make_a_write_wait(self.subscription, held[2:])
        self.assertIn("waits until you add space", try_request(self.server.address, "GET", "/healthz")[1])
        self.assertEqual(metric(self.server, "sluice_disk_waiting"), 1)
        self.ballast.unlink()
        wait_until(lambda: "disk_wait_ended" in self.server.whole_output(), SOON, self.server.output)
        self.wait_ready(True)

        self.make_a_write_wait(self.subscription, held[2:])
        self.server.process.terminate()
        self.assertEqual(self.server.process.wait(SOON), 1, self.server.output())
        self.ballast.unlink()
        type(self).start()
        self.assertEqual((self.pull(), self.explain(self.subscription)["backlog"]), ([], 2))  # the leases remain valid
        self.ack(held[2:])

    def test_a_queue_with_results_waits_for_room_but_keeps_the_answers_of_open_attempts(self):
        self.new_pair()
        parent, released = self.topic.split("/topics/")[0] + "/locations/l", threading.Event()
        queue = f"{parent}/queues/paid"
        provider = self.enterContext(Target(lambda request: released.wait() and (200, {}, request.body)))
        self.addCleanup(released.set)
        options = {"headerOverrides": [{"header": {"key": "Sluice-Queue", "value": f"results={self.topic}"}}]}
        http_call(self.server, "POST", f"/v2/{parent}/queues", {"name": queue, "httpTarget": options, "rateLimits": {"maxConcurrentDispatches": 1}})
        for body in "YQ==", "Yg==":
            http_call(self.server, "POST", f"/v2/{queue}/tasks", {"task": {"httpRequest": {"url": provider.url, "body": body}}})
        provider.wait_for(1)
        self.take_all_space()
        self.wait_ready(False)
        released.set()
        self.assertEqual(texts(self.pull_until(1)), ["a"])
        self.assertRegex(self.explain(queue)["summary"], f"disk is too full .* {self.topic}")
        self.assertEqual(provider.count(), 1)
        self.ballast.unlink()
        self.assertEqual(texts(self.pull_until(1)), ["b"])
        self.assertEqual(http_call(self.server, "DELETE", f"/v2/{queue}")[0], 200)
