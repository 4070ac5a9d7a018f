// SPDX-License-Identifier: Apache-2.0
#pragma once

// The part of a lane that turns the results of tasks into messages (core/tasks/attempts/result.h).
// It decides whether a result has a place: in its topic, on the disk and in the open frame.
//
// Threading: only the lane's thread uses it.
// Ownership: `messages` and the objects in the context must outlive it.

#include <cstdint>
#include <limits>

#include "core/tasks/attempts/result.h"
#include "engine/lane/lane_context.h"
#include "engine/lane/message_lane.h"

namespace sluice::engine {

class ResultLane final : public core::ResultPublisher {
 public:
  ResultLane(MessageLane& messages, const LaneContext& context)
      : context_(context), messages_(messages) {}

  Status CheckFormat() const override;
  Status CheckReady(const TopicName& topic) const override;
  Status Publish(const TopicName& topic, const core::TaskResult& result) override;

  /// Limits the bytes of results until the next call. The last result may exceed the limit.
  void SetDiskRoom(std::uint64_t bytes) { disk_room_ = bytes; }
  /// Sets the format that the data has stated before this start.
  void set_data_format(std::uint32_t format) { data_format_ = format; }

 private:
  const LaneContext context_;
  MessageLane& messages_;
  std::uint64_t disk_room_ = std::numeric_limits<std::uint64_t>::max();
  std::uint32_t data_format_ = 0;
};

}  // namespace sluice::engine
