// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/mapping/not_json.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/text.h"
#include "sink_runner/options/blank.h"
#include "sink_runner/sources/framing.h"

namespace sluice::sink_runner {
namespace {

using Json = nlohmann::json;

/// Records only the position of the syntax error.
class Stop : public nlohmann::json_sax<Json> {
 public:
  bool null() override { return true; }
  bool boolean(bool /*value*/) override { return true; }
  bool number_integer(number_integer_t /*value*/) override { return true; }
  bool number_unsigned(number_unsigned_t /*value*/) override { return true; }
  bool number_float(number_float_t /*value*/, const string_t& /*text*/) override { return true; }
  bool string(string_t& /*value*/) override { return true; }
  bool binary(binary_t& /*value*/) override { return true; }
  bool start_object(std::size_t /*count*/) override { return true; }
  bool key(string_t& /*value*/) override { return true; }
  bool end_object() override { return true; }
  bool start_array(std::size_t /*count*/) override { return true; }
  bool end_array() override { return true; }
  bool parse_error(std::size_t position, const std::string& /*token*/,
                   const nlohmann::detail::exception& /*error*/) override {
    at = position;
    return false;
  }

  std::size_t at = 0;
};

}  // namespace

NotJsonReason WhyNotJson(std::string_view text) {
  constexpr std::string_view kOnePerLine = "jq -c .";
  if (text.find('\0') != std::string_view::npos) {
    return {.cause = "it contains NUL bytes, so it may be binary data",
            .command = "tr -d '\\000' <",
            .cause_in_file = " or damaged by a crash"};
  }
  if (!IsUtf8(text)) {
    return {"it is not UTF-8, so it may be binary data, or in a code page such as Latin-1",
            "iconv -f WINDOWS-1252 -t UTF-8"};
  }
  if (std::ranges::any_of(text, [](char c) {
        return static_cast<unsigned char>(c) < ' ' && kBlank.find(c) == std::string_view::npos;
      })) {
    return {"it contains control characters, so it may be binary data", ""};
  }
  const std::size_t begin = text.find_first_not_of(kBlank);
  if (begin == std::string_view::npos) return {"it is empty", ""};
  text.remove_prefix(begin);
  if (text.front() == '#' || text.starts_with("//")) return {"it is a comment", ""};
  if (text.front() == '{') {
    const std::size_t end = ValueScanner().FindEnd(text, 0);
    if (end == std::string_view::npos)
      return {"its object does not end with the line", kOnePerLine};
    if (text.find_first_not_of(kBlank, end) != std::string_view::npos) {
      return {"there is more text after its object", kOnePerLine};
    }
  } else if (text.find_first_of(",;\t") != std::string_view::npos) {
    return {"it looks like CSV", "", true};
  }
  Stop stop;
  Json::sax_parse(text, &stop);
  return {fmt::format("syntax error at character {}", begin + stop.at), ""};
}

}  // namespace sluice::sink_runner
