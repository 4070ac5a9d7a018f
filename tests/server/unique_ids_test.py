# SPDX-License-Identifier: Apache-2.0
"""An id of a message or a task is never issued twice, and never changes."""

import shutil

from commands import NOWHERE, QUEUES, CommandTest
from pubsub import http_call

SUBSCRIPTION = "projects/local/subscriptions/jobs"


class UniqueIds(CommandTest):
    def publish(self, count, topic="jobs"):
        return self.call("POST", f"/v1/projects/local/topics/{topic}:publish", {"messages": [{"data": "eA=="}] * count})["messageIds"]

    def create(self, name=""):
        return http_call(self.server, "POST", f"/v2/{QUEUES}/mail/tasks", {"task": {"name": name, "httpRequest": {"url": NOWHERE}}})

    def work(self):
        return self.publish(5) + [self.create()[1]["name"] for _ in range(5)]

    def peek(self, page_size):
        ids, page = [], {"next_after": "0"}
        while "next_after" in page:
            page = self.call("POST", "/admin/v1/messages:peek",
                             {"subscription": SUBSCRIPTION, "after": page["next_after"], "page_size": page_size})
            ids += [each["message_id"] for each in page["messages"]]
        return ids

    def check_restores(self, *flags):
        self.serve("--topics", "jobs:jobs", *flags)
        self.paused_queue("mail")
        stored = self.work()
        self.sluice("backup", self.folder / "backup")
        issued = stored + self.work()
        for _ in range(3):
            self.server.stop()
            self.server = None
            shutil.rmtree(self.folder / "data")
            shutil.copytree(self.folder / "backup", self.folder / "data")
            self.serve(*flags)
            new = self.work()
            issued += new
            self.assertEqual(self.peek(3), stored[:5] + new[:5])
            for name in stored[5:] + new[5:]:
                self.assertEqual(self.call("GET", f"/v2/{name}")["name"], name)
                self.assertEqual(self.create(name)[0], 409)
        self.assertEqual(len(set(issued)), len(issued))

    def test_restores_of_one_backup_keep_its_ids_and_issue_new_ones(self):
        self.check_restores()

    def test_restores_do_not_depend_on_the_clock(self):
        self.check_restores("--virtual-time")

    def test_numeric_names_of_users_stay_free(self):
        self.serve()
        self.paused_queue("mail")
        for start in range(3):
            for n in range(40):
                name = f"{QUEUES}/mail/tasks/{10**18 + 100 * start + n}"
                self.assertEqual(self.create(name)[0], 200)
                self.assertEqual(self.call("GET", f"/v2/{name}")["name"], name)
            self.serve()

    def test_ids_differ_between_topics_and_increase_in_a_recreated_one(self):
        self.serve("--topics", "jobs,other")
        jobs, other = [], []
        for step in range(14):
            jobs += self.publish(999)
            other += self.publish(999, "other")
            if step in (9, 11):
                self.call("DELETE", "/v1/projects/local/topics/jobs")
                self.sluice("topics", "create", "jobs")
            if step == 11:
                self.serve()
        self.assertEqual(len(set(jobs + other)), 28 * 999)
        self.assertTrue(jobs == sorted(jobs, key=int) and int(jobs[-1]) < 2**63)

    def test_the_admin_api_and_seeks_work_across_gaps(self):
        ids = []
        for _ in range(5):
            self.serve("--topics", "jobs:jobs")
            ids += self.publish(2)
        tail = self.call("POST", "/admin/v1/messages:tail", {"topic": "projects/local/topics/jobs", "after": ids[1], "page_size": 3})
        self.assertEqual(([each["message_id"] for each in tail["messages"]], tail["remaining"], tail["last_id"]), (ids[2:5], 5, ids[-1]))
        self.assertIn(f"message {ids[4]}", self.sluice("explain", "subscriptions/jobs", ids[4]).stdout)
        self.call("PUT", "/v1/projects/local/snapshots/all", {"subscription": SUBSCRIPTION})

        def delete(**selection):
            return self.call("POST", "/admin/v1/messages:delete", {"subscription": SUBSCRIPTION, **selection})
        in_a_gap = str(int(ids[1]) + 1)
        self.assertEqual(delete(ids=[ids[1], in_a_gap, ids[6]]), {"deleted": 2, "not_found": [in_a_gap]})
        self.assertEqual(delete(filter=ids[0][:3])["deleted"], 0)
        self.assertEqual(delete(filter=ids[0])["deleted"], 1)
        self.assertEqual(self.peek(1), ids[2:6] + ids[7:])
        self.call("POST", f"/v1/{SUBSCRIPTION}:seek", {"snapshot": "projects/local/snapshots/all"})
        self.assertEqual(self.peek(4), ids)
