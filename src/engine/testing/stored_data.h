// SPDX-License-Identifier: Apache-2.0
#pragma once

// A log on the simulated disk and a store, into which a test writes frames and rows itself.

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "engine/recovery/recovery.h"
#include "env/sim/file_system.h"
#include "log/format.h"
#include "store/model_store.h"

namespace sluice::engine {

class StoredData : public ::testing::Test {
 protected:
  static constexpr char kDataDir[] = "data";
  static constexpr char kLog[] = "data/log";

  StoredData() {
    for (const char* const dir : {kDataDir, kLog, "data/store"})
      EXPECT_TRUE(disk_.CreateDirectory(dir).ok());
  }

  StatusOr<Recovered> Start(std::uint64_t fresh_id_key = 1) {
    log_.reset();
    SLUICE_ASSIGN_OR_RETURN(Recovered recovered,
                            Recover(disk_, kLog, options_, store_, fresh_id_key));
    log_ = std::move(recovered.log);
    return recovered;
  }

  log::Position Append(std::string_view payload) {
    const log::Position position = log_->Append(payload).value();
    EXPECT_TRUE(log_->Sync().ok());
    return position;
  }

  /// Writes to the log and then to the store.
  log::Position Write(Frame frame) {
    std::vector<LogLocation> locations;
    const log::Position position = Append(EncodeFrame(frame, &locations));
    EXPECT_TRUE(store_.Apply(BatchForStore(std::move(frame), locations, position)).ok());
    return position;
  }

  void Put(std::string_view key, std::string_view value) {
    store::Batch batch;
    batch.Put(key, value);
    EXPECT_TRUE(store_.Apply(batch).ok());
  }

  /// The value of store::kNeededSegmentsKey if the segments before that of `frame` are released.
  static std::string NeededFrom(log::Position frame) {
    return {1, static_cast<char>(log::SegmentOf(frame)), 0};
  }
  static std::string SegmentPath(log::Position frame) {
    return env::JoinPath(kLog, log::SegmentFileName(log::SegmentOf(frame)));
  }
  void Damage(log::Position frame, std::uint64_t offset) {
    disk_.FlipBit(SegmentPath(frame), log::OffsetOf(frame) + log::kFrameHeaderBytes + offset, 0);
  }

  /// A segment has room for 4 KiB of frames.
  log::Options options_{.segment_bytes_first = 8192, .segment_bytes = 8192};
  env::SimFileSystem disk_{1};
  store::ModelStore store_;
  std::shared_ptr<log::Log> log_;
};

}  // namespace sluice::engine
