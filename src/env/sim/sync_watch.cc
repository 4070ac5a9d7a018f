// SPDX-License-Identifier: Apache-2.0
#include "env/sim/sync_watch.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <map>
#include <utility>

#include "env/posix/file_system.h"
#include "sluice/env/mutex.h"

namespace sluice::env {
namespace {

std::atomic<SyncWatch*> current_watch = nullptr;

int SyncOrNote(long call, int fd) {
  SyncWatch* const watch = current_watch;
  if (watch == nullptr) return static_cast<int>(::syscall(call, fd));
  if (watch->Sync(fd)) return 0;
  errno = EIO;
  return -1;
}

}  // namespace

class SyncWatch::State {
 public:
  /// A file or a folder, as of its last sync.
  struct Node {
    int fd = -1;  // keeps the number of the inode from being reused
    bool is_folder = false;
    std::string bytes = {};
    std::map<std::string, const Node*> names = {};
  };

  explicit State(std::string path) : root(std::move(path)) {}
  State(const State&) = delete;
  State& operator=(const State&) = delete;
  ~State() {
    for (const auto& [inode, node] : nodes_) ::close(node.fd);
  }

  /// Returns null if there is nothing at `path`.
  Node* Find(const std::string& path) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex) {
    const int fd = ::open(path.c_str(), O_PATH | O_CLOEXEC);
    if (fd < 0) return nullptr;
    struct stat file{};
    SLUICE_CHECK(::fstat(fd, &file) == 0, path);
    const auto [found, is_new] =
        nodes_.try_emplace({file.st_dev, file.st_ino}, Node{fd, S_ISDIR(file.st_mode)});
    if (!is_new) ::close(fd);
    return &found->second;
  }

  void Note(const std::string& path, bool is_recursive) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex) {
    Node* const node = Find(path);
    SLUICE_CHECK(node != nullptr, path);
    if (!node->is_folder) node->bytes = BytesOf(path);
    node->names.clear();
    for (const std::string& name : NamesIn(path)) {
      if (const Node* const child = Find(JoinPath(path, name))) node->names[name] = child;
      if (is_recursive) Note(JoinPath(path, name), is_recursive);
    }
  }

  /// `synced` is what `path` would name after a power cut.
  void Compare(const std::string& path, const Node* synced, std::vector<std::string>* unsynced)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex) {
    const Node* const node = Find(path);
    const bool is_file = node != nullptr && !node->is_folder;
    if (node != synced || (is_file && node->bytes != BytesOf(path))) unsynced->push_back(path);
    if (node == nullptr) return;
    std::map<std::string, const Node*> names = node->names;
    for (const std::string& name : NamesIn(path)) names.try_emplace(name, nullptr);
    for (const auto& [name, child] : names) Compare(JoinPath(path, name), child, unsynced);
  }

  static void Copy(const Node& folder, const std::string& to) {
    for (const auto& [name, child] : folder.names) {
      if (child->is_folder) {
        std::filesystem::create_directory(JoinPath(to, name));
        Copy(*child, JoinPath(to, name));
      } else {
        std::ofstream(JoinPath(to, name)) << child->bytes;
      }
    }
  }

  const std::string root;
  Mutex mutex;
  std::function<bool()> hook ABSL_GUARDED_BY(mutex);

 private:
  std::string BytesOf(const std::string& path) {
    return ReadFile(files_, path, std::uint64_t{1} << 30).value_or("");
  }
  [[nodiscard]] std::vector<std::string> NamesIn(const std::string& path) const {
    return files_.List(path).value_or(std::vector<std::string>());
  }

  PosixFileSystem files_;
  std::map<std::pair<dev_t, ino_t>, Node> nodes_;
};

SyncWatch::SyncWatch(std::string root) : state_(std::make_unique<State>(std::move(root))) {
  const MutexLock lock(state_->mutex);
  state_->Note(state_->root, /*is_recursive=*/true);
  SLUICE_CHECK(current_watch.exchange(this) == nullptr, "there is only one watch");
}

SyncWatch::~SyncWatch() { current_watch = nullptr; }

std::vector<std::string> SyncWatch::Unsynced(const std::string& path) const {
  const MutexLock lock(state_->mutex);
  std::vector<std::string> unsynced;
  state_->Compare(state_->root, state_->Find(state_->root), &unsynced);
  std::erase_if(unsynced, [&path](const std::string& each) {
    return each != path && !each.starts_with(JoinPath(path, ""));
  });
  return unsynced;
}

void SyncWatch::CopySynced(const std::string& to) const {
  const MutexLock lock(state_->mutex);
  State::Copy(*state_->Find(state_->root), to);
}

void SyncWatch::SetHook(std::function<bool()> hook) {
  const MutexLock lock(state_->mutex);
  state_->hook = std::move(hook);
}

bool SyncWatch::Sync(int fd) {
  std::function<bool()> hook;
  {
    const MutexLock lock(state_->mutex);
    hook = state_->hook;
  }
  if (hook && !hook()) return false;
  const MutexLock lock(state_->mutex);
  state_->Note(fmt::format("/proc/self/fd/{}", fd), /*is_recursive=*/false);
  return true;
}

}  // namespace sluice::env

// NOLINTBEGIN: the C library fixes these declarations.
extern "C" int fsync(int fd) { return sluice::env::SyncOrNote(SYS_fsync, fd); }
extern "C" int fdatasync(int fd) { return sluice::env::SyncOrNote(SYS_fdatasync, fd); }
// NOLINTEND
