// SPDX-License-Identifier: Apache-2.0
#include "cli/remote/lost_settings.h"

#include <absl/strings/str_replace.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/http_headers.h"
#include "base/json_codec.h"
#include "base/printable.h"
#include "base/url.h"
#include "cli/common/output.h"
#include "cli/common/terminal.h"
#include "core/tasks/commands/queue_config.h"
#include "sluice/status.h"

namespace sluice::cli {
namespace {

using Json = nlohmann::json;

constexpr std::string_view kJobHeadersPath = "httpTarget.headers";

Json::json_pointer PlaceOfSetting(std::string_view path) {
  return Json::json_pointer("/" + absl::StrReplaceAll(std::string(path), {{".", "/"}}));
}

bool HasHeaderNamed(const Json& headers, std::string_view name) {
  for (const auto& header : headers.items()) {
    if (IsSameHeader(header.key(), name)) return true;
  }
  return false;
}

/// Standard error often ends up in a log, so we don't print values that may contain credentials or
/// be very long.
bool IsContentOfJob(std::string_view path) {
  return path.ends_with("Target.headers") || path.ends_with("Target.body") ||
         path.ends_with("Target.data") || path.ends_with("Target.attributes") ||
         path.ends_with("Target.relativeUri");
}

/// Leaves out the password and the query of each URL in `value`, such as a token's audience. A
/// job's own URL loses its path too, because many webhooks have their secret there.
Json WithoutUrlSecrets(std::string_view path, Json value) {
  if (value.is_object()) {
    for (Json& member : value) member = WithoutUrlSecrets(path, std::move(member));
  }
  if (!value.is_string()) return value;
  const UrlParts url = SplitUrl(value.get_ref<const std::string&>());
  std::string_view rest = url.rest;
  const std::size_t cut = rest.find_first_of(path.ends_with("Target.uri") ? "/?#" : "?#");
  const bool is_cut = cut != std::string_view::npos && cut + 1 < rest.size();
  if (is_cut) rest = rest.substr(0, cut + 1);
  // Without a scheme, the text before an @ belongs to an email address.
  const bool has_user = !url.prefix.empty() && url.authority != url.HostAndPort();
  return fmt::format("{}{}{}{}{}", url.prefix, has_user ? "...@" : "",
                     has_user ? url.HostAndPort() : url.authority, rest, is_cut ? "..." : "");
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
  const Json::json_pointer place = PlaceOfSetting(path);
  if (patch.Names(path)) {
    if (!value.is_object() || !patch.resource.contains(place) || patch.resource.at(place).empty())
      return;
    for (const auto& entry : value.items()) {
      if (path != kJobHeadersPath) {
        unnamed_.push_back(
            {place / entry.key(), fmt::format("{}.{}", path, Printable(entry.key()))});
      } else {
        unnamed_headers_.push_back(entry.key());
      }
    }
    return;
  }
  const bool is_top_level = path.find('.') == std::string::npos;
  if (!value.is_object() || (!is_top_level && !patch.NamesPartOf(path))) {
    const std::string old =
        IsContentOfJob(path) ? "" : " (was " + SerializeJson(WithoutUrlSecrets(path, value)) + ")";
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
  const Json headers = updated.value(PlaceOfSetting(kJobHeadersPath), Json::object());
  for (const std::string& name : unnamed_headers_) {
    if (!HasHeaderNamed(headers, name)) {
      removed.push_back(fmt::format("{}.{}", kJobHeadersPath, Printable(name)));
    }
  }
  for (const Setting& setting : unnamed_) {
    if (!updated.contains(setting.place)) removed.push_back(setting.text);
  }
  if (removed.empty()) return;
  PrintError("warning: {}: this update also removed {}", name_,
             fmt::format("{}", fmt::join(removed, ", ")));
}

Status KeepOtherEntries(const PublicApi& service, const std::string& name, std::string_view path,
                        ResourcePatch* patch) {
  const StatusOr<Json> before = service.Get(name, "");
  if (absl::IsNotFound(before.status())) return before.status();
  if (!before.ok()) {
    return WithPrefix(
        fmt::format("nothing was changed, because the entries of {} cannot be read, and would "
                    "be lost",
                    path),
        before.status());
  }
  const Json::json_pointer place = PlaceOfSetting(path);
  const Json old = before->value(place, Json::object());
  Json& entries = patch->resource[place];
  for (const auto& [key, value] : old.items()) {
    const bool is_named =
        path == kJobHeadersPath ? HasHeaderNamed(entries, key) : entries.contains(key);
    if (!is_named) entries[key] = value;
  }
  return {};
}

std::optional<std::int32_t> KeepChosenBurst(const Json& queue, ResourcePatch* patch) {
  constexpr std::string_view kBurstPath = "rateLimits.maxBurstSize";
  if (!patch->Names("rateLimits.maxDispatchesPerSecond") || patch->Names(kBurstPath) ||
      HasDerivedBurst(queue)) {
    return std::nullopt;
  }
  patch->resource[PlaceOfSetting(kBurstPath)] = BurstOfQueue(queue);
  patch->mask += fmt::format(",{}", kBurstPath);
  return BurstOfQueue(queue);
}

}  // namespace sluice::cli
