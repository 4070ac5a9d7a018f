// SPDX-License-Identifier: Apache-2.0
#include "env/posix/owner_rights.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>
#include <vector>

#include "env/posix/file_system.h"

namespace sluice::env {
namespace {

constexpr mode_t kAllRights = 07777;
constexpr mode_t kRightsOfOthers = S_IRWXG | S_IRWXO;

Status Failed(const std::string& path, int error) {
  const std::string text =
      fmt::format("change the mode of {}: {}", path, std::system_category().message(error));
  if (error == ENOENT) return NotFound("{}", text);
  return Status(absl::StatusCode::kPermissionDenied, text);
}

}  // namespace

Status RestrictToOwner(const std::string& path) {
  struct stat st{};
  if (::lstat(path.c_str(), &st) != 0) return Failed(path, errno);
  if (S_ISLNK(st.st_mode) || (st.st_mode & kRightsOfOthers) == 0) return absl::OkStatus();
  // By a descriptor, so that the file cannot be replaced by a link after the check.
  const int fd = ::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
  if (fd < 0) return Failed(path, errno);
  Status status;
  if (::fchmod(fd, st.st_mode & kAllRights & ~kRightsOfOthers) != 0) status = Failed(path, errno);
  ::close(fd);
  return status;
}

Status RestrictFolderToOwner(const std::string& dir) {
  SLUICE_ASSIGN_OR_RETURN(const std::vector<std::string> names, PosixFileSystem().List(dir));
  Status first = RestrictToOwner(JoinPath(dir, "."));  // the target if `dir` is a link
  for (const std::string& name : names) {
    const Status status = RestrictToOwner(JoinPath(dir, name));
    if (first.ok()) first = status;
  }
  return first;
}

}  // namespace sluice::env
