// SPDX-License-Identifier: Apache-2.0
#include "core/tasks/commands/target_config.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/tasks/commands/google_rules.h"

// Patches of a queue's target overrides, and their bounds.

namespace sluice::core {
namespace {

const LocationName kLocation{"p", "l"};

StatusOr<QueueTargets> Merge(const TargetPatch& patch, const QueueTargets& base = {}) {
  return MergeTargets("queue q", kLocation, base, patch);
}

void ExpectRefused(const TargetPatch& patch, std::string_view field) {
  const StatusOr<QueueTargets> merged = Merge(patch);
  ASSERT_TRUE(absl::IsInvalidArgument(merged.status())) << field;
  EXPECT_NE(Message(merged.status()).find(field), std::string_view::npos)
      << Message(merged.status());
  EXPECT_NE(Message(merged.status()).find("queue q"), std::string_view::npos);
}

TEST(TargetConfig, NothingSetIsNothingStored) {
  EXPECT_TRUE(Merge({})->empty());
  EXPECT_TRUE(
      Merge(
          {.host = std::nullopt, .headers = std::vector<Header>{}, .oidc_email = "", .service = ""})
          ->empty());
}

TEST(TargetConfig, AnEmptyHttpTargetIsKeptUntilSomethingIsSet) {
  const auto empty = Merge({.has_http = true});
  EXPECT_TRUE(empty->get().has_empty_http);
  EXPECT_TRUE(Merge({.service = ""}, *empty)->get().has_empty_http);
  EXPECT_FALSE(Merge({.host = "h"}, *empty)->get().has_empty_http);
  EXPECT_TRUE(Merge({.has_http = false}, *empty)->empty());
}

TEST(TargetConfig, APatchChangesOnlyWhatItNames) {
  const auto first = Merge({.host = "a", .port = 8080, .method = HttpMethod::kGet});
  const auto second = Merge({.host = "b", .port = std::optional<std::int64_t>()}, *first);
  EXPECT_EQ(second->http().uri.host, "b");
  EXPECT_EQ(second->http().uri.port, std::nullopt);
  EXPECT_EQ(second->http().method, HttpMethod::kGet);
  EXPECT_EQ(first->http().uri.host, "a") << "attempts in flight keep their targets";
}

TEST(TargetConfig, AnEmptyHostAndANegativePortAreRefusedButNotPortZero) {
  ExpectRefused({.host = ""}, "uri_override.host");
  ExpectRefused({.port = -1}, "uri_override.port");
  EXPECT_EQ(Merge({.port = 0})->http().uri.port, 0);
  EXPECT_TRUE(Merge({.port = 65536}).ok());
}

TEST(TargetConfig, AHostHasNoOtherPartsOfAUrl) {
  for (const char* host : {"a/b", "a b", "u@h", "h:80", "h?x", "h#f", "h\\x", "a\nb"}) {
    ExpectRefused({.host = host}, "uri_override.host");
  }
  for (const char* host : {"a.example", "127.0.0.1", "[::1]"}) {
    EXPECT_TRUE(Merge({.host = host}).ok()) << host;
  }
}

TEST(TargetConfig, AControlCharacterInAPathOrQueryIsRefusedWhereItIsSet) {
  for (const char* text : {"/a\x1b[2J", "/a\r\nX-A: 1", "\x7f", "\u0085"}) {
    ExpectRefused({.path = text}, "uri_override.path_override");
    ExpectRefused({.query = text}, "uri_override.query_override");
  }
  EXPECT_TRUE(Merge({.path = "/%1B/gr\u00f6\u00dfe", .query = "a=%0A b"}).ok());

  QueueTargets::Settings older;
  older.http.uri.path = "/a\x1b";
  const auto changed = Merge({.host = "h"}, QueueTargets(older));
  ASSERT_TRUE(changed.ok()) << Message(changed.status());
  EXPECT_EQ(changed->http().uri.path, "/a\x1b");
}

TEST(TargetConfig, AQueuesTokenNeedsOnlyAnAccount) {
  ExpectRefused({.oidc_audience = "aud"}, "oidc_token.service_account_email");
  EXPECT_EQ(Merge({.oidc_email = "a@b"})->http().token, Token(OidcToken{"a@b", ""}));
  ExpectRefused({.oauth_scope = "s"}, "oauth_token.service_account_email");
  EXPECT_EQ(Merge({.oauth_email = "a@b"})->http().token, Token(OAuthToken{"a@b", ""}));
  EXPECT_EQ(Merge({.oidc_email = "a@b", .oidc_audience = "aud"})->http().token,
            Token(OidcToken{"a@b", "aud"}));
}

TEST(TargetConfig, TheLengthOfTextsIsLimited) {
  const std::string most(2083, 'x');
  EXPECT_TRUE(
      Merge({.host = most, .path = most, .query = most, .oidc_email = most, .oidc_audience = most})
          .ok());
  ExpectRefused({.host = most + "x"}, "uri_override.host");
  ExpectRefused({.path = most + "x"}, "uri_override.path_override");
  ExpectRefused({.query = most + "x"}, "uri_override.query_override");
  ExpectRefused({.oidc_email = "a", .oidc_audience = most + "x"}, "oidc_token.audience");
  ExpectRefused({.oauth_email = most + "x", .oauth_scope = "s"}, "oauth_token.service_account");
}

TEST(TargetConfig, ATokenOfOneKindReplacesTheOther) {
  const auto oidc = Merge({.oidc_email = "a@b", .oidc_audience = "aud"});
  const auto oauth = Merge({.oauth_email = "c@d", .oauth_scope = "s"}, *oidc);
  EXPECT_EQ(oauth->http().token, Token(OAuthToken{"c@d", "s"}));
  const auto back = Merge(
      {.oauth_email = "", .oauth_scope = "", .oidc_email = "a@b", .oidc_audience = "aud"}, *oauth);
  EXPECT_EQ(back->http().token, Token(OidcToken{"a@b", "aud"}));
}

// An update that names both fields without values.
TEST(TargetConfig, ClearingBothPartsOfATokenRemovesItAndKeepsTheRest) {
  const auto set = Merge({.host = "h", .oidc_email = "a@b", .oidc_audience = "aud"});
  const auto cleared = Merge({.oidc_email = "", .oidc_audience = ""}, *set);
  EXPECT_EQ(cleared->http().token, Token());
  EXPECT_EQ(cleared->http().uri.host, "h");
  const auto other = Merge({.oauth_email = "", .oauth_scope = ""}, *set);
  EXPECT_EQ(other->http().token, set->http().token) << "the other kind is unchanged";
}

TEST(TargetConfig, HeaderOverridesAreReplacedAsAWhole) {
  const auto three = Merge({.headers = {{{"A", "1"}, {"B", "2"}, {"C", "3"}}}});
  const auto two = Merge({.headers = {{{"B", "4"}, {"D", "5"}}}}, *three);
  EXPECT_EQ(two->http().headers, (std::vector<Header>{{"B", "4"}, {"D", "5"}}));
}

TEST(TargetConfig, HeaderOverridesMustBeHeadersAndStayBelowTheirLimit) {
  ExpectRefused({.headers = {{{"a b", "1"}}}}, "header_overrides");
  ExpectRefused({.headers = {{{"", "1"}}}}, "header_overrides");
  ExpectRefused({.headers = {{{"a", "1\x1b"}}}}, "header_overrides");
  const std::vector<Header> odd = {{"a", "1\r\n2"}, {"A", "2"}, {}};
  EXPECT_EQ(Merge({.headers = odd})->http().headers, odd);
  ExpectRefused({.headers = std::vector<Header>(kHeaderOverrideBytesMax)}, "81920");
  ExpectRefused({.headers = {{{"a", std::string(kHeaderOverrideBytesMax - 1, 'x')}}}}, "81920");
  EXPECT_TRUE(Merge({.headers = {{{"a", std::string(kHeaderOverrideBytesMax - 2, 'x')}}}}).ok());
}

TEST(TargetConfig, RoutingGetsItsHostAndAnEmptyOneIsGone) {
  const auto set = Merge({.service = "s", .version = "v", .instance = "i"});
  EXPECT_EQ(set->app_engine(), (AppEngineRouting{"s", "v", "i", "i.v.s.p.l.r.appspot.com"}));
  const auto less = Merge({.version = "", .instance = ""}, *set);
  EXPECT_EQ(less->app_engine(), (AppEngineRouting{"s", "", "", "s.p.l.r.appspot.com"}));
  EXPECT_TRUE(Merge({.service = ""}, *less)->empty());
}

TEST(TargetConfig, ARoutingPartMustFitIntoAHostName) {
  for (const char* text : {".", "a.", ".a", "a..b"}) {
    ExpectRefused({.service = text}, "app_engine_routing_override.service");
  }
  ExpectRefused({.version = "a/b"}, "app_engine_routing_override.version");
  ExpectRefused({.instance = std::string(257, 'i')}, "app_engine_routing_override.instance");
  EXPECT_TRUE(Merge({.instance = std::string(256, 'i')}).ok());
  const auto dotted = Merge({.service = "s_1", .version = "1.0", .instance = "i-0.a"});
  ASSERT_TRUE(dotted.ok()) << Message(dotted.status());
  EXPECT_EQ(dotted->app_engine().host, "i-0.a.1.0.s_1.p.l.r.appspot.com");
}

TEST(TargetConfig, AHostHasTheRegionsShortCode) {
  EXPECT_EQ(AppEngineHost({"p", "us-central1"}, {}), "p.uc.r.appspot.com");
  EXPECT_EQ(AppEngineHost({"p", "us-west4"}, {.service = "s"}), "s.p.wn.r.appspot.com");
  EXPECT_EQ(AppEngineHost({"p", "us-central"}, {}), "p.us-central.r.appspot.com") << "no region";
}

TEST(TargetConfig, AProjectOfADomainHasItsDomainBehindItsId) {
  EXPECT_EQ(AppEngineHost({"example.com:id", "l"}, {}), "id.example.com.l.r.appspot.com");
}

// Access control checks this account, and takes an empty one for a request without a token.
TEST(Tokens, BothKindsNameTheirAccount) {
  EXPECT_EQ(AccountOfToken(OAuthToken{"a@example.com", "scope"}), "a@example.com");
  EXPECT_EQ(AccountOfToken(OidcToken{"a@example.com", "audience"}), "a@example.com");
  EXPECT_EQ(AccountOfToken({}), "");
}

TEST(Tokens, StrictModeSendsThemOnlyWhereGoogleDoes) {
  const auto is_accepted = [](const Token& token, const std::string& url) {
    const HttpRequest request{.url = url, .token = token};
    EXPECT_TRUE(CheckTokenAsGoogle(request, Compatibility(/*is_strict=*/false)).ok()) << url;
    return CheckTokenAsGoogle(request, Compatibility(/*is_strict=*/true)).ok();
  };
  const OAuthToken oauth{"a@example.com", ""};
  EXPECT_TRUE(is_accepted(oauth, "https://run.googleapis.com:443/a"));
  for (const char* url : {"http://run.googleapis.com/", "https://notgoogleapis.com/",
                          "https://run.googleapis.com.example/", "https://a.googleapis.com@b/"}) {
    EXPECT_FALSE(is_accepted(oauth, url)) << url;
  }
  const OidcToken oidc{"a@example.com", ""};
  for (const char* url : {"https://example.com/", "http://localhost:80/", "http://[::1]:80/"})
    EXPECT_TRUE(is_accepted(oidc, url)) << url;
  EXPECT_FALSE(is_accepted(oidc, "http://example.com/"));
  EXPECT_FALSE(is_accepted(OidcToken{"no address", ""}, "https://example.com/"));
  EXPECT_TRUE(is_accepted({}, "http://example.com/"));
}

}  // namespace
}  // namespace sluice::core
