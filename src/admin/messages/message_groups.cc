// SPDX-License-Identifier: Apache-2.0
#include "admin/messages/message_groups.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "admin/explain/message_details.h"
#include "admin/messages/message_reading.h"
#include "base/value_text.h"

namespace sluice::admin {
namespace {

class BacklogGrouping : public std::enable_shared_from_this<BacklogGrouping> {
 public:
  BacklogGrouping(SubscriptionName name, TextFilter filter, bool is_distinct,
                  const MessageCall& call, Respond respond)
      : name_(std::move(name)),
        filter_(std::move(filter)),
        is_distinct_(is_distinct),
        call_(call),
        respond_(std::move(respond)) {}

  void Read(core::MessageId after) {
    call_.Submit(engine::PeekMessages{name_, after, kMessagesPerStep},
                 [self = shared_from_this()](const MessageReply& reply) {
                   if (!reply.ok()) return self->respond_(ErrorResponse(reply.status()));
                   self->OnPage(std::get<core::MessagePage>(*reply));
                 });
  }

 private:
  struct Group {
    std::uint64_t count = 0;
    std::uint64_t maybe_redriven = 0;
    Time first_time;
    Time last_time;
    responses::Message example;
  };

  void OnPage(const core::MessagePage& page) {
    for (const core::MessageExplanation& each : page.messages) {
      const core::BatchedMessage message{each.sequence, *each.batch, each.id};
      if (count_read_ >= kGroupedMessagesMax || bytes_read_ >= kGroupedMessageBytesMax) {
        return Finish(false);
      }
      ++count_read_;
      bytes_read_ += message.bytes();
      const bool is_selected =
          !(is_distinct_ && each.is_duplicate()) && MessageMatches(filter_, message);
      if (is_selected && !Count(each, message)) return Finish(false);
      last_read_ = each.id;
    }
    if (page.next_after == 0 || page.next_after == page.topic_end) return Finish(true);
    // The subscription's own filter has dropped the messages of an empty page.
    if (page.messages.empty()) count_read_ += kMessagesPerStep;
    if (count_read_ >= kGroupedMessagesMax || respond_.has_client_left()) return Finish(false);
    Read(page.next_after);
  }

  /// False: there is no room for its group.
  bool Count(const core::MessageExplanation& explanation, const core::BatchedMessage& message) {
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
    group.example = MessageResponse(explanation, call_.now(), {ResponseAccess::kDenied, has_room});
    return true;
  }

  void Finish(bool is_complete) {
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
    if (count > 0) result.through = fmt::to_string(last_read_);
    respond_(OkResponse(result));
  }

  const SubscriptionName name_;
  const TextFilter filter_;
  const bool is_distinct_;
  const MessageCall call_;
  const Respond respond_;
  std::map<std::string, Group> groups_;  // by source; empty: none
  core::MessageId last_read_ = 0;
  std::size_t count_read_ = 0;
  std::size_t bytes_read_ = 0;
  std::size_t example_bytes_ = 0;
};

Status StartGrouping(std::string_view body, const MessageCall& call, const Respond& respond) {
  requests::GroupMessages fields;
  SLUICE_RETURN_IF_ERROR(ParseRequest(body, &fields));
  SLUICE_ASSIGN_OR_RETURN(SubscriptionName name, ParseSubscription(fields.subscription));
  std::make_shared<BacklogGrouping>(std::move(name), TextFilter::Of(fields),
                                    fields.distinct.value_or(false), call, respond)
      ->Read(0);
  return absl::OkStatus();
}

}  // namespace

void GroupBacklog(std::string_view body, const MessageCall& call, const Respond& respond) {
  if (const Status status = StartGrouping(body, call, respond); !status.ok()) {
    respond(ErrorResponse(status));
  }
}

}  // namespace sluice::admin
