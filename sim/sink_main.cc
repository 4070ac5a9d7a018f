// SPDX-License-Identifier: Apache-2.0

// sluice_sink_sim: simulates the sink against a model of the task service. Options: seed_runner.h.

#include "sim/seed_runner.h"
#include "sim/sink_simulation.h"

namespace {

struct SinkSimulation {
  using Options = sluice::sim::SinkSimulationOptions;
  using Report = sluice::sim::SinkSimulationReport;
  static constexpr const char* kProgram = "sluice_sink_sim";
  static constexpr const char* kAbout = "Runs the sink in a deterministic simulation.";

  static std::map<std::string, sluice::sim::SinkSabotage> Rules() {
    return {{"ignore-deadline", sluice::sim::SinkSabotage::kIgnoreDeadline},
            {"rename-on-retry", sluice::sim::SinkSabotage::kRenameOnRetry},
            {"commit-before-durable", sluice::sim::SinkSabotage::kCommitBeforeDurable},
            {"forget-pending", sluice::sim::SinkSabotage::kForgetPending},
            {"skip-flush", sluice::sim::SinkSabotage::kSkipFlush},
            {"ignore-order", sluice::sim::SinkSabotage::kIgnoreOrder},
            {"continue-batch", sluice::sim::SinkSabotage::kContinueBatch},
            {"forget-request-id", sluice::sim::SinkSabotage::kForgetRequestId}};
  }
  static Report Run(std::uint64_t seed, const Options& options) {
    return sluice::sim::RunSinkSimulation(seed, options);
  }
  static void Add(const Report& report, Report* total) {
    total->records += report.records;
    total->calls += report.calls;
    total->batches += report.batches;
    total->deduplicated += report.deduplicated;
    total->lost_responses += report.lost_responses;
    total->crashes += report.crashes;
    total->expired += report.expired;
  }
  static std::string Summary(const Report& total) {
    return fmt::format(
        "{} records, {} calls, {} batches, {} deduplicated, {} answers lost, {} restarts, "
        "{} envelopes expired",
        total.records, total.calls, total.batches, total.deduplicated, total.lost_responses,
        total.crashes, total.expired);
  }
};

}  // namespace

int main(int argc, char** argv) {
  return sluice::sim::SeedRunner<SinkSimulation>().Main(argc, argv);
}
