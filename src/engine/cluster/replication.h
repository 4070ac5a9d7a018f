// SPDX-License-Identifier: Apache-2.0
#pragma once

// On a cluster's owner, the engine uses this interface to replicate its frames and to check its
// lease. The lease is the time for which the node is sure to remain the owner. An engine on a
// single machine has no Replication.
//
// Threading: the committer (threads/committer.h) calls Send, AwaitAccepted and OnSealed. Any thread
// may call the other methods.
// Failure: once the node has failed, calls that wait never succeed. The node's listener then ends
// the process.

#include <cstdint>
#include <optional>
#include <string_view>

#include "engine/threads/inbox.h"
#include "journal/record.h"
#include "sluice/time.h"

namespace sluice::engine {

/// How often a node syncs its local log. Replies do not wait for this sync, because the journal
/// already has the frames. Changes to the store do wait for it (ARCHITECTURE.md, rule 1).
inline constexpr Duration kReplicaSyncInterval = absl::Milliseconds(50);

class Replication {
 public:
  /// Called when the lane starts. The node may put events into `inbox` until Leave is called.
  virtual void OnStarted(Inbox& inbox) = 0;

  /// Sends a frame to the journal. `frame` must stay valid until AwaitAccepted returns its
  /// position.
  virtual void Send(std::string_view frame) = 0;
  /// Returns the position of the frame that was sent, or nothing if the journal has not accepted
  /// the frame within `timeout`.
  virtual std::optional<journal::Position> AwaitAccepted(Duration timeout) = 0;
  /// Reports that this node's disk has every frame that AwaitAccepted has confirmed so far.
  virtual void OnSealed() = 0;

  /// Whether it is certain that no other node is the owner at the monotonic time `passed` (see
  /// env::ClockReading).
  [[nodiscard]] virtual bool HasLease(Duration passed) const = 0;
  /// Returns the cluster's format. The engine must not write records of a newer format.
  [[nodiscard]] virtual std::uint32_t format() const = 0;
  /// Returns how long a frame may gather commands under load (journal::MemberOptions::linger).
  [[nodiscard]] virtual Duration linger() const = 0;

  /// Called when the engine begins to stop. A stop cannot finish while the journal is unreachable.
  virtual void OnStopping() = 0;
  /// Gives up ownership, and blocks until the journal has recorded this for the other nodes. Call
  /// it once the lane has stopped sending replies and attempts.
  virtual void Leave() = 0;

 protected:
  ~Replication() = default;
};

}  // namespace sluice::engine
