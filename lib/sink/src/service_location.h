// SPDX-License-Identifier: Apache-2.0
#pragma once

// The options that say where a service is and how to authenticate to it, each declared once for the
// library, `sluice sink` and the bridge, with the rules between them. Errors name options by their
// keys.
//
// Threading: values and pure functions.

#include <string>
#include <string_view>
#include <vector>

#include "base/option_row.h"
#include "sluice/sink/pubsub_dead_letter_queue.h"
#include "sluice/sink/sink_settings.h"
#include "sluice/status.h"

namespace sluice::sink {

inline constexpr std::string_view kEndpointKey = "endpoint";
inline constexpr std::string_view kEmulatorEndpointKey = "emulator-endpoint";
inline constexpr std::string_view kTlsKey = "tls";
inline constexpr std::string_view kTlsRootFileKey = "tls-root-file";
inline constexpr std::string_view kKeyFileKey = "service-account-key-file";

/// All empty: Google's service with application default credentials.
struct ServiceLocation {
  std::string endpoint;  // host:port, or a URL
  std::string emulator_endpoint;
  bool is_tls = false;
  std::string tls_root_file;
  std::string key_file;

  /// Checks the rules between the options and copies them. `prefix` precedes the keys in errors.
  [[nodiscard]] Status ApplyTo(SinkSettings* settings, std::string_view prefix = "") const;

  /// The same for a dead-letter topic. Inline, since the builder is in sluice_sink_client.
  [[nodiscard]] Status ApplyTo(PubSubDeadLetterSettings::Builder* builder) const {
    SinkSettings checked;
    SLUICE_RETURN_IF_ERROR(ApplyTo(&checked));
    if (checked.endpoint && checked.endpoint->uses_tls()) {
      builder->tls_endpoint(endpoint, tls_root_file);
    } else if (checked.endpoint) {
      builder->endpoint(endpoint);
    }
    if (checked.emulator_endpoint) builder->emulator_endpoint(emulator_endpoint);
    if (checked.service_account_key_file) builder->service_account_key_file(key_file);
    return {};
  }
};

/// Parsers of single values.
[[nodiscard]] StatusOr<std::string> ParseAddress(std::string_view text);
[[nodiscard]] StatusOr<std::string> ParseKeyFilePath(std::string_view text);

[[nodiscard]] std::vector<OptionRow<ServiceLocation>> ServiceLocationRows();

}  // namespace sluice::sink
