// SPDX-License-Identifier: Apache-2.0
#pragma once

// How files and pipes are read: the options `format` and `csv.*`.

#include <cstdint>
#include <optional>

namespace sluice::sink_runner {

enum class InputFormat : std::uint8_t { kAuto, kJson, kCsv };

struct InputOptions {
  InputFormat format = InputFormat::kAuto;
  std::optional<char> delimiter = std::nullopt;
  std::uint64_t header_line = 0;  // from 1; 0: the first that is not blank, unless it is a title
  bool has_windows_1252 = false;
  /// Failed records do not end the run, so JSON lines may follow other text, as in a log.
  bool skips_failures = false;
  /// The run has checkpoints, so that the next run can continue in the same input.
  bool is_resumable = false;
};

}  // namespace sluice::sink_runner
