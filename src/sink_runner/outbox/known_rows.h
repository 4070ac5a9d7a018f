// SPDX-License-Identifier: Apache-2.0
#pragma once

// The rows that a run has read and not yet deleted, by their primary keys. They outlive the
// transaction that read them, so that the run can wait without one.
//
// Threading: one thread.

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "sink_runner/sources/record_source.h"
#include "sluice/env/monotonic_clock.h"

namespace sluice::sink_runner {

class KnownRows {
 public:
  enum class State : unsigned char {
    kDue,   // to be read again
    kOpen,  // its task is being created, or its dead letter is being stored
    kHeld,  // it has failed, and stays in the table for now
    kDone,  // it may be deleted
  };

  class Row {
   public:
    [[nodiscard]] State state() const { return state_; }
    [[nodiscard]] bool is_locked() const { return is_locked_; }
    /// It is open, and its create cannot be sent until a transaction locks it again.
    [[nodiscard]] bool needs_lock() const { return needs_lock_; }
    /// It is open, but its create must no longer be sent.
    [[nodiscard]] bool is_withdrawn() const { return is_withdrawn_; }

    Record record;              // only while it is open
    std::size_t identity = 0;   // a hash of OutboxReader::IdentityOf
    std::size_t version = 0;    // OutboxReader::VersionOf
    std::size_t order_key = 0;  // sink::OrderKeyOf, if the run keeps the order
    int definition = 0;         // counts the changes of the mapper's inputs before the row was read

   private:
    friend class KnownRows;
    State state_ = State::kDue;
    bool is_locked_ = false;
    bool needs_lock_ = false;
    bool is_withdrawn_ = false;
    std::optional<env::MonotonicTime> busy_since_;
    std::uint64_t turn_ = 0;  // see FirstKeysIf
    std::size_t bytes_ = 0;
  };

  /// Requires: the row is known.
  Row& at(const std::string& key) { return rows_.at(key); }

  /// The current transaction has locked this row. An unknown row begins as due.
  Row& Lock(const std::string& key) {
    const auto [found, is_new] = rows_.try_emplace(key);
    Row& row = found->second;
    if (!is_new) Count(row, -1);
    row.is_locked_ = true;
    row.busy_since_.reset();
    row.needs_lock_ = false;
    Count(row, 1);
    return row;
  }

  void Set(Row& row, State state) {
    Count(row, -1);
    if (state != State::kOpen) row.record = {};
    row.state_ = state;
    row.needs_lock_ = false;
    row.is_withdrawn_ = false;
    row.turn_ = ++turns_;
    row.bytes_ = row.record.text.size();
    Count(row, 1);
  }

  /// Requires: the row is open.
  void AskForLock(Row& row) {
    Count(row, -1);
    row.needs_lock_ = true;
    Count(row, 1);
  }

  /// Requires: the row is open.
  void Withdraw(Row& row) {
    Count(row, -1);
    row.needs_lock_ = false;
    row.is_withdrawn_ = true;
    Count(row, 1);
  }

  template <typename Predicate>
  void WithdrawIf(Predicate is_selected) {
    for (auto& [key, row] : rows_) {
      if (row.state_ == State::kOpen && is_selected(row)) Withdraw(row);
    }
  }

  /// Another transaction has the row, so the other rows come first in FirstKeysIf. Returns for how
  /// long it has been found so.
  env::MonotonicTime::duration MarkBusy(Row& row, env::MonotonicTime now) {
    row.turn_ = ++turns_;
    if (!row.busy_since_) row.busy_since_ = now;
    return now - *row.busy_since_;
  }

  void ReleaseHeld() {
    for (auto& [key, row] : rows_) {
      if (row.state_ == State::kHeld) Set(row, State::kDue);
    }
  }

  /// The views are valid until their rows are forgotten.
  template <typename Predicate>
  [[nodiscard]] std::vector<std::string_view> KeysIf(Predicate is_selected) const {
    std::vector<std::string_view> keys;
    for (const auto& [key, row] : rows_) {
      if (is_selected(row)) keys.push_back(key);
    }
    return keys;
  }

  /// At most `count` of these keys. Rows that have waited longest come first, except that open rows
  /// come last until they need a lock.
  template <typename Predicate>
  [[nodiscard]] std::vector<std::string_view> FirstKeysIf(std::int64_t count,
                                                          Predicate is_selected) const {
    using Rank = std::pair<bool, std::uint64_t>;
    std::vector<std::pair<Rank, std::string_view>> ranked;
    for (const auto& [key, row] : rows_) {
      if (!is_selected(row)) continue;
      ranked.emplace_back(Rank(row.state_ == State::kOpen && !row.needs_lock_, row.turn_), key);
    }
    const auto end = ranked.begin() + std::min<std::int64_t>(count, std::ssize(ranked));
    std::ranges::nth_element(ranked, end);
    std::vector<std::string_view> keys;
    for (auto each = ranked.begin(); each != end; ++each) keys.push_back(each->second);
    return keys;
  }

  /// An open row still gets a result, so it is only withdrawn.
  void ForgetUnlocked(const std::vector<std::string_view>& keys) {
    for (const std::string_view key : keys) {
      const auto found = rows_.find(std::string(key));
      if (found->second.is_locked_) continue;
      if (found->second.state_ == State::kOpen) {
        Withdraw(found->second);
        continue;
      }
      Count(found->second, -1);
      rows_.erase(found);
    }
  }

  /// With `has_deleted`, the rows that were locked and done are gone.
  void EndTransaction(bool has_deleted) {
    for (auto each = rows_.begin(); each != rows_.end();) {
      Row& row = each->second;
      Count(row, -1);
      if (has_deleted && row.is_locked_ && row.state_ == State::kDone) {
        each = rows_.erase(each);
        continue;
      }
      row.is_locked_ = false;
      Count(row, 1);
      ++each;
    }
  }

  [[nodiscard]] bool contains(const std::string& key) const { return rows_.contains(key); }
  [[nodiscard]] std::int64_t count(State state) const {
    return counts_[static_cast<std::size_t>(state)];
  }
  [[nodiscard]] std::int64_t open_and_locked() const { return open_and_locked_; }
  [[nodiscard]] bool needs_locks() const { return needing_lock_ > 0; }
  [[nodiscard]] std::int64_t open_bytes() const { return open_bytes_; }

 private:
  void Count(const Row& row, std::int64_t sign) {
    counts_[static_cast<std::size_t>(row.state_)] += sign;
    open_bytes_ += sign * static_cast<std::int64_t>(row.bytes_);
    if (row.state_ == State::kOpen && row.is_locked_) open_and_locked_ += sign;
    if (row.needs_lock_) needing_lock_ += sign;
  }

  std::unordered_map<std::string, Row> rows_;
  std::array<std::int64_t, 4> counts_{};
  std::int64_t open_and_locked_ = 0;
  std::int64_t needing_lock_ = 0;
  std::int64_t open_bytes_ = 0;
  std::uint64_t turns_ = 0;
};

}  // namespace sluice::sink_runner
