// SPDX-License-Identifier: Apache-2.0
#include "front/json/testing/random_message.h"

#include <google/protobuf/any.pb.h>
#include <google/protobuf/duration.pb.h>

#include <limits>

namespace sluice::front::testing {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::Reflection;

std::string RandomMessage::Text() {
  std::string text;
  for (std::size_t parts = Below(4); parts > 0; --parts) {
    text += OneOf<std::string>(
        {"plain", "projects/p/topics/t", "\"\\/\b\f\n\r\t", "<a href='x'>&amp;",
         std::string(1, '\0'), "\x01\x1f\x7f", "\u0080\u009f\u00a0\u00ad\u00ff",
         "\u0600\u0603\u0604\u06dd\u070f\u17b4",
         "\u200a\u200b\u200d\u2010\u2028\u202e\u2060\u2064\u206a\u2070", "\ufeff\ufff9\ufffd\uffff",
         "\U0001f600", "\U0001d172\U0001d173\U0001d17a\U0001d17b",
         "\U000e0001\U000e0020\U000e007f\U0010ffff", "1", "-1.5", "true", "a.b_c,dE"});
  }
  return text;
}

std::string RandomMessage::Bytes() {
  std::string bytes(Below(10), '\0');
  for (char& byte : bytes) byte = static_cast<char>(random_());
  return bytes;
}

std::int64_t RandomMessage::Integer() {
  constexpr std::int64_t kExact = std::int64_t{1} << 53;
  return OneOf<std::int64_t>({0, 1, -1, 2, 3, 42, 99, 127, 128, 1'000'000, INT32_MAX, INT32_MIN,
                              kExact, kExact + 1, INT64_MAX, INT64_MIN,
                              static_cast<std::int64_t>(random_())});
}

void RandomMessage::FillTime(Message* message) {
  const Reflection& reflection = *message->GetReflection();
  const auto& type = *message->GetDescriptor();
  constexpr std::int64_t kDurationMax = 315'576'000'000;
  const std::int64_t sign = OneOf({1, 1, 1, 1, -1});
  const auto seconds =
      OneOf<std::int64_t>({0, 1, 59, 86'399, 951'782'400, 2'000'000'000, kDurationMax,
                           kDurationMax + 1, 62'135'596'800, 62'135'596'801, 253'402'300'799,
                           253'402'300'800, static_cast<std::int64_t>(Below(200'000'000'000))});
  reflection.SetInt64(message, type.field(0), sign * seconds);
  const auto nanos =
      OneOf<std::int32_t>({0, 0, 1, 1000, 500'000, 500'000'000, 120'000'000, 999'999'999,
                           static_cast<std::int32_t>(Below(1'000'000))});
  const std::int64_t nanos_sign = Below(20) == 0 ? -sign : sign;
  reflection.SetInt32(message, type.field(1), static_cast<std::int32_t>(nanos_sign) * nanos);
}

void RandomMessage::Fill(Message* message, int depth) {
  constexpr int kDepthMax = 6;
  const auto& type = *message->GetDescriptor();
  if (type.full_name() == "google.protobuf.Timestamp" ||
      type.full_name() == "google.protobuf.Duration") {
    if (Below(10) != 0) FillTime(message);
    return;
  }
  if (auto* const any = dynamic_cast<google::protobuf::Any*>(message)) {
    google::protobuf::Duration content;
    content.set_seconds(3);
    if (Below(2) == 0) any->PackFrom(content);
    return;
  }
  for (int i = 0; i < type.field_count() && depth < kDepthMax; ++i) {
    if (Below(3) == 0) continue;
    const std::size_t count = type.field(i)->is_repeated() ? Below(4) : 1;
    for (std::size_t n = 0; n < count; ++n) Set(message, *type.field(i), depth);
  }
}

void RandomMessage::Set(Message* message, const FieldDescriptor& field, int depth) {
  const Reflection& reflection = *message->GetReflection();
  const auto put = [&](auto set, auto add, auto value) {
    if (field.is_repeated()) {
      (reflection.*add)(message, &field, std::move(value));
    } else {
      (reflection.*set)(message, &field, std::move(value));
    }
  };
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_BOOL:
      return put(&Reflection::SetBool, &Reflection::AddBool, Below(2) == 0);
    case FieldDescriptor::CPPTYPE_INT32:
      return put(&Reflection::SetInt32, &Reflection::AddInt32,
                 static_cast<std::int32_t>(Integer()));
    case FieldDescriptor::CPPTYPE_INT64:
      return put(&Reflection::SetInt64, &Reflection::AddInt64, Integer());
    case FieldDescriptor::CPPTYPE_UINT32:
      return put(&Reflection::SetUInt32, &Reflection::AddUInt32,
                 static_cast<std::uint32_t>(Integer()));
    case FieldDescriptor::CPPTYPE_UINT64:
      return put(&Reflection::SetUInt64, &Reflection::AddUInt64,
                 static_cast<std::uint64_t>(Integer()));
    case FieldDescriptor::CPPTYPE_FLOAT:
      return put(&Reflection::SetFloat, &Reflection::AddFloat, 0.1F);
    case FieldDescriptor::CPPTYPE_DOUBLE:
      return put(&Reflection::SetDouble, &Reflection::AddDouble,
                 OneOf({0.0, -0.0, 0.1, 1.0 / 3, 500.0, 1e15, 1e16, 1e21, 1e-7, 5e-324,
                        std::numeric_limits<double>::max(), std::nan(""),
                        std::numeric_limits<double>::infinity(), static_cast<double>(Integer())}));
    case FieldDescriptor::CPPTYPE_ENUM:
      return put(&Reflection::SetEnumValue, &Reflection::AddEnumValue,
                 OneOf({0, 1, 2, 3, 4, 7, -1, INT32_MAX}));
    case FieldDescriptor::CPPTYPE_STRING:
      return put(&Reflection::SetString, &Reflection::AddString,
                 field.type() == FieldDescriptor::TYPE_BYTES ? Bytes() : Text());
    case FieldDescriptor::CPPTYPE_MESSAGE:
      return Fill(field.is_repeated() ? reflection.AddMessage(message, &field)
                                      : reflection.MutableMessage(message, &field),
                  depth + 1);
  }
}

}  // namespace sluice::front::testing
