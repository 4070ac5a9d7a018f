// SPDX-License-Identifier: Apache-2.0
#include "engine/lane/outbox.h"

#include <utility>

namespace sluice::engine {
namespace {

constexpr std::size_t kSpareEntriesMax = 256;

}  // namespace

std::vector<Outbox::Entry>& Outbox::OpenGroup(bool is_awaited) {
  const FrameNumber frame = overlay_.last_changed_frame();
  if (is_awaited) awaited_frame_ = frame;
  if (groups_.empty() || groups_.back().frame != frame) {
    groups_.push_back({frame, std::exchange(spare_, {})});
  }
  return groups_.back().entries;
}

void Outbox::AddReply(Done&& done, Reply&& reply, bool is_awaited) {
  OpenGroup(is_awaited).emplace_back(HeldReply{std::move(done), std::move(reply)});
}

void Outbox::AddAttempt(core::StartAttempt attempt) {
  OpenGroup().emplace_back(std::move(attempt));
}

void Outbox::AddAction(Action action) { OpenGroup().emplace_back(std::move(action)); }

void Outbox::SendThrough(FrameNumber committed) {
  while (!groups_.empty() && groups_.front().frame <= committed) {
    std::vector<Entry> entries = std::move(groups_.front().entries);
    groups_.pop_front();
    for (Entry& entry : entries) Send(entry);
    entries.clear();
    if (entries.capacity() <= kSpareEntriesMax) spare_ = std::move(entries);
  }
}

void Outbox::Send(Entry& entry) {
  if (auto* held = std::get_if<HeldReply>(&entry)) {
    held->done(std::move(held->reply));
  } else if (auto* attempt = std::get_if<core::StartAttempt>(&entry)) {
    host_.StartAttempt(std::move(*attempt));
  } else {
    std::get<Action>(entry)();
  }
}

}  // namespace sluice::engine
