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

/// Raise it with a change that earlier releases cannot work with.
inline constexpr std::int64_t kPostgresLayout = 1;

/// A line in the procedure T_begin. A node replaces routines that lack it. For a compatible change
/// to them, add another line and keep this one, so that older nodes do not undo the change.
inline constexpr std::string_view kRoutinesRevision = "-- Includes revision 2.";

/// The name of a schema, as the server has quoted it.
struct PostgresSchema {
  std::string identifier;
  std::string literal;  // the identifier as a string constant
};

/// An SQL expression whose value changes with each setting on which durability depends.
inline constexpr std::string_view kDurabilitySql =
    "concat_ws(',', current_setting('fsync'), current_setting('full_page_writes'), "
    "current_setting('synchronous_commit'), current_setting('synchronous_standby_names') <> '')";

/// Creates an empty journal. Requires: `table` is from postgres::ParseUrl.
[[nodiscard]] std::string PostgresLayoutScript(const PostgresSchema& schema, std::string_view table,
                                               std::string_view cluster);
/// Replaces the routines of a journal, which may be in use.
[[nodiscard]] std::string PostgresRoutinesScript(const PostgresSchema& schema,
                                                 std::string_view table);

}  // namespace sluice::journal
