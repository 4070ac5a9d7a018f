# SPDX-License-Identifier: Apache-2.0
"""Reads the definitions of the responses from the headers in this folder."""

from __future__ import annotations

import pathlib
import re

STRUCT = re.compile(r"^struct (\w+) \{\n([^}]*?)SLUICE_RESPONSE_FIELDS\(([^)]*)\);", re.M)
FIELD = re.compile(r"^  (\S.*?) (\w+)(?: = \w+)?;", re.M)


def read_headers() -> str:
    return "".join(path.read_text() for path in sorted(pathlib.Path(__file__).parent.glob("*.h")))


def parse_responses(source: str) -> dict[str, dict[str, str]]:
    """The C++ type of each field, without `std::`, by the names of the response and of the field in JSON."""
    responses = {}
    for name, body, listed in STRUCT.findall(re.sub(r"//.*|std::", "", source)):
        fields = FIELD.findall(body)
        if differing := {field for _, field in fields} ^ set(re.findall(r"\w+", listed)):
            raise SystemExit(f"the members of {name} and its SLUICE_RESPONSE_FIELDS differ in {', '.join(differing)}")
        responses[name] = {field.rstrip("_"): cpp_type for cpp_type, field in fields}
    return responses
