#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Groups C++ sources that can be compiled as one translation unit.

Usage: tools/source_groups.py FILE...   (CMake: cmake/SluiceUnity.cmake)

Prints one number for each file, separated by semicolons: the group that it belongs to, or -1 if it has to be compiled
alone. Files that define the same name differently, as they may in anonymous namespaces, are in different groups.
"""

import pathlib
import re
import sys
import typing

NOT_CODE = re.compile(r'//.*|"(?:\\.|[^"\\\n])*"')
LOCAL = re.compile(r"^namespace \{$(.*?)^\}  // namespace$", re.M | re.S)
TYPE = re.compile(r"^(?:template .*\n)?(?:enum class|class|struct|union|enum) (\w+)", re.M)
MATCHER = re.compile(r"^MATCHER\w*\((\w+)", re.M)
MACROS = {"TEST", "TEST_F", "TEST_P", "TYPED_TEST", "MATCHER", "MATCHER_P", "MATCHER_P2", "MATCHER_P3",
          "TYPED_TEST_SUITE", "INSTANTIATE_TEST_SUITE_P", "NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE"}
DEFINITION = re.compile(r"^(?:[A-Za-z][^\n(={;]*?[ &*>])?(\w+)(?: = |[({;[]| \{)", re.M)
ALIAS = re.compile(r"^(?:using(?! namespace )|namespace(?= \w+ = )) (?:(\w+) = )?(?:::)?([^;]*?(\w+)(?:<[^;]*>)?);", re.M)
MENTION = re.compile(r"(?<![\w.:>])[A-Za-z_]\w*")
NAMESPACE = re.compile(r"^namespace ([\w:]*) ?\{", re.M)
UNITY_INCLUDE = re.compile(r'^#include "(.+)"$', re.M)


class Names:
    """The names that files define for themselves, in anonymous namespaces, and all that they mention."""

    def __init__(self, path: typing.Optional[pathlib.Path] = None) -> None:
        self.defined: typing.Dict[str, str] = {}  # {name: its definition}; only those of aliases can be equal
        self.mentioned: typing.Set[str] = set()
        self.namespace = ""  # that these names are in, such as "sluice::net::"
        self.has_main = False
        if path:
            text = path.read_text(encoding="utf-8")
            code = NOT_CODE.sub("", text)
            local = NOT_CODE.sub("", "".join(LOCAL.findall(text)))
            names = {*DEFINITION.findall(TYPE.sub("", local)), *TYPE.findall(local), *MATCHER.findall(local)} - MACROS
            self.defined = dict.fromkeys(names, str(path))
            self.has_main = bool(re.search(r"^int main\(", code, re.M))
            self.defined |= {name or last: target for name, target, last in ALIAS.findall(code)}
            self.mentioned = set(MENTION.findall(code))
            first, *others = NAMESPACE.findall(code) or [""]
            if first and set(others) <= {first, ""}:
                self.namespace = f"{first}::"

    def hides(self, other: "Names") -> bool:
        """Whether `other` mentions a name that would mean what it means here."""
        if other.namespace and not other.namespace.startswith(self.namespace):
            return False
        return any(other.defined.get(name) != self.defined[name] for name in self.defined.keys() & other.mentioned)

    def add(self, other: "Names") -> None:
        self.defined |= other.defined
        self.mentioned |= other.mentioned
        self.has_main |= other.has_main
        self.namespace = other.namespace


class Group:
    """Files whose names do not clash."""

    def __init__(self) -> None:
        self.paths: typing.List[pathlib.Path] = []
        self.names: typing.Dict[str, Names] = {}  # by namespace

    def fits(self, own: Names) -> bool:
        return not any(own.hides(names) or names.hides(own) or (own.has_main and names.has_main)
                       for names in self.names.values())

    def add(self, path: pathlib.Path, own: Names) -> None:
        self.paths.append(path)
        self.names.setdefault(own.namespace, Names()).add(own)


def groups(paths: typing.List[pathlib.Path], size: int) -> typing.List[typing.List[pathlib.Path]]:
    """Lists of about `size` paths. They become longer if a file would otherwise be left over."""
    made: typing.List[Group] = []
    for path in paths:
        own = Names(path)
        fitting = [group for group in made if group.fits(own)]
        free = [group for group in fitting if len(group.paths) < size]
        if not free and fitting and any(len(group.paths) < size for group in made):
            free = [min(fitting, key=lambda group: len(group.paths))]
        if not free:
            free = [Group()]
            made += free
        free[0].add(path, own)
    return [group.paths for group in made]


def members(source: pathlib.Path) -> typing.List[pathlib.Path]:
    """The files that CMake's unity source includes; the source itself, if it is an ordinary one."""
    if source.parent.name != "Unity":
        return [source]
    return [pathlib.Path(name) for name in UNITY_INCLUDE.findall(source.read_text(encoding="utf-8"))]


def main() -> None:
    paths = [pathlib.Path(name) for name in sys.argv[1:]]
    numbers = {}
    for number, group in enumerate(groups(paths, len(paths))):
        for path in group:
            numbers[path] = number if len(group) > 1 else -1
    print(";".join(str(numbers[path]) for path in paths))


if __name__ == "__main__":
    main()
