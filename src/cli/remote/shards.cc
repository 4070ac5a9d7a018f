// SPDX-License-Identifier: Apache-2.0

// `sluice shards`, through the admin API of any node.

#include <fmt/ranges.h>

#include <CLI/CLI.hpp>
#include <chrono>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "admin/shards/shard_api.h"
#include "base/value_text.h"
#include "cli/common/admin_client.h"
#include "cli/common/exit_code.h"
#include "cli/common/flags.h"
#include "cli/common/terminal.h"
#include "cli/remote/commands.h"
#include "config/shard_rules.h"
#include "env/posix/file_system.h"
#include "env/sleep.h"
#include "env/text_file.h"
#include "sluice/env/monotonic_clock.h"

namespace sluice::cli {
namespace {

constexpr Duration kShardsPollInterval = absl::Milliseconds(50);

/// Why the shards do not all serve by one confirmed list. A standby that is down does not count.
std::set<std::string> ShardProblems(const responses::Shards& view,
                                    std::optional<std::int64_t> version) {
  std::set<std::string> problems;
  if (const auto loaded = view.version; version && loaded != *version) {
    problems.insert(
        fmt::format("shard {} has version {} of the list, not {}", view.view_of, loaded, *version));
  }
  std::set<std::string> unconfirmed;
  for (const responses::Shard& shard : view.shards) {
    const std::string& name = shard.name;
    if (shard.problem) problems.insert(shard.problem.value_or(""));
    for (const responses::ShardNode& node : shard.nodes) {
      if (!node.version) continue;
      if (node.problem) {
        problems.insert(fmt::format("shard {}: {}", name, node.problem.value_or("")));
      }
      if (!node.confirmed.value_or(false)) {
        unconfirmed.insert(fmt::format("shard {} has not confirmed the list", name));
      }
    }
  }
  return problems.empty() ? unconfirmed : problems;
}

void PrintShards(const responses::Shards& view) {
  constexpr std::string_view kRow = "{:<12} {:<11} {:>7}  {:<21} {}";
  PrintLine(kRow, "SHARD", "STATE", "VERSION", "ADDRESS", "RESOURCES");
  for (const responses::Shard& shard : view.shards) {
    std::string resources = fmt::format("{}", fmt::join(shard.resources, " "));
    for (const responses::ShardNode& node : shard.nodes) {
      PrintLine(kRow, shard.name, node.state, node.version ? std::to_string(*node.version) : "-",
                node.address, std::exchange(resources, ""));
    }
  }
}

class ShardsCommand {
 public:
  void AddTo(Registry& registry);

 private:
  CommandResult Run() const;
  CommandResult Check(const std::string& file) const;

  std::string server_;
  std::string wait_ = "0s";
  std::optional<std::int64_t> version_;
  std::optional<std::string> file_;
  bool is_json_ = false;
};

void ShardsCommand::AddTo(Registry& registry) {
  CLI::App* const command = registry.Add(
      "shards",
      "Show the shards. Exit with 1 if one is down or has not confirmed the current shard list.",
      this, &ShardsCommand::Run);
  command->add_option("--wait", wait_, "Wait up to this long for all shards to be ready")
      ->type_name("DURATION");
  command
      ->add_option("--list-version", version_,
                   "Require this version of the shard list (shards.version), to confirm that a "
                   "change has taken effect")
      ->type_name("N");
  AddOptionalText(
      command, "--check", &file_,
      "Only check whether the running shards would adopt the list in this configuration file")
      ->type_name("FILE")
      ->excludes("--wait", "--list-version");
  command->add_flag("--json", is_json_, "Print JSON");
  AddServerOption(command, &server_);
}

CommandResult ShardsCommand::Check(const std::string& file) const {
  env::PosixFileSystem files;
  const StatusOr<std::string> text = env::ReadTextFile(files, file, config::kConfigBytesMax);
  if (!text.ok()) return InvalidArgument("--check: {}", Message(text.status()));
  SLUICE_ASSIGN_OR_RETURN(const config::Config config, config::ParseConfig(*text, file));
  const shards::ShardList& list = config.shards;
  if (list.shards.empty() || list.version == 0)
    return InvalidArgument(
        "{} needs shards.version and shards.list; add \"version\" and \"list\" under the key "
        "\"shards\"",
        file);
  SLUICE_RETURN_IF_ERROR(config::CheckDeclaredReferences(list, config));
  SLUICE_ASSIGN_OR_RETURN(
      const auto check,
      CallAdmin<responses::ShardListCheck>(
          {server_, std::string(admin::kShardsPath) + ":check", shards::EncodeList(list)}));
  for (const std::string& warning : check.warnings) PrintError("{}", warning);
  if (is_json_) {
    PrintJson(check);
  } else {
    PrintLine("all running shards would adopt version {}", list.version);
  }
  return ExitCode::kOk;
}

CommandResult ShardsCommand::Run() const {
  if (file_) return Check(*file_);
  const StatusOr<Duration> wait = ParseDuration(wait_, absl::ZeroDuration(), absl::Hours(1));
  if (!wait.ok()) return InvalidArgument("--wait: {}", Message(wait.status()));
  const env::MonotonicTime end = env::After(std::chrono::steady_clock::now(), *wait);
  const AdminRequest request{server_, std::string(admin::kShardsPath), std::nullopt};
  auto view = CallAdmin<responses::Shards>(request);
  while (
      (view.ok() ? !ShardProblems(*view, version_).empty() : absl::IsUnavailable(view.status())) &&
      std::chrono::steady_clock::now() < end) {
    server::CloseKeptConnection();
    env::SleepFor(kShardsPollInterval);
    view = CallAdmin<responses::Shards>(request);
  }
  SLUICE_RETURN_IF_ERROR(view.status());
  if (is_json_) {
    PrintJson(*view);
  } else {
    PrintShards(*view);
  }
  const std::set<std::string> problems = ShardProblems(*view, version_);
  for (const std::string& problem : problems) PrintError("{}", problem);
  return problems.empty() ? ExitCode::kOk : ExitCode::kFailure;
}

}  // namespace

void AddShardsCommand(Registry& registry) { registry.Make<ShardsCommand>()->AddTo(registry); }

}  // namespace sluice::cli
