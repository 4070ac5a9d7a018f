// SPDX-License-Identifier: Apache-2.0
#pragma once

// The changes that a redrive makes to the request of a dead letter. Whatever they do not name stays
// byte for byte.
//
// Threading: plain values and pure functions, which any thread may use.
// Failure: INVALID_ARGUMENT, with the field of the call that is wrong.

#include <optional>
#include <string>
#include <vector>

#include "core/tasks/flows/key_record.h"
#include "core/tasks/model.h"
#include "responses/requests.h"
#include "sluice/status.h"

namespace sluice::admin {

struct RequestEdit {
  /// Returns nothing if the call has none of the fields of an edit.
  static StatusOr<std::optional<RequestEdit>> Parse(const requests::ChangeDeadLetters& fields);

  /// Refuses a result that a create would refuse, and a header that a create would drop or alter.
  [[nodiscard]] StatusOr<core::HttpRequest> ApplyTo(const core::HttpRequest& request) const;

  std::optional<std::string> url;
  std::optional<core::HttpMethod> method;
  std::vector<core::Header> headers;
  std::vector<std::string> removed_headers;
  std::optional<std::string> body;
};

/// Refuses a change of the URL or the method that would have no effect, because the settings of the
/// task's key or its queue replace that part at each attempt.
Status CheckEditTakesEffect(const core::HttpRequest& before, const core::HttpRequest& after,
                            const core::KeySettings& key, const core::HttpTarget& queue);

}  // namespace sluice::admin
