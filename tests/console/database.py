# SPDX-License-Identifier: Apache-2.0
"""Runs PostgreSQL for a browser test: executes the SQL in the argument, prints the URL, and stops when its input ends."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))

from postgres import Postgres  # noqa: E402

with Postgres({"fsync": "off"}) as database:
    database.query(sys.argv[1])
    print(database.url, flush=True)
    sys.stdin.read()
