// SPDX-License-Identifier: Apache-2.0
#include "admin/keys/key_action_request.h"

#include <array>
#include <nlohmann/json.hpp>
#include <vector>

#include "absl/strings/str_split.h"
#include "admin/json_response.h"
#include "api/http_rules.h"
#include "base/json_codec.h"
#include "base/printable.h"
#include "base/redact.h"
#include "base/text.h"
#include "base/url_host.h"
#include "base/value_text.h"
#include "core/error_field.h"
#include "core/tasks/flows/queue_options.h"
#include "core/tasks/flows/task_key.h"

namespace sluice::admin {
namespace {

constexpr std::string_view kKeyActions = "update|pause|resume|retry|erase";
constexpr std::string_view kKeySettingNames = "url|sign|rate|burst|concurrency";

/// A page token has two numbers for every kind of cursor. The history needs only the second.
std::string CursorText(const KeyCursor& cursor) {
  const auto text = [](std::int64_t micros, std::uint64_t number) {
    return fmt::format("{},{}", micros, static_cast<std::int64_t>(number));
  };
  if (const auto* task = std::get_if<core::ScheduleKey>(&cursor))
    return text(ToMicros(task->time), task->sequence);
  if (const auto* letter = std::get_if<core::DeadLetterCursor>(&cursor))
    return text(ToMicros(letter->end_time), letter->sequence);
  return text(0, std::get<HistoryCursor>(cursor).next);
}

KeyCursor CursorOfPhase(KeyPhase phase, std::int64_t micros, std::uint64_t number) {
  if (phase == KeyPhase::kHistory || phase == KeyPhase::kEarlierCopies)
    return HistoryCursor{number};
  if (phase == KeyPhase::kDeadLetters) return core::DeadLetterCursor{FromMicros(micros), number};
  return core::ScheduleKey{FromMicros(micros), number};
}

StatusOr<KeyProgress> ParseKeyProgress(const std::string& token, KeyAction action) {
  const std::vector<std::string> parts = absl::StrSplit(token, ',');
  std::vector<std::int64_t> numbers;
  for (const std::string& part : parts) {
    if (const auto number = ParseNumber<std::int64_t>(part)) numbers.push_back(*number);
  }
  if (numbers.size() != parts.size() || (numbers.size() != 3 && numbers.size() != 5))
    return InvalidArgument("page_token: \"{}\" was not issued by this server", Printable(token));
  KeyProgress progress{.phase = static_cast<std::size_t>(numbers[0]),
                       .began = FromMicros(numbers[1]),
                       .sequence_end = static_cast<core::Sequence>(numbers[2])};
  const std::vector<KeyPhase> phases = PhasesOf(action);
  if (numbers.size() == 5 && progress.phase < phases.size()) {
    progress.after =
        CursorOfPhase(phases[progress.phase], numbers[3], static_cast<std::uint64_t>(numbers[4]));
  }
  return progress;
}

/// The dispatcher applies the policy to every attempt. This refuses what it is sure to deny.
Status CheckKeyUrl(const std::string& url, const dispatch::OutboundPolicy& policy) {
  SLUICE_RETURN_IF_ERROR(CheckNotHidden(url, "url"));
  SLUICE_RETURN_IF_ERROR(api::CheckUrl(url, "url"));
  if (const std::string_view warning = TrailingSpaceWarning(url); !warning.empty())
    return InvalidArgument("url: {}", warning);
  const std::optional<std::string> denial = policy.DenialOfUrl(url);
  return denial ? InvalidArgument("url: {}", *denial) : Status();
}

/// An empty value clears the setting.
Status SetKeySetting(const std::string& name, const std::string& value, core::KeyPatch* patch) {
  if (name == "url" || name == "sign") {
    (name == "url" ? patch->url : patch->sign) = value;
    return {};
  }
  if (value.find_first_of(" \t\r\n") != std::string::npos)
    return InvalidArgument("{}: the value cannot contain spaces", name);
  const StatusOr<core::KeyLimits> limits = core::ParseKeyLimits(
      value.empty()
          ? ""
          : fmt::format("{}={}", name, name == "rate" ? core::RateForHeader(value) : value));
  if (!limits.ok())
    return InvalidArgument("{}{}", name, Message(limits.status()).substr(kKeyLimitsHeader.size()));
  if (name == "rate") patch->rate = limits->rate;
  if (name == "burst") patch->burst = limits->burst;
  if (name == "concurrency") patch->concurrency = limits->concurrency;
  return {};
}

StatusOr<core::KeyPatch> ParseKeyPatch(const requests::UpdateKey& fields) {
  const std::vector<std::string_view> names = ChoiceNames(kKeySettingNames);
  // The values are in the order of `names`.
  const std::array<const requests::UncheckedValue*, 5> values = {
      &fields.url, &fields.sign, &fields.rate, &fields.burst, &fields.concurrency};
  core::KeyPatch patch;
  const nlohmann::json cleared =
      fields.clear.is_set() ? fields.clear.json : nlohmann::json::array();
  if (!cleared.is_array()) return InvalidArgument("clear: must be a list of strings");
  for (const nlohmann::json& each : cleared) {
    const std::string name = each.is_string() ? each.get<std::string>() : SerializeJson(each);
    const StatusOr<std::size_t> index = ParseChoice(name, kKeySettingNames);
    if (!index.ok()) return InvalidArgument("clear: {}", Message(index.status()));
    if (values[*index]->is_set())
      return InvalidArgument("{}: it cannot be both set and cleared", name);
    SLUICE_RETURN_IF_ERROR(SetKeySetting(name, "", &patch));
  }
  bool is_empty = cleared.empty();
  for (std::size_t i = 0; i < values.size(); ++i) {
    if (!values[i]->is_set()) continue;
    is_empty = false;
    const std::string name(names[i]);
    const nlohmann::json& value = values[i]->json;
    const std::string text = value.is_number() ? SerializeJson(value) : TextOrEmpty(*values[i]);
    if (text.empty())
      return InvalidArgument("{}: the value is missing; use clear to remove a setting", name);
    SLUICE_RETURN_IF_ERROR(core::WithField(SetKeySetting(name, text, &patch), name));
  }
  if (is_empty)
    return InvalidArgument("name a setting to change: url, sign, rate, burst or concurrency");
  return patch;
}

/// Parses the body into `fields`, and reads the fields that all actions have into `request`.
template <typename Fields>
Status ParseKeyFields(std::string_view body, Fields* fields, KeyActionRequest* request) {
  SLUICE_RETURN_IF_ERROR(ParseRequest(body, fields));
  SLUICE_ASSIGN_OR_RETURN(request->name.queue, QueueName::Parse(fields->queue));
  SLUICE_RETURN_IF_ERROR(core::WithField(core::CheckKey("key", fields->key), "key"));
  request->name.key = fields->key;
  const std::string token = fields->page_token.value_or("");
  if (token.empty()) return {};
  SLUICE_ASSIGN_OR_RETURN(request->progress, ParseKeyProgress(token, request->action));
  return {};
}

}  // namespace

std::vector<KeyPhase> PhasesOf(KeyAction action) {
  using enum KeyPhase;
  // A task may move on to the dead letters and the history at any time, so an erasure follows it.
  // A running replay or redrive can create tasks until the history and the dead letters are gone,
  // so the erasure then removes these tasks, and the history entries that their removal leaves.
  if (action == KeyAction::kErase)
    return {kTasks, kUnattributedTasks, kDeadLetters, kHistory, kTasks, kHistory, kRecord};
  if (action == KeyAction::kRetry)
    return {kEarlierCopies, kDeadLetters, kTasks, kUnattributedTasks};
  return {kTasks};
}

std::string KeyProgress::ToToken() const {
  const std::string token = fmt::format("{},{},{}", phase, ToMicros(began), sequence_end);
  return after ? fmt::format("{},{}", token, CursorText(*after)) : token;
}

StatusOr<KeyActionRequest> KeyActionRequest::Parse(std::string_view verb, std::string_view body,
                                                   const dispatch::OutboundPolicy& policy) {
  KeyActionRequest request;
  SLUICE_ASSIGN_OR_RETURN(const std::size_t index, ParseChoice(verb, kKeyActions));
  request.action = static_cast<KeyAction>(index);
  core::KeyPatch& patch = request.patch;
  if (request.action == KeyAction::kUpdate) {
    requests::UpdateKey fields;
    SLUICE_RETURN_IF_ERROR(ParseKeyFields(body, &fields, &request));
    SLUICE_ASSIGN_OR_RETURN(patch, ParseKeyPatch(fields));
    if (!patch.url.value_or("").empty())
      SLUICE_RETURN_IF_ERROR(core::WithField(CheckKeyUrl(*patch.url, policy), "url"));
    return request;
  }
  requests::ActOnKey fields;
  SLUICE_RETURN_IF_ERROR(ParseKeyFields(body, &fields, &request));
  if (request.action != KeyAction::kRetry) {
    // An erasure pauses the key first, so that nothing is sent while its tasks are removed.
    patch.is_paused = request.action != KeyAction::kResume;
  }
  patch.ends_throttle = request.action == KeyAction::kResume || request.action == KeyAction::kRetry;
  return request;
}

}  // namespace sluice::admin
