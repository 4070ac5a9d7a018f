// SPDX-License-Identifier: Apache-2.0
#pragma once

// Repeats a test on the simulated disk, with a power cut at each step of the code under test, and
// one after its end. Test code only.

#include <gtest/gtest.h>

#include <cstdint>
#include <functional>
#include <string>

#include "env/sim/file_system.h"

namespace sluice::env {

class PowerCut {
 public:
  PowerCut(SimFileSystem& disk, std::uint64_t step) : disk_(disk), step_(step) {}

  /// Runs `work` until the power fails, and restarts the disk. Returns whether `work` has reported
  /// success. If the power outlasts it, `work` must end with the code `expected`.
  bool During(const std::function<Status()>& work,
              absl::StatusCode expected = absl::StatusCode::kOk) {
    disk_.StopAfter(step_);
    const Status status = work();
    has_interrupted_ = disk_.is_stopped();
    EXPECT_TRUE(has_interrupted_ || status.code() == expected) << status;
    disk_.Crash();
    return status.ok();
  }

  [[nodiscard]] bool has_interrupted() const { return has_interrupted_; }

 private:
  SimFileSystem& disk_;
  const std::uint64_t step_;
  bool has_interrupted_ = false;
};

/// `test` prepares the new disk, calls PowerCut::During once, and checks what is left. Each step
/// gets `seeds` different outcomes of the unsynced changes.
inline void ForEachPowerCut(const std::function<void(SimFileSystem&, PowerCut&)>& test,
                            std::uint64_t seeds = 40) {
  bool has_more_steps = true;
  for (std::uint64_t step = 1; has_more_steps; ++step) {
    for (std::uint64_t seed = 0; seed < seeds; ++seed) {
      SCOPED_TRACE(fmt::format("power cut at step {}, seed {}", step, seed));
      SimFileSystem disk((step * seeds) + seed);
      PowerCut cut(disk, step);
      test(disk, cut);
      if (::testing::Test::HasFailure()) return;
      has_more_steps = cut.has_interrupted();
    }
  }
}

/// The content of a file, or "missing".
inline std::string ContentOf(FileSystem& disk, const std::string& path) {
  return ReadFile(disk, path, std::uint64_t{1} << 30).value_or("missing");
}

}  // namespace sluice::env
