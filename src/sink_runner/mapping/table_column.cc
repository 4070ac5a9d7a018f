// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/mapping/table_column.h"

namespace sluice::sink_runner {

std::string ValuesOfRow(std::string_view text, const std::vector<TableColumn>& columns) {
  std::string values;
  values.reserve(text.size());
  std::size_t kept = 0;  // the end of the last value that is not initial
  std::size_t begin = 0;
  auto column = columns.begin();
  int depth = 0;
  for (std::size_t i = 0; i < text.size() && column != columns.end(); ++i) {
    const char c = text[i];
    if (c == '"') {
      for (++i; i < text.size() && text[i] != '"'; ++i) {
        if (text[i] == '\\') ++i;
      }
    } else if (depth == 1 && c == ':') {
      begin = i + 1;
    } else if (depth == 1 && (c == ',' || c == '}')) {
      const std::string_view value = text.substr(begin, i - begin);
      values.append(value).push_back(',');
      if (value != (column++)->initial_value) kept = values.size();
    } else if (c == '{' || c == '[') {
      ++depth;
    } else if (c == '}' || c == ']') {
      --depth;
    }
  }
  values.resize(kept);
  return values;
}

}  // namespace sluice::sink_runner
