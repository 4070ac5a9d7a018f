# SPDX-License-Identifier: Apache-2.0
"""Shows a server 16 cores. From four cores on it has several network threads, which a small test machine would hide."""

import contextlib
import math
import os
import pathlib
from collections.abc import Iterator, Mapping

import options

CORES = 16
IS_FOR_ALL_SERVERS = "TEST_MANY_CORES" in os.environ
# A packaged binary may run under an emulator, and a sanitizer calls sysconf before it can run the library's instrumented code.
CAN_BE_SHOWN = os.environ.keys().isdisjoint({"TEST_BINARY", "ASAN_OPTIONS"})


def added_to(environment: Mapping[str, str] | None) -> dict[str, str]:
    """Keeps the libraries and the number of cores that a test has chosen itself."""
    base = os.environ if environment is None else environment
    preload = f"{base.get('LD_PRELOAD', '')} {options.BUILD / 'tests/libother_machine.so'}".strip()
    return {"SHOWN_CORES": str(CORES), **base, "LD_PRELOAD": preload}


def _cpu_quotas() -> Iterator[float]:
    """The quotas, in cores, of this process's control groups and of those above them."""
    for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, path = line.split(":", 2)
        files = ("cpu.cfs_quota_us", "cpu.cfs_period_us") if controllers else ("cpu.max",)
        for group in pathlib.PurePath(path), *pathlib.PurePath(path).parents:
            with contextlib.suppress(OSError):  # no such controller, or a container hides the group
                folder = pathlib.Path(f"/sys/fs/cgroup/{controllers}{group}")
                quota, period = " ".join((folder / file).read_text() for file in files).split()
                if quota not in ("max", "-1"):
                    yield int(quota) / int(period)


def net_threads_expected() -> int:
    """One for every two cores that the server may use."""
    return max(1, math.ceil(min([CORES, *_cpu_quotas()])) // 2)


def net_threads(pid: int) -> int:
    count = 0
    for name in pathlib.Path(f"/proc/{pid}/task").glob("*/comm"):
        with contextlib.suppress(OSError):  # the thread has ended
            count += name.read_text() == "net\n"
    return count
