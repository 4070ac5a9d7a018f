// SPDX-License-Identifier: Apache-2.0
#include "front/tasks/operation_codec.h"

#include <string>
#include <utility>

#include "api/errors.h"
#include "api/time_codec.h"
#include "front/tasks/task_codec.h"
#include "google/protobuf/empty.pb.h"

namespace sluice::front {
namespace {

// The text in the documentation of the API.
constexpr std::string_view kNoneDeleted =
    "None of the requests succeeded, refer to BatchDeleteTasksMetadata.failed_requests for "
    "individual error details";

google::rpc::Status EncodeFailure(const core::Operation::Failure& failure) {
  return api::ToRpcStatus(Status(static_cast<absl::StatusCode>(failure.code), failure.message));
}

bool HasFailed(const core::Operation& operation) {
  return operation.failures.size() == operation.request_count;
}

template <typename Metadata>
void EncodeMetadata(const core::Operation& operation, google::protobuf::Any* out) {
  // A deletion is partially successful even if all of its requests failed.
  const bool is_failed =
      operation.kind == core::Operation::Kind::kCreateTasks && HasFailed(operation);
  Metadata metadata;
  api::EncodeTime(operation.start_time, metadata.mutable_start_time());
  api::EncodeTime(operation.end_time, metadata.mutable_end_time());
  metadata.set_state(operation.failures.empty() ? Metadata::SUCCEEDED
                     : is_failed                ? Metadata::FAILED
                                                : Metadata::PARTIALLY_SUCCEEDED);
  for (const core::Operation::Failure& failure : operation.failures) {
    (*metadata.mutable_failed_requests())[static_cast<std::int32_t>(failure.index)] =
        EncodeFailure(failure);
  }
  SLUICE_CHECK(out->PackFrom(metadata), "the message is smaller than 2 GiB");
}

template <typename Api>
void EncodeCreated(const core::Operation& operation, std::vector<typename Api::Task> created,
                   google::protobuf::Any* out) {
  typename Api::BatchCreateTasksResponse response;
  for (typename Api::Task& task : created) *response.add_tasks() = std::move(task);
  if (created.empty()) {
    const std::string queue_name = operation.queue.ToString();
    for (const core::Operation::Created& known : operation.created) {
      auto* task = response.add_tasks();
      task->set_name(FullTaskName(queue_name, known.task_id));
      api::EncodeTime(known.schedule_time, task->mutable_schedule_time());
      api::EncodeTime(FloorToSeconds(known.create_time), task->mutable_create_time());
      task->set_view(Api::Task::BASIC);
    }
  }
  SLUICE_CHECK(out->PackFrom(response), "the message is smaller than 2 GiB");
}

}  // namespace

template <typename Api>
void EncodeOperation(const core::Operation& operation, std::vector<typename Api::Task> created,
                     const Compatibility& compatibility, google::longrunning::Operation* out) {
  out->set_name(operation.name().ToString());
  out->set_done(true);
  if (operation.kind == core::Operation::Kind::kCreateTasks) {
    EncodeMetadata<typename Api::BatchCreateTasksMetadata>(operation, out->mutable_metadata());
    if (!HasFailed(operation)) {
      EncodeCreated<Api>(operation, std::move(created), out->mutable_response());
    } else if (!compatibility.Follow("failed-batch",
                                     "a failed batch would have neither a response nor an error")) {
      *out->mutable_error() = EncodeFailure(operation.failures.front());
    }
    return;
  }
  EncodeMetadata<typename Api::BatchDeleteTasksMetadata>(operation, out->mutable_metadata());
  if (HasFailed(operation)) {
    out->mutable_error()->set_code(static_cast<int>(absl::StatusCode::kAborted));
    out->mutable_error()->set_message(std::string(kNoneDeleted));
  } else {
    SLUICE_CHECK(out->mutable_response()->PackFrom(google::protobuf::Empty()),
                 "the message is smaller than 2 GiB");
  }
}

void EncodeOperation(const core::Operation& operation, const Compatibility& compatibility,
                     google::longrunning::Operation* out) {
  if (operation.api == core::Operation::Api::kV2) {
    EncodeOperation<ApiV2>(operation, {}, compatibility, out);
  } else {
    EncodeOperation<ApiV2Beta3>(operation, {}, compatibility, out);
  }
}

template void EncodeOperation<ApiV2>(const core::Operation&, std::vector<ApiV2::Task>,
                                     const Compatibility&, google::longrunning::Operation*);
template void EncodeOperation<ApiV2Beta3>(const core::Operation&, std::vector<ApiV2Beta3::Task>,
                                          const Compatibility&, google::longrunning::Operation*);

}  // namespace sluice::front
