// SPDX-License-Identifier: Apache-2.0
#pragma once

// Compares the conversion of JSON with protobuf's. For tests and fuzz targets.

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include <memory>
#include <string>
#include <string_view>

#include "fmt/format.h"
#include "front/json/message_json.h"
#include "front/json/protobuf_json.h"
#include "front/json/timestamp_check.h"

namespace sluice::front::testing {

/// The bytes of `message`, with maps in the order of their keys.
inline std::string CanonicalBytes(const google::protobuf::Message& message) {
  std::string bytes;
  google::protobuf::io::StringOutputStream stream(&bytes);
  google::protobuf::io::CodedOutputStream out(&stream);
  out.SetSerializationDeterministic(true);
  message.SerializeToCodedStream(&out);
  out.Trim();
  return bytes;
}

/// Prints `message` in all styles. Returns what differs from protobuf's text or error, or an empty
/// text.
inline std::string PrintDifference(const google::protobuf::Message& message) {
  for (const JsonStyle style : {JsonStyle{false, true}, {true, true}, {false, false}}) {
    const StatusOr<std::string> ours = PrintJson(message, style);
    const StatusOr<std::string> theirs = PrintProtobufJson(message, style);
    if (ours == theirs) continue;
    return fmt::format("printed\n{}\ninstead of\n{}", ours.ok() ? *ours : ours.status().ToString(),
                       theirs.ok() ? *theirs : theirs.status().ToString());
  }
  return "";
}

/// Parses `json` as a message of the type of `prototype`. Returns what differs from protobuf's
/// message or error, or an empty text.
inline std::string ParseDifference(const google::protobuf::Message& prototype,
                                   std::string_view json) {
  const std::unique_ptr<google::protobuf::Message> ours(prototype.New());
  const std::unique_ptr<google::protobuf::Message> theirs(prototype.New());
  const Status our_status = ParseJson(json, ours.get());
  const Status their_status = ParseProtobufJson(json, theirs.get());
  if (sluice::Message(our_status).ends_with(kDurationOverflows))
    return "";  // protobuf wraps around
  if (our_status != their_status) {
    return fmt::format("{}: {}, but protobuf says {}", json, our_status.ToString(),
                       their_status.ToString());
  }
  if (!our_status.ok() || CanonicalBytes(*ours) == CanonicalBytes(*theirs)) return "";
  return fmt::format("{}\nis parsed as\n{}\ninstead of\n{}", json, ours->DebugString(),
                     theirs->DebugString());
}

}  // namespace sluice::front::testing
