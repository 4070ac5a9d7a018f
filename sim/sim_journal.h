// SPDX-License-Identifier: Apache-2.0
#pragma once

// A journal that does all that journal/journal.h allows: it delays and reorders appends, loses them
// or their acknowledgements, and stores them twice, also long after their writer has ended.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "journal/chain.h"
#include "journal/journal.h"
#include "sim/process.h"
#include "sim/world.h"

namespace sluice::sim {

class SimJournal {
 public:
  class Connection;

  /// `delay_max`: of each way between a node and the journal.
  SimJournal(World& world, Duration delay_max) : world_(world), delay_max_(delay_max) {}

  void StopFaults() { next_fault_ = absl::InfiniteFuture(); }

 private:
  enum class Fault : std::uint8_t { kNone, kLost, kAcknowledgementLost, kLate, kDoubled };

  Fault DrawFault();
  journal::Offset Store(std::string record);
  std::string WithEndAsPredecessor(const std::string& record);
  [[nodiscard]] journal::Offset end() const { return std::ssize(records_); }

  World& world_;
  const Duration delay_max_;
  std::vector<std::string> records_;
  std::vector<Connection*> connections_;
  Time next_fault_;
  journal::Chain sabotaged_;
};

/// Of one machine. It must live until the end of the run.
class SimJournal::Connection final : public journal::Journal {
 public:
  Connection(SimJournal& journal, Process& process, journal::JournalListener& listener);

  /// For a new process.
  void Open();
  /// Until then, nothing sets out in either direction.
  void CutUntil(Time end) { cut_until_ = end; }
  void OnStored();
  /// A node that does not poll gets the rest of the current batch, but no further records.
  void set_is_polled(bool is_polled) {
    is_polled_ = is_polled;
    OnStored();
  }

  [[nodiscard]] journal::Bounds bounds() const override { return bounds_; }
  void Append(std::uint64_t tag, std::string_view header, std::string_view body) override;
  void ReadFrom(journal::Offset offset) override;
  void StopReading() override { next_.reset(); }

 private:
  Time Arrival();

  SimJournal& journal_;
  World& world_;
  Process& process_;
  journal::JournalListener& listener_;
  std::uint64_t opens_ = 0;
  journal::Bounds bounds_;
  Time cut_until_;
  std::optional<journal::Offset> next_;
  bool is_delivering_ = false;
  bool is_polled_ = true;
};

}  // namespace sluice::sim
