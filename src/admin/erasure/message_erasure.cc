// SPDX-License-Identifier: Apache-2.0
// Erases messages. No index finds the copies of a message, so each round reads the topics that can
// hold them (message_family.h) from where the last round has stopped, and then erases its finds.

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "admin/audit.h"
#include "admin/erasure/erasure_call.h"
#include "admin/erasure/erasure_handlers.h"
#include "admin/erasure/message_family.h"
#include "admin/messages/message_call.h"
#include "responses/messages.h"

namespace sluice::admin::handlers {
namespace {

/// A redrive moves a message against the direction of a round, so one empty round proves too
/// little.
constexpr int kEmptyRoundsNeeded = 2;
constexpr int kErasureRoundsMax = 100;

struct MessageErasureRequest {
  TopicName topic;
  std::vector<core::MessageId> ids;
};

/// A running call, whose steps are defined in order. Its callbacks keep it alive.
class MessageErasure : public std::enable_shared_from_this<MessageErasure> {
 public:
  MessageErasure(Context& api, Request http, MessageErasureRequest request, Respond respond)
      : api_(api),
        http_(std::move(http)),
        request_(std::move(request)),
        respond_(std::move(respond)),
        progress_(api.erasures.Begin(request_.topic.ToString())) {}

  void Begin() {
    const auto self = shared_from_this();
    call_.Submit(engine::GetTopic{request_.topic}, [self](const MessageReply& reply) {
      if (!reply.ok()) return self->Finish(reply.status());
      self->api_.subscriptions.Run(std::bind_front(&MessageErasure::OnSubscriptions, self));
    });
  }

 private:
  void OnSubscriptions(const StatusOr<StatsScan<core::SubscriptionStats>::Rows>& rows) {
    if (!rows.ok()) return Finish(rows.status());
    family_ = MessageFamily(**rows);
    for (const core::MessageId id : request_.ids) family_.Request({request_.topic, id});
    BeginRound();
  }

  void BeginRound() {
    if (++rounds_ > kErasureRoundsMax) {
      return Finish(
          Aborted("new copies of a message keep appearing; stop its redrives, and try again"));
    }
    topic_index_ = 0;
    BeginTopic();
  }

  void BeginTopic() {
    if (topic_index_ == family_.topics().size()) return EndRound();
    topic_ = family_.topics()[topic_index_++];
    const Status allowed = Require(api_, http_, "sluice.messages.erase", topic_.ToString(),
                                   "This topic may have the original or a copy of the message.");
    if (!allowed.ok()) return Finish(allowed);
    if (const std::optional<core::MessageId> rewind = family_.TakeRewind(topic_)) {
      core::MessageId& after = read_until_.try_emplace(topic_, *rewind).first->second;
      after = std::min(after, *rewind);
    }
    topic_end_.reset();
    ReadPage();
  }

  void ReadPage() {
    call_.Submit(engine::TailMessages{topic_, read_until_.at(topic_), kMessagesPerStep},
                 std::bind_front(&MessageErasure::OnPage, shared_from_this()));
  }

  void OnPage(const MessageReply& reply) {
    // Subscriptions and copies may name a topic that has been deleted.
    if (absl::IsNotFound(reply.status())) return BeginTopic();
    if (!reply.ok()) return Finish(reply.status());
    const auto& page = std::get<core::TailPage>(*reply);
    for (const core::BatchedMessage& message : page.messages) family_.Consider(topic_, message);
    progress_->read += page.messages.size();
    read_until_.at(topic_) = page.next_after;
    // Later messages are left to the next round, so that publishers cannot keep this one running.
    if (!topic_end_) topic_end_ = page.topic_end;
    if (page.remaining > 0 && page.next_after < *topic_end_) return ReadPage();
    BeginTopic();
  }

  void EndRound() {
    if (family_.needs_rewind()) return BeginRound();
    unerased_ = family_.TakeNewMembers();
    empty_rounds_ = unerased_.empty() ? empty_rounds_ + 1 : 0;
    if (empty_rounds_ == kEmptyRoundsNeeded) return Finish({});
    EraseStep();
  }

