// SPDX-License-Identifier: Apache-2.0
#pragma once

// The flags of `sluice queues create` and `update` for Sluice's own options, one for each row of
// config/header_options.h, and `--preset`. The API replaces header overrides only as a whole, so
// an update reads them, changes them and writes them back.
//
// Threading: one thread. Failure: INVALID_ARGUMENT, naming the flag. The server checks whether the
// options fit together.

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "cli/common/short_names.h"
#include "cli/remote/setting_flags.h"
#include "config/header_options.h"
#include "sluice/status.h"

namespace sluice::cli {

/// What a command line changes in each of its queues.
struct QueueEdit {
  ResourcePatch fields;
  config::HeaderOptionValues options;
  /// For the user: what `--preset` has added. Empty without that flag.
  std::string preset_note;

  /// The request for `queue`, which is an empty object for a new one.
  [[nodiscard]] ResourcePatch For(const nlohmann::json& queue) const;
  /// Names the options that the edit removes without a flag of their own, and unknown `Sluice-*`
  /// headers that the queue keeps.
  [[nodiscard]] std::vector<std::string> Warnings(const nlohmann::json& queue) const;
};

class QueueOptionFlags {
 public:
  /// This must outlive the parser.
  void AddTo(CLI::App* create, CLI::App* update);

  /// These flags together with the other `settings`.
  [[nodiscard]] StatusOr<QueueEdit> Edit(SettingFlags settings, const ShortNames& names) const;

 private:
  void Add(CLI::App* command, const config::HeaderOption& option);

  config::HeaderOptionValues given_;  // as they were written
  std::string preset_;
};

/// Adds a field for each option of `queue`, under its key in the configuration file.
[[nodiscard]] nlohmann::json WithOptionFields(nlohmann::json queue);

}  // namespace sluice::cli
