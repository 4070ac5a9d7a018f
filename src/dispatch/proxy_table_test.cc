// SPDX-License-Identifier: Apache-2.0
#include "dispatch/proxy_table.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>

namespace sluice::dispatch::proxy_table_test {
namespace {

StatusOr<ProxyTable> From(const std::map<std::string, std::string>& variables) {
  return ProxyTable::FromEnvironment(
      [&variables](const char* name) {
        const auto found = variables.find(name);
        return found == variables.end() ? nullptr : found->second.c_str();
      },
      /*reads_exceptions=*/true);
}

std::string ProxyOf(const ProxyTable& table, std::string_view host, bool is_https = false) {
  const HttpProxy* const proxy = table.For(Destination::Of(host, 80), is_https);
  return proxy == nullptr ? "direct" : proxy->address;
}

TEST(ProxyTable, EachSchemeHasItsVariableAndAllProxyIsTheFallback) {
  const ProxyTable table =
      *From({{"HTTPS_PROXY", "http://u:p@secure:3128/"}, {"all_proxy", "all"}});
  EXPECT_EQ(ProxyOf(table, "a.example", true), "secure:3128");
  EXPECT_EQ(ProxyOf(table, "a.example"), "all:80");
  EXPECT_EQ(ProxyOf(*From({{"https_proxy", "secure:1"}, {"http_proxy", ""}}), "a"), "direct");
}

TEST(ProxyTable, ExceptionsFollowTheConventionsOfNoProxy) {
  const ProxyTable table =
      *From({{"http_proxy", "p:1"}, {"NO_PROXY", "corp, .svc,*.lan 10.0.0.0/8,::1,web:80,db:81,"}});
  for (const char* host : {"corp", "a.corp", "svc", "a.svc", "a.lan", "10.2.3.4", "[::1]", "web"}) {
    EXPECT_EQ(ProxyOf(table, host), "direct") << host;
  }
  for (const char* host : {"megacorp", "11.0.0.1", "db", "localhost"}) {
    EXPECT_EQ(ProxyOf(table, host), "p:1") << host;
  }
  EXPECT_EQ(ProxyOf(*From({{"http_proxy", "p:1"}, {"no_proxy", "*"}}), "a"), "direct");
}

TEST(ProxyTable, AnErrorNamesTheVariableButNotThePassword) {
  for (const char* url : {"socks5://u:secret@p:1", "http://u:secret@p:x", "http://u:secret/@p:1"}) {
    EXPECT_THAT(std::string(Message(From({{"ALL_PROXY", url}}).status())),
                testing::AllOf(testing::HasSubstr("variable ALL_PROXY"),
                               testing::Not(testing::HasSubstr("secret"))));
  }
}

}  // namespace
}  // namespace sluice::dispatch::proxy_table_test
