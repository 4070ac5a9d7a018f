// SPDX-License-Identifier: Apache-2.0
#include "cli/work/work_keys.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <vector>

#include "env/in_parallel.h"

namespace sluice::cli {
namespace {

/// Results are reported whenever each thread has handled about this many keys.
constexpr std::size_t kKeysPerThreadAndRound = 32;

/// Returns the indexes at which each distinct key occurs, in the order of their first occurrence.
std::vector<std::vector<std::size_t>> OccurrencesOfKeys(std::span<const std::string> keys) {
  std::vector<std::vector<std::size_t>> occurrences;
  std::map<std::string_view, std::size_t> positions;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    const auto [position, is_new] = positions.try_emplace(keys[i], occurrences.size());
    if (is_new) occurrences.emplace_back();
    occurrences[position->second].push_back(i);
  }
  return occurrences;
}

}  // namespace

void ForEachKey(std::span<const std::string> keys, std::size_t calls_max,
                const std::function<Status(const std::string&)>& act,
                const std::function<void(const std::string&, const Status&)>& report) {
  while (!keys.empty()) {
    const auto round = keys.first(std::min(keys.size(), calls_max * kKeysPerThreadAndRound));
    keys = keys.subspan(round.size());
    const std::vector<std::vector<std::size_t>> occurrences = OccurrencesOfKeys(round);
    std::vector<Status> results(round.size());
    env::InParallel(occurrences.size(), calls_max, [&](std::size_t n) {
      for (const std::size_t i : occurrences[n]) results[i] = act(round[i]);
    });
    for (std::size_t i = 0; i < round.size(); ++i) report(round[i], results[i]);
  }
}

}  // namespace sluice::cli
