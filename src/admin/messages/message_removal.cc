// SPDX-License-Identifier: Apache-2.0
#include "admin/messages/message_removal.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <deque>
#include <memory>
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

class BacklogChange : public std::enable_shared_from_this<BacklogChange> {
 public:
  /// Only a redrive needs `allows`.
  BacklogChange(BacklogAction action, MessageSelection selection, const MessageCall& call,
                PermissionCheck allows, Respond respond)
      : action_(action),
        selection_(std::move(selection)),
        call_(call),
        allows_(std::move(allows)),
        respond_(std::move(respond)) {}

  void Read() {
    std::optional<engine::PeekMessages> read = selection_.NextRead();
    if (!read) return Finish();
    call_.Submit(*std::move(read), [self = shared_from_this()](const MessageReply& reply) {
      if (!reply.ok()) return self->Fail(reply.status());
      self->OnPage(std::get<core::MessagePage>(*reply));
    });
  }

 private:
  void OnPage(const core::MessagePage& page) {
    if (incarnation_ == 0) incarnation_ = page.subscription;
    if (incarnation_ != page.subscription) {
      return Fail(Aborted("subscription \"{}\" was deleted and created again",
                          selection_.subscription().ToString()));
    }
    const std::vector<core::BatchedMessage> chosen = selection_.Choose(page);
    if (chosen.empty()) return Read();
    if (action_ != BacklogAction::kRedrive) {
      pending_.assign(chosen.begin(), chosen.end());
      return ChangePending();
    }
    RedriveLetters(
        {call_, selection_.subscription(), incarnation_, allows_, &tally_, selection_.repeats()},
        chosen, [self = shared_from_this()](const Status& status) {
          if (!status.ok()) return self->Fail(status);
          self->Read();
        });
  }

  void ChangePending() {
    if (pending_.empty()) return Read();
    call_.Submit(NextCommand(), [self = shared_from_this()](const MessageReply& reply) {
      if (!reply.ok()) return self->Fail(reply.status());
      self->Count(*reply);
      self->ChangePending();
    });
  }

  /// Returns the command for the pending messages, or for as many of the first as one step copies.
  [[nodiscard]] engine::MessageCommand NextCommand() const {
    const SubscriptionName& name = selection_.subscription();
    if (action_ == BacklogAction::kSetAside) {
      engine::SetAsideMessages command{name, incarnation_, {}};
      std::size_t bytes = 0;
      for (const core::BatchedMessage& message : pending_) {
        bytes += message.bytes();
        if (!command.messages.empty() && bytes > kCopiedBytesPerStep) break;
        command.messages.push_back(message);
      }
      return command;
    }
    std::vector<core::MessageSequence> sequences;
    sequences.reserve(pending_.size());
    for (const core::BatchedMessage& message : pending_) sequences.push_back(message.sequence);
    if (action_ == BacklogAction::kRetry) {
      return engine::RetryMessages{name, incarnation_, std::move(sequences)};
    }
    return engine::DeleteMessages{name, incarnation_, std::move(sequences),
                                  selection_.are_replaced()};
  }

  void Count(const engine::MessageResult& result) {
    if (const auto* retried = std::get_if<core::RetryReport>(&result)) {
      for (const core::RetryOutcome outcome : retried->outcomes) {
        AddRetryOutcome(TakePendingId(), outcome, &tally_);
      }
      return;
    }
    const auto& report = std::get<core::RemovalReport>(result);
    tally_.leased += report.leased;
    for (const core::RemovalOutcome outcome : report.outcomes) {
      tally_.Add(TakePendingId(), outcome,
                 "it would be lost, because every subscription of the dead letter topic has a "
                 "filter that excludes it");
    }
  }

  core::MessageId TakePendingId() {
    const core::MessageId id = pending_.front().id;
    pending_.pop_front();
    return id;
  }

  void Send(net::HttpResponse response) {
    const bool is_queued = action_ == BacklogAction::kRedrive || action_ == BacklogAction::kRetry;
    respond_(WithWorkCount(is_queued ? WorkChange::kQueued : WorkChange::kRemoved, tally_.changed,
                           std::move(response)));
  }

  void Fail(const Status& status) {
    if (tally_.changed == 0) return Send(ErrorResponse(status));
    Send(ErrorResponse(Status(
        status.code(), fmt::format("{} ({} {} before this error)", Message(status),
                                   Counted(tally_.changed, "message"), ParticipleOf(action_)))));
  }

  void Finish() {
    for (const core::MessageId id : selection_.missing()) tally_.Miss(id);
    std::ranges::sort(tally_.not_found);
    std::ranges::sort(tally_.refused, {}, &RemovalTally::Refusal::id);
    responses::MessagesChanged result;
    result.changed = tally_.changed;
    for (const core::MessageId id : tally_.not_found)
      result.not_found.push_back(fmt::to_string(id));
    result.refused_count = tally_.refused_count;
    for (const RemovalTally::Refusal& each : tally_.refused) {
      result.refused.push_back({fmt::to_string(each.id), each.text});
    }
    if (tally_.leased > 0) result.leased = tally_.leased;
    if (action_ == BacklogAction::kDelete) {
      Send(OkResponse(responses::MessagesDeleted{result.changed, result.not_found, result.leased}));
    } else if (action_ == BacklogAction::kRedrive) {
      const std::uint64_t doubtful = selection_.maybe_redriven();
      Send(OkResponse(responses::MessagesRedriven{
          result.changed, result.not_found, result.refused_count, result.refused,
          doubtful > 0 ? std::optional(doubtful) : std::nullopt}));
    } else {
      Send(OkResponse(result));
    }
  }

  const BacklogAction action_;
  MessageSelection selection_;
  const MessageCall call_;
  const PermissionCheck allows_;
  const Respond respond_;
  core::Incarnation incarnation_ = 0;
  std::deque<core::BatchedMessage> pending_;  // The selected messages of the current page.
  RemovalTally tally_;
};

void StartChange(BacklogAction action, std::string_view body, const MessageCall& call,
                 const Respond& respond, PermissionCheck allows = nullptr) {
  StatusOr<MessageSelection> selection = MessageSelection::Parse(body);
  if (!selection.ok()) return respond(ErrorResponse(selection.status()));
  if (selection->repeats() && action != BacklogAction::kRedrive)
    return respond(ErrorResponse(InvalidArgument("again: only messages:redrive accepts it")));
  if (selection->are_replaced() && action != BacklogAction::kDelete)
    return respond(ErrorResponse(InvalidArgument("replaced: only messages:delete accepts it")));
  std::make_shared<BacklogChange>(action, *std::move(selection), call, std::move(allows), respond)
      ->Read();
}

}  // namespace

void RedriveFromBacklog(std::string_view body, const MessageCall& call, PermissionCheck allows,
                        const Respond& respond) {
  SLUICE_CHECK(allows != nullptr, "a redrive checks permissions");
  StartChange(BacklogAction::kRedrive, body, call, respond, std::move(allows));
}

void DeleteFromBacklog(std::string_view body, const MessageCall& call, const Respond& respond) {
  StartChange(BacklogAction::kDelete, body, call, respond);
}

void SetAsideFromBacklog(std::string_view body, const MessageCall& call, const Respond& respond) {
  StartChange(BacklogAction::kSetAside, body, call, respond);
}

void RetryInBacklog(std::string_view body, const MessageCall& call, const Respond& respond) {
  StartChange(BacklogAction::kRetry, body, call, respond);
}

}  // namespace sluice::admin
