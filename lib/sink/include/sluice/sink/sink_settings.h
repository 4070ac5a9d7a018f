// SPDX-License-Identifier: Apache-2.0
#pragma once

// The settings of a sink that do not depend on the type of its records, and their validation. Set
// them with CloudTasksSink::Builder.
//
// Threading: values.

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
  std::string tls_root_file;  // trusted certificates, PEM; empty: the system's
  [[nodiscard]] bool uses_tls() const { return is_tls || address.is_https(); }
  friend bool operator==(const ServiceEndpoint&, const ServiceEndpoint&) = default;
};

/// Creates the failed-task handler of a writer.
using HandlerFactory = std::function<std::unique_ptr<FailedTaskHandler>()>;

/// The result of the builder, from which MakeClient and the writers are configured.
struct SinkSettings {
  WriterOptions writer_options;
  std::optional<StagedOptions> staged_options;  // unset: the defaults
  DeliveryGuarantee guarantee = DeliveryGuarantee::kAtLeastOnce;
  HandlerFactory make_handler = FailJob;
  std::optional<std::string> service_account_key_file;  // unset: application default
  std::optional<Endpoint> emulator_endpoint;            // one channel, no credentials
  std::optional<ServiceEndpoint> endpoint;              // unset, and no emulator: Google's
};

/// These check combinations of settings; single values are checked when they are set.
[[nodiscard]] Status CheckPlace(const std::optional<Endpoint>& emulator_endpoint,
                                const std::optional<ServiceEndpoint>& endpoint,
                                const std::optional<std::string>& service_account_key_file);
[[nodiscard]] Status CheckClientSettings(const SinkSettings& settings);
/// Whether the tasks go to Google's service, which has rules that Sluice does not have.
[[nodiscard]] bool UsesGoogle(const SinkSettings& settings);
/// Checks that `request_timeout` is at most 30 s, the limit of Google's service, if that is used.
/// MakeClient calls this, and `CheckSettings` does not, since a host may have a client of its own.
[[nodiscard]] Status CheckDeadlines(const SinkSettings& settings);
[[nodiscard]] Status CheckSettings(const SinkSettings& settings, bool has_fixed_queue);
[[nodiscard]] Status CheckKeyFilePath(std::string_view path);
/// Checks the name of a fixed queue by the rules of the service, which would refuse every task for
/// it. Null, which stands for a resolver, is valid. Errors: INVALID_ARGUMENT.
[[nodiscard]] Status CheckFixedQueue(const QueueDestination* queue);

/// A queue as a data set of lineage tools.
struct LineageDataset {
  std::string name_space;  // cloudtasks://{project}/{location}
  std::string name;        // {queue}
  std::string kind;        // cloudtasks-queue
  std::string identity;    // project/location/queue
  friend bool operator==(const LineageDataset&, const LineageDataset&) = default;
};

/// One data set for a fixed queue, none otherwise. Makes no calls.
[[nodiscard]] std::vector<LineageDataset> DescribeLineage(const QueueDestination* fixed_queue);

}  // namespace sluice::sink
