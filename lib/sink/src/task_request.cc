// SPDX-License-Identifier: Apache-2.0
#include "task_request.h"

#include <utility>

#include "base/codec.h"
#include "sluice/sink/target_rules.h"

namespace sluice::sink {
namespace {

using google::cloud::tasks::v2::Task;

constexpr std::uint8_t kNameTag = Task::kNameFieldNumber << 3 | 2;  // length-delimited

}  // namespace

void TaskRequest::SetQueue(const QueueDestination& queue) {
  if (queue_ && *queue_ == queue) return;
  queue_ = queue;
  request_.set_parent(queue.path());
}

StatusOr<bool> TaskRequest::Read(RecordMapper& mapper, const AnyRecord& record) {
  SLUICE_ASSIGN_OR_RETURN(const std::optional<std::string_view> encoded,
                          mapper.EncodedTask(record));
  is_encoded_ = encoded.has_value();
  if (is_encoded_) {
    encoded_task_ = *encoded;
    return true;
  }
  Task& task = *request_.mutable_task();
  SLUICE_ASSIGN_OR_RETURN(const bool is_kept, mapper.Serialize(record, task));
  if (is_kept) SLUICE_RETURN_IF_ERROR(CheckTaskText(task));
  return is_kept;
}

Status TaskRequest::Take(Task& task) {
  request_.mutable_task()->Swap(&task);
  return CheckTaskText(request_.task());
}

void TaskRequest::SetName(std::string_view name) {
  is_named_ = true;
  if (is_encoded_) {
    std::string field;  // the first one, as if the task had been serialized with it
    ByteWriter out(&field);
    out.U8(kNameTag);
    out.Bytes(name);
    encoded_task_.insert(0, field);
  } else {
    request_.mutable_task()->mutable_name()->assign(name);
  }
}

StatusOr<std::unique_ptr<PendingCreate>> TaskRequest::SendTo(TaskCreator& creator,
                                                             CreateDone done) const {
  if (!is_encoded_) return creator.Create(request_, std::nullopt, std::move(done));
  return creator.CreateEncoded(queue_->path(), encoded_task_, std::nullopt, std::move(done));
}

std::size_t TaskRequest::task_bytes() const {
  return is_encoded_ ? encoded_task_.size() : request_.task().ByteSizeLong();
}

const Task* TaskRequest::ParsedTask() {
  Task& task = *request_.mutable_task();
  return !is_encoded_ || task.ParseFromString(encoded_task_) ? &task : nullptr;
}

void TaskRequest::Clear() {
  if (request_.has_task()) request_.mutable_task()->Clear();
  is_encoded_ = false;
  is_named_ = false;
}

}  // namespace sluice::sink
