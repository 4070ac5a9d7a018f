# SPDX-License-Identifier: Apache-2.0
"""Shards on loopback ports, each a single server or a cluster.

    with Shards(binary, {"shop": ["projects/shop"], "main": None}) as shards:
        shards["main"].http("GET", "/admin/v1/shards")
"""

import json
import pathlib
import signal
import subprocess
import tempfile
from collections.abc import Mapping, Sequence
from typing import Any

from calls import run_program
from cluster import Node
from server import READY_SECONDS

SECRET = "only-for-tests-0123456789abcdef"
Layout = Mapping[str, Sequence[str] | None]  # patterns by shard; the last one has None


class ShardNode(Node):  # type: ignore[misc]  # cluster.py has no annotations
    """A node with a configuration file of its own, so that it can have another list than its peers."""

    def __init__(self, binary: str, data_dir: str, shard: str, *arguments: str, token: str | None = None):
        super().__init__(binary, data_dir, "", token=token)
        self.shard = shard
        self.config = pathlib.Path(data_dir + ".yaml")
        self.arguments = ["--config", str(self.config), "--shard", shard, *arguments]

    def load(self, config: Mapping[str, Any]) -> None:
        """Replaces the file, and makes a running node read it."""
        self.config.write_text(json.dumps(config))
        if self.is_running:
            self.process.send_signal(signal.SIGHUP)

    def run(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        """A command for this node."""
        return run_program(self.binary, *arguments, "--server", self.address, code=None, timeout=2 * READY_SECONDS)

    def refusal(self) -> subprocess.CompletedProcess[str]:
        """The result of a start that is expected to fail."""
        return run_program(self.binary, "serve", "--listen", self.address, "--data-dir", self.data_dir, *self.arguments,
                           code=None, timeout=READY_SECONDS)


class Shards:
    """All nodes get `arguments`, and `settings` in their file. A shard with a URL in `journals` has two nodes."""

    def __init__(self, binary: str, layout: Layout, *arguments: str, settings: Mapping[str, Any] | None = None,
                 journals: Mapping[str, str] | None = None):
        self._folder = tempfile.TemporaryDirectory(prefix="sluice-test-")
        self.folder = pathlib.Path(self._folder.name)
        self.binary, self.arguments, self.settings = binary, arguments, dict(settings or {})
        self.secret_file = self.folder / "secret"
        self.secret_file.write_text(SECRET + "\n")
        self.nodes: list[ShardNode] = []
        for shard in layout:
            journal = (journals or {}).get(shard)
            for _ in range(2 if journal else 1):
                self.add(shard, *(("--journal", journal, "--cluster-name", shard) if journal else ()))
        self.load(self.config(layout))

    def add(self, shard: str, *arguments: str) -> ShardNode:
        """One more node, which has no file and is not started yet."""
        data_dir = str(self.folder / f"{shard}{len(self.nodes)}")
        self.nodes.append(ShardNode(self.binary, data_dir, shard, *self.arguments, *arguments))
        return self.nodes[-1]

    def nodes_of(self, shard: str) -> list[ShardNode]:
        return [node for node in self.nodes if node.shard == shard]

    def __getitem__(self, shard: str) -> ShardNode:
        return self.nodes_of(shard)[0]

    def config(self, layout: Layout, version: int = 1) -> dict[str, Any]:
        entries = [{"name": shard, "addresses": [node.address for node in self.nodes_of(shard)],
                    **({} if patterns is None else {"resources": list(patterns)})} for shard, patterns in layout.items()]
        return {**self.settings, "shards": {"secret_file": str(self.secret_file), "version": version, "list": entries}}

    def load(self, config: Mapping[str, Any]) -> None:
        for node in self.nodes:
            node.load(config)

    def start(self) -> Shards:
        """Starts the nodes that do not run, and waits until all serve."""
        for node in self.nodes:
            if not node.is_running:
                node.start()
        self.settle()
        return self

    def settle(self, version: int | None = None) -> None:
        """Waits until each running node sees all shards with a confirmed list."""
        wanted = ["--wait", f"{READY_SECONDS}s", *([f"--list-version={version}"] if version else [])]
        for node in self.nodes:
            if node.is_running and (done := node.run("shards", *wanted)).returncode != 0:
                raise AssertionError(done.stdout + done.stderr + self.output())

    def close(self) -> None:
        for node in self.nodes:
            node.close()
        self._folder.cleanup()

    def __enter__(self) -> Shards:
        return self.start()

    def __exit__(self, *_: object) -> None:
        self.close()

    def output(self) -> str:
        return "\n".join(f"--- {node.shard} {node.address}\n{node.output()}" for node in self.nodes if node.process)
