# SPDX-License-Identifier: Apache-2.0
"""The files that tools/lint and tools/check work on: those of a build, and those of a change."""

import dataclasses
import functools
import json
import os
import pathlib
import re
import subprocess

SOURCE_FOLDERS = ("src/", "include/", "lib/", "sim/", "bench/", "tests/", "fuzz/", "proto/", "docs/", "cmake/")
# A separate file takes about ten seconds whenever a header changes, so many would cost more than they save.
EDITED_FILES_MAX = 16


@dataclasses.dataclass
class Target:
    name: str
    command: str  # the compiler and its options, without input and output
    sources: list[str]  # relative to the top of the tree


def targets(root: pathlib.Path, build: pathlib.Path) -> list[Target]:
    """The targets in compile_commands.json that have sources of ours, with or without a unity build."""
    found: dict[str, Target] = {}
    for entry in json.loads((build / "compile_commands.json").read_text()):
        command, _, files = entry["command"].rpartition(" -o ")
        name = re.findall(r"CMakeFiles/([^/]+)\.dir/", files)[0]
        path = pathlib.Path(entry["file"])
        members = re.findall(r'^#include "(.+)"$', path.read_text(), re.M) if path.parent.name == "Unity" else [path]
        for source in (os.path.relpath(member, root) for member in members):
            if source.startswith(SOURCE_FOLDERS):
                found.setdefault(name, Target(name, command, [])).sources.append(source)
    return list(found.values())


@functools.cache
def direct_includes(root: pathlib.Path, file: str, folders: tuple[str, ...]) -> list[str]:
    """The files of the tree that `file` includes, if the compiler searches `folders`."""
    found = []
    for name in re.findall(r'^#include ["<](.+?)[">]', (root / file).read_text(), re.M):
        paths = (os.path.normpath(os.path.join(folder, name)) for folder in (os.path.dirname(file), *folders))
        if path := next((each for each in paths if os.path.isfile(root / each)), None):
            found.append(path)
    return found


def includes(root: pathlib.Path, target: Target, source: str) -> set[str]:
    """The files of the tree that a source of the target includes, directly or through other headers."""
    searched = (os.path.relpath(each, root) for each in re.findall(r" (?:-I|-isystem )(\S+)", target.command))
    folders = tuple(each for each in searched if each == "." or f"{each}/".startswith(SOURCE_FOLDERS))
    found: set[str] = set()
    unread = [source]
    while unread:
        new = set(direct_includes(root, unread.pop(), folders)) - found
        found |= new
        unread += new
    return found


def module_of(name: str) -> str:
    """For example src/log, lib/sink or tests/server; for other files, the top folder."""
    parts = name.split("/")
    if parts[:2] == ["include", "sluice"]:  # the installed headers of src/env and src/base
        return f"src/{parts[2]}" if len(parts) > 3 else "src/base"
    return "/".join(parts[:2] if parts[0] in ("src", "lib", "tests") and len(parts) > 2 else parts[:1])


def changed(root: pathlib.Path, base: str = "main") -> list[str]:
    """The files that differ from the merge base with `base`, including uncommitted, untracked and deleted ones."""

    def git(*arguments: str) -> list[str]:
        return subprocess.run(["git", *arguments], cwd=root, stdout=subprocess.PIPE, text=True,
                              check=True).stdout.splitlines()

    try:
        tracked = git("diff", "--name-only", "--no-renames", "--merge-base", base, "--")
    except subprocess.CalledProcessError:
        raise SystemExit(f"cannot compare with {base}; name another branch or commit with --base") from None
    return sorted({*tracked, *git("ls-files", "--others", "--exclude-standard")})


def compile_separately(root: pathlib.Path, build: pathlib.Path, files: list[str]) -> None:
    """Takes the C++ sources among `files` out of the unity build (cmake/SluiceUnity.cmake).

    The files of earlier calls stay out, because putting one back compiles its whole target. Beyond the limit, the
    files that were modified last are chosen.
    """
    entry = re.search(r"^SLUICE_EDITED_FILES:\w+=(.+)$", (build / "CMakeCache.txt").read_text(), re.M)
    before = entry[1].split(";") if entry else []
    sources = [name for name in {*before, *files} if name.endswith(".cc") and (root / name).exists()]
    sources.sort(key=lambda name: ((root / name).stat().st_mtime, name))
    edited = sorted(sources[-EDITED_FILES_MAX:])
    if edited != before:
        subprocess.run(["cmake", f"-DSLUICE_EDITED_FILES={';'.join(edited)}", build], stdout=subprocess.DEVNULL, check=True)
