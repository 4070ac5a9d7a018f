// SPDX-License-Identifier: Apache-2.0
#include "front/json/json_writer.h"

#include <bit>
#include <cmath>
#include <cstdint>
#include <string_view>
#include <utility>

#include "fmt/format.h"
#include "front/json/json_strings.h"
#include "front/json/json_times.h"

namespace sluice::front {
namespace {

using FieldKind = JsonField::Kind;

/// Reads a message in wire format. After malformed bytes, `is_valid` is false and all values are
/// zero or empty.
class WireReader {
 public:
  explicit WireReader(std::string_view bytes) : rest_(bytes) {}

  [[nodiscard]] bool is_valid() const { return is_valid_; }
  /// The next tag, or zero at the end.
  std::uint32_t Tag() { return rest_.empty() ? 0 : static_cast<std::uint32_t>(Varint()); }
  /// Whether `tag` comes next; it is then taken.
  bool TakeTag(std::uint32_t tag) {
    const std::string_view before = rest_;
    if (Tag() == tag) return true;
    rest_ = before;
    return false;
  }

  std::uint64_t Varint() {
    std::uint64_t value = 0;
    for (unsigned shift = 0; shift < 64; shift += 7) {
      if (rest_.empty()) break;
      const auto byte = static_cast<unsigned char>(rest_.front());
      rest_.remove_prefix(1);
      value |= std::uint64_t{byte & 0x7FU} << shift;
      if (byte < 0x80) return value;
    }
    return Fail();
  }

  double Double() {
    std::uint64_t bits = 0;
    if (rest_.size() < sizeof bits) return static_cast<double>(Fail());
    for (std::size_t i = 0; i < sizeof bits; ++i) {
      bits |= std::uint64_t{static_cast<unsigned char>(rest_[i])} << (8 * i);
    }
    rest_.remove_prefix(sizeof bits);
    return std::bit_cast<double>(bits);
  }

  std::string_view Bytes() {
    const std::uint64_t size = Varint();
    if (size > rest_.size()) Fail();
    const std::string_view bytes = rest_.substr(0, size);
    rest_.remove_prefix(bytes.size());
    return bytes;
  }

 private:
  std::uint64_t Fail() {
    is_valid_ = false;
    rest_ = {};
    return 0;
  }

  std::string_view rest_;
  bool is_valid_ = true;
};

/// Functions that return bool return false for what is left to protobuf.
class Writer {
 public:
  explicit Writer(const JsonStyle& style) : style_(style) {}

  bool WriteMessage(std::string_view wire, const JsonType& type) {
    WireReader in(wire);
    if (type.form != JsonType::Form::kObject) return WriteTime(&in, type);
    Open('{');
    while (const std::uint32_t tag = in.Tag()) {
      const JsonField* const field = type.Find(tag >> 3);
      if (field == nullptr || field->tag != tag) return false;
      BeginItem();
      out_ += field->key;
      if (style_.is_pretty) out_ += ' ';
      if (!WriteField(&in, *field)) return false;
    }
    Close('}');
    return in.is_valid();
  }

  std::string& out() { return out_; }

 private:
  bool WriteField(WireReader* in, const JsonField& field) {
    if (!field.is_repeated) return WriteValue(in, field);
    Open(field.is_map ? '{' : '[');
    do {
      BeginItem();
      if (!(field.is_map ? WriteEntry(in->Bytes(), *field.type) : WriteValue(in, field))) {
        return false;
      }
    } while (in->TakeTag(field.tag));
    Close(field.is_map ? '}' : ']');
    return true;
  }

  /// Serialized entries have both fields, in this order.
  bool WriteEntry(std::string_view wire, const JsonType& type) {
    WireReader in(wire);
    if (type.key().kind != FieldKind::kString || !in.TakeTag(type.key().tag)) return false;
    if (!AppendJsonString(in.Bytes(), &out_)) return false;
    out_ += ':';
    if (style_.is_pretty) out_ += ' ';
    return in.TakeTag(type.value().tag) && WriteValue(&in, type.value()) && in.Tag() == 0;
  }

