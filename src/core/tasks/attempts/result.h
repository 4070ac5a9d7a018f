// SPDX-License-Identifier: Apache-2.0
#pragma once

// The result of a task is the whole 2xx response that completes it. A queue with the option
// `results` publishes it in the frame that ends the task (docs/reference/results.md).
//
// Threading: the values are immutable once shared. A ResultPublisher is used by one thread.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/message_names.h"
#include "base/names.h"
#include "sluice/status.h"

namespace sluice::core {

inline constexpr std::size_t kResultBytesMax = std::size_t{1} << 20;
inline constexpr std::size_t kReferenceBytesMax = 1024;

struct WholeResponse {
  std::string content_type;  // like the next member, printable ASCII, and empty if there is none
  std::string content_encoding;
  std::string body;
};

/// Refers to its task and its response, and so must not outlive the call that gets it.
struct TaskResult {
  const QueueName& queue;
  std::string_view task_id;
  std::string key;
  bool is_ordered = false;
  std::string reference;
  std::int32_t http_status = 0;
  std::int32_t attempts = 0;
  const WholeResponse& response;
};

/// What the engine does for queues with results. The message of an error is the cause, in words
/// that can follow "because".
class ResultPublisher {
 public:
  virtual ~ResultPublisher() = default;

  /// Returns an error if a queue may not store the option.
  virtual Status CheckFormat() const = 0;
  /// Returns an error if a result of an attempt that starts now would probably not be kept. The
  /// engine calls TaskMachine::ReviewResults when the answer may have changed.
  virtual Status CheckReady(const TopicName& topic) const = 0;
  /// Adds the result to the open frame, where its topic keeps it. An error changes nothing.
  virtual Status Publish(const TopicName& topic, const TaskResult& result) = 0;
};

/// The log event of a queue that waits for its topic.
inline constexpr std::string_view kResultsWaitEvent = "results_wait";

[[nodiscard]] inline std::string DescribeResultsWait(std::string_view cause) {
  return std::string("the queue sends nothing while it could not keep the results: ").append(cause);
}

/// Returns the message of an attempt whose 2xx response has given no result.
[[nodiscard]] inline std::string LostResultMessage(std::string_view cause) {
  return std::string("no result was published, because ").append(cause);
}

}  // namespace sluice::core
