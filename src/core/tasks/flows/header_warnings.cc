// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/flows/header_warnings.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_split.h"
#include "base/http_headers.h"
#include "base/printable.h"

namespace sluice::core {
namespace {

constexpr Duration kUnknownHeaderWarningInterval = absl::Minutes(10);

/// Returns whether it has warned.
bool WarnOfUnknownHeader(MachineState& state, const QueueName& queue,
                         const std::vector<Header>& headers) {
  constexpr std::string_view kPrefix = "Sluice-";
  const auto unknown = std::ranges::find_if(headers, [&](const Header& header) {
    return IsSameHeader(std::string_view(header.name).substr(0, kPrefix.size()), kPrefix) &&
           std::ranges::none_of(kSluiceHeaders, [&](std::string_view known) {
             return IsSameHeader(known, header.name);
           });
  });
  if (unknown == headers.end()) return false;
  state.effects.warnings.push_back(
      {"unknown_header", queue,
       fmt::format("{} has no effect, and is sent to the target; Sluice's headers are {}",
                   Printable(unknown->name.substr(0, 100)), fmt::join(kSluiceHeaders, ", "))});
  return true;
}

/// The words of `before` whose setting `after` does not have.
std::vector<std::string> RemovedSettings(const std::string& before, const std::string& after) {
  const auto words = [](const std::string& text) -> std::vector<std::string> {
    return absl::StrSplit(text, absl::ByAnyChar(" \t\r\n"), absl::SkipEmpty());
  };
  std::set<std::string> kept = {"on", "off"};  // a change of the mode is never an oversight
  for (const std::string& word : words(after)) kept.insert(word.substr(0, word.find('=')));
  std::vector<std::string> removed = words(before);
  std::erase_if(removed, [&](const std::string& word) {
    return kept.contains(word.substr(0, word.find('=')));
  });
  return removed;
}

}  // namespace

void WarnOfTaskHeaders(MachineState& state, QueueRuntime& queue, const HttpRequest& request,
                       std::string_view why_keys_are_ignored) {
  if (state.now >= queue.next_unknown_header_warning &&
      WarnOfUnknownHeader(state, queue.queue.name, request.headers)) {
    queue.next_unknown_header_warning = state.now + kUnknownHeaderWarningInterval;
  }
  if (queue.has_warned_of_headers) return;
  std::string message;
  if (HasOptionHeader(request.headers)) {
    message =
        "Sluice-Flow-Control and Sluice-Queue have no effect on a task; set them as header "
        "overrides of the queue";
  } else if (!why_keys_are_ignored.empty() && HasKeyHeader(request.headers)) {
    message = fmt::format("Sluice-Key and Sluice-Key-Limits have no effect, because {}",
                          why_keys_are_ignored);
  } else if (queue.results.topic == nullptr &&
             FindHeader(request.headers, kReferenceHeader) != nullptr) {
    message =
        "Sluice-Reference has no effect, and is sent to the target, because the queue does not "
        "have the option results";
  } else {
    return;
  }
  queue.has_warned_of_headers = true;
  state.effects.warnings.push_back({"task_header_ignored", queue.queue.name, std::move(message)});
}

void WarnOfOverrides(MachineState& state, const QueueTargets& before, const Queue& after) {
  const std::vector<Header>& overrides = after.config.targets.http().headers;
  if (overrides == before.http().headers) return;
  WarnOfUnknownHeader(state, after.name, overrides);
  for (const std::string_view name : kQueueSettingHeaders) {
    const Header* const old = FindHeader(before.http().headers, name);
    const Header* const present = FindHeader(overrides, name);
    if (old == nullptr || (present != nullptr && name == kSignHeader)) continue;
    const std::vector<std::string> removed =
        present == nullptr ? std::vector{old->value} : RemovedSettings(old->value, present->value);
    if (removed.empty()) continue;
    state.effects.warnings.push_back(
        {"queue_settings_removed", after.name,
         fmt::format("an update of the queue has removed the header override \"{}: {}\"", name,
                     fmt::join(removed, " "))});
  }
}

}  // namespace sluice::core
