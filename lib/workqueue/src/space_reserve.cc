// SPDX-License-Identifier: Apache-2.0
#include "space_reserve.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

#include "env/file_system.h"
#include "sluice/workqueue/object_store.h"

namespace sluice::workqueue {
namespace {

/// Returns 0 or an errno value. The blocks are allocated, not written.
int SetAllocatedSize(const std::string& path, std::int64_t before, std::int64_t bytes) {
  const int file = ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
  if (file < 0) return errno;
  int error = 0;
  if (bytes > before) {
    do {
      error = ::posix_fallocate(file, 0, bytes);
    } while (error == EINTR);
  }
  // A failed allocation may have taken a part.
  if (bytes < before || error != 0) {
    if (::ftruncate(file, error == 0 ? bytes : before) != 0 && error == 0) error = errno;
  }
  ::close(file);
  return error;
}

}  // namespace

std::int64_t FileBytes(const std::string& path) {
  struct stat found{};
  return ::stat(path.c_str(), &found) == 0 ? found.st_size : 0;
}

Status SpaceReserve::Hold(std::int64_t bytes) {
  return FileBytes(path_) >= bytes ? absl::OkStatus() : Resize(bytes);
}

Status SpaceReserve::Resize(std::int64_t bytes) {
  const std::int64_t before = FileBytes(path_);
  if (before == bytes) return absl::OkStatus();
  int error = SetAllocatedSize(path_, before, bytes);
  if (error == EACCES) {  // a command that ran as root created it
    Release();
    error = SetAllocatedSize(path_, 0, bytes);
  }
  if (error == 0) return absl::OkStatus();
  if (error == ENOSPC || error == EDQUOT) return StoreFull(env::ParentPath(path_));
  return Unavailable("{}: {}", path_, std::system_category().message(error));
}

bool SpaceReserve::Release() {
  const bool has_space = FileBytes(path_) > 0;
  return ::unlink(path_.c_str()) == 0 && has_space;
}

}  // namespace sluice::workqueue
