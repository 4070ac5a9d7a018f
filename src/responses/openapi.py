# SPDX-License-Identifier: Apache-2.0
"""Write the OpenAPI document of the admin routes that applications call, as a C++ file.

Usage: openapi.py OUTPUT VERSION

The schemas of the responses are derived from their definitions. The requests are described here, and
tests/admin/openapi_test.py compares both with a running server.
"""

from __future__ import annotations

import json
import pathlib
import re
import sys
from typing import Any, NamedTuple

from declarations import parse_responses, read_headers

Schema = dict[str, Any]
INTEGER = {"type": "integer", "format": "int64"}
SCALARS: dict[str, Schema] = {
    "string": {"type": "string"}, "bool": {"type": "boolean"}, "double": {"type": "number", "format": "double"},
    "int64_t": INTEGER, "uint64_t": INTEGER}


def member(cpp_type: str, description: str, **constraints: object) -> Schema:
    return {**schema_of(cpp_type), "description": description, **constraints}


def schema_of(cpp_type: str) -> Schema:
    template, _, rest = cpp_type.partition("<")
    if template in ("optional", "Added"):
        return schema_of(rest[:-1])
    if template == "vector":
        return {"type": "array", "items": schema_of(rest[:-1])}
    if template == "map":
        return {"type": "object", "additionalProperties": schema_of(rest[:-1].removeprefix("string, "))}
    return SCALARS.get(cpp_type) or {"$ref": f"#/components/schemas/{cpp_type}"}


# A name is followed by a slash and a qualifier if it has several meanings.
MEMBERS = {
    "queue": member("string", "The full name of the queue: projects/P/locations/L/queues/Q."),
    "key": member("string", "The Sluice-Key of the tasks. Where it is optional, a request without it selects all keys.", minLength=1),
    "id": member("string", "The id of a task."),
    "ids/task": member("vector<string>", "Task ids, as tasks:select returns them for this action.", minItems=1, maxItems=500),
    "ids/history": member("vector<string>", "Values of history_id, as tasks:select returns them for a replay. They are not task ids.", minItems=1, maxItems=500),
    "ids/letter": member("vector<string>", "The ids of dead letters, from dead-letters:list or tasks:select. For task ids, use tasks.", minItems=1, maxItems=1000),
    "page_size": member("int64_t", "The maximum number of entries in the page.", minimum=1, maximum=1000),
    "page_token": member("string", "The next_page_token of the previous response."),
    "failing": member("bool", "List only failing keys."),
    "idle": member("bool", "Include keys without tasks, such as those that have only dead letters or settings."),
    "url": member("string", "The URL that replaces those of the key's tasks."),
    "sign": member("string", "The signing secret, as in the header Sluice-Sign."),
    "rate": member("string", "The rate limit, such as 5/s."),
    "burst": member("int64_t", "How many attempts may start at once."),
    "concurrency": member("int64_t", "The maximum number of attempts in flight."),
    "clear": member("vector<string>", "The settings to remove: url, sign, rate, burst or concurrency."),
    "outcome": member("string", "How the tasks ended.", enum=["COMPLETED", "DELETED", "PURGED", "EXPIRED", "EXHAUSTED"]),
    "from": member("string", "The start of the time range, which is inclusive.", format="date-time"),
    "before": member("string", "The end of the time range, which is exclusive.", format="date-time"),
    "action": member("string", "What the tasks are selected for.", enum=["replay", "redrive", "expedite", "delete"]),
    "replay_id": member("string", "A task is replayed only once for each value.", pattern="^[A-Za-z0-9_-]{1,64}$"),
    "ended_from": member("string", "Select tasks that ended at this time or later.", format="date-time"),
    "ended_before": member("string", "Select tasks that ended before this time.", format="date-time"),
    "last_status": member("int64_t", "The HTTP status of the last attempt, or 0 for no response."),
    "tasks": member("vector<string>", "Task ids.", minItems=1, maxItems=1000),
    "filter": member("string", "Text in the task id, URL, body, error or a response."),
    "cause": member("string", "The cause of a group from dead-letters:groups."),
    "view": member("string", "FULL adds the headers and the body.", enum=["BASIC", "FULL"]),
    "all": member("bool", "Select all dead letters of the queue."),
}


class Route(NamedTuple):
    path: str
    operation: str
    response: str
    required: str
    optional: str
    summary: str
    advice: str = ""


