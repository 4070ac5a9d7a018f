# SPDX-License-Identifier: Apache-2.0
"""time:run, and run_for() of the Python package: virtual time passes, and all work happens when it is due."""

import base64
import collections
import concurrent.futures
import datetime
import json
import pathlib
import random
import socket
import tempfile
import threading

import sluice
from commands import NOWHERE, QUEUES, CommandTest
from pubsub import SOON, Clients, Stream, http_call
from server import Target, wait_until

JOBS = "projects/local/locations/local/jobs"
TOPIC, SUBSCRIPTION = "projects/local/topics/orders", "projects/local/subscriptions/worker"
HOUR, DAY = 3600, 86_400


class Case(CommandTest):
    def start(self, *arguments):
        self.serve("--virtual-time", "--durability", "os", *arguments)
        self.advance_to_fixed_date()
        self.began = self.now()
        self.client = sluice.Server(self.server.address)

    def now(self):
        return datetime.datetime.fromisoformat(self.call("GET", "/admin/v1/time")["now"])

    def elapsed(self):
        return (self.now() - self.began).total_seconds()

    def at(self, seconds):
        return (self.began + datetime.timedelta(seconds=seconds)).isoformat()

    def run_time(self, **request):
        return self.call("POST", "/admin/v1/time:run", request)

    def target(self, respond=lambda _request: 200):
        """Returns a target's URL, and the list of the virtual time and the path of each request."""
        seen = []

        def answer(request):
            seen.append((self.elapsed(), request.path))
            return respond(request)

        return self.enterContext(Target(answer)).url, seen

    def queue(self, name, **settings):
        self.call("POST", f"/v2/{QUEUES}", {"name": f"{QUEUES}/{name}", **settings})

    def task(self, queue, url, at=0, **request):
        self.call("POST", f"/v2/{QUEUES}/{queue}/tasks", {"task": {"httpRequest": {"url": url, **request}, "scheduleTime": self.at(at)}})

    def job(self, name, schedule, **settings):
        self.call("POST", f"/v1/{JOBS}", {"name": f"{JOBS}/{name}", "schedule": schedule, **settings})

    def subscribe(self, **settings):
        self.call("PUT", f"/v1/{TOPIC}", {})
        self.call("PUT", f"/v1/{SUBSCRIPTION}", {"topic": TOPIC, **settings})

    def publish(self, text="x"):
        self.call("POST", f"/v1/{TOPIC}:publish", {"messages": [{"data": base64.b64encode(text.encode()).decode()}]})


class Schedules(Case):
    def test_jobs_retries_and_the_work_of_handlers_happen_on_time(self):
        def respond(request):
            if request.path == "/report":
                self.task("mail", f"{url}/mail", at=self.elapsed() + HOUR)
            return 500 if request.path == "/mail" else 200

        self.start()
        url, seen = self.target(respond)
        self.queue("mail", retryConfig={"maxAttempts": 3, "minBackoff": "600s"})
        self.job("report", "0 13 * * *", httpTarget={"uri": f"{url}/report"})
        report = self.run_time(by="2d")
        day = [(HOUR, "/report"), (2 * HOUR, "/mail"), (2 * HOUR + 600, "/mail"), (2 * HOUR + 1800, "/mail")]
        self.assertEqual(seen, day + [(DAY + time, path) for time, path in day])
        self.assertEqual(datetime.datetime.fromisoformat(report.pop("now")), self.now())
        self.assertEqual(report, {"finished": True, "advanced_by": "2d", "next_due_in": "1h", "waiting_for": []})

    def test_work_that_is_due_at_the_end_is_done_and_later_work_is_not(self):
        self.start("--queues", "mail")
        url, seen = self.target()
        for at in 0, 60, 60.000001:
            self.task("mail", url, at)
        self.client.run_for(0)
        self.assertEqual(seen, [(0, "/")])
        self.assertEqual(self.run_time(to=self.at(60))["next_due_in"], "1us")
        self.assertEqual(seen, [(0, "/"), (60, "/")])

    def test_the_rate_of_a_key_is_kept(self):
        self.start("--queues", "hooks")
        url, seen = self.target()
        self.call("POST", "/admin/v1/keys:update", {"queue": f"{QUEUES}/hooks", "key": "acme", "rate": "1/m", "burst": 1})
        for _ in range(4):
            self.task("hooks", url, headers={"Sluice-Key": "acme"})
        self.client.run_for(HOUR)
        self.assertEqual([round(time - seen[0][0]) for time, _ in seen], [0, 60, 120, 180])

    def test_a_message_is_not_retried_after_its_retention(self):
        self.start()
        url, seen = self.target(lambda _request: 500)
        self.subscribe(pushConfig={"pushEndpoint": url}, messageRetentionDuration="600s",
                       retryPolicy={"minimumBackoff": "250s", "maximumBackoff": "250s"})
        self.publish()
        self.client.run_for(HOUR)
        self.assertEqual([time for time, _ in seen], [0, 250, 500])

    def test_paused_and_unread_work_does_not_hold_up_ten_years_and_expires(self):
        self.start()
        self.paused_queue("paused")
        self.task("paused", NOWHERE)
        self.job("paused", "* * * * *", httpTarget={"uri": NOWHERE})
        self.call("POST", f"/v1/{JOBS}/paused:pause", {})
        self.subscribe(expirationPolicy={})
        self.publish()
        self.client.run_for(3650 * DAY)
        self.assertEqual((self.elapsed(), self.tasks("paused"), self.backlog("worker")), (3650 * DAY, [], 0))

    def test_overlapping_calls_share_the_steps(self):
        self.start()
        url, seen = self.target()
        self.job("hourly", "0 * * * *", httpTarget={"uri": url})
        with concurrent.futures.ThreadPoolExecutor() as pool:
            self.assertTrue(all(pool.map(lambda _: self.run_time(to=self.at(DAY))["finished"], range(4))))
        self.assertEqual([time for time, _ in seen], [HOUR * hour for hour in range(1, 25)])

    def test_after_a_restart_work_goes_on_from_the_time_that_it_had_reached(self):
        self.start("--queues", "mail")
        target = self.enterContext(Target())
        for at in HOUR, 2 * HOUR, 3 * HOUR:
            self.task("mail", target.url, at)
        self.serve("--virtual-time")
        self.assertTrue(self.run_time(by="1h")["finished"])
        self.assertEqual(target.count(), 1)
        self.assertTrue(self.run_time(to=self.at(2 * HOUR))["finished"])
        self.assertEqual(target.count(), 2)


