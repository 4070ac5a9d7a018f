// SPDX-License-Identifier: Apache-2.0
#pragma once

// Explains why a record is not JSON. Most such records are valid data in another format. The
// explanation does not contain the record.
//
// Threading: pure functions.

#include <string>
#include <string_view>

namespace sluice::sink_runner {

/// The cause, and how to convert the input.
struct NotJsonReason {
  std::string cause;
  std::string_view command;  // converts a file to JSON; empty if there is none
  bool may_be_csv = false;
  std::string_view cause_in_file = {};  // continues `cause` if the text comes from a file
};

/// `text` must not be valid JSON.
[[nodiscard]] NotJsonReason WhyNotJson(std::string_view text);

}  // namespace sluice::sink_runner
