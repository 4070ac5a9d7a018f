// SPDX-License-Identifier: Apache-2.0
#include "env/posix/gradual_removal.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <chrono>
#include <utility>

#include "env/sleep.h"

namespace sluice::env {
namespace {

constexpr off_t kRemovalStepBytes = 4 << 20;

/// The kernel grants a write lease only if no other descriptor refers to the file.
bool IsOnlyDescriptor(int fd) {
  // If the file is opened during the lease, the default signal would end the process.
  return ::fcntl(fd, F_SETSIG, SIGURG) == 0 && ::fcntl(fd, F_SETLEASE, F_WRLCK) == 0 &&
         ::fcntl(fd, F_SETLEASE, F_UNLCK) == 0;
}

}  // namespace

GradualRemoval::GradualRemoval(std::string path) : path_(std::move(path)) {
  struct stat file{};
  if (::lstat(path_.c_str(), &file) == 0 && S_ISREG(file.st_mode) && file.st_nlink == 1 &&
      file.st_size > kRemovalStepBytes) {
    fd_ = ::open(path_.c_str(), O_WRONLY | O_CLOEXEC | O_NOFOLLOW);
  }
}

GradualRemoval::~GradualRemoval() {
  if (fd_ >= 0) ::close(fd_);
}

Status GradualRemoval::Finish(FileSystem& files) const {
  struct stat file{};
  if (fd_ < 0 || ::fstat(fd_, &file) != 0 || file.st_nlink != 0 || !IsOnlyDescriptor(fd_)) {
    return absl::OkStatus();
  }
  // The removal must be durable first, or a crash could bring back a truncated file.
  SLUICE_RETURN_IF_ERROR(files.SyncDirectory(path_.substr(0, path_.rfind('/') + 1) + "."));
  for (off_t size = file.st_size - kRemovalStepBytes; size > 0; size -= kRemovalStepBytes) {
    const auto begin = std::chrono::steady_clock::now();
    if (::ftruncate(fd_, size) != 0) break;  // closing the file frees the rest
    // Other writers get the device for half of the time.
    env::SleepFor(absl::FromChrono(std::chrono::steady_clock::now() - begin));
  }
  return absl::OkStatus();
}

}  // namespace sluice::env
