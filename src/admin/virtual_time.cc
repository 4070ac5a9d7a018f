// SPDX-License-Identifier: Apache-2.0
#include "admin/virtual_time.h"

#include <optional>

#include "admin/json_response.h"
#include "base/value_text.h"
#include "responses/test_controls.h"

namespace sluice::admin {

StatusOr<ClockMove> ClockMoveOf(const requests::AdvanceTime& fields, Time now) {
  if (fields.by.has_value() == fields.to.has_value()) {
    return InvalidArgument(
        R"(give either "by", such as "10s", or "to", such as "2030-01-31T10:00:00Z")");
  }
  if (fields.by) {
    const auto by = ParseDuration(*fields.by, absl::ZeroDuration(), kAdvanceMax);
    if (!by.ok()) return InvalidArgument("by: {}", Message(by.status()));
    return ClockMove{*by, std::nullopt};
  }
  const auto to = ParseTime(*fields.to);
  if (!to.ok()) return InvalidArgument("to: {}", Message(to.status()));
  if (*to < now) {
    return FailedPrecondition("to: {} is before now, {}; time only moves forward", TimeText(*to),
                              TimeText(now));
  }
  if (*to - now > kAdvanceMax) {
    return InvalidArgument("to: {} is more than {} ahead of now, {}", TimeText(*to),
                           DurationText(kAdvanceMax), TimeText(now));
  }
  return ClockMove{*to - now, *to};
}

void MoveClock(env::VirtualClock& clock, const ClockMove& move) {
  if (move.to) {
    // The engine's time may be ahead of this clock, and must not advance by the same distance
    // again.
    clock.Set(*move.to);
  } else {
    clock.Advance(move.by);
  }
}

Status TimeIsReal() {
  return absl::PermissionDeniedError(
      "this server runs on real time; start it with --virtual-time to advance time manually");
}

net::HttpResponse ShowTime(const env::Clock& clock, bool is_virtual) {
  return OkResponse(responses::ServerTime{TimeText(clock.Now()), is_virtual});
}

net::HttpResponse AdvanceTime(env::VirtualClock* clock, std::string_view body) {
  if (clock == nullptr) return ErrorResponse(TimeIsReal());
  requests::AdvanceTime fields;
  const Status parsed = ParseRequest(body, &fields);
  const StatusOr<ClockMove> move = parsed.ok() ? ClockMoveOf(fields, clock->Now()) : parsed;
  if (!move.ok()) return ErrorResponse(move.status());
  MoveClock(*clock, *move);
  return OkResponse(responses::AdvancedTime{TimeText(clock->Now()), DurationText(move->by)});
}

}  // namespace sluice::admin
