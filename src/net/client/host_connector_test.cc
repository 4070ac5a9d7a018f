// SPDX-License-Identifier: Apache-2.0

// Connecting to a server: names, addresses and proxies.

#include "net/client/host_connector.h"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <string>
#include <string_view>

#include "net/testing/channel_client.h"
#include "net/testing/name_server.h"
#include "net/testing/raw_server.h"
#include "net/testing/test_server.h"

namespace sluice::net {
namespace {

using absl::StatusCode;
using testing::ChannelClient;
using testing::NameServer;
using testing::Outcome;
using testing::RawConnection;
using testing::RawServer;
using testing::TestServer;

// A loopback port that refuses connections and that nobody else can get.
class ClosedPort {
 public:
  explicit ClosedPort(const std::string& address = "127.0.0.1:0")
      : socket_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    const SocketAddress any = *SocketAddress::Parse(address);
    SLUICE_CHECK(::bind(socket_.get(), any.get(), any.length()) == 0, "a loopback port is free");
    port_ = BoundAddress(socket_.get())->Port();
  }
  [[nodiscard]] int port() const { return port_; }

 private:
  const UniqueFd socket_;
  int port_ = 0;
};

void ExpectUnavailable(const Outcome& outcome, std::string_view part) {
  EXPECT_EQ(outcome.status.code, StatusCode::kUnavailable);
  EXPECT_NE(outcome.status.message.find(part), std::string::npos) << outcome.status.message;
}

TEST(HostConnector, ARefusedConnectionNamesTheAddress) {
  const ClosedPort closed;
  ExpectUnavailable(
      ChannelClient(closed.port()).Call("/test/Echo", ""),
      "connecting to 127.0.0.1:" + std::to_string(closed.port()) + " failed: Connection refused");
}

TEST(HostConnector, ANameConnectsToItsFirstReachableAddress) {
  TestServer server;
  server.Start();
  const ClosedPort first("127.0.0.2:" + std::to_string(server.port()));
  const NameServer names({{"server.test", {{127, 0, 0, 2}, {127, 0, 0, 1}}}});
  GrpcChannelOptions options;
  options.host.name_servers = names.address();
  ChannelClient client("server.test:" + std::to_string(server.port()), options);
  EXPECT_EQ(client.Call("/test/Echo", "x").response, "x");
  EXPECT_GT(names.queries(), 0);
}

TEST(HostConnector, AnUnknownNameIsNamed) {
  const NameServer names({});
  GrpcChannelOptions options;
  options.host.name_servers = names.address();
  ExpectUnavailable(ChannelClient("none.test:443", options).Call("/test/Echo", ""),
                    "the name none.test was not found");
}

TEST(HostConnector, AMalformedTargetIsInvalid) {
  for (const char* target : {"", "host", "host:0", "host:70000", "http://host:80", "[::1", ":80"}) {
    const Outcome outcome = ChannelClient(std::string(target)).Call("/test/Echo", "");
    EXPECT_EQ(outcome.status.code, StatusCode::kInvalidArgument) << target;
  }
}

// --- Proxies ---

// Reads the request for a tunnel up to its empty line.
std::string ReadConnect(RawConnection& connection) {
  std::string request;
  while (!request.ends_with("\r\n\r\n")) {
    const std::string more = connection.ReadSome();
    if (more.empty()) break;
    request += more;
  }
  return request;
}

// The proxy resolves names, so the name server must get no query.
GrpcChannelOptions Through(const RawServer& proxy, const NameServer& names) {
  GrpcChannelOptions options;
  options.host.name_servers = names.address();
  options.host.proxy.url = "http://user:p%40ss@127.0.0.1:" + std::to_string(proxy.port());
  return options;
}

TEST(HostConnector, AProxyIsAskedForTheHostByItsName) {
  const NameServer names({});
  std::string request;
  RawServer proxy([&](RawConnection& connection) {
    request = ReadConnect(connection);
    // The first bytes of the host, here its settings, may come with the proxy's last.
    const std::string settings("\0\0\0\4\0\0\0\0\0", 9);
    connection.Write("HTTP/1.1 200 OK\r\nVia: test\r\n\r\n" + settings);
    connection.Begin();
    const std::int32_t stream = connection.ReadRequest();
    connection.Respond(stream, "through");
    connection.ReadRequest();
  });
  {
    ChannelClient client("server.test:443", Through(proxy, names));
    EXPECT_EQ(client.Call("/test/Echo", "").response, "through");
  }
  EXPECT_EQ(names.queries(), 0);
  EXPECT_EQ(request,
            "CONNECT server.test:443 HTTP/1.1\r\nHost: server.test:443\r\n"
            "Proxy-Authorization: Basic dXNlcjpwQHNz\r\nProxy-Connection: Keep-Alive\r\n\r\n");
}

TEST(HostConnector, AProxysRefusalIsQuoted) {
  const NameServer names({});
  RawServer proxy([](RawConnection& connection) {
    ReadConnect(connection);
    connection.Write("HTTP/1.1 407 Proxy Authentication Required\r\nContent-Length: 0\r\n\r\n");
    connection.ReadSome();
  });
  ExpectUnavailable(ChannelClient("server.test:443", Through(proxy, names)).Call("/test/Echo", ""),
                    "refuses to connect to server.test:443: 407 Proxy Authentication Required");
}

TEST(HostConnector, AnEndlessProxyResponseFails) {
  const NameServer names({});
  RawServer proxy([](RawConnection& connection) {
    ReadConnect(connection);
    connection.Write("HTTP/1.1 200 OK\r\nX: " + std::string(300'000, 'x'));
  });
  ExpectUnavailable(ChannelClient("server.test:443", Through(proxy, names)).Call("/test/Echo", ""),
                    "header of more than 262144 bytes");
}

TEST(HostConnector, ASilentProxyTimesOut) {
  const NameServer names({});
  RawServer proxy([](RawConnection& connection) {
    while (!connection.ReadSome().empty()) {
    }
  });
  GrpcChannelOptions options = Through(proxy, names);
  options.connect_timeout = absl::Milliseconds(50);
  ExpectUnavailable(ChannelClient("server.test:443", options).Call("/test/Echo", ""),
                    "did not connect to server.test:443 in time");
}

}  // namespace
}  // namespace sluice::net
