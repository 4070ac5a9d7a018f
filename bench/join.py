# SPDX-License-Identifier: Apache-2.0
"""The benchmark of bench/run for a node that joins a cluster with an empty disk, over TLS."""

import contextlib
import itertools
import pathlib
import shutil
import subprocess
import tempfile
import time
from typing import Any

from certificates import Authority
from cluster import Cluster
from flows import Judge
from https import peak_mb
from messages import run_driver
from postgres import Postgres
from versions import CONFIG, subscribe

JOIN_SECONDS_MAX = 600


def reset_peak(node: Any) -> float:
    pathlib.Path(f"/proc/{node.process.pid}/clear_refs").write_text("5")
    return peak_mb(node.process.pid)


def join(cluster: Any, idle_mb: float) -> tuple[float, float]:
    """Returns the seconds until a new node is ready, and the most extra memory of a node. The owner takes writes meanwhile."""
    owner, node = cluster.owner(), cluster.add()
    owner_mb, node_mb, begin = reset_peak(owner), 0.0, time.monotonic()
    node.start()
    for number in itertools.count():
        assert owner.http("PUT", f"/v1/projects/p/topics/t{node.port}-{number}", {})[0] == 200, cluster.output()
        assert time.monotonic() < begin + JOIN_SECONDS_MAX, cluster.output()
        with contextlib.suppress(IndexError):  # the process is restarting, which also resets its peak
            node_mb = max(node_mb, peak_mb(node.process.pid))
        if node.http("GET", "/readyz")[0] == 200:
            break
        time.sleep(0.02)
    seconds, extra = time.monotonic() - begin, (peak_mb(owner.process.pid) - owner_mb, node_mb - idle_mb)
    assert "copy_verified" in node.output(), node.output()
    node.stop()

    begin, copy = time.monotonic(), node.data_dir + "-copy"
    subprocess.run(["cp", "-r", "--reflink=never", node.data_dir, copy], check=True)
    subprocess.run(["sync", "--file-system", copy], check=True)
    print(f"    joined in {seconds:.1f} s, {seconds / (time.monotonic() - begin):.1f} times as long as cp and sync; "
          f"extra memory: owner {extra[0]:.0f} MiB, new node {extra[1]:.0f} MiB", flush=True)
    for folder in node.data_dir, copy:
        shutil.rmtree(folder)
    return seconds, max(extra)


def bench_join(b: Any, judge: Judge) -> None:
    print("join: an empty node joins a cluster whose backlog, 0.8 GB of messages and 0.2 GB of tasks, has left the journal")
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="sluice-bench-")))
        (folder / "config.yaml").write_text(CONFIG)
        authority = Authority(folder, "authority")
        certificate, key = authority.sign("node")
        database = stack.enter_context(Postgres())
        cluster = stack.enter_context(Cluster(
            str(b.build / "sluice"), database.journal_url("journal"), f"--config={folder}/config.yaml", f"--tls-cert={certificate}",
            f"--tls-key={key}", f"--cluster-ca={authority.certificate}", size=1))
        owner = cluster.owner()
        idle_mb = reset_peak(owner)
        subscribe(owner)
        run_driver(b, owner.address, "create_load", calls=int(8000 * b.scale), kind="publish", messages=100, outstanding=16, content="random")
        run_driver(b, owner.address, "create_load", calls=int(200_000 * b.scale), kind="unnamed", outstanding=1024, content="random")
        database.query("DELETE FROM sluice.journal WHERE record_offset = 0")
        epoch = owner.status()["epoch"]
        runs = [join(cluster, idle_mb) for _ in range(b.pairs)]
        judge("seconds until the node is ready", max(seconds for seconds, _ in runs), 60, at_most=True)
        judge("extra memory of any node, MiB", max(extra for _, extra in runs), 128, at_most=True)
        judge("takeovers", cluster.status()["epoch"] - epoch, 0, at_most=True)
