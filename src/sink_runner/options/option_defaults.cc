// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/options/option_defaults.h"

#include <fmt/format.h>

#include <string_view>

#include "base/server_address.h"
#include "sink_runner/options/option_table.h"

namespace sluice::sink_runner {
namespace {

constexpr std::string_view kLocalServer = "127.0.0.1:8085";

/// The last value of a key; `otherwise` if it is not given.
std::string GivenValue(const GivenOptions& given, std::string_view key,
                       std::string otherwise = {}) {
  for (const auto& option : given) {
    if (option.first == key) otherwise = option.second;
  }
  return otherwise;
}

bool IsShortName(std::string_view name) {
  return !name.empty() && name.find('/') == std::string_view::npos;
}

void ExpandNames(const OptionEnvironment& environment, GivenOptions* given) {
  const auto part = [given](std::string_view key, const std::string& variable) {
    return GivenValue(*given, key, variable.empty() ? "local" : variable);
  };
  std::string project = part("project", environment.project);
  if (!project.starts_with("projects/")) project.insert(0, "projects/");
  const std::string location = part("location", environment.location);
  constexpr std::string_view kPubSub = "pubsub:";
  for (auto& [key, value] : *given) {
    if (!IsShortName(value)) continue;
    if (key == "queue") {
      value = fmt::format("{}/locations/{}/queues/{}", project, location, value);
    } else if (key == "dead-letter-topic") {
      value = fmt::format("{}/topics/{}", project, value);
    } else if (key == "from" && value.starts_with(kPubSub)) {
      value.insert(kPubSub.size(), project + "/subscriptions/");
    }
  }
}

/// Empty if the options name the service, or if it is Google's.
StatusOr<std::string> DefaultServer(const GivenOptions& given,
                                    const OptionEnvironment& environment) {
  for (const std::string_view key :
       {kServerKey, sink::kEndpointKey, sink::kEmulatorEndpointKey, sink::kKeyFileKey}) {
    if (!GivenValue(given, key).empty()) return std::string();
  }
  const std::string queue = GivenValue(given, "queue");
  const bool is_short = IsShortName(queue);
  if (environment.server.empty()) return std::string(is_short ? kLocalServer : "");
  if (!is_short && queue.find("/locations/local/") == std::string::npos) return std::string();
  SLUICE_RETURN_IF_ERROR(ServerAddress::Parse("SLUICE_SERVER", environment.server).status());
  return environment.server;
}

Status CheckSameServer(const std::string& server, const std::string& endpoint) {
  if (server.empty() || endpoint.empty()) return {};
  SLUICE_ASSIGN_OR_RETURN(const sink::Endpoint first, sink::Endpoint::Parse(kServerKey, server));
  SLUICE_ASSIGN_OR_RETURN(const sink::Endpoint second, sink::Endpoint::Parse("endpoint", endpoint));
  if (first == second) return {};
  return InvalidArgument("server {} and endpoint {} differ; they are two names of one option",
                         server, endpoint);
}

}  // namespace

StatusOr<GivenOptions> WithDefaults(GivenOptions given, const OptionEnvironment& environment) {
  SLUICE_RETURN_IF_ERROR(
      CheckSameServer(GivenValue(given, kServerKey), GivenValue(given, sink::kEndpointKey)));
  SLUICE_ASSIGN_OR_RETURN(const std::string server, DefaultServer(given, environment));
  if (!server.empty()) given.emplace_back(kServerKey, server);
  ExpandNames(environment, &given);
  return given;
}

}  // namespace sluice::sink_runner
