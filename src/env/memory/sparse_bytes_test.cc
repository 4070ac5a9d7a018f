// SPDX-License-Identifier: Apache-2.0
#include "env/memory/sparse_bytes.h"

#include <gtest/gtest.h>

#include <random>
#include <string>
#include "base/testing/rounds.h"

namespace sluice::env {
namespace {

constexpr std::uint64_t kPage = SparseBytes::kPageBytes;

std::string All(const SparseBytes& bytes) {
  std::string out(bytes.size() + 1, 'z');
  out.resize(bytes.Read(0, out.size(), out.data()));
  return out;
}

TEST(SparseBytes, BehavesAsAStringUnderRandomChanges) {
  constexpr std::uint64_t kSeed = 20261;
  constexpr std::uint64_t kSizeMax = 5 * kPage;
  SCOPED_TRACE(kSeed);
  std::mt19937_64 random(kSeed);
  SparseBytes bytes;
  std::string model;
  for (int step = 0; step < Rounds(2000); ++step) {
    const std::uint64_t offset = random() % kSizeMax;
    // Some changes end at the end of a page.
    const std::uint64_t end = random() % 4 == 0 ? (offset / kPage + 1) * kPage
                                                : offset + random() % (kSizeMax - offset + 1);
    const std::uint64_t count = end - offset;
    const std::uint64_t kind = random() % 8;
    if (kind == 0) {
      bytes.Resize(offset);
      model.resize(offset, '\0');
      continue;
    }
    if (count == 0) continue;
    if (model.size() < end) model.resize(end, '\0');
    if (kind < 4) {
      bytes.Zero(offset, count);
      model.replace(offset, count, count, '\0');
    } else {
      const std::string data(count, static_cast<char>('a' + step % 26));
      bytes.Write(offset, data);
      model.replace(offset, count, data);
    }
    ASSERT_TRUE(All(bytes) == model) << "step " << step;
    const std::uint64_t from = random() % kSizeMax;
    std::string part(random() % kPage, 'z');
    part.resize(bytes.Read(from, part.size(), part.data()));
    ASSERT_TRUE(part == (from < model.size() ? model.substr(from, part.size()) : "")) << step;
  }
}

TEST(SparseBytes, ZerosUseNoMemoryAndFreeIt) {
  constexpr std::uint64_t kSegment = 64U << 20;
  SparseBytes bytes;
  bytes.Zero(0, kSegment);
  EXPECT_EQ(bytes.size(), kSegment);
  EXPECT_EQ(bytes.memory_bytes(), 0U);
  bytes.Write(kSegment / 2, std::string(3 * kPage, 'x'));
  EXPECT_EQ(bytes.memory_bytes(), 3 * kPage);
  bytes.Zero(0, kSegment);
  EXPECT_EQ(bytes.memory_bytes(), 0U);
  bytes.Write(0, "x");
  bytes.Resize(0);
  EXPECT_EQ(All(bytes), "");
}

}  // namespace
}  // namespace sluice::env
