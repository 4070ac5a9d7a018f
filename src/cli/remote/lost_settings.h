// SPDX-License-Identifier: Apache-2.0
#pragma once

// Warns of settings that an update has changed although no flag named them. The server follows
// Google in these cases, so the user needs the old values to set them again.
//
// Threading: blocks the calling thread.

#include <initializer_list>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "cli/remote/public_api.h"
#include "cli/remote/setting_flags.h"

namespace sluice::cli {

/// Finds the settings that disappear together with another one, such as the token of a push
/// endpoint that is emptied, and the headers that the server replaces with its defaults. Create it
/// before the update.
class RemovedSettings {
 public:
  /// `fields` are the top-level fields whose settings depend on each other. If `patch` names a
  /// setting inside one of them, this reads the resource. A failed read does not stop the update.
  RemovedSettings(const PublicApi& service, std::string name, const ResourcePatch& patch,
                  std::initializer_list<std::string_view> fields);

  void Warn(const nlohmann::json& updated) const;

 private:
  struct Setting {
    nlohmann::json::json_pointer place;
    std::string text;  // its name and, unless that may be secret, its value
  };

  struct Header {
    std::string name;
    nlohmann::json value;
  };

  /// Adds `value`, or the members of it that no flag names. A flag such as --header replaces a
  /// whole map, but names only the entries that it sets.
  void Remember(const std::string& path, const nlohmann::json& value, const ResourcePatch& patch);

  const std::string name_;
  std::vector<Header> unnamed_headers_;
  std::vector<Setting> unnamed_;
  std::string read_error_;
};

/// Warns if the new rate of a queue has replaced a burst size that someone had chosen.
void WarnOfResetBurst(const ResourcePatch& patch, const nlohmann::json& before,
                      const nlohmann::json& updated);

}  // namespace sluice::cli
