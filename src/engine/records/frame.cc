// SPDX-License-Identifier: Apache-2.0
#include "engine/records/frame.h"

#include <utility>

#include "base/codec.h"
#include "base/crc32c.h"
#include "engine/records/cluster_records.h"
#include "engine/records/record_codec.h"
#include "store/keys.h"

namespace sluice::engine {
namespace {

// Before each batch: first sequence u64, time i64, size u32.
constexpr std::size_t kBatchHeaderBytes = 20;
// A position in the journal, followed by a frame of any other version.
constexpr std::uint8_t kReplicatedFrameVersion = 2;
constexpr std::uint8_t kMovedLocationVersion = 2;

// The other versions of a frame differ only in their checkpoint, and skip the number 2.
constexpr std::uint8_t FrameVersionOf(std::uint8_t checkpoint_version) {
  return checkpoint_version == 1 ? checkpoint_version
                                 : static_cast<std::uint8_t>(checkpoint_version + 1);
}
constexpr std::uint8_t CheckpointVersionOf(std::uint8_t frame_version) {
  return frame_version == 1 ? frame_version : static_cast<std::uint8_t>(frame_version - 1);
}
constexpr std::uint8_t kFrameVersionLast = FrameVersionOf(kCheckpointVersionLast);

std::uint64_t PayloadBytesOf(const TopicMessages& messages) {
  std::uint64_t bytes = 0;
  for (const core::MessageBatch& batch : messages.batches) {
    bytes += kBatchHeaderBytes + batch.payload->bytes().size();
  }
  return bytes;
}

void PutMessages(const TopicMessages& messages, std::string* out, LogLocation* location) {
  ByteWriter w(out);
  location->first = messages.first();
  location->first_time = messages.batches.front().publish_time;
  location->last_time = messages.batches.back().publish_time;
  location->bytes = PayloadBytesOf(messages);
  w.Varint(messages.topic);
  w.Varint(location->first);
  w.Varint(messages.last());
  PutTime(w, location->first_time);
  PutTime(w, location->last_time);
  w.Varint(location->bytes);
  location->offset = out->size();
  for (const core::MessageBatch& batch : messages.batches) {
    w.U64(batch.first);
    w.U64(static_cast<std::uint64_t>(ToMicros(batch.publish_time)));
    w.U32(static_cast<std::uint32_t>(batch.payload->bytes().size()));
    w.Raw(batch.payload->bytes());
  }
  location->checksum = Crc32c(std::string_view(*out).substr(location->offset));
}

void PutLocation(core::Incarnation topic, core::MessageSequence last, LogLocation location,
                 log::Position position, store::Batch* batch) {
  location.frame = position;
  batch->Put(store::SequenceKey(store::Family::kMessages, topic, last),
             EncodeLogLocation(location));
}

void PutProgress(const Meta& meta, std::string_view journal_position, store::Batch* batch) {
  if (!journal_position.empty()) PutJournalPosition(journal_position, meta.checkpoint.epoch, batch);
  batch->Put(store::kMetaKey, EncodeMeta(meta));
}

}  // namespace

template <typename Codec>
static void Fields(Codec& c, FieldRef<Codec, LogLocation> location) {
  c.Varint(location.first);
  c.Time(location.first_time);
  c.Time(location.last_time);
  c.Varint(location.frame);
  c.Varint(location.offset);
  c.Varint(location.bytes);
  c.U32(location.checksum);
  if (c.version() >= kMovedLocationVersion) c.Bytes(location.moved);
}

LogLocation MovedLocation(const TopicMessages& messages) {
  LogLocation location;
  PutMessages(messages, &location.moved, &location);
  location.moved.erase(0, std::exchange(location.offset, 0));
  return location;
}

std::string EncodeLogLocation(const LogLocation& location) {
  return EncodeRecord(location, 0, location.is_moved() ? kMovedLocationVersion : kRecordVersion);
}
StatusOr<LogLocation> DecodeLogLocation(std::string_view value) {
  return DecodeRecord<LogLocation>("messages", value, kMovedLocationVersion);
}

std::string EncodeFrame(const Frame& frame, std::vector<LogLocation>* locations) {
  std::size_t bytes = frame.batch.bytes().size() + 128;
  for (const TopicMessages& messages : frame.messages) bytes += PayloadBytesOf(messages) + 64;
  std::string out = BeginRecord(FrameVersionOf(CheckpointVersion(frame.checkpoint)));
  out.reserve(bytes);
  ByteWriter w(&out);
  PutCheckpoint(w, frame.checkpoint);
  w.Bytes(frame.batch.bytes());
  for (const TopicMessages& messages : frame.messages) {
    LogLocation location;
    PutMessages(messages, &out, &location);
    if (locations != nullptr) locations->push_back(location);
  }
  return out;
}

std::string WithJournalPosition(std::string_view position, std::string_view payload,
                                std::vector<LogLocation>* locations) {
  std::string out = BeginRecord(kReplicatedFrameVersion);
  ByteWriter(&out).Bytes(position);
  if (locations != nullptr) {
    for (LogLocation& location : *locations) location.offset += out.size();
  }
  out += payload;
  return out;
}

Time TimeOfFrame(std::string_view payload) {
  ByteReader r(payload);
  const std::uint8_t version = CheckpointVersionOf(r.U8());
  return GetCheckpoint(r, version).time;
}

StatusOr<DecodedFrame> DecodeFrame(std::string_view payload) {
  ByteReader r(payload);
  SLUICE_ASSIGN_OR_RETURN(std::uint8_t version, ReadRecordVersion(r, "frame", kFrameVersionLast));
  DecodedFrame frame;
  if (version == kReplicatedFrameVersion) {
    frame.journal_position = r.Bytes();
    SLUICE_ASSIGN_OR_RETURN(version, ReadRecordVersion(r, "frame", kFrameVersionLast));
    if (version == kReplicatedFrameVersion) return DataLoss("a frame has two journal positions");
  }
  frame.checkpoint = GetCheckpoint(r, CheckpointVersionOf(version));
  SLUICE_RETURN_IF_ERROR(CheckDataFormat(frame.checkpoint));
  frame.batch_bytes = r.Bytes();
  while (r.ok() && !r.rest().empty()) {
    DecodedFrame::Messages messages;
    messages.topic = r.Varint();
    messages.location.first = r.Varint();
    messages.last = r.Varint();
    messages.location.first_time = GetTime(r);
    messages.location.last_time = GetTime(r);
    messages.location.bytes = r.Varint();
    messages.location.offset = payload.size() - r.rest().size();
    messages.location.checksum = Crc32c(r.Raw(messages.location.bytes));
    frame.messages.push_back(messages);
  }
  if (!r.ok()) return DataLoss("frame of {} bytes is cut short", payload.size());
  return frame;
}

StatusOr<std::vector<core::MessageBatch>> DecodeMessages(const LogLocation& location,
                                                         std::string_view bytes) {
  if (bytes.size() != location.bytes || Crc32c(bytes) != location.checksum) {
    return DataLoss("log position {}, offset {}: {} bytes of messages are damaged", location.frame,
                    location.offset, location.bytes);
  }
  std::vector<core::MessageBatch> batches;
  ByteReader r(bytes);
  while (r.ok() && !r.rest().empty()) {
    core::MessageBatch batch;
    batch.first = r.U64();
    batch.publish_time = FromMicros(static_cast<std::int64_t>(r.U64()));
    const std::uint32_t size = r.U32();
    SLUICE_ASSIGN_OR_RETURN(batch.payload,
                            core::MessagePayload::FromBytes(std::string(r.Raw(size))));
    batches.push_back(std::move(batch));
  }
  if (!r.ok()) return DataLoss("log position {}: messages are cut short", location.frame);
  return batches;
}

store::Batch BatchForStore(Frame frame, const std::vector<LogLocation>& locations,
                           log::Position position) {
  store::Batch batch = std::move(frame.batch);
  for (std::size_t i = 0; i < frame.messages.size(); ++i) {
    PutLocation(frame.messages[i].topic, frame.messages[i].last(), locations[i], position, &batch);
  }
  PutProgress({position, frame.checkpoint}, frame.journal_position, &batch);
  return batch;
}

store::Batch BatchForStore(const DecodedFrame& frame, log::Position position) {
  store::Batch batch{std::string(frame.batch_bytes)};
  for (const DecodedFrame::Messages& messages : frame.messages) {
    PutLocation(messages.topic, messages.last, messages.location, position, &batch);
  }
  PutProgress({position, frame.checkpoint}, frame.journal_position, &batch);
  return batch;
}

}  // namespace sluice::engine
