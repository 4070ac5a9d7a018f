// SPDX-License-Identifier: Apache-2.0
#include "console/pages.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "console/files.h"
#include "net/gzip.h"

namespace sluice::console {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Lt;

class PagesTest : public ::testing::Test {
 protected:
  static net::HttpResponse Get(std::string path, std::vector<net::HttpHeader> headers = {},
                               bool is_read_only = false) {
    net::HttpRequest request;
    request.method = "GET";
    request.path = std::move(path);
    request.headers = std::move(headers);
    return Pages("1.2.3", is_read_only).Respond(request);
  }
  static std::string HeaderOf(const net::HttpResponse& response, std::string_view name) {
    for (const net::HttpHeader& header : response.headers) {
      if (header.name == name) return header.value;
    }
    return "";
  }
};

TEST_F(PagesTest, FilesAreCompressedIfTheClientAcceptsGzip) {
  std::size_t bytes = 0;
  for (const File& file : Files()) {
    const net::HttpResponse plain = Get(std::string(file.path));
    const net::HttpResponse packed =
        Get(std::string(file.path), {{"Accept-Encoding", "gzip, deflate, br"}});
    EXPECT_EQ(plain.status, 200) << file.path;
    EXPECT_EQ(plain.body.size(), file.bytes);
    EXPECT_EQ(HeaderOf(packed, "Content-Encoding"), "gzip");
    std::string unpacked;
    ASSERT_EQ(net::Gunzip(packed.body, file.bytes, &unpacked), net::GunzipResult::kDone);
    EXPECT_EQ(unpacked, plain.body);
    bytes += packed.body.size();
  }
  EXPECT_THAT(bytes, Lt(250'000u)) << "what the pages add to the server";
}

TEST_F(PagesTest, ACachedFileGetsNotModified) {
  const net::HttpResponse page = Get("/ui/");
  EXPECT_THAT(page.body, HasSubstr("<!doctype html>"));
  const net::HttpResponse again = Get("/ui/", {{"If-None-Match", HeaderOf(page, "ETag")}});
  EXPECT_EQ(again.status, 304);
  EXPECT_THAT(again.body, IsEmpty());
  EXPECT_EQ(Get("/ui/", {{"If-None-Match", "\"other\""}}).status, 200);
}

TEST_F(PagesTest, ThePolicyForbidsForeignScriptsAndMarkupFromStrings) {
  const std::string policy = HeaderOf(Get("/ui/"), "Content-Security-Policy");
  EXPECT_THAT(policy, HasSubstr("default-src 'none'; script-src 'self';"));
  EXPECT_THAT(policy, HasSubstr("require-trusted-types-for 'script'"));
  EXPECT_THAT(policy, HasSubstr("frame-ancestors 'none'"));
}

TEST_F(PagesTest, SettingsSayWhatThePagesOffer) {
  EXPECT_EQ(Get("/ui/settings.json").body, R"({"version": "1.2.3", "is_read_only": false})");
  EXPECT_EQ(Get("/ui/settings.json", {}, true).body,
            R"({"version": "1.2.3", "is_read_only": true})");
}

TEST_F(PagesTest, OtherPathsAndMethodsAreRefused) {
  EXPECT_EQ(HeaderOf(Get("/ui"), "Location"), "ui/");
  EXPECT_EQ(Get("/ui/../secret").status, 404);
  EXPECT_EQ(Get("/ui/index.html").status, 404);
  net::HttpRequest request;
  request.method = "POST";
  request.path = "/ui/";
  EXPECT_EQ(Pages("1", false).Respond(request).status, 405);
}

}  // namespace
}  // namespace sluice::console
