// SPDX-License-Identifier: Apache-2.0
#include "api/http_rules.h"

#include <gtest/gtest.h>

#include <initializer_list>
#include <string>
#include <utility>
#include <vector>

namespace sluice::api {
namespace {

constexpr std::string_view kField = "task.http_request.x";

StatusOr<std::vector<core::Header>> Stored(
    std::initializer_list<std::pair<std::string, std::string>> headers) {
  google::protobuf::Map<std::string, std::string> map;
  for (const auto& [name, value] : headers) map[name] = value;
  return StoredHeaders(map, kField);
}

TEST(HttpRules, UrlsNeedASchemeOfHttpAndAHost) {
  for (const char* url : {"http://example.com", "https://example.com/a?b#c", "HTTP://EXAMPLE.com",
                          "http://user:secret@example.com:8080/", "http://[::1]:80/",
                          "http://example.com/%zz", "https://example.com/a b/\u00e9"}) {
    EXPECT_TRUE(CheckUrl(url, kField).ok()) << url;
  }
  for (const char* url : {"", "example.com", "ftp://x", "http:/x", "http://", "https:///path",
                          "http://?q", "http://:80/", "http://user@/", "/relative"}) {
    EXPECT_TRUE(absl::IsInvalidArgument(CheckUrl(url, kField))) << url;
  }
}

TEST(HttpRules, ControlCharactersInAUrlAreRefusedUnlessTheyAreEncoded) {
  for (const std::string text : {"\x1b[2J", "a\r\nX-Injected: 1", "\x7f", "\u0085", "\t"}) {
    const Status refused = CheckUrl("http://example.com/" + text, kField);
    EXPECT_TRUE(absl::IsInvalidArgument(refused)) << text;
    EXPECT_NE(Message(refused).find("control character"), std::string_view::npos);
    EXPECT_TRUE(absl::IsInvalidArgument(CheckRelativeUri("/" + text, kField))) << text;
  }
  for (const std::string text : {"%1B%0A", "\u00e9\u00a0", "\u65e5"}) {
    EXPECT_TRUE(CheckUrl("http://example.com/" + text, kField).ok()) << text;
    EXPECT_TRUE(CheckRelativeUri("/" + text, kField).ok()) << text;
  }
}

TEST(HttpRules, UrlLengthCountsEncodedCharacters) {
  const std::string start = "http://example.com/";
  EXPECT_TRUE(CheckUrl(start + std::string(kUrlLengthMax - start.size(), 'a'), kField).ok());
  EXPECT_FALSE(CheckUrl(start + std::string(kUrlLengthMax - start.size() + 1, 'a'), kField).ok());
  // A space is encoded as three characters.
  EXPECT_TRUE(
      CheckUrl(start + " " + std::string(kUrlLengthMax - start.size() - 3, 'a'), kField).ok());
  EXPECT_FALSE(
      CheckUrl(start + " " + std::string(kUrlLengthMax - start.size() - 2, 'a'), kField).ok());
}

TEST(HttpRules, StoredHeadersAreSortedAndHaveTheUserAgentOfTheService) {
  const auto stored = Stored({{"x-b", "2"}, {"X-A", "1"}, {"Accept", "*/*"}});
  ASSERT_TRUE(stored.ok());
  const std::vector<core::Header> expected = {
      {"Accept", "*/*"}, {"User-Agent", "Google-Cloud-Tasks"}, {"X-A", "1"}, {"x-b", "2"}};
  EXPECT_EQ(*stored, expected);
}

TEST(HttpRules, HeadersOfTheServiceAreDroppedInAnyCase) {
  const auto stored = Stored({{"host", "evil"},
                              {"Content-Length", "5"},
                              {"USER-AGENT", "mine"},
                              {"X-AppEngine-B", "1"},
                              {"X-Google-A", "1"},
                              {"Transfer-Encoding", "chunked"},
                              {"Authorization", "Bearer mine"}});
  ASSERT_TRUE(stored.ok());
  const std::vector<core::Header> expected = {{"Authorization", "Bearer mine"},
                                              {"User-Agent", "Google-Cloud-Tasks"}};
  EXPECT_EQ(*stored, expected);
}

TEST(HttpRules, OneHeaderInTwoCasesIsRefused) {
  const auto stored =
      Stored({{"Content-Type", "a/b"}, {"content-type", "c/d"}, {"Content-A", "1"}});
  EXPECT_TRUE(absl::IsInvalidArgument(stored.status()));
}

TEST(HttpRules, InvalidNamesAreDroppedAndControlCharactersBecomeSpaces) {
  const auto stored = Stored({{"X A", "1"},
                              {"X-A:", "1"},
                              {"", "1"},
                              {"X-B", std::string("1\r\n2\0", 5)},
                              {"X-C", "tab\tand \u00e9"}});
  ASSERT_TRUE(stored.ok());
  const std::vector<core::Header> expected = {
      {"User-Agent", "Google-Cloud-Tasks"}, {"X-B", "1  2 "}, {"X-C", "tab\tand \u00e9"}};
  EXPECT_EQ(*stored, expected);
}

TEST(HttpRules, OnlyStrictModeDropsProxyHeadersAndLongLines) {
  for (const bool is_strict : {false, true}) {
    google::protobuf::Map<std::string, std::string> map;
    for (const char* name : {"via", "From", "Accept-Encoding", "X-Forwarded-For", "X-Google",
                             "Trailer", "X-CloudTasks-TaskName"}) {
      map[name] = "1";
    }
    map["A"] = std::string(8188, 'v');
    map["B"] = std::string(8189, 'v');
    const auto stored = StoredHeaders(map, kField, Compatibility(is_strict));
    ASSERT_TRUE(stored.ok());
    std::string names;
    for (const core::Header& header : *stored) names += header.name + " ";
    EXPECT_EQ(names, is_strict ? "A Trailer User-Agent X-CloudTasks-TaskName "
                               : "A Accept-Encoding B From Trailer User-Agent via "
                                 "X-CloudTasks-TaskName X-Forwarded-For X-Google ");
  }
}

TEST(HttpRules, HeaderBytesMustStayBelowTheLimit) {
  EXPECT_TRUE(Stored({{"X-A", std::string(kHeaderBytesMax - 4, 'v')}}).ok());
  EXPECT_TRUE(
      absl::IsInvalidArgument(Stored({{"X-A", std::string(kHeaderBytesMax - 3, 'v')}}).status()));
}

TEST(HttpRules, OnlyMethodsThatAllowABodyMayHaveOne) {
  using core::HttpMethod;
  for (const HttpMethod method : {HttpMethod::kPost, HttpMethod::kPut, HttpMethod::kPatch}) {
    EXPECT_TRUE(CheckBody(method, 1, kField).ok());
  }
  for (const HttpMethod method :
       {HttpMethod::kGet, HttpMethod::kHead, HttpMethod::kDelete, HttpMethod::kOptions}) {
    EXPECT_TRUE(absl::IsInvalidArgument(CheckBody(method, 1, kField)));
    EXPECT_TRUE(CheckBody(method, 0, kField).ok());
  }
}

}  // namespace
}  // namespace sluice::api
