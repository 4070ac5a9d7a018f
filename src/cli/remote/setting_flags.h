// SPDX-License-Identifier: Apache-2.0
#pragma once

// The flags by which `create` and `update` set the fields of a resource. One table serves both
// commands, and gives the resource's JSON and the update mask.
//
// Threading: one thread. Failure: INVALID_ARGUMENT, naming the flag. The server checks ranges.

#include <CLI/CLI.hpp>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cli/common/short_names.h"
#include "sluice/status.h"

namespace sluice::cli {

struct SettingFlag {
  /// Numbers and durations may also be `default`.
  enum class Kind : std::uint8_t {
    kInteger,
    kNumber,
    kRate,  // a number per second, or a rate with a unit
    kDuration,
    kWholeDuration,  // of whole seconds
    kSeconds,        // a duration for an integer field
    kExpiration,     // a duration or `never`, for a message with the field `ttl`
    kText,
    kMainText,  // an empty one clears the whole message that has the field
    kBytes,
    kPairs,  // the entries of a map, each `NAME=VALUE` or `NAME: VALUE`
    kTopic,
    kHeader,  // the value of a queue's header override, whose name is `path`; empty removes it
    kSwitch,  // `--NAME` and `--no-NAME`
    kClear,   // takes no value, and clears the field
  };
  enum Traits : std::uint8_t {
    kPlain,
    kNotZero,  // zero selects the default, with a warning
    kCreateOnly,
    kUpdateOnly,
    kNoFlag,  // the command has flags of its own for it, and calls SettingFlags::Set
  };

  const char* name;  // without dashes
  const char* path;  // as in an update mask: "retryConfig.maxAttempts"
  Kind kind;
  const char* help;
  Traits traits = kPlain;
};

struct ResourcePatch {
  /// Whether a flag names the setting at `path`.
  [[nodiscard]] bool Names(std::string_view path) const;
  /// Whether a flag names a setting inside the message at `path`.
  [[nodiscard]] bool NamesPartOf(std::string_view path) const;

  nlohmann::json resource = nlohmann::json::object();
  std::string mask;  // paths with commas between them
  /// The paths of the flags. They differ from the mask if an empty kMainText clears its message.
  std::vector<std::string> named;
  bool clears_whole_message = false;
  /// The paths of the maps that keep their other entries, because no flag clears them.
  std::vector<std::string> merged_maps;
  /// The API replaces header overrides only as a whole, so the caller merges these into the others.
  std::vector<std::pair<std::string, std::string>> headers;
};

class SettingFlags {
 public:
  /// This and the table must outlive the parser.
  void AddTo(CLI::App* create, CLI::App* update, std::span<const SettingFlag> table);

  /// The settings that were given. `update` needs at least one.
  [[nodiscard]] StatusOr<ResourcePatch> Patch(const ShortNames& names) const;

  [[nodiscard]] bool empty() const { return given_.empty(); }
  /// What was given for the flag `name`, without dashes.
  [[nodiscard]] std::optional<std::string> ValueOf(std::string_view name) const;
  /// As if the flag had been given. Requires: the table has it, and it was not given.
  void Set(std::string_view name, std::string value);

 private:
  struct Given {
    const SettingFlag* flag;
    std::string value;
  };

  void Add(CLI::App* command, const SettingFlag& flag);

  CLI::App* update_ = nullptr;
  std::span<const SettingFlag> table_;
  std::vector<Given> given_;
};

}  // namespace sluice::cli
