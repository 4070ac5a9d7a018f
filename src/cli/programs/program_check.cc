// SPDX-License-Identifier: Apache-2.0
//
// CheckProgram of program.h: finds a program and its interpreter as exec would.

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstdlib>
#include <fstream>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "absl/strings/str_split.h"
#include "base/printable.h"
#include "cli/programs/program.h"

namespace sluice::cli {
namespace {

// Limits of Linux.
constexpr std::size_t kShebangBytesMax = 256;
constexpr int kInterpreterDepthMax = 5;

/// The words after "#!". Empty for a binary and for a file that may be executed but not read.
std::vector<std::string> ShebangOf(const std::string& path) {
  std::string head(kShebangBytesMax, '\0');
  std::ifstream file(path, std::ios::binary);
  file.read(head.data(), static_cast<std::streamsize>(head.size()));
  if (!head.starts_with("#!")) return {};
  const std::size_t end = head.find_first_of(std::string_view("\n\0", 2));
  if (end == std::string::npos) return {};
  return absl::StrSplit(head.substr(2, end - 2), absl::ByAnyChar(" \t"), absl::SkipEmpty());
}

Status CheckCommand(const std::string& command, int depth);
Status CheckExecutable(const std::string& path, int depth);

Status CheckInterpreter(const std::string& script, int depth) {
  const std::vector<std::string> words = ShebangOf(script);
  if (words.empty()) return absl::OkStatus();
  if (depth == kInterpreterDepthMax)
    return InvalidArgument(
        "{}: too many interpreters; check whether its #! line leads back to the script", script);
  Status status = CheckExecutable(words[0], depth + 1);
  const bool is_found_by_env = words.size() == 2 && words[0].ends_with("/env") &&
                               !words[1].starts_with('-') && words[1].find('=') == words[1].npos;
  if (status.ok() && is_found_by_env) status = CheckCommand(words[1], depth + 1);
  if (status.ok()) return status;
  return InvalidArgument(
      "{}: bad interpreter {}{}", script, Printable(Message(status)),
      words.back().ends_with('\r') ? "; convert the script's CRLF line endings to LF" : "");
}

Status CheckExecutable(const std::string& path, int depth) {
  struct stat file{};
  if (::access(path.c_str(), X_OK) != 0 || ::stat(path.c_str(), &file) != 0) {
    return InvalidArgument("{}: {}", path, std::system_category().message(errno));
  }
  if (!S_ISREG(file.st_mode)) return InvalidArgument("{}: not a regular file", path);
  return CheckInterpreter(path, depth);
}

Status CheckCommand(const std::string& command, int depth) {
  if (command.find('/') != std::string::npos) return CheckExecutable(command, depth);
  const char* const path = std::getenv("PATH");  // NOLINT(concurrency-mt-unsafe): never set
  Status first_error;
  for (const auto folder : absl::StrSplit(path == nullptr ? "/bin:/usr/bin" : path, ':')) {
    const std::string file = (folder.empty() ? "." : std::string(folder)) + "/" + command;
    if (::access(file.c_str(), X_OK) != 0) continue;
    // Like execvp, continue with the next folder if this file cannot be executed.
    const Status status = CheckExecutable(file, depth);
    if (status.ok()) return absl::OkStatus();
    first_error.Update(status);
  }
  return first_error.ok() ? InvalidArgument("{}: no such program", command) : first_error;
}

}  // namespace

Status CheckProgram(const std::string& program) { return CheckCommand(program, 0); }

}  // namespace sluice::cli
