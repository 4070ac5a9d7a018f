// SPDX-License-Identifier: Apache-2.0
#include "cli/part_options.h"

#include <algorithm>
#include <utility>

#include "dispatch/app_engine.h"
#include "front/pubsub/methods.h"
#include "front/tasks/locations.h"
#include "front/tasks/operations.h"
#include "front/tasks/service.h"

namespace sluice::cli {
namespace {

constexpr std::size_t kRequestSlack = std::size_t{2} << 20;
/// For the open calls of a node that stops. Their clients are better off with another node.
constexpr Duration kNodeDrainDeadline = absl::Milliseconds(250);

/// Allows for a publish of the maximum size on both protocols, so that a larger one gets the API's
/// error.
void SetRequestSizes(std::size_t publish_bytes_max, front::net::ServerOptions* net) {
  const std::size_t in_base64 = publish_bytes_max / 3 * 4;
  net->grpc.receive_bytes_max =
      std::max(net->grpc.receive_bytes_max, static_cast<int>(publish_bytes_max + kRequestSlack));
  net->http.body_bytes_max = std::max(net->http.body_bytes_max, in_base64 + kRequestSlack);
}

}  // namespace

dispatch::HttpClient::Options DispatchOptions(dispatch::HttpClient::Options delivery,
                                              std::size_t in_flight_max) {
  delivery.in_flight_max = in_flight_max;
  return delivery;
}

dispatch::TargetOptions TargetOptions(const admin::ServerOptions& options) {
  dispatch::TargetOptions targets;
  StatusOr<dispatch::AppEngineTable> table =
      dispatch::MakeAppEngineTable(options.app_engine_targets);
  SLUICE_CHECK(table.ok(), "the option was checked when it was set");
  targets.app_engine = *std::move(table);
  targets.app_engine_deadline = options.app_engine_dispatch_deadline;
  targets.empty_override_clears = options.dispatch_empty_override_clears;
  return targets;
}

front::net::ServerOptions NetOptions(const admin::ServerOptions& options, int connections_max) {
  front::net::ServerOptions net;
  SetRequestSizes(options.pubsub.publish_bytes_max, &net);
  net.listen.clear();
  for (const admin::ListenAddress& address : options.listen) {
    net.listen.push_back(address.ToString());
  }
  if (!options.tls_cert.empty()) {
    net.tls = front::net::TlsFiles{options.tls_cert, options.tls_key, options.access.client_ca};
  }
  net.is_remote_plaintext_allowed = options.allow_plaintext_remote;
  net.connections.connections_max = connections_max;
  net.drain_deadline = options.cluster.is_on() ? kNodeDrainDeadline : options.shutdown_grace;
  return net;
}

std::vector<std::string> FaultMethodNames() {
  std::vector<std::string> names;
  // Both versions of the tasks API have the same names, and a rule applies to both.
  for (const auto methods : {front::TasksServiceV2::Methods(), front::LocationsService::Methods(),
                             front::OperationsService::Methods()}) {
    for (const front::Method& method : methods) names.emplace_back(method.name);
  }
  for (const front::Method* method : front::method::kPubsubMethods)
    names.emplace_back(method->name);
  // Both APIs have the IAM methods.
  std::sort(names.begin(), names.end());
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return names;
}

}  // namespace sluice::cli
