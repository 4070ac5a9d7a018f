// SPDX-License-Identifier: Apache-2.0
#include "front/json/message_json.h"

#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "base/json_codec.h"
#include "base/nesting.h"
#include "front/json/json_reader.h"
#include "front/json/json_types.h"
#include "front/json/protobuf_json.h"
#include "front/json/timestamp_check.h"
#include "listener/request_fields.h"

namespace sluice::front {
namespace {

/// Returns nothing if `json` has no such field.
std::optional<std::string> WithoutRestOnlyFields(std::string_view json,
                                                 const google::protobuf::Descriptor& type) {
  constexpr std::size_t kJobJsonBytesMax = 2u << 20;
  if (!IsRestOnlyField(type, "satisfiesPzs") || json.size() > kJobJsonBytesMax ||
      !CheckJsonNesting("", json).ok()) {
    return std::nullopt;
  }
  nlohmann::json object = ParseUnboundedJson<nlohmann::json>(json);
  if (!object.is_object() || object.erase("satisfiesPzs") + object.erase("satisfies_pzs") == 0)
    return std::nullopt;
  return SerializeJson(object);
}

}  // namespace

bool IsRestOnlyField(const google::protobuf::Descriptor& type, std::string_view key) {
  return type.full_name() == "google.cloud.scheduler.v1.Job" &&
         (key == "satisfiesPzs" || key == "satisfies_pzs");
}

Status ParseJson(std::string_view json, google::protobuf::Message* message) {
  const google::protobuf::Descriptor& type = *message->GetDescriptor();
  const JsonType* const table = FindJsonType(type);
  const std::optional<std::string> wire =
      table == nullptr ? std::nullopt : JsonToWire(json, *table, listener::kRequestFieldsMax);
  if (!wire) {
    Status status = ParseProtobufJson(json, message);
    if (!status.ok()) {
      if (const auto rest = WithoutRestOnlyFields(json, type))
        status = ParseProtobufJson(*rest, message);
    }
    SLUICE_RETURN_IF_ERROR(status);
    return table == nullptr ? absl::OkStatus() : CheckJsonTimestamps(json, *table);
  }
  if (message->MergeFromString(*wire)) return absl::OkStatus();
  return InvalidArgument("the JSON body is not a valid {}", type.full_name());
}

StatusOr<std::string> PrintJson(const google::protobuf::Message& message, const JsonStyle& style) {
  if (std::optional<std::string> text = MessageToJson(message, style)) return *std::move(text);
  return PrintProtobufJson(message, style);
}

}  // namespace sluice::front
