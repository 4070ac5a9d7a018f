// SPDX-License-Identifier: Apache-2.0

// sluice_consumer_sim: simulates consumers against the server's messaging core. Options:
// seed_runner.h.

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "sim/consumer/checker.h"
#include "sim/consumer/process.h"
#include "sim/consumer/service.h"
#include "sim/consumer/world.h"
#include "sim/seed_runner.h"

namespace sluice::sim::consumers {
namespace {

struct RunReport {
  std::vector<std::string> failures;
  std::uint64_t trace_hash = 0;
  std::uint64_t messages = 0;
  std::uint64_t runs = 0;
  std::uint64_t dead_letters = 0;
  std::uint64_t processes = 0;
  std::uint64_t streams = 0;
};

Scenario MakeScenarioWithOutage(Random& random) {
  Scenario scenario = MakeScenario(random);
  AddOutage(random, &scenario);
  return scenario;
}

/// Publishes the messages of a scenario, restarts and disturbs its consumers, and retries or
/// removes failed messages, until the subscription is empty.
class Operator {
 public:
  Operator(std::uint64_t seed, Sabotage sabotage, bool is_verbose)
      : world_(seed, sabotage, is_verbose, seed % 4 == 3 ? MakeScenarioWithOutage : MakeScenario) {}

  RunReport Run() {
    world_.Trace("{}", scenario_.ToString());
    // Consumers with enough permissions add the dead letter topic and the policy.
    service_.CreateResources(/*has_dead_letters=*/scenario_.is_restricted);
    // A paused consumer keeps its failed messages, and a fault can repeat a run.
    if (scenario_.offers_nack_delays && !scenario_.has_circuit_breaker && scenario_.faults == 0)
      checker_.set_on_backoff(std::bind_front(&Operator::PlanChange, this));
    for (int i = 0; i < scenario_.consumers; ++i) Start();
    for (std::size_t i = 0; i < scenario_.messages.size(); ++i) {
      world_.At(World::kStart + scenario_.messages[i].published_after,
                [this, i] { service_.Publish(i); });
    }
    for (int i = 0; i < scenario_.restarts; ++i) world_.At(SomeTime(), [this] { Restart(); });
    for (int i = 0; i < scenario_.faults; ++i) world_.At(SomeTime(), [this] { Disturb(); });
    world_.RunFor(std::max(scenario_.period, scenario_.messages.back().published_after) + kStep);
    while (service_.Stats().backlog > 0 && world_.now() < World::kStart + kRunMax)
      world_.RunFor(kStep);
    if (service_.Stats().backlog > 0) checker_.Fail("the backlog was not drained");
    End();
    checker_.CheckEnd();
    return {checker_.failures(),     world_.trace_hash, scenario_.messages.size(), checker_.runs(),
            checker_.dead_letters(), processes_.size(), service_.streams()};
  }

 private:
  static constexpr Duration kStep = absl::Seconds(20);
  /// By then, a failure has reached the service.
  static constexpr Duration kNackTimeMax = absl::Seconds(5);
  static constexpr Duration kRunMax = absl::Hours(24);

  Time SomeTime() { return World::kStart + world_.random.UpTo(scenario_.period); }
  void Start() {
    if (has_ended_) return;
    processes_.emplace_back(&world_, &service_, &checker_, static_cast<int>(processes_.size()));
  }

  /// Null while all are stopping.
  Process* SomeProcess() {
    std::vector<Process*> running;
    for (Process& each : processes_) {
      if (!each.is_stopping()) running.push_back(&each);
    }
    return running.empty() ? nullptr : running[world_.random.Below(running.size())];
  }

  void Restart() {
    if (has_ended_) return;
    Process* const process = SomeProcess();
    if (process == nullptr) {
      return world_.At(world_.now() + world_.random.UpTo(scenario_.drain), [this] { Restart(); });
    }
    if (world_.random.OneIn(3)) {  // a rolling restart
      process->Stop([] {});
      return Start();
    }
    process->Stop([this] { Start(); });
  }

  void PlanChange(std::size_t message, Duration backoff) {
    using enum Service::Change;
    if (backoff < 2 * kNackTimeMax || world_.random.OneIn(2)) return;
    world_.At(world_.now() + kNackTimeMax + world_.random.UpTo(backoff / 4), [this, message] {
      if (!has_ended_) checker_.Operate(message, world_.random.Pick(kRetry, kSetAside, kDelete));
    });
  }

  void Disturb() {
    Process* const process = SomeProcess();
    if (process == nullptr) return;
    const Duration span = world_.random.UpTo(scenario_.settings.lease * 5 / 2);
    switch (world_.random.Below(4)) {
      case 0:
        world_.Trace("operator: a crash");
        checker_.OnFault(1);
        process->Crash();
        return Start();
      case 1:
        // One attempt when its lease expires, and one for a redelivery behind such a message.
        world_.Trace("operator: an outage of {}", absl::FormatDuration(span));
        checker_.OnFault(2);
        return process->CutOff(span);
      default:
        // The stream stays open, so the service keeps delivering to it.
        world_.Trace("operator: a suspension of {}", absl::FormatDuration(span));
        checker_.OnFault(2 + static_cast<int>(span / scenario_.settings.lease));
        return process->Suspend(span);
    }
  }

  void End() {
    has_ended_ = true;
    while (Process* const process = SomeProcess()) process->Stop([] {});
    service_.End();
    world_.RunFor(absl::Hours(1));
  }

  World world_;
  const Scenario& scenario_ = world_.scenario;
  Service service_{&world_};
  Checker checker_{&world_, &service_};
  std::deque<Process> processes_;
  bool has_ended_ = false;
};

struct ConsumerSimulation {
  struct Options {
    bool is_verbose = false;
    Sabotage sabotage = Sabotage::kNone;
  };
  using Report = RunReport;
  static constexpr const char* kProgram = "sluice_consumer_sim";
  static constexpr const char* kAbout = "Runs consumers in a deterministic simulation.";

  static std::map<std::string, Sabotage> Rules() {
    return {{"hoard", Sabotage::kHoard},
            {"skip-drain", Sabotage::kSkipDrain},
            {"no-dead-letter-subscription", Sabotage::kNoDeadLetterSubscription},
            {"ignore-key", Sabotage::kIgnoreKey},
            {"ignore-expiry", Sabotage::kIgnoreExpiry},
            {"hold-backoff", Sabotage::kHoldBackoff}};
  }
  static Report Run(std::uint64_t seed, const Options& options) {
    return Operator(seed, options.sabotage, options.is_verbose).Run();
  }
  static void Add(const Report& report, Report* total) {
    total->messages += report.messages;
    total->runs += report.runs;
    total->dead_letters += report.dead_letters;
    total->processes += report.processes;
    total->streams += report.streams;
  }
  static std::string Summary(const Report& total) {
    return fmt::format("{} messages, {} runs, {} dead letters, {} processes, {} streams",
                       total.messages, total.runs, total.dead_letters, total.processes,
                       total.streams);
  }
};

}  // namespace
}  // namespace sluice::sim::consumers

int main(int argc, char** argv) {
  return sluice::sim::SeedRunner<sluice::sim::consumers::ConsumerSimulation>().Main(argc, argv);
}
