// SPDX-License-Identifier: Apache-2.0
#include "deletion.h"

#include <optional>
#include <utility>

#include "settlement.h"
#include "sluice/workqueue/key.h"
#include "sluice/workqueue/key_metadata.h"

namespace sluice::workqueue {
namespace {

class KeyDeletion {
 public:
  KeyDeletion(Context* context, const std::string* key,
              const std::function<bool(const Object&)>* may_take)
      : context_(*context), key_(*key), may_take_(*may_take) {}

  /// Returns whether it found an object.
  StatusOr<bool> RunRound() {
    // First, so that a refusal changes nothing.
    SLUICE_ASSIGN_OR_RETURN(const std::optional<Object> held, Find(KeyState::kInProgress));
    bool is_found = held.has_value();
    for (const KeyState state : {KeyState::kQueued, KeyState::kInProgress, KeyState::kDeadLetter}) {
      SLUICE_ASSIGN_OR_RETURN(const std::optional<Object> object, Find(state));
      if (!object) continue;
      is_found = true;
      Status deleted = DeleteWithRetries(context_, object->name, object->version);
      if (!deleted.ok() && !IsLost(deleted)) return deleted;
      has_deleted_ = has_deleted_ || deleted.ok();
    }
    return is_found;
  }

  [[nodiscard]] bool has_deleted() const { return has_deleted_; }

 private:
  StatusOr<std::optional<Object>> Find(KeyState state) {
    if (!ValidateStoredKey(state, key_).ok()) return std::nullopt;  // too long for this prefix
    StatusOr<Object> object = context_.store.Get(ObjectName(state, key_));
    if (absl::IsNotFound(object.status())) return std::nullopt;
    if (!object.ok()) return object.status();
    if (state != KeyState::kInProgress || may_take_(*object)) return *std::move(object);
    return FailedPrecondition(
        "key {}: in progress, and leased until {}", key_,
        FormatWholeSeconds(LeaseOf(object->metadata).value_or(object->created)));
  }

  Context& context_;
  const std::string& key_;
  const std::function<bool(const Object&)>& may_take_;
  bool has_deleted_ = false;
};

}  // namespace

StatusOr<bool> DeleteKey(Context& context, const std::string& key,
                         const std::function<bool(const Object&)>& may_take) {
  KeyDeletion deletion(&context, &key, &may_take);
  for (int round = 0; round < kConflictAttemptsMax; ++round) {
    SLUICE_ASSIGN_OR_RETURN(const bool is_found, deletion.RunRound());
    if (!is_found) return deletion.has_deleted();
    context.BackOffAfterConflict(round);
  }
  return RetriesExhausted("key " + key, absl::OkStatus());
}

}  // namespace sluice::workqueue
