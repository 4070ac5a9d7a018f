// SPDX-License-Identifier: Apache-2.0
#include "config/undone_changes.h"

#include <algorithm>
#include <map>
#include <span>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>

#include "config/engine_call.h"
#include "config/queue_apply.h"

namespace sluice::config {
namespace {

/// Far below the size of the engine's inbox.
constexpr std::size_t kResourcesReadTogether = 1000;

engine::Command CommandToRead(const QueueName& name) { return engine::GetQueue{name}; }
engine::Command CommandToRead(const SchemaName& name) {
  return engine::MessageCommand(engine::GetSchema{name});
}
engine::Command CommandToRead(const TopicName& name) {
  return engine::MessageCommand(engine::GetTopic{name});
}
engine::Command CommandToRead(const SubscriptionName& name) {
  return engine::MessageCommand(engine::GetSubscription{name});
}
engine::Command CommandToRead(const JobName& name) {
  return engine::JobCommand(engine::GetJob{name.ToString()});
}

template <typename Resource>
const Resource& ResourceIn(const engine::Result& result) {
  if constexpr (std::is_same_v<Resource, core::Queue> || std::is_same_v<Resource, core::Job>) {
    return std::get<Resource>(result);
  } else {
    return std::get<Resource>(std::get<engine::MessageResult>(result));
  }
}

/// A description of a change begins with the name of its setting.
std::string_view SettingOfChange(std::string_view change) {
  return change.substr(0, change.find(' '));
}

/// `applied` is null if the resource was not declared before.
template <typename Resource, typename Declaration>
std::vector<std::string> UndoneIn(const engine::Reply& found, const Declaration* applied,
                                  const Declaration& next) {
  if (absl::IsNotFound(found.status()) && applied != nullptr) return {"deleted -> created again"};
  if (!found.ok()) return {};
  const Resource& present = ResourceIn<Resource>(*found);
  std::vector<std::string> changes = PendingChanges(next, present);
  if (applied == nullptr || changes.empty()) return changes;
  const std::vector<std::string> deviations = PendingChanges(*applied, present);
  std::erase_if(changes, [&deviations](const std::string& change) {
    return std::ranges::count(deviations, SettingOfChange(change), &SettingOfChange) == 0;
  });
  return changes;
}

template <typename Resource, typename Declaration>
void FindUndoneOfKind(const std::vector<Declaration>& applied, const std::vector<Declaration>& next,
                      engine::Engine& engine, std::vector<UndoneChanges>* undone) {
  std::map<std::string, const Declaration*> applied_by_name;
  for (const Declaration& each : applied) applied_by_name[each.name.ToString()] = &each;
  for (std::span<const Declaration> rest = next; !rest.empty();) {
    const auto batch = rest.first(std::min(rest.size(), kResourcesReadTogether));
    rest = rest.subspan(batch.size());
    std::vector<engine::Command> commands;
    commands.reserve(batch.size());
    for (const Declaration& each : batch) commands.push_back(CommandToRead(each.name));
    const std::vector<engine::Reply> found =
        CallAll(engine, std::move(commands), kDeclarationWaitMax);
    for (std::size_t i = 0; i < batch.size(); ++i) {
      std::string name = batch[i].name.ToString();
      std::vector<std::string> changes =
          UndoneIn<Resource>(found[i], applied_by_name[name], batch[i]);
      if (!changes.empty()) undone->push_back({std::move(name), std::move(changes)});
    }
  }
}

}  // namespace

std::vector<UndoneChanges> FindUndoneChanges(const Config& applied, const Config& next,
                                             engine::Engine& engine) {
  std::vector<UndoneChanges> undone;
  const MessagingDeclarations& before = applied.messaging;
  const MessagingDeclarations& after = next.messaging;
  FindUndoneOfKind<core::Queue>(applied.queues, next.queues, engine, &undone);
  FindUndoneOfKind<core::Schema>(before.schemas, after.schemas, engine, &undone);
  FindUndoneOfKind<core::Topic>(before.topics, after.topics, engine, &undone);
  FindUndoneOfKind<core::Subscription>(before.subscriptions, after.subscriptions, engine, &undone);
  FindUndoneOfKind<core::Job>(applied.jobs.list, next.jobs.list, engine, &undone);
  return undone;
}

}  // namespace sluice::config
