// SPDX-License-Identifier: Apache-2.0
#pragma once

// The thread that runs a node's journal::Member, and the calls by which other threads wait for it.
// Until the node is elected, frames go from here to the standby; then from the engine to here.
//
// Threading: any thread, but not from within the listener, except `view`.
// Ownership: the dependencies outlive it.

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <thread>

#include "engine/cluster_view.h"
#include "engine/replication.h"
#include "engine/standby.h"
#include "journal/member.h"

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

  MemberThread(const journal::MemberOptions& options, const Dependencies& dependencies,
               std::unique_ptr<Standby> standby);
  ~MemberThread() { Stop(); }

  /// Returns when the journal is known to continue `data`. Errors: as ClusterNode::Open.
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

  // --- Replication ---
  void OnStarted(Inbox& inbox) override;
  void Send(std::string_view frame) override;
  journal::Position AwaitAccepted() override;
  [[nodiscard]] bool HasLease(Duration passed) const override {
    return ToMicros(passed) < lease_end_us_;
  }
  [[nodiscard]] std::uint32_t format() const override { return format_; }
  [[nodiscard]] Duration linger() const override { return linger_; }
  void OnStopping() override;
  void Leave() override;

 private:
  void Run();
  void OnAppended(std::uint64_t tag, const StatusOr<journal::Offset>& offset) override;
  void OnRecord(journal::Offset offset, std::string_view record) override;
  void OnReadFailed(const Status& status) override;

  // Require mutex_.
  Status OnFrame(std::string_view frame) override;
  void OnAccepted(journal::Kind kind) override;
  void OnFailed(const Status& status) override;
  Status Tick();
  void Publish();

  [[nodiscard]] Duration Now() const { return deps_.clock.Read().passed; }

  const Dependencies deps_;
  const Duration linger_;
  std::atomic<std::int64_t> lease_end_us_ = INT64_MIN;
  std::atomic<std::uint32_t> format_ = 0;
  std::atomic<bool> is_stopping_ = false;

  std::mutex mutex_;  // guards the ones below; a standby holds it while it writes
  std::condition_variable changed_;
  journal::Member member_;
  std::unique_ptr<Standby> standby_;
  Status failure_;
  bool has_joined_ = false;  // Start has returned OK
  Inbox* inbox_ = nullptr;
  std::optional<journal::Position> accepted_;  // of the frame that was sent
  int heartbeats_since_frame_ = 0;
  std::string successor_;
  bool is_engine_stopping_ = false;
  bool has_left_ = false;

  mutable std::mutex view_mutex_;  // guards the one below
  ClusterView view_;

  std::thread thread_;
};

}  // namespace sluice::engine
