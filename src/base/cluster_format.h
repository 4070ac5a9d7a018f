// SPDX-License-Identifier: Apache-2.0
#pragma once

// The formats that this build writes (docs/format/journal.md). Data of every earlier format stays
// readable.
//
// A format rises only when somebody needs it, so that everyone else can go back to the previous
// release. A single server states a newer format from the frame that first has the new content. A
// cluster refuses that content until the operator raises its format, which says what all its nodes
// can read.

#include <cstdint>

namespace sluice {

/// The oldest format that this build writes, and that of a new server or cluster. A node raises an
/// older cluster to this format with the claim that makes it the owner.
inline constexpr std::uint32_t kFormatOldestWritten = 7;
/// Adds the queue option `results`.
inline constexpr std::uint32_t kFormatWithResults = 8;
/// The newest format that this build reads and writes.
inline constexpr std::uint32_t kFormatNewest = 8;

}  // namespace sluice
