// SPDX-License-Identifier: Apache-2.0
#include "server/backup/schedule.h"

#include <algorithm>

#include "absl/strings/escaping.h"
#include "base/bucket_url.h"
#include "base/hmac.h"
#include "env/thread_name.h"
#include "server/scrubber.h"
#include "server/upkeep.h"

namespace sluice::server {
namespace {

constexpr Duration kDefaultBackupInterval = absl::Hours(24);
constexpr Duration kBackupPollInterval = absl::Seconds(1);
constexpr Duration kBackupRetryMax = absl::Minutes(5);
constexpr Duration kBackupStuckMin = absl::Hours(1);

}  // namespace

void WarnNotRestorable(telemetry::Logger& log, std::string_view reason) {
  log.Warn("cluster_not_restorable",
           {{"reason", reason}, {"effect", "losing the disks of all nodes would lose data"}});
}

ClusterMark BackupSchedule::CurrentMark() const {
  if (context_.membership == nullptr) return {};
  const journal::RepairState state = context_.membership->node().repair_state();
  return {state.cluster_id, state.own.recoveries.count};
}

responses::ClusterBackups BackupSchedule::Describe() const {
  const std::int64_t newest = newest_us_;
  if (newest == 0) return {};
  const Duration age = context_.clock->Now() - FromMicros(newest);
  return {absl::ToDoubleSeconds(age), age < context_.membership->retention()};
}

void BackupSchedule::Start() {
  // The journal must still reach back to a backup while the next one is written, or is retried.
  const Duration retention =
      context_.membership == nullptr ? absl::InfiniteDuration() : context_.membership->retention();
  interval_ = options_.interval.value_or(std::min(kDefaultBackupInterval, retention / 2));
  if (interval_ >= retention) {
    WarnNotRestorable(*context_.host.log,
                      "backup.interval is not shorter than the journal's retention");
  }
  // The key is secret, so the id is derived from it.
  const std::string id = Hmac().Of(std::to_string(context_.engine->identity_key()), {"backups"});
  const auto make = BucketUrl::IsMeant(options_.to) ? MakeBucketTarget : MakeFolderTarget;
  target_ = make({context_, "sluice-" + absl::BytesToHexString(id.substr(0, 4)), is_stopping_});
  thread_.Post([this] {
    env::LowerThreadPriority();
    Poll();
  });
}

void BackupSchedule::Stop() {
  is_stopping_ = true;
  thread_.Stop();
}

bool BackupSchedule::has_failed() const {
  return has_failed_ || std::chrono::steady_clock::now() > stuck_at_.load();
}

void BackupSchedule::Poll() {
  if (is_stopping_) return;
  const Time now = context_.clock->Now();
  const bool was_clock_set_back = due_ > now + interval_;
  if (now >= due_ || was_clock_set_back) {
    stuck_at_ = env::After(std::chrono::steady_clock::now(), std::max(interval_, kBackupStuckMin));
    const StatusOr<Time> next = WriteIfDue(now);
    stuck_at_ = env::MonotonicTime::max();
    due_ = next.value_or(context_.clock->Now() + std::min(interval_, kBackupRetryMax));
    if (is_stopping_) return;
    // A backup without the keys is better than none, so their loss raises only the other alert.
    const bool may_be_damaged = absl::IsDataLoss(next.status()) || !CheckKeyFile(context_).ok();
    if (may_be_damaged && context_.scrubber != nullptr) context_.scrubber->CheckSoon();
    if (!next.ok()) {
      context_.host.log->Error("backup_failed",
                               {{"dir", options_.to}, {"reason", Message(next.status())}});
    }
    has_failed_ = !next.ok();
  }
  const bool is_restorable = context_.membership == nullptr || Describe().restorable;
  if (std::exchange(was_restorable_, is_restorable) && !is_restorable) {
    WarnNotRestorable(*context_.host.log, "no backup is younger than the journal's retention");
  }
  thread_.PostAfter(kBackupPollInterval, [this] { Poll(); });
}

StatusOr<Time> BackupSchedule::WriteIfDue(Time now) {
  const ClusterMark mark = CurrentMark();
  const StatusOr<std::optional<Time>> found = target_->FindNewest(mark, now);
  std::optional<Time> newest = found.value_or(std::nullopt);
  newest_us_ = newest ? ToMicros(*newest) : 0;
  SLUICE_RETURN_IF_ERROR(found.status());
  if (!newest || *newest + interval_ <= now) {
    SLUICE_ASSIGN_OR_RETURN(const std::string place, target_->Write(mark, now));
    newest = now;
    newest_us_ = ToMicros(now);
    on_written_();
    context_.host.log->Info("backup_written", {{"dir", place}});
  }
  SLUICE_RETURN_IF_ERROR(target_->Prune(now));
  return std::min(*newest + interval_, now + target_->check_interval());
}

}  // namespace sluice::server
