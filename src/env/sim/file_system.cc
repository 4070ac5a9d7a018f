// SPDX-License-Identifier: Apache-2.0
// The operations of the simulated disk. Injected faults and crashes are in file_system_faults.cc.
#include "env/sim/file_system.h"

#include <algorithm>
#include <cstring>
#include <utility>

namespace sluice::env {

class SimFileSystem::Handle : public File {
 public:
  Handle(SimFileSystem* fs, std::shared_ptr<Inode> inode, std::string path, bool is_writable)
      : fs_(fs),
        inode_(std::move(inode)),
        path_(std::move(path)),
        is_writable_(is_writable),
        generation_(fs->generation_) {}

  Status WriteAt(std::uint64_t offset, std::string_view data) override {
    if (data.empty()) return absl::OkStatus();
    return Write(SimOperation::kWrite,
                 Change{.offset = offset, .bytes = data.size(), .data = std::string(data)});
  }

  // As on a real disk, writes the bytes of the block before `offset` again, and zeros after `data`.
  Status WriteOverZeros(std::uint64_t offset, std::string_view data) override {
    if (data.empty()) return absl::OkStatus();
    const std::uint64_t begin = offset / kBlockBytes * kBlockBytes;
    std::string blocks(offset - begin, '\0');
    SLUICE_RETURN_IF_ERROR(ReadAt(begin, blocks.size(), blocks.data()).status());
    blocks += data;
    SLUICE_ASSIGN_OR_RETURN(const std::uint64_t size, Size());
    const std::uint64_t end = (begin + blocks.size() + kBlockBytes - 1) / kBlockBytes * kBlockBytes;
    blocks.resize(std::max<std::uint64_t>(blocks.size(), std::min(size, end) - begin), '\0');
    return WriteAt(begin, blocks);
  }

  Status ZeroAt(std::uint64_t offset, std::uint64_t bytes) override {
    if (bytes == 0) return absl::OkStatus();
    return Write(SimOperation::kZero, Change{.offset = offset, .bytes = bytes});
  }

  Status Truncate(std::uint64_t bytes) override {
    return Write(SimOperation::kTruncate, Change{.size_after = bytes, .is_truncation = true});
  }

  StatusOr<std::uint64_t> ReadAt(std::uint64_t offset, std::uint64_t bytes,
                                 char* out) const override {
    const MutexLock lock(fs_->mutex_);
    SLUICE_RETURN_IF_ERROR(fs_->CheckAlive(generation_));
    const std::string& content = inode_->content;
    if (offset >= content.size()) return std::uint64_t{0};
    const std::uint64_t n = std::min<std::uint64_t>(bytes, content.size() - offset);
    return content.copy(out, n, offset);
  }

  Status SyncData() override {
    fs_->RunHook(SimOperation::kSyncData, path_);
    const MutexLock lock(fs_->mutex_);
    SLUICE_RETURN_IF_ERROR(fs_->CheckAlive(generation_));
    SLUICE_ASSIGN_OR_RETURN(const Verdict verdict, fs_->Begin(SimOperation::kSyncData));
    if (verdict == Verdict::kFail) fs_->SyncSome(*inode_);
    if (verdict == Verdict::kGo || verdict == Verdict::kStopAfter) {
      for (const Change& change : inode_->changes) Apply(change, &inode_->durable);
      inode_->changes.clear();
    }
    return fs_->End(verdict);
  }

  StatusOr<std::uint64_t> Size() const override {
    const MutexLock lock(fs_->mutex_);
    SLUICE_RETURN_IF_ERROR(fs_->CheckAlive(generation_));
    return inode_->content.size();
  }

 private:
  Status Write(SimOperation operation, Change change) {
    fs_->RunHook(operation, path_);
    const MutexLock lock(fs_->mutex_);
    SLUICE_RETURN_IF_ERROR(fs_->CheckAlive(generation_));
    if (!is_writable_) return FailedPrecondition("write to {}: opened for reading", path_);
    SLUICE_ASSIGN_OR_RETURN(const Verdict verdict, fs_->Begin(operation));
    return fs_->Record(*inode_, std::move(change), verdict);
  }

