// SPDX-License-Identifier: Apache-2.0
//
// The headers of newer versions of Abseil poison the free slots of a hash table, but the installed
// library, which is not instrumented, reuses them without unpoisoning them.
// NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming): the sanitizer's hook
extern "C" const char* __asan_default_options() { return "allow_user_poisoning=0"; }
