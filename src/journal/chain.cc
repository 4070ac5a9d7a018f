// SPDX-License-Identifier: Apache-2.0
#include "journal/chain.h"

#include "journal/refusals.h"

namespace sluice::journal {

StatusOr<Chain::Verdict> Chain::Read(Offset offset, const Record& record) {
  SLUICE_CHECK(offset > end_.link.offset, "a journal is read in order");
  std::string().swap(joined_);
  const Header& header = record.header;
  if (header.predecessor != end_.link) {
    SLUICE_RETURN_IF_ERROR(CheckSameHistory(offset, header));
    return Verdict::kVoid;
  }
  if (header.kind == Kind::kProbe) return Verdict::kVoid;
  const Verdict verdict = Gather(record);
  if (verdict == Verdict::kAccepted) SLUICE_RETURN_IF_ERROR(Accept(offset, header, body_));
  return verdict;
}

// A late record names an earlier end. One that names anything else comes from a node that has
// accepted what this one has not, which a journal that keeps its promise does not allow.
Status Chain::CheckSameHistory(Offset offset, const Header& header) const {
  if (header.predecessor.offset < end_.link.offset) return absl::OkStatus();
  if (end_.is_beginning()) return refusal::OldRecords();
  if (header.cluster_id == end_.cluster_id) return refusal::TailLost(header.predecessor.offset);
  // From a node that was on a deleted journal of this name. It ends when it learns the offset.
  if (header.predecessor.offset >= offset) return absl::OkStatus();
  return refusal::OtherCluster(offset);
}

Chain::Verdict Chain::Gather(const Record& record) {
  if (record.header.parts == 1) {
    body_ = record.body;
    return Verdict::kAccepted;
  }
  auto& parts = parts_[record.header.id];
  if (!parts.try_emplace(record.header.part, record.body).second) return Verdict::kVoid;
  if (parts.size() < record.header.parts) return Verdict::kPart;
  joined_.reserve(parts.size() * parts.begin()->second.size());
  for (const auto& [number, part] : parts) joined_ += part;
  body_ = joined_;
  return Verdict::kAccepted;
}

Status Chain::Accept(Offset offset, const Header& header, std::string_view body) {
  SLUICE_CHECK(header.predecessor == end_.link, "a link follows the end");
  if (header.kind != Kind::kFrame) {
    SLUICE_ASSIGN_OR_RETURN(end_.terms, DecodeTerms(body));
  }
  end_.cluster_id = header.cluster_id;
  end_.link = {header.id, offset};
  parts_.clear();
  return absl::OkStatus();
}

}  // namespace sluice::journal
