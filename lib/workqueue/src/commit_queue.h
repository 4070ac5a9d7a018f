// SPDX-License-Identifier: Apache-2.0
#pragma once

// Runs the changes of many threads in few transactions. A thread that finds no commit in progress
// commits the changes of all waiting threads, since most of a commit's time is a sync of the disk,
// which costs the same for one change as for a hundred.
//
// Threading: any thread. The transaction and the changes run on one thread at a time.

#include <algorithm>
#include <chrono>
#include <deque>
#include <functional>
#include <vector>

#include "sluice/env/mutex.h"
#include "sluice/status.h"
#include "sluice/workqueue/object_store.h"

namespace sluice::workqueue {

class CommitQueue {
 public:
  enum class Sync : bool { kNo, kYes };
  /// Runs the function in a transaction, and syncs the disk if one of its changes needs that. If it
  /// fails, nothing changed.
  using Transaction = std::function<Status(Sync sync, const std::function<Status()>& body)>;

  explicit CommitQueue(Transaction transaction) : transaction_(std::move(transaction)) {}

  /// Returns when `change` is committed, or with the error of the whole transaction. An error that
  /// `change` returns fails the transaction; it keeps results that concern only itself elsewhere.
  /// It may be run again after a rollback.
  Status Run(Sync sync, const std::function<Status()>& change) {
    Waiter self{.sync = sync, .change = &change};
    const env::MutexLock lock(mutex_);
    waiting_.push_back(&self);
    if (waiting_.size() == expected_) gathered_.NotifyOne();
    while (!self.is_done && (is_committing_ || waiting_.front() != &self)) self.wake.Wait(mutex_);
    if (self.is_done) return self.status;

    // Commits for others, too, for a while: waking one of them can take longer than its commit.
    is_committing_ = true;
    const Clock::time_point begin = Clock::now();
    do {
      CommitFirst();
    } while (!waiting_.empty() && Clock::now() - begin < kCommittingMax);
    is_committing_ = false;
    if (!waiting_.empty()) waiting_.front()->wake.NotifyOne();
    return self.status;
  }

 private:
  using Clock = std::chrono::steady_clock;

  // Limits the time for which other processes wait.
  static constexpr std::size_t kChangesMax = 256;
  static constexpr int kGatherShare = 8;  // of the last commit's duration
  static constexpr std::chrono::milliseconds kCommittingMax{1};

  struct Waiter {
    Sync sync;
    const std::function<Status()>* change;
    Status status;
    bool is_done = false;
    env::CondVar wake;
  };

  /// Commits the waiting changes. Releases the lock during the transaction.
  void CommitFirst() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    if (waiting_.front()->sync == Sync::kYes) Gather();
    const std::size_t count = std::min(waiting_.size(), kChangesMax);
    const std::vector<Waiter*> batch(waiting_.begin(), At(count));
    Clock::duration duration{};
    {
      const env::MutexUnlock unlock(mutex_);
      const Clock::time_point begin = Clock::now();
      CommitOrSplit(batch);
      duration = Clock::now() - begin;
    }
    last_duration_ = duration;
    expected_ = waiting_.size();
    waiting_.erase(waiting_.begin(), At(count));
    for (Waiter* waiter : batch) {
      waiter->is_done = true;
      waiter->wake.NotifyOne();
    }
  }

  /// The threads of the last commit are about to bring their next changes. Without them, two groups
  /// would take turns, and each wait for two commits.
  void Gather() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    gathered_.WaitUntil(
        mutex_, Clock::now() + last_duration_ / kGatherShare,
        [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return waiting_.size() >= expected_; });
  }

  /// A full disk may still have room for some of the changes, such as those that free space.
  void CommitOrSplit(const std::vector<Waiter*>& batch) const {
    const Status status = Commit(batch);
    const bool is_split = batch.size() > 1 && IsStoreFull(status);
    for (Waiter* waiter : batch) waiter->status = is_split ? Commit({waiter}) : status;
  }

  Status Commit(const std::vector<Waiter*>& batch) const {
    const bool needs_sync =
        std::ranges::any_of(batch, [](const Waiter* waiter) { return waiter->sync == Sync::kYes; });
    return transaction_(needs_sync ? Sync::kYes : Sync::kNo, [&]() -> Status {
      for (const Waiter* waiter : batch) SLUICE_RETURN_IF_ERROR((*waiter->change)());
      return absl::OkStatus();
    });
  }

  std::deque<Waiter*>::iterator At(std::size_t place) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    return waiting_.begin() + static_cast<std::ptrdiff_t>(place);
  }

  const Transaction transaction_;
  env::Mutex mutex_;  // not held during a transaction
  std::deque<Waiter*> waiting_ ABSL_GUARDED_BY(mutex_);
  bool is_committing_ ABSL_GUARDED_BY(mutex_) = false;
  env::CondVar gathered_;
  std::size_t expected_ ABSL_GUARDED_BY(mutex_) = 0;  // threads waiting at the last commit
  Clock::duration last_duration_ ABSL_GUARDED_BY(mutex_) = {};
};

}  // namespace sluice::workqueue
