// SPDX-License-Identifier: Apache-2.0
#include "admin/messages/message_selection.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "admin/json_response.h"

namespace sluice::admin {
namespace {

StatusOr<std::set<core::MessageId>> ParseMessageIds(const nlohmann::json& list) {
  const bool is_valid =
      list.is_array() && !list.empty() && list.size() <= kMessageIdsMax &&
      std::all_of(list.begin(), list.end(), [](const auto& each) { return each.is_string(); });
  if (!is_valid) return InvalidArgument("ids: must be a list of 1 to {} strings", kMessageIdsMax);
  std::set<core::MessageId> ids;
  for (const nlohmann::json& each : list) {
    SLUICE_ASSIGN_OR_RETURN(const core::MessageId id, ParseMessageId(each.get<std::string>()));
    ids.insert(id);
  }
  return ids;
}

}  // namespace

StatusOr<MessageSelection> MessageSelection::Parse(std::string_view body) {
  requests::ChangeMessages fields;
  SLUICE_RETURN_IF_ERROR(ParseRequest(body, &fields));
  MessageSelection selection;
  SLUICE_ASSIGN_OR_RETURN(selection.subscription_, ParseSubscription(fields.subscription));
  const bool is_all = fields.all.value_or(false);
  selection.filter_ = TextFilter::Of(fields);
  selection.is_distinct_ = fields.distinct.value_or(false);
  selection.repeats_ = fields.again.value_or(false);
  selection.are_replaced_ = fields.replaced.value_or(false);
  if (fields.source) {
    if (fields.source->empty()) {
      return InvalidArgument("source: is empty; select messages without a source by ids or filter");
    }
    SLUICE_ASSIGN_OR_RETURN(selection.source_, SubscriptionName::Parse(*fields.source));
  }
  if (fields.ids.is_set()) {
    SLUICE_ASSIGN_OR_RETURN(selection.ids_, ParseMessageIds(fields.ids.json));
  }
  SLUICE_ASSIGN_OR_RETURN(selection.published_before_,
                          OptionalTime("published_before", fields.published_before));
  if (fields.through) {
    SLUICE_ASSIGN_OR_RETURN(selection.through_, ParseMessageId(*fields.through));
  }
  const bool is_filtered = selection.source_ || !selection.filter_.empty();
  if (int{is_all} + int{is_filtered} + int{selection.ids_.has_value()} != 1) {
    return InvalidArgument("select messages in one way: by ids, by source or filter, or with all");
  }
  return selection;
}

std::optional<engine::PeekMessages> MessageSelection::NextRead() const {
  if (is_finished_) return std::nullopt;
  if (!ids_) return engine::PeekMessages{subscription_, after_, kMessagesPerStep};
  // From the first id to the last one that a step can reach.
  const core::MessageId first = *ids_->begin();
  std::size_t count = 1;
  for (auto at = ids_->begin(); at != ids_->end() && *at - first < kMessagesPerStep; ++at) {
    count = *at - first + 1;
  }
  return engine::PeekMessages{subscription_, first == 0 ? 0 : first - 1, count};
}

bool MessageSelection::Selects(const core::BatchedMessage& message) const {
  if (message.id > *end_) return false;
  if (published_before_ && message.batch.publish_time >= *published_before_) return false;
  if (ids_) return ids_->contains(message.id);
  return (!source_ || SourceOfLetter(message.view()) == source_) &&
         MessageMatches(filter_, message);
}

std::vector<core::BatchedMessage> MessageSelection::Choose(const core::MessagePage& page) {
  if (!end_) end_ = std::min(page.topic_end, through_);
  std::vector<core::BatchedMessage> chosen;
  for (const core::MessageExplanation& each : page.messages) {
    core::BatchedMessage message{each.sequence, *each.batch, each.id};
    if ((is_distinct_ && each.is_duplicate()) || !Selects(message)) continue;
    if (each.copy == core::LetterCopy::kMaybeRedriven) ++maybe_redriven_;
    chosen.push_back(std::move(message));
  }
  after_ = page.next_after;
  is_finished_ = after_ == 0 || after_ >= *end_;
  if (!ids_) return chosen;
  for (const core::BatchedMessage& message : chosen) ids_->erase(message.id);
  const auto passed = is_finished_ ? ids_->end() : ids_->upper_bound(after_);
  missing_.insert(ids_->begin(), passed);
  ids_->erase(ids_->begin(), passed);
  is_finished_ = ids_->empty();
  return chosen;
}

}  // namespace sluice::admin
