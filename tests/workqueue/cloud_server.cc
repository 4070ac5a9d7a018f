// SPDX-License-Identifier: Apache-2.0
//
// A strict Cloud Storage with one bucket, bucket-1, for tests of the real binary. Prints its port,
// and ends with its standard input.
//
// Usage: workqueue_cloud_server [FAULTS SEED]   FAULTS of 1000 requests fail, half of them done

#include <unistd.h>

#include <cstdio>
#include <memory>
#include <random>

#include "sluice/env/system.h"
#include "workqueue/cloud_endpoint.h"

namespace sluice::workqueue {
namespace {

void Serve(unsigned faults, unsigned seed) {
  const env::SystemClock clock;
  std::mt19937 random(seed);
  std::unique_ptr<CloudEndpoint> endpoint;
  endpoint = std::make_unique<CloudEndpoint>(&clock, [&] {
    if (random() % 1000 >= faults) return;
    endpoint->cloud().Add({.status = 503, .is_done = random() % 2 == 0});
  });
  endpoint->cloud().ShortenPages(7);
  fmt::print("{}\n", endpoint->port());
  std::fflush(stdout);
  char ignored = 0;
  while (::read(STDIN_FILENO, &ignored, 1) > 0) {
  }
}

}  // namespace
}  // namespace sluice::workqueue

int main(int argc, char** argv) {
  const auto number = [&](int index) {
    return argc > index ? sluice::ParseNumber<unsigned>(argv[index]).value_or(0) : 0;
  };
  sluice::workqueue::Serve(number(1), number(2));
  return 0;
}
