// SPDX-License-Identifier: Apache-2.0
#include "hints.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_split.h"
#include "base/text.h"
#include "sluice/workqueue/key.h"
#include "sluice/workqueue/key_metadata.h"

namespace sluice::workqueue {
namespace {

constexpr std::string_view kKeys = "keys";
constexpr std::string_view kBestSlot = "best";
constexpr int kProducerSlots = 16;
// A part of what a store takes, which also bounds the work of a reader.
constexpr std::size_t kHintBytesMax = kMetadataBytesMax - 192;

constexpr std::size_t kPendingMax = 10'000;

/// Keys separated by spaces, each percent-encoded.
std::string Encode(std::span<const std::string> queued_names) {
  std::string text;
  for (const std::string& name : queued_names) {
    std::string key;
    AppendPercentEncoded(KeyOf(name), kUnreservedMarks, &key);
    if (text.size() + 1 + key.size() > kHintBytesMax) break;
    if (!text.empty()) text += ' ';
    text += key;
  }
  return text;
}

std::vector<std::string> Decode(const Metadata& metadata) {
  std::vector<std::string> names;
  const auto keys = metadata.find(kKeys);
  if (keys == metadata.end() || keys->second.size() > kMetadataBytesMax) return names;
  const std::vector<std::string> texts = absl::StrSplit(keys->second, ' ');
  for (const std::string& text : texts) {
    const auto key = DecodePercent(text);
    if (!key || key->empty() || !ValidateStoredKey(KeyState::kQueued, *key).ok()) continue;
    names.push_back(ObjectName(KeyState::kQueued, *key));
  }
  return names;
}

}  // namespace

StatusOr<ObjectVersion> LeaveHint(Context& context, std::string_view slot,
                                  std::span<const std::string> queued_names) {
  const std::string name = fmt::format("{}{}", kHintPrefix, slot);
  std::string keys = Encode(queued_names);
  StatusOr<Object> written = context.store.Patch(name, {}, {{std::string(kKeys), keys}});
  if (absl::IsNotFound(written.status())) {
    written = context.store.Create(name, {{std::string(kKeys), std::move(keys)}});
  }
  if (!written.ok()) return written.status();
  return written->version;
}

Status HintReader::Read(std::size_t keys_max) {
  SLUICE_ASSIGN_OR_RETURN(const ListPage page,
                          context_.store.List({.prefix = std::string(kHintPrefix)}));
  std::map<std::string, ObjectVersion> seen;
  for (const Object& hint : page.objects) {
    seen[hint.name] = hint.version;
    const auto before = seen_.find(hint.name);
    if (before != seen_.end() && before->second == hint.version) continue;
    for (std::string& name : Decode(hint.metadata)) {
      if (names_.size() < kPendingMax) names_.push_back(std::move(name));
    }
  }
  seen_ = std::move(seen);
  for (std::size_t i = 0; i < keys_max && !names_.empty(); ++i) {
    StatusOr<Object> queued = context_.store.Get(names_.front());
    if (!queued.ok() && !absl::IsNotFound(queued.status())) return queued.status();
    names_.pop_front();
    if (queued.ok()) candidates_.Offer(*std::move(queued), context_.store.Now());
  }
  return absl::OkStatus();
}

Status HintReader::SaveBest() {
  constexpr std::size_t kNamesMax = 200;
  const std::vector<std::string> best = candidates_.BestNames(kNamesMax);
  SLUICE_ASSIGN_OR_RETURN(const ObjectVersion version, LeaveHint(context_, kBestSlot, best));
  seen_[fmt::format("{}{}", kHintPrefix, kBestSlot)] = version;
  return absl::OkStatus();
}

HintWriter::HintWriter(Context* context)
    : context_(*context),
      slot_(fmt::format("producer-{:02}",
                        static_cast<int>(context->random.Unit() * kProducerSlots))) {}

void HintWriter::Add(std::span<const NewKey> keys, std::span<const Status> results) {
  constexpr std::size_t kNamesMax = 1000;
  bool is_due = false;
  {
    const env::MutexLock lock(mutex_);
    for (std::size_t i = 0; i < keys.size(); ++i) {
      const auto& [key, options] = keys[i];
      // Others are last in the queue anyway, or must wait.
      const bool is_urgent = options.priority > 0 && !options.not_before;
      if (is_urgent && results[i].ok() && names_.size() < kNamesMax) {
        names_.push_back(ObjectName(KeyState::kQueued, key));
      }
    }
    is_due = context_.Elapsed() >= next_;
  }
  if (is_due) Flush();
}

void HintWriter::Flush() {
  std::vector<std::string> names;
  {
    const env::MutexLock lock(mutex_);
    if (names_.empty()) return;
    names.swap(names_);
    next_ = context_.Elapsed() + kInterval;
  }
  IgnoreError(LeaveHint(context_, slot_, names).status(), "the sweep finds the keys, too");
}

}  // namespace sluice::workqueue
