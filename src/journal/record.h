// SPDX-License-Identifier: Apache-2.0
#pragma once

// The bytes of the records in a journal, and of a position in their chain
// (docs/format/journal.md).
//
// Pure functions; any thread.
// Failure: DATA_LOSS for bytes that no encoder wrote, FAILED_PRECONDITION for a later version.

#include <cstdint>
#include <string>
#include <string_view>

#include "base/codec.h"
#include "journal/journal.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::journal {

enum class Kind : std::uint8_t {
  kClaim = 1,      // its writer is the owner now
  kFrame = 2,      // a frame of the engine, or a part of one
  kHeartbeat = 3,  // the owner has nothing else to write
  kLeave = 4,      // the owner has stopped serving
  kProbe = 5,      // a standby tests the journal; never part of the chain
  kRecovery = 6,   // an operator has chosen a history (status_record.h)
};

/// Names a link of the chain. The default: before the first one.
struct LinkName {
  std::uint64_t id = 0;  // random, not 0
  Offset offset = -1;    // of the record that completed it
  friend bool operator==(const LinkName&, const LinkName&) = default;
};

/// A link is one record, or several that differ only in `part` and their bodies.
struct Header {
  Kind kind = Kind::kProbe;
  std::uint64_t cluster_id = 0;  // the id of the cluster's first link
  std::uint64_t id = 0;
  LinkName predecessor;
  std::uint32_t part = 0;
  std::uint32_t parts = 1;
  friend bool operator==(const Header&, const Header&) = default;
};

/// What the nodes agree on besides frames: the body of claims, heartbeats and leaves.
struct ClusterConfig {
  std::uint32_t format = 0;
  std::string cluster;
  std::string secret;
  bool is_adopted = false;  // the cluster began with data that are not in the journal
  std::uint64_t epoch = 0;
  std::string owner;  // empty after a leave
  Duration lease;
  std::string successor;  // in a leave: who may claim first
  friend bool operator==(const ClusterConfig&, const ClusterConfig&) = default;
};

/// The valid recoveries in a journal, up to some record.
struct Recoveries {
  std::uint64_t count = 0;  // grows with each, possibly by more than one
  Offset last = -1;
  /// The last one that chose the data of a node. The journal continues no data from before it.
  Offset floor = -1;

  friend bool operator==(const Recoveries&, const Recoveries&) = default;
};

/// All that a node must remember to continue the chain after a link.
struct Position {
  std::uint64_t cluster_id = 0;
  LinkName link;
  ClusterConfig config;
  Recoveries recoveries = {};

  [[nodiscard]] bool is_beginning() const { return link.id == 0; }
  friend bool operator==(const Position&, const Position&) = default;
};

struct Record {
  Header header;
  std::string_view body;
};

/// What precedes `body` in its record.
[[nodiscard]] std::string EncodeHeader(const Header& header, std::string_view body);
/// False for what another program wrote.
[[nodiscard]] bool IsOurs(std::string_view record);
/// The body points into `record`. Requires: IsOurs.
[[nodiscard]] StatusOr<Record> DecodeRecord(std::string_view record);

[[nodiscard]] std::string EncodeClusterConfig(const ClusterConfig& config);
[[nodiscard]] StatusOr<ClusterConfig> DecodeClusterConfig(std::string_view body);

void PutRecoveries(ByteWriter& w, const Recoveries& recoveries);
[[nodiscard]] Recoveries GetRecoveries(ByteReader& r);

[[nodiscard]] std::string EncodePosition(const Position& position);
[[nodiscard]] StatusOr<Position> DecodePosition(std::string_view bytes);

}  // namespace sluice::journal
