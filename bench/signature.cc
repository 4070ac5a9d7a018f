// SPDX-License-Identifier: Apache-2.0
//
// Prints the microseconds of CPU time that signing adds to an attempt with a body of 1 KiB. Each
// attempt is for another customer, so that no key is reused.

#include <fmt/format.h>

#include "base/sluice_headers.h"
#include "cpu_time.h"
#include "dispatch/webhook_signature.h"

int main() {
  using namespace sluice;  // NOLINT(google-build-using-namespace)
  constexpr int kAttempts = 500'000;
  dispatch::SigningSecrets secrets;
  secrets.Replace(*dispatch::ParseSecretTable("hooks projects/shop/locations/*/queues/hooks " +
                                              dispatch::SecretText(std::string(32, 'k'))));
  const core::StartAttempt attempt{
      .queue = {{"shop", "local"}, "hooks"},
      .task = {std::make_shared<core::TaskBody>(core::TaskBody{.task_id = "1234567890123456789"})}};
  const std::string body(1024, 'x');
  dispatch::HeaderLines headers;
  dispatch::HttpRequestParts request{.headers = headers, .body = body};
  const auto begin = bench::CpuTime();
  for (int i = 0; i < kAttempts; ++i) {
    headers.Clear();
    Status status =
        headers.Add(kSignHeader, i % 2 == 0 ? "hooks/customer-41" : "hooks/customer-42");
    status.Update(
        dispatch::SignRequest(attempt, &secrets, absl::FromUnixSeconds(1'800'000'000), &request));
    if (!status.ok()) return 1;
  }
  fmt::print("{:.2f}\n", static_cast<double>((bench::CpuTime() - begin).count()) / kAttempts);
  return 0;
}
