// SPDX-License-Identifier: Apache-2.0
#include "config/other_files.h"

#include <algorithm>

namespace sluice::config {

std::optional<std::string_view> AdviceForXml(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t\r\n"), text.size()));
  if (!text.starts_with('<') || text.starts_with("<<")) return std::nullopt;  // YAML's merge key
  if (text.find("<cronentries") != std::string_view::npos) {
    return "Sluice reads App Engine's cron.yaml, but not cron.xml; write the same entries as YAML";
  }
  if (text.find("<queue-entries") != std::string_view::npos) {
    return "Sluice reads App Engine's queue.yaml, but not queue.xml; write the same settings as "
           "YAML, with underscores in the keys (bucket_size for <bucket-size>)";
  }
  return "this is XML; the configuration file must be YAML";
}

std::optional<std::string_view> AdviceForKey(std::string_view key, const YAML::Node& value) {
  if (key == "runtime" || key == "handlers") {
    return "Sluice does not run applications, so it cannot use App Engine's app.yaml; use the "
           "application's queue.yaml, and set app_engine.targets to the URLs of its services";
  }
  // Sluice's own `dispatch` is a map.
  if (key == "dispatch" && value.IsSequence() && value.size() > 0 && value[0].IsMap() &&
      value[0]["url"].IsDefined()) {
    return "Sluice does not route by URL, so it cannot use App Engine's dispatch.yaml; give each "
           "queue a target, and set app_engine.targets to the URLs of the services";
  }
  if (key == "indexes") {
    return "Sluice has no Datastore, so it cannot use App Engine's index.yaml; use the "
           "application's queue.yaml";
  }
  return std::nullopt;
}

}  // namespace sluice::config
