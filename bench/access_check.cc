// SPDX-License-Identifier: Apache-2.0
//
// What access control costs a call: finding the caller by a token of the length of Google's, and
// deciding on a publish. Prints nanoseconds of CPU time for both.
//
//   build/bench/sluice_bench_access [CALLS]

#include <fmt/format.h>

#include <cstdlib>
#include <ctime>

#include "access/roles.h"
#include "access/testing/token_signer.h"
#include "front/access/call_access.h"
#include "front/pubsub/methods.h"
#include "sluice/env/system.h"

namespace sluice {
namespace {

constexpr const char* kIssuer = "https://issuer.example";

template <typename Work>
double NanosPerCall(int calls, Work work) {
  const std::clock_t begin = std::clock();
  for (int i = 0; i < calls; ++i) work();
  return static_cast<double>(std::clock() - begin) * 1e9 / CLOCKS_PER_SEC / calls;
}

int Main(int calls) {
  access::Authenticator authenticator({kIssuer}, {"sluice"});
  const access::testing::TokenSigner signer("RS256");
  const nlohmann::json keys = {{"keys", {signer.Jwk()}}};
  authenticator.SetKeys(kIssuer, *access::KeySet::Parse(keys.dump()));
  std::vector<access::Binding> bindings;
  for (const std::string_view role : {"reader", "receiver", "sender"}) {
    bindings.push_back({access::FindRole(role)->permissions,
                        {"serviceAccount:shop"},
                        {*access::ResourcePattern::Parse("projects/shop")}});
  }
  authenticator.SetBindings(std::move(bindings));
  const std::string header = "Bearer " + signer.Sign({{"iss", kIssuer},
                                                      {"aud", "sluice"},
                                                      {"sub", "shop"},
                                                      {"exp", 4'000'000'000},
                                                      {"note", std::string(400, 'x')}});
  const env::SystemClock clock;
  front::Refusals refusals({});
  front::CallAccess access(&authenticator, &clock, &refusals, nullptr);
  const std::string topic = "projects/shop/topics/orders";

  access::CallerPtr caller;
  const double found =
      NanosPerCall(calls, [&] { caller = *authenticator.Authenticate({header, {}}, clock.Now()); });
  int allowed = 0;
  const double decided = NanosPerCall(calls, [&] {
    allowed +=
        access.Decide({&front::method::kPublish, topic, caller.get(), nullptr})->ok() ? 1 : 0;
  });
  fmt::print("token of {} bytes: {:.0f} ns; decision: {:.0f} ns\n", header.size(), found, decided);
  return allowed == calls ? EXIT_SUCCESS : EXIT_FAILURE;
}

}  // namespace
}  // namespace sluice

int main(int argc, char** argv) {
  constexpr int kCalls = 5'000'000;
  return sluice::Main(argc > 1 ? std::atoi(argv[1]) : kCalls);
}
