// SPDX-License-Identifier: Apache-2.0
#pragma once

// Timestamps and durations in JSON, as protobuf writes them: "2033-05-18T03:41:40.500Z", "3.500s".
//
// Pure functions; any thread. Failure: nullopt or false. Timestamps are read exactly as
// protobuf 3.21 reads them; some rare forms of durations that it accepts are refused.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace sluice::front {

/// The fields of google.protobuf.Timestamp and google.protobuf.Duration.
struct SecondsAndNanos {
  std::int64_t seconds = 0;
  std::int32_t nanos = 0;
};

[[nodiscard]] std::optional<SecondsAndNanos> ParseJsonTimestamp(std::string_view text);
[[nodiscard]] std::optional<SecondsAndNanos> ParseJsonDuration(std::string_view text);

/// Append the text with quotes. Return false, having appended nothing, if protobuf refuses `time`.
[[nodiscard]] bool AppendJsonTimestamp(SecondsAndNanos time, std::string* out);
[[nodiscard]] bool AppendJsonDuration(SecondsAndNanos time, std::string* out);

}  // namespace sluice::front
