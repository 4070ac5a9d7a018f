#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Write the files of the web pages, compressed, as C++ source for console/files.h.

Usage: embed.py OUTPUT FILE...
"""

import gzip
import hashlib
import pathlib
import sys

TYPES = {".html": "text/html", ".css": "text/css", ".js": "text/javascript", ".svg": "image/svg+xml"}


def literal(data: bytes) -> str:
    """`data` as adjacent string literals. Octal escapes have three digits, so none runs into the next byte."""
    lines = []
    for at in range(0, len(data), 32):
        lines.append('    "' + "".join(f"\\{byte:03o}" for byte in data[at:at + 32]) + '"')
    return "\n".join(lines)


def entry(path: pathlib.Path) -> str:
    content = path.read_bytes()
    packed = gzip.compress(content, compresslevel=9, mtime=0)
    tag = hashlib.sha256(content).hexdigest()[:16]
    kind = TYPES[path.suffix] + "; charset=utf-8"
    name = "" if path.name == "index.html" else path.name
    return (f'  {{"/ui/{name}", "{kind}", "\\"{tag}\\"", {len(content)},\n'
            f"   std::string_view(\n{literal(packed)},\n   {len(packed)})}},\n")


def main() -> int:
    output, files = pathlib.Path(sys.argv[1]), [pathlib.Path(name) for name in sys.argv[2:]]
    text = ('#include "console/files.h"\n\nnamespace sluice::console {\nnamespace {\n\n'
            "constexpr File kFiles[] = {\n" + "".join(entry(path) for path in sorted(files)) +
            "};\n\n}  // namespace\n\nstd::span<const File> Files() { return kFiles; }\n\n}  // namespace sluice::console\n")
    output.write_text(text, encoding="ascii")
    return 0


if __name__ == "__main__":
    sys.exit(main())
