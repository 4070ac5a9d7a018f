// SPDX-License-Identifier: Apache-2.0
#include "engine/committer.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <utility>

#include "env/file_system.h"
#include "env/thread_name.h"
#include "store/keys.h"

namespace sluice::engine {
namespace {

constexpr std::chrono::seconds kFlushCheckInterval{1};
/// In a cluster, so much is synced early: the disk is then done at about the same time as the
/// journal.
constexpr std::uint64_t kUnsyncedBytesMax = 1u << 20;

void RequireOk(const Status& status, std::string_view what) {
  if (!status.ok()) EndProcess(what, status);
}

}  // namespace

void EndProcess(std::string_view what, const Status& status) {
  std::fprintf(stderr,
               "FATAL: %.*s: %s. Stopping: what was acknowledged is durable, nothing else "
               "may be assumed of this process.\n",
               static_cast<int>(what.size()), what.data(), std::string(Message(status)).c_str());
  std::fflush(stderr);
  std::_Exit(EXIT_FAILURE);
}

Committer::Committer(const CommitterOptions& options, log::Log& log, store::Store& store,
                     Inbox& inbox, env::FileSystem* files, std::string log_dir,
                     Replication* replication)
    : options_(options),
      log_(log),
      store_(store),
      inbox_(inbox),
      files_(files),
      log_dir_(std::move(log_dir)),
      replication_(replication),
      commits_([this] { RunCommits(); }),
      applies_([this] { RunApplies(); }),
      flushes_([this] { RunFlushes(); }) {}

Committer::~Committer() { Stop(); }

void Committer::Commit(Frame frame) {
  const env::MutexLock lock(commit_mutex_);
  SLUICE_CHECK(!to_commit_, "one frame is committed at a time");
  to_commit_ = std::move(frame);
  commit_changed_.NotifyOne();
}

void Committer::RunCommits() {
  env::NameThisThread("log");
  while (true) {
    std::optional<Frame> frame;
    {
      const env::MutexLock lock(commit_mutex_);
      const auto is_ready = [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(commit_mutex_) {
        return to_commit_ || is_commit_stopping_ || is_seal_wanted_;
      };
      const auto seal = [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(commit_mutex_) {
        const env::MutexUnlock unlock(commit_mutex_);
        Seal();
      };
      if (!commit_changed_.WaitFor(commit_mutex_, options_.seal_after_idle, is_ready)) {
        seal();
        commit_changed_.Wait(commit_mutex_, is_ready);
      }
      if (is_seal_wanted_ || !to_commit_) {
        seal();
        is_seal_wanted_ = false;
        sealed_.NotifyAll();
        if (is_commit_stopping_ && !to_commit_) return;  // nothing is left
        continue;
      }
      frame = std::exchange(to_commit_, std::nullopt);
    }
    Write(*std::move(frame));
  }
}

void Committer::Write(Frame frame) {
  ToApply item{.frame = std::move(frame)};
  std::string payload = EncodeFrame(item.frame, &item.locations);
  if (replication_ != nullptr) payload = Replicate(payload, &item);
  const StatusOr<log::Position> position = log_.Append(payload);
  if (!position.ok()) EndProcess("appending to the log", position.status());
  item.position = *position;
  if (replication_ == nullptr) RequireOk(log_.Sync(), "syncing the log");
  ++frames_;
  frame_bytes_ += payload.size();
  bytes_since_flush_ += payload.size();
  // The frame is durable. The lane gets this event before the store gets the frame, so that
  // Applied never overtakes Committed.
  inbox_.PutEvent(Committed{item.frame.number, item.position});
  unsynced_bytes_ += payload.size();
  unsynced_.push_back(std::move(item));
  if (replication_ == nullptr) PassToStore();
}

// Returns the payload for the log. Earlier frames are synced while the journal works on this one.
std::string Committer::Replicate(std::string_view payload, ToApply* item) {
  replication_->Send(payload);
  if (unsynced_bytes_ >= kUnsyncedBytesMax || std::chrono::steady_clock::now() >= sync_at_) {
    Seal();
    sync_at_ = std::chrono::steady_clock::now() + absl::ToChronoNanoseconds(kReplicaSyncInterval);
  }
  item->frame.journal_position = journal::EncodePosition(replication_->AwaitAccepted());
  return WithJournalPosition(item->frame.journal_position, payload, &item->locations);
}

void Committer::Seal() {
  RequireOk(log_.Seal(), "sealing the log");
  if (!unsynced_.empty()) PassToStore();
}

void Committer::PassToStore() {
  {
    const env::MutexLock lock(apply_mutex_);
    for (ToApply& item : unsynced_) to_apply_.push_back(std::move(item));
  }
  unsynced_.clear();
  unsynced_bytes_ = 0;
  apply_changed_.NotifyOne();
}

void Committer::SyncLog() {
  const env::MutexLock lock(commit_mutex_);
  if (is_commit_stopping_) return;  // which seals the log
  is_seal_wanted_ = true;
  commit_changed_.NotifyOne();
  sealed_.Wait(commit_mutex_,
               [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(commit_mutex_) { return !is_seal_wanted_; });
}

void Committer::RunApplies() {
  env::NameThisThread("store");
  while (true) {
    std::deque<ToApply> batch;
    {
      const env::MutexLock lock(apply_mutex_);
      apply_changed_.Wait(apply_mutex_, [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(apply_mutex_) {
        return !to_apply_.empty() || is_apply_stopping_;
      });
      if (to_apply_.empty()) return;
      batch.swap(to_apply_);
    }
    const FrameNumber last = batch.back().frame.number;
    for (ToApply& item : batch) {
      RequireOk(store_.Apply(BatchForStore(std::move(item.frame), item.locations, item.position)),
                "writing to the store");
    }
    inbox_.PutEvent(Applied{last});
  }
}

void Committer::FlushNow() {
  bytes_since_flush_ = 0;
  RequireOk(store_.Flush(), "flushing the store");
  const StatusOr<std::optional<std::string>> raw = store_.GetFlushed(store::kMetaKey);
  if (!raw.ok()) EndProcess("reading back the flushed position", raw.status());
  if (!*raw) return;
  const StatusOr<Meta> meta = DecodeMeta(**raw);
  if (!meta.ok()) EndProcess("reading back the flushed position", meta.status());
  const log::Position floor = log_floor_;
  const log::Position unneeded = floor == log::kBeginning ? meta->applied : floor - 1;
  RequireOk(log_.DropBefore(std::min(meta->applied, unneeded)), "dropping log segments");
}

void Committer::WatchSpace() {
  bool is_low = log_.stats().is_space_low;
  if (files_ != nullptr && !is_low) {
    const StatusOr<std::uint64_t> free = files_->FreeBytes(log_dir_);
    is_low = free.ok() && *free < options_.free_bytes_reserve;
  }
  if (is_low == is_space_low_) return;
  is_space_low_ = is_low;
  inbox_.PutEvent(SpaceChanged{is_low});
}

void Committer::RunFlushes() {
  env::NameThisThread("store-flush");
  const env::MutexLock lock(flush_mutex_);
  auto next =
      std::chrono::steady_clock::now() + absl::ToChronoMicroseconds(options_.flush_interval);
  while (!flush_changed_.WaitFor(
      flush_mutex_, absl::FromChrono(kFlushCheckInterval),
      [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(flush_mutex_) { return is_flush_stopping_; })) {
    WatchSpace();
    const bool is_due = std::chrono::steady_clock::now() >= next && bytes_since_flush_ > 0;
    if (!is_due && bytes_since_flush_ < options_.flush_log_bytes) continue;
    next = std::chrono::steady_clock::now() + absl::ToChronoMicroseconds(options_.flush_interval);
    FlushNow();
  }
}

void Committer::Stop() {
  if (!commits_.joinable()) return;
  {
    const env::MutexLock lock(commit_mutex_);
    is_commit_stopping_ = true;
  }
  commit_changed_.NotifyOne();
  commits_.join();
  {
    const env::MutexLock lock(apply_mutex_);
    is_apply_stopping_ = true;
  }
  apply_changed_.NotifyOne();
  applies_.join();
  {
    const env::MutexLock lock(flush_mutex_);
    is_flush_stopping_ = true;
  }
  flush_changed_.NotifyOne();
  flushes_.join();
  FlushNow();
}

}  // namespace sluice::engine
