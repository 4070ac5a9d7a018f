// SPDX-License-Identifier: Apache-2.0
#pragma once

// A simulated server as the node of a cluster: the production member and replica. It has a lane,
// and so `is_running`, only while it takes itself for the owner.

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/cluster/replica.h"
#include "journal/member.h"
#include "sim/sim_journal.h"
#include "sim/sim_server.h"
#include "sim/world.h"

namespace sluice::sim {

class SimNode final : public SimServer,
                      private journal::JournalListener,
                      private journal::MemberHost,
                      private env::Clock,
                      private env::Random {
 public:
  SimNode(World& world, const ServerOptions& options, journal::MemberOptions member,
          SimJournal& journal);

  /// Called when the lane of a new owner has started.
  void set_on_elected(std::function<void()> on_elected) { on_elected_ = std::move(on_elected); }

  /// Recovers, and starts as a standby.
  Status Start() override;
  [[nodiscard]] bool is_following() const override {
    return replica_ && !replica_->waits_for_space();
  }
  void Kill(bool is_power_cut) override;
  void Freeze(Duration span) { process().Freeze(span); }
  void CutOff(Duration span) { connection_.CutUntil(world_.now() + span); }
  /// For Sabotage::kIgnoreOutage: the lane is told that the node has its lease.
  void PretendLease(Duration span) { pretends_lease_until_ = world_.now() + span; }
  /// Answers no more, and exits after its leave. Requires: is_running().
  void HandOver(std::string successor);

  [[nodiscard]] const std::string& address() const { return member_options_.address; }
  [[nodiscard]] bool is_up() const { return member_.has_value(); }
  /// Requires: is_up().
  [[nodiscard]] std::uint64_t epoch() const { return member_->end().config.epoch; }
  /// Whether it is a standby that may delete all of its log.
  [[nodiscard]] bool IsLogUnneeded() {
    return replica_ && replica_->is_synced() && !HasLiveMessages();
  }

 private:
  void AppendFrame(const engine::Frame& frame) override;
  void SyncReplica() override;
  [[nodiscard]] std::uint64_t unlogged_bytes() const override { return sent_payload_.size(); }
  [[nodiscard]] bool IsReplayUnknown() const override { return !is_up(); }
  [[nodiscard]] bool HasLease(Duration passed) const override;

  void OnAppended(std::uint64_t tag, const StatusOr<journal::Offset>& offset) override;
  void OnRecord(journal::Offset offset, std::string_view record) override;
  void OnReadFailed(const Status& status) override { member_->OnReadFailed(status); }

  Status OnFrame(const journal::Position& position, std::string_view frame) override;
  void OnAccepted(journal::Kind kind) override;
  void OnFailed(const Status& status) override;

  // The member's clock, which runs at a rate of its own.
  [[nodiscard]] Time Now() const override;
  [[nodiscard]] Duration RealTimeUntil(Time deadline) const override;
  std::uint64_t Bits() override { return world_.random().Bits(); }

  void Tick();
  void TakeOver();
  void LogSentFrame();
  void SyncLater();
  Status SyncAsOwner();
  Status SyncAsStandby();

  World& world_;
  const journal::MemberOptions member_options_;
  const std::int64_t clock_rate_percent_;
  SimJournal::Connection connection_;
  std::function<void()> on_elected_;

  std::optional<journal::Member> member_;
  std::optional<engine::Replica> replica_;  // of a standby
  LoggedFrame sent_;
  std::string sent_payload_;
  std::string logged_payload_;  // the same with its position in the journal
  std::vector<LoggedFrame> unsynced_;
  Time tick_at_ = absl::InfiniteFuture();
  Time pretends_lease_until_;
  bool is_sync_planned_ = false;
  bool is_leaving_ = false;
};

}  // namespace sluice::sim
