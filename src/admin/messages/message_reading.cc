// SPDX-License-Identifier: Apache-2.0
#include "admin/messages/message_reading.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>

#include "admin/explain/message_details.h"
#include "core/messages/filter.h"

namespace sluice::admin {
namespace {

/// What a response has room for. The first message always fits.
class MessagePageRoom {
 public:
  explicit MessagePageRoom(std::size_t count_max) : count_max_(count_max) {}

  /// False: the message does not fit.
  bool Take(const core::BatchedMessage& message) {
    if (is_full() || (count_ > 0 && bytes_ + message.bytes() > kPeekBytesMax)) return false;
    ++count_;
    bytes_ += message.bytes();
    return true;
  }
  [[nodiscard]] bool is_full() const { return count_ == count_max_; }

 private:
  std::size_t count_max_;
  std::size_t count_ = 0;
  std::size_t bytes_ = 0;
};

/// The members that both calls have.
struct MessageQuery {
  std::optional<core::MessageId> after;
  std::size_t page_size = 0;
  TextFilter filter;
  // Only a peek has the next two, and only a tail the last.
  std::optional<SubscriptionName> source;
  bool is_distinct = false;
  core::MessageFilter subscription_filter;

  template <typename Fields>
  static StatusOr<MessageQuery> Parse(const Fields& fields, std::size_t page_size_default) {
    MessageQuery query;
    SLUICE_ASSIGN_OR_RETURN(query.after, ParseAfter(fields.after));
    SLUICE_ASSIGN_OR_RETURN(query.page_size,
                            PageSize(fields.page_size, page_size_default, kPeekPageMax));
    query.filter = TextFilter::Of(fields);
    return query;
  }
  [[nodiscard]] bool is_search() const {
    return !filter.empty() || source.has_value() || is_distinct ||
           !subscription_filter.matches_everything();
  }
  [[nodiscard]] std::size_t step() const { return is_search() ? kMessagesPerStep : page_size; }
  [[nodiscard]] bool Selects(const core::BatchedMessage& message) const {
    const core::MessageView view = message.view();
    return (!source || SourceOfLetter(view) == source) &&
           subscription_filter.Matches(
               [&view](std::string_view key) { return view.FindAttribute(key); }) &&
           MessageMatches(filter, message);
  }
};

/// Adds the selected messages to `found`. Returns the position after which the next page begins, or
/// 0 if there is none.
AsyncOr<core::MessageId> SearchBacklog(Steps& steps, const SubscriptionName& name,
                                       const MessageQuery& query,
                                       std::vector<responses::Message>& found) {
  MessagePageRoom room(query.page_size);
  core::MessageId after = query.after.value_or(0);
  core::MessageId last_read = 0;
  std::size_t count_read = 0;
  std::size_t bytes_read = 0;
  do {
    SLUICE_CO_ASSIGN_OR_RETURN(
        const auto page,
        co_await steps.Run<core::MessagePage>(engine::PeekMessages{name, after, query.step()}));
    for (const core::MessageExplanation& each : page.messages) {
      const core::BatchedMessage message{each.sequence, *each.batch, each.id};
      if (room.is_full() || bytes_read >= kSearchBytesMax) co_return last_read;
      if (!(query.is_distinct && each.is_duplicate()) && query.Selects(message)) {
        if (!room.Take(message)) co_return last_read;
        found.push_back(MessageResponse(each, steps.now(), {ResponseAccess::kDenied, true}));
      }
      last_read = each.id;
      bytes_read += message.bytes();
    }
    // An empty page counts as full: the subscription's own filter has dropped its messages.
    count_read += page.messages.empty() ? kMessagesPerStep : page.messages.size();
    after = page.next_after;
  } while (query.is_search() && after != 0 && !room.is_full() && count_read < kSearchMessagesMax &&
           !steps.has_client_left());
  co_return after;
}

responses::TailPage TailResponse(core::TailPage page, const MessageQuery& query) {
  // Without a position, the page is filled from its end.
  const bool is_latest = !query.after;
  if (is_latest) std::ranges::reverse(page.messages);
  MessagePageRoom room(query.page_size);
  std::vector<responses::Message> rows;
  for (const core::BatchedMessage& message : page.messages) {
    if (!query.Selects(message)) continue;
    if (!room.Take(message)) {
      if (is_latest) break;
      page.next_after = message.id - 1;
      page.remaining += page.messages.back().sequence - message.sequence + 1;
      break;
    }
    rows.push_back(MessageContent(message));
    if (const auto found = page.redriven_to.find(message.id); found != page.redriven_to.end())
      rows.back().redriven_to = found->second.ToString();
  }
  if (is_latest) std::reverse(rows.begin(), rows.end());
  responses::TailPage result;
  result.messages = std::move(rows);
  result.next_after = fmt::to_string(page.next_after);
  result.last_id = fmt::to_string(page.topic_end);
  if (page.remaining > 0) result.remaining = page.remaining;
  // The gaps between the latest messages are from before the caller began to watch.
  if (page.skipped > 0 && !is_latest) result.skipped = page.skipped;
  return result;
}

}  // namespace

AsyncResponse PeekBacklog(Steps& steps, std::string_view body) {
  requests::PeekMessages fields;
  SLUICE_CO_RETURN_IF_ERROR(ParseRequest(body, &fields));
  SLUICE_CO_ASSIGN_OR_RETURN(const SubscriptionName name, ParseSubscription(fields.subscription));
  SLUICE_CO_ASSIGN_OR_RETURN(MessageQuery query, MessageQuery::Parse(fields, kPeekPageDefault));
  if (fields.source) {
    SLUICE_CO_ASSIGN_OR_RETURN(query.source, SubscriptionName::Parse(*fields.source));
  }
  query.is_distinct = fields.distinct.value_or(false);
  responses::MessagePage page;
  SLUICE_CO_ASSIGN_OR_RETURN(const core::MessageId next_after,
                             co_await SearchBacklog(steps, name, query, page.messages));
  if (next_after != 0) page.next_after = fmt::to_string(next_after);
  co_return OkResponse(page);
}

AsyncResponse TailTopic(Steps& steps, std::string_view body) {
  requests::TailMessages fields;
  SLUICE_CO_RETURN_IF_ERROR(ParseRequest(body, &fields));
  if (fields.topic.empty()) co_return InvalidArgument("topic: is required, as a string");
  SLUICE_CO_ASSIGN_OR_RETURN(const TopicName name, TopicName::Parse(fields.topic));
  SLUICE_CO_ASSIGN_OR_RETURN(MessageQuery query, MessageQuery::Parse(fields, kTailPageDefault));
  StatusOr<core::MessageFilter> wanted =
      core::MessageFilter::Parse(fields.subscription_filter.value_or(""));
  if (!wanted.ok()) co_return InvalidArgument("subscription_filter: {}", Message(wanted.status()));
  query.subscription_filter = *std::move(wanted);
  SLUICE_CO_ASSIGN_OR_RETURN(auto page, co_await steps.Run<core::TailPage>(
                                            engine::TailMessages{name, query.after, query.step()}));
  co_return OkResponse(TailResponse(std::move(page), query));
}

}  // namespace sluice::admin
