// SPDX-License-Identifier: Apache-2.0
#include "cli/common/server_url.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <utility>

namespace sluice::cli {
namespace {

using ::testing::EndsWith;
using ::testing::HasSubstr;

TEST(ServerUrl, AnAddressWithoutAPortIsRefusedWithASuggestion) {
  for (const auto& [server, meant] :
       {std::pair("127.0.0.1", "127.0.0.1:8085"), std::pair("localhost/", "localhost:8085"),
        std::pair("127.0.0.1:", "127.0.0.1:8085"), std::pair("[::1]", "[::1]:8085"),
        std::pair("[::1]:", "[::1]:8085"), std::pair("::1", "[::1]:8085")}) {
    const Status status = BaseUrl(server).status();
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << server;
    EXPECT_THAT(std::string(Message(status)), HasSubstr("the port is missing")) << server;
    EXPECT_THAT(std::string(Message(status)), EndsWith(std::string("; write ") + meant)) << server;
  }
}

TEST(ServerUrl, AddressesWithAPortAndUrlsAreAccepted) {
  EXPECT_EQ(BaseUrl("127.0.0.1:8085").value(), "http://127.0.0.1:8085");
  EXPECT_EQ(BaseUrl("[::1]:80/").value(), "http://[::1]:80");
  EXPECT_EQ(BaseUrl("https://sluice.example/").value(), "https://sluice.example");
}

}  // namespace
}  // namespace sluice::cli
