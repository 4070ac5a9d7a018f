// SPDX-License-Identifier: Apache-2.0
#include "sink_runner/mapping/form_body.h"

#include <utility>
#include <vector>

#include "base/text.h"
#include "sink_runner/mapping/json_text.h"

namespace sluice::sink_runner {
namespace {

using Json = nlohmann::json;

void AppendEncoded(std::string_view text, std::string* out) {
  while (true) {
    const std::size_t space = text.find(' ');
    AppendPercentEncoded(text.substr(0, space), "-.*_", out);
    if (space == std::string_view::npos) return;
    out->push_back('+');
    text.remove_prefix(space + 1);
  }
}

void AppendPair(std::string_view name, std::string_view value, std::string* out) {
  if (!out->empty()) out->push_back('&');
  AppendEncoded(name, out);
  out->push_back('=');
  AppendEncoded(value, out);
}

/// A number is written as the record spells it.
Status AppendMember(std::string_view name, const Json& value, std::string* out) {
  if (value.is_structured()) {
    return InvalidArgument(
        "form-urlencoded accepts only strings, numbers, booleans and arrays of these, but the "
        "field \"{}\" has an object or a nested array",
        name);
  }
  if (HasHalfCharacter(name)) return InvalidArgument("the name of a field has half of a character");
  if (value.is_string()) {
    if (HasHalfCharacter(value.get_ref<const std::string&>())) return HalfCharacterIn(name);
    AppendPair(name, value.get_ref<const std::string&>(), out);
  } else {
    AppendPair(name, DumpJson(value), out);
  }
  return {};
}

}  // namespace

StatusOr<std::string> FormBody(std::string_view text) {
  // Preserves the order of the fields and duplicate names, which a parsed object does not.
  std::vector<std::string> names;
  Json record = ParseJson(std::string(text), &names).value_or(Json());
  if (!record.is_object()) return InvalidArgument("the record is not a JSON object");
  std::string out;
  for (const std::string& name : names) {
    // The last value of a duplicate field replaces the first one in its position.
    const Json value = std::exchange(record[name], nullptr);
    if (value.is_null()) continue;
    if (!value.is_array()) {
      SLUICE_RETURN_IF_ERROR(AppendMember(name, value, &out));
      continue;
    }
    for (std::size_t i = 0; i < value.size(); ++i) {
      if (value[i].is_null()) {
        return InvalidArgument("element {} of the field \"{}\" is null", i, name);
      }
      SLUICE_RETURN_IF_ERROR(AppendMember(name, value[i], &out));
    }
  }
  return out;
}

}  // namespace sluice::sink_runner
