// SPDX-License-Identifier: Apache-2.0
#pragma once

// The log events about the server's certificates.
//
// Threading: any thread.

#include <optional>
#include <string>

#include "sluice/status.h"
#include "sluice/time.h"
#include "telemetry/logging.h"

namespace sluice::server {

/// An expired certificate does not stop the start, because its renewal needs no restart.
inline void WarnIfExpired(const std::string& file, std::optional<Time> expiry, Time now,
                          telemetry::Logger& log) {
  if (!expiry || now <= *expiry) return;
  log.Warn("certificate_expired",
           {{"certificate", file},
            {"expired", absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", *expiry, absl::UTCTimeZone())},
            {"advice", "renew the certificate; the server notices the new files by itself"}});
}

inline void LogTlsReload(const std::string& file, const Status& status, telemetry::Logger& log) {
  if (status.ok()) return log.Info("tls_reloaded", {{"certificate", file}});
  log.Error("tls_reload_refused", {{"reason", Message(status)}});
}

}  // namespace sluice::server
