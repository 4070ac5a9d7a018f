// SPDX-License-Identifier: Apache-2.0
#include "env/posix/cpu_times.h"

#include <algorithm>
#include <array>
#include <fstream>
#include <numeric>
#include <sstream>
#include <string>

namespace sluice::env {

std::optional<CpuTimes> ReadCpuTimes() {
  std::ifstream file("/proc/stat");
  std::string text;
  for (std::string line; std::getline(file, line) && line.starts_with("cpu");) {
    text.append(line).push_back('\n');
  }
  return ParseCpuTimes(text);
}

std::optional<CpuTimes> ParseCpuTimes(std::string_view proc_stat) {
  std::istringstream in{std::string(proc_stat)};
  std::string name;
  // user, nice, system, idle, iowait, irq, softirq, steal; later columns are parts of these.
  std::array<std::uint64_t, 8> ticks{};
  in >> name;
  for (std::uint64_t& each : ticks) in >> each;
  if (!in || name != "cpu") return std::nullopt;
  CpuTimes times{.idle = ticks[3] + ticks[4],
                 .total = std::accumulate(ticks.begin(), ticks.end(), std::uint64_t{0})};
  for (std::string line; std::getline(in, line);) times.cores += line.starts_with("cpu") ? 1 : 0;
  return times;
}

bool IsCpuScarce(const CpuTimes& before, const CpuTimes& after) {
  // The time of waiting for I/O can decrease.
  const double idle = static_cast<double>(after.idle) - static_cast<double>(before.idle);
  const double total = static_cast<double>(after.total) - static_cast<double>(before.total);
  return total > 0 && idle / total * after.cores < std::min(after.cores, 2) / 3.0;
}

}  // namespace sluice::env
