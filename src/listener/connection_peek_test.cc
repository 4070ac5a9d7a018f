// SPDX-License-Identifier: Apache-2.0
#include "listener/connection_peek.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <random>
#include <string>
#include <vector>

// The result must be correct, must not change with more bytes, and must be known after
// kPeekBytesMax bytes at the latest.

namespace sluice::listener::connection_peek_test {
namespace {

constexpr std::string_view kPreface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
// The head of a record with a ClientHello, as it begins.
constexpr std::string_view kClientHello("\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03", 11);

// Every proper prefix must be undecided or already have the final verdict.
void ExpectEachPrefixAgrees(std::string_view bytes, PeekResult verdict) {
  bool is_decided = false;
  for (std::size_t size = 0; size <= bytes.size(); ++size) {
    const PeekResult seen = ClassifyConnection(bytes.substr(0, size));
    if (seen == PeekResult::kNeedMore) {
      EXPECT_FALSE(is_decided) << "undecided again at " << size;
    } else {
      is_decided = true;
      EXPECT_EQ(seen, verdict) << "at " << size;
    }
  }
  EXPECT_TRUE(is_decided);
}

TEST(ConnectionPeek, Http2PrefaceIsKnownOnlyWhenComplete) {
  EXPECT_EQ(ClassifyConnection(kPreface.substr(0, kPreface.size() - 1)), PeekResult::kNeedMore);
  ExpectEachPrefixAgrees(kPreface, PeekResult::kHttp2);
  EXPECT_EQ(ClassifyConnection(std::string(kPreface) + "more"), PeekResult::kHttp2);
}

TEST(ConnectionPeek, BrokenPrefaceIsRefused) {
  EXPECT_EQ(ClassifyConnection("PRI * HTTP/2.1\r\n"), PeekResult::kRefuse);
  EXPECT_EQ(ClassifyConnection("PRI / HTTP/1.1\r\n\r\n"), PeekResult::kRefuse);
}

TEST(ConnectionPeek, RequestLinesAreHttp1) {
  for (const char* line : {"GET / HTTP/1.1\r\n", "POST /v2/x HTTP/1.1", "PATCH /", "DELETE /a",
                           "PROPFIND / HTTP/1.1", "PRIVATE / HTTP/1.1", "M-SEARCH * HTTP/1.1"}) {
    ExpectEachPrefixAgrees(line, PeekResult::kHttp1);
  }
}

TEST(ConnectionPeek, GarbageIsRefusedAtTheFirstInvalidByte) {
  EXPECT_EQ(ClassifyConnection(std::string(1, '\0')), PeekResult::kRefuse);
  EXPECT_EQ(ClassifyConnection("\xff\xfe"), PeekResult::kRefuse);
  EXPECT_EQ(ClassifyConnection("hello\r\n"), PeekResult::kRefuse);
  EXPECT_EQ(ClassifyConnection(" GET /"), PeekResult::kRefuse);
  EXPECT_EQ(ClassifyConnection("GET\r\n"), PeekResult::kRefuse);
  EXPECT_EQ(ClassifyConnection("SSH-2.0-x"), PeekResult::kRefuse);
  EXPECT_EQ(ClassifyConnection("\x16\x02"), PeekResult::kRefuse);
}

TEST(ConnectionPeek, MethodOfUnreasonableLengthIsRefused) {
  const std::string longest(kMethodBytesMax, 'A');
  EXPECT_EQ(ClassifyConnection(longest), PeekResult::kNeedMore);
  EXPECT_EQ(ClassifyConnection(longest + " /"), PeekResult::kHttp1);
  EXPECT_EQ(ClassifyConnection(longest + "A"), PeekResult::kRefuse);
}

TEST(ConnectionPeek, HandshakeRecordsAreTls) {
  ExpectEachPrefixAgrees(kClientHello, PeekResult::kTls);
}

// Randomly corrupted input: the result must not change with more bytes, and must be known at the
// maximum size.
TEST(ConnectionPeek, ResultsForCorruptedInputAreStable) {
  constexpr std::uint64_t kSeed = 8085;
  constexpr int kRounds = 1000;
  std::mt19937_64 random(kSeed);
  const std::vector<std::string> good = {std::string(kPreface), "GET / HTTP/1.1\r\n\r\n",
                                         std::string(kClientHello)};
  for (int round = 0; round < kRounds; ++round) {
    std::string bytes = good[random() % good.size()];
    const std::size_t damages = 1 + random() % 4;
    for (std::size_t i = 0; i < damages; ++i) {
      bytes[random() % bytes.size()] = static_cast<char>(random());
    }
    while (bytes.size() < kPeekBytesMax) bytes.push_back(static_cast<char>(random()));
    PeekResult decided = PeekResult::kNeedMore;
    for (std::size_t size = 0; size <= bytes.size(); ++size) {
      const PeekResult seen = ClassifyConnection(std::string_view(bytes).substr(0, size));
      if (decided != PeekResult::kNeedMore) {
        ASSERT_EQ(seen, decided) << "seed " << kSeed << " round " << round << " at " << size;
      }
      decided = seen;
    }
    ASSERT_NE(decided, PeekResult::kNeedMore) << "seed " << kSeed << " round " << round;
  }
}

}  // namespace
}  // namespace sluice::listener::connection_peek_test