class Leases(Case):
    def clients(self):
        clients = Clients(self.server.address)
        self.addCleanup(clients.channel.close)
        return clients

    def test_the_clock_waits_for_a_connected_subscriber(self):
        self.start()
        self.subscribe(retryPolicy={"minimumBackoff": "60s", "maximumBackoff": "60s"})
        stream = Stream(self.clients().subscriber, {"subscription": SUBSCRIPTION, "stream_ack_deadline_seconds": 10})
        self.addCleanup(stream.cancel)
        self.publish()
        first = stream.wait_messages(1)[0]
        with self.assertRaisesRegex(TimeoutError, f"moved by 0 .*{SUBSCRIPTION} has 1 message that its subscriber"):
            self.client.run_for(DAY, timeout=0.05)

        with concurrent.futures.ThreadPoolExecutor() as pool:
            run = pool.submit(self.client.run_for, DAY)
            stream.send(modify_deadline_ack_ids=[first.ack_id], modify_deadline_seconds=[0])
            second = stream.wait_messages(2)[1]
            self.assertEqual(self.elapsed(), 60)
            stream.send(ack_ids=[second.ack_id])
            run.result()
        self.assertEqual((self.elapsed(), len(stream.messages), self.backlog("worker")), (DAY, 2, 0))

    def test_the_lease_of_a_pull_expires_on_time(self):
        def pull():
            return len(self.call("POST", f"/v1/{SUBSCRIPTION}:pull", {"maxMessages": 1}).get("receivedMessages", []))

        self.start()
        self.subscribe(ackDeadlineSeconds=30)
        self.publish()
        self.assertEqual(pull(), 1)
        self.client.run_for(29)
        self.assertEqual(pull(), 0)
        self.client.run_for(1)
        self.assertEqual(pull(), 1)


class Endings(Case):
    def stuck_target(self):
        self.release = threading.Event()
        url, seen = self.target(lambda _request: 200 if self.release.wait(4 * SOON) else 500)
        self.addCleanup(self.release.set)
        return url, seen

    def test_a_timeout_says_how_far_the_call_got_and_what_it_waited_for(self):
        self.start("--queues", "mail,unused")
        url, seen = self.stuck_target()
        self.task("mail", url, HOUR)
        self.job("report", "0 13 * * *", httpTarget={"uri": url})
        self.subscribe(pushConfig={"pushEndpoint": url}, ackDeadlineSeconds=600)
        self.job("tick", "0 13 * * *", pubsubTarget={"topicName": TOPIC, "data": "eA=="})
        wait_until(lambda: not self.run_time(to=self.at(2 * HOUR), timeout="50ms")["finished"] and len(seen) == 3, SOON, lambda: seen)
        report = self.run_time(by="1h", timeout="0s")
        self.assertEqual((report["finished"], datetime.datetime.fromisoformat(report["now"]).isoformat()), (False, self.at(HOUR)))
        self.assertEqual(report["waiting_for"], [{"name": name, "count": 1} for name in (f"{JOBS}/report", f"{QUEUES}/mail", SUBSCRIPTION)])
        self.assertIn(f"{QUEUES}/mail has 1 attempt without a response", report["summary"])
        self.release.set()
        self.client.run_for(HOUR)
        self.assertEqual((len(seen), self.elapsed()), (3, 2 * HOUR))

    def test_a_timeout_ends_a_call_that_has_too_many_steps(self):
        self.start()
        self.subscribe()
        self.job("tick", "* * * * *", pubsubTarget={"topicName": TOPIC, "data": "eA=="})
        with self.assertRaisesRegex(TimeoutError, "timed out after 100ms.*more work was due.*longer timeout"):
            self.client.run_for(3650 * DAY, timeout=0.1)

    def test_a_stop_ends_the_call(self):
        self.start("--queues", "mail", "--shutdown-grace", "0s")
        url, seen = self.stuck_target()
        self.task("mail", url, HOUR)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            run = pool.submit(http_call, self.server, "POST", "/admin/v1/time:run", {"by": "1d"})
            wait_until(lambda: seen, SOON, self.server.output)
            self.server.stop()
            self.assertEqual(run.result()[0], 503)

    def test_the_clock_stays_when_the_client_has_gone(self):
        self.start("--queues", "mail")
        url, seen = self.stuck_target()
        self.task("mail", url, HOUR)
        with socket.create_connection(("127.0.0.1", self.server.port), SOON) as connection:
            connection.sendall(b'POST /admin/v1/time:run HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/json\r\n'
                               b'Content-Length: 11\r\n\r\n{"by":"1d"}')
            wait_until(lambda: seen, SOON, self.server.output)
            connection.shutdown(socket.SHUT_WR)
            connection.recv(4096)  # returns when the server has noticed
        self.release.set()
        self.client.run_for(0)
        self.assertEqual(self.elapsed(), HOUR)

    def test_bad_requests_and_real_time_are_refused(self):
        def refusal(**request):
            status, response = http_call(self.server, "POST", "/admin/v1/time:run", request)
            return f"{status} {response['error']['message']}"

        self.start()
        for request, expected in (({}, "give either"), ({"by": "1s", "to": self.at(1)}, "give either"), ({"by": "3651d"}, "by: "),
                                  ({"to": self.at(-1)}, "to: .* only moves forward"), ({"by": "1s", "timeout": "61m"}, "timeout: ")):
            self.assertRegex(refusal(**request), f"^400 {expected}")
        self.assertEqual(self.elapsed(), 0)
        self.serve()
        self.assertRegex(refusal(by="1s"), "^403 .*--virtual-time")


