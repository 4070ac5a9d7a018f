# SPDX-License-Identifier: Apache-2.0
"""Adds the server to the wheel: the folder of packaging/bundle, installed into the environment's prefix.

packaging/build passes its bundle in $SLUICE_BUNDLE, and the output of packaging/bundle in $SLUICE_BUNDLE_PLATFORM.
Otherwise the hook bundles $SLUICE_BINARY, or builds the server from this tree.
"""

import os
import pathlib
import subprocess
import sys
import tempfile
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface


class ServerBuildHook(BuildHookInterface[Any]):
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        if self.target_name != "wheel":
            return
        self._scratch = tempfile.TemporaryDirectory(prefix="sluice-wheel-")
        if "SLUICE_BUNDLE" in os.environ:
            folder, platform = pathlib.Path(os.environ["SLUICE_BUNDLE"]), os.environ["SLUICE_BUNDLE_PLATFORM"]
        else:
            folder = pathlib.Path(self._scratch.name)
            platform = self._bundle(folder)
        machine, _, glibc = platform.split()
        build_data["shared_scripts"][str(folder / "bin" / "sluice")] = "sluice"
        for name in ("lib", "share"):
            build_data["shared_data"][str(folder / name)] = name
        build_data["pure_python"] = False
        build_data["tag"] = f"py3-none-manylinux_{glibc.replace('.', '_')}_{machine}"

    def finalize(self, version: str, build_data: dict[str, Any], artifact_path: str) -> None:
        if self.target_name == "wheel":
            self._scratch.cleanup()

    def _bundle(self, folder: pathlib.Path) -> str:
        root = pathlib.Path(self.root)
        binary = os.environ.get("SLUICE_BINARY")
        if not binary:
            subprocess.run(["make", "release"], cwd=root, check=True)
            binary = str(root / "build-release" / "sluice")
        return subprocess.run([sys.executable, root / "packaging" / "bundle", binary, str(folder)], check=True,
                              stdout=subprocess.PIPE, text=True).stdout
