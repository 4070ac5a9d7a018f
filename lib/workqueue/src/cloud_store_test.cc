// SPDX-License-Identifier: Apache-2.0
//
// What is special about Cloud Storage; object_store_test.cc has the contract of all stores.

#include "sluice/workqueue/cloud_store.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>

#include "env/virtual_clock.h"
#include "testing/strict_cloud.h"

namespace sluice::workqueue {
namespace {

using testing::HasSubstr;

/// Gives one response to all requests, and keeps the last.
class CannedTransport : public HttpTransport {
 public:
  StatusOr<Response> Send(const Request& request) override {
    last = request;
    if (on_request) on_request();
    return response;
  }
  Request last;
  std::function<void()> on_request;
  StatusOr<Response> response = Response{.status = 200, .body = "{}"};
};

class CloudStoreTest : public testing::Test {
 protected:
  absl::StatusCode CodeFor(int status, const std::string& reason = "") {
    transport_.response = HttpTransport::Response{
        .status = status,
        .body = fmt::format(R"({{"error": {{"message": "text", "errors": [{{"reason": "{}"}}]}}}})",
                            reason)};
    return store_.Get("a").status().code();
  }

  env::VirtualClock clock_{absl::FromUnixSeconds(1'800'000'000)};
  CannedTransport transport_;
  CloudStore store_{"my-bucket", &transport_, &clock_};
};

TEST_F(CloudStoreTest, NamesAreEncodedInPaths) {
  IgnoreError(store_.Delete("queued/a/b c%?#\xc3\xa4", {.generation = 7}),
              "only the request counts");
  EXPECT_EQ(transport_.last.target,
            "/storage/v1/b/my-bucket/o/queued%2Fa%2Fb%20c%25%3F%23%C3%A4?ifGenerationMatch=7");
}

TEST_F(CloudStoreTest, RequestsHaveTheConditionsOfTheirCalls) {
  const std::string objects = "/storage/v1/b/my-bucket/o";
  const auto target_of = [this](const Status& status) {
    IgnoreError(status, "only the request counts");
    return transport_.last.target;
  };
  // Otherwise the patched object is read.
  transport_.response->body =
      R"({"name":"a","generation":"7","metageneration":"2","timeCreated":"2026-01-01T00:00:00Z"})";
  EXPECT_EQ(target_of(store_.Patch("a", {.generation = 7}, {{"k", "v"}, {"gone", {}}}).status()),
            objects + "/a?ifGenerationMatch=7");
  EXPECT_EQ(transport_.last.body, R"({"metadata":{"gone":null,"k":"v"}})");
  EXPECT_EQ(target_of(store_.Patch("a", {.generation = 7, .metageneration = 2}, {}).status()),
            objects + "/a?ifGenerationMatch=7&ifMetagenerationMatch=2");
  CopyRequest copy = {.source = "a", .source_version = {7, 2}, .destination = "b"};
  const std::string copied = objects + "/a/rewriteTo/b/my-bucket/o/b?sourceGeneration=7" +
                             "&ifSourceMetagenerationMatch=2";
  EXPECT_EQ(target_of(store_.Copy(copy).status()), copied + "&ifGenerationMatch=0");
  copy.must_be_new = false;
  EXPECT_EQ(target_of(store_.Copy(copy).status()), copied);
  EXPECT_THAT(target_of(store_.List({.prefix = "queued/"}).status()),
              testing::AllOf(HasSubstr("prefix=queued%2F"), HasSubstr("generation"),
                             HasSubstr("metageneration"), HasSubstr("maxResults=1000")));
}

TEST_F(CloudStoreTest, ErrorsHaveTheCodesOfTheContract) {
  using Code = absl::StatusCode;
  EXPECT_EQ(CodeFor(404), Code::kNotFound);
  EXPECT_EQ(CodeFor(412, "conditionNotMet"), Code::kFailedPrecondition);
  EXPECT_EQ(CodeFor(409), Code::kAborted);
  EXPECT_EQ(CodeFor(429), Code::kResourceExhausted);
  EXPECT_EQ(CodeFor(403, "rateLimitExceeded"), Code::kResourceExhausted);
  EXPECT_EQ(CodeFor(403, "forbidden"), Code::kPermissionDenied);
  EXPECT_EQ(CodeFor(401), Code::kUnauthenticated);
  for (const int status : {408, 500, 502, 503, 504, 302})
    EXPECT_EQ(CodeFor(status), Code::kUnavailable);
  for (const int status : {405, 411, 413}) EXPECT_EQ(CodeFor(status), Code::kInternal);
  EXPECT_THAT(std::string(Message(store_.Get("a").status())), HasSubstr("text"));
}

TEST_F(CloudStoreTest, InvalidResponsesAreErrors) {
  for (const char* body : {"", "<html>", "[]", "{}", R"({"name": "a", "generation": 1})",
                           R"({"name": "a", "generation": "x", "metageneration": "1"})"}) {
    transport_.response = HttpTransport::Response{.status = 200, .body = body};
    EXPECT_TRUE(absl::IsUnavailable(store_.Get("a").status())) << body;
    EXPECT_TRUE(absl::IsUnavailable(store_.Copy({.source = "a", .destination = "b"}).status()));
  }
}

TEST_F(CloudStoreTest, ListingContinuesWhenAPageIsShortOrEmpty) {
  StrictCloud cloud(&clock_);
  CloudStore store(std::string(StrictCloud::kBucket), &cloud, &clock_);
  for (const char* name : {"p/a", "p/b", "p/c"}) ASSERT_TRUE(store.Create(name, {}).ok());
  cloud.ShortenPages(1);
  // The first page has only the name itself, which does not count.
  const StatusOr<ListPage> page = store.List({.prefix = "p/", .after = "p/a"});
  ASSERT_TRUE(page.ok()) << page.status();
  ASSERT_EQ(page->objects.size(), 1U);
  EXPECT_EQ(page->objects[0].name, "p/b");
  EXPECT_TRUE(page->has_more);
}

TEST_F(CloudStoreTest, ListingFollowsAnyNumberOfEmptyPagesButNoCycle) {
  constexpr int kEmptyPages = 5000;
  int pages = 0;
  transport_.on_request = [&] {
    if (pages > 0) {
      EXPECT_TRUE(transport_.last.target.ends_with(fmt::format("&pageToken={}", pages)));
    }
    transport_.response->body = ++pages <= kEmptyPages
                                    ? fmt::format(R"({{"nextPageToken": "{}"}})", pages)
                                    : R"({"items": [{"name": "p/a"}]})";
  };
  const StatusOr<ListPage> page = store_.List({.prefix = "p/", .has_names_only = true});
  ASSERT_TRUE(page.ok()) << page.status();
  EXPECT_EQ(page->objects.size(), 1U);
  for (const int cycle : {1, 7}) {
    transport_.on_request = [&] {
      transport_.response->body = fmt::format(R"({{"nextPageToken": "{}"}})", ++pages % cycle);
    };
    EXPECT_TRUE(absl::IsUnavailable(store_.List({.prefix = "p/"}).status()));
  }
}

// A clock that seems to be ahead would end the leases of other processes early.
TEST_F(CloudStoreTest, SlowResponseIsNotTakenForClockSkew) {
  transport_.on_request = [&] {
    clock_.Advance(absl::Seconds(9));
    transport_.response->date =
        absl::FormatTime("%a, %d %b %Y %H:%M:%S GMT", clock_.Now(), absl::UTCTimeZone());
  };
  EXPECT_TRUE(store_.List({}).ok());
  EXPECT_EQ(store_.Now(), clock_.Now());
}

TEST_F(CloudStoreTest, TimeIsThatOfTheStore) {
  const Time server = absl::FromUnixSeconds(1'800'000'600);
  transport_.response = HttpTransport::Response{
      .status = 404,
      .date = absl::FormatTime("%a, %d %b %Y %H:%M:%S GMT", server, absl::UTCTimeZone())};
  EXPECT_EQ(store_.Now(), clock_.Now());
  EXPECT_TRUE(absl::IsNotFound(store_.Get("a").status()));
  EXPECT_EQ(store_.Now(), server);
  clock_.Set(server + absl::Seconds(2));  // within the latency of a response
  EXPECT_TRUE(absl::IsNotFound(store_.Get("a").status()));
  EXPECT_EQ(store_.Now(), clock_.Now());
}

}  // namespace
}  // namespace sluice::workqueue
