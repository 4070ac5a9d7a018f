// SPDX-License-Identifier: Apache-2.0
#include "admin/erasure/task_family.h"

#include <algorithm>
#include <array>

#include "core/tasks/lifecycle/copies.h"
#include "core/tasks/names/hashed_id.h"
#include "core/tasks/names/task_id.h"
#include "dispatch/webhook_signature.h"

namespace sluice::admin {
namespace {

bool IsShortenedId(std::string_view id) {
  return id.size() > core::kOriginalIdBytesKept &&
         core::IdBeforeMark(id).size() == core::kOriginalIdBytesKept;
}

bool MayBeGeneratedId(std::string_view id) {
  return id.size() == core::kGeneratedIdLength &&
         id.find_first_not_of("0123456789") == std::string_view::npos;
}

/// The id itself and the ids of the originals that it names. Some of them may be empty.
std::array<std::string_view, 3> IdsWithin(std::string_view id) {
  const std::string_view original = core::IdBeforeMark(id);
  const std::string_view first = core::FirstIdInCopyId(id);
  // A redrive renames only generated ids. Any other text is a client's choice, and links nothing.
  const bool was_renamed = MayBeGeneratedId(original) && MayBeGeneratedId(first);
  return {id, IsShortenedId(id) ? "" : original, was_renamed ? first : ""};
}

}  // namespace

FamilyTree::FamilyTree(const QueueName& queue, const std::vector<std::string>& ids)
    : queue_(queue.ToString()) {
  for (const std::string& id : ids) {
    for (const std::string& task_id : {id, HashedTaskId(id)}) {
      Request(id, task_id);
      hashes_.insert(task_id);
    }
    has_default_webhook_id_ |= id.starts_with("msg_");
  }
}

void FamilyTree::AddLaterId(const std::string& id, std::string_view later_id) {
  Request(id, later_id);
}

bool FamilyTree::IsMember(const SearchedParts& task, core::Sequence sequence) const {
  const auto is_known = [this](std::string_view id) { return ids_.contains(id); };
  const std::string_view id = task.task_id;
  if (std::ranges::any_of(IdsWithin(id), is_known)) return true;
  if (task.origin_id != id && is_known(task.origin_id)) return true;
  if (IsShortenedId(id) && long_members_.contains(core::SequenceInCopyId(id))) return true;
  const auto original = long_originals_.find(sequence);
  if (original != long_originals_.end() && id.starts_with(original->second)) return true;
  return hashes_.contains(core::LeadingHash(id)) || requested_.contains(WebhookIdOf(task));
}

bool FamilyTree::Admit(const SearchedParts& task, core::Sequence sequence) {
  if (!IsMember(task, sequence)) return false;
  for (const std::string_view id : {task.task_id, task.origin_id}) {
    Learn(id);
    for (const std::string_view each : IdsWithin(id)) found_.emplace(each);
  }
  found_.emplace(core::LeadingHash(task.task_id));
  found_.insert(WebhookIdOf(task));
  if (task.task_id.size() >= core::kOriginalIdBytesKept)
    has_grown_ |= long_members_.insert(sequence).second;
  return true;
}

bool FamilyTree::WasFound(const std::string& id) const {
  return std::ranges::any_of(requested_.at(id),
                             [this](const std::string& each) { return found_.contains(each); });
}

void FamilyTree::Request(const std::string& id, std::string_view task_id) {
  Learn(task_id);
  for (const std::string_view each : IdsWithin(task_id)) {
    if (!each.empty()) requested_[id].emplace_back(each);
  }
}

void FamilyTree::Learn(std::string_view id) {
  for (const std::string_view each : IdsWithin(id)) {
    if (each.empty() || !ids_.emplace(each).second) continue;
    // The id of an ordinary copy adds nothing to that of its original.
    has_grown_ |= core::IdBeforeMark(each) == each || IsShortenedId(each);
  }
  if (IsShortenedId(id))
    long_originals_.emplace(core::SequenceInCopyId(id), id.substr(0, core::kOriginalIdBytesKept));
}

std::string FamilyTree::WebhookIdOf(const SearchedParts& task) const {
  // The default id costs a digest for each task of the queue, which most erasures can skip.
  if (!task.own_webhook_id.empty() || !has_default_webhook_id_)
    return std::string(task.own_webhook_id);
  return dispatch::DefaultWebhookId(queue_, {std::string(task.origin_id), task.origin_time});
}

}  // namespace sluice::admin
