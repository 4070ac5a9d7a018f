// SPDX-License-Identifier: Apache-2.0
#include "cli/remote/setting_flags.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <cmath>
#include <limits>
#include <optional>
#include <string_view>
#include <utility>

#include "base/message_names.h"
#include "base/text.h"
#include "base/value_text.h"
#include "cli/common/flags.h"
#include "cli/common/terminal.h"

namespace sluice::cli {
namespace {

using Json = nlohmann::json;
using SettingKind = SettingFlag::Kind;

const char* TypeNameOf(SettingKind kind) {
  switch (kind) {
    case SettingKind::kInteger:
      return "N";
    case SettingKind::kNumber:
      return "NUMBER";
    case SettingKind::kRate:
      return "RATE";
    case SettingKind::kText:
    case SettingKind::kMainText:
    case SettingKind::kBytes:
      return "TEXT";
    case SettingKind::kPairs:
      return "NAME=VALUE";
    case SettingKind::kHeader:
      return "SETTINGS";
    case SettingKind::kTopic:
      return "TOPIC";
    default:
      return "DURATION";
  }
}

Json DefaultForZero(const SettingFlag& flag, const std::string& text) {
  PrintError(
      "warning: --{} {} selects the default value, because Google's API treats zero as unset; the "
      "`show` command prints the value in effect",
      flag.name, text);
  return nullptr;
}

StatusOr<Json> NumberSetting(const SettingFlag& flag, const std::string& text) {
  const bool is_integer = flag.kind == SettingKind::kInteger;
  const std::optional<std::int32_t> integer = ParseNumber<std::int32_t>(text);
  const std::optional<double> number = ParseNumber<double>(text);
  if (!number || !std::isfinite(*number) || (is_integer && !integer)) {
    return InvalidArgument("--{} {}: expected {}", flag.name, text,
                           is_integer ? "an integer" : "a number such as 10 or 0.5");
  }
  if (*number == 0 && flag.traits == SettingFlag::kNotZero) return DefaultForZero(flag, text);
  return is_integer ? Json(*integer) : Json(*number);
}

StatusOr<Json> RateSetting(const SettingFlag& flag, const std::string& text) {
  constexpr double kAny = std::numeric_limits<double>::max();  // the server checks the range
  const StatusOr<double> rate = ParseRate(text, -kAny, kAny);
  if (!rate.ok()) return InvalidArgument("--{}: {}", flag.name, Message(rate.status()));
  return *rate == 0 ? DefaultForZero(flag, text) : Json(*rate);
}

StatusOr<Json> DurationSetting(const SettingFlag& flag, const std::string& text) {
  if (flag.kind == SettingKind::kExpiration && text == "never") return Json::object();
  SLUICE_ASSIGN_OR_RETURN(const Duration span, ParseSpan(flag.name, text));
  const std::int64_t micros = absl::ToInt64Microseconds(span);
  if (micros == 0 && flag.traits == SettingFlag::kNotZero) return DefaultForZero(flag, text);
  if (flag.kind == SettingKind::kDuration) {
    return Json(fmt::format("{}.{:06}s", micros / 1'000'000, micros % 1'000'000));
  }
  SLUICE_ASSIGN_OR_RETURN(const std::int64_t seconds, ParseSeconds(flag.name, text));
  if (flag.kind == SettingKind::kSeconds) return Json(seconds);
  const std::string whole = fmt::format("{}s", seconds);
  return flag.kind == SettingKind::kExpiration ? Json::object({{"ttl", whole}}) : Json(whole);
}

/// Null characters separate the pairs, because no argument can contain one.
StatusOr<Json> PairsSetting(const SettingFlag& flag, const std::string& text) {
  Json map;
  const std::vector<std::string> pairs = absl::StrSplit(text, '\0');
  for (const std::string& pair : pairs) {
    const std::size_t end = pair.find_first_of("=:");
    if (end == std::string::npos)
      return InvalidArgument("--{} {}: expected NAME=VALUE", flag.name, pair.empty() ? "''" : pair);
    map[pair.substr(0, end)] = std::string(absl::StripLeadingAsciiWhitespace(pair.substr(end + 1)));
  }
  return map;
}

/// Null: the field is left out, which gives it its default.
StatusOr<Json> SettingValue(const SettingFlag& flag, const std::string& text,
                            const ShortNames& names) {
  switch (flag.kind) {
    case SettingKind::kInteger:
    case SettingKind::kNumber:
      return text == "default" ? Json() : NumberSetting(flag, text);
    case SettingKind::kRate:
      return text == "default" ? Json() : RateSetting(flag, text);
    case SettingKind::kText:
    case SettingKind::kMainText:
      return text.empty() ? Json() : Json(text);
    case SettingKind::kTopic:
      SLUICE_RETURN_IF_ERROR(TopicName::Parse(names.Topic(text)).status());
      return Json(names.Topic(text));
    case SettingKind::kBytes:
      return Json(absl::Base64Escape(text));
    case SettingKind::kPairs:
      return PairsSetting(flag, text);
    case SettingKind::kSwitch:
      return Json(text == "true");
    case SettingKind::kClear:
      return Json();
    default:
      return text == "default" ? Json() : DurationSetting(flag, text);
  }
}

bool IsInsidePath(std::string_view path, std::string_view outer) {
  return path.starts_with(outer) && path.substr(outer.size()).starts_with('.');
}

}  // namespace

bool ResourcePatch::Names(std::string_view path) const {
  return std::ranges::find(named, path) != named.end();
}

bool ResourcePatch::NamesPartOf(std::string_view path) const {
  return std::ranges::any_of(named,
                             [path](const std::string& each) { return IsInsidePath(each, path); });
}

void SettingFlags::AddTo(CLI::App* create, CLI::App* update, std::span<const SettingFlag> table) {
  update_ = update;
  table_ = table;
  for (const SettingFlag& flag : table) {
    if (flag.traits == SettingFlag::kNoFlag) continue;
    if (flag.traits != SettingFlag::kUpdateOnly) Add(create, flag);
    if (flag.traits != SettingFlag::kCreateOnly) Add(update, flag);
  }
  update->footer(
      "If the update also removes a setting that you did not name, a warning says so.\n"
      "\"default\" resets a number or duration.");
}

void SettingFlags::Add(CLI::App* command, const SettingFlag& flag) {
  const std::string help = flag.help;
  const std::string name = fmt::format("--{}", flag.name);
  CLI::Option* option = nullptr;
  if (flag.kind == SettingKind::kSwitch || flag.kind == SettingKind::kClear) {
    const bool is_switch = flag.kind == SettingKind::kSwitch;
    const auto set = [this, &flag, is_switch](std::int64_t count) {
      if (is_switch || count > 0) given_.push_back({&flag, count > 0 ? "true" : "false"});
    };
    const bool has_negation = is_switch && flag.traits != SettingFlag::kCreateOnly;
    option = command->add_flag_function(
        has_negation ? fmt::format("{},!--no-{}", name, flag.name) : name, set, help);
  } else if (flag.kind == SettingKind::kPairs) {
    const auto set = [this, &flag](const std::vector<std::string>& pairs) {
      given_.push_back({&flag, absl::StrJoin(pairs, std::string(1, '\0'))});
    };
    option = command->add_option_function<std::vector<std::string>>(name, set, help);
    option->type_name(TypeNameOf(flag.kind))->allow_extra_args(false);
  } else {
    const auto set = [this, &flag](const std::string& value) { given_.push_back({&flag, value}); };
    option = command->add_option_function<std::string>(name, set, help);
    option->type_name(TypeNameOf(flag.kind));
  }
  option->group("Settings");
}

std::optional<std::string> SettingFlags::ValueOf(std::string_view name) const {
  for (const Given& given : given_) {
    if (given.flag->name == name) return given.value;
  }
  return std::nullopt;
}

void SettingFlags::Set(std::string_view name, std::string value) {
  const auto flag =
      std::ranges::find_if(table_, [name](const SettingFlag& each) { return each.name == name; });
  SLUICE_CHECK(flag != table_.end(), "the table has no such flag");
  given_.push_back({&*flag, std::move(value)});
}

StatusOr<ResourcePatch> SettingFlags::Patch(const ShortNames& names) const {
  if (given_.empty() && update_->parsed()) {
    return InvalidArgument("nothing to update; --help lists the settings");
  }
  ResourcePatch patch;
  std::vector<std::pair<std::string, const char*>> paths;  // with their flags
  for (const auto& [flag, text] : given_) {
    if (flag->kind == SettingKind::kHeader) {
      patch.headers.emplace_back(flag->path, text == "default" ? "" : text);
      continue;
    }
    SLUICE_ASSIGN_OR_RETURN(Json value, SettingValue(*flag, text, names));
    std::string path = flag->path;
    // A map is replaced if the user both clears it and gives entries, in either order.
    const bool is_repeated = patch.Names(path);
    patch.named.push_back(path);
    if (is_repeated) {
      std::erase(patch.merged_maps, path);
    } else if (flag->kind == SettingKind::kPairs) {
      patch.merged_maps.push_back(path);
    }
    if (flag->kind == SettingKind::kMainText && value.is_null()) {
      path.erase(path.rfind('.'));
      patch.clears_whole_message = true;
    }
    for (const auto& [other, other_flag] : paths) {
      if (!IsInsidePath(path, other) && !IsInsidePath(other, path)) continue;
      return InvalidArgument("--{} contradicts --{}", flag->name, other_flag);
    }
    if (!is_repeated) patch.mask += patch.mask.empty() ? path : "," + path;
    paths.emplace_back(path, flag->name);
    std::ranges::replace(path, '.', '/');
    if (!value.is_null()) patch.resource[Json::json_pointer("/" + path)] = std::move(value);
  }
  return patch;
}

}  // namespace sluice::cli
