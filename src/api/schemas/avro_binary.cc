// SPDX-License-Identifier: Apache-2.0
#include <bit>
#include <cmath>
#include <cstdint>
#include <cstring>
#include <limits>
#include <nlohmann/json.hpp>
#include <string>

#include "api/schemas/avro_types.h"
#include "api/schemas/message_schema.h"
#include "base/text.h"

namespace sluice::api {
namespace {

// Some values have no bytes (null, a record of nulls), so a short array could claim to have 2^62 of
// them. A message may have this many values, plus a number proportional to its length.
constexpr std::size_t kValuesFree = 1000;  // low, since a publish may have a thousand messages
constexpr std::size_t kValuesPerByte = 16;

// A record of values without bytes makes a long object of a short message.
constexpr std::size_t kNameBytesMax = std::size_t{64} << 20;

using Json = nlohmann::json;

/// Each byte as the character with its number, as in Avro's JSON encoding.
std::string CharactersOf(std::string_view bytes) {
  std::string text;
  text.reserve(bytes.size());
  for (const char byte : bytes) AppendUtf8(static_cast<std::uint8_t>(byte), &text);
  return text;
}

/// The functions return the value through `out`, unless it is null.
class BinaryWalk {
 public:
  BinaryWalk(const AvroTypes& types, std::string_view data)
      : types_(types), left_(data), values_left_(kValuesFree + data.size() * kValuesPerByte) {}

  Status Message(Json* out) {
    SLUICE_RETURN_IF_ERROR(Value(0, out));
    if (left_.empty()) return {};
    return path_.Error(fmt::format("{} bytes follow the message", left_.size()));
  }

 private:
  Status Value(std::size_t at, Json* out) {
    if (path_.depth() > kMessageDepthMax) {
      return path_.Error(fmt::format("values nest deeper than {}", kMessageDepthMax));
    }
    if (values_left_-- == 0) return path_.Error("it holds too many values that take no bytes");
    const AvroType& type = types_[at];
    switch (type.kind) {
      case AvroKind::kNull:
        return {};
      case AvroKind::kBoolean:
        return Boolean(out);
      case AvroKind::kInt:
        return Return(Number(std::numeric_limits<std::int32_t>::min(),
                             std::numeric_limits<std::int32_t>::max(), "an int"),
                      out);
      case AvroKind::kLong:
        return Return(Long("a long"), out);
      case AvroKind::kFloat:
        return Floating<float>(out);
      case AvroKind::kDouble:
        return Floating<double>(out);
      case AvroKind::kBytes:
        return ReturnBytes(Bytes(), out);
      case AvroKind::kString:
        return Return(String(), out);
      case AvroKind::kFixed:
        return ReturnBytes(Take(type.bytes), out);
      case AvroKind::kEnum:
        return Enum(type, out);
      case AvroKind::kUnion:
        return Union(type, out);
      case AvroKind::kRecord:
        return Record(type, out);
      case AvroKind::kArray:
      case AvroKind::kMap:
        return Blocks(type, out);
    }
    return Internal("no such Avro type");
  }

  template <typename T>
  static Status Return(const StatusOr<T>& value, Json* out) {
    if (value.ok() && out != nullptr) *out = *value;
    return value.status();
  }

  static Status ReturnBytes(const StatusOr<std::string_view>& bytes, Json* out) {
    if (bytes.ok() && out != nullptr) *out = CharactersOf(*bytes);
    return bytes.status();
  }

  template <typename T>
  Status Floating(Json* out) {
    SLUICE_ASSIGN_OR_RETURN(const std::string_view bytes, Take(sizeof(T)));
    static_assert(std::endian::native == std::endian::little);
    T value = 0;
    std::memcpy(&value, bytes.data(), sizeof(T));
    if (out != nullptr && std::isfinite(value)) *out = value;
    return {};
  }

  Status Enum(const AvroType& type, Json* out) {
    SLUICE_ASSIGN_OR_RETURN(
        const std::int64_t symbol,
        Number(0, static_cast<std::int64_t>(type.words.size()) - 1, "a symbol's position"));
    if (out != nullptr) *out = type.words[static_cast<std::size_t>(symbol)];
    return {};
  }

  Status Record(const AvroType& type, Json* out) {
    if (out != nullptr) *out = Json::object();
    for (std::size_t i = 0; i < type.parts.size(); ++i) {
      const AvroPath::Scope scope(&path_, "." + type.words[i]);
      Json* field = nullptr;
      if (out != nullptr) {
        SLUICE_ASSIGN_OR_RETURN(field, Member(type.words[i], out));
      }
      SLUICE_RETURN_IF_ERROR(Value(type.parts[i], field));
    }
    return {};
  }

  Status Union(const AvroType& type, Json* out) {
    SLUICE_ASSIGN_OR_RETURN(
        const std::int64_t branch,
        Number(0, static_cast<std::int64_t>(type.parts.size()) - 1, "a branch's position"));
    const AvroPath::Scope scope(&path_, "");
    return Value(type.parts[static_cast<std::size_t>(branch)], out);
  }

