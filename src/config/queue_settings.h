// SPDX-License-Identifier: Apache-2.0
#pragma once

// The option table for one entry of `queues`. Besides its own keys, an entry may have those of App
// Engine's queue.yaml and what the API prints for a queue.
//
// Threading: tables are built on first use and never change. Failure: INVALID_ARGUMENT.

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/option_row.h"
#include "config/queue_declaration.h"
#include "config/queue_preset.h"
#include "config/server_options.h"

namespace google::protobuf {
class Descriptor;
}  // namespace google::protobuf

namespace sluice::config {

inline constexpr std::string_view kQueueNameKey = "name";

/// An entry that is being read.
struct QueueDraft {
  const ServerOptions* options = nullptr;  // for short names and strict mode
  QueueDeclaration queue;
  const QueuePreset* preset = nullptr;
};

/// Keys are in snake_case. `set` gets a map as the API's JSON.
struct QueueSetting : OptionRow<QueueDraft> {
  std::string_view sets;  // the key of the setting that this sets; empty: it is ignored
  const google::protobuf::Descriptor* type = nullptr;  // of a map
  std::string_view warning{};  // if it is ignored although its author expects an effect
};

[[nodiscard]] const std::vector<QueueSetting>& QueueSettings();
/// Synonyms of these settings.
[[nodiscard]] const std::vector<QueueSetting>& QueueSynonyms();

/// Looks in both tables, for `rate_limits` as for `rateLimits`; null when there is none.
[[nodiscard]] const QueueSetting* FindQueueSetting(std::string_view key);
/// Whether `key` is a map that has settings.
[[nodiscard]] bool IsQueueGroup(std::string_view key);

/// As in the API: `RUNNING`.
[[nodiscard]] std::string_view StateName(core::QueueState state);

/// Checks that need all keys of an entry. `report` gets the key of the setting at fault.
void FinishQueue(QueueDeclaration* queue,
                 const std::function<void(std::string_view key, std::string text)>& report);

/// Adds the settings of `preset` that the entry does not declare itself.
void AddPresetSettings(const QueuePreset& preset, QueueDeclaration* queue);

}  // namespace sluice::config
