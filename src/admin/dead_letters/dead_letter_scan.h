// SPDX-License-Identifier: Apache-2.0
#pragma once

// Reads dead letters in steps, so that the lane (the engine's thread) can serve other commands in
// between. Only a small part of each dead letter is kept in memory, so a search by text or
// cause has to read the full records. A scan skips tasks that were created after it began, so it
// ends even if tasks keep failing.
//
// Threading, ownership and failure: the rules in steps.h apply.

#include <cstddef>
#include <cstdint>
#include <functional>

#include "admin/steps.h"
#include "core/tasks/model.h"
#include "sluice/status.h"

namespace sluice::admin {

inline constexpr std::size_t kLettersPerScanStep = 256;

/// What a request with `allow_partial` reads at most.
inline constexpr std::size_t kPartialScanLettersMax = 10'000;
inline constexpr std::size_t kPartialScanBytesMax = std::size_t{64} << 20;

/// Decides when the scan for a list or a count stops early: at the limits above, or because its
/// client has left.
class ScanBudget {
 public:
  ScanBudget(bool allows_partial, const Steps& steps)
      : allows_partial_(allows_partial), steps_(steps) {}

  /// Returns false if the scan must stop before `letter`. It always allows the first one.
  bool Take(const core::DeadLetter& letter);
  [[nodiscard]] bool is_spent() const { return is_spent_; }

 private:
  bool allows_partial_;
  const Steps& steps_;
  std::size_t count_ = 0;
  std::size_t bytes_ = 0;
  bool is_spent_ = false;
};

/// Calls `visit` for each selected dead letter, until it returns false. `next` is the command for
/// the first step, and says which dead letters to select. Each step reads up to its `count_max`.
/// Returns how many dead letters the queue has lost to a limit.
AsyncOr<std::uint64_t> ScanDeadLetters(Steps& steps, engine::ListDeadLetters next,
                                       std::function<bool(const core::DeadLetter&)> visit);

}  // namespace sluice::admin
