// SPDX-License-Identifier: Apache-2.0
#pragma once

// The tags of the wire format of Protocol Buffers, for code that reads or writes single fields. The
// library's own helpers for them are not part of its public API.
//
// Pure functions; any thread.

#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/coded_stream.h>

#include <cstdint>

namespace sluice::listener {

enum class WireType : std::uint8_t {
  kVarint,
  kFixed64,
  kLengthDelimited,
  kStartGroup,
  kEndGroup,
  kFixed32
};

constexpr std::uint32_t MakeTag(int field_number, WireType type) {
  return static_cast<std::uint32_t>(field_number) << 3 | static_cast<std::uint32_t>(type);
}
constexpr int FieldNumberOfTag(std::uint32_t tag) { return static_cast<int>(tag >> 3); }
constexpr WireType WireTypeOfTag(std::uint32_t tag) { return static_cast<WireType>(tag & 7); }

/// The wire type of a single value, which is not that of a packed list.
inline WireType WireTypeOfField(const google::protobuf::FieldDescriptor& field) {
  using Field = google::protobuf::FieldDescriptor;
  switch (field.type()) {
    case Field::TYPE_DOUBLE:
    case Field::TYPE_FIXED64:
    case Field::TYPE_SFIXED64:
      return WireType::kFixed64;
    case Field::TYPE_FLOAT:
    case Field::TYPE_FIXED32:
    case Field::TYPE_SFIXED32:
      return WireType::kFixed32;
    case Field::TYPE_STRING:
    case Field::TYPE_BYTES:
    case Field::TYPE_MESSAGE:
      return WireType::kLengthDelimited;
    case Field::TYPE_GROUP:
      return WireType::kStartGroup;
    default:
      return WireType::kVarint;
  }
}

/// Skips the value that follows `tag`, with all fields of a group. Returns false if it is
/// malformed.
inline bool SkipValue(google::protobuf::io::CodedInputStream* in, std::uint32_t tag) {
  for (int open_groups = 0; FieldNumberOfTag(tag) != 0; tag = in->ReadTag()) {
    std::uint64_t number = 0;
    int size = 0;
    bool is_valid = false;
    switch (WireTypeOfTag(tag)) {
      case WireType::kVarint:
        is_valid = in->ReadVarint64(&number);
        break;
      case WireType::kFixed64:
        is_valid = in->Skip(sizeof(std::uint64_t));
        break;
      case WireType::kFixed32:
        is_valid = in->Skip(sizeof(std::uint32_t));
        break;
      case WireType::kLengthDelimited:
        is_valid = in->ReadVarintSizeAsInt(&size) && in->Skip(size);
        break;
      case WireType::kStartGroup:
        is_valid = ++open_groups > 0;
        break;
      case WireType::kEndGroup:
        is_valid = --open_groups >= 0;
        break;
    }
    if (!is_valid || open_groups == 0) return is_valid;
  }
  return false;
}

}  // namespace sluice::listener
