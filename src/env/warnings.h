// SPDX-License-Identifier: Apache-2.0
#pragma once

// Passes warnings on to the operator, without the repetitions of a client that tries again many
// times a second. Warnings that differ only in their numbers count as the same.
//
// Threading: any thread.

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "sluice/env/monotonic_clock.h"
#include "sluice/env/mutex.h"

namespace sluice::env {

class Warnings {
 public:
  using Receiver = std::function<void(std::string_view)>;

  /// The same warning is passed on only once in this time.
  static constexpr std::chrono::seconds kPeriod{60};
  /// The most different warnings that are passed on in one period.
  static constexpr std::size_t kKindsMax = 16;

  /// `receiver` may be empty.
  explicit Warnings(Receiver receiver) : receiver_(std::move(receiver)) {}

  void Add(std::string_view text, env::MonotonicTime now);
  /// The receiver is not called after this.
  void Close();

 private:
  env::Mutex mutex_;
  Receiver receiver_ ABSL_GUARDED_BY(mutex_);
  std::map<std::string, env::MonotonicTime> passed_at_
      ABSL_GUARDED_BY(mutex_);  // by the text without digits
};

}  // namespace sluice::env
