// SPDX-License-Identifier: Apache-2.0
#pragma once

// An entry of `queues` or `queue` in the configuration file. Plain values.

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/names.h"
#include "config/declared.h"
#include "config/file_position.h"
#include "config/header_options.h"
#include "core/tasks/types.h"

namespace sluice::config {

struct QueueDeclaration {
  QueueName name;
  FilePosition position;
  core::QueuePatch settings;
  /// They are stored as header overrides, beside those of `settings`.
  HeaderOptionValues options;
  std::optional<core::QueueState> state;  // kRunning or kPaused
  /// Where the value of each declared setting is, by the setting's key.
  std::map<std::string, FilePosition, std::less<>> positions;
  /// App Engine's queue `default`, if the file omits it. It is created if possible, never updated,
  /// and replaced by any other declaration of its name.
  bool is_implied = false;
  /// The file has resume_paused_queues, so every reload applies the state RUNNING.
  bool always_resumes = false;
  Declared origin = {};

  /// Those of `http_target`, without `options`.
  [[nodiscard]] std::vector<core::Header> header_overrides() const {
    if (settings.targets == nullptr) return {};
    return settings.targets->headers.value_or(std::vector<core::Header>());
  }

  /// The position of the entry if the setting is not in it.
  [[nodiscard]] const FilePosition& PositionOf(std::string_view key) const {
    const auto found = positions.find(key);
    return found == positions.end() ? position : found->second;
  }
};

}  // namespace sluice::config
