# SPDX-License-Identifier: Apache-2.0
"""The values of the options that tests/conftest.py describes. It sets them before pytest imports any test."""

import os
import pathlib

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = ROOT / "build"
DEPS = ROOT / ".deps"
BINARY = CLOCK_SHIFT = ""
DIST: pathlib.Path | None = None
TRANSPORT = "grpc"
GOOGLE = SOAK = False
SEED = SIZE = 0
# Set only inside the namespaces of the marker `unshare`. The folder is removed after they and their mounts are gone.
NAMESPACE_FOLDER = os.environ.get("TEST_NAMESPACE_FOLDER", "")
