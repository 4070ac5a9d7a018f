// SPDX-License-Identifier: Apache-2.0
#pragma once

// Marks the compactions that free space on a full disk, for compaction_space.h.
//
// Threading: each mark applies to the thread that creates it.

namespace sluice::store {

/// While it exists, compactions that run on this thread leave only FreeBytesLeftByMoves, and may
/// use the reserve file, since they are as small as a flush.
class SmallCompaction {
 public:
  SmallCompaction();
  SmallCompaction(const SmallCompaction&) = delete;
  SmallCompaction& operator=(const SmallCompaction&) = delete;
  ~SmallCompaction();

  [[nodiscard]] static bool IsOnThisThread();
};

/// The same for compactions whose output is much smaller than their input. They start even if the
/// disk has no space for a copy of the input.
class ShrinkingCompaction {
 public:
  ShrinkingCompaction();
  ShrinkingCompaction(const ShrinkingCompaction&) = delete;
  ShrinkingCompaction& operator=(const ShrinkingCompaction&) = delete;
  ~ShrinkingCompaction();

  [[nodiscard]] static bool IsOnThisThread();

 private:
  const SmallCompaction small_;
};

}  // namespace sluice::store
