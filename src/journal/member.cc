// SPDX-License-Identifier: Apache-2.0
#include "journal/member.h"

#include <algorithm>
#include <utility>

#include "base/cluster_format.h"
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
  SLUICE_CHECK(options_.format_max >= kFormatOldestWritten, "a node reads what it writes");
}

Status Member::Start(const LocalData& data) {
  const Bounds bounds = deps_.journal.bounds();
  data_ = data;
  if (!data.damage.ok()) {
    chain_ = Chain(data.position);
    return MarkOutOfSync(ReplicaState::kNeedsCopy, data.damage);
  }
  if (bounds.end == 0 && (data.is_empty || options_.may_adopt)) {
    role_ = Role::kStandby;
    after_silence_ = {Kind::kClaim, kAtOnce};
  } else if (!data.is_empty) {
    if (data.position.is_beginning()) return refusal::DataOfNoCluster();
    chain_ = Chain(data.position);
    SLUICE_RETURN_IF_ERROR(CheckConfig(end().config));
  }
  // The end is read again, which proves that this is the journal in which it was accepted.
  const Offset from = std::max<Offset>(end().link.offset, 0);
  if (from < bounds.first)
    return MarkOutOfSync(ReplicaState::kNeedsCopy, refusal::HeadDeleted(from, bounds.first));
  if (end().link.offset >= bounds.end)
    return MarkOutOfSync(ReplicaState::kAhead, refusal::TailLost(from));
  ReadFrom(from);
  return absl::OkStatus();
}

Duration Member::lease_end() const {
  return role_ == Role::kOwner ? lease_start_ + options_.lease : -absl::InfiniteDuration();
}

Status Member::RaiseFormat(std::uint32_t format) {
  const std::uint32_t current = std::max(end().config.format, next_format_);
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
    if (next_format_ > end().config.format) return {Kind::kHeartbeat, kAtOnce};
    if (next_frame_) return {Kind::kFrame, kAtOnce};
    if (successor_) return {Kind::kLeave, kAtOnce};
    return {Kind::kHeartbeat, lease_start_ + options_.lease * kHeartbeatInterval};
  }
  const bool is_candidate = role_ == Role::kStandby && may_claim_ && has_caught_up();
  return is_candidate && !chain_.is_held() ? after_silence_ : Plan{};
}

Duration Member::NextDeadline() const {
  return std::min(NextPost(), outgoing_ ? outgoing_->NextDeadline() : NextLink().at);
}

void Member::Tick() {
  if (const Plan next = NextLink(); !outgoing_ && next.at <= Now()) BeginLink(next.kind);
  if (outgoing_) outgoing_->Send(deps_.journal, Now());
  PostIfDue();
}

ClusterConfig Member::ConfigFor(Kind kind) {
  ClusterConfig config = end().config;
  if (end().is_beginning()) {
    config = {
        .format = kFormatOldestWritten, .cluster = options_.cluster, .is_adopted = !data_.is_empty};
  }
  if (kind == Kind::kClaim) {
    ++config.epoch;
    // No frame of this node precedes its claim, so a node that cannot read the new format stops
    // before it meets such a frame.
    config.format = std::max(config.format, kFormatOldestWritten);
    config.secret.clear();
    while (config.secret.size() < kSecretBytes) ByteWriter(&config.secret).U64(deps_.random.Bits());
  }
  config.format = std::max(config.format, next_format_);
  config.lease = options_.lease;
  config.owner = kind == Kind::kLeave ? "" : options_.address;
  config.successor = kind == Kind::kLeave ? successor_.value_or("") : "";
  return config;
}

void Member::BeginLink(Kind kind) {
  std::string_view body;
  if (kind == Kind::kFrame) {
    body = *std::exchange(next_frame_, std::nullopt);
  } else if (kind != Kind::kProbe) {
    outgoing_config_ = EncodeClusterConfig(ConfigFor(kind));
    body = outgoing_config_;
  }
  const std::uint64_t id = NewId();
  const Header header{.kind = kind,
                      .cluster_id = end().is_beginning() ? id : end().cluster_id,
                      .id = id,
                      .predecessor = end().link};
  outgoing_.emplace(header, body, options_.part_bytes_max, next_tag_, Now());
  next_tag_ += outgoing_->header().parts;
}

