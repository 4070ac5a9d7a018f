// SPDX-License-Identifier: Apache-2.0
#include "cli/remote/cluster.h"

#include <chrono>
#include <functional>
#include <nlohmann/json.hpp>
#include <string_view>

#include "admin/cluster_api.h"
#include "cli/common/flags.h"
#include "cli/common/terminal.h"
#include "cli/remote/admin_client.h"
#include "env/sleep.h"

namespace sluice::cli {
namespace {

using Json = nlohmann::json;

constexpr Duration kClusterPollInterval = absl::Milliseconds(50);
/// Includes the time that the owner gives its attempts in flight.
constexpr auto kHandOverWaitMax = std::chrono::seconds(60);
/// Longer than a new owner needs to discover its standbys.
constexpr auto kRaiseWaitMax = std::chrono::seconds(3);

template <typename Call>
auto RetryWhileUnavailable(std::chrono::seconds wait_max, const Call& call) {
  const auto end = std::chrono::steady_clock::now() + wait_max;
  while (true) {
    auto response = call();
    if (!absl::IsUnavailable(response.status()) || std::chrono::steady_clock::now() > end) {
      return response;
    }
    env::SleepFor(kClusterPollInterval);
  }
}

StatusOr<responses::Cluster> GetCluster(const std::string& server) {
  return CallAdmin<responses::Cluster>({server, std::string(admin::kClusterPath), std::nullopt});
}

/// Returns the cluster once the successor of the owner of `epoch` is serving.
StatusOr<responses::Cluster> AwaitNextOwner(const std::string& server, std::uint64_t epoch) {
  return RetryWhileUnavailable(kHandOverWaitMax, [&]() -> StatusOr<responses::Cluster> {
    SLUICE_ASSIGN_OR_RETURN(responses::Cluster cluster, GetCluster(server));
    if (cluster.epoch != epoch && !cluster.problem) return cluster;
    return Unavailable("the hand-over has started, but no node has taken over yet");
  });
}

void PrintCluster(const responses::Cluster& cluster) {
  const std::string& owner = cluster.owner;
  PrintLine("cluster {}: owner {}, epoch {}, format {}", cluster.name,
            owner.empty() ? "none" : owner, cluster.epoch, cluster.format);
  constexpr std::string_view kRow = "{:<11} {:>12} {:>8} {:>10}  {:<10} {}";
  PrintLine(kRow, "STATE", "OFFSET", "BEHIND", "FORMAT MAX", "VERSION", "ADDRESS");
  for (const responses::ClusterNode& node : cluster.nodes) {
    PrintLine(kRow, node.state, node.offset, node.behind ? std::to_string(*node.behind) : "-",
              node.format_max, node.version, node.address);
  }
  if (!cluster.problem) return;
  PrintLine("problem reported by {}: {}", cluster.view_of, cluster.problem.value_or(""));
}

}  // namespace

void ClusterCommands::AddTo(CLI::App* app) {
  command_ =
      app->add_subcommand("cluster", "Show the nodes of a cluster, or change its owner or format.");
  command_->require_subcommand(0, 1);
  hand_over_ = command_->add_subcommand("hand-over", "Transfer ownership to a standby.");
  hand_over_->add_option("--to", successor_, "Address of the new owner [default: any standby]")
      ->type_name("HOST:PORT");
  raise_format_ = command_->add_subcommand(
      "raise-format",
      "Switch to a newer data format, which older versions cannot read. This cannot be undone.");
  raise_format_->add_option("FORMAT", format_,
                            "Format number [default: the newest that the owner supports]");
  for (CLI::App* command : {command_, hand_over_, raise_format_}) {
    AddServerOption(command, &server_);
    command->add_flag("--json", is_json_, "Print JSON");
  }
}

CommandResult ClusterCommands::Run() const {
  return *hand_over_ ? HandOver() : *raise_format_ ? RaiseFormat() : Show();
}

CommandResult ClusterCommands::Show() const {
  SLUICE_ASSIGN_OR_RETURN(const responses::Cluster cluster, GetCluster(server_));
  is_json_ ? PrintJson(cluster) : PrintCluster(cluster);
  return ExitCode::kOk;
}

CommandResult ClusterCommands::HandOver() const {
  const AdminRequest request{server_, std::string(admin::kHandOverPath),
                             BodyOf({{"to", successor_}})};
  SLUICE_ASSIGN_OR_RETURN(const responses::HandOver started,
                          CallAdmin<responses::HandOver>(request));
  SLUICE_ASSIGN_OR_RETURN(const responses::Cluster cluster, AwaitNextOwner(server_, started.epoch));
  const std::string& owner = cluster.owner;
  if (!successor_.empty() && owner != successor_) {
    return Aborted("{} took over instead of {}", owner, successor_);
  }
  is_json_ ? PrintJson(cluster) : PrintLine("the owner is {}", owner);
  return ExitCode::kOk;
}

CommandResult ClusterCommands::RaiseFormat() const {
  Json body = Json::object();
  if (format_.has_value()) body["format"] = *format_;
  const AdminRequest request{server_, std::string(admin::kRaiseFormatPath), BodyOf(body)};
  const auto raise = [&request] { return CallAdmin<responses::RaisedFormat>(request); };
  SLUICE_ASSIGN_OR_RETURN(const responses::RaisedFormat raised,
                          RetryWhileUnavailable(kRaiseWaitMax, raise));
  is_json_ ? PrintJson(raised) : PrintLine("the format is {}", raised.format);
  return ExitCode::kOk;
}

}  // namespace sluice::cli
