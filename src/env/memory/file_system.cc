// SPDX-License-Identifier: Apache-2.0
#include "env/memory/file_system.h"

#include <algorithm>
#include <utility>

#include "env/memory/sparse_bytes.h"

namespace sluice::env {
namespace {

constexpr std::uint64_t kPlentyBytes = std::uint64_t{1} << 40;

}  // namespace

/// A folder, or a file with all its names.
struct MemoryFileSystem::Node {
  bool is_directory = false;
  mutable Mutex mutex;
  SparseBytes content ABSL_GUARDED_BY(mutex);
};

class MemoryFileSystem::Handle : public File {
 public:
  Handle(std::shared_ptr<Node> node, std::string path, bool is_writable)
      : node_(std::move(node)), path_(std::move(path)), is_writable_(is_writable) {}

  Status WriteAt(std::uint64_t offset, std::string_view data) override {
    return Change([&](SparseBytes& content) { content.Write(offset, data); });
  }
  Status WriteOverZeros(std::uint64_t offset, std::string_view data) override {
    return WriteAt(offset, data);  // there is no page cache
  }
  Status ZeroAt(std::uint64_t offset, std::uint64_t bytes) override {
    return Change([&](SparseBytes& content) { content.Zero(offset, bytes); });
  }
  Status Truncate(std::uint64_t bytes) override {
    return Change([&](SparseBytes& content) { content.Resize(bytes); });
  }
  StatusOr<std::uint64_t> ReadAt(std::uint64_t offset, std::uint64_t bytes,
                                 char* out) const override {
    const MutexLock lock(node_->mutex);
    return node_->content.Read(offset, bytes, out);
  }
  Status SyncData() override { return absl::OkStatus(); }
  StatusOr<std::uint64_t> Size() const override {
    const MutexLock lock(node_->mutex);
    return node_->content.size();
  }

 private:
  template <typename Action>
  Status Change(const Action& action) {
    if (!is_writable_) return FailedPrecondition("write to {}: opened for reading", path_);
    const MutexLock lock(node_->mutex);
    action(node_->content);
    return absl::OkStatus();
  }

  const std::shared_ptr<Node> node_;
  const std::string path_;
  const bool is_writable_;
};

class MemoryFileSystem::LockHandle : public FileLock {
 public:
  LockHandle(MemoryFileSystem* fs, std::string path) : fs_(fs), path_(std::move(path)) {}
  ~LockHandle() override {
    const MutexLock lock(fs_->mutex_);
    fs_->locks_.erase(path_);
  }

