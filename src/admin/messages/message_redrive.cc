// SPDX-License-Identifier: Apache-2.0
#include "admin/messages/message_redrive.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <utility>
#include <variant>

#include "api/pubsub/schema_cache.h"

namespace sluice::admin {
namespace {

constexpr int kRedriveSchemaTriesMax = 5;

bool MatchesSchema(const api::TopicSchemas& accepted, std::string_view data) {
  const api::SchemaEncoding encoding = accepted.stamp.encoding == core::MessageEncoding::kJson
                                           ? api::SchemaEncoding::kJson
                                           : api::SchemaEncoding::kBinary;
  return accepted.schemas.empty() || std::ranges::any_of(accepted.schemas, [&](const auto& schema) {
           return schema->Validate(data, encoding).ok();
         });
}

// Takes the sources in turn: looks one up, checks the permission, and sends its letters.
class LetterRedrive : public std::enable_shared_from_this<LetterRedrive> {
 public:
  LetterRedrive(RedriveContext context, std::function<void(const Status&)> done)
      : context_(std::move(context)), done_(std::move(done)) {}

  void Start(const std::vector<core::BatchedMessage>& all) {
    for (const core::BatchedMessage& letter : all) {
      if (const auto name = SourceOfLetter(letter.view())) {
        by_source_[*name].push_back(letter);
      } else {
        tally().Refuse(letter.id, "no attributes name its original subscription");
      }
    }
    BeginSource();
  }

 private:
  RemovalTally& tally() { return *context_.tally; }
  [[nodiscard]] const SubscriptionName& source() const { return by_source_.begin()->first; }
  std::deque<core::BatchedMessage>& letters() { return by_source_.begin()->second; }

  void BeginSource() {
    if (by_source_.empty()) return done_(absl::OkStatus());
    context_.call.Submit(
        engine::GetSubscription{source()},
        [self = shared_from_this()](const MessageReply& reply) { self->OnSource(reply); });
  }

  void OnSource(const MessageReply& reply) {
    if (!reply.ok() && !absl::IsNotFound(reply.status())) return done_(reply.status());
    const std::string name = source().ToString();
    if (!reply.ok() && context_.allows("pubsub.subscriptions.get", name)) {
      return RefuseRest(fmt::format("its original subscription {} does not exist", name));
    }
    if (reply.ok()) topic_ = std::get<core::Subscription>(*reply).topic;
    // Reveals neither the topic nor whether the subscription exists.
    if (!reply.ok() || !context_.allows("pubsub.topics.publish", topic_.ToString())) {
      return RefuseRest(
          fmt::format("this needs the permission pubsub.topics.publish on the topic of {}", name));
    }
    checked_ = {};
    schema_tries_ = 0;
    Send();
  }

  void RefuseRest(std::string_view text) {
    for (const core::BatchedMessage& letter : letters()) tally().Refuse(letter.id, text);
    letters().clear();
    Send();
  }

  void Send() {
    if (letters().empty()) {
      by_source_.erase(by_source_.begin());
      return BeginSource();
    }
    core::RedriveRequest request{context_.incarnation, source(), topic_, checked_, {},
                                 context_.repeats};
    std::size_t bytes = 0;
    for (const core::BatchedMessage& letter : letters()) {
      bytes += letter.bytes();
      if (!request.letters.empty() && bytes > kCopiedBytesPerStep) break;
      request.letters.push_back(letter);
    }
    context_.call.Submit(
        engine::RedriveMessages{context_.subscription,
                                std::make_shared<const core::RedriveRequest>(std::move(request))},
        [self = shared_from_this()](const MessageReply& reply) { self->OnSent(reply); });
  }

  void OnSent(const MessageReply& reply) {
    if (absl::IsNotFound(reply.status()) || absl::IsFailedPrecondition(reply.status())) {
      return RefuseRest(Message(reply.status()));
    }
    if (!reply.ok()) return done_(reply.status());
    if (const auto* needs = std::get_if<core::SchemaCheckNeeded>(&*reply)) {
      return CheckSchema(*needs);
    }
    for (const core::RemovalOutcome outcome : std::get<core::RemovalReport>(*reply).outcomes) {
      tally().Add(letters().front().id, outcome,
                  "the filter of its original subscription excludes it");
      letters().pop_front();
    }
    Send();
  }

  void CheckSchema(const core::SchemaCheckNeeded& needs) {
    if (++schema_tries_ > kRedriveSchemaTriesMax) {
      return RefuseRest("the schema of its topic changes too fast; try again");
    }
    const auto accepted = api::ParseTopicSchemas(needs);
    if (!accepted.ok()) return RefuseRest(Message(accepted.status()));
    checked_ = needs.accepted_schema;
    for (core::BatchedMessage& letter : std::exchange(letters(), {})) {
      if (MatchesSchema(**accepted, letter.view().data())) {
        letters().push_back(std::move(letter));
      } else {
        tally().Refuse(letter.id, "its data does not match the schema " + checked_.schema);
      }
    }
    Send();
  }

  const RedriveContext context_;
  const std::function<void(const Status&)> done_;
  std::map<SubscriptionName, std::deque<core::BatchedMessage>> by_source_;
  // Of the first source.
  TopicName topic_;
  core::AcceptedSchema checked_;
  int schema_tries_ = 0;
};

}  // namespace

void RemovalTally::Add(core::MessageId id, core::RemovalOutcome outcome,
                       std::string_view filtered) {
  switch (outcome) {
    case core::RemovalOutcome::kRemoved:
      ++changed;
      break;
    case core::RemovalOutcome::kNotFound:
      Miss(id);
      break;
    case core::RemovalOutcome::kFiltered:
      Refuse(id, filtered);
      break;
    case core::RemovalOutcome::kAlreadyRedriven:
      Refuse(id,
             "it has already been redriven; to send it a second time, pass --again, or \"again\": "
             "true in the API");
      break;
  }
}

void RemovalTally::Miss(core::MessageId id) {
  if (not_found.size() < kListedMax) not_found.push_back(id);
}

void RemovalTally::Refuse(core::MessageId id, std::string_view text) {
  if (++refused_count <= kListedMax) refused.push_back({id, std::string(text)});
}

void RedriveLetters(RedriveContext context, const std::vector<core::BatchedMessage>& letters,
                    std::function<void(const Status&)> done) {
  std::make_shared<LetterRedrive>(std::move(context), std::move(done))->Start(letters);
}

}  // namespace sluice::admin
