// SPDX-License-Identifier: Apache-2.0
#include "config/plan/message_fields.h"

#include <fmt/format.h>
#include <google/protobuf/duration.pb.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/text_format.h>

#include <algorithm>
#include <vector>

#include "absl/strings/str_join.h"
#include "base/text.h"
#include "base/value_text.h"

namespace sluice::config {

std::string ExactBytesOf(const google::protobuf::Message& message) {
  std::string bytes;
  {
    google::protobuf::io::StringOutputStream stream(&bytes);
    google::protobuf::io::CodedOutputStream out(&stream);
    out.SetSerializationDeterministic(true);
    (void)message.SerializeToCodedStream(&out);  // a string has room for any message
  }
  return bytes;
}

std::string FieldText(const google::protobuf::Message& message,
                      const google::protobuf::FieldDescriptor& field) {
  const google::protobuf::Reflection& reflection = *message.GetReflection();
  if (field.has_presence() && !reflection.HasField(message, &field)) return "unset";
  if (field.message_type() == google::protobuf::Duration::descriptor()) {
    google::protobuf::Duration span;
    span.CopyFrom(reflection.GetMessage(message, &field));
    return DurationText(absl::Seconds(span.seconds()) + absl::Nanoseconds(span.nanos()));
  }
  google::protobuf::TextFormat::Printer printer;
  printer.SetSingleLineMode(true);
  std::vector<std::string> values;
  const auto add = [&](int index) {
    std::string text;
    printer.PrintFieldValueToString(message, &field, index, &text);
    values.push_back(field.message_type() == nullptr ? text : fmt::format("{{{}}}", Trimmed(text)));
  };
  if (!field.is_repeated()) add(-1);
  for (int i = 0; field.is_repeated() && i < reflection.FieldSize(message, &field); ++i) add(i);
  if (field.is_map()) std::ranges::sort(values);
  return values.empty() ? "unset" : absl::StrJoin(values, " ");
}

}  // namespace sluice::config