  bool WriteValue(WireReader* in, const JsonField& field) {
    switch (field.kind) {
      case FieldKind::kBool:
        out_ += in->Varint() != 0 ? "true" : "false";
        return true;
      case FieldKind::kInt32:
        WriteNumber(static_cast<std::int32_t>(in->Varint()));
        return true;
      case FieldKind::kUint32:
        WriteNumber(static_cast<std::uint32_t>(in->Varint()));
        return true;
      case FieldKind::kInt64:
        WriteQuoted(static_cast<std::int64_t>(in->Varint()));
        return true;
      case FieldKind::kUint64:
        WriteQuoted(in->Varint());
        return true;
      case FieldKind::kDouble: {
        const double value = in->Double();
        if (std::isfinite(value)) AppendJsonDouble(value, &out_);
        return std::isfinite(value);
      }
      case FieldKind::kEnum:
        WriteEnum(static_cast<std::int32_t>(in->Varint()), *field.values);
        return true;
      case FieldKind::kString:
        return AppendJsonString(in->Bytes(), &out_);
      case FieldKind::kBytes:
        AppendJsonBytes(in->Bytes(), &out_);
        return true;
      case FieldKind::kMessage:
        return WriteMessage(in->Bytes(), *field.type);
      case FieldKind::kOther:
        break;
    }
    return false;
  }

  bool WriteTime(WireReader* in, const JsonType& type) {
    SecondsAndNanos time;
    if (in->TakeTag(type.fields[0].tag)) time.seconds = static_cast<std::int64_t>(in->Varint());
    if (in->TakeTag(type.fields[1].tag)) time.nanos = static_cast<std::int32_t>(in->Varint());
    if (in->Tag() != 0 || !in->is_valid()) return false;
    return type.form == JsonType::Form::kTimestamp ? AppendJsonTimestamp(time, &out_)
                                                   : AppendJsonDuration(time, &out_);
  }

  void WriteEnum(std::int32_t number, const google::protobuf::EnumDescriptor& values) {
    const auto* const value = style_.has_enum_numbers ? nullptr : values.FindValueByNumber(number);
    if (value == nullptr) return WriteNumber(number);
    out_ += '"';
    out_ += value->name();
    out_ += '"';
  }

  template <typename Number>
  void WriteNumber(Number value) {
    const fmt::format_int text(value);
    out_.append(text.data(), text.size());
  }
  template <typename Number>
  void WriteQuoted(Number value) {
    out_ += '"';
    WriteNumber(value);
    out_ += '"';
  }

  void Open(char bracket) {
    out_ += bracket;
    ++depth_;
  }
  /// Begins a field or an element of the innermost object or list.
  void BeginItem() {
    if (out_.back() != '{' && out_.back() != '[') out_ += ',';
    BreakLine();
  }
  void Close(char bracket) {
    --depth_;
    if (out_.back() != '{' && out_.back() != '[') BreakLine();
    out_ += bracket;
  }
  void BreakLine() {
    if (!style_.is_pretty) return;
    out_ += '\n';
    out_.append(depth_, ' ');
  }

  const JsonStyle style_;
  std::string out_;
  std::size_t depth_ = 0;
};

}  // namespace

std::optional<std::string> MessageToJson(const google::protobuf::Message& message,
                                         const JsonStyle& style) {
  const JsonType* const type = FindJsonType(*message.GetDescriptor());
  if (type == nullptr || type->form != JsonType::Form::kObject) return std::nullopt;
  const std::string wire = message.SerializeAsString();
  Writer writer(style);
  writer.out().reserve(wire.size() * 2);
  if (!writer.WriteMessage(wire, *type)) return std::nullopt;
  if (style.is_pretty) writer.out() += '\n';
  return std::move(writer.out());
}

}  // namespace sluice::front
