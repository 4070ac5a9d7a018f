// SPDX-License-Identifier: Apache-2.0
#include "engine/cluster/cluster_node.h"

#include <algorithm>
#include <atomic>
#include <future>
#include <map>
#include <utility>

#include "engine/cluster/member_thread.h"
#include "engine/lane/lane.h"
#include "engine/records/cluster_records.h"
#include "engine/recovery/backup.h"
#include "engine/threads/threaded_engine.h"
#include "env/sleep.h"
#include "sluice/env/mutex.h"

namespace sluice::engine {
namespace {

constexpr Duration kLastRequestsWait = absl::Seconds(1);
/// The time that a request gets if it began shortly before the end of the grace period.
constexpr Duration kLateRequestsWait = absl::Seconds(6);

Options OptionsOfNode(Options options) {
  options.log.durability = log::Durability::kOs;
  options.seal_after_idle = kReplicaSyncInterval;
  return options;
}

class ThreadedNode final : public ClusterNode {
 public:
  ThreadedNode(const Options& options, Dependencies dependencies)
      : options_(OptionsOfNode(options)), deps_(std::move(dependencies)) {}

  ~ThreadedNode() override {
    if (member_ == nullptr) return;
    is_backup_cancelled_ = true;
    const env::MutexLock lock(backup_mutex_);
    member_->Stop();
    std::unique_ptr<Standby> standby = member_->TakeStandby();
    if (standby == nullptr || !standby->Sync().ok()) return;
    standby.reset();
    IgnoreError(store_->Flush(), "it only shortens the next start");
  }

  Status Start(const journal::MemberOptions& member, log::RecoveryReport* report) {
    std::unique_ptr<Standby> standby;
    StatusOr<journal::LocalData> data = OpenData(report, &standby);
    if (absl::IsDataLoss(data.status()) && deps_.cluster_id != 0) {
      data = journal::LocalData{
          .is_empty = false, .position = {.cluster_id = deps_.cluster_id}, .damage = data.status()};
    }
    SLUICE_RETURN_IF_ERROR(data.status());
    member_ = std::make_unique<MemberThread>(
        member,
        MemberThread::Dependencies{*deps_.journal, *deps_.engine.clock, *deps_.random,
                                   *deps_.listener, *options_.log.space_reserve},
        std::move(standby));
    return member_->Start(*data);
  }

  ClusterView view() const override { return member_->view(); }

  void AllowClaims() override { member_->AllowClaims(); }

  journal::RepairState repair_state() const override { return member_->repair_state(); }
  journal::LocalData data() const override {
    return member_->WithMember([](const auto& member) { return member.data(); });
  }
  void Announce(std::string activity, std::string grant) override {
    member_->WithMember(
        [&](auto& member) { member.Announce(std::move(activity), std::move(grant)); });
  }
  bool TakeGrant(const std::string& grant) override {
    return member_->WithMember([&](auto& member) { return member.TakeGrant(grant); });
  }
  StatusOr<std::uint64_t> Recover(std::string_view from) override {
    return member_->WithMember([&](auto& member) { return member.Recover(from); });
  }

  Status Backup(const std::string& dir, bool is_staged) override {
    if (view().replica_state == journal::ReplicaState::kNeedsCopy) {
      return FailedPrecondition("this node has no current data: back up another one");
    }
    const env::MutexLock lock(backup_mutex_);
    if (is_backup_cancelled_) return Unavailable("this node is taking over: try again");
    return WriteBackup({.files = *deps_.engine.files,
                        .log_dir = deps_.engine.log_dir,
                        .log = *log_,
                        .store = *store_,
                        .others = deps_.engine.backup_files,
                        .sync_log = [] {},  // the store has no frame that is not synced
                        .free_bytes_reserve = options_.free_bytes_reserve,
                        .is_stopping = is_backup_cancelled_,
                        .is_staged = is_staged},
                       dir);
  }

  StatusOr<std::unique_ptr<Engine>> TakeOver() override {
    is_backup_cancelled_ = true;
    SLUICE_ASSIGN_OR_RETURN(const Recovered recovered, member_->TakeStandby()->Finish());
    return StartEngine(options_, deps_.engine, store_, recovered, member_.get());
  }

  void PrepareHandOver(std::string successor, Duration grace) override {
    member_->SetSuccessor(std::move(successor));
    const Duration end = Now() + grace;
    const auto has_no_awaited = [this] {
      return !AskLane([](Lane& lane, const Promise& promise) {
        promise->set_value(lane.HasAwaitedRequests());
      });
    };
    const auto await_younger_than = [this](Duration age) {
      env::PollUntil(age, [&] {
        return !AskLane([age](Lane& lane, const Promise& promise) {
          promise->set_value(lane.HasRequestsYoungerThan(age));
        });
      });
    };
    // A receiver that was quick may turn slow, and is then waited for like the others.
    do {
      member_->CallLane({[](Lane& lane) { lane.WindDown(/*sends_quick=*/true); }});
      env::PollUntil(end - Now(), has_no_awaited);
      member_->CallLane({[](Lane& lane) { lane.WindDown(/*sends_quick=*/false); }});
      await_younger_than(std::min(grace, kLastRequestsWait));
    } while (Now() < end && !has_no_awaited());
    await_younger_than(std::min(grace, kLateRequestsWait));
  }

