# SPDX-License-Identifier: Apache-2.0
"""What an ELF file of any architecture asks of the loader. Nothing is executed, unlike with ldd."""

import os
import pathlib
import re
import subprocess
from collections.abc import Callable, Iterable
from typing import NamedTuple


class Architecture(NamedTuple):
    machine: str  # as uname and wheels name it
    debian: str  # as Debian, container images and the jar name it


ARCHITECTURES = {62: Architecture("x86_64", "amd64"), 183: Architecture("aarch64", "arm64")}  # by e_machine


def _read(file: pathlib.Path, part: str) -> str:
    return subprocess.run(["readelf", "--wide", part, str(file)], check=True, capture_output=True, text=True,
                          env={**os.environ, "LC_ALL": "C"}).stdout


def architecture(file: pathlib.Path) -> Architecture:
    with file.open("rb") as opened:
        return ARCHITECTURES[int.from_bytes(opened.read(20)[18:], "little")]


def interpreter(program: pathlib.Path) -> pathlib.PurePath:
    (path,) = re.findall(r"program interpreter: (\S+)\]", _read(program, "--program-headers"))
    return pathlib.PurePath(path)


def needed(file: pathlib.Path) -> list[str]:
    return re.findall(r"\(NEEDED\).*\[(.*)\]", _read(file, "--dynamic"))


def build_id(file: pathlib.Path) -> str | None:
    """The same for a file and its stripped copy."""
    found = re.search(r"Build ID: (\w+)", _read(file, "--notes"))
    return found[1] if found else None


def search_path(file: pathlib.Path) -> list[str]:
    """The entries of RPATH and RUNPATH."""
    paths = re.findall(r"\((?:RPATH|RUNPATH)\).*\[(.*)\]", _read(file, "--dynamic"))
    return [entry for path in paths for entry in path.split(":")]


def glibc_version(files: Iterable[pathlib.Path]) -> str:
    """The oldest version of glibc that loads all of the files, but not older than the oldest that is tested."""
    text = "".join(_read(file, "--version-info") for file in files).replace("GLIBC_ABI_DT_RELR", "GLIBC_2.36")
    return f"2.{max(28, *map(int, re.findall(r'Name: GLIBC_2[.]([0-9]+)', text)))}"


def closure(names: Iterable[str], find: Callable[[str], pathlib.Path | None]) -> dict[str, pathlib.Path]:
    """The named libraries and all that they need. Where `find` returns None, a library is left out."""
    found: dict[str, pathlib.Path] = {}
    pending = list(names)
    while pending:
        name = pending.pop()
        if name not in found and (path := find(name)) is not None:
            found[name] = path
            pending += needed(path)
    return dict(sorted(found.items()))
