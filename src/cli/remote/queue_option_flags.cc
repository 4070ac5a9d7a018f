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
#include "cli/common/flags.h"
#include "cli/common/output.h"
#include "core/tasks/flows/queue_options.h"

namespace sluice::cli {
namespace {

using Json = nlohmann::json;
using HeaderOverrides = std::vector<core::Header>;

constexpr const char* kOverridesPointer = "/httpTarget/headerOverrides";
constexpr const char* kOptionGroup = "Options of Sluice";

struct PresetFlag {
  std::string_view flag;
  std::string_view value;
};
constexpr PresetFlag kWebhookOptions[] = {{"key-concurrency", "10"},
                                          {"dispatch-deadline", "30s"},
                                          {"history", "full"},
                                          {"jitter", "true"}};
// With jitter, the last attempt is about 26 hours after the first.
constexpr PresetFlag kWebhookRetries[] = {
    {"max-attempts", "19"}, {"min-backoff", "5s"}, {"max-backoff", "4h"}};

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

/// The preset's value, or the other backoff if that was given and the two would contradict.
std::string PresetRetryValue(const PresetFlag& preset, const SettingFlags& given) {
  std::string value(preset.value);
  if (!preset.flag.ends_with("-backoff")) return value;
  const bool is_min = preset.flag == "min-backoff";
  const std::string other = given.ValueOf(is_min ? "max-backoff" : "min-backoff").value_or("");
  const Duration limit = ParseSpan("", other).value_or(absl::ZeroDuration());
  const Duration own = ParseSpan("", value).value_or(limit);
  const bool contradicts = is_min ? own > limit : own < limit;
  return limit > absl::ZeroDuration() && contradicts ? other : value;
}

void AddPresetRetries(SettingFlags* settings, std::vector<std::string>* chosen) {
  for (const PresetFlag& preset : kWebhookRetries) {
    if (settings->ValueOf(preset.flag).has_value()) continue;
    const std::string value = PresetRetryValue(preset, *settings);
    settings->Set(preset.flag, value);
    chosen->push_back(fmt::format("--{} {}", preset.flag, value));
  }
}

/// Leaves out what the command line sets, resets or excludes, as `--ordered` does a concurrency.
void AddPresetOptions(bool supports_jitter, QueueEdit* edit, std::vector<std::string>* chosen) {
  for (const PresetFlag& preset : kWebhookOptions) {
    if (preset.flag == "jitter" && !supports_jitter) continue;
    const config::HeaderOption* const option =
        &*std::ranges::find(config::HeaderOptions(), preset.flag, &config::HeaderOption::flag);
    const HeaderOverrides given = EditedOverrides(*edit, {});
    const bool is_reset = std::ranges::any_of(edit->fields.headers, [&](const auto& header) {
      return header.first == option->header && header.second.empty();
    });
    if (is_reset || edit->options.contains(option) ||
        config::ReadHeaderOptions(given).contains(option)) {
      continue;
    }
    const std::string value(preset.value);
    const HeaderOverrides with = config::WithHeaderOptions(given, {{option, value}});
    // A preset neither contradicts nor replaces what was given.
    if (core::ParseQueueOptions(given).ok() && !core::ParseQueueOptions(with).ok()) continue;
    if (config::ReadHeaderOptions(with).size() <= config::ReadHeaderOptions(given).size()) continue;
    edit->options[option] = value;
    const bool is_switch = option->kind == config::HeaderOption::Kind::kSwitch;
    chosen->push_back(fmt::format("--{}{}", preset.flag, is_switch ? "" : " " + value));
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
  for (const core::Header& header : after) {
    std::string warning = config::UnknownHeaderWarning(header.name);
    if (!warning.empty()) warnings.push_back(std::move(warning));
  }
  return warnings;
}

void QueueOptionFlags::AddTo(CLI::App* create, CLI::App* update) {
  create
      ->add_option("--preset", preset_,
                   "webhooks: a short deadline, a concurrency limit for each key, a day of "
                   "retries with jitter, and a full history. Other flags take precedence")
      ->type_name("NAME")
      ->check(CLI::IsMember({"webhooks"}).description(""))
      ->group(kOptionGroup);
  for (const config::HeaderOption& option : config::HeaderOptions()) {
    Add(create, option);
    Add(update, option);
  }
  update->footer(
      "Other settings are unchanged, but --flow-control and --options replace all their options.\n"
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

StatusOr<QueueEdit> QueueOptionFlags::Edit(SettingFlags settings, const ShortNames& names,
                                           bool supports_jitter) const {
  QueueEdit edit;
  for (const auto& [option, text] : given_) {
    StatusOr<std::string> value = config::ParseHeaderOption(*option, text);
    if (!value.ok()) return InvalidArgument("--{}: {}", option->flag, Message(value.status()));
    edit.options[option] = *std::move(value);
  }
  std::vector<std::string> chosen;
  if (!preset_.empty()) AddPresetRetries(&settings, &chosen);
  if (!settings.empty() || given_.empty()) {
    SLUICE_ASSIGN_OR_RETURN(edit.fields, settings.Patch(names));
  }
  if (preset_.empty()) return edit;
  AddPresetOptions(supports_jitter, &edit, &chosen);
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
