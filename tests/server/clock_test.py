# SPDX-License-Identifier: Apache-2.0
"""The behaviour of the server with a wrong clock, after a long downtime, and with virtual time over a
restart.
"""

import datetime
import mmap
import os
import struct
import tempfile
import unittest

import grpc
from google.api_core import exceptions
from google.cloud import tasks_v2
from google.cloud.tasks_v2.services.cloud_tasks.transports import CloudTasksGrpcTransport

from calls import send_request
from options import BINARY, CLOCK_SHIFT
from pubsub import SOON, Clients, http_call
from server import Server, Target, scratch, wait_until

PARENT = "projects/p/locations/l"
QUEUE, HELD, PROBE = (f"{PARENT}/queues/{name}" for name in ("q", "held", "probe"))
TOPIC, SUBSCRIPTION, SNAPSHOT = "projects/p/topics/top", "projects/p/subscriptions/sub", "projects/p/snapshots/snap"
DAY = 86400


def real_time():
    return datetime.datetime.now(datetime.UTC)


def moment(text):
    return datetime.datetime.fromisoformat(text.replace("Z", "+00:00"))


class ClockTest(unittest.TestCase):
    ARGUMENTS = ()

    def setUp(self):
        folder = scratch()
        self.addCleanup(folder.__exit__, None, None, None)
        self.server = Server(BINARY, folder.__enter__(), *self.ARGUMENTS)
        self.target = Target()
        self.addCleanup(self.target.close)
        self.start()
        self.addCleanup(lambda: self.server.stop())
        self.tasks.create_queue(parent=PARENT, queue={"name": PROBE})
        self.tasks.pause_queue(name=PROBE)

    def start(self):
        self.server.start()
        clients = Clients(self.server.address)
        self.publisher, self.subscriber = clients.publisher, clients.subscriber
        self.tasks = tasks_v2.CloudTasksClient(
            transport=CloudTasksGrpcTransport(channel=grpc.insecure_channel(self.server.address)))

    def fill(self):
        """Creates a resource of each kind that can expire."""
        for name in (QUEUE, HELD):
            self.tasks.create_queue(parent=PARENT, queue={"name": name})
        self.tasks.pause_queue(name=HELD)
        for name in ("live", "done"):
            self.create(HELD, name=f"{HELD}/tasks/{name}")
        self.tasks.delete_task(name=f"{HELD}/tasks/done")
        self.publisher.create_topic(name=TOPIC)
        self.subscriber.create_subscription(request={
            "name": SUBSCRIPTION, "topic": TOPIC, "expiration_policy": {"ttl": datetime.timedelta(days=1)}})
        self.publisher.publish(topic=TOPIC, messages=[{"data": b"x"}] * 5)
        self.subscriber.create_snapshot(name=SNAPSHOT, subscription=SUBSCRIPTION)

    def expect_everything(self):
        self.assertEqual([task.name for task in self.tasks.list_tasks(parent=HELD)], [f"{HELD}/tasks/live"])
        self.assertEqual(self.explain()["backlog"], 5)
        self.assertEqual([each.name for each in self.subscriber.list_snapshots(project="projects/p")], [SNAPSHOT])

    def expect_name_taken(self):
        with self.assertRaises(exceptions.AlreadyExists):
            self.create(HELD, name=f"{HELD}/tasks/done")

    def create(self, queue, body=b"", after=None, **fields):
        """A task, due so many seconds from now by the real clock."""
        if after is not None:
            fields["schedule_time"] = real_time() + datetime.timedelta(seconds=after)
        request = {"url": self.target.url, "body": body}
        return self.tasks.create_task(parent=queue, task={"http_request": request, **fields})

    def engine_time(self):
        """The time of the engine: the create time of a new task in a paused queue."""
        return self.create(PROBE).create_time

    def wait_for(self, body):
        wait_until(lambda: body in self.target.bodies(), SOON, lambda: f"{self.target.bodies()} arrived")

    def explain(self):
        return http_call(self.server, "GET", f"/admin/v1/explain/{SUBSCRIPTION}")[1]


