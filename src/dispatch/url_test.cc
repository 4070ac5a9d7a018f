// SPDX-License-Identifier: Apache-2.0
#include "dispatch/url.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "base/url.h"

namespace sluice::dispatch {
namespace {

std::string Encoded(std::string_view url) {
  const StatusOr<std::string> result = UrlForRequest(url);
  EXPECT_TRUE(result.ok()) << url << ": " << Message(result.status());
  return result.ok() ? *result : std::string();
}

bool IsRefused(std::string_view url) {
  return UrlForRequest(url).status().code() == absl::StatusCode::kInvalidArgument;
}

TEST(Url, AValidUrlIsUnchanged) {
  for (const char* url :
       {"http://h", "https://h:8443/a/b?c=d&e=%2F+f", "http://[::1]:80/x", "HTTP://Host/a%20b",
        "http://user:pw@h/", "http://h?q", "http://h/a/../b/./c//d", "http://h/\"<>\\^`{|}"}) {
    EXPECT_EQ(Encoded(url), url);
  }
}

TEST(Url, SpacesControlsAndBytesBeyondAsciiAreEncoded) {
  EXPECT_EQ(Encoded("http://h/a b?c d"), "http://h/a%20b?c%20d");
  EXPECT_EQ(Encoded("http://h/\r\nX: 1\t\x7f"), "http://h/%0D%0AX:%201%09%7F");
  EXPECT_EQ(Encoded("http://h/\xc3\xa9"), "http://h/%C3%A9");
}

TEST(Url, PathAndQueryCannotBreakTheRequestLine) {
  for (int byte = 0; byte < 256; ++byte) {
    std::string url = "http://h/?x";
    url.push_back(static_cast<char>(byte));
    const StatusOr<std::string> result = UrlForRequest(url);
    ASSERT_TRUE(result.ok()) << byte;
    for (const char c : *result) {
      EXPECT_GT(c, 0x20) << byte;
      EXPECT_LT(c, 0x7f) << byte;
    }
  }
}

// The examples of RFC 3986, section 5.4, without their fragments.
TEST(Url, ReferencesAreResolvedAsInTheStandard) {
  const std::vector<std::pair<std::string, std::string>> paths = {
      {"g", "/b/c/g"},
      {"./g", "/b/c/g"},
      {"g/", "/b/c/g/"},
      {"/g", "/g"},
      {"?y", "/b/c/d;p?y"},
      {"g?y", "/b/c/g?y"},
      {"#s", "/b/c/d;p?q"},
      {"g?y#s", "/b/c/g?y"},
      {";x", "/b/c/;x"},
      {"", "/b/c/d;p?q"},
      {".", "/b/c/"},
      {"./", "/b/c/"},
      {"..", "/b/"},
      {"../g", "/b/g"},
      {"../..", "/"},
      {"../../../g", "/g"},
      {"/./g", "/g"},
      {"/../g", "/g"},
      {"g.", "/b/c/g."},
      {"..g", "/b/c/..g"},
      {"./g/.", "/b/c/g/"},
      {"g/../h", "/b/c/h"},
      {"g?y/../x", "/b/c/g?y/../x"},
      {"g#s/../x", "/b/c/g"},
  };
  for (const auto& [reference, path] : paths) {
    EXPECT_EQ(ResolveReference("http://a/b/c/d;p?q", reference), "http://a" + path) << reference;
  }
  EXPECT_EQ(ResolveReference("http://a/b/c/d;p?q", "//g"), "http://g");
  EXPECT_EQ(ResolveReference("http://a/b/c/d;p?q", "g:h"), "g:h");
}

TEST(Url, OnlyAReferenceWithAHostChangesTheHost) {
  EXPECT_EQ(ResolveReference("http://a", "@b"), "http://a/@b");
  EXPECT_EQ(ResolveReference("http://a?x/y", ".b"), "http://a/.b");
  EXPECT_EQ(ResolveReference("http://a/x", "/..//b"), "http://a//b");
  EXPECT_EQ(ResolveReference("http://a/x", "/in?next=http://b/"), "http://a/in?next=http://b/");
  EXPECT_EQ(ResolveReference("https://u:p@a/x?k", "//b:1/c/../d"), "https://b:1/d");
}

TEST(Url, TheFragmentIsDropped) {
  EXPECT_EQ(Encoded("http://h/a#b"), "http://h/a");
  EXPECT_EQ(Encoded("http://h/a?b#c?d#e"), "http://h/a?b");
  EXPECT_EQ(Encoded("http://h#a/b"), "http://h");
}

TEST(Url, WhatABrowserAcceptsIsDelivered) {
  EXPECT_EQ(Encoded("http://h/%zz?q=100%"), "http://h/%zz?q=100%");
  EXPECT_EQ(Encoded("https://BÜCHER.example:8443/"), "https://xn--bcher-kva.example:8443/");
  EXPECT_EQ(Encoded("http://b%C3%BCcher。example"), "http://xn--bcher-kva.example");
  EXPECT_EQ(Encoded("http://faß.example"), "http://xn--fa-hia.example");
  EXPECT_EQ(Encoded("http://☃.example"), "http://xn--n3h.example");
  EXPECT_EQ(Encoded("http://a@b:c d@h:80 "), "http://a%40b:c%20d@h:80");
  EXPECT_EQ(Encoded(R"(http://\h\a\b?\)"), R"(http://h/a/b?\)");
}

TEST(Url, ConvertingAHostCannotChangeWhereItEnds) {
  for (const char* url : {"http://a／b/", "http://a＠b/", "http://a：1/", "http://a%2Fb/",
                          "http://a%00/", "http://\xff/"}) {
    EXPECT_TRUE(IsRefused(url)) << url;
  }
}

TEST(Url, AMalformedEscapeInTheFragmentIsIgnored) {
  EXPECT_EQ(Encoded("http://h/a#%zz"), "http://h/a");
}

TEST(Url, RefusesInvalidUrls) {
  for (const char* url :
       {"", "h/a", "ftp://h/", "file:///etc/passwd", "http:/h", "http://", "http:///a",
        "http://:80/", "http://user@/", "http://h h/", "http://h\r/", "//h/a", "javascript:1"}) {
    EXPECT_TRUE(IsRefused(url)) << url;
  }
}

TEST(Url, TheOriginHasNoSecrets) {
  EXPECT_EQ(Origin("https://user:secret@h:8443/a?token=x"), "https://h:8443");
  EXPECT_EQ(Origin("http://h?token=x"), "http://h");
  EXPECT_EQ(Origin("nonsense"), "");
}

TEST(SplitUrl, TheAuthorityEndsAtThePathQueryOrFragment) {
  const UrlParts parts = SplitUrl("https://u:p@w@[::1]:8443/a@b?c#d");
  EXPECT_EQ(parts.prefix, "https://");
  EXPECT_EQ(parts.authority, "u:p@w@[::1]:8443");
  EXPECT_EQ(parts.HostAndPort(), "[::1]:8443");
  EXPECT_EQ(parts.PathAndQuery(), "/a@b?c");
  EXPECT_EQ(SplitUrl("http://a?@b").HostAndPort(), "a");
  EXPECT_EQ(SplitUrl("http://a#@b").HostAndPort(), "a");
  EXPECT_EQ(SplitUrl("a/b").authority, "a");
  EXPECT_EQ(SplitUrl("").rest, "");
}

}  // namespace
}  // namespace sluice::dispatch
