// SPDX-License-Identifier: Apache-2.0
#include "net/client/proxy.h"

#include <gtest/gtest.h>

#include <map>
#include <string>

namespace sluice::net {
namespace {

std::string ProxyOf(const std::string& host, const ProxySettings& settings) {
  const auto proxy = ProxyFor(host, settings);
  if (!proxy.ok()) return std::string(Message(proxy.status()));
  return *proxy ? (*proxy)->address.ToString() : "direct";
}

TEST(Proxy, TheMostSpecificVariableCounts) {
  std::map<std::string, std::string> variables;
  const auto read = [&](const char* name) {
    const auto found = variables.find(name);
    return found == variables.end() ? std::string() : found->second;
  };
  EXPECT_EQ(ProxySettings::FromEnvironment(read).url, "");
  variables = {{"http_proxy", "c"}, {"HTTPS_PROXY", "b"}, {"https_proxy", ""}, {"NO_PROXY", "x"}};
  EXPECT_EQ(ProxySettings::FromEnvironment(read).url, "b");
  EXPECT_EQ(ProxySettings::FromEnvironment(read).excluded, "x");
  variables["grpc_proxy"] = "a";
  EXPECT_EQ(ProxySettings::FromEnvironment(read).url, "a");
}

TEST(Proxy, HostsAndDomainsAreExcludedAndLoopbackAlways) {
  const ProxySettings settings{"http://proxy:3128", "one.test, .two.test,10.0.0.1"};
  for (const char* host : {"one.test", "a.one.test", "A.Two.Test", "two.test", "10.0.0.1",
                           "localhost", "127.0.0.1", "::1"}) {
    EXPECT_EQ(ProxyOf(host, settings), "direct") << host;
  }
  for (const char* host : {"none.test", "notone.test", "test", "10.0.0.10"}) {
    EXPECT_EQ(ProxyOf(host, settings), "proxy:3128") << host;
  }
  EXPECT_EQ(ProxyOf("one.test", {"proxy", "*"}), "direct");
}

TEST(Proxy, UrlsAreParsedAndErrorsOmitPasswords) {
  EXPECT_EQ(ProxyOf("a.test", {"proxy", ""}), "proxy:80");
  EXPECT_EQ(ProxyOf("a.test", {"HTTP://user:secret@[::1]:3128/", ""}), "[::1]:3128");
  EXPECT_EQ(ProxyOf("a.test", {"https://user:secret@proxy", ""}),
            "the proxy's URL begins with https://; only http:// is supported");
  EXPECT_EQ(ProxyOf("a.test", {"user:secret@proxy:0", ""}),
            "\"proxy:0\" is not of the form "
            "HOST:PORT");
}

}  // namespace
}  // namespace sluice::net
