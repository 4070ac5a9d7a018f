// SPDX-License-Identifier: Apache-2.0

// A server on src/net for the conformance tests of HTTP/2 and gRPC: TestService, health checks,
// reflection, and an answer to every HTTP request. Prints `port N` and serves until its input ends.

#include <cstdio>

#include "listener/grpc_health.h"
#include "listener/grpc_reflection.h"
#include "net/testing/test_server.h"
#include "test_service.h"

namespace {

class Greeting final : public sluice::net::HttpHandler {
 public:
  void Handle(sluice::net::HttpRequest /*request*/, sluice::net::HttpResponder responder) override {
    responder.Send({.status = 200, .content_type = "text/plain", .body = "hello"});
  }
};

}  // namespace

int main() {
  Greeting greeting;
  sluice::listener::GrpcHealth health;
  sluice::net::testing::TestServer server;
  health.AddTo(server.methods());
  sluice::interop::AddTestService(server.methods());
  sluice::listener::AddReflection(server.methods());
  server.Start({}, &greeting);
  health.SetServing(true);
  std::printf("port %d\n", server.port());
  std::fflush(stdout);
  while (std::getchar() != EOF) {
  }
  server.Stop();
  return 0;
}
