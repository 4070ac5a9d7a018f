// SPDX-License-Identifier: Apache-2.0
#pragma once

// Which keys may have a dead letter, so that completing one of the others is a single request.
//
// Each pass reads one page of dead-letter/. With more dead letters, each key may have one. A key
// that got a dead letter after the last reading and then succeeded is noticed by the next reading,
// which deletes the dead letter.
//
// Threading: any thread; one lock.

#include <string>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "context.h"
#include "sluice/env/mutex.h"

namespace sluice::workqueue {

class DeadLetterIndex {
 public:
  explicit DeadLetterIndex(Context* context) : context_(*context) {}

  Status Read();
  /// Until the next reading each key may have a dead letter. For when readings become rare.
  void Invalidate();
  [[nodiscard]] bool MayHave(const std::string& key) const;
  void Completed(const std::string& key, Time now);

 private:
  static constexpr std::size_t kCompletedMax = 10'000;

  Context& context_;
  mutable env::Mutex mutex_;
  bool is_complete_ ABSL_GUARDED_BY(mutex_) = false;
  absl::flat_hash_set<std::string> keys_ ABSL_GUARDED_BY(mutex_);
  // Keys that succeeded since the last reading, and were thought to have no dead letter.
  absl::flat_hash_map<std::string, Time> completed_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace sluice::workqueue
