// SPDX-License-Identifier: Apache-2.0
#include "engine/ledger/message_cache.h"

namespace sluice::engine {
namespace {

// Approximate memory of an entry besides its payload.
constexpr std::size_t kEntryBytes = 128;
// With fewer keys than this, those of erased messages are not worth a search.
constexpr std::size_t kGoneKeysMin = 1024;

std::size_t BatchBytesOf(const core::MessageBatch& batch) {
  return batch.payload->bytes().size() + kEntryBytes + 4 * batch.payload->count();
}

}  // namespace

void MessageCache::Add(core::Incarnation topic, const core::MessageBatch& batch,
                       FrameNumber frame) {
  topics_[topic][batch.last()] = {batch, frame};
  bytes_ += BatchBytesOf(batch);
  ++entries_;
  unstored_.push_back({frame, {topic, batch.last()}});
}

void MessageCache::AddStored(core::Incarnation topic, const core::MessageBatch& batch) {
  if (!topics_[topic].try_emplace(batch.last(), Entry{batch, 0}).second) return;
  bytes_ += BatchBytesOf(batch);
  ++entries_;
  stored_.push_back({topic, batch.last()});
}

void MessageCache::OnApplied(FrameNumber frame) {
  for (; !unstored_.empty() && unstored_.front().first <= frame; unstored_.pop_front()) {
    const Key key = unstored_.front().second;
    if (Entry* entry = FindEntry(key)) {
      entry->frame = 0;
      stored_.push_back(key);
    }
  }
}

const core::MessageBatch* MessageCache::Find(core::Incarnation topic,
                                             core::MessageSequence sequence) const {
  const auto found = topics_.find(topic);
  if (found == topics_.end()) return nullptr;
  const auto entry = found->second.lower_bound(sequence);
  if (entry == found->second.end() || entry->second.batch.first > sequence) return nullptr;
  return &entry->second.batch;
}

std::optional<core::MessageSequence> MessageCache::FirstUnstored(core::Incarnation topic,
                                                                 Time time) const {
  const auto found = topics_.find(topic);
  if (found == topics_.end()) return std::nullopt;
  std::optional<core::MessageSequence> first;
  // Frames reach the store in order, so the unstored batches are the newest.
  for (auto at = found->second.rbegin(); at != found->second.rend() && at->second.frame != 0;
       ++at) {
    if (at->second.batch.publish_time >= time) first = at->second.batch.first;
  }
  return first;
}

void MessageCache::EraseBefore(core::Incarnation topic, core::MessageSequence first) {
  const auto found = topics_.find(topic);
  if (found == topics_.end()) return;
  Topic& entries = found->second;
  while (!entries.empty() && entries.begin()->first < first) Erase(entries, entries.begin());
  if (entries.empty()) topics_.erase(found);
}

void MessageCache::Trim() {
  // Most messages are erased because every subscription is done with them, which leaves their keys
  // here.
  if (stored_.size() > 2 * entries_ + kGoneKeysMin) {
    std::erase_if(stored_, [this](const Key& key) { return FindEntry(key) == nullptr; });
  }
  while (bytes_ > bytes_max_ && !stored_.empty()) {
    const Key key = stored_.front();
    stored_.pop_front();
    const auto topic = topics_.find(key.topic);
    if (topic == topics_.end()) continue;
    const auto entry = topic->second.find(key.last);
    if (entry == topic->second.end() || entry->second.frame != 0) continue;
    Erase(topic->second, entry);
    if (topic->second.empty()) topics_.erase(topic);
  }
}

void MessageCache::Erase(Topic& topic, Topic::iterator entry) {
  bytes_ -= BatchBytesOf(entry->second.batch);
  --entries_;
  topic.erase(entry);
}

MessageCache::Entry* MessageCache::FindEntry(const Key& key) {
  const auto topic = topics_.find(key.topic);
  if (topic == topics_.end()) return nullptr;
  const auto entry = topic->second.find(key.last);
  return entry == topic->second.end() ? nullptr : &entry->second;
}

}  // namespace sluice::engine
