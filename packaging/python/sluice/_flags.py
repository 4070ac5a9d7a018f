# SPDX-License-Identifier: Apache-2.0
"""Combines the flags of nested markers, because the server refuses a setting or resource that is given twice."""

import os
import re
from collections.abc import Iterable, Iterator, Sequence

# The flags of `sluice serve` that take a list. A test compares them with the server's.
LISTS = frozenset({
    "--accept-log-loss", "--access-audiences", "--access-issuers", "--access-trusted-email-issuers",
    "--app-engine-targets", "--dispatch-allow", "--dispatch-deny", "--dispatch-no-proxy", "--http-allowed-hosts",
    "--http-allowed-origins", "--listen", "--locations", "--queues", "--tokens-service-accounts", "--topics",
})


def extend(outer: Sequence[str], inner: Sequence[str], keywords: Iterable[str] = ()) -> list[str]:
    """All of `inner`, after the settings and list entries of `outer` that it does not state again.

    `keywords` are those that come with `inner`. Each replaces its flag, as `virtual_time` replaces `--virtual-time`.
    """
    replaced = {subject for subject, _ in _settings(inner)}
    replaced |= {("--" + keyword.replace("_", "-"), "") for keyword in keywords}
    return [word for subject, words in _settings(outer) if subject not in replaced for word in words] + list(inner)


def _settings(arguments: Sequence[str]) -> Iterator[tuple[tuple[str, str], list[str]]]:
    """For each setting or list entry: what it is about, and the arguments that state it alone."""
    rest = [os.fsdecode(argument) for argument in arguments]
    while rest:
        words = [rest.pop(0)]
        flag, has_value, value = words[0].partition("=")
        if not has_value and rest and not rest[0].startswith("--"):
            value = rest.pop(0)
            words.append(value)
        if flag in LISTS and value:
            for entry in value.split(","):
                for name, text in _parts(flag, entry.strip()):
                    yield (flag, name), [flag, text]
        else:
            yield (flag, ""), words


def _parts(flag: str, entry: str) -> Iterator[tuple[str, str]]:
    """The name and the declaration of each thing that a list entry declares."""
    if flag == "--topics":
        topic, *subscriptions = entry.split(":")
        yield f"topics/{topic}", topic
        for subscription in subscriptions:  # NAME[~SECONDS][+ENDPOINT]
            yield "subscriptions/" + re.split("[~+]", subscription)[0], f"{topic}:{subscription}"
    elif flag == "--queues":
        parent, collection, queue = entry.rpartition("/queues/")  # The project of a full name may have a colon.
        yield parent + collection + queue.partition(":")[0], entry
    else:
        yield entry.partition("=")[0], entry
