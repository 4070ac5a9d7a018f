find_package(nlohmann_json REQUIRED)

# Tokens for Google's services.
set(SLUICE_SPEAKS_API OFF)
sluice_library(sluice_gcp_credentials
  SOURCES
    src/credentials/authorized_user.cc
    src/credentials/aws_subject_token.cc src/credentials/client_identity.cc src/credentials/credentials_file.cc
    src/credentials/default_credentials.cc src/credentials/executable_subject_token.cc
    src/credentials/external_account.cc src/credentials/google_credentials.cc
    src/credentials/id_token.cc src/credentials/identified_client.cc
    src/credentials/impersonated_account.cc src/credentials/json_fields.cc
    src/credentials/json_request.cc src/credentials/metadata_server.cc
    src/credentials/program_runner.cc src/credentials/service_account.cc
    src/credentials/stored_subject_token.cc src/credentials/token_cache.cc
  DEPS sluice_base sluice_env sluice_hmac sluice_net_http_client sluice_rs256 nlohmann_json::nlohmann_json
       OpenSSL::Crypto absl::flat_hash_map)
target_include_directories(sluice_gcp_credentials PUBLIC "$<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include>")

# Calls of JSON APIs.
sluice_library(sluice_gcp_rest
  SOURCES src/rest_client.cc
  DEPS sluice_gcp_credentials sluice_net_http_client sluice_base sluice_env)
target_include_directories(sluice_gcp_rest PRIVATE "${CMAKE_CURRENT_SOURCE_DIR}/src")

set(SLUICE_SPEAKS_API ON)

# Channels to a service of Google's kind, its credentials and calls, and the Pub/Sub subscriber.
sluice_library(sluice_gcp
  SOURCES
    src/ack_response.cc src/batch_publisher.cc src/channel_pool.cc src/lease_expiry.cc src/lease_keys.cc src/lease_store.cc
    src/lease_table.cc src/lease_verify.cc src/publish_queue.cc src/pull_stream.cc src/subscriber_state.cc
    src/queue_reader.cc src/request_headers.cc src/service_address.cc src/service_connection.cc src/subscriber.cc
    src/transient.cc src/unary_client.cc src/wire.cc
  DEPS
    sluice_gcp_credentials sluice_net_client sluice_net_http_client sluice_base sluice_env
    sluice_proto_messages sluice_proto_pubsub_messages absl::any_invocable absl::flat_hash_map
    absl::flat_hash_set absl::hash)
target_include_directories(sluice_gcp PUBLIC "$<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include>")

sluice_package_libraries(sluice_gcp_credentials sluice_gcp_rest sluice_gcp)
sluice_package_headers("${CMAKE_CURRENT_SOURCE_DIR}/include")

if(SLUICE_GRPC AND NOT SLUICE_CORE_ONLY)
  # ChannelPool::channel and MakeChannelCredentials: for programs that use generated stubs of gRPC C++.
  sluice_library(sluice_gcp_grpc
    SOURCES src/grpc/channels.cc src/grpc/credentials.cc
    DEPS sluice_gcp gRPC::grpc++ nlohmann_json::nlohmann_json)
  target_include_directories(sluice_gcp_grpc PRIVATE "${CMAKE_CURRENT_SOURCE_DIR}/src")
  sluice_package_libraries(sluice_gcp_grpc)
endif()

if(SLUICE_TESTS AND NOT SLUICE_CORE_ONLY)
  # A client for tests in a process of its own.
  sluice_executable(gcp_create_task SOURCES tests/program/create_task.cc DEPS sluice_gcp)
  sluice_link_static(gcp_create_task)

  set(more_tests
    SOURCES
      tests/client_process.cc tests/client_process_test.cc tests/credentials_test.cc tests/lease_table_test.cc
      tests/request_headers_test.cc tests/stream_schedule_test.cc tests/subscriber_test.cc tests/unary_client_test.cc
    DEPS sluice_gcp_grpc sluice_proto sluice_proto_pubsub
    DEFINITIONS GCP_CREATE_TASK="$<TARGET_FILE:gcp_create_task>"
    PROGRAMS gcp_create_task)
endif()
sluice_test(gcp_test
  SOURCES
    tests/bad_server_test.cc tests/credentials_fixture.cc
    tests/default_credentials_test.cc tests/google_credentials_test.cc tests/id_token_test.cc
    tests/program_runner_test.cc tests/rest_client_test.cc tests/strict_service.cc tests/strict_service_test.cc
    tests/subject_token_test.cc tests/subscriber_state_test.cc tests/token_cache_test.cc tests/token_provider_test.cc
  DEPS sluice_gcp sluice_gcp_rest sluice_net_testing
  INCLUDES "${CMAKE_CURRENT_SOURCE_DIR}/src"
  ${more_tests})
