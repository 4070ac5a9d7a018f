#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Generate docs/reference/differences-tasks.md from the tests of the differences.

A test class is a section; its docstring is the heading and an optional paragraph. A test is a row; its docstring
has a title and the behaviour of both services:

    \"\"\"The name of a deleted queue
    Google: cannot be reused for several days.
    Sluice: can be reused immediately.
    \"\"\"

Without --write, the page is printed. `tools/tidy` checks that the file is up to date.
"""

import argparse
import ast
import pathlib
import re
import sys

PAGE = "docs/reference/differences-tasks.md"
KNOWN = "tests/conformance/python/differences_test.py"
STRICT = "tests/conformance/python/strict_test.py"
ASKED = "tests/conformance/google/google_test.py"
PARTS = ("Google", "Sluice")

HEAD = """# Differences from Google's Cloud Tasks

Read this page before you move an application between Google's Cloud Tasks and Sluice. Anything that it doesn't list is
meant to behave the same in both. The [list of fields](fields-tasks.md) shows how Sluice handles each request field.

The option `--strict` removes the differences in the first table. The other rows apply in both modes, unless they mention
`--strict`. Strict mode also restores [some rules of Google that lose work](configuration.md#where-sluice-is-safer-than-google).
For example, Sluice by default counts no attempts for an hour if it
[cannot send a request](../operations/deliveries.md#when-the-server-cannot-send) for a reason of its own.

Each row comes from a test that calls Sluice with Google's client library, so the column "Sluice" is verified. The column
"Google" relies on Google's documentation and on public reports. `tools/differences.py` generates this page from the tests
in `tests/conformance/`.
"""


class Mistake(Exception):
    """A test with an invalid docstring."""

    def __init__(self, path, line, message):
        super().__init__(f"{path}:{line}: {message}")
        self.path, self.line, self.message = path, line, message


def row_of(path, test, parts):
    """The cells of the row of a test."""
    said = ast.get_docstring(test) or ""
    pieces = re.split(rf"^({'|'.join(PARTS)}):", said, flags=re.M)
    texts = {name: " ".join(text.split()).rstrip(".") for name, text in zip(pieces[1::2], pieces[2::2])}
    about = " ".join(pieces[0].split())
    if not about or any(not texts.get(part) for part in parts) or set(texts) != set(parts):
        raise Mistake(path, test.lineno, f"{test.name} needs a docstring: a title, "
                      + " and ".join(f'"{part}: ..."' for part in parts))
    return [about, *(texts[part] for part in parts)]


def topics_of(path, source):
    """(heading, paragraph, columns, rows) for each class with tests."""
    for node in ast.parse(source).body:
        if not isinstance(node, ast.ClassDef):
            continue
        tests = [each for each in node.body
                 if isinstance(each, ast.FunctionDef) and each.name.startswith("test_")]
        if tests:
            topic, _, said = (ast.get_docstring(node) or node.name).partition("\n")
            is_difference = path == KNOWN or node.name == "Strict"
            parts = PARTS if is_difference else ("Sluice",)
            yield topic, said.strip(), parts, [row_of(path, test, parts) for test in tests]


def table(heads, rows):
    cells = [heads, ["---"] * len(heads), *([cell.replace("|", "\\|") for cell in row] for row in rows)]
    return "\n" + "".join("| " + " | ".join(row) + " |\n" for row in cells)


def page_of(read):
    """The generated page. `read(path)` returns the text of a file. Raises Mistake."""
    text = HEAD
    topics = [topic for path in (STRICT, KNOWN, ASKED) for topic in topics_of(path, read(path))]
    for topic, said, parts, rows in sorted(topics, key=lambda each: each[2] != PARTS):  # differences first
        text += f"\n## {topic}\n" + (f"\n{said}\n" if said else "")
        text += table(["Subject", *parts], rows)
    return text


def main():
    parser = argparse.ArgumentParser(description="Generate the page of differences.")
    parser.add_argument("--write", action="store_true", help=f"into {PAGE}")
    arguments = parser.parse_args()
    root = pathlib.Path(__file__).resolve().parent.parent
    try:
        page = page_of(lambda path: (root / path).read_text(encoding="utf-8"))
    except Mistake as mistake:
        print(mistake, file=sys.stderr)
        return 1
    if arguments.write:
        (root / PAGE).write_text(page, encoding="utf-8")
    else:
        print(page, end="")
    return 0


if __name__ == "__main__":
    sys.exit(main())
