# SPDX-License-Identifier: Apache-2.0
"""The benchmark of bench/run for `sluice sink` with a table in PostgreSQL as its source."""

import contextlib
import json
import statistics
import subprocess
import time
from typing import Any

from flows import Judge
from https import peak_mb
from postgres import Postgres
from server import Target
from sinks import QUEUE, TARGET, paused

TABLE = """CREATE TABLE outbox (seq bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, id uuid NOT NULL DEFAULT gen_random_uuid(),
                                payload jsonb NOT NULL)"""
FILL = """TRUNCATE outbox; INSERT INTO outbox (payload)
          SELECT jsonb_build_object('order', n, 'note', repeat(md5(n::text), 8)) FROM generate_series(1, {}) n; CHECKPOINT"""
TRICKLE = """INSERT INTO outbox (payload) VALUES (to_jsonb(extract(epoch FROM clock_timestamp())));
             SELECT pg_sleep(random() / 5);"""
TRICKLE_ROWS = 100


def sink_command(b: Any, server: Any, url: str, source: list[str], binary: Any = None) -> list[str]:
    return [str(binary or b.build / "sluice"), "sink", *source, "--server", server.address, "--queue", QUEUE, "--http.url", url,
            "--body.format", "template", "--body.template", "${payload|json}"]


def drain(b: Any, source: list[str], count: int, binary: Any = None) -> tuple[float, float]:
    """Returns the rate, and the sink's peak memory."""
    server, memory = b.server(paused([QUEUE])), 0.0
    begin = time.monotonic()
    with subprocess.Popen(sink_command(b, server, TARGET, source, binary), stderr=subprocess.DEVNULL) as process:
        while process.poll() is None:
            with contextlib.suppress(IndexError):  # it has just exited
                memory = peak_mb(process.pid)
            time.sleep(0.01)
    rate = count / (time.monotonic() - begin)
    server.stop()
    assert process.returncode == 0
    print(f"    {count:9,} from {source[1].rsplit('/', 1)[-1]:16} {rate:7.0f}/s, peak memory {memory:.0f} MB", flush=True)
    return rate, memory


def ratio_to_baseline(b: Any, database: Postgres, source: list[str], count: int) -> float:
    rates = []
    for binary in None, b.baseline:
        database.query(FILL.format(count))
        rates.append(drain(b, [*source, "--until-empty"], count, binary)[0])
    return rates[0] / rates[1]


def latency_ms(b: Any, database: Postgres, source: list[str]) -> float:
    server = b.server(f"queues: [{{name: {QUEUE}}}]")
    with Target() as target, subprocess.Popen(sink_command(b, server, target.url, source), stderr=subprocess.DEVNULL) as process:
        try:
            database.query("TRUNCATE outbox;" + TRICKLE * TRICKLE_ROWS)
            target.wait_for(TRICKLE_ROWS)
        finally:
            process.terminate()
    server.stop()
    return statistics.median(float(each.wall - json.loads(each.body)) * 1000 for each in target.requests)


def bench_outbox(b: Any, judge: Judge) -> None:
    print("outbox: rows of 350 bytes become named tasks, beside the same records from a file")
    count, file = int(100_000 * b.scale), b.scratch / "outbox.ndjson"
    with Postgres() as database:
        database.query(TABLE)
        table = ["--from", "postgres:outbox", "--postgres.url", database.url, "--postgres.delete-rows"]
        pairs = []
        for _ in range(b.pairs):
            database.query(FILL.format(count))
            file.write_text(database.query("SELECT row_to_json(outbox) FROM outbox"))
            pairs.append((drain(b, ["--from", str(file), "--task-id", "${id}"], count), drain(b, [*table, "--until-empty"], count)))
        judge("table / file, rate", statistics.median(ours[0] / control[0] for control, ours in pairs), 0.5, at_most=False)
        if b.baseline:
            judge("table, rate / that of the baseline", statistics.median(ratio_to_baseline(b, database, table, count) for _ in range(b.pairs)),
                  0.9, at_most=False)
        database.query(FILL.format(10 * count))
        _, memory = drain(b, [*table, "--until-empty"], 10 * count)
        judge("memory for ten times the rows", memory / statistics.median(ours[1] for _, ours in pairs), 1.1, at_most=True)
        judge("from the insert to the request, p50, ms", latency_ms(b, database, table), 100, at_most=True)
