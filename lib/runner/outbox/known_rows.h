// SPDX-License-Identifier: Apache-2.0
#pragma once

// The rows that a run has read and not yet deleted, by their primary keys. They outlive the
// transaction that read them, so that the run can wait without one.
//
// Threading: one thread.

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "runner/record_source.h"

namespace sluice::runner {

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

    Record record;             // only while it is open
    std::size_t identity = 0;  // a hash of OutboxReader::IdentityOf
    std::size_t version = 0;   // OutboxReader::VersionOf
    int definition = 0;        // counts the changes of the mapper's inputs before the row was read

   private:
    friend class KnownRows;
    State state_ = State::kDue;
    bool is_locked_ = false;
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
    Count(row, 1);
    return row;
  }

  void Set(Row& row, State state) {
    Count(row, -1);
    if (state != State::kOpen) row.record = {};
    row.state_ = state;
    row.bytes_ = row.record.text.size();
    Count(row, 1);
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

  void ForgetUnlocked(const std::vector<std::string_view>& keys) {
    for (const std::string_view key : keys) {
      const auto found = rows_.find(std::string(key));
      if (found->second.is_locked_) continue;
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
  [[nodiscard]] std::int64_t open_bytes() const { return open_bytes_; }

 private:
  void Count(const Row& row, std::int64_t sign) {
    counts_[static_cast<std::size_t>(row.state_)] += sign;
    open_bytes_ += sign * static_cast<std::int64_t>(row.bytes_);
    if (row.state_ == State::kOpen && row.is_locked_) open_and_locked_ += sign;
  }

  std::unordered_map<std::string, Row> rows_;
  std::array<std::int64_t, 4> counts_{};
  std::int64_t open_and_locked_ = 0;
  std::int64_t open_bytes_ = 0;
};

}  // namespace sluice::runner
