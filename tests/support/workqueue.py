# SPDX-License-Identifier: Apache-2.0
"""The processes of a work queue: receiver, dispatchers and workers, and a client of the receiver."""

import json
import pathlib
import subprocess

import grpc
from google.protobuf import descriptor_pool, message_factory
from grpc_reflection.v1alpha.proto_reflection_descriptor_database import ProtoReflectionDescriptorDatabase

from calls import run_program
from server import end_with_the_test, stop_gracefully

SERVICE = "chainguard.workqueue.WorkqueueService"


class Process:
    """A program that prints `listening on HOST:PORT`. A restart keeps the port."""

    def __init__(self, errors, *command):
        self._errors = errors
        self._command = command  # {address} stands for what it listens on
        self.address = "127.0.0.1:0"
        self.start()

    def start(self):
        command = [part.replace("{address}", self.address) for part in self._command]
        with self._errors.open("a") as errors:
            self.process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=errors, text=True, process_group=0)
        end_with_the_test(self.process)
        line = self.process.stdout.readline()
        assert line.startswith("listening on "), f"{command}: {self._errors.read_text()[-2000:]}"
        self.address = line.split()[-1]

    def kill(self):
        self.process.kill()
        self.process.wait()

    def stop(self):
        """Returns the exit code."""
        self.process.terminate()
        return self.process.wait(timeout=60)


class Dispatcher:
    """A `sluice work dispatch` process."""

    def __init__(self, errors, *command):
        self._errors = errors
        self._command = command
        self.start()

    def start(self):
        with self._errors.open("a") as errors:
            self.process = subprocess.Popen(self._command, stderr=errors, process_group=0)
        end_with_the_test(self.process)

    kill = Process.kill

    def stop(self):
        """Returns the exit code."""
        return stop_gracefully([self.process])[0]


class Deployment:
    """A queue in `folder`, and what belongs to it. Runs are recorded by tests/workqueue/recording_worker.cc."""

    def __init__(self, sluice, worker, folder):
        self.sluice = str(pathlib.Path(sluice).resolve())
        self.worker = str(pathlib.Path(worker).resolve())
        self.folder = pathlib.Path(folder)
        self.store = str(self.folder / "queue")
        self.errors = self.folder / "errors"
        (self.folder / "locks").mkdir()
        for name in ("runs", "overlaps"):
            (self.folder / name).touch()

    def start_receiver(self, *arguments):
        return Process(self.errors, self.sluice, "work", "receive", "--store", self.store,
                       "--listen", "{address}", *arguments)

    def start_worker(self):
        return Process(self.errors, self.worker, "{address}", str(self.folder))

    def start_dispatcher(self, worker, *arguments):
        return Dispatcher(self.errors, self.sluice, "work", "dispatch", "--store", self.store,
                          "--target", f"http://{worker.address}", *arguments)

    def work(self, command, *arguments):
        """The standard output of a command of `sluice work`."""
        return run_program(self.sluice, "work", command, "--store", self.store, *arguments, timeout=None).stdout

    def rows(self):
        return [json.loads(line) for line in self.work("ls", "--json").splitlines()]

    def runs(self):
        """(key, attempt, fencing token) of each run so far."""
        lines = (self.folder / "runs").read_text().splitlines()
        return [(key, int(attempt), int(token)) for key, attempt, token in map(str.split, lines)]


class Producer:
    """Calls a receiver by nothing but what it says of itself."""

    def __init__(self, address):
        self.channel = grpc.insecure_channel(address, options=[("grpc.max_reconnect_backoff_ms", 200)])
        self._pool = descriptor_pool.DescriptorPool(ProtoReflectionDescriptorDatabase(self.channel))
        service = self._pool.FindServiceByName(SERVICE)
        self._methods = {method.name: method for method in service.methods}

    def message(self, name, **fields):
        """A message of the protocol."""
        return message_factory.GetMessageClass(
            self._pool.FindMessageTypeByName(f"chainguard.workqueue.{name}"))(**fields)

    def call(self, method, timeout=30, **fields):
        types = self._methods[method]
        request = message_factory.GetMessageClass(types.input_type)(**fields)
        response = message_factory.GetMessageClass(types.output_type)
        call = self.channel.unary_unary(f"/{SERVICE}/{method}", request_serializer=type(request).SerializeToString,
                                        response_deserializer=response.FromString)
        return call(request, timeout=timeout)

    def enqueue_all(self, keys, timeout=5):
        """Returns the keys that the receiver accepted."""
        types = self._methods["Process"]
        message = message_factory.GetMessageClass(types.input_type)
        call = self.channel.unary_unary(f"/{SERVICE}/Process", request_serializer=message.SerializeToString)
        calls = [(key, call.future(message(key=key), timeout=timeout)) for key in keys]
        return [key for key, future in calls if future.exception() is None]
