// SPDX-License-Identifier: Apache-2.0
#pragma once

// Helpers that the repairs of tasks and messages share, to batch their changes and add warnings.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sluice/status.h"
#include "store/batch.h"
#include "store/keys.h"
#include "store/store.h"

namespace sluice::engine {

/// Applies changes to the store in batches of about a mebibyte. Call Apply at the end to write the
/// last, partial batch.
class RepairChanges {
 public:
  explicit RepairChanges(store::Store& store) : store_(store) {}

  Status Put(std::string_view key, std::string_view value) {
    batch_.Put(key, value);
    return ApplyIfLarge();
  }
  Status Delete(std::string_view key) {
    batch_.Delete(key);
    return ApplyIfLarge();
  }
  Status DeleteRange(const store::KeyRange& range) {
    batch_.DeleteRange(range.from, range.to);
    return ApplyIfLarge();
  }
  Status Apply() {
    if (batch_.empty()) return absl::OkStatus();
    SLUICE_RETURN_IF_ERROR(store_.Apply(batch_));
    batch_.Clear();
    return absl::OkStatus();
  }

 private:
  static constexpr std::size_t kBatchBytes = 1u << 20;

  Status ApplyIfLarge() { return batch_.bytes().size() < kBatchBytes ? absl::OkStatus() : Apply(); }

  store::Store& store_;
  store::Batch batch_;
};

/// Adds a warning unless `count` is zero.
inline void AddRepairWarning(std::uint64_t count, std::string_view what,
                             std::vector<std::string>* warnings) {
  if (count == 0) return;
  warnings->push_back(fmt::format("after the loss of log frames: {} {}", count, what));
}

}  // namespace sluice::engine
