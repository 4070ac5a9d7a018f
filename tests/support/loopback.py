# SPDX-License-Identifier: Apache-2.0
"""A network namespace that has only loopback, so that nothing can reach Google or a registry."""

import fcntl
import os
import socket
import struct

# The arguments of the marker `unshare`.
ONLY_LOOPBACK = ["--net", *([] if os.geteuid() == 0 else ["--map-current-user", "--keep-caps"])]


def enable_loopback() -> None:
    set_interface_flags, up = 0x8914, 1  # SIOCSIFFLAGS, IFF_UP: `ip link set lo up`, without that package
    with socket.socket() as any_socket:
        fcntl.ioctl(any_socket, set_interface_flags, struct.pack("16sH22x", b"lo", up))
