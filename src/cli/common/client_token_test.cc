// SPDX-License-Identifier: Apache-2.0
#include "cli/common/client_token.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace sluice::cli::client_token_test {
namespace {

using ::testing::StartsWith;

/// Makes no connection.
std::string ErrorFor(const std::string& server,
                     const std::string& token_file = "/nonexistent/token") {
  gcp::ServiceOptions service;
  service.host_port = server;
  service.identity = gcp::ClientIdentity{.token_file = token_file};
  return std::string(Message(CheckClientToken(service)));
}

TEST(ClientToken, IsRefusedForAnotherMachineWithoutTls) {
  for (const char* const server :
       {"sluice.invalid:8085", "http://sluice.invalid", "127.invalid:1"}) {
    EXPECT_THAT(ErrorFor(server), StartsWith("SLUICE_TOKEN_FILE is set, but")) << server;
    EXPECT_EQ(ErrorFor(server, ""), "") << server;
  }
}

TEST(ClientToken, IsReadForTlsAndForLoopback) {
  for (const char* const server :
       {"https://sluice.invalid", "127.0.0.1:1", "localhost:1", "http://[::1]:1"}) {
    EXPECT_THAT(ErrorFor(server), StartsWith("SLUICE_TOKEN_FILE: the token file")) << server;
  }
}

TEST(ClientToken, IsNotForGoogle) {
  EXPECT_EQ(ErrorFor(""), "");
  EXPECT_EQ(ErrorFor("pubsub.googleapis.com:443"), "");
}

}  // namespace
}  // namespace sluice::cli::client_token_test
