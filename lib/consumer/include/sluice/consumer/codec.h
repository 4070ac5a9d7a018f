// SPDX-License-Identifier: Apache-2.0
#pragma once

// Converts messages to the types of handlers and publishers, and back.
//
//   std::string, std::vector<std::byte>   the data as it is
//   Message                               data and headers; only received
//   messages of Protocol Buffers          binary. They are read from JSON as well, which a schema
//                                         of the topic may require
//   nlohmann::json, and types that it     JSON, CBOR or MessagePack; include json.h
//   converts with from_json and to_json
//
// For another type, specialise Codec<T>.
//
// The data of a topic with an Avro schema in binary encoding reaches the codecs of JSON as JSON.
//
// Threading: any thread. Failure: INVALID_ARGUMENT says what is wrong with the data. After another
// error, such as that of a service that did not return the schema, a retry may succeed.

#include <google/protobuf/message.h>

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "sluice/consumer/message.h"
#include "sluice/status.h"

namespace sluice::consumer {

/// The encoding of values other than strings and messages of Protocol Buffers.
enum class Format : std::uint8_t { kJson, kCbor, kMessagePack };

/// The attributes of a message that has been validated with a schema of its topic.
inline constexpr std::string_view kSchemaEncodingHeader = "googclient_schemaencoding";
inline constexpr std::string_view kSchemaNameHeader = "googclient_schemaname";
inline constexpr std::string_view kSchemaRevisionHeader = "googclient_schemarevisionid";

/// Decodes data that cannot be read without its schema.
class SchemaReader {
 public:
  virtual ~SchemaReader() = default;
  /// The data of a message in the binary encoding of its schema, which must be Avro. May call the
  /// service.
  virtual StatusOr<nlohmann::json> ReadBinary(const Message& message) = 0;
};

struct DecodeContext {
  Format format = Format::kJson;
  SchemaReader* schemas = nullptr;  // null: no topic has a schema
};

/// The primary template is for types without a codec.
template <typename T>
struct Codec {
  static_assert(!std::same_as<T, T>,
                "this type has no codec: include sluice/consumer/json.h and define from_json and "
                "to_json for it, or specialise sluice::consumer::Codec");
  static StatusOr<T> Decode(const Message& message, const DecodeContext& context);
  static Status Encode(const T& value, Format format, std::string* data);
};

template <>
struct Codec<std::string> {
  static StatusOr<std::string> Decode(const Message& message, const DecodeContext& /*context*/) {
    return message.data();
  }
  static Status Encode(const std::string& value, Format /*format*/, std::string* data) {
    *data = value;
    return absl::OkStatus();
  }
};

template <>
struct Codec<std::vector<std::byte>> {
  static StatusOr<std::vector<std::byte>> Decode(const Message& message,
                                                 const DecodeContext& context);
  static Status Encode(const std::vector<std::byte>& value, Format format, std::string* data);
};

/// Unknown fields in JSON and missing required fields are errors.
Status DecodeProtobuf(const Message& message, google::protobuf::Message* out);
Status EncodeProtobuf(const google::protobuf::Message& value, std::string* data);

template <std::derived_from<google::protobuf::Message> T>
struct Codec<T> {
  static StatusOr<T> Decode(const Message& message, const DecodeContext& /*context*/) {
    T value;
    SLUICE_RETURN_IF_ERROR(DecodeProtobuf(message, &value));
    return value;
  }
  static Status Encode(const T& value, Format /*format*/, std::string* data) {
    return EncodeProtobuf(value, data);
  }
};

}  // namespace sluice::consumer
