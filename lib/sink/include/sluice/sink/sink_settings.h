// SPDX-License-Identifier: Apache-2.0
#pragma once

// The settings of a sink that do not depend on the type of its records, and the functions that
// validate them. Set them with CloudTasksSink::Builder.
//
// Threading: the settings are plain values.

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sluice/sink/endpoint.h"
#include "sluice/sink/failed_task_handler.h"
#include "sluice/sink/options.h"
#include "sluice/status.h"

namespace sluice::sink {

/// The address of a service other than Google's, such as a Sluice server.
struct ServiceEndpoint {
  Endpoint address;
  bool is_tls = false;
  /// The path of a PEM file with the certificates to trust. If it is empty, the system's
  /// certificates are trusted.
  std::string tls_root_file;
  [[nodiscard]] bool uses_tls() const { return is_tls || address.is_https(); }
  friend bool operator==(const ServiceEndpoint&, const ServiceEndpoint&) = default;
};

/// Creates the failed-task handler of a writer.
using HandlerFactory = std::function<std::unique_ptr<FailedTaskHandler>()>;

/// The settings that the builder has collected. They configure MakeClient and the writers.
struct SinkSettings {
  WriterOptions writer_options;
  /// The options of exactly-once delivery. If they are unset, the defaults apply.
  std::optional<StagedOptions> staged_options;
  DeliveryGuarantee guarantee = DeliveryGuarantee::kAtLeastOnce;
  HandlerFactory make_handler = FailJob;
  /// The path of a service account key. If it is unset, Google's service is called with application
  /// default credentials.
  std::optional<std::string> service_account_key_file;
  /// The address of an emulator, which is called over one channel and without credentials.
  std::optional<Endpoint> emulator_endpoint;
  /// The address of the service. If neither this nor `emulator_endpoint` is set, the sink uses
  /// Google's service.
  std::optional<ServiceEndpoint> endpoint;
};

/// CheckPlace and CheckClientSettings return FAILED_PRECONDITION for connection settings that
/// exclude each other, such as an emulator with a key file. Each value on its own is checked
/// earlier, when it is set.
[[nodiscard]] Status CheckPlace(const std::optional<Endpoint>& emulator_endpoint,
                                const std::optional<ServiceEndpoint>& endpoint,
                                const std::optional<std::string>& service_account_key_file);
[[nodiscard]] Status CheckClientSettings(const SinkSettings& settings);
/// Whether the tasks go to Google's service, which has rules that Sluice does not have.
[[nodiscard]] bool UsesGoogle(const SinkSettings& settings);
/// Returns FAILED_PRECONDITION if the sink uses Google's service and `request_timeout` exceeds that
/// service's limit of 30 s. The client from MakeClient runs this check when it is first opened.
/// `CheckSettings` does not run it, because a program may bring a client of its own instead of
/// using MakeClient.
[[nodiscard]] Status CheckDeadlines(const SinkSettings& settings);
[[nodiscard]] Status CheckSettings(const SinkSettings& settings, bool has_fixed_queue);
[[nodiscard]] Status CheckKeyFilePath(std::string_view path);
/// Checks the name of a fixed queue, to which all records go, against the service's rules, because
/// the service would refuse every task for an invalid name. A null `queue` means that a resolver
/// chooses the queue, and passes the check.
/// Errors: INVALID_ARGUMENT.
[[nodiscard]] Status CheckFixedQueue(const QueueDestination* queue);

/// Describes a queue as a data set, for data lineage tools, which track where data flows.
struct LineageDataset {
  std::string name_space;  // cloudtasks://{project}/{location}
  std::string name;        // {queue}
  std::string kind;        // cloudtasks-queue
  std::string identity;    // project/location/queue
  friend bool operator==(const LineageDataset&, const LineageDataset&) = default;
};

/// Returns one data set for `fixed_queue`, or none if it is null. Does not call the service.
[[nodiscard]] std::vector<LineageDataset> DescribeLineage(const QueueDestination* fixed_queue);

}  // namespace sluice::sink
