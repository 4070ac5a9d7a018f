// SPDX-License-Identifier: Apache-2.0
#include "cli/shards.h"

#include <fmt/ranges.h>

#include <chrono>
#include <nlohmann/json.hpp>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "admin/shard_api.h"
#include "base/value_text.h"
#include "cli/admin_client.h"
#include "cli/resources.h"
#include "cli/terminal.h"
#include "env/sleep.h"
#include "sluice/env/monotonic_clock.h"

namespace sluice::cli {
namespace {

using Json = nlohmann::json;

constexpr Duration kShardsPollInterval = absl::Milliseconds(50);

/// Why the shards do not all serve by one confirmed list. A standby that is down does not count.
std::set<std::string> ShardProblems(const Json& view, std::optional<std::int64_t> version) {
  std::set<std::string> problems;
  if (const auto loaded = view.value("version", std::int64_t{0}); version && loaded != *version) {
    problems.insert(fmt::format("shard {} has version {} of the list, not {}",
                                view.value("view_of", ""), loaded, *version));
  }
  std::set<std::string> unconfirmed;
  for (const Json& shard : view.value("shards", Json::array())) {
    const std::string name = shard.value("name", "");
    if (shard.contains("problem")) problems.insert(shard.value("problem", ""));
    for (const Json& node : shard.value("nodes", Json::array())) {
      if (!node.contains("version")) continue;
      if (node.contains("problem")) {
        problems.insert(fmt::format("shard {}: {}", name, node.value("problem", "")));
      }
      if (!node.value("confirmed", false)) {
        unconfirmed.insert(fmt::format("shard {} has not confirmed the list", name));
      }
    }
  }
  return problems.empty() ? unconfirmed : problems;
}

void PrintShards(const Json& view) {
  constexpr std::string_view kRow = "{:<12} {:<11} {:>7}  {:<21} {}";
  PrintLine(kRow, "SHARD", "STATE", "VERSION", "ADDRESS", "RESOURCES");
  for (const Json& shard : view.value("shards", Json::array())) {
    std::string resources =
        fmt::format("{}", fmt::join(shard.value("resources", std::vector<std::string>()), " "));
    for (const Json& node : shard.value("nodes", Json::array())) {
      PrintLine(kRow, ValueText(shard, "/name", "-"), ValueText(node, "/state", "-"),
                ValueText(node, "/version", "-"), ValueText(node, "/address", "-"),
                std::exchange(resources, ""));
    }
  }
}

}  // namespace

void ShardsCommand::AddTo(CLI::App* app) {
  command_ = app->add_subcommand(
      "shards", "Show the shards; exit with 1 unless all serve by one confirmed list.");
  command_->add_option("--wait", wait_, "Wait up to this long for that, and for the server")
      ->type_name("DURATION");
  command_->add_option("--list-version", version_, "Require this version of the list")
      ->type_name("N");
  command_->add_flag("--json", is_json_, "Print JSON");
  AddServerOption(command_, &server_);
}

CommandResult ShardsCommand::Run() const {
  const StatusOr<Duration> wait = ParseDuration(wait_, absl::ZeroDuration(), absl::Hours(1));
  if (!wait.ok()) return InvalidArgument("--wait: {}", Message(wait.status()));
  const env::MonotonicTime end = env::After(std::chrono::steady_clock::now(), *wait);
  const AdminRequest request{server_, std::string(admin::kShardsPath), std::nullopt};
  StatusOr<Json> view = CallAdmin(request);
  while (
      (view.ok() ? !ShardProblems(*view, version_).empty() : absl::IsUnavailable(view.status())) &&
      std::chrono::steady_clock::now() < end) {
    env::SleepFor(kShardsPollInterval);
    view = CallAdmin(request);
  }
  SLUICE_RETURN_IF_ERROR(view.status());
  is_json_ ? PrintJson(*view) : PrintShards(*view);
  const std::set<std::string> problems = ShardProblems(*view, version_);
  for (const std::string& problem : problems) PrintError("{}", problem);
  return problems.empty() ? ExitCode::kOk : ExitCode::kFailure;
}

}  // namespace sluice::cli