class AgainstSmallAdvances(Case):
    """All times are multiples of STEP, so jumps of that size miss nothing."""

    STEP, SPAN = 4, 600

    def requests_of(self, seed, pass_time):
        """Creates the seed's work on a new server, and returns the times of the requests of each task, job and message."""
        times = collections.defaultdict(list)

        def respond(request):
            name = json.loads(request.body)["message"]["data"] if request.path == "/push" else request.path
            times[name].append(self.elapsed())
            attempt = len(times[name])
            dice = random.Random(f"{seed} {name} {attempt}")  # the same, whichever of two simultaneous requests comes first
            if name.startswith("/limited"):
                return 200
            if dice.random() < 0.5:
                return 500
            if name.count("-") < 2 and dice.random() < 0.5:
                self.task("plain", f"{url}/{name.strip('/')}-{attempt}", self.elapsed() + self.STEP * dice.randrange(20))
            return 200

        self.folder = pathlib.Path(tempfile.mkdtemp(dir=self.folder))
        self.start()
        url = self.enterContext(Target(respond)).url
        dice = random.Random(seed)

        def backoff():
            return f"{self.STEP * dice.randint(1, 5)}s"

        self.queue("plain", retryConfig={"maxAttempts": dice.randint(2, 6), "minBackoff": backoff()})
        self.queue("limited", rateLimits={"maxDispatchesPerSecond": 0.125})
        self.subscribe(pushConfig={"pushEndpoint": f"{url}/push"}, retryPolicy=dict.fromkeys(["minimumBackoff", "maximumBackoff"], backoff()))
        self.publish()
        for number in range(3):
            self.job(f"j{number}", f"*/{dice.randint(1, 4)} * * * *", httpTarget={"uri": f"{url}/job{number}"},
                     retryConfig={"retryCount": dice.randint(0, 3), "minBackoffDuration": backoff()})
        burst_at = self.STEP * dice.randrange(1, 50)
        for number in range(20):
            self.task("plain", f"{url}/task{number}", self.STEP * dice.randrange(self.SPAN // self.STEP))
            self.task("limited", f"{url}/limited{number}", burst_at)
        pass_time()
        self.assertEqual(self.elapsed(), self.SPAN)
        return dict(times)

    def one_call(self):
        self.client.run_for(self.SPAN)

    def small_advances(self):
        def is_quiet():
            report = self.call("POST", "/admin/v1/wait", {"ignore_scheduled": True, "timeout": "0s"})
            waits_for_rate = [not row["in_flight"] and [wait["reason"] for wait in row["waits"]] == ["RATE"] for row in report["queues"]]
            return report["idle"] or (waits_for_rate == [True] and not report["subscriptions"] and "jobs" not in report)

        for _ in range(self.SPAN // self.STEP):
            wait_until(is_quiet, SOON, self.server.output)
            self.client.advance(self.STEP)
        wait_until(is_quiet, SOON, self.server.output)

    def test_one_call_does_what_many_small_advances_do(self):
        for seed in range(3):
            with self.subTest(seed=seed):
                expected = self.requests_of(seed, self.small_advances)
                self.assertGreater(sum(map(len, expected.values())), 60)
                self.assertEqual(self.requests_of(seed, self.one_call), expected)
