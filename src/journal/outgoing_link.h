// SPDX-License-Identifier: Apache-2.0
#pragma once

// Sends one link (a claim, frame, heartbeat or leave; see chain.h) to the journal. A large link is
// split into several records, called parts. This class sends a limited number of parts at a time,
// and retries each part until the journal confirms it. A stored link is not necessarily valid;
// Chain decides whether it is accepted.
//
// Threading: one thread.
// Ownership: the body must outlive this object.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string_view>

#include "journal/journal.h"
#include "journal/record.h"
#include "sluice/time.h"

namespace sluice::journal {

class OutgoingLink {
 public:
  static constexpr std::uint32_t kOpenPartsMax = 16;
  static constexpr Duration kPauseAfterFailure = absl::Milliseconds(50);

  /// The parts are appended with consecutive tags, starting at `first_tag`. Times are values of the
  /// monotonic clock (ClockReading::passed).
  OutgoingLink(const Header& header, std::string_view body, std::size_t part_bytes_max,
               std::uint64_t first_tag, Duration now);

  [[nodiscard]] const Header& header() const { return header_; }
  [[nodiscard]] std::string_view body() const { return body_; }
  [[nodiscard]] Duration started() const { return started_; }
  [[nodiscard]] bool HasTag(std::uint64_t tag) const { return tag - first_tag_ < header_.parts; }

  /// Appends the parts that are due.
  void Send(Journal& journal, Duration now);
  /// Returns the time at which Send next has a part to append.
  [[nodiscard]] Duration NextDeadline() const;
  void OnStored(Offset offset);
  void OnFailed(std::uint64_t tag, Duration now);

  [[nodiscard]] bool is_stored() const { return unsent_.empty() && open_ == 0; }
  /// `last_offset` and `follows_without_gap` require that the link is stored, and that all its
  /// parts lie after its predecessor.
  [[nodiscard]] Offset last_offset() const { return last_offset_; }
  [[nodiscard]] bool follows_without_gap() const {
    return last_offset_ == header_.predecessor.offset + header_.parts;
  }

 private:
  Header header_;
  const std::string_view body_;
  const std::size_t part_bytes_max_;
  const std::uint64_t first_tag_;
  const Duration started_;
  Duration send_at_;
  std::deque<std::uint32_t> unsent_;
  std::uint32_t open_ = 0;
  Offset last_offset_ = -1;
};

}  // namespace sluice::journal
