// SPDX-License-Identifier: Apache-2.0
#include "staged/call_results.h"

namespace sluice::sink {

void CallResults::Add(std::uint64_t call, CreateOutcome outcome) {
  const bool is_failure = outcome.has_value();
  {
    const env::MutexLock lock(mutex_);
    results_.push_back({.call = call, .outcome = std::move(outcome)});
    const bool wakes = enough_ > 0 && (is_failure || results_.size() >= enough_);
    if (!wakes) return;
    enough_ = 0;
  }
  mailbox_->Post([] {});
}

void CallResults::Take(std::vector<Result>* out) {
  out->clear();
  const env::MutexLock lock(mutex_);
  out->swap(results_);
  enough_ = 0;
}

bool CallResults::Await(std::size_t enough) {
  const env::MutexLock lock(mutex_);
  if (!results_.empty()) return false;
  enough_ = enough;
  return true;
}

}  // namespace sluice::sink
