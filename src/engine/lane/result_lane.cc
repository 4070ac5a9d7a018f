// SPDX-License-Identifier: Apache-2.0
#include "engine/lane/result_lane.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <string_view>

#include "base/cluster_format.h"
#include "core/messages/batch.h"

namespace sluice::engine {
namespace {

/// Outcomes do not wait for room in the open frame, and the log refuses a frame of nearly 2 GiB.
/// Only a raised limits.in_flight_bytes_max or many calls of RunTask can get this far.
constexpr std::size_t kFrameBytesForResultsMax = std::size_t{1} << 30;

std::shared_ptr<const core::MessagePayload> MessageOfResult(const core::TaskResult& result) {
  core::MessageWriter writer;
  writer.Begin(result.is_ordered ? std::string_view(result.key) : "");
  const auto add = [&writer](std::string_view name, std::string_view value) {
    if (!value.empty()) writer.Attribute(name, value);
  };
  add("attempts", fmt::format_int(result.attempts).c_str());
  add("content_encoding", result.response.content_encoding);
  add("content_type", result.response.content_type);
  add("key", result.key);
  add("queue", result.queue.ToString());
  add("reference", result.reference);
  add("status", fmt::format_int(result.http_status).c_str());
  add("task", result.task_id);
  add("type", "task.result");
  writer.End(result.response.body);
  return writer.Take();
}

}  // namespace

Status ResultLane::CheckFormat() const {
  const std::optional<std::uint32_t> format = context_.host.cluster_format();
  if (!format || std::max(*format, data_format_) >= kFormatWithResults) return {};
  return FailedPrecondition(
      "the option results needs format {}, and the cluster has format {}; upgrade all nodes, and "
      "run `sluice cluster raise-format`",
      kFormatWithResults, *format);
}

Status ResultLane::CheckReady(const TopicName& topic) const {
  SLUICE_RETURN_IF_ERROR(messages_.machine().CheckKeepsEverything(topic));
  // Stopping this early leaves room for the results of all attempts that are open.
  if (context_.disk < DiskLevel::kTight) return {};
  return ResourceExhausted("the disk is too full for more messages in the topic {}",
                           topic.ToString());
}

Status ResultLane::Publish(const TopicName& topic, const core::TaskResult& result) {
  SLUICE_RETURN_IF_ERROR(messages_.machine().CheckKeepsEverything(topic));
  if (disk_room_ == 0) return ResourceExhausted("the disk is full");
  if (messages_.open_frame_bytes() >= kFrameBytesForResultsMax)
    return ResourceExhausted("more than 1 GiB of results arrived during one write to the disk");
  const std::shared_ptr<const core::MessagePayload> message = MessageOfResult(result);
  disk_room_ -= std::min<std::uint64_t>(disk_room_, message->bytes().size());
  return messages_.PublishNow({topic, message, {}}).status();
}

}  // namespace sluice::engine
