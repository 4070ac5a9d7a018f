// SPDX-License-Identifier: Apache-2.0
#include "net/http1_parser.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace sluice::net::http1_parser_test {
namespace {

using ::testing::HasSubstr;
using Result = Http1Parser::Result;

constexpr std::size_t kHeaderBytesMax = 1000;

// Everything that was read, so that two ways of reading can be compared.
std::string Describe(const HttpRequest& request) {
  std::string text =
      request.method + " " + request.authority + " " + request.path + "?" + request.query + "\n";
  for (const HttpHeader& header : request.headers) text += header.name + "=" + header.value + "\n";
  return text + request.body + "\n";
}

// Reads `input` in pieces of `piece_bytes`. Each piece lies in memory of its own.
std::vector<std::string> ReadAll(std::string_view input, std::size_t piece_bytes) {
  Http1Parser parser(kHeaderBytesMax);
  std::vector<std::string> all;
  for (; !input.empty(); input.remove_prefix(std::min(piece_bytes, input.size()))) {
    const std::string piece(input.substr(0, piece_bytes));
    std::string_view rest = piece;
    for (Result result = parser.Next(&rest); result != Result::kNeedMore;
         result = parser.Next(&rest)) {
      if (result == Result::kInvalid) {
        all.push_back(std::string("invalid: ") + parser.error().text);
        return all;
      }
      if (result == Result::kHeaderTooLarge) {
        all.emplace_back("too large");
        return all;
      }
      if (result == Result::kRequest) all.push_back(Describe(parser.request()));
    }
  }
  return all;
}

std::string FirstOf(std::string_view input) {
  const std::vector<std::string> all = ReadAll(input, input.size());
  return all.empty() ? "incomplete" : all.front();
}

TEST(Http1Parser, PiecesOfAnySizeGiveTheSameRequests) {
  const std::string input =
      "GET /a%2Fb?x=%20y HTTP/1.1\r\nHost: h\r\nX-Empty:\r\nX-Space:  a b \t \r\n\r\n"
      "\r\nPOST http://h:1?q HTTP/1.1\r\nContent-Length: 5\r\n\r\nbody1"
      "POST /c HTTP/1.0\r\nConnection: keep-alive\r\nTransfer-Encoding: chunked\r\n\r\n"
      "3;name=value\r\nabc\r\n4\r\ndefg\r\n0\r\nX-Trailer: dropped\r\n\r\n"
      "GET / HTTP/1.1\r\n\r\n";
  const std::vector<std::string> whole = ReadAll(input, input.size());
  ASSERT_EQ(whole.size(), 4U);
  EXPECT_EQ(whole[0], "GET  /a%2Fb?x=%20y\nHost=h\nX-Empty=\nX-Space=a b\n\n");
  EXPECT_EQ(whole[1], "POST h:1 /?q\nContent-Length=5\nbody1\n");
  EXPECT_EQ(whole[2], "POST  /c?\nConnection=keep-alive\nTransfer-Encoding=chunked\nabcdefg\n");
  for (std::size_t piece_bytes = 1; piece_bytes < input.size(); ++piece_bytes) {
    EXPECT_EQ(ReadAll(input, piece_bytes), whole) << piece_bytes;
  }
}

TEST(Http1Parser, HeaderIsReportedBeforeTheBody) {
  Http1Parser parser(kHeaderBytesMax);
  std::string_view bytes = "POST / HTTP/1.1\r\nConnection: close\r\nContent-Length: 2\r\n\r\n{}";
  EXPECT_FALSE(parser.has_begun());
  ASSERT_EQ(parser.Next(&bytes), Result::kHeader);
  EXPECT_TRUE(parser.has_begun());
  EXPECT_FALSE(parser.is_kept_alive());
  EXPECT_EQ(bytes, "{}");
  ASSERT_EQ(parser.Next(&bytes), Result::kRequest);
  EXPECT_FALSE(parser.has_begun());
  EXPECT_EQ(parser.request().body, "{}");
}

TEST(Http1Parser, DiscardedBodyIsCountedAndNotKept) {
  Http1Parser parser(kHeaderBytesMax);
  std::string_view bytes = "POST / HTTP/1.1\r\nContent-Length: 4\r\n\r\nbody";
  ASSERT_EQ(parser.Next(&bytes), Result::kHeader);
  parser.DiscardBody();
  ASSERT_EQ(parser.Next(&bytes), Result::kRequest);
  EXPECT_EQ(parser.request().body, "");
  EXPECT_EQ(parser.body_bytes(), 4U);
}

TEST(Http1Parser, OtherProtocolsAreDeclinedSilently) {
  EXPECT_THAT(FirstOf("GET / HTTP/1.1\r\nConnection: Upgrade, HTTP2-Settings\r\n"
                      "Upgrade: h2c\r\nHTTP2-Settings: AAMAAABk\r\n\r\n"),
              HasSubstr("Upgrade=h2c"));
  EXPECT_THAT(FirstOf("CONNECT h:1 HTTP/1.1\r\n\r\n"), HasSubstr("CONNECT  h:1?"));
}

TEST(Http1Parser, ValueOnSeveralLinesIsRefusedHoweverItArrives) {
  const std::string input = "GET / HTTP/1.1\r\nX: a\r\n b\r\n\r\n";
  for (std::size_t piece_bytes = 1; piece_bytes <= input.size(); ++piece_bytes) {
    const std::vector<std::string> all = ReadAll(input, piece_bytes);
    ASSERT_EQ(all.size(), 1U) << piece_bytes;
    EXPECT_THAT(all.front(), HasSubstr("next line")) << piece_bytes;
  }
}

TEST(Http1Parser, MalformedRequestsAreRefused) {
  for (const char* input : {
           "GET / HTTP/2.0\r\n\r\n",
           "GET / HTTP/0.9\r\n\r\n",
           "GET /\r\n\r\n",
           "NONE / HTTP/1.1\r\n\r\n",
           "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n",
           "GET / HTTP/1.1\nHost: h\n\n",
           "GET / HTTP/1.1\r\n X: a\r\n\r\n",
           "GET / HTTP/1.1\r\nX : a\r\n\r\n",
           "GET / HTTP/1.1\r\nX: a\x01\r\n\r\n",
           "POST / HTTP/1.1\r\nContent-Length: 1\r\nContent-Length: 1\r\n\r\na",
           "POST / HTTP/1.1\r\nContent-Length: +1\r\n\r\na",
           "POST / HTTP/1.1\r\nContent-Length: 99999999999999999999\r\n\r\na",
           "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nab\r\n0\r\n\r\n",
           "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\nfffffffffffffffff\r\n",
       }) {
    EXPECT_THAT(FirstOf(input), HasSubstr("invalid")) << input;
  }
}

TEST(Http1Parser, HeaderIsLimitedInBytesAndFields) {
  const auto get = [](std::size_t target_bytes, std::size_t value_bytes) {
    return FirstOf("GET /" + std::string(target_bytes, 'p') +
                   " HTTP/1.1\r\nX: " + std::string(value_bytes, 'x') + "\r\n\r\n");
  };
  EXPECT_THAT(get(0, kHeaderBytesMax - 6), HasSubstr("GET"));  // "/", "X", and 4 bytes a field
  EXPECT_EQ(get(0, kHeaderBytesMax - 5), "too large");
  EXPECT_EQ(get(kHeaderBytesMax, 0), "too large");

  Http1Parser parser(std::size_t{1} << 20);
  std::string fields = "GET / HTTP/1.1\r\n";
  for (int i = 0; i < 501; ++i) fields += "X:\r\n";
  std::string_view bytes = fields;
  EXPECT_EQ(parser.Next(&bytes), Result::kHeaderTooLarge);
}

TEST(Http1Parser, TrailersCountAsHeader) {
  EXPECT_EQ(FirstOf("POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n0\r\nX: " +
                    std::string(kHeaderBytesMax, 'x') + "\r\n\r\n"),
            "too large");
}

}  // namespace
}  // namespace sluice::net::http1_parser_test
