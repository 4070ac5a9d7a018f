// SPDX-License-Identifier: Apache-2.0
#pragma once

// The thread that runs a node's journal::Member, and the calls by which other threads wait for it.
// Until the node is elected, frames go from here to the standby; then from the engine to here.
//
// Threading: any thread, but not from within ClusterListener::OnChanged, except `view` and
// `repair_state`. Ownership: the dependencies outlive it.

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

/// How long an operator's call, or a stop, waits for a journal that is away.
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
  };

  /// `standby` is null if the data is damaged.
  MemberThread(const journal::MemberOptions& options, const Dependencies& dependencies,
               std::unique_ptr<Standby> standby);
  ~MemberThread() { Stop(); }

  /// Returns when it is known whether the journal continues `data`. Errors: as ClusterNode::Open.
  Status Start(const journal::LocalData& data);
  void Stop();
  /// Null the second time. Requires: the node is elected, or the thread is stopped.
  std::unique_ptr<Standby> TakeStandby();

  [[nodiscard]] ClusterView view() const;
  void AllowClaims();
  void SetSuccessor(std::string address);
  Status RaiseFormat(std::uint32_t format);
  /// False if no lane runs.
  bool CallLane(LaneCall call);

  [[nodiscard]] journal::RepairState repair_state() const;
  /// Runs `call` with the member, and lets it send what that makes due.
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
  void Publish() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  [[nodiscard]] Duration Now() const { return deps_.clock.Read().passed; }

  const Dependencies deps_;
  const Duration linger_;
  std::atomic<std::int64_t> lease_end_us_ = INT64_MIN;
  std::atomic<std::uint32_t> format_ = 0;
  std::atomic<bool> is_stopping_ = false;

  env::Mutex mutex_;  // a standby holds it while it writes
  env::CondVar changed_;
  journal::Member member_ ABSL_GUARDED_BY(mutex_);
  std::unique_ptr<Standby> standby_ ABSL_GUARDED_BY(mutex_);
  Status failure_ ABSL_GUARDED_BY(mutex_);
  bool has_joined_ ABSL_GUARDED_BY(mutex_) = false;  // Start has returned OK
  Inbox* inbox_ ABSL_GUARDED_BY(mutex_) = nullptr;
  std::optional<journal::Position> accepted_ ABSL_GUARDED_BY(mutex_);  // of the frame that was sent
  bool has_unsealed_frames_ ABSL_GUARDED_BY(mutex_) = false;
  int heartbeats_since_frame_ ABSL_GUARDED_BY(mutex_) = 0;
  std::string successor_ ABSL_GUARDED_BY(mutex_);
  bool is_engine_stopping_ ABSL_GUARDED_BY(mutex_) = false;
  bool has_left_ ABSL_GUARDED_BY(mutex_) = false;
  /// Only the thread that polls the journal may move its reader.
  bool is_watch_due_ ABSL_GUARDED_BY(mutex_) = false;

  mutable env::Mutex view_mutex_;
  ClusterView view_ ABSL_GUARDED_BY(view_mutex_);
  journal::RepairState repair_state_ ABSL_GUARDED_BY(view_mutex_);

  std::thread thread_;
};

}  // namespace sluice::engine