  void EraseStep() {
    if (unerased_.empty()) return BeginRound();
    const auto first =
        unerased_.end() - static_cast<std::ptrdiff_t>(std::min(unerased_.size(), kErasedPerStep));
    std::vector<core::TopicMessage> members(first, unerased_.end());
    unerased_.erase(first, unerased_.end());
    call_.Submit(engine::EraseMessages{std::move(members)},
                 std::bind_front(&MessageErasure::OnErased, shared_from_this()));
  }

  void OnErased(const MessageReply& reply) {
    if (!reply.ok()) return Finish(reply.status());
    const auto& report = std::get<core::RemovalReport>(*reply);
    result_.erased_messages += static_cast<std::uint64_t>(
        std::ranges::count(report.outcomes, core::RemovalOutcome::kRemoved));
    result_.leased += report.leased;
    for (const auto& [member, other] : report.moves) family_.AddMove(member, other);
    progress_->erased = result_.erased_messages;
    EraseStep();
  }

  void Finish(const Status& status) {
    respond_(WithWorkCount(WorkChange::kRemoved, result_.erased_messages,
                           status.ok() ? Success() : ErrorResponse(status)));
  }

  Response Success() {
    std::vector<std::string>& not_found = result_.not_found.emplace();
    for (const core::MessageId id : request_.ids) {
      if (!family_.WasFound({request_.topic, id})) not_found.push_back(std::to_string(id));
    }
    if (auto names = family_.DifferingNames(); !names.empty()) result_.differing = std::move(names);
    result_.sweep_time = SweepTimeText(api_);
    return OkResponse(result_);
  }

  Context& api_;
  const Request http_;
  const MessageErasureRequest request_;
  const Respond respond_;
  const std::shared_ptr<RunningErasures::Counts> progress_;
  const MessageCall call_{*api_.parts.engine, *api_.parts.worker};
  MessageFamily family_{{}};
  std::map<TopicName, core::MessageId> read_until_;
  std::vector<core::TopicMessage> unerased_;  // the finds of this round, in their order
  int rounds_ = 0;
  int empty_rounds_ = 0;
  std::size_t topic_index_ = 0;  // of the next topic
  // The topic that is being read, and its last message when this round came to it.
  TopicName topic_;
  std::optional<core::MessageId> topic_end_;
  responses::MessageErased result_;
};

StatusOr<MessageErasureRequest> ParseMessageErasure(std::string_view body) {
  requests::EraseMessage fields;
  SLUICE_RETURN_IF_ERROR(ParseRequest(body, &fields));
  MessageErasureRequest request;
  SLUICE_ASSIGN_OR_RETURN(request.topic, TopicName::Parse(fields.topic));
  SLUICE_ASSIGN_OR_RETURN(const std::vector<std::string> ids, ErasedIds(fields.id, fields.ids));
  for (const std::string& id : ids) {
    SLUICE_ASSIGN_OR_RETURN(request.ids.emplace_back(), ParseMessageId(id));
  }
  return request;
}

}  // namespace

void EraseMessage(Context& api, const Request& request, const Respond& respond) {
  StatusOr<MessageErasureRequest> parsed = ParseMessageErasure(request.body);
  if (!parsed.ok()) return respond(ErrorResponse(parsed.status()));
  std::make_shared<MessageErasure>(api, request, *std::move(parsed), respond)->Begin();
}

Response GetMessageErasureProgress(Context& api, const Request& request) {
  requests::GetMessageErasureProgress fields;
  const Status status = ParseRequest(request.body, &fields);
  const StatusOr<TopicName> topic = status.ok() ? TopicName::Parse(fields.topic) : status;
  if (!topic.ok()) return ErrorResponse(topic.status());
  return OkResponse(api.erasures.ProgressOf(topic->ToString()));
}

}  // namespace sluice::admin::handlers
