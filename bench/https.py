# SPDX-License-Identifier: Apache-2.0
"""The benchmarks of bench/run that use HTTPS: deliveries to many hosts, and creates with access control.

Deliveries are compared with a plain Go client (bench/webhooks). It stores and signs nothing, so it is a ceiling rather
than a peer. Both trust the system's CA bundle and the receivers' CA, through SSL_CERT_FILE.
"""

import base64
import contextlib
import dataclasses
import functools
import http.client
import json
import os
import pathlib
import resource
import shutil
import ssl
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from broker_rounds import OURS, Result, Round, median, ratio
from broker_servers import data_folder, output_of
from certificates import Authority
from server import Server

ROOT = pathlib.Path(__file__).resolve().parents[1]
GO = shutil.which("go")
QUEUE = "projects/p/locations/l/queues/bench"
TOPIC = "projects/p/topics/bench"
CONFIG = {"limits": {"dispatches_per_second_max": 1_000_000},
          "queues": [{"name": QUEUE, "state": "PAUSED",
                      "rate_limits": {"max_dispatches_per_second": 1_000_000, "max_concurrent_dispatches": 100}}]}
COLUMNS = {"rate": "per second", "cpu_us": "CPU us", "connections": "connections", "resumed": "resumed",
           "peak_mb": "peak MB"}


@dataclasses.dataclass(frozen=True)
class Load:
    title: str
    count: int
    hosts: int = 200
    receiver_flags: Sequence[str] = ()
    task_flags: Sequence[str] = ()
    has_names: bool = False
    is_push: bool = False
    rate_goal: float | None = None  # as a share of the Go client's rate
    cpu_goal: float | None = None  # as a multiple of the Go client's CPU time
    memory_goal_mb: int | None = None

    def url(self, index: int, port: int) -> str:
        name = f"{'slow' if index % 10 == 0 else 'fast'}{index}.hooks.test"
        return f"https://{name if self.has_names else '127.0.0.1'}:{port}"


HOST_LOADS = (
    Load("1 host", 40_000, hosts=1, rate_goal=0.7),
    Load("200 hosts", 40_000, rate_goal=0.6),
    Load("1,000 hosts", 40_000, hosts=1000, rate_goal=0.5, memory_goal_mb=200),
)
OTHER_LOADS = (
    Load("receivers close every connection", 3000, receiver_flags=["-close"]),
    Load("a full handshake for every request", 2000, receiver_flags=["-close", "-resume=false"], cpu_goal=2),
    Load("host names, of which a tenth take 0.5 s to resolve", 20_000, has_names=True),
    Load("an OIDC token for a different URL on each task", 5000, task_flags=["-oidc"]),
    Load("pushes, with one subscription per host", 40_000, is_push=True),
)


def call(server: Server, method: str, path: str, body: object) -> None:
    with contextlib.closing(http.client.HTTPConnection(server.address, timeout=60)) as connection:
        connection.request(method, path, None if body is None else json.dumps(body), {"Content-Type": "application/json"})
        response = connection.getresponse()
        if response.status != 200:
            raise RuntimeError(f"{method} {path}: {response.read()!r}")


def peak_mb(pid: int) -> float:
    return int(pathlib.Path(f"/proc/{pid}/status").read_text().split("VmHWM:")[1].split()[0]) / 1024


