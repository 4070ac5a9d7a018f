# SPDX-License-Identifier: Apache-2.0
"""A server that refuses damaged data says which file is damaged, what that means, and what to do, and its advice works."""

import base64
import os
import re
import shutil

from commands import NOWHERE, QUEUES, CommandTest

RESTORE = "move everything out of data and run `sluice restore SOURCE data`"
LOSS = "tasks or messages may be missing"
TASKS = ["first", "in the backup", "lost", "last"]


def overwrite(path, offset, content):
    with open(path, "r+b") as file:
        file.seek(offset)
        file.write(content)


class RefusedStart(CommandTest):
    def setUp(self):
        """Leaves the data of a killed server. Its messages fill three log files, and two tasks are only in the log."""
        super().setUp()
        self.data = self.folder / "data"
        self.serve("--topics", "orders:billing")
        self.paused_queue("q")
        self.create(TASKS[0])
        for _ in range(7):
            message = {"data": base64.b64encode(bytes(500_000)).decode()}
            self.call("POST", "/v1/projects/local/topics/orders:publish", {"messages": [message]})
        self.create(TASKS[1])
        self.sluice("backup", self.folder / "backup")
        self.serve()
        self.create(TASKS[2])
        self.create(TASKS[3])
        self.server.kill()
        self.server = None

    def create(self, body):
        request = {"url": NOWHERE, "body": base64.b64encode(body.encode()).decode()}
        self.call("POST", f"/v2/{QUEUES}/q/tasks", {"task": {"httpRequest": request}})

    def log(self, number):
        return self.data / f"log/{number:010}.log"

    def refusal(self, *phrases):
        """Starts the server, which must refuse with all `phrases`. Returns the flag that it offers, if any."""
        text = self.sluice("serve", "--listen", "127.0.0.1:0", "--data-dir", "data", code=4).stderr
        # The operator must not need the details.
        plain = re.sub(r"Details: .*", "", text[text.index("sluice: "):])
        for phrase in phrases:
            self.assertIn(phrase, plain)
        self.assertNotRegex(plain, "frame|position|segment|Corruption")
        return [word for flag in re.findall(r"--accept-log-loss \d+", plain) for word in flag.split()]

    def assert_starts_with(self, tasks, *flags):
        self.serve(*flags)
        self.assertEqual(self.bodies("q"), sorted(tasks))

    def test_damaged_changes_can_be_given_up(self):
        overwrite(self.log(3), self.log(3).read_bytes().index(b"lost"), b"#")
        flag = self.refusal("the log file data/log/0000000003.log is damaged", LOSS, RESTORE)
        self.assert_starts_with(set(TASKS) - {"lost"}, *flag)

    def test_a_log_file_that_is_cut_short(self):
        os.truncate(self.log(3), 8192)
        flag = self.refusal("data/log/0000000003.log is damaged or cut short", LOSS, RESTORE)
        self.assert_starts_with(TASKS[:2], *flag)

    def test_missing_files_can_be_put_back(self):
        aside = self.folder / "aside"
        for path, *phrases in [
                (self.log(2), "a log file is missing between data/log/0000000001.log and 0000000003.log", "messages"),
                (self.data / "log", "the log files in data/log are missing", "Put them back"),
                (self.data / "store/CURRENT", "a file in data/store is damaged or missing", "holds all queues")]:
            path.rename(aside)
            for _ in range(2):  # A supervisor starts the server again, and that must destroy nothing.
                self.refusal(*phrases, RESTORE)
            aside.replace(path)
        self.assert_starts_with(TASKS)

    def test_a_missing_store_is_not_taken_for_a_small_loss(self):
        shutil.rmtree(self.data / "store")
        self.log(1).unlink()
        self.refusal("the store beside data/log is missing or empty", "nearly all of your data", RESTORE)

    def test_a_renamed_log_file(self):
        self.log(2).rename(self.log(9))
        self.refusal("data/log/0000000009.log was renamed or copied from 0000000002.log")
        self.log(9).rename(self.log(2))
        self.assert_starts_with(TASKS)

    def test_a_log_file_without_its_beginning_is_repaired_from_a_backup_or_given_up(self):
        overwrite(self.log(3), 0, bytes(8192))
        self.refusal("data/log/0000000003.log is damaged at its beginning", "move the file out", RESTORE)
        overwrite(self.log(3), 0, (self.folder / "backup/log/0000000003.log").read_bytes())
        overwrite(self.log(2), 0, bytes(8192))
        self.refusal("data/log/0000000002.log is damaged at its beginning")
        self.log(2).unlink()
        self.assert_starts_with(TASKS, *self.refusal("a log file is missing"))

    def test_a_damaged_store_is_restored(self):
        for table in list(self.data.glob("store/*.sst")):
            content = table.read_bytes()
            table.unlink()  # The backup may have a hard link to it.
            table.write_bytes(b"#" * 16 + content[16:])
        self.assertEqual(self.refusal("a file in data/store is damaged or missing", "cannot repair", RESTORE), [])
        shutil.rmtree(self.data)
        self.data.mkdir()
        self.sluice("restore", "backup", "data")
        self.assert_starts_with(TASKS[:2])

    def test_the_small_files_can_be_deleted(self):
        for name, advice in ("signing-keys.json", "or delete it"), ("shards.json", "If you delete this file"):
            (self.data / name).write_text("{")
            self.refusal(f"data/{name}", "no tasks or messages", advice)
            (self.data / name).unlink()
        self.assert_starts_with(TASKS)
