// SPDX-License-Identifier: Apache-2.0
#pragma once

// The thread that runs a node's part of the cluster protocol (journal::Member), and the methods
// through which other threads use that member. While the node is a standby, this thread passes
// frames from the journal to the Standby object. Once the node is elected as the owner, it passes
// frames from the engine to the journal.
//
// Threading: any thread may call it. Within ClusterListener::OnChanged, only `view` and
// `repair_state` may be called.
// Ownership: the dependencies must outlive this object.

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>

#include "engine/cluster/cluster_view.h"
#include "engine/cluster/replication.h"
#include "engine/cluster/standby.h"
#include "engine/records/frame.h"
#include "journal/member.h"
#include "sluice/env/mutex.h"

namespace sluice::engine {

/// How long an operator's call, or a stop, waits for an unreachable journal.
inline constexpr Duration kJournalWaitMax = absl::Seconds(10);

class MemberThread final : public Replication,
                           private journal::JournalListener,
                           private journal::MemberHost {
 public:
  struct Dependencies {
    journal::PolledJournal& journal;
    const env::Clock& clock;
    env::Random& random;
    ClusterListener& listener;
    const env::SpaceReserve& space_reserve;
  };

  /// `standby` is null if the data is damaged.
  MemberThread(const journal::MemberOptions& options, const Dependencies& dependencies,
               std::unique_ptr<Standby> standby);
  ~MemberThread() { Stop(); }

  /// Starts the thread, and blocks until it is known whether the journal has the last frame of
  /// `data`. The node needs that frame to continue.
  /// Errors: those of ClusterNode::Open.
  Status Start(const journal::LocalData& data);
  void Stop();
  /// Hands the standby over to the caller. A second call returns null.
  /// Requires: the node is elected, or the thread is stopped.
  std::unique_ptr<Standby> TakeStandby();

  [[nodiscard]] ClusterView view() const;
  void AllowClaims();
  void SetSuccessor(std::string address);
  Status RaiseFormat(std::uint32_t format);
  /// Queues `call` for the lane's thread. Returns false if no lane is running.
  bool CallLane(LaneCall call);

  [[nodiscard]] journal::RepairState repair_state() const;
  /// Runs `call` with the locked member, and wakes the thread to send any records that result.
  template <typename Call>
  auto WithMember(Call call) {
    const env::MutexLock lock(mutex_);
    deps_.journal.Wake();
    return call(member_);
  }

  // --- Replication ---
  void OnStarted(Inbox& inbox) override;
  void Send(std::string_view frame) override;
  std::optional<journal::Position> AwaitAccepted(Duration timeout) override;
  void OnSealed() override;
  [[nodiscard]] bool HasLease(Duration passed) const override {
    return ToMicros(passed) < lease_end_us_;
  }
  [[nodiscard]] std::uint32_t format() const override { return format_; }
  [[nodiscard]] Duration linger() const override { return linger_; }
  void OnStopping() override;
  void Leave() override;

 private:
  void Run();
  void ReportFailure();
  void OnAppended(std::uint64_t tag, const StatusOr<journal::Offset>& offset) override;
  void OnRecord(journal::Offset offset, std::string_view record) override;
  void OnReadFailed(const Status& status) override;

  [[nodiscard]] Time TimeOf(std::string_view frame) const override { return TimeOfFrame(frame); }
  Status OnFrame(const journal::Position& position, std::string_view frame) override
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void OnAccepted(journal::Kind kind) override ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void OnFailed(const Status& status) override ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  Status Tick() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  /// Whether this standby has stopped following the journal, because its disk is full.
  [[nodiscard]] bool WaitsForSpace() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Publish() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  [[nodiscard]] Duration Now() const { return deps_.clock.Read().passed; }

  const Dependencies deps_;
  const Duration linger_;
  std::atomic<std::int64_t> lease_end_us_ = INT64_MIN;
  std::atomic<std::uint32_t> format_ = 0;
  std::atomic<bool> is_stopping_ = false;

  env::Mutex mutex_;  // held while a standby writes to its disk
  env::CondVar changed_;
  journal::Member member_ ABSL_GUARDED_BY(mutex_);
  std::unique_ptr<Standby> standby_ ABSL_GUARDED_BY(mutex_);
  Status failure_ ABSL_GUARDED_BY(mutex_);
  bool has_joined_ ABSL_GUARDED_BY(mutex_) = false;  // Start has returned OK
  Inbox* inbox_ ABSL_GUARDED_BY(mutex_) = nullptr;
  /// The position of the frame that was sent, from its acceptance until AwaitAccepted returns it.
  std::optional<journal::Position> accepted_ ABSL_GUARDED_BY(mutex_);
  bool has_unsealed_frames_ ABSL_GUARDED_BY(mutex_) = false;
  int heartbeats_since_frame_ ABSL_GUARDED_BY(mutex_) = 0;
  std::string successor_ ABSL_GUARDED_BY(mutex_);
  bool is_engine_stopping_ ABSL_GUARDED_BY(mutex_) = false;
  bool has_left_ ABSL_GUARDED_BY(mutex_) = false;
  /// Whether the thread should call Member::Watch. Leave cannot make that call itself, because only
  /// the thread that polls the journal may move the journal's reader.
  bool is_watch_due_ ABSL_GUARDED_BY(mutex_) = false;

  mutable env::Mutex view_mutex_;
  ClusterView view_ ABSL_GUARDED_BY(view_mutex_);
  journal::RepairState repair_state_ ABSL_GUARDED_BY(view_mutex_);

  std::thread thread_;
};

}  // namespace sluice::engine