class Rig:
    """The Go program, the certificates and the builds of Sluice that one part uses."""

    def __init__(self, b: Any, cpu_seconds: Callable[[int], float]):
        self.b = b
        self.cpu_seconds = cpu_seconds
        self.builds = {OURS: b.build / "sluice", **({"baseline": b.baseline.resolve()} if b.baseline else {})}
        self.program = b.scratch / "webhooks"
        subprocess.run([str(GO), "build", "-buildvcs=false", "-o", self.program], cwd=ROOT / "bench/webhooks", check=True,
                       env={"GOCACHE": str(ROOT / ".deps/go/build"), **os.environ})
        authority = Authority(b.scratch, "authority")
        self.certificate, self.key = authority.sign("receiver", "DNS:*.hooks.test,IP:127.0.0.1")
        bundle = b.scratch / "bundle.pem"
        system = pathlib.Path(ssl.get_default_verify_paths().cafile or "/etc/ssl/certs/ca-certificates.crt")
        bundle.write_bytes(system.read_bytes() + authority.certificate.read_bytes())
        # A local configuration of OpenSSL may prefer a curve that triples the cost of a handshake.
        self.environment = {"OPENSSL_CONF": "/dev/null", "SSL_CERT_FILE": str(bundle)}

    @contextlib.contextmanager
    def server(self, binary: pathlib.Path, config: object) -> Iterator[Server]:
        environment = {**self.environment, "LD_PRELOAD": str(self.b.build / "bench/libsluice_bench_slow_names.so")}
        with data_folder(self.b.scratch) as folder:
            server = Server(binary, folder / "data", "--config", self.b.config(json.dumps(config)),
                            environment=environment).start()
            try:
                yield server
            finally:
                server.kill()

    @contextlib.contextmanager
    def receivers(self, load: Load) -> Iterator[tuple[list[str], Callable[[int], Result]]]:
        """Yields their URLs, and a function that waits for a number of requests and returns the counts."""
        command = [self.program, "receive", f"-hosts={load.hosts}", f"-cert={self.certificate}", f"-key={self.key}"]
        with subprocess.Popen([*command, *load.receiver_flags], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
            requests, responses = process.stdin, process.stdout
            assert requests and responses

            def wait_for(count: int) -> Result:
                requests.write(b"%d\n" % count)
                requests.flush()
                return json.loads(responses.readline())

            yield [load.url(index, port) for index, port in enumerate(json.loads(responses.readline()))], wait_for

    def send(self, count: int, *arguments: str) -> None:
        subprocess.run([self.program, "send", f"-count={count}", *arguments], check=True, env=self.environment)

    def measure_go(self, load: Load, count: int) -> Result:
        with self.receivers(load) as (urls, wait_for):
            with timed(lambda: sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])) as result:
                self.send(count, *urls)
                result.update(wait_for(count))
        return result

    def measure_sluice(self, binary: pathlib.Path, load: Load, count: int) -> Result:
        with self.receivers(load) as (urls, wait_for), self.server(binary, CONFIG) as server:
            if load.is_push:
                call(server, "PUT", f"/v1/{TOPIC}", {})
                for index, url in enumerate(urls):
                    call(server, "PUT", f"/v1/projects/p/subscriptions/push{index}",
                         {"topic": TOPIC, "pushConfig": {"pushEndpoint": url}})
                messages = [{"data": base64.b64encode(b"x" * 1024).decode()}] * (count // len(urls))
                path, body = f"/v1/{TOPIC}:publish", {"messages": messages}
            else:
                self.send(count, f"-queue=http://{server.address}/v2/{QUEUE}", *load.task_flags, *urls)
                path, body = f"/v2/{QUEUE}:resume", {}
            with timed(lambda: self.cpu_seconds(server.process.pid)) as result:
                call(server, "POST", path, body)
                result.update(wait_for(count), peak_mb=peak_mb(server.process.pid))
        return result

    def measure_creates(self, binary: pathlib.Path, is_secure: bool) -> Result:
        tokens = self.b.scratch / "tokens"
        token = output_of(binary, "token", "create", "bench", "--file", tokens) if is_secure else ""
        security = {"tls": {"cert": str(self.certificate), "key": str(self.key)},
                    "access": {"tokens": str(tokens), "bindings": [{"role": "sender", "members": ["serviceAccount:bench"]}]}}
        with self.server(binary, {**CONFIG, **security} if is_secure else CONFIG) as server:
            queue = f"{'https' if is_secure else 'http'}://{server.address}/v2/{QUEUE}"
            with timed(lambda: self.cpu_seconds(server.process.pid)) as result:
                result["count"] = count = int(30_000 * self.b.scale)
                self.send(count, f"-queue={queue}", f"-token={token}", "https://paused.hooks.test")
        return result

    def compare(self, title: str, sides: dict[str, Callable[[], Result]]) -> list[Round]:
        """Runs the sides in turn, and prints their medians and their rates relative to the last side."""
        rounds = [{name: {title: measure()} for name, measure in sides.items()} for _ in range(self.b.pairs)]
        print(f"  {title}\n    {'':16}{'ratio':>6}" + "".join(f"{heading:>13}" for heading in COLUMNS.values()))
        for name in sides:
            figures = (median(rounds, name, title, key) for key in COLUMNS if key in rounds[0][name][title])
            share = ratio(rounds, list(sides)[-1], title, "rate", ours=name)
            print(f"    {name:16}{share:6.2f}" + "".join(f"{figure:13.0f}" for figure in figures), flush=True)
        return rounds


@contextlib.contextmanager
def timed(cpu_seconds: Callable[[], float]) -> Iterator[Result]:
    """Adds the rate and the CPU time per request to a result whose `count` the block sets."""
    result: Result = {}
    begin, cpu = time.monotonic(), cpu_seconds()
    yield result
    if not result["count"]:
        raise RuntimeError("no request has arrived")
    result.update(rate=result["count"] / (time.monotonic() - begin), cpu_us=(cpu_seconds() - cpu) / result["count"] * 1e6)


def bench_deliveries(rig: Rig, loads: Sequence[Load], judge: Callable[..., None]) -> None:
    print("https: requests of 1 KiB, with 100 tasks in flight, beside a plain Go client; 200 hosts unless stated")
    for load in loads:
        count = int(load.count * rig.b.scale)
        ours = {name: functools.partial(rig.measure_sluice, binary, load, count) for name, binary in rig.builds.items()}
        rounds = rig.compare(load.title, {**ours, "go": functools.partial(rig.measure_go, load, count)})
        if load.rate_goal:
            judge(f"{load.title} / Go, rate", ratio(rounds, "go", load.title, "rate"), load.rate_goal, at_most=False)
        if load.cpu_goal:
            judge(f"{load.title} / Go, CPU", ratio(rounds, "go", load.title, "cpu_us"), load.cpu_goal, at_most=True)
        if load.memory_goal_mb:
            judge(f"{load.title}, MB", median(rounds, OURS, load.title, "peak_mb"), load.memory_goal_mb, at_most=True)


def bench_creates(rig: Rig) -> None:
    print("https-creates: durable CreateTask over REST, 1 KiB, 100 in flight")
    for name, binary in rig.builds.items():
        rig.compare(name, {"TLS and a token": functools.partial(rig.measure_creates, binary, is_secure=True),
                           "neither": functools.partial(rig.measure_creates, binary, is_secure=False)})


def parts(judge: Callable[..., None], cpu_seconds: Callable[[int], float]) -> dict[str, Callable[[Any], None]]:
    def part(run: Callable[..., None], *arguments: object) -> Callable[[Any], None]:
        return lambda b: run(Rig(b, cpu_seconds), *arguments) if b.has_peer("Go", GO) else None

    return {"https": part(bench_deliveries, HOST_LOADS, judge), "https-cases": part(bench_deliveries, OTHER_LOADS, judge),
            "https-creates": part(bench_creates)}
