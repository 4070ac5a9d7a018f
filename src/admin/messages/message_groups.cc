// SPDX-License-Identifier: Apache-2.0
#include "admin/messages/message_groups.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "admin/explain/message_details.h"
#include "admin/messages/message_reading.h"
#include "base/value_text.h"

namespace sluice::admin {
namespace {

/// Counts messages by the subscription that they come from.
class SourceGroups {
 public:
  /// Returns false if there is no room for the message's group.
  bool Add(const core::MessageExplanation& explanation, const core::BatchedMessage& message,
           Time now) {
    const std::optional<SubscriptionName> source = SourceOfLetter(message.view());
    const std::string key = source ? source->ToString() : "";
    if (groups_.size() == kMessageGroupsMax && !groups_.contains(key)) return false;
    Group& group = groups_[key];
    group.last_time = message.batch.publish_time;
    if (explanation.copy == core::LetterCopy::kMaybeRedriven) ++group.maybe_redriven;
    if (++group.count > 1) return true;
    group.first_time = message.batch.publish_time;
    const bool has_room = example_bytes_ + message.bytes() <= kPeekBytesMax;
    if (has_room) example_bytes_ += message.bytes();
    group.example = MessageResponse(explanation, now, {ResponseAccess::kDenied, has_room});
    return true;
  }

  [[nodiscard]] net::HttpResponse ToResponse(core::MessageId last_read, bool is_complete) const {
    std::vector<std::pair<std::string, Group>> sorted(groups_.begin(), groups_.end());
    std::ranges::stable_sort(
        sorted, [](const auto& a, const auto& b) { return a.second.count > b.second.count; });
    std::uint64_t count = 0;
    std::vector<responses::MessageGroup> list;
    for (auto& [source, group] : sorted) {
      count += group.count;
      list.push_back({.source = source,
                      .text = source.empty() ? "no attributes name an original subscription"
                                             : "not acknowledged by " + source,
                      .count = group.count,
                      .first_publish_time = TimeText(group.first_time),
                      .last_publish_time = TimeText(group.last_time),
                      .example = std::move(group.example)});
      if (group.maybe_redriven > 0) list.back().maybe_redriven = group.maybe_redriven;
    }
    responses::MessageGroups result{count, is_complete, std::move(list)};
    if (count > 0) result.through = fmt::to_string(last_read);
    return OkResponse(result);
  }

 private:
  struct Group {
    std::uint64_t count = 0;
    std::uint64_t maybe_redriven = 0;
    Time first_time;
    Time last_time;
    responses::Message example;
  };

  std::map<std::string, Group> groups_;  // by source; empty: none
  std::size_t example_bytes_ = 0;
};

}  // namespace

AsyncResponse GroupBacklog(Steps& steps, std::string_view body) {
  requests::GroupMessages fields;
  SLUICE_CO_RETURN_IF_ERROR(ParseRequest(body, &fields));
  SLUICE_CO_ASSIGN_OR_RETURN(const SubscriptionName name, ParseSubscription(fields.subscription));
  const TextFilter filter = TextFilter::Of(fields);
  const bool is_distinct = fields.distinct.value_or(false);
  SourceGroups groups;
  core::MessageId after = 0;
  core::MessageId last_read = 0;
  std::size_t count_read = 0;
  std::size_t bytes_read = 0;
  do {
    SLUICE_CO_ASSIGN_OR_RETURN(
        const auto page,
        co_await steps.Run<core::MessagePage>(engine::PeekMessages{name, after, kMessagesPerStep}));
    for (const core::MessageExplanation& each : page.messages) {
      const core::BatchedMessage message{each.sequence, *each.batch, each.id};
      if (count_read >= kGroupedMessagesMax || bytes_read >= kGroupedMessageBytesMax)
        co_return groups.ToResponse(last_read, /*is_complete=*/false);
      ++count_read;
      bytes_read += message.bytes();
      const bool is_selected =
          !(is_distinct && each.is_duplicate()) && MessageMatches(filter, message);
      if (is_selected && !groups.Add(each, message, steps.now()))
        co_return groups.ToResponse(last_read, /*is_complete=*/false);
      last_read = each.id;
    }
    after = page.next_after;
    if (after == 0 || after == page.topic_end)
      co_return groups.ToResponse(last_read, /*is_complete=*/true);
    // The subscription's own filter has dropped the messages of an empty page.
    if (page.messages.empty()) count_read += kMessagesPerStep;
  } while (count_read < kGroupedMessagesMax && !steps.has_client_left());
  co_return groups.ToResponse(last_read, /*is_complete=*/false);
}

}  // namespace sluice::admin
