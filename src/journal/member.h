// SPDX-License-Identifier: Apache-2.0
#pragma once

// One node's part in the cluster protocol (README.md, docs/internals/failover.md). The journal's
// valid records form a chain of links (chain.h). A member follows the chain as a standby, and
// claims ownership when the owner is gone. As the owner, it extends the chain by one link at a
// time.
//
// A member has no thread and never blocks, so the server and the simulator drive it with the same
// calls. Times are values of the monotonic clock (ClockReading::passed). Clocks of different nodes
// need not agree, but must run at about the same rate.
//
// Threading: one call at a time.
// Ownership: the dependencies must outlive the member.
// Failure: after MemberHost::OnFailed, the member appends and follows nothing more.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "journal/chain.h"
#include "journal/journal.h"
#include "journal/member_options.h"
#include "journal/outgoing_link.h"
#include "journal/repair_state.h"
#include "journal/status_board.h"
#include "journal/tail_scan.h"
#include "sluice/env/clock.h"
#include "sluice/env/random.h"

namespace sluice::journal {

/// Receives the results of a member. The member calls it from within its own JournalListener
/// methods.
class MemberHost {
 public:
  /// Delivers another node's frame once it is accepted into the chain, and the journal is known to
  /// have confirmed it as durable. If this returns an error, the member fails.
  virtual Status OnFrame(const Position& position, std::string_view frame) = 0;
  /// Returns the time at which a frame was written, given at least its first part. The time is only
  /// shown to operators.
  [[nodiscard]] virtual Time TimeOf(std::string_view /*frame*/) const { return absl::UnixEpoch(); }
  /// Called when a link of this node has become the end of the chain. The journal has also
  /// confirmed the link, unless it is a leave.
  virtual void OnAccepted(Kind kind) = 0;
  /// Called when the member cannot continue. ABORTED means that another node has taken over. Any
  /// other error is a refusal (refusals.h), or comes from the journal or from OnFrame.
  virtual void OnFailed(const Status& status) = 0;

 protected:
  ~MemberHost() = default;
};

/// What a node has on its disk.
struct LocalData {
  bool is_empty = true;
  /// The position of the last frame, or the beginning if the data is not from a cluster.
  Position position;
  /// The time at which the last frame was written.
  Time time = absl::UnixEpoch();
  /// The reason why the data cannot be read, or OK. If the data is damaged, `position` has only the
  /// id of the cluster.
  Status damage = {};
};

class Member final : public JournalListener {
 public:
  enum class Role : std::uint8_t {
    /// The node can only continue if the journal has the node's last frame, and it is still
    /// checking that.
    kJoining,
    kStandby,
    kOwner,
    /// The node cannot bring its data up to date from the journal; `replica_state` says why.
    kOutOfSync,
    /// The node has left or failed.
    kEnded,
  };
  struct Dependencies {
    Journal& journal;
    const env::Clock& clock;
    env::Random& random;
    MemberHost& host;
  };

  Member(MemberOptions options, const Dependencies& dependencies);

  /// Starts to read the journal at the position of `data`.
  /// Errors: the refusals (refusals.h) that can be detected without reading a record.
  Status Start(const LocalData& data);
  void AllowClaims() { may_claim_ = true; }

  /// Sends the records that are due. Call it after any other call, and at NextDeadline.
  void Tick();
  [[nodiscard]] Duration NextDeadline() const;

  // --- Calls for the owner. MemberHost::OnAccepted reports each resulting link. ---
  /// Queues a frame for the next Tick. `frame` must stay valid until it is accepted.
  /// Requires: the previous frame has been accepted.
  void AppendFrame(std::string_view frame) { next_frame_ = frame; }
  /// Raises the cluster's data format. A heartbeat tells the other nodes of the new format.
  /// Errors: INVALID_ARGUMENT if `format` is below the current one or above this node's maximum.
  Status RaiseFormat(std::uint32_t format);
  /// Gives up ownership. `successor` is the address of the node that may claim first, or empty.
  /// Requires: the node has stopped serving, even if its lease is still valid.
  void Leave(std::string successor) { successor_ = std::move(successor); }
  /// Resumes reading after a leave, so that `end` shows the next owner. The node keeps no frames
  /// and writes nothing.
  void Watch() {
    is_watching_ = true;
    ReadFrom(end().link.offset + 1);
  }

  // --- Repair ---

  [[nodiscard]] RepairState repair_state() const;
  [[nodiscard]] ReplicaState replica_state() const;
  /// Sets what this node reports in its status records (see StatusRecord). `activity` tells the
  /// operator what the node is doing. `grant` is the digest of a token with which it will request a
  /// copy of another node's data. The call does nothing unless the node is out of sync.
  void Announce(std::string activity, std::string grant);
  /// Checks a request for a copy of this node's data. Returns true if another node has announced
  /// `grant`, the digest of the request's token, in the journal. Each grant works only once.
  bool TakeGrant(const std::string& grant) { return board_.TakeGrant(grant, Now()); }
  /// Begins to append a recovery. This record says whether the cluster continues from the journal
  /// or from a node's data, as an operator has chosen after the journal lost frames. Returns the
  /// value that Recoveries::count will have if the recovery is valid.
  /// Errors: those of RepairState::Choose. UNAVAILABLE if the member has ended or is catching up.
  StatusOr<std::uint64_t> Recover(std::string_view from);
  /// Whether the journal has yet to confirm a status record or recovery.
  [[nodiscard]] bool is_posting() const { return board_.outgoing().has_value(); }

