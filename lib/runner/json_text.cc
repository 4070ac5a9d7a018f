// SPDX-License-Identifier: Apache-2.0
#include "runner/json_text.h"

#include <simdjson.h>

#include <cstdint>
#include <utility>
#include <vector>

#include "sluice/status.h"

namespace sluice::runner {
namespace {

using Json = nlohmann::json;

class DomBuilder : public nlohmann::detail::json_sax_dom_parser<Json> {
 public:
  using Base = nlohmann::detail::json_sax_dom_parser<Json>;
  explicit DomBuilder(Json* value) : Base(*value, /*allow_exceptions=*/false) {}

  bool number_float(double /*value*/, const std::string& digits) {
    Json::binary_t text(std::vector<std::uint8_t>(digits.begin(), digits.end()));
    return Base::binary(text);
  }
  bool start_object(std::size_t count) { return Enter() && Base::start_object(count); }
  bool start_array(std::size_t count) { return Enter() && Base::start_array(count); }
  bool end_object() { return Leave() && Base::end_object(); }
  bool end_array() { return Leave() && Base::end_array(); }

 private:
  bool Enter() { return ++depth_ <= kJsonDepthMax; }
  bool Leave() {
    --depth_;
    return true;
  }
  std::size_t depth_ = 0;
};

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
  } else {
    *out += value.dump(-1, ' ', false, Json::error_handler_t::replace);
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

std::optional<Json> ParseJson(const std::string& text) {
  // The parser would treat a zero byte as the end of the text.
  if (text.find('\0') != std::string::npos) return std::nullopt;
  Json value;
  DomBuilder builder(&value);
  if (!Json::sax_parse(text, &builder) || builder.is_errored()) return std::nullopt;
  return value;
}

std::string DumpJson(const Json& value) {
  std::string text;
  AppendJson(value, &text);
  return text;
}

bool IsJson(const std::string& text) {
  thread_local SyntaxChecker checker;
  if (checker.parser.parse(text).error() == simdjson::SUCCESS) return true;
  // simdjson refuses integers above 64 bits, which are valid JSON.
  return ParseJson(text).has_value();
}

}  // namespace sluice::runner
