// SPDX-License-Identifier: Apache-2.0
#pragma once

// A server for HTTP/1.1 on a loopback port with the handler of the test.
//
// Threading: the test's thread.

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "net/testing/http_handler.h"
#include "net/testing/socket_client.h"
#include "net/testing/test_server.h"

namespace sluice::net::testing {

class Http1Test : public ::testing::Test {
 protected:
  static constexpr Duration kSoon = absl::Milliseconds(100);

  void StartServer(const HttpOptions& http = {},
                   std::size_t memory_bytes_max = ServerOptions().memory_bytes_max) {
    server_.SpeakHttp1();
    server_.Start({.memory_bytes_max = memory_bytes_max, .http = http}, &handler_);
  }

  [[nodiscard]] std::uint16_t port() const { return static_cast<std::uint16_t>(server_.port()); }

  HttpReply Ask(std::string_view request) {
    TestSocket client(port());
    EXPECT_TRUE(client.Send(request));
    return ReceiveReply(client);
  }

  /// Sends one byte at a time until the server closes the connection.
  static bool IsClosedWhileSendingSlowly(TestSocket& client) {
    constexpr auto kDripInterval = std::chrono::milliseconds(5);
    const auto end = std::chrono::steady_clock::now() + kTestTimeout;
    while (std::chrono::steady_clock::now() < end) {
      if (client.IsReadable(kDripInterval)) return client.IsClosedByPeer();
      if (!client.Send("a")) return true;
    }
    return false;
  }

  bool HasNoConnections() {
    return WaitUntil([this] { return server_.server().connections() == 0; });
  }

  TestHandler handler_;
  TestServer server_;  // stops before the handler is destroyed
};

}  // namespace sluice::net::testing