void Member::OnAppended(std::uint64_t tag, const StatusOr<Offset>& offset) {
  FailIfError(board_.OnAppended(tag, offset.status(), Now()));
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
    return OnOwnLink();
  }
  // Without a gap nothing can have come first. Without the lease that is not enough: another owner
  // may have filled a journal that lost its tail up to the same offset.
  if (!outgoing_->follows_without_gap() || Now() >= lease_end()) {
    ReadBack();
    return absl::OkStatus();
  }
  SLUICE_RETURN_IF_ERROR(
      chain_.Accept(outgoing_->last_offset(), outgoing_->header(), outgoing_->body()));
  return OnOwnLink();
}

bool Member::IsReadBack() const { return outgoing_ && outgoing_->header().id == end().link.id; }

// Goes on for a while, since records of others tend to come together.
void Member::ReadBack() {
  read_until_ = Now() + options_.lease;
  if (!next_to_read_) ReadFrom(end().link.offset);
}

void Member::ReadFrom(Offset offset) {
  next_to_read_ = offset;
  deps_.journal.ReadFrom(offset);
}

Status Member::OnOwnLink() {
  SLUICE_RETURN_IF_ERROR(KeepConfirmedFrame());
  const Kind kind = outgoing_->header().kind;
  if (kind == Kind::kFrame) {
    data_ = {false, end(), deps_.host.TimeOf(outgoing_->body())};
    last_frame_ = {end().link, data_.time};
  }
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
  return absl::OkStatus();
}

// --- Reading ---

void Member::OnRecord(Offset offset, std::string_view record) {
  if (is_watching_ && offset > end().link.offset && IsOurs(record)) {
    const StatusOr<Record> decoded = DecodeRecord(record);
    if (decoded.ok()) IgnoreError(chain_.Read(offset, *decoded).status(), "the node has left");
  }
  if (role_ != Role::kEnded) FailIfError(Read(offset, record));
  FailIfError(FinishTailScanIfDue());
}

void Member::OnReadFailed(const Status& status) {
  if (role_ == Role::kEnded || !absl::IsOutOfRange(status)) return FailIfError(status);
  const Offset wanted = next_to_read_.value_or(0);
  const Offset last = deps_.journal.bounds().end - 1;
  if (role_ == Role::kOwner || wanted >= last) return FailIfError(refusal::OffsetMissing(wanted));
  // The retention has overtaken this node while it was catching up.
  FailIfError(tail_scan_ ? MarkOutOfSync(out_of_sync_state_, out_of_sync_cause_, {}, last)
                         : MarkOutOfSync(ReplicaState::kNeedsCopy, refusal::OffsetMissing(wanted),
                                         {}, last));
}

Status Member::Read(Offset offset, std::string_view bytes) {
  next_to_read_ = offset + 1;
  if (!tail_scan_ && offset < end().link.offset)
    return absl::OkStatus();  // accepted without reading
  const bool is_end =
      !end().is_beginning() && (offset == end().link.offset || role_ == Role::kJoining);
  if (!IsOurs(bytes)) {
    if (!tail_scan_ && (is_end || end().is_beginning())) return refusal::ForeignRecords();
    ++foreign_records_;  // another program's mistaken write must not stop the cluster
    return absl::OkStatus();
  }
  const StatusOr<Record> record = DecodeRecord(bytes);
  if (!record.ok()) {
    return WithPrefix(fmt::format("the record at offset {} of the journal", offset),
                      record.status());
  }
  if (tail_scan_) return ScanRecord(offset, *record);
  return is_end ? CheckEnd(record->header) : Follow(offset, *record);
}

