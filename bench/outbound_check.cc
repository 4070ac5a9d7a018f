// SPDX-License-Identifier: Apache-2.0
//
// What the outbound policy costs an attempt on a reused connection and a new connection, with 1,000
// origins and 100 rules. Prints nanoseconds of CPU time for both; connects to nothing.
//
//   build/bench/sluice_bench_outbound

#include <fmt/format.h>

#include <cstddef>
#include <cstdlib>
#include <string>
#include <vector>

#include "cpu_time.h"
#include "dispatch/route_cache.h"

namespace sluice::bench {
namespace {

constexpr std::size_t kOrigins = 1000;
constexpr std::size_t kRulesPerList = 50;

template <typename Work>
double NanosPerCheck(std::size_t checks, Work work) {
  const auto begin = CpuTime();
  for (std::size_t i = 0; i < checks; ++i) work(i);
  return static_cast<double>((CpuTime() - begin).count()) * 1e3 / static_cast<double>(checks);
}

int Main() {
  std::vector<dispatch::HostPattern> allowed;
  std::vector<dispatch::HostPattern> denied;
  for (std::size_t i = 0; i < kRulesPerList; ++i) {
    allowed.push_back(*dispatch::HostPattern::Parse(fmt::format("*.team-{}.example", i)));
    denied.push_back(*dispatch::HostPattern::Parse(fmt::format("10.{}.0.0/16", i)));
  }
  dispatch::RouteCache routes({allowed, denied}, {});
  std::vector<std::string> urls(kOrigins);
  for (std::size_t i = 0; i < kOrigins; ++i) {
    urls[i] = fmt::format("https://hooks.customer-{}.example/orders?id=17", i);
  }

  std::size_t denials = 0;
  const double attempt = NanosPerCheck(5'000'000, [&](std::size_t i) {
    const auto route = routes.Find(urls[i % kOrigins]);
    denials += route->NeedsLookup() || route->failure.has_value() ? 1 : 0;
  });
  const dispatch::IpAddress address = *dispatch::IpAddress::Parse("192.0.2.1");
  const double connection = NanosPerCheck(200'000, [&](std::size_t i) {
    const auto route = routes.Find(urls[i % kOrigins]);
    denials += routes.policy().Denial(route->destination.At(address)).has_value() ? 1 : 0;
  });
  fmt::print("attempt: {:.0f} ns; new connection: {:.0f} ns\n", attempt, connection);
  return denials == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}

}  // namespace
}  // namespace sluice::bench

int main() { return sluice::bench::Main(); }
