// SPDX-License-Identifier: Apache-2.0
#include "store/small_compaction.h"

namespace sluice::store {
namespace {

thread_local bool is_small_compaction = false;
thread_local bool is_shrinking_compaction = false;

}  // namespace

SmallCompaction::SmallCompaction() { is_small_compaction = true; }
SmallCompaction::~SmallCompaction() { is_small_compaction = false; }
bool SmallCompaction::IsOnThisThread() { return is_small_compaction; }

ShrinkingCompaction::ShrinkingCompaction() { is_shrinking_compaction = true; }
ShrinkingCompaction::~ShrinkingCompaction() { is_shrinking_compaction = false; }
bool ShrinkingCompaction::IsOnThisThread() { return is_shrinking_compaction; }

}  // namespace sluice::store
