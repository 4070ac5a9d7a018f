// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads the text files that people write, such as settings, passwords, tokens and certificates. A
// file gives the same text however an editor or a shell has saved it.
//
// Threading: any thread.

#include <cstdint>
#include <string>

#include "env/file_system.h"
#include "sluice/status.h"

namespace sluice::env {

/// The content of a file or a pipe, converted by TextFileToUtf8. Errors: those of ReadFile;
/// INVALID_ARGUMENT for UTF-32, and for UTF-16 without a byte-order mark.
StatusOr<std::string> ReadTextFile(FileSystem& fs, const std::string& path,
                                   std::uint64_t bytes_max);

}  // namespace sluice::env
