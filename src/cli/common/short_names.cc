// SPDX-License-Identifier: Apache-2.0
#include "cli/common/short_names.h"

#include <fmt/format.h>

#include <cstdlib>

#include "base/resource_kinds.h"

namespace sluice::cli {
namespace {

constexpr std::string_view kProjects = "projects/";

std::string Below(std::string_view parent, std::string_view collection, std::string_view text) {
  if (text.starts_with(kProjects)) return std::string(text);
  return fmt::format("{}/{}/{}", parent, collection, text);
}

}  // namespace

void ShortNames::AddProjectOption(CLI::App* command) {
  // Does not use CLI11's `envname`: see AddServerOption.
  const char* const given = std::getenv("SLUICE_PROJECT");  // NOLINT(concurrency-mt-unsafe)
  project_ = given != nullptr && *given != '\0' ? given : "local";
  command
      ->add_option("--project", project_,
                   "Project to use when a name doesn't include one [SLUICE_PROJECT]")
      ->capture_default_str();
}

void ShortNames::AddLocationOptions(CLI::App* command) {
  AddProjectOption(command);
  const char* const given = std::getenv("SLUICE_LOCATION");  // NOLINT(concurrency-mt-unsafe)
  if (given != nullptr && *given != '\0') location_ = given;
  command
      ->add_option("--location", location_,
                   "Location to use when a name doesn't include one [SLUICE_LOCATION]")
      ->capture_default_str();
}

std::string ShortNames::Project(std::string_view text) const {
  if (text.starts_with(kProjects)) return std::string(text);
  const std::string_view id = text.empty() ? std::string_view(project_) : text;
  return id.starts_with(kProjects) ? std::string(id) : fmt::format("{}{}", kProjects, id);
}

std::string ShortNames::Location() const {
  return fmt::format("{}/locations/{}", Project(), location_);
}

std::string ShortNames::Topic(std::string_view text) const {
  return Below(Project(), "topics", text);
}

std::string ShortNames::Subscription(std::string_view text) const {
  return Below(Project(), "subscriptions", text);
}

std::string ShortNames::Snapshot(std::string_view text) const {
  return Below(Project(), "snapshots", text);
}

std::string ShortNames::Queue(std::string_view text) const {
  return Below(Location(), "queues", text);
}

std::string ShortNames::Job(std::string_view text) const { return Below(Location(), "jobs", text); }

std::string ShortNames::Task(std::string_view text) const {
  const std::size_t slash = text.find('/');
  if (text.starts_with(kProjects) || slash == std::string_view::npos) return std::string(text);
  return fmt::format("{}/tasks/{}", Queue(text.substr(0, slash)), text.substr(slash + 1));
}

std::string ShortNames::Resource(std::string_view text) const {
  for (const ResourceKind& kind : kResourceKinds) {
    if (!text.starts_with(fmt::format("{}/", kind.collection()))) continue;
    return fmt::format("{}/{}", kind.has_location() ? Location() : Project(), text);
  }
  return std::string(text);
}

std::vector<std::string> ShortNames::All(const std::vector<std::string>& texts,
                                         Expand expand) const {
  std::vector<std::string> names;
  names.reserve(texts.size());
  for (const std::string& text : texts) names.push_back((this->*expand)(text));
  return names;
}

}  // namespace sluice::cli
