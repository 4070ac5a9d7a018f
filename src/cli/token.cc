// SPDX-License-Identifier: Apache-2.0
#include "cli/token.h"

#include <openssl/rand.h>

#include <algorithm>
#include <array>

#include "access/token_table.h"
#include "base/text_encoding.h"
#include "env/posix/file_system.h"

namespace sluice::cli {
namespace {

StatusOr<access::NewToken> GenerateToken(const std::string& name,
                                         const std::vector<std::string>& groups) {
  std::array<char, access::kTokenRandomBytes> random{};
  if (RAND_priv_bytes(reinterpret_cast<unsigned char*>(random.data()),
                      static_cast<int>(random.size())) != 1) {
    return Internal("cannot generate random bytes");
  }
  return access::MakeToken(name, groups, random);
}

/// Appends a line, even if the file does not end with a newline.
Status Append(const std::string& path, std::string line) {
  env::PosixFileSystem files;
  SLUICE_ASSIGN_OR_RETURN(const auto file, files.Open(path, env::OpenMode::kCreate));
  SLUICE_ASSIGN_OR_RETURN(const std::uint64_t size, file->Size());
  std::string head(std::min<std::uint64_t>(size, kEncodingProbeBytes), '\0');
  if (size > 0) SLUICE_RETURN_IF_ERROR(file->ReadAt(0, head.size(), head.data()).status());
  if (DetectTextEncoding(head).encoding != TextEncoding::kUtf8) {
    return FailedPrecondition("cannot append to UTF-16 or UTF-32; save the file as UTF-8");
  }
  char last = '\n';
  if (size > 0) SLUICE_RETURN_IF_ERROR(file->ReadAt(size - 1, 1, &last).status());
  if (last != '\n') line.insert(0, 1, '\n');
  SLUICE_RETURN_IF_ERROR(file->WriteAt(size, line + "\n"));
  return file->SyncData();
}

}  // namespace

void TokenCommands::AddTo(CLI::App* app) {
  command_ = app->add_subcommand("token", "Manage bearer tokens that authenticate clients.");
  command_->require_subcommand(1);
  CLI::App* const create = command_->add_subcommand(
      "create", "Create a token and its entry for the server's token file (access.tokens).");
  create->add_option("NAME", name_, "The principal: an email address or a service account name")
      ->required();
  create->add_option("--group", groups_, "A group of the principal; repeatable")
      ->allow_extra_args(false)
      ->type_name("NAME");
  create->add_option("--file", file_, "Append the entry to this file and print only the token")
      ->type_name("FILE");
}

CommandResult TokenCommands::Run() const {
  SLUICE_ASSIGN_OR_RETURN(const access::NewToken created, GenerateToken(name_, groups_));
  if (file_.empty()) {
    fmt::print("token: {}\nline:  {}\n", created.token, created.line);
    return ExitCode::kOk;
  }
  if (const Status status = Append(file_, created.line); !status.ok()) {
    return FailedPrecondition("{}: {}", file_, Message(status));
  }
  fmt::print("{}\n", created.token);
  return ExitCode::kOk;
}

}  // namespace sluice::cli
