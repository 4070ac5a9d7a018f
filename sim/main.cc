// SPDX-License-Identifier: Apache-2.0

// sluice_sim: simulates the whole engine. Options: those of seed_runner.h and
//   --clients tasks|messages|both|flows|jobs|full-disk|results   which APIs the simulated clients
//   use
//   --cluster                                                    three nodes instead of one server

#include <map>
#include <string>

#include "sim/seed_runner.h"
#include "sim/simulation.h"

namespace {

using sluice::sim::Clients;

struct EngineSimulation {
  using Options = sluice::sim::SimulationOptions;
  using Report = sluice::sim::SimulationReport;
  static constexpr const char* kProgram = "sluice_sim";
  static constexpr const char* kAbout = "Runs the engine in a deterministic simulation.";
  static const std::map<std::string, Clients>& AllClients() {
    static const std::map<std::string, Clients> all = {
        {"tasks", Clients::kTasks},    {"messages", Clients::kMessages},
        {"both", Clients::kBoth},      {"flows", Clients::kFlows},
        {"jobs", Clients::kJobs},      {"full-disk", Clients::kFullDisk},
        {"results", Clients::kResults}};
    return all;
  }

  static const std::map<std::string, sluice::sim::Sabotage>& Rules() {
    return sluice::sim::Sabotages();
  }
  static void AddOptions(CLI::App& app, Options* options) {
    app.add_option("--clients", options->clients, "which APIs the simulated clients use")
        ->transform(CLI::Transformer(AllClients()));
    app.add_flag("--cluster", options->is_cluster, "three nodes on a journal");
  }
  static std::string ShowOptions(const Options& options) {
    for (const auto& [name, clients] : AllClients()) {
      if (clients == options.clients)
        return " --clients " + name + (options.is_cluster ? " --cluster" : "");
    }
    return "";
  }
  static Report Run(std::uint64_t seed, const Options& options) {
    return sluice::sim::RunSimulation(seed, options);
  }
  static void Add(const Report& report, Report* total) {
    total->events += report.events;
    for (const auto& [name, count] : report.counts) total->counts[name] += count;
  }
  static std::string Summary(const Report& total) {
    std::string summary = fmt::format("{} events", total.events);
    for (const auto& [name, count] : total.counts) summary += fmt::format(", {} {}", count, name);
    return summary;
  }
};

}  // namespace

int main(int argc, char** argv) {
  return sluice::sim::SeedRunner<EngineSimulation>().Main(argc, argv);
}
