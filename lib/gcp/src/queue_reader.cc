// SPDX-License-Identifier: Apache-2.0
#include "sluice/gcp/queue_reader.h"

#include <google/cloud/tasks/v2beta3/cloudtasks.pb.h>

#include <memory>

#include "sluice/gcp/unary_client.h"

namespace sluice::gcp {

namespace {

constexpr Method kGetQueue{"/google.cloud.tasks.v2beta3.CloudTasks/GetQueue", "name"};

}  // namespace

StatusOr<QueueInfo> ReadQueue(ChannelPool& pool, std::string_view queue, Duration timeout,
                              std::string_view field) {
  namespace v2beta3 = google::cloud::tasks::v2beta3;
  v2beta3::GetQueueRequest request;
  request.set_name(std::string(queue));
  if (!field.empty()) request.mutable_read_mask()->add_paths(std::string(field));
  UnaryClient client(std::shared_ptr<ChannelPool>(std::shared_ptr<void>(), &pool));  // not owned
  SLUICE_ASSIGN_OR_RETURN(const v2beta3::Queue response,
                          client.Ask<v2beta3::Queue>(kGetQueue, queue, request, timeout));
  QueueInfo info;
  if (response.has_tombstone_ttl()) {
    info.tombstone_ttl = absl::Seconds(response.tombstone_ttl().seconds()) +
                         absl::Nanoseconds(response.tombstone_ttl().nanos());
  }
  for (const auto& each : response.http_target().header_overrides()) {
    info.header_overrides.emplace_back(each.header().key(), each.header().value());
  }
  return info;
}

}  // namespace sluice::gcp
