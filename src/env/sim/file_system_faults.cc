// SPDX-License-Identifier: Apache-2.0
// Injected faults of the simulated disk, and its state after a crash.
#include <algorithm>
#include <utility>

#include "env/sim/file_system.h"

namespace sluice::env {

std::uint64_t SimFileSystem::Random(std::uint64_t below) { return random_() % below; }

void SimFileSystem::RunHook(SimOperation operation, const std::string& path) {
  std::function<void(SimOperation, const std::string&)> hook;
  {
    const MutexLock lock(mutex_);
    hook = hook_;
  }
  if (hook) hook(operation, path);
}

Status SimFileSystem::CheckAlive(std::uint64_t generation) const {
  if (is_stopped_) return Unavailable("model disk: the power is off");
  if (generation != generation_) return Unavailable("model disk: handle of an earlier process");
  return absl::OkStatus();
}

StatusOr<SimFileSystem::Verdict> SimFileSystem::Begin(SimOperation operation) {
  ++operations_;
  if (stop_at_.has_value() && operations_ >= *stop_at_) {
    stop_at_.reset();
    is_stopped_ = true;
    return Random(2) == 0 ? Verdict::kStopBefore : Verdict::kStopAfter;
  }
  const auto it = failures_.find(operation);
  if (it != failures_.end() && --it->second == 0) {
    failures_.erase(it);
    return Verdict::kFail;
  }
  return Verdict::kGo;
}

Status SimFileSystem::End(Verdict verdict) const {
  switch (verdict) {
    case Verdict::kGo:
      return absl::OkStatus();
    case Verdict::kFail:
      return Internal("model disk: injected failure");
    case Verdict::kStopBefore:
    case Verdict::kStopAfter:
      break;
  }
  return Unavailable("model disk: the power went");
}

void SimFileSystem::FailAfter(SimOperation operation, std::uint64_t calls) {
  const MutexLock lock(mutex_);
  failures_[operation] = calls;
}

void SimFileSystem::StopAfter(std::uint64_t operations) {
  const MutexLock lock(mutex_);
  stop_at_ = operations_ + operations;
}

bool SimFileSystem::is_stopped() const {
  const MutexLock lock(mutex_);
  return is_stopped_;
}

std::uint64_t SimFileSystem::operations() const {
  const MutexLock lock(mutex_);
  return operations_;
}

void SimFileSystem::SetCapacity(std::optional<std::uint64_t> bytes) {
  const MutexLock lock(mutex_);
  capacity_ = bytes;
}

std::uint64_t SimFileSystem::used_bytes() const {
  const MutexLock lock(mutex_);
  return UsedBytes();
}

void SimFileSystem::SetHook(std::function<void(SimOperation, const std::string& path)> hook) {
  const MutexLock lock(mutex_);
  hook_ = std::move(hook);
}

void SimFileSystem::FlipBit(const std::string& path, std::uint64_t offset, int bit) {
  const MutexLock lock(mutex_);
  Inode* inode = Find(path);
  SLUICE_CHECK(inode != nullptr && offset < inode->content.size(), "no such byte to flip");
  const auto flip = [bit](char* byte) { *byte = static_cast<char>(*byte ^ (1 << bit)); };
  flip(&inode->content[offset]);
  if (offset < inode->durable.size()) flip(&inode->durable[offset]);
  for (Change& change : inode->changes) {
    if (!change.data.empty() && offset >= change.offset && offset - change.offset < change.bytes) {
      flip(&change.data[offset - change.offset]);
    }
  }
}

// --- crashes ---

/// A failed sync: some sectors have their newest bytes on disk, the others never will.
void SimFileSystem::SyncSome(Inode& inode) {
  Settle(inode);
  inode.changes.clear();
}

/// Chooses for each sector how many of its unsynced changes reached the disk, and applies them to
/// `durable`.
void SimFileSystem::Settle(Inode& inode) {
  if (inode.changes.empty()) return;
  const std::uint64_t count = inode.changes.size();
  // The pattern over all sectors. A uniformly random choice would hardly ever produce the simple
  // cases.
  enum Shape : std::uint8_t { kNothing, kEverything, kPrefix, kTornLast, kIndependent, kShapes };
  const std::uint64_t shape = Random(kShapes);
  const std::uint64_t prefix = Random(count + 1);
  const Change& last = inode.changes.back();
  const std::uint64_t torn_at =
      last.offset / kSimSectorBytes + Random(last.bytes / kSimSectorBytes + 2);
  std::map<std::uint64_t, std::uint64_t> chosen;  // the number of changes of each sector
  const auto seen_by = [&](std::uint64_t sector)
                           ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) -> std::uint64_t {
    switch (shape) {
      case kNothing:
        return 0;
      case kEverything:
        return count;
      case kPrefix:
        return prefix;
      case kTornLast:
        return sector < torn_at ? count : count - 1;
      default:
        break;
    }
    const auto [it, is_new] = chosen.try_emplace(sector, 0);
    if (is_new) it->second = Random(count + 1);
    return it->second;
  };

