# SPDX-License-Identifier: Apache-2.0
"""Adds the server to the wheel: the folder of packaging/bundle, installed into the environment's prefix.

The program is $SLUICE_BINARY, or built from this tree.
"""

from __future__ import annotations

import os
import pathlib
import subprocess
import tempfile
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface


class ServerBuildHook(BuildHookInterface[Any]):
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        if self.target_name != "wheel":
            return
        root = pathlib.Path(self.root)
        binary = os.environ.get("SLUICE_BINARY")
        if not binary:
            subprocess.run(["make", "release"], cwd=root, check=True)
            binary = str(root / "build-release" / "sluice")
        self._folder = tempfile.TemporaryDirectory(prefix="sluice-wheel-")
        folder = pathlib.Path(self._folder.name)
        machine, _, glibc = subprocess.run([str(root / "packaging" / "bundle"), binary, str(folder)], check=True,
                                           stdout=subprocess.PIPE, text=True).stdout.split()
        build_data["shared_scripts"][str(folder / "bin" / "sluice")] = "sluice"
        for name in ("lib", "share"):
            build_data["shared_data"][str(folder / name)] = name
        build_data["pure_python"] = False
        build_data["tag"] = f"py3-none-manylinux_{glibc.replace('.', '_')}_{machine}"

    def finalize(self, version: str, build_data: dict[str, Any], artifact_path: str) -> None:
        if self.target_name == "wheel":
            self._folder.cleanup()