 private:
  MemoryFileSystem* const fs_;
  const std::string path_;
};

MemoryFileSystem::MemoryFileSystem() = default;
MemoryFileSystem::~MemoryFileSystem() = default;

Status MemoryFileSystem::CheckFolder(const std::string& dir) const {
  if (dir == "." || dir == "/") return absl::OkStatus();
  const auto found = names_.find(dir);
  if (found != names_.end() && found->second->is_directory) return absl::OkStatus();
  return NotFound("there is no folder {} in memory", dir);
}

StatusOr<std::unique_ptr<File>> MemoryFileSystem::Open(const std::string& path, OpenMode mode) {
  const MutexLock lock(mutex_);
  auto found = names_.find(path);
  if (found == names_.end()) {
    if (mode != OpenMode::kCreate && mode != OpenMode::kCreateNew) {
      return NotFound("open {}: no such file", path);
    }
    SLUICE_RETURN_IF_ERROR(CheckFolder(ParentPath(path)));
    found = names_.emplace(path, std::make_shared<Node>()).first;
  } else if (found->second->is_directory) {
    return FailedPrecondition("open {}: it is a folder", path);
  } else if (mode == OpenMode::kCreateNew) {
    return AlreadyExists("open {}: it exists", path);
  }
  return std::make_unique<Handle>(found->second, path, mode != OpenMode::kRead);
}

StatusOr<FileStat> MemoryFileSystem::Stat(const std::string& path) const {
  const MutexLock lock(mutex_);
  const auto found = names_.find(path);
  if (found == names_.end()) return NotFound("stat {}: no such file", path);
  const MutexLock content_lock(found->second->mutex);
  return FileStat{.bytes = found->second->content.size(),
                  .is_directory = found->second->is_directory};
}

StatusOr<std::vector<std::string>> MemoryFileSystem::List(const std::string& dir) const {
  const MutexLock lock(mutex_);
  SLUICE_RETURN_IF_ERROR(CheckFolder(dir));
  std::vector<std::string> names;
  for (const auto& [path, node] : names_) {
    if (ParentPath(path) == dir) names.push_back(path.substr(path.rfind('/') + 1));
  }
  std::sort(names.begin(), names.end());
  return names;
}

Status MemoryFileSystem::CreateDirectory(const std::string& dir) {
  const MutexLock lock(mutex_);
  if (const auto found = names_.find(dir); found != names_.end()) {
    if (found->second->is_directory) return absl::OkStatus();
    return AlreadyExists("create folder {}: a file has that name", dir);
  }
  SLUICE_RETURN_IF_ERROR(CheckFolder(ParentPath(dir)));
  auto node = std::make_shared<Node>();
  node->is_directory = true;
  names_.emplace(dir, std::move(node));
  return absl::OkStatus();
}

Status MemoryFileSystem::Remove(const std::string& path) {
  const MutexLock lock(mutex_);
  const auto found = names_.find(path);
  if (found == names_.end()) return NotFound("remove {}: no such file", path);
  const auto child = names_.lower_bound(path + "/");
  if (child != names_.end() && child->first.starts_with(path + "/")) {
    return FailedPrecondition("remove {}: the folder is not empty", path);
  }
  names_.erase(found);
  return absl::OkStatus();
}

Status MemoryFileSystem::Rename(const std::string& from, const std::string& to) {
  const MutexLock lock(mutex_);
  const auto found = names_.find(from);
  if (found == names_.end()) return NotFound("rename {}: no such file", from);
  if (found->second->is_directory) return Unimplemented("rename {}: it is a folder", from);
  SLUICE_RETURN_IF_ERROR(CheckFolder(ParentPath(to)));
  const auto replaced = names_.find(to);
  if (replaced != names_.end() && replaced->second->is_directory) {
    return FailedPrecondition("rename {}: {} is a folder", from, to);
  }
  const std::shared_ptr<Node> node = found->second;
  names_.erase(found);
  names_[to] = node;
  return absl::OkStatus();
}

Status MemoryFileSystem::Link(const std::string& from, const std::string& to) {
  const MutexLock lock(mutex_);
  const auto found = names_.find(from);
  if (found == names_.end()) return NotFound("link {}: no such file", from);
  if (found->second->is_directory) return FailedPrecondition("link {}: it is a folder", from);
  SLUICE_RETURN_IF_ERROR(CheckFolder(ParentPath(to)));
  if (!names_.emplace(to, found->second).second) {
    return AlreadyExists("link {}: {} exists", from, to);
  }
  return absl::OkStatus();
}

Status MemoryFileSystem::SyncDirectory(const std::string& dir) {
  const MutexLock lock(mutex_);
  return CheckFolder(dir);
}

StatusOr<std::unique_ptr<FileLock>> MemoryFileSystem::Lock(const std::string& path) {
  SLUICE_RETURN_IF_ERROR(Open(path, OpenMode::kCreate).status());
  const MutexLock lock(mutex_);
  if (!locks_.insert(path).second) return FailedPrecondition("{} is locked already", path);
  return std::make_unique<LockHandle>(this, path);
}

StatusOr<std::uint64_t> MemoryFileSystem::FreeBytes(const std::string& dir) const {
  const MutexLock lock(mutex_);
  SLUICE_RETURN_IF_ERROR(CheckFolder(dir));
  return kPlentyBytes;
}

std::uint64_t MemoryFileSystem::memory_bytes() const {
  const MutexLock lock(mutex_);
  std::set<const Node*> seen;  // counts a file with several links once
  std::uint64_t bytes = 0;
  for (const auto& [path, node] : names_) {
    if (!seen.insert(node.get()).second) continue;
    const MutexLock content_lock(node->mutex);
    bytes += node->content.memory_bytes();
  }
  return bytes;
}

}  // namespace sluice::env
