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

StatusOr<access::NewToken> Make(const std::string& name, const std::vector<std::string>& groups) {
  std::array<char, access::kTokenRandomBytes> random{};
  if (RAND_priv_bytes(reinterpret_cast<unsigned char*>(random.data()),
                      static_cast<int>(random.size())) != 1) {
    return Internal("the system gives no random bytes");
  }
  return access::MakeToken(name, groups, random);
}

/// Adds a line, also to a file whose last line has no end.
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
  command_ = app->add_subcommand("token", "Make tokens with which clients show who they are.");
  command_->require_subcommand(1);
  CLI::App* const create = command_->add_subcommand(
      "create", "Make a token and its line for the file that the server reads (access.tokens).");
  create
      ->add_option("NAME", name_,
                   "Whose token it is: an email address, or the name of a service account")
      ->required();
  create->add_option("--group", groups_, "A group that it belongs to; may be repeated")
      ->allow_extra_args(false)
      ->type_name("NAME");
  create->add_option("--file", file_, "Add the line to this file, and print the token alone")
      ->type_name("FILE");
}

CommandResult TokenCommands::Run() const {
  SLUICE_ASSIGN_OR_RETURN(const access::NewToken made, Make(name_, groups_));
  if (file_.empty()) {
    fmt::print("token: {}\nline:  {}\n", made.token, made.line);
    return ExitCode::kOk;
  }
  if (const Status status = Append(file_, made.line); !status.ok()) {
    return FailedPrecondition("{}: {}", file_, Message(status));
  }
  fmt::print("{}\n", made.token);
  return ExitCode::kOk;
}

}  // namespace sluice::cli
