// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides from the beginning of a text whether it is CSV, and finds its delimiter and its header.
// Checkpoints store none of this: a restart reads the beginning again. The delimiter depends only
// on the header and the row below it, so that it does not matter in which parts a pipe delivers the
// text. Later rows can only show that the header is not one.
//
// Threading: pure functions. Failure: FAILED_PRECONDITION for CSV without a usable header. Callers
// prepend the name of the source to the message.

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "sink_runner/options/input_options.h"
#include "sink_runner/sources/csv_layout.h"
#include "sluice/status.h"

namespace sluice::sink_runner {

/// The number of bytes that is always enough for DetectCsv. The header must end within them.
inline constexpr std::size_t kCsvHeadBytes = std::size_t{64} << 10;

/// The beginning of a source.
struct SourceHead {
  std::string_view name;  // of the file
  std::string_view text;
  bool is_whole = false;  // no more text follows
};

struct CsvDetection {
  enum class Verdict : std::uint8_t {
    kIncomplete,  // more text is needed
    kAmbiguous,   // the same, although complete rows have arrived: JSON may follow them
    kNotCsv,
    kCsv,
  };
  Verdict verdict = Verdict::kIncomplete;
  CsvLayout layout = {};  // of kCsv
};

[[nodiscard]] StatusOr<CsvDetection> DetectCsv(const SourceHead& head, const InputOptions& options);

/// Whether a line looks like a JSON object, which no row of CSV with quotes does.
[[nodiscard]] bool IsObjectLine(std::string_view line);

}  // namespace sluice::sink_runner