class WrongClock(ClockTest):
    def setUp(self):
        file = tempfile.NamedTemporaryFile()
        self.addCleanup(file.close)
        file.write(bytes(8))
        file.flush()
        self.shift = mmap.mmap(file.fileno(), 8)
        self.addCleanup(self.shift.close)
        self.environment = {"LD_PRELOAD": CLOCK_SHIFT, "SLUICE_CLOCK_SHIFT": file.name}
        super().setUp()

    def start(self):
        os.environ.update(self.environment)
        try:
            super().start()
        finally:
            for name in self.environment:
                del os.environ[name]

    def set_clock(self, ahead):
        self.shift[:] = struct.pack("=q", ahead)

        def wrong_by():
            told = moment(http_call(self.server, "GET", "/admin/v1/time")[1]["now"])
            return (told - real_time()).total_seconds() - ahead

        # The server reads the system clock only every few seconds.
        wait_until(lambda: abs(wrong_by()) < 60, SOON, lambda: f"wrong by {wrong_by()} s")

    def lead(self):
        """The difference between the time of the engine and the real time in seconds."""
        return (self.engine_time() - real_time()).total_seconds()

    def test_timed_waits_do_not_use_the_wall_clock(self):
        # To the kernel, a deadline on the shifted clock looks like one that was computed before the clock was set back.
        queue = self.tasks.create_queue(parent=PARENT, queue={"name": f"{PARENT}/queues/timed"}).name
        self.set_clock(3600)
        self.create(queue, b"due", schedule_time=self.engine_time() + datetime.timedelta(seconds=2))
        self.wait_for(b"due")

    def test_a_temporary_clock_jump_dispatches_and_expires_nothing(self):
        self.fill()
        self.create(QUEUE, b"next week", after=7 * DAY)
        self.set_clock(40 * DAY)
        self.create(QUEUE, b"signal", after=2)
        self.wait_for(b"signal")
        self.expect_everything()
        self.expect_name_taken()
        wait_until(lambda: "clock_differs" in self.server.output(), SOON, self.server.output)
        self.set_clock(0)
        self.create(QUEUE, b"another", after=2)
        self.wait_for(b"another")
        self.expect_everything()
        self.expect_name_taken()
        self.assertNotIn(b"next week", self.target.bodies())
        self.assertLess(abs(self.lead()), 5)

    def test_a_start_with_a_fast_clock_expires_nothing_even_after_a_restart(self):
        self.fill()
        for ahead in (40 * DAY, 0):
            self.server.stop()
            self.shift[:] = struct.pack("=q", ahead)
            self.start()
            body = b"at %d" % ahead
            self.create(QUEUE, body)
            self.wait_for(body)
            self.expect_everything()

    def test_a_job_follows_the_corrected_clock(self):
        self.set_clock(7200)
        self.server.stop()
        self.start()
        due = real_time().replace(second=0, microsecond=0) + datetime.timedelta(hours=1)
        job = {"name": f"{PARENT}/jobs/j", "schedule": f"{due.minute} {due.hour} * * *", "httpTarget": {"uri": self.target.url}}
        self.assertEqual(moment(http_call(self.server, "POST", f"/v1/{PARENT}/jobs", job)[1]["scheduleTime"]), due + datetime.timedelta(days=1))
        self.set_clock(int((due - real_time()).total_seconds()) - 3)
        self.target.wait_for(1)
        self.assertEqual(moment(self.target.requests[0].header("X-CloudScheduler-ScheduleTime")), due)

    def test_a_clock_that_is_set_back_repeatedly_does_not_advance_the_engine(self):
        for _ in range(4):
            self.set_clock(-3600)
            self.lead()
            self.set_clock(0)
            self.assertLess(abs(self.lead()), 5)


class VirtualClock(ClockTest):
    ARGUMENTS = ("--virtual-time",)

    def move(self, **how):
        return send_request(self.server.address, "POST", "/admin/v1/time:advance", how).json()["now"]

    def test_a_restart_and_a_move_to_about_the_same_time_expire_nothing(self):
        then = moment(self.move(by="20d"))
        self.fill()
        for seconds in (1, 0):
            self.server.stop()
            self.start()
            to = then - datetime.timedelta(seconds=seconds)
            self.move(to=to.isoformat().replace("+00:00", "Z"))
            self.assertLess(abs((self.engine_time() - then).total_seconds()), 2)
            self.expect_everything()
            self.expect_name_taken()

    def test_virtual_time_advances_even_on_data_from_the_future(self):
        self.move(by="20d")
        self.fill()
        self.server.stop()
        self.start()
        self.subscriber.pull(subscription=SUBSCRIPTION, max_messages=5)
        self.assertEqual(self.explain()["leased"], 5)
        self.move(by="10s")
        wait_until(lambda: self.explain()["leased"] == 0, SOON, lambda: f"{self.explain()}")

    def test_an_expired_subscription_is_logged(self):
        self.fill()
        self.move(by="26h")
        wait_until(lambda: "subscription_expired" in self.server.output(), SOON, self.server.output)
        line = next(each for each in self.server.output().splitlines() if "subscription_expired" in each)
        self.assertIn(SUBSCRIPTION, line)
        self.assertIn("5", line)
