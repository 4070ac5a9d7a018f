// SPDX-License-Identifier: Apache-2.0
#include "sink_bridge/dead_letter_session.h"

#include <optional>
#include <utility>
#include <vector>

#include "base/codec.h"
#include "base/message_names.h"
#include "sink/src/option_parsing.h"
#include "sink/src/service_location.h"
#include "sink_bridge/options.h"

namespace sluice::sink_bridge {
namespace {

struct DeadLetterDraft {
  sink::ServiceLocation service;
  std::optional<TopicName> topic;
  int subtask = 0;
  std::optional<int> max_in_flight_messages;
  std::optional<Duration> flush_timeout;
  std::optional<Duration> shutdown_timeout;
};

std::vector<OptionRow<DeadLetterDraft>> DeadLetterTable() {
  using D = DeadLetterDraft;
  std::vector<OptionRow<D>> table = {
      Row("topic", StoreIn(TopicName::Parse, &D::topic)),
      Row("subtask", StoreIn(sink::ParseInteger<int>, &D::subtask)),
      Row("max-in-flight-messages", StoreIn(sink::ParseInteger<int>, &D::max_in_flight_messages)),
      Row("flush-timeout", StoreIn(ParseNanoseconds, &D::flush_timeout)),
      Row("shutdown-timeout", StoreIn(ParseNanoseconds, &D::shutdown_timeout)),
  };
  sink::AppendRows(sink::ServiceLocationRows(), &D::service, &table);
  return table;
}

StatusOr<sink::PubSubDeadLetterSettings> SettingsOf(const DeadLetterDraft& draft) {
  sink::PubSubDeadLetterSettings::Builder builder;
  SLUICE_RETURN_IF_ERROR(draft.service.ApplyTo(&builder));
  if (draft.topic) builder.topic(draft.topic->project, draft.topic->id);
  if (draft.max_in_flight_messages) builder.max_in_flight_messages(*draft.max_in_flight_messages);
  if (draft.flush_timeout) builder.flush_timeout(absl::ToChronoNanoseconds(*draft.flush_timeout));
  if (draft.shutdown_timeout) {
    builder.shutdown_timeout(absl::ToChronoNanoseconds(*draft.shutdown_timeout));
  }
  return builder.Build();
}

}  // namespace

StatusOr<std::unique_ptr<Session>> DeadLetterSession::Open(const OpenRequest& request,
                                                           std::shared_ptr<sink::Mailbox> mailbox,
                                                           FrameOutput* output) {
  DeadLetterDraft draft;
  SLUICE_RETURN_IF_ERROR(SetOptions(DeadLetterTable(), request.options, &draft));
  SLUICE_ASSIGN_OR_RETURN(sink::PubSubDeadLetterSettings settings, SettingsOf(draft));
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
      return InvalidArgument("a dead-letter queue does not support request {}",
                             static_cast<int>(frame.kind));
  }
}

Status DeadLetterSession::Offer(const Frame& frame) {
  ByteReader in(frame.payload);
  const sink::DeadLetterOrigin origin{
      .connector = in.Bytes(), .destination = in.Bytes(), .error = in.Bytes()};
  google::pubsub::v1::PubsubMessage message;
  message.set_data(std::string(in.Bytes()));
  if (!in.done()) return InvalidArgument("the request is not a dead letter");
  return publisher_.Offer(origin, std::move(message));
}

}  // namespace sluice::sink_bridge
