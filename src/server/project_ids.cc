// SPDX-License-Identifier: Apache-2.0
#include "server/project_ids.h"

#include <string>
#include <string_view>
#include <utility>

#include "engine/command_traits.h"

namespace sluice::server {
namespace {

bool HasUnderscoreInProject(std::string_view name) {
  return name.substr(0, name.find('/', name.find('/') + 1)).find('_') != std::string_view::npos;
}

Status CheckProjectOf(std::string_view name, const Compatibility& compatibility) {
  if (!HasUnderscoreInProject(name)) return {};
  return compatibility.Refuse(
      "project-id",
      InvalidArgument("{}: Google does not allow \"_\" in a project id; use \"-\" instead", name));
}

}  // namespace

void ProjectIdGuard::Submit(engine::Command command, engine::Done done) {
  const std::string name = engine::TraitsOf(command).created_name;
  if (const Status status = CheckProjectOf(name, compatibility_); !status.ok()) return done(status);
  inner().Submit(std::move(command), std::move(done));
}

Status CheckDeclaredProjectIds(const config::Config& config, const config::ServerOptions& options) {
  Status status;
  const auto check = [&](const auto& declarations) {
    for (const auto& each : declarations) {
      status.Update(CheckProjectOf(each.name.ToString(), Compatibility(options.strict)));
    }
  };
  check(config.queues);
  check(config.messaging.schemas);
  check(config.messaging.topics);
  check(config.messaging.subscriptions);
  check(config.jobs.list);
  return status;
}

}  // namespace sluice::server
