// SPDX-License-Identifier: Apache-2.0
#pragma once

// What a queue has done since the process started: counts, its last failure, and its last completed
// tasks. For operators; it is not stored, and no rule depends on it.
//
// Threading: one thread. Failure: none.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/kept_response.h"
#include "core/tasks/model.h"
#include "sluice/time.h"

namespace sluice::core {

inline constexpr std::size_t kCompletedTasksMax = 100;
/// A completed task keeps this much of its URL.
inline constexpr std::size_t kCompletedUrlBytesMax = 256;
inline constexpr std::int32_t kRecentAttemptsMax = 20;

/// A task that succeeded, without its headers and body.
struct CompletedTask {
  std::string task_id;
  HttpMethod method = HttpMethod::kPost;
  std::string url;
  Time create_time;
  Time end_time;
  Duration latency;  // of the last attempt
  std::int32_t dispatch_count = 0;
  std::int32_t http_status = 0;
  std::string key = {};
};

struct QueueFailure {
  std::string task_id;
  PastAttempt attempt;
  std::string message;   // as in AttemptStatus
  std::string key = {};  // empty: the queue ignored it
};

struct ActivityStats {
  std::uint64_t created = 0;         // tasks, including redriven ones
  std::uint64_t succeeded = 0;       // attempts
  std::uint64_t failed = 0;          // attempts
  std::uint64_t exhausted = 0;       // tasks
  Duration latency_total;            // of the attempts that succeeded or failed
  std::int32_t recent_attempts = 0;  // at most kRecentAttemptsMax
  std::int32_t recent_failures = 0;  // of these
  std::shared_ptr<const QueueFailure> last_failure;
};

class QueueActivity {
 public:
  void Created() { ++stats_.created; }
  void Exhausted() { ++stats_.exhausted; }
  void Succeeded(const Task& task, std::string_view key, std::string_view url,
                 std::int32_t http_status, Time dispatch_time, Time now);
  void Failed(QueueFailure failure);
  /// Removes what describes the tasks of a key.
  void Forget(std::string_view key);

  [[nodiscard]] ActivityStats stats() const;
  /// The latest first.
  [[nodiscard]] std::vector<CompletedTask> Completed() const;

 private:
  ActivityStats stats_;
  std::uint32_t failure_bits_ = 0;  // bit 0 is the last attempt
  // A ring whose strings are reused, so that a success allocates nothing.
  std::vector<CompletedTask> completed_;
};

}  // namespace sluice::core
