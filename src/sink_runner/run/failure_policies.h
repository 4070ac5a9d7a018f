// SPDX-License-Identifier: Apache-2.0
#pragma once

// The check that `on-failure` has not swallowed the whole input. failed_records.h applies the
// policy.
//
// Pure functions; any thread.

#include <cstdint>
#include <string_view>

#include "sluice/status.h"

namespace sluice::sink_runner {

/// Checks a run that has ended. Errors: FAILED_PRECONDITION if all records were
/// dropped.
Status CheckNotAllDropped(std::uint64_t records, std::uint64_t dropped);
/// The same for dead letters; `destination` is their file or topic.
Status CheckNotAllDeadLetters(std::uint64_t records, std::uint64_t dead_letters,
                              std::string_view destination);

}  // namespace sluice::sink_runner
