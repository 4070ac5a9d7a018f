set(SLUICE_SPEAKS_API ON)
if(SLUICE_CORE_ONLY)
  return()
endif()

find_package(OpenSSL REQUIRED)
find_package(ZLIB REQUIRED)
find_package(simdjson REQUIRED)
sluice_library(sluice_front
  SOURCES
    access/call_access.cc access/entry_guard.cc access/queue_target_cache.cc access/refusals.cc
    access/stored_policies.cc
    call_gate.cc errors_grpc.cc grpc_call.cc
    json/json_reader.cc json/json_strings.cc json/json_times.cc json/json_types.cc json/json_writer.cc json/message_json.cc
    json/protobuf_json.cc json/timestamp_check.cc
    rest/firebase_rest.cc rest/gzip.cc rest/json_text.cc rest/path_template.cc rest/query_fields.cc rest/rest_api.cc
    rest/projects_rest.cc rest/tasks_rest.cc
    tasks/batch_responses.cc
    tasks/filter.cc tasks/filter_condition.cc tasks/grpc.cc tasks/iam_policy.cc tasks/iam_policy_rules.cc
    tasks/locations.cc tasks/names.cc
    tasks/operation_codec.cc tasks/operations.cc tasks/page_token.cc tasks/queue_codec.cc
    tasks/service_accounts.cc tasks/service_versions.cc
    tasks/target_codec.cc tasks/task_codec.cc
  DEPS
    sluice_access sluice_api sluice_proto_messages sluice_listener sluice_net sluice_commands sluice_core sluice_env
    sluice_base sluice_proto_projects_messages nlohmann_json::nlohmann_json
    absl::any_invocable absl::cord absl::flat_hash_map absl::strings simdjson::simdjson
    ZLIB::ZLIB)

# Pub/Sub, Cloud Scheduler, and the calls between nodes and between shards. They share one target, because each unit
# spends seconds in the same headers.
sluice_library(sluice_front_services
  SOURCES
    cluster/forwarded_call.cc cluster/http_tunnel.cc cluster/owner_link.cc cluster/proof.cc cluster/roster.cc
    cluster/copy_donor.cc cluster/copy_source.cc cluster/relayed_call.cc cluster/router.cc
    jobs/service.cc
    pubsub/ack_failure.cc pubsub/grpc.cc pubsub/iam.cc pubsub/publisher.cc pubsub/pull_stream.cc
    pubsub/rest.cc pubsub/schema_service.cc pubsub/service.cc pubsub/stream_outbox.cc
    pubsub/stream_requests.cc pubsub/streaming_pull.cc pubsub/subscriber.cc pubsub/unless_missing.cc
    sharding/page_merge.cc sharding/request_resource.cc sharding/shard_links.cc sharding/shard_router.cc
    sharding/shard_secrets.cc sharding/spanning_calls.cc
  DEPS
    sluice_api_jobs sluice_api_pubsub sluice_engine sluice_front sluice_hmac sluice_net_client
    sluice_proto_cluster_messages sluice_proto_pubsub_messages sluice_shards OpenSSL::Crypto)

# Fake engines, and messages with random or all fields.
sluice_test_library(sluice_front_testing
  SOURCES
    json/testing/random_message.cc pubsub/testing/message_engine.cc tasks/testing/machine_engine.cc testing/field_walk.cc
  DEPS sluice_front_services sluice_core_testing)
sluice_test_code(sluice_front_testing)
if(SLUICE_TESTS)
  target_compile_definitions(sluice_front_testing PRIVATE SLUICE_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
endif()

sluice_test(front_test
  SOURCES
    errors_test.cc cluster/proof_test.cc cluster/roster_test.cc cluster/router_test.cc json/message_json_test.cc
    rest/firebase_rest_test.cc rest/gzip_test.cc rest/path_template_test.cc rest/query_fields_test.cc
    rest/rest_api_test.cc tasks/fields_test.cc tasks/filter_test.cc tasks/grpc_v2_test.cc
    tasks/iam_policy_test.cc tasks/locations_test.cc tasks/page_token_test.cc tasks/queue_codec_test.cc
    tasks/service_batches_test.cc tasks/service_policy_test.cc tasks/service_v2_calls_test.cc
    tasks/service_v2_queues_test.cc tasks/service_v2_tasks_test.cc tasks/service_v2beta3_test.cc
    tasks/target_codec_test.cc tasks/task_codec_test.cc
  DEPS sluice_front_testing sluice_net_testing sluice_proto)

sluice_test(front_pubsub_test
  SOURCES
    access/call_access_test.cc pubsub/fields_walk_test.cc pubsub/grpc_test.cc
    pubsub/publisher_test.cc pubsub/pull_stream_test.cc pubsub/schema_service_test.cc
    pubsub/stream_outbox_test.cc pubsub/stream_requests_test.cc pubsub/streaming_pull_test.cc
    pubsub/subscriber_test.cc  pubsub/unless_missing_test.cc
    sharding/page_merge_test.cc sharding/request_resource_test.cc sharding/served_methods_test.cc
  DEPS sluice_front_testing sluice_store_rocksdb sluice_net_testing sluice_proto_pubsub
    sluice_proto_scheduler_messages)
