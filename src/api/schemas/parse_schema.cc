// SPDX-License-Identifier: Apache-2.0
#include "api/schemas/parse_schema.h"

#include "api/schemas/avro_schema.h"
#include "api/schemas/protobuf_schema.h"
#include "base/text_encoding.h"

namespace sluice::api {

StatusOr<std::unique_ptr<const MessageSchema>> ParseSchema(core::SchemaType type,
                                                           std::string_view definition) {
  if (definition.size() > kSchemaBytesMax) {
    return InvalidArgument("the schema's definition has {} bytes; the limit is {}",
                           definition.size(), kSchemaBytesMax);
  }
  if (definition.starts_with(kUtf8ByteOrderMark))
    definition.remove_prefix(kUtf8ByteOrderMark.size());
  if (definition.empty()) return InvalidArgument("the schema has no definition");
  return type == core::SchemaType::kAvro ? ParseAvroSchema(definition)
                                         : ParseProtobufSchema(definition);
}

}  // namespace sluice::api
