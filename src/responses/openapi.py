# SPDX-License-Identifier: Apache-2.0
"""Write the OpenAPI document of the admin routes that applications call, as a C++ file.

Usage: openapi.py OUTPUT VERSION

The schemas and their descriptions are derived from the structs in this folder.
tests/server/openapi_test.py compares the document with a running server.
"""

import json
import pathlib
import re
import sys
from typing import Any, NamedTuple

from declarations import Field, read_requests, read_responses

Schema = dict[str, Any]
INTEGER = {"type": "integer", "format": "int64"}
SCALARS: dict[str, Schema] = {
    "string": {"type": "string"}, "bool": {"type": "boolean"}, "double": {"type": "number", "format": "double"},
    "int64_t": INTEGER, "uint64_t": INTEGER, "object": {"type": "object", "additionalProperties": True}}


def schema_of(cpp_type: str) -> Schema:
    template, _, rest = cpp_type.partition("<")
    if template in ("optional", "Unchecked", "Required"):
        return schema_of(rest[:-1])
    if template == "vector":
        return {"type": "array", "items": schema_of(rest[:-1])}
    if template == "map":
        return {"type": "object", "additionalProperties": schema_of(rest[:-1].removeprefix("string, "))}
    return SCALARS.get(cpp_type) or {"$ref": f"#/components/schemas/{cpp_type}"}


class Route(NamedTuple):
    path: str
    operation: str
    request: str
    response: str
    summary: str
    advice: str = ""
    # A request field that the server accepts, but that has no use in this call.
    unlisted: str = ""


ROUTES = [
    Route("keys:list", "ListKeys", "ListKeys", "KeyPage", "List the keys of a queue"),
    Route("keys:update", "UpdateKey", "UpdateKey", "KeyChanged", "Change the settings of a key"),
    Route("keys:pause", "PauseKey", "ActOnKey", "KeyChanged", "Pause a key", unlisted="page_token"),
    Route("keys:resume", "ResumeKey", "ActOnKey", "KeyChanged", "Resume a key", unlisted="page_token"),
    Route("keys:retry", "RetryKey", "ActOnKey", "KeyChanged", "Send the dead letters of a key, and its tasks in backoff"),
    Route("keys:erase", "EraseKey", "ActOnKey", "KeyChanged", "Remove the settings, tasks, dead letters and history of a key"),
    Route("tasks:history", "ListHistory", "ListHistory", "TaskHistory", "List the finished tasks of a queue"),
    Route("tasks:find", "FindTasks", "FindTasks", "FoundTasks", "Find a task id in all queues"),
    Route("tasks:search", "SearchTasks", "SearchTasks", "SearchedTasks", "Search the waiting tasks, dead letters and history of a queue for a text"),
    Route("tasks:select", "SelectTasks", "SelectTasks", "SelectedTasks", "Select tasks for a bulk action",
          "Read all pages, and pass the ids of each that has any to the call of the action, which is dead-letters:redrive for a redrive. "
          "For a replay, begin with the last page, so that the tasks keep their order."),
    Route("tasks:delete", "DeleteTasks", "ChangeTasks", "TasksChanged", "Delete selected tasks"),
    Route("tasks:erase", "EraseTask", "EraseTask", "TaskErased", "Remove tasks, with their copies, dead letters and history"),
    Route("tasks:expedite", "ExpediteTasks", "ChangeTasks", "TasksChanged", "Make selected tasks due"),
    Route("tasks:replay", "ReplayTasks", "ReplayTasks", "TasksChanged", "Send selected finished tasks again"),
    Route("dead-letters:list", "ListDeadLetters", "ListDeadLetters", "DeadLetterPage", "List dead letters"),
    Route("dead-letters:groups", "GroupDeadLetters", "GroupDeadLetters", "DeadLetterGroups", "Count dead letters by cause"),
    Route("dead-letters:redrive", "RedriveDeadLetters", "ChangeDeadLetters", "DeadLettersRedriven", "Return dead letters to their queue, or one with an edited request"),
    Route("dead-letters:delete", "DeleteDeadLetters", "ChangeDeadLetters", "DeadLettersDeleted", "Delete dead letters"),
    Route("time:run", "RunTime", "RunTime", "TimeRun", "Let virtual time pass in a test, and do all work when it is due"),
]
ERRORS = {
    "ErrorResponse": {"error": Field("ErrorStatus", "Why the call has failed.")},
    "ErrorStatus": {
        "code": Field("int64_t", "The HTTP status of the response."),
        "message": Field("string", "The cause in words, for people to read."),
        "status": Field("string", "The name of a google.rpc.Code, such as INVALID_ARGUMENT, NOT_FOUND, PERMISSION_DENIED or UNAVAILABLE."),
        "details": Field("optional<vector<object>>", "Further facts about the error, as in Google's APIs."),
    },
}


