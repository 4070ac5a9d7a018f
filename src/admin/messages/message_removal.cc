// SPDX-License-Identifier: Apache-2.0
#include "admin/messages/message_removal.h"

#include <fmt/format.h>

#include <algorithm>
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

class BacklogRemoval : public std::enable_shared_from_this<BacklogRemoval> {
 public:
  /// `allows`: only for a redrive.
  BacklogRemoval(MessageSelection selection, const MessageCall& call, PermissionCheck allows,
                 Respond respond)
      : selection_(std::move(selection)),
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
  [[nodiscard]] bool is_redrive() const { return allows_ != nullptr; }
  [[nodiscard]] const char* participle() const { return is_redrive() ? "redriven" : "deleted"; }

  void OnPage(const core::MessagePage& page) {
    if (incarnation_ == 0) incarnation_ = page.subscription;
    if (incarnation_ != page.subscription) {
      return Fail(Aborted("subscription \"{}\" was deleted and created again",
                          selection_.subscription().ToString()));
    }
    const std::vector<core::BatchedMessage> chosen = selection_.Choose(page);
    if (chosen.empty()) return Read();
    if (!is_redrive()) return Delete(chosen);
    RedriveLetters({call_, selection_.subscription(), incarnation_, allows_, &tally_}, chosen,
                   [self = shared_from_this()](const Status& status) {
                     if (!status.ok()) return self->Fail(status);
                     self->Read();
                   });
  }

  void Delete(const std::vector<core::BatchedMessage>& chosen) {
    std::vector<core::MessageId> ids;
    std::vector<core::MessageSequence> sequences;
    for (const core::BatchedMessage& message : chosen) {
      ids.push_back(message.id);
      sequences.push_back(message.sequence);
    }
    call_.Submit(engine::DeleteMessages{selection_.subscription(), incarnation_, sequences},
                 [self = shared_from_this(), ids](const MessageReply& reply) {
                   if (!reply.ok()) return self->Fail(reply.status());
                   const auto& outcomes = std::get<core::RemovalReport>(*reply).outcomes;
                   for (std::size_t i = 0; i < ids.size(); ++i)
                     self->tally_.Add(ids[i], outcomes[i]);
                   self->Read();
                 });
  }

  void Send(net::HttpResponse response) {
    respond_(WithWorkCount(is_redrive() ? WorkChange::kQueued : WorkChange::kRemoved,
                           tally_.removed, std::move(response)));
  }

  void Fail(const Status& status) {
    if (tally_.removed == 0) return Send(ErrorResponse(status));
    Send(ErrorResponse(
        Status(status.code(), fmt::format("{} ({} {} before this error)", Message(status),
                                          Counted(tally_.removed, "message"), participle()))));
  }

  void Finish() {
    for (const core::MessageId id : selection_.missing()) {
      tally_.Add(id, core::RemovalOutcome::kNotFound);
    }
    std::ranges::sort(tally_.not_found);
    std::ranges::sort(tally_.refused, {}, &RemovalTally::Refusal::id);
    std::vector<std::string> not_found;
    not_found.reserve(tally_.not_found.size());
    for (const core::MessageId id : tally_.not_found) not_found.push_back(fmt::to_string(id));
    if (!is_redrive())
      return Send(OkResponse(responses::MessagesDeleted{tally_.removed, std::move(not_found)}));
    responses::MessagesRedriven result{tally_.removed, std::move(not_found), tally_.refused_count};
    for (const RemovalTally::Refusal& each : tally_.refused) {
      result.refused.push_back({fmt::to_string(each.id), each.text});
    }
    Send(OkResponse(result));
  }

  MessageSelection selection_;
  const MessageCall call_;
  const PermissionCheck allows_;
  const Respond respond_;
  core::Incarnation incarnation_ = 0;
  RemovalTally tally_;
};

void StartRemoval(std::string_view body, const MessageCall& call, PermissionCheck allows,
                  const Respond& respond) {
  StatusOr<MessageSelection> selection = MessageSelection::Parse(body);
  if (!selection.ok()) return respond(ErrorResponse(selection.status()));
  std::make_shared<BacklogRemoval>(*std::move(selection), call, std::move(allows), respond)->Read();
}

}  // namespace

void RedriveFromBacklog(std::string_view body, const MessageCall& call, PermissionCheck allows,
                        const Respond& respond) {
  SLUICE_CHECK(allows != nullptr, "a redrive checks permissions");
  StartRemoval(body, call, std::move(allows), respond);
}

void DeleteFromBacklog(std::string_view body, const MessageCall& call, const Respond& respond) {
  StartRemoval(body, call, nullptr, respond);
}

}  // namespace sluice::admin
