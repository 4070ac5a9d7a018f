# SPDX-License-Identifier: Apache-2.0
"""Backups in S3 and Cloud Storage, against MinIO and fake-gcs-server, and `sluice restore`."""

import base64
import collections
import concurrent.futures
import hashlib
import itertools
import json
import os
import pathlib
import random
import re
import shutil
import signal
import statistics
import threading
import time
import urllib.error
import urllib.parse
import urllib.request

from buckets import KEY, OPENER, PREFIX, SECRET, FakeGcs, LockedMinio, Minio
from commands import NOWHERE, QUEUES, CommandTest
from erased_customer import ErasedCustomer, await_sweeps, files_with_secret
from options import BUILD, SEED
from pubsub import SOON, http_call, metric
from server import Request, Server, Target, stop_gracefully, wait_until
from small_machine import small_machine

ROUNDS = int(os.environ.get("SLUICE_SOAK_ROUNDS", "4"))
RESTORE = "--backup-restore-if-empty"
MISSING = "sluice_work_missing_timestamp_seconds"


def is_upload(request, folder=""):
    """Whether the request stores an object in this folder, in either kind of bucket."""
    return request.method in ("PUT", "POST") and f"{folder}/" in urllib.parse.unquote(request.path)


class BucketCase(CommandTest):
    STORE = Minio

    def setUp(self):
        super().setUp()
        self.store = self.STORE(self.folder)
        self.addCleanup(self.store.close)
        self.environment.update(self.store.environment)

    def start(self, name, *flags, **variables):
        environment = {key: value for key, value in {**self.store.environment, **variables}.items() if value}
        self.server = Server(self.binary, self.folder / name, *flags, environment=environment).start()
        self.addCleanup(self.server.kill)
        self.environment["SLUICE_SERVER"] = self.server.address
        return self.server

    def back_up(self, name="data", interval="1m", **variables):
        """Starts a server with virtual time, and waits for its first backup."""
        self.start(name, "--virtual-time", "--backup-to", self.store.url, "--backup-interval", interval, "--backup-keep", "2", **variables)
        wait_until(self.written, SOON, self.server.output)
        return self.server

    def written(self):
        return re.findall(r"backup_written .*/(sluice-[^/]*/backups/\S*json)", self.server.whole_output())

    def next_backup(self, after="1m"):
        before = len(self.written())
        self.call("POST", "/admin/v1/time:advance", {"by": after})
        wait_until(lambda: len(self.written()) > before, SOON, self.server.output)
        return self.written()[-1]

    def add_task(self, body, server=None):
        task = {"httpRequest": {"url": NOWHERE, "body": base64.b64encode(body.encode()).decode()}}
        return http_call(server or self.server, "POST", f"/v2/{QUEUES}/q/tasks", {"task": task})[0]

    def restore(self, name, *flags, code=0):
        return self.sluice("restore", self.store.url, name, *flags, code=code)

    def forward(self, request):
        """Passes a request on to the store, for a proxy."""
        headers = {name: value for name, value in dict(request.headers).items() if name != "Expect"}
        try:
            response = OPENER.open(urllib.request.Request(self.store.origin + request.path, request.body or None, headers, method=request.method))
        except urllib.error.HTTPError as error:
            response = error
        with response:
            return response.status, {}, response.read()

    def put_proxy_in_front(self, respond):
        """Later servers and commands reach the store through this proxy."""
        proxy = self.enterContext(Target(respond))
        for environment in self.environment, self.store.environment:
            environment.update(AWS_ENDPOINT_URL=proxy.url, STORAGE_EMULATOR_HOST=proxy.url)
        return proxy

    def publish_and_stop(self, messages):
        self.start("data", "--topics", "orders:billing")
        for data in messages:
            self.call("POST", "/v1/projects/local/topics/orders:publish", {"messages": [{"data": base64.b64encode(data).decode()}]})
        self.server.stop()

    def manifests(self):
        return sorted(name for name in self.store.objects() if "/backups/" in name)

    def pieces(self):
        return {name: size for name, size in self.store.objects().items() if "/pieces/" in name}


