// SPDX-License-Identifier: Apache-2.0
// sluice_source_sim: runs the main loop and the Pub/Sub source of `sluice sink` against the
// server's messaging core. The sink is started with wrong options, stopped and killed, and finally
// runs until the subscription is empty. The options are in seed_runner.h.
//
//   - Each message becomes a task, or can be read from the dead letter topic.
//   - A message loses delivery attempts only when it was tried, or when a sink was killed.
//   - Without kills, no message becomes a task twice.

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "runner/host.h"
#include "runner/subscription_source.h"
#include "sim/consumer/source_client.h"
#include "sim/seed_runner.h"

namespace sluice::sim::consumers {
namespace {

struct MessageFate {
  int tries = 0;
  int tasks = 0;
};

/// Creates one task at a time, or refuses every record.
class SimulatedWriter final : public runner::SinkPort {
 public:
  SimulatedWriter(const Host* host, std::vector<MessageFate>* fates, bool is_misconfigured)
      : host_(*host), fates_(*fates), is_misconfigured_(is_misconfigured) {}

  Status Write(runner::Record record) override {
    World& world = host_.world();
    const std::size_t number = std::stoul(record.text);
    world.Trace("p{}: tries m{}", host_.id(), number);
    ++fates_.at(number).tries;
    world.RunFor(world.scenario.messages.at(number).duration);
    if (is_misconfigured_ || host_.is_dead()) return InvalidArgument("no task was created");
    ++fates_.at(number).tasks;
    has_task_ = true;
    return {};
  }
  [[nodiscard]] bool has_refused_record() const override { return true; }
  [[nodiscard]] bool has_task() const override { return has_task_; }
  Status Poll() override { return {}; }
  Status Flush(bool /*is_end_of_input*/) override { return {}; }
  [[nodiscard]] const Status& refusal() const override { return no_refusal_; }
  std::vector<runner::SourcePosition> TakeRefused() override { return {}; }
  StatusOr<std::unique_ptr<runner::Batch>> TakeBatch() override {
    return std::unique_ptr<runner::Batch>();
  }
  StatusOr<std::unique_ptr<runner::Batch>> Decode(std::string_view /*bytes*/) override {
    return Internal("this writer has no batches");
  }
  Status Commit(const runner::Batch& /*batch*/) override {
    return Internal("this writer has no batches");
  }
  Status Close() override { return {}; }
  [[nodiscard]] runner::BatchFill fill() const override { return {}; }

 private:
  const Host& host_;
  std::vector<MessageFate>& fates_;
  const bool is_misconfigured_;
  const Status no_refusal_;
  bool has_task_ = false;
};

struct SourceReport {
  std::vector<std::string> failures;
  std::uint64_t trace_hash = 0;
  std::uint64_t messages = 0;
  std::uint64_t starts = 0;
};

class SinkOperator {
 public:
  SinkOperator(std::uint64_t seed, Sabotage sabotage, bool is_verbose)
      : world_(seed, sabotage, is_verbose) {}

  SourceReport Run() {
    world_.Trace("{}", scenario_.ToString());
    for (std::size_t i = 0; i < fates_.size(); ++i) service_.Publish(i);
    for (int i = 0; i < scenario_.restarts; ++i) {
      const bool is_killed = kills_ < scenario_.faults && world_.random.OneIn(3);
      RunSink(is_killed ? Plan::kKilled : world_.random.Pick(Plan::kMisconfigured, Plan::kStopped));
    }
    RunSink(Plan::kUntilEmpty);
    const auto dead_letters = service_.PullAll(kDeadLetterSubscription);
    for (std::size_t i = 0; i < fates_.size(); ++i) {
      if (dead_letters.contains(i)) CheckLostAttempts(i, kAttemptsMax);
      if (fates_[i].tasks == 0 && !dead_letters.contains(i)) Fail(i, "is lost");
      if (fates_[i].tasks > 1 + kills_) Fail(i, "has become a task twice");
    }
    return {failures_, world_.trace_hash, fates_.size(), machines_.size()};
  }

