# SPDX-License-Identifier: Apache-2.0
"""Linux namespaces for tests, which need root. They have no names, and vanish with the process that created them."""

import contextlib
import ctypes
import subprocess
from collections.abc import Iterator

HUB = "10.99.0.1"
CLONE_NEWNET = 0x40000000


def can_create() -> bool:
    return subprocess.run(["unshare", "--net", "--mount", "true"], capture_output=True, check=False).returncode == 0


class Namespace:
    """A new namespace of the `kind` net or mount, within `with`. `launcher` runs its arguments in it."""

    def __init__(self, kind: str):
        self._holder = subprocess.Popen(["unshare", f"--{kind}", "sh", "-c", "echo; exec cat"], stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE)
        assert self._holder.stdout and self._holder.stdout.readline(), f"cannot create a {kind} namespace"
        self.pid = self._holder.pid
        self.launcher = ["nsenter", f"--{kind}", f"--target={self.pid}"]

    def __enter__(self) -> Namespace:
        return self

    def __exit__(self, *_: object) -> None:
        self._holder.communicate()

    def run(self, *command: str, text: str = "") -> None:
        subprocess.run([*self.launcher, *command], input=text, text=True, check=True)


class Network:
    """Machines around a bridge at HUB. The bridge is in a new namespace, into which the calling thread moves, and with it
    all threads and processes that it starts later."""

    def __init__(self) -> None:
        if ctypes.CDLL(None).unshare(CLONE_NEWNET) != 0:
            raise OSError("cannot create a network namespace")
        ip(f"link set dev lo up\nlink add name hub type bridge\naddress add {HUB}/24 dev hub\nlink set dev hub up")
        self._machines = 0

    def add_machine(self) -> Machine:
        self._machines += 1
        machine, link = Machine(f"10.99.0.{10 + self._machines}"), f"link{self._machines}"
        ip(f"link add name {link} type veth peer name eth0 netns {machine.pid}\nlink set dev {link} master hub up")
        machine.run("ip", "-batch", "-",
                    text=f"link set dev lo up\naddress add {machine.host}/24 dev eth0\nlink set dev eth0 up")
        return machine


class Machine(Namespace):
    def __init__(self, host: str):
        super().__init__("net")
        self.host = host

    @contextlib.contextmanager
    def dropping(self, incoming: str | None, outgoing: str | None) -> Iterator[None]:
        """Silently drops the packets that match these expressions of nftables."""
        chains = [f"chain {hook} {{ type filter hook {hook} priority 0; {match} drop; }};"
                  for hook, match in (("input", incoming), ("output", outgoing)) if match is not None]
        self.run("nft", "-f", "-", text=f"table inet partition {{ {' '.join(chains)} }}")
        try:
            yield
        finally:
            self.run("nft", "delete", "table", "inet", "partition")


def ip(commands: str) -> None:
    subprocess.run(["ip", "-batch", "-"], input=commands, text=True, check=True)
