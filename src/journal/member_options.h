// SPDX-License-Identifier: Apache-2.0
#pragma once

// The settings with which a node takes part in a cluster.

#include <cstddef>
#include <cstdint>
#include <string>

#include "base/cluster_format.h"
#include "journal/journal.h"
#include "sluice/time.h"

namespace sluice::journal {

struct MemberOptions {
  std::string cluster = "sluice";  // a journal with another name is refused
  std::string address;             // where other nodes reach this one
  /// An owner may serve requests for this long, counted from when it began its last append that was
  /// accepted. Standbys try to take over after a silence of one and a half leases.
  Duration lease = absl::Seconds(2);
  /// Under heavy load, an owner gathers commands into one frame for up to this long. Fewer frames
  /// are cheaper, because a request costs a Kafka broker as much CPU time as 100 KiB of payload.
  Duration linger = absl::Milliseconds(25);
  /// The newest format that this node accepts. A cluster that this node founds gets this format.
  /// It must be at least kFormatOldestWritten.
  std::uint32_t format_max = kFormatNewest;
  /// Whether the node may found a cluster with its existing data if the journal is empty.
  bool may_adopt = false;
  /// A frame that is larger than this is sent in parts.
  std::size_t part_bytes_max = kRecordBytesMax - 1000;
};

}  // namespace sluice::journal
