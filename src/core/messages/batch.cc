// SPDX-License-Identifier: Apache-2.0
#include "core/messages/batch.h"

#include <limits>
#include <utility>

#include "base/codec.h"

namespace sluice::core {
namespace {

// Like ByteReader::Bytes, but inline for a field of less than 128 bytes, whose length is one byte.
// A filter reads several fields of each message for each subscription.
inline std::string_view CutStoredField(std::string_view* rest) {
  if (!rest->empty()) {
    const std::size_t size = static_cast<std::uint8_t>(rest->front());
    if (size < 0x80 && size < rest->size()) {
      const std::string_view field(rest->data() + 1, size);
      rest->remove_prefix(1 + size);
      return field;
    }
  }
  ByteReader in(*rest);
  const std::string_view field = in.Bytes();
  *rest = in.rest();
  return field;
}

}  // namespace

// A message: its length, then key, attributes as one block, and the data that fill the rest.

void MessageView::ForEachAttribute(
    absl::FunctionRef<void(std::string_view key, std::string_view value)> visit) const {
  ByteReader in(attributes_);
  while (!in.rest().empty()) {
    const std::string_view key = in.Bytes();
    const std::string_view value = in.Bytes();
    visit(key, value);
  }
}

std::optional<std::string_view> MessageView::FindAttribute(std::string_view key) const {
  for (std::string_view rest = attributes_; !rest.empty();) {
    const std::string_view each = CutStoredField(&rest);
    const std::string_view value = CutStoredField(&rest);
    if (each == key) return value;
  }
  return std::nullopt;
}

StatusOr<std::shared_ptr<const MessagePayload>> MessagePayload::FromBytes(std::string bytes) {
  auto payload = std::shared_ptr<MessagePayload>(new MessagePayload);
  payload->bytes_ = std::move(bytes);
  const std::string_view all = payload->bytes_;
  ByteReader in(all);
  while (in.ok() && !in.rest().empty()) {
    ByteReader message(in.Bytes());
    message.Bytes();
    ByteReader attributes(message.Bytes());
    while (attributes.ok() && !attributes.rest().empty()) {
      attributes.Bytes();
      attributes.Bytes();
    }
    if (!message.ok() || !attributes.ok()) return DataLoss("a stored message is damaged");
    payload->ends_.push_back(static_cast<std::uint32_t>(all.size() - in.rest().size()));
  }
  if (!in.ok() || payload->ends_.empty()) return DataLoss("stored messages are damaged");
  return std::shared_ptr<const MessagePayload>(std::move(payload));
}

MessageView MessagePayload::At(std::size_t index) const {
  const std::size_t begin = index == 0 ? 0 : ends_[index - 1];
  std::string_view stored(bytes_.data() + begin, ends_[index] - begin);
  std::string_view rest = CutStoredField(&stored);
  const std::string_view key = CutStoredField(&rest);
  const std::string_view attributes = CutStoredField(&rest);
  return {key, attributes, rest};
}

std::shared_ptr<const MessagePayload> MessagePayload::Slice(std::size_t index,
                                                            std::size_t count) const {
  const std::size_t begin = index == 0 ? 0 : ends_[index - 1];
  return *FromBytes(bytes_.substr(begin, ends_[index + count - 1] - begin));
}

void MessageWriter::Begin(std::string_view ordering_key) {
  head_.clear();
  attributes_.clear();
  ByteWriter(&head_).Bytes(ordering_key);
}

void MessageWriter::Attribute(std::string_view key, std::string_view value) {
  ByteWriter out(&attributes_);
  out.Bytes(key);
  out.Bytes(value);
}

void MessageWriter::End(std::string_view data) {
  ByteWriter(&head_).Bytes(attributes_);
  ByteWriter out(&payload_.bytes_);
  out.Varint(head_.size() + data.size());
  out.Raw(head_);
  out.Raw(data);
  SLUICE_CHECK(payload_.bytes_.size() <= std::numeric_limits<std::uint32_t>::max(),
               "a publish is far smaller than 4 GiB");
  payload_.ends_.push_back(static_cast<std::uint32_t>(payload_.bytes_.size()));
}

std::shared_ptr<const MessagePayload> MessageWriter::Take() {
  return std::make_shared<const MessagePayload>(std::exchange(payload_, MessagePayload()));
}

}  // namespace sluice::core
