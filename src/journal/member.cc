// SPDX-License-Identifier: Apache-2.0
#include "journal/member.h"

#include <algorithm>
#include <utility>

#include "base/codec.h"
#include "journal/refusals.h"

namespace sluice::journal {
namespace {

constexpr Duration kAtOnce = -absl::InfiniteDuration();
constexpr std::size_t kSecretBytes = 32;

// As parts of the lease.
constexpr double kHeartbeatInterval = 0.25;
/// From a probe to the claim: covers clocks of different rates, and lets an owner go first that has
/// waited for the same broker as the probe.
constexpr double kClaimMargin = 0.5;
constexpr double kHeadStartOfSuccessor = 0.25;

}  // namespace

Member::Member(MemberOptions options, const Dependencies& dependencies)
    : options_(std::move(options)), deps_(dependencies) {
  SLUICE_CHECK(!options_.address.empty(), "an owner without an address looks as if it had left");
}

Status Member::Start(const LocalData& data) {
  const Bounds bounds = deps_.journal.bounds();
  has_data_ = !data.is_empty;
  if (bounds.end == 0 && (data.is_empty || options_.may_adopt)) {
    role_ = Role::kStandby;
    after_silence_ = {Kind::kClaim, kAtOnce};
  } else if (has_data_) {
    if (data.position.is_beginning()) return refusal::DataOfNoCluster();
    chain_ = Chain(data.position);
    SLUICE_RETURN_IF_ERROR(CheckTerms());
  }
  // The end is read again, which proves that this is the journal in which it was accepted.
  const Offset from = std::max<Offset>(end().link.offset, 0);
  if (from < bounds.first) return refusal::HeadDeleted(from, bounds.first);
  if (end().link.offset >= bounds.end) return refusal::TailLost(from);
  next_to_read_ = from;
  deps_.journal.ReadFrom(from);
  return absl::OkStatus();
}

Duration Member::lease_end() const {
  return role_ == Role::kOwner ? lease_start_ + options_.lease : -absl::InfiniteDuration();
}

Status Member::RaiseFormat(std::uint32_t format) {
  const std::uint32_t current = std::max(end().terms.format, next_format_);
  if (format < current || format > options_.format_max) {
    return InvalidArgument(
        "format {}: the cluster writes format {}, which cannot be lowered, and its owner knows "
        "formats up to {}",
        format, current, options_.format_max);
  }
  next_format_ = format;
  return absl::OkStatus();
}

void Member::FailIfError(const Status& status) {
  if (status.ok() || role_ == Role::kEnded) return;
  role_ = Role::kEnded;
  outgoing_.reset();
  deps_.journal.StopReading();
  deps_.host.OnFailed(status);
}

// --- Writing ---

Member::Plan Member::NextLink() const {
  if (role_ == Role::kOwner) {
    if (next_format_ > end().terms.format) return {Kind::kHeartbeat, kAtOnce};
    if (next_frame_) return {Kind::kFrame, kAtOnce};
    if (successor_) return {Kind::kLeave, kAtOnce};
    return {Kind::kHeartbeat, lease_start_ + options_.lease * kHeartbeatInterval};
  }
  const bool has_caught_up = next_to_read_ >= deps_.journal.bounds().end;
  return role_ == Role::kStandby && may_claim_ && has_caught_up ? after_silence_ : Plan{};
}

Duration Member::NextDeadline() const {
  return outgoing_ ? outgoing_->NextDeadline() : NextLink().at;
}

void Member::Tick() {
  if (const Plan next = NextLink(); !outgoing_ && next.at <= Now()) BeginLink(next.kind);
  if (outgoing_) outgoing_->Send(deps_.journal, Now());
}

Terms Member::TermsOf(Kind kind) {
  Terms terms = end().terms;
  if (end().is_beginning()) {
    terms = {.format = options_.format_max, .cluster = options_.cluster, .is_adopted = has_data_};
  }
  if (kind == Kind::kClaim) {
    ++terms.epoch;
    if (terms.format >= kFormatWithSecretPerOwner) terms.secret.clear();
    while (terms.secret.size() < kSecretBytes) ByteWriter(&terms.secret).U64(deps_.random.Bits());
  }
  terms.format = std::max(terms.format, next_format_);
  terms.lease = options_.lease;
  terms.owner = kind == Kind::kLeave ? "" : options_.address;
  terms.successor = kind == Kind::kLeave ? successor_.value_or("") : "";
  return terms;
}

void Member::BeginLink(Kind kind) {
  std::string_view body;
  if (kind == Kind::kFrame) {
    body = *std::exchange(next_frame_, std::nullopt);
  } else if (kind != Kind::kProbe) {
    outgoing_terms_ = EncodeTerms(TermsOf(kind));
    body = outgoing_terms_;
  }
  const std::uint64_t id = deps_.random.Bits() | 1;
  const Header header{.kind = kind,
                      .cluster_id = end().is_beginning() ? id : end().cluster_id,
                      .id = id,
                      .predecessor = end().link};
  outgoing_.emplace(header, body, options_.part_bytes_max, next_tag_, Now());
  next_tag_ += outgoing_->header().parts;
}

void Member::OnAppended(std::uint64_t tag, const StatusOr<Offset>& offset) {
  if (!outgoing_ || !outgoing_->HasTag(tag)) return;  // it is void, a probe or a leave
  if (offset.ok()) return FailIfError(OnStored(*offset));
  if (!absl::IsUnavailable(offset.status())) return FailIfError(offset.status());
  outgoing_->OnFailed(tag, Now());
  ReadBack();
}

Status Member::OnStored(Offset offset) {
  const Offset predecessor = outgoing_->header().predecessor.offset;
  if (offset <= predecessor) return refusal::TailLost(predecessor);
  outgoing_->OnStored(offset);
  if (!outgoing_->is_stored()) return absl::OkStatus();
  if (IsReadBack()) {
    // No copy of a part precedes the one that was read, so the confirmations cover the whole link.
    if (outgoing_->last_offset() < end().link.offset) return refusal::TailLost(end().link.offset);
    OnOwnLink();
    return absl::OkStatus();
  }
  // Without a gap nothing can have come first. Without the lease that is not enough: another owner
  // may have filled a journal that lost its tail up to the same offset.
  if (!outgoing_->follows_without_gap() || Now() >= lease_end()) {
    ReadBack();
    return absl::OkStatus();
  }
  SLUICE_RETURN_IF_ERROR(
      chain_.Accept(outgoing_->last_offset(), outgoing_->header(), outgoing_->body()));
  OnOwnLink();
  return absl::OkStatus();
}

bool Member::IsReadBack() const { return outgoing_ && outgoing_->header().id == end().link.id; }

// Goes on for a while, since records of others tend to come together.
void Member::ReadBack() {
  read_until_ = Now() + options_.lease;
  if (next_to_read_) return;
  next_to_read_ = end().link.offset;
  deps_.journal.ReadFrom(end().link.offset);
}

void Member::OnOwnLink() {
  const Kind kind = outgoing_->header().kind;
  // From the start of the append: no standby can have read the link before.
  lease_start_ = outgoing_->started();
  outgoing_.reset();
  role_ = kind == Kind::kLeave ? Role::kEnded : Role::kOwner;
  if (kind == Kind::kClaim) ReadBack();  // the claims of other standbys follow
  if (next_to_read_ && (Now() >= read_until_ || role_ == Role::kEnded)) {
    next_to_read_.reset();
    deps_.journal.StopReading();
  }
  deps_.host.OnAccepted(kind);
}

// --- Reading ---

void Member::OnRecord(Offset offset, std::string_view record) {
  if (role_ != Role::kEnded) FailIfError(Read(offset, record));
}

void Member::OnReadFailed(const Status& status) {
  FailIfError(absl::IsOutOfRange(status) ? refusal::OffsetMissing(next_to_read_.value_or(0))
                                         : status);
}

Status Member::Read(Offset offset, std::string_view bytes) {
  next_to_read_ = offset + 1;
  if (offset < end().link.offset) return absl::OkStatus();  // accepted without reading
  const bool is_end =
      !end().is_beginning() && (offset == end().link.offset || role_ == Role::kJoining);
  if (!IsOurs(bytes)) {
    if (is_end || end().is_beginning()) return refusal::ForeignRecords();
    ++foreign_records_;  // a slip with a console producer must not end a cluster
    return absl::OkStatus();
  }
  const StatusOr<Record> record = DecodeRecord(bytes);
  if (!record.ok()) {
    return {record.status().code(), fmt::format("the record at offset {} of the journal: {}",
                                                offset, Message(record.status()))};
  }
  if (is_end) return CheckEnd(record->header);

  SLUICE_ASSIGN_OR_RETURN(const Chain::Verdict verdict, chain_.Read(offset, *record));
  const bool is_own = outgoing_ && outgoing_->header().id == record->header.id;
  if (verdict == Chain::Verdict::kAccepted) {
    if (!is_own) return OnOtherLink(record->header);
    // A record can be readable while only one broker has it. A leave acknowledges nothing, and the
    // successor's claim may arrive before its confirmation.
    if (outgoing_->is_stored() || record->header.kind == Kind::kLeave) OnOwnLink();
  } else if (verdict == Chain::Verdict::kPart && !is_own) {
    WaitForOwner();
  } else if (record->header.kind == Kind::kProbe && is_own) {
    // The journal works, this node has read all of it, and the owner is silent nevertheless.
    outgoing_.reset();
    after_silence_ = {Kind::kClaim, Now() + end().terms.lease * kClaimMargin};
  }
  return absl::OkStatus();
}

Status Member::CheckEnd(const Header& header) {
  if (header.cluster_id != end().cluster_id) return refusal::OtherCluster(end().link.offset);
  if (header.id != end().link.id) return refusal::TailLost(end().link.offset);
  if (role_ == Role::kJoining) WaitForOwner();
  return absl::OkStatus();
}

Status Member::CheckTerms() const {
  const Terms& terms = end().terms;
  if (terms.cluster != options_.cluster) return refusal::OtherName(terms.cluster, options_.cluster);
  if (terms.format > options_.format_max) {
    return refusal::NewerFormat(terms.format, options_.format_max);
  }
  return absl::OkStatus();
}

Status Member::OnOtherLink(const Header& header) {
  if (role_ == Role::kOwner) return Aborted("the node {} has taken over", end().terms.owner);
  SLUICE_RETURN_IF_ERROR(CheckTerms());
  if (header.id == header.cluster_id) {
    if (has_data_) return refusal::DataOfNoCluster();
    if (end().terms.is_adopted) return refusal::AdoptedDataMissing();
  }
  outgoing_.reset();  // it names an earlier end
  WaitForOwner();
  return header.kind == Kind::kFrame ? deps_.host.OnFrame(chain_.body()) : absl::OkStatus();
}

// By the owner's lease, which need not be that of this node.
void Member::WaitForOwner() {
  role_ = Role::kStandby;
  const Terms& terms = end().terms;
  if (!terms.owner.empty()) {
    after_silence_ = {Kind::kProbe, Now() + terms.lease};
  } else if (terms.successor.empty() || terms.successor == options_.address) {
    after_silence_ = {Kind::kClaim, kAtOnce};
  } else {
    after_silence_ = {Kind::kClaim, Now() + terms.lease * kHeadStartOfSuccessor};
  }
}

}  // namespace sluice::journal
