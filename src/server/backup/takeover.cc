// SPDX-License-Identifier: Apache-2.0
#include "server/backup/takeover.h"

#include <absl/strings/str_split.h>

#include <algorithm>

#include "base/sha256.h"
#include "base/text.h"
#include "base/value_text.h"
#include "server/backup/generation.h"
#include "server/parts.h"
#include "sluice/env/system.h"
#include "sluice/status.h"

namespace sluice::server {
namespace {

constexpr char kTakeoversFolder[] = "takeovers/";
constexpr char kTakeoverTimeFormat[] = "%E4Y%m%dT%H%M%E6SZ";
constexpr char kTakeoverFileName[] = "takeover";
constexpr std::uint64_t kTakeoverFileBytesMax = 4096;
constexpr Duration kLossReportSpan = absl::Hours(24);

/// Returns the records in the order of their numbers.
StatusOr<std::vector<TakeoverName>> ListTakeovers(Bucket& bucket) {
  SLUICE_ASSIGN_OR_RETURN(const Bucket::Listing listing, bucket.List(kTakeoversFolder));
  std::vector<TakeoverName> records;
  for (const auto& [name, object] : listing.objects) {
    if (const auto parsed = TakeoverName::Parse(name)) records.push_back(*parsed);
  }
  return records;
}

}  // namespace

std::optional<TakeoverName> TakeoverName::Parse(std::string_view name) {
  const std::vector<std::string> words = absl::StrSplit(std::string(name), '-');
  if (words.size() != 3) return std::nullopt;
  TakeoverName parsed{ParseNumber<std::uint64_t>(words[0]).value_or(0), {}, words[2]};
  const bool is_valid = absl::ParseTime(kTakeoverTimeFormat, words[1], &parsed.time, nullptr) &&
                        parsed.ToString() == name;
  return is_valid ? std::optional(parsed) : std::nullopt;
}

std::string TakeoverName::ToString() const {
  return fmt::format("{:010}-{}-{}", number,
                     absl::FormatTime(kTakeoverTimeFormat, time, absl::UTCTimeZone()), random);
}

bool TakeoverName::Misses(const TakeoverName& other) const {
  if (number == 0) return other.time >= time;
  return other.number >= number && other.random != random;
}

Status Takeover::NoteOrigin(env::FileSystem& files, const std::string& dir,
                            const Manifest& backup) {
  const Time since = std::min(backup.time, backup.missing_since.value_or(backup.time));
  // Nothing is known about a backup without the mark, so it raises no alert.
  return Save(files, dir,
              TakeoverName::Parse(backup.takeover).value_or(TakeoverName{0, backup.time}),
              backup.is_last.value_or(true) ? std::nullopt : std::optional(Loss{since}));
}

Status Takeover::Forget(env::FileSystem& files, const std::string& dir) {
  const Status status = files.Remove(env::JoinPath(dir, kTakeoverFileName));
  return absl::IsNotFound(status) ? Status() : status;
}

Status Takeover::Save(env::FileSystem& files, const std::string& dir, const TakeoverName& known,
                      const std::optional<Loss>& loss) {
  std::string text = known.ToString() + "\n";
  if (loss) text += TimeText(loss->since) + "\n";
  if (loss && loss->reported_at) text += TimeText(*loss->reported_at) + "\n";
  return env::WriteFileAtomically(files, env::JoinPath(dir, kTakeoverFileName), text);
}

Takeover::Takeover(const Context& context) : context_(context) {
  const std::string path = env::JoinPath(context.options.data_dir, kTakeoverFileName);
  const std::string text =
      env::ReadFile(*context.host.files, path, kTakeoverFileBytesMax).value_or("");
  std::vector<std::string> lines = absl::StrSplit(text, '\n');
  lines.resize(3);
  known_ = TakeoverName::Parse(lines[0]);
  const StatusOr<Time> since = ParseTime(lines[1]);
  const StatusOr<Time> reported_at = ParseTime(lines[2]);
  if (since.ok())
    loss_ = Loss{*since, reported_at.ok() ? std::optional(*reported_at) : std::nullopt};
}

Status Takeover::Record(const BucketOptions& options) {
  const Status status = is_recorded_ ? Status() : AddRecord(options);
  is_recorded_ = status.ok();
  if (status.ok()) return {};
  return WithPrefix(
      fmt::format("cannot record in {} that this server takes over", context_.options.backup.to),
      status);
}

Status Takeover::AddRecord(const BucketOptions& options) {
  SLUICE_ASSIGN_OR_RETURN(const auto bucket, OpenBucket(context_.options.backup.to, options));
  SLUICE_ASSIGN_OR_RETURN(earlier_, ListTakeovers(*bucket));
  SLUICE_RETURN_IF_ERROR(ReportIfMissing(earlier_));

  TakeoverName own{earlier_.empty() ? 1 : earlier_.back().number + 1, context_.start_time,
                   fmt::format("{:016x}", env::SystemRandom().Bits())};
  // Another restore of the same backup must notice this record, even if the earlier records were
  // deleted or this clock is behind.
  if (known_) own.number = std::max(own.number, known_->number);
  if (known_ && known_->number == 0) own.time = std::max(own.time, known_->time);
  // It is saved first, so that after a crash the server does not mistake it for another server's.
  SLUICE_RETURN_IF_ERROR(Save(*context_.host.files, context_.options.data_dir, own, loss()));
  known_ = own;
  has_tried_to_add_ = true;
  Status added = bucket->Put(kTakeoversFolder + name(), "\n", Sha256Hex("\n"));
  if (absl::IsUnavailable(added)) return added;

  SLUICE_ASSIGN_OR_RETURN(const std::vector<TakeoverName> records, ListTakeovers(*bucket));
  // A retention policy refuses the retry of an upload whose response was lost.
  if (!added.ok() && std::ranges::count(records, own.random, &TakeoverName::random) == 0)
    return added;
  return ReportIfMissing(records);
}

Status Takeover::ReportIfMissing(const std::vector<TakeoverName>& records) {
  if (!known_) return {};
  Time since = absl::InfiniteFuture();
  std::string_view reason;
  for (const TakeoverName& each : records) {
    if (!known_->Misses(each)) continue;
    since = std::min(since, each.time);
    reason = "another server has taken over, and its work is in no backup that this server has";
  }
  if (const std::optional<Loss> noted = loss(); noted && !noted->reported_at) {
    since = std::min(since, noted->since);
    reason =
        "the restored backup is not the last backup of a clean stop, or a held copy has changed "
        "the data";
  }
  if (reason.empty()) return {};
  is_held_copy_ = context_.options.hold_deliveries;

  env::FileSystem& files = *context_.host.files;
  const Time now = context_.clock->Now();
  // The other server may still be writing to this data's generation.
  SLUICE_RETURN_IF_ERROR(Generation::Leave(files, context_.options.data_dir, now));
  context_.host.log->Warn(
      "work_may_be_missing",
      {{"since", TimeText(since)},
       {"reason", reason},
       {"advice",
        "the previous server crashed, could not reach the bucket, or is still running; stop it if "
        "it is, and send the work since that time again"}});
  const Loss found{std::min(since, ReportedLoss(now).value_or(since)), now};
  SLUICE_RETURN_IF_ERROR(Save(files, context_.options.data_dir, *known_, found));
  const env::MutexLock lock(mutex_);
  loss_ = found;
  return {};
}

Status Takeover::Withdraw(const BucketOptions& options) {
  if (!has_tried_to_add_) return {};
  SLUICE_ASSIGN_OR_RETURN(const auto bucket, OpenBucket(context_.options.backup.to, options));
  return bucket->Delete(kTakeoversFolder + name());
}

Status Takeover::RemoveEarlier(const BucketOptions& options) {
  if (earlier_.empty()) return {};
  SLUICE_ASSIGN_OR_RETURN(const auto bucket, OpenBucket(context_.options.backup.to, options));
  // If a retention policy protects the oldest record, it protects the others too.
  for (; !earlier_.empty(); earlier_.erase(earlier_.begin()))
    SLUICE_RETURN_IF_ERROR(bucket->Delete(kTakeoversFolder + earlier_.front().ToString()));
  return {};
}

std::optional<Takeover::Loss> Takeover::loss() const {
  const env::MutexLock lock(mutex_);
  return loss_;
}

std::optional<Time> Takeover::ReportedLoss(Time now) const {
  const std::optional<Loss> found = loss();
  if (!found || !found->reported_at || now >= *found->reported_at + kLossReportSpan)
    return std::nullopt;
  return found->since;
}

std::optional<Time> Takeover::LossOfHeldServer(Time now) const {
  if (const std::optional<Loss> found = loss(); found && is_held_copy_) return found->since;
  return context_.options.hold_deliveries ? ReportedLoss(now) : std::nullopt;
}

}  // namespace sluice::server
