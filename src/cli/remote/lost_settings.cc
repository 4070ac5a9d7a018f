// SPDX-License-Identifier: Apache-2.0
#include "cli/remote/lost_settings.h"

#include <absl/strings/str_replace.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/json_codec.h"
#include "base/printable.h"
#include "base/status.h"
#include "cli/common/output.h"
#include "cli/common/terminal.h"
#include "core/tasks/commands/queue_config.h"

namespace sluice::cli {
namespace {

using Json = nlohmann::json;

/// Standard error often ends up in a log, so we don't print values that may contain credentials or
/// be very long.
bool IsContentOfJob(std::string_view path) {
  return path.ends_with("Target.headers") || path.ends_with("Target.body") ||
         path.ends_with("Target.data") || path.ends_with("Target.attributes");
}

std::int32_t BurstOfQueue(const Json& queue) {
  return queue.value(Json::json_pointer("/rateLimits/maxBurstSize"), 0);
}

/// The API does not say whether a burst size was chosen, so we compare it with the one that a
/// server with default limits would derive.
bool HasDerivedBurst(const Json& queue) {
  const double rate = queue.value(Json::json_pointer("/rateLimits/maxDispatchesPerSecond"), 0.0);
  return BurstOfQueue(queue) == core::DerivedBurst(rate, core::TaskLimits());
}

}  // namespace

RemovedSettings::RemovedSettings(const PublicApi& service, std::string name,
                                 const ResourcePatch& patch,
                                 std::initializer_list<std::string_view> fields)
    : name_(std::move(name)) {
  if (std::ranges::none_of(fields, [&](auto field) { return patch.NamesPartOf(field); })) return;
  const StatusOr<Json> before = service.Get(name_, "");
  if (!before.ok()) {
    if (patch.clears_whole_message) read_error_ = Message(before.status());
    return;
  }
  for (const std::string_view field : fields) {
    if (const auto value = before->find(field); value != before->end()) {
      Remember(std::string(field), *value, patch);
    }
  }
}

void RemovedSettings::Remember(const std::string& path, const Json& value,
                               const ResourcePatch& patch) {
  const Json::json_pointer place("/" + absl::StrReplaceAll(path, {{".", "/"}}));
  if (patch.Names(path)) {
    if (!value.is_object() || !patch.resource.contains(place) || patch.resource.at(place).empty())
      return;
    for (const auto& entry : value.items()) {
      unnamed_.push_back({place / entry.key(), fmt::format("{}.{}", path, Printable(entry.key()))});
    }
    return;
  }
  const bool is_top_level = path.find('.') == std::string::npos;
  if (!value.is_object() || (!is_top_level && !patch.NamesPartOf(path))) {
    const std::string old = IsContentOfJob(path) ? "" : " (was " + SerializeJson(value) + ")";
    unnamed_.push_back({place, path + old});
    return;
  }
  for (const auto& member : value.items()) {
    Remember(fmt::format("{}.{}", path, member.key()), member.value(), patch);
  }
}

void RemovedSettings::Warn(const Json& updated) const {
  if (!read_error_.empty()) {
    PrintError(
        "warning: {}: the empty value may have removed related settings, whose old values could "
        "not be read: {}",
        name_, read_error_);
  }
  std::vector<std::string> removed;
  for (const Setting& setting : unnamed_) {
    if (!updated.contains(setting.place)) removed.push_back(setting.text);
  }
  if (removed.empty()) return;
  PrintError("warning: {}: this update also removed {}", name_,
             fmt::format("{}", fmt::join(removed, ", ")));
}

void WarnOfResetBurst(const ResourcePatch& patch, const Json& before, const Json& updated) {
  if (!patch.Names("rateLimits.maxDispatchesPerSecond") || patch.Names("rateLimits.maxBurstSize") ||
      BurstOfQueue(before) == BurstOfQueue(updated)) {
    return;
  }
  // If the new burst size is not the one that we derive, the server has other limits, and we cannot
  // tell whether the old one was chosen.
  if (HasDerivedBurst(before) && HasDerivedBurst(updated)) return;
  PrintError(
      "warning: {0}: the new rate also reset the burst size from {1} to {2}; to set it back, pass "
      "--max-burst-size {1}",
      ValueText(updated, "/name", ""), BurstOfQueue(before), BurstOfQueue(updated));
}

}  // namespace sluice::cli
