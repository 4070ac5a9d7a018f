// SPDX-License-Identifier: Apache-2.0
#pragma once

// The file with the port of a server, for scripts that let the system choose it.
//
// Threading: any thread; blocks.

#include <fmt/format.h>

#include <memory>
#include <string>
#include <string_view>

#include "env/file_system.h"
#include "sluice/status.h"

namespace sluice::cli {

/// A reader finds either the whole port or no file. It is not synced, since it is meaningless after
/// a crash of the machine.
inline Status WritePortFile(env::FileSystem& files, const std::string& path,
                            std::string_view port) {
  const std::string temporary = path + ".new";
  SLUICE_ASSIGN_OR_RETURN(const std::unique_ptr<env::File> file,
                          files.Open(temporary, env::OpenMode::kCreate));
  SLUICE_RETURN_IF_ERROR(file->Truncate(0));
  SLUICE_RETURN_IF_ERROR(file->WriteAt(0, fmt::format("{}\n", port)));
  return files.Rename(temporary, path);
}

}  // namespace sluice::cli