  /// The node's data, including the frames that it has received or written since Start.
  [[nodiscard]] const LocalData& data() const { return data_; }
  /// Whether the member has read all records that the journal had when it was opened.
  [[nodiscard]] bool has_caught_up() const {
    return !next_to_read_ || *next_to_read_ >= deps_.journal.bounds().end;
  }
  [[nodiscard]] Role role() const { return role_; }
  [[nodiscard]] const Position& end() const { return chain_.end(); }
  /// The time until which this node may serve as the owner. It is in the past for any other role.
  [[nodiscard]] Duration lease_end() const;
  [[nodiscard]] std::uint64_t foreign_records() const { return foreign_records_; }

  void OnAppended(std::uint64_t tag, const StatusOr<Offset>& offset) override;
  void OnRecord(Offset offset, std::string_view record) override;
  void OnReadFailed(const Status& status) override;

 private:
  struct Plan {
    Kind kind = Kind::kProbe;
    Duration at = absl::InfiniteDuration();
  };

  struct UnconfirmedFrame {
    Position position;
    std::string bytes;
  };

  [[nodiscard]] std::uint64_t NewId() { return deps_.random.Bits() | 1; }
  [[nodiscard]] std::uint64_t cluster_id() const {
    return tail_scan_ ? tail_scan_->cluster_id() : end().cluster_id;
  }
  [[nodiscard]] Duration Now() const { return deps_.clock.Read().passed; }
  [[nodiscard]] Plan NextLink() const;
  [[nodiscard]] ClusterConfig ConfigFor(Kind kind);
  void BeginLink(Kind kind);
  Status OnStored(Offset offset);
  /// Whether this node has already read its outgoing link back and accepted it, and only waits for
  /// the journal to confirm the append.
  [[nodiscard]] bool IsReadBack() const;
  void ReadBack();
  void ReadFrom(Offset offset);

  Status Read(Offset offset, std::string_view bytes);
  Status Follow(Offset offset, const Record& record);
  Status CheckEnd(const Header& header);
  [[nodiscard]] Status CheckConfig(const ClusterConfig& config) const;
  Status OnOwnLink();
  Status OnOtherLink(const Header& header);
  Status KeepConfirmedFrame();
  void WaitForOwner();
  void FailIfError(const Status& status);

  // The following methods are defined in member_repair.cc.
  /// Stops following the chain, and starts to read the journal's last records (tail_scan.h), but
  /// none before `from`.
  Status MarkOutOfSync(ReplicaState replica_state, Status cause, const Recoveries& known = {},
                       Offset from = 0);
  Status ScanRecord(Offset offset, const Record& record);
  Status FinishTailScanIfDue();
  Status ReadStatusRecord(Offset offset, const Record& record);
  [[nodiscard]] StatusRecord OwnStatusRecord() const;
  [[nodiscard]] Duration NextPost() const;
  void PostIfDue();

  const MemberOptions options_;
  bool is_watching_ = false;
  const Dependencies deps_;
  Role role_ = Role::kJoining;
  Chain chain_;
  LocalData data_;
  /// The last frame that the journal is known to have.
  FrameMark last_frame_;
  StatusBoard board_;
  std::uint64_t foreign_records_ = 0;

  /// The next offset to read. It is empty while the member does not read.
  std::optional<Offset> next_to_read_;
  std::optional<OutgoingLink> outgoing_;
  /// The body of `outgoing_` if that is a claim, heartbeat or leave.
  std::string outgoing_config_;
  std::uint64_t next_tag_ = 0;

  // The state of a standby.
  bool may_claim_ = false;
  /// The probe or claim that this node will write unless it hears from an owner first. A probe
  /// comes before the claim, and tests that the journal works.
  Plan after_silence_;
  /// The last accepted frame, kept here until the journal is known to have confirmed it.
  std::optional<UnconfirmedFrame> unconfirmed_;
  /// A hold (Chain::Verdict::kHold) suggests that the journal has lost records, so the node checks
  /// that the end of its chain is still there. This is the offset of the last hold that caused such
  /// a check.
  Offset rechecked_at_ = -1;

  // The state of an out-of-sync node. `tail_scan_` is set exactly while the node is out of sync.
  std::optional<TailScan> tail_scan_;
  ReplicaState out_of_sync_state_ = ReplicaState::kNeedsCopy;
  Status out_of_sync_cause_;
  std::string activity_;
  std::string grant_;

  // The state of the owner.
  Duration lease_start_;
  Duration read_until_;
  std::optional<std::string_view> next_frame_;
  std::uint32_t next_format_ = 0;
  /// This is set once Leave has been called.
  std::optional<std::string> successor_;
};

}  // namespace sluice::journal
