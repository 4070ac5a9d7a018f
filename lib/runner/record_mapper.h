// SPDX-License-Identifier: Apache-2.0
#pragma once

// Maps records to tasks according to the options of the run. The mapping is deterministic, which
// exactly-once delivery with a task id depends on.
//
// Threading: immutable after Make; any thread.
// Failure: INVALID_ARGUMENT with the field or the rule, never with content of the record.

#include <google/cloud/tasks/v2/task.pb.h>

#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "runner/options.h"
#include "runner/record_source.h"
#include "runner/template_text.h"
#include "sluice/status.h"

namespace sluice::runner {

/// A record with its parsed fields.
struct ParsedRecord {
  Record record;
  nlohmann::json fields;
};

/// Moves the record into `parsed`, also on errors. The fields are parsed only with `wants_fields`;
/// those of a message besides its data are under "@message". Errors: INVALID_ARGUMENT if the text
/// is not a JSON object or is too long.
Status ParseRecord(Record record, bool wants_fields, ParsedRecord* parsed);

/// The metadata of a record that has some, as templates and dead letters name them.
[[nodiscard]] nlohmann::json MetadataToJson(const Record& record);

/// Builds tasks and their keys from records.
class RecordMapper {
 public:
  using Task = google::cloud::tasks::v2::Task;

  /// Errors: INVALID_ARGUMENT with the name of the invalid option.
  static StatusOr<RecordMapper> Make(const MappingOptions& options);

  [[nodiscard]] StatusOr<Task> ToTask(const ParsedRecord& record) const;

  /// The deduplication key. Requires the option task-id. An empty key is an error.
  [[nodiscard]] StatusOr<std::string> ToKey(const ParsedRecord& record) const;
  [[nodiscard]] bool has_key() const { return task_id_.has_value(); }

  /// Whether any template refers to a field of the record.
  [[nodiscard]] bool wants_fields() const;

 private:
  struct Header {
    std::string name;
    TemplateText value;
  };
  explicit RecordMapper(MappingOptions options) : options_(std::move(options)) {}

  [[nodiscard]] StatusOr<std::string> Body(const ParsedRecord& record) const;
  [[nodiscard]] bool HasBody() const;
  Status FillHttp(const ParsedRecord& record, Task* task) const;
  Status FillAppEngine(const ParsedRecord& record, Task* task) const;
  template <typename Headers>
  Status FillHeaders(const ParsedRecord& record, Headers* out) const;

  MappingOptions options_;
  google::cloud::tasks::v2::HttpMethod method_{};
  TemplateText url_;
  std::vector<Header> headers_;
  std::optional<TemplateText> schedule_time_;
  std::optional<TemplateText> task_id_;
  TemplateText body_;
};

}  // namespace sluice::runner
