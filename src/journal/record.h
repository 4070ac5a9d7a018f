// SPDX-License-Identifier: Apache-2.0
#pragma once

// Encodes and decodes the records of a journal, and positions in their chain
// (docs/format/journal.md). chain.h explains links and the chain.
//
// Threading: any thread; the functions are pure.
// Failure: DATA_LOSS for damaged bytes. FAILED_PRECONDITION for a record of a later version.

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
  kRecovery = 6,   // an operator has chosen whose data to continue from (status_record.h)
};

/// Identifies a link of the chain. The default value stands for the point before the first link.
struct LinkName {
  std::uint64_t id = 0;  // random, not 0
  Offset offset = -1;    // the offset of the record that completed the link
  friend bool operator==(const LinkName&, const LinkName&) = default;
};

/// The header of a record. A large frame is split into several records, whose headers differ only
/// in `part`.
struct Header {
  Kind kind = Kind::kProbe;
  std::uint64_t cluster_id = 0;  // the id of the cluster's first link
  std::uint64_t id = 0;
  LinkName predecessor;
  std::uint32_t part = 0;
  std::uint32_t parts = 1;
  friend bool operator==(const Header&, const Header&) = default;
};

/// The state that the nodes agree on besides frames. It is the body of every claim, heartbeat and
/// leave.
struct ClusterConfig {
  std::uint32_t format = 0;
  std::string cluster;
  std::string secret;
  bool is_adopted = false;  // the cluster began with existing data, which the journal lacks
  std::uint64_t epoch = 0;
  std::string owner;  // empty after a leave
  Duration lease;
  /// In a leave, this is the address of the node that may claim first, or empty.
  std::string successor;
  friend bool operator==(const ClusterConfig&, const ClusterConfig&) = default;
};

/// A summary of the valid recoveries in a journal up to some record. When the journal has lost
/// frames that a node still has, an operator chooses whether to continue from the journal or from
/// that node's data. The record of this choice is a recovery.
struct Recoveries {
  /// The count grows with each recovery, possibly by more than one.
  std::uint64_t count = 0;
  /// The offset of the last recovery, or -1.
  Offset last = -1;
  /// The offset of the last recovery that chose a node's data rather than the journal, or -1. Only
  /// a node with the chosen data can follow the journal past this offset. Other nodes with older
  /// data need a copy.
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

/// Returns the bytes that precede `body` in its record.
[[nodiscard]] std::string EncodeHeader(const Header& header, std::string_view body);
/// Returns false for a record that another program wrote.
[[nodiscard]] bool IsOurs(std::string_view record);
/// Decodes a record. The body of the result points into `record`.
/// Requires: IsOurs(record).
[[nodiscard]] StatusOr<Record> DecodeRecord(std::string_view record);

[[nodiscard]] std::string EncodeClusterConfig(const ClusterConfig& config);
[[nodiscard]] StatusOr<ClusterConfig> DecodeClusterConfig(std::string_view body);

void PutRecoveries(ByteWriter& w, const Recoveries& recoveries);
[[nodiscard]] Recoveries GetRecoveries(ByteReader& r);

[[nodiscard]] std::string EncodePosition(const Position& position);
[[nodiscard]] StatusOr<Position> DecodePosition(std::string_view bytes);

}  // namespace sluice::journal
