// SPDX-License-Identifier: Apache-2.0
#include "server/shard_member.h"

#include <chrono>
#include <utility>
#include <variant>
#include <vector>

#include "admin/shards/shard_check.h"
#include "config/engine_call.h"
#include "sluice/env/system.h"

namespace sluice::server {
namespace {

using shards::ShardState;

/// The start waits this long for the first responses, so that calls can be forwarded at once.
constexpr Duration kFirstReportsWait = absl::Seconds(1);
/// Shards start and reload at slightly different times, which is not worth a warning.
constexpr Duration kProblemGrace = absl::Seconds(2);
constexpr Duration kListRetryInterval = absl::Seconds(5);
constexpr Duration kSaveRetryInterval = absl::Seconds(1);

/// Adds the names of all resources in the engine. The reply is durable, so are their deletions.
Status AddResourceNames(engine::Engine& engine, std::vector<std::string>* names) {
  for (engine::Command& listing : admin::ResourceListings()) {
    SLUICE_ASSIGN_OR_RETURN(const engine::Result result,
                            config::Call(engine, std::move(listing), config::kDeclarationWaitMax));
    admin::AddResourceNames(result, names);
  }
  return {};
}

front::sharding::ShardLinks::Options WithListener(front::sharding::ShardLinks::Options options,
                                                  std::function<void()> on_change) {
  options.on_change = std::move(on_change);
  return options;
}

}  // namespace

ShardMember::ShardMember(std::string shard, shards::ShardList list, Dependencies dependencies)
    : parts_(std::move(dependencies)),
      configured_(list),
      ownership_(std::move(shard), std::move(list)),
      engine_(parts_.engine, &ownership_),
      links_(WithListener(parts_.links, [this] { ScheduleReview(); }), parts_.loop),
      router_({&ownership_, &links_, parts_.worker, parts_.clock, parts_.is_ready}),
      api_(&ownership_, &router_, {&links_, parts_.worker}),
      keys_(&ownership_, {&links_, parts_.worker}) {}

std::optional<Failure> ShardMember::Open() {
  const env::MutexLock lock(mutex_);
  const StatusOr<std::optional<ShardState>> stored = parts_.store.Load();
  if (!stored.ok()) return DataFailure(stored.status());
  const std::string shard = state()->shard;
  ShardState current =
      stored->value_or(ShardState{.shard = shard, .instance = env::SystemRandom().Bits()});
  if (const Status named = shards::CheckName(current, shard); !named.ok())
    return SettingsFailure(named);
  const bool is_node = parts_.store.node != nullptr;
  if (stored->has_value()) {
    // A new cluster moves the state from the file of its first node to the journal.
    const Status saved = is_node ? parts_.store.Save(current) : Status();
    if (!saved.ok()) return DataFailure(saved);
    Use(current);
  } else if (is_node) {
    std::vector<std::string> held;
    if (const Status read = AddResourceNames(*parts_.engine, &held); !read.ok())
      return DataFailure(read);
    if (!held.empty()) {
      current.list = {.version = 0, .shards = {{shard, configured_.Find(shard)->addresses, {}}}};
      current.is_confirmed = true;
      Use(current);
    }
  }
  const Status status = AdoptConfigured(current);
  if (!status.ok() && current.list.shards.empty()) return SettingsFailure(status);
  ReportRefusal(status);
  ownership_.Activate();
  ScheduleReview();
  return std::nullopt;
}

void ShardMember::Start() {
  env::MutexLock lock(mutex_);
  links_.Follow(state()->list);
  links_.AwaitReports(kFirstReportsWait);
  is_started_ = true;
  lock.Unlock();
  Review();
  keys_.Start();
  RetryRefusedList();
}

// The resource that stands in the way may be deleted at any time.
void ShardMember::RetryRefusedList() {
  thread_.PostAfter(kListRetryInterval, [this] {
    RetryRefusedList();
    const env::MutexLock lock(mutex_);
    if (refusal_.ok() || !parts_.is_ready()) return;
    if (const Status status = AdoptConfigured(*state()); status != refusal_) ReportRefusal(status);
    ScheduleReview();
  });
}

void ShardMember::Load(shards::ShardList list) {
  const env::MutexLock lock(mutex_);
  configured_ = std::move(list);
  if (!ownership_.is_active()) return;
  ReportRefusal(AdoptConfigured(*state()));
  ScheduleReview();
}

void ShardMember::Stop() {
  keys_.Stop();
  thread_.Stop();
}

Status ShardMember::AdoptConfigured(const ShardState& current) {
  SLUICE_ASSIGN_OR_RETURN(const ShardState next, shards::WithList(current, configured_));
  const shards::StatePtr before = state();
  std::vector<std::string> held = ownership_.BeginRelease(next.list);
  Status status = AddResourceNames(*parts_.engine, &held);
  if (status.ok()) status = shards::CheckKept(next.list, next.shard, held);
  if (!status.ok() || next == current) {
    ownership_.Set(before);
    return status;
  }
  // After an error the list may still have been stored, so the release must not end.
  SLUICE_RETURN_IF_ERROR(parts_.store.Save(next));
  Use(next);
  parts_.log->Info("shard_list_adopted", {{"version", next.list.version}});
  return {};
}

void ShardMember::ReportRefusal(const Status& status) {
  refusal_ = status;
  router_.SetRefusal(std::string(Message(status)));
  if (status.ok()) return;
  parts_.log->Error("shard_list_refused",
                    {{"reason", Message(status)}, {"version_in_use", state()->list.version}});
}

void ShardMember::Use(const ShardState& state) {
  // The links first: a call that is routed by the new list needs the nodes of its new shards.
  if (is_started_) links_.Follow(state.list);
  ownership_.Set(std::make_shared<const ShardState>(state));
  engine_.OnStateChanged();
  parts_.readiness->SetShardWaiting(!state.has_resources());
}

void ShardMember::ScheduleReview() {
  if (!is_review_due_.exchange(true)) thread_.Post([this] { Review(); });
}

void ShardMember::Review() {
  const env::MutexLock lock(mutex_);
  is_review_due_ = false;
  if (!is_started_) return;
  const std::vector<shards::NodeReport> reports = links_.Reports();
  const shards::StatePtr own = state();
  if (!ownership_.is_active()) {
    for (const shards::NodeReport& report : reports) {
      if (report.shard != own->shard || report.state == nullptr) continue;
      if (*report.state != *own) Use(*report.state);
    }
    return;
  }
  LogProblems(reports);
  LogNewInstances(reports);
  const ShardState next = shards::WithReports(*own, reports);
  if (next == *own) return;
  if (!next.is_confirmed) {
    Use(next);  // stops serving, whether or not it can be stored
    parts_.log->Error("shard_list_outdated",
                      {{"reason", Message(shards::CheckCurrent(next, reports))},
                       {"effect", "this shard refuses calls until it has the current shard list"}});
  }
  if (const Status status = parts_.store.Save(next); !status.ok()) {
    parts_.log->Error("shard_state_not_stored", {{"reason", Message(status)}});
    return thread_.PostAfter(kSaveRetryInterval, [this] { ScheduleReview(); });
  }
  if (!next.is_confirmed) return;
  parts_.declare(next, *parts_.engine);
  Use(next);
  parts_.log->Info("shard_list_confirmed", {{"version", next.list.version}});
}

void ShardMember::LogNewInstances(const std::vector<shards::NodeReport>& reports) {
  for (const shards::NodeReport& report : reports) {
    if (report.state == nullptr || report.state->list.version == 0) continue;
    const std::uint64_t before = std::exchange(instances_[report.address], report.state->instance);
    if (before == 0 || before == report.state->instance) continue;
    parts_.log->Warn(
        "shard_data_replaced",
        {{"shard", report.shard}, {"reason", "it has started on an empty disk or on a backup"}});
  }
}

void ShardMember::LogProblems(const std::vector<shards::NodeReport>& reports) {
  const shards::StatePtr own = state();
  const env::MonotonicTime now = std::chrono::steady_clock::now();
  for (const shards::Shard& shard : own->list.shards) {
    const Status problem = shards::CheckAgreement(*own, shard.name, reports);
    if (problem.ok()) {
      const auto ended = problems_.extract(shard.name);
      if (ended && !ended.mapped().logged.ok())
        parts_.log->Info("shard_agrees", {{"shard", shard.name}});
      continue;
    }
    const auto [known, is_new] =
        problems_.try_emplace(shard.name, Problem{env::After(now, kProblemGrace)});
    if (is_new) thread_.PostAt(known->second.log_at, [this] { ScheduleReview(); });
    if (now >= known->second.log_at && std::exchange(known->second.logged, problem) != problem) {
      parts_.log->Warn("shard_problem", {{"shard", shard.name}, {"reason", Message(problem)}});
    }
  }
}

}  // namespace sluice::server
