// SPDX-License-Identifier: Apache-2.0
#pragma once

// The tables and procedures of a journal in PostgreSQL (docs/format/journal.md).
//
// Each procedure commits before it returns. The server therefore holds no lock while it waits for a
// client, not even between the messages of one statement or while it sends a large result.
//
// Threading: any thread; the functions are pure.

#include <cstdint>
#include <string>
#include <string_view>

namespace sluice::journal {

/// The version of the layout. Raise it for a change that earlier releases cannot work with.
inline constexpr std::int64_t kPostgresLayout = 1;

/// A line that marks the revision of the journal's SQL routines. It is part of the procedure
/// T_begin, where T is the name of the table. A node replaces routines that lack this line. For a
/// compatible change to the routines, add another line and keep this one, so that older nodes do
/// not undo the change.
inline constexpr std::string_view kRoutinesRevision = "-- Includes revision 2.";

/// The name of a schema, as the server has quoted it.
struct PostgresSchema {
  std::string identifier;
  std::string literal;  // the identifier as a string constant
};

/// An SQL expression that combines all settings on which durability depends. A session uses it to
/// notice that the settings have changed since it checked them.
inline constexpr std::string_view kDurabilitySql =
    "concat_ws(',', current_setting('fsync'), current_setting('full_page_writes'), "
    "current_setting('synchronous_commit'), current_setting('synchronous_standby_names') <> '')";

/// Returns the SQL that creates an empty journal.
/// Requires: `table` comes from postgres::ParseUrl.
[[nodiscard]] std::string PostgresLayoutScript(const PostgresSchema& schema, std::string_view table,
                                               std::string_view cluster);
/// Returns the SQL that replaces the routines of a journal. It may run while the journal is in use.
[[nodiscard]] std::string PostgresRoutinesScript(const PostgresSchema& schema,
                                                 std::string_view table);

}  // namespace sluice::journal
