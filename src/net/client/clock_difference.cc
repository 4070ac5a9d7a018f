// SPDX-License-Identifier: Apache-2.0
#include "net/client/clock_difference.h"

#include <fmt/format.h>

namespace sluice::net {
namespace {

constexpr Duration kToleratedSkew = absl::Minutes(5);

}  // namespace

std::string ClockDifference(std::string_view date, Time now) {
  Time server;
  std::string error;
  if (!absl::ParseTime("%a, %d %b %Y %H:%M:%S GMT", {date.data(), date.size()}, &server, &error)) {
    return {};
  }
  const Duration ahead = absl::Trunc(now - server, absl::Seconds(1));
  if (absl::AbsDuration(ahead) < kToleratedSkew) return {};
  return fmt::format("; this machine's clock is {} {} the server's",
                     absl::FormatDuration(absl::AbsDuration(ahead)),
                     ahead > absl::ZeroDuration() ? "ahead of" : "behind");
}

}  // namespace sluice::net
