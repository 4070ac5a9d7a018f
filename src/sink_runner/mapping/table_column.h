// SPDX-License-Identifier: Apache-2.0
#pragma once

// What the mapping of rows needs to know about the columns of a table in PostgreSQL.
//
// Threading: values.

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

namespace sluice::sink_runner {

struct TableColumn {
  /// kTimestamp is the type without a time zone.
  enum class Type : unsigned char { kOther, kBytea, kTimestamp, kDate };

  std::string name;
  Type type = Type::kOther;
  bool is_serial = false;  // an identity, or a default from a sequence
  /// Differs if another column has taken this name, or if the type has changed.
  std::string version = {};
  /// As JSON, the value that the column has in rows that are older than it.
  std::string initial_value = "null";
};

/// The values in the text of a row, without their names and without the last ones if they have
/// their initial values. Adding or renaming a column therefore does not change the result.
[[nodiscard]] std::string ValuesOfRow(std::string_view text,
                                      const std::vector<TableColumn>& columns);

/// Null if there is no such column.
[[nodiscard]] inline const TableColumn* FindColumn(const std::vector<TableColumn>& columns,
                                                   std::string_view name) {
  const auto found = std::ranges::find(columns, name, &TableColumn::name);
  return found == columns.end() ? nullptr : &*found;
}

}  // namespace sluice::sink_runner
