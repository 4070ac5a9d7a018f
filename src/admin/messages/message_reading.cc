// SPDX-License-Identifier: Apache-2.0
#include "admin/messages/message_reading.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <variant>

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

class BacklogSearch : public std::enable_shared_from_this<BacklogSearch> {
 public:
  BacklogSearch(SubscriptionName name, MessageQuery query, const MessageCall& call, Respond respond)
      : name_(std::move(name)),
        query_(std::move(query)),
        call_(call),
        respond_(std::move(respond)) {}

  void Read(core::MessageId after) {
    call_.Submit(engine::PeekMessages{name_, after, query_.step()},
                 [self = shared_from_this()](const MessageReply& reply) {
                   if (!reply.ok()) return self->respond_(ErrorResponse(reply.status()));
                   self->OnPage(std::get<core::MessagePage>(*reply));
                 });
  }

 private:
  void OnPage(const core::MessagePage& page) {
    for (const core::MessageExplanation& each : page.messages) {
      const core::BatchedMessage message{each.sequence, *each.batch, each.id};
      if (room_.is_full() || bytes_read_ >= kSearchBytesMax) return Finish(last_read_);
      if (!(query_.is_distinct && each.is_duplicate()) && query_.Selects(message)) {
        if (!room_.Take(message)) return Finish(last_read_);
        found_.push_back(MessageResponse(each, call_.now(), {ResponseAccess::kDenied, true}));
      }
      last_read_ = each.id;
      bytes_read_ += message.bytes();
    }
    // An empty page counts as full: the subscription's own filter has dropped its messages.
    count_read_ += page.messages.empty() ? kMessagesPerStep : page.messages.size();
    const bool goes_on = query_.is_search() && page.next_after != 0 && !room_.is_full() &&
                         count_read_ < kSearchMessagesMax && !respond_.has_client_left();
    if (!goes_on) return Finish(page.next_after);
    Read(page.next_after);
  }

  void Finish(core::MessageId next_after) {
    responses::MessagePage page{std::move(found_)};
    if (next_after != 0) page.next_after = fmt::to_string(next_after);
    respond_(OkResponse(page));
  }

  const SubscriptionName name_;
  const MessageQuery query_;
  const MessageCall call_;
  const Respond respond_;
  MessagePageRoom room_{query_.page_size};
  std::vector<responses::Message> found_;
  core::MessageId last_read_ = 0;
  std::size_t count_read_ = 0;
  std::size_t bytes_read_ = 0;
};

Status StartPeek(std::string_view body, const MessageCall& call, const Respond& respond) {
  requests::PeekMessages fields;
  SLUICE_RETURN_IF_ERROR(ParseRequest(body, &fields));
  SLUICE_ASSIGN_OR_RETURN(SubscriptionName name, ParseSubscription(fields.subscription));
  SLUICE_ASSIGN_OR_RETURN(MessageQuery query, MessageQuery::Parse(fields, kPeekPageDefault));
  if (fields.source) {
    SLUICE_ASSIGN_OR_RETURN(query.source, SubscriptionName::Parse(*fields.source));
  }
  query.is_distinct = fields.distinct.value_or(false);
  std::make_shared<BacklogSearch>(std::move(name), query, call, respond)
      ->Read(query.after.value_or(0));
  return absl::OkStatus();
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

Status StartTail(std::string_view body, const MessageCall& call, const Respond& respond) {
  requests::TailMessages fields;
  SLUICE_RETURN_IF_ERROR(ParseRequest(body, &fields));
  if (fields.topic.empty()) return InvalidArgument("topic: is required, as a string");
  SLUICE_ASSIGN_OR_RETURN(TopicName name, TopicName::Parse(fields.topic));
  SLUICE_ASSIGN_OR_RETURN(MessageQuery query, MessageQuery::Parse(fields, kTailPageDefault));
  StatusOr<core::MessageFilter> wanted =
      core::MessageFilter::Parse(fields.subscription_filter.value_or(""));
  if (!wanted.ok()) return InvalidArgument("subscription_filter: {}", Message(wanted.status()));
  query.subscription_filter = *std::move(wanted);
  call.Submit(engine::TailMessages{std::move(name), query.after, query.step()},
              [query, respond](const MessageReply& reply) {
                if (!reply.ok()) return respond(ErrorResponse(reply.status()));
                respond(OkResponse(TailResponse(std::get<core::TailPage>(*reply), query)));
              });
  return absl::OkStatus();
}

}  // namespace

void PeekBacklog(std::string_view body, const MessageCall& call, const Respond& respond) {
  if (const Status status = StartPeek(body, call, respond); !status.ok()) {
    respond(ErrorResponse(status));
  }
}

void TailTopic(std::string_view body, const MessageCall& call, const Respond& respond) {
  if (const Status status = StartTail(body, call, respond); !status.ok()) {
    respond(ErrorResponse(status));
  }
}

}  // namespace sluice::admin
