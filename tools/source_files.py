# SPDX-License-Identifier: Apache-2.0
"""Selects the files that a static check applies to: all files of its language, except those in exemptions.txt."""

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


def all_files() -> list[str]:
    try:
        done = subprocess.run(["git", "ls-files", "-zco", "--exclude-standard"], cwd=ROOT, capture_output=True, text=True, check=False)
    except FileNotFoundError:
        raise SystemExit("this check needs git to list the source files; install git") from None
    if done.returncode != 0:
        reason = done.stderr.partition("\n")[0].removeprefix("fatal: ")
        raise SystemExit(f"git cannot list the source files ({reason}); run this check in a clone that you own")
    return done.stdout.split("\0")


def select(language: str, check: str) -> list[str]:
    """The files, committed or not, relative to the top of the tree."""
    return sorted(name for name in set(all_files()) - exempt_from(check)
                  if (ROOT / name).is_file() and language_of(ROOT / name) == language)
