// SPDX-License-Identifier: Apache-2.0
#include "server/backup/schedule.h"

#include <algorithm>
#include <future>

#include "absl/strings/escaping.h"
#include "base/bucket_url.h"
#include "base/hmac.h"
#include "base/value_text.h"
#include "env/sleep.h"
#include "env/thread_name.h"
#include "server/backup/archive.h"
#include "server/backup/generation.h"
#include "server/backup/outdated_data.h"
#include "server/scrubber.h"
#include "server/upkeep.h"

namespace sluice::server {
namespace {

constexpr Duration kDefaultBackupInterval = absl::Hours(24);
/// The default for a bucket outside a cluster, where a lost disk costs all work since the last
/// backup. A bucket gets only what has changed, so frequent backups are cheap.
constexpr Duration kSingleServerBucketInterval = absl::Minutes(1);
constexpr Duration kBackupPollInterval = absl::Seconds(1);
constexpr Duration kBackupRetryMax = absl::Minutes(5);
constexpr Duration kRecordRetry = absl::Seconds(3);
constexpr Duration kBackupStuckMin = absl::Hours(1);
/// On a disk that remains, the last backup gets `shutdown_grace`, but at least this long.
constexpr Duration kLastBackupLimitMin = absl::Seconds(5);
/// It is well below the ten seconds after which Docker kills a container.
constexpr Duration kLastBackupSlowAfter = absl::Seconds(3);

}  // namespace

void WarnNotRestorable(telemetry::Logger& log, std::string_view reason) {
  log.Warn("cluster_not_restorable",
           {{"reason", reason}, {"effect", "losing the disks of all nodes would lose data"}});
}

void WarnOfBackupFolder(const std::string& to, const env::FileSystem& files,
                        telemetry::Logger& log) {
  if (to.empty() || BucketUrl::IsMeant(to)) return;
  const auto warn = [&](std::string_view reason) {
    log.Warn("backup_folder_suspect", {{"dir", to}, {"reason", reason}});
  };
  const std::string parent = env::ParentPath(to.substr(0, to.find_last_not_of('/') + 1));
  if (to.starts_with("s3:") || to.starts_with("gs:")) {
    warn("it is treated as a local folder; the URL of a bucket begins with s3:// or gs://");
  } else if (const auto stat = files.Stat(to); stat.ok() && !stat->is_directory) {
    warn("it is a file, so backups will fail");
  } else if (absl::IsNotFound(files.Stat(parent).status())) {
    warn("its parent does not exist, so backups will fail");
  }
}

BackupSchedule::BackupSchedule(const Context& context, std::function<void()> on_written)
    : context_(context),
      on_written_(std::move(on_written)),
      takeover_(options_.restore_if_empty ? std::make_unique<Takeover>(context) : nullptr) {}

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
  const bool is_bucket = BucketUrl::IsMeant(options_.to);
  interval_ = options_.interval.value_or(is_bucket && context_.membership == nullptr
                                             ? kSingleServerBucketInterval
                                             : std::min(kDefaultBackupInterval, retention / 2));
  if (interval_ >= retention) {
    WarnNotRestorable(*context_.host.log,
                      "backup.interval is not shorter than the journal's retention");
  }
  // The key is secret, so the id is derived from it.
  const std::string id = Hmac().Of(std::to_string(context_.engine->identity_key()), {"backups"});
  const auto make = is_bucket ? MakeBucketTarget : MakeFolderTarget;
  series_ = "sluice-" + absl::BytesToHexString(id.substr(0, 4));
  target_ = make({context_, series_, [this] { return CheckRunning(); }, RequestOptions(),
                  [this] { return last_began_.has_value(); }, takeover_.get()});
  thread_.Post([this] {
    env::LowerThreadPriority();
    WarnOfBackupFolder(options_.to, *context_.host.files, *context_.host.log);
    Poll();
  });
  is_started_ = true;
}

Status BackupSchedule::TakeOverAndStart() {
  SLUICE_RETURN_IF_ERROR(takeover_->Record(RequestOptions()));
  context_.host.log->Info("backups_started", {{"reason", "a client has changed the data"}});
  Start();
  return {};
}

