// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/mapping/json_text.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_split.h>
#include <simdjson.h>

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <utility>
#include <vector>

#include "base/json_codec.h"
#include "base/text.h"
#include "sluice/status.h"

namespace sluice::sink_runner {
namespace {

using Json = nlohmann::json;

constexpr std::size_t kEscapeLength = 6;  // of \uXXXX

/// Returns the surrogate that the escape at the start of `text` stands for, or zero.
char32_t SurrogateAt(std::string_view text) {
  if (!text.starts_with("\\u") || text.size() < kEscapeLength) return 0;
  std::uint16_t code = 0;
  std::from_chars(text.data() + 2, text.data() + kEscapeLength, code, 16);
  return code >= 0xD800 && code <= 0xDFFF ? code : 0;
}

/// Decodes a string with its quotes. The library refuses a surrogate without its partner, so it
/// gets only the parts between those.
std::optional<std::string> DecodeString(std::string_view token) {
  std::string value;
  std::string part = "\"";
  const auto decode_part = [&] {
    const Json decoded =
        Json::parse(std::exchange(part, "\""), nullptr, /*allow_exceptions=*/false);
    if (decoded.is_string()) value += decoded.get_ref<const std::string&>();
    return decoded.is_string();
  };
  for (std::string_view rest = token.substr(1); !rest.empty();) {
    const char32_t first = SurrogateAt(rest);
    std::size_t length = rest.front() == '\\' ? std::min<std::size_t>(2, rest.size()) : 1;
    if (first != 0 && first < 0xDC00 && SurrogateAt(rest.substr(kEscapeLength)) >= 0xDC00) {
      length = 2 * kEscapeLength;
    } else if (first != 0) {
      part += '"';
      if (!decode_part()) return std::nullopt;
      AppendUtf8(first, &value);
      rest.remove_prefix(kEscapeLength);
      continue;
    }
    part += rest.substr(0, length);
    rest.remove_prefix(length);
  }
  return decode_part() ? std::optional(value) : std::nullopt;
}

/// The library refuses two things that the grammar allows: half of a surrogate pair, which
/// JavaScript writes for an emoji that was cut, and numbers beyond the range of a double. This is a
/// text with the same grammar and without either, and the values that were taken out of it.
struct Skeleton {
  std::string text;
  std::vector<std::string> values;  // of all strings, and the digits of all numbers, in their order
};

std::optional<Skeleton> SkeletonOf(std::string_view rest) {
  Skeleton skeleton;
  for (std::size_t length = 0; !rest.empty(); rest.remove_prefix(std::min(length, rest.size()))) {
    length = 1;
    if (rest.front() == '"') {
      while (length < rest.size() && rest[length] != '"') length += rest[length] == '\\' ? 2 : 1;
      std::optional<std::string> value = DecodeString(rest.substr(0, ++length));
      if (!value) return std::nullopt;
      skeleton.values.push_back(*std::move(value));
      skeleton.text += "\"\"";
    } else if (rest.front() == '-' ||
               absl::ascii_isdigit(static_cast<unsigned char>(rest.front()))) {
      length = rest.find_first_not_of("0123456789+-.eE");
      int digits = 0;  // in a row; two are enough to show a leading zero
      for (const char c : skeleton.values.emplace_back(rest.substr(0, length))) {
        digits = absl::ascii_isdigit(static_cast<unsigned char>(c)) ? digits + 1 : 0;
        if (digits <= 2) skeleton.text += c;
      }
    } else {
      skeleton.text += rest.front();
    }
  }
  return skeleton;
}

/// Builds a value from the parser's events. Unlike the library's own builder, it limits the depth
/// and keeps the digits of fractions and large numbers, as a binary value.
class DomBuilder {
 public:
  /// `values` is set if the events are those of a Skeleton.
  DomBuilder(Json* root, std::vector<std::string>* names, const std::vector<std::string>* values)
      : names_(names), values_(values), member_(root) {}

  bool null() { return Add(nullptr); }
  bool boolean(bool value) { return Add(value); }
  bool number_integer(std::int64_t value) {
    return values_ != nullptr ? AddDigits({}) : Add(value);
  }
  bool number_unsigned(std::uint64_t value) {
    return values_ != nullptr ? AddDigits({}) : Add(value);
  }
  bool number_float(double /*value*/, const std::string& digits) { return AddDigits(digits); }
  bool string(const std::string& value) { return Add(Original(value)); }
  bool key(const std::string& given) {
    const std::string& name = Original(given);
    if (names_ != nullptr && open_.size() == 1) names_->push_back(name);
    member_ = &(*open_.back())[name];
    return true;
  }
  bool start_object(std::size_t /*count*/) { return Open(Json::object()); }
  bool start_array(std::size_t /*count*/) { return Open(Json::array()); }
  bool end_object() { return Close(); }
  bool end_array() { return Close(); }
  static bool binary(const Json::binary_t& /*value*/) { return false; }  // JSON text has none
  static bool parse_error(std::size_t /*position*/, const std::string& /*token*/,
                          const Json::exception& /*error*/) {
    return false;
  }

