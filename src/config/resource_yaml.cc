// SPDX-License-Identifier: Apache-2.0
#include "config/resource_yaml.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_replace.h>
#include <google/protobuf/descriptor.h>

#include <algorithm>
#include <set>
#include <string_view>
#include <vector>

#include "base/text.h"
#include "base/value_text.h"
#include "config/key_text.h"
#include "front/json/message_json.h"

namespace sluice::config {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using Json = nlohmann::json;

constexpr std::int64_t kValuesMax = 100'000;

const FieldDescriptor* FindField(const Descriptor& type, const std::string& key) {
  const FieldDescriptor* field = type.FindFieldByName(key);
  return field != nullptr ? field : type.FindFieldByCamelcaseName(key);
}

/// Suggests fields of the message and of its submessages.
std::string SuggestionFor(const Descriptor& type, const std::string& key) {
  std::vector<std::string> names;
  for (int i = 0; i < type.field_count(); ++i) {
    const FieldDescriptor& field = *type.field(i);
    names.emplace_back(field.json_name());
    const bool has_fields = field.type() == FieldDescriptor::TYPE_MESSAGE && !field.is_repeated() &&
                            field.message_type()->file()->package() == type.file()->package();
    for (int j = 0; has_fields && j < field.message_type()->field_count(); ++j) {
      names.push_back(
          fmt::format("{}.{}", field.json_name(), field.message_type()->field(j)->json_name()));
    }
  }
  const std::string_view nearest = NearestKey(key, {names.begin(), names.end()});
  return nearest.empty() ? "" : fmt::format("; did you mean {}?", nearest);
}

bool IsReadableText(std::string_view bytes) {
  const auto is_control = [](unsigned char c) {
    return absl::ascii_iscntrl(c) && c != '\t' && c != '\n' && c != '\r';
  };
  return IsUtf8(bytes) && std::ranges::none_of(bytes, is_control);
}

/// Returns the base64 of a field of bytes, without white space. Many plain words are valid base64,
/// so without the tag !!binary, the value must be exactly what an encoder makes of some text.
StatusOr<std::string> ReadBase64(const YAML::Node& node) {
  constexpr std::size_t kShownBytesMax = 150;
  const std::string& text = node.Scalar();
  std::string encoded = text;
  std::erase_if(encoded, absl::ascii_isspace);
  const std::string standard = absl::StrReplaceAll(encoded, {{"-", "+"}, {"_", "/"}});
  std::string bytes;
  const bool is_base64 = absl::Base64Unescape(standard, &bytes);
  if (is_base64 && (node.Tag() == "tag:yaml.org,2002:binary" ||
                    (absl::Base64Escape(bytes) == standard && IsReadableText(bytes)))) {
    return encoded;
  }
  return InvalidArgument(
      "must be in base64; to send the text that you wrote, {}{}",
      text.size() > kShownBytesMax ? "encode it with `base64 -w0`"
                                   : "write " + absl::Base64Escape(text),
      is_base64 ? ". If the value is already base64, write the tag !!binary before it" : "");
}

}  // namespace

Json ResourceYaml::Read(const YAML::Node& node, const Descriptor& type, const std::string& path) {
  values_ = 0;
  return ReadObject(node, type, path);
}

/// Counts a value. False beyond the limit, which is reported once.
bool ResourceYaml::CountValue(const YAML::Node& node, const std::string& path) {
  if (values_ > kValuesMax) return false;
  ++values_;
  if (values_ <= kValuesMax) return true;
  report_(node.Mark(), fmt::format("{}: contains too many values", path.substr(0, path.find('.'))));
  return false;
}

