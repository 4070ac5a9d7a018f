// SPDX-License-Identifier: Apache-2.0
#include "net/grpc_framing.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>
#include "net/testing/framed.h"

namespace sluice::net::grpc_framing_test {
namespace {

using testing::Framed;
using Result = GrpcMessageReader::Result;

// The messages in `bytes` when they come in pieces of `piece_bytes`.
std::vector<std::string> ReadInPieces(std::string_view bytes, std::size_t piece_bytes) {
  GrpcMessageReader reader(1000);
  std::vector<std::string> messages;
  for (; !bytes.empty(); bytes.remove_prefix(std::min(piece_bytes, bytes.size()))) {
    std::string_view piece = bytes.substr(0, piece_bytes);
    while (reader.Next(&piece) == Result::kMessage) messages.emplace_back(reader.message());
    EXPECT_TRUE(piece.empty());
  }
  EXPECT_EQ(reader.held_bytes(), 0u);
  return messages;
}

TEST(GrpcMessageReader, FindsTheSameMessagesHoweverTheyAreSplit) {
  const std::vector<std::string> messages{"first", "", std::string(700, 'x'), "last"};
  std::string bytes;
  for (const std::string& message : messages) bytes += Framed(message);
  for (std::size_t piece = 1; piece <= bytes.size(); ++piece) {
    EXPECT_EQ(ReadInPieces(bytes, piece), messages) << "pieces of " << piece;
  }
}

TEST(GrpcMessageReader, AMessageInOnePieceIsNotCopied) {
  const std::string bytes = Framed("text");
  std::string_view input = bytes;
  GrpcMessageReader reader(1000);
  ASSERT_EQ(reader.Next(&input), Result::kMessage);
  EXPECT_EQ(reader.message().data(), bytes.data() + kGrpcPrefixBytes);
}

TEST(GrpcMessageReader, TheLimitItselfIsAllowedAndOneByteMoreIsNot) {
  for (const std::size_t piece : {std::size_t{1}, std::size_t{100}}) {
    GrpcMessageReader reader(10);
    std::string bytes = Framed(std::string(10, 'x')) + Framed(std::string(11, 'x'));
    int messages = 0;
    Result result = Result::kNeedMore;
    for (std::size_t at = 0; at < bytes.size() && result != Result::kTooLarge; at += piece) {
      std::string_view input = std::string_view(bytes).substr(at, piece);
      while ((result = reader.Next(&input)) == Result::kMessage) ++messages;
    }
    EXPECT_EQ(messages, 1);
    EXPECT_EQ(result, Result::kTooLarge);
    EXPECT_EQ(reader.message_bytes(), 11u);
  }
}

TEST(GrpcMessageReader, BuffersReceivedBytesAndNotTheDeclaredLength) {
  GrpcMessageReader reader(std::size_t{1} << 31U);
  std::string_view input("\0\x7f\xff\xff\xff+", 6);
  EXPECT_EQ(reader.Next(&input), Result::kNeedMore);
  EXPECT_EQ(reader.held_bytes(), 6u);
}

TEST(GrpcMessageReader, AcceptsOnlyValidCompressionFlags) {
  GrpcMessageReader reader(10);
  std::string_view input("\1\0\0\0\1x\2\0\0\0\1x", 12);
  ASSERT_EQ(reader.Next(&input), Result::kMessage);
  EXPECT_TRUE(reader.is_compressed());
  EXPECT_EQ(reader.Next(&input), Result::kInvalid);
}

}  // namespace
}  // namespace sluice::net::grpc_framing_test
