// SPDX-License-Identifier: Apache-2.0
#pragma once

// Decides whether a task matches the text of a search. Waiting tasks, dead letters and entries of
// the history all follow the same rules. The `filter` of lists and deletes has its own rules, which
// scripts rely on.
//
// Threading: a SearchText is immutable, so threads may share it.

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "admin/text_filter.h"
#include "base/names.h"
#include "core/tasks/lifecycle/history_entry.h"
#include "core/tasks/model.h"
#include "responses/tasks.h"
#include "sluice/status.h"

namespace sluice::admin {

/// The longest text that a search accepts. It is enough for the full name of any task.
inline constexpr std::size_t kSearchTextBytesMax = 1000;

/// Errors: INVALID_ARGUMENT that names `field`, if `text` is empty or too long.
Status CheckSearchText(std::string_view field, std::string_view text);

/// Returns the hash of `text`. `sluice sink` uses this hash as the id of a task if the record's
/// `task-id` is `text`.
[[nodiscard]] std::string HashedTaskId(std::string_view text);

/// The parts of a task that a search compares. It points into the task, which must outlive it.
struct SearchedParts {
  static SearchedParts Of(const core::TaskBody& task);
  static SearchedParts Of(const core::HistoryEntry& entry);

  std::string_view task_id;
  // If a replay or redrive made this task as a copy, these are the id and the creation time of the
  // original task. Otherwise they are the task's own.
  std::string_view origin_id;
  Time origin_time;
  std::string_view own_webhook_id;
  bool is_named = false;  // Whether the task is known to have an id that a client chose.
  std::string_view url;
  std::string_view destination;  // The history keeps this even if it does not keep the URL.
  std::string_view body;
};

class SearchText {
 public:
  /// Requires: `text` has passed CheckSearchText.
  SearchText(const QueueName& queue, const std::string& text, bool matches_bodies);

  /// A match is exact if the text is the task's id or name, its id before the sink hashed it, or
  /// its `webhook-id`. A copy also matches the id of its original.
  [[nodiscard]] std::optional<responses::TextMatch> ExactMatch(const SearchedParts& task) const;
  /// A match is partial if the text occurs in the task's id, URL or body, ignoring case. An id
  /// that is generated or hashed matches only from its start, because it contains any short number
  /// by accident too often.
  [[nodiscard]] std::optional<responses::TextMatch> PartialMatch(const SearchedParts& task) const;

  [[nodiscard]] const std::string& text() const { return filter_.text(); }
  [[nodiscard]] bool matches_bodies() const { return matches_bodies_; }

 private:
  [[nodiscard]] bool MatchesId(const SearchedParts& task) const;
  [[nodiscard]] bool IsWebhookIdOf(const SearchedParts& task) const;

  std::string queue_;
  TextFilter filter_;
  /// The text to compare with task ids. If the text is a task's name, the queue's part is removed.
  std::string id_;
  std::string hashed_id_;
  bool matches_bodies_;
};

}  // namespace sluice::admin
