// SPDX-License-Identifier: Apache-2.0
#include "json_fields.h"

#include <utility>

#include "net/client/http_url.h"

namespace sluice::gcp {

using nlohmann::json;

const json* JsonFields::Find(const char* name) const {
  const auto found = object_.find(name);
  return found == object_.end() || found->is_null() ? nullptr : &*found;
}

void JsonFields::Fail(Status error) {
  if (status_.ok()) status_ = std::move(error);
}

std::string JsonFields::Text(const char* name) {
  std::string text = OptionalText(name);
  if (text.empty()) Fail(InvalidArgument("the field {} is missing", name));
  return text;
}

std::string JsonFields::OptionalText(const char* name) {
  const json* const value = Find(name);
  if (value == nullptr) return {};
  if (value->is_string()) return value->get<std::string>();
  Fail(InvalidArgument("the field {} is not a string", name));
  return {};
}

std::string JsonFields::SecretUrl(const char* name) {
  std::string text = Text(name);
  if (text.empty()) return text;
  const StatusOr<net::HttpUrl> url = net::HttpUrl::Parse(text);
  if (!url.ok()) {
    Fail(InvalidArgument("the field {}: {}", name, Message(url.status())));
  } else if (!url->is_tls && !url->IsLoopback()) {
    Fail(InvalidArgument("the field {} must be an https URL, since secrets are sent there", name));
  }
  return text;
}

std::vector<std::string> JsonFields::OptionalTexts(const char* name) {
  std::vector<std::string> texts;
  const json* const list = Find(name);
  if (list == nullptr) return texts;
  if (!list->is_array()) Fail(InvalidArgument("the field {} is not an array", name));
  for (const json& item : *list) {
    if (item.is_string()) {
      texts.push_back(item.get<std::string>());
    } else {
      Fail(InvalidArgument("the field {} has an element that is not a string", name));
    }
  }
  return texts;
}

std::int64_t JsonFields::OptionalNumber(const char* name, std::int64_t otherwise, std::int64_t min,
                                        std::int64_t max) {
  const json* const value = Find(name);
  if (value == nullptr) return otherwise;
  const std::int64_t number = value->is_number_integer() ? value->get<std::int64_t>() : min - 1;
  if (number >= min && number <= max) return number;
  Fail(InvalidArgument("the field {} is not an integer from {} to {}", name, min, max));
  return otherwise;
}

bool JsonFields::Flag(const char* name) {
  const json* const value = Find(name);
  if (value != nullptr && value->is_boolean()) return value->get<bool>();
  Fail(InvalidArgument("the field {} is neither true nor false", name));
  return false;
}

json JsonFields::OptionalObject(const char* name) {
  const json* const value = Find(name);
  if (value == nullptr) return json::object();
  if (value->is_object()) return *value;
  Fail(InvalidArgument("the field {} is not an object", name));
  return json::object();
}

}  // namespace sluice::gcp
