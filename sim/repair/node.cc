// SPDX-License-Identifier: Apache-2.0
#include "sim/repair/node.h"

#include <utility>

#include "journal/refusals.h"
#include "sluice/status.h"

namespace sluice::sim {

using Role = journal::Member::Role;

constexpr Duration kStepIntervalMax = absl::Milliseconds(100);

journal::Member* RepairNode::member() {
  const bool has_joined =
      member_ && member_->role() != Role::kJoining && member_->role() != Role::kEnded;
  return has_joined ? &*member_ : nullptr;
}

void RepairNode::Restart(Duration delay) {
  process_.End();
  member_.reset();
  sent_.clear();
  process_.At(Now() + delay, [this] { Start(); });
}

void RepairNode::Start() {
  journal::JournalListener& listener = *this;
  connection_.emplace(journal_, process_, listener);
  member_.emplace(journal::MemberOptions{.address = address_, .part_bytes_max = 20},
                  journal::Member::Dependencies{*connection_, *this, *this, *this});
  if (const Status status = member_->Start(disk.data); !status.ok()) return OnFailed(status);
  member_->AllowClaims();
  Step();
}

void RepairNode::Step() {
  connection_->Read();
  if (is_writing && member_->role() == Role::kOwner && sent_.empty() && journal_.random.OneIn(8)) {
    // A frame names its predecessor, so that a node notices when two histories are mixed.
    sent_ = fmt::format("{:016x}{:.16}", Bits(), disk.frames.empty() ? "" : disk.frames.back());
    member_->AppendFrame(sent_);
  }
  member_->Tick();
  process_.At(Now() + journal_.random.UpTo(kStepIntervalMax), [this] { Step(); });
}

Status RepairNode::OnFrame(const journal::Position& position, std::string_view frame) {
  if (frame.substr(16) != (disk.frames.empty() ? "" : disk.frames.back().substr(0, 16))) {
    return DataLoss("a frame does not continue the data of the node");
  }
  disk.data = {false, position};
  disk.frames.emplace_back(frame);
  return {};
}

void RepairNode::OnAccepted(journal::Kind kind) {
  if (kind == journal::Kind::kFrame) {
    disk.data = member_->data();
    disk.frames.push_back(std::exchange(sent_, ""));
  }
  events_.on_accepted(*this, kind);
}

void RepairNode::OnFailed(const Status& status) {
  if (!absl::IsAborted(status) && !journal::refusal::IsMissingRecord(status)) {
    events_.on_failure(fmt::format("{} exits: {}", address_, Message(status)));
  }
  process_.At(Now(), [this] { Restart(journal_.random.UpTo(kStepIntervalMax)); });
}

}  // namespace sluice::sim
