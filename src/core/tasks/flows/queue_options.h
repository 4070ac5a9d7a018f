// SPDX-License-Identifier: Apache-2.0
#pragma once

// Sluice's own settings of a queue or a key. They are written as header values, such as
// `Sluice-Flow-Control: rate=5/s concurrency=2`, so that Google's clients can set them.
//
// Pure functions; any thread. Failure: INVALID_ARGUMENT that names the header and the setting.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/message_names.h"
#include "base/sluice_headers.h"
#include "core/tasks/flows/flow_record.h"
#include "core/tasks/target.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::core {

enum class FlowMode : std::uint8_t { kAutomatic, kOn, kOff };

struct QueueOptions {
  // From Sluice-Flow-Control.
  FlowMode flow_mode = FlowMode::kAutomatic;
  KeyLimits key_limits;
  bool is_ordered = false;
  bool throttles_queue = false;
  // From Sluice-Queue.
  std::optional<Duration> deadline;
  /// Whether the history keeps the requests of finished tasks.
  bool keeps_requests = false;
  /// The id or the full name of the topic for the queue's events.
  std::string events_topic = {};
  /// The same for the responses that complete its tasks (attempts/result.h).
  std::string results_topic = {};
  /// The HTTP statuses after which a task is not retried.
  std::vector<std::int32_t> final_statuses = {};
  std::string user_agent = {};
  bool has_jitter = false;

  friend bool operator==(const QueueOptions&, const QueueOptions&) = default;
};

/// Returns the last header with this name, or null.
[[nodiscard]] const Header* FindHeader(const std::vector<Header>& headers, std::string_view name);

[[nodiscard]] inline bool HasOptionHeader(const std::vector<Header>& headers) {
  return FindHeader(headers, kFlowControlHeader) != nullptr ||
         FindHeader(headers, kQueueOptionsHeader) != nullptr;
}

[[nodiscard]] inline bool HasKeyHeader(const std::vector<Header>& headers) {
  return FindHeader(headers, kKeyHeader) != nullptr ||
         FindHeader(headers, kKeyLimitsHeader) != nullptr;
}

/// Reads the options from a queue's header overrides.
[[nodiscard]] StatusOr<QueueOptions> ParseQueueOptions(const std::vector<Header>& overrides);

/// Returns the topic that the option `events` or `results` names, for a queue of `project`.
/// Errors: INVALID_ARGUMENT.
[[nodiscard]] StatusOr<TopicName> TopicOfOption(const std::string& project, std::string_view option,
                                                std::string_view topic);

/// The full names of the topics to which a queue publishes. Each is empty if there is none.
struct QueueTopics {
  std::string events;
  std::string results;

  [[nodiscard]] bool empty() const { return events.empty() && results.empty(); }
};
/// Returns the valid topics that the overrides name.
[[nodiscard]] QueueTopics TopicsIn(const std::string& project,
                                   const std::vector<Header>& overrides);

/// Rewrites a rate in any of the forms that flags accept (ParseRate) in one of the forms of these
/// headers, which every release reads. Other text is returned as it is.
[[nodiscard]] std::string RateForHeader(std::string_view text);

/// Reads the value of a task's Sluice-Key-Limits.
[[nodiscard]] StatusOr<KeyLimits> ParseKeyLimits(std::string_view text);

/// Returns the path by which an error names a header override, or the option `name` in its value.
[[nodiscard]] std::string FieldOfQueueOption(std::string_view header, std::string_view name = "");

}  // namespace sluice::core
