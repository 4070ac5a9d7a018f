// SPDX-License-Identifier: Apache-2.0
#include "listener/bound_sockets.h"

#include <gtest/gtest.h>
#include <sys/socket.h>

#include <set>
#include <string>
#include <vector>

// Every socket is really bound to 127.0.0.1:0. tests/packaging/image_test.py listens on all
// addresses, in a network namespace.

namespace sluice::listener::bound_sockets_test {
namespace {

using Texts = std::vector<std::string>;

class BoundSocketsTest : public ::testing::Test {
 protected:
  StatusOr<std::vector<BoundSocket>> Open(const Texts& listen) {
    std::vector<ListenEntry> entries;
    for (const std::string& text : listen) entries.push_back(*ListenEntry::Parse(text));
    bound_.clear();
    return BindSockets(entries,
                       [this](const net::SocketAddress& address) { return FakeBind(address); });
  }

  /// The addresses that were requested with success.
  Texts Bound(const Texts& listen) {
    const Status status = Open(listen).status();
    EXPECT_TRUE(status.ok()) << Message(status);
    return bound_;
  }

  StatusOr<net::UniqueFd> FakeBind(const net::SocketAddress& address) {
    const bool is_ipv6 = address.family() == AF_INET6;
    if (is_ipv6 && !has_ipv6_) return Unavailable("no IPv6");
    if (in_use_.contains(address.ToString()) || (is_ipv6 && ipv6_conflicts_-- > 0)) {
      return AlreadyExists("{} is in use", address.ToString());
    }
    // The port of the real socket is not the requested one.
    const std::string text = address.ToString();
    bound_.push_back(text.substr(0, text.rfind(':')));
    ports_.push_back(address.Port());
    return net::BindAndListen(*net::SocketAddress::Parse("127.0.0.1:0"));
  }

  bool has_ipv6_ = true;
  int ipv6_conflicts_ = 0;
  std::set<std::string> in_use_;
  Texts bound_;
  std::vector<int> ports_;
};

TEST_F(BoundSocketsTest, OnlyAnOmittedHostAndTheIpv6WildcardHaveBothFamilies) {
  EXPECT_EQ(Bound({":80"}), (Texts{"0.0.0.0", "[::]"}));
  EXPECT_EQ(Bound({"[::]:80"}), (Texts{"[::]", "0.0.0.0"}));
  EXPECT_EQ(Bound({"[0::0]:80"}), (Texts{"[::]", "0.0.0.0"}));
  EXPECT_EQ(Bound({"0.0.0.0:80", "[::1]:81"}), (Texts{"0.0.0.0", "[::1]"}));
}

TEST_F(BoundSocketsTest, AFamilyIsLeftToAnEntryWithTheSamePort) {
  EXPECT_EQ(Bound({"[::]:80", "0.0.0.0:80"}), (Texts{"[::]", "0.0.0.0"}));
  EXPECT_EQ(Bound({"127.0.0.1:80", "[::]:80"}), (Texts{"127.0.0.1", "[::]"}));
  EXPECT_EQ(Bound({":80", "127.0.0.1:80"}), (Texts{"[::]", "127.0.0.1"}));
  EXPECT_EQ(Bound({":80", "[::1]:80"}), (Texts{"0.0.0.0", "[::1]"}));
  EXPECT_EQ(Bound({"[::]:80", "127.0.0.1:81"}), (Texts{"[::]", "0.0.0.0", "127.0.0.1"}));
  EXPECT_EQ(Bound({"[::]:0", "127.0.0.1:0"}), (Texts{"[::]", "0.0.0.0", "127.0.0.1"}));
}

TEST_F(BoundSocketsTest, OnlyAnOmittedHostWorksWithoutIpv6) {
  has_ipv6_ = false;
  EXPECT_EQ(Bound({":80"}), (Texts{"0.0.0.0"}));
  EXPECT_TRUE(absl::IsUnavailable(Open({"[::]:80"}).status()));
}

TEST_F(BoundSocketsTest, OnlyTheIpv6WildcardSharesItsPortWithAnotherProcess) {
  in_use_ = {"0.0.0.0:80"};
  EXPECT_TRUE(absl::IsAlreadyExists(Open({":80"}).status()));
  ipv6_conflicts_ = 1;
  EXPECT_TRUE(absl::IsAlreadyExists(Open({":81"}).status()));
  const auto sockets =
      BindSockets({*ListenEntry::Parse("[::]:80")},
                  [this](const net::SocketAddress& address) -> StatusOr<net::UniqueFd> {
                    if (address.family() == AF_INET) return AlreadyExists("in use");
                    return FakeBind(address);
                  });
  ASSERT_TRUE(sockets.ok()) << Message(sockets.status());
  EXPECT_EQ(sockets->size(), 1U);
}

TEST_F(BoundSocketsTest, AChosenPortIsFreeInBothFamilies) {
  ipv6_conflicts_ = 15;
  const auto sockets = Open({":0"});
  ASSERT_TRUE(sockets.ok()) << Message(sockets.status());
  ASSERT_EQ(sockets->size(), 2U);
  EXPECT_EQ(ports_.back(), sockets->front().address.Port());
  ipv6_conflicts_ = 16;
  EXPECT_TRUE(absl::IsAlreadyExists(Open({":0"}).status()));
}

TEST(ListenEntryTest, InvalidAddressesAreRefused) {
  for (const char* text : {"", ":", ":x", ":65536", "::80", ":::80", "example.com:80"}) {
    EXPECT_TRUE(absl::IsInvalidArgument(ListenEntry::Parse(text).status())) << text;
  }
}

}  // namespace
}  // namespace sluice::listener::bound_sockets_test
