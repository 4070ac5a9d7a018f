// SPDX-License-Identifier: Apache-2.0
#pragma once

// Defines the stored form of messages. A message is encoded once, when it is published. The log and
// the memory hold the same bytes, which are read in place (docs/format/records.md, "message").
//
// Threading: a payload is immutable once it is created, so any thread may read it.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "core/messages/sequence_set.h"
#include "sluice/status.h"
#include "sluice/time.h"

namespace sluice::core {

/// A view of one message. It points into a MessagePayload, which must outlive it.
class MessageView {
 public:
  MessageView(std::string_view key, std::string_view attributes, std::string_view data)
      : key_(key), attributes_(attributes), data_(data) {}

  [[nodiscard]] std::string_view ordering_key() const { return key_; }
  [[nodiscard]] std::string_view data() const { return data_; }
  /// Calls `visit` for each attribute, in the order in which the attributes were written.
  void ForEachAttribute(
      absl::FunctionRef<void(std::string_view key, std::string_view value)> visit) const;
  [[nodiscard]] std::optional<std::string_view> FindAttribute(std::string_view key) const;

 private:
  std::string_view key_;
  std::string_view attributes_;
  std::string_view data_;
};

/// The encoded messages of one publish call. MessageBatch adds their position in a topic.
class MessagePayload {
 public:
  /// Errors: DATA_LOSS if the bytes are not in the format that MessageWriter produces.
  static StatusOr<std::shared_ptr<const MessagePayload>> FromBytes(std::string bytes);

  [[nodiscard]] std::size_t count() const { return ends_.size(); }
  [[nodiscard]] const std::string& bytes() const { return bytes_; }
  /// Requires: index < count().
  [[nodiscard]] MessageView At(std::size_t index) const;
  /// Copies `count` messages, beginning at `index`.
  /// Requires: these messages exist, and count > 0.
  [[nodiscard]] std::shared_ptr<const MessagePayload> Slice(std::size_t index,
                                                            std::size_t count) const;
  /// Returns the stored size of the message, in bytes.
  [[nodiscard]] std::size_t SizeOf(std::size_t index) const {
    return ends_[index] - (index == 0 ? 0 : ends_[index - 1]);
  }

 private:
  friend class MessageWriter;
  MessagePayload() = default;

  std::string bytes_;
  std::vector<std::uint32_t> ends_;  // the offset in `bytes_` at which each message ends
};

class MessageWriter {
 public:
  /// Starts a message. To complete it, call Attribute for each of its attributes, and then End.
  void Begin(std::string_view ordering_key);
  void Attribute(std::string_view key, std::string_view value);
  void End(std::string_view data);
  void Reserve(std::size_t bytes) { payload_.bytes_.reserve(bytes); }
  std::shared_ptr<const MessagePayload> Take();

 private:
  MessagePayload payload_;
  std::string head_;
  std::string attributes_;
};

/// Messages of one topic that were published at the same time and have consecutive sequences
/// (positions in the topic).
struct MessageBatch {
  MessageSequence first = 0;
  Time publish_time;
  std::shared_ptr<const MessagePayload> payload;

  [[nodiscard]] MessageSequence last() const { return first + payload->count() - 1; }
  [[nodiscard]] bool Contains(MessageSequence sequence) const {
    return sequence >= first && sequence <= last();
  }
  [[nodiscard]] MessageView At(MessageSequence sequence) const {
    return payload->At(sequence - first);
  }
};

/// One message together with its batch, which keeps the message's bytes in memory.
struct BatchedMessage {
  MessageSequence sequence = 0;
  MessageBatch batch;
  MessageId id = 0;

  [[nodiscard]] MessageView view() const { return batch.At(sequence); }
  [[nodiscard]] std::size_t bytes() const { return batch.payload->SizeOf(sequence - batch.first); }
};

}  // namespace sluice::core
