// SPDX-License-Identifier: Apache-2.0
#pragma once

// The responses of the latest BatchCreateTasks calls, so that GetOperation can return their tasks
// in full. They are kept in memory only, since storing them would write each task twice. The stored
// operation has the names and times of the tasks.
//
// Threading: thread-safe.

#include <cstddef>
#include <deque>
#include <string>

#include "core/tasks/operation.h"
#include "google/longrunning/operations.pb.h"
#include "sluice/env/mutex.h"

namespace sluice::front {

inline constexpr std::size_t kBatchResponsesMax = 1000;
inline constexpr std::size_t kBatchResponseBytesMax = 8u << 20;  // of all together

class BatchResponses {
 public:
  /// Keeps `encoded.response()`, and evicts the oldest responses beyond the limits.
  void Add(const core::Operation& operation, const google::longrunning::Operation& encoded);
  /// Replaces `encoded->response()` if the one of `operation` is still known.
  void Complete(const core::Operation& operation, google::longrunning::Operation* encoded) const;

 private:
  struct Entry {
    OperationName name;
    std::string response;  // serialized
  };

  mutable env::Mutex mutex_;
  std::deque<Entry> entries_ ABSL_GUARDED_BY(mutex_);  // oldest first
  std::size_t bytes_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace sluice::front
