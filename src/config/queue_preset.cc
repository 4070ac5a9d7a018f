// SPDX-License-Identifier: Apache-2.0
#include "config/queue_preset.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <string>

#include "base/printable.h"
#include "core/tasks/flows/queue_options.h"

namespace sluice::config {
namespace {

constexpr QueuePreset::Option kWebhookOptions[] = {{"flow_control.concurrency", "10"},
                                                   {"dispatch_deadline", "30s"},
                                                   {"history", "full"},
                                                   {"jitter", "true"}};

constexpr QueuePreset kQueuePresets[] = {
    // With jitter, the last attempt is about 26 hours after the first.
    {.name = "webhooks",
     .description = "A short deadline, a concurrency limit for each key, a day of retries with "
                    "jitter, and a full history",
     .max_attempts = 19,
     .min_backoff = absl::Seconds(5),
     .max_backoff = absl::Hours(4),
     .options = kWebhookOptions},
};

/// Returns whether `after` has one option more than `before`, and no new contradiction.
bool OnlyAddsAnOption(const std::vector<core::Header>& before,
                      const std::vector<core::Header>& after) {
  if (core::ParseQueueOptions(before).ok() && !core::ParseQueueOptions(after).ok()) return false;
  return ReadHeaderOptions(after).size() > ReadHeaderOptions(before).size();
}

}  // namespace

Duration QueuePreset::MinBackoffUpTo(Duration given_max) const {
  return given_max > absl::ZeroDuration() ? std::min(min_backoff, given_max) : min_backoff;
}

Duration QueuePreset::MaxBackoffFrom(Duration given_min) const {
  return std::max(max_backoff, given_min);
}

HeaderOptionValues QueuePreset::OptionsToAdd(const std::vector<core::Header>& overrides,
                                             const HeaderOptionValues& given) const {
  const std::vector<core::Header> before = WithHeaderOptions(overrides, given);
  HeaderOptionValues added;
  for (const Option& each : options) {
    const HeaderOption* const option =
        &*std::ranges::find(HeaderOptions(), each.key, &HeaderOption::key);
    const std::string value(each.value);
    if (!given.contains(option) &&
        OnlyAddsAnOption(before, WithHeaderOptions(before, {{option, value}}))) {
      added[option] = value;
    }
  }
  return added;
}

std::span<const QueuePreset> QueuePresets() { return kQueuePresets; }

StatusOr<const QueuePreset*> FindQueuePreset(std::string_view name) {
  std::vector<std::string_view> names;
  for (const QueuePreset& preset : kQueuePresets) {
    if (preset.name == name) return &preset;
    names.push_back(preset.name);
  }
  return InvalidArgument("there is no preset \"{}\"; choose {}", Printable(name.substr(0, 100)),
                         fmt::join(names, " or "));
}

}  // namespace sluice::config
