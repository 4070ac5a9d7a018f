// SPDX-License-Identifier: Apache-2.0
#pragma once

// The one history in a journal that many write to. Each link names its predecessor. The first whole
// link that names the end of the chain becomes its end; all other records are void. This depends on
// nothing but the order of the journal, so all nodes agree.
//
// So the writer of an accepted claim has read every accepted frame, the next frame of the owner
// before it is void, and so is every record that is stored a second time.
//
// A pure state machine. Threading: one thread.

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
    kPart,      // of a link that is accepted if its other parts come before another link
    kAccepted,  // it has completed the new end
    kHold,      // its writer has accepted links that this chain lacks
    kReplaced,  // an operator has chosen another history, so this chain ends here
  };

  explicit Chain(Position end = {}) : end_(std::move(end)) {}

  [[nodiscard]] const Position& end() const { return end_; }

  /// Whether a hold follows both the last link and the last recovery. No node claims then.
  [[nodiscard]] bool is_held() const { return is_held_; }

  /// Judges the next record of the journal. Requires: `offset` is after the end.
  /// Errors: those of refusals.h, when it belongs to another cluster.
  StatusOr<Verdict> Read(Offset offset, const Record& record);
  /// The whole body of the link that Read has just accepted; valid as long as that record.
  [[nodiscard]] std::string_view body() const { return body_; }

  /// Accepts a link without reading it. Requires: it names the end, and its parts are the only
  /// records from there up to `offset`. Errors: DATA_LOSS for a configuration that cannot be
  /// decoded.
  Status Accept(Offset offset, const Header& header, std::string_view body);

 private:
  StatusOr<Verdict> ReadUnlinked(Offset offset, const Record& record) const;
  StatusOr<Verdict> ReadRecovery(Offset offset, std::string_view body);
  Verdict Gather(const Record& record);

  Position end_;
  bool is_held_ = false;
  /// By the id of their link, then by number. They name the end.
  std::map<std::uint64_t, std::map<std::uint32_t, std::string>> parts_;
  std::string joined_;
  std::string_view body_;
};

}  // namespace sluice::journal
