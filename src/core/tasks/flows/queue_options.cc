// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/flows/queue_options.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <limits>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "base/duration_text.h"
#include "base/http_headers.h"
#include "base/nearest.h"
#include "base/printable.h"
#include "base/text.h"
#include "base/value_text.h"
#include "core/error_field.h"

namespace sluice::core {
namespace {

constexpr std::int32_t kKeyLimitMax = 1'000'000;
constexpr std::size_t kUserAgentBytesMax = 200;
constexpr double kKeyRateMin = 1.0 / 3600;
constexpr double kAnyRate = std::numeric_limits<double>::max();
// The range of the dispatch deadline of an HTTP task.
constexpr Duration kQueueDeadlineMin = absl::Seconds(15);
constexpr Duration kQueueDeadlineMax = absl::Minutes(30);

/// One word of a header value: `name` or `name=value`.
struct HeaderSetting {
  std::string_view header;
  std::string_view word;

  [[nodiscard]] std::string_view name() const { return word.substr(0, word.find('=')); }
  [[nodiscard]] std::string_view value() const {
    return word.substr(std::min(name().size() + 1, word.size()));
  }
  [[nodiscard]] std::string field() const {
    return header == kKeyLimitsHeader
               ? "task.http_request.headers"
               : FieldOfQueueOption(header, Printable(name().substr(0, 100)));
  }
  [[nodiscard]] Status Invalid(std::string_view reason) const {
    return WithField(InvalidArgument("{}: invalid setting \"{}\": {}", header,
                                     Printable(word.substr(0, 100)), reason),
                     field());
  }
};

Status ForEachSetting(std::string_view header, std::string_view text,
                      const std::vector<std::string_view>& known,
                      absl::FunctionRef<Status(const HeaderSetting&)> apply) {
  constexpr std::string_view kSpaces = " \t\r\n";
  std::vector<std::string_view> seen;
  for (std::size_t begin = text.find_first_not_of(kSpaces); begin != std::string_view::npos;) {
    const std::size_t end = text.find_first_of(kSpaces, begin);
    const HeaderSetting setting{header, text.substr(begin, end - begin)};
    begin = text.find_first_not_of(kSpaces, end);
    const bool is_list = setting.name() == "no-retry";
    if (setting.word.find_first_of(is_list ? ";" : ",;") != std::string_view::npos) {
      return setting.Invalid("separate settings with spaces only");
    }
    if (std::ranges::count(known, setting.name()) == 0) {
      return setting.Invalid(fmt::format("the settings are {}{}", fmt::join(known, ", "),
                                         DidYouMean(setting.name().substr(0, 100), known)));
    }
    if (std::ranges::count(seen, setting.name()) > 0) return setting.Invalid("it is given twice");
    seen.push_back(setting.name());
    SLUICE_RETURN_IF_ERROR(apply(setting));
  }
  return {};
}

/// Queues store this text, so unlike ParseRate, it accepts exactly what every release accepts.
StatusOr<double> ParseKeyRate(const HeaderSetting& setting) {
  const std::string_view text = setting.value();
  const double seconds = text.ends_with("/s")   ? 1
                         : text.ends_with("/m") ? 60
                         : text.ends_with("/h") ? 3600
                                                : 0;
  double count = 0;
  if (seconds == 0 || !absl::SimpleAtod(std::string(text.substr(0, text.size() - 2)), &count)) {
    return setting.Invalid("write a rate as 5/s, 100/m or 20/h");
  }
  const double rate = count / seconds;
  if (rate >= kKeyRateMin && rate <= kKeyLimitMax) return rate;
  return setting.Invalid(fmt::format("the rate must be from 1/h to {}/s", kKeyLimitMax));
}

Status ApplyKeyLimit(const HeaderSetting& setting, KeyLimits* limits) {
  if (setting.name() == "rate") {
    SLUICE_ASSIGN_OR_RETURN(limits->rate, ParseKeyRate(setting));
    return {};
  }
  const std::int32_t count = ParseNumber<std::int32_t>(setting.value()).value_or(0);
  if (count < 1 || count > kKeyLimitMax) {
    return setting.Invalid(fmt::format("the value must be an integer from 1 to {}", kKeyLimitMax));
  }
  (setting.name() == "burst" ? limits->burst : limits->concurrency) = count;
  return {};
}

Status ApplyFlowSetting(const HeaderSetting& setting, QueueOptions* options) {
  const std::string_view name = setting.name();
  if (options->flow_mode == FlowMode::kOff ||
      (name == "off" && options->flow_mode == FlowMode::kOn)) {
    return setting.Invalid("off cannot be combined with other settings");
  }
  options->flow_mode = name == "off" ? FlowMode::kOff : FlowMode::kOn;
  if (name == "on" || name == "off" || name == "ordered") {
    if (name == "ordered") options->is_ordered = true;
    return setting.word == name ? Status() : setting.Invalid("it takes no value");
  }
  if (name != "throttle") return ApplyKeyLimit(setting, &options->key_limits);
  options->throttles_queue = setting.value() == "queue";
  if (options->throttles_queue || setting.value() == "key") return {};
  return setting.Invalid("the value must be key or queue");
}

Status ApplyFinalStatuses(const HeaderSetting& setting, QueueOptions* options) {
  const std::vector<std::string> texts = absl::StrSplit(std::string(setting.value()), ',');
  for (const std::string& text : texts) {
    const std::int32_t status = ParseNumber<std::int32_t>(text).value_or(0);
    if (status < 300 || status > 599)
      return setting.Invalid("write statuses from 300 to 599 without spaces, such as 410,422");
    options->final_statuses.push_back(status);
  }
  return {};
}

Status ApplyJitter(const HeaderSetting& setting, QueueOptions* options) {
  options->has_jitter = true;
  return setting.word == setting.name() ? Status() : setting.Invalid("it takes no value");
}

Status ApplyTopicOption(const HeaderSetting& setting, QueueOptions* options) {
  (setting.name() == "events" ? options->events_topic : options->results_topic) = setting.value();
  return setting.value().empty() ? setting.Invalid("the value must be a topic") : Status();
}

Status ApplyUserAgent(const HeaderSetting& setting, QueueOptions* options) {
  const std::string_view name = setting.value();
  options->user_agent = name;
  if (!name.empty() && name.size() <= kUserAgentBytesMax &&
      std::ranges::all_of(name, [](char c) { return c > ' ' && c <= '~'; })) {
    return {};
  }
  return setting.Invalid(fmt::format(
      "the value must have 1 to {} printable ASCII characters, and no spaces", kUserAgentBytesMax));
}

Status ApplyHistoryDetail(const HeaderSetting& setting, QueueOptions* options) {
  options->keeps_requests = setting.value() == "full";
  if (options->keeps_requests || setting.value() == "basic") return {};
  return setting.Invalid("the value must be basic or full");
}

Status ApplyDeadline(const HeaderSetting& setting, QueueOptions* options) {
  const Duration deadline = ParseDurationText(setting.value()).value_or(absl::ZeroDuration());
  if (deadline < kQueueDeadlineMin || deadline > kQueueDeadlineMax) {
    return setting.Invalid(fmt::format("the value must be a duration from {} to {}",
                                       absl::FormatDuration(kQueueDeadlineMin),
                                       absl::FormatDuration(kQueueDeadlineMax)));
  }
  options->deadline = FloorToMicros(deadline);
  return {};
}

/// A word of the header Sluice-Flow-Control or Sluice-Queue. A new word needs a new cluster format,
/// because a node that meets an unknown word ignores all options of the queue.
struct QueueOptionRule {
  std::string_view header;
  std::string_view name;
  Status (*apply)(const HeaderSetting&, QueueOptions*);
};

constexpr QueueOptionRule kQueueOptionRules[] = {
    {kFlowControlHeader, "on", ApplyFlowSetting},
    {kFlowControlHeader, "off", ApplyFlowSetting},
    {kFlowControlHeader, "rate", ApplyFlowSetting},
    {kFlowControlHeader, "burst", ApplyFlowSetting},
    {kFlowControlHeader, "concurrency", ApplyFlowSetting},
    {kFlowControlHeader, "ordered", ApplyFlowSetting},
    {kFlowControlHeader, "throttle", ApplyFlowSetting},
    {kQueueOptionsHeader, "deadline", ApplyDeadline},
    {kQueueOptionsHeader, "history", ApplyHistoryDetail},
    {kQueueOptionsHeader, "events", ApplyTopicOption},
    {kQueueOptionsHeader, "results", ApplyTopicOption},
    {kQueueOptionsHeader, "no-retry", ApplyFinalStatuses},
    {kQueueOptionsHeader, "user-agent", ApplyUserAgent},
    {kQueueOptionsHeader, "jitter", ApplyJitter},
};

Status ApplyQueueOptions(const std::vector<Header>& overrides, std::string_view header_name,
                         QueueOptions* options) {
  const Header* const header = FindHeader(overrides, header_name);
  if (header == nullptr) return {};
  std::vector<std::string_view> names;
  for (const QueueOptionRule& rule : kQueueOptionRules) {
    if (rule.header == header_name) names.push_back(rule.name);
  }
  return ForEachSetting(header_name, header->value, names, [&](const HeaderSetting& each) {
    const auto is_its_rule = [&each](const QueueOptionRule& rule) {
      return rule.header == each.header && rule.name == each.name();
    };
    return std::ranges::find_if(kQueueOptionRules, is_its_rule)->apply(each, options);
  });
}

}  // namespace

std::string FieldOfQueueOption(std::string_view header, std::string_view name) {
  return fmt::format("queue.http_target.header_overrides.{}{}{}", header, name.empty() ? "" : ".",
                     name);
}

const Header* FindHeader(const std::vector<Header>& headers, std::string_view name) {
  const Header* found = nullptr;
  for (const Header& header : headers) {
    if (header.name.size() == name.size() && IsSameHeader(header.name, name)) found = &header;
  }
  return found;
}

StatusOr<QueueOptions> ParseQueueOptions(const std::vector<Header>& overrides) {
  QueueOptions options;
  SLUICE_RETURN_IF_ERROR(ApplyQueueOptions(overrides, kFlowControlHeader, &options));
  if (options.is_ordered && options.key_limits.concurrency > 1) {
    return WithField(InvalidArgument("{}: ordered cannot be combined with a concurrency above 1",
                                     kFlowControlHeader),
                     FieldOfQueueOption(kFlowControlHeader, "concurrency"));
  }
  SLUICE_RETURN_IF_ERROR(ApplyQueueOptions(overrides, kQueueOptionsHeader, &options));
  return options;
}

StatusOr<TopicName> TopicOfOption(const std::string& project, std::string_view option,
                                  std::string_view topic) {
  StatusOr<TopicName> name = TopicName::Parse(
      topic.starts_with("projects/") ? std::string(topic)
                                     : fmt::format("projects/{}/topics/{}", project, topic));
  if (!name.ok())
    return InvalidArgument("{}: {}: {}", kQueueOptionsHeader, option, Message(name.status()));
  if (name->project == project) return name;
  return InvalidArgument("{}: {}: the topic must be in the queue's project, {}",
                         kQueueOptionsHeader, option, project);
}

QueueTopics TopicsIn(const std::string& project, const std::vector<Header>& overrides) {
  const QueueOptions options = ParseQueueOptions(overrides).value_or(QueueOptions{});
  const auto full_name = [&project](std::string_view option, const std::string& topic) {
    if (topic.empty()) return topic;
    const StatusOr<TopicName> name = TopicOfOption(project, option, topic);
    return name.ok() ? name->ToString() : "";
  };
  return {full_name("events", options.events_topic), full_name("results", options.results_topic)};
}

std::string RateForHeader(std::string_view text) {
  const StatusOr<double> rate = ParseRate(text, -kAnyRate, kAnyRate);
  if (rate.ok() && text.ends_with("/d")) return fmt::format("{:.6g}/h", *rate * 3600);
  return fmt::format("{}{}", text, rate.ok() && !text.contains('/') ? "/s" : "");
}

StatusOr<KeyLimits> ParseKeyLimits(std::string_view text) {
  KeyLimits limits;
  SLUICE_RETURN_IF_ERROR(ForEachSetting(
      kKeyLimitsHeader, text, {"rate", "burst", "concurrency"},
      [&](const HeaderSetting& setting) { return ApplyKeyLimit(setting, &limits); }));
  return limits;
}

}  // namespace sluice::core
