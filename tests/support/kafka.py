# SPDX-License-Identifier: Apache-2.0
"""Brokers of Apache Kafka on the loopback interface, from the jars that `tools/bootstrap kafka` installs.

Brokers are numbered from 0. Each is also a controller, so most of them must run.
"""

import atexit
import base64
import contextlib
import dataclasses
import functools
import pathlib
import shutil
import subprocess
import tempfile
import time
import uuid
from typing import Any
from collections.abc import Callable, Iterable, Mapping, Sequence

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, KafkaException, Producer, TopicPartition, admin

from certificates import Authority
from ports import free_ports
from server import end_with_the_test, wait_until

LIBRARIES = pathlib.Path(__file__).resolve().parents[2] / ".deps/kafka/lib"
WAIT_SECONDS = 180  # for busy machines
USER, PASSWORD = "sluice", "secret-of-the-tests"
JVM = ("-XX:+UseSerialGC", "-XX:-UsePerfData", "-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote",
       "-Djava.net.preferIPv4Stack=true", "-Djava.io.tmpdir=.", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
       "-Dorg.slf4j.simpleLogger.log.kafka.server.KafkaRaftServer=info")
JVM_FOR_TESTS = ("-Xms128m", "-Xmx384m", "-XX:TieredStopAtLevel=1")
JVM_FOR_SPEED = ("-Xms1g", "-Xmx1g", "-XX:+AlwaysPreTouch", "-XX:+UseTransparentHugePages")
SETTINGS = """
process.roles=broker,controller
node.id={node.index}
log.dirs={node.folder}/data
controller.quorum.voters={voters}
controller.listener.names=CONTROLLER
listeners=PLAINTEXT://{node.plain},SASL_SSL://{node.secure},CONTROLLER://{node.controller}
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL,CONTROLLER:PLAINTEXT
broker.session.timeout.ms=3000
broker.heartbeat.interval.ms=500
replica.fetch.backoff.ms=50
socket.send.buffer.bytes=-1
socket.receive.buffer.bytes=-1
replica.socket.receive.buffer.bytes=-1
metadata.max.idle.interval.ms=0
num.network.threads=1
num.io.threads=2
background.threads=2
log.cleaner.dedupe.buffer.size=2097152
min.insync.replicas={in_sync}
offsets.topic.replication.factor={replicas}
offsets.topic.num.partitions=1
transaction.state.log.replication.factor={replicas}
transaction.state.log.min.isr={in_sync}
transaction.state.log.num.partitions=1
ssl.keystore.type=PEM
ssl.keystore.location={keystore}
sasl.enabled.mechanisms=PLAIN
listener.name.sasl_ssl.plain.sasl.jaas.config=\
org.apache.kafka.common.security.plain.PlainLoginModule required user_{user}="{password}";
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
allow.everyone.if.no.acl.found=true
super.users=User:ANONYMOUS
"""


@dataclasses.dataclass
class Record:
    """A record with more than a value. One without a value is a tombstone."""

    value: bytes | str | None
    key: bytes | str | None = None
    headers: Sequence[tuple[str, bytes | None]] = ()
    partition: int = 0


def _new_id() -> str:
    return base64.urlsafe_b64encode(uuid.uuid4().bytes).decode().rstrip("=")


def _finish(futures: Mapping[Any, Any]) -> None:
    for future in futures.values():
        future.result(WAIT_SECONDS)


def _wait_for_brokers(condition: Callable[[], bool], failure: str) -> None:
    def holds() -> bool:
        with contextlib.suppress(KafkaException):
            if condition():
                return True
        time.sleep(0.03)  # questions cost the brokers time
        return False

    wait_until(holds, WAIT_SECONDS, lambda: failure)


class _Node:
    """The process and the files of one broker."""

    def __init__(self, index: int, folder: pathlib.Path, host: str, ports: Sequence[int]):
        self.index = index
        self.folder = folder
        self.plain, self.secure, self.controller = (f"{host}:{port}" for port in ports)
        self.process: subprocess.Popen[bytes] | None = None

    def format(self, cluster: str, settings: str) -> None:
        """Does what kafka-storage does, without the seconds that another JVM takes."""
        (self.folder / "data").mkdir(parents=True)
        (self.folder / "data/meta.properties").write_text(
            f"version=1\ncluster.id={cluster}\nnode.id={self.index}\ndirectory.id={_new_id()}\n")
        (self.folder / "server.properties").write_text(settings)

    def launch(self, jvm: Sequence[str]) -> None:
        assert self.process is None, f"broker {self.index} is running"
        with open(self.folder / "log", "wb") as log:
            self.process = subprocess.Popen(["java", *jvm, "-cp", f"{LIBRARIES}/*", "kafka.Kafka", "server.properties"],
                                            cwd=self.folder, stdin=subprocess.DEVNULL, stdout=log, stderr=log, process_group=0)
        end_with_the_test(self.process)

    def is_ready(self) -> bool:
        log = (self.folder / "log").read_text(errors="replace")
        assert self.process and self.process.poll() is None, f"broker {self.index} ended:\n{log[-4000:]}"
        return "Kafka Server started" in log

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()
            self.process = None


