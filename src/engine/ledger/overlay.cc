// SPDX-License-Identifier: Apache-2.0
#include "engine/ledger/overlay.h"

#include <span>

#include "sluice/status.h"

namespace sluice::engine {
namespace {

// Approximate memory of an entry besides key and value.
constexpr std::size_t kEntryOverheadBytes = 96;
// For the meta record and the locations of a few topics' messages (BatchForStore).
constexpr std::size_t kCommitterBytes = 512;

std::size_t ValueBytes(const std::optional<std::string>& value) {
  return value ? value->size() : 0;
}

}  // namespace

Overlay::Family& Overlay::FamilyOf(std::string_view key) const {
  return families_[key.empty() ? 0 : static_cast<unsigned char>(key.front())];
}

void Overlay::Set(std::string key, std::optional<std::string> value) {
  const std::size_t key_bytes = key.size();
  const std::size_t value_bytes = ValueBytes(value);
  const auto found = entries_.lazy_emplace(std::string_view(key), [&](const auto& construct) {
    std::vector<Entry*>& unsorted = FamilyOf(key).unsorted;
    const std::size_t hash = ByKey()(key);
    auto added = std::make_unique<Entry>(std::move(key), std::nullopt, hash, 0, unsorted.size());
    unsorted.push_back(added.get());
    bytes_ += key_bytes + kEntryOverheadBytes;
    construct(std::move(added));
  });
  Entry& entry = **found;
  bytes_ -= ValueBytes(entry.value);
  if (entry.frame != open_frame_) {
    entry.frame = open_frame_;
    open_.push_back(&entry);
    open_bytes_ += key_bytes + 16;
  } else {
    open_bytes_ -= ValueBytes(entry.value);
  }
  open_bytes_ += value_bytes;
  bytes_ += value_bytes;
  entry.value = std::move(value);
}

void Overlay::Erase(Entry& entry) {
  bytes_ -= entry.key.size() + kEntryOverheadBytes + ValueBytes(entry.value);
  Family& family = FamilyOf(entry.key);
  if (const std::optional<std::size_t> index = entry.unsorted_at) {
    family.unsorted.back()->unsorted_at = index;
    family.unsorted[*index] = family.unsorted.back();
    family.unsorted.pop_back();
  } else {
    family.sorted.erase(entry.key);
  }
  entries_.erase(entries_.find(&entry));
}

void Overlay::Put(std::string key, std::string value) { Set(std::move(key), std::move(value)); }

void Overlay::Delete(std::string key) { Set(std::move(key), std::nullopt); }

void Overlay::DeleteRange(store::KeyRange range) {
  open_bytes_ += range.from.size() + range.to.size();
  open_ranges_.push_back(std::move(range));
}

const std::optional<std::string>* Overlay::Find(std::string_view key) const {
  const auto it = entries_.find(key);
  return it == entries_.end() ? nullptr : &(*it)->value;
}

void Overlay::CaptureRange(const store::KeyRange& range, Capture* out) const {
  for (Family* family = &FamilyOf(range.from); family <= &FamilyOf(range.to); ++family) {
    // The range of a whole family ends with the first byte of the next one.
    if (family == &FamilyOf(range.to) && range.to.size() <= 1) break;
    for (Entry* const entry : family->unsorted) {
      entry->unsorted_at.reset();
      family->sorted.emplace(entry->key, entry);
    }
    family->unsorted.clear();
    const auto end = family->sorted.end();
    for (auto it = family->sorted.lower_bound(range.from); it != end && it->first < range.to; ++it)
      out->emplace(it->first, it->second->value);
  }
}

store::Batch Overlay::CloseFrame() {
  SLUICE_CHECK(!is_open_frame_empty(), "an empty frame is never written");
  store::Batch batch;
  batch.Reserve(open_bytes_ + kCommitterBytes);
  // Ranges come last, because keys in them may have changed earlier in this frame. No key is put
  // into a range after the range was erased.
  for (const Entry* const entry : open_) {
    if (entry->value) {
      batch.Put(entry->key, *entry->value);
    } else {
      batch.Delete(entry->key);
    }
  }
  for (const store::KeyRange& range : open_ranges_) batch.DeleteRange(range.from, range.to);
  closed_.emplace_back(open_frame_, std::move(open_));
  open_.clear();
  open_ranges_.clear();
  open_bytes_ = 0;
  ++open_frame_;
  return batch;
}

void Overlay::Applied(FrameNumber frame) {
  // Entries wait here long enough to leave the CPU's cache. We first fetch an entry, and four steps
  // later what it points to.
  const auto prefetch = [this](std::span<Entry* const> next) {
    if (next.size() <= 8) return;
    __builtin_prefetch(&next[8]->key);
    __builtin_prefetch(&next[8]->frame);
    __builtin_prefetch(next[4]->key.data());
    entries_.prefetch(next[4]);
  };
  while (!closed_.empty() && closed_.front().first <= frame) {
    const std::vector<Entry*>& entries = closed_.front().second;
    for (std::size_t i = 0; i < entries.size(); ++i) {
      prefetch(std::span(entries).subspan(i));
      Entry* const entry = entries[i];
      // Otherwise a later frame changed the key again and will remove the entry.
      if (entry->frame == closed_.front().first) Erase(*entry);
    }
    closed_.pop_front();
  }
}

}  // namespace sluice::engine
