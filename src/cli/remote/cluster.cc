// SPDX-License-Identifier: Apache-2.0

// `sluice cluster` with `hand-over`, `raise-format` and `recover`, through the admin API of any
// node.

#include <fmt/ranges.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "admin/cluster/cluster_api.h"
#include "cli/common/admin_client.h"
#include "cli/common/exit_code.h"
#include "cli/common/flags.h"
#include "cli/common/terminal.h"
#include "cli/remote/commands.h"
#include "env/sleep.h"

namespace sluice::cli {
namespace {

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
    server::CloseKeptConnection();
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
    return Unavailable(
        "the hand-over has started, but no node has taken over yet; check with `sluice cluster`");
  });
}

std::vector<std::string> DifferenceWarnings(const responses::Cluster& cluster) {
  std::vector<std::string> warnings;
  for (const responses::ClusterNode& node : cluster.nodes) {
    if (!node.differences) continue;
    warnings.push_back(
        fmt::format("warning: {} differs from {} in {}; give both nodes the same settings, or a "
                    "failover will change them",
                    node.address, cluster.owner, fmt::join(*node.differences, ", ")));
  }
  return warnings;
}

/// Without a number, an owner raises the format only as far as it can read, even if it is the last
/// node that has not been upgraded.
void WarnIfOwnerLimitsFormat(const responses::Cluster& cluster) {
  const auto newest =
      std::ranges::max_element(cluster.nodes, {}, &responses::ClusterNode::format_max);
  if (newest == cluster.nodes.end() || newest->format_max <= cluster.format) return;
  PrintError(
      "warning: {} supports format {}, but the owner {} supports only format {}; upgrade the "
      "owner, and then run this command again",
      newest->address, newest->format_max, cluster.owner, cluster.format);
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
  for (const responses::ClusterNode& node : cluster.nodes) {
    if (node.activity) PrintLine("{}: {}", node.address, node.activity.value_or(""));
  }
  for (const std::string& warning : DifferenceWarnings(cluster)) PrintLine("{}", warning);
  if (!cluster.problem) return;
  PrintLine("problem reported by {}: {}", cluster.view_of, cluster.problem.value_or(""));
}

void PrintLosses(const responses::RecoverySource& source) {
  if (!source.loses) return;
  PrintLine("Continuing from {} loses{}", source.name,
            source.loses->empty() ? " nothing that a reachable node has." : ":");
  for (const std::string& loss : *source.loses) PrintLine("  {}", loss);
}

void PrintChoices(const responses::ClusterRecovery& choices) {
  if (!choices.needed) return PrintLine("The cluster needs no recovery.");
  constexpr std::string_view kRow = "{:<11} {:>12}  {:<27}  {}";
  PrintLine(kRow, "STATE", "OFFSET", "LAST FRAME", "SOURCE");
  for (const responses::RecoverySource& source : choices.sources) {
    PrintLine(kRow, source.state.value_or("-"),
              source.offset ? std::to_string(*source.offset) : "-", source.time.value_or("-"),
              source.name);
  }
  for (const responses::RecoverySource& source : choices.sources) PrintLosses(source);
  PrintLine(
      "Start any node that is missing above, since it may have more recent data. Then run `sluice "
      "cluster recover --from SOURCE`.");
}

/// Returns the owner once the node has read the recovery, and knows of an owner that follows it.
StatusOr<std::string> AwaitRecovery(const std::string& server, std::uint64_t count) {
  return RetryWhileUnavailable(kHandOverWaitMax, [&]() -> StatusOr<std::string> {
    SLUICE_ASSIGN_OR_RETURN(const auto state,
                            CallAdmin<responses::ClusterRecovery>(
                                {server, std::string(admin::kRecoverPath), std::nullopt}));
    if (state.recoveries < count)
      return Unavailable("the node has not read the recovery from the journal yet");
    SLUICE_ASSIGN_OR_RETURN(const responses::Cluster cluster, GetCluster(server));
    if (!cluster.problem) return cluster.owner;
    const std::optional<std::string> activity =
        cluster.nodes.empty() ? std::nullopt : cluster.nodes.front().activity;
    return Unavailable("the recovery is recorded, but this node does not serve yet: {}",
                       activity.value_or(cluster.problem.value_or("")));
  });
}

class ClusterCommands {
 public:
  void AddTo(Registry& registry);

 private:
  CommandResult Show() const;
  CommandResult HandOver() const;
  CommandResult RaiseFormat() const;
  CommandResult Recover() const;

  std::optional<std::string> from_;
  std::string server_;
  std::string successor_;
  std::optional<std::uint32_t> format_;
  bool is_json_ = false;
};

