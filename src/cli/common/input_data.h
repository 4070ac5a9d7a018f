// SPDX-License-Identifier: Apache-2.0
#pragma once

// The body of a task or the data of a message, read whole from a file or standard input. Unlike
// input_lines.h it decodes nothing: receivers may verify a signature of the bytes.
//
// Threading: blocks the calling thread. Failure: INVALID_ARGUMENT, naming the file.

#include <cstddef>
#include <string>

#include "sluice/status.h"

namespace sluice::cli {

/// `path` may be "-" for standard input. Warns of a byte-order mark, which JSON parsers refuse.
[[nodiscard]] StatusOr<std::string> ReadInputData(const std::string& path, std::size_t bytes_max);

}  // namespace sluice::cli
