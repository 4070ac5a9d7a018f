// SPDX-License-Identifier: Apache-2.0
#include "store/space_reclaimer.h"

#include <algorithm>

#include "env/thread_name.h"

namespace sluice::store {
namespace {

constexpr Duration kReclaimTick = absl::Milliseconds(250);
/// Searches of a large store are spaced out, to 200 reads per second.
constexpr Duration kDelayPerRead = absl::Milliseconds(5);
constexpr Duration kRewriteRetryDelay = absl::Seconds(2);

/// A rewrite frees at least as much as it writes.
constexpr double kDeletedShareMin = 0.5;
/// During a bulk deletion, the rest of a table is likely to be deleted soon.
constexpr double kDeletedShareMinInBulk = 0.9;

/// Under load, ordinary compactions soon rewrite the upper levels anyway. These are searched only
/// after some ticks in each of which less than this fraction of a write buffer was written.
constexpr std::uint64_t kCalmDivisor = 256;
constexpr int kCalmTicks = 4;

}  // namespace

SpaceReclaimer::SpaceReclaimer(rocksdb::Options* options)
    : tables_(options), calm_bytes_max_(options->write_buffer_size / kCalmDivisor) {}

void SpaceReclaimer::Start(rocksdb::DB* db, Duration bulk_deletion_gap_max) {
  db_ = db;
  tables_.Attach(db);
  bulk_deletion_.emplace(*db, bulk_deletion_gap_max);
  thread_ = std::thread([this] { Run(); });
}

void SpaceReclaimer::Stop() {
  is_stopping_ = true;
  Wake();
  thread_.join();
}

void SpaceReclaimer::OnBatch(const BatchCounts& batch) {
  written_bytes_.fetch_add(batch.value_bytes, std::memory_order_relaxed);
  if (!bulk_deletion_->Count(batch)) return;
  has_flushed_ = false;
  Wake();
}

void SpaceReclaimer::OnFlushCompleted(rocksdb::DB* /*db*/, const rocksdb::FlushJobInfo& /*info*/) {
  has_flushed_ = true;
  have_tables_changed_ = true;
  Wake();
}

void SpaceReclaimer::OnCompactionCompleted(rocksdb::DB* /*db*/,
                                           const rocksdb::CompactionJobInfo& /*info*/) {
  have_tables_changed_ = true;
  Wake();
}

void SpaceReclaimer::Wake() {
  const env::MutexLock lock(mutex_);
  changed_.NotifyOne();
}

bool SpaceReclaimer::WaitForTick() {
  const env::MutexLock lock(mutex_);
  changed_.Wait(mutex_, [this] {
    return is_stopping_ || have_tables_changed_ || were_upper_levels_skipped_ ||
           bulk_deletion_->is_active() || next_search_in_ > absl::ZeroDuration();
  });
  return !changed_.WaitFor(mutex_, kReclaimTick, [this] { return is_stopping_.load(); });
}

void SpaceReclaimer::Run() {
  env::NameThisThread("store-reclaim");
  int calm_ticks = 0;
  while (WaitForTick()) {
    const bool is_busy = written_bytes_.exchange(0, std::memory_order_relaxed) > calm_bytes_max_;
    calm_ticks = is_busy ? 0 : std::min(calm_ticks + 1, kCalmTicks);
    next_search_in_ = std::max(next_search_in_ - kReclaimTick, absl::ZeroDuration());
    const bool is_bulk = bulk_deletion_->is_active();
    if (is_bulk && bulk_deletion_->Tick(kReclaimTick)) {
      EndBulkDeletion();
      continue;
    }
    const bool includes_upper_levels = is_bulk || calm_ticks == kCalmTicks;
    const bool is_due =
        have_tables_changed_ || (were_upper_levels_skipped_ && includes_upper_levels);
    if (!is_due || next_search_in_ > absl::ZeroDuration()) continue;
    Reclaim({is_bulk ? kDeletedShareMinInBulk : kDeletedShareMin, includes_upper_levels});
  }
}

// Tombstones that were flushed trigger a compaction as soon as compactions resume. It would copy
// the records whose tombstones are still in the memtable, so these are flushed first.
void SpaceReclaimer::EndBulkDeletion() {
  if (has_flushed_) {
    rocksdb::FlushOptions flush;
    flush.allow_write_stall = true;
    db_->Flush(flush).PermitUncheckedError();  // a failure is a background error
    Reclaim({kDeletedShareMin, /*includes_upper_levels=*/true});
  }
  bulk_deletion_->End();
  have_tables_changed_ = true;  // more of them count as sparse now
}

void SpaceReclaimer::Reclaim(const SparseTables::Search& search) {
  have_tables_changed_ = false;
  were_upper_levels_skipped_ = !search.includes_upper_levels;
  const SparseTables::Found found = tables_.Find(search);
  next_search_in_ = kDelayPerRead * static_cast<std::int64_t>(found.reads);
  for (const SparseTables::Table& table : found.tables) {
    if (is_stopping_) return;
    if (tables_.Rewrite(table)) continue;
    have_tables_changed_ = true;
    next_search_in_ = std::max(next_search_in_, kRewriteRetryDelay);
  }
}

}  // namespace sluice::store
