// SPDX-License-Identifier: Apache-2.0
#include "engine/ledger/merged_reads.h"

#include "engine/require.h"

namespace sluice::engine {

constexpr std::size_t kScanChunkRows = 256;
constexpr std::size_t kScanChunkBytes = 8u << 20;

bool MergedScan(const store::Store& store, const Capture& overlay, store::KeyRange range,
                const store::RowVisitor& visit) {
  auto changed = overlay.lower_bound(range.from);
  const auto changed_end = overlay.lower_bound(range.to);
  bool wants_more = true;
  const auto visit_changes_before = [&](std::string_view key) {
    for (; wants_more && changed != changed_end && changed->first < key; ++changed) {
      if (changed->second) wants_more = visit(changed->first, *changed->second);
    }
  };
  bool is_complete = false;
  while (wants_more && !is_complete) {
    std::string last;
    is_complete = Require(store.Scan({range.from, range.to, kScanChunkRows, kScanChunkBytes},
                                     [&](std::string_view key, std::string_view value) {
                                       last = key;
                                       visit_changes_before(key);
                                       if (!wants_more) return false;
                                       if (changed != changed_end && changed->first == key) {
                                         if (changed->second)
                                           wants_more = visit(key, *changed->second);
                                         ++changed;
                                       } else {
                                         wants_more = visit(key, value);
                                       }
                                       return wants_more;
                                     }),
                          "scanning the store");
    if (!is_complete && !last.empty()) range.from = store::KeyAfter(last);
  }
  if (wants_more) visit_changes_before(range.to);
  return wants_more;
}

std::optional<std::string> MergedGet(const store::Store& store, const Capture& overlay,
                                     std::string_view key) {
  if (const auto changed = overlay.find(key); changed != overlay.end()) return changed->second;
  std::string value;
  const store::Lookup lookup =
      Require(store.Get(key, store::ReadMode::kBlocking, &value), "reading the store");
  if (lookup != store::Lookup::kFound) return std::nullopt;
  return value;
}

}  // namespace sluice::engine
