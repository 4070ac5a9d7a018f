// SPDX-License-Identifier: Apache-2.0
#include "api/schemas/encoding_hint.h"

#include <fmt/format.h>

#include <array>
#include <cstddef>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "base/nesting.h"

namespace sluice::api {
namespace {

/// Bytes that a serializer writes before the message.
struct MessagePrefix {
  std::string_view magic;
  std::size_t bytes = 0;  // including the magic
  std::string_view description;
  std::optional<SchemaLanguage> language;  // unset: both
};

constexpr std::string_view kRegistryMagic("\0", 1);
constexpr std::string_view kRegistryPrefix = "the prefix of a schema registry";
constexpr std::string_view kContainerMagic = "Obj\x01";

constexpr std::array<MessagePrefix, 6> kMessagePrefixes = {{
    // Confluent: an id of 4 bytes, and for Protocol Buffers the index of the message type.
    {kRegistryMagic, 5, kRegistryPrefix, std::nullopt},
    {kRegistryMagic, 6, kRegistryPrefix, SchemaLanguage::kProtobuf},
    // Apicurio: an id of 8 bytes.
    {kRegistryMagic, 9, kRegistryPrefix, std::nullopt},
    // AWS Glue: a version, no compression, and a UUID.
    {std::string_view("\x03\0", 2), 18, kRegistryPrefix, std::nullopt},
    {"\xC3\x01", 10, "the header of Avro's single-object encoding", SchemaLanguage::kAvro},
    {"\xEF\xBB\xBF", 3, "a byte order mark", SchemaLanguage::kProtobuf},
}};

bool IsJsonText(std::string_view data) {
  // The parser would take a NUL for the end of the text.
  if (!CheckJsonNesting("the message", data).ok()) return false;
  return data.find('\0') == std::string_view::npos && nlohmann::json::accept(data);
}

/// Valid messages can start with the same bytes, so a prefix counts only if the rest is valid.
std::string PrefixHint(SchemaLanguage language, std::string_view data,
                       const SchemaValidator& validate) {
  for (const MessagePrefix& prefix : kMessagePrefixes) {
    if (prefix.language.value_or(language) != language || data.size() <= prefix.bytes ||
        !data.starts_with(prefix.magic)) {
      continue;
    }
    const std::string_view rest = data.substr(prefix.bytes);
    if (validate(rest, SchemaEncoding::kBinary).ok() ||
        validate(rest, SchemaEncoding::kJson).ok()) {
      return fmt::format("the data seems to start with {}: omit its first {} bytes",
                         prefix.description, prefix.bytes);
    }
  }
  return {};
}

/// Empty if no common mistake explains why `data` is invalid.
std::string EncodingHint(SchemaLanguage language, std::string_view data, SchemaEncoding encoding,
                         const SchemaValidator& validate) {
  if (language == SchemaLanguage::kAvro && data.starts_with(kContainerMagic)) {
    return "the data is an Avro container file: send each record as a message of its own, "
           "without the file's header";
  }
  if (encoding == SchemaEncoding::kBinary && IsJsonText(data)) {
    return "the data is JSON, but the encoding is BINARY";
  }
  if (std::string hint = PrefixHint(language, data, validate); !hint.empty()) return hint;
  if (encoding == SchemaEncoding::kJson && !data.empty() && !IsJsonText(data) &&
      validate(data, SchemaEncoding::kBinary).ok()) {
    return "the data seems to be binary, but the encoding is JSON";
  }
  return {};
}

}  // namespace

Status ValidateWithHint(SchemaLanguage language, std::string_view data, SchemaEncoding encoding,
                        const SchemaValidator& validate) {
  Status status = validate(data, encoding);
  if (status.ok()) return status;
  const std::string hint = EncodingHint(language, data, encoding, validate);
  return hint.empty() ? status : InvalidArgument("{}; {}", Message(status), hint);
}

}  // namespace sluice::api
