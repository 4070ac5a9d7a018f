# Avro's types and binary encoding, also for the client libraries.
find_package(nlohmann_json REQUIRED)
sluice_library(sluice_avro
  SOURCES avro_binary.cc avro_types.cc
  DEPS sluice_base absl::flat_hash_map nlohmann_json::nlohmann_json)
sluice_package_libraries(sluice_avro)

# Validation of messages with schemas. A library of its own, since nothing else needs protobuf's parser
# for definitions.
sluice_library(sluice_schemas
  SOURCES avro_json.cc avro_schema.cc encoding_hint.cc parse_schema.cc protobuf_schema.cc
  DEPS sluice_avro sluice_core sluice_base protobuf::libprotobuf)