FILTERS = "ended_from ended_before last_status tasks filter cause"
ROUTES = [
    Route("keys:list", "ListKeys", "KeyPage", "queue", "key failing idle page_size page_token", "List the keys of a queue"),
    Route("keys:update", "UpdateKey", "KeyChanged", "queue key", "url sign rate burst concurrency clear page_token", "Change the settings of a key"),
    Route("keys:pause", "PauseKey", "KeyChanged", "queue key", "", "Pause a key"),
    Route("keys:resume", "ResumeKey", "KeyChanged", "queue key", "", "Resume a key"),
    Route("keys:retry", "RetryKey", "KeyChanged", "queue key", "page_token", "Send the dead letters of a key, and its tasks in backoff"),
    Route("keys:erase", "EraseKey", "KeyChanged", "queue key", "page_token", "Remove the settings, tasks, dead letters and history of a key"),
    Route("tasks:history", "ListHistory", "TaskHistory", "queue", "key outcome from before page_size page_token", "List the finished tasks of a queue"),
    Route("tasks:find", "FindTasks", "FoundTasks", "id", "", "Find a task id in all queues"),
    Route("tasks:select", "SelectTasks", "SelectedTasks", "queue action", "key outcome from before replay_id page_token", "Select tasks for a bulk action",
          "Read all pages, and pass the ids of each that has any to the call of the action, which is dead-letters:redrive for a redrive. "
          "For a replay, begin with the last page, so that the tasks keep their order."),
    Route("tasks:delete", "DeleteTasks", "TasksChanged", "queue ids/task", "", "Delete selected tasks"),
    Route("tasks:expedite", "ExpediteTasks", "TasksChanged", "queue ids/task", "", "Make selected tasks due"),
    Route("tasks:replay", "ReplayTasks", "TasksChanged", "queue ids/history replay_id", "", "Send selected finished tasks again"),
    Route("dead-letters:list", "ListDeadLetters", "DeadLetterPage", "queue", f"ids/letter {FILTERS} key view page_size page_token", "List dead letters"),
    Route("dead-letters:groups", "GroupDeadLetters", "DeadLetterGroups", "queue", FILTERS, "Count dead letters by cause"),
    Route("dead-letters:redrive", "RedriveDeadLetters", "DeadLettersRedriven", "queue", f"ids/letter {FILTERS} all", "Return dead letters to their queue"),
    Route("dead-letters:delete", "DeleteDeadLetters", "DeadLettersDeleted", "queue", f"ids/letter {FILTERS} all", "Delete dead letters"),
]
ERRORS = {"ErrorResponse": {"error": "ErrorStatus"}, "ErrorStatus": {"code": "int64_t", "message": "string", "status": "string"}}


def object_of(properties: dict[str, Schema], required: list[str]) -> Schema:
    return {"type": "object", "properties": properties, **({"required": required} if required else {})}


def content_of(name: str) -> Schema:
    return {"content": {"application/json": {"schema": schema_of(name)}}}


def operation_of(route: Route) -> Schema:
    error = {"description": "The call has failed.", **content_of("ErrorResponse")}
    repeats = "If the response has a next_page_token, repeat the call with it as page_token, even if the page is empty."
    return {
        "operationId": route.operation,
        "summary": route.summary,
        **({"description": f"{repeats} {route.advice}".strip()} if "page_token" in route.optional else {}),
        "tags": [route.path.partition(":")[0]],
        "requestBody": {"required": True, **content_of(f"{route.operation}Request")},
        "responses": {"200": {"description": "The call has succeeded.", **content_of(route.response)}, "default": error},
    }


def document(version: str) -> Schema:
    responses = {**parse_responses(read_headers()), **ERRORS}
    schemas: dict[str, Schema] = {}
    pending = ["ErrorResponse", *(route.response for route in ROUTES)]
    for name in pending:
        if name in schemas:
            continue
        fields = responses[name]
        # A node of an earlier release may omit an added field.
        required = [field for field, cpp_type in fields.items() if not cpp_type.startswith(("optional<", "Added<"))]
        schemas[name] = object_of({field: schema_of(cpp_type) for field, cpp_type in fields.items()}, required)
        pending += [word for word in re.findall(r"\w+", " ".join(fields.values())) if word in responses]
    schemas["ErrorStatus"]["properties"]["details"] = {"type": "array", "items": {"type": "object", "additionalProperties": True}}
    for name in "KeptRequest", "DeadLetter":
        schemas[name]["properties"]["body"] = member("string", "The body in base64.", format="byte")
    for route in ROUTES:
        members = {name.partition("/")[0]: MEMBERS[name] for name in f"{route.required} {route.optional}".split()}
        required = [name.partition("/")[0] for name in route.required.split()]
        schemas[f"{route.operation}Request"] = {**object_of(members, required), "additionalProperties": False}
    return {
        "openapi": "3.0.3",
        "info": {"title": "Sluice admin API", "version": version,
                 "description": "Keys, history, dead letters and bulk actions. Later releases may add fields to responses."},
        "paths": {f"/admin/v1/{route.path}": {"post": operation_of(route)} for route in ROUTES},
        "components": {"schemas": schemas, "securitySchemes": {"token": {"type": "http", "scheme": "bearer"}}},
        "security": [{"token": []}, {}],
    }


if __name__ == "__main__":
    pathlib.Path(sys.argv[1]).write_text(
        "namespace sluice::admin {\nextern const char* const kOpenApiDocument;\n"
        f'const char* const kOpenApiDocument = R"json({json.dumps(document(sys.argv[2]), indent=1)}\n)json";\n}}\n')
