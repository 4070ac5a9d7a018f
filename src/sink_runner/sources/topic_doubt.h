// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides when a Kafka source must compare its topic with its position again. Brokers serve a
// re-created topic like the old one, so a reader would skip the records before its offset. That can
// have happened whenever a broker has denied the topic or an offset, or the reader was not
// watching: it had lost a connection, or its process was suspended or busy.
//
// Threading: one thread. Times are those of the wall clock, which also runs while a machine sleeps.

#include <optional>

#include "sluice/time.h"

namespace sluice::sink_runner {

class TopicDoubt {
 public:
  /// The longest time between two polls that raises no doubt. A comparison discards what was read
  /// ahead, so a reader with a backlog gets longer.
  static constexpr Duration kIdlePauseMax = absl::Milliseconds(500);
  static constexpr Duration kBusyPauseMax = absl::Seconds(5);
  /// A new topic that ends at our offset has nothing to fetch, so a comparison is also due this
  /// long after the last denial or pause.
  static constexpr Duration kQuietTime = absl::Seconds(3);

  /// What one poll of the reader has brought.
  struct Poll {
    bool has_record = false;
    bool has_end = false;  // of a partition
    bool has_denial = false;
    bool has_connection_error = false;
  };

  /// The topic has just been compared.
  void Clear(Time now) {
    *this = {};
    polled_at_ = now;
  }

  /// Returns whether to discard the result of this poll, and to compare the topic.
  [[nodiscard]] bool IsDueAfter(const Poll& poll, Time now) {
    const bool has_paused = now - polled_at_ > (had_record_ ? kBusyPauseMax : kIdlePauseMax);
    polled_at_ = now;
    had_record_ = poll.has_record;
    if (has_paused || poll.has_denial) due_at_ = now + kQuietTime;
    // This sets no time, because the brokers may stay away.
    if (poll.has_connection_error) was_disconnected_ = true;
    if (poll.has_record || poll.has_end) return due_at_ || was_disconnected_;
    return due_at_ && now >= *due_at_;
  }

 private:
  Time polled_at_;
  std::optional<Time> due_at_;
  bool had_record_ = false;
  bool was_disconnected_ = false;
};

}  // namespace sluice::sink_runner
