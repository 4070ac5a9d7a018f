// SPDX-License-Identifier: Apache-2.0
#pragma once

// What one node does with the journal (README.md): it follows the chain, claims it when the owner
// is gone, and as the owner extends it, one link at a time.
//
// It has no thread and never waits: the server and the simulator drive it by the same calls. Times
// are ClockReading::passed; only their rate matters.
//
// Threading: one call at a time. Ownership: the dependencies outlive it.
// Failure: after MemberHost::OnFailed every call does nothing.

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

/// Called within the JournalListener calls of a member.
class MemberHost {
 public:
  /// A frame of another node is accepted and known to be confirmed. An error ends the member.
  virtual Status OnFrame(const Position& position, std::string_view frame) = 0;
  /// When a frame was written, from its first part. The time is only shown to operators.
  [[nodiscard]] virtual Time TimeOf(std::string_view /*frame*/) const { return absl::UnixEpoch(); }
  /// A link of this node has become the `end` and is, unless it is a leave, confirmed by the
  /// journal.
  virtual void OnAccepted(Kind kind) = 0;
  /// ABORTED: another node has taken over. Else an error of refusals.h, the journal or OnFrame.
  virtual void OnFailed(const Status& status) = 0;

 protected:
  ~MemberHost() = default;
};

/// What a node has on its disk.
struct LocalData {
  bool is_empty = true;
  Position position;              // of its last frame; the beginning if that is not from a cluster
  Time time = absl::UnixEpoch();  // of that frame
  /// Why the data cannot be read. The position then has only the id of the cluster.
  Status damage = {};
};

class Member final : public JournalListener {
 public:
  enum class Role : std::uint8_t {
    kJoining,  // has not yet seen that the journal continues its data
    kStandby,
    kOwner,
    kOutOfSync,  // the journal does not continue its data; see `replica_state`
    kEnded,      // has left or failed
  };
  struct Dependencies {
    Journal& journal;
    const env::Clock& clock;
    env::Random& random;
    MemberHost& host;
  };

  Member(MemberOptions options, const Dependencies& dependencies);

  /// Errors: those of refusals.h that need no record to be read.
  Status Start(const LocalData& data);
  void AllowClaims() { may_claim_ = true; }

  /// Sends what is due. Call it after other calls, and at NextDeadline.
  void Tick();
  [[nodiscard]] Duration NextDeadline() const;

  // --- Of the owner; OnAccepted follows each ---
  /// `frame` must stay valid until then. Requires: the frame before is accepted.
  void AppendFrame(std::string_view frame) { next_frame_ = frame; }
  /// With a heartbeat. Errors: INVALID_ARGUMENT.
  Status RaiseFormat(std::uint32_t format);
  /// `successor` may be empty. Requires: the node has stopped serving, whatever its lease says.
  void Leave(std::string successor) { successor_ = std::move(successor); }
  /// After the leave, `end` follows the chain again, so that it shows the next owner. The node
  /// keeps no frames, and writes nothing.
  void Watch() {
    is_watching_ = true;
    ReadFrom(end().link.offset + 1);
  }

  // --- Repair ---

  [[nodiscard]] RepairState repair_state() const;
  [[nodiscard]] ReplicaState replica_state() const;
  /// Sets these fields in the status records of an out-of-sync node.
  void Announce(std::string activity, std::string grant);
  bool TakeGrant(const std::string& grant) { return board_.TakeGrant(grant, Now()); }
  /// Begins to append an operator's choice. Returns the count of recoveries that includes it.
  /// Errors: those of RepairState::Choose; UNAVAILABLE.
  StatusOr<std::uint64_t> Recover(std::string_view from);
  /// Whether the journal has yet to confirm a status record or recovery.
  [[nodiscard]] bool is_posting() const { return board_.outgoing().has_value(); }

  /// Includes the frames since the start.
  [[nodiscard]] const LocalData& data() const { return data_; }
  /// Whether it has read the records that the journal had at the start.
  [[nodiscard]] bool has_caught_up() const {
    return !next_to_read_ || *next_to_read_ >= deps_.journal.bounds().end;
  }
  [[nodiscard]] Role role() const { return role_; }
  [[nodiscard]] const Position& end() const { return chain_.end(); }
  /// Before this time no other node is the owner.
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
  /// Whether the outgoing link is the end of the chain already, and only lacks its confirmation.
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

  // member_repair.cc
  /// Stops following the chain, and scans the last records, none of them before `from`.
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
  FrameMark last_frame_;  // of the journal
  StatusBoard board_;
  std::uint64_t foreign_records_ = 0;

  std::optional<Offset> next_to_read_;  // nothing: it does not read
  std::optional<OutgoingLink> outgoing_;
  std::string outgoing_config_;  // its body, unless it is a frame
  std::uint64_t next_tag_ = 0;

  // Of a standby.
  bool may_claim_ = false;
  Plan after_silence_;
  std::optional<UnconfirmedFrame> unconfirmed_;
  Offset rechecked_at_ = -1;  // the last hold after which the end was read again

  // Of an out-of-sync node.
  std::optional<TailScan> tail_scan_;
  ReplicaState out_of_sync_state_ = ReplicaState::kNeedsCopy;
  Status out_of_sync_cause_;
  std::string activity_;
  std::string grant_;

  // Of the owner.
  Duration lease_start_;
  Duration read_until_;
  std::optional<std::string_view> next_frame_;
  std::uint32_t next_format_ = 0;
  std::optional<std::string> successor_;  // set: it leaves
};

}  // namespace sluice::journal
