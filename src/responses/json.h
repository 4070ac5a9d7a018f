// SPDX-License-Identifier: Apache-2.0
#pragma once

// Converts responses to and from JSON, and requests to JSON.
//
// Pure functions; any thread. They throw no exceptions of the JSON library.

#include <cstdint>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "sluice/status.h"

namespace sluice::responses {

template <typename T>
concept Response = requires(T response) { response.unknown_fields; };

/// Removes the first name from a list such as "a, b". A trailing underscore is not part of a name.
inline std::string_view TakeFieldName(std::string_view* names) {
  std::string_view name = names->substr(0, names->find(','));
  names->remove_prefix(std::min(names->size(), names->find_first_not_of(", ", name.size())));
  if (name.ends_with('_')) name.remove_suffix(1);
  return name;
}

namespace detail {

using Json = nlohmann::json;

template <typename T>
concept Optional = std::is_same_v<T, std::optional<typename T::value_type>>;
template <typename T>
concept List = std::is_same_v<T, std::vector<typename T::value_type>>;
template <typename T>
concept Map = std::is_same_v<T, std::map<std::string, typename T::mapped_type>>;
template <typename T>
concept Unchecked = requires(T field) { field.json.is_discarded(); };

template <typename T>
void Write(const T& value, Json* json);

template <typename T>
void WriteField(const T& field, std::string_view* names, Json* object) {
  std::string name(TakeFieldName(names));
  if constexpr (Optional<T>) {
    if (!field) return;
  } else if constexpr (Unchecked<T>) {
    if (!field.is_set()) return;
  }
  Write(field, &(*object)[std::move(name)]);
}

template <typename T>
void Write(const T& value, Json* json) {
  if constexpr (Response<T>) {
    *json = value.unknown_fields ? *value.unknown_fields : Json::object();
    value.VisitFields([json](std::string_view names, const auto&... fields) {
      (WriteField(fields, &names, json), ...);
    });
  } else if constexpr (Optional<T>) {
    if (value) Write(*value, json);
  } else if constexpr (List<T>) {
    *json = Json::array();
    for (const auto& element : value) Write(element, &json->emplace_back());
  } else if constexpr (Map<T>) {
    *json = Json::object();
    for (const auto& [key, element] : value) Write(element, &(*json)[key]);
  } else if constexpr (Unchecked<T>) {
    *json = value.json;
  } else {
    *json = value;
  }
}

template <typename T>
bool HasType(const Json& json) {
  if (Response<T> || Map<T>) return json.is_object();
  if (List<T>) return json.is_array();
  if (std::is_same_v<T, std::string>) return json.is_string();
  if (std::is_same_v<T, bool>) return json.is_boolean();
  if (std::is_unsigned_v<T>) return json.is_number_unsigned();
  return std::is_integral_v<T> ? json.is_number_integer() : json.is_number();
}

/// Consumes `json`. On failure, `path` names the field that is missing or has another type.
template <typename T>
bool Read(Json& json, T* value, std::string* path);

template <typename T>
bool ReadField(Json& object, std::string_view* names, T* field, std::string* path) {
  const std::string name(TakeFieldName(names));
  const bool is_valid = Read(object[name], field, path);
  if (!is_valid) path->insert(0, path->empty() ? name : name + ".");
  object.erase(name);
  return is_valid;
}

template <typename T>
bool Read(Json& json, T* value, std::string* path) {
  if constexpr (Optional<T>) {
    return json.is_null() || Read(json, &value->emplace(), path);
  } else {
    if (!HasType<T>(json)) return false;
    bool is_valid = true;
    if constexpr (Response<T>) {
      value->VisitFields([&](std::string_view names, auto&... fields) {
        is_valid = (ReadField(json, &names, &fields, path) && ...);
      });
      if (!json.empty()) value->unknown_fields = std::make_shared<const Json>(std::move(json));
    } else if constexpr (List<T>) {
      for (Json& element : json) is_valid = is_valid && Read(element, &value->emplace_back(), path);
    } else if constexpr (Map<T>) {
      for (auto& [key, element] : json.get_ref<Json::object_t&>())
        is_valid = is_valid && Read(element, &(*value)[key], path);
    } else {
      json.get_to(*value);
    }
    return is_valid;
  }
}

}  // namespace detail

/// `value` is a request, a response or a list of responses. Unset fields are left out.
template <typename T>
[[nodiscard]] nlohmann::json ToJson(const T& value) {
  nlohmann::json json;
  detail::Write(value, &json);
  return json;
}

/// Errors: INTERNAL, naming the first required field that is missing or has another type.
template <Response T>
StatusOr<T> FromJson(nlohmann::json json) {
  if (!json.is_object()) return Internal("its response is not a JSON object");
  T response;
  std::string path;
  if (detail::Read(json, &response, &path)) return response;
  return Internal("its response has no valid field \"{}\"", path);
}

}  // namespace sluice::responses
