// SPDX-License-Identifier: Apache-2.0
#include "core_targets.h"

#include <optional>
#include <string>

#include "base/crc32c.h"
#include "base/http_headers.h"
#include "base/message_names.h"
#include "base/names.h"
#include "base/operation_name.h"
#include "base/text.h"
#include "core/jobs/schedule.h"
#include "core/messages/batch.h"
#include "core/messages/filter.h"
#include "engine/records/checkpoint.h"
#include "engine/records/frame.h"
#include "engine/records/message_records.h"
#include "engine/records/task_records.h"
#include "env/time_zones.h"
#include "log/format.h"
#include "sluice/status.h"

namespace sluice::fuzz {
namespace {

template <typename Name>
void NameRoundTrips(std::string_view input) {
  const StatusOr<Name> name = Name::Parse(input);
  if (name.ok()) SLUICE_CHECK(name->ToString() == input, "a parsed name must format to its input");
}

// A decoded record must round-trip.
template <typename Decode, typename Encode>
void RecordRoundTrips(std::string_view input, Decode decode, Encode encode) {
  const auto first = decode(input);
  if (!first.ok()) return;
  const std::string bytes = encode(*first);
  const auto again = decode(bytes);
  SLUICE_CHECK(again.ok(), "an encoded record must decode");
  SLUICE_CHECK(encode(*again) == bytes, "a record must round-trip");
}

}  // namespace

void FuzzNames(std::string_view input) {
  NameRoundTrips<LocationName>(input);
  NameRoundTrips<QueueName>(input);
  NameRoundTrips<TaskName>(input);
  NameRoundTrips<OperationName>(input);
  NameRoundTrips<TopicName>(input);
  NameRoundTrips<SubscriptionName>(input);
  NameRoundTrips<SnapshotName>(input);
  NameRoundTrips<SchemaName>(input);
}

void FuzzLogFrame(std::string_view input) {
  static_cast<void>(log::ParseSegmentFileName(input));
  static_cast<void>(log::DecodeSegmentHeader(input));
  if (input.size() < log::kFrameHeaderBytes) return;
  const auto header = log::DecodeFrameHeader(input);
  if (!header) return;
  constexpr std::uint64_t kLogId = 7;
  const std::uint64_t frame_bytes = log::kFrameHeaderBytes + header->payload_bytes;
  if (frame_bytes > input.size()) return;
  static_cast<void>(log::ClaimsPosition(input, header->position));
  if (!log::IsChecksumValid(*header, input.substr(0, frame_bytes), kLogId)) return;
  std::string written;
  log::EncodeFrame(*header, input.substr(log::kFrameHeaderBytes, header->payload_bytes), kLogId,
                   &written);
  SLUICE_CHECK(std::string_view(written).substr(0, frame_bytes) == input.substr(0, frame_bytes),
               "a valid frame must be the one that was written");
}

void FuzzRecords(std::string_view input) {
  if (input.empty()) return;
  const std::string_view value = input.substr(1);
  switch (static_cast<unsigned char>(input.front()) % 16) {
    case 0:
      return RecordRoundTrips(value, engine::DecodeMeta, engine::EncodeMeta);
    case 1:
      return RecordRoundTrips(value, engine::DecodeQueue, engine::EncodeQueue);
    case 2:
      return RecordRoundTrips(
          value, [](std::string_view bytes) { return engine::DecodeBody(1, bytes); },
          engine::EncodeBody);
    case 3:
      return RecordRoundTrips(value, engine::DecodeProgress, engine::EncodeProgress);
    case 4:
      return RecordRoundTrips(value, engine::DecodeNameEntry, engine::EncodeNameEntry);
    case 5:
      return RecordRoundTrips(value, engine::DecodeCounters, engine::EncodeCounters);
    case 6:
      return static_cast<void>(engine::DecodeFrame(value));
    case 7:
      return RecordRoundTrips(value, engine::DecodeTopic, engine::EncodeTopic);
    case 8:
      return RecordRoundTrips(value, engine::DecodeExtent, engine::EncodeExtent);
    case 9:
      return RecordRoundTrips(value, engine::DecodeSubscription, engine::EncodeSubscription);
    case 10:
      return RecordRoundTrips(value, engine::DecodeSnapshot, engine::EncodeSnapshot);
    case 11:
      return RecordRoundTrips(value, engine::DecodeSchema, engine::EncodeSchema);
    case 12:
      return RecordRoundTrips(value, engine::DecodeDoneThrough, engine::EncodeDoneThrough);
    case 13:
      return RecordRoundTrips(value, engine::DecodeDeliveryProgress,
                              engine::EncodeDeliveryProgress);
    case 14:
      return RecordRoundTrips(value, engine::DecodeOperation, engine::EncodeOperation);
    default:
      return RecordRoundTrips(value, engine::DecodeLogLocation, engine::EncodeLogLocation);
  }
}

void FuzzMessages(std::string_view input) {
  const engine::LogLocation place{.bytes = input.size(), .checksum = Crc32c(input)};
  static_cast<void>(engine::DecodeMessages(place, input));

  const auto payload = core::MessagePayload::FromBytes(std::string(input));
  if (!payload.ok()) return;
  core::MessageWriter writer;
  std::size_t bytes = 0;
  for (std::size_t i = 0; i < (*payload)->count(); ++i) {
    const core::MessageView message = (*payload)->At(i);
    writer.Begin(message.ordering_key());
    message.ForEachAttribute(
        [&](std::string_view key, std::string_view value) { writer.Attribute(key, value); });
    writer.End(message.data());
    bytes += (*payload)->SizeOf(i);
  }
  SLUICE_CHECK(bytes == input.size(), "all bytes must belong to messages");
  const auto copy = writer.Take();
  const auto again = core::MessagePayload::FromBytes(copy->bytes());
  SLUICE_CHECK(again.ok() && (*again)->count() == (*payload)->count(),
               "written messages must be readable");
}

void FuzzMessageFilter(std::string_view input) {
  const auto filter = core::MessageFilter::Parse(input);
  if (!filter.ok()) return;
  using Value = std::optional<std::string_view>;
  const bool of_none = filter->Matches([](std::string_view) { return Value(); });
  SLUICE_CHECK(!filter->matches_everything() || of_none,
               "a filter that matches everything must match all messages");
  static_cast<void>(filter->Matches([](std::string_view) { return Value("value"); }));
}

void FuzzSchedule(std::string_view input) {
  const auto schedule = core::Schedule::Parse(input);
  if (!schedule.ok()) return;
  // This zone has no midnight on the day after `time`.
  static const absl::TimeZone kZone = env::LoadTimeZone("America/Havana").value();
  Time time = absl::FromCivil(absl::CivilSecond(2028, 3, 11, 23, 58, 20), kZone);
  static_cast<void>(schedule->ClockChangeWarning(time, kZone));
  for (int i = 0; i < 4; ++i) {
    const std::optional<Time> next = schedule->Next(time, kZone);
    if (!next) return;
    SLUICE_CHECK(*next > time && absl::ToUnixSeconds(*next) % 60 == 0,
                 "a run must be due at a later whole minute");
    time = *next;
  }
}

}  // namespace sluice::fuzz
