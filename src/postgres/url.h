// SPDX-License-Identifier: Apache-2.0
#pragma once

// The URL of a table: a connection URI of libpq with the additional parameter `table`.
//
// Pure functions, which do not load libpq; any thread.
// Failure: INVALID_ARGUMENT. No error quotes a URL that may contain a password.

#include <cstddef>
#include <string>
#include <string_view>

#include "sluice/status.h"

namespace sluice::postgres {

/// Leaves room for suffixes within PostgreSQL's 63 bytes.
inline constexpr std::size_t kTableBytesMax = 50;

struct TableAddress {
  std::string database_url;  // for libpq
  std::string table;         // lower-case letters, digits and underscores
};

/// Whether `text` begins with postgres:// or postgresql://.
[[nodiscard]] bool IsUrl(std::string_view text);

/// The error recommends the setting `file_key` instead. Requires: IsUrl.
Status CheckNoPassword(std::string_view url, std::string_view file_key);

/// Refuses a password, so that a URL that was accepted may be printed. Requires: IsUrl.
StatusOr<TableAddress> ParseUrl(std::string_view url);

}  // namespace sluice::postgres
