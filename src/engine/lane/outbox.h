// SPDX-License-Identifier: Apache-2.0
#pragma once

// Holds the replies, attempts and deliveries of a lane until the changes behind them are durable
// (ARCHITECTURE.md, rule 2). An entry may depend on any change that was made before it was added,
// so it waits for the frame with the latest of these changes. The entries of a frame leave
// together.
//
// Threading: only the lane's thread uses it.
// Ownership: the overlay and the host must outlive it.

#include <deque>
#include <variant>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "core/tasks/effects.h"
#include "engine/commands.h"
#include "engine/lane/lane_host.h"
#include "engine/ledger/overlay.h"

namespace sluice::engine {

class Outbox {
 public:
  using Action = absl::AnyInvocable<void()>;

  Outbox(const Overlay& overlay, LaneHost& host) : overlay_(overlay), host_(host) {}

  /// Entries leave in the order in which they were added.
  void AddReply(Done&& done, Reply&& reply, bool is_awaited = true);
  void AddAttempt(core::StartAttempt attempt);
  void AddAction(Action action);

  /// Sends every entry that waits for the frame `committed` or an earlier frame. `committed` is the
  /// last durable frame. Sending an entry may add more entries.
  void SendThrough(FrameNumber committed);

  [[nodiscard]] bool is_empty() const { return groups_.empty(); }
  /// Whether an entry waits for the open frame, which is the frame being filled. The engine closes
  /// that frame sooner if so. Replies added with `is_awaited` false do not count.
  [[nodiscard]] bool is_open_frame_awaited() const {
    return awaited_frame_ == overlay_.open_frame();
  }

 private:
  struct HeldReply {
    Done done;
    Reply reply;
  };
  using Entry = std::variant<HeldReply, core::StartAttempt, Action>;
  struct Group {
    FrameNumber frame;
    std::vector<Entry> entries;
  };

  /// Returns the group to which an entry that is added now belongs.
  std::vector<Entry>& OpenGroup(bool is_awaited = true);
  void Send(Entry& entry);

  const Overlay& overlay_;
  LaneHost& host_;
  std::deque<Group> groups_;       // in order of `frame`
  FrameNumber awaited_frame_ = 0;  // the last frame that an awaited entry depends on
  std::vector<Entry> spare_;       // empty; its memory is used for the next group
};

}  // namespace sluice::engine
