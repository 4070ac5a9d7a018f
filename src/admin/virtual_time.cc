// SPDX-License-Identifier: Apache-2.0
#include "admin/virtual_time.h"

#include <nlohmann/json.hpp>
#include <optional>

#include "admin/json_response.h"
#include "base/value_text.h"
#include "responses/test_controls.h"

namespace sluice::admin {
namespace {

using Json = nlohmann::json;

struct Move {
  Duration by;
  std::optional<Time> to;
};

/// Parses and checks a request.
StatusOr<Move> MoveOf(std::string_view body, Time now) {
  SLUICE_ASSIGN_OR_RETURN(const Json json, ParseObject(body, {"by", "to"}));
  if (json.size() != 1) {
    return InvalidArgument(
        R"(give either "by", such as "10s", or "to", such as "2030-01-31T10:00:00Z")");
  }
  if (json.contains("by")) {
    SLUICE_ASSIGN_OR_RETURN(const std::string text, OptionalText(json, "by"));
    const auto by = ParseDuration(text, absl::ZeroDuration(), kAdvanceMax);
    if (!by.ok()) return InvalidArgument("by: {}", Message(by.status()));
    return Move{*by, std::nullopt};
  }
  SLUICE_ASSIGN_OR_RETURN(const std::string text, OptionalText(json, "to"));
  const auto to = ParseTime(text);
  if (!to.ok()) return InvalidArgument("to: {}", Message(to.status()));
  if (*to < now) {
    return FailedPrecondition("to: {} is before now, {}; time only moves forward", TimeText(*to),
                              TimeText(now));
  }
  if (*to - now > kAdvanceMax) {
    return InvalidArgument("to: {} is more than {} ahead of now, {}", TimeText(*to),
                           DurationText(kAdvanceMax), TimeText(now));
  }
  return Move{*to - now, *to};
}

}  // namespace

net::HttpResponse ShowTime(const env::Clock& clock, bool is_virtual) {
  return OkResponse(responses::ServerTime{TimeText(clock.Now()), is_virtual});
}

net::HttpResponse AdvanceTime(env::VirtualClock* clock, std::string_view body) {
  if (clock == nullptr) {
    return ErrorResponse(Status(
        absl::StatusCode::kPermissionDenied,
        "this server runs on real time; start it with --virtual-time to advance time manually"));
  }
  const auto move = MoveOf(body, clock->Now());
  if (!move.ok()) return ErrorResponse(move.status());
  if (move->to) {
    // The engine's time may be ahead of this clock, and must not advance by the same distance
    // again.
    clock->Set(*move->to);
  } else {
    clock->Advance(move->by);
  }
  return OkResponse(responses::AdvancedTime{TimeText(clock->Now()), DurationText(move->by)});
}

}  // namespace sluice::admin
