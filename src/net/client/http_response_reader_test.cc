// SPDX-License-Identifier: Apache-2.0
#include "net/client/http_response_reader.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <random>
#include <string>
#include <string_view>
#include <vector>

#include "base/testing/rounds.h"
#include "net/testing/response_summary.h"

namespace sluice::net::response_reader_test {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;
using testing::Summary;

struct Case {
  std::string bytes;
  std::string summary;
  bool closes = false;
  HttpResponseReader::Request request = {};
};

std::vector<Case> Cases() {
  const std::string ok = "HTTP/1.1 200 OK\r\n";
  const std::string two = "Content-Length: 2\r\n\r\nok";
  const std::string chunked = "Transfer-Encoding: chunked\r\n\r\n";
  const std::string valid = "200 complete reusable ";
  const std::string odd = "200 complete malformed ";
  const std::string with_two = "Content-Length=2 body=ok";
  const std::string with_chunks = "Transfer-Encoding=chunked body=ok";
  return {
      // Valid responses.
      {ok + two, valid + with_two},
      {"HTTP/1.1 200\r\n" + two, valid + with_two},
      {"HTTP/1.1 200 \xe9\nContent-Length:2 \n\nok", valid + with_two},
      {ok + "Content-Length: 2, 2\r\n" + two, valid + "Content-Length=2, 2 " + with_two},
      {ok + chunked + "1;a=b\r\no\r\n01\r\nk\r\n0\r\nA: b\r\n\r\n", valid + with_chunks},
      {"HTTP/1.1 103 Hints\r\nContent-Length: 9\r\n\r\n" + ok + two, valid + with_two},
      {"HTTP/1.1 204 No\r\nContent-Length: 0\r\n\r\n", "204 complete reusable Content-Length=0"},
      {"HTTP/1.1 304 Same\r\nContent-Length: 9\r\n\r\n", "304 complete reusable Content-Length=9"},
      {ok + chunked, valid + "Transfer-Encoding=chunked", false, {.expects_no_body = true}},

      // Valid responses that end their connection.
      {ok + "Connection: a, Close\r\n" + two, "200 complete Connection=a, Close " + with_two},
      {"HTTP/1.0 200 OK\r\n" + two, "200 complete " + with_two},
      {"HTTP/1.0 200 OK\r\nConnection: Keep-Alive\r\n" + two,
       valid + "Connection=Keep-Alive " + with_two},
      {ok + "Proxy-Connection: close\r\n" + two, valid + "Proxy-Connection=close " + with_two},
      {ok + "Proxy-Connection: close\r\n" + two,
       "200 complete Proxy-Connection=close " + with_two,
       false,
       {.is_forwarded = true}},
      {ok + "\r\nok", "200 open body=ok"},
      {ok + "\r\nok", "200 complete body=ok", true},
      {ok + two + "\r\n", "200 complete " + with_two},

      // Malformed responses whose later headers and body are still read.
      {"\r\n" + ok + two, odd + with_two},
      {"http/1.1 200 ok\r\n" + two, odd + with_two},
      {"HTTP/2 200\r\n" + two, odd + with_two},
      {"HTTP/1.1  200 OK\r\n" + two, odd + with_two},
      {"HTTP/1.1 200OK\r\n" + two, odd + with_two},
      {"HTTP/1.1 200 OK\r\r\nContent-Length: 2\r\r\n\r\r\nok", odd + with_two},
      {ok + "no colon\r\n" + two, odd + with_two},
      {ok + "A : b\r\n" + two, odd + "A=b " + with_two},
      {ok + "A: b\x01\r\n" + two, odd + "A=b\x01 " + with_two},
      {ok + "A: b\r\n\tc\r\n" + two, odd + "A=b c " + with_two},
      {ok + chunked + "2 \r\nok\r\n0\r\n\r\n", odd + with_chunks},
      {ok + chunked + "2\nok\n0\n\n", odd + with_chunks},
      {ok + chunked + "2\r\nok\r\n0\r\n" + ok + "\r\n", odd + with_chunks},

      // Responses whose end is in doubt.
      {ok + "Content-Length: 9\r\n" + chunked + "2\r\nok\r\n0\r\n\r\n",
       odd + "Content-Length=9 " + with_chunks},
      {ok + "Transfer-Encoding: identity\r\n" + two,
       odd + "Transfer-Encoding=identity " + with_two},
      {"HTTP/1.1 204 No\r\nContent-Length: 4\r\n\r\n", "204 complete malformed Content-Length=4"},
      {"HTTP/1.1 204 No\r\n" + chunked, "204 complete malformed Transfer-Encoding=chunked"},
      {ok + "Content-Length: 1\r\n" + two,
       "200 abandoned malformed Content-Length=1 Content-Length=2"},
      {ok + "Content-Length: -1\r\n\r\n", "200 abandoned malformed Content-Length=-1"},
      {ok + "Content-Length:\r\n\r\n", "200 abandoned malformed Content-Length="},
      {ok + chunked + "thanks\r\n", "200 abandoned malformed Transfer-Encoding=chunked"},
      {ok + chunked + "2\r\nokay\r\n", "200 abandoned malformed " + with_chunks},
      {ok + chunked + "2\r\nok\r\n", "200 abandoned cut-off " + with_chunks, true},
      {ok + "Location: /a\r\nRetry-After: 12", "200 abandoned cut-off Location=/a", true},
      {"HTTP/1.1 200", "200 abandoned cut-off", true},

      // No final status.
      {"HTTP/1.1 200", "0 open"},
      {"HTTP/1.1 20", "0 abandoned not-http", true},
      {"HTTP/1.1 100 Continue\r\n\r\n", "0 abandoned cut-off", true},
      {"HTTP/1.1 2000 OK\r\n", "0 abandoned not-http"},
      {"HTTP/1.1 099 OK\r\n", "0 abandoned not-http"},
      {"HTTP/1.1\r\n", "0 abandoned not-http"},
      {"HTTP/" + std::string(100, '1'), "0 abandoned not-http"},
      {"{", "0 abandoned not-http"},
  };
}

/// Reads the case in pieces that end at `cuts`, which must ascend.
std::string ReadInPieces(const Case& each, const std::vector<std::size_t>& cuts,
                         HttpResponseReader& reader) {
  reader.Reset(each.request);
  const std::string_view bytes = each.bytes;
  std::size_t begin = 0;
  for (const std::size_t end : cuts) {
    reader.Read(bytes.substr(begin, end - begin));
    begin = end;
  }
  reader.Read(bytes.substr(begin));
  if (each.closes) reader.ReadEnd();
  return Summary(reader);
}

TEST(HttpResponseReader, EachResponseIsReadRightWhereverItIsCut) {
  HttpResponseReader reader({});
  for (const Case& each : Cases()) {
    for (std::size_t cut = 0; cut < each.bytes.size(); ++cut)
      ASSERT_EQ(ReadInPieces(each, {cut}, reader), each.summary) << each.bytes << " at " << cut;
  }
}

TEST(HttpResponseReader, DamagedResponsesAreReadAlikeWhereverTheyAreCut) {
  const std::vector<Case> cases = Cases();
  constexpr std::string_view kDamage = "\r\n :,;019aH";
  const SeedRange seeds(1000);
  for (auto seed = seeds.first; seed < seeds.end; ++seed) {
    std::mt19937_64 random(seed);
    Case each = cases[random() % cases.size()];
    for (auto edits = random() % 4; edits > 0; --edits) {
      each.bytes.replace(random() % (each.bytes.size() + 1), random() % 2, random() % 2,
                         kDamage[random() % kDamage.size()]);
    }
    HttpResponseReader reader({.header_bytes_max = 20 + random() % 200,
                               .body_bytes_max = random() % 8,
                               .kept_success_bytes_max = random() % 8});
    const std::string whole = ReadInPieces(each, {}, reader);
    std::vector<std::size_t> all_cuts;
    for (std::size_t cut = 0; cut < each.bytes.size(); ++cut) {
      ASSERT_EQ(ReadInPieces(each, {cut}, reader), whole) << "seed " << seed << " at " << cut;
      all_cuts.push_back(cut);
    }
    ASSERT_EQ(ReadInPieces(each, all_cuts, reader), whole) << "seed " << seed;
  }
}

TEST(HttpResponseReader, NoStartOfAResponseKeepsTheConnectionOrHasAnotherStatus) {
  HttpResponseReader reader({});
  for (const Case& each : Cases()) {
    if (!each.summary.contains("reusable")) continue;
    for (std::size_t size = 0; size < each.bytes.size(); ++size) {
      reader.Reset(each.request);
      reader.Read(each.bytes.substr(0, size));
      ASSERT_FALSE(reader.is_done()) << each.bytes << " at " << size;
      reader.ReadEnd();
      ASSERT_FALSE(reader.is_complete()) << each.bytes << " at " << size;
      ASSERT_THAT(reader.status(), ::testing::AnyOf(0, std::stoi(each.summary)));
    }
  }
}

TEST(HttpResponseReader, AResponseMayReachItsLimitsButNotExceedThem) {
  const std::string head = "HTTP/1.1 500 Oops\r\nContent-Length: 4\r\n\r\n";
  const auto read = [&](const HttpResponseReader::Limits& limits) {
    HttpResponseReader reader(limits);
    return ReadInPieces({.bytes = head + "body"}, {}, reader);
  };
  EXPECT_THAT(read({.header_bytes_max = head.size(), .body_bytes_max = 4}), HasSubstr("reusable"));
  EXPECT_THAT(read({.header_bytes_max = head.size() - 1}), StartsWith("500 abandoned long-head"));
  EXPECT_THAT(read({.body_bytes_max = 3}), StartsWith("500 abandoned long-body"));
  EXPECT_EQ(read({.kept_success_bytes_max = 0, .kept_failure_bytes_max = 2}),
            "500 complete reusable Content-Length=4 body=bo");
}

TEST(HttpResponseReader, ItUsesNoByteAfterTheResponse) {
  HttpResponseReader reader({});
  reader.Reset({.expects_no_body = true});
  EXPECT_EQ(reader.Read("HTTP/1.0 200 Go on\n\ntunnel"), 20U);
  EXPECT_EQ(reader.status_text(), "200 Go on");
}

}  // namespace
}  // namespace sluice::net::response_reader_test
