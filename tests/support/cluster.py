# SPDX-License-Identifier: Apache-2.0
"""Nodes of a cluster on loopback ports.

    with Cluster(binary, brokers.url(topic)) as cluster:
        cluster.owner().kill()
        cluster.owner()  # waits for the next one
"""

import json
import os
import signal
import socket
import tempfile

from calls import try_request
from server import READY_SECONDS, Server, wait_until


class Node(Server):
    """A server with a journal. It keeps its port and its data over restarts. `token` is for its admin API."""

    PROCESS_GROUP = 0  # a group of its own, because tests freeze it

    def __init__(self, binary, data_dir, journal, *arguments, token=None):
        super().__init__(binary, data_dir, "--journal", journal, *arguments)
        self.token = token
        self.is_frozen = False
        # Bound without listening, so that the system gives the port to nobody else while the node is down.
        self._reservation = socket.socket()
        self._reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self._reservation.bind(("127.0.0.1", 0))
        self.port = self._reservation.getsockname()[1]

    def start(self):
        """Returns when the node is a standby."""
        self.is_frozen = False
        return super().start(self.port)

    @property
    def is_running(self):
        return self.process is not None and self.process.poll() is None

    def freeze(self):
        self.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)  # its threads run until then
        self.is_frozen = True

    def thaw(self):
        self.process.send_signal(signal.SIGCONT)
        self.is_frozen = False

    def close(self):
        if self.process is not None:
            self.kill()
        self._reservation.close()

    def http(self, method, path, body=None, headers=None):
        """Returns status and text of the response; the status is None if the node does not answer."""
        return try_request(self.address, method, path, body, token=self.token or None,
                           headers={"Content-Type": "application/json", **(headers or {})})

    def is_ready(self):
        return self.is_running and not self.is_frozen and self.http("GET", "/healthz")[0] == 200

    def status(self):
        """What `sluice cluster --json` prints, or None."""
        code, text = self.http("GET", "/admin/v1/cluster")
        return json.loads(text) if code == 200 else None


class Cluster:
    """`size` nodes with the same `arguments`, on the journal with the URL `journal`."""

    def __init__(self, binary, journal, *arguments, size=3, token=None):
        self._folder = tempfile.TemporaryDirectory(prefix="sluice-test-")
        self.folder = self._folder.name
        self.binary, self.journal, self.arguments, self.token = binary, journal, arguments, token
        self.nodes = []
        for _ in range(size):
            self.add()

    def add(self, *arguments):
        """One more node, which is not started yet."""
        data_dir = os.path.join(self.folder, f"node{len(self.nodes)}")
        self.nodes.append(Node(self.binary, data_dir, self.journal, *self.arguments, *arguments, token=self.token))
        return self.nodes[-1]

    def start(self):
        """Starts the nodes that do not run, and waits for them to catch up."""
        for node in self.nodes:
            if not node.is_running:
                node.start()
        if self.nodes:
            self.settle()
        return self

    def close(self):
        for node in self.nodes:
            node.close()
        self._folder.cleanup()

    def __enter__(self):
        return self.start()

    def __exit__(self, *_):
        self.close()

    def owner(self, seconds=READY_SECONDS):
        """Waits for a node that is ready."""
        ready = []

        def find():
            ready.extend(node for node in self.nodes if node.is_ready())
            return ready

        wait_until(find, seconds, lambda: "no node is the owner:\n" + self.output())
        return ready[0]

    def standbys(self):
        owner = self.owner()
        return [node for node in self.nodes if node is not owner and node.is_running and not node.is_frozen]

    def status(self):
        return self.owner().status()

    def settle(self):
        """Waits until the owner knows that all standbys have caught up."""

        def is_settled():
            known = {each["address"] for each in (self.status() or {}).get("nodes", []) if each["state"] == "STANDBY"}
            return all(node.address in known and node.http("GET", "/readyz")[0] not in (None, 503) for node in self.standbys())

        wait_until(is_settled, READY_SECONDS, lambda: f"standbys are missing in {self.status()}:\n" + self.output())

    def output(self):
        return "\n".join(f"--- {node.address}\n{node.output()}" for node in self.nodes if node.process is not None)
