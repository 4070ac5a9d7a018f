# SPDX-License-Identifier: Apache-2.0
"""The jars as Maven artifacts, each with a POM for its consumers, and checks of their content."""

import pathlib
import re
import shutil
import zipfile
from xml.etree import ElementTree

import helpers
import maven

GROUP = "sluice"
BRIDGE = "sluice/flink/bridge/"
SERVICES = "META-INF/services/"
NATIVE_SUFFIXES = (".so", ".dll", ".dylib", ".jnilib")
POM = """\
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>{group}</groupId>
  <artifactId>{artifact}</artifactId>
  <version>{version}</version>
  <name>Sluice sink for Apache Flink {flink}{kind}</name>
  <description>Creates tasks in Google Cloud Tasks or Sluice, at least once or exactly once.{content}</description>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
    </license>
  </licenses>
  <dependencies>{dependencies}</dependencies>
</project>
"""


def consumer_pom(sink: maven.Sink, is_sql: bool) -> bytes:
    """The dependencies are those of pom.xml, except those of tests and those that the SQL jar contains."""
    scopes = ("provided",) if is_sql else ("provided", "compile", "runtime")
    dependencies = "".join(ElementTree.tostring(dependency, encoding="unicode")
                           for dependency in maven.project().iterfind("dependencies/dependency")
                           if dependency.findtext("scope", "compile") in scopes)
    text = POM.format(group=GROUP, artifact=sink.artifact(is_sql), version=maven.version(), flink=sink.flink,
                      kind=", for SQL clients" if is_sql else "",
                      content=" Contains its dependencies under other package names." if is_sql else "",
                      dependencies=dependencies.replace("${flink.version}", sink.flink_version()))
    assert "${" not in text, "a dependency in pom.xml uses a property that consumers do not have"
    pom = ElementTree.fromstring(text)
    ElementTree.indent(pom)
    return ElementTree.tostring(pom, encoding="UTF-8", xml_declaration=True) + b"\n"


def _native_problems(jar: zipfile.ZipFile, platforms: list[str]) -> list[str]:
    expected = {f"{BRIDGE}{platform}/{helpers.PROGRAM}": platform for platform in platforms}
    found = [f"{name} is missing" for name in expected if name not in jar.namelist()]
    for name in jar.namelist():
        content = jar.read(name)
        if name in expected:
            found += [f"{name} {problem}" for problem in helpers.problems(content, expected[name])]
        elif content.startswith(helpers.ELF_MAGIC) or name.endswith(NATIVE_SUFFIXES):
            found.append(f"{name} is unexpected native code")
    return found


def _shading_problems(jar: zipfile.ZipFile) -> list[str]:
    """Classes under their original names would clash with those of other connectors."""
    names = set(jar.namelist())
    found = [f"{name} is not relocated" for name in names if name.endswith(".class") and not name.startswith("sluice/")]
    for name in names:
        if name.startswith(SERVICES) and name != SERVICES:
            providers = re.sub("#.*", "", jar.read(name).decode()).split()
            found += [f"{name} names the missing class {provider}" for provider in providers
                      if provider.replace(".", "/") + ".class" not in names]
    return found


def _notice_problems(sink: maven.Sink, jar: zipfile.ZipFile) -> list[str]:
    """NOTICE has to name the group of each library that the jar has classes of."""
    notice, names, found = jar.read("META-INF/NOTICE").decode(), set(jar.namelist()), []
    for library in sink.libraries():
        with zipfile.ZipFile(library) as content:
            is_bundled = any(f"sluice/flink/shaded/{name}" in names for name in content.namelist()
                             if name.endswith(".class"))
        group = ".".join(library.relative_to(sink.repository).parts[:-3])
        if is_bundled and not re.search(rf"(?<![\w.]){re.escape(group)}(?![\w.-])", notice):
            found.append(f"META-INF/NOTICE does not name {group}")
    return found


def build_and_check(sink: maven.Sink) -> None:
    """Exits with the problems of the jars, if they have any."""
    sink.classpath(is_sql=True)
    found = [] if sink.helpers else [f"{sink.build} has no {helpers.PROGRAM} for a supported platform"]
    for is_sql in (False, True):
        with zipfile.ZipFile(sink.jar(is_sql)) as jar:
            problems = _native_problems(jar, list(sink.helpers)) + _shading_problems(jar)
            problems += _notice_problems(sink, jar) if is_sql else []
        found += [f"{sink.jar(is_sql).name}: {problem}" for problem in problems]
    if found:
        raise SystemExit("\n".join(found))


def write(sink: maven.Sink, output: pathlib.Path) -> None:
    """Builds from nothing, so that no class of an earlier revision gets into a package."""
    shutil.rmtree(sink.output, ignore_errors=True)
    build_and_check(sink)
    output.mkdir(parents=True, exist_ok=True)
    for is_sql in (False, True):
        jar = output / sink.jar(is_sql).name
        shutil.copy(sink.jar(is_sql), jar)
        jar.with_suffix(".pom").write_bytes(consumer_pom(sink, is_sql))
        print(jar, jar.with_suffix(".pom"), sep="\n")
