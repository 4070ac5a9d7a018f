# SPDX-License-Identifier: Apache-2.0
"""Ports for programs that must know theirs before they start."""

import socket

_reservations: list[socket.socket] = []


def free_ports(count: int) -> list[int]:
    """The ports stay bound without listening, so the system gives them to nobody else, however long the program
    takes to start. The program must set SO_REUSEADDR, as servers do."""
    ports = []
    for _ in range(count):
        reservation = socket.socket()
        reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reservation.bind(("127.0.0.1", 0))
        _reservations.append(reservation)
        ports.append(int(reservation.getsockname()[1]))
    return ports
