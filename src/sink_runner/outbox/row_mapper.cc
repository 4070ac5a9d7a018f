// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/outbox/row_mapper.h"

#include <string_view>

#include "base/text.h"

namespace sluice::sink_runner {

StatusOr<RowMapper> RowMapper::Make(const MappingOptions& options,
                                    const std::vector<TableColumn>& columns) {
  SLUICE_ASSIGN_OR_RETURN(TaskTemplate records, TaskTemplate::MakeForTable(options, columns));
  RowMapper mapper(std::move(records));
  for (const std::string_view field : mapper.records_.key_fields()) {
    const TableColumn* const column = FindColumn(columns, field);
    if (column != nullptr && column->is_serial) {
      mapper.has_serial_key_ = true;
    } else {
      mapper.deduplicates_ = true;
    }
  }
  std::vector<std::string_view> fields = mapper.records_.fields();
  if (options.body_format == "form-urlencoded") {  // refuses a column that is not text
    for (const TableColumn& column : columns) fields.push_back(column.name);
  }
  for (const std::string_view field : fields) {
    const std::string_view outermost = field.substr(0, field.find('.'));
    const TableColumn* column = FindColumn(columns, outermost);
    if (column == nullptr) column = FindColumn(columns, field);
    if (column == nullptr) mapper.missing_column_ = outermost;
    mapper.inputs_.append(column != nullptr ? column->version : "").push_back(',');
  }
  return mapper;
}

StatusOr<RecordTask> RowMapper::Map(Record& record, std::string identity) const {
  ParsedRecord parsed;
  const Status is_record = ParseRecord(std::move(record), wants_fields_, &parsed);
  StatusOr<RecordTask> mapped = [&]() -> StatusOr<RecordTask> {
    if (!is_record.ok()) {
      return IsUtf8(parsed.record.text) ? is_record : InvalidArgument("the row is not UTF-8");
    }
    RecordTask row;
    SLUICE_ASSIGN_OR_RETURN(row.task, records_.ToTask(parsed));
    if (records_.has_key()) {
      SLUICE_ASSIGN_OR_RETURN(row.key, records_.ToKey(parsed));
    }
    if (!deduplicates_) row.key = std::move(identity.append(row.key.value_or("")));
    return row;
  }();
  record = std::move(parsed.record);
  return mapped;
}

}  // namespace sluice::sink_runner
