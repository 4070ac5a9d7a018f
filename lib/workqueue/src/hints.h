// SPDX-License-Identifier: Apache-2.0
#pragma once

// Names of keys that dispatchers should look at before their sweep comes to them. Producers leave
// the urgent keys that they queued, and dispatchers their best ones for the next dispatcher.
//
// Hints may be lost, overwritten or wrong: a dispatcher reads the queued object of each. They are
// in the metadata of a fixed number of objects, since other programs list the whole bucket.
//
// Threading: one thread at a time, unless stated otherwise. Failure: errors of the store are
// returned, and harmless.

#include <deque>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "candidates.h"
#include "context.h"
#include "sluice/env/mutex.h"

namespace sluice::workqueue {

inline constexpr std::string_view kHintPrefix = "hints/";

/// Replaces the names in the hint object `slot`. Names beyond the size of metadata are left out.
/// Returns the new version of the object.
StatusOr<ObjectVersion> LeaveHint(Context& context, std::string_view slot,
                                  std::span<const std::string> queued_names);

/// Of one dispatcher.
class HintReader {
 public:
  HintReader(Context* context, Candidates* candidates)
      : context_(*context), candidates_(*candidates) {}

  /// Lists the hints and offers the keys of those that are new, at most `keys_max`; the others with
  /// the next calls.
  Status Read(std::size_t keys_max);

  /// Leaves the best candidates for the next dispatcher.
  Status SaveBest();

 private:
  Context& context_;
  Candidates& candidates_;
  std::map<std::string, ObjectVersion> seen_;
  std::deque<std::string> names_;  // not looked at yet
};

/// Of one producer. Hints for many keys are one request, at most one in kInterval. Any thread.
class HintWriter {
 public:
  explicit HintWriter(Context* context);

  /// Takes the keys that other queued keys must not delay, and may leave a hint for them.
  /// `results` are those of queueing them.
  void Add(std::span<const NewKey> keys, std::span<const Status> results);
  /// Leaves a hint for all keys since the last one.
  void Flush();

 private:
  static constexpr Duration kInterval = absl::Seconds(1);

  Context& context_;
  const std::string slot_;
  env::Mutex mutex_;
  std::vector<std::string> names_ ABSL_GUARDED_BY(mutex_);
  Duration next_ ABSL_GUARDED_BY(mutex_) = -absl::InfiniteDuration();
};

}  // namespace sluice::workqueue
