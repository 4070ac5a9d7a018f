// SPDX-License-Identifier: Apache-2.0
#include "net/http_date.h"

#include "absl/time/time.h"
#include "sluice/env/system.h"

namespace sluice::net {

std::string_view HttpDate::At(env::MonotonicTime now) {
  if (now >= next_) {
    const Time wall = env::SystemClock().Now();
    text_ = absl::FormatTime("%a, %d %b %Y %H:%M:%S GMT", wall, absl::UTCTimeZone());
    const Duration into_second = wall - absl::FromUnixSeconds(absl::ToUnixSeconds(wall));
    next_ = env::After(now, absl::Seconds(1) - into_second);
  }
  return text_;
}

}  // namespace sluice::net
