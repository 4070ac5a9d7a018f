# Exactly-once delivery: envelopes, the writer and the committer.
sluice_library(sluice_sink_staged
  SOURCES
    call_results.cc commit_run.cc committable_collector.cc envelope_codec.cc replay_gauges.cc
    retention.cc staged_committer.cc staged_writer.cc task_check.cc
  DEPS sluice_sink sluice_env sluice_proto_messages)
target_include_directories(sluice_sink_staged PRIVATE "${PROJECT_SOURCE_DIR}/lib/sink/src")
sluice_package_libraries(sluice_sink_staged)
