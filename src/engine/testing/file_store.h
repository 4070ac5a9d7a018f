// SPDX-License-Identifier: Apache-2.0
#pragma once

// A store without rows, for tests of backups. Its checkpoint has the files that the test lists.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "store/store.h"

namespace sluice::engine {

class FileStore final : public store::Store {
 public:
  Status Checkpoint(const store::CheckpointCopier& copy) override {
    ++checkpoints;
    return copy(files);
  }
  Status Apply(const store::Batch&) override { return Unimplemented("only copied"); }
  StatusOr<store::Lookup> Get(std::string_view, store::ReadMode, std::string*) const override {
    return store::Lookup::kAbsent;
  }
  StatusOr<bool> Scan(const store::ScanRange&, const store::RowVisitor&) const override {
    return true;
  }
  std::uint64_t ApproximateBytes(const store::KeyRange&) const override { return 0; }
  Status Flush() override { return absl::OkStatus(); }
  StatusOr<std::optional<std::string>> GetFlushed(std::string_view) const override {
    return std::optional<std::string>();
  }
  [[nodiscard]] store::StoreStats Stats() const override { return {}; }

  std::vector<store::CheckpointFile> files;
  int checkpoints = 0;
};

}  // namespace sluice::engine
