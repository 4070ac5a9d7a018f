// SPDX-License-Identifier: Apache-2.0
#include "server/restart.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "base/text.h"
#include "env/posix/program_arguments.h"

namespace sluice::server {
namespace {

constexpr const char* kRestartMark = "SLUICE_HAS_RESTARTED";

/// Resolves the link, since the process would otherwise be named "exe".
std::string OwnPath(std::error_code& error) {
  constexpr std::string_view kReplaced = " (deleted)";  // by an upgrade
  std::string path = std::filesystem::read_symlink("/proc/self/exe", error).string();
  if (path.ends_with(kReplaced)) path.resize(path.size() - kReplaced.size());
  return path;
}

std::vector<std::string> OwnArguments() {
  std::vector<std::string> arguments;
  std::ifstream in("/proc/self/cmdline");
  for (std::string each; std::getline(in, each, '\0');) arguments.push_back(each);
  return arguments;
}

/// Some libraries omit O_CLOEXEC. Nothing is closed yet, since other threads still run.
void CloseDescriptorsOnExec(std::error_code& error) {
  for (std::filesystem::directory_iterator entry("/proc/self/fd", error), end; entry != end;
       entry.increment(error)) {
    const int fd = ParseNumber<int>(entry->path().filename().string()).value_or(-1);
    if (fd > STDERR_FILENO) ::fcntl(fd, F_SETFD, FD_CLOEXEC);
  }
}

}  // namespace

Status RestartProcess() {
  std::error_code error;
  const std::string path = OwnPath(error);
  std::vector<std::string> arguments = OwnArguments();
  std::vector<std::string> variables = env::VariablesWith({std::string(kRestartMark) + "=1"});
  if (!error) CloseDescriptorsOnExec(error);
  if (error) return Internal("cannot restart without /proc/self: {}", error.message());
  ::execve(path.c_str(), env::PointersTo(arguments).data(), env::PointersTo(variables).data());
  return Internal("cannot restart {}: {}", path, std::generic_category().message(errno));
}

bool HasRestarted() {
  return std::getenv(kRestartMark) != nullptr;  // NOLINT(concurrency-mt-unsafe): never set
}

}  // namespace sluice::server
