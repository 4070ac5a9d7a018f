// SPDX-License-Identifier: Apache-2.0
#pragma once

// Maps the rows of a table to tasks and their keys, for one definition of the table.
//
// ALREADY_EXISTS cannot tell a retry from a collision, and the row is deleted after either. The key
// therefore contains the identity of the row, unless task-id asks for deduplication. Serial numbers
// alone do not: they start again after TRUNCATE, after a restore, and in a second database.
//
// Threading: immutable after Make. Failure: as in record_mapper.h.

#include <string>
#include <utility>
#include <vector>

#include "sink_runner/mapping/table_column.h"
#include "sink_runner/mapping/task_template.h"
#include "sink_runner/run/record_task.h"

namespace sluice::sink_runner {

class RowMapper {
 public:
  static StatusOr<RowMapper> Make(const MappingOptions& options,
                                  const std::vector<TableColumn>& columns);

  /// Leaves `record` as it is. `identity` is that of OutboxReader::IdentityOf.
  [[nodiscard]] StatusOr<RecordTask> Map(Record& record, std::string identity) const;

  [[nodiscard]] const TaskTemplate& records() const { return records_; }
  /// A column that the templates need and the table lacks, so that every row fails; or empty.
  [[nodiscard]] const std::string& missing_column() const { return missing_column_; }

  /// Changes with the columns that the templates use, so that a row could fail for a new reason.
  [[nodiscard]] const std::string& inputs() const { return inputs_; }
  /// Whether task-id deduplicates by a serial column and other fields.
  [[nodiscard]] bool deduplicates_by_serial() const { return deduplicates_ && has_serial_key_; }

 private:
  explicit RowMapper(TaskTemplate records) : records_(std::move(records)) {}

  TaskTemplate records_;
  bool wants_fields_ = records_.wants_fields();
  bool deduplicates_ = false;
  bool has_serial_key_ = false;
  std::string missing_column_;
  std::string inputs_;
};

}  // namespace sluice::sink_runner
