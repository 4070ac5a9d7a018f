// SPDX-License-Identifier: Apache-2.0
#pragma once

// The tables and procedures of a journal in PostgreSQL (docs/format/journal.md).
//
// Each procedure commits before it returns. So no lock is held while the server waits for a
// client, not even between the messages of one statement or while it sends a large result.
//
// Pure functions; any thread.

#include <cstdint>
#include <string>
#include <string_view>

namespace sluice::journal {

/// Raise it with any change to the script, since existing journals keep their procedures.
inline constexpr std::int64_t kPostgresLayout = 1;

/// An SQL expression whose value changes with each setting on which durability depends.
inline constexpr std::string_view kDurabilitySql =
    "concat_ws(',', current_setting('fsync'), current_setting('full_page_writes'), "
    "current_setting('synchronous_commit'), current_setting('synchronous_standby_names') <> '')";

/// Creates an empty journal. Requires: `table` is from postgres::ParseUrl.
[[nodiscard]] std::string PostgresLayoutScript(std::string_view table, std::string_view cluster);

}  // namespace sluice::journal
