// SPDX-License-Identifier: Apache-2.0
#pragma once

// Finds text such as `{id}` in a template, which may be a field that lacks its dollar sign. Braces
// have other uses too, so each result says how likely that is.
//
// Threading: pure functions.

#include <string>
#include <string_view>
#include <vector>

#include "sink_runner/mapping/table_column.h"

namespace sluice::sink_runner {

struct BracedName {
  /// With its braces.
  std::string text;
  /// It has an encoding or begins with `@message`, which only our templates do.
  bool has_field_syntax = false;
  /// The table has a column of this name.
  bool is_column = false;
  /// It is a whole JSON string, form value or XML element, or the whole template.
  bool is_whole_value = false;
  /// It looks like the syntax of another language: a selection in GraphQL, `{{name}}` or `${name}`.
  bool is_foreign = false;
};

/// `literal` is the text of a template without its fields. `columns` is empty unless the source is
/// a table. `is_for_graphql` says that the receiver is known to take GraphQL; otherwise the text
/// itself has to suggest it.
[[nodiscard]] std::vector<BracedName> FindBracedNames(std::string_view literal,
                                                      const std::vector<TableColumn>& columns,
                                                      bool is_for_graphql);

}  // namespace sluice::sink_runner
