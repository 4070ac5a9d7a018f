# SPDX-License-Identifier: Apache-2.0
"""Two hosts with a long wire between them. They are network namespaces, so they need root.

    with Link(BUILD) as link:    # this thread, and what it starts, is on the host NEAR
        link.set(rtt_ms=30)
        with link.far():         # sockets and processes that are created here are on the host FAR
            ...

Each host reaches nothing but itself and the other. Real TCP runs from end to end, so handshakes, slow start and
retransmissions take the time that they would on a real link. With Linux's default send buffer, one connection carries
about 3 MB in each round trip.
"""

import contextlib
import ctypes
import fcntl
import os
import pathlib
import struct
import subprocess
from collections.abc import Iterator

import namespaces

NEAR, FAR = "10.77.0.1", "10.77.0.2"
TUN = "/dev/net/tun"
TUNSETIFF, TUNSETOFFLOAD = 0x400454CA, 0x400454D0
TUN_WITH_OFFLOAD_HEADER = 0x5001  # IFF_TUN | IFF_NO_PI | IFF_VNET_HDR
CHECKSUM_AND_SEGMENTATION = 0x3  # TUN_F_CSUM | TUN_F_TSO4
LIBC = ctypes.CDLL(None, use_errno=True)


def can_create() -> bool:
    return os.access(TUN, os.R_OK | os.W_OK) and namespaces.can_create()


def _check(result: int) -> None:
    if result != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


def _enter(namespace: int) -> None:
    _check(LIBC.setns(namespace, namespaces.CLONE_NEWNET))


class Link(contextlib.ExitStack):
    """`build` is the build folder, in which the target `benchmarks` must have been built."""

    def __init__(self, build: pathlib.Path) -> None:
        super().__init__()
        self.callback(_enter, self._open("/proc/thread-self/ns/net", os.O_RDONLY))
        self._far, far_device = self._add_host(FAR)
        self._near, near_device = self._add_host(NEAR)
        self._devices = near_device, far_device
        self._wire = self.enter_context(subprocess.Popen([build / "bench/sluice_bench_link", *map(str, self._devices)], text=True,
                                                         pass_fds=self._devices, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        with contextlib.suppress(PermissionError):  # It keeps the delay exact on a busy machine.
            os.setpriority(os.PRIO_PROCESS, self._wire.pid, -10)
        self.set(0)

    def _open(self, path: str, flags: int) -> int:
        descriptor = os.open(path, flags)
        self.callback(os.close, descriptor)
        return descriptor

    def _add_host(self, address: str) -> tuple[int, int]:
        """Moves this thread to a new host. Returns the descriptors of its namespace and of its end of the wire."""
        _check(LIBC.unshare(namespaces.CLONE_NEWNET))
        device = self._open(TUN, os.O_RDWR | os.O_NONBLOCK)
        fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", b"wire", TUN_WITH_OFFLOAD_HEADER))
        namespaces.ip(f"link set lo up\naddress add {address}/32 dev wire\nlink set wire txqueuelen 20000 up")
        pathlib.Path("/proc/sys/net/ipv4/tcp_no_metrics_save").write_text("1")  # so that no run learns from the one before
        return self._open("/proc/thread-self/ns/net", os.O_RDONLY), device

    def set(self, rtt_ms: int, megabits: int = 0) -> None:
        """Sets the time of a round trip, and the rate of each direction. A rate of 0 is unlimited."""
        # CUBIC is Linux's default. But it takes the jitter of a busy machine for a full link, so an unlimited link gets Reno.
        control = "cubic" if megabits else "reno"
        namespaces.ip(f"route replace {FAR} dev wire congctl {control}")
        with self.far():
            namespaces.ip(f"route replace {NEAR} dev wire congctl {control}")
        for device in self._devices:  # On an unlimited link, packets travel in bundles of 64 KiB, which saves most of the CPU time.
            fcntl.ioctl(device, TUNSETOFFLOAD, 0 if megabits else CHECKSUM_AND_SEGMENTATION)
        assert self._wire.stdin and self._wire.stdout
        print(rtt_ms * 500, megabits, file=self._wire.stdin, flush=True)
        assert self._wire.stdout.readline(), "the wire has ended"

    @contextlib.contextmanager
    def far(self) -> Iterator[None]:
        _enter(self._far)
        try:
            yield
        finally:
            _enter(self._near)
