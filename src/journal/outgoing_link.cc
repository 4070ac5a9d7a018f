// SPDX-License-Identifier: Apache-2.0
#include "journal/outgoing_link.h"

#include <algorithm>

namespace sluice::journal {

OutgoingLink::OutgoingLink(const Header& header, std::string_view body, std::size_t part_bytes_max,
                           std::uint64_t first_tag, Duration now)
    : header_(header),
      body_(body),
      part_bytes_max_(header.kind == Kind::kFrame ? part_bytes_max : kRecordBytesMax),
      first_tag_(first_tag),
      started_(now),
      send_at_(now) {
  header_.parts = 0;
  do {
    unsent_.push_back(header_.parts++);
  } while (header_.parts * part_bytes_max_ < body.size());
}

void OutgoingLink::Send(Journal& journal, Duration now) {
  while (NextDeadline() <= now) {
    Header header = header_;
    header.part = unsent_.front();
    unsent_.pop_front();
    ++open_;
    const std::string_view part = body_.substr(header.part * part_bytes_max_, part_bytes_max_);
    journal.Append(first_tag_ + header.part, EncodeHeader(header, part), part);
  }
}

Duration OutgoingLink::NextDeadline() const {
  return unsent_.empty() || open_ >= kOpenPartsMax ? absl::InfiniteDuration() : send_at_;
}

void OutgoingLink::OnStored(Offset offset) {
  --open_;
  last_offset_ = std::max(last_offset_, offset);
}

void OutgoingLink::OnFailed(std::uint64_t tag, Duration now) {
  --open_;
  unsent_.push_back(static_cast<std::uint32_t>(tag - first_tag_));
  send_at_ = now + kPauseAfterFailure;
}

}  // namespace sluice::journal
