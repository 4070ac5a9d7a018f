// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads and edits a server's token file (access/token_table.h).
//
// The file is changed in place and under a lock. It keeps its owner and mode, so the server can
// still read it, and a link or a container's mount of it sees the change.
//
// Threading: blocks the calling thread. Failure: errors do not name the file, and never a token.

#include <cstddef>
#include <string>
#include <vector>

#include "env/file_system.h"
#include "sluice/status.h"

namespace sluice::cli {

/// The id of a token is this many digits of its hash.
inline constexpr std::size_t kTokenIdDigits = 12;

struct TokenEntry {
  std::string member;
  std::string hash;
  std::vector<std::string> groups;

  [[nodiscard]] std::string id() const { return hash.substr(0, kTokenIdDigits); }
};

/// Creates the file if it does not exist.
Status AppendTokenLine(env::FileSystem& files, const std::string& path, std::string line);

/// In the order of the file. Errors: also for a file that the server would refuse.
StatusOr<std::vector<TokenEntry>> ListTokens(env::FileSystem& files, const std::string& path);

/// Removes the tokens that `selectors` name, and returns them. A selector is the name of a
/// principal, an id, or a token. If one selects nothing, the file is not changed.
StatusOr<std::vector<TokenEntry>> RevokeTokens(env::FileSystem& files, const std::string& path,
                                               const std::vector<std::string>& selectors);

}  // namespace sluice::cli
