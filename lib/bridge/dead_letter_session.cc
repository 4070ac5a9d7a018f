// SPDX-License-Identifier: Apache-2.0
#include "bridge/dead_letter_session.h"

#include <utility>

#include "base/codec.h"
#include "base/message_names.h"

namespace sluice::bridge {
namespace {

struct DeadLetterDraft : ServiceDraft {
  sink::PubSubDeadLetterSettings::Builder builder;
  int subtask = 0;
};

const OptionTable<DeadLetterDraft>& DeadLetterTable() {
  static const auto* const kTable = [] {
    auto* table = new OptionTable<DeadLetterDraft>{
        {"topic",
         [](std::string_view value, DeadLetterDraft* draft) -> Status {
           SLUICE_ASSIGN_OR_RETURN(const TopicName topic, TopicName::Parse(value));
           draft->builder.topic(topic.project, topic.id);
           return {};
         }},
        {"subtask",
         [](std::string_view value, DeadLetterDraft* draft) -> Status {
           SLUICE_ASSIGN_OR_RETURN(draft->subtask, ParseNumber<int>(value));
           return {};
         }},
        {"max-in-flight-messages",
         [](std::string_view value, DeadLetterDraft* draft) -> Status {
           SLUICE_ASSIGN_OR_RETURN(const int count, ParseNumber<int>(value));
           draft->builder.max_in_flight_messages(count);
           return {};
         }},
        {"flush-timeout",
         [](std::string_view value, DeadLetterDraft* draft) -> Status {
           SLUICE_ASSIGN_OR_RETURN(const auto time, ParseNanoseconds(value));
           draft->builder.flush_timeout(time);
           return {};
         }},
        {"shutdown-timeout",
         [](std::string_view value, DeadLetterDraft* draft) -> Status {
           SLUICE_ASSIGN_OR_RETURN(const auto time, ParseNanoseconds(value));
           draft->builder.shutdown_timeout(time);
           return {};
         }},
    };
    AddServiceOptions(table);
    return table;
  }();
  return *kTable;
}

StatusOr<sink::PubSubDeadLetterSettings> SettingsOf(DeadLetterDraft* draft) {
  SLUICE_ASSIGN_OR_RETURN(const std::optional<sink::ServiceEndpoint> endpoint, draft->Endpoint());
  sink::PubSubDeadLetterSettings::Builder& builder = draft->builder;
  if (endpoint && endpoint->uses_tls()) {
    builder.tls_endpoint(endpoint->address.text(), endpoint->tls_root_file);
  } else if (endpoint) {
    builder.endpoint(endpoint->address.text());
  }
  if (draft->emulator_endpoint) builder.emulator_endpoint(draft->emulator_endpoint->text());
  if (draft->service_account_key_file) {
    builder.service_account_key_file(*draft->service_account_key_file);
  }
  return builder.Build();
}

}  // namespace

StatusOr<std::unique_ptr<Session>> DeadLetterSession::Open(const OpenRequest& request,
                                                           std::shared_ptr<sink::Mailbox> mailbox,
                                                           FrameOutput* output) {
  DeadLetterDraft draft;
  SLUICE_RETURN_IF_ERROR(SetOptions(DeadLetterTable(), request.options, &draft));
  SLUICE_ASSIGN_OR_RETURN(sink::PubSubDeadLetterSettings settings, SettingsOf(&draft));
  std::unique_ptr<DeadLetterSession> session(
      new DeadLetterSession(std::move(settings), std::move(mailbox), output));
  SLUICE_RETURN_IF_ERROR(session->publisher_.Open(
      {.subtask_index = draft.subtask, .metrics = &session->services().metrics}));
  return session;
}

Status DeadLetterSession::Handle(const Frame& frame) {
  switch (frame.kind) {
    case Kind::kDeadLetter:
      SLUICE_RETURN_IF_ERROR(Offer(frame));
      ReportMetrics();
      output().Written();
      return {};
    case Kind::kFlush:
      SLUICE_RETURN_IF_ERROR(publisher_.Flush());
      ReportMetrics();
      output().Flushed();
      return {};
    case Kind::kClose:
      publisher_.Close();
      ReportMetrics();
      output().Closed();
      return {};
    default:
      return InvalidArgument("a dead-letter queue has no request {}", static_cast<int>(frame.kind));
  }
}

Status DeadLetterSession::Offer(const Frame& frame) {
  ByteReader in(frame.payload);
  const sink::DeadLetterOrigin origin{
      .connector = in.Bytes(), .destination = in.Bytes(), .error = in.Bytes()};
  google::pubsub::v1::PubsubMessage message;
  message.set_data(std::string(in.Bytes()));
  if (!in.done()) return InvalidArgument("a request is no dead letter");
  return publisher_.Offer(origin, std::move(message));
}

}  // namespace sluice::bridge
