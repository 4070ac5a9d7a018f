// SPDX-License-Identifier: Apache-2.0
#include "kafka/library.h"

#include "env/posix/on_demand.h"

namespace sluice::kafka {
namespace {

const env::SharedLibrary& Library() {
  static const env::SharedLibrary kLibrary("librdkafka.so.1",
                                           "Kafka needs librdkafka (in Debian: librdkafka1)");
  return kLibrary;
}

}  // namespace

Status LoadLibrary() { return Library().status(); }

}  // namespace sluice::kafka

#define FORWARD(name, count) SLUICE_FORWARD(sluice::kafka::Library(), name, count)

extern "C" {

FORWARD(rd_kafka_AdminOptions_destroy, 1)
FORWARD(rd_kafka_AdminOptions_new, 2)
FORWARD(rd_kafka_AdminOptions_set_request_timeout, 4)
FORWARD(rd_kafka_clusterid, 2)
FORWARD(rd_kafka_conf, 1)
FORWARD(rd_kafka_conf_destroy, 1)
FORWARD(rd_kafka_conf_get, 4)
FORWARD(rd_kafka_conf_new, 0)
FORWARD(rd_kafka_conf_set, 5)
FORWARD(rd_kafka_conf_set_events, 2)
FORWARD(rd_kafka_conf_set_log_cb, 2)
FORWARD(rd_kafka_conf_set_opaque, 2)
FORWARD(rd_kafka_ConfigEntry_name, 1)
FORWARD(rd_kafka_ConfigEntry_value, 1)
FORWARD(rd_kafka_ConfigResource_configs, 2)
FORWARD(rd_kafka_ConfigResource_destroy, 1)
FORWARD(rd_kafka_ConfigResource_error, 1)
FORWARD(rd_kafka_ConfigResource_new, 2)
FORWARD(rd_kafka_consume_start_queue, 4)
FORWARD(rd_kafka_consume_stop, 2)
FORWARD(rd_kafka_DescribeConfigs, 5)
FORWARD(rd_kafka_DescribeConfigs_result_resources, 2)
FORWARD(rd_kafka_destroy, 1)
FORWARD(rd_kafka_err2str, 1)
FORWARD(rd_kafka_event_DescribeConfigs_result, 1)
FORWARD(rd_kafka_event_destroy, 1)
FORWARD(rd_kafka_event_error, 1)
FORWARD(rd_kafka_event_error_string, 1)
FORWARD(rd_kafka_event_message_next, 1)
FORWARD(rd_kafka_event_topic_partition, 1)
FORWARD(rd_kafka_event_type, 1)
FORWARD(rd_kafka_header_get_all, 5)
FORWARD(rd_kafka_last_error, 0)
FORWARD(rd_kafka_mem_free, 2)
FORWARD(rd_kafka_message_headers, 2)
FORWARD(rd_kafka_message_timestamp, 2)
FORWARD(rd_kafka_metadata, 5)
FORWARD(rd_kafka_metadata_destroy, 1)
FORWARD(rd_kafka_new, 4)
FORWARD(rd_kafka_offsets_for_times, 3)
FORWARD(rd_kafka_opaque, 1)
FORWARD(rd_kafka_produce, 8)
FORWARD(rd_kafka_queue_cb_event_enable, 3)
FORWARD(rd_kafka_queue_destroy, 1)
FORWARD(rd_kafka_queue_get_main, 1)
FORWARD(rd_kafka_queue_new, 1)
FORWARD(rd_kafka_queue_poll, 2)
FORWARD(rd_kafka_topic_destroy, 1)
FORWARD(rd_kafka_topic_new, 3)
FORWARD(rd_kafka_topic_partition_destroy, 1)
FORWARD(rd_kafka_topic_partition_list_add, 3)
FORWARD(rd_kafka_topic_partition_list_destroy, 1)
FORWARD(rd_kafka_topic_partition_list_new, 1)
FORWARD(rd_kafka_version, 0)
FORWARD(rd_kafka_version_str, 0)

}  // extern "C"

#undef FORWARD
