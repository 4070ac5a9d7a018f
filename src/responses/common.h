// SPDX-License-Identifier: Apache-2.0
#pragma once

// The parts that responses about tasks and about messages share.

#include <optional>
#include <string>

#include "responses/fields.h"

namespace sluice::responses {

/// A reason why work waits, or a warning.
struct Reason {
  std::string reason;
  std::string text;
  std::optional<std::string> until;
  SLUICE_RESPONSE_FIELDS(reason, text, until);
};

/// The start of a target's response to a failed attempt or push, or the reason why it is withheld.
struct TargetResponse {
  std::optional<std::string> body;
  std::optional<std::string> text;
  std::optional<bool> truncated;
  std::optional<std::string> content_type;
  std::optional<std::string> location;
  std::optional<std::string> withheld;
  std::optional<std::string> explanation;
  SLUICE_RESPONSE_FIELDS(body, text, truncated, content_type, location, withheld, explanation);
};

}  // namespace sluice::responses
