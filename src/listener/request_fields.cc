// SPDX-License-Identifier: Apache-2.0
#include "listener/request_fields.h"

#include <google/protobuf/io/coded_stream.h>

#include <cstdint>

#include "listener/wire_tags.h"

namespace sluice::listener {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::io::CodedInputStream;

// Subtracts the number of fields from `left`. Returns false if the rest of the message was not
// read, because it is malformed or `left` is negative.
bool TakeFields(const Descriptor& type, CodedInputStream* in, int* left) {
  while (const std::uint32_t tag = in->ReadTag()) {
    if (--*left < 0) return false;
    const auto wire_type = WireTypeOfTag(tag);
    // No supported message has groups, and their fields could not be counted.
    if (wire_type == WireType::kStartGroup) return false;
    const FieldDescriptor* const field = type.FindFieldByNumber(FieldNumberOfTag(tag));
    if (wire_type != WireType::kLengthDelimited || field == nullptr ||
        field->type() != FieldDescriptor::TYPE_MESSAGE) {
      if (!SkipValue(in, tag)) return false;
      continue;
    }
    int bytes = 0;
    if (!in->ReadVarintSizeAsInt(&bytes)) return false;
    const auto [outer, depth_left] = in->IncrementRecursionDepthAndPushLimit(bytes);
    if (depth_left < 0 || !TakeFields(*field->message_type(), in, left)) return false;
    if (!in->DecrementRecursionDepthAndPopLimit(outer)) return false;
  }
  return true;
}

}  // namespace

Status CheckFieldCount(const Descriptor& type, google::protobuf::io::ZeroCopyInputStream* in) {
  CodedInputStream coded(in);
  int left = kRequestFieldsMax;
  if (TakeFields(type, &coded, &left)) return absl::OkStatus();
  if (left >= 0) return InvalidArgument("the request is not a valid {}", type.full_name());
  return InvalidArgument("the request has more than {} fields, those of its messages included",
                         kRequestFieldsMax);
}

}  // namespace sluice::listener
