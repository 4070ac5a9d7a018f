// SPDX-License-Identifier: Apache-2.0
#include "admin/messages/message_removal.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "admin/audit.h"
#include "admin/explain/message_causes.h"
#include "admin/messages/message_selection.h"
#include "base/counted.h"
#include "responses/messages.h"

namespace sluice::admin {
namespace {

enum class BacklogAction : std::uint8_t { kRedrive, kDelete, kSetAside, kRetry };

std::string_view ParticipleOf(BacklogAction action) {
  switch (action) {
    case BacklogAction::kRedrive:
      return "redriven";
    case BacklogAction::kDelete:
      return "deleted";
    case BacklogAction::kSetAside:
      return "set aside";
    case BacklogAction::kRetry:
      break;
  }
  return "retried";
}

void AddRetryOutcome(core::MessageId id, core::RetryOutcome outcome, RemovalTally* tally) {
  switch (outcome) {
    case core::RetryOutcome::kReady:
      ++tally->changed;
      return;
    case core::RetryOutcome::kNotFound:
      return tally->Miss(id);
    case core::RetryOutcome::kLeased:
      return tally->Refuse(id, "it is being delivered right now");
    case core::RetryOutcome::kForwarding:
      return tally->Refuse(id, "it has no attempts left, and is about to become a dead letter");
    case core::RetryOutcome::kBehindKey:
      return tally->Refuse(id, "an earlier message of its ordering key must be done first");
    case core::RetryOutcome::kNotFailed:
      return tally->Refuse(id, "it has not failed, so it is not waiting for a retry");
  }
}

/// Returns the command for the pending messages, or for as many of the first as one step copies.
engine::MessageCommand CommandForPending(BacklogAction action, const MessageSelection& selection,
                                         core::Incarnation incarnation,
                                         const std::deque<core::BatchedMessage>& pending) {
  const SubscriptionName& name = selection.subscription();
  if (action == BacklogAction::kSetAside)
    return engine::SetAsideMessages{name, incarnation, FirstToCopy(pending)};
  std::vector<core::MessageSequence> sequences;
  sequences.reserve(pending.size());
  for (const core::BatchedMessage& message : pending) sequences.push_back(message.sequence);
  if (action == BacklogAction::kRetry)
    return engine::RetryMessages{name, incarnation, std::move(sequences)};
  return engine::DeleteMessages{name, incarnation, std::move(sequences), selection.are_replaced()};
}

/// Records the outcomes in `result`, and removes their messages from `pending`.
void CountOutcomes(const engine::MessageResult& result, std::deque<core::BatchedMessage>& pending,
                   RemovalTally& tally) {
  if (const auto* retried = std::get_if<core::RetryReport>(&result)) {
    for (const core::RetryOutcome outcome : retried->outcomes) {
      AddRetryOutcome(pending.front().id, outcome, &tally);
      pending.pop_front();
    }
    return;
  }
  const auto& report = std::get<core::RemovalReport>(result);
  tally.leased += report.leased;
  for (const core::RemovalOutcome outcome : report.outcomes) {
    tally.Add(pending.front().id, outcome,
              "it would be lost, because every subscription of the dead letter topic has a "
              "filter that excludes it");
    pending.pop_front();
  }
}

/// Only a redrive needs `allows`.
AsyncStatus ChangeSelected(Steps& steps, BacklogAction action, MessageSelection& selection,
                           const PermissionCheck& allows, RemovalTally& tally) {
  core::Incarnation incarnation = 0;
  while (const std::optional<engine::PeekMessages> read = selection.NextRead()) {
    SLUICE_CO_ASSIGN_OR_RETURN(const auto page, co_await steps.Run<core::MessagePage>(*read));
    if (incarnation == 0) incarnation = page.subscription;
    if (incarnation != page.subscription) {
      co_return Aborted("subscription \"{}\" was deleted and created again",
                        selection.subscription().ToString());
    }
    const std::vector<core::BatchedMessage> chosen = selection.Choose(page);
    if (action == BacklogAction::kRedrive) {
      const RedriveContext context{selection.subscription(), incarnation, allows,
                                   selection.repeats()};
      SLUICE_CO_RETURN_IF_ERROR(co_await RedriveLetters(steps, context, chosen, tally));
      continue;
    }
    for (std::deque pending(chosen.begin(), chosen.end()); !pending.empty();) {
      SLUICE_CO_ASSIGN_OR_RETURN(const auto result,
                                 co_await steps.Run<engine::MessageResult>(
                                     CommandForPending(action, selection, incarnation, pending)));
      CountOutcomes(result, pending, tally);
    }
  }
  co_return Status();
}

net::HttpResponse ChangeResponse(BacklogAction action, const MessageSelection& selection,
                                 RemovalTally tally) {
  for (const core::MessageId id : selection.missing()) tally.Miss(id);
  std::ranges::sort(tally.not_found);
  std::ranges::sort(tally.refused, {}, &RemovalTally::Refusal::id);
  responses::MessagesChanged result;
  result.changed = tally.changed;
  for (const core::MessageId id : tally.not_found) result.not_found.push_back(fmt::to_string(id));
  result.refused_count = tally.refused_count;
  for (const RemovalTally::Refusal& each : tally.refused) {
    result.refused.push_back({fmt::to_string(each.id), each.text});
  }
  if (tally.leased > 0) result.leased = tally.leased;
  if (action == BacklogAction::kDelete)
    return OkResponse(responses::MessagesDeleted{result.changed, result.not_found, result.leased});
  if (action != BacklogAction::kRedrive) return OkResponse(result);
  const std::uint64_t doubtful = selection.maybe_redriven();
  return OkResponse(responses::MessagesRedriven{
      result.changed, result.not_found, result.refused_count, result.refused,
      doubtful > 0 ? std::optional(doubtful) : std::nullopt});
}

AsyncResponse ChangeBacklog(Steps& steps, BacklogAction action, std::string_view body,
                            PermissionCheck allows = nullptr) {
  SLUICE_CO_ASSIGN_OR_RETURN(MessageSelection selection, MessageSelection::Parse(body));
  if (selection.repeats() && action != BacklogAction::kRedrive)
    co_return InvalidArgument("again: only messages:redrive accepts it");
  if (selection.are_replaced() && action != BacklogAction::kDelete)
    co_return InvalidArgument("replaced: only messages:delete accepts it");
  RemovalTally tally;
  Status status = co_await ChangeSelected(steps, action, selection, allows, tally);
  if (!status.ok() && tally.changed > 0) {
    status =
        WithMessage(status, fmt::format("{} ({} {} before this error)", Message(status),
                                        Counted(tally.changed, "message"), ParticipleOf(action)));
  }
  const bool is_queued = action == BacklogAction::kRedrive || action == BacklogAction::kRetry;
  co_return WithWorkCount(
      is_queued ? WorkChange::kQueued : WorkChange::kRemoved, tally.changed,
      status.ok() ? ChangeResponse(action, selection, tally) : ErrorResponse(status));
}

}  // namespace

AsyncResponse RedriveFromBacklog(Steps& steps, std::string_view body, PermissionCheck allows) {
  SLUICE_CHECK(allows != nullptr, "a redrive checks permissions");
  return ChangeBacklog(steps, BacklogAction::kRedrive, body, std::move(allows));
}

AsyncResponse DeleteFromBacklog(Steps& steps, std::string_view body) {
  return ChangeBacklog(steps, BacklogAction::kDelete, body);
}

AsyncResponse SetAsideFromBacklog(Steps& steps, std::string_view body) {
  return ChangeBacklog(steps, BacklogAction::kSetAside, body);
}

AsyncResponse RetryInBacklog(Steps& steps, std::string_view body) {
  return ChangeBacklog(steps, BacklogAction::kRetry, body);
}

}  // namespace sluice::admin