  /// A new member of an object. Of a repeated key of a map, the last value counts.
  StatusOr<Json*> Member(std::string_view name, Json* object) {
    if (name.size() > name_bytes_left_) {
      return path_.Error(fmt::format("its names have more than {} bytes", kNameBytesMax));
    }
    name_bytes_left_ -= name.size();
    Json& member = (*object)[std::string(name)];
    member = nullptr;
    return &member;
  }

  // Arrays and maps are sequences of blocks: a count and the items. After a negative count, the
  // size of the block in bytes follows. A count of zero ends the sequence.
  Status Blocks(const AvroType& type, Json* out) {
    if (out != nullptr) *out = type.kind == AvroKind::kMap ? Json::object() : Json::array();
    const AvroPath::Scope scope(&path_, "[]");
    while (true) {
      SLUICE_ASSIGN_OR_RETURN(std::int64_t count, Long("a block's count"));
      if (count == 0) return {};
      std::int64_t size = -1;
      if (count < 0) {
        if (count == std::numeric_limits<std::int64_t>::min()) return path_.Error("no such count");
        count = -count;
        SLUICE_ASSIGN_OR_RETURN(size, Number(0, static_cast<std::int64_t>(left_.size()),
                                             "a block's size within the message"));
      }
      const std::size_t before = left_.size();
      for (; count > 0; --count) SLUICE_RETURN_IF_ERROR(Item(type, out));
      if (size >= 0 && before - left_.size() != static_cast<std::size_t>(size)) {
        return path_.Error(
            fmt::format("a block of {} bytes says it has {}", before - left_.size(), size));
      }
    }
  }

  Status Item(const AvroType& type, Json* out) {
    Json* item = nullptr;
    if (type.kind == AvroKind::kMap) {
      SLUICE_ASSIGN_OR_RETURN(const std::string_view key, String());
      if (out != nullptr) {
        SLUICE_ASSIGN_OR_RETURN(item, Member(key, out));
      }
    } else if (out != nullptr) {
      item = &out->emplace_back(nullptr);
    }
    return Value(type.parts[0], item);
  }

  Status Boolean(Json* out) {
    SLUICE_ASSIGN_OR_RETURN(const std::string_view byte, Take(1));
    if (byte[0] != 0 && byte[0] != 1) return path_.Error("expected a boolean of 0 or 1");
    if (out != nullptr) *out = byte[0] == 1;
    return {};
  }

  StatusOr<std::string_view> String() {
    SLUICE_ASSIGN_OR_RETURN(const std::string_view text, Bytes());
    if (!IsUtf8(text)) return path_.Error("expected a string in UTF-8");
    return text;
  }

  StatusOr<std::string_view> Bytes() {
    SLUICE_ASSIGN_OR_RETURN(
        const std::int64_t size,
        Number(0, static_cast<std::int64_t>(left_.size()), "a length within the message"));
    return Take(static_cast<std::size_t>(size));
  }

  StatusOr<std::int64_t> Number(std::int64_t least, std::int64_t most, std::string_view what) {
    SLUICE_ASSIGN_OR_RETURN(const std::int64_t number, Long(what));
    if (number >= least && number <= most) return number;
    return path_.Error(
        fmt::format("expected {} from {} to {}, found {}", what, least, most, number));
  }

  // A zigzag-encoded varint.
  StatusOr<std::int64_t> Long(std::string_view what) {
    std::uint64_t bits = 0;
    for (int shift = 0; shift < 64; shift += 7) {
      SLUICE_ASSIGN_OR_RETURN(const std::string_view one, Take(1));
      const auto byte = static_cast<std::uint8_t>(one[0]);
      if (shift == 63 && byte > 1) break;
      bits |= static_cast<std::uint64_t>(byte & 0x7F) << shift;
      if (byte < 0x80) return static_cast<std::int64_t>((bits >> 1) ^ (~(bits & 1) + 1));
    }
    return path_.Error(fmt::format("expected {} of at most 64 bits", what));
  }

  StatusOr<std::string_view> Take(std::size_t bytes) {
    if (bytes > left_.size()) {
      return path_.Error(
          fmt::format("the message ends: {} bytes are left of {}", left_.size(), bytes));
    }
    const std::string_view taken = left_.substr(0, bytes);
    left_.remove_prefix(bytes);
    return taken;
  }

  const AvroTypes& types_;
  std::string_view left_;
  std::size_t values_left_;
  std::size_t name_bytes_left_ = kNameBytesMax;
  AvroPath path_;
};

}  // namespace

Status ValidateAvroBinary(const AvroTypes& types, std::string_view data) {
  return BinaryWalk(types, data).Message(nullptr);
}

StatusOr<Json> ReadAvroBinary(const AvroTypes& types, std::string_view data) {
  Json value;
  SLUICE_RETURN_IF_ERROR(BinaryWalk(types, data).Message(&value));
  return value;
}

}  // namespace sluice::api
