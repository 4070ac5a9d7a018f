# SPDX-License-Identifier: Apache-2.0
"""Runs a test in a network namespace that has only loopback, so that nothing can reach Google or a registry."""

from __future__ import annotations

import fcntl
import os
import socket
import struct
import subprocess
import sys

MARKER = "TEST_IN_NETWORK_NAMESPACE"


def restart_with_only_loopback() -> bool:
    """Executes this program again, in a new namespace. Returns True there, or False if namespaces are not allowed."""
    if MARKER not in os.environ:
        unshare = ["unshare", "--net", *([] if os.geteuid() == 0 else ["--map-current-user", "--keep-caps"])]
        if subprocess.run([*unshare, "true"], stderr=subprocess.DEVNULL, check=False).returncode != 0:
            return False
        os.execvpe(unshare[0], [*unshare, sys.executable, *sys.argv], {**os.environ, MARKER: "1"})
    set_interface_flags, up = 0x8914, 1  # SIOCSIFFLAGS, IFF_UP: `ip link set lo up`, without that package
    with socket.socket() as any_socket:
        fcntl.ioctl(any_socket, set_interface_flags, struct.pack("16sH22x", b"lo", up))
    return True
