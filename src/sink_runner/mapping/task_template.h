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
#include <vector>

#include "sink_runner/mapping/table_column.h"
#include "sink_runner/mapping/template_text.h"
#include "sink_runner/options/options.h"
#include "sink_runner/sources/record_source.h"
#include "sluice/sink/failure.h"
#include "sluice/status.h"

namespace sluice::sink_runner {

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

/// The Content-Type of the options, in lower case and without parameters. Empty if they have none.
[[nodiscard]] std::string MediaTypeOf(const MappingOptions& options);

/// Builds tasks and their keys from records.
class TaskTemplate {
 public:
  using Task = google::cloud::tasks::v2::Task;

  /// Errors: INVALID_ARGUMENT with the name of the invalid option.
  static StatusOr<TaskTemplate> Make(const MappingOptions& options);

  /// For the rows of a table with these columns. A raw body from `bytea` is its bytes, a schedule
  /// time without a zone is UTC, and a null one means now.
  static StatusOr<TaskTemplate> MakeForTable(const MappingOptions& options,
                                             const std::vector<TableColumn>& columns);

  [[nodiscard]] StatusOr<Task> ToTask(const ParsedRecord& record) const;

  /// The deduplication key. Requires the option task-id. An empty key is an error.
  [[nodiscard]] StatusOr<std::string> ToKey(const ParsedRecord& record) const;
  [[nodiscard]] bool has_key() const { return task_id_.has_value(); }

  /// The fields that task-id refers to.
  [[nodiscard]] std::vector<std::string_view> key_fields() const;

  struct NamedTemplate {
    /// kInstruction is a header such as Sluice-Key, which the service reads instead of sending it.
    enum class Use : unsigned char { kUrlOrHeader, kInstruction, kBody, kScheduleTime, kTaskId };

    std::string key;  // of its option
    Use use = Use::kUrlOrHeader;
    const TemplateText* text = nullptr;  // owned by the mapper
  };
  /// The templates that affect a task. That excludes the body if the method sends none.
  [[nodiscard]] std::vector<NamedTemplate> templates() const;

  /// The fields that any template refers to.
  [[nodiscard]] std::vector<std::string_view> fields() const;
  [[nodiscard]] bool wants_fields() const { return !fields().empty(); }

  /// Whether the method sends a body.
  [[nodiscard]] bool HasBody() const;
  /// Whether `task` has a JSON body, and no Content-Type that says so.
  [[nodiscard]] bool HasUntypedJson(const Task& task) const;
  /// Whether `failure` concerns a secret that the record has named. If the options name an unknown
  /// secret, all records fail, and none of them is at fault.
  [[nodiscard]] bool IsUnknownSecretOfRecord(const sink::Failure& failure) const;

 private:
  struct Header {
    std::string name;
    TemplateText value;
  };
  explicit TaskTemplate(MappingOptions options) : options_(std::move(options)) {}

  [[nodiscard]] StatusOr<std::string> Body(const ParsedRecord& record) const;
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
  bool has_content_type_ = false;
  // Only for tables.
  bool is_body_bytea_ = false;
  bool is_null_time_now_ = false;
  std::string_view time_suffix_;  // completes a schedule time from a column without a zone
};

}  // namespace sluice::sink_runner
