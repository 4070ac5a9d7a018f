// SPDX-License-Identifier: Apache-2.0
#include "runner/outbox/row_mapper.h"

#include <algorithm>
#include <string_view>

#include "base/text.h"

namespace sluice::runner {

StatusOr<RowMapper> RowMapper::Make(const MappingOptions& options,
                                    const std::vector<TableColumn>& columns) {
  SLUICE_ASSIGN_OR_RETURN(RecordMapper records, RecordMapper::MakeForTable(options, columns));
  RowMapper mapper(std::move(records));
  mapper.deduplicates_ =
      !std::ranges::all_of(mapper.records_.key_fields(), [&](std::string_view field) {
        const TableColumn* const column = FindColumn(columns, field);
        return column != nullptr && column->is_serial;
      });
  for (const std::string_view field : mapper.records_.fields()) {
    const std::string_view outermost = field.substr(0, field.find('.'));
    if (FindColumn(columns, field) == nullptr && FindColumn(columns, outermost) == nullptr) {
      mapper.missing_column_ = outermost;
    }
  }
  return mapper;
}

StatusOr<RowTask> RowMapper::Map(Record& record, std::string identity) const {
  ParsedRecord parsed;
  const Status is_record = ParseRecord(std::move(record), wants_fields_, &parsed);
  StatusOr<RowTask> mapped = [&]() -> StatusOr<RowTask> {
    if (!is_record.ok()) {
      return IsUtf8(parsed.record.text) ? is_record : InvalidArgument("the row is not UTF-8");
    }
    RowTask row;
    SLUICE_ASSIGN_OR_RETURN(row.task, records_.ToTask(parsed));
    if (records_.has_key()) {
      SLUICE_ASSIGN_OR_RETURN(row.key, records_.ToKey(parsed));
    }
    if (!deduplicates_) row.key = std::move(identity.append(row.key));
    return row;
  }();
  record = std::move(parsed.record);
  return mapped;
}

}  // namespace sluice::runner