  SimFileSystem* const fs_;
  const std::shared_ptr<Inode> inode_;
  const std::string path_;
  const bool is_writable_;
  const std::uint64_t generation_;
};

class SimFileSystem::LockHandle : public FileLock {
 public:
  LockHandle(SimFileSystem* fs, std::string path)
      : fs_(fs), path_(std::move(path)), generation_(fs->generation_) {}
  ~LockHandle() override {
    const MutexLock lock(fs_->mutex_);
    if (fs_->generation_ == generation_) fs_->locks_.erase(path_);
  }

 private:
  SimFileSystem* const fs_;
  const std::string path_;
  const std::uint64_t generation_;
};

SimFileSystem::SimFileSystem(std::uint64_t seed) : random_(seed) {}
SimFileSystem::~SimFileSystem() = default;

// --- bytes ---

void SimFileSystem::Apply(const Change& change, std::string* content) {
  if (change.is_truncation) {
    content->resize(change.size_after, '\0');
    return;
  }
  if (content->size() < change.offset + change.bytes) {
    content->resize(change.offset + change.bytes, '\0');
  }
  if (change.data.empty()) {
    std::memset(content->data() + change.offset, 0, change.bytes);
  } else {
    std::memcpy(content->data() + change.offset, change.data.data(), change.bytes);
  }
}

std::uint64_t SimFileSystem::UsedBytes() const {
  std::set<const Inode*> seen;  // counts a file with several links once
  std::uint64_t bytes = 0;
  for (const auto& [path, inode] : names_) {
    if (seen.insert(inode.get()).second) bytes += inode->content.size();
  }
  return bytes;
}

Status SimFileSystem::Record(Inode& inode, Change change, Verdict verdict) {
  if (verdict == Verdict::kStopBefore) return End(verdict);
  Status result = End(verdict);
  if (!change.is_truncation) {
    if (verdict == Verdict::kFail) change.bytes = Random(change.bytes + 1);
    const std::uint64_t size = inode.content.size();
    if (capacity_.has_value() && change.offset + change.bytes > size) {
      const std::uint64_t used = UsedBytes();
      const std::uint64_t size_max = size + (*capacity_ > used ? *capacity_ - used : 0);
      if (change.offset + change.bytes > size_max) {
        if (result.ok()) result = ResourceExhausted("model disk: {} bytes are full", *capacity_);
        change.bytes = size_max > change.offset ? Random(size_max - change.offset + 1) : 0;
      }
    }
    if (change.bytes == 0) return result;
    if (!change.data.empty()) change.data.resize(change.bytes);
    change.size_after = std::max(size, change.offset + change.bytes);
  }
  Apply(change, &inode.content);
  inode.changes.push_back(std::move(change));
  return result;
}

// --- names ---

SimFileSystem::Inode* SimFileSystem::Find(const std::string& path) const {
  const auto it = names_.find(path);
  return it == names_.end() ? nullptr : it->second.get();
}

Status SimFileSystem::CheckParent(const std::string& path) const {
  const std::string parent = ParentPath(path);
  if (parent == "." || parent == "/") return absl::OkStatus();
  const Inode* inode = Find(parent);
  if (inode == nullptr || !inode->is_directory) {
    return NotFound("model disk: no folder {} for {}", parent, path);
  }
  return absl::OkStatus();
}

SimFileSystem::Entry SimFileSystem::EntryOf(const std::string& path) const {
  const auto folder = names_.find(ParentPath(path));
  if (folder == names_.end()) return {nullptr, path};
  return {folder->second, path.substr(path.rfind('/') + 1)};
}

bool SimFileSystem::HasContent(const std::string& dir) const {
  const auto child = names_.lower_bound(dir + "/");
  return child != names_.end() && child->first.starts_with(dir + "/");
}

void SimFileSystem::MakeDurable(const NameChange& change) {
  if (change.inode != nullptr) {
    names_durable_[change.entry] = change.inode;
  } else if (const auto old = names_durable_.extract(change.entry); old && change.to) {
    names_durable_[*change.to] = old.mapped();
  }
}

void SimFileSystem::ChangeName(const std::string& path, std::shared_ptr<Inode> inode) {
  const Entry entry = EntryOf(path);
  name_changes_.push_back({.entry = entry, .inode = inode, .unsynced_folders = {entry.first}});
  if (inode == nullptr) {
    names_.erase(path);
  } else {
    names_[path] = std::move(inode);
  }
}

StatusOr<std::unique_ptr<File>> SimFileSystem::Open(const std::string& path, OpenMode mode) {
  const bool may_create = mode == OpenMode::kCreate || mode == OpenMode::kCreateNew;
  if (may_create) RunHook(SimOperation::kCreate, path);
  const MutexLock lock(mutex_);
  SLUICE_RETURN_IF_ERROR(CheckAlive(generation_));
  const auto it = names_.find(path);
  if (it != names_.end()) {
    if (it->second->is_directory) return FailedPrecondition("open {}: it is a folder", path);
    if (mode == OpenMode::kCreateNew) return AlreadyExists("open {}: it exists", path);
    return std::make_unique<Handle>(this, it->second, path, mode != OpenMode::kRead);
  }
  if (!may_create) return NotFound("open {}: no such file", path);
  SLUICE_RETURN_IF_ERROR(CheckParent(path));
  SLUICE_ASSIGN_OR_RETURN(const Verdict verdict, Begin(SimOperation::kCreate));
  if (verdict == Verdict::kGo || verdict == Verdict::kStopAfter) {
    ChangeName(path, std::make_shared<Inode>());
  }
  SLUICE_RETURN_IF_ERROR(End(verdict));
  return std::make_unique<Handle>(this, names_.at(path), path, true);
}

StatusOr<FileStat> SimFileSystem::Stat(const std::string& path) const {
  const MutexLock lock(mutex_);
  SLUICE_RETURN_IF_ERROR(CheckAlive(generation_));
  const Inode* inode = Find(path);
  if (inode == nullptr) return NotFound("stat {}: no such file", path);
  return FileStat{.bytes = inode->content.size(), .is_directory = inode->is_directory};
}

StatusOr<std::vector<std::string>> SimFileSystem::List(const std::string& dir) const {
  const MutexLock lock(mutex_);
  SLUICE_RETURN_IF_ERROR(CheckAlive(generation_));
  SLUICE_RETURN_IF_ERROR(CheckParent(JoinPath(dir, "x")));
  std::vector<std::string> names;
  for (const auto& [path, inode] : names_) {
    if (ParentPath(path) == dir) names.push_back(path.substr(path.rfind('/') + 1));
  }
  std::sort(names.begin(), names.end());
  return names;
}

Status SimFileSystem::CreateDirectory(const std::string& dir) {
  RunHook(SimOperation::kCreateDirectory, dir);
  const MutexLock lock(mutex_);
  SLUICE_RETURN_IF_ERROR(CheckAlive(generation_));
  if (const Inode* inode = Find(dir); inode != nullptr) {
    if (inode->is_directory) return absl::OkStatus();
    return AlreadyExists("create folder {}: a file has that name", dir);
  }
  SLUICE_RETURN_IF_ERROR(CheckParent(dir));
  SLUICE_ASSIGN_OR_RETURN(const Verdict verdict, Begin(SimOperation::kCreateDirectory));
  if (verdict == Verdict::kGo || verdict == Verdict::kStopAfter) {
    auto inode = std::make_shared<Inode>();
    inode->is_directory = true;
    ChangeName(dir, std::move(inode));
  }
  return End(verdict);
}

Status SimFileSystem::Remove(const std::string& path) {
  RunHook(SimOperation::kRemove, path);
  const MutexLock lock(mutex_);
  SLUICE_RETURN_IF_ERROR(CheckAlive(generation_));
  const Inode* inode = Find(path);
  if (inode == nullptr) return NotFound("remove {}: no such file", path);
  if (HasContent(path)) return FailedPrecondition("remove {}: the folder is not empty", path);
  SLUICE_ASSIGN_OR_RETURN(const Verdict verdict, Begin(SimOperation::kRemove));
  if (verdict == Verdict::kGo || verdict == Verdict::kStopAfter) ChangeName(path, nullptr);
  return End(verdict);
}

Status SimFileSystem::Rename(const std::string& from, const std::string& to) {
  RunHook(SimOperation::kRename, from);
  const MutexLock lock(mutex_);
  SLUICE_RETURN_IF_ERROR(CheckAlive(generation_));
  if (Find(from) == nullptr) return NotFound("rename {}: no such file", from);
  if (HasContent(to)) return FailedPrecondition("rename {}: the folder {} is not empty", from, to);
  SLUICE_RETURN_IF_ERROR(CheckParent(to));
  SLUICE_ASSIGN_OR_RETURN(const Verdict verdict, Begin(SimOperation::kRename));
  if (verdict == Verdict::kGo || verdict == Verdict::kStopAfter) {
    const Entry source = EntryOf(from);
    const Entry target = EntryOf(to);
    name_changes_.push_back(
        {.entry = source, .to = target, .unsynced_folders = {source.first, target.first}});
    Names moved;
    std::erase_if(names_, [&](const auto& each) {
      if (each.first != from && !each.first.starts_with(from + "/")) return false;
      moved[to + each.first.substr(from.size())] = each.second;
      return true;
    });
    names_.erase(to);
    names_.merge(moved);
  }
  return End(verdict);
}

Status SimFileSystem::Link(const std::string& from, const std::string& to) {
  RunHook(SimOperation::kLink, from);
  const MutexLock lock(mutex_);
  SLUICE_RETURN_IF_ERROR(CheckAlive(generation_));
  const auto it = names_.find(from);
  if (it == names_.end()) return NotFound("link {}: no such file", from);
  if (it->second->is_directory) return FailedPrecondition("link {}: it is a folder", from);
  if (Find(to) != nullptr) return AlreadyExists("link {}: {} exists", from, to);
  SLUICE_RETURN_IF_ERROR(CheckParent(to));
  const std::shared_ptr<Inode> inode = it->second;
  SLUICE_ASSIGN_OR_RETURN(const Verdict verdict, Begin(SimOperation::kLink));
  if (verdict == Verdict::kGo || verdict == Verdict::kStopAfter) ChangeName(to, inode);
  return End(verdict);
}

Status SimFileSystem::SyncDirectory(const std::string& dir) {
  RunHook(SimOperation::kSyncDirectory, dir);
  const MutexLock lock(mutex_);
  SLUICE_RETURN_IF_ERROR(CheckAlive(generation_));
  SLUICE_RETURN_IF_ERROR(CheckParent(JoinPath(dir, "x")));
  SLUICE_ASSIGN_OR_RETURN(const Verdict verdict, Begin(SimOperation::kSyncDirectory));
  if (verdict == Verdict::kGo || verdict == Verdict::kStopAfter) {
    const std::shared_ptr<Inode> folder = EntryOf(JoinPath(dir, "x")).first;
    std::vector<NameChange> others;
    for (NameChange& change : name_changes_) {
      change.unsynced_folders.erase(folder);
      if (change.unsynced_folders.empty()) {
        MakeDurable(change);
      } else {
        others.push_back(std::move(change));
      }
    }
    name_changes_ = std::move(others);
  }
  return End(verdict);
}

StatusOr<std::unique_ptr<FileLock>> SimFileSystem::Lock(const std::string& path) {
  SLUICE_RETURN_IF_ERROR(Open(path, OpenMode::kCreate).status());
  const MutexLock lock(mutex_);
  if (!locks_.insert(path).second) {
    return FailedPrecondition("{} is locked: another process, or this one, uses the folder", path);
  }
  return std::make_unique<LockHandle>(this, path);
}

StatusOr<std::uint64_t> SimFileSystem::FreeBytes(const std::string& dir) const {
  const MutexLock lock(mutex_);
  SLUICE_RETURN_IF_ERROR(CheckAlive(generation_));
  SLUICE_RETURN_IF_ERROR(CheckParent(JoinPath(dir, "x")));
  constexpr std::uint64_t kPlenty = std::uint64_t{1} << 40;
  if (!capacity_.has_value()) return kPlenty;
  const std::uint64_t used = UsedBytes();
  return *capacity_ > used ? *capacity_ - used : 0;
}

}  // namespace sluice::env
