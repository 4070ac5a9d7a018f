// SPDX-License-Identifier: Apache-2.0
// Erases one message. A dead letter is a new message in another topic, which names its original
// in an attribute. So the call reads the dead letter topics of the message's subscriptions, and
// then those of each copy that it finds.

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "admin/audit.h"
#include "admin/erasure/erasure_handlers.h"
#include "admin/messages/message_call.h"
#include "base/dead_letter_attributes.h"
#include "responses/messages.h"

namespace sluice::admin::handlers {
namespace {

/// A running call, whose steps are defined in order. Its callbacks keep it alive.
class MessageErasure : public std::enable_shared_from_this<MessageErasure> {
 public:
  MessageErasure(Context& api, Request request, Respond respond)
      : api_(api), request_(std::move(request)), respond_(std::move(respond)) {}

  void Begin(const core::TopicMessage& message) {
    const auto self = shared_from_this();
    call_.Submit(engine::GetTopic{message.topic}, [self, message](const MessageReply& reply) {
      if (!reply.ok()) return self->Finish(reply.status());
      self->api_.subscriptions.Run([self, message](const StatusOr<Subscriptions>& rows) {
        if (!rows.ok()) return self->Finish(rows.status());
        self->subscriptions_ = *rows;
        self->Add(message);
        self->Read();
      });
    });
  }

 private:
  using Subscriptions = StatsScan<core::SubscriptionStats>::Rows;

  /// The search for the copies of one message in one dead letter topic.
  struct Search {
    TopicName topic;
    std::string original_id;
    std::set<SubscriptionName> sources;  // Earlier releases gave the same ids in every topic.
    core::MessageId after = 0;
  };

  void Add(const core::TopicMessage& message) {
    if (!known_.emplace(message.topic, message.id).second) return;
    found_.messages.push_back(message);
    std::set<SubscriptionName> sources;
    std::set<TopicName> topics;
    for (const core::SubscriptionStats& each : *subscriptions_) {
      if (each.topic != message.topic) continue;
      sources.insert(each.name);
      if (each.dead_letter_topic) topics.insert(*each.dead_letter_topic);
    }
    for (const TopicName& topic : topics)
      searches_.push_back({topic, fmt::to_string(message.id), sources});
  }

  void Read() {
    if (next_search_ == searches_.size()) return Erase();
    const Search& search = searches_[next_search_];
    if (!Allows(api_, request_, "sluice.messages.erase", search.topic.ToString())) {
      return Finish(absl::PermissionDeniedError(
          "this also needs the permission sluice.messages.erase on the dead letter topic " +
          search.topic.ToString()));
    }
    call_.Submit(engine::TailMessages{search.topic, search.after, kMessagesPerStep},
                 std::bind_front(&MessageErasure::OnPage, shared_from_this()));
  }

  void OnPage(const MessageReply& reply) {
    if (!reply.ok() && !absl::IsNotFound(reply.status())) return Finish(reply.status());
    // A subscription may name a dead letter topic that has been deleted.
    const core::TailPage page = reply.ok() ? std::get<core::TailPage>(*reply) : core::TailPage();
    searches_[next_search_].after = page.next_after;
    const Search search = searches_[next_search_];  // Add may move the original
    for (const core::BatchedMessage& message : page.messages) {
      if (message.view().FindAttribute(kDeadLetterMessageIdAttribute) != search.original_id)
        continue;
      const std::optional<SubscriptionName> source = SourceOfLetter(message.view());
      if (source && search.sources.contains(*source)) Add({search.topic, message.id});
    }
    if (page.remaining == 0) ++next_search_;
    Read();
  }

  void Erase() {
    if (found_.messages.empty()) return Finish({});
    call_.Submit(std::exchange(found_, {}),
                 std::bind_front(&MessageErasure::OnErased, shared_from_this()));
  }

  void OnErased(const MessageReply& reply) {
    if (!reply.ok()) return Finish(reply.status());
    const auto& report = std::get<core::RemovalReport>(*reply);
    result_.erased_messages += static_cast<std::uint64_t>(
        std::ranges::count(report.outcomes, core::RemovalOutcome::kRemoved));
    result_.leased += report.leased;
    // A message may have become a dead letter since its search, so all searches continue.
    next_search_ = 0;
    Read();
  }

  void Finish(const Status& status) const {
    respond_(WithWorkCount(WorkChange::kRemoved, result_.erased_messages,
                           status.ok() ? OkResponse(result_) : ErrorResponse(status)));
  }

  Context& api_;
  const Request request_;
  const Respond respond_;
  const MessageCall call_{*api_.parts.engine, *api_.parts.worker};
  Subscriptions subscriptions_;
  std::set<std::pair<TopicName, core::MessageId>> known_;
  engine::EraseMessages found_;  // since the last erasure
  std::vector<Search> searches_;
  std::size_t next_search_ = 0;
  responses::MessageErased result_;
};

StatusOr<core::TopicMessage> ParseMessageErasure(std::string_view body) {
  requests::EraseMessage fields;
  SLUICE_RETURN_IF_ERROR(ParseRequest(body, &fields));
  core::TopicMessage message;
  SLUICE_ASSIGN_OR_RETURN(message.topic, TopicName::Parse(fields.topic));
  SLUICE_ASSIGN_OR_RETURN(message.id, ParseMessageId(fields.id));
  return message;
}

}  // namespace

void EraseMessage(Context& api, const Request& request, const Respond& respond) {
  const StatusOr<core::TopicMessage> message = ParseMessageErasure(request.body);
  if (!message.ok()) return respond(ErrorResponse(message.status()));
  std::make_shared<MessageErasure>(api, request, respond)->Begin(*message);
}

}  // namespace sluice::admin::handlers