class Brokers:
    """A cluster that runs within `with`. `for_speed` trades a quick start for throughput.

    `address` takes anybody; `secure_address` needs TLS and SASL, as in the file `secure_properties`.
    """

    def __init__(self, count: int = 3, for_speed: bool = False, host: str = "127.0.0.1"):
        assert LIBRARIES.is_dir(), "Apache Kafka is missing: run tools/bootstrap kafka"
        self._jvm = (*JVM, *(JVM_FOR_SPEED if for_speed else JVM_FOR_TESTS))
        self._folder = pathlib.Path(tempfile.mkdtemp(prefix="sluice-kafka-"))
        ports = free_ports(3 * count)
        self._nodes = [_Node(index, self._folder / str(index), host, ports[index::count]) for index in range(count)]
        self.address = ",".join(node.plain for node in self._nodes)
        self.secure_address = ",".join(node.secure for node in self._nodes)
        self.secure_properties = self._folder / "client.properties"

    def __enter__(self) -> Brokers:
        with contextlib.ExitStack() as on_failure:
            on_failure.push(self)
            self._write_files()
            self.start(*range(len(self._nodes)))
            on_failure.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        for node in self._nodes:
            node.kill()
        shutil.rmtree(self._folder)

    def url(self, topic: str) -> str:
        return f"kafka://{self.address}/{topic}"

    def secure_url(self, topic: str) -> str:
        return f"kafka://{self.secure_address}/{topic}"

    def pids(self) -> list[int]:
        """Of the brokers that run, in their order."""
        return [node.process.pid for node in self._nodes if node.process]

    def kill(self, index: int) -> None:
        self._nodes[index].kill()

    def start(self, *indexes: int) -> None:
        """Starts brokers on their ports and data, and waits until they answer."""
        nodes = [self._nodes[index] for index in indexes]
        for node in nodes:
            node.launch(self._jvm)
        _wait_for_brokers(lambda: all([node.is_ready() for node in nodes]), f"brokers {indexes} did not get ready")

    def client_settings(self) -> dict[str, Any]:
        """For clients of confluent_kafka."""
        return {"bootstrap.servers": ",".join(node.plain for node in self._nodes if node.process), "log_level": 0,
                "allow.auto.create.topics": False, "enable.metrics.push": False, "retry.backoff.ms": 20}

    def create_topic(self, name: str, partitions: int = 1, replicas: int = 3,
                     config: Mapping[str, object] | None = None) -> None:
        """min.insync.replicas is 2 unless `config` says otherwise or there is only one broker."""
        texts = {key: str(value) for key, value in (config or {}).items()}
        client = self._admin()
        _finish(client.create_topics([admin.NewTopic(name, partitions, replicas, config=texts)]))
        self._wait_for_partitions(name, partitions)

    def grow_topic(self, name: str, partitions: int) -> None:
        client = self._admin()
        _finish(client.create_partitions([admin.NewPartitions(name, partitions)]))
        self._wait_for_partitions(name, partitions)

    def delete_topic(self, name: str) -> None:
        client = self._admin()
        _finish(client.delete_topics([name]))
        self._wait_for_partitions(name, 0)

    def allow(self, topic: str, operation: str) -> None:
        """Adds an ACL such as READ for the user of `secure_properties`, who may do anything with a topic that has none."""
        client = self._admin()
        scope = (admin.ResourceType.TOPIC, topic, admin.ResourcePatternType.LITERAL, f"User:{USER}", "*",
                 admin.AclOperation[operation], admin.AclPermissionType.ALLOW)
        _finish(client.create_acls([admin.AclBinding(*scope)]))
        # Brokers apply changes in order, and for a topic they can be asked one by one.
        self.create_topic(f"{topic}-after-{operation}", replicas=1)

    def leader(self, topic: str) -> int:
        """The broker that leads the first partition. Waits until it is one that runs."""
        leader = -1

        def is_known() -> bool:
            nonlocal leader
            leader = next((partition.leader for partition in self._partitions(topic)), -1)
            return leader >= 0 and self._nodes[leader].process is not None

        _wait_for_brokers(is_known, f"{topic} has no leader")
        return leader

    def wait_in_sync(self, topic: str) -> None:
        """Waits until the replicas that are in sync are those that run."""
        running = {node.index for node in self._nodes if node.process}
        _wait_for_brokers(
            lambda: {set(each.isrs) == running & set(each.replicas) for each in self._partitions(topic)} == {True},
            f"the replicas of {topic} are not in sync")

    def produce(self, topic: str, records: Iterable[Record | bytes | str]) -> None:
        """Appends each record once and in order."""
        results = []
        producer = Producer({**self.client_settings(), "max.in.flight": 1, "queue.buffering.max.messages": 0})
        producer.list_topics(topic, WAIT_SECONDS)  # or it may look for the leader only after a second
        for each in records:
            record = each if isinstance(each, Record) else Record(each)
            producer.produce(topic, record.value, record.key, record.partition, headers=list(record.headers),
                             on_delivery=lambda error, _: results.append(error))
        assert producer.flush(WAIT_SECONDS) == 0 and not any(results), f"{topic}: {set(map(str, results))}"

    def records(self, topic: str) -> list[bytes]:
        """The values in the first partition."""
        values: list[bytes] = []
        settings = {**self.client_settings(), "group.id": "tests", "enable.auto.commit": False,
                    "enable.partition.eof": True, "fetch.wait.max.ms": 10}
        with contextlib.closing(Consumer(settings)) as consumer:
            consumer.list_topics(topic, WAIT_SECONDS)
            consumer.assign([TopicPartition(topic, 0, OFFSET_BEGINNING)])
            while (message := consumer.poll(WAIT_SECONDS)) is not None:
                if error := message.error():
                    assert error.code() == KafkaError._PARTITION_EOF, error
                    return values
                values.append(message.value() or b"")
        raise AssertionError(f"{topic} could not be read")

    def stored_bytes(self, topic: str) -> int:
        """The size of the first partition on the disk of its leader."""
        folder = self._nodes[self.leader(topic)].folder / f"data/{topic}-0"
        return sum(segment.stat().st_size for segment in folder.glob("*.log"))

    def delete_records(self, topic: str, before: int) -> None:
        """Does to the first partition what retention does. -1 is its end."""
        client = self._admin()
        _finish(client.delete_records([TopicPartition(topic, 0, before)]))

    def _admin(self) -> admin.AdminClient:
        """A new client, since an older one may wait for a broker that was killed."""
        return admin.AdminClient(self.client_settings())

    def _partitions(self, topic: str, node: _Node | None = None) -> list[Any]:
        client = admin.AdminClient({**self.client_settings(), "bootstrap.servers": node.plain}) if node else self._admin()
        partitions = client.list_topics(topic, 2).topics[topic].partitions
        return [partitions[index] for index in sorted(partitions)]

    def _wait_for_partitions(self, topic: str, count: int) -> None:
        _wait_for_brokers(lambda: all(len(self._partitions(topic, node)) == count for node in self._nodes if node.process),
                          f"{topic} does not have {count} partitions")

    def _write_files(self) -> None:
        authority = Authority(self._folder, "authority")
        keystore = self._folder / "keystore.pem"
        keystore.write_text("".join(file.read_text() for file in authority.sign("broker")))
        self.secure_properties.write_text(f"security.protocol=SASL_SSL\nssl.ca.location={authority.certificate}\n"
                                          f"sasl.mechanism=PLAIN\nsasl.username={USER}\nsasl.password={PASSWORD}\n")
        cluster, count = _new_id(), len(self._nodes)
        voters = ",".join(f"{node.index}@{node.controller}" for node in self._nodes)
        for node in self._nodes:
            node.format(cluster, SETTINGS.format(node=node, voters=voters, replicas=min(count, 3), in_sync=min(count, 2),
                                                 keystore=keystore, user=USER, password=PASSWORD))


@functools.lru_cache(maxsize=None)
def shared_brokers() -> Brokers:
    """Three brokers for all tests of this process. A test that kills one starts it again."""
    stack = contextlib.ExitStack()
    atexit.register(stack.close)
    return stack.enter_context(Brokers())
