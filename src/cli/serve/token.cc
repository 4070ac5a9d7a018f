// SPDX-License-Identifier: Apache-2.0

// `sluice token create|list|revoke`: manages the bearer tokens of clients in the server's token
// file. Needs no running server.

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/rand.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "access/token_table.h"
#include "cli/common/exit_code.h"
#include "cli/common/terminal.h"
#include "cli/serve/commands.h"
#include "cli/serve/token_file.h"
#include "env/posix/file_system.h"
#include "sluice/status.h"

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

class TokenCommands {
 public:
  void AddTo(Registry& registry);

 private:
  CommandResult Create() const;
  CommandResult List() const;
  CommandResult Revoke() const;
  Status RequireFile() const;

  std::string name_;
  std::vector<std::string> groups_;
  std::vector<std::string> selectors_;
  std::string file_;
  bool is_json_ = false;
};

void TokenCommands::AddTo(Registry& registry) {
  Registry& token = registry.AddGroup("token", "Manage bearer tokens that authenticate clients.");
  CLI::App* const create = token.Add(
      "create", "Create a token and its entry for the server's token file (access.tokens).", this,
      &TokenCommands::Create);
  create
      ->add_option("NAME", name_,
                   "Who the token is for: an email address or a service account name")
      ->required();
  create->add_option("--group", groups_, "A group that the token's owner belongs to; repeatable")
      ->allow_extra_args(false)
      ->type_name("NAME");
  create->add_option("--file", file_, "Append the entry to this file and print only the token")
      ->type_name("FILE");
  CLI::App* const list = token.Add("list", "List the id and owner of each token in a token file.",
                                   this, &TokenCommands::List);
  CLI::App* const revoke = OnlyReportsItsWork(token.Add(
      "revoke", "Remove tokens from a token file. A running server refuses them within seconds.",
      this, &TokenCommands::Revoke));
  revoke
      ->add_option("NAME", selectors_,
                   "A token or its id, or an owner's name to revoke all of that owner's tokens")
      ->required();
  for (CLI::App* const command : {list, revoke}) {
    command->add_option("--file", file_, "The server's token file (access.tokens)")
        ->type_name("FILE")
        ->envname("SLUICE_ACCESS_TOKENS");
    command->add_flag("--json", is_json_, "Print JSON, one object per line");
  }
}

Status TokenCommands::RequireFile() const {
  if (file_.empty()) {
    return InvalidArgument(
        "name the server's token file (access.tokens) with --file or SLUICE_ACCESS_TOKENS");
  }
  return {};
}

CommandResult TokenCommands::List() const {
  SLUICE_RETURN_IF_ERROR(RequireFile());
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
  SLUICE_RETURN_IF_ERROR(RequireFile());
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

}  // namespace

void AddTokenCommands(Registry& registry) { registry.Make<TokenCommands>()->AddTo(registry); }

}  // namespace sluice::cli
