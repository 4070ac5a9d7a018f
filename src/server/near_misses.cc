// SPDX-License-Identifier: Apache-2.0
#include "server/near_misses.h"

#include <utility>

#include "absl/strings/cord.h"
#include "base/names.h"
#include "core/missing_name.h"

namespace sluice::server {
namespace {

std::string_view CollectionAndId(std::string_view name) {
  return name.substr(name.rfind('/', name.rfind('/') - 1) + 1);
}

/// The flags with which the server would declare a short name as `name`.
std::string FlagsToDeclare(std::string_view name) {
  if (const StatusOr<QueueName> queue = QueueName::Parse(name); queue.ok()) {
    return fmt::format("--project {} --location {}", queue->location.project,
                       queue->location.location);
  }
  name.remove_prefix(name.find('/') + 1);
  return fmt::format("--project {}", name.substr(0, name.find('/')));
}

}  // namespace

void NearMisses::Declare(const config::Config& config) {
  Index index;
  const auto add = [&index](const auto& declarations) {
    for (const auto& each : declarations) {
      const std::string name = each.name.ToString();
      index[std::string(CollectionAndId(name))].insert(name);
    }
  };
  add(config.queues);
  add(config.messaging.topics);
  add(config.messaging.subscriptions);
  const env::MutexLock lock(mutex_);
  declared_.swap(index);
}

void NearMisses::Submit(engine::Command command, engine::Done done) {
  inner().Submit(std::move(command), [this, done = std::move(done)](engine::Reply reply) mutable {
    if (absl::IsNotFound(reply.status())) reply = Explain(reply.status());
    done(std::move(reply));
  });
}

std::string NearMisses::DeclaredInsteadOf(const std::string& name) {
  const env::MutexLock lock(mutex_);
  const auto found = declared_.find(CollectionAndId(name));
  // If the name itself is declared, the caller has made no mistake: someone deleted the resource.
  return found == declared_.end() || found->second.contains(name) ? "" : *found->second.begin();
}

Status NearMisses::Explain(const Status& error) {
  const std::string_view message = Message(error);
  const std::string requested = core::MissingNameOf(error);
  const std::string declared = DeclaredInsteadOf(requested);
  if (declared.empty()) return error;
  const std::string advice = fmt::format(
      "use the declared name, or declare the other one, for example by starting the server with {}",
      FlagsToDeclare(requested));
  warnings_.Warn(declared, [requested, declared, advice](telemetry::Logger& log) {
    log.Warn("near_miss", {{"not_found", requested}, {"declared", declared}, {"advice", advice}});
  });
  if (!tells_callers_) return error;
  return WithMessage(error, fmt::format("{}{} The server declares {}; {}", message,
                                        message.ends_with('.') ? "" : ".", declared, advice));
}

}  // namespace sluice::server
