// SPDX-License-Identifier: Apache-2.0
#include "front/json/json_reader.h"

#include <simdjson.h>

#include <algorithm>
#include <bit>
#include <cstdint>
#include <utility>
#include <vector>

#include "base/text.h"
#include "base/text_encoding.h"
#include "front/json/json_strings.h"
#include "front/json/json_times.h"

namespace sluice::front {
namespace {

using simdjson::dom::element;
using simdjson::dom::element_type;
using FieldKind = JsonField::Kind;

// A parser keeps its memory for the next text, if that is not longer than this.
constexpr std::size_t kKeptParserBytes = std::size_t{64} << 10;
// Integers up to this one are exact as double.
constexpr std::int64_t kExactMax = std::int64_t{1} << 53;

/// All functions return false for what is left to protobuf.
class Reader {
 public:
  explicit Reader(int fields_max) : fields_left_(fields_max) {}

  bool ReadObject(const element& json, const JsonType& type) {
    simdjson::dom::object object;
    if (type.form != JsonType::Form::kObject || json.get(object) != simdjson::SUCCESS) return false;
    std::uint64_t taken = 0;
    for (const auto& [name, value] : object) {
      const JsonField* const field = type.Find(name);
      if (field == nullptr || field->kind == FieldKind::kOther) return false;
      if (value.is_null()) continue;
      const std::uint64_t slot = std::uint64_t{1} << field->slot;
      if ((taken & slot) != 0) return false;
      taken |= slot;
      if (!ReadField(value, *field)) return false;
    }
    return true;
  }

  [[nodiscard]] bool has_too_many_fields() const { return fields_left_ < 0; }
  std::string& out() { return out_; }

 private:
  // A length precedes its message, but is known later. It gets this many bytes, which are more than
  // the shortest form has; parsers accept that.
  static constexpr std::size_t kLengthBytes = 4;
  static_assert(8 * kJsonReaderBytesMax < std::size_t{1} << (7 * kLengthBytes));

  bool ReadField(const element& json, const JsonField& field) {
    if (field.is_map) return ReadMap(json, field);
    if (!field.is_repeated) return ReadValue(json, field);
    simdjson::dom::array array;
    if (json.get(array) != simdjson::SUCCESS) return false;
    return std::all_of(array.begin(), array.end(),
                       [&](const element& each) { return ReadValue(each, field); });
  }

  bool ReadMap(const element& json, const JsonField& field) {
    simdjson::dom::object object;
    if (json.get(object) != simdjson::SUCCESS || field.type->key().kind != FieldKind::kString) {
      return false;
    }
    std::vector<std::string_view> keys;
    for (const auto& [key, value] : object) {
      if (key.empty()) return false;
      keys.push_back(key);
      PutTag(field);
      const std::size_t length = BeginMessage();
      PutTag(field.type->key());
      PutBytes(key);
      if (!ReadValue(value, field.type->value())) return false;
      EndMessage(length);
    }
    std::sort(keys.begin(), keys.end());
    return std::adjacent_find(keys.begin(), keys.end()) == keys.end();
  }

  bool ReadValue(const element& json, const JsonField& field) {
    PutTag(field);
    switch (field.kind) {
      case FieldKind::kBool: {
        bool value = false;
        if (json.get(value) != simdjson::SUCCESS) return false;
        out_ += value ? '\1' : '\0';
        return true;
      }
      case FieldKind::kInt32:
        return ReadInteger<std::int32_t>(json);
      case FieldKind::kInt64:
        return ReadInteger<std::int64_t>(json);
      case FieldKind::kUint32:
        return ReadInteger<std::uint32_t>(json);
      case FieldKind::kUint64:
        return ReadInteger<std::uint64_t>(json);
      case FieldKind::kDouble:
        return ReadDouble(json);
      case FieldKind::kEnum:
        return ReadEnum(json, *field.values);
      case FieldKind::kString:
      case FieldKind::kBytes:
        return ReadText(json, field.kind == FieldKind::kBytes);
      case FieldKind::kMessage:
        return ReadMessage(json, *field.type);
      case FieldKind::kOther:
        break;
    }
    return false;
  }