Status BackupSchedule::LookForOtherData() {
  const config::ServerOptions& server = context_.options;
  const bool is_new_data = empty_start_.is_undecided();
  if (server.cluster.is_on()) return {};  // a cluster has checks of its own
  SLUICE_ASSIGN_OR_RETURN(const BackupArchive archive,
                          BackupArchive::Open(*context_.host.files, options_.to, RequestOptions()));
  SLUICE_ASSIGN_OR_RETURN(std::vector<StoredBackup> others, archive.List());
  if (const auto newer = FindNewerBackup(*context_.host.files, server.data_dir, others)) {
    context_.host.log->Warn(
        "data_outdated",
        {{"newer_backup", newer->place},
         {"effect", "this server lacks the work that another copy of it has accepted"},
         {"advice", "unless that copy was a test, stop this server and restore its backup"}});
  }
  // Older data is suspect of being the wrong data only until its first backup.
  if (!is_new_data && (server.shard.is_on() || LastBackupTime(context_))) return {};
  const auto is_own = [this](const StoredBackup& each) { return each.series.starts_with(series_); };
  if (std::erase_if(others, is_own) > 0 && !is_new_data) return {};
  // Shards usually share the place.
  std::erase_if(others, [&server](const StoredBackup& each) {
    const std::string shard = BackupWriter::Of(each.series).shard;
    return server.shard.is_on() && !shard.empty() && shard != server.shard.name;
  });
  if (is_new_data) empty_start_.Decide(/*is_beside_backups=*/!others.empty());
  if (others.empty()) return {};
  context_.host.log->Warn(
      "backups_of_other_data",
      {{"newest", std::ranges::max(others, {}, &StoredBackup::time).place},
       {"advice", "if this server has lost its disk, stop it and run `sluice restore`"}});
  return {};
}

StatusOr<std::string> BackupSchedule::WriteNow() {
  if (!is_started_) {
    return FailedPrecondition("backups are held, because hold_deliveries is set; {}",
                              context_.has_restored ? "nothing has changed since the restore"
                                                    : "restart without it to make backups");
  }
  StatusOr<std::string> place = Unavailable("the server is stopping");
  std::promise<void> end;  // broken when the job is destroyed, whether or not it has run
  const std::future<void> ended = end.get_future();
  thread_.Post([this, &place, end = std::move(end)] { place = RunRound(/*is_requested=*/true); });
  ended.wait();
  return place;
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
  if (now >= due_ || was_clock_set_back)
    IgnoreError(RunRound(/*is_requested=*/false).status(), "it is logged and retried");
  if (is_stopping_) return;
  const bool is_restorable = context_.membership == nullptr || Describe().restorable;
  if (std::exchange(was_restorable_, is_restorable) && !is_restorable) {
    WarnNotRestorable(*context_.host.log, "no backup is younger than the journal's retention");
  }
  thread_.PostAfter(kBackupPollInterval, [this] { Poll(); });
}

StatusOr<std::string> BackupSchedule::RunRound(bool is_requested) {
  stuck_at_ = env::After(std::chrono::steady_clock::now(), std::max(interval_, kBackupStuckMin));
  StatusOr<std::string> place = WriteIfDue(context_.clock->Now(), is_requested);
  stuck_at_ = env::MonotonicTime::max();
  if (is_stopping_) return place;
  // A backup without the keys is better than none, so their loss raises only the other alert.
  const bool may_be_damaged = absl::IsDataLoss(place.status()) || !CheckKeyFile(context_).ok();
  if (may_be_damaged && context_.scrubber != nullptr) context_.scrubber->CheckSoon();
  if (!place.ok()) {
    // Without the takeover's record, the loss of this disk would go unreported.
    const bool is_urgent = takeover_ != nullptr && !takeover_->is_recorded();
    due_ = context_.clock->Now() + std::min(interval_, is_urgent ? kRecordRetry : kBackupRetryMax);
    context_.host.log->Error("backup_failed",
                             {{"dir", options_.to}, {"reason", Message(place.status())}});
  }
  has_failed_ = !place.ok();
  return place;
}

StatusOr<std::string> BackupSchedule::WriteIfDue(Time now, bool is_requested) {
  if (takeover_ != nullptr) SLUICE_RETURN_IF_ERROR(takeover_->Record(RequestOptions()));
  const ClusterMark mark = CurrentMark();
  const StatusOr<std::optional<Time>> found = target_->FindNewest(mark, now);
  std::optional<Time> newest = found.value_or(std::nullopt);
  newest_us_ = newest ? ToMicros(*newest) : 0;
  SLUICE_RETURN_IF_ERROR(found.status());
  if (newest) backed_up_until_ = newest;
  if (!has_looked_for_other_data_) has_looked_for_other_data_ = LookForOtherData().ok();
  std::string place;
  if (is_requested || !newest || *newest + interval_ <= now) {
    SLUICE_ASSIGN_OR_RETURN(place, Write(mark, now));
    newest = now;
  }
  RemoveOld();
  due_ = std::min(*newest + interval_, now + target_->check_interval());
  return place;
}

