// SPDX-License-Identifier: Apache-2.0
#include "engine/ledger/key_reads.h"

#include <set>
#include <string>

#include "engine/ledger/merged_reads.h"
#include "engine/records/key_records.h"
#include "engine/records/task_records.h"
#include "engine/require.h"

namespace sluice::engine {
namespace {

store::KeyRange SelectedKeyRange(store::Family family, const FlowRead& read) {
  const core::KeySelection& selection = read.selection;
  if (selection.key.empty()) {
    return {store::KeyAfter(store::QueueKeyKey(family, read.queue, selection.after)),
            store::IncarnationRange(family, read.queue).to};
  }
  const std::string key = store::QueueKeyKey(family, read.queue, selection.key);
  return {key, store::KeyAfter(key)};
}

}  // namespace

void CaptureKeys(const Overlay& overlay, const FlowRead& read, Capture* out) {
  using enum store::Family;
  for (const store::Family family : {kFlow, kKeyRecord, kFailingKey})
    overlay.CaptureRange(SelectedKeyRange(family, read), out);
}

std::optional<core::StoredKey> ReadStoredKey(const store::Store& store, const Capture& overlay,
                                             core::Incarnation queue, std::string_view key) {
  const auto flow = MergedGet(store, overlay, store::FlowKey(queue, key));
  const auto record =
      MergedGet(store, overlay, store::QueueKeyKey(store::Family::kKeyRecord, queue, key));
  if (!flow && !record) return std::nullopt;
  core::StoredKey stored;
  if (flow) stored.flow = Require(DecodeFlow(*flow), "decoding a flow");
  if (record) stored.record = Require(DecodeKeyRecord(*record), "decoding a key");
  return stored;
}

bool RunFlowRead(const store::Store& store, const Capture& overlay, const FlowRead& read,
                 std::vector<core::StoredKey>* keys) {
  using enum store::Family;
  std::set<std::string> names;
  const auto add_names = [&](store::Family family) {
    const std::size_t prefix_bytes = store::QueueKeyKey(family, read.queue, "").size();
    std::size_t count = 0;
    MergedScan(store, overlay, SelectedKeyRange(family, read),
               [&](std::string_view key, std::string_view) {
                 names.emplace(key.substr(prefix_bytes));
                 return ++count <= read.selection.count_max;
               });
  };
  if (read.selection.has_idle) add_names(read.selection.only_failing ? kFailingKey : kKeyRecord);
  if (!read.selection.only_failing) add_names(kFlow);
  for (const std::string& name : names) {
    if (keys->size() == read.selection.count_max) return false;
    // Its records may have been erased since the scan. The key still marks the end of the page.
    keys->push_back(ReadStoredKey(store, overlay, read.queue, name)
                        .value_or(core::StoredKey{.flow = core::FlowRecord{.key = name}}));
  }
  return true;
}

}  // namespace sluice::engine
