# SPDX-License-Identifier: Apache-2.0
"""The rule for declared jobs (docs/reference/jobs.md) as a model, and random edits of a configuration file.

SLUICE_SOAK_ROUNDS sets the number of random sequences, and SLUICE_SEED runs only one.
"""

import dataclasses
import itertools
import json
import os
import pathlib
import random
import signal
from typing import NamedTuple

from pubsub import SOON, http_call
from server import Server, wait_until

JOBS = "projects/local/locations/local/jobs"
NAMES = "abcdef"


class Entry(NamedTuple):
    uri: str
    schedule: str
    time_zone: str


# They are few, so that entries often differ in only one field, or equal one that has left the file.
ENTRIES = [Entry(*each) for each in itertools.product(
    ("http://jobs.test/bill", "http://jobs.test/mail"), ("0 6 29 2 *", "0 7 29 2 *"), ("Etc/UTC", "Asia/Tokyo"))]


def seeds(count: int) -> list[int]:
    if "SLUICE_SEED" in os.environ:
        return [int(os.environ["SLUICE_SEED"])]
    return list(range(int(os.environ.get("SLUICE_SOAK_ROUNDS", count))))


@dataclasses.dataclass(frozen=True)
class File:
    version: int = 0
    entries: dict[str, Entry] = dataclasses.field(default_factory=dict)

    def edited(self, dice: random.Random) -> File:
        """Adds, removes, renames or changes a few entries, or empties the list."""
        entries = dict(self.entries)
        for _ in range(dice.randint(1, 3)):
            name = dice.choice(NAMES)
            other = dice.choice(NAMES)
            if name not in entries or dice.random() < 0.2:
                entries[name] = dice.choice(ENTRIES)
            elif other in entries:
                del entries[name]
            else:
                entries[other] = entries.pop(name)
        return File(self.version + 1, {} if dice.random() < 0.05 else entries)

    def write(self, path: pathlib.Path) -> None:
        jobs = [{"name": name, "schedule": each.schedule, "time_zone": each.time_zone, "http_target": {"uri": each.uri}}
                for name, each in self.entries.items()]
        # The queue tells two versions apart even if they have the same jobs.
        path.write_text(json.dumps({"jobs": jobs, "queues": [{"name": f"v{self.version}"}]}))

    def reload(self, server: Server, path: pathlib.Path) -> None:
        """Returns when the server has applied the file, which it proves by refusing the next."""

        def hang_up(event: str) -> None:
            before = server.whole_output().count(event)
            server.process.send_signal(signal.SIGHUP)
            wait_until(lambda: server.whole_output().count(event) > before, SOON, server.output)

        self.write(path)
        hang_up("queues_reloaded")
        path.write_text("jobs: [")
        hang_up("reload_refused")
        self.write(path)


@dataclasses.dataclass
class Job:
    entry: Entry
    is_paused: bool = False
    is_listed: bool = True  # in the file that was last applied
    is_changed: bool = False  # through the API, since then


class Model:
    def __init__(self) -> None:
        self.jobs: dict[str, Job] = {}

    def apply(self, file: File) -> None:
        removed = sorted(name for name, job in self.jobs.items() if job.is_listed and name not in file.entries)
        replaced = {}
        for name, entry in file.entries.items():
            if name not in self.jobs and (old := next((each for each in removed if self.jobs[each].entry == entry), None)):
                removed.remove(old)
                replaced[name] = old
        for name, old in sorted(replaced.items()):
            running = [each for each in removed if self.jobs[each].entry == self.jobs[old].entry and not self.jobs[each].is_paused]
            if self.jobs[old].is_paused and running:
                replaced[name], removed[removed.index(running[0])] = running[0], old
        for name, entry in file.entries.items():
            if name not in self.jobs:
                self.jobs[name] = self.jobs.pop(replaced[name]) if name in replaced else Job(entry)
            self.jobs[name].entry = entry
        for name in removed:
            if not self.jobs[name].is_paused and not self.jobs[name].is_changed:
                del self.jobs[name]
        for name, job in self.jobs.items():
            job.is_listed, job.is_changed = name in file.entries, False

    def pause_or_resume(self, server: Server, dice: random.Random) -> None:
        """Does so with a random job, in the model and on the server."""
        if not self.jobs:
            return
        name = dice.choice(sorted(self.jobs))
        job = self.jobs[name]
        status, response = http_call(server, "POST", f"/v1/{JOBS}/{name}:{'resume' if job.is_paused else 'pause'}", {})
        assert status == 200, response
        job.is_paused, job.is_changed = not job.is_paused, True

    def check(self, server: Server, steps: list[str]) -> None:
        status, response = http_call(server, "GET", f"/v1/{JOBS}")
        assert status == 200, response
        found = {job["name"].rpartition("/")[2]: (Entry(job["httpTarget"]["uri"], job["schedule"], job["timeZone"]), job["state"] == "PAUSED")
                 for job in response.get("jobs", [])}
        expected = {name: (job.entry, job.is_paused) for name, job in self.jobs.items()}
        assert found == expected, "\n".join([*steps, f"found {found}", f"expected {expected}"])
