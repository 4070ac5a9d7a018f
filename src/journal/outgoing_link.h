// SPDX-License-Identifier: Apache-2.0
#pragma once

// A link on its way into the journal: sends its parts, a few at a time, and each again until the
// journal confirms it. Whether the link is accepted is for the chain to say.
//
// Threading: one thread. Ownership: the body outlives it.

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

  /// Its appends get one tag for each part, from `first_tag`. Times are ClockReading::passed.
  OutgoingLink(const Header& header, std::string_view body, std::size_t part_bytes_max,
               std::uint64_t first_tag, Duration now);

  [[nodiscard]] const Header& header() const { return header_; }
  [[nodiscard]] std::string_view body() const { return body_; }
  [[nodiscard]] Duration started() const { return started_; }
  [[nodiscard]] bool HasTag(std::uint64_t tag) const { return tag - first_tag_ < header_.parts; }

  /// Appends what may be sent now.
  void Send(Journal& journal, Duration now);
  /// When Send has something to do.
  [[nodiscard]] Duration NextDeadline() const;
  void OnStored(Offset offset);
  void OnFailed(std::uint64_t tag, Duration now);

  [[nodiscard]] bool is_stored() const { return unsent_.empty() && open_ == 0; }
  /// These two require: is_stored, and all parts lie after the predecessor.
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
