// SPDX-License-Identifier: Apache-2.0
#include "sim/consumer/source_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string_view>

#include "sink_runner/options/option_parser.h"

namespace sluice::sim::consumers {
namespace {

// A dozen records of this size are more than the startup guard holds.
constexpr std::size_t kHugeRecordBytes = 3 << 20;

std::string TextOf(std::size_t number, const PlannedRecord& record, std::size_t padding) {
  if (record.flaw == Flaw::kNotJson) return fmt::format("{{{} is not JSON}}", number);
  return fmt::format(R"({{"{}":{},"key":"{}","secret":"{}","text":"{}{}"}})",
                     record.flaw == Flaw::kLacksField ? "other" : "id", number,
                     record.key.empty() ? "none" : record.key,
                     record.flaw == Flaw::kUnknownSecret ? "unknown" : "known",
                     record.flaw == Flaw::kRefused ? "refuse" : "", std::string(padding, 'x'));
}

bool HasVisibleFlaw(const PlannedRecord& record) {
  return record.flaw == Flaw::kNotJson || record.flaw == Flaw::kLacksField;
}

template <typename Enum, typename... Names>
std::string_view NameOf(Enum value, Names... names) {
  return std::array{std::string_view(names)...}.at(static_cast<std::size_t>(value));
}

}  // namespace

Scenario MakeSinkScenario(Random& random) {
  Scenario scenario;
  scenario.is_ordered = random.OneIn(2);
  scenario.is_exactly_once = random.OneIn(3);
  scenario.is_restricted = random.OneIn(4);
  scenario.latency_max = absl::Milliseconds(random.Pick(1, 5, 20));
  scenario.settings.messages_max = random.Pick(1000, 1000, 30);
  scenario.settings.lease = absl::Seconds(10);
  scenario.restarts = random.Pick(0, 1, 3);
  scenario.period = scenario.latency_max * random.Pick(5, 30, 200);
  return scenario;
}

SinkPlan MakeSinkPlan(const Scenario& scenario, Random& random) {
  using enum SinkPlan::Source;
  SinkPlan plan;
  plan.source = random.Pick(kFile, kPipe, kPipe, kPubSub, kPubSub);
  plan.is_exactly_once = random.OneIn(6);
  plan.policy = plan.is_exactly_once ? "fail"
                                     : random.Pick<const char*>("fail", "drop", "dead-letter-file",
                                                                "dead-letter-topic");
  plan.has_guard = plan.policy == "fail" || !random.OneIn(4);
  plan.has_checkpoints = plan.is_exactly_once || random.OneIn(2);
  plan.has_task_ids = random.OneIn(4);
  plan.has_task_keys = scenario.is_ordered || random.OneIn(2);
  plan.is_queue_ordered = random.OneIn(2);
  plan.has_batches = !random.OneIn(4);
  plan.counts_attempts = !random.OneIn(4);
  plan.in_flight_max = random.Pick(1000, 1000, 20, 2);

  const bool is_huge = plan.source == kFile && plan.keeps_dead_letters() && random.OneIn(150);
  const std::int64_t count = is_huge ? 12 : random.Between(1, random.Pick(8, 40, 40, 250));
  const std::uint64_t keys = random.Pick(1, 3, 1000);
  const std::uint64_t one_bad_in = random.Pick(1'000'000, 60, 10);
  const std::int64_t bad_at_first = random.Pick(0, 0, 0, 1, 3);
  for (std::int64_t i = 0; i < count; ++i) {
    PlannedRecord record;
    if (!random.OneIn(10)) record.key = fmt::format("k{}", random.Below(keys));
    if (i < bad_at_first || random.OneIn(one_bad_in)) {
      record.flaw = random.Pick(Flaw::kNotJson, Flaw::kLacksField);
      // With exactly-once, a refused task needs an operator's recovery.
      if (!plan.is_exactly_once && random.OneIn(2))
        record.flaw = random.Pick(Flaw::kRefused, Flaw::kUnknownSecret);
    }
    record.text = TextOf(plan.records.size(), record, is_huge ? kHugeRecordBytes : 0);
    plan.records.push_back(std::move(record));
  }
  return plan;
}

RunPlan MakeRunPlan(const SinkPlan& plan, const Scenario& scenario, Random& random) {
  using Mistake = RunPlan::Mistake;
  using Signal = RunPlan::Signal;
  using Trouble = RunPlan::Trouble;
  RunPlan run;
  if (random.OneIn(4)) {
    run.mistake = plan.is_exactly_once
                      ? Mistake::kInTemplate
                      : random.Pick(Mistake::kInTemplate, Mistake::kInServiceAccount);
  }
  run.signal = random.Pick(Signal::kNone, Signal::kNone, Signal::kStop, Signal::kStop,
                           plan.source == SinkPlan::Source::kPipe ? Signal::kStop : Signal::kKill);
  run.signal_after = random.UpTo(scenario.period);
  run.stops_writer = random.OneIn(2);
  if (random.OneIn(3)) {
    run.trouble = random.Pick(Trouble::kShortOutage, Trouble::kLongOutage, Trouble::kDenial,
                              Trouble::kLostResponses);
  }
  run.trouble_after = random.UpTo(scenario.period);
  return run;
}

sink_runner::RunnerOptions OptionsOf(const SinkPlan& plan, const RunPlan& run,
                                     const std::string& path) {
  const bool is_subscription = plan.source == SinkPlan::Source::kPubSub;
  sink_runner::GivenOptions given = {
      {"from", is_subscription ? fmt::format("pubsub:{}", kSubscription) : path},
      {"queue", "projects/sim/locations/sim/queues/work"},
      {"endpoint", "sim.invalid:1"},
      {"http.url", run.mistake == RunPlan::Mistake::kInTemplate ? "http://sim.invalid/${idd}"
                                                                : "http://sim.invalid/${id}"},
      {"http.headers.Sluice-Sign", "${secret}"},
      {"on-failure", plan.policy},
      {"sink.in-flight.max-tasks", std::to_string(plan.in_flight_max)}};
  const auto add_if = [&given](bool is_given, std::string_view key, std::string_view value) {
    if (is_given) given.emplace_back(key, value);
  };
  add_if(!is_subscription, "format", "json");
  add_if(!plan.has_guard, "sink.startup-guard", "false");
  add_if(plan.has_task_keys, "http.headers.Sluice-Key", "${key}");
  add_if(plan.has_task_ids, "task-id", "${id}");
  add_if(plan.policy == "dead-letter-file", "dead-letter-file", kDeadLetterPath);
  add_if(plan.policy == "dead-letter-topic", "dead-letter-topic", "projects/sim/topics/failed");
  add_if(plan.has_checkpoints, "checkpoint-dir", kCheckpointPath);
  add_if(plan.is_exactly_once, "sink.delivery-guarantee", "exactly-once");
  add_if(plan.is_exactly_once, "sink.staged.verify-queue-retention", "false");
  return sink_runner::ParseOptions(given).value();
}

bool SinkPlan::has_visible_flaw() const { return std::ranges::any_of(records, HasVisibleFlaw); }

void SinkPlan::CorrectVisibleFlaws() {
  for (std::size_t number = 0; number < records.size(); ++number) {
    PlannedRecord& record = records[number];
    if (!HasVisibleFlaw(record)) continue;
    record.flaw = Flaw::kNone;
    record.text = TextOf(number, record, 0);
  }
}

std::string SinkPlan::ToString() const {
  return fmt::format(
      "{} records from a {}, on-failure {}, {} in flight{}{}{}{}{}{}{}{}", records.size(),
      NameOf(source, "file", "pipe", "subscription"), policy, in_flight_max,
      has_guard ? "" : ", no guard", has_checkpoints ? ", checkpoints" : "",
      is_exactly_once ? ", exactly-once" : "", has_task_ids ? ", task ids" : "",
      has_task_keys ? ", task keys" : "", is_queue_ordered ? ", ordered queue" : "",
      has_batches ? "" : ", no batches", counts_attempts ? ", counted attempts" : "");
}

std::string RunPlan::ToString() const {
  return fmt::format(
      "{} options, {} after {}, {} after {}", NameOf(mistake, "right", "mistyped", "refused"),
      NameOf(signal, "no signal", "stop", "kill"), absl::FormatDuration(signal_after),
      NameOf(trouble, "no trouble", "short outage", "long outage", "denial", "lost responses"),
      absl::FormatDuration(trouble_after));
}

}  // namespace sluice::sim::consumers
