# SPDX-License-Identifier: Apache-2.0
"""The .proto files of a Google API, written from the API's generated Python client.

The client declares each message, field and enum with proto-plus, each RPC in its gRPC transport and
each HTTP rule in its REST transport. These declarations are read from the source; the client is not run.

Messages, enums, fields (numbers, types, oneofs, presence), services and HTTP rules are complete. Comments,
`reserved` statements and the options that describe an API to generators (field behaviour, resource
names, method signatures) are not in the client and so not in the result.
"""

import ast
import dataclasses
import pathlib
import typing

# What proto-plus calls the scalar types of Protocol Buffers, where the names differ.
SCALARS = {"INT": "int32"}


class ConversionError(Exception):
    """The client's source does not look as expected."""


@dataclasses.dataclass
class Method:
    """One RPC. Types are written as in a .proto file."""

    name: str
    request: str
    response: str
    is_streaming: tuple[bool, bool]
    http_rules: list[dict[str, str]]


def keyword(call: ast.Call, name: str) -> ast.expr | None:
    """The value of a keyword argument, or None."""
    return next((argument.value for argument in call.keywords if argument.arg == name), None)


def constant(node: ast.expr | None) -> typing.Any:
    """The value of a literal; None without one."""
    return None if node is None else ast.literal_eval(node)


def bases_of(node: ast.ClassDef) -> list[str]:
    return [ast.unparse(base) for base in node.bases]


class Names:
    """Resolves the names of types that a module imports from others, and collects the imports."""

    def __init__(self, module: ast.Module, package: str):
        self.imports: set[str] = set()
        self._package = package
        self._modules: dict[str, tuple[str, str]] = {}  # alias -> (package, file)
        for node in ast.walk(module):
            if isinstance(node, ast.Import):
                for name in node.names:
                    self._add_generated(name.asname or name.name, name.name)
            elif isinstance(node, ast.ImportFrom) and node.module:
                for name in node.names:
                    alias = name.asname or name.name
                    if node.module.endswith(".types"):
                        self._modules[alias] = (package, f"{package.replace('.', '/')}/{name.name}.proto")
                    else:
                        self._add_generated(alias, f"{node.module}.{name.name}")

    def _add_generated(self, alias: str, module: str) -> None:
        if module.endswith("_pb2"):
            path = module[:-len("_pb2")].replace(".", "/")
            self._modules[alias] = (module.rpartition(".")[0], f"{path}.proto")

    def file_of(self, node: ast.expr) -> str | None:
        """The file that declares a type of this package, or None for one from elsewhere."""
        package, file = self._modules[ast.unparse(node).split(".")[0]]
        return file if package == self._package else None

    def type_of(self, node: ast.expr | None) -> str:
        """A type as a .proto file names it. A name without module is resolved by protoc, whose scopes are
        the same as those of the nested classes."""
        if node is None:
            raise ConversionError("a field of type MESSAGE or ENUM names no type")
        if isinstance(node, ast.Constant):
            return str(node.value)
        name = ast.unparse(node)
        alias, _, rest = name.partition(".")
        if alias not in self._modules:
            return name
        package, file = self._modules[alias]
        self.imports.add(file)
        return f".{package}.{rest}"


class TypesFile:
    """One module of the client's types, which corresponds to one .proto file."""

    def __init__(self, path: pathlib.Path):
        module = ast.parse(path.read_text(encoding="utf-8"))
        self.package = next(
            constant(keyword(node, "package")) for node in ast.walk(module)
            if isinstance(node, ast.Call) and ast.unparse(node.func) == "proto.module")
        self.name = f"{self.package.replace('.', '/')}/{path.stem}.proto"
        self._names = Names(module, self.package)
        self._lines: list[str] = []
        for node in module.body:
            if isinstance(node, ast.ClassDef):
                self._add_class(node, "")

    def text(self, services: dict[str, list[Method]], imports: set[str]) -> str:
        """The .proto file with these services, which need these imports."""
        files = sorted((self._names.imports | imports) - {self.name})
        return "\n".join([
            'syntax = "proto3";', f"package {self.package};", *(f'import "{file}";' for file in files),
            *self._lines, *(line for name, methods in services.items() for line in service(name, methods)), ""])

    def _add_class(self, node: ast.ClassDef, indent: str) -> None:
        if "proto.Enum" in bases_of(node):
            self._add_enum(node, indent)
        elif "proto.Message" in bases_of(node):
            self._add_message(node, indent)
        else:
            raise ConversionError(f"{self.name}: {node.name} is neither a message nor an enum")

    def _add_enum(self, node: ast.ClassDef, indent: str) -> None:
        values = [(ast.unparse(line.targets[0]), constant(line.value))
                  for line in node.body if isinstance(line, ast.Assign)]
        self._lines.append(f"{indent}enum {node.name} {{")
        if len({number for _, number in values}) < len(values):
            self._lines.append(f"{indent}  option allow_alias = true;")
        self._lines += [f"{indent}  {name} = {number};" for name, number in values]
        self._lines.append(f"{indent}}}")

    def _add_message(self, node: ast.ClassDef, indent: str) -> None:
        self._lines.append(f"{indent}message {node.name} {{")
        oneofs: dict[str, int] = {}  # name -> where its next field goes in _lines
        for line in node.body:
            if isinstance(line, ast.ClassDef):
                self._add_class(line, indent + "  ")
            elif isinstance(line, ast.AnnAssign) and isinstance(line.value, ast.Call):
                field = self._field(ast.unparse(line.target), line.value)
                oneof = constant(keyword(line.value, "oneof"))
                if not oneof:
                    self._lines.append(f"{indent}  {field}")
                    continue
                if oneof not in oneofs:
                    self._lines += [f"{indent}  oneof {oneof} {{", f"{indent}  }}"]
                    oneofs[oneof] = len(self._lines) - 1
                self._lines.insert(oneofs[oneof], f"{indent}    {field}")
                oneofs = {name: at + (at >= oneofs[oneof]) for name, at in oneofs.items()}
        self._lines.append(f"{indent}}}")

    def _field(self, name: str, call: ast.Call) -> str:
        kind = ast.unparse(call.func)
        types = [self._type(argument, call) for argument in call.args]
        if kind == "proto.MapField":
            declared = f"map<{types[0]}, {types[1]}>"
        elif kind == "proto.RepeatedField":
            declared = f"repeated {types[0]}"
        elif kind == "proto.Field":
            declared = ("optional " if constant(keyword(call, "optional")) else "") + types[0]
        else:
            raise ConversionError(f"{self.name}: {name} is declared by {kind}")
        # The client appends an underscore to names that Python reserves.
        return f"{declared} {name.rstrip('_')} = {constant(keyword(call, 'number'))};"

    def _type(self, node: ast.expr, call: ast.Call) -> str:
        name = ast.unparse(node).partition("proto.")[2]
        if name in ("MESSAGE", "ENUM"):
            return self._names.type_of(keyword(call, name.lower()))
        return SCALARS.get(name, name.lower())


