# SPDX-License-Identifier: Apache-2.0
"""Where the libraries of a build come from, and what their licences say: Debian or conda-forge."""

import json
import pathlib
import re
import subprocess
from collections.abc import Iterable, Mapping

import elf

DEPS = pathlib.Path(__file__).resolve().parents[1] / ".deps"
# The compiler brings these libraries, because Debian's are too old for it. Debian's packages have the same licence.
COMPILER_RUNTIME = {"libstdc++.so.6": "libstdc++6", "libgcc_s.so.1": "libgcc-s1"}


def _sections(texts: Iterable[tuple[str, str]]) -> str:
    """Titled texts as one. Packages from one source have the same text, which appears once."""
    titles: dict[str, list[str]] = {}
    for title, text in texts:
        titles.setdefault(text, []).append(title)
    return "\n".join(f"{'=' * 80}\n{', '.join(names)}\n{'=' * 80}\n\n{text}" for text, names in titles.items())


class DebianRoot:
    """This machine, or a folder of tools/install-sysroot."""

    def __init__(self, path: pathlib.Path, architecture: elf.Architecture, runtime: Mapping[str, pathlib.Path] = {}) -> None:
        """`runtime` has the libraries that replace Debian's, by name."""
        self.path = path
        self._runtime = runtime
        triple = f"{architecture.machine}-linux-gnu"
        self._folders = [path / folder for folder in (f"usr/lib/{triple}", f"lib/{triple}", "usr/lib", "lib")]

    def find(self, library: str) -> pathlib.Path:
        if library in self._runtime:
            return self._runtime[library]
        for folder in self._folders:
            if (folder / library).exists():
                return folder / library
        raise SystemExit(f"{library} is in none of {', '.join(map(str, self._folders))}")

    def llhttp_package(self) -> str:
        return "libllhttp-dev" if (self.path / "usr/share/doc/libllhttp-dev").exists() else "node-llhttp"

    def compiled_in(self) -> list[str]:
        """The packages whose archives, headers or sources are part of the server's program."""
        return ["libabsl-dev", "libcli11-dev", "libprotobuf-dev", "librocksdb-dev", "libxxhash-dev",
                "nlohmann-json3-dev", self.llhttp_package()]

    def owners(self, libraries: Iterable[pathlib.Path]) -> list[str]:
        # By the last two parts of the path: packages disagree about /lib and /usr/lib.
        wanted, found = set(), set()
        for library in libraries:
            if library.name in COMPILER_RUNTIME:
                found.add(COMPILER_RUNTIME[library.name])
            else:
                wanted.add("/".join(library.resolve().parts[-2:]))
        for listing in (self.path / "var/lib/dpkg/info").glob("*.list"):
            for line in listing.read_text(errors="replace").splitlines():
                if ".so" in line and (name := "/".join(line.split("/")[-2:])) in wanted:
                    wanted.remove(name)
                    found.add(listing.stem.partition(":")[0])
        if wanted:
            raise SystemExit(f"the licence is unknown, since no Debian package has {', '.join(sorted(wanted))}")
        return sorted(found)

    def licences(self, packages: Iterable[str]) -> str:
        texts = [(package, self._copyright(package)) for package in packages]
        named = {name for _, text in texts for name in re.findall(r"/usr/share/common-licenses/([\w.-]*\w)", text)}
        common = {pathlib.Path("/usr/share/common-licenses", name).resolve() for name in named}
        return _sections(texts + [(path.name, path.read_text()) for path in sorted(common) if path.exists()])

    def _copyright(self, package: str) -> str:
        for root in (self.path, DEPS / "llhttp", DEPS / "busybox"):  # these are only unpacked
            path = root / "usr/share/doc" / package / "copyright"
            if path.exists():
                return path.read_text()
        raise SystemExit(f"{package} has no copyright file in {self.path / 'usr/share/doc'}")


class CondaRoot:
    """A folder of tools/install-conda."""

    def __init__(self, path: pathlib.Path) -> None:
        self.path = path
        records = [json.loads(file.read_text()) for file in sorted((path / "conda-meta").glob("*.json"))]
        self._packages = {record["name"]: record for record in records}

    def find(self, library: str) -> pathlib.Path:
        if not (self.path / "lib" / library).exists():
            raise SystemExit(f"{library} is not in {self.path / 'lib'}")
        return self.path / "lib" / library

    def compiled_in(self) -> list[str]:
        return ["cli11", "llhttp", "nlohmann_json", "xxhash"]

    def owners(self, libraries: Iterable[pathlib.Path]) -> list[str]:
        owner = {file: name for name, record in self._packages.items() for file in record["files"]}
        return sorted({owner[str(library.resolve().relative_to(self.path))] for library in libraries})

    def licences(self, packages: Iterable[str]) -> str:
        return _sections(self._licence(package) for package in packages)

    def _licence(self, package: str) -> tuple[str, str]:
        if package == "llhttp":
            return package, (self.path / "usr/share/doc/llhttp/copyright").read_text()
        record = self._packages[package]
        files = [*pathlib.Path(record["extracted_package_dir"], "info/licenses").rglob("*"),
                 *(self.path / file for file in record["files"] if file.startswith("share/licenses/"))]
        texts = [file.read_text(errors="replace") for file in sorted(files) if file.is_file()]
        if record["license"].startswith("GPL-3.0"):  # GCC's runtime libraries bring only their exception to it
            texts.append(pathlib.Path("/usr/share/common-licenses/GPL-3").read_text())
        if record["license"] == "blessing":  # SQLite
            texts.append("In the public domain.\n")
        if not texts:
            raise SystemExit(f"{package} has no licence in {record['extracted_package_dir']}")
        return f"{package} {record['version']} ({record['license']})", "\n".join(texts)


def _runtime_of(binary: pathlib.Path) -> dict[str, pathlib.Path]:
    """The compiler's runtime that the program loads on this machine. The compiler on the PATH may be another one."""
    loaded = re.findall(r"^\t(\S+) => (.+) \(0x", subprocess.check_output(["ldd", binary], text=True), re.MULTILINE)
    return {name: pathlib.Path(path) for name, path in loaded if name in COMPILER_RUNTIME}


def root_of(binary: pathlib.Path) -> DebianRoot | CondaRoot:
    """The root that the toolchain file of the binary's build folder names; without one, this machine."""
    cache = binary.with_name("CMakeCache.txt")
    named = re.search(r"^SLUICE_LIBRARY_ROOT:\w+=(.+)$", cache.read_text() if cache.exists() else "", re.MULTILINE)
    if not named:
        return DebianRoot(pathlib.Path("/"), elf.architecture(binary), _runtime_of(binary))
    path = pathlib.Path(named[1])
    return CondaRoot(path) if (path / "conda-meta").is_dir() else DebianRoot(path, elf.architecture(binary))
