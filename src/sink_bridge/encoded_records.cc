// SPDX-License-Identifier: Apache-2.0
#include "sink_bridge/encoded_records.h"

#include "sink_bridge/frame.h"

namespace sluice::sink_bridge {
namespace {

using google::cloud::tasks::v2::Task;

const EncodedRecord& Of(const sink::AnyRecord& record) {
  return *static_cast<const EncodedRecord*>(record.value);
}

Status InvalidTask() { return InvalidArgument("the bytes are not a valid task"); }

// The tags of Protocol Buffers' wire format.
constexpr int kWireTypeBits = 3;
constexpr std::uint64_t kWireTypeMask = 7;
constexpr std::uint64_t kVarint = 0;
constexpr std::uint64_t kLengthDelimited = 2;

}  // namespace

StatusOr<bool> EncodedRecords::Next(EncodedRecord* record) {
  if (in_.ok() && left_ == 0 && in_.done()) return false;
  *record = {.queue = in_.Bytes(), .key = in_.Bytes(), .task = in_.Bytes()};
  if (!in_.ok() || left_ == 0) return InvalidArgument("a write request is not a list of records");
  if (record->task.size() > kTaskBytesMax) {
    return InvalidArgument("a task has {} bytes; the limit is {}", record->task.size(),
                           kTaskBytesMax);
  }
  --left_;
  return true;
}

StatusOr<const sink::QueueDestination*> EncodedRecordMapper::Resolve(
    const sink::AnyRecord& record) {
  has_key_ = !Of(record).key.empty();
  const std::string_view path = Of(record).queue;
  if (!path.empty() && (!queue_ || queue_->path() != path)) {
    if (fixed_queue_) return InvalidArgument("a record names a queue other than the sink's");
    SLUICE_ASSIGN_OR_RETURN(queue_, sink::QueueDestination::Parse(path));
  }
  if (!queue_) return InvalidArgument("the first record names no queue");
  return &*queue_;
}

StatusOr<bool> EncodedRecordMapper::Serialize(const sink::AnyRecord& record, Task& task) {
  const std::string_view bytes = Of(record).task;
  if (!task.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return InvalidTask();
  return true;
}

StatusOr<std::optional<std::string_view>> EncodedRecordMapper::EncodedTask(
    const sink::AnyRecord& record) {
  const std::string_view bytes = Of(record).task;
  ByteReader in(bytes);
  while (!in.done()) {
    const std::uint64_t tag = in.Varint();
    switch (tag & kWireTypeMask) {
      case kVarint:
        static_cast<void>(in.Varint());
        break;
      case kLengthDelimited:
        static_cast<void>(in.Bytes());
        break;
      default:  // no field of a task has another type
        return InvalidTask();
    }
    if (!in.ok()) return InvalidTask();
    if (tag >> kWireTypeBits == Task::kNameFieldNumber) {
      return InvalidArgument("the task already has a name");
    }
  }
  return bytes;
}

StatusOr<std::optional<std::string>> EncodedRecordMapper::TaskKey(const sink::AnyRecord& record) {
  return std::optional<std::string>(Of(record).key);
}

}  // namespace sluice::sink_bridge
