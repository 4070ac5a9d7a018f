#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Keeps the variables of the user's shell from changing the result of a test.

tests/conftest.py imports this module. ctest runs it through user_environment.cmake, and gets its changes as CMake commands.
"""

import os
import re
from collections.abc import Mapping

# What our programs and their libraries read. It would change their options, or send a test to the user's own servers.
SETTINGS = re.compile(r"SLUICE_.*|.*_EMULATOR_HOST|PUBSUB_.*|AWS_.*|PG[A-Z_]+|GRPC_(VERBOSITY|TRACE|DNS_RESOLVER)|TERM"
                      r"|K_SERVICE|K_REVISION|CLOUD_RUN_.*|FUNCTION_NAME|GAE_ENV")
# Only the tests against the real service need these.
GOOGLE_ACCOUNT = re.compile(r"GOOGLE_.*|GCE_METADATA_.*|CLOUDSDK_CONFIG")
# The user sets these for the tests themselves. The last one keeps Amazon's clients on this machine.
FOR_TESTS = re.compile(r"SLUICE_(SOAK_.*|GOOGLE_.*|MAKE_.*|SEED|CHROMIUM|PREVIOUS_BINARY)|AWS_EC2_METADATA_DISABLED")
# The way to other machines, which only a test that downloads something needs.
PROXIES = re.compile(r".*_proxy", re.IGNORECASE)
AUTHORITIES = re.compile(r"SSL_CERT_(FILE|DIR)|.*_CA_BUNDLE|GRPC_DEFAULT_SSL_ROOTS_FILE_PATH")
# Settings that are present together with this variable were made by a test, such as SLUICE_STRICT by ctest.
IS_CLEAN = "TEST_ENVIRONMENT_IS_CLEAN"
LOOPBACK = "localhost,127.0.0.1,127.0.0.0/8,::1"


def without_settings(variables: Mapping[str, str]) -> dict[str, str]:
    """Removes the user's settings. A proxy stays, but not for loopback, whose calls Google's clients would send to it."""
    if IS_CLEAN in variables:
        return dict(variables)
    uses_google = "SLUICE_GOOGLE_PROJECT" in variables or "SLUICE_GOOGLE_BUCKET" in variables

    def is_setting(name: str) -> bool:
        if FOR_TESTS.fullmatch(name) or AUTHORITIES.fullmatch(name):
            return False
        return bool(SETTINGS.fullmatch(name) or GOOGLE_ACCOUNT.fullmatch(name) and not uses_google)

    kept = {name: value for name, value in variables.items() if not is_setting(name)} | {IS_CLEAN: "1"}
    proxies = [name for name in kept if PROXIES.fullmatch(name)]
    exceptions = kept.get("no_proxy") or kept.get("NO_PROXY", "")
    if exceptions == "*":  # gRPC does not understand it
        return {name: value for name, value in kept.items() if name not in proxies}
    if proxies:
        kept["no_proxy"] = kept["NO_PROXY"] = f"{LOOPBACK},{exceptions}".rstrip(",")
    if "no_grpc_proxy" in kept:
        kept["no_grpc_proxy"] = f"{LOOPBACK},{kept['no_grpc_proxy']}".rstrip(",")
    return kept


def without_network(variables: Mapping[str, str]) -> dict[str, str]:
    return {name: value for name, value in variables.items() if not PROXIES.fullmatch(name) and not AUTHORITIES.fullmatch(name)}


def main() -> None:
    wanted = without_settings(os.environ)
    for name in sorted({*os.environ, *wanted}):
        if name not in wanted:
            print(f"unset([==[ENV{{{name}}}]==])")
        elif wanted[name] != os.environ.get(name):
            print(f"set(ENV{{{name}}} [==[{wanted[name]}]==])")


if __name__ == "__main__":
    main()
