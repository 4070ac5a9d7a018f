# SPDX-License-Identifier: Apache-2.0
"""Reads the definitions of the requests and responses from the headers in this folder."""

import pathlib
import re
from typing import NamedTuple

FOLDER = pathlib.Path(__file__).parent
REQUESTS = FOLDER / "requests.h"
STRUCT = re.compile(r"^struct (\w+) \{\n((?:  .*\n|\n)*?)  SLUICE_RESPONSE_FIELDS\(([^)]*)\);", re.M)
FIELD = re.compile(r"^((?:  ///.*\n)*)  (\w[^;\n]*?) (\w+)(?: = \w+)?;", re.M)
ALIAS = re.compile(r"^((?:///.*\n)+)using (\w+) = (.*);", re.M)


class Field(NamedTuple):
    cpp_type: str  # without `std::`
    description: str
    constraints: str = ""  # further members of the field's JSON schema


# The fields of each struct, by their names in JSON.
Structs = dict[str, dict[str, Field]]


def field_of(cpp_type: str, comment: str) -> Field:
    text = " ".join(line.strip().removeprefix("///").strip() for line in comment.splitlines())
    description, _, constraints = text.partition("@schema ")
    # The values of an enumeration are written as a list, whose items each begin a line in Markdown.
    return Field(cpp_type.replace("std::", ""), description.replace(" - ", "\n- ").strip(), constraints)


def parse_structs(source: str) -> Structs:
    aliases = {name: field_of(cpp_type, comment) for comment, name, cpp_type in ALIAS.findall(source)}
    structs: Structs = {}
    for name, body, listed in STRUCT.findall(source):
        members = FIELD.findall(body)
        if differing := {member for _, _, member in members} ^ set(re.findall(r"\w+", listed)):
            raise SystemExit(f"the members of {name} and its SLUICE_RESPONSE_FIELDS differ in {', '.join(differing)}")
        structs[name] = {}
        for comment, cpp_type, member in members:
            field = field_of(cpp_type, comment)
            if alias := aliases.get(cpp_type):
                field = Field(alias.cpp_type, field.description or alias.description, field.constraints or alias.constraints)
            structs[name][member.rstrip("_")] = field
    return structs


def read_requests() -> Structs:
    return parse_structs(REQUESTS.read_text())


def read_responses() -> Structs:
    return parse_structs("".join(path.read_text() for path in sorted(FOLDER.glob("*.h")) if path != REQUESTS))
