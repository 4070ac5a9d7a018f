// SPDX-License-Identifier: Apache-2.0
#include "server/backup/choice.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/value_text.h"
#include "server/backup/generation.h"

namespace sluice::server {
namespace {

constexpr std::size_t kChoicesNamedMax = 10;

/// The ends of one series. `last_written` differs from `latest` only if a clock was set back.
struct SeriesEnds {
  const StoredBackup* earliest;
  const StoredBackup* latest;
  const StoredBackup* last_written;
};

/// The series with the latest backup comes first.
std::vector<SeriesEnds> EndsOfEachSeries(std::span<const StoredBackup> backups) {
  std::map<std::string, SeriesEnds> by_name;
  for (const StoredBackup& each : backups) {
    SeriesEnds& ends = by_name.emplace(each.series, SeriesEnds{&each, &each, &each}).first->second;
    if (each.time < ends.earliest->time) ends.earliest = &each;
    if (each.time >= ends.latest->time) ends.latest = &each;
    ends.last_written = &each;
  }
  std::vector<SeriesEnds> all;
  all.reserve(by_name.size());
  for (const auto& [name, ends] : by_name) all.push_back(ends);
  std::ranges::stable_sort(all, std::greater(),
                           [](const SeriesEnds& each) { return each.latest->time; });
  return all;
}

/// A server may have become a shard, but two shards are two servers even if one began as a copy.
bool AreOfOneServer(const std::vector<SeriesEnds>& all) {
  std::set<std::string> data;
  std::set<std::string> shards;
  for (const SeriesEnds& each : all) {
    const BackupWriter writer = BackupWriter::Of(each.latest->series);
    data.insert(writer.data);
    if (!writer.shard.empty()) shards.insert(writer.shard);
  }
  return data.size() == 1 && shards.size() <= 1;
}

/// Whether `earlier` had ended when `later` began. The times of two generations come from two
/// machines, so the clock of the bucket must not contradict them.
bool HadEndedBefore(const SeriesEnds& earlier, const SeriesEnds& later,
                    const ExactBackupTime& exact_time) {
  if (earlier.last_written->written_at > later.last_written->written_at) return false;
  if (earlier.latest->time != later.earliest->time)
    return earlier.latest->time < later.earliest->time;
  const std::optional<Time> end = exact_time(*earlier.latest);
  const std::optional<Time> begin = exact_time(*later.earliest);
  return end && begin && *end < *begin;
}

Status AskForChoice(std::string_view reason, const std::vector<SeriesEnds>& all,
                    const IsOfHeldCopy& is_held) {
  std::vector<std::string> choices;
  for (const SeriesEnds& each : all) {
    if (choices.size() == kChoicesNamedMax) {
      choices.emplace_back("and older ones that --list shows");
      break;
    }
    const bool is_marked = is_held && is_held(*each.last_written);
    choices.push_back(fmt::format(
        "{} (newest: {}{})", each.latest->series, TimeText(each.last_written->time),
        is_marked ? "; written with hold_deliveries, so do not choose it if that was a rehearsal"
                  : ""));
  }
  return InvalidArgument("{}; choose one with `sluice restore --from`: {}", reason,
                         fmt::join(choices, ", "));
}

}  // namespace

StatusOr<StoredBackup> ChooseNewest(std::span<const StoredBackup> backups,
                                    const ExactBackupTime& exact_time,
                                    const IsOfHeldCopy& is_held) {
  const std::vector<SeriesEnds> all = EndsOfEachSeries(backups);
  if (!AreOfOneServer(all))
    return AskForChoice("there are backups of several servers", all, is_held);
  for (const SeriesEnds& candidate : all) {
    if (candidate.latest->time < all.front().latest->time) break;
    const auto precedes = [&](const SeriesEnds& other) {
      return &other == &candidate || HadEndedBefore(other, candidate, exact_time);
    };
    if (std::ranges::all_of(all, precedes)) return *candidate.last_written;
  }
  return AskForChoice(
      "the backups come from copies of the server that overlap in time; either two copies ran at "
      "once, or their clocks differed",
      all, is_held);
}

std::vector<StoredBackup> FindRehearsals(std::span<const StoredBackup> backups,
                                         const ExactBackupTime& exact_time,
                                         const IsOfHeldCopy& is_held) {
  const std::vector<SeriesEnds> all = EndsOfEachSeries(backups);
  if (!AreOfOneServer(all)) return {};
  const auto is_marked = [&is_held](const SeriesEnds& each) { return is_held(*each.last_written); };
  const auto production = std::ranges::find_if_not(all, is_marked);
  if (production == all.end()) return {};
  const SeriesEnds newest{production->latest, production->latest, production->last_written};
  std::vector<StoredBackup> rehearsals;
  for (const SeriesEnds& each : all) {
    const bool overlaps = &each != &*production && !HadEndedBefore(each, *production, exact_time);
    if (overlaps && HadEndedBefore(each, newest, exact_time) && is_marked(each))
      rehearsals.push_back(*each.earliest);
  }
  return rehearsals;
}

}  // namespace sluice::server
