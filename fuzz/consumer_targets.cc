// SPDX-License-Identifier: Apache-2.0
#include "consumer_targets.h"

#include <google/pubsub/v1/pubsub.pb.h>

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "api/schemas/avro_types.h"
#include "sluice/consumer/json.h"
#include "sluice/status.h"

namespace sluice::fuzz {
namespace {

struct Item {
  std::string name;
  std::int8_t small = 0;
  float real = 0;
  std::vector<Item> items;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Item, name, small, real, items)

}  // namespace

void FuzzConsumerJson(std::string_view input) {
  if (input.empty()) return;
  const auto format = static_cast<consumer::Format>(static_cast<std::uint8_t>(input[0]) % 3);
  const std::string_view data = input.substr(1);
  if (const StatusOr<nlohmann::json> value = consumer::ParseJson(data, format); value.ok()) {
    std::string written;
    const Status status = consumer::WriteJson(*value, format, &written);
    SLUICE_CHECK(status.ok(), Message(status));
    SLUICE_CHECK(consumer::ParseJson(written, format).ok(), "what is written must be readable");
  }
  google::pubsub::v1::PubsubMessage raw;
  raw.set_data(std::string(data));
  const consumer::Message message("projects/p/subscriptions/s", std::move(raw), 0, {});
  const auto item = consumer::Codec<Item>::Decode(message, {.format = format});
  SLUICE_CHECK(item.ok() || absl::IsInvalidArgument(item.status()), Message(item.status()));
}

void FuzzAvro(std::string_view input) {
  static const StatusOr<api::AvroTypes> types = api::ReadAvroTypes(R"(
      {"type":"record","name":"R","fields":[
        {"name":"union","type":["null","boolean","int","long","float","double","bytes","string","R",
          {"type":"enum","name":"E","symbols":["A","B"]},{"type":"fixed","name":"F","size":3}]},
        {"name":"array","type":{"type":"array","items":"string"}},
        {"name":"map","type":{"type":"map","values":["null","R"]}}]})");
  SLUICE_CHECK(types.ok(), Message(types.status()));
  const StatusOr<nlohmann::json> value = api::ReadAvroBinary(*types, input);
  SLUICE_CHECK(value.ok() == api::ValidateAvroBinary(*types, input).ok(),
               "valid messages, and only they, must be readable");
  if (value.ok()) static_cast<void>(value->dump());
}

}  // namespace sluice::fuzz
