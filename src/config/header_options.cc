// SPDX-License-Identifier: Apache-2.0
#include "config/header_options.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/http_headers.h"
#include "base/nearest.h"
#include "base/printable.h"
#include "base/sluice_headers.h"
#include "base/value_text.h"
#include "core/tasks/commands/sign_header.h"
#include "core/tasks/flows/queue_options.h"

namespace sluice::config {
namespace {

using StoredAs = HeaderOption::Kind;

constexpr char kWordSeparators[] = " \t\r\n";
constexpr std::string_view kFlowModes = "on|off";

constexpr HeaderOption kHeaderOptions[] = {
    {"flow_control.mode", "flow-control-mode", kFlowControlHeader, "", StoredAs::kMode, kFlowModes,
     "Whether the queue's keys take turns, so that one key's backlog does not delay the others. "
     "With off, you cannot set the other flow control options"},
    {"flow_control.rate", "key-rate", kFlowControlHeader, "rate", StoredAs::kValue, "RATE",
     "Rate limit of each key, such as 5/s, 100/m or 20/h"},
    {"flow_control.burst", "key-burst", kFlowControlHeader, "burst", StoredAs::kValue, "N",
     "Number of attempts that can start at once after a key has been idle"},
    {"flow_control.concurrency", "key-concurrency", kFlowControlHeader, "concurrency",
     StoredAs::kValue, "N", "Concurrency limit of each key"},
    {"flow_control.ordered", "ordered", kFlowControlHeader, "ordered", StoredAs::kSwitch,
     "true|false", "Send the tasks of each key one at a time, in the order of their creation"},
    {"flow_control.throttle", "throttle", kFlowControlHeader, "throttle", StoredAs::kValue,
     "key|queue", "Whether an overloaded receiver slows down only its own key or the whole queue"},
    {"dispatch_deadline", "dispatch-deadline", kQueueOptionsHeader, "deadline", StoredAs::kValue,
     "DURATION",
     "How long an attempt may take (15s to 30m), for new tasks that set no deadline of their own"},
    {"history", "history", kQueueOptionsHeader, "history", StoredAs::kValue, "basic|full",
     "Set to full to keep the requests of finished tasks in the history, so that you can replay "
     "them"},
    {"events", "events", kQueueOptionsHeader, "events", StoredAs::kValue, "TOPIC",
     "Topic in the queue's project for events about failing keys and dead letters"},
    {"results", "results", kQueueOptionsHeader, "results", StoredAs::kValue, "TOPIC",
     "Topic in the queue's project that gets the response of each task that succeeds"},
    {"no_retry", "no-retry", kQueueOptionsHeader, "no-retry", StoredAs::kList, "STATUS,...",
     "HTTP statuses that make a task a dead letter at once, such as 410,422"},
    {"jitter", "jitter", kQueueOptionsHeader, "jitter", StoredAs::kSwitch, "true|false",
     "Shorten each backoff by up to 20%, so that tasks that fail together are not all retried at "
     "once"},
    {"user_agent", "user-agent", kQueueOptionsHeader, "user-agent", StoredAs::kValue, "NAME",
     "User-Agent to send instead of Google-Cloud-Tasks. It cannot contain spaces"},
    {"sign", "sign", kSignHeader, "", StoredAs::kWhole, "NAME[/LABEL]",
     "Sign all HTTP tasks with this secret, instead of the one that a task names"},
};

std::vector<std::string> WordsOfHeader(const std::vector<core::Header>& overrides,
                                       std::string_view name) {
  const core::Header* const header = core::FindHeader(overrides, name);
  if (header == nullptr) return {};
  return absl::StrSplit(header->value, absl::ByAnyChar(kWordSeparators), absl::SkipEmpty());
}

std::string_view NameOfWord(std::string_view word) { return word.substr(0, word.find('=')); }

bool IsModeWord(std::string_view word) { return word == "on" || word == "off"; }

bool IsWordOf(const HeaderOption& option, std::string_view word) {
  if (option.kind == StoredAs::kWhole) return true;
  return option.kind == StoredAs::kMode ? IsModeWord(word) : NameOfWord(word) == option.word;
}

bool HasNamedValue(const HeaderOption& option) {
  return option.kind == StoredAs::kValue || option.kind == StoredAs::kList;
}

std::string WordFor(const HeaderOption& option, const std::string& value) {
  if (HasNamedValue(option)) return fmt::format("{}={}", option.word, value);
  return option.kind == StoredAs::kSwitch ? std::string(option.word) : value;
}

void SetHeaderOption(const HeaderOption& option, const std::string& value,
                     std::vector<core::Header>* overrides) {
  const std::vector<std::string> before = WordsOfHeader(*overrides, option.header);
  const auto is_own = [&](const std::string& word) { return IsWordOf(option, word); };
  const auto place = std::ranges::find_if(before, is_own) - before.begin();
  std::vector<std::string> words = before;
  std::erase_if(words, is_own);
  if (!value.empty()) words.insert(words.begin() + place, WordFor(option, value));
  if (words == before) return;

  // Only the last header of a name counts, so an earlier one must not take the place of it.
  const auto has_name = [&](const core::Header& each) {
    return IsSameHeader(each.name, option.header);
  };
  const auto last = std::find_if(overrides->rbegin(), overrides->rend(), has_name);
  if (words.empty()) {
    std::erase_if(*overrides, has_name);
  } else if (last == overrides->rend()) {
    overrides->push_back({std::string(option.header), absl::StrJoin(words, " ")});
  } else {
    last->value = absl::StrJoin(words, " ");
  }
}

}  // namespace

std::span<const HeaderOption> HeaderOptions() { return kHeaderOptions; }

StatusOr<std::string> ParseHeaderOption(const HeaderOption& option, std::string_view text) {
  if (text.empty()) return std::string();
  if (option.kind == StoredAs::kWhole) {
    SLUICE_RETURN_IF_ERROR(core::ParseSignHeader(text).status());
    return std::string(text);
  }
  if (text == "default") return std::string();
  if (option.kind == StoredAs::kSwitch) {
    SLUICE_ASSIGN_OR_RETURN(const bool is_on, ParseBool(absl::AsciiStrToLower(std::string(text))));
    return std::string(is_on ? "true" : "");
  }
  if (option.kind == StoredAs::kMode) {
    SLUICE_ASSIGN_OR_RETURN(const std::size_t mode, ParseChoice(text, kFlowModes));
    return std::string(mode == 0 ? "on" : "off");
  }
  // What follows a space would be another option.
  if (text.find_first_of(kWordSeparators) != std::string_view::npos) {
    return InvalidArgument("\"{}\" must not contain spaces", Printable(text.substr(0, 100)));
  }
  std::string value = option.word == "rate" ? core::RateForHeader(text) : std::string(text);
  SLUICE_RETURN_IF_ERROR(
      core::ParseQueueOptions(WithHeaderOptions({}, {{&option, value}})).status());
  return value;
}

HeaderOptionValues ReadHeaderOptions(const std::vector<core::Header>& overrides) {
  HeaderOptionValues values;
  for (const HeaderOption& option : kHeaderOptions) {
    for (const std::string& word : WordsOfHeader(overrides, option.header)) {
      if (!IsWordOf(option, word)) continue;
      std::string& value = values[&option];
      if (!value.empty()) value += ' ';
      if (HasNamedValue(option)) {
        value += word.substr(std::min(option.word.size() + 1, word.size()));
      } else {
        value += option.kind == StoredAs::kSwitch ? "true" : word;
      }
    }
  }
  return values;
}

std::vector<core::Header> WithHeaderOptions(std::vector<core::Header> overrides,
                                            const HeaderOptionValues& values) {
  // `off` excludes all other words of flow control, so whichever is given replaces what is stored.
  const bool is_off =
      WordsOfHeader(overrides, kFlowControlHeader) == std::vector<std::string>{"off"};
  for (const auto& [option, value] : values) {
    const bool turns_off = option->kind == StoredAs::kMode && value == "off";
    if (option->header != kFlowControlHeader || value.empty() || is_off == turns_off) continue;
    std::erase_if(overrides, [](const core::Header& each) {
      return IsSameHeader(each.name, kFlowControlHeader);
    });
  }
  for (const auto& [option, value] : values) SetHeaderOption(*option, value, &overrides);
  return overrides;
}

std::vector<std::string> RemovedWords(std::string_view name,
                                      const std::vector<core::Header>& before,
                                      const std::vector<core::Header>& after) {
  const std::vector<std::string> kept = WordsOfHeader(after, name);
  std::vector<std::string> removed = WordsOfHeader(before, name);
  std::erase_if(removed, [&](const std::string& word) {
    // Every word of flow control determines its mode.
    if (name == kFlowControlHeader && IsModeWord(word)) return !kept.empty();
    return std::ranges::any_of(
        kept, [&](const std::string& each) { return NameOfWord(each) == NameOfWord(word); });
  });
  return removed;
}

std::string UnknownHeaderWarning(std::string_view name) {
  constexpr std::string_view kPrefix = "Sluice-";
  if (!IsSameHeader(name.substr(0, kPrefix.size()), kPrefix)) return "";
  // The common prefix would make all names similar.
  const auto rest_of = [&](std::string_view header) {
    return absl::AsciiStrToLower(std::string(header.substr(kPrefix.size(), 100)));
  };
  const std::string rest = rest_of(name);
  std::string_view meant;
  for (const std::string_view known : kSluiceHeaders) {
    if (IsSameHeader(name, known)) return "";
    const std::string other = rest_of(known);
    const bool is_similar = rest.starts_with(other) || !Nearest(rest, {other}).empty();
    if (is_similar && known.size() > meant.size()) meant = known;
  }
  return fmt::format("{} is not a header of Sluice, and is sent to the target like any other; {}",
                     Printable(name.substr(0, 100)),
                     meant.empty()
                         ? fmt::format("Sluice's headers are {}", fmt::join(kSluiceHeaders, ", "))
                         : fmt::format("did you mean {}?", meant));
}

}  // namespace sluice::config
