// SPDX-License-Identifier: Apache-2.0
#include "base/json_codec.h"

#include <nlohmann/json.hpp>

#include "base/nesting.h"

namespace sluice {

template <typename Json>
Json ParseBoundedJson(std::string_view text) {
  if (!CheckJsonNesting("the text", text).ok()) return Json(Json::value_t::discarded);
  return ParseUnboundedJson<Json>(text);
}

template <typename Json>
Json ParseUnboundedJson(std::string_view text) {
  return Json::parse(text, nullptr, /*allow_exceptions=*/false);
}

template <typename Json>
std::string SerializeJson(const Json& value, int indent) {
  return value.dump(indent);
}

template <typename Json>
std::string SerializeJsonLossy(const Json& value, int indent) {
  return value.dump(indent, ' ', false, Json::error_handler_t::replace);
}

template nlohmann::json ParseBoundedJson(std::string_view);
template nlohmann::json ParseUnboundedJson(std::string_view);
template std::string SerializeJson(const nlohmann::json&, int);
template std::string SerializeJsonLossy(const nlohmann::json&, int);

template nlohmann::ordered_json ParseBoundedJson(std::string_view);
template nlohmann::ordered_json ParseUnboundedJson(std::string_view);
template std::string SerializeJson(const nlohmann::ordered_json&, int);
template std::string SerializeJsonLossy(const nlohmann::ordered_json&, int);

}  // namespace sluice
