// SPDX-License-Identifier: Apache-2.0
#include "config/queue_settings.h"

#include <algorithm>
#include <limits>
#include <memory>
#include <string>
#include <tuple>
#include <utility>

#include "base/value_text.h"
#include "config/full_name.h"
#include "config/header_options.h"
#include "config/key_text.h"
#include "core/tasks/commands/target_config.h"
#include "core/tasks/flows/queue_options.h"
#include "front/rest/json_text.h"
#include "front/tasks/target_codec.h"

namespace sluice::config {
namespace {

using QueuePatch = core::QueuePatch;
using Set = std::function<Status(QueueDraft&, std::string_view)>;

constexpr std::int64_t kInt32Max = std::numeric_limits<std::int32_t>::max();
constexpr double kRateMin = 1e-9;  // one attempt in 32 years
constexpr double kRateMax = 1e9;
constexpr Duration kDay = absl::Hours(24);
constexpr Duration kForever = absl::Hours(24 * 3650);

constexpr std::string_view kRate = "rate_limits.max_dispatches_per_second";
constexpr std::string_view kBurst = "rate_limits.max_burst_size";
constexpr std::string_view kConcurrency = "rate_limits.max_concurrent_dispatches";
constexpr std::string_view kAttempts = "retry_config.max_attempts";
constexpr std::string_view kRetryDuration = "retry_config.max_retry_duration";
constexpr std::string_view kMinBackoff = "retry_config.min_backoff";
constexpr std::string_view kMaxBackoff = "retry_config.max_backoff";
constexpr std::string_view kDoublings = "retry_config.max_doublings";
constexpr std::string_view kState = "state";
constexpr std::string_view kQueueStates = "RUNNING|PAUSED";
constexpr std::string_view kSampling = "log_sampling_ratio";
constexpr std::string_view kHttpTarget = "http_target";
constexpr std::string_view kRouting = "app_engine_routing_override";

/// Stores in `settings`.
template <typename Parse, typename Member>
Set Store(Parse parse, Member member) {
  return StoreIn(parse, &QueueDraft::queue, &QueueDeclaration::settings, member);
}

/// App Engine's numbers without a unit.
StatusOr<Duration> ParseSeconds(std::string_view text) {
  SLUICE_ASSIGN_OR_RETURN(const double seconds,
                          ParseDouble(text, 0, absl::ToDoubleSeconds(kForever)));
  return absl::Trunc(absl::Seconds(seconds), absl::Microseconds(1));
}

/// No task lives longer than kForever, so a higher limit means the same.
StatusOr<Duration> ParseAgeLimit(std::string_view text) {
  SLUICE_ASSIGN_OR_RETURN(const Duration limit,
                          ParseDuration(text, absl::ZeroDuration(), absl::InfiniteDuration()));
  return std::min(limit, kForever);
}

StatusOr<core::QueueState> ParseState(std::string_view text) {
  SLUICE_ASSIGN_OR_RETURN(const std::size_t state, ParseChoice(text, kQueueStates));
  return state == 0 ? core::QueueState::kRunning : core::QueueState::kPaused;
}

/// Every task is attempted once, so 0 means 1.
StatusOr<std::int64_t> ParseAttempts(std::string_view text) {
  SLUICE_ASSIGN_OR_RETURN(const std::int64_t attempts, ParseInteger(text, -1, kInt32Max));
  return attempts == 0 ? 1 : attempts;
}

/// App Engine counts only the retries.
StatusOr<std::int64_t> ParseRetryLimit(std::string_view text) {
  SLUICE_ASSIGN_OR_RETURN(const std::int64_t retries, ParseInteger(text, 0, kInt32Max - 1));
  return retries + 1;
}

/// Zero is stored, and pauses the queue in FinishQueue.
StatusOr<double> ParseRateOrZero(std::string_view text) {
  return ParseRate(text, 0, 0).ok() ? 0.0 : ParseRate(text, kRateMin, kRateMax);
}

Status SetName(QueueDraft& draft, std::string_view text) {
  SLUICE_ASSIGN_OR_RETURN(draft.queue.name, QueueName::Parse(FullQueueName(*draft.options, text)));
  return {};
}

Status SetPreset(QueueDraft& draft, std::string_view text) {
  SLUICE_ASSIGN_OR_RETURN(draft.preset, FindQueuePreset(text));
  return {};
}

Status SetMode(QueueDraft& /*draft*/, std::string_view text) {
  if (text == "push" || text == "PUSH") return {};
  return InvalidArgument("\"{}\": only push queues are supported", text);
}

/// A copy of the target overrides that the entry has declared so far.
std::shared_ptr<core::TargetPatch> CopyTargets(const QueueDeclaration& queue) {
  return queue.settings.targets == nullptr
             ? std::make_shared<core::TargetPatch>()
             : std::make_shared<core::TargetPatch>(*queue.settings.targets);
}

void SetRouting(QueueDeclaration& queue, std::string service, std::string version,
                std::string instance) {
  const auto targets = CopyTargets(queue);
  targets->service = std::move(service);
  targets->version = std::move(version);
  targets->instance = std::move(instance);
  queue.settings.targets = targets;
}

Status SetRoutingOverride(QueueDraft& draft, std::string_view json) {
  front::tasks_v2::AppEngineRouting routing;
  SLUICE_RETURN_IF_ERROR(front::ParseJson(json, &routing));
  SetRouting(draft.queue, routing.service(), routing.version(), routing.instance());
  return {};
}

/// `service` or `version.service`.
Status SetTarget(QueueDraft& draft, std::string_view text) {
  const std::size_t dot = text.rfind('.');
  const bool has_version = dot != std::string_view::npos;
  SetRouting(draft.queue, std::string(text.substr(has_version ? dot + 1 : 0)),
             std::string(text.substr(0, has_version ? dot : 0)), "");
  return {};
}

Status SetHttpTarget(QueueDraft& draft, std::string_view json) {
  front::tasks_v2::Queue whole;
  SLUICE_RETURN_IF_ERROR(front::ParseJson(json, whole.mutable_http_target()));
  google::protobuf::FieldMask mask;
  mask.add_paths(std::string(kHttpTarget));
  SLUICE_ASSIGN_OR_RETURN(
      const api::FieldSelection selection,
      api::FieldSelection::Resolve(mask, *front::tasks_v2::Queue::descriptor(), kHttpTarget));
  SLUICE_ASSIGN_OR_RETURN(
      const std::shared_ptr<const core::TargetPatch> http,
      front::DecodeQueueTargets(whole, selection, draft.options->limits.compatibility));
  const auto targets = std::make_shared<core::TargetPatch>(*http);
  const std::shared_ptr<const core::TargetPatch> before = CopyTargets(draft.queue);
  std::tie(targets->service, targets->version, targets->instance) =
      std::tie(before->service, before->version, before->instance);
  draft.queue.settings.targets = targets;
  return {};
}

/// `sets` is the key of the setting; a synonym has another.
QueueSetting Synonym(std::string_view key, std::string_view form, std::string_view help,
                     std::string_view sets, Set set) {
  return {{key, OptionKind::kValue, form, help, std::move(set), {}}, sets};
}
QueueSetting Setting(std::string_view key, std::string_view form, std::string_view help, Set set) {
  return Synonym(key, form, help, key, std::move(set));
}
QueueSetting Ignored(std::string_view key, std::string_view form, std::string_view help,
                     std::string_view warning) {
  return {{key, OptionKind::kValue, form, help, nullptr, {}}, "", nullptr, warning};
}
/// A message of the API.
QueueSetting Map(std::string_view key, std::string_view help, std::string_view sets,
                 const google::protobuf::Descriptor* type, Set set) {
  return {{key, OptionKind::kValue, "MAP", help, std::move(set), {}}, sets, type};
}

QueueSetting SettingFor(const HeaderOption& option) {
  QueueSetting setting =
      Setting(option.key, option.form, option.help,
              [&option](QueueDraft& draft, std::string_view text) -> Status {
                SLUICE_ASSIGN_OR_RETURN(std::string value, ParseHeaderOption(option, text));
                draft.queue.options[&option] = std::move(value);
                return {};
              });
  if (option.kind == HeaderOption::Kind::kList) setting.kind = OptionKind::kList;
  return setting;
}

/// Reports the first option that contradicts `http_target` or the options before it.
void CheckHeaderOptions(const QueueDeclaration& queue,
                        const std::function<void(std::string_view key, std::string text)>& report) {
  const HeaderOptionValues in_target = ReadHeaderOptions(queue.header_overrides());
  HeaderOptionValues so_far = in_target;  // applied together, none of them replaces another
  // If they are invalid by themselves, the engine refuses them with the reason.
  const bool was_valid = core::ParseQueueOptions(queue.header_overrides()).ok();
  for (const auto& [option, value] : queue.options) {
    if (in_target.contains(option)) {
      return report(option->key,
                    fmt::format("is already set by {} at {}; remove one of the two", option->header,
                                queue.PositionOf(kHttpTarget).ToString()));
    }
    so_far[option] = value;
    const std::vector<core::Header> overrides = WithHeaderOptions({}, so_far);
    const Status status = core::ParseQueueOptions(overrides).status();
    if (was_valid && !status.ok()) return report(option->key, std::string(Message(status)));
  }
}

// CheckQueues checks rates and concurrency against `limits`, which may be set after this is read.
std::vector<QueueSetting> MakeSettings() {
  using namespace front::tasks_v2;
  constexpr Duration kZero = absl::ZeroDuration();
  std::vector<QueueSetting> settings = {
      Setting(kQueueNameKey, "Q or projects/P/locations/L/queues/Q",
              "Required, and unique in the file.", SetName),
      Setting("preset", "webhooks",
              "Settings for a common use, as with `sluice queues create --preset`. Other keys take "
              "precedence.",
              SetPreset),
      Setting(kRate, "RATE",
              "Rate limit: attempts per second including retries, or a rate such as 260/m.",
              Store(RateIn(kRateMin, kRateMax), &QueuePatch::max_dispatches_per_second)),
      Setting(kBurst, "N",
              "Number of attempts that can start at once after the queue has been idle. By "
              "default, Sluice derives it from the rate.",
              Store(IntegerIn(1, kInt32Max), &QueuePatch::max_burst_size)),
      Setting(kConcurrency, "N", "Concurrency limit: attempts in flight.",
              Store(IntegerIn(1, kInt32Max), &QueuePatch::max_concurrent_dispatches)),
      Setting(kAttempts, "N",
              "How many attempts a task gets, including the first. Use 0 or 1 for no retries, and "
              "-1 for no limit.",
              Store(ParseAttempts, &QueuePatch::max_attempts)),
      Setting(kRetryDuration, "DURATION",
              "Keep retrying until this long after the first attempt, even beyond max_attempts. "
              "With 0s, max_attempts alone decides.",
              Store(DurationIn(kZero, kForever), &QueuePatch::max_retry_duration)),
      Setting(kMinBackoff, "DURATION", "Backoff before the first retry.",
              Store(DurationIn(kZero, kForever), &QueuePatch::min_backoff)),
      Setting(kMaxBackoff, "DURATION", "Maximum backoff.",
              Store(DurationIn(kZero, kForever), &QueuePatch::max_backoff)),
      Setting(kDoublings, "N", "How many times the backoff doubles before it grows linearly.",
              Store(IntegerIn(0, kInt32Max), &QueuePatch::max_doublings)),
      Setting(kState, kQueueStates, "Whether the queue sends its tasks.",
              StoreIn(ParseState, &QueueDraft::queue, &QueueDeclaration::state)),
      Setting(kSampling, "NUMBER", "Fraction of attempts to log, from 0 to 1.",
              Store(DoubleIn(0, 1), &QueuePatch::log_sampling_ratio)),
      Setting("task_ttl", "DURATION",
              "How long a task may wait before it expires, from 10 days to 10 years. Raise it to "
              "schedule tasks more than 30 days ahead.",
              Store(DurationIn(10 * kDay, kForever), &QueuePatch::task_ttl)),
      Setting("tombstone_ttl", "DURATION",
              "How long a finished task's name stays reserved to prevent duplicates, from 1 hour "
              "to 9 days.",
              Store(DurationIn(absl::Hours(1), 9 * kDay), &QueuePatch::tombstone_ttl)),
      Map(kHttpTarget,
          "Overrides for the requests of the queue's HTTP tasks, as in the API. Omitted parts keep "
          "the task's values. Use it to replace the URL, method, headers or token of every task.",
          kHttpTarget, HttpTarget::descriptor(), SetHttpTarget),
      Map(kRouting, "Routing of the queue's App Engine tasks: service, version, instance.",
          kRouting, AppEngineRouting::descriptor(), SetRoutingOverride),
  };
  for (const HeaderOption& option : HeaderOptions()) settings.push_back(SettingFor(option));
  return settings;
}

std::vector<QueueSetting> MakeSynonyms() {
  return {
      Synonym("rate", "N/s, N/m, N/h, N/d", "The rate limit. 0/s pauses the queue.", kRate,
              Store(ParseRateOrZero, &QueuePatch::max_dispatches_per_second)),
      Synonym("bucket_size", "N", "`max_burst_size`. Setting it to 0 is like leaving it out.",
              kBurst, Store(IntegerIn(0, kInt32Max), &QueuePatch::max_burst_size)),
      Synonym("max_concurrent_requests", "N",
              "`max_concurrent_dispatches`. Setting it to 0 is like leaving it out.", kConcurrency,
              Store(IntegerIn(0, kInt32Max), &QueuePatch::max_concurrent_dispatches)),
      Synonym("retry_parameters.task_retry_limit", "N",
              "Number of retries after the first attempt, which is `max_attempts` minus one.",
              kAttempts, Store(ParseRetryLimit, &QueuePatch::max_attempts)),
      Synonym("retry_parameters.task_age_limit", "DURATION", "`max_retry_duration`.",
              kRetryDuration, Store(ParseAgeLimit, &QueuePatch::max_retry_duration)),
      Synonym("retry_parameters.min_backoff_seconds", "NUMBER", "`min_backoff`.", kMinBackoff,
              Store(ParseSeconds, &QueuePatch::min_backoff)),
      Synonym("retry_parameters.max_backoff_seconds", "NUMBER", "`max_backoff`.", kMaxBackoff,
              Store(ParseSeconds, &QueuePatch::max_backoff)),
      Synonym("retry_parameters.max_doublings", "N", "`max_doublings`.", kDoublings,
              Store(IntegerIn(0, kInt32Max), &QueuePatch::max_doublings)),
      Synonym("target", "SERVICE, VERSION.SERVICE", "`app_engine_routing_override`.", kRouting,
              SetTarget),
      Synonym("mode", "push", "Only push queues are supported.", "mode", SetMode),
      Synonym("type", "PUSH", "`mode`, as the API prints it.", "mode", SetMode),
      Synonym("stackdriver_logging_config.sampling_ratio", "NUMBER",
              "`log_sampling_ratio`, as the API prints it.", kSampling,
              Store(DoubleIn(0, 1), &QueuePatch::log_sampling_ratio)),
      Map("app_engine_http_queue.app_engine_routing_override",
          "`app_engine_routing_override`, as v2beta3 prints it.", kRouting,
          front::tasks_v2::AppEngineRouting::descriptor(), SetRoutingOverride),
      Ignored("acl", "LIST", "Ignored, with a warning.",
              "acl has no effect; to control access to queues, use the key \"access.bindings\""),
      Ignored("purge_time", "TIME", "Ignored: an output field of the API.", ""),
      Ignored("stats", "MAP", "Ignored: an output field of the API.", ""),
  };
}

}  // namespace

const std::vector<QueueSetting>& QueueSettings() {
  static const std::vector<QueueSetting> table = MakeSettings();
  return table;
}

const std::vector<QueueSetting>& QueueSynonyms() {
  static const std::vector<QueueSetting> table = MakeSynonyms();
  return table;
}

const QueueSetting* FindQueueSetting(std::string_view key) {
  const std::string snake_key = SnakeCase(key);
  const QueueSetting* const setting = FindRow(QueueSettings(), snake_key);
  return setting != nullptr ? setting : FindRow(QueueSynonyms(), snake_key);
}

bool IsQueueGroup(std::string_view key) {
  const std::string group = SnakeCase(key);
  return HasGroup(QueueSettings(), group) || HasGroup(QueueSynonyms(), group);
}

std::string_view StateName(core::QueueState state) {
  switch (state) {
    case core::QueueState::kRunning:
      return "RUNNING";
    case core::QueueState::kPaused:
      return "PAUSED";
    case core::QueueState::kDisabled:
      break;
  }
  return "DISABLED";
}

void FinishQueue(QueueDeclaration* queue,
                 const std::function<void(std::string_view key, std::string text)>& report) {
  QueuePatch& settings = queue->settings;
  if (settings.max_dispatches_per_second == 0) {  // queue.yaml's way to pause a queue
    if (queue->state == core::QueueState::kRunning) {
      report(kRate,
             "0 pauses the queue, but \"state\" is RUNNING; raise the rate or remove \"state\"");
    }
    settings.max_dispatches_per_second.reset();
    queue->state = core::QueueState::kPaused;
  }
  if (settings.max_burst_size == 0) settings.max_burst_size.reset();
  if (settings.max_concurrent_dispatches == 0) settings.max_concurrent_dispatches.reset();
  if (settings.min_backoff && settings.max_backoff &&
      *settings.min_backoff > *settings.max_backoff) {
    report(kMinBackoff,
           fmt::format("{} is above max_backoff {}", DurationText(*settings.min_backoff),
                       DurationText(*settings.max_backoff)));
  }
  CheckHeaderOptions(*queue, report);
  if (settings.targets == nullptr) return;
  const auto targets = core::MergeTargets("the queue", queue->name.location, {}, *settings.targets);
  if (targets.ok()) return;
  report(queue->positions.contains(kHttpTarget) ? kHttpTarget : kRouting,
         std::string(Message(targets.status())));
}

void AddPresetSettings(const QueuePreset& preset, QueueDeclaration* queue) {
  QueuePatch& settings = queue->settings;
  const Duration given_min = settings.min_backoff.value_or(absl::ZeroDuration());
  const Duration given_max = settings.max_backoff.value_or(absl::ZeroDuration());
  if (!settings.max_attempts) settings.max_attempts = preset.max_attempts;
  if (!settings.min_backoff) settings.min_backoff = preset.MinBackoffUpTo(given_max);
  if (!settings.max_backoff) settings.max_backoff = preset.MaxBackoffFrom(given_min);
  queue->options.merge(preset.OptionsToAdd(queue->header_overrides(), queue->options));
}

}  // namespace sluice::config
