// SPDX-License-Identifier: Apache-2.0
#pragma once

// Page tokens of list methods. A token contains its whole state, so that it remains valid after a
// restart. It is valid for two hours and for the same method, parent and filter.
//
// The checksum detects corrupted tokens, not forged ones: a client could list the same resources
// without a token. So the caller must validate the cursor like any other input.
//
// Threading: thread-safe.

#include <cstdint>
#include <string>
#include <string_view>

#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::front {

/// The size of a page: zero means `limit`, and larger values are reduced to it. Errors:
/// INVALID_ARGUMENT for a negative value.
StatusOr<std::size_t> PageSize(std::int32_t asked, std::int32_t limit);

inline constexpr Duration kPageTokenTtl = absl::Hours(2);

/// As in Google's task service, the last page with items has a token, and an empty page follows.
/// Its cursor is neither an id nor a sequence, so that a listing ends even while items are added.
inline constexpr std::string_view kEndCursor("\0", 1);

/// The request that a token belongs to.
struct Listing {
  std::string_view method;
  std::string_view parent;
  std::string_view filter;
};

/// Creates a token for the page after `cursor`, whose format depends on the method.
[[nodiscard]] std::string MakePageToken(const Listing& listing, std::string_view cursor, Time now);

/// INVALID_ARGUMENT for a token that this server did not create.
[[nodiscard]] Status InvalidPageToken();

/// Returns the cursor of a token. An empty token is the first page and has an empty cursor.
/// Errors: INVALID_ARGUMENT for a token that is corrupted, expired, or belongs to another request.
StatusOr<std::string> ReadPageToken(const Listing& listing, std::string_view token, Time now);

}  // namespace sluice::front
