# SPDX-License-Identifier: Apache-2.0
"""The benchmarks of bench/run that compare a server on a journal with one on its local log.

PostgreSQL, or three brokers of Apache Kafka, run on the same machine, and their CPU time counts for the journal. The
journal is compressed, so bodies matter: the goals are judged with JSON, and random bytes show the worst case. Standbys
run only for the take-over: in use they have machines of their own.
"""

import contextlib
import functools
import statistics
import time
from collections.abc import Callable, Iterator
from typing import Any

from cluster import Cluster
from messages import clear, run_driver
from postgres import Postgres
from server import wait_until
from versions import CONFIG, QUEUE, serve, subscribe

Load = dict[str, Any]
Result = dict[str, float]
Side = tuple[Any, Callable[[], float]]  # a server, and the CPU seconds that count for it

TURNS = 3  # for each of --pairs: short turns, since the speed of a machine drifts
ONE_CREATE: Load = {"calls": 600, "kind": "unnamed", "outstanding": 1, "channels": 1}
CREATES: Load = {"calls": 20_000, "kind": "unnamed", "outstanding": 1024}
PUBLISHES: Load = {"calls": 2_000, "kind": "publish", "messages": 100, "per_call": 100, "outstanding": 64, "channels": 2}
SMALL_REQUESTS: Load = {"calls": 10_000, "kind": "publish", "outstanding": 1, "channels": 1}
# Brokers compile their code after tens of thousands of requests, and again when those change their size.
WARM_UP = 4 * [{**PUBLISHES, "calls": 1_000, "outstanding": 4}, SMALL_REQUESTS]
TAKE_OVER_TASKS = 100_000


def measure(b: Any, side: Side, load: Load, content: str = "json") -> Result:
    server, cpu_seconds = side
    before = cpu_seconds()
    options = {**load, "calls": int(load["calls"] * b.scale), "content": content}
    result: Result = run_driver(b, server.address, "create_load", **options)
    result["cpu_us"] = (cpu_seconds() - before) / result["messages"] * 1e6
    clear(server)
    return result


def compare(b: Any, sides: dict[str, Side], title: str, load: Load, content: str = "json") -> list[list[Result]]:
    pairs = [[measure(b, side, load, content) for side in sides.values()] for _ in range(1 + TURNS * b.pairs)][1:]
    for pair in pairs:
        print(f"    {title:10} {content:6}" + "".join(
            f"   {name} {r['message_rate']:7.0f}/s, cpu {r['cpu_us']:6.1f} us, p50 {r['p50_us']:6.0f} us"
            for name, r in zip(sides, pair)), flush=True)
    return pairs


def added_cpu_us(b: Any, sides: dict[str, Side], content: str) -> float:
    """The mean, since both stores compact, but not in the same turns."""
    pairs = compare(b, sides, "creates", CREATES, content)
    return statistics.mean(ours["cpu_us"] - peer["cpu_us"] for peer, ours in pairs)


def publish_ratio(b: Any, sides: dict[str, Side], content: str) -> float:
    pairs = compare(b, sides, "publishes", PUBLISHES, content)
    return statistics.median(ours["rate"] / peer["rate"] for peer, ours in pairs)


def judge_latency(b: Any, judge: Callable[..., None], sides: dict[str, Side], journal: str) -> None:
    latency = statistics.median(ours["p50_us"] / 1e3 for _, ours in compare(b, sides, "one create", ONE_CREATE))
    judge(f"one create through {journal}, p50, ms", latency, 3, at_most=True)


