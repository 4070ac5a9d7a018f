// SPDX-License-Identifier: Apache-2.0
// sluice_workloads: prints the table of ordinary workloads (table.h) beside the recorded figures.
// It fails if a figure is clearly worse than recorded, or if a workload misses a goal. With
// --record, it replaces the recorded figures.

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <fstream>
#include <map>
#include <sstream>
#include <string>
#include <string_view>

#include "sim/isolation/table.h"
#include "sluice/status.h"

namespace sluice::sim::isolation {
namespace {

std::map<std::string, Figures> ReadRecorded() {
  std::map<std::string, Figures> recorded;
  std::ifstream file(SLUICE_RECORDED_FIGURES);
  for (std::string line, name, word; std::getline(file, line);) {
    std::istringstream words(line);
    if (!(words >> name) || name == "#") continue;
    for (double& figure : recorded[name]) figure = words >> word ? std::stod(word) : 0;
  }
  return recorded;
}

void WriteRecorded(const std::vector<Row>& rows) {
  std::ofstream file(SLUICE_RECORDED_FIGURES);
  file << fmt::format("{:<46}{:>17}\n", "# The accepted figures; see table.h.",
                      fmt::join(kFigureNames, ""));
  for (const Row& row : rows)
    file << fmt::format("{:<46}{:>17.2f}\n", row.name, fmt::join(row.figures, ""));
  SLUICE_CHECK(file.flush().good(), "cannot write " SLUICE_RECORDED_FIGURES);
}

/// The constant keeps a wait of a few milliseconds from counting.
bool IsClearlyWorse(double figure, double recorded) { return figure > 1.1 * recorded + 0.02; }

int PrintTable(bool records) {
  std::map<std::string, Figures> recorded = ReadRecorded();
  std::vector<Row> rows;
  std::vector<std::string> failures;
  fmt::print("{:<46}{:>20}\n", "now (recorded, if it differs)", fmt::join(kFigureNames, ""));
  for (const Workload& workload : OrdinaryWorkloads()) {
    for (const Row& row : Measure(workload, &failures)) {
      fmt::print("{:<46}", row.name);
      for (std::size_t n = 0; n < row.figures.size(); ++n) {
        const double accepted = recorded[row.name][n];
        const std::string now = fmt::format("{:.2f}", row.figures[n]);
        const std::string before = fmt::format("{:.2f}", accepted);
        fmt::print("{:>20}", now == before ? now : fmt::format("{} ({})", now, before));
        if (!records && IsClearlyWorse(row.figures[n], accepted))
          failures.push_back(
              fmt::format("{}: {} rose from {} to {}", row.name, kFigureNames[n], before, now));
      }
      fmt::print("\n");
      rows.push_back(row);
    }
  }
  if (records) WriteRecorded(rows);
  for (const std::string& failure : failures) fmt::print("FAILED {}\n", failure);
  return failures.empty() ? 0 : 1;
}

}  // namespace
}  // namespace sluice::sim::isolation

int main(int argc, char** argv) {
  const bool records = argc == 2 && std::string_view(argv[1]) == "--record";
  if (argc == 1 || records) return sluice::sim::isolation::PrintTable(records);
  fmt::print(stderr, "usage: sluice_workloads [--record]\n");
  return 2;
}
