// SPDX-License-Identifier: Apache-2.0
#pragma once

// Tracks what a queue has done since the process started: some counts, its last failure, and its
// last completed tasks. This information is only for operators. It is not stored, and none of the
// machine's decisions depend on it.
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
#include "core/tasks/state/redrive_count.h"
#include "sluice/time.h"

namespace sluice::core {

inline constexpr std::size_t kCompletedTasksMax = 100;
/// A CompletedTask keeps at most this many bytes of its URL.
inline constexpr std::size_t kCompletedUrlBytesMax = 256;
inline constexpr std::int32_t kRecentAttemptsMax = 20;

/// A task that succeeded, without its headers and body.
struct CompletedTask {
  std::string task_id;
  HttpMethod method = HttpMethod::kPost;
  std::string url;
  Time create_time;
  Time end_time;
  Duration latency;  // the latency of the last attempt
  std::int32_t dispatch_count = 0;
  std::int32_t http_status = 0;
  std::string key = {};
  /// The URL of the last attempt if it differs from `url`, for example because the queue overrides
  /// the host.
  std::string sent_url = {};
  bool has_key_url = false;  // whether `url` is that of the task's key
};

struct QueueFailure {
  std::string task_id;
  PastAttempt attempt;
  std::string message;   // the message of the attempt's AttemptStatus
  std::string key = {};  // the task's key, or empty if it is not known
};

struct ActivityStats {
  std::uint64_t created = 0;               // counts tasks, including redriven tasks
  std::uint64_t succeeded = 0;             // counts attempts
  std::uint64_t failed = 0;                // counts attempts
  std::uint64_t exhausted = 0;             // counts tasks
  std::uint64_t dead_letters_dropped = 0;  // evicted, or never kept, because of a limit
  Duration latency_total;                  // the sum over all attempts that succeeded or failed
  std::int32_t recent_attempts = 0;        // at most kRecentAttemptsMax
  std::int32_t recent_failures = 0;        // how many of the recent attempts failed
  std::shared_ptr<const QueueFailure> last_failure;
  RedriveCount exhausted_redrives = {};
  RedriveCount expired_redrives = {};
};

class QueueActivity {
 public:
  void Created() { ++stats_.created; }
  void GaveUp(bool is_expired, Time now);
  void Redriven(bool was_expired, Time end_time);
  void DeadLetterDropped() { ++stats_.dead_letters_dropped; }
  void Succeeded(const Task& task, std::string_view key, std::string_view url,
                 std::string_view sent_url, std::int32_t http_status, Time dispatch_time, Time now);
  void Failed(QueueFailure failure);
  /// Removes the completed tasks of a key, and the last failure if it belongs to that key.
  void Forget(std::string_view key);
  /// The same for one task.
  void ForgetTask(std::string_view task_id);

  [[nodiscard]] ActivityStats stats() const;
  /// Returns the last completed tasks, newest first.
  [[nodiscard]] std::vector<CompletedTask> Completed() const;

 private:
  ActivityStats stats_;
  std::uint32_t failure_bits_ = 0;  // a set bit is a failure; bit 0 is the latest attempt
  // A ring buffer. Its strings are reused, so that recording a success allocates no memory.
  std::vector<CompletedTask> completed_;
};

}  // namespace sluice::core
