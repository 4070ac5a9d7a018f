# SPDX-License-Identifier: Apache-2.0
"""Tests that a few waiting messages do not keep the log, and that operators see what uses the disk."""

from commands import NOWHERE, QUEUES, CommandTest
from pubsub import SOON, metric
from server import Server, wait_until
from traffic import MIB, SEGMENT, SUBSCRIPTIONS, TOPICS, Traffic, allocated, segments


class Compaction(CommandTest):
    def release_and_restart(self):
        """Releases take two passes of maintenance. The restart saves the wait for a flush."""
        for _ in range(3):
            self.call("POST", "/admin/v1/time:advance", {"by": "6s"})
        self.serve("--virtual-time")

    def test_waiting_messages_survive_the_deletion_of_their_segments(self):
        self.serve("--virtual-time")
        busy, snapshot = f"{SUBSCRIPTIONS}/busy", "projects/local/snapshots/before"
        traffic = Traffic(self.server.address).create("busy", enable_exactly_once_delivery=True)
        left = traffic.pass_through("busy", 300)
        bodies = [each.message.data for each in left]
        traffic.subscriber.create_snapshot(name=snapshot, subscription=busy)
        self.sluice("backup", "linked")
        for _ in range(2):
            self.release_and_restart()
        wait_until(lambda: len(segments(self.server)) <= 3 and 0 < metric(self.server, "sluice_message_live_bytes") < 200 * len(left),
                   3 * SOON, self.server.output)
        self.assertLess(allocated(self.server.data_dir), 3 * SEGMENT + 8 * MIB)
        self.assertLessEqual(metric(self.server, "sluice_log_reclaimable_bytes"), SEGMENT)
        self.sluice("backup", "compacted")
        self.server.kill()

        for folder in "data", "linked", "compacted":
            self.server = Server(self.binary, self.folder / folder).start()
            self.addCleanup(self.server.kill)
            traffic = Traffic(self.server.address)
            traffic.subscriber.acknowledge(subscription=busy, ack_ids=[each.ack_id for each in left[:50]])
            traffic.subscriber.seek(request={"subscription": busy, "time": {"seconds": 1}})
            self.assertEqual(traffic.bodies("busy", 100), bodies[50:])
            traffic.subscriber.seek(request={"subscription": busy, "snapshot": snapshot})
            replayed = traffic.pull("busy", lambda got: len(got) >= len(left))
            self.assertEqual([each.message for each in replayed], [each.message for each in left])
            self.assertNotIn("ERROR", self.server.output())

    def test_waiting_messages_do_not_keep_the_traffic_of_tasks(self):
        self.serve()
        self.paused_queue("mail")
        traffic = Traffic(self.server.address).create("quiet")
        task = {"httpRequest": {"url": NOWHERE, "body": "eHh4" * 300_000}}
        for number in range(400):
            traffic.publish("quiet", [b"%d" % number])
            self.call("DELETE", "/v2/" + self.call("POST", f"/v2/{QUEUES}/mail/tasks", {"task": task})["name"])
        self.serve()
        wait_until(lambda: allocated(self.server.data_dir) < 4 * SEGMENT, 6 * SOON, lambda: str(segments(self.server)))
        self.assertEqual(Traffic(self.server.address).bodies("quiet", 400), [b"%d" % number for number in range(400)])

    def test_the_overview_names_the_largest_holders(self):
        self.serve("--virtual-time")
        traffic = Traffic(self.server.address).create("busy").create("retained")
        self.sluice("subscriptions", "create", "forgotten", "--topic", "busy")
        self.call("PATCH", f"/v1/{TOPICS}/retained", {"topic": {"messageRetentionDuration": "3600s"}, "updateMask": "messageRetentionDuration"})
        traffic.pass_through("busy", 8)
        traffic.pass_through("retained", 4)
        self.paused_queue("mail")
        # The estimate can omit one block of each store file, and a block holds at least one whole task.
        # Small tasks keep that error small, even if a flush divides them between files.
        for _ in range(70):
            self.call("POST", f"/v2/{QUEUES}/mail/tasks", {"task": {"httpRequest": {"url": NOWHERE, "body": "eHh4" * 10_000}}})
        self.release_and_restart()

        def holders(kind, project=""):
            rows = self.call("POST", "/admin/v1/overview", {"kind": kind, "project": project})["space"]
            return [(row["resource"], round(row["bytes"] / 1e6), row.get("held_by")) for row in rows]
        self.assertEqual(wait_until(lambda: holders("queues"), SOON, self.server.output), [(f"{QUEUES}/mail", 2, None)])
        self.assertEqual(holders("subscriptions"), [(f"{TOPICS}/busy", 8, f"{SUBSCRIPTIONS}/forgotten"), (f"{TOPICS}/retained", 4, None)])
        self.assertEqual(holders("queues", "other") + holders("subscriptions", "other"), [])
