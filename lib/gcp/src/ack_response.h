// SPDX-License-Identifier: Apache-2.0
#pragma once

// The service's response to a request with acknowledgement ids. With exactly-once delivery it names
// the ids that failed.
//
// Threading: values.

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "sluice/status.h"

namespace sluice::gcp {

enum class AckResult : unsigned char {
  kDone,
  kLater,  // the same request may succeed
  kNever,
};

/// Google's name for the failure of each id.
using FailedIds = std::map<std::string, std::string, std::less<>>;

class AckResponse {
 public:
  explicit AckResponse(const Status& status);

  [[nodiscard]] AckResult Of(std::string_view ack_id) const;
  /// The status of a message with this result. FAILED_PRECONDITION: its lease had expired.
  [[nodiscard]] Status StatusOf(AckResult result) const;
  /// Whether the request was accepted, and the failures are those of single ids.
  [[nodiscard]] bool is_about_ids() const { return failed_.has_value(); }
  /// Whether the request failed as a whole.
  [[nodiscard]] bool has_failed() const { return !status_.ok() && !is_about_ids(); }

 private:
  const Status status_;
  std::optional<FailedIds> failed_;
};

/// The failed acknowledgement ids in the error details of `status`. Nothing if the status does not
/// refer to single ids.
[[nodiscard]] std::optional<FailedIds> FailedAckIds(const Status& status);

}  // namespace sluice::gcp
