// SPDX-License-Identifier: Apache-2.0
#include "sim/sim_journal.h"

#include <algorithm>
#include <utility>

namespace sluice::sim {
namespace {

/// So that an append takes a bounded time, which the checkers need.
constexpr Duration kJournalFaultGapMin = absl::Milliseconds(500);
constexpr Duration kLateRecordDelayMax = absl::Seconds(5);

}  // namespace

SimJournal::Fault SimJournal::DrawFault() {
  if (world_.now() < next_fault_ || !world_.random().OneIn(20)) return Fault::kNone;
  next_fault_ = world_.now() + kJournalFaultGapMin;
  ++world_.report().counts["faulty appends"];
  return world_.random().Pick(Fault::kLost, Fault::kAcknowledgementLost, Fault::kLate,
                              Fault::kDoubled);
}

journal::Offset SimJournal::Store(std::string record) {
  if (world_.options().sabotage == Sabotage::kAnyPredecessor) record = WithEndAsPredecessor(record);
  records_.push_back(std::move(record));
  for (Connection* connection : connections_) connection->OnStored();
  return end() - 1;
}

// Has the effect of nodes that do not look at the predecessor, without such a switch in their code.
std::string SimJournal::WithEndAsPredecessor(const std::string& record) {
  journal::Record decoded = *journal::DecodeRecord(record);
  if (decoded.header.predecessor.id != 0) decoded.header.predecessor = sabotaged_.end().link;
  IgnoreError(sabotaged_.Read(end(), decoded).status(), "the nodes read the same");
  return journal::EncodeHeader(decoded.header, decoded.body).append(decoded.body);
}

SimJournal::Connection::Connection(SimJournal& journal, Process& process,
                                   journal::JournalListener& listener)
    : journal_(journal), world_(journal.world_), process_(process), listener_(listener) {
  journal.connections_.push_back(this);
}

void SimJournal::Connection::Open() {
  ++opens_;
  bounds_.end = journal_.end();
  next_.reset();
  is_delivering_ = false;
  is_polled_ = true;
}

Time SimJournal::Connection::Arrival() {
  return std::max(world_.now(), cut_until_) + world_.random().UpTo(journal_.delay_max_);
}

void SimJournal::Connection::Append(std::uint64_t tag, std::string_view header,
                                    std::string_view body) {
  std::string record = std::string(header).append(body);
  const Fault fault = journal_.DrawFault();
  if (fault == Fault::kLate || fault == Fault::kDoubled) {
    const Duration delay_max = world_.random().Pick(journal_.delay_max_, kLateRecordDelayMax);
    world_.loop().At(Arrival() + world_.random().UpTo(delay_max),
                     [this, record] { journal_.Store(record); });
  }
  world_.loop().At(Arrival(), [this, tag, fault, opens = opens_, record = std::move(record)] {
    const bool is_stored = fault != Fault::kLost && fault != Fault::kLate;
    StatusOr<journal::Offset> result = is_stored ? journal_.Store(record) : 0;
    if (!is_stored || fault == Fault::kAcknowledgementLost) result = Unavailable("no answer");
    process_.At(Arrival(), [this, tag, opens, result] {
      if (opens == opens_) listener_.OnAppended(tag, result);
    });
  });
}

void SimJournal::Connection::ReadFrom(journal::Offset offset) {
  next_ = offset;
  OnStored();
}

void SimJournal::Connection::OnStored() {
  if (!is_polled_ || !next_ || *next_ >= journal_.end() || std::exchange(is_delivering_, true))
    return;
  process_.At(Arrival(), [this, end = journal_.end()] {
    while (next_ && *next_ < end) {
      const journal::Offset offset = (*next_)++;
      listener_.OnRecord(offset, journal_.records_[static_cast<std::size_t>(offset)]);
    }
    is_delivering_ = false;
    OnStored();
  });
}

}  // namespace sluice::sim
