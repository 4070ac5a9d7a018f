// SPDX-License-Identifier: Apache-2.0

// sluice_isolation_sim: checks that healthy receivers keep their service beside others, and that
// no queue stands still. Each seed draws one world of tasks, one of pushes, and one of long
// outages. Options: those of seed_runner.h.

#include <algorithm>
#include <map>
#include <string>

#include "base/split_mix.h"
#include "sim/isolation/properties.h"
#include "sim/seed_runner.h"

namespace sluice::sim::isolation {
namespace {

struct Simulation {
  struct Options {
    bool is_verbose = false;
    Sabotage sabotage = Sabotage::kNone;
  };
  using Report = isolation::Report;
  static constexpr const char* kProgram = "sluice_isolation_sim";
  static constexpr const char* kAbout = "Checks the isolation of receivers from each other.";

  static const std::map<std::string, Sabotage>& Rules() {
    static const std::map<std::string, Sabotage> rules = {
        {"ignore-keys", Sabotage::kIgnoreKeys},
        {"blame-receiver", Sabotage::kBlameReceiver},
        {"hide-overload", Sabotage::kHideOverload},
        {"halve-slots", Sabotage::kHalveSlots},
        {"replay-as-create", Sabotage::kReplayAsCreate},
        {"double-bytes", Sabotage::kDoubleBytes},
        {"hide-failures", Sabotage::kHideFailures},
        {"oversleep", Sabotage::kOversleep}};
    return rules;
  }

  static Report Run(std::uint64_t seed, const Options& options) {
    Random random(seed);
    Report report;
    for (const bool is_push : {false, true}) {
      const World world = DrawWorld(random, is_push);
      if (options.is_verbose) fmt::print("{}", Describe(world));
      const Record full = isolation::Run(world, false, options.sabotage, options.is_verbose);
      const bool is_compared = std::ranges::any_of(world.receivers, [](const Receiver& each) {
        return each.role == Role::kHealthy || each.role == Role::kHasBadItems;
      });
      CheckProperties(world, full,
                      is_compared ? isolation::Run(world, true, options.sabotage, false) : full,
                      &report);
      report.counts["attempts"] += full.attempts;
      report.counts["errors of healthy receivers"] += full.errors;
      report.counts["lost requests"] += full.lost;
      for (const ReceiverRecord& receiver : full.receivers) {
        for (const Item& item : receiver.items)
          report.trace_hash = SplitMix(report.trace_hash + item.rank);
      }
    }
    const World outages = DrawOutages(random);
    if (options.is_verbose) fmt::print("{}", Describe(outages));
    const Record health = isolation::Run(outages, false, options.sabotage, options.is_verbose);
    report.counts["failing keys"] += health.failing_keys;
    if (!health.wrong_health.empty()) report.failures.push_back("health: " + health.wrong_health);
    if (!health.standstill.empty()) report.failures.push_back("progress: " + health.standstill);
    return report;
  }

  static void Add(const Report& report, Report* total) {
    for (const auto& [name, count] : report.counts) total->counts[name] += count;
  }

  static std::string Summary(const Report& total) {
    std::string summary = "checked";
    for (const auto& [name, count] : total.counts) summary += fmt::format(" {}: {};", name, count);
    summary.pop_back();
    return summary;
  }
};

}  // namespace
}  // namespace sluice::sim::isolation

int main(int argc, char** argv) {
  return sluice::sim::SeedRunner<sluice::sim::isolation::Simulation>().Main(argc, argv);
}
