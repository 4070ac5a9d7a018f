// SPDX-License-Identifier: Apache-2.0
// sluice_source_sim: runs the real code of `sluice sink` on a file, a pipe, or a subscription of
// the server's messaging core. The sink is started with wrong options, meets bad records and
// outages, and is stopped and killed. Except on a pipe, its operator then runs it until nothing is
// left. source_checker.h lists what must hold, and seed_runner.h has the options.

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <sstream>
#include <string>
#include <vector>

#include "env/sim/file_system.h"
#include "sim/consumer/source_checker.h"
#include "sim/consumer/source_client.h"
#include "sim/consumer/source_inputs.h"
#include "sim/consumer/source_tasks.h"
#include "sim/seed_runner.h"
#include "sink_runner/run/input_check.h"
#include "sink_runner/run/run_loop.h"
#include "sink_runner/run/task_sink.h"
#include "sink_runner/sources/file_source.h"
#include "sink_runner/sources/subscription_source.h"

namespace sluice::sim::consumers {
namespace {

// Enough to use up the attempts of a bad message.
constexpr int kRepeatsMax = kAttemptsMax + 1;

struct SourceReport {
  std::vector<std::string> failures;
  std::uint64_t trace_hash = 0;
  std::uint64_t records = 0;
  std::uint64_t starts = 0;
};

class SinkOperator {
 public:
  SinkOperator(std::uint64_t seed, Sabotage sabotage, bool is_verbose)
      : world_(seed, sabotage, is_verbose, MakeSinkScenario), is_verbose_(is_verbose) {}

  SourceReport Run() {
    world_.Trace("{}; {}", plan_.ToString(), scenario_.ToString());
    SLUICE_CHECK(files_->CreateDirectory("/sink").ok() && files_->SyncDirectory("/").ok(),
                 "the disk works");
    files_->SetHook([this](env::SimOperation operation, const std::string& /*path*/) {
      if (operation == env::SimOperation::kSyncData) world_.RunFor(absl::Milliseconds(1));
    });
    if (plan_.source == SinkPlan::Source::kPipe) {
      RunSink(MakeRunPlan(plan_, scenario_, world_.random));
    } else {
      RunUntilNothingIsLeft();
    }
    return {checker_.failures(), world_.trace_hash, plan_.records.size(), machines_.size()};
  }

 private:
  void RunUntilNothingIsLeft() {
    if (plan_.source == SinkPlan::Source::kPubSub) {
      subscription_ = service_.CreateResources(plan_.counts_attempts);
      for (const PlannedRecord& record : plan_.records) service_.Publish(record.text, record.key);
    }
    for (int i = 0; i < scenario_.restarts; ++i) {
      RunSink(MakeRunPlan(plan_, scenario_, world_.random));
    }
    const bool repeats = plan_.source == SinkPlan::Source::kPubSub && plan_.counts_attempts;
    bool is_done = false;
    for (int i = 0; i < (repeats ? kRepeatsMax : 1) && !is_done; ++i) is_done = RunSink({});
    if (!is_done && plan_.starts_over() && plan_.policy == "fail" && plan_.has_visible_flaw()) {
      world_.Trace("operator: corrects the file");
      plan_.CorrectVisibleFlaws();
      input_.WriteFile();
      is_done = RunSink({});
    }
    if (!is_done) {  // The operator follows the manual to get past the bad records.
      tasks_.AddSecret();
      plan_.policy = "dead-letter-file";
      plan_.has_guard = plan_.is_exactly_once = false;
      if (!RunSink({})) checker_.Fail("the last run has failed");
    }
    checker_.CheckAllDone(service_.PullAll(kDeadLetterSubscription));
  }

  /// Returns whether the run has succeeded.
  bool RunSink(const RunPlan& run) {
    SinkMachine& machine = machines_.emplace_back(&world_, static_cast<int>(machines_.size()));
    world_.Trace("operator: starts p{} with {}", machine.host.id(), run.ToString());
    checker_.OnStart(run);
    is_stopped_ = false;
    const auto is_running = std::make_shared<bool>(true);
    world_.At(world_.now() + run.signal_after, [this, run, &machine, is_running] {
      if (*is_running && run.signal != RunPlan::Signal::kNone) Signal(run, machine);
    });
    world_.At(world_.now() + run.trouble_after, [this, run, is_running] {
      if (*is_running && run.trouble != RunPlan::Trouble::kNone) tasks_.BeginTrouble();
    });
    RunEnd end = RunProcess(run, machine);
    *is_running = false;
    world_.Trace("p{}: ends with {}", machine.host.id(),
                 absl::StatusCodeToString(end.status.code()));
    if (is_verbose_) fmt::print("{}\n", Message(end.status));
    input_.Describe(&end);
    files_->Crash();  // Whatever the run relies on must be durable by now.
    ReadDeadLetterFile();
    checker_.OnEnd(end);
    world_.RunFor(2 * scenario_.latency_max);  // for the calls that are still on their way
    return end.status.ok();
  }

