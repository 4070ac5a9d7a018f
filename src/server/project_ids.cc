// SPDX-License-Identifier: Apache-2.0
#include "server/project_ids.h"

#include <cstddef>
#include <limits>
#include <string>
#include <string_view>
#include <utility>

#include "engine/command_traits.h"
#include "store/keys.h"

namespace sluice::server {
namespace {

constexpr std::string_view kClusterRule =
    "a cluster does not allow \"_\" in a project id, because nodes with an older version of Sluice "
    "could not read the name";

bool HasUnderscoreInProject(std::string_view name) {
  return name.substr(0, name.find('/', name.find('/') + 1)).find('_') != std::string_view::npos;
}

Status CheckProjectOf(std::string_view name, const Compatibility& compatibility, bool is_cluster) {
  if (!HasUnderscoreInProject(name)) return {};
  if (is_cluster) return InvalidArgument("{}: {}; use \"-\" instead", name, kClusterRule);
  return compatibility.Refuse(
      "project-id",
      InvalidArgument("{}: Google does not allow \"_\" in a project id; use \"-\" instead", name));
}

}  // namespace

void ProjectIdGuard::Submit(engine::Command command, engine::Done done) {
  const std::string name = engine::TraitsOf(command).created_name;
  if (const Status status = CheckProjectOf(name, compatibility_, is_cluster_); !status.ok())
    return done(status);
  inner().Submit(std::move(command), std::move(done));
}

Status CheckDeclaredProjectIds(const config::Config& config, const config::ServerOptions& options) {
  Status status;
  const auto check = [&](const auto& declarations) {
    for (const auto& each : declarations) {
      status.Update(CheckProjectOf(each.name.ToString(), Compatibility(options.strict),
                                   options.cluster.is_on()));
    }
  };
  check(config.queues);
  check(config.messaging.schemas);
  check(config.messaging.topics);
  check(config.messaging.subscriptions);
  check(config.jobs.list);
  return status;
}

Status CheckStoredProjectIds(const store::Store& store) {
  using store::Family;
  for (const Family family :
       {Family::kQueue, Family::kTopic, Family::kSubscription, Family::kSnapshot, Family::kSchema,
        Family::kJob, Family::kReservation}) {
    const store::KeyRange range = store::PrefixRange(std::string(1, static_cast<char>(family)));
    std::string found;
    const auto visit = [&found](std::string_view key, std::string_view /*value*/) {
      if (HasUnderscoreInProject(key.substr(1))) found = key.substr(1);
      return found.empty();
    };
    const store::ScanRange all{range.from, range.to, std::numeric_limits<std::size_t>::max()};
    SLUICE_RETURN_IF_ERROR(store.Scan(all, visit).status());
    if (found.empty()) continue;
    return FailedPrecondition(
        "cluster.adopt: the data has {}, but {}; run this server without a journal, move that "
        "project's work to another project, and delete its resources",
        found, kClusterRule);
  }
  return {};
}

}  // namespace sluice::server