  const std::uint64_t size_prefix = shape == kNothing      ? 0
                                    : shape == kEverything ? count
                                                           : Random(count + 1);
  const std::uint64_t size =
      size_prefix == 0 ? inode.durable.size() : inode.changes[size_prefix - 1].size_after;
  for (std::uint64_t i = 0; i < count; ++i) {
    const Change& change = inode.changes[i];
    if (change.is_truncation) {
      if (shape == kEverything || (shape != kNothing && i < prefix)) Apply(change, &inode.durable);
      continue;
    }
    std::uint64_t at = change.offset;
    const std::uint64_t end = change.offset + change.bytes;
    while (at < end) {
      const std::uint64_t sector = at / kSimSectorBytes;
      const std::uint64_t next = std::min(end, (sector + 1) * kSimSectorBytes);
      if (i < seen_by(sector)) {
        Change piece{.offset = at, .bytes = next - at};
        if (!change.data.empty()) piece.data = change.data.substr(at - change.offset, next - at);
        Apply(piece, &inode.durable);
      }
      at = next;
    }
  }
  inode.durable.resize(size, '\0');
}

void SimFileSystem::EndProcess() {
  ++generation_;
  locks_.clear();
  is_stopped_ = false;
  stop_at_.reset();
  failures_.clear();
}

void SimFileSystem::Kill() {
  const MutexLock lock(mutex_);
  EndProcess();
}

void SimFileSystem::SettleNames() {
  enum Shape : std::uint8_t { kNothing, kEverything, kPrefix, kSubset, kShapes };
  const std::uint64_t shape = Random(kShapes);
  const std::uint64_t prefix = Random(name_changes_.size() + 1);
  for (std::uint64_t i = 0; i < name_changes_.size(); ++i) {
    const bool is_kept = shape == kEverything || (shape == kPrefix && i < prefix) ||
                         (shape == kSubset && Random(2) == 0);
    if (is_kept) MakeDurable(name_changes_[i]);
  }
  name_changes_.clear();
  names_.clear();
  RecoverNames(nullptr, "");
}

/// The content of a lost folder is not reached, so it is lost too.
void SimFileSystem::RecoverNames(const std::shared_ptr<Inode>& folder, const std::string& prefix) {
  for (auto it = names_durable_.lower_bound({folder, ""});
       it != names_durable_.end() && it->first.first == folder; ++it) {
    const std::string path = prefix + it->first.second;
    names_[path] = it->second;
    if (it->second->is_directory) RecoverNames(it->second, path + "/");
  }
}

void SimFileSystem::Crash() {
  const MutexLock lock(mutex_);
  EndProcess();
  SettleNames();
  std::set<Inode*> settled;
  for (const auto& [path, inode] : names_) {
    if (!settled.insert(inode.get()).second) continue;
    Settle(*inode);
    inode->changes.clear();
    inode->content = inode->durable;
  }
}

}  // namespace sluice::env
