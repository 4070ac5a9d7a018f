// SPDX-License-Identifier: Apache-2.0
#pragma once

// How a node takes part in a cluster.

#include <cstddef>
#include <cstdint>
#include <string>

#include "journal/journal.h"
#include "sluice/time.h"

namespace sluice::journal {

/// The newest format of a cluster that this build reads and writes (docs/format/journal.md).
inline constexpr std::uint32_t kFormatNewest = 7;
/// From this format on, each claim has a new secret.
inline constexpr std::uint32_t kFormatWithSecretPerOwner = 3;

struct MemberOptions {
  std::string cluster = "sluice";  // a journal with another name is refused
  std::string address;             // where other nodes reach this one
  /// An owner serves for this long after the start of its last accepted append. Standbys claim
  /// after one and a half times as long.
  Duration lease = absl::Seconds(2);
  /// Under heavy load an owner gathers commands for up to this long in one frame, since brokers
  /// need as much CPU time for a request as for 100 KiB in it.
  Duration linger = absl::Milliseconds(25);
  /// The newest format that this node takes, and that of a cluster which it founds.
  std::uint32_t format_max = kFormatNewest;
  /// On an empty journal, a new cluster may begin with the data that this node has.
  bool may_adopt = false;
  /// A larger frame is sent in parts.
  std::size_t part_bytes_max = kRecordBytesMax - 1000;
};

}  // namespace sluice::journal
