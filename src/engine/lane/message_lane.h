// SPDX-License-Identifier: Apache-2.0
#pragma once

// The message half of a lane: runs the commands of the messaging service, remembers which pull,
// stream or seek waits for what, and turns the effects of the state machine into reads and
// deliveries.
//
// Threading: the lane's thread. Ownership: the context outlives it.

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "core/messages/machine.h"
#include "engine/commands.h"
#include "engine/lane/lane_context.h"
#include "engine/lane/lane_stats.h"
#include "engine/lane/publish_times.h"
#include "engine/ledger/message_ledger.h"
#include "engine/ledger/message_reads.h"
#include "engine/ledger/read_ahead.h"
#include "engine/records/frame.h"

namespace sluice::engine {

class MessageLane {
 public:
  MessageLane(const core::MessageLimits& limits, std::size_t cache_bytes,
              const LaneContext& context);

  /// Loads the state from the store and starts the machine. Errors: those of the records.
  Status Recover(const store::Store& store, const Checkpoint& checkpoint);
  void Handle(MessageCommand command, Done done);
  /// Publishes into the open frame. The reply is not durable yet.
  Reply PublishNow(const Publish& command);
  void OnRead(const MessageRead& read, MessagesFound& found);
  void OnPushFinished(core::PushId id, const core::PushOutcome& outcome);
  /// Does what is due and passes on what the machine computed.
  void FinishRound();

  /// Ends the open frame and returns its messages.
  std::vector<TopicMessages> CloseFrame() { return ledger_.CloseFrame(); }
  void OnApplied(FrameNumber frame) { ledger_.cache().OnApplied(frame); }

  /// See Lane::EndWaitingPulls.
  void EndWaitingPulls(bool is_hand_over);
  void HoldPushes() { machine_.HoldPushes(); }
  void WindDown() { machine_.WindDown(); }
  void StartPushes() { machine_.StartPushes(now()); }
  void BeginIds(core::MessageId first) { machine_.BeginIds(first); }
  void SetClockDoubt(const core::ClockDoubt& doubt) { machine_.SetClockDoubt(doubt); }
  void AddDowntime(Duration downtime) { machine_.AddDowntime(downtime); }
  void SetStalled(bool is_stalled) { machine_.SetStalled(is_stalled, now()); }

  [[nodiscard]] Time NextDeadline() const;
  [[nodiscard]] core::Incarnation next_incarnation() const { return machine_.next_incarnation(); }
  [[nodiscard]] std::size_t open_frame_bytes() const { return ledger_.open_frame_bytes(); }
  [[nodiscard]] const core::MessageMachine& machine() const { return machine_; }
  [[nodiscard]] const MessageStats& stats() const { return stats_; }

 private:
  class CommandRunner;
  struct WaitingCommand {
    MessageCommand command;
    Done done;
  };

  [[nodiscard]] Time now() const { return context_.time.now(); }
  void Run(WaitingCommand work);

  void DrainEffects();
  void DrainReceiverEffects();
  void Deliver(core::DeliverMessages& hand);
  template <typename Event>
  void Notify(std::vector<Event>& events, void (LaneHost::*notify)(const Event&));

  void OnLoaded(const core::LoadMessages& load, const MessagesFound& found);
  void FinishLoad(const core::LoadMessages& load);
  void OnFoundByTime(const core::FindByTime& query, std::optional<core::MessageSequence> first);
  void SkipLost(core::Incarnation topic, core::SequenceRange lost);
  void ReportUnreadable(UnreadableMessages messages);

  const LaneContext context_;
  core::MessageEffects effects_;
  StoreMessageLedger ledger_;
  core::MessageMachine machine_;
  PublishTimes publish_times_;
  ReadAhead read_ahead_;

  absl::flat_hash_map<core::ReceiverId, Done> pulls_;
  absl::flat_hash_map<core::ReceiverId, std::shared_ptr<StreamSink>> streams_;
  absl::flat_hash_map<std::uint64_t, Done> seeks_;  // by query
  std::vector<WaitingCommand> cold_;                // run again after the next load
  // Loads that failed, with the time at which they count as finished and may be repeated.
  std::deque<std::pair<Time, core::LoadMessages>> unreadable_;
  std::pair<core::Incarnation, core::MessageSequence> lost_through_;  // end of the last report
  // By query: the first message that the store did not have when the query was requested.
  absl::flat_hash_map<std::uint64_t, std::optional<core::MessageSequence>> first_unstored_;

  MessageStats stats_;
};

}  // namespace sluice::engine
