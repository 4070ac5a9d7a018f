# SPDX-License-Identifier: Apache-2.0
"""The serialized descriptors inside generated Go code, which are the unchanged output of protoc.

Go is needed to download and verify a module. No Go code is compiled or run.
"""

import json
import os
import pathlib
import re
import shutil
import subprocess

ESCAPES = {"a": 7, "b": 8, "f": 12, "n": 10, "r": 13, "t": 9, "v": 11, "\\": 92, '"': 34}


class ModuleError(Exception):
    """An error message for the user."""


def download(module: str, pinned: pathlib.Path, work: pathlib.Path) -> pathlib.Path:
    """Download a module as `pinned` (a folder with go.mod and go.sum) has it; returns its folder."""
    work.mkdir(parents=True, exist_ok=True)
    for name in ("go.mod", "go.sum"):
        shutil.copy(pinned / name, work / name)
    environment = dict(os.environ, GOMODCACHE=str(work / "cache"), GOFLAGS="-modcacherw",
                       GOTOOLCHAIN="local", GOWORK="off")
    try:
        done = subprocess.run(["go", "mod", "download", "-json", module], cwd=work, env=environment,
                              capture_output=True, text=True, check=False)
    except FileNotFoundError as error:
        raise ModuleError("go is not installed; run tools/bootstrap") from error
    if done.returncode != 0:
        raise ModuleError(f"go could not download {module}:\n{done.stdout}{done.stderr}")
    return pathlib.Path(json.loads(done.stdout)["Dir"])


def unquote(literal: str) -> bytes:
    """The bytes of an interpreted Go string literal without its quotes."""
    out = bytearray()
    at = 0
    while at < len(literal):
        char = literal[at]
        if char != "\\":
            out += char.encode()
            at += 1
            continue
        kind = literal[at + 1]
        if kind == "x":
            out.append(int(literal[at + 2:at + 4], 16))
            at += 4
        elif kind in "uU":
            width = 4 if kind == "u" else 8
            out += chr(int(literal[at + 2:at + 2 + width], 16)).encode()
            at += 2 + width
        elif kind in ESCAPES:
            out.append(ESCAPES[kind])
            at += 2
        else:
            raise ModuleError(f"unexpected escape \\{kind} in a Go string")
    return bytes(out)


def descriptor_of(go_source: str) -> bytes | None:
    """The serialized FileDescriptorProto inside a .pb.go file, or None."""
    found = re.search(r"const \w+_rawDesc = \"\" \+\n((?:\t\".*\"(?: \+)?\n)+)", go_source)
    if not found:
        return None
    literals = re.findall(r'^\t"(.*)"(?: \+)?$', found.group(1), re.MULTILINE)
    return b"".join(unquote(literal) for literal in literals)


def descriptors_in(folder: pathlib.Path, prefix: str, expected: int) -> list[bytes]:
    """The descriptors of a package's files, whose names begin with `prefix`."""
    found = []
    for path in sorted(folder.glob("*.pb.go")):
        descriptor = descriptor_of(path.read_text(encoding="utf-8"))
        if descriptor is None:
            continue  # the gRPC half has none
        if prefix.encode() not in descriptor[:200]:
            raise ModuleError(f"{path} describes no file under {prefix}")
        found.append(descriptor)
    if len(found) != expected:
        raise ModuleError(f"{folder} has {len(found)} descriptors, expected {expected}")
    return found