def http_rules(path: pathlib.Path) -> dict[str, list[dict[str, str]]]:
    """The HTTP rules of each method, from the REST transport."""
    rules = {}
    for node in ast.walk(ast.parse(path.read_text(encoding="utf-8"))):
        if isinstance(node, ast.ClassDef) and node.name.startswith("_Base"):
            for line in ast.walk(node):
                if isinstance(line, ast.AnnAssign) and ast.unparse(line.target) == "http_options":
                    rules[node.name[len("_Base"):]] = constant(line.value)
    return rules


def service(name: str, methods: list[Method]) -> typing.Iterator[str]:
    """The lines of a service."""
    def binding(rule: dict[str, str]) -> str:
        body = f' body: "{rule["body"]}"' if "body" in rule else ""
        return f'{rule["method"]}: "{rule["uri"]}"{body}'

    yield f"service {name} {{"
    for method in methods:
        request, response = (("stream " if streaming else "") + kind for kind, streaming in
                             zip((method.request, method.response), method.is_streaming))
        yield f"  rpc {method.name}({request}) returns ({response}) {{"
        if method.http_rules:
            more = [f" additional_bindings {{ {binding(rule)} }}" for rule in method.http_rules[1:]]
            yield f"    option (google.api.http) = {{ {binding(method.http_rules[0])}{''.join(more)} }};"
        yield "  }"
    yield "}"


def read_service(transports: pathlib.Path, package: str) -> tuple[
        str, str, list[Method], set[str]]:
    """The file, name, methods and imports of the service that a client's transports implement."""
    module = ast.parse((transports / "grpc.py").read_text(encoding="utf-8"))
    names = Names(module, package)
    rules = http_rules(transports / "rest_base.py")
    methods: list[Method] = []
    services: set[str] = set()
    files: set[str] = set()
    for call in ast.walk(module):
        if not isinstance(call, ast.Call) or not isinstance(call.func, ast.Attribute):
            continue
        kinds = call.func.attr.split("_")
        if len(kinds) != 2 or not set(kinds) <= {"unary", "stream"} or not call.args:
            continue
        _, full_name, method = constant(call.args[0]).split("/")
        declared_in, _, name = full_name.rpartition(".")
        if declared_in != package:
            continue  # of a service that all APIs have, such as Locations
        request, response = (
            typing.cast(ast.Attribute, keyword(call, argument)).value
            for argument in ("request_serializer", "response_deserializer"))
        services.add(name)
        if file := names.file_of(request):
            files.add(file)
        methods.append(Method(method, names.type_of(request), names.type_of(response),
                              (kinds[0] == "stream", kinds[1] == "stream"), rules.get(method, [])))
    if len(services) != 1 or len(files) != 1:
        raise ConversionError(f"{transports} declares {len(services)} services with requests of {len(files)} files")
    return files.pop(), services.pop(), methods, names.imports | {"google/api/annotations.proto"}


def write_protos(client: pathlib.Path, target: pathlib.Path) -> list[str]:
    """Write the .proto files of a client, such as google/cloud/tasks_v2, below `target`; returns their names."""
    files = [TypesFile(path) for path in sorted((client / "types").glob("*.py")) if path.stem != "__init__"]
    if not files:
        raise ConversionError(f"{client} is not a generated client")
    services = [read_service(path, files[0].package) for path in sorted(client.glob("services/*/transports"))]
    for file in files:
        own = [found for found in services if found[0] == file.name]
        path = target / file.name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(file.text({name: methods for _, name, methods, _ in own},
                                  set().union(*(imports for *_, imports in own))), encoding="utf-8")
    return [file.name for file in files]
