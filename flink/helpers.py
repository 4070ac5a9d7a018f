# SPDX-License-Identifier: Apache-2.0
"""The programs sluice-sink-bridge that go into the jars, one for each platform."""

import pathlib
import shutil
import struct

PROGRAM = "sluice-sink-bridge"
ELF_MAGIC = b"\x7fELF"
PLATFORMS = {62: "linux-amd64", 183: "linux-arm64"}  # by e_machine
PT_DYNAMIC, PT_INTERP = 2, 3
FORBIDDEN_TAGS = {1: "needs a shared library", 15: "has an RPATH", 29: "has a RUNPATH"}


def platform_of(program: bytes) -> str | None:
    """None unless it is a 64-bit ELF file for a platform of the jar."""
    if len(program) < 64 or not program.startswith(ELF_MAGIC + b"\x02\x01"):
        return None
    return PLATFORMS.get(struct.unpack_from("<H", program, 18)[0])


def problems(program: bytes, platform: str) -> list[str]:
    """Why it would not run on every machine of the platform."""
    if platform_of(program) != platform:
        return [f"is not a program for {platform}"]
    found = []
    (table,), (entry_bytes, entries) = struct.unpack_from("<Q", program, 32), struct.unpack_from("<HH", program, 54)
    for index in range(entries):
        kind, _, offset, _, _, size = struct.unpack_from("<IIQQQQ", program, table + index * entry_bytes)
        if kind == PT_INTERP:
            found.append("needs a dynamic loader")
        elif kind == PT_DYNAMIC:  # a static PIE has this segment, too
            tags = {tag for tag, _ in struct.iter_unpack("<qQ", program[offset:offset + size])}
            found += [problem for tag, problem in FORBIDDEN_TAGS.items() if tag in tags]
    return found


def of_build(build: pathlib.Path) -> dict[str, pathlib.Path]:
    """The folder of the build's helper by its platform; empty if the jar cannot carry one."""
    program = build / "src/sink_bridge" / PROGRAM
    platform = platform_of(program.read_bytes()) if program.is_file() else None
    return {platform: program.parent} if platform else {}


def of_folder(folder: pathlib.Path) -> dict[str, pathlib.Path]:
    """The checked subfolders by their platforms. Exits if one is unfit for a package."""
    found = {platform: folder / platform for platform in PLATFORMS.values() if (folder / platform).is_dir()}
    if not found:
        raise SystemExit(f"{folder} has neither {' nor '.join(PLATFORMS.values())}")
    for platform, source in found.items():
        for file in (source / PROGRAM, source / "licenses" / f"{PROGRAM}.txt"):
            if not file.is_file():
                raise SystemExit(f"{file} is missing")
        if unfit := problems((source / PROGRAM).read_bytes(), platform):
            raise SystemExit(f"{source / PROGRAM} {', '.join(unfit)}")
    return found


def stage(sources: dict[str, pathlib.Path], output: pathlib.Path) -> None:
    """Puts exactly these where pom.xml looks for them, and removes Maven's copies of earlier ones."""
    for folder in ("helpers", "classes/sluice/flink/bridge", "classes/META-INF/licenses"):
        shutil.rmtree(output / folder, ignore_errors=True)
    for platform, source in sources.items():
        target = output / "helpers" / platform
        target.mkdir(parents=True)
        for file in (source / PROGRAM, source / "licenses" / f"{PROGRAM}.txt"):
            if file.is_file():  # a build has licences only on Debian and its relatives
                shutil.copy2(file, target)
