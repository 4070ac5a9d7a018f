// SPDX-License-Identifier: Apache-2.0
#include "front/json/message_json.h"

#include <optional>
#include <utility>

#include "front/json/json_reader.h"
#include "front/json/json_types.h"
#include "front/json/protobuf_json.h"
#include "front/json/timestamp_check.h"
#include "listener/request_fields.h"

namespace sluice::front {

Status ParseJson(std::string_view json, google::protobuf::Message* message) {
  const google::protobuf::Descriptor& type = *message->GetDescriptor();
  const JsonType* const table = FindJsonType(type);
  const std::optional<std::string> wire =
      table == nullptr ? std::nullopt : JsonToWire(json, *table, listener::kRequestFieldsMax);
  if (!wire) {
    SLUICE_RETURN_IF_ERROR(ParseProtobufJson(json, message));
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