Json ResourceYaml::ReadObject(const YAML::Node& node, const Descriptor& type,
                              const std::string& path) {
  Json object = Json::object();
  if (!CountValue(node, path)) return object;
  if (!node.IsMap()) {
    report_(node.Mark(), fmt::format("{}: must be a map of keys and values", path));
    return object;
  }
  std::set<const FieldDescriptor*> seen;
  for (const auto& pair : node) {
    if (!pair.first.IsScalar()) {
      report_(pair.first.Mark(),
              fmt::format("{}: a key must be a scalar (plain text), not a list or a map", path));
      continue;
    }
    const std::string& key = pair.first.Scalar();
    const FieldDescriptor* const field = FindField(type, key);
    const std::string inner = fmt::format("{}.{}", path, key);
    if (field == nullptr) {
      if (front::IsRestOnlyField(type, key)) continue;
      report_(pair.first.Mark(), fmt::format("{}: unknown key{}", inner, SuggestionFor(type, key)));
    } else if (!seen.insert(field).second) {
      report_(pair.first.Mark(), fmt::format("{}: given twice", inner));
    } else {
      object[field->json_name()] = ReadField(pair.second, *field, inner);
    }
  }
  return object;
}

Json ResourceYaml::ReadField(const YAML::Node& node, const Field& field, const std::string& path) {
  if (node.IsNull()) return nullptr;  // unset
  if (field.is_map()) return ReadMap(node, *field.message_type()->map_value(), path);
  if (!field.is_repeated()) return ReadOne(node, field, path);
  Json list = Json::array();
  if (!CountValue(node, path)) return list;
  if (!node.IsSequence()) {
    report_(node.Mark(), fmt::format("{}: must be a list", path));
    return list;
  }
  for (const auto& item : node) list.push_back(ReadOne(item, field, path));
  return list;
}

Json ResourceYaml::ReadMap(const YAML::Node& node, const Field& value, const std::string& path) {
  Json object = Json::object();
  if (!CountValue(node, path)) return object;
  if (!node.IsMap()) {
    report_(node.Mark(), fmt::format("{}: must be a map of keys and values", path));
    return object;
  }
  for (const auto& pair : node) {
    if (!pair.first.IsScalar()) {
      report_(pair.first.Mark(),
              fmt::format("{}: a key must be a scalar (plain text), not a list or a map", path));
      continue;
    }
    const std::string& key = pair.first.Scalar();
    const std::string inner = fmt::format("{}.{}", path, key);
    if (object.contains(key)) report_(pair.first.Mark(), fmt::format("{}: given twice", inner));
    object[key] = ReadOne(pair.second, value, inner);
  }
  return object;
}

Json ResourceYaml::ReadOne(const YAML::Node& node, const Field& field, const std::string& path) {
  if (node.IsNull()) return nullptr;
  const bool is_message = field.type() == Field::TYPE_MESSAGE;
  const bool is_text = !is_message || field.message_type()->file()->package() == "google.protobuf";
  if (!is_text) return ReadObject(node, *field.message_type(), path);
  if (!CountValue(node, path)) return nullptr;
  if (node.IsScalar()) return ReadScalar(node.Scalar(), node, field, path);
  report_(node.Mark(), fmt::format("{}: is a list or a map; expected a single value", path));
  return nullptr;
}

Json ResourceYaml::ReadScalar(const std::string& text, const YAML::Node& node, const Field& field,
                              const std::string& path) {
  const auto refuse = [&](std::string_view why) {
    report_(node.Mark(), fmt::format("{}: {}", path, why));
    return Json();
  };
  if (field.type() == Field::TYPE_BOOL) {
    bool value = false;  // also accepts yes, no, 1 and 0
    return absl::SimpleAtob(text, &value)
               ? Json(value)
               : refuse(fmt::format("\"{}\" is not true or false", text));
  }
  if (field.type() == Field::TYPE_BYTES) {
    const StatusOr<std::string> encoded = ReadBase64(node);
    return encoded.ok() ? Json(*encoded) : refuse(Message(encoded.status()));
  }
  if (field.type() == Field::TYPE_MESSAGE &&
      field.message_type()->full_name() == "google.protobuf.Duration") {
    const StatusOr<Duration> span =
        ParseDuration(text, absl::ZeroDuration(), absl::InfiniteDuration());
    if (!span.ok()) return refuse(Message(span.status()));
    const std::int64_t micros = ToMicros(*span);
    return fmt::format("{}.{:06}s", micros / 1'000'000, micros % 1'000'000);
  }
  return text;  // the API's JSON parser also accepts numbers as strings
}

}  // namespace sluice::config
