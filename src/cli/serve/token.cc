// SPDX-License-Identifier: Apache-2.0
#include "cli/serve/token.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/rand.h>

#include <algorithm>
#include <array>
#include <string_view>

#include "access/token_table.h"
#include "cli/common/terminal.h"
#include "cli/serve/token_file.h"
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

Status InTokenFile(const std::string& path, const Status& status) {
  const std::string_view reason = Message(status);
  const bool has_path = reason.find(path + ":") != std::string_view::npos;
  return has_path ? FailedPrecondition("{}", reason) : FailedPrecondition("{}: {}", path, reason);
}

void PrintTokenJson(const TokenEntry& entry) {
  PrintJson({{"id", entry.id()}, {"member", entry.member}, {"groups", entry.groups}});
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
  list_ = command_->add_subcommand("list", "List the ids and principals in a token file.");
  revoke_ = command_->add_subcommand(
      "revoke", "Remove tokens from a token file. A running server refuses them within seconds.");
  revoke_
      ->add_option("NAME", selectors_,
                   "A principal, for all its tokens; or the id of one token, or the token itself")
      ->required();
  for (CLI::App* const command : {list_, revoke_}) {
    command->add_option("--file", file_, "The server's token file (access.tokens)")
        ->type_name("FILE")
        ->envname("SLUICE_ACCESS_TOKENS");
    command->add_flag("--json", is_json_, "Print JSON, one object per line");
  }
}

CommandResult TokenCommands::Run() const {
  if (!*list_ && !*revoke_) return Create();
  if (file_.empty()) {
    return InvalidArgument(
        "name the server's token file (access.tokens) with --file or SLUICE_ACCESS_TOKENS");
  }
  return *list_ ? List() : Revoke();
}

CommandResult TokenCommands::List() const {
  env::PosixFileSystem files;
  const StatusOr<std::vector<TokenEntry>> entries = ListTokens(files, file_);
  if (!entries.ok()) return InTokenFile(file_, entries.status());
  if (is_json_) {
    std::ranges::for_each(*entries, PrintTokenJson);
    return ExitCode::kOk;
  }
  PrintLine("{:<12}  {}", "ID", "PRINCIPAL");
  for (const TokenEntry& entry : *entries) {
    const std::string groups = fmt::format(" (groups: {})", fmt::join(entry.groups, ", "));
    PrintLine("{}  {}{}", entry.id(), entry.member, entry.groups.empty() ? "" : groups);
  }
  return ExitCode::kOk;
}

CommandResult TokenCommands::Revoke() const {
  env::PosixFileSystem files;
  const StatusOr<std::vector<TokenEntry>> revoked = RevokeTokens(files, file_, selectors_);
  if (!revoked.ok()) return InTokenFile(file_, revoked.status());
  for (const TokenEntry& entry : *revoked) {
    if (is_json_) {
      PrintTokenJson(entry);
    } else {
      PrintLine("revoked token {} of {}", entry.id(), entry.member);
    }
  }
  return ExitCode::kOk;
}

CommandResult TokenCommands::Create() const {
  SLUICE_ASSIGN_OR_RETURN(const access::NewToken created, GenerateToken(name_, groups_));
  if (file_.empty()) {
    fmt::print("token: {}\nline:  {}\n", created.token, created.line);
    return ExitCode::kOk;
  }
  env::PosixFileSystem files;
  if (const Status status = AppendTokenLine(files, file_, created.line); !status.ok()) {
    return InTokenFile(file_, status);
  }
  fmt::print("{}\n", created.token);
  return ExitCode::kOk;
}

}  // namespace sluice::cli
