// SPDX-License-Identifier: Apache-2.0
#include "cli/remote/queue_option_flags.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "base/http_headers.h"
#include "base/value_text.h"
#include "cli/common/flags.h"
#include "cli/common/output.h"
#include "config/queue_preset.h"

namespace sluice::cli {
namespace {

using Json = nlohmann::json;
using HeaderOverrides = std::vector<core::Header>;

constexpr const char* kOverridesPointer = "/httpTarget/headerOverrides";
constexpr const char* kOptionGroup = "Options that Sluice adds to Cloud Tasks";

HeaderOverrides OverridesOfQueue(const Json& queue) {
  HeaderOverrides overrides;
  for (const Json& each : queue.value(Json::json_pointer(kOverridesPointer), Json::array_t())) {
    overrides.push_back({ValueText(each, "/header/key", ""), ValueText(each, "/header/value", "")});
  }
  return overrides;
}

/// Whole headers are replaced first, so that the flag of an option takes precedence.
HeaderOverrides EditedOverrides(const QueueEdit& edit, HeaderOverrides overrides) {
  for (const auto& header : edit.fields.headers) {
    std::erase_if(overrides,
                  [&](const core::Header& each) { return IsSameHeader(each.name, header.first); });
    if (!header.second.empty()) overrides.push_back({header.first, header.second});
  }
  return config::WithHeaderOptions(std::move(overrides), edit.options);
}

void AddPresetRetries(const config::QueuePreset& preset, SettingFlags* settings,
                      std::vector<std::string>* chosen) {
  // An invalid value counts as zero here, and SettingFlags::Patch reports it.
  const auto given = [settings](std::string_view flag) {
    return ParseSpan("", settings->ValueOf(flag).value_or("")).value_or(absl::ZeroDuration());
  };
  const std::pair<std::string_view, std::string> values[] = {
      {"max-attempts", std::to_string(preset.max_attempts)},
      {"min-backoff", DurationText(preset.MinBackoffUpTo(given("max-backoff")))},
      {"max-backoff", DurationText(preset.MaxBackoffFrom(given("min-backoff")))}};
  for (const auto& [flag, value] : values) {
    if (settings->ValueOf(flag).has_value()) continue;
    settings->Set(flag, value);
    chosen->push_back(fmt::format("--{} {}", flag, value));
  }
}

void AddPresetOptions(const config::QueuePreset& preset, QueueEdit* edit,
                      std::vector<std::string>* chosen) {
  for (const auto& [option, value] :
       preset.OptionsToAdd(EditedOverrides(*edit, {}), edit->options)) {
    // `--options default` and `--flow-control default` reset all options of their header.
    const std::string_view name = option->header;
    const bool is_reset = std::ranges::any_of(edit->fields.headers, [name](const auto& header) {
      return header.first == name && header.second.empty();
    });
    if (is_reset) continue;
    edit->options[option] = value;
    const bool is_switch = option->kind == config::HeaderOption::Kind::kSwitch;
    chosen->push_back(fmt::format("--{}{}", option->flag, is_switch ? "" : " " + value));
  }
}

}  // namespace

ResourcePatch QueueEdit::For(const Json& queue) const {
  ResourcePatch patch = fields;
  if (fields.headers.empty() && options.empty()) return patch;
  for (const core::Header& header : EditedOverrides(*this, OverridesOfQueue(queue))) {
    Json entry = Json::object();  // an override may lack its header
    if (!header.name.empty()) entry["header"] = {{"key", header.name}, {"value", header.value}};
    patch.resource[Json::json_pointer(kOverridesPointer)].push_back(std::move(entry));
  }
  patch.mask += fmt::format("{}httpTarget.headerOverrides", patch.mask.empty() ? "" : ",");
  return patch;
}

std::vector<std::string> QueueEdit::Warnings(const Json& queue) const {
  const HeaderOverrides before = OverridesOfQueue(queue);
  const HeaderOverrides after = EditedOverrides(*this, before);
  const HeaderOverrides intended = config::WithHeaderOptions(before, options);
  std::vector<std::string> warnings;
  for (const auto& header : fields.headers) {
    const std::vector<std::string> removed = config::RemovedWords(header.first, intended, after);
    if (removed.empty()) continue;
    warnings.push_back(
        fmt::format("replacing {} has removed {}; --help lists the flags that change one option",
                    header.first, fmt::join(removed, " ")));
  }
  for (const auto& [option, value] : options) {
    if (option->flag != "flow-control-mode" || value != "off") continue;
    const std::vector<std::string> removed = config::RemovedWords(option->header, before, intended);
    if (removed.empty()) continue;
    warnings.push_back(
        fmt::format("turning flow control off has removed {}, which turning it on does not restore",
                    fmt::join(removed, " ")));
  }
  for (const core::Header& header : after) {
    std::string warning = config::UnknownHeaderWarning(header.name);
    if (!warning.empty()) warnings.push_back(std::move(warning));
  }
  return warnings;
}

void QueueOptionFlags::AddTo(CLI::App* create, CLI::App* update) {
  std::vector<std::string> presets;
  std::string help;
  for (const config::QueuePreset& preset : config::QueuePresets()) {
    presets.emplace_back(preset.name);
    help += fmt::format("{}: {}. ", preset.name, preset.description);
  }
  create->add_option("--preset", preset_, help + "Other flags take precedence")
      ->type_name("NAME")
      ->check(CLI::IsMember(presets).description(""))
      ->group(kOptionGroup);
  for (const config::HeaderOption& option : config::HeaderOptions()) {
    Add(create, option);
    Add(update, option);
  }
  update->footer(
      "A new rate limit also changes the burst size, unless you have chosen that size.\n"
      "--flow-control and --options replace all their options.\n"
      "\"default\" resets a setting; --no-ordered, --no-jitter and --no-sign reset those.");
}

void QueueOptionFlags::Add(CLI::App* command, const config::HeaderOption& option) {
  const std::string name = fmt::format("--{}", option.flag);
  const std::string negation = fmt::format("--no-{}", option.flag);
  const std::string help(option.help);
  if (option.kind == config::HeaderOption::Kind::kSwitch) {
    const auto set = [this, &option](std::int64_t count) {
      given_[&option] = count > 0 ? "true" : "false";
    };
    command->add_flag_function(fmt::format("{},!{}", name, negation), set, help)
        ->group(kOptionGroup);
    return;
  }
  const auto set = [this, &option](const std::string& text) { given_[&option] = text; };
  CLI::Option* const flag = command->add_option_function<std::string>(name, set, help);
  // An unset shell variable must not clear an option.
  flag->type_name(std::string(option.form))->check(CheckNotEmpty)->group(kOptionGroup);
  if (option.kind != config::HeaderOption::Kind::kWhole) return;
  const auto clear = [this, &option] { given_[&option] = ""; };
  command->add_flag_callback(negation, clear, fmt::format("Remove the value of {}", name))
      ->excludes(flag)
      ->group(kOptionGroup);
}

StatusOr<QueueEdit> QueueOptionFlags::Edit(SettingFlags settings, const ShortNames& names) const {
  QueueEdit edit;
  for (const auto& [option, text] : given_) {
    StatusOr<std::string> value = config::ParseHeaderOption(*option, text);
    if (!value.ok()) return InvalidArgument("--{}: {}", option->flag, Message(value.status()));
    edit.options[option] = *std::move(value);
  }
  std::vector<std::string> chosen;
  const config::QueuePreset* preset = nullptr;
  if (!preset_.empty()) {
    SLUICE_ASSIGN_OR_RETURN(preset, config::FindQueuePreset(preset_));
    AddPresetRetries(*preset, &settings, &chosen);
  }
  if (!settings.empty() || given_.empty()) {
    SLUICE_ASSIGN_OR_RETURN(edit.fields, settings.Patch(names));
  }
  if (preset == nullptr) return edit;
  AddPresetOptions(*preset, &edit, &chosen);
  if (chosen.empty()) chosen.emplace_back("nothing");
  edit.preset_note = fmt::format("the preset {} chose {}", preset_, fmt::join(chosen, " "));
  return edit;
}

Json WithOptionFields(Json queue) {
  for (const auto& [option, value] : config::ReadHeaderOptions(OverridesOfQueue(queue))) {
    queue[std::string(option->key)] = value;
  }
  return queue;
}

}  // namespace sluice::cli
