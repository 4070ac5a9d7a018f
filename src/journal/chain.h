// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides which records of the journal count, although many nodes write to it. The records that
// count form a chain of links. A link is a claim (its writer becomes the owner), a frame, a
// heartbeat, or a leave (the owner stops). Each link names its predecessor. Several links may name
// the current end of the chain. The first of them to be complete is accepted, and becomes the new
// end. All other links are void. This rule depends only on the order of the journal, so all nodes
// agree.
//
// The rule has three consequences. First, a node can become the owner only after it has read every
// accepted frame. Second, once it has, the former owner's next frame is void. Third, if a record is
// stored twice, it counts only once.
//
// Threading: one thread. The class is a pure state machine.

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "journal/record.h"
#include "sluice/status.h"

namespace sluice::journal {

class Chain {
 public:
  enum class Verdict : std::uint8_t {
    kVoid,
    /// The record is one part of a link that is too large for a single record. The link is accepted
    /// if its remaining parts arrive before another link is complete.
    kPart,
    /// The record has completed a link, which is now the end.
    kAccepted,
    /// The record is a "hold": its writer has accepted links that this chain lacks. The journal may
    /// have lost acknowledged work, so no node may claim ownership for now.
    kHold,
    /// The record is a recovery, with which an operator has chosen to continue from a node's data
    /// instead of from the journal. This chain therefore ends here.
    kReplaced,
  };

  explicit Chain(Position end = {}) : end_(std::move(end)) {}

  [[nodiscard]] const Position& end() const { return end_; }

  /// Whether no node may claim ownership, because the journal may have lost work. A hold
  /// (Verdict::kHold) sets this state, and the next link or recovery ends it.
  [[nodiscard]] bool is_held() const { return is_held_; }

  /// Decides what the next record of the journal means for the chain.
  /// Requires: `offset` is after the end.
  /// Errors: a refusal (refusals.h) if the record belongs to another cluster, or DATA_LOSS if its
  /// body cannot be decoded.
  StatusOr<Verdict> Read(Offset offset, const Record& record);
  /// The whole body of the link that Read has just accepted. It is valid until the next Read, and
  /// only while the record that was passed to Read is valid.
  [[nodiscard]] std::string_view body() const { return body_; }

  /// Accepts a link that the caller has written, without reading it back from the journal.
  /// Requires: the link's predecessor is the end of the chain. Between that end and `offset`, the
  /// journal has only the link's own parts.
  /// Errors: DATA_LOSS if the cluster configuration in `body` cannot be decoded.
  Status Accept(Offset offset, const Header& header, std::string_view body);

 private:
  StatusOr<Verdict> ReadUnlinked(Offset offset, const Record& record) const;
  StatusOr<Verdict> ReadRecovery(Offset offset, std::string_view body);
  Verdict Gather(const Record& record);

  Position end_;
  bool is_held_ = false;
  /// The parts of incomplete links that name the end, indexed by link id and then by part number.
  std::map<std::uint64_t, std::map<std::uint32_t, std::string>> parts_;
  std::string joined_;
  std::string_view body_;
};

}  // namespace sluice::journal