void ClusterCommands::AddTo(Registry& registry) {
  Registry& cluster =
      registry.AddGroup("cluster", "Show the nodes of a cluster, or change its owner or format.",
                        [this] { return Show(); });
  CLI::App* const hand_over = OnlyReportsItsWork(cluster.Add(
      "hand-over", "Transfer ownership to a standby.", this, &ClusterCommands::HandOver));
  hand_over->add_option("--to", successor_, "Address of the new owner [default: any standby]")
      ->type_name("HOST:PORT");
  CLI::App* const raise_format = OnlyReportsItsWork(cluster.Add(
      "raise-format",
      "Switch to a newer data format, which older versions cannot read. This cannot be undone.",
      this, &ClusterCommands::RaiseFormat));
  raise_format
      ->add_option("FORMAT", format_, "Format number [default: the newest that the owner supports]")
      ->check(&CheckNotEmpty);
  CLI::App* const recover =
      OnlyReportsItsWork(cluster.Add("recover",
                                     "Continue after the journal has lost confirmed records. "
                                     "Without --from, only show the choices.",
                                     this, &ClusterCommands::Recover));
  AddOptionalText(recover, "--from", &from_,
                  "Whose data to keep: the address of a node, or \"journal\"")
      ->type_name("SOURCE");
  for (CLI::App* command : {cluster.parser(), hand_over, raise_format, recover}) {
    AddServerOption(command, &server_);
    command->add_flag("--json", is_json_, "Print JSON");
  }
}

CommandResult ClusterCommands::Show() const {
  SLUICE_ASSIGN_OR_RETURN(const responses::Cluster cluster, GetCluster(server_));
  if (is_json_) {
    PrintJson(cluster);
  } else {
    PrintCluster(cluster);
  }
  return ExitCode::kOk;
}

CommandResult ClusterCommands::HandOver() const {
  // The caller may lack the permission to see the nodes.
  for (const std::string& each :
       DifferenceWarnings(GetCluster(server_).value_or(responses::Cluster())))
    PrintError("{}", each);
  const AdminRequest request{server_, std::string(admin::kHandOverPath),
                             BodyOf(requests::HandOver{.to = successor_})};
  SLUICE_ASSIGN_OR_RETURN(const responses::HandOver started,
                          CallAdmin<responses::HandOver>(request));
  SLUICE_ASSIGN_OR_RETURN(const responses::Cluster cluster, AwaitNextOwner(server_, started.epoch));
  const std::string& owner = cluster.owner;
  if (!successor_.empty() && owner != successor_) {
    return Aborted("{} took over instead of {}", owner, successor_);
  }
  if (is_json_) {
    PrintJson(cluster);
  } else {
    PrintLine("the owner is {}", owner);
  }
  return ExitCode::kOk;
}

CommandResult ClusterCommands::RaiseFormat() const {
  requests::RaiseFormat body;
  if (format_.has_value()) body.format = *format_;
  const AdminRequest request{server_, std::string(admin::kRaiseFormatPath), BodyOf(body)};
  const auto raise = [&request] { return CallAdmin<responses::RaisedFormat>(request); };
  SLUICE_ASSIGN_OR_RETURN(const responses::RaisedFormat raised,
                          RetryWhileUnavailable(kRaiseWaitMax, raise));
  if (is_json_) {
    PrintJson(raised);
  } else {
    PrintLine("the format is {}", raised.format);
  }
  // The caller may lack the permission to see the nodes.
  if (!format_) WarnIfOwnerLimitsFormat(GetCluster(server_).value_or(responses::Cluster()));
  return ExitCode::kOk;
}

CommandResult ClusterCommands::Recover() const {
  AdminRequest request{server_, std::string(admin::kRecoverPath), std::nullopt};
  if (from_) request.json_body = BodyOf(requests::RecoverCluster{.from = *from_});
  SLUICE_ASSIGN_OR_RETURN(const auto choices, CallAdmin<responses::ClusterRecovery>(request));
  if (is_json_) PrintJson(choices);
  if (!from_) {
    if (!is_json_) PrintChoices(choices);
    return ExitCode::kOk;
  }
  for (const responses::RecoverySource& source : choices.sources) {
    if (!is_json_ && source.name == from_) PrintLosses(source);
  }
  SLUICE_ASSIGN_OR_RETURN(const std::string owner, AwaitRecovery(server_, choices.recoveries));
  if (!is_json_) PrintLine("The owner is {}. The other nodes catch up automatically.", owner);
  return ExitCode::kOk;
}

}  // namespace

void AddClusterCommands(Registry& registry) { registry.Make<ClusterCommands>()->AddTo(registry); }

}  // namespace sluice::cli
