// SPDX-License-Identifier: Apache-2.0

// sluice_backlog_sim: simulates Google's subscribers before a backlog (run.h). Options: those of
// seed_runner.h.

#include <fmt/format.h>

#include <cstdint>
#include <map>
#include <string>

#include "sim/backlog/run.h"
#include "sim/seed_runner.h"

namespace sluice::sim::backlog {
namespace {

struct BacklogSimulation {
  using Options = RunOptions;
  using Report = RunReport;
  static constexpr const char* kProgram = "sluice_backlog_sim";
  static constexpr const char* kAbout = "Runs models of Google's subscribers against a backlog.";

  static const std::map<std::string, Sabotage>& Rules() {
    static const std::map<std::string, Sabotage> all = {
        {"ignore-keepalives", Sabotage::kIgnoreKeepalives},
        {"ignore-clients", Sabotage::kIgnoreClients},
        {"ignore-limits", Sabotage::kIgnoreLimits},
        {"ignore-crashes", Sabotage::kIgnoreCrashes}};
    return all;
  }
  static Report Run(std::uint64_t seed, const Options& options) {
    return RunBacklog(seed, options);
  }
  static void Add(const Report& report, Report* total) {
    total->trace_hash += report.trace_hash;
    total->handled += report.handled;
    total->restarts += report.restarts;
    total->crashes += report.crashes;
    total->runs_with_unread += report.runs_with_unread;
  }
  static std::string Summary(const Report& total) {
    return fmt::format(
        "{} handled, {} restarts, {} crashed workers, {} runs with unread messages, traces {:x}",
        total.handled, total.restarts, total.crashes, total.runs_with_unread, total.trace_hash);
  }
};

}  // namespace
}  // namespace sluice::sim::backlog

int main(int argc, char** argv) {
  return sluice::sim::SeedRunner<sluice::sim::backlog::BacklogSimulation>().Main(argc, argv);
}