@contextlib.contextmanager
def both_sides(b: Any, url: str, cpu_seconds: Callable[[int], float],
               journal_pids: Callable[[], list[int]]) -> Iterator[dict[str, Side]]:
    def cpu_of_journal() -> float:
        total = 0.0
        for pid in journal_pids():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # PostgreSQL has short-lived processes
                total += cpu_seconds(pid)
        return total

    with new_cluster(b, url, 1) as cluster:
        local, owner = serve(b, b.build / "sluice", "local"), cluster.owner()
        subscribe(owner)
        yield {"local": (local, lambda: cpu_seconds(local.process.pid)),
               "journal": (owner, lambda: cpu_seconds(owner.process.pid) + cpu_of_journal())}
        local.stop()


def new_cluster(b: Any, url: str, size: int) -> Any:
    return Cluster(b.build / "sluice", url, "--config", str(b.config(CONFIG)), size=size)


def take_over_seconds(cluster: Any) -> float:
    """From `kill -9` of the owner to the next acknowledged create."""
    owner = cluster.start().owner()
    standby = cluster.standbys()[0]
    create = functools.partial(standby.http, "POST", f"/v2/{QUEUE}/tasks",
                               {"task": {"httpRequest": {"url": "http://127.0.0.1:9/"}}})
    create()  # the worst case: the owner has just written
    begin = time.monotonic()
    owner.kill()
    wait_until(lambda: create()[0] == 200, 60, cluster.output)
    return time.monotonic() - begin


def judge_take_over(b: Any, judge: Callable[..., None], url: str, journal: str) -> None:
    with new_cluster(b, url, 3) as cluster:
        b.load(cluster.owner().port, "unnamed", TAKE_OVER_TASKS * b.scale, outstanding=1024)
        judge(f"longest take-over on {journal} after kill -9, s", max(take_over_seconds(cluster) for _ in range(b.pairs)),
              4, at_most=True)


def bench_postgres(b: Any, judge: Callable[..., None], cpu_seconds: Callable[[int], float]) -> None:
    with Postgres() as database:
        print(f"journal-postgres: 1 KiB through PostgreSQL {database.query('SHOW server_version')} on this machine, with "
              "its default settings, beside the local log")
        with both_sides(b, database.journal_url("speed"), cpu_seconds, database.pids) as sides:
            judge_latency(b, judge, sides, "PostgreSQL")
            judge("publishes, PostgreSQL / local log, rate", publish_ratio(b, sides, "json"), 0.4, at_most=False)
            print(f"       random bytes: {publish_ratio(b, sides, 'random'):.2f} of the rate of publishes")
        database.query("DROP TABLE sluice.speed; CHECKPOINT")
        judge_take_over(b, judge, database.journal_url("take_over"), "PostgreSQL")


def bench_kafka(b: Any, judge: Callable[..., None], cpu_seconds: Callable[[int], float]) -> None:
    from kafka import Brokers  # of the virtual environment, into which bench/run moves after its imports

    print("journal: 1 KiB through three brokers on this machine, beside the local log")
    with Brokers(for_speed=True) as brokers:
        for topic in "speed", "take-over":
            brokers.create_topic(topic)
        with both_sides(b, brokers.url("speed"), cpu_seconds, brokers.pids) as sides:
            for load in WARM_UP:
                measure(b, sides["journal"], load)
            judge_latency(b, judge, sides, "Kafka")
            judge("publishes, Kafka / local log, rate", publish_ratio(b, sides, "json"), 0.6, at_most=False)
            judge("CPU that the journal adds to a create, brokers included, us", added_cpu_us(b, sides, "json"), 30,
                  at_most=True)
            print(f"       random bytes: {added_cpu_us(b, sides, 'random'):.1f} us added to a create, "
                  f"{publish_ratio(b, sides, 'random'):.2f} of the rate of publishes")
        judge_take_over(b, judge, brokers.url("take-over"), "Kafka")


def parts(judge: Callable[..., None], cpu_seconds: Callable[[int], float]) -> dict[str, Callable[[Any], None]]:
    return {name: functools.partial(part, judge=judge, cpu_seconds=cpu_seconds)
            for name, part in (("journal", bench_kafka), ("journal-postgres", bench_postgres))}
