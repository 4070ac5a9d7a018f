// SPDX-License-Identifier: Apache-2.0
#include "admin/tasks/search_progress.h"

#include <fmt/ranges.h>

#include <optional>
#include <vector>

#include "absl/strings/str_split.h"
#include "base/counted.h"
#include "base/text.h"
#include "base/value_text.h"

namespace sluice::admin {
namespace {

std::string PositionText(const SearchPosition& position) {
  return fmt::format("{}.{}.{}", static_cast<int>(position.place), position.number,
                     ToMicros(position.time));
}

std::optional<SearchPosition> ParseSearchPosition(const std::string& text) {
  const std::vector<std::string> parts = absl::StrSplit(text, '.');
  if (parts.size() != 3) return std::nullopt;
  const auto place = ParseNumber<std::uint8_t>(parts[0]);
  const auto number = ParseNumber<std::uint64_t>(parts[1]);
  const auto micros = ParseNumber<std::int64_t>(parts[2]);
  if (!place || !number || !micros) return std::nullopt;
  if (static_cast<SearchPlace>(*place) > SearchPlace::kEnd) return std::nullopt;
  return SearchPosition{static_cast<SearchPlace>(*place), *number, FromMicros(*micros)};
}

/// Describes the part of a place that lies before `next`.
std::string PartBefore(const SearchPosition& next) {
  const std::string time = TimeText(next.time);
  if (next.place == SearchPlace::kWaiting) return "the waiting tasks created up to " + time;
  if (next.place == SearchPlace::kDeadLetters) return "the dead letters up to " + time;
  return next.time == absl::UnixEpoch() ? "the newest part of the history"
                                        : "the history back to " + time;
}

std::string WholeHistory(const responses::SearchExtent& extent) {
  if (extent.kept_since) return "the history since " + *extent.kept_since;
  return fmt::format("the history, which is {}",
                     extent.history_enabled.value_or(false) ? "empty" : "turned off");
}

std::string CoveredPlaces(const SearchPosition& next, const SearchScope& scope,
                          const responses::SearchExtent& extent) {
  const auto has_covered = [&](SearchPlace place) {
    return scope.Includes(place) && place < next.place;
  };
  std::vector<std::string> places;
  if (has_covered(SearchPlace::kWaiting)) places.emplace_back("waiting tasks");
  if (has_covered(SearchPlace::kDeadLetters)) places.emplace_back("dead letters");
  if (has_covered(SearchPlace::kHistory)) places.push_back(WholeHistory(extent));
  if (next.number != 0) places.push_back(PartBefore(next));
  if (places.size() > 1) places.back().insert(0, "and ");
  return fmt::format("{}", fmt::join(places, places.size() > 2 ? ", " : " "));
}

}  // namespace

std::string SearchProgress::ToToken() const {
  return fmt::format("{}_{}_{}_{}", is_first_pass ? 1 : 2, PositionText(next),
                     PositionText(first_partial_match), without_request);
}

StatusOr<SearchProgress> SearchProgress::FromToken(std::string_view token) {
  if (token.empty()) return SearchProgress{};
  const std::vector<std::string> parts = absl::StrSplit(std::string(token), '_');
  if (parts.size() == 4 && (parts[0] == "1" || parts[0] == "2")) {
    const std::optional<SearchPosition> next = ParseSearchPosition(parts[1]);
    const std::optional<SearchPosition> partial = ParseSearchPosition(parts[2]);
    const auto count = ParseNumber<std::uint64_t>(parts[3]);
    if (next && next->place != SearchPlace::kEnd && partial && count) {
      return SearchProgress{parts[0] == "1", *next, *partial, *count};
    }
  }
  return InvalidArgument("page_token: \"{}\" was not issued by a search", token);
}

bool SearchScope::Includes(SearchPlace place) const {
  if (place == SearchPlace::kWaiting) return !is_history_only;
  if (place == SearchPlace::kDeadLetters) return !is_history_only && may_read_dead_letters;
  return true;
}

std::string DescribeSearch(const SearchProgress& progress, const SearchScope& scope,
                           const responses::SearchExtent& extent) {
  const std::string covered = CoveredPlaces(progress.next, scope, extent);
  std::string text;
  if (progress.is_done()) {
    text = fmt::format("The search covered {}.", covered);
  } else if (progress.is_first_pass) {
    text = fmt::format("So far, the search has covered {}.", covered);
    if (progress.has_seen_partial_match()) {
      text += " It has seen partial matches, which will follow the exact ones.";
    }
  } else {
    text = fmt::format(
        "All exact matches are listed. So far, the search for partial matches has covered {}.",
        covered);
  }
  if (scope.has_filters)
    text += " It skipped tasks outside the key, time or outcome that you chose.";
  if (progress.without_request > 0) {
    text += fmt::format(
        " It could not look at the URL path and body of {}, because the history keeps them only "
        "for queues with history=full, and only while it has room.",
        Counted(progress.without_request, "finished task"));
  }
  if (!scope.may_read_bodies) {
    text += " It skipped bodies, which need the permission cloudtasks.tasks.fullView.";
  }
  if (!scope.is_history_only && !scope.may_read_dead_letters) {
    text += " It skipped dead letters, which need the permission sluice.deadLetters.list.";
  }
  return text;
}

}  // namespace sluice::admin
