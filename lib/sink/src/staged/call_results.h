// SPDX-License-Identifier: Apache-2.0
#pragma once

// Passes the results of the calls of a commit to the committing thread. The thread is woken only
// when it is idle, and only for as many results as it requests, because waking it costs more than
// processing a result.
//
// Threading: `Add` from any thread, the rest from the committing thread. Results may arrive after
// the commit, so that the calls share ownership of this object.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "sluice/env/mutex.h"
#include "sluice/sink/mailbox.h"
#include "sluice/sink/task_creator.h"

namespace sluice::sink {

/// A queue of results with batched wake-ups.
class CallResults {
 public:
  struct Result {
    std::uint64_t call = 0;
    CreateOutcome outcome;
  };

  explicit CallResults(std::shared_ptr<Mailbox> mailbox) : mailbox_(std::move(mailbox)) {}

  void Add(std::uint64_t call, CreateOutcome outcome);

  /// Replaces the content of `out` by the results since the last call.
  void Take(std::vector<Result>* out);

  /// Requests a wake-up, by an empty callback in the mailbox, when `enough` results or a failure,
  /// which may need a retry, have arrived. Returns false, without a request, if there are results
  /// already.
  [[nodiscard]] bool Await(std::size_t enough);

 private:
  const std::shared_ptr<Mailbox> mailbox_;
  env::Mutex mutex_;
  std::vector<Result> results_ ABSL_GUARDED_BY(mutex_);
  std::size_t enough_ ABSL_GUARDED_BY(mutex_) = 0;  // 0: no wake-up requested
};

}  // namespace sluice::sink
