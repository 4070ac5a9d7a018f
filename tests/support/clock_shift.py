# SPDX-License-Identifier: Apache-2.0
"""Runs processes at another date, with the library built from clock_shift.cc."""

import contextlib
import os
import pathlib
import struct
import tarfile
import tempfile
import time
from collections.abc import Iterator
from unittest import mock

DAY_SECONDS = 24 * 3600


@contextlib.contextmanager
def day_after(archive: pathlib.Path, library: str) -> Iterator[None]:
    """Processes started in this context see the day after the archive was made, so nothing in it has expired."""
    with tarfile.open(archive) as packed:
        made = max(member.mtime for member in packed)
    preload = f"{os.path.abspath(library)} {os.environ.get('LD_PRELOAD', '')}".strip()
    with tempfile.NamedTemporaryFile(prefix="sluice-clock-") as shift:
        shift.write(struct.pack("=q", int(made + DAY_SECONDS - time.time())))
        shift.flush()
        with mock.patch.dict(os.environ, LD_PRELOAD=preload, SLUICE_CLOCK_SHIFT=shift.name):
            yield