  RunEnd RunProcess(const RunPlan& run, SinkMachine& machine) {
    const sink_runner::RunnerOptions options = OptionsOf(plan_, run, input_.path());
    const sink_runner::SinkEnvironment environment = tasks_.Connect(&machine.host, run, files_);
    const auto warn = [this, &machine](std::string_view line) {
      if (is_verbose_) fmt::print("{}\n", line);
      if (!machine.host.is_dead()) checker_.OnLog(line);
    };
    const auto source =
        Observe(MakeSource(options, environment, machine), &machine.host, &checker_);
    auto checkpoints = sink_runner::CheckpointStore::Open(*files_, kCheckpointPath);
    if (!checkpoints.ok()) return {checkpoints.status()};
    sink::MetricRegistry metrics;
    sink_runner::RunState state(sink_runner::RulesOf(options).value());
    const auto sink = sink_runner::MakeTaskSink(options, &state, environment, &metrics, warn);
    if (!sink.ok()) return {sink.status()};
    if (sink_runner::ChecksInputFirst(options) && world_.sabotage != Sabotage::kSkipInputCheck) {
      const Status checked = sink_runner::CheckInputOfRun(options, warn, [](const auto&...) {});
      if (!checked.ok()) return {checked};
    }
    sink_runner::RunLoop loop(
        {.state = &state,
         .source = source.get(),
         .sink = sink->get(),
         .checkpoints = plan_.has_checkpoints ? &*checkpoints : nullptr,
         .job = "job",
         .interval = std::chrono::milliseconds(world_.random.Pick(20, 1000, 10'000)),
         .now = [this] { return world_.Monotonic(); },
         .on_poll =
             [&] {
               state.Verify();
               if (is_stopped_) loop.Stop();
             },
         .warn = warn,
         .commit_launch = std::launch::deferred});
    const Status status = loop.Run();
    return {.status = status, .dies_of_signal = loop.stats().has_abandoned_records};
  }

  std::unique_ptr<sink_runner::RecordSource> MakeSource(
      const sink_runner::RunnerOptions& options, const sink_runner::SinkEnvironment& environment,
      SinkMachine& machine) {
    if (plan_.source != SinkPlan::Source::kPubSub)
      return sink_runner::FileSource::Make(options.from, options.input, nullptr, environment.clock)
          .value();
    return std::make_unique<sink_runner::SubscriptionSource>(
        sink_runner::SubscriptionSourceOptions{
            .subscriber = {.subscription = kSubscription,
                           .lease = scenario_.settings.lease,
                           .held_max = absl::InfiniteDuration(),
                           .messages_max = scenario_.settings.messages_max},
            .stops_when_empty = true,
            .holds_failures = plan_.has_guard && plan_.policy != "fail"},
        std::make_unique<SourceClient>(&machine, &service_, subscription_,
                                       [this](const gcp::Delivery& each) {
                                         checker_.OnDelivery(NumberOf(each.message), each.attempt);
                                       }));
  }

  void Signal(const RunPlan& run, SinkMachine& machine) {
    world_.Trace("operator: signals p{}", machine.host.id());
    checker_.OnSignal();
    if (run.signal == RunPlan::Signal::kStop) {
      is_stopped_ = true;
      if (run.stops_writer) input_.StopWriter();
      return;
    }
    machine.host.Kill();
    if (machine.connection) machine.connection->Break();
    files_->StopAfter(1);
  }

  void ReadDeadLetterFile() {
    std::istringstream text(env::ReadFile(*files_, kDeadLetterPath, 1 << 30).value_or(""));
    for (std::string line; std::getline(text, line);) {
      const auto letter = nlohmann::json::parse(line, nullptr, /*allow_exceptions=*/false);
      if (letter.is_object()) checker_.OnDeadLetterAt(letter.value("place", ""));
    }
  }

  World world_;
  const bool is_verbose_;
  const Scenario& scenario_ = world_.scenario;
  SinkPlan plan_ = MakeSinkPlan(scenario_, world_.random);
  SinkChecker checker_{&world_, &plan_};
  SimulatedInput input_{&world_, &plan_};
  Service service_{&world_};
  pubsub::Subscription subscription_;
  TaskService tasks_{&world_, &plan_, &checker_};
  const std::shared_ptr<env::SimFileSystem> files_ =
      std::make_shared<env::SimFileSystem>(world_.random.Bits());
  std::deque<SinkMachine> machines_;
  bool is_stopped_ = false;
};

struct SourceSimulation {
  struct Options {
    bool is_verbose = false;
    Sabotage sabotage = Sabotage::kNone;
  };
  using Report = SourceReport;
  static constexpr const char* kProgram = "sluice_source_sim";
  static constexpr const char* kAbout = "Runs `sluice sink` in a deterministic simulation.";

  static std::map<std::string, Sabotage> Rules() {
    return {{"hoard", Sabotage::kHoard},
            {"skip-drain", Sabotage::kSkipDrain},
            {"skip-input-check", Sabotage::kSkipInputCheck}};
  }
  static Report Run(std::uint64_t seed, const Options& options) {
    return SinkOperator(seed, options.sabotage, options.is_verbose).Run();
  }
  static void Add(const Report& report, Report* total) {
    total->records += report.records;
    total->starts += report.starts;
  }
  static std::string Summary(const Report& total) {
    return fmt::format("{} records, {} starts", total.records, total.starts);
  }
};

}  // namespace
}  // namespace sluice::sim::consumers

int main(int argc, char** argv) {
  return sluice::sim::SeedRunner<sluice::sim::consumers::SourceSimulation>().Main(argc, argv);
}
