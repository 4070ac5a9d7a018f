// SPDX-License-Identifier: Apache-2.0
#pragma once

// What the plan needs to know about each kind of resource: what its settings are, and which
// commands create it or change some of its settings. setting_edits.h decides which settings change.
// queues.cc, messaging.cc and jobs.cc implement these functions.
//
// Threading: the functions have no effects.

#include <string_view>
#include <vector>

#include "config/config.h"
#include "config/plan/setting_edits.h"
#include "engine/commands.h"

namespace sluice::config {

inline constexpr std::string_view kHiddenValue = "(hidden)";

using Commands = std::vector<engine::Command>;

struct ResourceChange {
  SettingValues result;
  /// Each command runs only if the one before it has succeeded.
  Commands commands;
};

/// Refuses a header whose value has `${NAME}`, which would be sent as it stands.
Status CheckNoVariables(const std::vector<core::Header>& headers);
StatusOr<EntrySettings> SettingsOfEntry(const QueueDeclaration& entry,
                                        const core::TaskLimits& limits);
[[nodiscard]] EntrySettings SettingsOfEntry(const SchemaDeclaration& entry);
[[nodiscard]] EntrySettings SettingsOfEntry(const TopicDeclaration& entry);
[[nodiscard]] EntrySettings SettingsOfEntry(const SubscriptionDeclaration& entry);
[[nodiscard]] EntrySettings SettingsOfEntry(const JobDeclaration& entry);

[[nodiscard]] SettingValues SettingsOfResource(const core::Queue& queue);
[[nodiscard]] SettingValues SettingsOfResource(const core::Schema& schema);
[[nodiscard]] SettingValues SettingsOfResource(const core::Topic& topic);
[[nodiscard]] SettingValues SettingsOfResource(const core::Subscription& subscription);
[[nodiscard]] SettingValues SettingsOfResource(const core::Job& job);

[[nodiscard]] Commands CommandsToCreate(const QueueDeclaration& entry);
[[nodiscard]] Commands CommandsToCreate(const SchemaDeclaration& entry);
[[nodiscard]] Commands CommandsToCreate(const TopicDeclaration& entry);
[[nodiscard]] Commands CommandsToCreate(const SubscriptionDeclaration& entry);
[[nodiscard]] Commands CommandsToCreate(const JobDeclaration& entry);

// These functions give the `edited` settings their fresh values, and keep all other settings. They
// return no commands if there is nothing to do, and an error if the result would be invalid. A job
// whose name differs from the entry's is renamed.
StatusOr<ResourceChange> ChangeResource(const QueueDeclaration& entry, const core::Queue& present,
                                        const SettingNames& edited, const core::TaskLimits& limits);
StatusOr<ResourceChange> ChangeResource(const SchemaDeclaration& entry, const core::Schema& present,
                                        const SettingNames& edited);
StatusOr<ResourceChange> ChangeResource(const TopicDeclaration& entry, const core::Topic& present,
                                        SettingNames edited);
StatusOr<ResourceChange> ChangeResource(const SubscriptionDeclaration& entry,
                                        const core::Subscription& present, SettingNames edited);
StatusOr<ResourceChange> ChangeResource(const JobDeclaration& entry, const core::Job& present,
                                        const SettingNames& edited);

}  // namespace sluice::config
