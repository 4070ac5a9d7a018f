// SPDX-License-Identifier: Apache-2.0
#pragma once

// The lines of standard input, for commands with the argument "-". UTF-16 and gzip are decoded. A
// line ends at LF, CRLF or CR. The byte-order mark and lines of only white space are skipped; other
// lines are passed on exactly, with their spaces.
//
// Threading: blocks the calling thread. Failure: as sink_runner/sources/text_input.h;
// INVALID_ARGUMENT for a line above the limit.

#include <cstddef>
#include <functional>
#include <string_view>

#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::cli {

struct LineHandler {
  std::size_t line_bytes_max = 0;
  /// Called for each line as soon as it has been read.
  std::function<Status(std::string_view)> take;
  /// Called before waiting for more input, and at the end.
  std::function<Status()> flush;
  /// Optional. Returns how long `flush` may be put off in the hope of more input.
  std::function<Duration()> flush_delay = nullptr;
  /// Optional. Called before `take` with the number of the first line that is not UTF-8.
  std::function<void(std::size_t)> on_invalid_utf8 = nullptr;
  /// Optional. Always has the number of the line that is being read, from 1. After an error, that
  /// is the line at which reading has stopped.
  std::size_t* line_number = nullptr;
};

/// Reads to the end of the input, or to the first error of a function.
[[nodiscard]] Status ReadInputLines(const LineHandler& handler);

/// The same for the keys of a work queue, without the white space around each.
[[nodiscard]] Status ReadInputKeys(const std::function<Status(std::string_view)>& take,
                                   std::function<Status()> flush);

}  // namespace sluice::cli
