// SPDX-License-Identifier: Apache-2.0
#include "api/pubsub/received_wire.h"

#include <fmt/format.h>
#include <google/protobuf/io/coded_stream.h>

#include <array>
#include <cstdint>
#include <string_view>

#include "api/time_codec.h"
#include "google/pubsub/v1/pubsub.pb.h"

namespace sluice::api {
namespace {

using google::protobuf::Timestamp;
using google::protobuf::io::CodedOutputStream;
using google::pubsub::v1::PubsubMessage;
using google::pubsub::v1::ReceivedMessage;
using google::pubsub::v1::StreamingPullResponse;

// Of an entry of a map.
constexpr int kKeyFieldNumber = 1;
constexpr int kValueFieldNumber = 2;

// The two classes below have the same interface. All field numbers here fit into a tag of one byte.
class WireCounter {
 public:
  void Number(int /*field*/, std::uint64_t value) {
    if (value != 0) bytes_ += 1 + CodedOutputStream::VarintSize64(value);
  }
  void Bytes(int /*field*/, std::string_view value) { AddDelimited(value.size()); }
  template <typename Fields>
  void Nested(int /*field*/, const Fields& fields) {
    AddDelimited(Count(fields));
  }

  template <typename Fields>
  static std::size_t Count(const Fields& fields) {
    WireCounter counter;
    fields(counter);
    return counter.bytes_;
  }

 private:
  void AddDelimited(std::size_t size) {
    bytes_ += 1 + CodedOutputStream::VarintSize64(size) + size;
  }

  std::size_t bytes_ = 0;
};

class WireWriter {
 public:
  explicit WireWriter(char* out) : at_(out) {}

  void Number(int field, std::uint64_t value) {
    if (value != 0) Begin(field, kVarint, value);
  }
  void Bytes(int field, std::string_view value) {
    Begin(field, kDelimited, value.size());
    at_ += value.copy(at_, value.size());
  }
  template <typename Fields>
  void Nested(int field, const Fields& fields) {
    Begin(field, kDelimited, WireCounter::Count(fields));
    fields(*this);
  }

  [[nodiscard]] char* end() const { return at_; }

 private:
  static constexpr int kVarint = 0;
  static constexpr int kDelimited = 2;

  void Begin(int field, int type, std::uint64_t number) {
    *at_++ = static_cast<char>(field * 8 + type);
    at_ = reinterpret_cast<char*>(
        CodedOutputStream::WriteVarint64ToArray(number, reinterpret_cast<std::uint8_t*>(at_)));
  }

  char* at_;
};

template <typename Wire>
void PutMessage(Wire& wire, const core::MessageView& view, std::string_view id,
                const Timestamp& publish_time) {
  if (!view.data().empty()) wire.Bytes(PubsubMessage::kDataFieldNumber, view.data());
  view.ForEachAttribute([&wire](std::string_view key, std::string_view value) {
    wire.Nested(PubsubMessage::kAttributesFieldNumber, [key, value](auto& entry) {
      entry.Bytes(kKeyFieldNumber, key);
      entry.Bytes(kValueFieldNumber, value);
    });
  });
  wire.Bytes(PubsubMessage::kMessageIdFieldNumber, id);
  wire.Nested(PubsubMessage::kPublishTimeFieldNumber, [&publish_time](auto& time) {
    time.Number(Timestamp::kSecondsFieldNumber, static_cast<std::uint64_t>(publish_time.seconds()));
    time.Number(Timestamp::kNanosFieldNumber, static_cast<std::uint64_t>(publish_time.nanos()));
  });
  if (!view.ordering_key().empty()) {
    wire.Bytes(PubsubMessage::kOrderingKeyFieldNumber, view.ordering_key());
  }
}

/// Without `ids`, the acknowledgement ids only have the right length.
template <typename Wire>
void PutMessages(Wire& wire, const AckIdSealer* ids, const core::PulledMessages& messages) {
  std::array<char, AckIdSealer::kIdLength> ack_id{};
  Time encoded_time = absl::UnixEpoch();  // the messages of a publish share it
  Timestamp publish_time;
  for (const core::DeliveredMessage& message : messages.messages) {
    if (ids != nullptr) ids->SealTo({messages.subscription, message.token}, ack_id.data());
    if (message.batch.publish_time != encoded_time) {
      encoded_time = message.batch.publish_time;
      EncodeTime(encoded_time, &publish_time);
    }
    const core::MessageView view = message.view();
    const fmt::format_int id(message.id);
    wire.Nested(StreamingPullResponse::kReceivedMessagesFieldNumber, [&](auto& received) {
      received.Bytes(ReceivedMessage::kAckIdFieldNumber, {ack_id.data(), ack_id.size()});
      received.Nested(ReceivedMessage::kMessageFieldNumber, [&](auto& fields) {
        PutMessage(fields, view, {id.data(), id.size()}, publish_time);
      });
      received.Number(ReceivedMessage::kDeliveryAttemptFieldNumber,
                      static_cast<std::uint64_t>(message.attempt));
    });
  }
}

}  // namespace

std::size_t ReceivedWireBytes(const core::PulledMessages& messages) {
  return WireCounter::Count(
      [&messages](WireCounter& wire) { PutMessages(wire, nullptr, messages); });
}

char* WriteReceivedWire(const AckIdSealer& ids, const core::PulledMessages& messages, char* out) {
  WireWriter wire(out);
  PutMessages(wire, &ids, messages);
  return wire.end();
}

}  // namespace sluice::api