  Status RaiseFormat(std::uint32_t format) override { return member_->RaiseFormat(format); }

  StatusOr<std::string> ReadShared(std::string_view name) override {
    const std::string key = SharedValueKey(name);
    const env::MutexLock lock(shared_mutex_);
    if (const auto found = written_.find(key); found != written_.end()) return found->second;
    if (store_ == nullptr) return Unavailable("the data of this node is damaged");
    return ReadSharedValue(*store_, name);
  }

  Status WriteShared(std::string_view name, std::string value) override {
    const std::string key = SharedValueKey(name);
    const env::MutexLock lock(shared_mutex_);
    const bool is_durable = AskLane([key, value](Lane& lane, const Promise& promise) {
      lane.PutRecord(key, value, [promise] { promise->set_value(true); });
    });
    if (!is_durable) return Unavailable("{} could not be written to the journal", name);
    written_[key] = std::move(value);
    return absl::OkStatus();
  }

 private:
  using Promise = std::shared_ptr<std::promise<bool>>;

  [[nodiscard]] Duration Now() const { return deps_.engine.clock->Read().passed; }

  StatusOr<journal::LocalData> OpenData(log::RecoveryReport* report,
                                        std::unique_ptr<Standby>* standby) {
    SLUICE_RETURN_IF_ERROR(deps_.damage);
    SLUICE_ASSIGN_OR_RETURN(Recovered recovered, RecoverData(options_, deps_.engine, report));
    SLUICE_ASSIGN_OR_RETURN(journal::LocalData data, ReadLocalData(*deps_.engine.store));
    store_ = std::move(deps_.engine.store);
    if (!data.is_empty && data.position.is_beginning()) {
      store::Batch batch;
      for (const std::string& name : deps_.outdated_when_alone) batch.Delete(SharedValueKey(name));
      SLUICE_RETURN_IF_ERROR(store_->Apply(batch));
    }
    log_ = recovered.log;
    *standby = std::make_unique<Standby>(options_, EraserOptionsOf(options_, deps_.engine),
                                         std::move(recovered), *store_, Now());
    return data;
  }

  /// Runs `call` on the lane. False also if it does not complete in time.
  template <typename Question>
  bool AskLane(Question call) {
    const auto promise = std::make_shared<std::promise<bool>>();
    std::future<bool> result = promise->get_future();
    return member_->CallLane({[call, promise](Lane& lane) { call(lane, promise); }}) &&
           result.wait_for(absl::ToChronoSeconds(kJournalWaitMax)) == std::future_status::ready &&
           result.get();
  }

  const Options options_;
  Dependencies deps_;
  std::shared_ptr<store::Store> store_;  // these two are shared with the engine
  std::shared_ptr<log::Log> log_;
  std::unique_ptr<MemberThread> member_;

  env::Mutex backup_mutex_;  // held while a backup is written
  std::atomic<bool> is_backup_cancelled_ = false;
  env::Mutex shared_mutex_;
  std::map<std::string, std::string> written_
      ABSL_GUARDED_BY(shared_mutex_);  // the store may not have them yet
};

}  // namespace

StatusOr<std::unique_ptr<ClusterNode>> ClusterNode::Open(const journal::MemberOptions& member,
                                                         const Options& options,
                                                         Dependencies dependencies,
                                                         log::RecoveryReport* report) {
  auto node = std::make_unique<ThreadedNode>(options, std::move(dependencies));
  SLUICE_RETURN_IF_ERROR(node->Start(member, report));
  return std::unique_ptr<ClusterNode>(std::move(node));
}

StatusOr<std::unique_ptr<Engine>> OpenDetached(
    const Options& options, Engine::Dependencies dependencies, log::RecoveryReport* report,
    const std::function<Status(const store::Store&)>& on_detach) {
  SLUICE_ASSIGN_OR_RETURN(const Recovered recovered, RecoverData(options, dependencies, report));
  std::shared_ptr<store::Store> store = std::move(dependencies.store);
  SLUICE_ASSIGN_OR_RETURN(const journal::LocalData data, ReadLocalData(*store));
  if (!data.position.is_beginning()) SLUICE_RETURN_IF_ERROR(on_detach(*store));
  return StartEngine(options, dependencies, std::move(store), recovered, nullptr);
}

}  // namespace sluice::engine
