// SPDX-License-Identifier: Apache-2.0
#include "net/grpc_framing.h"

#include <algorithm>

namespace sluice::net {
namespace {

// The buffer grows with the bytes received, not with the declared length, which costs the peer
// nothing. It quadruples up to the size of a frame, and then doubles.
constexpr std::size_t kFastGrowthBytesMax = std::size_t{16} * 1024;

}  // namespace

void WriteGrpcPrefix(std::size_t message_bytes, char* out) {
  out[0] = 0;
  for (std::size_t i = 1; i < kGrpcPrefixBytes; ++i) {
    out[i] = static_cast<char>(message_bytes >> (8 * (kGrpcPrefixBytes - 1 - i)) & 255U);
  }
}

Payload ToGrpcPayload(std::span<const std::string_view> parts) {
  std::size_t size = 0;
  for (const std::string_view part : parts) size += part.size();
  Payload payload = Payload::OfSize(kGrpcPrefixBytes + size);
  WriteGrpcPrefix(size, payload.bytes.get());
  char* end = payload.bytes.get() + kGrpcPrefixBytes;
  for (const std::string_view part : parts) end += part.copy(end, part.size());
  return payload;
}

GrpcMessageReader::Result GrpcMessageReader::Next(std::string_view* input) {
  if (is_delivered_) {
    is_delivered_ = false;
    std::string().swap(held_);  // assigning would keep the buffer
  }
  if (held_.empty() && input->size() >= kGrpcPrefixBytes) {
    const Result result = ReadPrefix(input->data());
    if (result != Result::kMessage) return result;
    const std::size_t size = kGrpcPrefixBytes + message_bytes_;
    if (input->size() >= size) {
      message_ = input->substr(kGrpcPrefixBytes, message_bytes_);
      input->remove_prefix(size);
      return Result::kMessage;
    }
  }
  if (held_.size() < kGrpcPrefixBytes) {
    const std::size_t part = std::min(kGrpcPrefixBytes - held_.size(), input->size());
    held_.append(input->substr(0, part));
    input->remove_prefix(part);
    if (held_.size() < kGrpcPrefixBytes) return Result::kNeedMore;
    const Result result = ReadPrefix(held_.data());
    if (result != Result::kMessage) return result;
  }
  const std::size_t size = kGrpcPrefixBytes + message_bytes_;
  const std::size_t part = std::min(size - held_.size(), input->size());
  if (held_.size() + part > held_.capacity()) {
    const std::size_t received = held_.size() + part;
    held_.reserve(std::min(size, (received <= kFastGrowthBytesMax ? 4 : 2) * received));
  }
  held_.append(input->substr(0, part));
  input->remove_prefix(part);
  if (held_.size() < size) return Result::kNeedMore;
  message_ = std::string_view(held_).substr(kGrpcPrefixBytes);
  is_delivered_ = true;
  return Result::kMessage;
}

GrpcMessageReader::Result GrpcMessageReader::ReadPrefix(const char* prefix) {
  const auto byte = [prefix](std::size_t i) { return static_cast<unsigned char>(prefix[i]); };
  is_compressed_ = byte(0) == 1;
  message_bytes_ = 0;
  for (std::size_t i = 1; i < kGrpcPrefixBytes; ++i)
    message_bytes_ = message_bytes_ << 8U | byte(i);
  if (byte(0) > 1) return Result::kInvalid;
  return message_bytes_ > message_bytes_max_ ? Result::kTooLarge : Result::kMessage;
}

}  // namespace sluice::net