def object_of(fields: dict[str, Field]) -> Schema:
    # OpenAPI 3.0 lets a tool ignore a description beside a $ref. The usual remedy, allOf, would change the types of generated clients.
    properties = {name: {**schema_of(field.cpp_type), "description": field.description, **json.loads(f"{{{field.constraints}}}")}
                  for name, field in fields.items()}
    required = [name for name, field in fields.items() if not field.cpp_type.startswith(("optional<", "Unchecked<"))]
    return {"type": "object", "properties": properties, **({"required": required} if required else {})}


def content_of(name: str) -> Schema:
    return {"content": {"application/json": {"schema": schema_of(name)}}}


def operation_of(route: Route, has_pages: bool) -> Schema:
    error = {"description": "The call has failed.", **content_of("ErrorResponse")}
    repeats = "If the response has a next_page_token, repeat the call with it as page_token, even if the page is empty."
    return {
        "operationId": route.operation,
        "summary": route.summary,
        **({"description": f"{repeats} {route.advice}".strip()} if has_pages else {}),
        "tags": [route.path.partition(":")[0]],
        "requestBody": {"required": True, **content_of(f"{route.operation}Request")},
        "responses": {"200": {"description": "The call has succeeded.", **content_of(route.response)}, "default": error},
    }


def document(version: str) -> Schema:
    responses = {**read_responses(), **ERRORS}
    requests = read_requests()
    schemas: dict[str, Schema] = {}
    pending = ["ErrorResponse", *(route.response for route in ROUTES)]
    for name in pending:
        if name in schemas:
            continue
        schemas[name] = object_of(responses[name])
        pending += [word for field in responses[name].values() for word in re.findall(r"\w+", field.cpp_type) if word in responses]
    paths = {}
    for route in ROUTES:
        fields = {name: field for name, field in requests[route.request].items() if name != route.unlisted}
        schemas[f"{route.operation}Request"] = {**object_of(fields), "additionalProperties": False}
        paths[f"/admin/v1/{route.path}"] = {"post": operation_of(route, has_pages="page_token" in fields)}
    return {
        "openapi": "3.0.3",
        "info": {"title": "Sluice admin API", "version": version,
                 "description": "Keys, history, dead letters, bulk actions and virtual time. Times are in RFC 3339 format. "
                                "Later releases may add fields to responses, and values to their enumerations."},
        "paths": paths,
        "components": {"schemas": schemas, "securitySchemes": {"token": {"type": "http", "scheme": "bearer"}}},
        "security": [{"token": []}, {}],
    }


if __name__ == "__main__":
    # The document is too long for a string literal, which compilers may limit to 64 KiB.
    text = json.dumps(document(sys.argv[2]), indent=1) + "\n"
    rows = "".join("".join(f"{byte}," for byte in line.encode()) + "\n" for line in text.splitlines(keepends=True))
    pathlib.Path(sys.argv[1]).write_text(
        f"namespace sluice::admin {{\nconst char kOpenApiBytes[] = {{\n{rows}0}};\n"
        "extern const char* const kOpenApiDocument;\nconst char* const kOpenApiDocument = kOpenApiBytes;\n}\n")
