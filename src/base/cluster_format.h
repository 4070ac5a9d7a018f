// SPDX-License-Identifier: Apache-2.0
#pragma once

// The formats that this build writes (docs/format/journal.md). A cluster's format is a number that
// says what all its nodes can read, and the owner never writes anything newer. A single server
// always has the newest format. Data of every earlier format stays readable.
//
// A new version of any record therefore needs a new format. Raise kFormatNewest, and drop or refuse
// the new content while LaneHost::format() is lower.

#include <cstdint>

namespace sluice {

/// The newest format that this build reads and writes.
inline constexpr std::uint32_t kFormatNewest = 7;
/// The oldest format that this build writes. A node raises an older cluster to this format with
/// the claim that makes it the owner.
inline constexpr std::uint32_t kFormatOldestWritten = 7;

}  // namespace sluice
