# SPDX-License-Identifier: Apache-2.0
"""Selects the files that a static check applies to: all files of its language, except those in exemptions.txt."""

from __future__ import annotations

import pathlib
import re
import subprocess

ROOT = pathlib.Path(__file__).resolve().parent.parent
SUFFIXES = {".cc": "c++", ".h": "c++", ".go": "go", ".java": "java", ".py": "python", ".sh": "shell",
            **dict.fromkeys((".js", ".mjs", ".cjs", ".ts", ".mts", ".cts"), "javascript")}
INTERPRETERS = {b"python3": "python", b"bash": "shell", b"sh": "shell", b"node": "javascript"}


def language_of(path: pathlib.Path) -> str | None:
    if path.suffix in SUFFIXES:
        return SUFFIXES[path.suffix]
    with path.open("rb") as file:
        shebang = re.match(rb"#!\S*/(?:env )?(\w+)", file.read(80))
    return INTERPRETERS.get(shebang[1]) if shebang else None


def exempt_from(check: str, exemptions: str | None = None) -> set[str]:
    """The files that are exempt from the check, according to today's list or to the text of an earlier one."""
    names: set[str] = set()
    section = ""
    if exemptions is None:
        exemptions = (ROOT / "tools/exemptions.txt").read_text()
    for line in exemptions.splitlines():
        if line.startswith("["):
            section = line.strip("[]")
        elif line and section == check:
            folder, *files = line.split()
            names.update(folder + file for file in files)
    return names


def select(language: str, check: str) -> list[str]:
    """The files, committed or not, relative to the top of the tree."""
    listed = subprocess.check_output(["git", "ls-files", "-zco", "--exclude-standard"], cwd=ROOT, text=True).split("\0")
    return sorted(name for name in set(listed) - exempt_from(check)
                  if (ROOT / name).is_file() and language_of(ROOT / name) == language)
