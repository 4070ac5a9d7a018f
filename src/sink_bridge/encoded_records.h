// SPDX-License-Identifier: Apache-2.0
#pragma once

// Records that the host has already turned into serialized tasks, and the mapper through which a
// writer of lib/sink reads them.
//
// Threading: one thread. Ownership: a record refers to the payload of its frame.
// Failure: INVALID_ARGUMENT for a payload that is not a list of records.

#include <optional>
#include <string>
#include <string_view>

#include "base/codec.h"
#include "sluice/sink/record_mapper.h"

namespace sluice::sink_bridge {

struct EncodedRecord {
  std::string_view queue;  // empty: that of the previous record
  std::string_view key;    // empty: none
  std::string_view task;
};

/// Reads the records of a `write` request one by one.
class EncodedRecords {
 public:
  explicit EncodedRecords(std::string_view payload) : in_(payload), left_(in_.Varint()) {}

  /// False at the end of the list.
  [[nodiscard]] StatusOr<bool> Next(EncodedRecord* record);
  [[nodiscard]] bool has_next() const { return left_ > 0; }

 private:
  ByteReader in_;
  std::uint64_t left_;
};

class EncodedRecordMapper final : public sink::RecordMapper {
 public:
  /// With a fixed queue the records must not name another one.
  explicit EncodedRecordMapper(std::optional<sink::QueueDestination> fixed_queue)
      : fixed_queue_(std::move(fixed_queue)), queue_(fixed_queue_) {}

  [[nodiscard]] Status Open(const sink::HandlerContext& /*context*/) override { return {}; }
  [[nodiscard]] StatusOr<const sink::QueueDestination*> Resolve(
      const sink::AnyRecord& record) override;
  [[nodiscard]] StatusOr<bool> Serialize(const sink::AnyRecord& record,
                                         google::cloud::tasks::v2::Task& task) override;
  [[nodiscard]] StatusOr<std::optional<std::string_view>> EncodedTask(
      const sink::AnyRecord& record) override;
  [[nodiscard]] bool has_task_ids() const override { return has_key_; }
  [[nodiscard]] StatusOr<std::optional<std::string>> TaskKey(
      const sink::AnyRecord& record) override;
  [[nodiscard]] const sink::QueueDestination* fixed_queue() const override {
    return fixed_queue_ ? &*fixed_queue_ : nullptr;
  }

 private:
  const std::optional<sink::QueueDestination> fixed_queue_;
  std::optional<sink::QueueDestination> queue_;  // of the last record
  bool has_key_ = false;                         // the last record
};

}  // namespace sluice::sink_bridge
