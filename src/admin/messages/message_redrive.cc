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

using Letters = std::deque<core::BatchedMessage>;

/// Records that the remaining letters of a source stay where they are. The redrive itself goes on.
Status RefuseAll(const Letters& letters, std::string_view reason, RemovalTally& tally) {
  for (const core::BatchedMessage& letter : letters) tally.Refuse(letter.id, reason);
  return {};
}

/// Sends the letters of one source, whose topic the caller may publish to.
AsyncStatus SendLetters(Steps& steps, const RedriveContext& context, const SubscriptionName& source,
                        const TopicName& topic, Letters letters, RemovalTally& tally) {
  core::AcceptedSchema checked;
  for (int schema_tries = 0; !letters.empty();) {
    const auto request = std::make_shared<const core::RedriveRequest>(
        context.incarnation, source, topic, checked, FirstToCopy(letters), context.repeats);
    const StatusOr<engine::MessageResult> reply = co_await steps.Run<engine::MessageResult>(
        engine::RedriveMessages{context.subscription, request});
    if (absl::IsNotFound(reply.status()) || absl::IsFailedPrecondition(reply.status()))
      co_return RefuseAll(letters, Message(reply.status()), tally);
    SLUICE_CO_RETURN_IF_ERROR(reply.status());
    if (const auto* report = std::get_if<core::RemovalReport>(&*reply)) {
      for (const core::RemovalOutcome outcome : report->outcomes) {
        tally.Add(letters.front().id, outcome,
                  "the filter of its original subscription excludes it");
        letters.pop_front();
      }
      continue;
    }

    if (++schema_tries > kRedriveSchemaTriesMax)
      co_return RefuseAll(letters, "the schema of its topic changes too fast; try again", tally);
    const auto& needs = std::get<core::SchemaCheckNeeded>(*reply);
    const auto accepted = api::ParseTopicSchemas(needs);
    if (!accepted.ok()) co_return RefuseAll(letters, Message(accepted.status()), tally);
    checked = needs.accepted_schema;
    for (core::BatchedMessage& letter : std::exchange(letters, {})) {
      if (MatchesSchema(**accepted, letter.view().data())) {
        letters.push_back(std::move(letter));
      } else {
        tally.Refuse(letter.id, "its data does not match the schema " + checked.schema);
      }
    }
  }
  co_return Status();
}

AsyncStatus RedriveToSource(Steps& steps, const RedriveContext& context,
                            const SubscriptionName& source, Letters letters, RemovalTally& tally) {
  const auto found = co_await steps.Run<core::Subscription>(engine::GetSubscription{source});
  if (!found.ok() && !absl::IsNotFound(found.status())) co_return found.status();
  const std::string name = source.ToString();
  if (!found.ok() && context.allows("pubsub.subscriptions.get", name)) {
    co_return RefuseAll(letters, fmt::format("its original subscription {} does not exist", name),
                        tally);
  }
  // Reveals neither the topic nor whether the subscription exists.
  if (!found.ok() || !context.allows("pubsub.topics.publish", found->topic.ToString())) {
    co_return RefuseAll(
        letters,
        fmt::format("this needs the permission pubsub.topics.publish on the topic of {}", name),
        tally);
  }
  co_return co_await SendLetters(steps, context, source, found->topic, std::move(letters), tally);
}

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

std::vector<core::BatchedMessage> FirstToCopy(const std::deque<core::BatchedMessage>& messages) {
  std::vector<core::BatchedMessage> first;
  std::size_t bytes = 0;
  for (const core::BatchedMessage& message : messages) {
    bytes += message.bytes();
    if (!first.empty() && bytes > kCopiedBytesPerStep) break;
    first.push_back(message);
  }
  return first;
}

AsyncStatus RedriveLetters(Steps& steps, const RedriveContext& context,
                           const std::vector<core::BatchedMessage>& letters, RemovalTally& tally) {
  std::map<SubscriptionName, Letters> by_source;
  for (const core::BatchedMessage& letter : letters) {
    if (const auto source = SourceOfLetter(letter.view())) {
      by_source[*source].push_back(letter);
    } else {
      tally.Refuse(letter.id, "no attributes name its original subscription");
    }
  }
  for (auto& [source, own] : by_source)
    SLUICE_CO_RETURN_IF_ERROR(
        co_await RedriveToSource(steps, context, source, std::move(own), tally));
  co_return Status();
}

}  // namespace sluice::admin