  bool ReadMessage(const element& json, const JsonType& type) {
    const std::size_t length = BeginMessage();
    if (type.form == JsonType::Form::kObject) {
      if (!ReadObject(json, type)) return false;
    } else {
      std::string_view text;
      if (json.get(text) != simdjson::SUCCESS) return false;
      const auto time = type.form == JsonType::Form::kTimestamp ? ParseJsonTimestamp(text)
                                                                : ParseJsonDuration(text);
      if (!time) return false;
      PutTag(type.fields[0]);
      PutInteger(time->seconds);
      PutTag(type.fields[1]);
      PutInteger(time->nanos);
    }
    EndMessage(length);
    return true;
  }

  template <typename Integer>
  bool ReadInteger(const element& json) {
    std::optional<Integer> value;
    if (std::int64_t number = 0; json.type() == element_type::INT64) {
      if (json.get(number) == simdjson::SUCCESS && std::in_range<Integer>(number)) {
        value = static_cast<Integer>(number);
      }
    } else if (std::string_view text; json.get(text) == simdjson::SUCCESS) {
      value = ParseNumber<Integer>(text);
    }
    if (value) PutInteger(*value);
    return value.has_value();
  }

  bool ReadDouble(const element& json) {
    double value = 0;
    if (std::int64_t number = 0; json.type() == element_type::INT64) {
      if (json.get(number) != simdjson::SUCCESS || number > kExactMax || number < -kExactMax) {
        return false;
      }
      value = static_cast<double>(number);
    } else if (json.type() != element_type::DOUBLE || json.get(value) != simdjson::SUCCESS) {
      return false;
    }
    auto bits = std::bit_cast<std::uint64_t>(value);
    for (std::size_t i = 0; i < sizeof bits; ++i, bits >>= 8) out_ += static_cast<char>(bits);
    return true;
  }

  bool ReadEnum(const element& json, const google::protobuf::EnumDescriptor& values) {
    std::string_view name;
    if (json.get(name) != simdjson::SUCCESS) return ReadInteger<std::int32_t>(json);
    const auto* const value = values.FindValueByName(std::string(name));
    if (value != nullptr) PutInteger(value->number());
    return value != nullptr;
  }

  bool ReadText(const element& json, bool is_base64) {
    std::string_view text;
    if (json.get(text) != simdjson::SUCCESS) return false;
    if (!is_base64) {
      PutBytes(text);
      return true;
    }
    const std::size_t length = BeginMessage();
    if (!AppendFromBase64(text, &out_)) return false;
    EndMessage(length);
    return true;
  }

  void PutTag(const JsonField& field) {
    --fields_left_;
    PutVarint(field.tag);
  }
  void PutVarint(std::uint64_t value) {
    for (; value >= 0x80; value >>= 7) out_ += static_cast<char>(value | 0x80U);
    out_ += static_cast<char>(value);
  }
  /// Negative numbers have 64 bits on the wire.
  template <typename Integer>
  void PutInteger(Integer value) {
    PutVarint(static_cast<std::uint64_t>(value));
  }
  void PutBytes(std::string_view bytes) {
    PutVarint(bytes.size());
    out_ += bytes;
  }
  std::size_t BeginMessage() {
    out_.append(kLengthBytes, '\0');
    return out_.size();
  }
  void EndMessage(std::size_t begin) {
    std::size_t size = out_.size() - begin;
    for (std::size_t i = kLengthBytes; i > 0; --i, size >>= 7) {
      out_[begin - i] = static_cast<char>((size & 0x7FU) | (i == 1 ? 0U : 0x80U));
    }
  }

  std::string out_;
  int fields_left_;
};

}  // namespace

std::optional<std::string> JsonToWire(std::string_view json, const JsonType& type, int fields_max) {
  // Only some versions of simdjson skip a byte order mark.
  if (json.size() > kJsonReaderBytesMax || json.starts_with(kUtf8ByteOrderMark)) {
    return std::nullopt;
  }
  thread_local simdjson::dom::parser kept_parser;
  simdjson::dom::parser own_parser;
  simdjson::dom::parser& parser = json.size() > kKeptParserBytes ? own_parser : kept_parser;
  element root;
  if (parser.parse(json.data(), json.size()).get(root) != simdjson::SUCCESS) return std::nullopt;
  Reader reader(fields_max);
  reader.out().reserve(json.size());
  if (!reader.ReadObject(root, type) || reader.has_too_many_fields()) return std::nullopt;
  return std::move(reader.out());
}

}  // namespace sluice::front
