# SPDX-License-Identifier: Apache-2.0
"""Reads the code blocks of a Markdown page as steps. README.md has the conventions."""

import dataclasses
import pathlib
import re
from collections.abc import Iterator

FILE_NAME = re.compile(r"(?:#|//|--) ([\w-][\w.-]*\.\w+)\n")
NEW_TERMINAL = re.compile(r"\b(?:second|third|another) terminal\b", re.IGNORECASE)


class PageError(Exception):
    """A block breaks the conventions, or does not do what the page says."""


@dataclasses.dataclass
class Block:
    place: str  # FILE:LINE
    section: str  # the closest heading of level 2 or 3 above it
    introduction: str  # the paragraph between the previous block or heading and this block
    language: str
    text: str


@dataclasses.dataclass
class File:
    block: Block
    name: str


@dataclasses.dataclass
class Commands:
    block: Block
    output: list[str] = dataclasses.field(default_factory=list)
    keeps_running: bool = False  # the reader continues in another terminal


def _blocks(page: pathlib.Path) -> Iterator[Block]:
    section, prose = "", ""
    lines = enumerate(page.read_text().splitlines(keepends=True), 1)
    for number, line in lines:
        place = f"{page}:{number}"
        if line.startswith("```"):
            text = ""
            for _, inner in lines:
                if inner.rstrip() == "```":
                    break
                text += inner
            else:
                raise PageError(f"{place}: the block is not closed")
            yield Block(place, section, " ".join(prose.strip().split("\n\n")[-1].split()), line[3:].strip(), text)
            prose = ""
        elif line.lstrip().startswith(("```", "~~~")) or (line.startswith(("    ", "\t")) and prose.endswith("\n\n")):
            raise PageError(f"{place}: code must be in a block that begins with ``` in the first column")
        elif line.startswith("#"):
            section, prose = line[3:].strip() if line.startswith(("## ", "### ")) else section, "\n"
        else:
            prose += line


def _words(text: str) -> str:
    return " ".join(text.split())


def _source_of_excerpt(page: pathlib.Path, block: Block) -> pathlib.Path:
    for link in re.findall(r"\]\(([^)#]+)\)", block.introduction):
        source = page.parent / link
        if source.is_file() and source.suffix != ".md" and _words(block.text) in _words(source.read_text()):
            return source
    raise PageError(f"{block.place}: the block is not commands, output, a named file or an excerpt of a linked file, "
                    "and its introduction does not say that it is untested")


def steps(page: pathlib.Path) -> list[File | Commands]:
    found: list[File | Commands] = []
    uses: list[tuple[Block, list[str]]] = []  # a command must contain one of these words
    latest: Commands | None = None
    may_have_output = False
    for block in _blocks(page):
        is_tested = "untested" not in block.introduction.lower()
        if not is_tested:
            pass
        elif block.language == "sh":
            if latest and NEW_TERMINAL.search(block.introduction):
                latest.keeps_running = True
            latest = Commands(block)
            found.append(latest)
        elif block.language == "text":
            if not (latest and may_have_output):
                raise PageError(f"{block.place}: output must follow the commands that print it")
            latest.output = [line for line in block.text.splitlines() if line.strip()]
        elif name := FILE_NAME.match(block.text):
            found.append(File(block, name[1]))
            uses.append((block, [name[1]]))
        else:
            source = _source_of_excerpt(page, block)
            uses.append((block, [source.stem, source.parent.name]))
        may_have_output = is_tested and block.language == "sh"

    commands = "".join(step.block.text for step in found if isinstance(step, Commands))
    for block, words in uses:
        if not any(re.search(rf"\b{re.escape(word)}\b", commands) for word in words):
            raise PageError(f"{block.place}: no command uses {words[0]}")
    return found


def missing_lines(expected: list[str], output: str) -> list[str]:
    """Each expected line needs a line of its own in the output, in any order."""
    unused = [_words(line) for line in re.sub(r"\x1b\[[\d;]*m", "", output).splitlines()]
    missing = []
    for line in expected:
        pattern = re.compile(".*".join(map(re.escape, _words(line).split("..."))))
        if match := next(filter(pattern.fullmatch, unused), None):
            unused.remove(match)
        else:
            missing.append(line)
    return missing
