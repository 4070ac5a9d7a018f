if(NOT SLUICE_HAS_MESSAGES)
  return()
endif()
set(SLUICE_SPEAKS_API ON)

sluice_library(sluice_api
  SOURCES errors.cc field_mask.cc http_rules.cc time_codec.cc
  DEPS sluice_proto_messages sluice_core sluice_base absl::cord)

add_subdirectory(schemas)

find_package(OpenSSL REQUIRED)
sluice_library(sluice_api_pubsub
  SOURCES
    pubsub/ack_id_sealer.cc pubsub/fields.cc pubsub/message_codec.cc pubsub/schema_cache.cc
    pubsub/schema_codec.cc pubsub/subscription_codec.cc pubsub/topic_codec.cc
    pubsub/inactive_settings.cc pubsub/received_wire.cc pubsub/strict_rules.cc
  DEPS sluice_api sluice_schemas sluice_core sluice_env sluice_hmac sluice_proto_pubsub_messages OpenSSL::Crypto)

sluice_test(api_test
  SOURCES
    field_mask_test.cc http_rules_test.cc pubsub/ack_id_sealer_test.cc pubsub/message_codec_test.cc
    pubsub/subscription_codec_test.cc pubsub/topic_codec_test.cc
    pubsub/inactive_settings_test.cc pubsub/strict_rules_test.cc schemas/avro_binary_test.cc
    schemas/avro_schema_test.cc schemas/protobuf_schema_test.cc
  DEPS sluice_api_pubsub)

if(TARGET sluice_proto_scheduler_messages)
  sluice_library(sluice_api_jobs
    SOURCES jobs/job_codec.cc jobs/job_targets.cc
    DEPS sluice_api sluice_api_pubsub sluice_env sluice_proto_scheduler_messages)
endif()