class BothStores:
    def test_a_backup_can_be_requested_and_an_empty_server_points_to_it(self):
        self.back_up(interval="24h")
        self.paused_queue("q")
        self.add_task("before the move")
        self.assertIn("backup.to", self.sluice("backup", self.store.url + "-other", code=1).stderr)
        self.assertIn("/backups/", self.sluice("backup", self.store.url).stdout)
        self.restore("moved")
        self.assertNotIn("backups_of_other_data", self.back_up("moved").whole_output())
        self.assertEqual(len(self.tasks("q")), 1)
        self.assertIn("backups_of_other_data", self.back_up("empty").whole_output())

    def test_a_stop_writes_a_last_backup_and_an_empty_disk_restores_it(self):
        flags = "--backup-to", self.store.url, "--backup-restore-if-empty"
        self.start("first", *flags)
        self.paused_queue("q")
        self.add_task("before the stop")
        self.server.stop()
        self.start("second", *flags)
        self.assertEqual((self.bodies("q"), metric(self.server, MISSING)), (["before the stop"], 0))
        self.assertNotIn("restore_waiting", self.server.whole_output(), "finding the region is not a failure")
        self.assertNotIn("retrying", self.sluice("restore", self.store.url, "--list").stderr)
        self.server.kill()
        self.assertGreater(metric(self.start("third", *flags), MISSING), 0)

    def test_four_pieces_at_a_time_and_each_only_once_fit_a_small_machine(self):
        # The messages of zeros have equal pieces.
        self.publish_and_stop([bytes(9_000_000)] * 2 + [os.urandom(4_000_000) for _ in range(6)])
        together, large, open_at_manifest = threading.Barrier(4, timeout=SOON), itertools.count(), []

        def forward(request):
            if len(request.body) == 4 << 20 and next(large) < 4:
                together.wait()
            if is_upload(request) and request.path.endswith(".json"):
                open_at_manifest.append(proxy.open_now)
            return self.forward(request)
        proxy = self.put_proxy_in_front(forward)
        self.store.environment["AWS_REGION"] = "eu-north-1"
        self.back_up(**{name: value for name, value in small_machine(BUILD, 256).items() if name not in os.environ or name == "LD_PRELOAD"})
        peak_kib = re.search(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{self.server.process.pid}/status").read_text())[1]
        print("peak memory in KiB", peak_kib)
        self.assertLess(int(peak_kib), 192 << 10)
        self.assertEqual((together.broken, proxy.open_max, open_at_manifest), (False, 4, [1]))
        named = [piece for file in json.loads(self.store.call("GET", self.written()[0]))["files"] for piece in file["pieces"]]
        self.assertLess(len(set(named)), len(named))
        self.assertCountEqual([request.path[-64:] for request in proxy.requests if is_upload(request, "/pieces")], set(named))
        self.sluice("restore", self.store.url, "--verify")

    def test_after_a_request_has_failed_pieces_are_uploaded_one_at_a_time(self):
        self.publish_and_stop(os.urandom(4_000_000) for _ in range(7))
        together, large, open_later = threading.Barrier(4, timeout=SOON), itertools.count(), []

        def forward(request):
            """The first four whole pieces time out, as on a link that is too slow for all of them."""
            if len(request.body) == 4 << 20 and next(large) < 4:
                together.wait()
                return 408
            response = self.forward(request)
            if len(request.body) == 4 << 20:
                open_later.append(proxy.open_now)
            return response
        proxy = self.put_proxy_in_front(forward)
        self.store.environment["AWS_REGION"] = "eu-north-1"
        self.back_up()
        self.assertEqual((together.broken, set(open_later)), (False, {1}))
        self.sluice("restore", self.store.url, "--verify")

    def test_bad_responses_and_machines_end_neither_a_last_backup_nor_a_restore(self):
        seed = SEED or random.randrange(10**6)
        print(f"--seed={seed}")
        chance, lock = random.Random(seed), threading.Lock()
        attempts, bad_connections, reused = collections.Counter(), set(), []

        def forward(request):
            """Fails the first attempt of each request, and four attempts of the first download of a piece."""
            with lock:
                key = request.method, request.path
                attempts[key] += 1
                first_piece = next((each for each in attempts if each[0] == "GET" and re.search("[0-9a-f]{64}", each[1])), None)
                if request.connection in bad_connections:
                    reused.append(key)
                fault = chance.choice(["status", "body", "bytes"])
                if request.method == "DELETE" or attempts[key] > (4 if key == first_piece else 1):
                    fault = None
                # After a bad body, other threads may use a connection to Cloud Storage until the retry closes it.
                if fault == "status":
                    bad_connections.add(request.connection)
            if fault == "status":
                return 503, {}, b""
            if fault == "body":
                return 200, {}, b"<Error><Code>InternalError</Code></Error>"
            if fault == "bytes" and request.body:
                request.body = b"?" + request.body[1:]
            status, headers, body = self.forward(request)
            return status, headers, body[:-30] if fault == "bytes" and request.method == "GET" else body
        self.put_proxy_in_front(lambda request: self.forward(request) if is_healthy else forward(request))
        is_healthy, flags = True, ("--backup-to", self.store.url, RESTORE)
        self.start("first", *flags)
        wait_until(self.written, SOON, self.server.output)
        self.paused_queue("q")
        self.add_task("only in the last backup")
        is_healthy = False
        self.server.stop()
        self.start("second", *flags)
        self.assertEqual((self.bodies("q"), metric(self.server, MISSING), reused), (["only in the last backup"], 0, []))

    def test_an_endpoint_that_is_no_bucket_fails_after_five_attempts_on_new_connections(self):
        proxy = self.put_proxy_in_front(lambda _request: (200, {}, b"<html>Welcome</html>"))
        errors = self.restore("new", code=1).stderr
        self.assertIn("did not respond with a listing", errors)
        self.assertEqual(errors.count("; retrying\n"), 4, "it does not promise to retry for minutes")
        self.assertEqual((proxy.count(), len({request.connection for request in proxy.requests})), (5, 5))

    def test_a_restore_has_what_was_acknowledged_before_the_last_backup_began(self):
        seed = random.randrange(10**6)
        print("seed", seed)
        chance, numbers, present = random.Random(seed), itertools.count(), set()
        flags = "--virtual-time", "--backup-to", self.store.url, "--backup-interval", "1s", "--backup-keep", "1", "--topics", "orders:billing"
        self.start("data", *flags)
        self.paused_queue("q")
        for _ in range(ROUNDS):
            acknowledged = []

            def produce(server=self.server, acknowledged=acknowledged):
                for number in numbers:
                    try:
                        self.assertEqual(self.add_task(f"{number:06}" + "x" * 3000, server), 200)
                        self.call("POST", "/v1/projects/local/topics/orders:publish", {"messages": [{"data": "eA=="}]})
                        # Each backup is due at once, and an hour later its pieces are removed.
                        now = self.call("POST", "/admin/v1/time:advance", {"by": "1s" if number % 100 else "61m"})["now"]
                    except OSError:
                        return
                    acknowledged.append((now[:19], f"{number:06}"))
            before = len(self.written())
            with concurrent.futures.ThreadPoolExecutor() as pool:
                producer = pool.submit(produce)
                try:
                    wait_until(lambda before=before: len(self.written()) >= before + 3, 2 * SOON, self.server.output)
                    time.sleep(chance.random() * 1.1)  # the moment of the kill, within the schedule's period
                finally:
                    self.server.kill()
                producer.result()
            generation = self.written()[-1].split("/")[0]
            shutil.rmtree(self.folder / "data")
            newest = self.sluice("restore", self.store.url, "--list", "--from", generation).stdout.splitlines()[-1][:19]
            self.restore("data", "--from", generation)
            added = {body for now, body in acknowledged if now <= newest}
            present |= added
            self.start("data", *flags)
            found, token = set(), ""
            while token is not None:
                page = self.call("GET", f"/v2/{QUEUES}/q/tasks?responseView=FULL&pageSize=200&pageToken={token}")
                found |= {base64.b64decode(task["httpRequest"]["body"])[:6].decode() for task in page.get("tasks", [])}
                token = page.get("nextPageToken")
            self.assertTrue(present)
            self.assertEqual(present - found, set())
            self.assertGreaterEqual(self.backlog("billing"), len(added))

    def test_an_overwritten_piece_is_uploaded_again(self):
        self.back_up(interval="24h")
        piece = min(self.pieces())
        self.store.call("PUT", piece, b"?" * self.pieces()[piece])
        self.sluice("restore", self.store.url, "--verify", code=4)
        self.next_backup("5m")
        self.sluice("restore", self.store.url, "--verify")

    def test_a_listing_of_several_pages_and_a_missing_bucket(self):
        self.back_up()
        generation = self.written()[0].split("/")[0]
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            # A page's token is its last name. MinIO encodes it in base64, which turns ~~~ into a + and ??? into a /, and pads this length with =.
            list(pool.map(lambda n: self.store.call("PUT", f"{generation}/backups/0-{n:05}~~~???", b"x"), range(1005)))

        def forward(request):  # Unlike Cloud Storage, its emulator has no page size of its own.
            is_gcs_listing = "/o?delimiter" in request.path
            return self.forward(Request(request.method, request.path + "&maxResults=1000" * is_gcs_listing, request.headers, request.body))
        proxy = self.enterContext(Target(forward))
        self.environment.update(AWS_ENDPOINT_URL=proxy.url, STORAGE_EMULATOR_HOST=proxy.url)
        self.assertIn(generation, self.sluice("restore", self.store.url, "--verify").stdout)
        tokens = [value for request in proxy.requests for name, value in urllib.parse.parse_qsl(request.path.partition("?")[2])
                  if name in ("continuation-token", "pageToken")]
        self.assertTrue(any(set("+/=") <= set(token) for token in tokens), tokens)
        self.assertIn("has no backups", self.sluice("restore", self.store.url + "/other", "new", code=1).stderr)
        self.assertIn("bucket absent does not exist", self.sluice("restore", self.store.url[:5] + "absent", "new", code=1).stderr)
        self.assertFalse((self.folder / "new").exists())


class CloudStorage(BothStores, BucketCase):
    STORE = FakeGcs


class ObjectLock(BucketCase):
    STORE = LockedMinio

    def test_locked_backups_are_written_thinned_out_and_restored(self):
        self.back_up()
        self.paused_queue("q")
        written = [self.add_task(str(number)) and self.next_backup() for number in range(5)]
        wait_until(lambda: len(set(written) & set(self.manifests())) <= 3, SOON, self.manifests)
        self.assertIn(b"COMPLIANCE", self.store.send("GET", f"{PREFIX}/{written[-1]}", "retention="))
        self.assertNotIn("failed", self.server.whole_output())
        self.restore("restored")
        self.start("restored")
        self.assertEqual(self.bodies("q"), list("01234"))

    def test_moves_continue_a_locked_generation_and_a_crash_is_reported(self):
        flags = "--backup-to", self.store.url, RESTORE
        self.start("first", *flags)
        self.paused_queue("q")
        for number, (end, is_reported, generations) in enumerate([(Server.stop, False, 1), (Server.stop, False, 1), (Server.kill, True, 2), (Server.stop, False, 2)]):
            self.add_task(str(number))
            self.sluice("backup", self.store.url)
            end(self.server)
            self.assertNotIn("failed", self.server.whole_output())
            self.start(f"disk-{number}", *flags)
            self.sluice("backup", self.store.url)
            self.assertEqual((metric(self.server, MISSING) > 0, len({name.split("/")[0] for name in self.manifests()})), (is_reported, generations))
        self.assertEqual(self.bodies("q"), list("0123"))


class Moves(BucketCase):
    """A server moves from one empty disk to the next. A proxy makes the bucket fail."""

    def setUp(self):
        super().setUp()
        self.is_down = lambda _request: False
        self.proxy = self.enterContext(Target(lambda request: 503 if self.is_down(request) else self.forward(request))).url
        self.disks = (f"disk-{number}" for number in itertools.count())
        self.acknowledged = {}  # when each task was acknowledged, by its body
        self.generation = None  # of the latest backup of a server that was meant to run

    def start_on_empty_disk(self, *flags):
        disk = next(self.disks)
        arguments = disk, "--backup-to", self.store.url, RESTORE, "--backup-interval", "1h", *flags
        try:
            self.start(*arguments, AWS_ENDPOINT_URL=self.proxy, AWS_REGION="eu-north-1")
        except AssertionError as refusal:
            self.assertRegex(str(refusal), "(?s)ended with 2.*overlap in time")
            self.restore(disk, "--from", self.generation)
            self.start(*arguments[:6], AWS_ENDPOINT_URL=self.proxy, AWS_REGION="eu-north-1")

    def write_tasks(self, server=None):
        for _ in range(2):
            body = os.urandom(8).hex()
            self.assertEqual(self.add_task(body, server), 200)
            self.acknowledged[body] = time.time()

    def write_backup(self):
        self.generation = self.call("POST", "/admin/v1/backup", {"dir": self.store.url})["dir"].split("/")[-3]

    def stop_during_an_outage(self):
        self.is_down = lambda _request: True
        self.server.process.terminate()
        wait_until(lambda: "last_backup_slow" in self.server.output(), SOON, self.server.output)

    def move(self, kind, chance):
        """Ends the server in this way, and starts its successor. Returns whether the server has stopped cleanly."""
        if chance.random() < 0.5 or kind == "overlap":
            self.write_backup()
        self.write_tasks()
        old = self.server
        if kind == "overlap":
            self.start_on_empty_disk()
            self.write_tasks(old)
            self.write_backup()
            chance.choice([old.stop, old.kill])()
            return False
        if "outage" in kind:
            self.stop_during_an_outage()
        if kind in ("kill", "long outage"):
            old.kill()
        self.is_down = lambda _request: False
        if kind == "short outage":
            self.assertEqual(old.process.wait(SOON), 0)
        elif kind not in ("kill", "long outage"):
            old.stop()
        self.generation = self.written()[-1].split("/")[0] if self.written() else self.generation
        if "early kill" in kind:
            self.is_down = lambda request: request.method == "PUT" and "/backups/0" in request.path.partition("/sluice-")[2]
        if "early kill" in kind or "held" in kind:
            self.start_on_empty_disk(*["--hold-deliveries"] * ("held" in kind))
            self.check_loss()
            self.write_tasks()
            (self.server.kill if "early kill" in kind else self.server.stop)()
            self.is_down = lambda _request: False
            self.generation = self.written()[-1].split("/")[0] if self.written() else self.generation
        self.start_on_empty_disk()
        return kind in ("stop", "short outage", "held")

    def check_loss(self):
        """Returns whether a loss is reported. It must cover each missing task."""
        since = metric(self.server, MISSING)
        for body in set(self.acknowledged) - set(self.bodies("q")):
            self.assertTrue(0 < since <= self.acknowledged.pop(body), self.server.output())
        return since > 0

    def test_each_acknowledged_task_survives_30_moves_or_its_loss_is_reported(self):
        seed = int(os.environ.get("SLUICE_SEED", random.randrange(10**6)))
        print(f"SLUICE_SEED={seed}")
        chance = random.Random(seed)
        kinds = ["stop"] * 3 + ["kill", "early kill", "short outage", "long outage", "overlap", "held", "held, early kill"]
        self.start_on_empty_disk()
        self.paused_queue("q")
        self.write_backup()
        for kind in chance.sample(kinds * 3, 30):
            is_clean = self.move(kind, chance)
            self.assertEqual(self.check_loss(), not is_clean, f"{kind}: {self.server.output()}")
        self.assertGreater(len(self.acknowledged), 30)

    def test_30_clean_moves_leave_no_more_in_the_bucket_than_a_server_that_stays(self):
        def size(prefix):
            return sum(size for name, size in self.store.objects().items() if name.startswith(prefix))
        sizes, uploads = {}, []
        for name in "stays", "moves":
            url = f"{self.store.url}/{name}"
            flags = "--virtual-time", "--backup-to", url, RESTORE, "--backup-interval", "1h"
            self.start(name, *flags)
            self.paused_queue("q")
            for _ in range(20):
                self.add_task(os.urandom(45_000).hex())
            for number in range(30):
                self.add_task(str(number))
                if name == "moves":
                    before = size(name)
                    self.server.stop()
                    self.start(f"disk-{number}", *flags)
                    uploads.append(size(name) - before)
            for by in ["24h"] * 8 + ["2h"]:
                self.call("POST", "/admin/v1/time:advance", {"by": by})
                self.call("POST", "/admin/v1/backup", {"dir": url})
            self.assertEqual(len(self.tasks("q")), 50)
            sizes[name] = size(name)
            self.server.kill()
        self.assertEqual(len({name.split("/")[1] for name in self.manifests() if name.startswith("moves")}), 1)
        full_copy = sum(file["bytes"] for file in json.loads(self.store.call("GET", self.manifests()[-1]))["files"])
        print("bytes", sizes, "full copy", full_copy, "uploads", uploads)
        self.assertLessEqual(sizes["moves"], sizes["stays"] + full_copy)
        self.assertLess(statistics.median(uploads), full_copy / 2)


class S3(BothStores, BucketCase):
    def test_the_kernel_buffers_little_of_a_piece_because_a_slow_link_would_seem_to_stall(self):
        self.publish_and_stop([os.urandom(5_000_000)])
        first, buffered = threading.Lock(), []

        def measure_and_go_on(connection):
            """The client soon sends its body without "100 Continue", until the buffers are full."""
            ends = f":{connection.getpeername()[1]:04X} 0100007F:{connection.getsockname()[1]:04X} 01 "

            def has_settled():
                buffered.append(int(pathlib.Path("/proc/net/tcp").read_text().split(ends)[1][:8], 16))
                return buffered[-3:] == [buffered[-1]] * 3 and buffered[-1] > 0
            if first.acquire(blocking=False):
                wait_until(has_settled, SOON, lambda: str(buffered))
            return True
        self.put_proxy_in_front(self.forward).wants_body = measure_and_go_on
        self.back_up()
        self.assertTrue(0 < max(buffered) < 512 << 10, buffered)

    def test_uploads_are_incremental_and_old_backups_thin_out(self):
        self.back_up()
        self.paused_queue("q")
        for _ in range(100):
            self.add_task(os.urandom(45_000).hex())
        self.next_backup()
        full = self.pieces()

        def adds_no_piece():  # which holds once the store has finished its background work
            before = self.pieces()
            self.next_backup()
            return self.pieces() == before
        wait_until(adds_no_piece, SOON, self.server.output)
        self.server.stop()
        settled = sum(self.pieces().values())
        self.back_up()
        self.next_backup("1h")
        self.assertLess(sum(self.pieces().values()) - settled, settled / 4)

        self.sluice("queues", "delete", "q")
        for _ in range(10):
            self.next_backup("24h")
            self.next_backup()
        wait_until(lambda: len({name.rpartition("/")[2][11:19] for name in self.manifests()}) == 8, SOON, self.manifests)
        self.assertLessEqual(len(self.manifests()), 11)
        self.assertEqual(len({name.split("/")[0] for name in self.manifests()}), 1)
        for row in self.rows("restore", self.store.url, "--list"):
            self.sluice("restore", self.store.url, "--verify", "--time", row["time"])
        self.assertTrue(set(full) - set(self.pieces()))

    def test_a_jump_of_the_clock_keeps_the_daily_backups(self):
        self.back_up()
        dailies = {self.next_backup("24h") for _ in range(3)}
        self.next_backup("960h")
        for _ in range(3):
            self.next_backup()
        self.assertLessEqual(dailies, set(self.manifests()))

    def test_pieces_outlive_their_manifest_by_an_hour(self):
        self.back_up()
        self.advance_to_fixed_date()  # so that `old` is not the first backup of an hour, which is kept for a day
        wait_until(lambda: len(self.written()) == 2, SOON, self.server.output)
        self.paused_queue("q")
        old = self.next_backup()
        pieces = {piece for file in json.loads(self.store.call("GET", old))["files"] for piece in file["pieces"]}

        def missing():
            return pieces - {name.rpartition("/")[2] for name in self.pieces()}
        for _ in range(3):
            self.add_task("x")
            self.next_backup()
        self.assertNotIn(old, self.manifests())
        self.next_backup("55m")
        self.next_backup()
        self.assertEqual(missing(), set())
        self.next_backup("10m")
        wait_until(missing, SOON, self.server.output)

    def test_other_servers_never_remove_or_supersede_a_backup(self):
        original = self.back_up()
        self.paused_queue("q")
        self.add_task("kept")
        generation = self.next_backup().split("/")[0]
        original.kill()
        own = self.manifests()
        self.restore("restored")
        shutil.copytree(self.folder / "data", self.folder / "copied")
        for name in "restored", "copied", "empty":
            self.back_up(name)
            for _ in range(3):
                self.next_backup("5m")
            self.server.stop()
        self.assertLessEqual(set(own), set(self.manifests()))
        self.assertEqual(self.restore("new", code=2).stderr.count("newest"), 4)
        self.assertEqual(self.restore("new", "--from", generation[:15], code=2).stderr.count("newest"), 3)
        for place, count in (generation, 2), (own[0], 1):
            self.assertEqual(len(self.rows("restore", f"{self.store.url}/{place}", "--list")), count)
        self.restore("new", "--from", generation)
        self.start("new")
        self.assertEqual(self.bodies("q"), ["kept"])

        # A clone of the disk has the same files. It has written the next backup first.
        self.store.call("PUT", f"{generation}/backups/0000000003-20300101T000000Z-{'0' * 16}.json", b"{}")
        self.back_up()
        wait_until(lambda: not self.written()[-1].startswith(generation), SOON, self.server.output)
        self.assertLessEqual(set(own), set(self.manifests()))

    def test_bad_input_is_named_and_leaves_nothing_behind(self):
        self.back_up()
        self.paused_queue("q")
        newest = self.next_backup()
        self.server.kill()
        self.assertIn("never overwrites", self.restore("data", code=1).stderr)
        for variables, text in (({"AWS_SECRET_ACCESS_KEY": "wrong"}, "credentials were refused"),
                                ({"AWS_ACCESS_KEY_ID": "", "AWS_SECRET_ACCESS_KEY": ""}, "no credentials")):
            self.environment.update(variables)
            self.assertIn(text, self.restore("new", code=1).stderr)
        self.environment.update(self.store.environment)

        manifest = json.loads(self.store.call("GET", newest))
        piece = f"{newest.split('/')[0]}/pieces/{manifest['files'][0]['pieces'][0]}"
        self.store.call("PUT", piece, self.store.call("GET", piece)[:-1] + b"?")
        self.assertRegex(self.restore("new", code=4).stderr, f"(?s){piece}.* is damaged.*--time")
        self.sluice("restore", self.store.url, "--verify", code=4)
        self.assertIn(piece, self.restore("salvaged", "--accept-damage").stderr)
        self.start("salvaged")
        self.assertEqual(self.call("GET", f"/v2/{QUEUES}/q")["state"], "PAUSED")
        for number, name in enumerate(["../outside", "log/../../outside", str(self.folder / "outside")], 3):
            manifest["files"][0]["name"] = name
            text = json.dumps(manifest).encode()
            self.store.call("PUT", f"{newest.rpartition('/')[0]}/{number:010}-20300101T000000Z-{hashlib.sha256(text).hexdigest()[:16]}.json", text)
            self.assertIn("outside a backup", self.restore("new", code=4).stderr)
        self.assertEqual([(self.folder / name).exists() for name in ("new", "outside")], [False, False])
        for url in "s3://", "S3://backups", "s3:/backups", "s3://key:password@backups", "https://backups.example/":
            done = self.sluice("serve", "--check", "--backup-to", url, code=2)
            self.assertIn("backup.to", done.stderr)
            self.assertNotIn("password", done.stderr)

    def test_a_lost_piece_is_uploaded_again(self):
        self.back_up(interval="24h")
        self.store.call("DELETE", min(self.pieces()))
        self.next_backup("5m")
        self.sluice("restore", self.store.url, "--verify")

    def test_an_outage_raises_the_alert_while_calls_go_on(self):
        self.back_up()
        self.store.process.send_signal(signal.SIGSTOP)
        self.call("POST", "/admin/v1/time:advance", {"by": "1m"})
        self.paused_queue("q")
        self.sluice("backup", self.folder / "by-hand")
        self.server.kill()
        self.store.close()
        self.start("data", "--backup-to", self.store.url)
        wait_until(lambda: metric(self.server, "sluice_backup_failed") == 1, SOON, self.server.output)
        self.assertEqual((self.add_task("x"), (self.folder / "data/backup.outgoing").exists()), (200, False))

    def test_a_stop_does_not_wait_for_an_erasure_and_the_restored_server_finishes_it(self):
        flags = "--backup-to", self.store.url, "--backup-restore-if-empty", "--sweep-delay", "0s"
        customer = ErasedCustomer(self, self.start("first", *flags))
        customer.erase()
        self.server.stop()
        self.assertNotIn("last_backup_failed", self.server.whole_output())
        customer.server = self.start("second", *flags)
        if "erasure_finished" not in self.read("first.out"):
            await_sweeps(self.server, 1)
        self.sluice("backup", self.store.url)
        self.restore("third")
        self.assertEqual(files_with_secret(self.folder / "third"), [])
        customer.check_other_work()

    def test_a_backup_that_a_stop_aborts_is_not_logged_as_failed(self):
        self.back_up().stop()  # With a backup on record, the first request of the next start belongs to the schedule.
        requested, released = threading.Event(), threading.Event()

        def hang(_request):
            requested.set()
            released.wait()
            return 503, {}, b""
        store = self.enterContext(Target(hang))
        self.addCleanup(released.set)
        self.start("data", "--virtual-time", "--backup-to", self.store.url, "--shutdown-grace", "1s", AWS_ENDPOINT_URL=store.url)
        self.assertTrue(requested.wait(SOON))
        self.assertEqual(stop_gracefully([self.server.process]), [1], "the last backup fails, too")
        self.assertNotIn(" backup_failed", self.server.whole_output())

    def test_transient_errors_are_retried(self):
        failures, lock = itertools.cycle([503, 500, None, 429, None, None, None, None]), threading.Lock()

        def forward(request):
            with lock:
                if status := next(failures):
                    return status, {}, b"<Error><Code>SlowDown</Code></Error>"
            return self.forward(request)
        proxy = self.enterContext(Target(forward)).url
        self.back_up(AWS_ENDPOINT_URL=proxy, AWS_REGION="eu-north-1")
        self.assertNotIn("backup_failed", self.server.whole_output())
        self.environment["AWS_ENDPOINT_URL"] = proxy
        self.assertRegex(self.sluice("restore", self.store.url, "--verify").stderr, "SlowDown.*; retrying")

    def test_the_roles_of_an_instance_a_container_and_a_pod(self):
        keys = json.dumps({"AccessKeyId": KEY, "SecretAccessKey": SECRET}).encode()

        def respond(request):
            if b"WebIdentityToken=jwt" in request.body:
                return 200, {}, f"<AccessKeyId>{KEY}</AccessKeyId><SecretAccessKey>{SECRET}</SecretAccessKey>".encode()
            if request.header("Authorization") == "jwt" or (request.path.endswith("/role") and request.header("X-aws-ec2-metadata-token") == "role"):
                return 200, {}, keys
            return 200, {}, b"role"
        mock, token = self.enterContext(Target(respond)).url, str(self.write("token", "jwt\n"))
        for number, variables in enumerate([
                {"AWS_EC2_METADATA_DISABLED": "", "AWS_EC2_METADATA_SERVICE_ENDPOINT": mock},
                {"AWS_CONTAINER_CREDENTIALS_FULL_URI": mock, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": token},
                {"AWS_WEB_IDENTITY_TOKEN_FILE": token, "AWS_ROLE_ARN": "arn", "AWS_ENDPOINT_URL_STS": mock}]):
            self.back_up(f"data-{number}", AWS_ACCESS_KEY_ID="", AWS_SECRET_ACCESS_KEY="", **variables).stop()
        self.assertEqual(len({name.split("/")[0] for name in self.manifests()}), 3)