Status Member::Follow(Offset offset, const Record& record) {
  const bool was_held = chain_.is_held();
  SLUICE_ASSIGN_OR_RETURN(const Chain::Verdict verdict, chain_.Read(offset, record));
  if (IsStatusRecord(record) && record.header.cluster_id == cluster_id()) {
    SLUICE_RETURN_IF_ERROR(ReadStatusRecord(offset, record));
  }
  const bool is_own = outgoing_ && outgoing_->header().id == record.header.id;
  if (verdict == Chain::Verdict::kReplaced) {
    if (role_ == Role::kOwner) return Aborted("{}", Message(refusal::HistoryReplaced()));
    return MarkOutOfSync(ReplicaState::kNeedsCopy, refusal::HistoryReplaced(), end().recoveries,
                         offset + 1);
  }
  if (verdict == Chain::Verdict::kHold) {
    // The journal may have lost this node's end as well, and filled its offset again unnoticed.
    const bool is_news = !IsStatusRecord(record) || (!was_held && role_ == Role::kStandby);
    if (is_news && offset > std::max(rechecked_at_, deps_.journal.bounds().end - 1)) {
      rechecked_at_ = offset;
      ReadFrom(end().link.offset);
    }
  } else if (verdict == Chain::Verdict::kAccepted) {
    if (!is_own) return OnOtherLink(record.header);
    // A record can be readable while only one broker has it. A leave acknowledges nothing, and the
    // successor's claim may arrive before its confirmation.
    if (outgoing_->is_stored() || record.header.kind == Kind::kLeave) return OnOwnLink();
  } else if (verdict == Chain::Verdict::kPart && !is_own) {
    WaitForOwner();
  } else if (record.header.kind == Kind::kProbe && is_own) {
    // The journal works, this node has read all of it, and the owner is silent nevertheless.
    outgoing_.reset();
    after_silence_ = {Kind::kClaim, Now() + end().config.lease * kClaimMargin};
  }
  return absl::OkStatus();
}

Status Member::CheckEnd(const Header& header) {
  if (header.cluster_id != end().cluster_id) return refusal::OtherCluster(end().link.offset);
  const bool is_joining = role_ == Role::kJoining;
  if (header.id != end().link.id) {
    Status lost = refusal::TailLost(end().link.offset);
    return is_joining ? MarkOutOfSync(ReplicaState::kAhead, std::move(lost)) : lost;
  }
  if (is_joining) {
    last_frame_ = {end().link, data_.time};
    WaitForOwner();
  }
  return absl::OkStatus();
}

Status Member::CheckConfig(const ClusterConfig& config) const {
  if (config.cluster != options_.cluster)
    return refusal::OtherName(config.cluster, options_.cluster);
  if (config.format > options_.format_max) {
    return refusal::NewerFormat(config.format, options_.format_max);
  }
  return absl::OkStatus();
}

Status Member::OnOtherLink(const Header& header) {
  if (role_ == Role::kOwner) return Aborted("the node {} has taken over", end().config.owner);
  SLUICE_RETURN_IF_ERROR(CheckConfig(end().config));
  if (header.id == header.cluster_id) {
    if (!data_.is_empty) return refusal::DataOfNoCluster();
    if (end().config.is_adopted)
      return MarkOutOfSync(ReplicaState::kNeedsCopy, refusal::AdoptedDataMissing());
  }
  outgoing_.reset();  // it names an earlier end
  WaitForOwner();
  // An owner writes a link only after the journal has confirmed its previous one. A claim proves no
  // such thing, since its writer has merely read the predecessor.
  if (header.kind != Kind::kClaim) SLUICE_RETURN_IF_ERROR(KeepConfirmedFrame());
  if (header.kind == Kind::kFrame) {
    unconfirmed_ = {end(), std::string(chain_.body())};
    last_frame_ = {end().link, deps_.host.TimeOf(chain_.body())};
  }
  return absl::OkStatus();
}

Status Member::KeepConfirmedFrame() {
  const std::optional<UnconfirmedFrame> frame = std::exchange(unconfirmed_, std::nullopt);
  if (!frame) return absl::OkStatus();
  data_ = {false, frame->position, last_frame_.time};
  return deps_.host.OnFrame(frame->position, frame->bytes);
}

// By the owner's lease, which need not be that of this node.
void Member::WaitForOwner() {
  role_ = Role::kStandby;
  const ClusterConfig& config = end().config;
  if (!config.owner.empty()) {
    after_silence_ = {Kind::kProbe, Now() + config.lease};
  } else if (config.successor.empty() || config.successor == options_.address) {
    after_silence_ = {Kind::kClaim, kAtOnce};
  } else {
    after_silence_ = {Kind::kClaim, Now() + config.lease * kHeadStartOfSuccessor};
  }
}

}  // namespace sluice::journal
