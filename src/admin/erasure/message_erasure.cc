// SPDX-License-Identifier: Apache-2.0
// Erases messages. No index finds the copies of a message, so each round reads the topics that can
// hold them (message_family.h) from where the last round has stopped, and then erases its finds.

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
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

/// Shows `family` the messages of `topic` that follow `after`, and advances `after`.
AsyncStatus ReadTopicForErasure(Steps& steps, const TopicName& topic, core::MessageId& after,
                                MessageFamily& family, RunningErasures::Counts& progress) {
  // Later messages are left to the next round, so that publishers cannot keep this one running.
  std::optional<core::MessageId> end;
  while (true) {
    const StatusOr<core::TailPage> page =
        co_await steps.Run<core::TailPage>(engine::TailMessages{topic, after, kMessagesPerStep});
    // Subscriptions and copies may name a topic that has been deleted.
    if (absl::IsNotFound(page.status())) co_return Status();
    SLUICE_CO_RETURN_IF_ERROR(page.status());
    for (const core::BatchedMessage& message : page->messages) family.Consider(topic, message);
    progress.read += page->messages.size();
    after = page->next_after;
    if (!end) end = page->topic_end;
    if (page->remaining == 0 || after >= *end) co_return Status();
  }
}

/// Erases `members`, beginning with the last.
AsyncStatus EraseMembers(Steps& steps, std::vector<core::TopicMessage> members,
                         MessageFamily& family, RunningErasures::Counts& progress,
                         responses::MessageErased& result) {
  while (!members.empty()) {
    const auto first =
        members.end() - static_cast<std::ptrdiff_t>(std::min(members.size(), kErasedPerStep));
    engine::EraseMessages step{std::vector(first, members.end())};
    members.erase(first, members.end());
    SLUICE_CO_ASSIGN_OR_RETURN(const auto report,
                               co_await steps.Run<core::RemovalReport>(std::move(step)));
    result.erased_messages += static_cast<std::uint64_t>(
        std::ranges::count(report.outcomes, core::RemovalOutcome::kRemoved));
    result.leased += report.leased;
    for (const auto& [member, other] : report.moves) family.AddMove(member, other);
    progress.erased = result.erased_messages;
  }
  co_return Status();
}

/// Adds to `result` as it goes, so that an error can still report what is erased already.
AsyncStatus EraseFamily(Context& api, const Request& http, Steps& steps,
                        const MessageErasureRequest& request, responses::MessageErased& result) {
  const auto progress = api.erasures.Begin(request.topic.ToString());
  SLUICE_CO_RETURN_IF_ERROR((co_await steps.Run(engine::GetTopic{request.topic})).status());
  SLUICE_CO_ASSIGN_OR_RETURN(const auto subscriptions, co_await api.subscriptions.Read(steps));
  MessageFamily family(*subscriptions);
  for (const core::MessageId id : request.ids) family.Request({request.topic, id});

  std::map<TopicName, core::MessageId> read_until;
  for (int rounds = 0, empty_rounds = 0; empty_rounds < kEmptyRoundsNeeded; ++rounds) {
    if (rounds == kErasureRoundsMax)
      co_return Aborted("new copies of a message keep appearing; stop its redrives, and try again");
    // NOLINTNEXTLINE(modernize-loop-convert): reading a topic can add others
    for (std::size_t i = 0; i < family.topics().size(); ++i) {
      const TopicName topic = family.topics()[i];
      SLUICE_CO_RETURN_IF_ERROR(
          Require(api, http, "sluice.messages.erase", topic.ToString(),
                  "This topic may have the original or a copy of the message."));
      if (const std::optional<core::MessageId> rewind = family.TakeRewind(topic)) {
        core::MessageId& after = read_until.try_emplace(topic, *rewind).first->second;
        after = std::min(after, *rewind);
      }
      SLUICE_CO_RETURN_IF_ERROR(
          co_await ReadTopicForErasure(steps, topic, read_until.at(topic), family, *progress));
    }
    if (family.needs_rewind()) continue;
    std::vector<core::TopicMessage> members = family.TakeNewMembers();
    empty_rounds = members.empty() ? empty_rounds + 1 : 0;
    SLUICE_CO_RETURN_IF_ERROR(
        co_await EraseMembers(steps, std::move(members), family, *progress, result));
  }

  // EraseMessages is what schedules the sweep, and without ids the rounds above never run it.
  if (request.ids.empty())
    SLUICE_CO_RETURN_IF_ERROR((co_await steps.Run(engine::EraseMessages{})).status());

  std::vector<std::string>& not_found = result.not_found.emplace();
  for (const core::MessageId id : request.ids) {
    if (!family.WasFound({request.topic, id})) not_found.push_back(std::to_string(id));
  }
  if (auto names = family.DifferingNames(); !names.empty()) result.differing = std::move(names);
  result.sweep_time = SweepTimeText(api);
  co_return Status();
}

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

AsyncResponse EraseMessage(Context& api, const Request& request, Steps& steps) {
  SLUICE_CO_ASSIGN_OR_RETURN(const MessageErasureRequest parsed, ParseMessageErasure(request.body));
  responses::MessageErased result;
  const Status status = co_await EraseFamily(api, request, steps, parsed, result);
  co_return WithWorkCount(WorkChange::kRemoved, result.erased_messages,
                          status.ok() ? OkResponse(result) : ErrorResponse(status));
}

Response GetMessageErasureProgress(Context& api, const Request& request) {
  requests::GetMessageErasureProgress fields;
  const Status status = ParseRequest(request.body, &fields);
  const StatusOr<TopicName> topic = status.ok() ? TopicName::Parse(fields.topic) : status;
  if (!topic.ok()) return ErrorResponse(topic.status());
  return OkResponse(api.erasures.ProgressOf(topic->ToString()));
}

}  // namespace sluice::admin::handlers
