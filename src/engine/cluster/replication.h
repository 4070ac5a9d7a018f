// SPDX-License-Identifier: Apache-2.0
#pragma once

// What the engine of a cluster's owner needs from its node. On one machine there is none.
//
// Threading: Send, AwaitAccepted and OnSealed from the committer; the rest from any thread.
// Failure: calls that wait do not succeed once the node has failed; its listener ends the process.

#include <cstdint>
#include <optional>
#include <string_view>

#include "engine/threads/inbox.h"
#include "journal/record.h"
#include "sluice/time.h"

namespace sluice::engine {

/// The log of a node is synced this often. No reply waits for it, since the journal has the frames;
/// the store does (ARCHITECTURE.md, rule 1).
inline constexpr Duration kReplicaSyncInterval = absl::Milliseconds(50);

class Replication {
 public:
  /// The lane runs. The node may put events into `inbox` until Leave.
  virtual void OnStarted(Inbox& inbox) = 0;

  /// Sends a frame, which must stay valid until AwaitAccepted returns its position.
  virtual void Send(std::string_view frame) = 0;
  /// Returns nothing if the frame is not accepted within `timeout`.
  virtual std::optional<journal::Position> AwaitAccepted(Duration timeout) = 0;
  /// The frames that AwaitAccepted has returned are on this node's disk.
  virtual void OnSealed() = 0;

  /// Whether no other node can be the owner at `passed` (env::ClockReading).
  [[nodiscard]] virtual bool HasLease(Duration passed) const = 0;
  /// That of the cluster: nothing newer may be written.
  [[nodiscard]] virtual std::uint32_t format() const = 0;
  /// As journal::MemberOptions::linger.
  [[nodiscard]] virtual Duration linger() const = 0;

  /// A stop has begun, which cannot end while the journal is away.
  virtual void OnStopping() = 0;
  /// Nothing leaves the lane any more. Returns when the other nodes can know it.
  virtual void Leave() = 0;

 protected:
  ~Replication() = default;
};

}  // namespace sluice::engine