 private:
  const std::string& Original(const std::string& given) {
    return values_ == nullptr ? given : values_->at(next_value_++);
  }
  bool AddDigits(const std::string& given) {
    const std::string& digits = Original(given);
    return Add(Json::binary(std::vector<std::uint8_t>(digits.begin(), digits.end())));
  }
  Json& NextValue() {
    return !open_.empty() && open_.back()->is_array() ? open_.back()->emplace_back() : *member_;
  }
  bool Add(Json value) {
    NextValue() = std::move(value);
    return true;
  }
  bool Open(Json container) {
    open_.push_back(&(NextValue() = std::move(container)));
    return open_.size() <= kJsonDepthMax;
  }
  bool Close() {
    open_.pop_back();
    return true;
  }

  std::vector<std::string>* const names_;
  const std::vector<std::string>* const values_;
  std::size_t next_value_ = 0;
  Json* member_;             // the root, then the value of the last key
  std::vector<Json*> open_;  // unfinished arrays and objects, outermost first
};

/// Returns the position of the first surrogate in the bytes of a string, or npos.
std::size_t FindSurrogate(std::string_view text) {
  std::size_t at = text.find('\xED');
  const auto is_surrogate = [&] {
    return at + 2 < text.size() && (text[at + 1] & 0xE0) == 0xA0 && (text[at + 2] & 0xC0) == 0x80;
  };
  while (at != std::string_view::npos && !is_surrogate()) at = text.find('\xED', at + 1);
  return at;
}

void AppendStringWithSurrogates(std::string_view text, std::string* out) {
  *out += '"';
  while (true) {
    const std::size_t at = FindSurrogate(text);
    const std::string quoted = SerializeJsonLossy(Json(text.substr(0, at)));
    out->append(quoted, 1, quoted.size() - 2);
    if (at == std::string_view::npos) break;
    *out += fmt::format("\\u{:x}", 0xD000 | (text[at + 1] & 0x3F) << 6 | (text[at + 2] & 0x3F));
    text.remove_prefix(at + 3);
  }
  *out += '"';
}

void AppendJson(const Json& value, std::string* out) {
  const char* separator = "";
  if (value.is_object()) {
    *out += '{';
    for (const auto& [name, field] : value.items()) {
      *out += std::exchange(separator, ",");
      AppendJson(name, out);
      *out += ':';
      AppendJson(field, out);
    }
    *out += '}';
  } else if (value.is_array()) {
    *out += '[';
    for (const Json& element : value) {
      *out += std::exchange(separator, ",");
      AppendJson(element, out);
    }
    *out += ']';
  } else if (value.is_binary()) {
    out->append(value.get_binary().begin(), value.get_binary().end());
  } else if (value.is_string() && HasHalfCharacter(value.get_ref<const std::string&>())) {
    AppendStringWithSurrogates(value.get_ref<const std::string&>(), out);
  } else {
    *out += SerializeJsonLossy(value);
  }
}

struct SyntaxChecker {
  SyntaxChecker() {
    const auto error = parser.allocate(kBytesFirst, kJsonDepthMax);
    SLUICE_CHECK(error == simdjson::SUCCESS, "there is memory for a parser");
  }
  static constexpr std::size_t kBytesFirst = std::size_t{64} << 10;
  simdjson::dom::parser parser;  // reuses its memory
};

}  // namespace

std::optional<Json> ParseJson(const std::string& text, std::vector<std::string>* names) {
  // The parser would treat a zero byte as the end of the text.
  if (text.find('\0') != std::string::npos) return std::nullopt;
  Json value;
  DomBuilder builder(&value, names, nullptr);
  if (Json::sax_parse(text, &builder)) return value;
  const std::optional<Skeleton> skeleton = SkeletonOf(text);
  if (!skeleton) return std::nullopt;
  if (names != nullptr) names->clear();
  DomBuilder restorer(&value, names, &skeleton->values);
  if (!Json::sax_parse(skeleton->text, &restorer)) return std::nullopt;
  return value;
}

bool HasHalfCharacter(std::string_view text) {
  return FindSurrogate(text) != std::string_view::npos;
}

Status HalfCharacterIn(std::string_view field) {
  return InvalidArgument(
      "the record's field \"{}\" has half of a character, such as an emoji that was cut, which "
      "only JSON can express",
      field);
}

std::string DumpJson(const Json& value) {
  std::string text;
  AppendJson(value, &text);
  return text;
}

bool IsJson(const std::string& text) {
  thread_local SyntaxChecker checker;
  if (checker.parser.parse(text).error() == simdjson::SUCCESS) return true;
  // simdjson refuses some valid JSON, such as integers above 64 bits.
  return ParseJson(text).has_value();
}

bool IsJsonOrJsonLines(const std::string& text) {
  const std::vector<std::string> lines = absl::StrSplit(text, '\n', absl::SkipWhitespace());
  return IsJson(text) || (!lines.empty() && std::ranges::all_of(lines, IsJson));
}

}  // namespace sluice::sink_runner
