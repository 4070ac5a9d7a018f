// SPDX-License-Identifier: Apache-2.0
#pragma once

// A request of POST /admin/v1/dead-letters:VERB, and which dead letters it selects.
//
// Plain values; any thread.

#include <cstddef>
#include <set>
#include <string>
#include <string_view>

#include "admin/explain/response.h"
#include "admin/text_filter.h"
#include "base/names.h"
#include "core/tasks/types.h"
#include "sluice/status.h"

namespace sluice::admin {

inline constexpr std::size_t kDeadLettersPageDefault = 100;
inline constexpr std::size_t kDeadLettersPageMax = 1000;
/// Ids in one request, of dead letters or of tasks.
inline constexpr std::size_t kDeadLetterIdsMax = 1000;

struct DeadLetterRequest {
  enum class Verb { kList, kRedrive, kDelete, kGroups };
  Verb verb = Verb::kList;
  QueueName queue;
  /// What the engine selects by. For list, `count_max` is the size of the page.
  core::DeadLetterSelection selection;
  bool is_full = false;         // list: with headers and bodies
  std::set<std::string> tasks;  // ids; empty: any
  TextFilter filter;
  std::string cause;  // the key of a group; empty: any
  ResponseAccess responses = ResponseAccess::kDenied;

  /// Whether Selects needs to be applied to what the engine has selected.
  [[nodiscard]] bool selects_by_content() const {
    return !tasks.empty() || !filter.empty() || !cause.empty();
  }
  [[nodiscard]] bool Selects(const core::DeadLetter& letter) const;
};

/// `verb` is list, groups, redrive or delete. The last two need ids, a filter, or `all`.
/// Errors: INVALID_ARGUMENT; NOT_FOUND for another verb.
StatusOr<DeadLetterRequest> ParseDeadLetterRequest(std::string_view verb, std::string_view body);

[[nodiscard]] std::string PageTokenOf(const core::DeadLetterCursor& cursor);

/// The inverse of PageTokenOf. Errors: INVALID_ARGUMENT.
StatusOr<core::DeadLetterCursor> ParseDeadLetterCursor(std::string_view token);

}  // namespace sluice::admin
