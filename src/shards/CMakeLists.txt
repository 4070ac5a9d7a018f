# Which shard has which resource: decisions without I/O.
find_package(nlohmann_json REQUIRED)
sluice_library(sluice_shards
  SOURCES ownership.cc resource_name.cc routing.cc shard_list.cc shard_state.cc state_codec.cc
  DEPS sluice_access sluice_base sluice_env nlohmann_json::nlohmann_json absl::function_ref absl::strings)

sluice_test(shards_test
  SOURCES ownership_test.cc resource_name_test.cc routing_test.cc shard_list_test.cc shard_state_test.cc
  DEPS sluice_shards)