 private:
  enum class Plan : std::uint8_t { kMisconfigured, kStopped, kKilled, kUntilEmpty };

  void RunSink(Plan plan) {
    SinkMachine& machine = machines_.emplace_back(&world_, static_cast<int>(machines_.size()));
    runner::SubscriptionSource source(
        {.subscriber = {.subscription = kSubscription,
                        .lease = scenario_.settings.lease,
                        .held_max = absl::InfiniteDuration(),
                        .messages_max = scenario_.settings.messages_max},
         .stops_when_empty = true},
        std::make_unique<SourceClient>(
            &machine, &service_, subscription_, [this](const gcp::Delivery& each) {
              CheckLostAttempts(NumberOf(each.message), each.attempt - 1);
            }));
    SimulatedWriter writer(&machine.host, &fates_, plan == Plan::kMisconfigured);
    const auto sink = std::make_shared<runner::Host>(runner::HostParts{
        .source = &source, .sink = &writer, .now = [this] { return world_.Monotonic(); }});
    const bool is_interrupted = plan == Plan::kStopped || plan == Plan::kKilled;
    const Duration run_time =
        is_interrupted ? world_.random.UpTo(scenario_.period / 4) : absl::Hours(24);
    world_.At(world_.now() + run_time, [this, plan, &machine, running = std::weak_ptr(sink)] {
      if (running.expired()) return;
      world_.Trace("operator: {} p{}", plan == Plan::kKilled ? "kills" : "stops",
                   machine.host.id());
      if (plan != Plan::kKilled) return running.lock()->Stop();
      ++kills_;
      machine.host.Kill();
      machine.connection->Break();
    });
    const Status status = sink->Run();
    world_.Trace("p{}: ends with {}", machine.host.id(), status.ToString());
    if (!status.ok() && (plan == Plan::kStopped || plan == Plan::kUntilEmpty))
      failures_.push_back(status.ToString());
  }

  void CheckLostAttempts(std::size_t message, int lost) {
    if (lost > fates_.at(message).tries + kills_)
      Fail(message, "has lost attempts without being tried");
  }

  void Fail(std::size_t message, std::string_view what) {
    if (failures_.empty()) failures_.push_back(fmt::format("m{} {}", message, what));
  }

  World world_;
  const Scenario& scenario_ = world_.scenario;
  Service service_{&world_};
  const pubsub::Subscription subscription_ = service_.CreateResources(/*has_dead_letters=*/true);
  std::vector<MessageFate> fates_{scenario_.messages.size()};
  std::deque<SinkMachine> machines_;
  int kills_ = 0;
  std::vector<std::string> failures_;
};

struct SourceSimulation {
  struct Options {
    bool is_verbose = false;
    Sabotage sabotage = Sabotage::kNone;
  };
  using Report = SourceReport;
  static constexpr const char* kProgram = "sluice_source_sim";
  static constexpr const char* kAbout =
      "Runs the sink's Pub/Sub source in a deterministic simulation.";

  static std::map<std::string, Sabotage> Rules() {
    return {{"hoard", Sabotage::kHoard}, {"skip-drain", Sabotage::kSkipDrain}};
  }
  static Report Run(std::uint64_t seed, const Options& options) {
    return SinkOperator(seed, options.sabotage, options.is_verbose).Run();
  }
  static void Add(const Report& report, Report* total) {
    total->messages += report.messages;
    total->starts += report.starts;
  }
  static std::string Summary(const Report& total) {
    return fmt::format("{} messages, {} starts", total.messages, total.starts);
  }
};

}  // namespace
}  // namespace sluice::sim::consumers

int main(int argc, char** argv) {
  return sluice::sim::SeedRunner<sluice::sim::consumers::SourceSimulation>().Main(argc, argv);
}
