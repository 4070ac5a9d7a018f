// SPDX-License-Identifier: Apache-2.0
#pragma once

// A node of the repair simulation: the production member, with a list of frames as its data.

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "journal/member.h"
#include "sim/repair/lossy_journal.h"

namespace sluice::sim {

struct RepairDisk {
  journal::LocalData data;
  std::vector<std::string> frames;
};

class RepairNode final : private journal::JournalListener,
                         private journal::MemberHost,
                         private env::Clock,
                         private env::Random {
 public:
  struct Events {
    std::function<void(RepairNode&, journal::Kind)> on_accepted;
    std::function<void(const std::string&)> on_failure;
  };

  RepairNode(std::string address, LossyJournal& journal, Events events)
      : address_(std::move(address)),
        journal_(journal),
        events_(std::move(events)),
        process_(journal.loop) {}

  /// Kills the process, and starts another one after `delay`.
  void Restart(Duration delay);
  void Freeze(Duration span) { process_.Freeze(span); }

  [[nodiscard]] const std::string& address() const { return address_; }
  /// Null unless the node has joined.
  [[nodiscard]] journal::Member* member();
  [[nodiscard]] bool Is(journal::ReplicaState replica_state) {
    return member() != nullptr && member()->replica_state() == replica_state;
  }

  RepairDisk disk;
  bool is_writing = true;

 private:
  void Start();
  void Step();

  void OnAppended(std::uint64_t tag, const StatusOr<journal::Offset>& offset) override {
    member_->OnAppended(tag, offset);
  }
  void OnRecord(journal::Offset offset, std::string_view record) override {
    member_->OnRecord(offset, record);
  }
  void OnReadFailed(const Status& status) override { member_->OnReadFailed(status); }
  Status OnFrame(const journal::Position& position, std::string_view frame) override;
  void OnAccepted(journal::Kind kind) override;
  void OnFailed(const Status& status) override;
  [[nodiscard]] Time Now() const override { return journal_.loop.now(); }
  [[nodiscard]] Duration RealTimeUntil(Time deadline) const override { return deadline - Now(); }
  std::uint64_t Bits() override { return journal_.random.Bits(); }

  const std::string address_;
  LossyJournal& journal_;
  const Events events_;
  Process process_;
  std::optional<LossyJournal::Connection> connection_;
  std::optional<journal::Member> member_;
  std::string sent_;  // empty unless a frame is in flight
};

}  // namespace sluice::sim
