// SPDX-License-Identifier: Apache-2.0
#include "engine/records/id_blocks.h"

#include <algorithm>
#include <string_view>

#include "core/tasks/names/task_id.h"
#include "engine/ledger/scan_family.h"
#include "engine/records/record_codec.h"
#include "store/keys.h"

namespace sluice::engine {
namespace {

// The first three add up to 7.9e18. Ids must stay below 9e18, which leaves room for two million
// random jumps even if the clock has once been far in the future.
constexpr std::uint64_t kIdMin = 1'000'000'000'000'000'000;
constexpr std::uint64_t kDataOffsetLimit = std::uint64_t{1} << 61;
constexpr std::int64_t kClockNanosMax = std::int64_t{1} << 62;  // 146 years
constexpr std::uint64_t kJumpLimit = std::uint64_t{1} << 40;
constexpr Time kIdEpoch = absl::FromUnixSeconds(1'735'689'600);  // 2025-01-01

// Ids are public, but the data key is secret. An id reveals no more than these 24 bits of its hash.
std::uint64_t OffsetOfData(std::uint64_t data_key) {
  constexpr int kBits = 24;
  return (core::QueueIdKey(data_key, kIdMin) >> (64 - kBits)) * (kDataOffsetLimit >> kBits);
}

}  // namespace

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, core::IdBlock> block) {
  c.Varint(block.first_id);
}

std::uint64_t FirstIdOfProcess(const IdSources& sources) {
  const std::int64_t nanos = absl::ToInt64Nanoseconds(sources.clock - kIdEpoch);
  const std::int64_t usable = std::clamp<std::int64_t>(nanos, 0, kClockNanosMax);
  const std::uint64_t by_clock =
      kIdMin + OffsetOfData(sources.data_key) + static_cast<std::uint64_t>(usable);
  // A process uses far fewer ids than nanoseconds pass, so a correct clock is ahead of all of them.
  if (!sources.is_clock_virtual && usable == nanos && by_clock > sources.stored_next_id)
    return by_clock;
  return std::max(by_clock, sources.stored_next_id) + sources.random % kJumpLimit;
}

void WriteIdBlock(core::Incarnation owner, const core::IdBlock& block, Overlay* overlay) {
  overlay->Put(store::SequenceKey(store::Family::kIdBlock, owner, block.first_sequence),
               EncodeRecord(block));
}

Status ReadIdBlocks(const store::Store& store,
                    absl::FunctionRef<void(core::Incarnation, const core::IdBlock&)> visit) {
  constexpr store::Family kFamily = store::Family::kIdBlock;
  return ScanFamily(store, kFamily, [&](std::string_view key, std::string_view value) -> Status {
    SLUICE_ASSIGN_OR_RETURN(const auto decoded, store::DecodeSequenceKey(kFamily, key));
    SLUICE_ASSIGN_OR_RETURN(core::IdBlock block, DecodeRecord<core::IdBlock>("id block", value));
    block.first_sequence = decoded.sequence;
    visit(decoded.incarnation, block);
    return absl::OkStatus();
  });
}

}  // namespace sluice::engine
