// SPDX-License-Identifier: Apache-2.0
#pragma once

// A journal that can lose records: the oldest ones to its retention, and the newest ones in a
// failover. Records are readable before they are replicated, and appends may be stored twice.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "journal/journal.h"
#include "journal/record.h"
#include "sim/process.h"
#include "sim/random.h"

namespace sluice::sim {

struct LossyJournal {
  class Connection;

  [[nodiscard]] journal::Offset end() const { return std::ssize(records); }
  [[nodiscard]] bool Contains(const journal::LinkName& link) const;

  EventLoop& loop;
  Random& random;
  std::vector<std::string> records = {};
  journal::Offset first = 0;
  journal::Offset confirmed_end = 0;
  bool is_replicating = true;  // otherwise appends are stored, but not confirmed
};

/// Belongs to one process. Like a session with PostgreSQL, it fails once a record that it has seen
/// is gone.
class LossyJournal::Connection final : public journal::Journal {
 public:
  Connection(LossyJournal& journal, Process& process, journal::JournalListener& listener);

  [[nodiscard]] journal::Bounds bounds() const override { return bounds_; }
  void Append(std::uint64_t tag, std::string_view header, std::string_view body) override;
  void ReadFrom(journal::Offset offset) override { next_ = offset; }
  void StopReading() override { next_.reset(); }
  /// Passes the new records to the listener.
  void Read();

 private:
  Status CheckAndMoveTail();
  StatusOr<journal::Offset> Store(const std::string& record);

  LossyJournal& journal_;
  Process& process_;
  journal::JournalListener& listener_;
  const journal::Bounds bounds_;
  journal::LinkName tail_;
  std::optional<journal::Offset> next_;
};

}  // namespace sluice::sim