StatusOr<std::string> BackupSchedule::Write(const ClusterMark& mark, Time now) {
  SLUICE_ASSIGN_OR_RETURN(std::string place, target_->Write(mark, now));
  newest_us_ = ToMicros(now);
  backed_up_until_ = now;
  on_written_();
  context_.host.log->Info("backup_written", {{"dir", place}});
  return place;
}

void BackupSchedule::RemoveOld() {
  Status status = target_->Prune();
  if (takeover_ != nullptr) status.Update(takeover_->RemoveEarlier(RequestOptions()));
  if (is_stopping_) return;
  // Under a retention policy every round fails, so only the first is logged.
  if (has_removal_failed_.exchange(!status.ok()) || status.ok()) return;
  context_.host.log->Warn(
      "backup_removal_failed",
      {{"dir", options_.to},
       {"reason", Message(status)},
       {"effect", "new backups are written, and old ones stay until they can be removed"}});
}

Status BackupSchedule::WriteLast() {
  last_began_ = std::chrono::steady_clock::now();
  const bool is_disposable = is_started_ && options_.restore_if_empty;
  if (!is_disposable) last_limit_ = std::max(context_.options.shutdown_grace, kLastBackupLimitMin);
  if (!is_started_ && takeover_ != nullptr)
    IgnoreError(takeover_->Withdraw(RequestOptions()), "at worst, it causes a false alert");
  if (!is_started_ || !BucketUrl::IsMeant(options_.to)) return {};
  Status status = TryLast();
  if (status.ok()) return status;
  const std::string reason =
      CheckRunning().ok() ? std::string(Message(status))
                          : fmt::format("the bucket has not accepted the backup within {} ({})",
                                        DurationText(last_limit_), Message(status));
  context_.host.log->Error(
      "last_backup_failed",
      {{"dir", options_.to},
       {"reason", reason},
       {"effect", WhatIsNotBackedUp()},
       {"advice", "keep the data directory, and start the server on it before any replacement"}});
  return WithMessage(status,
                     fmt::format("the last backup failed, so {}: {}", WhatIsNotBackedUp(), reason));
}

// It removes nothing, since that could only delay the stop.
Status BackupSchedule::TryLast() {
  if (takeover_ != nullptr) SLUICE_RETURN_IF_ERROR(takeover_->Record(RequestOptions()));
  const Time now = context_.clock->Now();
  SLUICE_ASSIGN_OR_RETURN(const std::optional<Time> newest, target_->FindNewest({}, now));
  if (newest) backed_up_until_ = newest;
  return Write({}, now).status();
}

Status BackupSchedule::CheckRunning() {
  bool may_run = !is_stopping_;
  if (last_began_) {
    const Duration spent = absl::FromChrono(std::chrono::steady_clock::now() - *last_began_);
    if (spent > kLastBackupSlowAfter) WarnOfSlowLast("the upload has not finished yet");
    may_run = spent < last_limit_;
  }
  return may_run ? Status() : Unavailable("the server is stopping");
}

// No later backup can make up for the last one, so its requests are retried until it is cancelled.
BucketOptions BackupSchedule::RequestOptions() {
  return {.is_cancelled = [this] { return !CheckRunning().ok(); },
          .on_retry = [this](const Status& error) { WarnOfSlowLast(Message(error)); },
          .keeps_trying = [this](Duration) { return last_began_.has_value(); },
          .open = context_.host.open_bucket};
}

// Without a time limit, a service manager may kill the process before it can log a failure.
void BackupSchedule::WarnOfSlowLast(std::string_view reason) {
  if (!last_began_ || last_limit_ != absl::InfiniteDuration()) return;
  if (has_warned_of_slow_last_.exchange(true)) return;
  context_.host.log->Warn(
      "last_backup_slow",
      {{"dir", options_.to},
       {"reason", reason},
       {"effect", "the server keeps trying until its service manager or a second signal ends it"},
       {"until_it_ends", WhatIsNotBackedUp()}});
}

std::string BackupSchedule::WhatIsNotBackedUp() const {
  return fmt::format("the work that was accepted or finished since {} is only in {}",
                     backed_up_until_ ? TimeText(*backed_up_until_)
                                      : "the last backup of an earlier run, if there is one,",
                     context_.options.data_dir);
}

}  // namespace sluice::server
