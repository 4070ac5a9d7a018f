// SPDX-License-Identifier: Apache-2.0
#pragma once

// Parses a request to POST /admin/v1/dead-letters:VERB, and decides which dead letters it selects.
//
// Threading: these are plain values, which any thread may use.

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "admin/dead_letters/request_edit.h"
#include "admin/explain/response.h"
#include "admin/text_filter.h"
#include "base/names.h"
#include "core/tasks/types.h"
#include "sluice/status.h"

namespace sluice::admin {

inline constexpr std::size_t kDeadLettersPageDefault = 100;
inline constexpr std::size_t kDeadLettersPageMax = 1000;
/// The maximum number of dead letter ids or task ids in one request.
inline constexpr std::size_t kDeadLetterIdsMax = 1000;

/// The dead letters that a count has read. It reads them in the order of their end times.
struct ReadLetters {
  core::DeadLetterCursor last;
  /// A count skips the tasks that were created after it began, even if they end before `last`.
  core::Sequence sequence_max = 0;

  void Add(const core::DeadLetter& letter);
  [[nodiscard]] bool Contains(const core::DeadLetter& letter) const;
  /// The value of the field `through`.
  [[nodiscard]] std::string ToToken() const;
};

struct DeadLetterRequest {
  enum class Verb { kList, kRedrive, kDelete, kGroups };
  Verb verb = Verb::kList;
  QueueName queue;
  /// The criteria that the engine applies itself. For kList, `count_max` is the page size.
  core::DeadLetterSelection selection;
  /// Whether a listing includes the headers and body of each task.
  bool is_full = false;
  /// The ids of the tasks to select. If the set is empty, any task matches.
  std::set<std::string> tasks;
  TextFilter filter;
  /// Selects only dead letters that failed for this cause. The value is a hash from
  /// AttemptFailure::CauseKey. If it is empty, any cause matches.
  std::string cause;
  std::optional<ReadLetters> through;
  bool allows_partial = false;      // see ScanBudget
  std::optional<RequestEdit> edit;  // only for a redrive of one id
  ResponseAccess responses = ResponseAccess::kDenied;

  /// Whether the request has criteria that the engine does not apply. If so, the caller must pass
  /// each dead letter from the engine to Selects.
  [[nodiscard]] bool selects_by_content() const {
    return !tasks.empty() || !filter.empty() || !cause.empty() || through.has_value();
  }
  [[nodiscard]] bool Selects(const core::DeadLetter& letter) const;
};

/// Parses a request. `verb` must be list, groups, redrive or delete. A redrive or a delete needs
/// exactly one of `ids`, a filter, or `all`.
/// Errors: INVALID_ARGUMENT for an invalid body; NOT_FOUND for any other verb.
StatusOr<DeadLetterRequest> ParseDeadLetterRequest(std::string_view verb, std::string_view body);

[[nodiscard]] std::string PageTokenOf(const core::DeadLetterCursor& cursor);

/// Parses a token that PageTokenOf made. Errors: INVALID_ARGUMENT.
StatusOr<core::DeadLetterCursor> ParseDeadLetterCursor(std::string_view token);

}  // namespace sluice::admin
