// SPDX-License-Identifier: Apache-2.0
#include "empty_check.h"

#include <algorithm>
#include <string>
#include <utility>

#include "sluice/workqueue/key.h"
#include "sluice/workqueue/key_metadata.h"

namespace sluice::workqueue {
namespace {

constexpr int kRestPerCheckTime = 4;
/// Pass intervals between two checks of a billed store, for each request of a listing.
constexpr double kIntervalsPerBilledCheck = 5;

bool IsAwaited(const Object& queued, Time now) {
  // The Go queue can store a key that is too long to be claimed.
  if (!ValidateStoredKey(KeyState::kInProgress, KeyOf(queued.name)).ok()) return false;
  return NotBeforeOf(queued.metadata) <= now || LastAttemptedOf(queued.metadata).has_value();
}

}  // namespace

EmptyCheck::Activity::Activity(EmptyCheck* check) : check_(*check) {
  const env::MutexLock lock(check_.mutex_);
  ++check_.active_;
  check_.has_changed_ = true;
}

EmptyCheck::Activity::~Activity() {
  const env::MutexLock lock(check_.mutex_);
  --check_.active_;
}

bool EmptyCheck::IsEmpty() {
  const Duration begin = context_.Elapsed();
  {
    const env::MutexLock lock(mutex_);
    if (active_ > 0 || is_checking_ || begin < (has_changed_ ? earliest_ : due_)) return false;
    is_checking_ = true;
    has_changed_ = false;
  }
  const StatusOr<std::optional<KeyInfo>> found = FindUnfinished();
  const Duration end = context_.Elapsed();
  if (!found.ok() && options_.on_error) options_.on_error(found.status());
  if (found.ok() && found->has_value() && options_.on_waiting) options_.on_waiting(**found);
  const auto requests = static_cast<double>(context_.store.requests_per_listing());
  const env::MutexLock lock(mutex_);
  is_checking_ = false;
  earliest_ = end + (end - begin) * kRestPerCheckTime;
  due_ = std::max(earliest_, begin + options_.pass_interval *
                                         std::max(requests * kIntervalsPerBilledCheck, 0.5));
  return found.ok() && !found->has_value() && !has_changed_;
}

// A key that moves gets its new object before it loses the old one, so these three listings see it
// whichever way it moves meanwhile.
StatusOr<std::optional<KeyInfo>> EmptyCheck::FindUnfinished() {
  for (const KeyState state : {KeyState::kInProgress, KeyState::kQueued, KeyState::kInProgress}) {
    StatusOr<std::optional<KeyInfo>> found = FindIn(state);
    if (!found.ok() || found->has_value()) return found;
  }
  return std::nullopt;
}

StatusOr<std::optional<KeyInfo>> EmptyCheck::FindIn(KeyState state) {
  const bool takes_any = state == KeyState::kInProgress;
  ListRequest request = {.prefix = std::string(PrefixOf(state)), .limit = takes_any ? 1 : kPageMax};
  for (;;) {
    SLUICE_ASSIGN_OR_RETURN(ListPage page, context_.store.List(request));
    const Time now = context_.store.Now();
    for (Object& object : page.objects) {
      if (takes_any || IsAwaited(object, now)) {
        return KeyInfo{.state = state, .object = std::move(object)};
      }
    }
    if (!page.has_more) return std::nullopt;
    request.after = page.objects.back().name;
  }
}

}  // namespace sluice::workqueue
