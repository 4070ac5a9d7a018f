// SPDX-License-Identifier: Apache-2.0
#include "api/schemas/avro_schema.h"

#include <utility>

#include "api/schemas/avro_types.h"
#include "api/schemas/encoding_hint.h"

namespace sluice::api {
namespace {

class AvroSchema : public MessageSchema {
 public:
  explicit AvroSchema(AvroTypes types) : types_(std::move(types)) {}

  [[nodiscard]] Status Validate(std::string_view data, SchemaEncoding encoding) const override {
    return ValidateWithHint(
        SchemaLanguage::kAvro, data, encoding, [this](std::string_view bytes, SchemaEncoding as) {
          return as == SchemaEncoding::kJson ? ValidateAvroJson(types_, bytes)
                                             : ValidateAvroBinary(types_, bytes);
        });
  }

 private:
  const AvroTypes types_;
};

}  // namespace

StatusOr<std::unique_ptr<const MessageSchema>> ParseAvroSchema(std::string_view definition) {
  SLUICE_ASSIGN_OR_RETURN(AvroTypes types, ReadAvroTypes(definition));
  return std::make_unique<const AvroSchema>(std::move(types));
}

}  // namespace sluice::api
