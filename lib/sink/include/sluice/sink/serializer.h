// SPDX-License-Identifier: Apache-2.0
#pragma once

// The interfaces that turn a record into a task or into the body of a request.
//
// Threading: a serializer is called on the thread that calls the sink's writer. All writers of a
// CloudTasksSink share its serializer, which must be thread-safe if they run on several threads.
// Failure: with at-least-once delivery, an error from `Serialize` sends the record to the
// failed-task handler. With exactly-once delivery, the program that runs the sink must restart from
// its last checkpoint (see host.h). If `Open` returns an error, the writer cannot be opened.

#include <google/cloud/tasks/v2/task.pb.h>

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "absl/functional/function_ref.h"
#include "sluice/sink/failed_task_handler.h"
#include "sluice/status.h"

namespace sluice::sink {

namespace cloudtasks = ::google::cloud::tasks::v2;
using Headers = std::map<std::string, std::string>;

/// Builds the complete task of a record. HttpTarget and AppEngineTarget create serializers for the
/// usual cases; implement this interface for any other case.
template <typename T>
class TaskSerializer {
 public:
  virtual ~TaskSerializer() = default;
  [[nodiscard]] virtual Status Open(const HandlerContext& /*context*/) { return {}; }
  /// Called before `Open` if the service is Google's. Returns an error if a setting that all
  /// records share is valid for Sluice but not for Google.
  [[nodiscard]] virtual Status CheckForGoogle() const { return {}; }
  /// Fills `task`, which is empty. The name must stay unset: the sink assigns names. Returns false
  /// to skip the record without an error.
  [[nodiscard]] virtual StatusOr<bool> Serialize(const T& record, cloudtasks::Task& task) = 0;
};

/// Builds the request body of a record for HttpTarget and AppEngineTarget.
template <typename T>
class ByteSerializer {
 public:
  virtual ~ByteSerializer() = default;
  [[nodiscard]] virtual Status Open(const HandlerContext& /*context*/) { return {}; }
  /// Returns the body for `record`, which may be an empty string. Returning nullopt does not skip
  /// the record: it causes an error whose message contains `name()`.
  [[nodiscard]] virtual StatusOr<std::optional<std::string>> Serialize(const T& record) = 0;
  [[nodiscard]] virtual std::string_view name() const = 0;
};

/// Calls `function`, and turns an exception into INVALID_ARGUMENT.
[[nodiscard]] Status CatchRecordError(absl::FunctionRef<void()> function);

/// Makes a ByteSerializer of a function that returns std::string or StatusOr<std::string>.
template <typename T, typename Function>
class FunctionSerializer final : public ByteSerializer<T> {
 public:
  explicit FunctionSerializer(Function function) : function_(std::move(function)) {}
  [[nodiscard]] StatusOr<std::optional<std::string>> Serialize(const T& record) override {
    StatusOr<std::string> body;
    SLUICE_RETURN_IF_ERROR(
        CatchRecordError([&] { body = StatusOr<std::string>(function_(record)); }));
    if (!body.ok()) return body.status();
    return std::optional(*std::move(body));
  }
  [[nodiscard]] std::string_view name() const override { return "function"; }

 private:
  Function function_;
};

/// Deduces the record type from the parameter of a function. Only for use in decltype.
template <typename Result, typename Parameter>
std::remove_cvref<Parameter> ParameterOf(const std::function<Result(Parameter)>& function);
template <typename Function>
using RecordOfFunction =
    typename decltype(ParameterOf(std::function(std::declval<Function>())))::type;

/// Deduces the record type of a serializer. Only for use in decltype.
template <typename T>
std::type_identity<T> RecordOf(const ByteSerializer<T>* serializer);

/// Serializes `record`, and turns a result of nullopt into INVALID_ARGUMENT.
template <typename T>
[[nodiscard]] StatusOr<std::string> BodyOf(ByteSerializer<T>& serializer, const T& record) {
  SLUICE_ASSIGN_OR_RETURN(std::optional<std::string> body, serializer.Serialize(record));
  if (body) return *std::move(body);
  return InvalidArgument("the body serializer {} returned null; it cannot skip a record",
                         serializer.name());
}

}  // namespace sluice::sink
